// What one site sends to the other: requests, and the pages of items in its answers.
#include <string>

#include "base/check.h"
#include "fuzz/targets/source.h"
#include "fuzz/targets/targets.h"
#include "shard/site/items.h"
#include "site/protocol.h"

namespace drumlin::fuzz {
namespace {

void site_request(std::string_view bytes) {
  const auto request = site::decode_request(bytes);
  DRUMLIN_CHECK(request.ok() || is_verdict(request.status()));
  if (!request.ok()) return;
  const std::string key = site::link_key("secret", "pair");
  const std::string sealed = site::seal(*request, "pair", key);
  const site::Envelope envelope = site::decode_envelope(sealed).value();
  DRUMLIN_CHECK(envelope.is_signed_with(key));
  DRUMLIN_CHECK(!envelope.is_signed_with(site::link_key("secret", "another pair")));
  DRUMLIN_CHECK(site::seal(site::decode_request(envelope.request).value(), "pair", key) == sealed);
}

void site_page(std::string_view bytes) {
  const auto answer = site::decode_answer(std::string(bytes));
  if (!answer.ok()) return;
  const auto page = decode_value<shard::SitePage>(*answer, "page");
  DRUMLIN_CHECK(page.ok() || is_verdict(page.status()));
  if (!page.ok()) return;
  for (const shard::SiteItem& item : page->items) {
    DRUMLIN_CHECK(!shard::describe_item(item.name, item.bucket).empty());
    if (shard::kind_of_item(item.name) == shard::ItemKind::kVersion)
      DRUMLIN_CHECK(shard::VersionName::parse(item.name).text() == item.name);
    const auto hash = shard::hash_of_item(item.name, item.value.value_or(""));
    DRUMLIN_CHECK(hash.ok() || is_verdict(hash.status()));
  }
}

}  // namespace

// Byte 0: which decoder.
void site_link(std::string_view input) {
  Source source(input);
  const uint8_t which = source.byte() % 3;
  const std::string_view bytes = source.rest();
  if (which == 0) site_request(bytes);
  if (which == 1) site_page(bytes);
  if (which != 2) return;
  const auto envelope = site::decode_envelope(bytes);
  DRUMLIN_CHECK(envelope.ok() ? !envelope->is_signed_with({}) : is_verdict(envelope.status()));
}

}  // namespace drumlin::fuzz

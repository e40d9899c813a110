#include "s3/bucket/list_metadata.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "auth/canonical.h"
#include "base/text/text.h"
#include "notify/record.h"
#include "observe/log.h"
#include "runtime/fan_out.h"
#include "s3/access/actions.h"
#include "s3/access/request_context.h"
#include "s3/protocol/operations.h"
#include "s3/protocol/tags.h"
#include "s3/protocol/version_id.h"

namespace drumlin::s3 {
namespace {

constexpr size_t kReadsAtOnce = 32;

// Header names may have characters that XML names may not.
bool is_xml_name(std::string_view name) {
  return name.find_first_of("!#$%&'*+^`|~") == std::string_view::npos;
}

// XML 1.0 has no other control characters.
bool is_xml_text(std::string_view text) {
  return std::ranges::none_of(
      text, [](char c) { return static_cast<unsigned char>(c) < ' ' && c != '\t'; });
}

// The listing's condition keys must not allow a read that would be denied to a HEAD.
Caller as_reader(Caller caller, bool versions) {
  auth::Access& access = caller.access;
  access.action = read_action(versions);
  if (!access.in.context) return caller;
  auto keys = std::make_shared<auth::PolicyContext>(*access.in.context);
  using enum auth::PolicyKey;
  for (const auth::PolicyKey key : {kPrefix, kDelimiter, kMaxKeys, kVersionId})
    keys->remove(key);
  access.in.context = std::move(keys);
  return caller;
}

Result<ListedMetadata> read_one(const Context& context, std::string_view bucket,
                                const shard::ListedKey& item, bool versions) {
  ListedMetadata out;
  if (item.common_prefix || (item.of && item.of->marker)) return out;
  store::GetObject get{std::string(bucket), std::string(item.key)};
  store::Call call = context.call();
  if (versions) {
    get.id = item.of ? item.of->id : 0;
    call.access.in.context =
        with_version(call.access.in.context, version_text(*get.id, item.source_id));
  }
  const auto got = context.store.ask(get, call);
  if (got.is(Code::kPermissionDenied)) return out;
  if (!got.ok()) return got.status();
  if (!got->found || got->locked || got->object.attributes.etag != item.etag) return out;
  const shard::ObjectAttributes& attributes = got->object.attributes;
  out.headers = attributes.headers;
  for (auto& [name, value] : out.headers)
    name = lower(name);
  for (const auto& [name, value] : attributes.user)
    out.headers.emplace_back(notify::metadata_header(name), value);
  if (attributes.tags.empty()) return out;
  DRUMLIN_ASSIGN(out.tags, readable_tags(context.store, std::move(get), std::move(call)));
  return out;
}

}  // namespace

Outcome<std::vector<ListedMetadata>> read_metadata(const Context& context, std::string_view bucket,
                                                   const store::Listing& page, bool versions) {
  const Caller reader = as_reader(context.caller, versions);
  const Instant deadline = context.deadline();
  auto results = results_of(context.runtime, "list metadata", page.items.size(), kReadsAtOnce,
                            [&](size_t i) -> Result<ListedMetadata> {
                              if (context.runtime.clock().now() >= deadline)
                                return Status(Code::kUnavailable);
                              return read_one(context.as(reader), bucket, page.items[i], versions);
                            });
  std::vector<ListedMetadata> out;
  for (auto& result : results) {
    if (!result.ok()) return bucket_error(result.status(), bucket);
    out.push_back(std::move(*result));
  }
  return out;
}

void add_metadata(const XmlNode& item, const ListedMetadata& metadata) {
  if (!metadata.headers.empty()) {
    item.item("UserMetadata", [&](const XmlNode& node) {
      for (const auto& [name, value] : metadata.headers) {
        if (is_xml_name(name) && is_xml_text(value)) node.text(name, observe::json_safe(value));
      }
    });
  }
  if (!metadata.tags.empty()) item.text("UserTags", metadata.tags);
}

}  // namespace drumlin::s3

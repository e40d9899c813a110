// What `drumlin import` reads: archives, its state file, and the answers of another S3 server.
#include "base/check.h"
#include "fuzz/targets/tar_checksums.h"
#include "fuzz/targets/targets.h"
#include "tests/transfer/archives.h"
#include "transfer/listing.h"
#include "transfer/mirror/hints.h"
#include "transfer/mirror/journal.h"
#include "transfer/requests/route.h"
#include "transfer/text.h"

namespace drumlin::fuzz {

void archive(std::string_view input) {
  using transfer::test::read_archive;
  const std::string bytes = with_tar_checksums(std::string(input));
  auto whole = read_archive(bytes);
  DRUMLIN_CHECK(whole.status.ok() || is_verdict(whole.status) || bytes.empty());
  const auto in_pieces = read_archive(bytes, 1 + bytes.size() % 97);
  DRUMLIN_CHECK(in_pieces.items == whole.items);
  DRUMLIN_CHECK_EQ(in_pieces.status.to_string(), whole.status.to_string());
  // The names in an ordinary tar need not be UTF-8.
  std::erase_if(whole.items, [](const auto& item) { return item.entry.container.empty(); });
  for (const auto format : {transfer::Format::kTar, transfer::Format::kJsonLines}) {
    const auto again = read_archive(transfer::test::write_archive(format, whole.items));
    DRUMLIN_CHECK(again.status.ok() && again.items == whole.items, again.status.to_string());
  }
}

void journal(std::string_view input) {
  transfer::MemoryFile file{std::string(input)};
  const auto values = transfer::recover_journal(file);
  if (!values.ok()) {
    DRUMLIN_CHECK(is_verdict(values.status()) && file.content() == input);
    return;
  }
  transfer::MemoryFile reopened(file.content(), 3);
  DRUMLIN_CHECK(*transfer::recover_journal(reopened) == *values);
  DRUMLIN_CHECK(reopened.content() == file.content() && file.content().ends_with('\n'));
}

void s3_answers(std::string_view input) {
  // An empty key would turn a request for an object into one for its bucket.
  if (const auto page = transfer::parse_listing(input); page.ok()) {
    std::string_view previous;
    for (const transfer::Version& version : page->versions) {
      DRUMLIN_CHECK(!version.key.empty() && !version.id.empty() && previous <= version.key);
      previous = version.key;
    }
  }
  for (const std::string& key : transfer::parse_notification(input))
    DRUMLIN_CHECK(!key.empty());
  if (const auto tags = transfer::parse_tagging(input); tags.ok()) {
    DRUMLIN_CHECK_EQ(*transfer::parse_tagging(transfer::tagging_document(*tags)), *tags);
  }
  if (const auto url = transfer::parse_url(input); url.ok()) {
    DRUMLIN_CHECK(transfer::parse_url("http://" + url->endpoint.to_string())->endpoint ==
                  url->endpoint);
  }
  (void)transfer::parse_time(input);
  // A server's answer must not put anything but a name into a host or a header.
  http::Client::Response moved{{}, std::string(input)};
  moved.head.status = 301;
  if (input.find_first_of(std::string_view("\r\n\0", 3)) == std::string_view::npos)
    moved.head.headers.set("x-amz-bucket-region", input);
  const transfer::Route route =
      transfer::route_after({{"s3.us-east-1.cloud.test", 443}, "us-east-1"}, /*https=*/true, "b",
                            transfer::Refusal::of("", "GET", moved, WallTime()));
  DRUMLIN_CHECK((route.region + route.endpoint.host).find_first_of(" /@\r\n") == std::string::npos);
  (void)transfer::may_follow({"s3.cloud.test", 443}, route);
}

}  // namespace drumlin::fuzz

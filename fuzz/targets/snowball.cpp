// Archives that clients upload to be unpacked: their compression, their members, and the requests
// that these become.
#include "base/check.h"
#include "base/search.h"
#include "base/text/text.h"
#include "fuzz/targets/tar_checksums.h"
#include "fuzz/targets/targets.h"
#include "s3/protocol/attributes.h"
#include "s3/vendor/archive_entry.h"
#include "tests/tar/tars.h"

namespace drumlin::fuzz {
namespace {

constexpr uint64_t kMaxFuzzedTarBytes = 4 << 20;

void check_entries(std::string_view bytes) {
  const s3::ArchiveOptions options{"bucket", "prefix/", false, false, {}};
  tar_test::PieceSource source(bytes, 4096);
  TarReader reader(source, kMaxFuzzedTarBytes, tar_test::run_here);
  for (auto member = reader.next(); member.ok() && *member; member = reader.next()) {
    const auto entry = s3::entry_of(**member, options);
    if (!entry.ok() || !*entry) continue;
    const s3::Target& target = (*entry)->target;
    DRUMLIN_CHECK(target.bucket == options.bucket && target.query.items().empty());
    DRUMLIN_CHECK(target.key.starts_with(options.prefix) && target.key != options.prefix);
    DRUMLIN_CHECK(!contains(split(target.key, '/'), ".."));
    DRUMLIN_CHECK(!s3::asks_to_unpack((*entry)->head.headers));
    for (const http::Header& header : (*entry)->head.headers)
      DRUMLIN_CHECK(s3::can_be_header(header.name, header.value));
  }
}

}  // namespace

void snowball(std::string_view input) {
  const std::string bytes = with_tar_checksums(std::string(input));
  const auto whole = tar_test::unpack(bytes, bytes.size(), kMaxFuzzedTarBytes);
  DRUMLIN_CHECK(whole.status.ok() || is_verdict(whole.status) || whole.status.is(Code::kTooLarge));
  const auto in_pieces = tar_test::unpack(bytes, 1 + bytes.size() % 97, kMaxFuzzedTarBytes);
  DRUMLIN_CHECK(in_pieces.files == whole.files);
  DRUMLIN_CHECK_EQ(in_pieces.status.to_string(), whole.status.to_string());
  check_entries(bytes);
  // As the content of a block, since few mutations leave the length of a frame right.
  const std::string framed = tar_test::s2_start() + tar_test::s2_block(0, input, "");
  const Status decoded = tar_test::unpack(framed).status;
  DRUMLIN_CHECK(decoded.ok() || is_verdict(decoded));
}

}  // namespace drumlin::fuzz

// The archive of `mc admin cluster iam export`, and the other texts that MinIO's users bring.
#include <array>
#include <string>

#include "base/check.h"
#include "base/codec.h"
#include "base/hash/digest.h"
#include "base/text/text.h"
#include "fuzz/targets/targets.h"
#include "identity/trusted_proxies.h"
#include "minio/iam_export.h"
#include "minio/start.h"

namespace drumlin::fuzz {
namespace {

// An uncompressed archive with one line of `text` in each file, because checksums would reject
// almost any change of a finished archive.
std::string export_with(std::string_view text) {
  constexpr std::array kNames = {"policies",      "users",          "groups",          "svcaccts",
                                 "user_mappings", "group_mappings", "stsuser_mappings"};
  const std::vector<std::string_view> lines = split(text, '\n');
  std::string archive;
  std::string directory;
  Writer files(archive);
  Writer entries(directory);
  for (size_t i = 0; i < kNames.size(); ++i) {
    const std::string name = std::string("iam-assets/") + kNames.at(i) + ".json";
    const std::string_view content = i < lines.size() ? lines[i] : "{}";
    entries.raw("PK\x01\x02" + std::string(12, '\0'));
    entries.u32(crc32(content));
    entries.u32(static_cast<uint32_t>(content.size()));
    entries.u32(static_cast<uint32_t>(content.size()));
    entries.u16(static_cast<uint16_t>(name.size()));
    entries.raw(std::string(12, '\0'));
    entries.u32(static_cast<uint32_t>(archive.size()));
    entries.raw(name);
    files.raw("PK\x03\x04" + std::string(26, '\0'));
    files.raw(content);
  }
  const auto directory_offset = static_cast<uint32_t>(archive.size());
  files.raw(directory + "PK\x05\x06" + std::string(6, '\0'));
  files.u16(kNames.size());
  files.u32(static_cast<uint32_t>(directory.size()));
  files.u32(directory_offset);
  return archive;
}

void check_export(std::string_view archive) {
  const auto read = minio::read_iam_export(archive, "root", WallTime());
  DRUMLIN_CHECK(read.ok() || read.is(Code::kCorrupt));
  if (!read.ok()) return;
  // Without a policy a user could create buckets, which MinIO did not allow.
  for (const auto& [name, user] : read->declaration.users) {
    const auto has_policies = [&](const std::string& group) {
      return !read->declaration.groups.at(group).policies.value_or(setup::Names()).empty();
    };
    DRUMLIN_CHECK(!user.policies.value_or(setup::Names()).empty() ||
                      std::ranges::any_of(user.groups.value_or(setup::Names()), has_policies),
                  name);
  }
}

}  // namespace

void minio_export(std::string_view input) {
  DRUMLIN_CHECK(minio::read_iam_export(export_with("{}"), "root", WallTime()).ok());
  const std::string archive = export_with(input);
  check_export(archive);
  check_export(input);
  std::string damaged = archive;
  damaged[xxh3(input) % damaged.size()] = static_cast<char>(xxh3(input, 1));
  check_export(damaged);

  const std::string text(input);
  const auto no_files = [](const std::string& /*path*/) -> Result<std::string> {
    return Status(Code::kNotFound);
  };
  for (const char* const variable : {"MINIO_ADDRESS", "MINIO_DEFAULT_BUCKETS"}) {
    const auto start = minio::translate({{}, {{variable, text}}, no_files});
    DRUMLIN_CHECK(start.ok() || start.is(Code::kInvalidArgument));
  }
  http::Headers headers;
  headers.append("X-Forwarded-For", text);
  const auto proxies = identity::TrustedProxies::parse({"10.0.0.0/8"});
  const std::string client = proxies->read("10.0.0.1", headers).address;
  DRUMLIN_CHECK(client.empty() || auth::PolicyNetwork::parse(client).value().is_address());
}

}  // namespace drumlin::fuzz

#include "cli/data/backup_media.h"
#include <fmt/format.h>
#include <algorithm>
#include "base/hash/digest.h"
#include "base/text/uri.h"
#include "cli/data/long_command.h"
#include "host/files/whole_files.h"
#include "transfer/listing.h"

namespace drumlin::cli {
namespace {

class DirectoryMedium final : public backup::Medium {
 public:
  DirectoryMedium(Runtime& runtime, const std::string& path)
      : runtime_(runtime), path_(path.ends_with('/') ? path : path + "/") {}

  Status create(const std::string& name, std::string_view bytes) override {
    return runtime_.offload([&] { return host::publish_file(path_ + name, bytes); });
  }
  Result<std::string> read(const std::string& name, uint64_t offset, uint64_t size) override {
    return runtime_.offload([&] { return host::read_file_range(path_ + name, offset, size); });
  }
  Status replace(const std::string& name, std::string_view bytes) override {
    return runtime_.offload([&] { return host::replace_file(path_ + name, bytes); });
  }
  Status remove(const std::string& name) override {
    return runtime_.offload([&] { return host::remove_file(path_ + name); });
  }
  Result<std::vector<Entry>> list(const std::string& prefix) override {
    const std::string directory = prefix.substr(0, prefix.rfind('/') + 1);
    Result<std::vector<host::ListedFile>> files = Status(Code::kCancelled);
    runtime_.offload(
        [&] { files = host::list_directory(path_ + directory, prefix.substr(directory.size())); });
    DRUMLIN_TRY(files.status());
    std::vector<Entry> out;
    for (const host::ListedFile& file : *files)
      out.push_back({directory + file.name, file.size});
    return out;
  }

 private:
  Runtime& runtime_;
  const std::string path_;
};

class BucketMedium final : public backup::Medium {
 public:
  BucketMedium(Runtime& runtime, transfer::Remote remote, const backup::BucketPlace& place)
      : client_(runtime, std::move(remote)), bucket_(place.bucket), prefix_(place.prefix) {}

  Status create(const std::string& name, std::string_view bytes) override {
    transfer::Request put = put_request(name, bytes);
    put.headers.append("If-None-Match", "*");
    Status sent = client_.send(put).status();
    if (sent.is(Code::kUnsupported)) {
      put.headers.remove("If-None-Match");
      sent = client_.send(put).status();
    }
    if (!sent.is(Code::kFailedPrecondition)) return sent;
    // An earlier attempt, whose answer was lost, may have written it.
    DRUMLIN_ASSIGN(const std::string there, read(name, 0, UINT64_MAX));
    return there == bytes ? Status() : Status(Code::kAlreadyExists, sent.message());
  }

  Result<std::string> read(const std::string& name, uint64_t offset, uint64_t size) override {
    constexpr uint64_t kPiece = 16u << 20;
    std::string out;
    while (out.size() < size) {
      const uint64_t first = offset + out.size();
      const uint64_t count = std::min(kPiece, size - out.size());
      const auto piece =
          client_.send({"GET",
                        bucket_,
                        prefix_ + name,
                        {},
                        {{"Range", fmt::format("bytes={}-{}", first, first + count - 1)}}});
      if (piece.is(Code::kTooLarge)) break;  // 416: the file ends here
      DRUMLIN_TRY(piece.status());
      out += piece->body;
      if (piece->body.size() != count) break;
    }
    return out;
  }

  Status replace(const std::string& name, std::string_view bytes) override {
    return client_.send(put_request(name, bytes)).status();
  }

  // Old versions are the bucket owner's protection against deletions, so they are not removed.
  Status remove(const std::string& name) override {
    const auto deleted = client_.send({"DELETE", bucket_, prefix_ + name});
    if (!deleted.ok()) return deleted.is(Code::kNotFound) ? Status() : deleted.status();
    if (deleted->head.headers.get("x-amz-delete-marker") == "true" &&
        name.starts_with(backup::name_prefix(backup::FileName::Kind::kPack)) &&
        !std::exchange(reported_versions_, true)) {
      print_notice("the bucket " + bucket_ +
                   " keeps versions of deleted files: their space is freed only by a lifecycle "
                   "rule with NoncurrentVersionExpiration");
    }
    return {};
  }

  Result<std::vector<Entry>> list(const std::string& prefix) override {
    transfer::Listing listing(client_, bucket_, {prefix_ + prefix});
    for (std::vector<Entry> out;;) {
      DRUMLIN_ASSIGN(const transfer::History key, listing.next());
      if (key.empty()) return out;
      if (key.back().key.starts_with(prefix_ + prefix))
        out.push_back({key.back().key.substr(prefix_.size()), key.back().size});
    }
  }

 private:
  transfer::Request put_request(const std::string& name, std::string_view bytes) const {
    // Buckets with object lock require the checksum.
    return {
        "PUT", bucket_, prefix_ + name, {}, {{"Content-MD5", base64_encode(as_view(md5(bytes)))}},
        bytes};
  }

  transfer::Client client_;
  const std::string bucket_;
  const std::string prefix_;
  bool reported_versions_ = false;
};

}  // namespace

std::optional<backup::BucketPlace> bucket_place(std::string_view place) {
  constexpr std::string_view kScheme = "s3://";
  if (!place.starts_with(kScheme)) return std::nullopt;
  const auto [bucket, prefix] = cut(place.substr(kScheme.size()), '/');
  if (bucket.empty()) return std::nullopt;
  backup::BucketPlace out{std::string(bucket), std::string(prefix)};
  if (!prefix.empty() && !prefix.ends_with('/')) out.prefix += '/';
  return out;
}

Result<std::unique_ptr<backup::Medium>> open_medium(Runtime& runtime, const std::string& place,
                                                    const RemoteFlags& remote) {
  using Opened = std::unique_ptr<backup::Medium>;
  if (!place.empty() && place.find("://") == std::string::npos && remote.url.empty()) {
    return Opened(std::make_unique<DirectoryMedium>(runtime, place));
  }
  const auto in_bucket = bucket_place(place);
  if (!in_bucket || remote.url.empty()) {
    return Status(Code::kInvalidArgument,
                  "name a directory, or s3://BUCKET/PREFIX together with --s3 ENDPOINT");
  }
  DRUMLIN_ASSIGN(transfer::Remote server, other_remote(runtime, remote));
  return Opened(std::make_unique<BucketMedium>(runtime, std::move(server), *in_bucket));
}

}  // namespace drumlin::cli

// Entries as members of a tar. The description of an entry is in its pax comment. Its checksum is
// known only after the content, so it is in the comment of the next member.
#include <fmt/format.h>

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <vector>

#include "auth/canonical.h"
#include "base/text/text.h"
#include "tar/content_types.h"
#include "tar/headers.h"
#include "transfer/archive/format.h"
#include "transfer/text.h"

namespace drumlin::transfer {
namespace {

bool is_safe_path(std::string_view path) {
  const std::vector<std::string_view> names = split(path, '/');
  return std::none_of(names.begin(), names.end(), [](std::string_view name) {
    return name.empty() || name == "." || name == ".." || name.size() > 255;
  });
}

std::string key_of_path(std::string_view path) {
  while (path.starts_with("./"))
    path.remove_prefix(2);
  return std::string(path);
}

class TarEncoder final : public Encoder {
 public:
  void begin(const Entry& entry, uint32_t previous_checksum, std::string& out) override {
    boost::json::object description = entry_to_json(entry);
    description["previous_crc32c"] = previous_checksum;
    TarHeader header;
    if (!entry.has_content()) header.type = TarHeader::Type::kDirectory;
    header.path = path_of(entry);
    header.size = entry.info.size;
    header.modified = entry.info.modified;
    header.comment = boost::json::serialize(description);
    write_tar_header(header, out);
    zeros_ = entry.kind == Entry::Kind::kEnd ? 2 * kTarBlock : tar_padding(header.size);
  }
  void content(std::string_view piece, std::string& out) override { out += piece; }
  void end(uint32_t, std::string& out) override { out.append(zeros_, '\0'); }

 private:
  // Only for `tar -x`, which must stay inside its directory. Import uses the description.
  std::string path_of(const Entry& entry) {
    if (entry.container.empty()) return ".drumlin/";
    std::string path = fmt::format("{}{}/{}", entry.in_namespace() ? ".drumlin/kv/" : "",
                                   entry.container, entry.key);
    if (!entry.has_content()) return path;
    while (!files_.empty() && !path.starts_with(files_.back()))
      files_.pop_back();
    const bool below_file = std::any_of(files_.begin(), files_.end(), [&](const std::string& file) {
      return path[file.size()] == '/';
    });
    if (below_file || !is_safe_path(path)) return ".drumlin/odd/" + fingerprint({path});
    files_.push_back(path);
    return path;
  }

  size_t zeros_ = 0;
  std::vector<std::string> files_;  // earlier paths that are prefixes of the latest one
};

class TarDecoder final : public Decoder {
 public:
  explicit TarDecoder(SourceReader& input) : input_(input) {}

  Result<std::optional<Entry>> begin() override {
    if (input_.offset() == 0) DRUMLIN_TRY(look_ahead());
    if (next_) size_ = left_ = next_->info.size;
    return next_;
  }

  Result<std::string> content() override {
    const size_t size = std::min<uint64_t>(left_, kPieceBytes);
    left_ -= size;
    return read_tar_bytes(input_, size);
  }

  Result<End> end() override {
    DRUMLIN_TRY(read_tar_bytes(input_, tar_padding(size_)).status());
    const uint64_t offset = input_.offset();
    DRUMLIN_TRY(look_ahead());
    return End{previous_checksum_, offset};
  }

  std::string position() const override { return fmt::format("byte {}", input_.offset()); }

 private:
  Status look_ahead() {
    next_.reset();
    previous_checksum_.reset();
    for (;;) {
      DRUMLIN_ASSIGN(const std::optional<TarHeader> header, read_tar_header(input_));
      if (!header) return {};
      if (header->comment) return take_description(*header);
      if (header->type != TarHeader::Type::kDirectory) {
        take_ordinary(*header);
        return {};
      }
      DRUMLIN_TRY(input_.skip(header->size));
      DRUMLIN_TRY(input_.skip(tar_padding(header->size)));
    }
  }

  Status take_description(const TarHeader& header) {
    DRUMLIN_ASSIGN(const boost::json::object description, parse_json_object(*header.comment));
    DRUMLIN_ASSIGN(previous_checksum_, number_field(description, "previous_crc32c"));
    DRUMLIN_ASSIGN(next_, entry_from_json(description));
    if (next_->info.size != header.size) return {Code::kCorrupt, "a member has two sizes"};
    return {};
  }

  void take_ordinary(const TarHeader& header) {
    next_ = Entry{.key = key_of_path(header.path), .link = key_of_path(header.link)};
    next_->info.size = header.size;
    next_->guessed_type = content_type_of(header.path);
    if (header.type == TarHeader::Type::kHardLink) next_->kind = Entry::Kind::kHardLink;
    if (header.type == TarHeader::Type::kSpecial) next_->kind = Entry::Kind::kSpecial;
  }

  SourceReader& input_;
  std::optional<Entry> next_;
  std::optional<uint64_t> previous_checksum_;
  uint64_t size_ = 0;
  uint64_t left_ = 0;
};

}  // namespace

std::unique_ptr<Encoder> tar_encoder() {
  return std::make_unique<TarEncoder>();
}

std::unique_ptr<Decoder> tar_decoder(SourceReader& input) {
  return std::make_unique<TarDecoder>(input);
}

}  // namespace drumlin::transfer

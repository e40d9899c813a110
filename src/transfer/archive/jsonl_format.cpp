// Entries as JSON Lines. The first line of an entry has its description and the first piece of its
// content, each further piece has a line of its own, and the last line has the checksum.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <utility>
#include <vector>

#include "base/hash/digest.h"
#include "base/search.h"
#include "base/text/text.h"
#include "base/text/utf8.h"
#include "transfer/archive/format.h"
#include "transfer/text.h"

namespace drumlin::transfer {
namespace {

constexpr size_t kMaxLine = 16 << 20;

bool has_piece(const boost::json::object& line) {
  return line.contains("value") || line.contains("value_base64");
}

using Names = std::vector<std::string_view>;

// The fields of an entry's first line. "version" and "modified" only describe a key in listings of
// the API.
Names fields_of(const Entry& entry) {
  Names out{"type", entry.in_namespace() ? "namespace" : "bucket", "attributes",
            "attributes_base64", "crc32c"};
  if (!entry.has_content()) return out;
  out.insert(out.begin(), {"key", "value", "value_base64", "ttl", "content_type", "metadata"});
  out.insert(out.end(), {"size", "mtime", "etag", "part_size", "version", "modified"});
  return out;
}

Status reject_unknown_fields(const boost::json::object& line, const Names& known) {
  for (const auto& field : line) {
    const std::string_view name = field.key();
    if (contains(known, name)) continue;
    return {Code::kCorrupt,
            fmt::format("the field \"{}\" is not known here: remove it, or use one of {}",
                        printable(name), fmt::join(known, ", "))};
  }
  return {};
}

class JsonlEncoder final : public Encoder {
 public:
  void begin(const Entry& entry, uint32_t, std::string&) override {
    line_ = entry_to_json(entry);
    if (entry.has_content() && entry.info.size == 0) line_["value"] = "";
  }

  void content(std::string_view piece, std::string& out) override {
    if (has_piece(line_)) end_line(out);
    if (piece.find('\0') == std::string_view::npos && valid_utf8(piece)) {
      line_["value"] = piece;
    } else {
      line_["value_base64"] = base64_encode(piece);
    }
  }

  void end(uint32_t checksum, std::string& out) override {
    line_["crc32c"] = checksum;
    end_line(out);
  }

 private:
  void end_line(std::string& out) {
    out.append(boost::json::serialize(line_)).append("\n");
    line_.clear();
  }

  boost::json::object line_;
};

class JsonlDecoder final : public Decoder {
 public:
  explicit JsonlDecoder(SourceReader& input) : input_(input) {}

  Result<std::optional<Entry>> begin() override {
    DRUMLIN_ASSIGN(const bool found, read_line());
    if (!found) return std::optional<Entry>();
    DRUMLIN_ASSIGN(Entry entry, entry_from_json(line_));
    DRUMLIN_TRY(reject_unknown_fields(line_, fields_of(entry)));
    if (entry.has_content()) {
      DRUMLIN_TRY(decode_piece());
      if (!line_.contains("size")) entry.info.size = piece_.size();
    }
    if (entry.kind == Entry::Kind::kBegin) more_expected_ = true;
    if (entry.kind == Entry::Kind::kEnd) more_expected_ = false;
    left_ = entry.info.size;
    return std::optional(std::move(entry));
  }

  Result<std::string> content() override {
    while (piece_.empty() && left_ > 0) {
      DRUMLIN_ASSIGN(const bool found, read_line());
      if (!found || line_.contains("key") || line_.contains("type")) {
        return Status(Code::kCorrupt, "a value is truncated: it is shorter than its \"size\"");
      }
      DRUMLIN_TRY(reject_unknown_fields(line_, {"value", "value_base64", "crc32c"}));
      DRUMLIN_TRY(decode_piece());
    }
    if (piece_.size() > left_) return Status(Code::kCorrupt, "a value is longer than its \"size\"");
    left_ -= piece_.size();
    return std::exchange(piece_, {});
  }

  Result<End> end() override {
    // Otherwise a resumed export would continue on the same line.
    if (more_expected_ && !terminated_) return Status(Code::kCorrupt, "it is truncated");
    DRUMLIN_ASSIGN(const auto checksum, number_field(line_, "crc32c"));
    return End{checksum, input_.offset()};
  }

  std::string position() const override { return fmt::format("line {}", number_); }

 private:
  // False at the end of the input.
  Result<bool> read_line() {
    for (;;) {
      ++number_;
      DRUMLIN_ASSIGN(std::string_view text, input_.take_line(kMaxLine));
      if (text.empty()) return false;
      terminated_ = text.ends_with('\n');
      if (text.starts_with("\xef\xbb\xbf")) text.remove_prefix(3);
      if (text.find_first_not_of(" \t\r\n") == std::string_view::npos) continue;
      if (terminated_ && trim(text, " \t\r\n") == "{") {
        return Status(Code::kCorrupt,
                      "an object continues on the next line, but JSON Lines has each on one line: "
                      "use `jq -c . FILE | drumlin import`");
      }
      auto parsed = parse_json_object(text);
      if (!parsed.ok() && !terminated_) return parsed.status().with_context("it is truncated");
      DRUMLIN_ASSIGN(line_, std::move(parsed));
      return true;
    }
  }

  Status decode_piece() {
    const bool text = line_.contains("value");
    if (text == line_.contains("value_base64")) {
      return {Code::kCorrupt, "the line needs either \"value\" or \"value_base64\""};
    }
    DRUMLIN_ASSIGN(piece_, text ? text_field(line_, "value") : base64_field(line_, "value_base64"));
    return {};
  }

  SourceReader& input_;
  boost::json::object line_;
  uint64_t number_ = 0;
  bool terminated_ = false;
  bool more_expected_ = false;
  std::string piece_;
  uint64_t left_ = 0;
};

}  // namespace

std::unique_ptr<Encoder> jsonl_encoder() {
  return std::make_unique<JsonlEncoder>();
}

std::unique_ptr<Decoder> jsonl_decoder(SourceReader& input) {
  return std::make_unique<JsonlDecoder>(input);
}

}  // namespace drumlin::transfer

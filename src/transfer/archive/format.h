// What tar and JSON Lines implement for archive.h, and the JSON that both use. Internal to the
// room. Malformed input is kCorrupt.
#pragma once

#include <boost/json/object.hpp>
#include <memory>
#include <optional>
#include <string>

#include "client/documents.h"
#include "transfer/archive/entry.h"
#include "transfer/local_file.h"

namespace drumlin::transfer {

inline constexpr size_t kPieceBytes = 1 << 20;

// For each entry: begin(), content() for each piece of at most kPieceBytes, end(). All append to
// `out`.
class Encoder {
 public:
  virtual ~Encoder() = default;
  virtual void begin(const Entry& entry, uint32_t previous_checksum, std::string& out) = 0;
  virtual void content(std::string_view piece, std::string& out) = 0;
  virtual void end(uint32_t checksum, std::string& out) = 0;
};

// For each entry: begin(), content() until it returns nothing, end(). All may yield.
class Decoder {
 public:
  struct End {
    std::optional<uint64_t> checksum;  // that the archive has for the entry
    uint64_t offset = 0;               // of the first byte after the entry
  };
  virtual ~Decoder() = default;
  virtual Result<std::optional<Entry>> begin() = 0;  // nothing at the end of the input
  virtual Result<std::string> content() = 0;
  virtual Result<End> end() = 0;
  virtual std::string position() const = 0;  // "line 3", for messages
};

std::unique_ptr<Encoder> tar_encoder();
std::unique_ptr<Decoder> tar_decoder(SourceReader& input);
std::unique_ptr<Encoder> jsonl_encoder();
std::unique_ptr<Decoder> jsonl_decoder(SourceReader& input);

boost::json::object entry_to_json(const Entry& entry);
Result<Entry> entry_from_json(const boost::json::object& object);

using client::parse_json_object;
// A missing field is empty, or nothing.
Result<std::string> text_field(const boost::json::object& object, std::string_view name);
Result<std::optional<uint64_t>> number_field(const boost::json::object& object,
                                             std::string_view name);
Result<std::string> base64_field(const boost::json::object& object, std::string_view name);

}  // namespace drumlin::transfer

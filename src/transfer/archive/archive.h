// Archives: streams of entries, as tar or JSON Lines (docs/formats/archive.md). Neither side seeks,
// and both hold only a few MiB. Calls may yield; after an error the object is of no further use.
//
// An export begins with a kBegin entry, has a checksum for each entry, and ends with the totals, so
// the reader detects damaged, missing and reordered entries. Archives from other programs have no
// kBegin entry, and get only the checks of their format.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "transfer/archive/entry.h"
#include "transfer/local_file.h"

namespace drumlin::transfer {

class Encoder;
class Decoder;

enum class Format : unsigned char { kTar, kJsonLines };

// Totals of the entries before kEnd.
struct Totals {
  uint64_t keys = 0;  // objects and values
  uint64_t bytes = 0;
  uint32_t checksum = 0;  // of the entries' checksums
  uint32_t last_checksum = 0;
};

class ArchiveWriter {
 public:
  // To continue an archive, truncate it to the reader's verified_bytes() and pass its totals().
  ArchiveWriter(LocalFile& file, Format format, Totals so_far = {});
  ~ArchiveWriter();

  // The first call for a new archive. `label` identifies what it will hold.
  Status begin(const std::string& label);
  // REQUIRES: `body` has entry.info.size bytes, or fails.
  Status add(const Entry& entry, const Body& body = body_of({}));
  // Writes the totals and syncs the file.
  Status finish();
  const Totals& totals() const { return totals_; }

 private:
  Status flush(size_t threshold);

  LocalFile& file_;
  std::unique_ptr<Encoder> encoder_;
  Totals totals_;
  std::string buffer_;
};

// Detects the format. Errors: kCorrupt with the position; kUnsupported; kNotFound for an empty
// file; those of the file.
class ArchiveReader {
 public:
  explicit ArchiveReader(LocalFile& file);
  ~ArchiveReader();

  // The next entry other than kBegin and kEnd; nothing at the end of a complete archive. Skips and
  // checks content that was not read. An entry without content is verified when it is returned.
  Result<std::optional<Entry>> next();
  // The next piece of the entry's content. The empty piece at its end means that description and
  // content are verified: do not make them visible before.
  Result<std::string> read();
  // read() to the end.
  Status skip();

  // These stay valid after an error, and cover the verified entries.
  const Totals& totals() const { return totals_; }
  uint64_t verified_bytes() const { return verified_bytes_; }
  const std::optional<std::string>& label() const { return label_; }  // nothing: not an export

 private:
  Status detect_format();
  Status verify_entry();
  Status accept_begin();
  Status located(const Status& status) const;
  Status corrupt(const std::string& reason) const { return located({Code::kCorrupt, reason}); }

  SourceReader input_;
  std::unique_ptr<Decoder> decoder_;
  Entry entry_;
  uint32_t checksum_ = 0;
  bool in_entry_ = false;
  bool complete_ = false;
  std::optional<std::string> label_;
  Totals totals_;
  uint64_t verified_bytes_ = 0;
};

}  // namespace drumlin::transfer

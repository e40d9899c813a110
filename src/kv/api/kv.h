// Kv: a node's ordered map from bytes to bytes, shared by all of its shards. Plain synchronous
// calls.
//
// A write is atomic and becomes durable with the next flush, all earlier writes with it: what is
// lost in between is replayed from the write-ahead log. Engines differ in speed only; tests/kv is
// their conformance suite.
//
// Access says whether a call may wait for the disk. On the reactor it may not: kWouldBlock then
// means "run me again in an offload job with kBlocking". An engine in memory never answers
// kWouldBlock.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/hash/digest.h"
#include "base/rope.h"
#include "base/status.h"
#include "kv/api/upkeep.h"

namespace drumlin::kv {

enum class Access : unsigned char { kNonBlocking, kBlocking };

// A value in the caller's memory.
struct Copied {
  size_t size = 0;
  uint32_t crc = 0;  // crc32c() of the value
  // If the page cache has given its last `file_bytes`: where they begin.
  FileOrigin origin = {};
  size_t file_bytes = 0;
};
inline Result<Copied> copy(std::string_view value, std::span<char> into) {
  if (value.size() > into.size()) return Status(Code::kTooLarge, "a value is longer than expected");
  value.copy(into.data(), value.size());
  return Copied{value.size(), crc32c(value)};
}

// A position in the keys of a range, in ascending byte order. Keys and values are valid until the
// next call on the cursor.
class Cursor {
 public:
  virtual ~Cursor() = default;
  virtual bool valid() const = 0;  // false at the end, and after an error: look at status()
  virtual void next() = 0;
  virtual void seek(std::string_view key) = 0;  // to the first key >= `key` within the range
  // To the last key < `limit` within the range. `limit` may be key(). Engines override this scan.
  virtual void seek_before(std::string_view limit) {
    const std::string end(limit);
    std::optional<std::string> last;
    for (seek({}); valid() && key() < end; next())
      last = key();
    if (last && status().ok()) seek(*last);
    while (!last && valid())
      next();
  }
  virtual std::string_view key() const = 0;
  // An engine may read it only now: empty if that fails, and then valid() is false and status()
  // says why.
  virtual std::string_view value() const = 0;
  // Puts the value at the beginning of `into`. An engine may read it there from its file, and tell
  // the checksum that it has verified. kTooLarge, and the errors of status().
  virtual Result<Copied> copy_value(std::span<char> into) const {
    const std::string_view bytes = value();
    if (!valid()) return status();
    return copy(bytes, into);
  }
  virtual Status status() const = 0;  // kWouldBlock, kCorrupt, kIo
};

// What can be read. Errors: kWouldBlock, kCorrupt, kIo.
class View {
 public:
  virtual ~View() = default;
  virtual Result<std::optional<std::string>> get(std::string_view key) const = 0;
  // Keys in [lower, upper), at the first of them; an empty upper means no end.
  virtual std::unique_ptr<Cursor> cursor(std::string_view lower, std::string_view upper) const = 0;
};

// Bytes in a file of the node that are on stable storage and never change. The file's name may go.
struct FileBytes {
  std::string_view path;
  uint64_t offset = 0;
  size_t length = 0;
};

// Changes to be made at once. Later ones win.
class Batch {
 public:
  struct Change {
    std::string key;
    std::optional<Rope> value;  // nothing: the key is removed
    bool operator==(const Change&) const = default;
  };
  void reserve(size_t changes) { changes_.reserve(changes); }
  void put(std::string_view key, std::string value) { add({std::string(key), std::move(value)}); }
  // Puts `head` followed by `tail`, which is not copied if it is large.
  void put(std::string_view key, std::string_view head, const Blob& tail) {
    if (!tail.empty() && lies_in(tail.view(), origin_.bytes)) {
      const auto within = static_cast<uint64_t>(tail.view().data() - origin_.bytes.data());
      tails_.push_back({changes_.size(), origin_.offset + within, tail.size()});
    }
    add({std::string(key), Rope(head, tail)});
  }
  // Says that `bytes`, which must outlive the puts, are also at this place (see FileBytes). An engine
  // may then refer to the file for tails that are part of them. REQUIRES: the first call.
  void set_origin(std::string_view bytes, std::string path, uint64_t offset) {
    origin_ = {bytes, std::move(path), offset};
  }
  void remove(std::string_view key) {
    bytes_ += key.size();
    changes_.push_back({std::string(key), std::nullopt});
  }
  void add(Change change) {
    bytes_ += change.key.size() + (change.value ? change.value->size() : 0);
    changes_.push_back(std::move(change));
  }
  // Says whose bytes the values that are put from now on are, "<bucket>/<key>". For people, in
  // engines that have something to show them; not kept otherwise.
  void set_label(std::string label) { labels_.push_back({changes_.size(), std::move(label)}); }
  void clear() {
    changes_.clear();
    bytes_ = 0;
    labels_.clear();
    origin_ = {};
    tails_.clear();
  }
  bool empty() const { return changes_.empty(); }
  size_t bytes() const { return bytes_; }
  const std::vector<Change>& changes() const { return changes_; }
  // The label of changes()[i]; may be empty.
  std::string_view label_of(size_t i) const {
    std::string_view out;
    for (const Label& label : labels_) {
      if (label.from <= i) out = label.text;
    }
    return out;
  }
  // Where a file has the end of the value of changes()[i]; empty if none has.
  std::optional<FileBytes> tail_of(size_t i) const {
    const auto tail = std::ranges::lower_bound(tails_, i, {}, &Tail::change);
    if (tail == tails_.end() || tail->change != i) return std::nullopt;
    return FileBytes{origin_.path, tail->offset, tail->length};
  }
  bool operator==(const Batch& other) const {
    return changes_ == other.changes_ && labels_ == other.labels_;
  }

 private:
  struct Label {
    size_t from = 0;  // the first change that it is for
    std::string text;
    bool operator==(const Label&) const = default;
  };
  struct Origin {
    std::string_view bytes;
    std::string path;
    uint64_t offset = 0;
  };
  struct Tail {
    size_t change = 0;
    uint64_t offset = 0;
    size_t length = 0;
  };
  std::vector<Change> changes_;
  size_t bytes_ = 0;
  std::vector<Label> labels_;
  Origin origin_;
  std::vector<Tail> tails_;  // by change
};

class Kv : public View {
 public:
  // get() and cursor() of the Kv itself are kNonBlocking and see the latest writes. A cursor stays
  // at the state in which it was made.

  // The state of this moment, for as long as the view lives; may be used from an offload job if
  // kBlocking.
  virtual std::unique_ptr<View> snapshot(Access access) const = 0;
  // kWouldBlock (nothing written) only with kNonBlocking, when the engine is behind with its
  // flushes.
  virtual Status write(const Batch& batch, Access access) = 0;
  // As write(), for what the write-ahead log does not have: once sync_log() has returned OK, a
  // crash does not lose it, flushed or not. Both block: only in an offload job. (An engine that
  // keeps nothing promises nothing here.)
  virtual Status write_logged(const Batch& batch) { return write(batch, Access::kBlocking); }
  virtual Status sync_log() { return flush(); }
  // Everything written before is durable when this returns OK, if the engine keeps anything at all.
  // Blocks: only in an offload job.
  virtual Status flush() = 0;
  // False: nothing survives the process, whatever is flushed.
  virtual bool durable() const = 0;
  virtual std::string_view engine() const = 0;

  // What the engine wants done beside reads and writes. Lives as long as the Kv.
  virtual Upkeep& upkeep() = 0;
};

}  // namespace drumlin::kv

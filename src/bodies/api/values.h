// Values: an engine that stores the bytes of bodies outside the node's kv. For each value the kv
// has a small row of the engine instead, with the value's location; bodies/separated combines the two
// to a kv that shows whole values. bodies/log and bodies/file are such engines, and docs/HACKING.md
// says how to write another.
//
// Calls may come from any thread. They block unless `access` forbids it: then they wait neither for
// the disk nor for each other, and return kWouldBlock instead.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "kv/api/kv.h"

namespace drumlin::bodies {

class Values {
 public:
  // An engine may keep rows of its own in the kv, with keys from this one on. Cursors of the
  // combined kv end before them.
  static constexpr std::string_view kOwnKeys = "\xff\xff\xff\xff\xff\xff\xff\xff";

  struct Value {
    std::string_view key;
    const Rope* data = nullptr;
    std::string_view label{};  // of its batch: for people, often empty
    // A file that already has the end of the data. The engine may keep that file instead of writing
    // these bytes again.
    std::optional<kv::FileBytes> tail{};
  };

  // A key that loses its row, if it had one: it is removed, or gets a small value that the kv
  // stores itself.
  struct Lost {
    std::string_view key;
    bool removed = false;
  };

  // A consistent view of the values at one moment. They stay readable while this object lives, even
  // if they are removed or overwritten.
  class Reader {
   public:
    virtual ~Reader() = default;
    // Returns the value for which `row` was made. kNotFound: this reader does not have it.
    // kCorrupt, kIo, kWouldBlock.
    virtual Result<std::string> read(std::string_view key, std::string_view row,
                                     kv::Access access) const = 0;
    // The same as kv::Cursor::copy_value() does it. Override it to save the copy.
    virtual Result<kv::Copied> read_into(std::string_view key, std::string_view row,
                                         kv::Access access, std::span<char> into) const {
      DRUMLIN_ASSIGN(const std::string value, read(key, row, access));
      return kv::copy(value, into);
    }
  };

  // Access to the kv with the rows, for tidy() and check_files().
  class Rows {
   public:
    virtual ~Rows() = default;
    virtual std::unique_ptr<kv::View> snapshot() const = 0;
    // Makes all earlier writes durable.
    virtual Status flush() = 0;
    // Runs `change` while there are no other writes.
    virtual Status alone(const std::function<Status(kv::Kv& rows)>& change) = 0;
    // Reports a damaged value, so that it is repaired from another replica.
    virtual void damaged(std::string_view key) = 0;
  };

  virtual ~Values() = default;

  // Whether a value of the kv has the format of a row. Values that look like rows are always stored
  // by the engine.
  virtual bool is_row(std::string_view value) const = 0;
  // Whether the row was made for this value, without reading the stored one.
  virtual bool matches(std::string_view row, std::string_view value) const = 0;

  // Whether `key` may take over a row of an earlier kv (SeparatedOptions::former_rows). Called as
  // append() is.
  virtual bool may_adopt(std::string_view /*key*/, std::string_view /*row*/,
                         const kv::Kv& /*rows*/) const {
    return true;
  }

  // Called for each batch, by one thread at a time. forget(): these keys lose their rows. append():
  // stores values and returns a row for each in `out`. `rows`: the kv before the batch.
  virtual Status forget(std::span<const Lost> keys, const kv::Kv& rows, kv::Access access) = 0;
  virtual Status append(std::span<const Value> values, const kv::Kv& rows, kv::Access access,
                        std::vector<std::string>& out) = 0;
  // Called after these two, to write the batch with its rows. An engine may add rows of its own.
  virtual Status write_rows(const kv::Batch& batch, kv::Kv& rows, kv::Access access) {
    return rows.write(batch, access);
  }
  // The same for rows that were written before, and now go to the kv's log.
  virtual Status log_rows(const kv::Batch& batch, kv::Kv& rows) { return rows.write_logged(batch); }
  // See kv::Upkeep. An engine must not write to a file in a call with kNonBlocking.
  virtual uint64_t buffered_bytes() const { return 0; }
  virtual Status write_back() { return {}; }
  // Makes all appended values durable. After a failure every append() and sync() fails with the
  // same error.
  virtual Status sync() = 0;

  // A reader for all values to which the rows refer that `meanwhile` sees.
  virtual std::shared_ptr<const Reader> reader(const std::function<void()>& meanwhile = [] {
  }) const = 0;

  // See kv::Upkeep: frees the space of values to which no row refers. A value is removed only after
  // the removal of its row is durable in the kv, and while no reader has it.
  virtual bool untidy(bool tight) const = 0;
  virtual Status tidy(Rows& rows) = 0;
  // See kv::Upkeep. May run at the same time as tidy().
  virtual Result<kv::FileFindings> check_files(bool begins, Rows& rows) = 0;
  // While this is on, files that existed when the engine was opened stay although no row refers to
  // them: the kv may have lost their rows. Off at first.
  virtual void protect_old_files(bool on) = 0;
};

}  // namespace drumlin::bodies

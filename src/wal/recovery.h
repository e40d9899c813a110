// Recovery: reads the log at start. Tells a torn tail, which it cuts, from corruption, of which it takes what
// is intact and reports the rest as holes.
//
// The rule. D = the highest durable LSN that any intact batch header states, also one that lies
// after damage (batches begin at multiples of 8, and a header has a checksum of its own, so they
// can be found). A bad batch whose first LSN is <= D was durable once: corruption. One beyond D in
// the last file is a write that never completed: it is cut. In any other file it is corruption,
// since a file has a successor only once it is synced whole. Nothing but zeros at the end of the last
// file is no write at all, but space taken ahead: the log goes on in it. In a file that was made of an old one the
// zeros are few, and old bytes follow, which no checksum of this file's salt takes for its own.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "observe/observer.h"
#include "runtime/runtime.h"
#include "wal/files.h"
#include "wal/index.h"
#include "wal/wal.h"

namespace drumlin::wal {

// The end of the log as found; all of it is durable.
struct Recovered {
  std::unique_ptr<File> tail;  // the last file
  uint64_t tail_bytes = 0;
  uint64_t tail_size = 0;  // of the file, if it is larger: zeros from tail_bytes on
  Lsn last;                // highest LSN in the log
  Lsn claimed;             // D
  Lsn reach;               // what was cut ended here, if that can be known; 0: nothing was cut
  Lsn base{1};             // the highest that any batch states
  bool uncovered = false;  // nothing states yet that the last records are durable
  uint64_t bytes = 0;      // of all batches
};

class Recovery {
 public:
  Recovery(Runtime& runtime, observe::Observer observer, const Wal::Options& options, Files& files,
           Index& index, const Wal::Visitor& visitor, const Wal::HoleVisitor& holes)
      : runtime_(runtime),
        observer_(observer),
        options_(options),
        files_(files),
        index_(index),
        visitor_(visitor),
        holes_(holes) {}
  // Fills files and index; makes the first file of a new log. Yields.
  Result<Recovered> run();

 private:
  class Window;
  // A batch as read: `why` says what is wrong with it, empty if nothing is.
  struct Attempt {
    BatchHeader header;
    bool header_read = false;  // and it is that of the batch that comes next
    bool whole = false;        // and the batch lies within the file
    std::vector<Record> records;
    std::string why;
  };
  // A stretch of a file that does not hold what it should.
  struct Bad {
    uint64_t offset = 0;
    uint64_t end = 0;
    Lsn next;     // of the batch at `end`
    Lsn claimed;  // the log was durable up to here
  };
  Status read_file(Lsn first, Lsn first_of_next);
  Status finish_file(const std::string& path, Lsn first);
  Status missing_before(const std::string& path, Lsn first) const;
  void begin_file();
  Status lose_file(const std::string& path, const std::string& why, Lsn first, Lsn first_of_next);
  Result<FileHeader> read_header(Window& window, Lsn first);
  // `first_of_next`: 0 in the last file.
  Status read_batches(Window& window, uint32_t position, Lsn first_of_next);
  // Errors are the disk's, or final; damage is in the answer.
  Result<Attempt> read_batch(Window& window, uint32_t position, uint64_t offset);
  Status accept(const Attempt& batch, uint32_t position, uint64_t offset);
  Status take_record(const Record& record, const Location& location, uint32_t batch, size_t at);
  Result<Bad> judge(Window& window, uint32_t position, uint64_t offset, const Attempt& batch,
                    Lsn first_of_next);
  // The bad batch at the offset is the end of the log: sets end_.tail_size.
  Status cut(Window& window, uint32_t position, uint64_t offset, const Attempt& batch);
  // Takes what is intact, and reports what is not.
  Status mend(Window& window, uint32_t position, const Bad& bad, const Attempt& batch);
  Status report(const Hole& hole, const Bad& bad);
  Result<std::vector<Record>> reread(GroupId group, LogIndex first, LogIndex last);
  struct Later {
    uint64_t offset = 0;
    BatchHeader header;
  };
  Result<std::optional<Later>> find_header(Window& window, uint32_t position, uint64_t from);
  Result<bool> unwritten(Window& window, uint32_t position, uint64_t offset);
  Result<bool> only_zeros(Window& window, uint64_t offset, uint64_t end);
  Status make_first();
  Status check_base();
  Lsn next() const { return end_.last + 1; }

  Runtime& runtime_;
  observe::Observer observer_;
  const Wal::Options& options_;
  Files& files_;
  Index& index_;
  const Wal::Visitor& visitor_;
  const Wal::HoleVisitor& holes_;
  Recovered end_;
  uint64_t epoch_ = 0;  // of the last batch
};

}  // namespace drumlin::wal

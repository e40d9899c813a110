// Salvage: what is still readable of a batch that is damaged.
//
// Every record has a checksum of its own, seeded with the salt of the file and the LSN of its batch, so one
// that is found intact is one, wherever it lies, and belongs there. Whose records are missing follows from
// the counts in the batch's header, or, if that is what is damaged, from the LSN of the next batch. Pure.
#pragma once

#include <cstdint>
#include <functional>
#include <string_view>
#include <utility>
#include <vector>

#include "wal/format.h"

namespace drumlin::wal {

struct Salvaged {
  struct Found {
    uint32_t offset = 0;  // in the bytes
    Record record;
  };
  std::vector<Found> found;
  // So many of them precede the first damage: what is lost is not before them.
  size_t before_damage = 0;
  std::vector<BatchGroup> lost;  // groups that have lost records, and how many
  bool any_lost = false;         // some are lost, and it is not known whose
};

// `bytes`: from the batch's beginning to where the next one begins. `header`: null if it is damaged. `next`: the
// LSN of the next batch. A marker, which holds no record, can lose none.
Salvaged salvage(std::string_view bytes, uint64_t salt, Lsn lsn, const BatchHeader* header,
                 Lsn next);

// Visits the intact records of a whole file of the log in their order, with the offset of their
// data. A damaged last batch is left out, as it may be a write that was never acknowledged.
// kCorrupt, kUnsupported: the file's header cannot be read.
using RecordVisitor = std::function<void(const Record& record, size_t data_offset)>;
Status each_intact_record(std::string_view file, const RecordVisitor& visit);

}  // namespace drumlin::wal

#include "router/backup/backup_reads.h"

namespace drumlin::router {

void BackupReads::keep(uint32_t shard, store::Pin pin,
                       const std::vector<shard::ObjectPart>& parts) {
  // No leader asks for pins while nothing is deleted.
  if (clock_.now() >= next_look_) end_abandoned();
  const auto version = std::make_shared<Version>(Version{std::move(pin), clock_.now()});
  for (const shard::ObjectPart& part : parts) {
    if (part.body != 0) by_part_.emplace(std::pair(shard, part.body), version);
  }
}

void BackupReads::note_read(uint32_t shard, uint64_t body) {
  const auto [first, end] = by_part_.equal_range({shard, body});
  for (auto each = first; each != end; ++each)
    each->second->read = clock_.now();
}

void BackupReads::end_abandoned() {
  const Instant now = clock_.now();
  std::erase_if(by_part_, [&](const auto& each) { return now - each.second->read > patience_; });
  next_look_ = now + patience_;
}

}  // namespace drumlin::router

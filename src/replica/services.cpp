#include "replica/services.h"

#include "base/concurrency/no_yield.h"

namespace drumlin::replica {

Status erase(kv::Kv& kv, std::string_view first, std::string_view end) {
  constexpr size_t kPiece = 1000;
  const auto view = kv.snapshot(kv::Access::kBlocking);
  kv::Batch batch;
  const auto cursor = view->cursor(first, end);
  for (; cursor->valid(); cursor->next()) {
    batch.remove(cursor->key());
    if (batch.changes().size() < kPiece) continue;
    DRUMLIN_TRY(kv.write(batch, kv::Access::kBlocking));
    batch.clear();
  }
  DRUMLIN_TRY(cursor->status());
  return batch.empty() ? Status() : kv.write(batch, kv::Access::kBlocking);
}

bool has_last_copy(const Services& services) {
  return services.options.alone || services.superblock.get().others_lack;
}

void kv_is_broken(Services& services, const Status& why) {
  const bool anew = !has_last_copy(services) && services.kv.upkeep().damage().is(Code::kCorrupt);
  if (anew) {
    services.runtime.probe("replica.kv_damaged");
    NoYield::abandon_scopes();  // the callers never continue
    services.superblock.change([](wal::Superblock& block) { block.kv_damaged = true; }).ignore();
  }
  services.runtime.halt("the key-value store cannot be used: " + why.to_string() +
                        (anew ? " (the next start rebuilds it from the other replicas)" : ""));
  DRUMLIN_UNREACHABLE("halt() returned");
}

bool can_go_on(const Services& services, const Status& why) {
  return why.is(Code::kCorrupt) && (has_last_copy(services) || services.kv.upkeep().damage().ok());
}

}  // namespace drumlin::replica

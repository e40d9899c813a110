#include "shard/recovery/settings.h"

#include <string>
#include <string_view>
#include <vector>

namespace drumlin::shard {
namespace {

void set_item(BucketRecord& record, std::string_view item, std::string_view value) {
  std::erase_if(record.configuration, [&](const auto& each) { return each.first == item; });
  if (!value.empty()) record.configuration.emplace_back(item, value);
}

}  // namespace

void take_settings(BucketRecord& record, const BucketRow& row) {
  set_item(record, kLifecycleItem, {});
  if (row.versioning != Versioning::kNever) {
    set_item(record, kVersioningItem,
             row.versioning == Versioning::kEnabled ? kVersioningEnabled : kVersioningSuspended);
  }
  const Retention recorded = retention_in(record.setting(kObjectLockItem));
  // A row may be from before the level kCalendarYears.
  if (row.retention == recorded || row.retention == recorded.without_years()) return;
  std::string lock = "Enabled";
  if (row.retention.mode != ObjectLock::Mode::kNone) {
    lock += row.retention.mode == ObjectLock::Mode::kCompliance ? " COMPLIANCE " : " GOVERNANCE ";
    lock += row.retention.years != 0 ? std::to_string(row.retention.years) + " Years"
                                     : std::to_string(row.retention.days) + " Days";
  }
  set_item(record, kObjectLockItem, lock);
}

bool may_lack_object_lock(const BucketRecord& record) {
  return record.versioning() == Versioning::kEnabled && record.setting(kObjectLockItem).empty();
}

void keep_object_lock(BucketRecord& record) {
  if (may_lack_object_lock(record)) set_item(record, kObjectLockItem, "Enabled");
}

}  // namespace drumlin::shard

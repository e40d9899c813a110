#include "store/usage.h"

#include <algorithm>

#include "base/tenant.h"
#include "shard/buckets/namespaces.h"

namespace drumlin::store {
namespace {

constexpr std::string_view kRootName = "root";

void add_bucket(const BucketUsage& usage, const UserTable& table, UsageReport& out) {
  const shard::BucketRecord& bucket = usage.bucket;
  const bool is_namespace = shard::is_namespace(bucket.name);
  const shard::UserRecord* const owner = table.user(bucket.owner);
  const UsageReport::Row row{
      is_namespace ? std::string(shard::namespace_of_bucket(bucket.name)) : bucket.name,
      usage.bytes + usage.retained_bytes, usage.objects + usage.retained_objects,
      shard::quota_of(bucket), owner != nullptr ? owner->name : std::string(kRootName)};
  const shard::TenantRecord* const tenant = table.tenant_of(bucket.owner);
  const auto add_to = [&](std::vector<UsageReport::Row>& rows, const auto* record,
                          const auto& all) {
    UsageReport::Row& sum =
        rows.at(record == nullptr ? 0 : 1 + static_cast<size_t>(record - all.data()));
    sum.bytes += row.bytes;
    sum.objects += row.objects;
  };
  add_to(out.users, owner, table.users());
  add_to(out.tenants, tenant, table.tenants());
  (is_namespace ? out.namespaces : out.buckets).push_back(row);
}

}  // namespace

Result<UsageReport> report_usage(Store& store, const Call& call) {
  UsageReport out;
  std::vector<BucketUsage> all;
  for (const bool namespaces : {false, true}) {
    ListBuckets page;
    page.namespaces = namespaces;
    if (namespaces) page.prefix = shard::kNamespaceMark;
    for (bool more = true; more;) {
      DRUMLIN_ASSIGN(const UsageListing listed, store.ask(ListUsage{page}, call));
      out.counted = out.counted && listed.counted && listed.counts_retained;
      all.insert(all.end(), listed.buckets.begin(), listed.buckets.end());
      more = listed.truncated;
      if (more) page.after = all.back().bucket.name;
    }
  }
  // Read last, so that it has the owners of all these buckets.
  DRUMLIN_ASSIGN(const UserTablePtr table, store.ask(GetUsers{/*now=*/true}, call));
  out.tenants.push_back({std::string(kDefaultTenant)});
  for (const shard::TenantRecord& tenant : table->tenants())
    out.tenants.push_back({tenant.name, 0, 0, tenant.quota});
  out.users.push_back({std::string(kRootName)});
  for (const shard::UserRecord& user : table->users())
    out.users.push_back({user.name, 0, 0, user.quota});
  for (const BucketUsage& usage : all) {
    // Otherwise the bucket has been deleted meanwhile, and then its owner.
    const uint64_t owner = usage.bucket.owner;
    if (owner == shard::kRootUser || table->user(owner) != nullptr) add_bucket(usage, *table, out);
  }
  return out;
}

}  // namespace drumlin::store

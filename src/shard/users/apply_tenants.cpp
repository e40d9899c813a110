// Commands on tenants and quotas. Each tenant has one record, by name.
#include <set>

#include "base/tenant.h"
#include "base/text/text.h"
#include "base/text/uri.h"
#include "shard/users/apply.h"

namespace drumlin::shard {
namespace {

static_assert(kMaxTenants < tenant_of_user(UINT64_MAX), "that id stands for anonymous callers");

Reply no_such_tenant(std::string_view name) {
  return refused_as(Code::kNotFound, "no tenant \"" + std::string(name) + "\"");
}

Reply quota_has_changed() {
  return refused_as(Code::kAborted, "the quota has been changed meanwhile: try again");
}

Result<std::optional<TenantRecord>> read_tenant(const Context& c, std::string_view name) {
  return c.read<TenantRecord>(c.keys.tenant(name), "tenant record");
}

template <typename Record>
Status remove_all(const Context& c, const std::string& prefix, TableChange& change) {
  return each_row<Record>(c.rows, prefix, [&](const Reader& /*key*/, const Record& record) {
    change.remove(record);
    return Status();
  });
}

}  // namespace

Quota quota_of(const BucketRecord& bucket) {
  return quota_in(bucket.setting(kQuotaItem));
}

Quota quota_in(std::string_view item) {
  const auto [bytes, objects] = cut(item, ' ');
  return {parse_unsigned(bytes).value_or(Quota::kNone),
          parse_unsigned(objects).value_or(Quota::kNone)};
}

std::string quota_item(const Quota& quota) {
  if (!quota.limits_storage()) return {};
  return std::to_string(quota.bytes) + " " + std::to_string(quota.objects);
}

Result<Reply> apply(Context& c, const CreateTenant& create) {
  if (!valid_user_name(create.tenant)) {
    return refused_as(Code::kInvalidArgument,
                      "a tenant's name is 1 to 64 letters, digits or one of + = , . @ _ -");
  }
  std::set<uint32_t> numbers;
  bool exists = create.tenant == kDefaultTenant;
  DRUMLIN_TRY(each_row<TenantRecord>(c.rows, c.keys.tenants(),
                                     [&](const Reader&, const TenantRecord& tenant) {
                                       numbers.insert(tenant.number);
                                       exists = exists || tenant.name == create.tenant;
                                       return Status();
                                     }));
  if (exists)
    return refused_as(Code::kAlreadyExists, "there is a tenant \"" + create.tenant + "\"");
  if (create.ignore_case) {
    DRUMLIN_ASSIGN(const auto collision, check_letter_case(c, c.keys.tenants(), create.tenant));
    if (collision) return *collision;
  }
  if (numbers.size() >= kMaxTenants) {
    return refused_as(Code::kTooLarge, "there are " + std::to_string(kMaxTenants) +
                                           " tenants, as many as there may be");
  }
  // A deleted tenant had no users, and so no buckets: nothing refers to its number.
  uint32_t number = 1;
  while (numbers.contains(number))
    ++number;
  TableChange change(c, create.tenant);
  change.add(TenantRecord{create.tenant, number, c.date()});
  return change.commit();
}

Result<Reply> apply(Context& c, const DeleteTenant& remove) {
  DRUMLIN_ASSIGN(const auto tenant, read_tenant(c, remove.tenant));
  if (!tenant) return no_such_tenant(remove.tenant);
  const std::string prefix = remove.tenant + "/";
  DRUMLIN_ASSIGN(const auto users, rows_under(c, c.keys.user_name(prefix)));
  if (!users.empty()) {
    return refused_as(Code::kFailedPrecondition,
                      "tenant \"" + remove.tenant + "\" has the user \"" +
                          users.front().substr(c.keys.user_name("").size()) +
                          "\": delete its users first");
  }
  TableChange change(c, remove.tenant);
  DRUMLIN_TRY(remove_all<GroupRecord>(c, c.keys.group(prefix), change));
  DRUMLIN_TRY(remove_all<PolicyRecord>(c, c.keys.policy(prefix), change));
  DRUMLIN_TRY(remove_all<EntityRecord>(c, c.keys.entities() + prefix, change));
  change.remove(*tenant);
  return change.commit();
}

Result<Reply> apply(Context& c, const SetQuota& set) {
  if (set.of_tenant) {
    DRUMLIN_ASSIGN(auto tenant, read_tenant(c, set.holder));
    if (!tenant) return no_such_tenant(set.holder);
    if (set.before && *set.before != tenant->quota) return quota_has_changed();
    TableChange change(c, set.holder);
    change.replace(*tenant, TenantRecord{tenant->name, tenant->number, tenant->created, set.quota});
    return change.commit();
  }
  DRUMLIN_ASSIGN(auto user, read_user(c, c.keys.user_name(set.holder)));
  if (!user) return no_such_user(set.holder);
  if (set.before && *set.before != user->quota) return quota_has_changed();
  UserRecord changed = *user;
  changed.quota = set.quota;
  return replace_record(c, *user, changed);
}

}  // namespace drumlin::shard

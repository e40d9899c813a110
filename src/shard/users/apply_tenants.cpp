// Commands on tenants and quotas. Each tenant has one record, by name.
#include <algorithm>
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

Result<std::optional<TenantRecord>> read_tenant(const Context& c, std::string_view name) {
  return c.read<TenantRecord>(c.keys.tenant(name), "tenant record");
}

Result<std::vector<std::string>> rows_under(const Context& c, const std::string& prefix) {
  std::vector<std::string> out;
  const auto cursor = c.rows.cursor(prefix, Keys::after_prefix(prefix));
  for (; cursor->valid(); cursor->next())
    out.emplace_back(cursor->key());
  DRUMLIN_TRY(cursor->status());
  return out;
}

}  // namespace

Quota quota_of(const BucketRecord& bucket) {
  const auto [bytes, objects] = cut(bucket.setting(kQuotaItem), ' ');
  return {parse_unsigned(bytes).value_or(Quota::kNone),
          parse_unsigned(objects).value_or(Quota::kNone)};
}

std::string quota_item(const Quota& quota) {
  if (!quota.limits_storage()) return {};
  return std::to_string(quota.bytes) + " " + std::to_string(quota.objects);
}

Result<NewName> judge_name(const Context& c, const std::string& name, const NameKind& kind) {
  const bool prefixed = c.state.level >= kTenants && name.find('/') != std::string::npos;
  const std::string_view own = prefixed ? without_tenant(name) : std::string_view(name);
  if (!own.starts_with(kind.prefix) || !valid_user_name(own.substr(kind.prefix.size()))) {
    return NewName{refused_as(Code::kInvalidArgument,
                              std::string("a ") + kind.singular +
                                  "'s name is 1 to 64 letters, digits or one of + = , . @ _ -")};
  }
  if (!prefixed) return NewName{};
  DRUMLIN_ASSIGN(const auto tenant, read_tenant(c, tenant_of_name(name)));
  if (!tenant) {
    return NewName{refused_as(Code::kInvalidArgument,
                              "a name with a slash is TENANT/NAME, and there is no tenant \"" +
                                  std::string(tenant_of_name(name)) + "\"")};
  }
  DRUMLIN_ASSIGN(auto others, rows_under(c, kind.rows + tenant->name + "/"));
  std::erase(others, kind.rows + name);
  const size_t share = kind.limit / kTenantShareDivisor;
  if (others.size() < share) return NewName{std::nullopt, tenant->number};
  return NewName{refused_as(Code::kTooLarge, "tenant \"" + tenant->name + "\" has " +
                                                 std::to_string(share) + " " + kind.plural +
                                                 ", as many as it may: delete one first")};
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
  if (numbers.size() >= kMaxTenants) {
    return refused_as(Code::kTooLarge, "there are " + std::to_string(kMaxTenants) +
                                           " tenants, as many as there may be");
  }
  // A deleted tenant had no users, and so no buckets: nothing refers to its number.
  uint32_t number = 1;
  while (numbers.contains(number))
    ++number;
  c.write(c.keys.tenant(create.tenant), TenantRecord{create.tenant, number, c.date()});
  return users_changed(c, 0);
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
  for (const std::string& kind :
       {c.keys.group(prefix), c.keys.policy(prefix), c.keys.entities() + prefix}) {
    DRUMLIN_ASSIGN(const auto rows, rows_under(c, kind));
    for (const std::string& row : rows)
      c.rows.remove(row);
  }
  c.rows.remove(c.keys.tenant(remove.tenant));
  return users_changed(c, 0);
}

Result<Reply> apply(Context& c, const SetQuota& set) {
  if (set.of_tenant) {
    DRUMLIN_ASSIGN(auto tenant, read_tenant(c, set.holder));
    if (!tenant) return no_such_tenant(set.holder);
    tenant->quota = set.quota;
    c.write(c.keys.tenant(set.holder), *tenant);
    return users_changed(c, 0);
  }
  DRUMLIN_ASSIGN(auto user, read_user(c, c.keys.user_name(set.holder)));
  if (!user) return no_such_user(set.holder);
  user->quota = set.quota;
  c.write(c.keys.user(user->id), *user);
  return users_changed(c, 0);
}

}  // namespace drumlin::shard

#include "api/admin/tenants.h"

#include <array>

#include "api/access/reach.h"
#include "api/admin/tenant_scope.h"
#include "api/admin/users_json.h"
#include "api/answers.h"
#include "base/search.h"
#include "base/text/text.h"
#include "shard/buckets/kept_quotas.h"
#include "shard/buckets/metadata_size.h"
#include "shard/buckets/namespaces.h"
#include "store/repeat.h"
#include "store/usage.h"

namespace drumlin::api {
namespace {

using shard::Quota;

// Far above any store, and low enough that sums cannot overflow.
constexpr uint64_t kMaxLimit = uint64_t{1} << 62U;

struct LimitField {
  std::string_view name;
  uint64_t Quota::*field;
  bool is_rate;
};
constexpr std::array kLimitFields = {LimitField{"bytes", &Quota::bytes, false},
                                     LimitField{"objects", &Quota::objects, false},
                                     LimitField{"requests_per_s", &Quota::requests_per_s, true},
                                     LimitField{"bytes_per_s", &Quota::bytes_per_s, true}};

Status wrong_quota(std::string message) {
  return {Code::kInvalidArgument, std::move(message)};
}

Result<Quota> changed_quota(const AdminCall& call, Quota quota, bool has_rates) {
  if (call.exchange.head().method == "DELETE") return Quota();
  bool any = false;
  for (const LimitField& each : kLimitFields) {
    const auto given = call.parameter(each.name);
    if (!given) continue;
    any = true;
    const auto number = parse_unsigned(*given);
    if (lower(*given) != "none" &&
        (!number || *number > kMaxLimit || (each.is_rate && *number == 0))) {
      return wrong_quota(std::string(each.name) + " must be \"none\", or a whole number" +
                         (each.is_rate ? " above 0" : ""));
    }
    if (number && each.is_rate && !has_rates)
      return wrong_quota("rates limit callers: set them for a user or a tenant");
    quota.*each.field = number.value_or(Quota::kNone);
  }
  if (!any) return wrong_quota("name a limit: bytes, objects, requests_per_s or bytes_per_s");
  return quota;
}

// The quotas of deleted buckets, of each tenant that the caller administers.
std::vector<const shard::EntityRecord*> kept_quotas(const AdminCall& call,
                                                    const store::UserTable& table) {
  const TenantScope scope(call);
  std::vector<const shard::EntityRecord*> out;
  const auto add = [&](std::string_view tenant) {
    if (!scope.has_tenant(tenant)) return;
    const auto* const kept =
        table.entity(shard::EntityKind::kKeptQuotas, shard::kept_quotas_of(tenant));
    if (kept != nullptr) out.push_back(kept);
  };
  add(kDefaultTenant);
  for (const shard::TenantRecord& tenant : table.tenants())
    add(tenant.name);
  return out;
}

// Returns `if_none` if no quota of that name is kept.
Status remove_kept_quota(const AdminCall& call, const std::string& bucket, Status if_none) {
  DRUMLIN_ASSIGN(const store::UserTablePtr table, call.users_now());
  for (const shard::EntityRecord* const kept : kept_quotas(call, *table)) {
    shard::EntityRecord changed = *kept;
    if (std::erase_if(changed.items, [&](const auto& each) { return each.name == bucket; }) == 0)
      continue;
    const Status put = call.ask(store::ChangeUsers{shard::PutEntity{std::move(changed)}}).status();
    if (put.is(Code::kFailedPrecondition) || put.is(Code::kNotFound))
      return {Code::kAborted, "the kept quotas have been changed meanwhile: try again"};
    DRUMLIN_TRY(put);
    if_none = Status();
  }
  return if_none;
}

Status change_bucket_quota(const AdminCall& call, const std::string& bucket) {
  const auto found = call.ask(store::GetBucket{bucket});
  // Another tenant may have taken the name.
  const bool is_gone = found.is(Code::kNotFound) || found.is(Code::kPermissionDenied);
  if (is_gone && call.exchange.head().method == "DELETE")
    return remove_kept_quota(call, bucket, found.status());
  DRUMLIN_TRY(found.status());
  const shard::BucketRecord& record = *found;
  DRUMLIN_ASSIGN(const Quota quota, changed_quota(call, shard::quota_of(record), false));
  return call
      .ask(store::Configure{bucket, std::string(shard::kQuotaItem), shard::quota_item(quota),
                            std::pair(record.incarnation, record.epoch)})
      .status();
}

Status change_holder_quota(const AdminCall& call, const std::string& name, bool of_tenant) {
  if (of_tenant) DRUMLIN_TRY(call.may(auth::kManageTenants));
  if (of_tenant && name == kDefaultTenant)
    return wrong_quota("the default tenant has no quota: limit its users or buckets");
  DRUMLIN_ASSIGN(const store::UserTablePtr table, call.users_now());
  Quota now;  // the shard reports a name that does not exist
  if (const auto* const tenant = table->tenant(name); tenant != nullptr && of_tenant)
    now = tenant->quota;
  if (const auto* const user = table->user(name); user != nullptr && !of_tenant) now = user->quota;
  DRUMLIN_ASSIGN(const Quota quota, changed_quota(call, now, true));
  return call.ask(store::ChangeUsers{shard::SetQuota{name, of_tenant, quota, now}}).status();
}

schema::Quota describe_quota(const Quota& quota) {
  const auto if_set = [](uint64_t limit) {
    return limit == Quota::kNone ? std::nullopt : std::optional(limit);
  };
  return {if_set(quota.bytes), if_set(quota.objects), if_set(quota.requests_per_s),
          if_set(quota.bytes_per_s)};
}

Status add_kept_quotas(const AdminCall& call, schema::UsageReport& out) {
  DRUMLIN_ASSIGN(const store::UserTablePtr table, call.users_now());
  for (const shard::EntityRecord* const kept : kept_quotas(call, *table)) {
    for (const shard::EntityItem& each : kept->items) {
      const bool is_namespace = shard::is_namespace(each.name);
      out.kept_quotas.push_back(
          {is_namespace ? "namespace" : "bucket",
           is_namespace ? std::string(shard::namespace_of_bucket(each.name)) : each.name,
           std::string(tenant_of_name(kept->name)), each.date,
           describe_quota(shard::quota_in(each.value))});
    }
  }
  return {};
}

template <typename Wanted>
std::vector<schema::Usage> describe_usage(const std::vector<store::UsageReport::Row>& rows,
                                          const Wanted& wanted) {
  std::vector<schema::Usage> out;
  for (const store::UsageReport::Row& row : rows) {
    if (!wanted(row.name)) continue;
    out.push_back({row.name,
                   row.owner,
                   {},
                   row.bytes,
                   shard::charged_metadata(row.metadata),
                   row.objects,
                   describe_quota(row.quota)});
  }
  return out;
}

}  // namespace

Result<Response> list_tenants(const AdminCall& call) {
  DRUMLIN_ASSIGN(const auto table, call.users_now());
  schema::TenantList out;
  for (const shard::TenantRecord& each : table->tenants())
    out.tenants.push_back({each.name, each.created});
  return respond_with(out);
}

Result<Response> create_tenant(const AdminCall& call) {
  DRUMLIN_ASSIGN(const auto name, read_name(call.body));
  call.note.resource = "/v1/tenants/" + name;
  DRUMLIN_TRY(try_change(call, "tenant created", name, {shard::CreateTenant{name}}));
  return json_response({{"name", name}}, 201);
}

Result<Response> delete_tenant(const AdminCall& call) {
  const std::string& name = call.names[0];
  // Remotes know a tenant only by its name, so the next tenant of that name would get them.
  DRUMLIN_ASSIGN(const auto remotes, call.ask(store::ListRemotes{}));
  for (const store::RemoteState& each : remotes.each) {
    if (!contains(each.remote.tenants, name)) continue;
    DRUMLIN_ASSIGN(const auto table, call.users_now());
    if (table->tenant(name) == nullptr) break;
    return call.refuse(409, "InUse",
                       "the remote " + each.remote.name +
                           " is open to this tenant: remove it, or change its tenants first, with "
                           "`drumlin admin remote set --tenant`");
  }
  return change_users(call, "tenant deleted", name, {shard::DeleteTenant{name}});
}

Result<Response> change_quota(const AdminCall& call) {
  Parameters holders;
  for (const char* const kind : {"bucket", "namespace", "user", "tenant"}) {
    if (auto name = call.parameter(kind)) holders.emplace_back(kind, std::move(*name));
  }
  if (holders.size() != 1 || holders[0].second.empty() || shard::is_namespace(holders[0].second))
    return call.bad_request("name exactly one of bucket, namespace, user and tenant");
  const auto& [kind, given] = holders[0];
  // Root can still remove one that an earlier release has accepted.
  if (kind == "namespace" && shard::is_internal(shard::bucket_of_namespace(given)) &&
      call.exchange.head().method != "DELETE") {
    return call.bad_request(
        "namespaces that begin with a dot belong to the cluster, and have no quota");
  }
  DRUMLIN_ASSIGN(const auto name, kind == "user" ? TenantScope(call).resolve(given) : given);
  const auto change = [&] {
    if (kind == "user" || kind == "tenant")
      return change_holder_quota(call, name, kind == "tenant");
    return change_bucket_quota(call, kind == "bucket" ? given : shard::bucket_of_namespace(given));
  };
  DRUMLIN_TRY(store::repeat_while_aborted(call.services.runtime.clock(), call.deadline(), change));
  call.services.observer.log.info("users", "quota changed", {{"kind", kind}, {"of", name}});
  return no_content();
}

Result<Response> get_usage(const AdminCall& call) {
  const auth::Principal& who = call.access.who;
  const auto skips_empty = call.flag("skip-empty-users");
  if (!skips_empty) return call.bad_request("skip-empty-users is true or false");
  const Status administers = call.may("admin:ViewUsage");
  const bool restricted =
      who.rights && (!who.rights->limits.empty() ||
                     who.rights->deny("s3:ListAllMyBuckets", {}, *call.access.in.context));
  if (!administers.ok() && restricted) return administers;
  // Without its policies, a user lists exactly its own buckets.
  const auth::Access own{auth::Principal::of_user(who.user, who.name), "s3:ListAllMyBuckets"};
  DRUMLIN_ASSIGN(auto report,
                 store::report_usage(call.services.store,
                                     {call.deadline(), administers.ok() ? call.access : own}));
  if (*skips_empty) {
    std::erase_if(report.users, [](const store::UsageReport::Row& row) {
      return row.bytes == 0 && row.objects == 0 && row.quota == Quota();
    });
  }
  DRUMLIN_ASSIGN(const auto open, public_buckets(call, administers.ok() ? call.access : own));
  const TenantScope scope(call);
  const auto tenants = [&](std::string_view name) {
    return administers.ok() && scope.has_tenant(name);
  };
  const auto users = [&](std::string_view name) {
    return administers.ok() ? scope.has(name) : name == who.name;
  };
  const auto all = [](std::string_view /*name*/) { return true; };
  schema::UsageReport out{describe_usage(report.tenants, tenants),
                          describe_usage(report.users, users),
                          describe_usage(report.buckets, all),
                          describe_usage(report.namespaces, all),
                          {},
                          report.counted};
  for (schema::Usage& bucket : out.buckets)
    bucket.public_ = open.contains(bucket.name);
  if (administers.ok()) DRUMLIN_TRY(add_kept_quotas(call, out));
  return respond_with(out);
}

}  // namespace drumlin::api

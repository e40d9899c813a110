// Commands on entities. Each has one record, by name and kind.
#include "base/text/role_name.h"
#include "shard/read_value.h"
#include "shard/users/apply.h"
#include "shard/users/old_limits.h"

namespace drumlin::shard {
namespace {

std::string row_of(const Context& c, EntityKind kind, std::string_view name) {
  return c.keys.entity(name, static_cast<uint8_t>(kind));
}

// The row of what the entity describes.
std::string subject_row(const Context& c, const EntityRecord& entity) {
  switch (entity.kind) {
    case EntityKind::kUser:
      return c.keys.user_name(entity.name);
    case EntityKind::kGroup:
      return c.keys.group(entity.name);
    case EntityKind::kPolicy:
      return c.keys.policy(entity.name);
    case EntityKind::kProvider:
    case EntityKind::kKeptQuotas:
      return row_of(c, entity.kind, entity.name);
  }
  DRUMLIN_UNREACHABLE();
}

// Creates or changes what the entity describes.
Result<Reply> add_subject(const Context& c, const PutEntity& put, TableChange& change) {
  const EntityRecord& entity = put.entity;
  if (entity.kind == EntityKind::kPolicy && (put.create || !put.policy_text.empty()))
    return add_policy(c, {entity.name, put.policy_text, {}, put.ignore_case}, change);
  if (!put.create) return Reply();
  if (entity.kind == EntityKind::kGroup)
    return add_group(c, {entity.name, put.ignore_case}, change);
  if (entity.kind == EntityKind::kUser) {
    const std::string identity(is_role_name(entity.name) ? kRoleIdentity : std::string_view());
    return add_user(c, {entity.name, identity, put.ignore_case}, change);
  }
  const std::string tenant(tenant_of_name(entity.name));
  DRUMLIN_ASSIGN(const auto record, c.rows.get(c.keys.tenant(tenant)));
  if (record || tenant == kDefaultTenant) return Reply();
  return refused_as(Code::kNotFound, "no tenant \"" + tenant + "\"");
}

}  // namespace

Result<std::optional<EntityRecord>> remove_entity(const Context& c, EntityKind kind,
                                                  std::string_view name, TableChange& change) {
  DRUMLIN_ASSIGN(auto stored, c.read<EntityRecord>(row_of(c, kind, name), "entity record"));
  if (stored) change.remove(*stored);
  return stored;
}

Result<Reply> delete_entity(const Context& c, EntityKind kind, const std::string& name,
                            CheckedEntity checked, bool has_dependents, TableChange& change) {
  DRUMLIN_ASSIGN(const auto stored, remove_entity(c, kind, name, change));
  if (!checked) return Reply();
  if (has_dependents) {
    return refused_as(Code::kFailedPrecondition,
                      "\"" + name + "\" has keys, policies or memberships: remove them first");
  }
  if (*checked != (stored ? stored->version : 0))
    return refused_as(Code::kAborted, "\"" + name + "\" has been changed meanwhile: try again");
  return Reply();
}

Result<Reply> apply(Context& c, const PutEntity& put) {
  EntityRecord entity = put.entity;
  const std::string quoted = "\"" + entity.name + "\"";
  DRUMLIN_ASSIGN(const auto subject, c.rows.get(subject_row(c, entity)));
  if (put.create && subject) return refused_as(Code::kAlreadyExists, quoted + " exists");
  if (!put.create && !subject) return refused_as(Code::kNotFound, quoted + " does not exist");
  TableChange change(c, tenant_of_name(entity.name));
  DRUMLIN_ASSIGN(const auto stored, remove_entity(c, entity.kind, entity.name, change));
  bool is_outdated = entity.version != (stored ? stored->version : 0);
  if (!is_outdated && !put.replaced_text.empty()) {
    DRUMLIN_ASSIGN(const auto policy,
                   c.read<PolicyRecord>(c.keys.policy(entity.name), "policy record"));
    is_outdated = !policy || policy->text != put.replaced_text;
  }
  if (is_outdated)
    return refused_as(Code::kFailedPrecondition, quoted + " has been changed meanwhile: try again");
  DRUMLIN_ASSIGN(const auto too_large, old_limits::check_entity(c, entity));
  if (too_large) return *too_large;
  DRUMLIN_ASSIGN(const UsersMeta meta, read_users_meta(c));
  entity.version = next_table_version(c, meta);
  if (put.create) entity.created = c.date();
  change.add(entity);
  return commit_if(add_subject(c, put, change), change);
}

Result<Reply> apply(Context& c, const DeleteProvider& remove) {
  TableChange change(c, tenant_of_name(remove.provider));
  DRUMLIN_ASSIGN(const auto stored,
                 remove_entity(c, EntityKind::kProvider, remove.provider, change));
  if (!stored) return refused_as(Code::kNotFound, "no provider \"" + remove.provider + "\"");
  return change.commit();
}

}  // namespace drumlin::shard

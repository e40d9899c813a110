// Commands on entities. Each has one record, by name and kind.
#include "base/text/role_name.h"
#include "shard/read_value.h"
#include "shard/users/apply.h"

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
      return row_of(c, entity.kind, entity.name);
  }
  DRUMLIN_UNREACHABLE();
}

Result<bool> has_room(const Context& c, const EntityRecord& entity) {
  const std::string own_row = row_of(c, entity.kind, entity.name);
  const std::string_view tenant = tenant_of_name(entity.name);
  const std::string tenant_rows = c.keys.entities().append(tenant).append("/");
  size_t bytes = encode_value(entity).size();
  size_t tenant_bytes = bytes;
  const auto cursor = c.rows.cursor(c.keys.entities(), Keys::after_prefix(c.keys.entities()));
  for (; cursor->valid(); cursor->next()) {
    if (cursor->key() == own_row) continue;
    bytes += cursor->value().size();
    if (cursor->key().starts_with(tenant_rows)) tenant_bytes += cursor->value().size();
  }
  DRUMLIN_TRY(cursor->status());
  return bytes <= kMaxEntityBytes &&
         (tenant == kDefaultTenant || tenant_bytes <= kMaxEntityBytes / kTenantShareDivisor);
}

// Creates or changes what the entity describes. Writes nothing if it refuses.
Result<Reply> write_subject(Context& c, const PutEntity& put) {
  const EntityRecord& entity = put.entity;
  if (entity.kind == EntityKind::kPolicy && (put.create || !put.policy_text.empty()))
    return apply(c, PutPolicy{entity.name, put.policy_text});
  if (!put.create) return Reply();
  if (entity.kind == EntityKind::kGroup) return apply(c, CreateGroup{entity.name});
  if (entity.kind == EntityKind::kUser) {
    const std::string identity(is_role_name(entity.name) ? kRoleIdentity : std::string_view());
    return apply(c, CreateUser{entity.name, identity});
  }
  const std::string tenant(tenant_of_name(entity.name));
  DRUMLIN_ASSIGN(const auto record, c.rows.get(c.keys.tenant(tenant)));
  if (record || tenant == kDefaultTenant) return Reply();
  return refused_as(Code::kNotFound, "no tenant \"" + tenant + "\"");
}

}  // namespace

Status remove_entity(Context& c, EntityKind kind, std::string_view name) {
  if (c.state.level < kImports) return {};
  const std::string row = row_of(c, kind, name);
  DRUMLIN_ASSIGN(const auto there, c.rows.get(row));
  if (there) c.rows.remove(row);
  return {};
}

Result<Reply> apply(Context& c, const PutEntity& put) {
  EntityRecord entity = put.entity;
  const std::string quoted = "\"" + entity.name + "\"";
  DRUMLIN_ASSIGN(const auto subject, c.rows.get(subject_row(c, entity)));
  if (put.create && subject) return refused_as(Code::kAlreadyExists, quoted + " exists");
  if (!put.create && !subject) return refused_as(Code::kNotFound, quoted + " does not exist");
  const std::string row = row_of(c, entity.kind, entity.name);
  DRUMLIN_ASSIGN(const auto stored, c.read<EntityRecord>(row, "entity record"));
  if (entity.version != (stored ? stored->version : 0))
    return refused_as(Code::kFailedPrecondition, quoted + " has been changed meanwhile: try again");
  DRUMLIN_ASSIGN(const bool fits, has_room(c, entity));
  if (!fits) {
    return refused_as(Code::kTooLarge,
                      "there is no room for more inline policies, trust policies, versions and "
                      "tags: delete some first");
  }
  DRUMLIN_ASSIGN(const Reply written, write_subject(c, put));
  if (written.code != Code::kOk) return written;
  DRUMLIN_ASSIGN(Reply reply, users_changed(c, 0));
  entity.version = reply.version;
  if (put.create) entity.created = c.date();
  c.write(row, entity);
  return reply;
}

Result<Reply> apply(Context& c, const DeleteProvider& remove) {
  const std::string row = row_of(c, EntityKind::kProvider, remove.provider);
  DRUMLIN_ASSIGN(const auto there, c.rows.get(row));
  if (!there) return refused_as(Code::kNotFound, "no provider \"" + remove.provider + "\"");
  c.rows.remove(row);
  return users_changed(c, 0);
}

}  // namespace drumlin::shard

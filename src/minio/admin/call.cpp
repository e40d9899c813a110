#include "minio/admin/call.h"

#include "base/text/group_name.h"

namespace drumlin::minio {

Status AdminCall::refuse(AdminError as, std::string message) {
  error = as;
  return {Code::kInvalidArgument, std::move(message)};
}

std::string AdminCall::parameter(std::string_view name) const {
  for (const auto& [each, value] : parameters) {
    if (each == name) return value;
  }
  return {};
}

Result<std::string> AdminCall::stored_name(std::string_view name) const {
  if (shard::valid_user_name(name)) return name_in_tenant(tenant(), name);
  return Status(Code::kInvalidArgument,
                "the name of a user or policy has 1 to 64 letters, digits or + = , . @ _ -");
}

Result<std::string> AdminCall::stored_group_name(std::string_view name) const {
  if (valid_group_name(name)) return stored_group(tenant(), name);
  return Status(Code::kInvalidArgument, std::string(kGroupNameRule));
}

Result<const shard::UserRecord*> AdminCall::find_user(std::string_view name) {
  DRUMLIN_ASSIGN(const std::string stored, stored_name(name));
  if (const shard::UserRecord* const found = table->user(stored)) return found;
  return refuse({404, "XMinioAdminNoSuchUser"}, "user \"" + stored + "\" does not exist");
}

Result<const shard::GroupRecord*> AdminCall::find_group(std::string_view name) {
  DRUMLIN_ASSIGN(const std::string stored, stored_group_name(name));
  if (const shard::GroupRecord* const found = table->group(stored)) return found;
  return refuse({404, "XMinioAdminNoSuchGroup"},
                "group \"" + shown_group(stored) + "\" does not exist");
}

}  // namespace drumlin::minio

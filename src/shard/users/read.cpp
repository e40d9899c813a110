#include "shard/read.h"
#include "shard/read_value.h"
#include "shard/users/codec.h"

namespace drumlin::shard {
namespace {

template <typename T>
Status read_all(const Source& from, const std::string& prefix, std::vector<T>& out) {
  return each_row<T>(from.view, prefix, [&](const Reader&, const T& record) -> Status {
    out.push_back(record);
    return {};
  });
}

}  // namespace

Result<std::string> answer(const Source& from, const GetUsers& get) {
  DRUMLIN_ASSIGN(const auto found,
                 read_value<UsersMeta>(from.view, from.keys.users_meta(), "users' meta record"));
  const UsersMeta meta = found.value_or(UsersMeta());
  GetUsersReply reply;
  reply.version = meta.version;
  if (meta.version == get.known) return encode(reply);
  reply.users.emplace();
  DRUMLIN_TRY(read_all(from, from.keys.users(), *reply.users));
  DRUMLIN_TRY(read_all(from, from.keys.policies(), reply.policies));
  DRUMLIN_TRY(read_all(from, from.keys.groups(), reply.groups));
  DRUMLIN_TRY(read_all(from, from.keys.tenants(), reply.tenants));
  DRUMLIN_TRY(read_all(from, from.keys.entities(), reply.entities));
  return encode(reply);
}

}  // namespace drumlin::shard

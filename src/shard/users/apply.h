// What the commands on users and on their policies share. Internal to the room.
#pragma once

#include <optional>
#include <string>

#include "shard/apply.h"
#include "shard/users/codec.h"

namespace drumlin::shard {

Reply refused_as(Code code, std::string message);
Reply no_such_user(const std::string& name);

// The user that the row `index` points to: a row of a name or of an access key.
Result<std::optional<UserRecord>> read_user(const Context& c, const std::string& index);

struct NameKind {
  const char* singular;
  const char* plural;
  std::string rows;              // the prefix of the rows that are keyed by such names
  size_t limit;                  // in the whole cluster
  std::string_view prefix = {};  // that the name has after its tenant
};
struct NewName {
  std::optional<Reply> refusal = std::nullopt;
  uint32_t tenant = 0;
};
// Checks the letters of a name, and that its tenant exists and has room for it.
Result<NewName> judge_name(const Context& c, const std::string& name, const NameKind& kind);
// Removes the entity, if there is one.
Status remove_entity(Context& c, EntityKind kind, std::string_view name);
// Must be called after every change of the table of users. `users`: the change in their number.
Result<Reply> users_changed(Context& c, int users);

}  // namespace drumlin::shard

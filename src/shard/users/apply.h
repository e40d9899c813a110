// What the commands on users and on their policies share. Internal to the room.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/tenant.h"
#include "shard/apply.h"
#include "shard/users/codec.h"
#include "shard/users/table_change.h"

namespace drumlin::shard {

Reply refused_as(Code code, std::string message);
Reply no_such_user(const std::string& name);

// The user that the row `index` points to: a row of a name or of an access key.
Result<std::optional<UserRecord>> read_user(const Context& c, const std::string& index);
Result<std::vector<std::string>> rows_under(const Context& c, const std::string& prefix);
template <typename Record>
Result<std::vector<Record>> records_under(const Context& c, const std::string& prefix) {
  std::vector<Record> out;
  DRUMLIN_TRY(each_row<Record>(c.rows, prefix, [&](const Reader& /*key*/, const Record& record) {
    out.push_back(record);
    return Status();
  }));
  return out;
}

// Commits a change of one record.
template <typename Record>
Result<Reply> replace_record(Context& c, const Record& before, const Record& after) {
  TableChange change(c, tenant_of_name(before.name));
  change.replace(before, after);
  return change.commit();
}

// names.cpp
struct NameKind {
  const char* singular;
  const char* plural;
  std::string rows;              // the prefix of the rows that are keyed by such names
  size_t old_limit;              // old_limits.h
  std::string_view prefix = {};  // that the name has after its tenant
};
NameKind names_of_users(const Context& c);
NameKind names_of_groups(const Context& c);
NameKind names_of_policies(const Context& c);
struct NewName {
  std::optional<Reply> refusal = std::nullopt;
  uint32_t tenant = 0;
};
// Checks the letters of a name, and that its tenant exists. The name itself may exist.
Result<NewName> judge_name(const Context& c, const std::string& name, const NameKind& kind);
// Refuses a new name that differs from another under `rows` only in letter case, unless that other
// one is `but`.
Result<std::optional<Reply>> check_letter_case(const Context& c, const std::string& rows,
                                               const std::string& name, std::string_view but = {});

// These add to `change` and return no error, or return the refusal of their command.
Result<Reply> add_user(const Context& c, const CreateUser& create, TableChange& change);
Result<Reply> add_group(const Context& c, const CreateGroup& create, TableChange& change);
Result<Reply> add_policy(const Context& c, const PutPolicy& put, TableChange& change);
// Commits the change unless `prepared` is a refusal or an error.
Result<Reply> commit_if(Result<Reply> prepared, TableChange& change);

Result<Reply> set_group_state(Context& c, const std::string& name, UserState state);

// Removes the entity, if there is one, and returns it.
Result<std::optional<EntityRecord>> remove_entity(const Context& c, EntityKind kind,
                                                  std::string_view name, TableChange& change);
// The same for a deletion. The reply is a refusal if that is `checked`, and the entity has changed
// or its subject `has_dependents`.
Result<Reply> delete_entity(const Context& c, EntityKind kind, const std::string& name,
                            CheckedEntity checked, bool has_dependents, TableChange& change);

}  // namespace drumlin::shard

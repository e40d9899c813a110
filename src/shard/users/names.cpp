// Which names users, groups and policies may have.
#include <algorithm>
#include <utility>

#include "base/text/ascii.h"
#include "base/text/group_name.h"
#include "base/text/text.h"
#include "shard/users/apply.h"
#include "shard/users/old_limits.h"

namespace drumlin::shard {
namespace {

Result<bool> has_row_under(const Context& c, const std::string& prefix) {
  const auto cursor = c.rows.cursor(prefix, Keys::after_prefix(prefix));
  DRUMLIN_TRY(cursor->status());
  return cursor->valid();
}

// The spellings of `name` with which rows begin. Each is extended letter by letter, so this costs
// a few seeks for each letter instead of a scan of all names.
Result<std::vector<std::string>> stored_spellings(const Context& c, const std::string& rows,
                                                  const std::string& name) {
  std::vector<std::string> spellings = {""};
  for (const char letter : lower(name)) {
    std::string forms(1, letter);
    if (letter >= 'a' && letter <= 'z') forms += static_cast<char>(letter - 'a' + 'A');
    std::vector<std::string> longer;
    for (const std::string& spelling : spellings) {
      for (const char form : forms) {
        std::string next = spelling + form;
        DRUMLIN_ASSIGN(const bool begins_row, has_row_under(c, rows + next));
        if (begins_row) longer.push_back(std::move(next));
      }
    }
    spellings = std::move(longer);
  }
  return spellings;
}

}  // namespace

bool valid_user_name(std::string_view name) {
  return !name.empty() && name.size() <= kMaxUserNameBytes && name != "." && name != ".." &&
         std::all_of(name.begin(), name.end(), [](char c) {
           return is_alphanumeric(c) ||
                  std::string_view("+=,.@_-").find(c) != std::string_view::npos;
         });
}

NameKind names_of_users(const Context& c) {
  return {"user", "users", c.keys.user_name(""), old_limits::kMaxUsers};
}

NameKind names_of_groups(const Context& c) {
  return {"group", "groups", c.keys.groups(), old_limits::kMaxGroups};
}

NameKind names_of_policies(const Context& c) {
  return {"policy", "policies", c.keys.policies(), old_limits::kMaxPolicies};
}

Result<NewName> judge_name(const Context& c, const std::string& name, const NameKind& kind) {
  const bool prefixed = c.state.level >= kTenants && name.find('/') != std::string::npos;
  const std::string_view own = prefixed ? without_tenant(name) : std::string_view(name);
  if (c.state.level >= kGroupNames && kind.rows == c.keys.groups()) {
    if (own.find('/') != std::string_view::npos || !valid_group_name(name_of_group(name)))
      return NewName{refused_as(Code::kInvalidArgument, std::string(kGroupNameRule))};
  } else if (!own.starts_with(kind.prefix) || !valid_user_name(own.substr(kind.prefix.size()))) {
    return NewName{refused_as(Code::kInvalidArgument,
                              std::string("a ") + kind.singular +
                                  "'s name is 1 to 64 letters, digits or one of + = , . @ _ -")};
  }
  if (!prefixed) return NewName{};
  DRUMLIN_ASSIGN(const auto tenant,
                 c.read<TenantRecord>(c.keys.tenant(tenant_of_name(name)), "tenant record"));
  if (!tenant) {
    return NewName{refused_as(Code::kInvalidArgument,
                              "a name with a slash is TENANT/NAME, and there is no tenant \"" +
                                  std::string(tenant_of_name(name)) + "\"")};
  }
  DRUMLIN_ASSIGN(auto refusal, old_limits::check_share(c, name, kind));
  return NewName{std::move(refusal), tenant->number};
}

Result<std::optional<Reply>> check_letter_case(const Context& c, const std::string& rows,
                                               const std::string& name, std::string_view but) {
  // Names of other tenants neither collide nor appear in the message.
  const std::string tenant = name.substr(0, name.size() - without_tenant(name).size());
  DRUMLIN_ASSIGN(const auto spellings,
                 stored_spellings(c, rows + tenant, std::string(without_tenant(name))));
  for (const std::string& spelling : spellings) {
    const std::string other = tenant + spelling;
    DRUMLIN_ASSIGN(const auto row, c.rows.get(rows + other));
    if (!row || other == but) continue;
    return std::optional(refused_as(
        Code::kAlreadyExists,
        "\"" + other +
            "\" exists, and with auth.strict names must differ in more than letter case"));
  }
  return std::optional<Reply>();
}

}  // namespace drumlin::shard

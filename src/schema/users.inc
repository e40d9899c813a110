// Users, their keys, groups and policies. schema.h explains the rows.

ANSWER(InlinePolicy, "",
  MEMBER(std::string, name)
  MEMBER(std::string, policy, "Its text.")
  ADDED(Strings, warnings, "What in it can never match."))

ANSWER(SignIn,
       "What the token of the user's last single sign-on has named. Absent if that was nothing.",
  MEMBER(Strings, groups)
  MEMBER(Strings, policies))

ANSWER(AccessKey, "",
  MEMBER(std::string, access_key)
  ADDED(std::string, user)
  MEMBER(std::string, state, "active or disabled.")
  ADDED(bool, expired)
  MEMBER(WallTime, created, "When the secret was set.")
  OPTIONAL(std::optional<std::optional<WallTime>>, last_used, "Null: no use is on record.")
  ADDED(std::string, name)
  ADDED(std::string, description)
  ADDED(std::optional<WallTime>, expires)
  ADDED(std::optional<std::string>, policy, "Narrows the user's rights.")
  OPTIONAL(std::string, given_policy,
    "The text that `policy` was translated from, as by an import.")
  ADDED(Strings, inherited_policies, "Those of the credentials that created the key."))

ANSWER(User, "`createUser` returns only `name` and `state` if it cannot read the new user back.",
  MEMBER(std::string, name)
  MEMBER(std::string, state, "active or disabled.")
  ADDED(std::string, tenant)
  ADDED(std::string, owner_id, "The canonical id in S3's ACLs.")
  ADDED(std::optional<std::string>, identity, "From single sign-on, or `role`.")
  ADDED(std::string, kind, "user, sso_user or role.")
  ADDED(bool, needs_policy, "Without a policy it may not even use its own buckets.")
  ADDED(std::vector<InlinePolicy>, inline_policies)
  OPTIONAL(std::optional<SignIn>, last_sign_in)
  OPTIONAL(std::optional<std::string>, trust_policy, "Of a role: who may assume it.")
  ADDED(WallTime, created)
  ADDED(std::vector<AccessKey>, keys)
  ADDED(Strings, policies)
  ADDED(Strings, groups))

ANSWER(UserList, "",
  MEMBER(std::vector<User>, users)
  OPTIONAL(std::optional<bool>, truncated,
    "Of a page. There are more: send the last name as `after`."))

ANSWER(AccessKeyList, "",
  MEMBER(std::vector<AccessKey>, keys))

ANSWER(NewAccessKey, "",
  MEMBER(std::string, user)
  MEMBER(std::string, access_key)
  MEMBER(std::string, secret_key)
  ADDED(std::optional<WallTime>, expires)
  ADDED(bool, limited, "By a policy of its own, or an inherited one.")
  MEMBER(std::string, state, "active or disabled."))

ANSWER(SecretMatch, "",
  MEMBER(bool, matches))

ANSWER(AccessDecision, "",
  MEMBER(bool, allowed)
  MEMBER(std::string, reason))

ANSWER(Policy, "",
  MEMBER(std::string, name)
  MEMBER(std::optional<WallTime>, changed, "Null for a built-in policy that was never attached.")
  MEMBER(Strings, users)
  MEMBER(Strings, groups)
  ADDED(Strings, warnings, "What in it can never match."))

ANSWER(PolicyList, "",
  MEMBER(std::vector<Policy>, policies))

ANSWER(Group, "",
  MEMBER(std::string, name)
  ADDED(std::string, state, "active or disabled.")
  MEMBER(WallTime, created)
  MEMBER(Strings, members)
  ADDED(Strings, signed_in_members, "The users whose last single sign-on has named the group.")
  ADDED(std::vector<InlinePolicy>, inline_policies)
  MEMBER(Strings, policies))

ANSWER(GroupList, "",
  MEMBER(std::vector<Group>, groups))

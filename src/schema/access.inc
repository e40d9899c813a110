// Who has access to a bucket. schema.h explains the rows.

ANSWER(PublicBuckets, "",
  MEMBER(Strings, buckets))

ANSWER(AccessScope, "",
  MEMBER(Strings, actions, "`s3:*` or `kv:*` stands for all.")
  MEMBER(Strings, can,
    "Their kinds: list, read, write, delete, view settings, change settings, change access.")
  OPTIONAL(std::optional<std::string>, keys,
    "A pattern as in policies. Absent for the bucket or namespace itself.")
  OPTIONAL(Strings, except, "Patterns of keys.")
  MEMBER(bool, conditional, "It depends on the request."))

ANSWER(AccessRule, "",
  MEMBER(std::string, source,
    "root, ownership, acl, bucket_policy, policy, inline_policy, key_policy or inherited_policy.")
  OPTIONAL(std::string, policy, "Its name.")
  OPTIONAL(Strings, groups, "Through which the policy applies.")
  OPTIONAL(bool, from_sign_in, "It applies only by the claims of a single sign-on.")
  OPTIONAL(size_t, statement, "Counted from 1.")
  OPTIONAL(std::string, sid)
  OPTIONAL(std::string, condition, "The statement's `Condition`, as JSON.")
  MEMBER(std::vector<AccessScope>, scopes))

ANSWER(AccessOfKey, "The members that it shares with AccessPrincipal mean the same.",
  MEMBER(std::string, kind, "key.")
  MEMBER(std::string, name, "The access key.")
  MEMBER(std::string, key_name)
  MEMBER(std::string, state, "active, disabled or expired.")
  OPTIONAL(WallTime, expires)
  MEMBER(Strings, can)
  MEMBER(std::vector<AccessRule>, grants)
  MEMBER(std::vector<AccessRule>, denials)
  MEMBER(std::vector<AccessRule>, limits,
    "The statements of the key's policies to which the grants were narrowed.")
  MEMBER(bool, approximate))

ANSWER(TrustStatement, "",
  MEMBER(std::string, effect, "Allow or Deny.")
  MEMBER(Strings, principals)
  MEMBER(size_t, statement, "Counted from 1.")
  OPTIONAL(std::string, sid)
  OPTIONAL(std::string, condition, "As JSON."))

ANSWER(AccessPrincipal, "",
  MEMBER(std::string, kind,
    "anonymous, authenticated, root, user, sso_user, role, group or other_tenant.")
  MEMBER(std::string, name, "Empty for the first two kinds. For other_tenant, the canonical id.")
  MEMBER(Strings, can, "That of all scopes of the grants.")
  MEMBER(std::vector<AccessRule>, grants)
  MEMBER(std::vector<AccessRule>, denials,
    "Those that may take a part of the grants. What is always denied is not in the grants.")
  MEMBER(std::vector<AccessRule>, limits, "Empty.")
  MEMBER(bool, approximate, "The policies are too large to compare: it may have less.")
  OPTIONAL(std::optional<std::vector<AccessOfKey>>, keys,
    "Those whose policy, state, expiry or claims make a difference.")
  OPTIONAL(std::optional<size_t>, other_keys, "How many keys have just the user's access.")
  OPTIONAL(std::optional<std::vector<TrustStatement>>, trust, "Of a role."))

ANSWER(AccessPage, "",
  OPTIONAL(std::string, bucket)
  OPTIONAL(std::string, namespace_)
  MEMBER(std::string, owner)
  MEMBER(bool, public_, "The bucket's policy or ACL is public, and in effect.")
  MEMBER(std::vector<AccessPrincipal>, principals,
    "Without users who can do only what `authenticated` can.")
  OPTIONAL(std::optional<Strings>, warnings, "About the bucket's policy.")
  MEMBER(Strings, not_checked, "Other ways to get access.")
  MEMBER(std::optional<std::string>, next,
    "Unless it is null, send it as `after`, even after an empty page."))

ANSWER(Rights, "",
  MEMBER(Strings, actions,
    "On the bucket, and on the object or some object directly in the folder. Without a bucket: "
    "those that create one.")
  OPTIONAL(std::optional<Strings>, actions_below, "On some object in the folder, at any depth.")
  OPTIONAL(std::optional<Strings>, prefixes,
    "If the caller may not list the folder: the folders in it that it may list.")
  OPTIONAL(std::optional<Strings>, webhooks,
    "If the caller may set the bucket's notifications: their possible destinations.")
  OPTIONAL(std::optional<bool>, encrypts_by_default,
    "If the caller may read the bucket's encryption: whether the node encrypts objects of "
    "buckets that have no such setting.")
  OPTIONAL(std::optional<Strings>, buckets,
    "Without a bucket: those that the caller's policies name, and in which it may list "
    "something."))

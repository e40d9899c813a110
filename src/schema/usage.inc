// Tenants, buckets and namespaces, with what they use. schema.h explains the rows.

ANSWER(Tenant, "",
  MEMBER(std::string, name)
  MEMBER(WallTime, created))

ANSWER(TenantList, "",
  MEMBER(std::vector<Tenant>, tenants))

ANSWER(Quota, "",
  OPTIONAL(std::optional<uint64_t>, bytes)
  OPTIONAL(std::optional<uint64_t>, objects)
  OPTIONAL(std::optional<uint64_t>, requests_per_s)
  OPTIONAL(std::optional<uint64_t>, bytes_per_s))

ANSWER(Usage, "",
  MEMBER(std::string, name)
  OPTIONAL(std::string, owner, "Of a bucket or namespace.")
  OPTIONAL(std::optional<bool>, public_, "Of a bucket: its policy or ACL is public, and in effect.")
  MEMBER(uint64_t, bytes, "As a quota counts them.")
  OPTIONAL(uint64_t, metadata_bytes,
    "The part of `bytes` that is keys and metadata. Absent if it is 0.")
  MEMBER(uint64_t, objects)
  MEMBER(Quota, quota))

ANSWER(KeptQuota, "Of a deleted bucket or namespace. The tenant's next one of that name gets it.",
  MEMBER(std::string, kind, "bucket or namespace.")
  MEMBER(std::string, name)
  MEMBER(std::string, tenant)
  MEMBER(WallTime, deleted)
  MEMBER(Quota, quota))

ANSWER(UsageReport, "",
  MEMBER(std::vector<Usage>, tenants)
  MEMBER(std::vector<Usage>, users)
  MEMBER(std::vector<Usage>, buckets)
  MEMBER(std::vector<Usage>, namespaces)
  OPTIONAL(std::vector<KeptQuota>, kept_quotas, "For administrators, if there are any.")
  MEMBER(bool, counted, "False while an upgrade has not counted all earlier data."))

ANSWER(Bucket, "",
  MEMBER(std::string, name)
  MEMBER(std::string, owner)
  MEMBER(std::string, owner_id)
  OPTIONAL(size_t, partitions, "The number of shards over which it is spread.")
  OPTIONAL(std::optional<bool>, public_, "Its policy or ACL is public, and in effect.")
  MEMBER(WallTime, created)
  MEMBER(uint64_t, objects)
  MEMBER(uint64_t, bytes))

ANSWER(BucketPage, "",
  MEMBER(std::vector<Bucket>, buckets)
  MEMBER(bool, truncated, "There are more: send the last name as `after`.")
  MEMBER(bool, counted, "False while an upgrade has not counted all earlier data."))

ANSWER(Namespace, "",
  MEMBER(std::string, name)
  MEMBER(std::string, owner, "A user's name, or `root`. Empty if the user was deleted.")
  MEMBER(WallTime, created)
  MEMBER(size_t, partitions))

ANSWER(NamespaceUsage, "",
  MEMBER(std::string, name)
  MEMBER(std::string, owner, "A user's name, or `root`. Empty if the user was deleted.")
  MEMBER(WallTime, created)
  MEMBER(size_t, partitions)
  MEMBER(uint64_t, keys)
  MEMBER(uint64_t, bytes, "Of the values.")
  OPTIONAL(std::optional<bool>, counted, "As in NamespacePage."))

ANSWER(NamespacePage, "",
  MEMBER(std::vector<NamespaceUsage>, namespaces)
  MEMBER(bool, truncated, "There are more: send the last name as `after`.")
  MEMBER(bool, counted, "False while an upgrade has not counted all earlier data."))

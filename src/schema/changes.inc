// Changes of buckets and namespaces. schema.h explains the rows.

ANSWER(PreviousVersion, "",
  MEMBER(uint64_t, version)
  MEMBER(std::string, etag)
  MEMBER(uint64_t, size)
  OPTIONAL(std::string, version_id))

ANSWER(Change, "",
  MEMBER(std::string, change,
         "written, described, tagged, acl, locked, deleted or version-deleted.")
  OPTIONAL(std::string, bucket)
  OPTIONAL(std::string, namespace_)
  MEMBER(std::string, key)
  MEMBER(uint64_t, version, "Grows with the key's changes; those of a batch may share it.")
  MEMBER(WallTime, time)
  MEMBER(std::string, by, "The user.")
  MEMBER(std::string, means, "request, copy, form, upload, lifecycle, expiry or replication.")
  OPTIONAL(uint64_t, created, "In a namespace: the version at which the key was created.")
  OPTIONAL(std::string, etag, "Of an S3 object.")
  OPTIONAL(std::optional<uint64_t>, size)
  OPTIONAL(std::string, version_id, "With versioning.")
  OPTIONAL(bool, delete_marker)
  OPTIONAL(std::string, transaction, "The id of a transaction over several shards.")
  OPTIONAL(std::optional<PreviousVersion>, before)
  OPTIONAL(size_t, attempt, "In a delivery: 1 in the first.")
  OPTIONAL(bool, resent, "In a delivery: it had been set aside.")
  OPTIONAL(std::string, id, "If it is set aside.")
  OPTIONAL(std::optional<size_t>, attempts, "If it is set aside: how many deliveries have failed.")
  OPTIONAL(std::string, error, "If it is set aside: the `error` of `releaseLease`.")
  OPTIONAL(std::optional<std::string>, value, "With `values`, if it is UTF-8.")
  OPTIONAL(std::string, value_base64, "With `values`, if it is not UTF-8.")
  OPTIONAL(bool, superseded,
           "With `values`: a later change has replaced the value, which had more than 2 KiB."))

ANSWER(SetAsidePage, "",
  MEMBER(std::vector<Change>, changes)
  OPTIONAL(std::string, next, "`after` for the next page."))

// Also a stored format: see store/undelivered.h.
ANSWER(UndeliveredMessage, "",
  MEMBER(std::string, id)
  MEMBER(std::string, bucket, "`~NAME` for a namespace.")
  OPTIONAL(std::string, webhook)
  OPTIONAL(std::string, group)
  MEMBER(std::string, key)
  MEMBER(WallTime, time)
  OPTIONAL(std::optional<size_t>, attempts, "Of a group.")
  ADDED(std::string, error, "Of the last attempt.")
  OPTIONAL(std::optional<EventMessage>, message, "Of a webhook: the S3 event message.")
  OPTIONAL(std::optional<bool>, delivered, "After resending."))

ANSWER(UndeliveredPage, "",
  MEMBER(std::vector<UndeliveredMessage>, messages)
  OPTIONAL(std::string, next, "`after` for the next page."))

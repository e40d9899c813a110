// Remotes and tiers. schema.h explains the rows.

ANSWER(UnusedObject, "",
  MEMBER(std::string, key)
  MEMBER(uint64_t, size)
  MEMBER(std::string, modified, "As the tier writes it."))

ANSWER(UnusedObjects, "",
  MEMBER(std::string, bucket)
  MEMBER(std::string, folder, "The prefix of the keys.")
  MEMBER(bool, own_folder)
  MEMBER(uint64_t, listed, "Objects of the tier that this page covers.")
  MEMBER(std::vector<UnusedObject>, objects)
  OPTIONAL(std::string, next))

ANSWER(RemoteAbilities,
       "What an S3 server did when it was last tried. What was not tried is absent.",
  MEMBER(std::string, region)
  MEMBER(bool, virtual_hosts, "The bucket must be in the host name.")
  OPTIONAL(std::optional<bool>, writes)
  OPTIONAL(std::optional<bool>, tags)
  OPTIONAL(std::optional<bool>, verifies_md5,
    "It refuses objects and parts with a wrong Content-MD5.")
  OPTIONAL(std::string, versions,
    "`none`, `kept`, or `ids_only`: it gives version ids, but keeps no versions."))

ANSWER(RemoteSender, "",
  MEMBER(std::string, bucket)
  MEMBER(uint64_t, backlog)
  MEMBER(uint64_t, failed)
  MEMBER(bool, scanning,
    "Replication is looking at all of its keys, so more than `backlog` may wait."))

ANSWER(TierUsage, "",
  MEMBER(uint64_t, bodies, "Objects and parts that it stores.")
  MEMBER(uint64_t, bytes)
  MEMBER(uint64_t, backlog_bytes)
  MEMBER(uint64_t, to_delete, "Objects there that nothing names any more."))

ANSWER(Remote, "",
  MEMBER(std::string, name)
  MEMBER(std::string, state, "`ok`, `failing`, `paused`, `removed` or `missing`.")
  OPTIONAL(std::optional<RemoteAbilities>, abilities)
  OPTIONAL(std::optional<RemoteSettings>, settings)
  MEMBER(uint64_t, backlog, "Changes, or bodies that wait to be moved.")
  MEMBER(double, backlog_s, "Age of the oldest change.")
  MEMBER(uint64_t, failed, "Versions, or bodies.")
  OPTIONAL(std::string, error)
  OPTIONAL(std::optional<std::string>, remedy)
  OPTIONAL(std::optional<std::vector<RemoteSender>>, buckets)
  OPTIONAL(std::optional<TierUsage>, tier)
  OPTIONAL(std::optional<bool>, complete, "As in RemoteList.")
  OPTIONAL(std::optional<std::string>, version, "For `if-version`. Not in lists."))

ANSWER(RemoteList, "",
  MEMBER(std::vector<Remote>, remotes)
  MEMBER(bool, complete, "False: some shards have not answered, so the figures are lower bounds."))

ANSWER(RemoteChange, "",
  MEMBER(std::string, name)
  OPTIONAL(std::optional<RemoteAbilities>, abilities)
  OPTIONAL(Strings, warnings, "Of the check.")
  MEMBER(std::string, outcome, "`created`, `changed` or `unchanged`."))

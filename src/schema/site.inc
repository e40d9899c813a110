// The second site. schema.h explains the rows.

ANSWER(UnreadableObjects,
       "Objects whose bytes a site knows to be lost or damaged. Absent if there are none.",
  MEMBER(uint64_t, count, "At least so many.")
  MEMBER(Strings, examples))

ANSWER(SiteVerification, "",
  MEMBER(uint64_t, number)
  OPTIONAL(WallTime, ended, "Absent while it runs.")
  MEMBER(uint64_t, items, "Versions and records that were compared.")
  MEMBER(uint64_t, differences, "They are corrected.")
  MEMBER(Strings, examples)
  OPTIONAL(std::optional<UnreadableObjects>, unreadable))

ANSWER(Site, "",
  MEMBER(std::string, role, "none, primary, standby or fenced.")
  OPTIONAL(std::string, step,
    "A change in progress: enrolling, switching, promoting, detaching or fencing.")
  MEMBER(uint64_t, epoch, "Rises with each change of the primary.")
  MEMBER(bool, paired, "It is a standby, or has one.")
  MEMBER(bool, takes_writes)
  MEMBER(Strings, peer, "URLs of the other site.")
  OPTIONAL(WallTime, as_of,
    "The moment of the primary that the standby shows, or that a promotion has kept.")
  OPTIONAL(std::optional<double>, lag_s,
    "The age of that moment. Absent until the standby has a complete copy.")
  OPTIONAL(WallTime, last_contact)
  OPTIONAL(WallTime, measured, "When the primary measured the next five.")
  OPTIONAL(std::optional<uint64_t>, waiting_bytes, "That the primary has written since `as_of`.")
  OPTIONAL(std::optional<uint64_t>, waiting_changes)
  OPTIONAL(std::optional<uint64_t>, feed_room_bytes, "Left in the fullest shard's feed.")
  ADDED(uint64_t, feed_limit_bytes)
  ADDED(bool, feed_overflowed, "The standby must compare before it goes on.")
  ADDED(size_t, comparing_shards, "At a standby.")
  ADDED(uint64_t, received_bytes, "At a standby, since it began to follow.")
  ADDED(double, max_lag_s)
  ADDED(uint64_t, bytes_per_s)
  OPTIONAL(std::string, problem, "What keeps this site from reaching or following the other.")
  OPTIONAL(std::optional<UnreadableObjects>, unreadable_at_other_site)
  OPTIONAL(std::string, last_failure, "Why the last switch or promotion was given up.")
  OPTIONAL(std::optional<SiteVerification>, verification))

ANSWER(LostChange, "",
  MEMBER(WallTime, time)
  MEMBER(std::string, change,
    "written, metadata, deleted, delete_marker, bucket, bucket_deleted or users.")
  OPTIONAL(std::string, bucket)
  OPTIONAL(std::string, namespace_)
  OPTIONAL(std::string, key)
  OPTIONAL(std::string, version_id)
  OPTIONAL(std::optional<uint64_t>, version)
  OPTIONAL(std::optional<uint64_t>, size)
  OPTIONAL(std::optional<std::string>, etag)
  OPTIONAL(std::string, kind, "With `users`: user, group, policy, tenant or provider.")
  OPTIONAL(std::optional<std::string>, name, "Of that.")
  OPTIONAL(std::string, what, "Such as `key deleted`.")
  OPTIONAL(std::string, subject, "The key, policy or group that `what` speaks of.")
  OPTIONAL(std::optional<bool>, revokes, "It may take access away. Such changes are listed first."))

ANSWER(LostChanges, "",
  MEMBER(WallTime, as_of, "The moment that the promoted site has kept.")
  MEMBER(bool, complete,
    "False: a feed has overflowed or the site has gone back in time, so this page lacks "
    "deletions and changes of settings.")
  MEMBER(std::vector<LostChange>, changes)
  OPTIONAL(std::string, next))

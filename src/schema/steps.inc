// The steps of transactions and of slow requests. schema.h explains the rows.

ANSWER(TransactionStep, "",
  MEMBER(std::string, step, "write (all keys are in one shard), prepare, decide, finish, "
         "fence (withdraws an unanswered prepare) or forget.")
  MEMBER(size_t, shard)
  MEMBER(size_t, attempt)
  MEMBER(double, sent_ms, "Since the request.")
  MEMBER(double, answered_ms, "Since the request.")
  MEMBER(std::string, answer,
         "yes, locked (by another transaction), condition (one does not hold), "
         "given up (others have ended the transaction), already (done before), refused or none.")
  OPTIONAL(uint64_t, entry, "Its index in the shard's log.")
  OPTIONAL(std::string, transaction, "This attempt's id in the shards.")
  OPTIONAL(std::optional<bool>, in_order,
           "Of prepare: the shards are asked one after another, and may let it wait.")
  OPTIONAL(std::optional<bool>, staged,
           "Of prepare: the attempt is committed once all shards have prepared.")
  OPTIONAL(std::optional<bool>, commit, "Of decide and finish.")
  OPTIONAL(std::optional<double>, in_line_ms, "How long the shard waited for others' locks."))

ANSWER(RequestStep, "",
  MEMBER(std::string, name)
  MEMBER(size_t, depth, "From 1. A step is part of the last one before it with less depth.")
  MEMBER(int64_t, start_us, "Since the start of the request.")
  MEMBER(int64_t, duration_us)
  OPTIONAL(std::optional<size_t>, shard)
  OPTIONAL(uint64_t, node)
  OPTIONAL(std::string, error))

ANSWER(SlowRequest, "",
  MEMBER(uint64_t, node, "That the client has asked.")
  MEMBER(int64_t, time_ms, "Its start, since 1970.")
  MEMBER(int64_t, duration_us)
  MEMBER(std::string, name, "The S3 operation, or the method and route.")
  MEMBER(size_t, status, "Of the response; 0: there was none.")
  MEMBER(std::string, trace_id)
  MEMBER(size_t, dropped_steps, "Those beyond the limit, which are not listed.")
  MEMBER(RequestAttributes, attributes)
  MEMBER(std::vector<RequestStep>, steps))

ANSWER(SlowRequests, "",
  MEMBER(int64_t, slow_ms, "The setting tracing.slow_ms of this node.")
  MEMBER(NodeIds, nodes)
  MEMBER(std::vector<SlowRequest>, requests))

drumlin_room(
  NAME router
  SOURCES
    abandoned.cpp body_budget.cpp buckets.cpp chunk_client.cpp explanation.cpp fronts.cpp large.cpp merge.cpp open_transactions.cpp operations.cpp router.cpp shard_client.cpp spread.cpp transactions.cpp
    uploads.cpp usage.cpp users.cpp sources.cpp listing.cpp policies.cpp seals.cpp expiry.cpp feeds.cpp
    consumers.cpp indexes.cpp capture.cpp cut.cpp backups.cpp remote_store.cpp restores.cpp
    json_terms.cpp
  DEPS base runtime observe auth seal lifecycle txn shard feed store rpc replica placement backup
  LIBS Boost::json)

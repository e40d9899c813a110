drumlin_test(NAME router_test
  SOURCES
    body_budget_test.cpp buckets_test.cpp drafts_test.cpp feeds_test.cpp merge_test.cpp patience_test.cpp
    policies_test.cpp router_test.cpp shard_client_test.cpp spread_test.cpp transactions_test.cpp usage_test.cpp
    users_test.cpp json_terms_test.cpp ../wal/fake_disk.cpp
    ../wal/machine.cpp
  DEPS router
  LIBS rapidcheck)

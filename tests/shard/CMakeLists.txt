drumlin_test(NAME shard_test
  SOURCES added_fields_test.cpp bucket_count_test.cpp buckets_test.cpp codec_test.cpp conditions_test.cpp large_test.cpp listing_test.cpp levels_test.cpp objects_test.cpp overlay_test.cpp sessions_test.cpp state_hash_test.cpp time_test.cpp transactions_test.cpp usage_test.cpp users_test.cpp versions_test.cpp user_policies_test.cpp feed_test.cpp expiry_test.cpp consumers_test.cpp indexes_test.cpp eras_test.cpp
  DEPS bodies/keys shard
  LIBS rapidcheck)

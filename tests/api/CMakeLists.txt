drumlin_test(NAME api_test
  SOURCES admin/buckets_test.cpp handler_test.cpp json_reader_test.cpp openapi_test.cpp admin/users_test.cpp
          access/reach_report_test.cpp archive_test.cpp
  DEPS api
  LIBS Boost::json)
drumlin_test(NAME kv_api_test
  SOURCES kv/kv_test.cpp request_check_test.cpp request_ids_test.cpp routes_test.cpp
          changes/watchers_test.cpp changes/key_waiters_test.cpp kv/locks_test.cpp
          ../wal/fake_disk.cpp ../wal/machine.cpp
  DEPS api router
  LIBS Boost::json)

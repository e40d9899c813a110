drumlin_test(NAME bodies_test
  SOURCES apart_test.cpp body_store_test.cpp compress_test.cpp file_test.cpp format_test.cpp
          in_log_test.cpp keys_test.cpp
  DEPS base kv/api kv/memory runtime bodies/api bodies/apart bodies/file bodies/keys bodies/kv
       bodies/log)

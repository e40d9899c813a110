drumlin_test(
  NAME base_test
  SOURCES arena_test.cpp base_test.cpp body_test.cpp buffer_test.cpp byte_range_test.cpp
          crc_test.cpp md5_lanes_test.cpp utc_test.cpp
  DEPS base
  LIBS rapidcheck)

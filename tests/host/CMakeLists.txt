# Label host: the suites with real threads, which tools/test --tsan runs.
drumlin_test(NAME host_test
  SOURCES descriptors_test.cpp disk_test.cpp echo_test.cpp host_test.cpp limits_test.cpp
          log_writer_test.cpp moving_frames_test.cpp names_test.cpp network_test.cpp
          process_test.cpp reactors_test.cpp
  DEPS base runtime observe http host rpc tls
  LABELS core host)
drumlin_test(NAME host_operator_test SOURCES operator_test.cpp DEPS base observe host)

drumlin_test(
  NAME http_test
  SOURCES client_test.cpp echo_test.cpp message_test.cpp occupancy_test.cpp server_test.cpp
          slow_clients_test.cpp
  DEPS http)

drumlin_test(
  NAME transfer_test
  SOURCES archive_test.cpp client_test.cpp history_test.cpp journal_test.cpp workers_test.cpp
  DEPS transfer)

drumlin_test(NAME notify_test SOURCES notify_test.cpp DEPS notify)

drumlin_test(NAME backup_test SOURCES backup_test.cpp DEPS backup)

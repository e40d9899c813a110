drumlin_test(NAME salvage_access_test SOURCES access_test.cpp DEPS base runtime salvage)
drumlin_test(NAME reconcile_test DEPS salvage)

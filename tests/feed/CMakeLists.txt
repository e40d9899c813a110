drumlin_test(NAME feed_test SOURCES feed_test.cpp history_test.cpp merge_test.cpp DEPS base shard feed)

drumlin_test(NAME coding_test DEPS base coding)

drumlin_test(NAME drives_test DEPS base runtime observe drives)

drumlin_test(NAME identity_test DEPS identity)

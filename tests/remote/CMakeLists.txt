drumlin_test(NAME remote_test DEPS remote)

drumlin_test(NAME audit_test DEPS audit)

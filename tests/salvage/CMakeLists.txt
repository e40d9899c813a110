drumlin_test(NAME reconcile_test DEPS salvage)

drumlin_test(NAME site_test DEPS placement site)

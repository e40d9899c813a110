drumlin_test(NAME oidc_test DEPS oidc LIBS Boost::json)

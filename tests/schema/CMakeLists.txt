drumlin_test(NAME schema_test DEPS base observe schema LIBS Boost::json)

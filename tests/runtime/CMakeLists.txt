drumlin_test(NAME runtime_test SOURCES fan_out_test.cpp hedge_test.cpp names_test.cpp runtime_test.cpp DEPS runtime observe)

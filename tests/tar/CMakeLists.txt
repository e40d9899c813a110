drumlin_test(NAME tar_test DEPS tar LIBS ZLIB::ZLIB)

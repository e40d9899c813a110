drumlin_test(NAME tar_test DEPS tar LIBS ZLIB::ZLIB lz4 zstd ${DRUMLIN_BZ2})

drumlin_room(NAME tar DEPS base LIBS fmt::fmt ZLIB::ZLIB lz4 zstd ${DRUMLIN_BZ2})

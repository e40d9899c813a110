drumlin_room(NAME tar DEPS base LIBS fmt::fmt ZLIB::ZLIB)

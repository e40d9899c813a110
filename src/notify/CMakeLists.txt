drumlin_room(NAME notify COLD DEPS base runtime observe auth http tls shard feed store LIBS Boost::json)

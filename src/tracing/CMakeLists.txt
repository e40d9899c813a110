drumlin_room(NAME tracing COLD DEPS base runtime observe http tls LIBS fmt::fmt Boost::json)

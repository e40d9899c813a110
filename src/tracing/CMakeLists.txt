drumlin_room(NAME tracing COLD DEPS base runtime observe schema http tls LIBS fmt::fmt Boost::json)

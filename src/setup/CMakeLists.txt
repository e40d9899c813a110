drumlin_room(NAME setup COLD DEPS base client xml LIBS fmt::fmt Boost::json)

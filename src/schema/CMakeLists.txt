drumlin_room(NAME schema COLD DEPS base observe LIBS Boost::json)

drumlin_room(NAME proxy COLD DEPS base runtime http auth LIBS fmt::fmt)

drumlin_room(NAME drives DEPS base runtime observe LIBS fmt::fmt)

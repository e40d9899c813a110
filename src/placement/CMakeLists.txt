drumlin_room(NAME placement DEPS base LIBS fmt::fmt)

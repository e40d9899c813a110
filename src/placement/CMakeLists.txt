drumlin_room(NAME placement COLD DEPS base coding LIBS fmt::fmt)

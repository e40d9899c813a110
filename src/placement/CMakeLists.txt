drumlin_room(NAME placement DEPS base coding LIBS fmt::fmt)

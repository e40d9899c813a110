drumlin_room(NAME minio COLD DEPS base http setup LIBS fmt::fmt)

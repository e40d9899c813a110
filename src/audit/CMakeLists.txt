drumlin_room(NAME audit DEPS base runtime observe notify LIBS fmt::fmt)

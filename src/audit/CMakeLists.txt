drumlin_room(NAME audit DEPS base runtime observe http tls notify LIBS fmt::fmt)

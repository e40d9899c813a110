drumlin_room(
  NAME transit
  SOURCES client.cpp token_expiry.cpp
  DEPS base runtime observe http tls seal
  LIBS fmt::fmt Boost::json)

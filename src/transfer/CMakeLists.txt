drumlin_room(
  NAME transfer COLD
  DEPS base runtime observe http proxy client tls auth xml tar
  LIBS Boost::json fmt::fmt)

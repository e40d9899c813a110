drumlin_room(
  NAME oidc COLD
  DEPS base runtime observe http proxy tls auth
  LIBS Boost::json ${DRUMLIN_CJOSE} ${DRUMLIN_JANSSON} OpenSSL::Crypto)

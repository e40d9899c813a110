drumlin_room(
  NAME iam COLD
  DEPS base runtime http auth store xml oidc
  LIBS Boost::json)

drumlin_room(
  NAME iam COLD
  DEPS base runtime http auth shard store xml oidc identity
  LIBS Boost::json)

drumlin_room(
  NAME s3 COLD_FOLDERS config
  DEPS base runtime observe http auth encryption/api lifecycle shard store notify xml tar oidc identity iam audit
  LIBS Boost::json)

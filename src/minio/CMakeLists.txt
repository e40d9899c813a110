drumlin_room(
  NAME minio COLD
  DEPS base runtime observe schema http auth shard store identity audit setup
  LIBS fmt::fmt Boost::json OpenSSL::Crypto ZLIB::ZLIB ${DRUMLIN_ARGON2})

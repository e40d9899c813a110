# src/server compiles commands/ together with main.cpp, so that CLI11 is compiled once.
drumlin_room(
  NAME cli COLD
  DEPS base auth runtime http client tls observe schema shard backup s3 audit transfer setup minio node host server/config
  EXCEPT commands/*.cpp
  LIBS fmt::fmt Boost::json)

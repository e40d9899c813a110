drumlin_room(
  NAME notify
  SOURCES record.cpp rules.cpp sender.cpp targets.cpp undelivered.cpp webhooks.cpp
  DEPS base runtime observe auth http tls shard feed store
  LIBS Boost::json)

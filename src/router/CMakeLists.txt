drumlin_room(
  NAME router
  DEPS base runtime observe schema auth bodies/keys encryption/api lifecycle txn shard feed store rpc replica placement backup
  LIBS Boost::json)

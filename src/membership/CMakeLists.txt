drumlin_room(
  NAME membership COLD
  DEPS base runtime observe auth coding drives node/config placement raft replica router rpc shard wal
  LIBS fmt::fmt)

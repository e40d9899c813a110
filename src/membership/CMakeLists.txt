drumlin_room(
  NAME membership COLD
  DEPS base runtime observe auth node/config placement replica router rpc wal
  LIBS fmt::fmt
  RULES disks/disk_admission.cpp peer_disks.cpp)

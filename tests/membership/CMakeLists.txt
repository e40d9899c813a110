drumlin_test(NAME membership_test
  ALSO ../wal/fake_disk.cpp ../wal/machine.cpp
  DEPS node sim/runtime sim/rigs/disks)

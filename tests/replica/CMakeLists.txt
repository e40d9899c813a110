drumlin_test(NAME replica_test
  SOURCES applier_test.cpp audit_test.cpp chunks_test.cpp cluster_time_test.cpp leadership_log_test.cpp lock_line_test.cpp migrator_test.cpp pace_test.cpp recovery_test.cpp repair_queue_test.cpp replica_set_test.cpp snapshots_test.cpp space_test.cpp wire_test.cpp ../wal/fake_disk.cpp ../wal/machine.cpp
  DEPS replica sim_consensus
  LIBS drumlin_bodies_kv rapidcheck CapnProto::capnp CapnProto::kj)

drumlin_test(NAME wal_test
  SOURCES crash_test.cpp explain_test.cpp fake_disk.cpp format_test.cpp full_disk_test.cpp hole_test.cpp lend_test.cpp machine.cpp reclaim_test.cpp recovery_test.cpp
          store_test.cpp wal_test.cpp
  DEPS wal LIBS rapidcheck)

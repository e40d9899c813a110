# Programs under fuzz/ replace it: what CHECK does must be an object of its own.
set_source_files_properties(check.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
drumlin_room(
  NAME base
  SOURCES aead.cpp arena.cpp blob.cpp buffer.cpp buffer_pool.cpp check.cpp crc.cpp
          crc_marks.cpp digest.cpp edit_distance.cpp file_header.cpp md5_lanes.cpp rng.cpp rope.cpp
          status.cpp text.cpp uri.cpp utc.cpp utf8.cpp
  LIBS OpenSSL::Crypto fmt::fmt ${DRUMLIN_XXHASH})

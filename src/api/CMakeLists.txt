set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS openapi.json)
file(READ openapi.json DRUMLIN_OPENAPI)
configure_file(openapi.cpp.in openapi.cpp @ONLY)
drumlin_room(
  NAME api
  SOURCES
    answers.cpp buckets.cpp caller.cpp disks.cpp handler.cpp kv.cpp kv_keys.cpp kv_values.cpp
    operation_json.cpp operations.cpp change_json.cpp changes.cpp transaction_steps.cpp
    users.cpp users_json.cpp users_policies.cpp ${CMAKE_CURRENT_BINARY_DIR}/openapi.cpp
    backup.cpp bucket_query.cpp consumers.cpp search.cpp watch_stream.cpp
    json_reader.cpp json_writer.cpp operation_list.cpp request_check.cpp request_ids.cpp
    routes.cpp watchers.cpp
  DEPS base runtime observe http auth shard feed store
  LIBS Boost::json)

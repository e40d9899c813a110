drumlin_test(
  NAME s3_test
  SOURCES
    actions_test.cpp aws_chunked_test.cpp bounds_test.cpp configuration_test.cpp
    delete_objects_test.cpp handler_test.cpp large_test.cpp list_test.cpp memory_test.cpp
    parts_test.cpp share_test.cpp signing_test.cpp upload_test.cpp tags_test.cpp users_test.cpp
    write_conditions_test.cpp post_form_test.cpp cors_test.cpp virtual_host_test.cpp website_test.cpp
    access_log_test.cpp manual_test.cpp md5_queue_test.cpp xml_test.cpp lifecycle_test.cpp
    extensions_test.cpp
  DEPS s3 router
  LIBS pugixml::pugixml rapidcheck)
target_compile_definitions(s3_test PRIVATE DRUMLIN_S3_PAGE="${PROJECT_SOURCE_DIR}/docs/S3.md")

drumlin_test(NAME server_test SOURCES config_file_test.cpp memory_budget_test.cpp names_test.cpp settings_page_test.cpp sources_test.cpp DEPS host server)
target_compile_definitions(server_test PRIVATE DRUMLIN_SETTINGS_PAGE="${PROJECT_SOURCE_DIR}/docs/SETTINGS.md")

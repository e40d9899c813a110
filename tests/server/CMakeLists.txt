drumlin_test(NAME server_test DEPS host server/config server cli LIBS tomlplusplus::tomlplusplus)
target_compile_definitions(server_test PRIVATE DRUMLIN_SETTINGS_PAGE="${PROJECT_SOURCE_DIR}/docs/SETTINGS.md")

// server: docs/SETTINGS.md is generated from the table of settings.
#include "server/config/settings_page.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <fstream>
#include <set>
#include <sstream>
#include <string>

#include "node/config/setting_table.h"
#include "server/config/config_file.h"

// For tools that compile this file without CMake.
#ifndef DRUMLIN_SETTINGS_PAGE
#define DRUMLIN_SETTINGS_PAGE "docs/SETTINGS.md"
#endif

namespace drumlin::server {
namespace {

TEST(SettingTable, EachRowHasItsOwnNameAndField) {
  Settings settings;
  std::set<std::string_view> names;
  std::vector<const void*> fields;
  for (const node::Setting& row : all_settings(settings)) {
    EXPECT_TRUE(names.insert(row.name).second) << row.name;
    const void* const field = row.field.visit([](const void* address) { return address; });
    EXPECT_EQ(std::ranges::count(fields, field), 0) << row.name;
    fields.push_back(field);
    EXPECT_FALSE(row.help.empty()) << row.name;
  }
}

TEST(SettingsPage, MatchesTheFileInDocs) {
  std::ifstream in(DRUMLIN_SETTINGS_PAGE);
  std::stringstream page;
  page << in.rdbuf();
  EXPECT_TRUE(page.str() == settings_page())
      << "docs/SETTINGS.md is out of date. To regenerate it:\n"
         "  ninja -C build/release drumlin && build/release/bin/drumlin server --explain-settings "
         "> "
         "docs/SETTINGS.md";
}

}  // namespace
}  // namespace drumlin::server

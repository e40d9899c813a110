// server: the limits of TOML texts count only what is outside strings and comments.
#include "server/config/toml_text.h"

#include <gtest/gtest.h>

#include <string>

namespace drumlin::server {
namespace {

std::string dotted_key(int parts) {
  std::string out = "a";
  while (--parts > 0)
    out += ".a";
  return out;
}

TEST(TomlText, AKeyHasUpTo32Parts) {
  EXPECT_TRUE(parse_toml(dotted_key(32) + " = 1.5\n", "f").ok());
  EXPECT_EQ(parse_toml("\n[" + dotted_key(33) + "]", "f").status().message(),
            "f:2: this exceeds the limit of 32 parts of a dotted key");
}

TEST(TomlText, StringsAndCommentsNeitherCountNorHideAKey) {
  const std::string many = dotted_key(40) + std::string(40, '[');
  for (const std::string& value :
       {"\"" + many + "\"", R"("\")" + many + R"(\\")", "'" + many + "\\'",
        "\"\"\"\n\"" + many + "\"\"\"\"", "'''" + many + "\n'''''", std::string("\"\""),
        std::string("\"#\""), "[ # it's " + many + "\n]"}) {
    const Status alone = parse_toml("t = {x = " + value + "}", "f").status();
    EXPECT_TRUE(alone.ok()) << value << alone.message();
    const Status deep =
        parse_toml("t = {x = " + value + ", " + dotted_key(33) + " = 1}", "f").status();
    EXPECT_TRUE(deep.message().ends_with("parts of a dotted key")) << value;
  }
}

TEST(TomlText, AnUnfinishedTextIsRefused) {
  for (const char* text : {"a = \"", "a = \"\\", "a = '''", "a = [#", "]"})
    EXPECT_TRUE(parse_toml(text, "f").is(Code::kInvalidArgument)) << text;
}

}  // namespace
}  // namespace drumlin::server

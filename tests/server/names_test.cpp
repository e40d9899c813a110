// server: suggestions for typos, node ids by host name, and completion scripts.
#include <gtest/gtest.h>

#include "cli/shell/completion.h"
#include "server/config/config_file.h"
#include "server/config/own_id.h"
#include "server/config/suggestions.h"

namespace drumlin::server {
namespace {

TEST(Nearest, FindsANameAFewEditsAway) {
  const std::vector<std::string> commands = {"server", "admin", "inspect", "completion"};
  EXPECT_EQ(nearest("sevrer", commands), "server");
  EXPECT_EQ(nearest("Admin", commands), "admin");
  EXPECT_EQ(nearest("inspct", commands), "inspect");
  EXPECT_EQ(nearest("amdin", commands), "admin");
  EXPECT_EQ(nearest("stats", {"status", "segments"}), "status");
}

TEST(Nearest, IsSilentWhenNothingIsNear) {
  EXPECT_EQ(nearest("start", {"server", "admin", "inspect"}), "");
  EXPECT_EQ(nearest("x", {"server", "admin"}), "");
  EXPECT_EQ(nearest("", {"server", "admin"}), "");
  EXPECT_EQ(nearest("anything", {}), "");
}

TEST(Nearest, TakesTheNearerOfTwo) {
  EXPECT_EQ(nearest("repai", {"repack", "repair"}), "repair");
}

TEST(Nearest, FindsASettingByItsLastWords) {
  EXPECT_EQ(nearest("level", setting_names()), "log.level");
  EXPECT_EQ(nearest("access_key", setting_names()), "auth.access_key");
  // Both tls.key and auth.secret_key end in it, so neither is suggested.
  EXPECT_EQ(nearest("key", setting_names()), "");
}

TEST(Nearest, ExpandsALetterThatBeginsOnlyOneName) {
  EXPECT_EQ(nearest("V", {"help", "version"}), "version");
  EXPECT_EQ(nearest("s", {"set", "settings"}), "");
}

TEST(Nearest, EverySettingIsNearToItselfWithALetterMissing) {
  for (const std::string& name : setting_names()) {
    std::string typed = name;
    typed.erase(typed.size() / 2, 1);
    const std::string found = nearest(typed, setting_names());
    EXPECT_EQ(found, name) << typed;
  }
}

TEST(Settings, EverySourceSuggestsACorrection) {
  Settings settings;
  EXPECT_EQ(apply_setting("log.levle", "info", settings).message(),
            "unknown setting \"log.levle\"; did you mean log.level?");
  EXPECT_EQ(apply_setting("weather", "fine", settings).message(), "unknown setting \"weather\"");
  EXPECT_EQ(apply_toml("[lgo]\nlevel = \"info\"\n", "d.toml", settings).message(),
            "d.toml:1: unknown section \"lgo\"; did you mean log?");
  EXPECT_EQ(apply_toml("[log]\nlevle = \"info\"\n", "d.toml", settings).message(),
            "d.toml:2: unknown setting \"log.levle\"; did you mean log.level?");
  EXPECT_EQ(nearest_variable("DRUMLIN_LOG_LEVLE"), "DRUMLIN_LOG_LEVEL");
  EXPECT_EQ(nearest_variable("DRUMLIN_ACCESS_KEY"), "DRUMLIN_AUTH_ACCESS_KEY");
  EXPECT_EQ(nearest_variable("DRUMLIN_SERVICE_HOST"), "");  // Kubernetes sets it
}

TEST(Settings, RoundTripThroughToml) {
  Settings settings;
  ASSERT_TRUE(apply_setting("ports.s3", "9100", settings).ok());
  ASSERT_TRUE(apply_setting("auth.secret_key", "with \"quotes\" and \\", settings).ok());
  ASSERT_TRUE(apply_setting("limits.idle_timeout_ms", "1500", settings).ok());
  ASSERT_TRUE(apply_setting("node.data", "/a b/\xc3\xa4", settings).ok());
  ASSERT_TRUE(apply_setting("auth.presigned_v2", "false", settings).ok());
  Settings again;
  const std::string text = to_toml(settings);
  const Status read = apply_toml(text, "again.toml", again);
  ASSERT_TRUE(read.ok()) << read.message() << "\n" << text;
  EXPECT_EQ(to_toml(again), text);
  EXPECT_EQ(again.config.secret_key, settings.config.secret_key);
  EXPECT_EQ(again.config.limits.idle_timeout, 1500ms);
  EXPECT_EQ(again.data_dir, "/a b/\xc3\xa4");
  EXPECT_FALSE(again.config.presigned_v2);
  EXPECT_EQ(apply_setting("auth.presigned_v2", "no", again).message(),
            "auth.presigned_v2: \"no\" is neither true nor false");
  EXPECT_EQ(to_toml(Settings()), "");
}

std::vector<node::Member> members(const std::vector<std::string>& hosts) {
  std::vector<node::Member> out;
  for (const std::string& host : hosts)
    out.push_back({NodeId(out.size() + 1), {host, 9002}, {}, {}});
  return out;
}

TEST(OwnId, MatchesTheHostName) {
  const auto pods = members({"drumlin-0.drumlin", "drumlin-1.drumlin", "drumlin-2.drumlin"});
  EXPECT_EQ(*id_by_host_name(pods, "drumlin-1"), NodeId(2));
  EXPECT_EQ(*id_by_host_name(pods, "Drumlin-2.drumlin.default.svc.cluster.local."), NodeId(3));
  EXPECT_EQ(*id_by_host_name(members({"A.example.", "b.example"}), "a"), NodeId(1));
}

TEST(OwnId, AWholeNameBeatsAFirstLabel) {
  const auto sites = members({"store.north.example", "store.south.example"});
  EXPECT_EQ(*id_by_host_name(sites, "store.south.example"), NodeId(2));
  const auto unclear = id_by_host_name(sites, "store");
  ASSERT_FALSE(unclear.ok());
  EXPECT_NE(unclear.status().message().find("more than one node"), std::string::npos);
}

TEST(OwnId, NoMatchNamesAllNodes) {
  const auto none = id_by_host_name(members({"drumlin-0.drumlin", "10.0.0.2"}), "10");
  ASSERT_FALSE(none.ok());
  EXPECT_EQ(none.status().code(), Code::kInvalidArgument);
  for (const char* part : {"\"10\"", "no node", "drumlin-0.drumlin, 10.0.0.2", "node.id"}) {
    EXPECT_NE(none.status().message().find(part), std::string::npos) << part;
  }
}

// The scripts themselves are run by tests/clients/operation/command_line_test.py.
TEST(Completion, HelpTextsCannotEndTheirQuotes) {
  const cli::Command root{"drumlin", "", {}, {{"run", "it's a \\ test", {}, {}}}};
  EXPECT_NE(cli::completion(root, {"a.b"}, "zsh").find(R"('run:it'\''s a \ test')"),
            std::string::npos);
  EXPECT_NE(cli::completion(root, {"a.b"}, "fish").find(R"('it\'s a \\ test')"), std::string::npos);
}

}  // namespace
}  // namespace drumlin::server

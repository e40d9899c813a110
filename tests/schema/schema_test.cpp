#include "schema/schema.h"

#include <gtest/gtest.h>

#include <boost/json.hpp>

namespace drumlin::schema {
namespace {

TEST(Schema, LeavesOutOptionalMembersAndWritesNullForOthers) {
  EXPECT_EQ(text_of(Drive{.path = "/d", .files = 0}),
            R"({"path":"/d","id":"","system":false,"state":"","problem":"","files":0})"
            "\n");
  EXPECT_EQ(text_of(Segment{"s", 1}), R"({"file":"s","bytes":1,"live_bytes":null,"emptied":false})"
                                      "\n");
  AccessKey key;
  EXPECT_FALSE(to_json(key).as_object().contains("last_used"));
  key.last_used.emplace();
  EXPECT_TRUE(to_json(key).at("last_used").is_null());
}

TEST(Schema, WritesKeywordsTimesAndTextsThatAreNotUtf8) {
  EXPECT_EQ(text_of(LostChange{.time = WallTime(1500ms), .namespace_ = "n", .key = "a\xff"}),
            R"({"time":"1970-01-01T00:00:01.500Z","change":"","namespace":"n","key":"a%FF"})"
            "\n");
}

TEST(Schema, ReadsWhatItWrites) {
  NodeStatus status{.node = 2, .incarnation = UINT64_MAX};
  status.conditions = {{.id = "x", .nodes = {NodeId(1), NodeId(3)}}};
  status.site = {.as_of = WallTime(7s), .lag_s = 0.25};
  status.wal.sync_seconds = {{0.5, 1}, {"more", 2}};
  EXPECT_EQ(parse<NodeStatus>(text_of(status)).value(), status);
  const Copies copies{3, 1, {{"2", 1}, {"3", 255}}};
  EXPECT_EQ(parse<Copies>(text_of(copies)).value(), copies);
}

TEST(Schema, ReadsAnswersOfEarlierAndLaterReleases) {
  EXPECT_EQ(parse<AcceptedLoss>(R"({"accepted":true})").value(), AcceptedLoss{true});
  EXPECT_EQ(parse<AcceptedLoss>(R"({"accepted":true,"new":[1]})").value(), AcceptedLoss{true});
}

TEST(Schema, NamesTheMemberThatIsMissingOrWrong) {
  const auto why = [](std::string_view text) { return parse<TenantList>(text).status().message(); };
  EXPECT_EQ(why("<html>"), "not an object");
  EXPECT_EQ(why("{}"), "tenants: missing");
  EXPECT_EQ(why(R"({"tenants":{}})"), "tenants: not a list");
  EXPECT_EQ(why(R"({"tenants":[{"name":1}]})"), "tenants: name: a value of another type");
  EXPECT_EQ(why(R"({"tenants":[{"name":"a","created":"today"}]})"),
            "tenants: created: a value of another type");
  EXPECT_FALSE(parse<MoveBacklog>(R"({"moves_left":-1,"bytes_left":0,"seconds_left":0})").ok());
}

TEST(Schema, DescribesMembersByTheirRows) {
  const boost::json::object all = openapi_schemas();
  EXPECT_EQ(all.at("AcceptedLoss").at("required"), boost::json::parse(R"(["accepted"])"));
  EXPECT_EQ(all.at("Segment").at("properties").at("live_bytes").at("type"),
            boost::json::parse(R"(["integer","null"])"));
  EXPECT_EQ(all.at("Drive").at("properties").at("files"),
            boost::json::parse(R"({"type":"integer","format":"int64"})"));
  EXPECT_EQ(all.at("TenantList").at("properties").at("tenants").at("items").at("$ref"),
            "#/components/schemas/Tenant");
}

}  // namespace
}  // namespace drumlin::schema

// The key-value API over HTTP, in front of a real router and real shards.
#include <set>

#include "tests/api/kv_fixture.h"

namespace drumlin::api {
namespace {

TEST_F(KvTest, NamespacesAreSeparateFromBuckets) {
  run([&] {
    EXPECT_EQ(status("PUT", "/v1/kv/n"), 200) << "it is hers already";
    EXPECT_EQ(status("PUT", "/v1/kv/n", {}, kBob), 403);
    EXPECT_EQ(status("PUT", "/v1/kv/small?partitions=1"), 201);
    EXPECT_EQ(status("PUT", "/v1/kv/small?partitions=1"), 200);
    EXPECT_EQ(error_of(ask("PUT", "/v1/kv/small?partitions=4")), "AlreadyExists");
    EXPECT_EQ(c.record("~small")->partitions, 1u);
    EXPECT_EQ(error_of(ask("PUT", "/v1/kv/large?partitions=256")), "InvalidArgument");
    ASSERT_TRUE(store->create_bucket("bucket", c.in(5s)).ok());
    ASSERT_TRUE(store->create_bucket("n", c.in(5s)).ok()) << "another name";

    put("key", "value");
    const json::object n = object("/v1/kv/n");
    EXPECT_EQ(n.at("name").as_string(), "n");
    EXPECT_EQ(n.at("owner").as_string(), "ALICE");
    EXPECT_EQ(n.at("keys").to_number<int>(), 1);
    EXPECT_EQ(n.at("bytes").to_number<int>(), 5);

    const auto names = [&](const std::string& target, const char* what,
                           const auth::Credentials& as) {
      std::string out;
      const json::object page = object(target, as);
      for (const json::value& each : page.at(what).as_array())
        out += std::string(each.at("name").as_string()) + " ";
      return out + (page.at("truncated").as_bool() ? "..." : "");
    };
    EXPECT_EQ(names("/v1/kv", "namespaces", kAlice), "n small ");
    EXPECT_EQ(names("/v1/kv?limit=1", "namespaces", kAlice), "n ...");
    EXPECT_EQ(names("/v1/kv?after=n", "namespaces", kAlice), "small ");
    EXPECT_EQ(names("/v1/kv?prefix=sm", "namespaces", kKvRoot), "small ");
    EXPECT_EQ(names("/v1/kv", "namespaces", kBob), "");
    EXPECT_EQ(names("/v1/buckets", "buckets", kKvRoot), "bucket n ");
    EXPECT_EQ(names("/v1/buckets?limit=2", "buckets", kKvRoot), "bucket n ") << "and no more";
    EXPECT_EQ(names("/v1/buckets?prefix=~", "buckets", kKvRoot), "");

    EXPECT_EQ(error_of(ask("DELETE", "/v1/kv/n")), "NotEmpty");
    EXPECT_EQ(status("DELETE", "/v1/kv/small", {}, kBob), 403);
    EXPECT_EQ(status("DELETE", "/v1/kv/small?after=a"), 400);
    EXPECT_EQ(status("DELETE", "/v1/kv/small"), 204);
    EXPECT_EQ(status("DELETE", "/v1/kv/small"), 404);
    EXPECT_EQ(status("GET", "/v1/kv/small"), 404);
  });
}

TEST_F(KvTest, RefusesInvalidRequests) {
  run([&] {
    for (const char* name : {"UPPER", "-a", "a%20b", "~a", "a%2Fb"})
      EXPECT_EQ(status("PUT", std::string("/v1/kv/") + name), 400) << name;
    EXPECT_EQ(status("PUT", "/v1/kv/" + std::string(63, 'a')), 400);
    EXPECT_EQ(status("PUT", "/v1/kv/" + std::string(62, 'a')), 201);
    for (const char* query : {"partitions=3", "partitions=", "partition=1", "partitions=1x"})
      EXPECT_EQ(status("PUT", std::string("/v1/kv/a?") + query), 400) << query;
    for (const char* query : {"limit=0", "limit=1001", "prefix=%zz", "order=up", "format=xml",
                              "values=maybe", "count=true&limit=5"})
      EXPECT_EQ(status("GET", std::string("/v1/kv/n?") + query), 400) << query;
    for (const char* key : {"", "a%00b", "%ff", "%", "a%2"})
      EXPECT_EQ(status("PUT", std::string("/v1/kv/n/") + key), 400) << key;
    EXPECT_EQ(status("PUT", "/v1/kv/n/" + std::string(1025, 'a')), 400);
    EXPECT_EQ(status("PUT", "/v1/kv/n/" + std::string(1024, 'a')), 204);
    EXPECT_EQ(status("POST", "/v1/kv/n/a"), 405);
    EXPECT_EQ(status("POST", "/v1/kv"), 405);
    EXPECT_EQ(error_of(ask("PUT", "/v1/kv/none/a", "x")), "NoSuchNamespace");
  });
}

TEST_F(KvTest, RequiresAValidKey) {
  run([&] {
    put("k", "v");
    EXPECT_EQ(status("GET", "/v1/kv/n/k", {}, kKvRoot), 200);
    for (const char* method : {"GET", "PUT", "DELETE"})
      EXPECT_EQ(status(method, "/v1/kv/n/k", {}, kBob), 403) << method;
    EXPECT_EQ(status("GET", "/v1/kv/n", {}, kBob), 403);
    EXPECT_EQ(status("GET", "/v1/kv/n?prefix=", {}, kBob), 403);
    EXPECT_EQ(status("GET", "/v1/kv/n/k", {}, {"ALICE", "wrong"}), 401);
    EXPECT_EQ(status("GET", "/v1/kv/n/k", {}, {"NOBODY", ""}), 401);
    EXPECT_EQ(status("GET", "/v1/status"), 401) << "the rest is root's";
    change(shard::SetKeyState{"ALICE", shard::UserState::kDisabled});
    EXPECT_EQ(status("GET", "/v1/kv/n/k"), 401);
    change(shard::SetKeyState{"ALICE", shard::UserState::kActive});
    change(shard::SetUserState{"ALICE", shard::UserState::kDisabled});
    EXPECT_EQ(status("GET", "/v1/kv/n/k"), 401);
  });
}

TEST_F(KvTest, KeepsAValueWithItsType) {
  run([&] {
    const std::string binary("\0\xff\r\n", 4);
    const std::string first = put("k", binary);
    const auto plain = ask("GET", "/v1/kv/n/k");
    EXPECT_EQ(plain.body, binary);
    EXPECT_EQ(plain.head.headers.get("Content-Type"), "application/octet-stream");
    EXPECT_EQ(plain.head.headers.get("ETag"), first);
    EXPECT_TRUE(plain.head.headers.has("Last-Modified"));
    EXPECT_EQ(ask("PUT", "/v1/kv/n/k", "{}", {{"Content-Type", "application/json"}}).head.status,
              204);
    const auto head = ask("HEAD", "/v1/kv/n/k");
    EXPECT_EQ(head.head.status, 200);
    EXPECT_EQ(head.head.headers.get("Content-Type"), "application/json");
    EXPECT_EQ(head.head.headers.get("Content-Length"), "2");
    EXPECT_NE(head.head.headers.get("ETag"), first);
    EXPECT_EQ(status("DELETE", "/v1/kv/n/k"), 204);
    EXPECT_EQ(status("DELETE", "/v1/kv/n/k"), 204) << "what is not there";
    EXPECT_EQ(error_of(ask("GET", "/v1/kv/n/k")), "NoSuchKey");
    put("empty", "");
    EXPECT_EQ(ask("GET", "/v1/kv/n/empty").body, "");
  });
}

TEST_F(KvTest, TakesValuesUpToAMebibyte) {
  run([&] {
    const std::string max(1 << 20, 'x');
    put("large", max);
    EXPECT_EQ(ask("GET", "/v1/kv/n/large").body, max);
    const auto refused = ask("PUT", "/v1/kv/n/larger", max + "x");
    EXPECT_EQ(refused.head.status, 413);
    EXPECT_EQ(error_of(refused), "ValueTooLarge");
    EXPECT_EQ(status("GET", "/v1/kv/n/larger"), 404);

    const std::string more = max + max;
    ASSERT_TRUE(store->put_object("~n", "of another front", {}, Blob(more), {}, c.in(5s)).ok());
    EXPECT_EQ(ask("GET", "/v1/kv/n/of%20another%20front").body, more);
  });
}

TEST_F(KvTest, TakesOddKeysAsTheyAre) {
  run([&] {
    const std::string odd[] = {
        "a b", "100%",   "%41", "a/b/c",  "/", "//a//", "a/",
        "+",   ".",      "..",  "a/../b", "?", "#&=",   "\xC3\xA4\xE6\xBC\xA2",
        "\"",  "\x01\n", "~"};
    for (const std::string& key : odd)
      put(key, "of " + key);
    std::set<std::string> listed;
    const json::object page = object("/v1/kv/n?prefix=");
    for (const json::value& each : page.at("keys").as_array())
      listed.insert(std::string(each.at("key").as_string()));
    EXPECT_EQ(listed, std::set<std::string>(std::begin(odd), std::end(odd)));
    for (const std::string& key : odd)
      EXPECT_EQ(ask("GET", "/v1/kv/n/" + percent_encode(key, true)).body, "of " + key);
    EXPECT_EQ(ask("GET", "/v1/kv/n/+").body, "of +") << "a plus is no space in a path";
  });
}

TEST_F(KvTest, ReadsUnderConditions) {
  run([&] {
    const std::string is = put("k", "v");
    const auto get = [&](Headers headers) { return status("GET", "/v1/kv/n/k", headers); };
    EXPECT_EQ(get({{"If-None-Match", is}}), 304);
    EXPECT_EQ(get({{"If-None-Match", "W/" + is}}), 304);
    EXPECT_EQ(get({{"If-None-Match", "\"0\", " + is}}), 304);
    EXPECT_EQ(get({{"If-None-Match", "*"}}), 304);
    EXPECT_EQ(get({{"If-None-Match", "\"0\""}}), 200);
    EXPECT_EQ(get({{"If-Match", is}}), 200);
    EXPECT_EQ(get({{"If-Match", "\"0\""}}), 412);
    EXPECT_EQ(get({{"If-Match", "W/" + is}}), 412) << "compares strongly";
    EXPECT_EQ(status("GET", "/v1/kv/n/none", {{"If-Match", "*"}}), 404);
  });
}

TEST_F(KvTest, WritesUnderConditions) {
  run([&] {
    const auto put_if = [&](const std::string& key, Headers headers) {
      return status("PUT", "/v1/kv/n/" + key, headers);
    };
    for (const char* method : {"PUT", "DELETE"}) {
      for (const char* unmet : {"*", "\"5\"", "W/\"5\"", "\"other\""})
        EXPECT_EQ(status(method, "/v1/kv/n/none", {{"If-Match", unmet}}), 412) << method << unmet;
    }
    for (const char* method : {"PUT", "DELETE"})
      EXPECT_EQ(status(method, "/v1/kv/n/a?version=1", {}), 400) << "it would be ignored";
    EXPECT_EQ(put_if("a", {{"If-None-Match", "*"}}), 204);
    EXPECT_EQ(put_if("a", {{"If-None-Match", "*"}}), 412);
    std::string is = put("a", "v");
    EXPECT_EQ(put_if("a", {{"If-Match", "W/" + is}}), 412);
    EXPECT_EQ(put_if("a", {{"If-Match", "\"0\", " + is}}), 204);
    EXPECT_EQ(put_if("a", {{"If-Match", is}}), 412) << "it has been replaced";
    EXPECT_EQ(put_if("a", {{"If-Match", "*"}}), 204);

    is = put("a", "v");
    EXPECT_EQ(put_if("a", {{"If-None-Match", is}}), 412);
    EXPECT_EQ(put_if("a", {{"If-None-Match", "W/" + is}}), 412);
    EXPECT_EQ(put_if("a", {{"If-Match", "*"}, {"If-None-Match", "\"0\""}}), 204);
    EXPECT_EQ(put_if("b", {{"If-None-Match", "\"0\""}}), 204) << "there is none at all";
    EXPECT_EQ(put_if("a", {{"If-Match", "*"}, {"If-None-Match", "*"}}), 412);
    EXPECT_EQ(put_if("a", {{"If-Unmodified-Since", "Sun, 06 Nov 1994 08:49:37 GMT"}}), 204);
    EXPECT_EQ(put_if("a", {{"If-Unmodified-Since", "Wed, 31 Dec 1969 23:59:59 GMT"}}), 412);

    is = put("a", "v");
    EXPECT_EQ(status("DELETE", "/v1/kv/n/a", {{"If-Match", "\"0\""}}), 412);
    EXPECT_EQ(status("DELETE", "/v1/kv/n/a", {{"If-Match", is}}), 204);
    EXPECT_EQ(status("GET", "/v1/kv/n/a"), 404);
  });
}

// Another writer comes between the read of the key and the write.
TEST_F(KvTest, ReadsAgainAfterAConcurrentWrite) {
  run([&] {
    put("k", "first");
    int writes = 0;
    c.before_apply = [&](uint32_t /*shard*/, const shard::Command& command) {
      if (shard::put_if_of(command.payload) == nullptr || ++writes > 1) return;
      c.before_apply = nullptr;
      put("k", "second");
    };
    EXPECT_EQ(status("PUT", "/v1/kv/n/k", {{"If-None-Match", "\"0\""}}), 204);
    EXPECT_EQ(ask("GET", "/v1/kv/n/k").body, "x");
  });
}

TEST_F(KvTest, ARetryGetsTheFirstAnswer) {
  run([&] {
    const Headers named = {{"x-drumlin-request-id", "id 1"}};
    const auto first = ask("PUT", "/v1/kv/n/k", "v", named);
    ASSERT_EQ(first.head.status, 204);
    const std::string later = put("k", "of another");
    const auto again = ask("PUT", "/v1/kv/n/k", "v", named);
    EXPECT_EQ(again.head.headers.get("ETag"), first.head.headers.get("ETag"));
    EXPECT_EQ(ask("GET", "/v1/kv/n/k").body, "of another") << "it was not written twice";
    EXPECT_EQ(ask("PUT", "/v1/kv/n/k", "w", named).head.status, 409) << "another request";
    EXPECT_EQ(
        status("PUT", "/v1/kv/n/k", {{"x-drumlin-request-id", "id 2"}, {"If-None-Match", "\"0\""}}),
        400);
  });
}

TEST_F(KvTest, DistinguishesFailureFromUnknownOutcome) {
  run([&] {
    put("k", "v");
    c.lost_replies = 1000;
    const auto unknown = ask("PUT", "/v1/kv/n/k", "w");
    EXPECT_EQ(unknown.head.status, 500);
    EXPECT_EQ(unknown.head.headers.get("x-drumlin-outcome"), "unknown");
    c.lost_replies = 0;
    c.refuse_proposals = Status(Code::kUnavailable, "no leader");
    const auto not_done = ask("PUT", "/v1/kv/n/k", "w");
    EXPECT_EQ(not_done.head.status, 503);
    EXPECT_FALSE(not_done.head.headers.has("x-drumlin-outcome"));
  });
}

TEST_F(KvTest, ListsARange) {
  run([&] {
    for (const char* key : {"a", "b/1", "b/2", "b/3", "c"})
      put(key, std::string("of ") + key);
    put("d", "\xff");
    EXPECT_EQ(keys("prefix="), "a b/1 b/2 b/3 c d ");
    EXPECT_EQ(keys("prefix=b/"), "b/1 b/2 b/3 ");
    EXPECT_EQ(keys("limit=2"), "a b/1 ...");
    EXPECT_EQ(keys("limit=2&after=b/1"), "b/2 b/3 ...");
    EXPECT_EQ(keys("after=b/1&before=c"), "b/2 b/3 ");
    EXPECT_EQ(keys("limit=2&after=b/1&before=c"), "b/2 b/3 ") << "no more of the range";
    EXPECT_EQ(keys("before=a"), "");
    EXPECT_EQ(object("/v1/kv/n?limit=2").at("next").as_string(), "b/1");
    EXPECT_EQ(object("/v1/kv/n?count=true").at("count").to_number<int>(), 6);
    EXPECT_EQ(object("/v1/kv/n?count=true&prefix=b/").at("count").to_number<int>(), 3);

    const json::object page = object("/v1/kv/n?after=b/3&values=true");
    const json::array& found = page.at("keys").as_array();
    ASSERT_EQ(found.size(), 2u);
    EXPECT_EQ(found[0].at("value").as_string(), "of c");
    EXPECT_EQ(found[0].at("size").to_number<int>(), 4);
    EXPECT_EQ(found[1].at("value_base64").as_string(), "/w==");
    EXPECT_FALSE(found[1].as_object().contains("value"));
  });
}

TEST_F(KvTest, StreamsALongRangeAsLines) {
  run([&] {
    const std::string large(600 << 10, 'x');
    for (const char* key : {"a", "b", "c", "d", "e"})
      put(key, large);
    EXPECT_EQ(keys("values=true"), "a b ...") << "a page has few large values";
    const auto lines = [&](const std::string& query) {
      const auto answer = ask("GET", "/v1/kv/n?format=jsonl&" + query);
      EXPECT_EQ(answer.head.headers.get("Content-Type"), "application/jsonl");
      std::string out;
      for (std::string_view rest = answer.body; !rest.empty();) {
        const auto [line, behind] = cut(rest, '\n');
        const json::object item = json::parse(std::string(line)).as_object();
        out +=
            item.contains("key") ? std::string(item.at("key").as_string()) : json::serialize(item);
        rest = behind;
      }
      return out;
    };
    EXPECT_EQ(lines("values=true"), "abcde{\"complete\":true}");
    EXPECT_EQ(lines("values=true&limit=3"), "abc{\"complete\":false,\"next\":\"c\"}");
    EXPECT_EQ(lines("after=e"), "{\"complete\":true}");
  });
}

// The status is already sent, so only the last line can report the error.
TEST_F(KvTest, ALongRangeReportsWhereItFailed) {
  run([&] {
    for (const char* key : {"a", "b", "c"})
      put(key, std::string(600 << 10, 'x'));
    auto stream = c.world.network().connect(kKvListener, c.in(5s));
    ASSERT_TRUE(stream.ok());
    ASSERT_TRUE((*stream)
                    ->write_all("GET /v1/kv/n?format=jsonl&values=true HTTP/1.1\r\nHost: x\r\n"
                                "Connection: close\r\nAuthorization: " +
                                auth::make_basic(kAlice) + "\r\n\r\n")
                    .ok());
    std::string answer(1, ' ');
    ASSERT_TRUE((*stream)->read_exact(answer).ok());
    // The node is at the first page: it blocks until the client reads.
    for (uint32_t shard = 0; shard < router::test::kShards; ++shard)
      c.refuse_queries[shard] = Status(Code::kUnavailable, "no leader");
    std::string piece(16 << 10, ' ');
    for (size_t n = 1; n > 0;) {
      n = (*stream)->read_some(piece).value();
      answer.append(piece, 0, n);
    }
    c.refuse_queries.clear();
    EXPECT_NE(answer.find("200 OK"), std::string::npos);
    EXPECT_NE(answer.find("\n{\"complete\":false,\"next\":\"b\",\"error\":\"Unavailable\""),
              std::string::npos)
        << answer.substr(answer.size() - 300);
  });
}

TEST_F(KvTest, AConditionIsReportedAsItWasFoundOrNotAtAll) {
  run([&] {
    json::array conditions;
    for (const std::string key : {"a", "b", "c", "d", "e", "f", "g", "h"}) {
      put(key, "1");
      conditions.push_back(json::object{{"key", key}, {"version", 1}});
    }
    // Only the first shard with keys votes in time.
    int prepares = 0;
    c.before_apply = [&](uint32_t /*shard*/, const shard::Command& command) {
      const auto* const prepare = get_if<shard::Prepare>(&command.payload);
      if (prepare != nullptr && (prepare->operations.empty() || prepares++ > 0))
        c.world.sleep_for(50ms).ignore();
    };
    const std::string request = json::serialize(
        json::object{{"name", "t"}, {"namespace", "n"}, {"conditions", conditions}});
    const auto refused = ask("POST", "/v1/transactions", request);
    ASSERT_EQ(refused.head.status, 412) << refused.body;
    const json::array results = json::parse(refused.body).at("conditions").as_array();
    for (const json::value& each : results)
      EXPECT_TRUE(each.as_object().empty() || each.as_object().contains("error")) << refused.body;
    EXPECT_TRUE(object("/v1/transactions/t").at("results").as_array() == results);
    ASSERT_TRUE(c.world.sleep_for(1s).ok());
    c.before_apply = nullptr;

    ASSERT_EQ(status("DELETE", "/v1/kv/n/a"), 204);
    for (const auto& [target, list] :
         {std::pair("/v1/transactions", "conditions"), std::pair("/v1/batch", "operations")}) {
      const auto held = ask(
          "POST", target,
          R"({"namespace": "n", ")" + std::string(list) + R"(": [{"key": "a", "absent": true}]})");
      EXPECT_TRUE(held.body.contains(R"([{"version":0,"absent":true}])")) << held.body;
    }
  });
}

}  // namespace
}  // namespace drumlin::api

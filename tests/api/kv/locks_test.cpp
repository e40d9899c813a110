// What locks and caches build on: fencing tokens, reads that wait, and changes with values.
#include <string>
#include <vector>

#include "base/text/text.h"
#include "tests/api/kv_fixture.h"

namespace drumlin::api {
namespace {

struct KeyPrimitives : KvTest {
  KeyPrimitives() { level = shard::kKeyPrimitives; }

  std::string created(const std::string& key) {
    return std::string(ask("HEAD", "/v1/kv/n/" + key).head.headers.get("X-Drumlin-Created"));
  }
  // The status of a GET of "k" that may wait for 30 s, while `meanwhile` runs after 3 s. `took`
  // is set to its whole seconds.
  int waiting_get(Headers headers, const std::function<void()>& meanwhile) {
    const Instant began = c.world.clock().now();
    c.world.spawn("meanwhile", [this, meanwhile] {
      ASSERT_TRUE(c.world.sleep_for(3s).ok());
      meanwhile();
    });
    const int got = ask("GET", "/v1/kv/n/k?wait=30s", {}, headers).head.status;
    took = to_ms(c.world.clock().now() - began) / 1000;
    EXPECT_TRUE(c.world.sleep_for(4s).ok());
    return got;
  }
  // The changes after `cursor`, which is advanced.
  std::vector<json::object> page(const std::string& query = "&values=true") {
    const auto answer =
        ask("GET", "/v1/changes?namespace=n" + query + (cursor.empty() ? "" : "&after=" + cursor));
    EXPECT_EQ(answer.head.status, 200) << answer.body;
    std::vector<json::object> out;
    for (const std::string_view line : split(trim(answer.body, "\n"), '\n'))
      out.push_back(json::parse(line).as_object());
    cursor = out.back().at("next").as_string();
    out.pop_back();
    return out;
  }
  // The values of the next changes of one key, and "superseded" or "none" for those without.
  std::vector<std::string> values() {
    std::vector<std::string> out;
    for (const json::object& each : page()) {
      const char* const without = each.contains("superseded") ? "superseded" : "none";
      out.emplace_back(each.contains("value") ? each.at("value").as_string().c_str() : without);
    }
    return out;
  }

  int64_t took = 0;
  std::string cursor;
};

TEST_F(KeyPrimitives, AFormerHolderCannotTouchTheLock) {
  run([&] {
    const auto first = ask("PUT", "/v1/kv/n/l", "me", {{"If-None-Match", "*"}});
    const std::string token(first.head.headers.get("X-Drumlin-Created"));
    const Headers own{{"X-Drumlin-If-Created", token}};
    EXPECT_EQ(ask("PATCH", "/v1/kv/n/l?ttl=1h", {}, own).head.status, 204);
    EXPECT_EQ(status("PUT", "/v1/kv/n/l", own), 204);
    EXPECT_EQ(created("l"), token);
    EXPECT_EQ(status("DELETE", "/v1/kv/n/l", own), 204);
    for (const bool successor : {false, true}) {
      if (successor) put("l", "another");
      EXPECT_EQ(ask("PATCH", "/v1/kv/n/l?ttl=1h", {}, own).head.status, 412);
      EXPECT_EQ(status("PUT", "/v1/kv/n/l", own), 412);
      EXPECT_EQ(status("DELETE", "/v1/kv/n/l", own), 412);
      // A condition that the shard cannot evaluate.
      EXPECT_EQ(status("PUT", "/v1/kv/n/l",
                       {{"X-Drumlin-If-Created", token}, {"If-None-Match", "\"1\""}}),
                412);
    }
    EXPECT_GT(parse_unsigned(created("l")), parse_unsigned(token));
    EXPECT_EQ(ask("GET", "/v1/kv/n/l").body, "another");
  });
}

TEST_F(KeyPrimitives, AnInvalidTokenOrDurationIsRefused) {
  run([&] {
    for (const char* token : {"", "0", "\"5\"", "5, 6"})
      EXPECT_EQ(status("DELETE", "/v1/kv/n/l", {{"X-Drumlin-If-Created", token}}), 400) << token;
    EXPECT_EQ(status("GET", "/v1/kv/n/l", {{"X-Drumlin-If-Created", "5"}}), 400);
    for (const std::string ttl : {"0s", "1w", "36501d", "1.5"})
      EXPECT_EQ(status("PUT", "/v1/kv/n/l?ttl=" + ttl), 400) << ttl;
    for (const std::string wait : {"", "61", "1m1ms", "true"})
      EXPECT_EQ(status("GET", "/v1/kv/n/l?wait=" + wait), 400) << wait;
    EXPECT_EQ(status("GET", "/v1/changes?bucket=b&values=true"), 400);
  });
}

TEST_F(KeyPrimitives, ARequestIdCoversTheToken) {
  run([&] {
    put("l", "me");
    const std::string token = created("l");
    const auto release = [&](const std::string& with) {
      return status("DELETE", "/v1/kv/n/l",
                    {{"X-Drumlin-If-Created", with}, {"x-drumlin-request-id", "release"}});
    };
    EXPECT_EQ(release(token), 204);
    EXPECT_EQ(release(token), 204);
    EXPECT_EQ(release("1"), 409);
  });
}

TEST_F(KeyPrimitives, AGetWaitsUntilItsAnswerIsNews) {
  run([&] {
    EXPECT_EQ(waiting_get({}, [&] { put("k2", "another key"); }), 404);
    EXPECT_EQ(took, 30);
    std::string etag;
    EXPECT_EQ(waiting_get({}, [&] { etag = put("k", "1"); }), 200);
    EXPECT_LE(took, 4);
    EXPECT_EQ(waiting_get({{"If-None-Match", etag}}, [&] { put("k", "2"); }), 200);
    EXPECT_LE(took, 4);
    EXPECT_EQ(waiting_get({{"If-None-Match", etag}}, [] {}), 200);
    EXPECT_EQ(took, 0);
    EXPECT_EQ(waiting_get({{"If-None-Match", "*"}}, [&] { put("k", "3"); }), 304);
    EXPECT_EQ(took, 30);
    EXPECT_EQ(waiting_get({{"If-None-Match", "*"}}, [&] { ask("DELETE", "/v1/kv/n/k"); }), 404);
    EXPECT_LE(took, 4);
    EXPECT_EQ(waiting_get({{"If-None-Match", etag}}, [] {}), 404);
    EXPECT_EQ(took, 0);
    ask("DELETE", "/v1/kv/n/k2");
    EXPECT_EQ(waiting_get({}, [&] { EXPECT_EQ(status("DELETE", "/v1/kv/n"), 204); }), 404);
    EXPECT_LE(took, 4);
  });
}

TEST_F(KeyPrimitives, AWaitingGetNeedsAccessAtItsStartAndItsEnd) {
  run([&] {
    EXPECT_EQ(status("GET", "/v1/kv/n/k?wait=30", {}, kBob), 403);
    EXPECT_EQ(c.record("~n")->setting(shard::kFeedItem), "");
    const auto revoke_and_write = [&] {
      change(shard::DeleteKey{kAlice.access_key});
      EXPECT_EQ(status("PUT", "/v1/kv/n/k", {}, kKvRoot), 204);
    };
    EXPECT_EQ(waiting_get({}, revoke_and_write), 401);
  });
}

TEST_F(KeyPrimitives, ChangesHaveTheValueOfTheirVersion) {
  run([&] {
    page();
    const std::string small(2048, 's');
    const std::string large(2049, 'l');
    for (const std::string& value : {small, std::string(), large, std::string(2049, 'm')})
      put("k", value);
    ask("DELETE", "/v1/kv/n/k");
    put("k", large);
    EXPECT_EQ(values(),
              (std::vector<std::string>{small, "", "superseded", "superseded", "none", large}));
    ask("PATCH", "/v1/kv/n/k?ttl=1h");
    ASSERT_TRUE(c.world.sleep_for(2s).ok());
    EXPECT_EQ(values(), std::vector<std::string>{large});
  });
}

TEST_F(KeyPrimitives, AValueThatItsOwnBatchOverwritesIsSuperseded) {
  run([&] {
    page();
    json::array writes;
    for (const char letter : {'a', 'b'})
      writes.push_back(json::object{{"key", "k"}, {"value", std::string(3000, letter)}});
    ask("POST", "/v1/batch",
        json::serialize(json::object{{"namespace", "n"}, {"operations", writes}}));
    EXPECT_EQ(values(), (std::vector<std::string>{"superseded", std::string(3000, 'b')}));
  });
}

TEST_F(KeyPrimitives, ChangesShowWhenTheKeyWasCreatedAndValuesOnlyOnRequest) {
  run([&] {
    page();
    const std::string start = cursor;
    put("k", "\xff");
    put("k", "2");
    ask("DELETE", "/v1/kv/n/k");
    const std::vector<json::object> changes = page("");
    ASSERT_EQ(changes.size(), 3U);
    for (const json::object& each : changes) {
      EXPECT_EQ(each.at("created"), changes[0].at("version"));
      EXPECT_FALSE(each.contains("value") || each.contains("value_base64"));
    }
    cursor = start;
    EXPECT_EQ(page().at(0).at("value_base64"), "/w==");
  });
}

TEST_F(KeyPrimitives, LargeValuesEndAPageEarly) {
  run([&] {
    page();
    const std::string start = cursor;
    for (int i = 0; i < 6; ++i)
      put(std::to_string(i), std::string(1 << 20, 'x'));
    const json::object as_one =
        object("/v1/changes?namespace=n&values=true&format=json&after=" + start);
    EXPECT_EQ(as_one.at("changes").as_array().size(), 4U);
    ASSERT_TRUE(c.world.sleep_for(2s).ok());
    EXPECT_EQ(values().size(), 4U);
    EXPECT_TRUE(values() == std::vector<std::string>(2, std::string(1 << 20, 'x')));
  });
}

}  // namespace
}  // namespace drumlin::api

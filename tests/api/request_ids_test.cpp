// A write under an id or a name is done once, and another request under it is refused.
#include "tests/api/kv_fixture.h"

namespace drumlin::api {
namespace {

struct Retries : KvTest {
  // Status, ETag and body.
  std::string send(std::string_view id, const std::string& method, const std::string& target,
                   std::string_view body = {}, std::string_view if_match = {}) {
    // Random bytes are constant here, so only the time tells attempts apart.
    EXPECT_TRUE(c.world.sleep_for(1ms).ok());
    const http::Header named{"x-drumlin-request-id", id};
    const auto answer = if_match.empty()
                            ? ask(method, target, body, {named}, kKvRoot)
                            : ask(method, target, body, {named, {"If-Match", if_match}}, kKvRoot);
    return std::to_string(answer.head.status) + std::string(answer.head.headers.get("ETag")) +
           answer.body;
  }
  std::string value(const std::string& key) { return ask("GET", "/v1/kv/n/" + key).body; }
};

TEST_F(Retries, BatchesAndTransactionsGetTheFirstAnswer) {
  run([&] {
    const std::pair<std::string, std::string_view> requests[] = {
        {"/v1/batch", R"({"namespace": "n", "operations": [{"key": "a"},
             {"key": "a", "value": "1"}, {"key": "b", "value": "1"}]})"},
        {"/v1/transactions", R"({"namespace": "n", "reads": [{"key": "a"}],
             "writes": [{"key": "a", "value": "1"}, {"key": "b", "value": "1"}]})"}};
    for (const auto& [target, body] : requests) {
      put("a", "before");
      const std::string first = send(target, "POST", target, body);
      EXPECT_TRUE(first.starts_with("200") && first.find("before") != std::string::npos) << first;
      put("a", std::string(100 << 10, 'x'));
      put("b", "later");
      EXPECT_EQ(send(target, "POST", target + "?_=1", body), first);
      EXPECT_EQ(value("b"), "later");
      EXPECT_TRUE(send("new" + target, "POST", target, body).starts_with("413"))
          << "reads too much";
      EXPECT_EQ(value("b"), "later");
    }
  });
}

TEST_F(Retries, ATransactionReadsAgainUnderItsId) {
  run([&] {
    put("a", "first");
    bool changed = false;
    c.before_apply = [&](uint32_t /*shard*/, const shard::Command& command) {
      const auto* const prepare = get_if<shard::Prepare>(&command.payload);
      if (prepare == nullptr || prepare->operations.empty()) return;
      if (prepare->operations.back().key == "a" && !std::exchange(changed, true))
        put("a", "second");
    };
    const std::string answer = send("id", "POST", "/v1/transactions", R"({"namespace": "n",
        "reads": [{"key": "a"}], "writes": [{"key": "b", "value": "1"}]})");
    EXPECT_TRUE(answer.starts_with("200") && answer.find("second") != std::string::npos) << answer;
    c.before_apply = nullptr;
  });
}

TEST_F(Retries, APatchGetsTheFirstAnswer) {
  run([&] {
    const std::string etag = put("k", "v");
    const std::string first = send("renew", "PATCH", "/v1/kv/n/k?ttl=none", "", etag);
    EXPECT_TRUE(first.starts_with("204")) << first;
    EXPECT_EQ(send("renew", "PATCH", "/v1/kv/n/k?ttl=none", "", etag), first);
    EXPECT_TRUE(send("late", "PATCH", "/v1/kv/n/k?ttl=none", "", etag).starts_with("412"));
    ASSERT_EQ(status("DELETE", "/v1/kv/n/k"), 204);
    EXPECT_EQ(send("renew", "PATCH", "/v1/kv/n/k?ttl=none", "", etag), first);
    EXPECT_TRUE(send("absent", "PATCH", "/v1/kv/n/k?ttl=none").starts_with("404"));
    put("k", "v");
    EXPECT_TRUE(send("absent", "PATCH", "/v1/kv/n/k?ttl=none").starts_with("404"));
  });
}

TEST_F(Retries, ChangesOfConfigurationGetTheFirstAnswer) {
  run([&] {
    const std::string created = send("1", "PUT", "/v1/kv/other");
    EXPECT_TRUE(created.starts_with("201")) << created;
    EXPECT_EQ(send("2", "DELETE", "/v1/kv/other"), "204");
    EXPECT_EQ(send("2", "DELETE", "/v1/kv/other"), "204");
    EXPECT_EQ(send("1", "PUT", "/v1/kv/other"), created);
    EXPECT_EQ(status("GET", "/v1/kv/other", {}, kKvRoot), 404) << "it was created once";

    const std::string key = send("3", "POST", "/v1/users/BOB/keys");
    EXPECT_TRUE(key.starts_with("201")) << key;
    EXPECT_EQ(send("3", "POST", "/v1/users/BOB/keys"), key);
    EXPECT_EQ(object("/v1/users/BOB", kKvRoot).at("keys").as_array().size(), 2U);
  });
}

TEST_F(Retries, AKeyIsCreatedOnceIfItsAnswerWasNotKept) {
  run([&] {
    c.before_apply = [&](uint32_t /*shard*/, const shard::Command& command) {
      if (holds_alternative<shard::CreateKey>(command.payload))
        c.refuse_proposals = Status(Code::kUnavailable, "no leader");
    };
    const std::string key = send("id", "POST", "/v1/users/BOB/keys");
    EXPECT_TRUE(key.starts_with("201")) << key;
    c.before_apply = nullptr;
    c.refuse_proposals = {};
    EXPECT_EQ(send("id", "POST", "/v1/users/BOB/keys"), key);
    EXPECT_EQ(object("/v1/users/BOB", kKvRoot).at("keys").as_array().size(), 2U);
  });
}

TEST_F(Retries, AnIdIsForOneRequest) {
  run([&] {
    ASSERT_TRUE(send("id", "PUT", "/v1/kv/n/k", "v").starts_with("204"));
    const std::string_view writes = R"({"namespace": "n", "writes": [{"key": "k", "value": "w"}]})";
    for (const std::string& other :
         {send("id", "PUT", "/v1/kv/n/other", "v"), send("id", "DELETE", "/v1/kv/n/k"),
          send("id", "PATCH", "/v1/kv/n/k?ttl=none"), send("id", "POST", "/v1/batch", "{}"),
          send("id", "POST", "/v1/transactions", writes), send("id", "DELETE", "/v1/users/BOB")}) {
      EXPECT_TRUE(other.starts_with(R"(409{"error":"AlreadyUsed")")) << other;
    }
    EXPECT_EQ(keys("prefix="), "k ");
    EXPECT_EQ(value("k"), "v");
    EXPECT_EQ(status("PUT", "/v1/kv/n/k", {{"x-drumlin-request-id", "id"}}), 204) << "another user";
    ASSERT_TRUE(send("ttl", "PUT", "/v1/kv/n/k?ttl=60000", "x").starts_with("204"));
    EXPECT_TRUE(send("ttl", "PUT", "/v1/kv/n/k", "60000\nx").starts_with("409"));
  });
}

TEST_F(Retries, ANameIsForOneTransaction) {
  run([&] {
    const auto named = [&](std::string_view rest) {
      return ask("POST", "/v1/transactions", R"({"name": "t", )" + std::string(rest) + "}");
    };
    const auto first = named(R"("namespace": "n", "writes": [{"key": "k", "value": "1"}])");
    ASSERT_EQ(first.head.status, 200);
    EXPECT_EQ(named(R"("writes":[{"value_base64":"MQ==","key":"k","namespace":"n"}])").body,
              first.body)
        << "the same in other words";
    for (const char* other :
         {R"("namespace": "n", "writes": [{"key": "k", "value": "2"}])",
          R"("namespace": "n", "writes": [{"key": "other", "value": "1"}])",
          R"("namespace": "n", "conditions": [{"key": "k", "version": 1}])", R"("writes": [])"})
      EXPECT_EQ(named(other).head.status, 409) << other;
    EXPECT_EQ(keys("prefix="), "k ");
    EXPECT_EQ(value("k"), "1");
    EXPECT_EQ(object("/v1/transactions/t").at("state").as_string(), "committed");
  });
}

TEST_F(Retries, ATransactionGetsTheFirstAnswerAfterANamespaceIsDeleted) {
  run([&] {
    for (const char* body : {R"({"namespace": "stage", "writes": [{"key": "x", "delete": true}]})",
                             R"({"namespace": "n", "writes": [{"key": "x",
              "copy_from": {"namespace": "stage", "key": "x"}}]})",
                             R"({"namespace": "n", "reads": [{"namespace": "stage", "key": "x"}],
              "writes": [{"key": "x", "value": "1"}]})"}) {
      const std::string id = std::to_string(c.proposals);
      ASSERT_EQ(ask("PUT", "/v1/kv/stage").head.status, 201);
      ASSERT_EQ(status("PUT", "/v1/kv/stage/x"), 204);
      const std::string first = send(id, "POST", "/v1/transactions", body);
      ASSERT_TRUE(first.starts_with("200")) << first;
      ASSERT_TRUE(c.world.sleep_for(100ms).ok());  // these shards' writes do not wait for locks
      ASSERT_EQ(ask("DELETE", "/v1/kv/stage/x").head.status, 204);
      ASSERT_EQ(ask("DELETE", "/v1/kv/stage").head.status, 204);
      EXPECT_EQ(send(id, "POST", "/v1/transactions", body), first);
      EXPECT_TRUE(send("new" + id, "POST", "/v1/transactions", body).starts_with("404")) << body;
    }
  });
}

TEST_F(Retries, ASlowDeletionInStepsSparesKeysThatAreWrittenAfterItsAnswer) {
  level = shard::kNewestLevel;
  run([&] {
    ASSERT_EQ(ask("PUT", "/v1/kv/p?partitions=1").head.status, 201);
    store::RunBatch fill;
    for (size_t i = 0; i <= store::kMaxRangeKeys; ++i) {
      store::Operation& op = fill.operations.emplace_back();
      op.kind = store::Operation::Kind::kPut;
      op.bucket = "~p";
      op.key = "o/" + std::to_string(i);
    }
    ASSERT_TRUE(store->ask(std::move(fill), c.in(5s)).ok());
    const auto delete_all = [&] { return send("id", "DELETE", "/v1/kv/p?prefix=o/"); };
    bool held = false;
    std::string retry;
    // The first attempt has found too many keys for one step, and lists the first of them.
    c.before_query = [&](const shard::Query& query) {
      const auto* const list = get_if<shard::ListPartition>(&query);
      if (list == nullptr || list->locked || std::exchange(held, true)) return;
      retry = delete_all();
      EXPECT_TRUE(c.world.sleep_for(10ms).ok());  // these shards' writes do not wait for locks
      EXPECT_EQ(status("PUT", "/v1/kv/p/o/0"), 204);
    };
    const std::string first = delete_all();
    c.before_query = nullptr;
    EXPECT_TRUE(retry.starts_with(R"(200{"deleted":10001,"atomic":false})")) << retry;
    EXPECT_EQ(first, retry);
    EXPECT_EQ(ask("GET", "/v1/kv/p/o/0").head.status, 200);
  });
}

}  // namespace
}  // namespace drumlin::api

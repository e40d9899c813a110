// The API over HTTP, in front of a real router and real shards.
#pragma once

#include <gtest/gtest.h>

#include <boost/json.hpp>
#include <functional>
#include <initializer_list>
#include <memory>
#include <string>
#include <utility>

#include "api/handler.h"
#include "api/kv/kv.h"
#include "auth/basic.h"
#include "base/text/uri.h"
#include "http/client.h"
#include "tests/api/default_answers.h"
#include "tests/router/cluster.h"

namespace drumlin::api {

namespace json = boost::json;
using router::test::Cluster;

inline const Endpoint kKvListener{"10.0.0.1", 9001};
inline const auth::Credentials kKvRoot{"ROOT", "secret key"};
inline const auth::Credentials kAlice{"ALICE", "0123456789abcdef"};
inline const auth::Credentials kBob{"BOB", "fedcba9876543210"};
using Headers = std::initializer_list<http::Header>;

struct KvTest : ::testing::Test {
  ~KvTest() override { c.world.scheduler().kill(c.world.domain()); }

  // With a namespace "n" of Alice's.
  void run(const std::function<void()>& body) {
    c.run([&] {
      store = c.router();
      Settings settings{kKvRoot};
      settings.request_timeout = 5s;
      settings.body_bytes_per_user = 8 << 20;
      handler = std::make_unique<Handler>(c.world, c.world.observer(), *store, settings,
                                          answer_with_defaults);
      server = std::make_unique<http::Server>(
          c.world, c.world.observer(), *c.world.listen(kKvListener), http::Limits{},
          [this](http::Exchange& exchange) { handler->handle(exchange); }, Handler::error);
      server->start();
      for (const auth::Credentials& each : {kAlice, kBob}) {
        change(shard::CreateUser{each.access_key});
        change(shard::CreateKey{each.access_key, each.access_key, each.secret_key});
      }
      const shard::RaiseLevel raise{level, "a name"};
      for (uint32_t i = 0; i < router::test::kShards; ++i)
        ASSERT_TRUE(c.client()->write(i, shard::command_of(raise), c.in(5s)).ok());
      ASSERT_EQ(ask("PUT", "/v1/kv/n").head.status, 201);
      body();
      server->stop();
      store->stop();
      ASSERT_TRUE(c.world.sleep_for(5s).ok());  // reads in the background end with it
    });
  }
  void change(auto command) {
    const store::Call call{c.in(5s), {auth::Principal::root(), "admin:ManageUsers"}};
    ASSERT_TRUE(store->ask(store::ChangeUsers{std::move(command)}, call).ok());
  }

  http::Client::Response ask(std::string method, std::string target, std::string_view body = {},
                             Headers headers = {}, const auth::Credentials& as = kAlice) {
    http::RequestHead head;
    head.method = std::move(method);
    head.target = std::move(target);
    head.headers = http::Headers(headers);
    head.headers.set("Authorization", auth::make_basic(as));
    http::Client client(c.world, kKvListener);
    auto response = client.request(head, body, after(c.world.clock(), 60s), 16 << 20);
    EXPECT_TRUE(response.ok()) << response.status().to_string();
    return response.ok() ? std::move(*response) : http::Client::Response();
  }
  int status(std::string method, std::string target, Headers headers = {},
             const auth::Credentials& as = kAlice) {
    return ask(std::move(method), std::move(target), "x", headers, as).head.status;
  }
  // The ETag that the value has now; the writes count in `status`.
  std::string put(const std::string& key, std::string_view value) {
    const auto done = ask("PUT", "/v1/kv/n/" + percent_encode(key, false), value);
    EXPECT_EQ(done.head.status, 204) << key << done.body;
    return std::string(done.head.headers.get("ETag"));
  }
  json::object object(const std::string& target, const auth::Credentials& as = kAlice) {
    const auto answer = ask("GET", target, {}, {}, as);
    EXPECT_EQ(answer.head.status, 200) << target << answer.body;
    return json::parse(answer.body).as_object();
  }
  // "a b c ..." with the dots if there are more.
  std::string keys(const std::string& query) {
    const json::object page = object("/v1/kv/n?" + query);
    std::string out;
    for (const json::value& each : page.at("keys").as_array())
      out += std::string(each.at("key").as_string()) + " ";
    return out + (page.at("truncated").as_bool() ? "..." : "");
  }
  static std::string error_of(const http::Client::Response& response) {
    return std::string(json::parse(response.body).at("error").as_string());
  }

  uint32_t level = shard::kTransactions;
  Cluster c;
  std::unique_ptr<router::test::Router> store;
  std::unique_ptr<Handler> handler;
  std::unique_ptr<http::Server> server;
};

}  // namespace drumlin::api

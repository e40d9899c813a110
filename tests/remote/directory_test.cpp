// Which records of remotes are valid. Nothing here opens a connection.
#include "remote/directory.h"

#include <gtest/gtest.h>

#include <functional>

namespace drumlin::remote {
namespace {

using shard::Remote;
using enum Remote::Kind;

Remote valid_remote(Remote::Kind kind) {
  Remote out{.name = "far", .kind = kind};
  if (out.is_broker()) {
    out.urls = {std::string(name_of(kind)) + "://far.test"};
    out.topic = "events";
  } else {
    out.urls = {"https://far.test"};
    out.bucket = "there";
    out.user = "key";
    out.secret = "secret";
  }
  return out;
}

struct RemoteCase {
  Remote::Kind kind;
  std::string_view complaint;  // a part of it; empty: the remote is valid
  std::function<void(Remote&)> change;
};

void expect_verdicts(const std::vector<RemoteCase>& cases) {
  for (size_t i = 0; i < cases.size(); ++i) {
    Remote remote = valid_remote(cases[i].kind);
    cases[i].change(remote);
    const Status verdict = check_remote(remote);
    SCOPED_TRACE("case " + std::to_string(i) + ": " + verdict.to_string());
    EXPECT_EQ(verdict.code(), cases[i].complaint.empty() ? Code::kOk : Code::kInvalidArgument);
    EXPECT_NE(verdict.message().find(cases[i].complaint), std::string::npos);
  }
}

// Names are parts of keys, ARNs and lists that are separated by spaces.
TEST(CheckRemote, ANameIsShortAndHasNoSeparators) {
  expect_verdicts({
      {kBucket, "", [](Remote& r) { r.name = "A-1_b.c"; }},
      {kBucket, "", [](Remote& r) { r.name.assign(64, 'a'); }},
      {kBucket, "a name", [](Remote& r) { r.name.assign(65, 'a'); }},
      {kBucket, "a name", [](Remote& r) { r.name.clear(); }},
      {kBucket, "a name", [](Remote& r) { r.name = "-a"; }},
      {kBucket, "a name", [](Remote& r) { r.name = "a b"; }},
      {kTier, "a name", [](Remote& r) { r.name = "a/1"; }},
      {kNats, "a name", [](Remote& r) { r.name = "a:b"; }},
      {kTier, "STANDARD", [](Remote& r) { r.name = "STANDARD"; }},
  });
}

TEST(CheckRemote, TextsAreSingleLinesAndListsAreBounded) {
  expect_verdicts({
      {kBucket, "", [](Remote& r) { r.secret.assign(512, 's'); }},
      {kBucket, "one line", [](Remote& r) { r.secret.assign(513, 's'); }},
      {kBucket, "one line", [](Remote& r) { r.user = "key\n"; }},
      {kBucket, "one line", [](Remote& r) { r.region = "\xff"; }},
      {kTier, "one line", [](Remote& r) { r.storage_class = "A\r\nB: c"; }},
      {kKafka, "", [](Remote& r) { r.tenants.assign(64, "t"); }},
      {kKafka, "64 entries", [](Remote& r) { r.tenants.assign(65, "t"); }},
  });
}

TEST(CheckRemote, AnS3ServerHasOneAddressABucketAndKeys) {
  expect_verdicts({
      {kBucket, "one address", [](Remote& r) { r.urls.clear(); }},
      {kBucket, "one address", [](Remote& r) { r.urls.emplace_back("https://b.test"); }},
      {kBucket, "http", [](Remote& r) { r.urls = {"kafka://far.test"}; }},
      {kTier, "a bucket", [](Remote& r) { r.bucket.clear(); }},
      {kTier, "a bucket", [](Remote& r) { r.bucket = "a/b"; }},
      {kTier, "access key", [](Remote& r) { r.user.clear(); }},
      {kBucket, "secret key", [](Remote& r) { r.secret.clear(); }},
  });
}

TEST(CheckRemote, APrefixHasNoFolderThatAServerMightResolve) {
  expect_verdicts({
      {kTier, "", [](Remote& r) { r.prefix = "a/.b/c../"; }},
      {kTier, "a prefix", [](Remote& r) { r.prefix = "/a"; }},
      {kTier, "a prefix", [](Remote& r) { r.prefix = "a//b"; }},
      {kTier, "a prefix", [](Remote& r) { r.prefix = "./a"; }},
      {kTier, "a prefix", [](Remote& r) { r.prefix = "a/../"; }},
  });
}

TEST(CheckRemote, ASettingOfAnotherKindIsRefused) {
  expect_verdicts({
      {kBucket, "only for brokers", [](Remote& r) { r.topic = "t"; }},
      {kTier, "only for brokers", [](Remote& r) { r.sasl = "PLAIN"; }},
      {kTier, "only for brokers", [](Remote& r) { r.plain_nats = true; }},
      {kBucket, "only for tiers", [](Remote& r) { r.prefix = "a/"; }},
      {kBucket, "only for tiers", [](Remote& r) { r.storage_class = "COLD"; }},
      {kBucket, "only for tiers", [](Remote& r) { r.restore_required = true; }},
      {kTier, "", [](Remote& r) { r.restore_required = true; }},
      {kKafka, "a broker has no", [](Remote& r) { r.bucket = "b"; }},
      {kNats, "a broker has no", [](Remote& r) { r.bytes_per_s = 1; }},
      {kKafka, "only for NATS", [](Remote& r) { r.plain_nats = true; }},
      {kNats, "", [](Remote& r) { r.plain_nats = true; }},
      {kNats, "only for Kafka", [](Remote& r) { r.sasl = "PLAIN"; }},
  });
}

TEST(CheckRemote, ABrokerIsCheckedByItsProtocol) {
  expect_verdicts({
      {kKafka, "a topic", [](Remote& r) { r.topic.clear(); }},
      {kNats, "nats://", [](Remote& r) { r.urls = {"https://far.test"}; }},
  });
}

}  // namespace
}  // namespace drumlin::remote

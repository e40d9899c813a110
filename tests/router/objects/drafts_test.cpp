// Drafts of large bodies: what becomes of one when its front has ended it.
#include <gtest/gtest.h>

#include "tests/router/cluster.h"

namespace drumlin::router::test {
namespace {

struct DraftsTest : ::testing::Test {
  void run(const std::function<void()>& body) {
    c.run([&] {
      router = c.router();
      ASSERT_TRUE(router->create_bucket("b", c.in(5s)).ok());
      c.before_apply = [this](uint32_t, const shard::Command& command) {
        if (const auto* drop = get_if<shard::DropBody>(&command.payload)) {
          dropped.push_back(drop->number);
        }
      };
      body();
      router->stop();
    });
  }
  store::Draft begin() { return router->ask(store::BeginBody{"b", "k"}, c.in(5s)).value().draft; }
  // With one chunk, stored and finished.
  store::Draft write() {
    const store::Draft draft = begin();
    const Blob chunk(std::string("bytes"));
    EXPECT_TRUE(router->ask(store::StoreChunk{draft, 0, chunk}, c.in(5s)).ok());
    EXPECT_TRUE(router->ask(store::FinishBody{draft}, c.in(5s)).ok());
    return draft;
  }
  Written::Outcome put(const store::Draft& draft, const WriteTerms& terms = {}) {
    return router->ask(store::PutLarge{"b", "k", {}, draft, terms}, c.in(5s)).value().outcome;
  }
  // Which bodies the shard was told to drop for it.
  std::vector<uint64_t> end(const store::Draft& draft) {
    router->tell(store::EndBody{draft});
    EXPECT_TRUE(c.world.sleep_for(1s).ok());
    return std::exchange(dropped, {});
  }
  using Bodies = std::vector<uint64_t>;

  Cluster c;
  std::unique_ptr<Router> router;
  std::vector<uint64_t> dropped;
};

TEST_F(DraftsTest, ADraftOwnedByAnObjectIsKept) {
  run([&] {
    const store::Draft draft = write();
    EXPECT_EQ(put(draft), Written::Outcome::kDone);
    EXPECT_EQ(end(draft), Bodies{});
    const GotObject got = router->get_object("b", "k", true, {}, 0, c.in(5s)).value();
    EXPECT_EQ(got.object.size, 5u);
    ASSERT_EQ(got.parts.size(), 1u);
    EXPECT_EQ(got.parts[0].body, draft.body);
  });
}

TEST_F(DraftsTest, AnUnusedDraftIsDropped) {
  run([&] {
    const store::Draft given_up = write();
    EXPECT_EQ(end(given_up), Bodies{given_up.body});
    EXPECT_EQ(end(given_up), Bodies{}) << "once";
    EXPECT_TRUE(router->ask(store::FinishBody{given_up}, c.in(5s)).is(Code::kUnavailable));

    const store::Draft refused = write();
    WriteTerms match;
    match.when.present = true;
    EXPECT_EQ(put(refused, match), Written::Outcome::kNothingToMatch);
    EXPECT_EQ(end(refused), Bodies{refused.body});
  });
}

// Clients retry after 503. A caller would report kNotFound as a missing bucket.
TEST_F(DraftsTest, ADraftWhoseChunksAreLostIsUnavailable) {
  run([&] {
    const store::Draft draft = begin();
    ASSERT_TRUE(router->ask(store::StoreChunk{draft, 0, Blob(std::string("x"))}, c.in(5s)).ok());
    c.refuse_chunks = {Code::kNotFound, "no replica has all chunks of the body"};
    EXPECT_TRUE(router->ask(store::FinishBody{draft}, c.in(5s)).is(Code::kUnavailable));
  });
}

// A retry under the client's own id is answered as the first try was, whose body the object has.
TEST_F(DraftsTest, TheShardDecidesAboutTheDraftOfARetry) {
  run([&] {
    WriteTerms terms;
    terms.request = {1, 2};
    const store::Draft first = write();
    EXPECT_EQ(put(first, terms), Written::Outcome::kDone);
    const store::Draft second = write();
    EXPECT_EQ(put(second, terms), Written::Outcome::kDone);
    EXPECT_EQ(end(first), Bodies{first.body});
    EXPECT_EQ(end(second), Bodies{second.body});
    const GotObject got = router->get_object("b", "k", true, {}, 0, c.in(5s)).value();
    ASSERT_EQ(got.parts.size(), 1u);
    EXPECT_EQ(got.parts[0].body, first.body) << "it was no draft any more";
  });
}

TEST_F(DraftsTest, AnEmptyPartHasNoBody) {
  run([&] {
    const uint64_t upload =
        router->ask(store::BeginUpload{"b", "k", {}, {}}, c.in(5s)).value().upload;
    const auto put_part = [&](uint32_t number, const store::Draft& draft) {
      return router->ask(store::PutPart{"b", "k", upload, number, "e", {}, draft}, c.in(5s))
          .value()
          .outcome;
    };
    const store::Draft empty = begin();
    EXPECT_EQ(put_part(1, empty), Written::Outcome::kDone);
    EXPECT_EQ(end(empty), Bodies{empty.body});
    const store::Draft full = write();
    EXPECT_EQ(put_part(2, full), Written::Outcome::kDone);
    EXPECT_EQ(end(full), Bodies{});
    const auto listed = router->ask(store::ListParts{"b", "k", upload, 0, 10}, c.in(5s)).value();
    ASSERT_EQ(listed.parts.size(), 2u);
    EXPECT_EQ(listed.parts[0].size, 0u);
    EXPECT_EQ(listed.parts[1].size, 5u);
  });
}

TEST_F(DraftsTest, ACompletionKeepsItsPartsWhenItsBucketRecordIsStale) {
  run([&] {
    raise_all(c);
    const uint64_t upload =
        router->ask(store::BeginUpload{"b", "k", {}, {}}, c.in(5s)).value().upload;
    const store::Draft part = write();
    ASSERT_TRUE(router->ask(store::PutPart{"b", "k", upload, 1, "e", {}, part}, c.in(5s)).ok());
    end(part);
    const auto other = c.router();
    const store::Configure change{"b", "quota", shard::quota_item({.bytes = 1'000'000})};
    ASSERT_TRUE(other->ask(change, c.in(5s)).ok());
    const store::CompleteUpload complete{"b", "k", upload, {{1, part.body}}, {}, {}};
    ASSERT_TRUE(router->ask(complete, c.in(5s)).ok());
    EXPECT_EQ(router->get_object("b", "k", true, {}, 0, c.in(5s))->object.size, 5u);
  });
}

}  // namespace
}  // namespace drumlin::router::test

#include "bench/client/churn.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>

#include "base/text/text.h"

namespace drumlin::bench {
namespace {

class Churning : public testing::Test {
 protected:
  static constexpr size_t kObjects = 2000;
  static constexpr size_t kWorkers = 5;

  // Plays the server, with a request of each worker under way at once.
  void serve(Workload& workload, size_t turns) {
    for (size_t turn = 0; turn < turns; ++turn) {
      std::map<size_t, Prepared> requests;
      for (size_t worker = 0; worker < kWorkers; ++worker) {
        if (auto request = workload.next(worker)) requests[worker] = std::move(*request);
      }
      for (const auto& [worker, request] : requests) {
        apply(request);
        workload.accept(worker, AnswerReader());
      }
    }
  }

  void apply(const Prepared& request) {
    const std::vector<std::string_view> words = split(request.head, ' ');
    const std::string name(split(words[1], '/').back());
    ++methods_[std::string(words[0])];
    if (words[0] == "PUT") {
      stored_[name] = request.body;
    } else if (words[0] == "DELETE") {
      EXPECT_EQ(stored_.erase(name), 1u);
    } else {
      EXPECT_EQ(stored_.at(name), request.expected);
    }
  }

  std::string first_page() const {
    std::string page;
    for (auto at = stored_.begin(); at != std::next(stored_.begin(), kListedKeys); ++at)
      page += "<Contents><Key>" + at->first + "</Key></Contents>";
    return page;
  }

  void SetUp() override {
    serve(*filling(churn_), kObjects);
    methods_.clear();
  }

  Bucket bucket_{RequestMaker({"key", "secret"}, "region", "host", [] { return WallTime(); }),
                 "bucket", false};
  Inventory inventory_{kObjects, 16};
  const Churn churn_{bucket_, inventory_, kWorkers, Payload::kUnsigned, 1};
  std::map<std::string, std::string> stored_;
  std::map<std::string, int> methods_;
};

TEST_F(Churning, AgingChangesEveryObjectAndKeepsTheirNumber) {
  const std::map<std::string, std::string> before = stored_;
  serve(*aging({bucket_, inventory_, kWorkers, Payload::kUnsigned, 2}), kObjects);
  EXPECT_EQ(stored_.size(), kObjects);
  EXPECT_EQ(methods_["PUT"], 2000);
  EXPECT_NEAR(methods_["DELETE"], 500, 100);
  // One that comes back may draw the generation that it had.
  const auto as_before = [&](const auto& object) {
    return before.contains(object.first) && before.at(object.first) == object.second;
  };
  EXPECT_LE(std::ranges::count_if(stored_, as_before), 5);
  EXPECT_EQ(inventory_.check_page(0, first_page()), "");
}

TEST_F(Churning, AMixHasItsSharesAndKeepsTheSize) {
  serve(*mixing(churn_, {.get = 45, .head = 30, .put = 15}), 2000);
  EXPECT_NEAR(methods_["GET"], 4500, 200);
  EXPECT_NEAR(methods_["HEAD"], 3000, 200);
  EXPECT_NEAR(methods_["PUT"], 1500, 200);
  EXPECT_NEAR(methods_["DELETE"], 1000, 200);
  EXPECT_GT(stored_.size(), kObjects - 50);
  EXPECT_LE(stored_.size(), kObjects);
}

TEST_F(Churning, AnObjectWhoseChangeHadNoAnswerIsNotRead) {
  const auto puts = mixing(churn_, {.put = 100});
  for (int i = 0; i < 100; ++i)
    apply(*puts->next(0));
  serve(*mixing(churn_, {.get = 100}), 1000);
  EXPECT_EQ(inventory_.check_page(0, first_page()), "");
}

TEST_F(Churning, AListingMustHaveExactlyTheObjects) {
  EXPECT_EQ(inventory_.check_page(0, ""), "answer: a key is not listed");
  EXPECT_EQ(inventory_.check_page(1, first_page()), "answer: a key that should not be listed");
  stored_[object_name(4)] = "of a vacant name";
  EXPECT_EQ(inventory_.check_page(0, first_page()), "answer: a key that should not be listed");
  stored_.erase(object_name(2));
  EXPECT_EQ(inventory_.check_page(0, first_page()), "answer: a key is not listed");
}

}  // namespace
}  // namespace drumlin::bench

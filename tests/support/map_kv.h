// MapKv: a Kv in a std::map for tests of what lives above kv. It can be told to answer kWouldBlock
// to whoever may not wait, and it counts its flushes.
#pragma once

#include <algorithm>
#include <deque>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/check.h"
#include "kv/api/kv.h"

namespace drumlin::test {

class MapKv final : public kv::Kv, private kv::Upkeep {
 public:
  using Map = std::map<std::string, std::string>;

  Result<std::optional<std::string>> get(std::string_view key) const override {
    return get_in(state_, key, fails(kv::Access::kNonBlocking));
  }
  std::unique_ptr<kv::Cursor> cursor(std::string_view lower,
                                     std::string_view upper) const override {
    return std::make_unique<MapCursor>(state_, lower, upper, fails(kv::Access::kNonBlocking), bad);
  }
  std::unique_ptr<kv::View> snapshot(kv::Access access) const override {
    return std::make_unique<Snapshot>(state_, lost_, fails(access), bad, held_);
  }
  Status write(const kv::Batch& batch, kv::Access access) override {
    if (blocked && access == kv::Access::kNonBlocking) return Status(Code::kWouldBlock);
    for (const kv::Batch::Change& change : batch.changes()) {
      if (change.value) {
        state_.insert_or_assign(change.key, change.value->joined());
      } else {
        state_.erase(change.key);
      }
    }
    return {};
  }
  Status flush() override {
    ++flushes;
    return {};
  }
  bool durable() const override { return true; }
  std::string_view engine() const override { return "map"; }
  kv::Upkeep& upkeep() override { return *this; }

  // The value under this key cannot be read in a snapshot until restore() brings it back.
  void damage_value(const std::string& key) {
    lost_[key] = state_.at(key);
    told_.erase(key);
  }

  // Snapshots that have not been released.
  long snapshots_held() const { return held_.use_count() - 1; }

  const Map& state() const { return state_; }
  Map& state() { return state_; }

  bool blocked = false;  // calls that may not wait answer kWouldBlock
  bool damaged = false;  // nothing can be read
  std::string bad;       // a key that no cursor passes: it has to be sought beyond
  size_t flushes = 0;
  std::deque<Status>
      tidyings;  // the results of the next calls of tidy(); untidy while there are any

 private:
  bool untidy(bool /*tight*/) const override { return !tidyings.empty(); }
  Status tidy() override {
    DRUMLIN_CHECK(!tidyings.empty());
    Status result = std::move(tidyings.front());
    tidyings.pop_front();
    return result;
  }
  std::vector<std::string> take_damaged() override {
    std::vector<std::string> out;
    for (const auto& [key, value] : lost_) {
      if (told_.insert(key).second) out.push_back(key);
    }
    return out;
  }
  Status restore(std::string_view key, const std::string& value) override {
    const auto lost = lost_.find(std::string(key));
    if (lost == lost_.end() || lost->second != value) return Status(Code::kFailedPrecondition);
    told_.erase(lost->first);
    lost_.erase(lost);
    return {};
  }
  Status fails(kv::Access access) const {
    if (damaged) return {Code::kCorrupt, "a damaged block"};
    return blocked && access == kv::Access::kNonBlocking ? Status(Code::kWouldBlock) : Status();
  }
  static Result<std::optional<std::string>> get_in(const Map& map, std::string_view key,
                                                   const Status& fails) {
    DRUMLIN_TRY(fails);
    const auto it = map.find(std::string(key));
    if (it == map.end()) return std::optional<std::string>();
    return std::optional<std::string>(it->second);
  }

  class MapCursor final : public kv::Cursor {
   public:
    MapCursor(Map state, std::string_view lower, std::string_view upper, Status fails,
              std::string bad)
        : state_(std::move(state)),
          lower_(lower),
          upper_(upper),
          fails_(std::move(fails)),
          bad_(std::move(bad)) {
      seek(lower);
    }
    bool valid() const override {
      return fails_.ok() && !at_bad() && at_ != state_.end() &&
             (upper_.empty() || at_->first < upper_);
    }
    void next() override {
      DRUMLIN_CHECK(valid());
      ++at_;
    }
    void seek(std::string_view key) override {
      at_ = state_.lower_bound(std::max(std::string(key), lower_));
    }
    std::string_view key() const override { return at_->first; }
    std::string_view value() const override { return at_->second; }
    Status status() const override {
      return at_bad() ? Status(Code::kCorrupt, "a damaged block") : fails_;
    }

   private:
    bool at_bad() const { return !bad_.empty() && at_ != state_.end() && at_->first == bad_; }
    Map state_;
    std::string lower_;
    std::string upper_;
    Status fails_;
    std::string bad_;
    Map::const_iterator at_;
  };

  class Snapshot final : public kv::View {
   public:
    Snapshot(Map state, Map lost, Status fails, std::string bad, std::shared_ptr<bool> held)
        : state_(std::move(state)),
          lost_(std::move(lost)),
          fails_(std::move(fails)),
          bad_(std::move(bad)),
          held_(std::move(held)) {}
    Result<std::optional<std::string>> get(std::string_view key) const override {
      if (lost_.contains(std::string(key))) return Status(Code::kCorrupt, "a damaged value");
      return get_in(state_, key, fails_);
    }
    std::unique_ptr<kv::Cursor> cursor(std::string_view lower,
                                       std::string_view upper) const override {
      return std::make_unique<MapCursor>(state_, lower, upper, fails_, bad_);
    }

   private:
    Map state_;
    Map lost_;
    Status fails_;
    std::string bad_;
    std::shared_ptr<bool> held_;
  };

  Map state_;
  Map lost_;
  std::shared_ptr<bool> held_ = std::make_shared<bool>();  // shared with each snapshot
  std::set<std::string> told_;  // those of lost_ that take_damaged() has told
};

}  // namespace drumlin::test

// Writes, deletes and the mover's commands in any order (shard/tiers/types.h). shard_apply draws no
// large bodies, so it cannot reach them.
#include <string>
#include <vector>

#include "base/check.h"
#include "base/format/archive.h"
#include "fuzz/targets/source.h"
#include "fuzz/targets/targets.h"
#include "shard/invariants/check_rows.h"
#include "shard/large/codec.h"
#include "shard/query.h"
#include "shard/shard.h"
#include "tests/support/map_kv.h"

namespace drumlin::fuzz {
namespace {

// A shard with the bucket "b".
class MovingShard {
 public:
  explicit MovingShard(shard::Versioning versioning) {
    run(shard::RaiseLevel{shard::kNewestLevel, "a name"});
    run(shard::InstallRow{"b", 1, 1, false, versioning});
  }

  void step(Source& source) {
    const std::string key = source.flag() ? "k" : "l";
    const std::string tier = source.flag() ? "COLD" : "ICE";
    const uint64_t body = bodies_[source.below(bodies_.size())];
    switch (source.below(10)) {
      case 0:
        return write(key);
      case 1:
        return remove(key, source.below(3));
      case 2:
        return label(key, tier);
      case 3:
        return label(key, "");
      case 4:
        moves_.push_back({body, {tier, 9, std::to_string(moves_.size())}});
        run(shard::BeginMove{body, moves_.back().object});
        return;
      case 5:
        if (!moves_.empty()) run(moves_[source.below(moves_.size())]);
        return;
      case 6:
        run(shard::KeepLocalCopy{body, bytes_as(run(shard::BeginLocalCopy{1, 1}).version)});
        return;
      case 7:
        run(shard::NoteTierError{tier, "down", body, 1s, key == "k"});
        return;
      case 8:
        run(shard::ForgetRetired{work(tier).retired});
        return;
      default:
        now_ += 1s;
    }
  }

 private:
  static shard::LargeBody bytes_as(uint64_t number) { return {number, 15, 10, {1, 2}}; }

  shard::Reply run(const shard::Payload& payload) {
    kv::Batch batch;
    const std::string bytes = shard::encode(shard::command_of(payload, {}, now_));
    const auto applied = shard_.apply(kv_, batch, shard_.applied() + 1, Term(1), bytes).value();
    DRUMLIN_CHECK_OK(kv_.write(batch, kv::Access::kBlocking));
    shard_.commit_applied();
    DRUMLIN_CHECK_EQ(shard::check_rows(kv_, shard_.keys()).value(), "");
    return shard::decode_reply(applied.reply).value();
  }
  std::string ask(const shard::Query& query) const {
    return shard_.query(kv_, shard::encode_query(query)).value();
  }
  shard::TierWork work(const std::string& tier) const {
    return decode_value<shard::TierWork>(ask(shard::ReadTierWork{tier, now_, {}, 10}), "work")
        .value();
  }
  std::optional<shard::ObjectRecord> object_of(const std::string& key) const {
    return shard::decode_get_object_reply(ask(shard::GetObject{"b", 1, 1, key})).value().object;
  }

  void write(const std::string& key) {
    shard::PutLarge put;
    static_cast<shard::Put&>(put) = {"b", 1, 1, key, {}, {}};
    put.large = bytes_as(run(shard::BeginBody{"b", 1, 1, 1, 1}).version);
    DRUMLIN_CHECK(run(put).code == Code::kOk);
    bodies_.push_back(put.large.number);
    ids_.push_back(object_of(key).value().id);
  }
  // 0: without an id. Else one of the latest versions, for good.
  void remove(const std::string& key, size_t back) {
    shard::DeleteIf remove{{"b", 1, 1, key}, {}, {}};
    if (back > 0 && back <= ids_.size()) remove.id = ids_[ids_.size() - back];
    run(remove);
  }
  void label(const std::string& key, const std::string& tier) {
    if (const auto object = object_of(key))
      run(shard::SetLabel{"b", 1, 1, key, object->id, object->version, tier, now_ + 2s});
  }

  test::MapKv kv_;
  shard::Shard shard_{0, 1};
  WallTime now_{1h};
  std::vector<uint64_t> bodies_ = {0};
  std::vector<uint64_t> ids_;
  std::vector<shard::FinishMove> moves_;
};

}  // namespace

void tier_moves(std::string_view input) {
  Source source(input);
  MovingShard moving(source.flag() ? shard::Versioning::kEnabled : shard::Versioning::kNever);
  for (int i = 0; i < 60 && !source.empty(); ++i)
    moving.step(source);
}

}  // namespace drumlin::fuzz

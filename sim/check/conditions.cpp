// History: conditional writes, and retries under a client's own id.
#include <fmt/format.h>

#include <algorithm>

#include "shard/buckets/namespaces.h"
#include "shard/deduplication/outcomes.h"
#include "sim/check/history.h"

namespace drumlin::sim {
namespace {

bool met_by(const shard::Precondition& when, const std::optional<History::Value>& value,
            bool is_put) {
  if (!value) return is_put ? !when.present && when.etags.empty() : !when.present;
  if (when.absent || (when.size && *when.size != value->size)) return false;
  return when.etags.empty() ||
         std::find(when.etags.begin(), when.etags.end(), value->etag) != when.etags.end();
}

// Whether an object is absent in its timeline because one of its versions was deleted. Timelines have no
// versions, so they do not know which one is present then.
bool ends_with_deleted_version(const std::map<LogIndex, std::optional<History::Value>>& states,
                               const std::map<LogIndex, RaftChecker::Applied>& log) {
  for (auto it = states.rbegin(); it != states.rend() && !it->second; ++it) {
    const auto command = shard::decode_command(log.at(it->first).command);
    if (!command.ok() || holds_alternative<shard::SetTags>(command->payload)) continue;
    const auto* del = get_if<shard::DeleteIf>(&command->payload);
    return del != nullptr && del->id.has_value();
  }
  return false;
}

}  // namespace

void History::deleted(const Start& start, std::string_view bucket, std::string_view key,
                      Outcome outcome) {
  writes_.push_back({std::string(bucket), std::string(key), std::nullopt, outcome, 0,
                     window(start, shard_of(bucket, key))});
}

void History::wrote_if(const Start& start, std::string_view bucket, std::string_view key,
                       std::optional<Value> value, Demand demand, Outcome outcome,
                       uint64_t version) {
  wrote(start, bucket, key, std::move(value), outcome, version);
  writes_.back().demand = std::move(demand);
}

// Checks the condition that the client sent, regardless of the entry in the log.
void History::check_demand(const Write& write, const std::string& what) {
  verdict_.evaluated("condition");
  const auto* states = timeline(write.bucket, write.key);
  if (states == nullptr) return;  // reported by check_version()
  const auto state =
      states->lower_bound(entry_of(shard_of(write.bucket, write.key), write.version));
  const std::optional<Value> met =
      state == states->begin() ? std::nullopt : std::prev(state)->second;
  if (write.demand->met_by(met, !write.value)) return;
  verdict_.safety(
      "condition",
      fmt::format("{} took effect at version {} upon {}, which is not what it asked for", what,
                  write.version, met ? met->id : "nothing"));
}

void History::refused(const Start& start, std::string_view bucket, std::string_view key,
                      std::optional<Value> value, Demand demand, uint64_t version) {
  check_floor(start, bucket, key, version, /*write=*/false);
  refusals_.push_back({std::string(bucket), std::string(key), std::move(value), std::move(demand),
                       version, window(start, shard_of(bucket, key))});
}

void History::answered_again(const Start& start, std::string_view bucket, std::string_view key,
                             std::string first, std::string again) {
  repetitions_.push_back({std::string(bucket), std::string(key), std::move(first), std::move(again),
                          window(start, shard_of(bucket, key))});
}

// Whether the shard has recently answered a request under this id: then the answer must be the
// same, and without effect. Also keeps the log time.
bool History::told_before(uint32_t shard, LogIndex index, const shard::Command& command,
                          const shard::Reply& reply, const std::string& bytes) {
  auto& times = log_times_[shard];
  shard::LogTime time = times.empty() ? shard::LogTime() : times.rbegin()->second;
  const bool corrects = holds_alternative<shard::CorrectTime>(command.payload);
  uint32_t& level = levels_[shard];
  const bool has_bounds = level >= shard::kTimeBounds;
  has_bounds ? time.pass({command.log_time, command.doubt}, corrects)
             : time.pass_at_older_level(command.log_time, corrects);
  if (const auto* raise = get_if<shard::RaiseLevel>(&command.payload))
    level = std::max(level, raise->level);
  times[index] = time;
  const WallTime now = time.instant;
  const shard::RequestDigest request = shard::request_of(command.payload);
  if (!request) return false;
  const auto known = told_.find({shard, request});
  if (known == told_.end() || now - known->second.log_time > shard::kOutcomeLifetime) {
    const bool uploads = holds_alternative<shard::CompleteUpload>(command.payload);
    // A transaction has its answer when its anchor has decided under the client's name.
    const bool transacts = holds_alternative<shard::Prepare>(command.payload) ||
                           holds_alternative<shard::Decide>(command.payload);
    const bool final =
        transacts ? reply.detail == shard::Detail::kAnswered : reply.code == Code::kOk || !uploads;
    const WallTime latest = has_bounds ? std::max(now, command.log_time) : now;
    const bool denied =
        reply.detail == shard::Detail::kRetained && level >= shard::kUnstoredLockRefusals;
    if (reply.code != Code::kAborted && final && !denied) told_[{shard, request}] = {bytes, latest};
    return false;
  }
  verdict_.evaluated("retry");
  if (bytes != known->second.reply) {
    verdict_.safety("retry", fmt::format("shard {}, index {}: a request that was answered before "
                                         "is answered otherwise",
                                         shard, index.value()));
  }
  return true;
}

// The entry meets the newest state so far, as timelines are built in the log's order.
void History::check_condition(uint32_t shard, LogIndex index, const shard::Command& command,
                              const shard::Reply& reply) {
  const auto* put = shard::put_if_of(command.payload);
  const auto* del = get_if<shard::DeleteIf>(&command.payload);
  if ((put == nullptr && del == nullptr) || reply.code == Code::kAborted ||
      reply.detail == shard::Detail::kNoUpload ||
      reply.detail == shard::Detail::kRetained) {  // Archive judges object locks
    return;
  }
  const std::string& bucket = put != nullptr ? put->bucket : del->bucket;
  const std::string& key = put != nullptr ? put->key : del->key;
  // Timelines lack the versions of values and the writes of transactions. ModelWorkload and
  // SerialWorkload judge these.
  if (shard::is_namespace(bucket) || transacted_.contains(bucket + "/" + key)) return;
  // Nor do they know older versions, or ids of imports. VersionsRound and LifecycleRound do.
  const shard::SourceVersion& source = put != nullptr ? put->source : del->source;
  if (source.null || !source.id.empty() || (del != nullptr && del->id && del->when.any())) return;
  verdict_.evaluated("condition");
  const auto* states = timeline(bucket, key);
  // BucketConfigWorkload judges these.
  if (states != nullptr && ends_with_deleted_version(*states, raft_.history(GroupId(shard))))
    return;
  const std::optional<Value> met =
      states == nullptr || states->empty() ? std::nullopt : states->rbegin()->second;
  const bool holds = met_by(put != nullptr ? put->when : del->when, met, put != nullptr);
  // Dates are only checked by sim/check/linearizability.
  if (holds && met && del != nullptr && del->when.modified) return;
  // A copy onto itself demands the version that it has read. RaceWorkload judges these.
  if (holds && put != nullptr && !put->when.versions.empty()) return;
  if (holds != (reply.code == Code::kOk)) {
    verdict_.safety("condition",
                    fmt::format("shard {}, index {}: a conditional write of {} met {} and {}",
                                shard, index.value(), key, met ? met->id : "nothing",
                                holds ? "was refused" : "took effect"));
  }
}

// Whether the shard must still have its answer, which it keeps for 15 minutes (docs/S3.md).
bool History::remembers(uint32_t shard, Window window) const {
  const auto& times = log_times_[shard];
  const auto at = [&](LogIndex index) {
    const auto after = times.upper_bound(index);
    return after == times.begin() ? WallTime{} : std::prev(after)->second.instant;
  };
  if (times.empty()) return true;
  const WallTime from = std::max(at(window.low), times.begin()->second.instant);
  return at(window.high) - from <= shard::kOutcomeLifetime;
}

// The same until the last repetition of the request, which a jump of all clocks can make too late.
bool History::remembers_all(const std::string& bucket, const std::string& key,
                            Window window) const {
  for (const Repetition& again : repetitions_) {
    if (again.bucket != bucket || again.key != key || again.window.low != window.low) continue;
    window.high = std::max(window.high, again.window.high);
  }
  return remembers(shard_of(bucket, key), window);
}

void History::check_refusal(const Refusal& refusal) {
  verdict_.evaluated("condition");
  const std::string name = fmt::format("{}/{}", refusal.bucket, refusal.key);
  if (!remembers_all(refusal.bucket, refusal.key, refusal.window)) return;
  const auto effects = refusal.value ? effects_.find(refusal.value->id) : effects_.end();
  if (effects != effects_.end()) {
    verdict_.safety("retry", fmt::format("the put of {} to {} was refused and took effect",
                                         refusal.value->id, name));
  }
  const auto* states = timeline(refusal.bucket, refusal.key);
  if (held<std::optional<Value>>(states, std::nullopt, refusal.window, [&](const auto& value) {
        return !refusal.demand.met_by(value, !refusal.value) || (refusal.demand.dated && value);
      })) {
    return;
  }
  verdict_.safety(
      "condition",
      fmt::format("a write of {} was refused, version {}: its condition held at every "
                  "index in [{}, {}]",
                  name, refusal.version, refusal.window.low.value(), refusal.window.high.value()));
}

void History::check_repetition(const Repetition& repetition) {
  verdict_.evaluated("retry");
  if (repetition.first == repetition.again) return;
  if (!remembers(shard_of(repetition.bucket, repetition.key), repetition.window)) return;
  verdict_.safety(
      "retry", fmt::format("a request for {}/{} was answered \"{}\", and under the same "
                           "id again \"{}\"",
                           repetition.bucket, repetition.key, repetition.first, repetition.again));
}

}  // namespace drumlin::sim

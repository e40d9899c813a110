#include "sim/check/two_phase_checker.h"

#include <fmt/format.h>

#include <utility>

namespace drumlin::sim {
namespace {

uint32_t shard_of(const AppliedCommands::Entry& entry) {
  return static_cast<uint32_t>(entry.group.value());
}

// The result code of the entry's command. Empty if a lock or the session refused the command, or if
// it is a retry that gets an earlier entry's reply.
std::optional<Code> carried_out(const AppliedCommands::Entry& entry) {
  const auto reply = shard::decode_reply(entry.reply);
  if (!reply.ok() || reply->version != entry.index.value()) return std::nullopt;
  return reply->code;
}

std::string words_for(const std::vector<shard::PreparedAt>& promises) {
  std::string out;
  for (const auto& [shard, index] : promises)
    out += fmt::format("{}shard {} at {}", out.empty() ? "" : ", ", shard, index);
  return "[" + out + "]";
}

}  // namespace

TwoPhaseChecker::TwoPhaseChecker(AppliedCommands& commands, Verdict& verdict) : verdict_(verdict) {
  commands.listen([this](const Entry& entry) { applied(entry); });
}

void TwoPhaseChecker::applied(const Entry& entry) {
  const shard::Payload& payload = entry.command.payload;
  if (const auto* const command = get_if<shard::Prepare>(&payload)) {
    if (carried_out(entry) == Code::kOk) prepare(entry, *command);
    return;
  }
  const auto* const decision = get_if<shard::Decide>(&payload);
  const auto* const end = get_if<shard::Finish>(&payload);
  if ((decision == nullptr && end == nullptr) || !carried_out(entry)) return;
  const auto open = open_.find(decision != nullptr ? decision->id : end->id);
  if (open == open_.end() || !open->second.prepared.contains(shard_of(entry))) return;
  verdict_.evaluated("two_phase");
  decision != nullptr ? decide(entry, *decision, open->second) : finish(entry, *end, open->second);
  open->second.prepared.erase(shard_of(entry));
  if (shard_of(entry) == open->first.anchor) open->second.name.clear();
  if (open->second.prepared.empty()) open_.erase(open);
}

void TwoPhaseChecker::prepare(const Entry& entry, const shard::Prepare& prepare) {
  const std::string name = prepare.request ? shard::lock_name(prepare.request) : "";
  for (const auto& [id, other] : open_) {
    if (name.empty() || other.name != name) continue;
    fail(entry, prepare.id, "is prepared under the name that " + id.to_string() + " still has");
  }
  Open& open = open_[prepare.id];
  open.prepared[shard_of(entry)] = entry.index.value();
  open.staged = prepare.staged;
  if (shard_of(entry) != prepare.id.anchor) return;
  open.others = prepare.others;
  open.name = name;
}

void TwoPhaseChecker::decide(const Entry& entry, const shard::Decide& decide, Open& open) {
  if (!open.committed.empty())
    return finish(entry, {decide.id, decide.commit, decide.prepared}, open);
  if (!decide.commit) return;
  std::vector<uint32_t> all = open.others;
  all.push_back(decide.id.anchor);
  for (const uint32_t other : all) {
    if (open.prepared.contains(other)) continue;
    fail(entry, decide.id, fmt::format("commits, though shard {} is not prepared", other));
  }
  for (const auto& [shard, index] : open.prepared)
    open.committed.push_back({shard, index});
  if (decide.prepared != open.committed) {
    fail(entry, decide.id,
         fmt::format("commits with the promises {}, but they are {}", words_for(decide.prepared),
                     words_for(open.committed)));
  }
}

void TwoPhaseChecker::finish(const Entry& entry, const shard::Finish& finish, Open& open) {
  if (open.staged && open.committed.empty()) {
    decide(entry, {finish.id, finish.commit, {}, {}, finish.prepared}, open);
  } else if (finish.commit == open.committed.empty()) {
    fail(entry, finish.id,
         finish.commit ? "commits, though its anchor has not"
                       : "is given up, though its anchor has committed");
  } else if (finish.commit && finish.prepared != open.committed) {
    fail(entry, finish.id,
         fmt::format("commits with the promises {}, but they are {}", words_for(finish.prepared),
                     words_for(open.committed)));
  }
}

void TwoPhaseChecker::fail(const Entry& entry, const txn::TransactionId& id,
                           const std::string& what) {
  verdict_.safety("two_phase", fmt::format("shard {}, index {}: transaction {} {}", shard_of(entry),
                                           entry.index.value(), id.to_string(), what));
}

}  // namespace drumlin::sim

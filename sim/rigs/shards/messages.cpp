#include "sim/rigs/shards/messages.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

#include "shard/command.h"
#include "shard/query.h"

namespace drumlin::sim::routers {
namespace {

template <typename Of>
struct Kind {
  std::string_view name;
  bool (*fits)(const Of&);
};

template <typename Of, typename... T>
bool is_one_of(const Of& value) {
  return (holds_alternative<T>(value) || ...);
}
template <typename... T>
constexpr auto kIsCommand = is_one_of<shard::Payload, T...>;
template <typename... T>
constexpr auto kIsQuery = is_one_of<shard::Query, T...>;

bool is_commit(const shard::Payload& payload) {
  const auto* const decide = get_if<shard::Decide>(&payload);
  return decide != nullptr && decide->commit;
}

// The first kind that fits counts.
constexpr std::array<Kind<shard::Payload>, 20> kCommandKinds = {{
    {"write", kIsCommand<shard::Put, shard::PutIf, shard::DeleteIf, shard::Batch>},
    {"prepare", kIsCommand<shard::Prepare>},
    {"decide", is_commit},
    {"ask", kIsCommand<shard::Decide>},
    {"finish", kIsCommand<shard::Finish>},
    {"forget", kIsCommand<shard::Forget>},
    {"fence", kIsCommand<shard::Fence>},
    {"create", kIsCommand<shard::CreateBucket>},
    {"install", kIsCommand<shard::InstallRow>},
    {"activate", kIsCommand<shard::ActivateBucket, shard::FinishReopen>},
    {"begin-drop", kIsCommand<shard::BeginOwnedDelete>},
    {"close", kIsCommand<shard::CloseRowIfEmpty>},
    {"decide-drop", kIsCommand<shard::DecideDelete>},
    {"remove", kIsCommand<shard::RemoveRow, shard::FinishRemove>},
    {"configure", kIsCommand<shard::Configure>},
    {"reopen", kIsCommand<shard::ReopenRow>},
    {"lease", kIsCommand<shard::LeaseFeed>},
    {"ack", kIsCommand<shard::AckFeed>},
    {"expire", kIsCommand<shard::ExpireObjects>},
    {"upkeep", kIsCommand<shard::TrimFeed, shard::ReleaseHeld>},
}};
constexpr std::array<Kind<shard::Query>, 7> kQueryKinds = {{
    {"get", kIsQuery<shard::GetObject, shard::GetObjects>},
    {"list", kIsQuery<shard::ListPartition>},
    {"record", kIsQuery<shard::GetBucket, shard::ListBuckets>},
    {"outcome", kIsQuery<shard::GetOutcome>},
    {"feed", kIsQuery<shard::ReadFeed>},
    {"progress", kIsQuery<shard::ReadConsumers>},
    {"position", kIsQuery<shard::GetPosition>},
}};
constexpr std::string_view kNewsKind = "news";

template <typename Kinds, typename Of>
std::string_view name_in(const Kinds& kinds, const Of& value) {
  for (const auto& kind : kinds) {
    if (kind.fits(value)) return kind.name;
  }
  return "other";
}

std::string_view kind_of(Call& call) {
  if (!call.kind_name.empty()) return call.kind_name;
  switch (call.what) {
    case Call::What::kCommand:
      call.kind_name = name_in(kCommandKinds, shard::decode_command(call.command).value().payload);
      break;
    case Call::What::kQuery:
      call.kind_name = name_in(kQueryKinds, shard::decode_query(call.query.query).value());
      break;
    case Call::What::kNews:
      call.kind_name = kNewsKind;
      break;
  }
  return call.kind_name;
}

}  // namespace

bool is_kind(std::string_view name) {
  const auto named = [&](const auto& kind) { return kind.name == name; };
  return name == kNewsKind || std::ranges::any_of(kCommandKinds, named) ||
         std::ranges::any_of(kQueryKinds, named);
}

void Call::finish(Result<replica::QueryReply> result) {
  if (answer) return;
  answer = std::move(result);
  answered.notify_all();
}

void Messages::add(Message message) {
  if (message.call->number == 0) message.call->number = ++calls_;
  if (!intercept(message)) waiting_.push_back(std::move(message));
}

bool Messages::intercept(const Message& message) {
  Call& call = *message.call;
  for (Trap& trap : traps_) {
    if (trap.count == 0 || trap.stage != message.stage) continue;
    if (trap.shard.value_or(call.shard) != call.shard) continue;
    if (!trap.kind.empty() && trap.kind != kind_of(call)) continue;
    if (trap.skip > 0) {
      --trap.skip;
      continue;
    }
    --trap.count;
    using Action = Trap::Action;
    if (trap.action == Action::kOverload) {
      report("refused", message);
      const bool is_command = call.what == Call::What::kCommand;
      call.reply = Status(is_command ? Code::kExhausted : Code::kUnavailable, "overloaded");
      waiting_.push_back({message.call, Stage::kReply});
      return true;
    }
    const bool kept = trap.action != Action::kLose && trap.action != Action::kRefuse;
    report(kept ? "held" : "lost", message);
    if (kept) held_.push_back(message);
    if (trap.action == Action::kStall) call.stalled = true;
    if (trap.action == Action::kLose || trap.action == Action::kLate) call.break_off();
    if (trap.action == Action::kRefuse) call.finish(Status(Code::kUnavailable, "not sent"));
    return true;
  }
  return false;
}

Message Messages::take(size_t position) {
  const auto at = waiting_.begin() + static_cast<std::ptrdiff_t>(position);
  Message out = std::move(*at);
  waiting_.erase(at);
  report("step", out);
  return out;
}

void Messages::release(size_t position) {
  if (held_.empty()) return;
  const auto at = held_.begin() + static_cast<std::ptrdiff_t>(position % held_.size());
  report("released", *at);
  waiting_.push_back(std::move(*at));
  held_.erase(at);
}

void Messages::heal() {
  traps_.clear();
  while (!held_.empty())
    release(0);
}

void Messages::report(std::string_view verb, const Message& message) const {
  if (!environment_.reports()) return;
  constexpr std::array<std::string_view, 3> kStages = {"request", "entry", "reply"};
  Call& call = *message.call;
  std::string outcome;
  if (message.stage == Stage::kReply && !call.reply->ok()) {
    outcome = ": " + call.reply->status().to_string();
  } else if (message.stage == Stage::kReply && call.what == Call::What::kCommand) {
    const shard::Reply reply = shard::decode_reply((*call.reply)->reply).value();
    outcome = ": " + (reply.code == Code::kOk ? Status() : Status(reply.code)).to_string();
  }
  environment_.report(fmt::format("{}: {} of call {} ({}, node {} to shard {} at node {}){}", verb,
                                  kStages.at(static_cast<size_t>(message.stage)), call.number,
                                  kind_of(call), call.from.value(), call.shard, call.to.value(),
                                  outcome));
}

}  // namespace drumlin::sim::routers

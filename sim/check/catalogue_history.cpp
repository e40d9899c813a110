#include "sim/check/catalogue_history.h"

#include <fmt/format.h>

#include <utility>

#include "shard/placement.h"
#include "sim/check/applied_commands.h"

namespace drumlin::sim {
namespace {

using shard::BucketState;

void set_member(std::set<std::string>& names, const std::string& name, bool member) {
  if (member) {
    names.insert(name);
  } else {
    names.erase(name);
  }
}

// Both return false for a command of another kind.
bool change_users_and_keys(UsersState& state, const shard::Payload& payload) {
  if (const auto* create = get_if<shard::CreateUser>(&payload)) {
    state.users[create->user] = {};
  } else if (const auto* remove = get_if<shard::DeleteUser>(&payload)) {
    state.users.erase(remove->user);
    std::erase_if(state.keys, [&](const auto& key) { return key.second.user == remove->user; });
  } else if (const auto* set = get_if<shard::SetUserState>(&payload)) {
    state.users[set->user].enabled = set->state == shard::UserState::kActive;
  } else if (const auto* key = get_if<shard::CreateKey>(&payload)) {
    state.keys[key->access_key] = {key->user, key->secret, true, key->details, ++state.generations};
  } else if (const auto* revoke = get_if<shard::DeleteKey>(&payload)) {
    state.keys.erase(revoke->access_key);
  } else if (const auto* set_key = get_if<shard::SetKeyState>(&payload)) {
    state.keys[set_key->access_key].enabled = set_key->state == shard::UserState::kActive;
  } else if (const auto* update = get_if<shard::UpdateKey>(&payload)) {
    auto& updated = state.keys[update->before.id];
    if (updated.secret != update->secret) updated.generation = ++state.generations;
    updated.secret = update->secret;
    updated.details = update->details;
    updated.enabled = update->state == shard::UserState::kActive;
  } else {
    return false;
  }
  return true;
}

bool change_policies_and_groups(UsersState& state, const shard::Payload& payload) {
  if (const auto* put = get_if<shard::PutPolicy>(&payload)) {
    state.policies[put->policy] = put->text;
  } else if (const auto* remove = get_if<shard::DeletePolicy>(&payload)) {
    state.policies.erase(remove->policy);
  } else if (const auto* create = get_if<shard::CreateGroup>(&payload)) {
    state.groups[create->group] = {};
  } else if (const auto* dissolve = get_if<shard::DeleteGroup>(&payload)) {
    state.groups.erase(dissolve->group);
  } else if (const auto* attach = get_if<shard::AttachPolicy>(&payload)) {
    set_member(
        attach->to_group ? state.groups[attach->holder] : state.users[attach->holder].policies,
        attach->policy, attach->attached);
  } else if (const auto* join = get_if<shard::JoinGroup>(&payload)) {
    set_member(state.users[join->user].groups, join->group, join->member);
  } else {
    return false;
  }
  return true;
}

}  // namespace

const UsersState::Key* UsersState::usable(const std::string& access_key) const {
  const auto key = keys.find(access_key);
  if (key == keys.end() || !key->second.enabled) return nullptr;
  const auto user = users.find(key->second.user);
  return user != users.end() && user->second.enabled ? &key->second : nullptr;
}

std::string UsersState::policies_of(const std::string& user) const {
  std::set<std::string> names = users.at(user).policies;
  for (const auto& [group, attached] : groups) {
    if (users.at(user).groups.contains(group)) names.insert(attached.begin(), attached.end());
  }
  std::string out;
  for (const auto& [name, text] : policies) {
    if (names.contains(name)) out += text;
  }
  return out;
}

bool BucketSnapshot::exists() const {
  return phase && *phase != BucketState::kCreating && *phase != BucketState::kRemoving;
}

const BucketSnapshot::Setting& BucketSnapshot::setting(std::string_view item) const {
  static const Setting kNotSet;
  const auto found = settings.find(item);
  return found == settings.end() ? kNotSet : found->second;
}

CatalogueHistory::CatalogueHistory(Verdict& verdict) : verdict_(verdict) {}

CatalogueHistory::~CatalogueHistory() = default;

void CatalogueHistory::follow(World& world, Cluster& cluster) {
  commands_ = std::make_unique<AppliedCommands>(cluster, GroupId(shard::kCatalogueShard));
  commands_->listen([this, &world, &cluster](const AppliedCommands::Entry& entry) {
    if (!cluster.keeps_role()) return;
    const auto reply = shard::decode_reply(entry.reply);
    if (reply.ok()) apply(world.now(), entry.index, entry.command, *reply);
  });
}

void CatalogueHistory::apply(Instant now, LogIndex index, const shard::Command& command,
                             const shard::Reply& reply) {
  if (reply.code != Code::kOk || shard::put_of(command.payload) != nullptr) return;
  // A repeated command gets its first reply, and has no effect.
  const shard::Session& session = command.session;
  if (session.node != 0 && !done_.emplace(session.node, session.boot, session.number).second)
    return;
  apply_to_users(now, command.payload);
  apply_to_buckets(now, index, command.payload);
}

void CatalogueHistory::apply_to_users(Instant now, const shard::Payload& payload) {
  UsersState next = users_.latest();
  if (change_users_and_keys(next, payload) || change_policies_and_groups(next, payload))
    users_.set(now, std::move(next));
}

void CatalogueHistory::apply_to_buckets(Instant now, LogIndex index,
                                        const shard::Payload& payload) {
  // Any driver may repeat a step, which then has no effect.
  const auto move = [&](const std::string& name, BucketState from, BucketState to) {
    BucketSnapshot next = buckets_[name].latest();
    if (next.phase != from) return;
    next.phase = to;
    buckets_[name].set(now, std::move(next));
  };
  if (const auto* create = get_if<shard::CreateBucket>(&payload)) {
    Timeline<BucketSnapshot>& states = buckets_[create->name];
    if (states.latest().phase) return;
    BucketSnapshot made{BucketState::kCreating, index.value(), 1, create->owner, {}};
    for (const auto& [item, value] : create->settings)
      made.settings.emplace(item, BucketSnapshot::Setting{value, made.epoch, now});
    states.set(now, std::move(made));
  } else if (const auto* activate = get_if<shard::ActivateBucket>(&payload)) {
    move(activate->name, BucketState::kCreating, BucketState::kActive);
  } else if (const auto* owned = get_if<shard::BeginOwnedDelete>(&payload)) {
    move(owned->name, BucketState::kActive, BucketState::kDeleting);
  } else if (const auto* begin = get_if<shard::BeginDelete>(&payload)) {
    move(begin->name, BucketState::kActive, BucketState::kDeleting);
  } else if (const auto* decision = get_if<shard::DecideDelete>(&payload)) {
    decide(now, *decision);
  } else if (const auto* command = get_if<shard::Configure>(&payload)) {
    configure(now, *command);
  } else if (const auto* reopened = get_if<shard::FinishReopen>(&payload)) {
    move(reopened->name, BucketState::kReopening, BucketState::kActive);
  } else if (const auto* removed = get_if<shard::FinishRemove>(&payload)) {
    buckets_[removed->name].set(now, {});
  }
}

void CatalogueHistory::configure(Instant now, const shard::Configure& command) {
  BucketSnapshot next = buckets_[command.name].latest();
  next.phase = BucketState::kReopening;
  ++next.epoch;
  const BucketSnapshot::Setting first{{}, next.epoch, now};
  next.settings.try_emplace(command.item, first).first->second.value = command.value;
  if (command.value.empty()) next.settings.erase(command.item);
  buckets_[command.name].add(std::move(next));
}

void CatalogueHistory::decide(Instant now, const shard::DecideDelete& decision) {
  BucketSnapshot next = buckets_[decision.name].latest();
  if (next.phase != BucketState::kDeleting) return;
  verdict_.evaluated("bucket");
  if (decision.incarnation != next.incarnation || decision.epoch != next.epoch) {
    verdict_.safety("bucket",
                    fmt::format("the deletion of {} in epoch {} of incarnation {} was decided by "
                                "the attempt of epoch {} of incarnation {}",
                                decision.name, next.epoch, next.incarnation, decision.epoch,
                                decision.incarnation));
  }
  next.phase = decision.remove ? BucketState::kRemoving : BucketState::kReopening;
  if (!decision.remove) ++next.epoch;
  buckets_[decision.name].set(now, std::move(next));
}

bool CatalogueHistory::may_refuse(const std::string& access_key, Instant began) const {
  return users_.held(began - kUsersAge,
                     [&](const UsersState& state) { return state.usable(access_key) == nullptr; });
}

bool CatalogueHistory::may_be_missing(const std::string& name, Instant began) {
  return bucket(name).held(began, [](const BucketSnapshot& state) { return !state.exists(); });
}

bool CatalogueHistory::may_be_changing(const std::string& name, Instant began) {
  return bucket(name).held(began, [](const BucketSnapshot& state) { return state.is_changing(); });
}

}  // namespace drumlin::sim

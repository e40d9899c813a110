#include "sim/rigs/raft/small_group.h"

#include <algorithm>

namespace drumlin::raft::sim {
namespace {

constexpr size_t kWholeLog = SIZE_MAX;

char bits_of(const Nodes& nodes) {
  unsigned bits = 0;
  for (const NodeId node : nodes)
    bits |= 1U << node.value();
  return static_cast<char>(bits);
}

std::string bits_of(const Membership& members) {
  return {bits_of(members.voters), bits_of(members.outgoing), bits_of(members.learners)};
}

}  // namespace

SmallGroup::SmallGroup(size_t nodes, size_t founders) {
  for (size_t id = 1; id <= founders; ++id)
    founders_.emplace(id);
  committed_members_.voters = founders_;
  for (size_t id = 1; id <= nodes; ++id) {
    replicas_.push_back(std::make_shared<Replica>(
        Replica{start(NodeId(id), {}, Log(kWholeLog), {}), {}, {}, founders_}));
  }
}

Raft SmallGroup::start(NodeId id, HardState state, Log log, const Damage& damage) const {
  Raft::Config config;
  config.self = id;
  config.voters.assign(founders_.begin(), founders_.end());
  config.election_ticks_min = config.election_ticks_max = 1;
  config.max_append_bytes = config.max_inflight_messages = 1;
  config.witnesses = [witnesses = witnesses_.get()] { return *witnesses; };
  return {std::move(config), state, std::move(log), LogIndex(), damage};
}

SmallGroup::Replica& SmallGroup::edit(NodeId id) {
  std::shared_ptr<Replica>& own = replicas_.at(id.value() - 1);
  if (own.use_count() > 1) own = std::make_shared<Replica>(*own);
  *witnesses_ = own->witnesses;
  return *own;
}

Nodes SmallGroup::ids() const {
  Nodes out;
  for (size_t id = 1; id <= replicas_.size(); ++id)
    out.emplace(id);
  return out;
}

Term SmallGroup::newest_term() const {
  Term out;
  for (const auto& each : replicas_)
    out = std::max(out, each->core.term());
  return out;
}

std::vector<Message> SmallGroup::complete_writes(NodeId id) {
  std::vector<Message> out;
  Replica& own = edit(id);
  while (own.core.has_output()) {
    Output output = own.core.take_output();
    if (output.role_changed && leads(id)) check_leader(id, !output.passed_over.empty());
    if (output.commit_changed) check_commit(id);
    if (output.hard_state) own.core.hard_state_persisted(*output.hard_state);
    for (const Output::Append& append : output.appends)
      own.core.log_persisted(append.id);
    if (output.healed != 0) {
      own.core.mark_cleared(output.healed);
      own.passable.clear();
    }
    std::ranges::move(output.messages, std::back_inserter(out));
  }
  return out;
}

// Delivers appends only until they have changed a log `entries` times.
void SmallGroup::exchange(std::vector<Message> messages, const Nodes& among, size_t entries) {
  for (size_t next = 0; next < messages.size(); ++next) {
    const NodeId to = messages[next].to;
    const bool is_append = messages[next].type == MessageType::kAppend;
    if (!among.contains(to) || (is_append && entries == 0)) continue;
    const LogEnd before = core(to).log_end();
    edit(to).core.step(std::move(messages[next]));
    if (is_append && core(to).log_end() != before) --entries;
    std::ranges::move(complete_writes(to), std::back_inserter(messages));
  }
  // Campaigns and transfers that did not succeed time out.
  for (const NodeId id : among) {
    if (core(id).role() == Role::kFollower || (leads(id) && core(id).transferee() == NodeId()))
      continue;
    edit(id).core.step_down();
    complete_writes(id);
  }
}

bool SmallGroup::elect(NodeId id, const Nodes& reached) {
  constexpr int kTimeoutsOfALearner = 10;
  Nodes among = reached;
  among.insert(id);
  for (const NodeId each : among)
    edit(each).core.step_down();  // the leases have run out
  for (int i = 0; i < kTimeoutsOfALearner && core(id).role() == Role::kFollower; ++i)
    edit(id).core.tick();
  exchange(complete_writes(id), among, 0);
  return leads(id);
}

// The heartbeat is made here, because a tick would also check the quorum.
void SmallGroup::replicate(NodeId leader, NodeId follower) {
  const auto progress = core(leader).progress().find(follower);
  if (progress == core(leader).progress().end()) return;
  Message heartbeat;
  heartbeat.from = leader;
  heartbeat.to = follower;
  heartbeat.term = core(leader).term();
  heartbeat.commit = std::min(core(leader).commit(), progress->second.match);
  exchange({heartbeat}, {leader, follower}, 1);
}

void SmallGroup::propose(NodeId leader) {
  edit(leader).core.propose(Blob()).status().ignore();
  complete_writes(leader);
}

void SmallGroup::move_towards(NodeId leader, const Membership& target) {
  Replica& own = edit(leader);
  const Membership now = own.core.members();
  Nodes involved = now.all();
  involved.merge(target.all());
  const auto missing = std::ranges::find_if(involved, [&](NodeId id) { return !now.contains(id); });
  const auto spare =
      std::ranges::find_if(involved, [&](NodeId id) { return !target.contains(id); });
  if (missing != involved.end()) {
    own.core.add_learner(*missing).ignore();
  } else if (now.voters != target.voters) {
    if (own.core.change_voters(target.voters).ok()) own.witnesses = involved;
  } else if (spare != involved.end()) {
    own.core.remove_learner(*spare).ignore();
  }
  complete_writes(leader);
}

void SmallGroup::end_move(const Membership& target) {
  if (committed_members_ != target) return;
  for (const NodeId id : ids())
    edit(id).witnesses = target.voters;
}

void SmallGroup::restart(NodeId id, HardState state, size_t keep, const Damage& damage) {
  Log log = core(id).log();
  if (keep < log.last_index().value()) log.truncate_from(LogIndex(keep + 1));
  Replica& own = edit(id);
  own.core = start(id, state, std::move(log), damage);
  own.started_in = state.term;
  complete_writes(id);
}

void SmallGroup::restart(NodeId id) {
  restart(id, {core(id).term(), core(id).vote()}, kWholeLog, Damage(core(id).damage()));
}

// Combines two losses as wal::Superblock::add_loss() does.
void SmallGroup::lose(NodeId id, size_t keep, LossKind kind, bool known) {
  Replica& own = edit(id);
  const Damage before = own.core.damage();
  Damage damage{1, kind == LossKind::kPossible ? before.kind : kind, {}, {}};
  if (known && (before.mark == 0 || before.index != LogIndex()))
    std::tie(damage.term, damage.index) = std::max(before.bound(), own.core.log_end());
  for (LogIndex i(keep + 1); i <= own.core.last_index() && kind != LossKind::kCertain; ++i)
    own.passable.emplace_back(own.core.log().term_at(i), i);
  restart(id, {own.core.term(), own.core.vote()}, keep, damage);
}

void SmallGroup::replace_disk(NodeId id) {
  // Nobody else knows the terms of a sole voter, so its shard is restarted instead.
  if (committed_members_.has_quorum([id](NodeId voter) { return voter == id; }))
    throw PermittedLoss();
  // The operator also accepts what the former disk had lost already.
  for (size_t i = 0; i < committed_.size() && core(id).damage().certain(); ++i)
    edit(id).passable.emplace_back(committed_[i].term, LogIndex(i + 1));
  lose(id, 0, LossKind::kAccepted, /*known=*/false);
  Term term;
  for (const NodeId other : ids()) {
    if (other != id) term = std::max(term, core(other).term());
    edit(id).witnesses.merge(Nodes(replica(other).witnesses));
  }
  restart(id, {term, id}, 0, {1, LossKind::kAccepted, {}, {}});
}

void SmallGroup::check_commit(NodeId id) {
  const Raft& own = core(id);
  for (LogIndex i(1); i <= own.commit(); ++i) {
    const Term term = own.log().term_at(i);
    if (i.value() <= committed_.size()) {
      require(committed_[i.value() - 1].term == term, id, " commits another entry ", i);
      continue;
    }
    committed_.push_back({term, own.term()});
    committed_members_ = own.members_at(i);
    for (const auto& other : replicas_) {
      const Log& log = other->core.log();
      require(log.last_term() <= own.term() || log.matches(i, term), id, " commits entry ", i,
              ", which a later leader lacks");
    }
  }
}

void SmallGroup::check_leader(NodeId id, bool full_election) const {
  const Raft& own = core(id);
  for (const NodeId other : ids()) {
    require(other == id || core(other).log().last_term() != own.term(), "term ", own.term(),
            " has two leaders");
  }
  for (size_t i = 0; i < committed_.size() && committed_[i].by_leader_of <= own.term(); ++i) {
    if (own.log().matches(LogIndex(i + 1), committed_[i].term)) continue;
    require(full_election && may_lack_entries(id), id, " leads without committed entry ", i + 1);
    throw PermittedLoss();
  }
}

bool SmallGroup::may_lack_entries(NodeId leader) const {
  const LogIndex last = core(leader).last_index() - 1;  // without its first entry as leader
  const auto is_no_newer = [&](NodeId voter) {
    return voter == leader ||
           core(voter).log_end() <= LogEnd(core(leader).log().term_at(last), last);
  };
  const auto is_committed = [this](const LogEnd& entry) {
    const size_t index = entry.second.value();
    return index <= committed_.size() && committed_[index - 1].term == entry.first;
  };
  return std::ranges::all_of(committed_members_.voters, is_no_newer) &&
         std::ranges::any_of(replicas_, [&](const auto& each) {
           return std::ranges::any_of(each->passable, is_committed);
         });
}

bool SmallGroup::restores_all() {
  constexpr int kMaxRounds = 40;
  const Nodes all = ids();
  const auto is_leader = [this](NodeId id) { return leads(id); };
  const auto wins = [&](NodeId id) { return elect(id, all); };
  for (int round = 0; round < kMaxRounds; ++round) {
    // A first campaign may only teach the candidate the present term.
    if ((round == 0 || std::ranges::none_of(all, is_leader)) && std::ranges::none_of(all, wins) &&
        std::ranges::none_of(all, wins)) {
      return false;
    }
    const NodeId leader = *std::ranges::find_if(all, is_leader);
    const auto is_restored = [&](NodeId id) {
      return core(id).log_end() == core(leader).log_end() && core(id).damage().mark == 0;
    };
    if (std::ranges::all_of(core(leader).members().all(), is_restored)) return true;
    for (const NodeId id : all) {
      if (leads(leader) && !is_restored(id)) replicate(leader, id);
    }
  }
  throw Violation("leaders do not restore their members");
}

bool SmallGroup::recover() {
  if (restores_all()) return false;
  const NodeId best = std::ranges::max(ids(), {}, [this](NodeId id) { return core(id).log_end(); });
  const LogEnd newest = core(best).log_end();
  const auto is_lost = [&](const Nodes& half) {
    const auto lost = std::ranges::count_if(half, [&](NodeId id) {
      const Damage& damage = core(id).damage();
      return damage.certain() && newest < damage.bound();
    });
    return 2 * static_cast<size_t>(lost) > half.size();
  };
  const Membership& members = core(best).members();
  require(is_lost(members.voters) || is_lost(members.outgoing),
          "no leader is elected, although no majority has certainly lost entries");
  // What the best log has of the committed entries must survive the operator's command.
  while (!committed_.empty() &&
         !core(best).log().matches(LogIndex(committed_.size()), committed_.back().term)) {
    committed_.pop_back();
  }
  for (const NodeId id : ids()) {
    restart(id);  // it forgets what was committed
    edit(id).core.accept_loss(newest);
  }
  require(restores_all(), "no leader is elected after the operator has accepted the loss");
  return true;
}

// A leader's window and next index are left out: replicate() asks again until an entry arrives.
// So is the vote, because no campaign outlives its move.
std::string SmallGroup::fingerprint() const {
  std::string out = bits_of(committed_members_);
  const auto add = [&out](auto... numbers) { (out.push_back(static_cast<char>(numbers)), ...); };
  add(committed_.size());
  for (const Committed& entry : committed_)
    add(entry.term.value(), entry.by_leader_of.value());
  for (const auto& each : replicas_) {
    const Raft& own = each->core;
    const Damage& damage = own.damage();
    add(own.term().value(), own.role(), own.has_whole_last_term(), bits_of(each->witnesses));
    add(damage.mark, damage.kind, damage.term.value(), damage.index.value(),
        damage.index != LogIndex() && each->started_in == own.term());
    add(own.role() == Role::kLeader ? own.commit().value() : 0, own.last_index().value(),
        each->passable.size());
    for (LogIndex i(1); i <= own.last_index(); ++i) {
      add(own.log().term_at(i).value());
      out += bits_of(own.members_at(i));
    }
    for (const auto& [term, index] : each->passable)
      add(term.value(), index.value());
    for (const auto& [peer, progress] : own.progress())
      add(progress.match.value(), progress.sound, own.is_complete(peer));
  }
  return out;
}

}  // namespace drumlin::raft::sim

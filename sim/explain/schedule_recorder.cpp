#include "sim/explain/schedule_recorder.h"

#include <algorithm>

#include "sim/runtime/machine.h"

namespace drumlin::sim {
namespace {

constexpr int64_t kEvent = 1000;

int64_t cell_of(uint64_t value) {
  return static_cast<int64_t>(value);
}

int64_t kind_of(const raft::Message& m) {
  return static_cast<int64_t>(m.type) * 2 + (m.reject ? 1 : 0);
}

}  // namespace

ScheduleRecorder::ScheduleRecorder(Recorder& out, raft::sim::Cluster* cluster)
    : out_(out), cluster_(cluster) {
  if (cluster != nullptr) cluster->watch(*this);
}

void ScheduleRecorder::command(std::string_view line) {
  now_ += kEvent;
  Table& requests = out_.requests;
  if (requests.rows() > 0) {
    const size_t last = requests.rows() - 1;
    requests.cell(last, 1) = now_ - requests.cell(last, 0);
  }
  const size_t digit = std::min(line.find_first_of("0123456789"), line.size());
  const int64_t node = digit < line.size() ? line[digit] - '0' : 1;
  constexpr int64_t kDone = 200;
  requests.add({now_, kEvent, 0, node, out_.text(line), 0, kDone, 0, out_.text("")});
}

void ScheduleRecorder::event(std::string_view line) {
  now_ += kEvent;
  out_.notes.add({now_, 1, out_.text(line)});
}

void ScheduleRecorder::step(NodeId id, Step what, LogIndex index, Term term, int64_t extra) {
  out_.steps.add({now_, cell_of(id.value()), 0, static_cast<int64_t>(what), cell_of(index.value()),
                  cell_of(term.value()), extra});
}

void ScheduleRecorder::stepped(NodeId id, const raft::Message& m) {
  now_ += kEvent;
  auto& flying = in_flight_[{m.from, id}];
  const std::string words = to_string(m);
  const auto it = std::find_if(flying.begin(), flying.end(),
                               [&](const auto& sent) { return sent.first == words; });
  if (it == flying.end()) return;  // a duplicate
  out_.messages.cell(it->second, 1) = now_ - out_.messages.cell(it->second, 0);
  flying.erase(it);
}

void ScheduleRecorder::state_persisted(NodeId id, const raft::HardState& state) {
  now_ += kEvent;
  step(id, Step::kVoted, LogIndex(), state.term, cell_of(state.vote.value()));
}

void ScheduleRecorder::log_persisted(NodeId id, const raft::Output::Append& append) {
  now_ += kEvent;
  step(id, Step::kDurable, append.entries.back().index, append.entries.back().term);
}

void ScheduleRecorder::crashed(NodeId id) {
  now_ += kEvent;
  out_.processes.add(
      {now_, cell_of(id.value()), 0, static_cast<int64_t>(Exit::kPowerOff), out_.text("")});
}

void ScheduleRecorder::restarted(NodeId id) {
  now_ += kEvent;
  out_.processes.add({now_, cell_of(id.value()), 1, 0, out_.text("")});
  const raft::Raft& raft = *cluster_->node(id).raft;
  const raft::Log& log = raft.log();
  step(id, Step::kStarted, log.start(), log.term_at(log.start()),
       cell_of(log.last_index().value()));
  for (LogIndex i = log.start() + 1; i <= log.last_index(); ++i)
    step(id, Step::kHeld, i, log.term_at(i), cell_of(i.value()));
  step(id, Step::kVoted, LogIndex(), raft.term(), cell_of(raft.vote().value()));
}

void ScheduleRecorder::output(NodeId id, const raft::Output& output) {
  const raft::Raft& raft = *cluster_->node(id).raft;
  if (output.role_changed)
    step(id, Step::kRole, LogIndex(), raft.term(), static_cast<int64_t>(raft.role()));
  if (output.role_changed && raft.role() == raft::Role::kLeader)
    step(id, Step::kElected, raft.last_index(), raft.term());
  for (const raft::Output::Append& append : output.appends) {
    for (const raft::Entry& entry : append.entries) {
      std::string words(entry.data.view());
      if (entry.kind == raft::EntryKind::kNoop) words = "the leader's first entry";
      if (entry.kind == raft::EntryKind::kMembership)
        words = to_string(raft::Membership::decode(entry.data.view()).value());
      step(id, Step::kAppended, entry.index, entry.term, out_.text(words));
    }
  }
  if (output.commit_changed && raft.commit() >= raft.log().start())
    step(id, Step::kCommitted, raft.commit(), raft.log().term_at(raft.commit()));
  for (const raft::Message& m : output.messages) {
    if (!cluster_->is_cut(m.from, m.to))
      in_flight_[{m.from, m.to}].emplace_back(to_string(m), out_.messages.rows());
    out_.messages.add({now_, -1, 0, kind_of(m), cell_of(m.from.value()), cell_of(m.to.value()),
                       cell_of(m.term.value()), cell_of(m.index.value()),
                       cell_of(m.entries.size())});
  }
}

void ScheduleRecorder::settled(NodeId id) {
  const LogIndex applied = cluster_->node(id).disk.applied;
  if (applied <= applied_[id]) return;
  applied_[id] = applied;
  step(id, Step::kApplied, applied, cluster_->node(id).disk.log[applied.value() - 1].term);
}

}  // namespace drumlin::sim

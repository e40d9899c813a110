// What raft::Raft does for peers of releases up to 0.2.0, whose damaged replicas have no bound.
// Such a replica stays in its term, and waits until its leader tells it that it is healed.
#include "raft/raft.h"

namespace drumlin::raft {

// What the peer has acknowledged it may not have any more. An entry that is appended only now is
// not among what it can have lost: once it has that one, it has all before it.
void Raft::restore_older_peer(const Message& m, Progress& progress) {
  if (m.mark == progress.mark) return;
  progress.heal = LogIndex();
  if (m.mark == 0 || !m.from_older_peer) return;
  progress.match = LogIndex();
  if (progress.state != Progress::State::kSnapshot) progress.become_probe(log_.last_index() + 1);
  append_own(EntryKind::kNoop, Blob());
  progress.heal = log_.last_index();
  for (const auto& [peer, unused] : progress_)
    send_appends(peer);
}

uint64_t Raft::healed_mark_of_older_peer(const Progress& progress) {
  return progress.heal != LogIndex() && progress.match >= progress.heal ? progress.mark : 0;
}

// Such a candidate would take a doubtful grant for that of a torn tail, and pass over entries that
// are known to be lost.
bool Raft::refuses_older_peer(const Message& request) const {
  return request.from_older_peer && damage_.index != LogIndex() &&
         LogEnd(request.log_term, request.index) < damage_.bound();
}

}  // namespace drumlin::raft

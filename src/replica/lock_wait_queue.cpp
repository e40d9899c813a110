#include "replica/lock_wait_queue.h"

#include <algorithm>
#include <utility>

#include "base/search.h"
#include "replica/transport/wire.h"

namespace drumlin::replica {

LockWaitQueue::Ticket::Ticket(LockWaitQueue& owner, std::vector<shard::Claim> claims)
    : owner_(owner),
      claims_(std::move(claims)),
      since_(owner.runtime_.clock().now()),
      interrupts_(owner.interrupts_),
      arrival_(++owner.arrivals_),
      has_range_(std::ranges::any_of(claims_, &shard::Claim::is_range)),
      wakeup_(owner.runtime_.scheduler(), owner.runtime_.clock()) {
  for (const shard::Claim& claim : claims_) {
    std::list<Ticket*>& queue = owner_.queues_[claim.name];
    // A range may begin at a key that has a claim of its own.
    if (queue.empty() || queue.back() != this) queue.push_back(this);
  }
  if (has_range_) owner_.with_ranges_.push_back(this);
}

LockWaitQueue::Ticket::~Ticket() {
  owner_.waited_.Observe(to_seconds(waited_));
  for (const shard::Claim& claim : claims_) {
    const auto queue = owner_.queues_.find(claim.name);
    if (queue == owner_.queues_.end()) continue;
    queue->second.remove(this);
    if (queue->second.empty()) {
      owner_.queues_.erase(queue);
    } else {
      queue->second.front()->wakeup_.notify_all();
    }
  }
  if (owner_.with_ranges_.empty()) return;
  owner_.with_ranges_.remove(this);
  owner_.wake_first();
}

bool LockWaitQueue::Ticket::range_conflicts_with(const std::vector<shard::Claim>& claims) const {
  return std::ranges::any_of(claims_, [&](const shard::Claim& own) {
    return own.is_range() && std::ranges::any_of(claims, [&](const shard::Claim& other) {
             return own.conflicts_with(other);
           });
  });
}

// A ticket joins the queues of all its keys at once, so two tickets have the same order in every
// queue.
bool LockWaitQueue::Ticket::first() const {
  for (const Ticket* const other : owner_.with_ranges_) {
    if (other->arrival_ < arrival_ && other->range_conflicts_with(claims_)) return false;
  }
  for (auto queue = owner_.queues_.begin(); has_range_ && queue != owner_.queues_.end(); ++queue) {
    for (const Ticket* const other : queue->second) {
      if (other->claims_.front().name != queue->first) continue;  // visit each ticket only once
      if (other->arrival_ < arrival_ && range_conflicts_with(other->claims_)) return false;
    }
  }
  return std::all_of(claims_.begin(), claims_.end(), [this](const shard::Claim& claim) {
    return owner_.queues_.find(claim.name)->second.front() == this;
  });
}

Status LockWaitQueue::Ticket::wait(Instant deadline) {
  const Instant began = owner_.runtime_.clock().now();
  bool in_time = true;
  while (in_time && owner_.interrupts_ == interrupts_ &&
         (!first() || owner_.locks_().refuse(claims_))) {
    in_time = wakeup_.wait(deadline) == Wake::kNotified;
  }
  waited_ += owner_.runtime_.clock().now() - began;
  return in_time ? Status() : Status(Code::kUnavailable, "a transaction has locked the key");
}

bool LockWaitQueue::blocks(const std::vector<shard::Claim>& claims) const {
  return locks_().refuse(claims) || is_awaited(claims);
}

bool LockWaitQueue::is_awaited(const std::vector<shard::Claim>& claims) const {
  const auto has_queue = [this](const shard::Claim& claim) {
    const auto queue = queues_.lower_bound(claim.name);
    return queue != queues_.end() && claim.covers(queue->first);
  };
  const auto conflicts = [&](const Ticket* other) { return other->range_conflicts_with(claims); };
  return std::ranges::any_of(claims, has_queue) || std::ranges::any_of(with_ranges_, conflicts);
}

class LockWaitQueue::ReadRegistration {
 public:
  ReadRegistration(LockWaitQueue& owner, Read& read)
      : owner_(owner), read_(read), at_(owner.reads_.insert(owner.reads_.end(), &read)) {}
  ~ReadRegistration() {
    owner_.reads_.erase(at_);
    owner_.waited_.Observe(to_seconds(owner_.runtime_.clock().now() - read_.since));
  }
  ReadRegistration(const ReadRegistration&) = delete;
  ReadRegistration& operator=(const ReadRegistration&) = delete;

 private:
  LockWaitQueue& owner_;
  const Read& read_;
  const std::list<Read*>::iterator at_;
};

Status LockWaitQueue::await_writers(std::string_view query, Instant deadline) {
  if (locks_().free()) return {};
  const uint64_t interrupts = interrupts_;
  Read read{shard::claims_of_query(query), {}, runtime_.clock().now()};
  const auto writers = locks_().writers_of(read.claims);
  if (writers.empty()) return {};
  const ReadRegistration registration(*this, read);
  for (const txn::TransactionId& id : writers) {
    read.writer = id;
    while (interrupts_ == interrupts && locks_().prepared(id)) {
      if (ended_.wait(deadline) != Wake::kNotified) {
        return {Code::kTimeout, "a transaction that writes the key has not ended in time"};
      }
    }
    // The next leader may already have ended the transaction and answered a client.
    if (interrupts_ != interrupts) return not_leader({});
  }
  return {};
}

std::vector<LockWaitQueue::Wait> LockWaitQueue::waits() const {
  std::map<std::pair<std::string, bool>, Wait> found;  // by name, and whether it is a prefix
  const auto add = [&](const shard::Claim& claim, Instant since) {
    const auto [at, fresh] = found.try_emplace({claim.name, claim.all});
    Wait& wait = at->second;
    if (fresh) wait = {claim, locks_().holders_of(claim), 0, since};
    ++wait.requests;
    wait.since = std::min(wait.since, since);
  };
  for (const auto& [name, queue] : queues_) {
    for (const Ticket* const ticket : queue) {
      if (ticket->claims_.front().name != name) continue;  // visit each ticket only once
      for (const shard::Claim& claim : ticket->claims_) {
        if (locks_().refuse(claim)) add(claim, ticket->since_);
      }
    }
  }
  for (const Read* const read : reads_) {
    const auto locked =
        std::find_if(read->claims.begin(), read->claims.end(), [&](const shard::Claim& claim) {
          const auto holders = locks_().holders_of(claim);
          return contains(holders, read->writer);
        });
    // A measurement of usage has no key to show.
    if (locked != read->claims.end() && !locked->name.empty()) add(*locked, read->since);
  }
  std::vector<Wait> out;
  for (auto& [name, wait] : found)
    out.push_back(std::move(wait));
  return out;
}

void LockWaitQueue::wake_first() {
  for (const auto& [name, queue] : queues_)
    queue.front()->wakeup_.notify_all();
}

void LockWaitQueue::unlocked() {
  ended_.notify_all();
  wake_first();
}

void LockWaitQueue::interrupt() {
  ++interrupts_;
  ended_.notify_all();
  for (const auto& [name, queue] : queues_) {
    for (Ticket* const ticket : queue)
      ticket->wakeup_.notify_all();
  }
}

}  // namespace drumlin::replica

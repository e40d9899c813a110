// Messages: the calls from routers to shards that are in progress, and the faults that meet them.
//
// A call of a node's own replica takes the same path as one of another node, and may meet the same
// faults: the interfaces promise the same for both, and any shard may have its leader elsewhere.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "replica/transport/wire.h"
#include "sim/rigs/shards/environment.h"

namespace drumlin::sim::routers {

struct Call {
  enum class What : uint8_t { kCommand, kQuery, kNews };
  Call(Environment& environment, What kind, NodeId sender, NodeId receiver, uint32_t of_shard)
      : what(kind),
        from(sender),
        to(receiver),
        shard(of_shard),
        answered(environment.scheduler(), environment) {}

  // Gives the sender its answer, unless it has one.
  void finish(Result<replica::QueryReply> result);
  // The connection is lost.
  void break_off() { finish(Status(Code::kOutcomeUnknown, "the connection was lost")); }

  const What what;
  const NodeId from;
  const NodeId to;
  const uint32_t shard;
  uint64_t number = 0;  // for events
  std::string command;
  replica::QueryRequest query;
  Duration timeout{};    // for the receiver, from the arrival on
  bool stalled = false;  // the sender ignores its deadline
  // The reply to a command is in QueryReply::reply.
  std::optional<Result<replica::QueryReply>> reply;   // as the receiver has sent it
  std::optional<Result<replica::QueryReply>> answer;  // as the sender sees it
  WaitQueue answered;
  std::string_view kind_name;  // see kind_of(); empty until it is needed
};
using CallPtr = std::shared_ptr<Call>;

// An entry of a log that is not applied yet, or a query that has not read yet.
struct Entry {
  explicit Entry(Environment& environment) : changed(environment.scheduler(), environment) {}
  void finish(Result<std::string> result) {
    reply = std::move(result);
    changed.notify_all();
  }

  std::string command;
  bool ready = false;  // it has had its step
  std::optional<Result<std::string>> reply;
  WaitQueue changed;
};
using EntryPtr = std::shared_ptr<Entry>;

enum class Stage : uint8_t { kRequest, kEntry, kReply };

// A call that waits for a step.
struct Message {
  CallPtr call;
  Stage stage = Stage::kRequest;
  EntryPtr entry = {};  // kEntry
};

// A fault that waits for its messages. See rig.h.
struct Trap {
  enum class Action : uint8_t { kHold, kStall, kLose, kLate, kRefuse, kOverload };
  Action action = Action::kHold;
  Stage stage = Stage::kRequest;
  std::string kind;               // empty: any
  std::optional<uint32_t> shard;  // nullopt: any
  uint32_t skip = 0;
  uint32_t count = 1;
};

// Whether traps can name this kind of call.
bool is_kind(std::string_view name);

class Messages {
 public:
  explicit Messages(Environment& environment) : environment_(environment) {}

  void set(Trap trap) { traps_.push_back(std::move(trap)); }
  void remove_traps() { traps_.clear(); }
  // The message waits for its step, unless a trap takes it.
  void add(Message message);
  // Whether a trap has taken the message. If not, the caller may pass it on without a step.
  bool intercept(const Message& message);

  size_t waiting() const { return waiting_.size(); }
  // Removes a waiting message for its step. REQUIRES: position < waiting().
  Message take(size_t position);
  // Lets a held message wait for its step, if any is held. `position` wraps around.
  void release(size_t position);
  // Releases all messages, and removes the traps.
  void heal();

 private:
  void report(std::string_view verb, const Message& message) const;

  Environment& environment_;
  std::deque<Message> waiting_;
  std::vector<Message> held_;
  std::vector<Trap> traps_;
  uint64_t calls_ = 0;
};

}  // namespace drumlin::sim::routers

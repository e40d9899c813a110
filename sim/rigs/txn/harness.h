// TxnHarness: the shards, nodes and messages of the rig of transactions (rig.h), and its
// invariants. All state is data, so that a search can copy it and recognise it (enumerate.h).
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "sim/rigs/rig.h"
#include "sim/rigs/txn/order.h"
#include "sim/rigs/txn/state_cache.h"

namespace drumlin::sim {

class TxnHarness {
 public:
  static constexpr uint32_t kMaxShards = 64;

  // Only a harness with a cache may be copied. The listener and the cache must outlive it.
  TxnHarness(uint32_t shards, uint32_t keys, const ScheduleListener& listener,
             StateCache* cache = nullptr);

  struct Wanted {
    uint32_t key = 0;
    shard::Operation::Kind kind = shard::Operation::Kind::kCheck;
  };
  // The commands of rig.h. `node` is 1 or 2; keys, messages and open transactions count from 1.
  // These return false if an argument is out of range, and throw BrokenTransaction.
  bool begin(uint32_t node, bool in_order, const std::vector<Wanted>& wanted, bool staged = false);
  bool write(uint32_t node, uint32_t key);
  bool read(uint32_t key);
  void cut();
  bool deliver(size_t message);
  // The same, counted from the end of the queue.
  bool deliver_newest(size_t message);
  bool deafen(size_t message);
  bool despair(size_t message);
  bool restart(uint32_t node);
  void resolve();
  bool resolve(uint32_t shard, size_t open);
  bool reload(uint32_t shard);

  // Call after each command. Throws BrokenTransaction.
  void check();
  // Delivers all messages. False if a transaction does not finish. Throws BrokenTransaction.
  bool recover();

  // The number of committed transactions and writes.
  size_t committed() const;

  // For the search. REQUIRES: a cache.
  struct Choices {
    bool deliver = false;  // false: the message would wait for a lock
    bool deafen = false;
    bool despair = false;
  };
  size_t messages() const { return messages_.size(); }
  Choices choices(size_t message) const;
  bool awaits_reply(uint32_t node) const;
  size_t open_transactions(uint32_t shard) const { return shards_[shard].shard->locks().size(); }
  // Covers all that later commands and checks depend on. Ignores the order of the queue, which only
  // numbers the messages.
  Fingerprint fingerprint() const;

 private:
  using ShardSet = uint64_t;  // a bit for each shard

  // Assigns sequence numbers to a node's writes, as router::ShardClient does.
  struct Node {
    uint64_t id = 0;
    uint64_t boot = 1;
    std::vector<uint64_t> last;                              // by shard
    std::vector<std::pair<uint32_t, uint64_t>> outstanding;  // shard and number, ascending
  };
  // What never changes of a transaction. A write outside a transaction is one without `parts`.
  struct Request {
    std::string value;  // its name, and what it writes to all its keys
    uint32_t node = 0;
    bool in_order = false;
    bool staged = false;
    std::map<uint32_t, std::vector<shard::Operation>> parts;  // by shard
    size_t puts = 0;
    ShardSet visible_in = 0;  // the shards with a put, and the anchor unless staged
    txn::TransactionId id;
    std::map<uint32_t, uint64_t> numbers;  // to prepare, by shard
    uint64_t decision = 0;                 // number of the command that decides
    SerialOrder::Op op = 0;
  };
  struct Transaction {
    std::shared_ptr<const Request> request;
    Fingerprint of_request;
    std::optional<txn::Coordinator> coordinator = {};  // none: one shard, or its node has stopped
    txn::Outcome told = txn::Outcome::kOpen;
    bool committed = false;  // by its anchor; if staged, by any shard
    size_t put = 0;          // keys that have its value
    ShardSet visible = 0;    // those of Request::visible_in that have applied the commit
    ShardSet in_cut = 0;     // those that had when the cut read their position
  };
  enum class Sender : uint8_t {
    kGone,  // has restarted or timed out
    kClient,
    kCoordinator,
    kResolver,
    kAnchor,  // finishes a decided transaction in place of its coordinator
  };
  struct Message {
    Sender sender = Sender::kGone;
    size_t transaction = 0;
    txn::Send::What step = txn::Send::What::kPrepare;  // not of a client
    std::optional<txn::Resolver> resolver = {};
    // kAnchor: the participants after this one, and last the shard that then forgets.
    std::vector<uint32_t> unfinished = {};
    uint32_t node = 0;         // of the sender; 0: a leader that resolves
    bool owns_number = false;  // the reply releases its sequence number
    std::shared_ptr<const ShardCommand> command = {};
  };
  struct Read {
    uint32_t key = 0;
    SerialOrder::Op op = 0;
    std::vector<txn::TransactionId> writers;  // that it waits for
  };
  // Two rounds over the positions of all shards, as in router/cut/long_cut.h.
  struct Cut {
    size_t asked = 0;
    bool moved = false;                     // a shard has applied an entry between its two answers
    std::set<txn::TransactionId> prepared;  // in the second round
    std::set<txn::TransactionId> decided;
  };

  void say(const std::string& what) const;
  uint32_t shard_of(uint32_t key) const {
    return (key - 1) % static_cast<uint32_t>(shards_.size());
  }
  static std::string name_of(uint32_t key) { return "k" + std::to_string(key); }

  uint64_t take_number(uint32_t node, uint32_t shard);
  void release_number(uint32_t node, uint32_t shard, uint64_t number);
  // Without a number it takes a new one.
  void send(Message message, uint32_t shard, shard::Payload payload,
            std::optional<uint64_t> number = {});
  std::optional<size_t> position_of(size_t message) const;
  static bool may_time_out(const Message& message);
  // Empty if the message must wait for a lock.
  std::optional<shard::Reply> apply(const Message& message);
  void note(const Message& message, const EntryResult& result);
  bool arrive(size_t at);
  void answer(Message& message, const shard::Reply& reply);

  std::shared_ptr<Request> new_request(char kind, uint32_t node) const;
  size_t add(std::shared_ptr<Request> request);
  void coordinate(size_t transaction, const txn::Sends& steps);
  void take_step(size_t transaction, const txn::Send& step);
  void resolve(uint32_t shard, const shard::Locks::Open& open);
  void ask(size_t transaction, const txn::Resolver& resolver, const txn::Sends& steps);
  void finish_next(size_t transaction, std::vector<uint32_t> unfinished);
  void answer_reads();
  void clear_cut(size_t asked, bool moved);
  bool settle(bool resolves);
  void check_end();
  static Fingerprint fingerprint_of(const Request& request);
  Fingerprint fingerprint_of(const Message& message) const;

  const ScheduleListener& listener_;
  StateCache* cache_;
  uint32_t keys_;
  std::vector<StateCache::Frozen> shards_;  // without a cache they change in place
  std::vector<Node> nodes_;
  std::vector<Message> messages_;
  std::vector<Transaction> transactions_;
  std::vector<Read> reads_;
  size_t reads_begun_ = 0;
  std::vector<uint64_t> floor_;  // by key: the highest version seen so far
  Cut cut_;
  SerialOrder order_;
};

}  // namespace drumlin::sim

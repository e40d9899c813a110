// Round: a few keys, the history of the requests for them, and the choice of the next request.
// Rounds share no keys, so each history is checked alone. Internal to sim/workload/serial.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/rng.h"
#include "sim/workload/serial/messages.h"

namespace drumlin::sim::serial {

class Round {
 public:
  // All keys begin with one of the roots, most with the first. `plain`: only single writes and
  // lists, since the locks of transactions keep writes from overtaking a list.
  Round(std::array<std::string, 2> roots, bool plain) : roots_(std::move(roots)), plain_(plain) {}

  Request draw(Rng& rng);
  void record(Call call);
  // Later conditions use the digest.
  void remember(Reply::Digest digest) { digests_.push_back(std::move(digest)); }

  // Whether more requests would make the search expensive.
  bool full() const;
  const std::vector<Call>& history() const { return history_; }
  const std::array<std::string, 2>& roots() const { return roots_; }

 private:
  const std::string& draw_root(Rng& rng) const;
  Selection draw_key(Rng& rng, bool counter) const;
  Selection draw_prefix(Rng& rng) const;
  Selection draw_range(Rng& rng) const;
  Condition draw_condition(Rng& rng, const std::string& key);
  Operation draw_write(Rng& rng, Request::Form form);
  Request draw_list(Rng& rng) const;
  Request draw_batch(Rng& rng);
  void add_check(Rng& rng, Request& transaction);
  Request draw_transaction(Rng& rng, bool writes);
  Request draw_claim(Rng& rng);
  Request draw_plain(Rng& rng);
  void note(const std::string& key, const Item& item);

  const std::array<std::string, 2> roots_;
  const bool plain_;
  std::vector<Call> history_;
  size_t unknown_ = 0;  // calls in `history_`
  uint64_t values_ = 0;
  // What answers have shown, the latest last.
  std::map<std::string, std::vector<uint64_t>> versions_;
  std::map<std::string, std::vector<uint64_t>> created_;
  std::vector<Reply::Digest> digests_;
};

}  // namespace drumlin::sim::serial

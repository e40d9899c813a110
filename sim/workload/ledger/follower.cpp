// LedgerWorkload: a client that follows the ledger with its own cursors.
#include <fmt/format.h>
#include <boost/json/parse.hpp>
#include "base/text/uri.h"
#include "feed/position.h"
#include "sim/workload/ledger/ledger_workload.h"

namespace drumlin::sim {

// Only in half of the runs: changes that a client follows are kept longer than those for consumers,
// which would hide a consumer's changes being removed too early.
void LedgerWorkload::begin_to_follow(Client& client) {
  if (client.api.rng.chance(1, 2)) return;
  const bool of_bucket = client.api.rng.chance(1, 3);
  follower_.emplace(Follower{of_bucket ? "bucket" : "namespace", {ledger_, of_bucket}, {}, {}});
  while (!stopped_ && follower_->cursor.empty())
    read_changes(client);
}

void LedgerWorkload::follow(Client& client) {
  while (writing() && !follower_->missed) {
    if (client.api.rng.chance(1, 8))
      (void)client.api.runtime.sleep_for(client.api.rng.duration_between(0ms, 2s));
    read_changes(client);
    if (client.api.rng.chance(1, 8)) read_in_lost_history(client);
  }
}

// The same position with another era in one partition is what a client has after a restore.
void LedgerWorkload::read_in_lost_history(Client& client) {
  auto position = feed::parse_position(follower_->cursor);
  if (!position || position->marks.empty()) return;
  position->marks[client.api.rng.below(position->marks.size())] += 1000;
  const std::string target =
      fmt::format("/v1/changes?{}={}&after={}", follower_->kind, kLedger, feed::to_text(*position));
  const auto answer = client.api.retry_until_answered("GET", target, {}, stopped_);
  if (!client.api.expect("feed", answer, {200})) return;
  verdict_.evaluated("feed");
  world_.chaos().reached("sim.cursor_of_another_history");
  if (answer.body.find("\"missed\"") == std::string::npos)
    verdict_.safety("feed", "a cursor of another history was accepted: " + answer.body);
}

void LedgerWorkload::read_changes(Client& client) {
  Follower& follower = *follower_;
  const std::string cursor = follower.cursor;
  const std::string target =
      fmt::format("/v1/changes?{}={}&wait=1&limit={}{}{}", follower.kind, kLedger,
                  client.api.rng.between(1, 6), cursor.empty() ? "" : "&after=", cursor);
  const auto answer = client.api.retry_until_answered("GET", target, {}, stopped_);
  if (answer.status / 100 == 4) verdict_.safety("feed", "a reader was refused: " + answer.body);
  if (answer.status != 200) return (void)client.api.runtime.sleep_for(200ms);
  if (follower.cursor != cursor) return;  // a request from before the end phase was answered late
  std::string previous;
  for (std::string_view lines = answer.body; !lines.empty(); lines = cut(lines, '\n').second) {
    const boost::json::object said = boost::json::parse(cut(lines, '\n').first).as_object();
    if (said.contains("next")) {
      follower.cursor = said.at("next").as_string();
      follower.missed = said.contains("missed");
      if (follower.missed && !clocks_may_have_skipped(cluster_, kChangesKept))
        verdict_.safety("feed", "the reader of the ledger has missed changes");
      continue;
    }
    verdict_.evaluated("feed");
    const std::string id(said.contains("transaction") ? said.at("transaction").as_string() : "");
    if (!id.empty() && id != previous && !follower.transactions.insert(id).second)
      verdict_.safety("feed", fmt::format("the changes of transaction {} came apart", id));
    previous = id;
    const std::string key(said.at("key").as_string());
    if (key == kLedgerSource) continue;  // an unanswered write may be applied late (docs/S3.md)
    const size_t known = follower.received.count();
    const uint64_t size = said.contains("size") ? said.at("size").to_number<uint64_t>() : 0;
    const std::string wrong =
        follower.received.add_change(key, said.at("version").to_number<uint64_t>(), size);
    if (!wrong.empty()) verdict_.safety("feed", wrong);
    if (wrong.empty() && follower.received.count() == known)
      verdict_.safety("feed", key + ": a change came again after a later cursor");
  }
}

}  // namespace drumlin::sim

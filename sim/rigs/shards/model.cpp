#include "sim/rigs/shards/model.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/text/text.h"

namespace drumlin::sim::routers {
namespace {

bool condition_holds(const Access& access, const std::string& etag) {
  switch (access.when) {
    case Access::When::kAlways:
      return true;
    case Access::When::kAbsent:
      return etag.empty();
    case Access::When::kPresent:
      return !etag.empty();
    case Access::When::kEtag:
      return etag == access.etag;
  }
  DRUMLIN_UNREACHABLE("a condition");
}

std::string_view shown(const std::string& etag) {
  return etag.empty() ? std::string_view("nothing") : etag;
}

std::string_view mark_in(const shard::Precondition& when) {
  return when.other_than.empty() ? std::string_view() : when.other_than.front();
}

}  // namespace

std::string Write::value_of(Key key) const {
  return letter_of(key) + std::to_string(number);
}

std::string Write::mark() const {
  return '#' + std::to_string(number);
}

Model::Model(Environment& environment, const Layout& layout)
    : environment_(environment),
      layout_(layout),
      applied_at_(layout.shards, {0}),
      states_(layout.keys, std::vector<KeyState>(1)),
      lives_(1) {}

// -- Entries.

void Model::applied(const AppliedEntry& entry) {
  applied_at_[entry.shard].push_back(++now_);
  if (entry.command.empty()) return;
  const shard::Command command = shard::decode_command(entry.command).value();
  const Write* const write =
      follow_command(entry, command, shard::decode_reply(entry.result.reply).value());
  for (const shard::Change& change : entry.result.changes) {
    if (change.key.empty()) {
      bucket_changed(change);
      continue;
    }
    const Key key = layout_.key_named(change.key).value();
    if (write == nullptr) expired(key, !holds_alternative<shard::ExpireObjects>(command.payload));
    object_changed(entry, change, write);
  }
}

// Values and marks are a character and the number of their write.
Write* Model::write_marked(std::string_view mark) {
  return mark.empty() ? nullptr : &writes_.at(parse_unsigned(mark.substr(1)).value() - 1);
}

Write* Model::write_of(const std::vector<shard::Operation>& operations) {
  for (const shard::Operation& operation : operations) {
    if (Write* const write = write_marked(mark_in(operation.when))) return write;
  }
  return nullptr;
}

// Returns the write to which the command belongs, if any, and commits it if the command does.
Write* Model::follow_command(const AppliedEntry& entry, const shard::Command& command,
                             const shard::Reply& reply) {
  const shard::Payload& payload = command.payload;
  const bool accepted = reply.code == Code::kOk;
  if (const auto* prepare = get_if<shard::Prepare>(&payload)) {
    Attempt& attempt = transactions_[prepare->id];
    if (attempt.write == nullptr) attempt.write = write_of(prepare->operations);
    if (!prepare->operations.empty() && prepare->operations.front().range) attempt.lists = true;
    const bool prepares = accepted && reply.version == entry.index;
    if (prepares) attempt.prepared_at = command.log_time;
    if (prepares && prepare->staged) {
      ++attempt.prepared;
      if (entry.shard == prepare->id.anchor) attempt.participants = prepare->others.size() + 1;
    }
    return attempt.write;
  }
  if (const auto* finish = get_if<shard::Finish>(&payload)) {
    Attempt& attempt = transactions_[finish->id];
    if (attempt.prepared > 0 && finish->commit) commit_staged(attempt);
    attempt.aborted = attempt.aborted || !finish->commit;
    return attempt.write;
  }
  if (const auto* decide = get_if<shard::Decide>(&payload)) {
    Attempt& attempt = transactions_[decide->id];
    attempt.aborted = attempt.aborted || reply.code == Code::kAborted;
    if (!decide->commit || !accepted || attempt.lists || std::exchange(attempt.committed, true))
      return attempt.write;
    if (!environment_.check(attempt.write != nullptr)) {
      environment_.fail("a transaction commits before it is prepared");
    } else if (reply.detail != shard::Detail::kAnswered || attempt.write->committed == kNoTick) {
      // Otherwise it only gets the answer of an earlier attempt under the same name.
      commit(*attempt.write, attempt.prepared_at);
    }
    return attempt.write;
  }
  if (const auto* forget = get_if<shard::Forget>(&payload)) {
    for (const txn::TransactionId& id : forget->ids)
      if (entry.shard == id.anchor) forgotten(transactions_[id]);
  }
  Write* write = nullptr;
  if (const shard::Put* put = shard::put_of(payload)) write = write_marked(put->attributes.etag);
  if (const auto* del = get_if<shard::DeleteIf>(&payload)) write = write_marked(mark_in(del->when));
  if (const auto* batch = get_if<shard::Batch>(&payload)) write = write_of(batch->operations);
  // A repetition gets the first reply again. object_changed() notices if it has an effect, too.
  if (write != nullptr && accepted && write->committed == kNoTick) commit(*write, command.log_time);
  return write;
}

void Model::commit_staged(Attempt& attempt) {
  if (std::exchange(attempt.committed, true)) return;
  if (environment_.check(attempt.prepared == attempt.participants && !attempt.aborted))
    return commit(*attempt.write, attempt.prepared_at);
  environment_.fail("a staged transaction commits although not all shards are prepared");
}

void Model::forgotten(const Attempt& attempt) {
  if (!attempt.committed || attempt.write == nullptr) return;
  if (environment_.check(!is_unfinished(attempt.write->number))) return;
  environment_.fail(fmt::format("the anchor forgets write {} before all shards have finished it",
                                attempt.write->number));
}

void Model::commit(Write& write, WallTime time) {
  const auto require = [&](bool holds, std::string_view otherwise) {
    if (environment_.check(holds)) return;
    environment_.fail(fmt::format("write {} commits although {}", write.number, otherwise));
  };
  if (environment_.reports()) environment_.report(fmt::format("write {} commits", write.number));
  require(write.committed == kNoTick, "it has committed before");
  require(!write.refused, "its client was told that a condition has failed");
  require(write.open_attempts > 0, "its client was told that nothing was done");
  require(incarnation() != 0, "the bucket does not exist");
  write.committed = now_;
  for (const Access& access : write.accesses) {
    require(condition_holds(access, etag_of(access.key)), "a condition does not hold");
    if (access.kind == Access::Kind::kPut) {
      set(access.key, {now_, write.value_of(access.key), access.ttl, time, write.number});
    } else if (access.kind == Access::Kind::kMove) {
      const KeyState source = states_[access.source].back();
      require(!source.etag.empty(), "the source of its move is absent");
      set(access.key, {now_, source.etag, source.ttl, source.written, write.number});
      set(access.source, {now_, {}, {}, {}, write.number});
    } else if (access.kind == Access::Kind::kDelete && !etag_of(access.key).empty()) {
      set(access.key, {now_, {}, {}, {}, write.number});
    }
  }
}

void Model::set(Key key, KeyState state) {
  const KeyState& before = states_[key].back();
  if (!environment_.check(before.made)) {
    environment_.fail(fmt::format("{} changes again before its shard has finished write {}",
                                  letter_of(key), before.write));
  }
  state.made = false;
  state.committed = environment_.wall();
  states_[key].push_back(std::move(state));
}

// Rules count from the next midnight on, so a day is a lower bound.
void Model::expired(Key key, bool by_rule) {
  const KeyState& state = states_[key].back();
  const Duration age = environment_.wall() - state.written;
  const bool due = by_rule ? rule_allowed_ && key != 0 && age >= layout_.day
                           : state.ttl != Duration(0) && age >= state.ttl;
  if (!environment_.check(due && !state.etag.empty())) {
    environment_.fail(fmt::format("{} with {} is deleted after {} ms, which no {} asks for",
                                  letter_of(key), shown(state.etag), to_ms(age),
                                  by_rule ? "client or rule" : "time to live"));
  }
  set(key, {now_});
}

void Model::object_changed(const AppliedEntry& entry, const shard::Change& change,
                           const Write* write) {
  const Key key = layout_.key_named(change.key).value();
  const std::string etag = change.after ? change.after->attributes.etag : std::string();
  const uint32_t number = write != nullptr ? write->number : 0;
  if (environment_.reports()) {
    environment_.report(fmt::format("shard {}, entry {}: {} holds {}, version {}", entry.shard,
                                    entry.index, letter_of(key), shown(etag), change.version));
  }
  KeyState& state = states_[key].back();
  if (!environment_.check(!state.made && state.write == number && state.etag == etag &&
                          change.incarnation == incarnation())) {
    environment_.fail(fmt::format("shard {} sets {} to {} for write {}, but the model has {}{}",
                                  entry.shard, letter_of(key), shown(etag), number,
                                  shown(state.etag), state.made ? " and expects no change" : ""));
  }
  state.made = true;
  if (change.after && !environment_.check(change.after->modified <= state.committed)) {
    environment_.fail(fmt::format("write {} is dated {} ms after its commit", number,
                                  to_ms(change.after->modified - state.committed)));
  }
  if (!etag.empty()) learn_version(key, states_[key].size() - 1, change.version);
  changes_.push_back({key, change.incarnation, entry.index, now_, change.version, etag, number});
}

void Model::bucket_changed(const shard::Change& change) {
  const bool created = change.what == shard::Change::What::kBucketCreated;
  const auto require = [&](bool holds, std::string_view otherwise) {
    if (environment_.check(holds)) return;
    environment_.fail(
        fmt::format("the bucket is {} although {}", created ? "created" : "deleted", otherwise));
  };
  if (environment_.reports())
    environment_.report(created ? "the bucket is created" : "the bucket is deleted");
  require(created == (incarnation() == 0), "it already is");
  require((created ? open_.creations : open_.deletions) > 0, "no request asks for that");
  require(!had_objects(now_), "it has objects");
  lives_.push_back({now_, created ? change.incarnation : 0});
}

// The versions of a key rise, including those that reads of the absent key were given.
void Model::learn_version(Key key, size_t state, uint64_t version) {
  std::vector<KeyState>& states = states_[key];
  const uint64_t known = std::exchange(states[state].version, version);
  if (!environment_.check(known == 0 || known == version)) {
    environment_.fail(
        fmt::format("{} has the versions {} and {}", states[state].etag, known, version));
  }
  for (size_t i = 0; i < state; ++i) {
    if (environment_.check(states[i].version < version)) continue;
    environment_.fail(fmt::format("{} gets version {} after it had version {}", letter_of(key),
                                  version, states[i].version));
  }
}

// -- The history.

uint64_t Model::incarnation_at(Tick at) const {
  return std::prev(std::ranges::upper_bound(lives_, at, {}, &BucketLife::since))->incarnation;
}

bool Model::was_missing(Tick since) const {
  return incarnation() == 0 || lives_.back().since > since;
}

bool Model::existed(Tick since) const {
  return incarnation() != 0 || lives_.back().since > since;
}

size_t Model::state_at(Key key, Tick at) const {
  const auto later = std::ranges::upper_bound(states_[key], at, {}, &KeyState::since);
  return static_cast<size_t>(later - states_[key].begin()) - 1;
}

bool Model::had_objects(Tick since) const {
  for (Key key = 0; key < layout_.keys; ++key) {
    for (size_t i = state_at(key, since); i < states_[key].size(); ++i) {
      if (!states_[key][i].etag.empty()) return true;
    }
  }
  return false;
}

bool Model::is_unfinished(uint32_t write) const {
  return std::ranges::any_of(states_, [&](const std::vector<KeyState>& states) {
    return !states.back().made && states.back().write == write;
  });
}

Tick Model::applied_at(uint32_t shard, uint64_t index) const {
  return index < applied_at_[shard].size() ? applied_at_[shard][index] : kNoTick;
}

std::string Model::outstanding(bool has_rule) const {
  for (Key key = 0; key < layout_.keys; ++key) {
    const KeyState& state = states_[key].back();
    if (!state.made) return fmt::format("write {} has not reached {}", state.write, letter_of(key));
    if (!state.etag.empty() && (state.ttl != Duration(0) || (has_rule && key != 0)))
      return fmt::format("{} has not expired", letter_of(key));
  }
  return {};
}

// -- Answers.

Write& Model::add_write(std::vector<Access> accesses, bool named) {
  const auto number = static_cast<uint32_t>(writes_.size() + 1);
  return writes_.emplace_back(Write{number, std::move(accesses), named, now_});
}

void Model::succeeded(Write& write, const std::vector<uint64_t>& versions) {
  for (auto& [id, attempt] : transactions_) {
    if (attempt.write == &write && attempt.participants > 0 && !attempt.aborted &&
        attempt.prepared == attempt.participants) {
      commit_staged(attempt);
    }
  }
  if (!environment_.check(write.committed != kNoTick)) {
    environment_.fail(fmt::format("write {} is acknowledged, but has not committed", write.number));
    return;
  }
  for (size_t i = 0; i < write.accesses.size(); ++i) {
    const Access& access = write.accesses[i];
    if (access.kind != Access::Kind::kPut && access.kind != Access::Kind::kMove) continue;
    learn_version(access.key, state_at(access.key, write.committed), versions.at(i));
  }
}

bool Model::could_fail(const Access& access, Tick since) const {
  const auto any_state = [&](Key key, const auto& fails) {
    const auto first = states_[key].begin() + static_cast<std::ptrdiff_t>(state_at(key, since));
    return std::any_of(first, states_[key].end(), fails);
  };
  const auto unmet = [&](const KeyState& state) { return !condition_holds(access, state.etag); };
  const auto absent = [](const KeyState& state) { return state.etag.empty(); };
  return any_state(access.key, unmet) ||
         (access.kind == Access::Kind::kMove && any_state(access.source, absent));
}

void Model::refused(Write& write) {
  write.refused = true;
  const auto fails = [&](const Access& access) { return could_fail(access, write.began); };
  if (!environment_.check(write.committed == kNoTick)) {
    environment_.fail(fmt::format("write {} is refused, but has committed", write.number));
  } else if (!environment_.check(std::ranges::any_of(write.accesses, fails))) {
    environment_.fail(
        fmt::format("write {} is refused, but its conditions have always held", write.number));
  }
}

void Model::not_done(Write& write) {
  if (environment_.check(--write.open_attempts > 0 || write.committed == kNoTick)) return;
  environment_.fail(fmt::format("write {} is called not done, but has committed", write.number));
}

std::optional<Model::Fit> Model::fit(Tick began, const Seen& seen) {
  const std::vector<KeyState>& states = states_[seen.key];
  std::optional<Fit> out;
  for (size_t i = state_at(seen.key, began); i < states.size(); ++i) {
    if (states[i].etag != seen.etag) continue;
    if (!seen.etag.empty() && states[i].version != seen.version) continue;
    out = Fit{out ? out->first : i, i};
  }
  if (!environment_.check(out.has_value())) {
    environment_.fail(fmt::format(
        "a read finds {} with version {} in {}, which the key did not hold during the request",
        shown(seen.etag), seen.version.value_or(0), letter_of(seen.key)));
  }
  return out;
}

void Model::read(Tick began, const Seen& seen) {
  const auto fitting = fit(began, seen);
  if (!fitting || !seen.etag.empty()) return;
  std::vector<KeyState>& states = states_[seen.key];
  const uint64_t version = seen.version.value();
  const bool too_low = fitting->first > 0 && version < states[fitting->first - 1].version;
  const uint64_t next = fitting->last + 1 < states.size() ? states[fitting->last + 1].version : 0;
  if (!environment_.check(!too_low && (next == 0 || version < next))) {
    environment_.fail(fmt::format("the absent key {} has version {}, which is out of order",
                                  letter_of(seen.key), version));
  }
  states[fitting->last].version = std::max(states[fitting->last].version, version);
}

void Model::listed(Tick began, const std::vector<Seen>& seen) {
  std::vector<Fit> fits;
  for (const Seen& each : seen) {
    const auto fitting = fit(began, each);
    if (!fitting) return;
    fits.push_back(*fitting);
  }
  for (Key shows = 0; shows < layout_.keys; ++shows) {
    for (size_t i = state_at(shows, began) + 1; i <= fits[shows].first; ++i) {
      const KeyState& visible = states_[shows][i];
      for (Key lacks = 0; lacks < layout_.keys; ++lacks) {
        const size_t same = state_at(lacks, visible.since);
        const bool together = visible.write != 0 && states_[lacks][same].write == visible.write;
        if (environment_.check(!together || fits[lacks].last >= same)) continue;
        environment_.fail(fmt::format("a list shows write {} in {}, but not in {}", visible.write,
                                      letter_of(shows), letter_of(lacks)));
      }
    }
  }
}

void Model::listed_at_once(Tick began, const std::vector<Seen>& seen) {
  bool fits = false;
  for (Tick at = began; at <= now_ && !fits; ++at) {
    fits = std::ranges::all_of(seen, [&](const Seen& each) {
      return states_[each.key][state_at(each.key, at)].etag == each.etag;
    });
  }
  if (environment_.check(fits)) return;
  std::string page;
  for (const Seen& each : seen)
    page += fmt::format(" {}={}", letter_of(each.key), shown(each.etag));
  environment_.fail("a consistent list shows a state that never existed:" + page);
}

}  // namespace drumlin::sim::routers

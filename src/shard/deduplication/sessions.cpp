#include "shard/deduplication/sessions.h"

#include <algorithm>
#include <iterator>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/codec.h"
#include "shard/codec.h"
#include "shard/state_hash.h"

namespace drumlin::shard {
namespace {

constexpr uint8_t kReplyVersion =
    2;  // 1 lay under its number and had a record of the session beside it
constexpr size_t kHeadBytes = 1 + 3 * 8;

std::string refusal(Code code, const char* why) {
  Reply reply;
  reply.code = code;
  reply.detail = Detail::kSession;
  reply.message = why;
  return encode(reply);
}

}  // namespace

Status Sessions::load(const kv::View& view, const Keys& keys) {
  sessions_.clear();
  const std::string replies = keys.replies();
  auto cursor = view.cursor(replies, Keys::after_prefix(replies));
  for (; cursor->valid(); cursor->next()) {
    Reader key(cursor->key().substr(replies.size()));
    const uint64_t node = key.u64_be();
    const uint32_t slot = key.u32_be();
    if (!key.done()) return {Code::kCorrupt, "malformed key of a session's reply"};
    const uint64_t hash = row_hash(cursor->key(), cursor->value());
    DRUMLIN_TRY(load_reply(sessions_[node], slot, hash, cursor->value()));
  }
  return cursor->status();
}

Result<std::vector<std::string>> Sessions::outdated_rows(const kv::View& view, const Keys& keys) {
  struct Newest {
    uint64_t boot = 0;
    std::map<uint64_t, std::string> rows;  // by number
  };
  std::map<uint64_t, Newest> nodes;
  std::vector<std::string> out;
  const std::string replies = keys.replies();
  auto cursor = view.cursor(replies, Keys::after_prefix(replies));
  for (; cursor->valid(); cursor->next()) {
    Newest& newest = nodes[Reader(cursor->key().substr(replies.size())).u64_be()];
    Reader reader(cursor->value());
    reader.u8();
    const uint64_t boot = reader.u64();
    reader.u64();
    const uint64_t number = reader.u64();
    if (boot > newest.boot) {
      for (auto& [unused, key] : std::exchange(newest, {boot, {}}).rows)
        out.push_back(std::move(key));
    }
    if (boot < newest.boot || !newest.rows.emplace(number, cursor->key()).second)
      out.emplace_back(cursor->key());
  }
  DRUMLIN_TRY(cursor->status());
  return out;
}

Status Sessions::load_reply(State& state, uint32_t slot, uint64_t hash, std::string_view value) {
  if (slot >= kMaxReplies || value.empty()) {
    return {Code::kCorrupt, "malformed record of a session's reply"};
  }
  Reader reader(value);
  if (reader.u8() != kReplyVersion) {
    return {Code::kUnsupported, "unknown format of a session's reply"};
  }
  const uint64_t boot = reader.u64();
  const uint64_t low_water = reader.u64();
  const uint64_t number = reader.u64();
  Told told{slot, std::string(reader.rest()), hash};
  // Slots come in their order.
  const uint32_t expected = static_cast<uint32_t>(state.replies.size() + state.free.size());
  for (uint32_t gap = expected; gap < slot; ++gap)
    state.free.insert(gap);
  const bool first = state.replies.empty();
  if (!reader.ok() || (!first && boot != state.boot) ||
      !state.replies.emplace(number, std::move(told)).second) {
    return {Code::kCorrupt, "malformed record of a session's reply"};
  }
  state.boot = boot;
  state.low_water = std::max(state.low_water, low_water);
  return {};
}

std::optional<std::string> Sessions::answered(const Session& session) const {
  if (session.node == 0) return std::nullopt;
  const auto it = sessions_.find(session.node);
  if (it == sessions_.end() || session.boot > it->second.boot) return std::nullopt;
  const State& state = it->second;
  // The outcomes of an earlier life's commands are forgotten.
  if (session.boot < state.boot) {
    return refusal(Code::kOutcomeUnknown, "the session is of an earlier life of the node");
  }
  const auto reply = state.replies.find(session.number);
  if (reply != state.replies.end()) return reply->second.reply;
  if (session.number <= state.low_water) {
    return refusal(Code::kOutcomeUnknown, "the number lies below the session's low water");
  }
  // Replies up to the command's own low water go with it: they must not keep it out.
  if (state.replies.size() >= kMaxReplies &&
      static_cast<size_t>(std::distance(state.replies.upper_bound(session.low_water),
                                        state.replies.end())) >= kMaxReplies) {
    return refusal(Code::kExhausted, "too many commands of the session are unanswered");
  }
  return std::nullopt;
}

Sessions::Replies::const_iterator Sessions::forgotten(const State& state, const Session& session) {
  if (session.boot > state.boot) return state.replies.end();
  return state.replies.upper_bound(std::max(session.low_water, state.low_water));
}

uint64_t Sessions::record(const Session& session, const std::string& reply, const Keys& keys,
                          kv::Batch& batch) {
  if (session.node == 0) return 0;
  DRUMLIN_CHECK(!staged_, "one reply for each entry");
  DRUMLIN_CHECK(!was_locked(reply), "a locked command is proposed again under its number");
  uint64_t added = 0;
  staged_ = Staged{session, {0, reply, 0}};
  uint32_t& slot = staged_->told.slot;
  const auto it = sessions_.find(session.node);
  if (it != sessions_.end()) {
    const State& state = it->second;
    DRUMLIN_CHECK_GE(session.boot, state.boot);
    if (session.boot == state.boot) {
      DRUMLIN_CHECK_GT(session.number, state.low_water);
      staged_->session.low_water = std::max(session.low_water, state.low_water);
    }
    // The lowest free slot: the same on a replica that has just loaded and on one that has not.
    std::vector<uint32_t> freed;
    const auto end = forgotten(state, session);
    for (auto old = state.replies.begin(); old != end; ++old) {
      freed.push_back(old->second.slot);
      added -= old->second.hash;  // removed or written over: it is gone either way
    }
    slot = static_cast<uint32_t>(state.replies.size());
    if (!freed.empty()) slot = std::min(slot, *std::min_element(freed.begin(), freed.end()));
    if (!state.free.empty()) slot = std::min(slot, *state.free.begin());
    for (const uint32_t old : freed) {
      if (old != slot) batch.remove(keys.reply(session.node, old));
    }
  }
  DRUMLIN_CHECK_LT(slot, kMaxReplies);  // load() would take the row for damaged
  std::string record;
  record.reserve(kHeadBytes + reply.size());
  Writer writer(record);
  writer.u8(kReplyVersion);
  writer.u64(session.boot);
  writer.u64(staged_->session.low_water);
  writer.u64(session.number);
  record += reply;
  const std::string key = keys.reply(session.node, slot);
  staged_->told.hash = row_hash(key, record);
  batch.put(key, std::move(record));
  return added + staged_->told.hash;
}

void Sessions::commit() {
  if (!staged_) return;
  const Session& session = staged_->session;
  State& state = sessions_[session.node];
  const auto end = forgotten(state, session);
  for (auto old = state.replies.cbegin(); old != end; old = state.replies.erase(old))
    state.free.insert(old->second.slot);
  DRUMLIN_CHECK(session.boot > state.boot || session.low_water >= state.low_water);
  DRUMLIN_CHECK(session.boot == state.boot || state.replies.empty());
  state.boot = session.boot;
  state.low_water = session.low_water;
  const bool reuses_slot = state.free.erase(staged_->told.slot) == 1;
  DRUMLIN_CHECK(reuses_slot || staged_->told.slot == state.replies.size() + state.free.size(),
                "the slot holds another reply");
  const bool is_new =
      state.replies.insert_or_assign(session.number, std::move(staged_->told)).second;
  DRUMLIN_CHECK(is_new, "number ", session.number, " was applied twice");
  DRUMLIN_CHECK_LE(state.replies.size() + state.free.size(), kMaxReplies);
  // Free slots at the end have no trace in the rows, so load() does not know them either.
  while (!state.free.empty() &&
         *state.free.rbegin() + size_t{1} == state.replies.size() + state.free.size()) {
    state.free.erase(std::prev(state.free.end()));
  }
  staged_.reset();
}

}  // namespace drumlin::shard

// The commands of erasure coding (types.h).
#include "shard/coding/apply.h"

#include <algorithm>

#include "shard/apply.h"
#include "shard/coding/rows.h"
#include "shard/large/codec.h"

namespace drumlin::shard {
namespace {

Reply aborted_coding() {
  Reply reply;
  reply.code = Code::kAborted;
  return reply;
}

uint64_t number_of_entry(const Context& c) {
  return body_number(c.state.applied, c.state.applied_term);
}

Reply write_stripes(Context& c, Stripes stripes) {
  std::erase_if(stripes.sets, [&](const StripeSet& set) {
    return set.bodies == 0 && set.retired == 0 && set.id != stripes.attempt_set;
  });
  if (stripes.sets.empty()) {
    c.rows.remove(c.keys.stripes());
  } else {
    c.write(c.keys.stripes(), stripes);
  }
  Reply reply;
  reply.version = number_of_entry(c);
  return reply;
}

void retire(Context& c, Stripes& stripes, const LargeBody& body) {
  StripeSet* const set = stripes.find(body.coding.set);
  if (set == nullptr) return;  // lost in a salvage
  --set->bodies;
  set->bytes -= body.size;
  set->fragment_bytes -= set->geometry_of(body).fragment_bytes();
  ++set->retired;
  c.write(c.keys.retired(body.number, body.coding.attempt), RetiredBody{body, c.index()});
}

Slot* find_slot(Stripes& stripes, uint64_t id, uint32_t slot) {
  StripeSet* const set = stripes.find(id);
  return set == nullptr || slot >= set->slots.size() ? nullptr : &set->slots[slot];
}

}  // namespace

Status retire_if_coded(Context& c, uint64_t body) {
  if (c.state.level < kErasureCoding) return {};
  DRUMLIN_ASSIGN(const auto row, c.read<LargeBody>(c.keys.large_body(body), "large body"));
  if (!row || !row->coded()) return {};
  DRUMLIN_ASSIGN(Stripes stripes, read_stripes(c.rows, c.keys));
  retire(c, stripes, *row);
  write_stripes(c, std::move(stripes));
  return {};
}

Result<Reply> apply(Context& c, const BeginCoding& begin) {
  DRUMLIN_ASSIGN(Stripes stripes, read_stripes(c.rows, c.keys));
  stripes.attempt = number_of_entry(c);
  stripes.attempt_set = begin.set == 0 ? stripes.attempt : begin.set;
  if (begin.set == 0) {
    if (!begin.scheme.sound() || begin.nodes.size() != begin.scheme.slots())
      return aborted_coding();
    StripeSet& set = stripes.sets.emplace_back();
    set.id = stripes.attempt;
    set.scheme = begin.scheme;
    for (const uint64_t node : begin.nodes)
      set.slots.push_back({{node, stripes.attempt}, {}});
  }
  const StripeSet* const set = stripes.find(stripes.attempt_set);
  if (set == nullptr || set->moving()) return aborted_coding();
  return write_stripes(c, std::move(stripes));
}

Result<Reply> apply(Context& c, const FinishCoding& finish) {
  DRUMLIN_ASSIGN(Stripes stripes, read_stripes(c.rows, c.keys));
  StripeSet* const set = stripes.find(stripes.attempt_set);
  if (set == nullptr || stripes.attempt != finish.attempt) return aborted_coding();
  for (const FinishCoding::Body& coded : finish.bodies) {
    const std::string key = c.keys.large_body(coded.number);
    DRUMLIN_ASSIGN(auto body, c.read<LargeBody>(key, "large body"));
    if (!body) probe(c.probes, "coding.deleted_during_attempt");
    if (!body || body->coding.attempt == finish.attempt || !set->fits(*body, coded.crcs)) continue;
    if (body->coded()) {
      retire(c, stripes, *body);
    } else {
      c.applied.coded.push_back(body->number);
    }
    body->coding = {finish.attempt, set->id, coded.crcs};
    ++set->bodies;
    set->bytes += body->size;
    set->fragment_bytes += set->geometry_of(*body).fragment_bytes();
    c.write(key, *body);
  }
  stripes.attempt = stripes.attempt_set = 0;
  return write_stripes(c, std::move(stripes));
}

Result<Reply> apply(Context& c, const MoveSlot& move) {
  DRUMLIN_ASSIGN(Stripes stripes, read_stripes(c.rows, c.keys));
  Slot* const slot = find_slot(stripes, move.set, move.slot);
  if (slot == nullptr) return aborted_coding();
  slot->successor = move.node == 0 ? Assignment() : Assignment{move.node, number_of_entry(c)};
  if (stripes.attempt_set == move.set) stripes.attempt = stripes.attempt_set = 0;
  return write_stripes(c, std::move(stripes));
}

Result<Reply> apply(Context& c, const SwitchSlot& next) {
  DRUMLIN_ASSIGN(Stripes stripes, read_stripes(c.rows, c.keys));
  Slot* const slot = find_slot(stripes, next.set, next.slot);
  if (slot == nullptr || slot->successor.node == 0 || slot->successor.number != next.assignment)
    return aborted_coding();
  *slot = {slot->successor, {}};
  return write_stripes(c, std::move(stripes));
}

Result<Reply> apply(Context& c, const ForgetFragments& forget) {
  DRUMLIN_ASSIGN(Stripes stripes, read_stripes(c.rows, c.keys));
  for (const ForgetFragments::Body& body : forget.bodies) {
    const std::string key = c.keys.retired(body.number, body.attempt);
    DRUMLIN_ASSIGN(const auto row, c.read<RetiredBody>(key, "retired body"));
    if (!row) continue;
    c.rows.remove(key);
    if (StripeSet* const set = stripes.find(row->body.coding.set)) --set->retired;
  }
  return write_stripes(c, std::move(stripes));
}

}  // namespace drumlin::shard

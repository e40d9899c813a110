#include "replica/packs/shard_packer.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "replica/read_state.h"

namespace drumlin::replica {
namespace {

constexpr Duration kAfterFailedPack = 3s;
constexpr Duration kAfterFailedUrgentPack = 500ms;
constexpr Duration kMinSkipTime = 3s;
// A look for sources reads a row of each pack, so its pause grows with their number.
constexpr Duration kMinSourcePause = 1s;
constexpr Duration kSourcePausePerPack = 10ms;
constexpr uint32_t kScannedRows = 1024;
constexpr size_t kMaxSkippedBodies = 65'536;

}  // namespace

ShardPacker::ShardPacker(const Parts& parts, Group& group)
    : parts_(parts),
      services_(parts.services),
      group_(group),
      shard_(static_cast<uint32_t>(group.id().value())),
      term_(group.core().term()) {}

bool ShardPacker::leads() const {
  const raft::Raft& core = group_.core();
  return core.role() == raft::Role::kLeader && core.term() == term_ && !core.state_lost() &&
         !parts_.stop.cancelled();
}

// A cluster that has lost its registry counts the requests from the beginning again.
bool ShardPacker::has_new_request() const {
  return packing_ && packing_->min_body_bytes != 0 && policy().changes != 0 &&
         (policy().hurries != packing_->hurries || policy().rewrites != packing_->rewrites);
}

bool ShardPacker::must_scan() const {
  return policy().on && packing_ && !packing_->scanned;
}

// The last entry whose bodies may be packed, and how many bytes they must have.
ShardPacker::BodyInputs ShardPacker::body_inputs(const Conditions& conditions) const {
  if (conditions.pressed_bytes) return {group_.applied().value(), *conditions.pressed_bytes};
  return {std::max(conditions.aged.value(), packing_ ? packing_->hurried_at : 0),
          services_.options.packs.min_bytes};
}

ShardPacker::SourceInputs ShardPacker::source_inputs(const Conditions& conditions) const {
  const LogIndex aged = needs_room() ? group_.applied() : conditions.aged;
  return {aged.value(), totals().pack_bytes, totals().member_bytes, conditions.lost, needs_room()};
}

// Then waste does not wait for more, and nothing is copied that frees no space.
bool ShardPacker::needs_room() const {
  const Space& space = parts_.space;
  return space.copies_on_drives() ? space.drives_are_full() : space.runs_low();
}

bool ShardPacker::may_have_bodies(const Conditions& conditions) const {
  const BodyInputs inputs = body_inputs(conditions);
  return policy().on && totals().waiting_bodies > 0 && without_bodies_ != inputs &&
         (has_requested_bodies_ || totals().waiting_bytes >= std::get<1>(inputs) ||
          totals().waiting_bodies >= services_.options.packs.max_bodies);
}

bool ShardPacker::may_have_sources(const Conditions& conditions) const {
  return totals().packs > 0 && now() >= sources_again_ &&
         without_sources_ != source_inputs(conditions);
}

bool ShardPacker::has_work(const Conditions& conditions) const {
  if (!leads() || now() < retry_at_) return false;
  if (blockage_.since != kNever) return true;  // only a step finds out that the work has gone
  return !packing_ || has_new_request() || may_scan() || now() >= skipped_until_ ||
         may_have_bodies(conditions) || may_have_sources(conditions);
}

PackingReport ShardPacker::report() const {
  PackingReport out;
  out.add(totals());
  out.shards = packing_ && !has_new_request() ? 1 : 0;
  out.unscanned = must_scan() ? 1 : 0;
  const bool has_bodies = policy().on && has_requested_bodies_ && totals().waiting_bodies > 0;
  out.requested = must_scan() || has_bodies || (has_requested_sources_ && totals().packs > 0);
  out.problem = failure_;
  if (out.problem.empty() && !(skipped_bodies_.empty() && skipped_packs_.empty()))
    out.problem = "a body could not be read; if that lasts, `drumlin admin verify --deep` names it";
  return out;
}

void ShardPacker::step(const Conditions& conditions) {
  const Status done = work(conditions);
  failure_ = done.is(Code::kNotLeader) ? "" : done.message();
  if (done.ok()) return;
  services_.runtime.probe("packs.step_failed");
  if (!failure_.empty()) blockage_ = {std::min(blockage_.since, now()), failure_};
  forget_looks();
  retry_at_ = now() + (conditions.pressed_bytes ? kAfterFailedUrgentPack : kAfterFailedPack);
}

void ShardPacker::forget_looks() {
  without_bodies_.reset();
  without_sources_.reset();
  sources_again_ = {};
}

void ShardPacker::skip_for_a_while() {
  skipped_until_ =
      std::min(skipped_until_, now() + std::max(kMinSkipTime, services_.options.coding_age));
}

Status ShardPacker::work(const Conditions& conditions) {
  if (!packing_) {
    DRUMLIN_ASSIGN(packing_, read_state(services_, group_, shard::read_packing));
  }
  if (has_new_request() || now() >= skipped_until_) {
    skipped_bodies_.clear();
    skipped_packs_.clear();
    skipped_until_ = kNever;
    forget_looks();
  }
  if (has_new_request()) {
    return change_packing(
        shard::HurryPacks{policy().hurries, policy().rewrites, policy().waste_percent});
  }
  // The rows of a scan take space, so a full drive is relieved by turns.
  if (may_scan() && !parts_.health.lacks_room_for_small_bodies(group_)) return scan();
  std::vector<uint64_t> sources;
  if (may_have_sources(conditions)) {
    DRUMLIN_ASSIGN(shard::ChosenSources chosen, look_for_sources(conditions));
    if (!chosen.unused.empty()) return release(std::move(chosen.unused));
    sources = std::move(chosen.sources);
  }
  // Otherwise steady writes would keep the waste for good, and waste keeps a full drive full.
  if (!sources.empty() && !std::exchange(repacked_last_, true)) return repack(sources);
  repacked_last_ = false;
  if (may_have_bodies(conditions)) {
    DRUMLIN_ASSIGN(const bool packed, pack_waiting(conditions));
    if (packed) return {};
  }
  if (!sources.empty()) return repack(sources);
  blockage_ = {};
  return may_scan() ? scan() : Status();
}

Status ShardPacker::propose(shard::Payload command) {
  if (!leads()) return not_leader({});
  DRUMLIN_ASSIGN(
      const std::string bytes,
      parts_.requests.propose(shard_, shard::encode(shard::command_of(std::move(command))),
                              now() + services_.options.request_timeout));
  DRUMLIN_ASSIGN(const shard::Reply reply, shard::decode_reply(bytes));
  if (reply.code == Code::kOk) return {};
  return {Code::kAborted, fmt::format("shard {} has refused a step of packing", shard_)};
}

// For the commands that change the row.
Status ShardPacker::change_packing(shard::Payload command) {
  forget_looks();
  has_requested_bodies_ = has_requested_sources_ = true;
  const Status proposed = propose(std::move(command));
  auto row = proposed.ok() ? read_state(services_, group_, shard::read_packing) : proposed;
  packing_ = row.ok() ? std::optional(std::move(*row)) : std::nullopt;
  return row.status();
}

Status ShardPacker::release(std::vector<uint64_t> unused) {
  const uint64_t before = totals().packs;
  DRUMLIN_TRY(propose(shard::KeepPack{{}, {}, std::move(unused)}));
  services_.runtime.probe("packs.released");
  if (totals().packs < before) return {};
  return {Code::kCorrupt,
          fmt::format("the counts of a pack in shard {} are wrong: run `drumlin admin verify`",
                      shard_)};
}

Status ShardPacker::scan() {
  const uint32_t rows = services_.runtime.buggify("packs.short_scans", kScannedRows, 1U, 8U);
  // So that a simulated scan lasts while other bodies are written and packed, as a real one does.
  if (rows < kScannedRows) scan_again_ = now() + rows * 400ms;
  return change_packing(shard::ScanForPacks{services_.options.packs.min_body_bytes, rows});
}

// Spares the drives a pack that could not be kept.
Status ShardPacker::check_voters(bool needs_all) const {
  const raft::Membership& members = group_.core().members();
  for (const NodeId node : members.all()) {
    if (needs_all && members.votes(node) && !services_.nodes.connected(node)) {
      return {Code::kUnavailable,
              fmt::format("node {} does not answer, and every voter must have a pack before its "
                          "bodies leave the system drives",
                          node.value())};
    }
  }
  return {};
}

Result<shard::ChosenSources> ShardPacker::look_for_sources(const Conditions& conditions) {
  const SourceInputs inputs = source_inputs(conditions);
  const shard::SourceRules rules{services_.options.packs, packing_.value(), std::get<0>(inputs),
                                 conditions.lost,         skipped_packs_,   std::get<bool>(inputs)};
  DRUMLIN_ASSIGN(shard::ChosenSources chosen,
                 read_state(services_, group_, [&](const auto& view, const auto& keys) {
                   return shard::choose_sources(view, keys, rules);
                 }));
  has_requested_sources_ = chosen.is_requested;
  if (chosen.unused.empty() && chosen.sources.empty()) {
    without_sources_ = inputs;
    sources_again_ =
        now() + kMinSourcePause + kSourcePausePerPack * static_cast<int64_t>(totals().packs);
  }
  return chosen;
}

// Returns whether there were enough.
Result<bool> ShardPacker::pack_waiting(const Conditions& conditions) {
  const BodyInputs inputs = body_inputs(conditions);
  DRUMLIN_ASSIGN(const shard::ChosenBodies chosen,
                 read_state(services_, group_, [&](const auto& view, const auto& keys) {
                   return shard::choose_waiting(view, keys, services_.options.packs,
                                                std::get<0>(inputs), skipped_bodies_);
                 }));
  has_requested_bodies_ =
      !chosen.bodies.empty() && chosen.bodies.front().id.index <= packing_.value().hurried_at;
  const bool is_due =
      has_requested_bodies_ || chosen.is_full || chosen.bytes >= std::get<1>(inputs);
  if (chosen.bodies.empty() || !is_due || skipped_bodies_.size() >= kMaxSkippedBodies) {
    without_bodies_ = inputs;
    return false;
  }
  if (parts_.space.drives_are_full()) {
    return Status(Code::kNoSpace, fmt::format("the data drives of node {} are full",
                                              services_.options.self.value()));
  }
  DRUMLIN_TRY(check_voters(!parts_.health.lacks_room_for_small_bodies(group_)));
  const auto fill = [&](PackWriter& writer) -> Result<std::vector<uint64_t>> {
    DRUMLIN_ASSIGN(const auto left_out, writer.add_waiting(chosen.bodies));
    DRUMLIN_TRY(skip_if_waiting(left_out));
    return std::vector<uint64_t>();
  };
  DRUMLIN_TRY(write_pack({.is_urgent = conditions.pressed_bytes.has_value()}, fill));
  return true;
}

// The others were deleted meanwhile.
Status ShardPacker::skip_if_waiting(const std::vector<shard::InlineId>& bodies) {
  if (bodies.empty()) return {};
  std::vector<shard::InlineId> waiting;
  DRUMLIN_TRY(read_state(services_, group_, [&](const auto& view, const auto& keys) -> Status {
    for (const shard::InlineId& id : bodies) {
      DRUMLIN_ASSIGN(const auto row, shard::read_waiting(view, keys, id));
      if (row) waiting.push_back(id);
    }
    return {};
  }));
  skipped_bodies_.insert(waiting.begin(), waiting.end());
  if (!waiting.empty()) skip_for_a_while();
  return {};
}

// The sources may have more redundancy than a majority, so all voters are needed in any case.
Status ShardPacker::repack(const std::vector<uint64_t>& sources) {
  DRUMLIN_TRY(check_voters(/*needs_all=*/true));
  const auto fill = [&](PackWriter& writer) -> Result<std::vector<uint64_t>> {
    for (const uint64_t source : sources) {
      DRUMLIN_ASSIGN(const auto left_out, writer.add_members_of(source));
      if (left_out.empty()) continue;
      skipped_packs_.insert(source);
      skip_for_a_while();
    }
    return sources;
  };
  return write_pack({.frees_space = true}, fill);
}

// `fill` returns the sources.
Status ShardPacker::write_pack(
    PackWriter::Options options,
    const std::function<Result<std::vector<uint64_t>>(PackWriter&)>& fill) {
  const Duration timeout = services_.options.request_timeout;
  DRUMLIN_ASSIGN(const auto upload, services_.pack_transport->begin(shard_, now() + timeout));
  PackWriter writer(services_, group_, *upload, options, parts_.stop);
  bool is_kept = false;
  const auto write = [&]() -> Status {
    DRUMLIN_ASSIGN(std::vector<uint64_t> sources, fill(writer));
    DRUMLIN_ASSIGN(shard::KeepPack pack, writer.finish());
    const uint64_t bytes = pack.large.size;
    if (bytes == 0) {
      retry_at_ = now() + kAfterFailedUrgentPack;
      return {};
    }
    const bool repacks = !sources.empty();
    pack.sources = std::move(sources);
    const Duration delay = services_.runtime.buggify("packs.late_keep", Duration(0), 500ms, 1500ms);
    if (delay > 0ms) services_.runtime.sleep_for(delay, &parts_.stop).ignore();
    DRUMLIN_TRY(propose(std::move(pack)));
    is_kept = true;
    blockage_ = {};
    repacks ? services_.runtime.probe("packs.repacked") : services_.runtime.probe("packs.kept");
    (repacks ? parts_.repacked : parts_.packed).Increment(static_cast<double>(bytes));
    return {};
  };
  Status written = write();
  if (!is_kept) upload->drop(now() + timeout);
  return written;
}

}  // namespace drumlin::replica

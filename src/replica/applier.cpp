#include "replica/applier.h"

#include <algorithm>

#include "base/concurrency/no_yield.h"
#include "replica/packs/inline_reader.h"
#include "shard/coding/rows.h"
#include "shard/large/parts.h"
#include "shard/large/rows.h"
#include "shard/query.h"
#include "shard/read_value.h"
#include "shard/recovery/restart.h"
#include "shard/tiers/rows.h"
#include "shard/upkeep.h"

namespace drumlin::replica {
namespace {

constexpr size_t kMaxBytesOnReactor = 256 << 10;

bodies::BodyKey key_of(const shard::BodyId& id, uint32_t generation) {
  return {id.shard, generation, id.index, id.ordinal};
}

// Limits how many rows an entry reads on the reactor. An object may have 10,000 parts: reading
// those blocks too long and belongs in an offload job.
class ReadLimitedView final : public kv::View {
 public:
  explicit ReadLimitedView(const kv::View& all) : all_(all) {}
  Result<std::optional<std::string>> get(std::string_view key) const override {
    if (++reads_ > kMost) return Status(Code::kWouldBlock, "too many reads for the reactor");
    return all_.get(key);
  }
  std::unique_ptr<kv::Cursor> cursor(std::string_view lower,
                                     std::string_view upper) const override {
    return all_.cursor(lower, upper);
  }

 private:
  static constexpr size_t kMost = 100;
  const kv::View& all_;
  mutable size_t reads_ = 0;
};

// The kv is intact, but this node cannot apply what the other replicas can: the entry is from a
// later release, or a setting is lower here. If it went on, its state would differ from theirs.
[[noreturn]] void must_know(Services& services, const std::string& what, const Status& why) {
  services.runtime.halt(what + ": " + why.message());
  DRUMLIN_UNREACHABLE("halt() returned");
}

}  // namespace

Result<std::unique_ptr<Applier>> Applier::open(Services& services, uint32_t shard) {
  std::unique_ptr<Applier> out(new Applier(services, shard));
  const auto view = services.kv.snapshot(kv::Access::kBlocking);
  DRUMLIN_TRY(out->load(*view).with_context("shard " + std::to_string(shard)));
  return out;
}

namespace {

// Reads which generation is current: the first one if no snapshot was ever installed.
Result<shard::Installed> pointer_of(const kv::View& view, uint32_t number) {
  DRUMLIN_ASSIGN(const auto pointer, view.get(shard::Keys(number, 0).meta()));
  if (!pointer) return shard::Installed{1, LogIndex(), Term()};
  return shard::decode_installed(*pointer);
}

Status read_members(const kv::View& view, const shard::Keys& keys,
                    std::optional<raft::Membership>& out) {
  DRUMLIN_ASSIGN(const auto row, view.get(keys.members()));
  if (!row) return {};
  DRUMLIN_ASSIGN(out, raft::Membership::decode(*row));
  return {};
}

// Ignores the record of the generation, which stays when a replica is dropped.
bool has_rows(const kv::View& view, uint32_t number) {
  const auto cursor =
      view.cursor(shard::Keys(number, 0).meta() + '\0', shard::Keys(number + 1, 0).all());
  return cursor->valid() || !cursor->status().ok();
}

}  // namespace

Result<RecoveredLogs::Base> Applier::base(kv::Kv& kv, uint32_t number) {
  const auto view = kv.snapshot(kv::Access::kBlocking);
  DRUMLIN_ASSIGN(const shard::Installed last, pointer_of(*view, number));
  shard::Shard shard(number, last.generation);
  DRUMLIN_TRY(shard.load_meta(*view).with_context("shard " + std::to_string(number)));
  RecoveredLogs::Base out{shard.applied(), shard.applied_term()};
  out.is_snapshot = last.index == out.applied;
  DRUMLIN_TRY(read_members(*view, shard.keys(), out.members));
  return out;
}

Status Applier::load(const kv::View& view) {
  DRUMLIN_ASSIGN(const shard::Installed last, pointer_of(view, number_));
  generation_ = last.generation;
  installed_ = last.index;
  installed_term_ = last.term;
  shard_ = std::make_unique<shard::Shard>(number_, generation_, services_.options.known_level);
  shard_->set_probes(services_.runtime.probes());
  DRUMLIN_TRY(shard_->load(view));
  found_rows_ = applied() != LogIndex() || has_rows(view, number_);
  return read_members(view, keys(), loaded_members_);
}

Status Applier::try_apply(const raft::Entry& entry, std::string& reply) {
  const NoYield no_yield;
  DRUMLIN_CHECK(!locked());
  if (services_.runtime.buggify("kv.write_would_block")) return {Code::kWouldBlock, "buggify"};
  // The store would refuse to write so much on the reactor, but only after the batch was made.
  if (entry.data.size() > kMaxBytesOnReactor) return {Code::kWouldBlock, "a large entry"};
  const Status status = apply_on(ReadLimitedView(services_.kv), kv::Access::kNonBlocking, entry,
                                 batch_for(entry), reply, effects_);
  if (status.is(Code::kWouldBlock)) return status;
  DRUMLIN_TRY(or_broken(status));
  effects_.unlocked = shard_->commit_applied();
  return {};
}

Status Applier::apply(const raft::Entry& entry, std::string& reply) {
  const ShardJobs::Permit permit = jobs_.to_change();
  if (entry.index <= applied()) return {Code::kCancelled, "a snapshot already includes the entry"};
  Status status;
  kv::Batch batch = batch_for(entry);
  services_.runtime.offload([&] {
    const auto view = services_.kv.snapshot(kv::Access::kBlocking);
    status = apply_on(*view, kv::Access::kBlocking, entry, std::move(batch), reply, effects_);
  });
  DRUMLIN_TRY(or_broken(status));
  // On the reactor and not in the job, because other fibers read applied() meanwhile.
  effects_.unlocked = shard_->commit_applied();
  return {};
}

bool Applier::fits_run(const raft::Entry& entry) {
  const std::string_view command = entry.command();
  return !command.empty() && command.size() <= kMaxBytesOnReactor &&
         (shard::is_kind<shard::Put>(command) || shard::is_kind<shard::PutIf>(command) ||
          shard::is_kind<shard::Delete>(command) || shard::is_kind<shard::DeleteIf>(command));
}

std::optional<Applier::Run> Applier::begin_run(std::vector<Run::Step> steps) {
  const NoYield no_yield;
  std::optional<ShardJobs::Permit> permit = jobs_.try_to_change();
  if (!permit) return std::nullopt;
  for (Run::Step& step : steps)
    step.batch = batch_for(step.entry);
  before_run_ = Counters{applied(),  applied_term(), time(),        level(),      site(),
                         position(), last_event(),   next_expiry(), state_hash(), packs()};
  return Run{std::move(*permit), std::move(steps)};
}

void Applier::apply_run(Run& run) {
  auto step = run.steps.begin();
  for (; step != run.steps.end(); ++step) {
    run.failure = services_.runtime.buggify("kv.write_would_block")
                      ? Status(Code::kWouldBlock, "buggify")
                      : apply_on(ReadLimitedView(services_.kv), kv::Access::kNonBlocking,
                                 step->entry, std::move(step->batch), step->reply, step->effects);
    if (!run.failure.ok()) break;
    const bool unlocked = shard_->commit_applied();
    DRUMLIN_CHECK(!unlocked);
  }
  run.steps.erase(step, run.steps.end());
}

Status Applier::end_run(Run& run) {
  const NoYield no_yield;
  const ShardJobs::Permit ending = std::move(run.permit);
  before_run_.reset();
  return run.failure.is(Code::kWouldBlock) ? run.failure : or_broken(run.failure);
}

// An empty batch that knows where the log has the entry's bodies. On the reactor, which owns the log.
kv::Batch Applier::batch_for(const raft::Entry& entry) {
  kv::Batch batch;
  batch.reserve(8);  // enough for a PUT
  if (level() < shard::kBodiesInLog) return batch;
  if (auto loan = services_.wal.lend(group_, entry.index, entry.data.size())) {
    batch.set_origin(entry.data.view(), std::move(loan->file), loan->offset);
  }
  return batch;
}

// Everything except shard_->commit_applied().
Status Applier::apply_on(const kv::View& view, kv::Access access, const raft::Entry& entry,
                         kv::Batch batch, std::string& reply, Effects& effects) {
  const std::string_view command = entry.command();
  if (entry.kind == raft::EntryKind::kMembership)
    batch.put(keys().members(), std::string(entry.data.view()));
  if (services_.watch != nullptr) {
    services_.watch->applying(group_, entry.index, rows_of(generation_), batch);
  }
  DRUMLIN_ASSIGN(shard::Applied applied,
                 shard_->apply(view, batch, entry.index, entry.term, command));
  for (const shard::BodyEffect& effect : applied.bodies) {
    const bodies::BodyKey key = key_of(effect.id, generation_);
    if (effect.put) batch.set_label(effect.label);
    DRUMLIN_TRY(effect.put ? services_.bodies.put(key, entry.data.slice(effect.bytes), batch)
                           : services_.bodies.drop(key, effect.size, batch));
  }
  const auto count = [&](shard::Change::What what) {
    return static_cast<size_t>(std::ranges::count(applied.changes, what, &shard::Change::what));
  };
  const size_t written = count(shard::Change::What::kObjectWritten);
  const size_t deleted = count(shard::Change::What::kObjectDeleted);
  applied.changes.clear();  // the write can reuse their memory
  DRUMLIN_TRY(services_.kv.write(batch, access));
  reply = std::move(applied.reply);
  effects = {std::move(applied.gone), std::move(applied.coded), written, deleted,
             applied.held_for_readers};
  // Reported before the reply: after a crash the kv may hold this entry although no client got one.
  if (services_.watch != nullptr) {
    services_.watch->applied(group_, entry.index, entry.term, command, reply);
  }
  return {};
}

std::string Applier::rows_of(uint32_t generation) const {
  return shard::Keys(number_, generation).all();
}

void Applier::in_job(const std::function<Status()>& work) {
  const Status status = services_.runtime.offload([&] { return work(); });
  if (!status.ok()) kv_is_broken(services_, status);
}

Applier::Leftovers Applier::leftovers(const shard::FeedLimits& limits, WallTime earliest) {
  const auto view = services_.kv.snapshot(kv::Access::kBlocking);
  const shard::Keys now = keys();
  const WallTime date = std::min(time().date, earliest);
  const shard::ShardSite role = site();
  const auto find = [&]() -> Result<Leftovers> {
    DRUMLIN_ASSIGN(shard::Leftovers bodies, shard::leftovers(*view, now));
    DRUMLIN_ASSIGN(auto upkeep, shard::upkeep_of(*view, now, role, limits, date));
    return Leftovers{std::move(bodies), std::move(upkeep)};
  };
  Result<Leftovers> found = services_.runtime.offload([&] { return find(); });
  if (found.ok()) return std::move(*found);
  if (!can_go_on(services_, found.status())) kv_is_broken(services_, found.status());
  return {};
}

std::optional<Applier::Bytes> Applier::count_bytes() {
  const auto view = services_.kv.snapshot(kv::Access::kBlocking);
  Bytes bytes{.local = packs().waste_bytes()};
  const auto add = [&bytes](auto /*bucket*/, const shard::BucketRow& row) {
    if (!row.usage.partial) bytes.objects += row.usage.bytes;
    if (!row.retained.partial) bytes.local += row.retained.bytes;
    return Status();
  };
  const Status read = services_.runtime.offload([&, now = keys()]() -> Status {
    DRUMLIN_TRY(shard::each_row<shard::BucketRow>(*view, now.row(""), add));
    bytes.local += bytes.objects;
    DRUMLIN_ASSIGN(const shard::TierUsages tiers, shard::read_tier_usages(*view, now));
    for (const shard::TierUsage& tier : tiers.each)
      bytes.local -= std::min(bytes.local, tier.bytes);
    DRUMLIN_ASSIGN(const shard::Stripes stripes, shard::read_stripes(*view, now));
    for (const shard::StripeSet& set : stripes.sets) {
      // With one data fragment, each replica has a whole copy.
      if (set.scheme.data > 1) bytes.striped += set.bytes;
    }
    bytes.striped = std::min(bytes.striped, bytes.local);
    return {};
  });
  return read.ok() ? std::optional(bytes) : std::nullopt;
}

Applier::Image Applier::image() {
  const ShardJobs::Permit permit = jobs_.to_change();
  return {services_.kv.snapshot(kv::Access::kBlocking), rows_of(generation_), applied()};
}

void Applier::discard_staged() {
  const std::string first = rows_of(generation_ + 1);
  const std::string end = shard::Keys::after_prefix(rows_of(UINT32_MAX));
  in_job([&] { return erase(services_.kv, first, end); });
}

std::vector<uint32_t> Applier::lacking(const std::vector<SnapshotPart::Row>& rows) {
  std::vector<uint32_t> out;
  if (std::ranges::none_of(rows, &SnapshotPart::Row::offered)) return out;
  in_job([&, prefix = rows_of(generation_ + 1)]() -> Status {
    DRUMLIN_ASSIGN(out, lacking_rows(services_.kv, prefix, rows));
    return {};
  });
  return out;
}

void Applier::stage(const RowRange& range, bool flush) {
  in_job([&, prefix = rows_of(generation_ + 1)]() -> Status {
    DRUMLIN_TRY(stage_rows(services_.kv, prefix, range));
    return flush ? services_.kv.flush() : Status();
  });
}

std::unique_ptr<shard::Shard> Applier::next_shard() const {
  auto next =
      std::make_unique<shard::Shard>(number_, generation_ + 1, services_.options.known_level);
  next->set_probes(services_.runtime.probes());
  return next;
}

// Runs in an offload job.
Status Applier::turn_to(const shard::Installed& next) {
  kv::Batch batch;
  batch.put(shard::Keys(number_, 0).meta(), shard::encode(next));
  DRUMLIN_TRY(services_.kv.write(batch, kv::Access::kBlocking));
  // A flush makes all earlier writes durable, the rows of the new generation included.
  return services_.kv.flush();
}

// On the reactor and not in the job, because other fibers read applied() meanwhile.
void Applier::turned(const shard::Installed& next, std::unique_ptr<shard::Shard> shard) {
  generation_ = next.generation;
  installed_ = next.index;
  installed_term_ = next.term;
  shard_ = std::move(shard);
}

bool Applier::install(LogIndex index, Term term) {
  const ShardJobs::Permit permit = jobs_.to_change();
  if (applied() >= index) return false;
  const shard::Installed now{generation_ + 1, index, term};
  auto next = next_shard();
  bool sound = false;
  Status loaded;
  std::optional<raft::Membership> members;
  in_job([&]() -> Status {
    const auto view = services_.kv.snapshot(kv::Access::kBlocking);
    loaded = next->load(*view);
    if (loaded.ok()) loaded = read_members(*view, next->keys(), members);
    sound = loaded.ok() && next->applied() == index;
    if (!sound) return loaded.is(Code::kIo) ? loaded : Status();
    return turn_to(now);
  });
  if (loaded.is(Code::kUnsupported)) {
    must_know(services_, "shard " + group_.to_string() + " cannot take the leader's state", loaded);
  }
  if (!sound) return false;
  loaded_members_ = std::move(members);
  turned(now, std::move(next));
  return true;
}

void Applier::rebuild() {
  const ShardJobs::Permit permit = jobs_.to_change();
  const shard::Installed now{generation_ + 1, LogIndex(), Term()};
  discard_staged();  // a snapshot that was cut short has left rows there
  auto next = next_shard();
  in_job([&]() -> Status {
    DRUMLIN_TRY(next->load(*services_.kv.snapshot(kv::Access::kBlocking)));
    return turn_to(now);
  });
  turned(now, std::move(next));
}

void Applier::restart(const shard::Restart& order) {
  const ShardJobs::Permit permit = jobs_.to_change();
  const shard::Installed now{generation_, LogIndex(order.index), Term(order.term)};
  auto next = std::make_unique<shard::Shard>(number_, generation_, services_.options.known_level);
  next->set_probes(services_.runtime.probes());
  std::optional<raft::Membership> members;
  in_job([&]() -> Status {
    kv::Batch batch;
    DRUMLIN_TRY(shard::restart_shard(*services_.kv.snapshot(kv::Access::kBlocking), next->keys(),
                                     order, batch));
    batch.put(shard::Keys(number_, 0).meta(), shard::encode(now));
    DRUMLIN_TRY(services_.kv.write(batch, kv::Access::kBlocking));
    DRUMLIN_TRY(services_.kv.flush());
    const auto view = services_.kv.snapshot(kv::Access::kBlocking);
    DRUMLIN_TRY(next->load(*view));
    return read_members(*view, next->keys(), members);
  });
  loaded_members_ = std::move(members);
  turned(now, std::move(next));
}

void Applier::sweep() {
  const std::string first = rows_of(1);
  const std::string end = rows_of(generation_);
  if (first < end) in_job([&] { return erase(services_.kv, first, end); });
}

// Without another copy of the data, damage must cost only the damaged rows, not the whole kv.
Status Applier::or_broken(Status status) {
  if (status.ok() || (status.is(Code::kCorrupt) && has_last_copy(services_))) return status;
  if (status.is(Code::kUnsupported)) {
    must_know(services_,
              "shard " + group_.to_string() + " cannot apply entry " + (applied() + 1).to_string(),
              status);
  }
  kv_is_broken(services_, status);
}

Result<QueryReply> Applier::query(const QueryRequest& request, Instant deadline,
                                  PackedReads& packed) {
  packed.wanted.clear();
  const auto on_reactor = [&]() -> Result<QueryReply> {
    if (services_.runtime.buggify("kv.read_would_block")) return Status(Code::kWouldBlock);
    return query_on(services_.kv, request, shard::Shard::Cache::kUse, packed);
  };
  const bool at_once = jobs_.reactor_may_read();
  if (at_once) {
    auto reply = on_reactor();
    if (!reply.is(Code::kWouldBlock)) return or_broken(std::move(reply));
  }
  const auto permit = jobs_.to_read(deadline);
  // The caller has stopped waiting, and other queries need the shard.
  if (!permit.ok() || services_.runtime.clock().now() >= deadline ||
      services_.runtime.buggify("replica.late_query")) {
    services_.runtime.probe("replica.query_too_late");
    return Status(Code::kTimeout, "the shard was busy until after the deadline");
  }
  Result<QueryReply> reply = at_once ? Status(Code::kWouldBlock) : on_reactor();
  if (reply.is(Code::kWouldBlock)) {
    services_.runtime.offload([&] {
      const auto view = services_.kv.snapshot(kv::Access::kBlocking);
      reply = query_on(*view, request, shard::Shard::Cache::kBypass, packed);
    });
  }
  return or_broken(std::move(reply));
}

// Halts the node if its disk cannot return the data, so that another replica becomes leader.
// kCorrupt may also be an error of the query.
Result<QueryReply> Applier::or_broken(Result<QueryReply> reply) {
  const bool damaged = reply.is(Code::kCorrupt) && !services_.kv.upkeep().damage().ok();
  if (reply.is(Code::kIo) || (damaged && !has_last_copy(services_)))
    kv_is_broken(services_, reply.status());
  if (reply.is(Code::kCorrupt) && has_last_copy(services_)) {
    services_.observer.log.error("replica",
                                 "the requested data is damaged, and no other node has a copy",
                                 {{"shard", group_}, {"why", reply.status().message()}});
  }
  return reply;
}

Result<QueryReply> Applier::query_on(const kv::View& view, const QueryRequest& request,
                                     shard::Shard::Cache cache, PackedReads& packed) const {
  InlineReader reader(services_.bodies, view, *shard_, packed);
  QueryReply out;
  const size_t max_listed_bytes = services_.runtime.buggify(
      "replica.short_listings", shard::kMaxListedBytes, size_t{1}, size_t{1000});
  shard::QueryBodies bodies{
      [&reader](const shard::BodyId& id, uint64_t size) { return reader.read_whole(id, size); }};
  DRUMLIN_ASSIGN(out.reply, shard_->query(view, request.query, max_listed_bytes, cache, &bodies));
  if (!bodies.listed.empty()) out.body = Blob(std::move(bodies.listed));
  if (!request.want_body) return out;
  if (shard::is_for_several(request.query)) {
    DRUMLIN_ASSIGN(out.body, reader.read_several(out.reply, bodies.values, request.max_body));
    return out;
  }
  DRUMLIN_ASSIGN(const auto& decoded, shard::decode_get_object_reply(out.reply));
  const std::optional<shard::ObjectRecord>& object = decoded.object;
  if (!object) return out;
  const bool elsewhere = object->body.kind != shard::BodyKind::kInline;
  ByteRange::Extent extent = request.range.resolve(object->size);
  // An encrypted body can be read as a whole alone. The asker cuts the range out of it.
  if (!elsewhere && !object->attributes.seal.empty() && extent.count > 0) {
    extent = ByteRange().resolve(object->size);
  }
  out.unsatisfiable = extent.unsatisfiable;
  out.first = extent.first;
  if (extent.count == 0) return out;
  out.body_left_out = elsewhere || extent.count > request.max_body;
  if (elsewhere) {
    DRUMLIN_ASSIGN(out.reply,
                   shard::with_parts(view, keys(), out.reply, extent.first, extent.count));
    return out;
  }
  if (bodies.values.size() == 1 && !bodies.values[0].empty()) {
    std::string& value = bodies.values[0];
    if (!out.body_left_out) out.body = Blob(std::move(value).substr(extent.first, extent.count));
  } else if (out.body_left_out) {
    out.body_here = key_of(object->body, generation_);
  } else {
    DRUMLIN_ASSIGN(out.body, reader.read(object->body, object->size, extent.first, extent.count));
  }
  return out;
}

}  // namespace drumlin::replica

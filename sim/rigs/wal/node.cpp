#include "sim/rigs/wal/node.h"

#include <algorithm>
#include <utility>

namespace drumlin::sim {
namespace {

constexpr uint32_t kVoters = 9;  // with the header more than a sector

bool has_file(const SimDisk& disk, const std::string& directory, std::string_view name) {
  const auto files = disk.list(directory);
  return files.ok() &&
         std::ranges::any_of(*files, [&](const DirEntry& each) { return each.name == name; });
}

World::Options small_world() {
  World::Options options;
  options.trace.ring = 1;
  return options;
}

}  // namespace

LogNode::LogNode(const Options& options, const Say& say, Findings& findings)
    : options_(options),
      say_(say),
      findings_(findings),
      world_(options.seed, small_world()),
      machine_(world_.add_machine(NodeId(1))) {
  disk_.votes.groups.resize(kVoters);
  world_.chaos().set_percent(options.buggify);
  machine_.on_exit([this](Exit how) { ended(how); });
  machine_.disk().set_fault_hook([this](const IoCall& call) -> Status {
    if (fails_in_ == 0 || call.kind != failing_) return {};
    if (fails_in_ > 1) {
      --fails_in_;
      return {};
    }
    if (--fails_for_ == 0) fails_in_ = 0;
    ++disk_errors_.failed_calls;
    disk_errors_.failed_sync |= call.kind == IoKind::kSync;
    this->say("a disk call fails: " + std::string(io_name(call.kind)) + " " +
              std::string(call.path));
    return {Code::kIo, "the disk fails"};
  });
}

LogNode::Users* LogNode::users() {
  if (running() && users_ != nullptr) return users_;
  if (running()) machine_.kill();
  ++boots_;
  disk_errors_ = {};
  opened_.reset();
  machine_.boot([this](Runtime& runtime) { live(runtime); });
  findings_.require_progress(run_until([this] { return opened_.has_value(); }),
                             "a start does not come to its end");
  if (!running() || !opened_) return nullptr;
  if (opened_->ok()) return users_;
  machine_.kill();
  refused(*opened_);
  return nullptr;
}

bool LogNode::run_until(const std::function<bool()>& done) {
  return world_.run_until([&] { return !running() || done(); }, world_.now() + 60s);
}

// The process's first fiber, whose stack holds what the other fibers use.
void LogNode::live(Runtime& runtime) {
  observe::Log log(
      runtime.clock(), machine_.id(), observe::Level::kInfo,
      say_ ? [this](observe::Level, std::string_view line) { say(line); } : observe::LogSink());
  const observe::Observer observer{log, metrics_, nullptr};
  Users users;
  users.log.emplace(runtime, observer, machine_.disk(), disk_errors_, disk_.log, findings_);
  if (options_.votes) {
    users.votes.emplace(runtime, observer, machine_.disk(), disk_.votes, findings_);
  }
  if (options_.identity) {
    users.identity.emplace(runtime, observer, machine_.disk(), disk_errors_, disk_.identity,
                           findings_);
  }
  opened_ = open(users);
  users_ = &users;
  WaitQueue forever(runtime.scheduler(), runtime.clock());
  (void)forever.wait();
}

Status LogNode::open(Users& users) {
  bool fresh = !disk_.begun;
  if (users.identity) {
    const Status opened = users.identity->open();
    if (!opened.ok() && !opened.is(Code::kNotFound)) return opened;
    fresh = !opened.ok();
  }
  if (users.votes) DRUMLIN_TRY(users.votes->open(!fresh));
  wal::Wal::Options options = wal;
  options.epoch = boots_ - std::min(earlier_, boots_);
  options.must_exist = !fresh;
  DRUMLIN_TRY(users.log->open(options, !blind));
  if (users.identity && fresh) DRUMLIN_TRY(users.identity->format(boots_));
  disk_.begun = true;
  return {};
}

void LogNode::ended(Exit how) {
  users_ = nullptr;
  const bool full_at_start = !opened_ && machine_.disk().limited();
  findings_.require(how != Exit::kHalted || disk_errors_.failed_calls > 0 || full_at_start,
                    "the node halts, and the disk works: ", machine_.halt_reason());
  if (how == Exit::kHalted) say("halted: " + machine_.halt_reason());
  if (how == Exit::kPowerOff || disk_errors_.failed_sync) disk_ = after_power_cut(std::move(disk_));
}

// Only what was synced must be there.
LogNode::Disk LogNode::after_power_cut(Disk disk) {
  disk.log.counted = disk.log.synced;
  return disk;
}

// A start may fail on a disk error, and must fail if data that it needs is damaged. Then the disk
// is replaced.
void LogNode::refused(const Status& why) {
  say("does not start: " + why.to_string());
  if (earlier_ > 0 && why.is(Code::kCorrupt)) return;
  if (disk_errors_.failed_calls > 0 || (why.is(Code::kNoSpace) && machine_.disk().limited()))
    return;
  const bool others_lost = disk_.votes.may_be_lost() || disk_.identity.may_be_lost();
  findings_.require(
      (others_lost || !disk_.log.damage.none() || disk_.log.file_lost) && why.is(Code::kCorrupt),
      "the disk is not damaged, and the node does not start: ", why.to_string());
  if (std::exchange(blind, false)) return;
  const LogModel& log = disk_.log;
  // The log removes files in the background, so the model may not know yet that the first is gone.
  const bool has_first_file =
      log.begins == Lsn(1) && has_file(machine_.disk(), wal.directory, "wal-0000000000000001.log");
  const bool begins_nowhere = !has_first_file && log.damage.hits_batch_header(log.entries);
  findings_.require(
      others_lost || begins_nowhere || log.damage.hits_some_header() || log.file_lost,
      "no more than records is damaged, and the node does not start: ", why.to_string());
  machine_.disk().replace(nullptr);
  disk_ = {};
  disk_.votes.groups.resize(kVoters);
}

void LogNode::power_off() {
  machine_.power_off();
  disk_ = after_power_cut(std::move(disk_));
}

void LogNode::fail(IoKind kind, uint64_t n, uint64_t times) {
  failing_ = kind;
  fails_in_ = n;
  fails_for_ = std::max<uint64_t>(times, 1);
}

void LogNode::heal() {
  fails_in_ = 0;
  machine_.crash_at_io(0, false);
  machine_.disk().limit_free(SimDisk::kNoLimit);
  machine_.disk().end_stall();
}

bool LogNode::disk_works() const {
  return !machine_.disk().limited() && !machine_.disk().slow(world_.now());
}

void LogNode::keep_image() {
  image_ = Image{machine_.disk().image(), after_power_cut(disk_)};
}

void LogNode::roll_back() {
  if (!image_) return;
  machine_.kill();
  machine_.disk().replace(image_->bytes);
  disk_ = image_->disk;
}

void LogNode::flip_log(uint64_t back, uint64_t at, unsigned bit) {
  const auto& entries = disk_.log.entries;
  if (entries.empty()) return;
  const wal::Location& place = entries[entries.size() - 1 - back % entries.size()].place;
  constexpr uint64_t kBehind = 64;  // a marker, or the beginning of the next batch
  const uint64_t offset = place.offset + at % (place.length + kBehind);
  if (!machine_.disk().flip_bit(place.file, offset, bit)) return;
  disk_.log.damage.add(place.file, offset);
  say("flipped a bit of " + place.file + " at offset " + std::to_string(offset));
}

void LogNode::lose_file(uint64_t which) {
  machine_.kill();
  const auto directory = machine_.disk().directory(wal.directory);
  if (!directory.ok()) return;
  std::vector<std::string> files;
  for (const auto& [name, inode] : (*directory)->dir.entries()) {
    if (name.starts_with("wal-")) files.push_back(wal.directory + "/" + name);
  }
  if (files.size() < 2) return;
  const std::string& file = files[which % files.size()];
  if (!disk_.log.needs(file) || !machine_.disk().remove(file).ok()) return;
  (*directory)->dir.make_durable((*directory)->dir.mark());
  disk_.log.file_lost = true;
  say("lost " + file);
}

void LogNode::start_old(uint64_t boots) {
  machine_.kill();
  earlier_ = boots;
  (void)users();
  earlier_ = 0;
}

void LogNode::flip_vote(uint64_t at) {
  constexpr uint64_t kSlotBytes = 64;
  const char* const file = at % 2 == 0 ? "hardstate.a" : "hardstate.b";
  const uint64_t offset = at / 2 % ((kVoters + 1) * kSlotBytes);
  if (machine_.disk().flip_bit(file, offset, at % 8)) disk_.votes.damaged |= 1U << at % 2;
}

void LogNode::flip_superblock(uint64_t at) {
  constexpr uint64_t kUsed = 256;  // of a copy that is small
  const uint64_t copy = at / kUsed % wal::SuperblockStore::kCopies;
  const uint64_t offset = copy * wal::SuperblockStore::kCopyBytes + at % kUsed;
  if (machine_.disk().flip_bit(wal::SuperblockStore::kPath, offset, at % 8))
    disk_.identity.damaged |= 1U << copy;
}

}  // namespace drumlin::sim

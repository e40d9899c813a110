#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <functional>

#include "base/text/text.h"
#include "sim/plan/old_schedules.h"
#include "sim/plan/plan.h"
#include "sim/plan/plan_limits.h"
#include "sim/plan/rules.h"
#include "sim/plan/script.h"
#include "sim/plan/site_steps.h"

namespace drumlin::sim {
namespace {

template <typename E>
using Names = std::vector<std::pair<E, std::string_view>>;

const Names<OpKind>& op_names() {
  static const Names<OpKind> kNames = {{OpKind::kPut, "put"},
                                       {OpKind::kGet, "get"},
                                       {OpKind::kHead, "head"},
                                       {OpKind::kDelete, "delete"},
                                       {OpKind::kList, "list"},
                                       {OpKind::kCreateBucket, "create-bucket"},
                                       {OpKind::kDeleteBucket, "delete-bucket"},
                                       {OpKind::kHeadBucket, "head-bucket"},
                                       {OpKind::kPutAbsent, "put-absent"},
                                       {OpKind::kPutMatch, "put-match"},
                                       {OpKind::kDeleteMatch, "delete-match"},
                                       {OpKind::kDeleteMany, "delete-many"},
                                       {OpKind::kListV1, "list-v1"},
                                       {OpKind::kUpload, "upload"},
                                       {OpKind::kCopy, "copy"},
                                       {OpKind::kSetTags, "set-tags"},
                                       {OpKind::kGetTags, "get-tags"},
                                       {OpKind::kReadIf, "read-if"},
                                       {OpKind::kDeleteIf, "delete-if"},
                                       {OpKind::kDeleteManyIf, "delete-many-if"},
                                       {OpKind::kCopyAsIs, "copy-as-is"},
                                       {OpKind::kBeginUpload, "begin-upload"},
                                       {OpKind::kAbortUpload, "abort-upload"},
                                       {OpKind::kListUploads, "list-uploads"},
                                       {OpKind::kListParts, "list-parts"},
                                       {OpKind::kListBuckets, "list-buckets"},
                                       {OpKind::kIntrude, "intrude"},
                                       {OpKind::kOldKey, "old-key"},
                                       {OpKind::kRotateKey, "rotate-key"}};
  return kNames;
}
const Names<Encoding>& encoding_names() {
  static const Names<Encoding> kNames = {{Encoding::kSigned, "signed"},
                                         {Encoding::kUnsigned, "unsigned"},
                                         {Encoding::kChunked, "chunked"},
                                         {Encoding::kChunkedTrailer, "chunked-trailer"}};
  return kNames;
}
const Names<KvEngine>& engine_names() {
  static const Names<KvEngine> kNames = {{KvEngine::kRocksDb, "rocksdb"},
                                         {KvEngine::kMemory, "memory"},
                                         {KvEngine::kSegment, "segment"},
                                         {KvEngine::kFile, "file"}};
  return kNames;
}

const Names<LogSync>& sync_names() {
  static const Names<LogSync> kNames = {
      {LogSync::kAlways, "always"}, {LogSync::kInterval, "interval"}, {LogSync::kNever, "never"}};
  return kNames;
}
const Names<FaultKind>& fault_names() {
  static const Names<FaultKind> kNames = {{FaultKind::kCrash, "crash"},
                                          {FaultKind::kPower, "power"},
                                          {FaultKind::kPowerAll, "power_all"},
                                          {FaultKind::kStop, "stop"},
                                          {FaultKind::kUpgrade, "upgrade"},
                                          {FaultKind::kRestart, "restart"},
                                          {FaultKind::kPause, "pause"},
                                          {FaultKind::kSlowCpu, "slow_cpu"},
                                          {FaultKind::kClock, "clock"},
                                          {FaultKind::kReadError, "read_error"},
                                          {FaultKind::kWriteError, "write_error"},
                                          {FaultKind::kSyncError, "sync_error"},
                                          {FaultKind::kFull, "full"},
                                          {FaultKind::kSlowDisk, "slow_disk"},
                                          {FaultKind::kStall, "stall"},
                                          {FaultKind::kRot, "rot"},
                                          {FaultKind::kImage, "image"},
                                          {FaultKind::kRollback, "rollback"},
                                          {FaultKind::kReplace, "replace"},
                                          {FaultKind::kNewDisk, "new_disk"},
                                          {FaultKind::kNodeOff, "node_off"},
                                          {FaultKind::kLoseNode, "lose_node"},
                                          {FaultKind::kFirewall, "firewall"},
                                          {FaultKind::kPartition, "partition"},
                                          {FaultKind::kOneWay, "one_way"},
                                          {FaultKind::kHeal, "heal"},
                                          {FaultKind::kCut, "cut"},
                                          {FaultKind::kCutClients, "cut_clients"},
                                          {FaultKind::kHalfOpen, "half_open"},
                                          {FaultKind::kRefuse, "refuse"},
                                          {FaultKind::kLatency, "latency"},
                                          {FaultKind::kReset, "reset"},
                                          {FaultKind::kCorrupt, "corrupt"},
                                          {FaultKind::kPartialIo, "partial_io"},
                                          {FaultKind::kClog, "clog"},
                                          {FaultKind::kSlowLink, "slow_link"},
                                          {FaultKind::kHoldMessages, "hold_messages"},
                                          {FaultKind::kKillAll, "kill_all"},
                                          {FaultKind::kChangeSecret, "change_secret"},
                                          {FaultKind::kNameLost, "name_lost"},
                                          {FaultKind::kNameSlow, "name_slow"},
                                          {FaultKind::kMove, "move"},
                                          {FaultKind::kDiverge, "diverge"},
                                          {FaultKind::kReaddress, "readdress"},
                                          {FaultKind::kDisplace, "displace"},
                                          {FaultKind::kStoreStall, "store_stall"},
                                          {FaultKind::kStoreError, "store_error"},
                                          {FaultKind::kDrivesFull, "drives_full"},
                                          {FaultKind::kRecreate, "recreate"},
                                          {FaultKind::kDriveDies, "drive_dies"},
                                          {FaultKind::kDriveError, "drive_error"},
                                          {FaultKind::kDriveStall, "drive_stall"},
                                          {FaultKind::kDriveFull, "drive_full"},
                                          {FaultKind::kUnmount, "unmount"},
                                          {FaultKind::kSwapDrives, "swap_drives"},
                                          {FaultKind::kDriveRollback, "drive_rollback"},
                                          {FaultKind::kRotFiles, "rot_files"},
                                          {FaultKind::kDeleteFiles, "delete_files"},
                                          {FaultKind::kAddDrive, "add_drive"},
                                          {FaultKind::kRemoveDrive, "remove_drive"},
                                          {FaultKind::kCoding, "coding"},
                                          {FaultKind::kPacking, "packing"},
                                          {FaultKind::kJoin, "join"},
                                          {FaultKind::kDrain, "drain"},
                                          {FaultKind::kResume, "resume"},
                                          {FaultKind::kReplicas, "replicas"},
                                          {FaultKind::kMoveReplica, "move_replica"}};
  return kNames;
}

const Names<Moment>& moment_names() {
  static const Names<Moment> kNames = {
      {Moment::kElected, "elected"},     {Moment::kProposed, "proposed"},
      {Moment::kCommitted, "committed"}, {Moment::kOverwritten, "overwritten"},
      {Moment::kVoted, "voted"},         {Moment::kInstalled, "installed"},
      {Moment::kStarted, "started"},     {Moment::kCoding, "coding"},
      {Moment::kPacking, "packing"},     {Moment::kAcknowledged, "acknowledged"}};
  return kNames;
}

const Names<HoldRule::Then>& then_names() {
  using Then = HoldRule::Then;
  static const Names<Then> kNames = {{Then::kNothing, "nothing"},
                                     {Then::kCrash, "crash"},
                                     {Then::kPower, "power"},
                                     {Then::kPartition, "partition"},
                                     {Then::kDepose, "depose"}};
  return kNames;
}

template <typename E>
std::string_view name_of(const Names<E>& names, E value) {
  for (const auto& [v, name] : names) {
    if (v == value) return name;
  }
  DRUMLIN_UNREACHABLE("an enumerator without a name");
}
template <typename E>
bool value_of(const Names<E>& names, std::string_view name, E& out) {
  for (const auto& [v, n] : names) {
    if (n == name) {
      out = v;
      return true;
    }
  }
  return false;
}

std::vector<std::string_view> words_of(std::string_view line) {
  std::vector<std::string_view> out;
  line = line.substr(0, line.find('#'));
  for (size_t at = 0; at < line.size();) {
    const size_t begin = line.find_first_not_of(" \t\r", at);
    if (begin == std::string_view::npos) break;
    at = std::min(line.find_first_of(" \t\r", begin), line.size());
    out.push_back(line.substr(begin, at - begin));
  }
  return out;
}

template <typename T>
bool number(std::string_view text, T& out) {
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), out);
  return error == std::errc() && end == text.data() + text.size();
}

bool parse_op(const std::vector<std::string_view>& w, Op& op) {
  return w.size() == 9 && number(w[1], op.client) && number(w[2], op.think_ms) &&
         number(w[3], op.node) && value_of(op_names(), w[4], op.kind) && number(w[5], op.bucket) &&
         number(w[6], op.key) && number(w[7], op.number) &&
         value_of(encoding_names(), w[8], op.encoding);
}

bool parse_fault(const std::vector<std::string_view>& w, Fault& fault) {
  return w.size() >= 5 && w.size() <= 7 && number(w[1], fault.at_ms) &&
         value_of(fault_names(), w[2], fault.kind) && number(w[3], fault.a) &&
         number(w[4], fault.b) && (w.size() < 6 || number(w[5], fault.c)) &&
         (w.size() < 7 || number(w[6], fault.d));
}

bool parse_aim(const std::vector<std::string_view>& w, Aim& aim) {
  return w.size() == 9 && value_of(moment_names(), w[1], aim.when) && number(w[2], aim.shard) &&
         number(w[3], aim.every) && number(w[4], aim.times) && number(w[5], aim.after_ms) &&
         value_of(fault_names(), w[6], aim.kind) && number(w[7], aim.b) &&
         number(w[8], aim.lasts_ms);
}

bool parse_hold(const std::vector<std::string_view>& w, HoldRule& hold) {
  if (w.size() != 7) return false;
  hold.sites = w[1];
  return number(w[2], hold.percent) && number(w[3], hold.salt) && number(w[4], hold.every_ms) &&
         number(w[5], hold.longest_ms) && value_of(then_names(), w[6], hold.then);
}

bool parse_setup(const std::vector<std::string_view>& w, NodeSetup& setup) {
  return w.size() >= 5 && w.size() <= 6 && number(w[1], setup.node) && number(w[2], setup.zone) &&
         number(w[3], setup.drives) && number(w[4], setup.drive_kib) &&
         (w.size() < 6 || number(w[5], setup.host));
}

struct PlanNumber {
  std::string_view name;
  uint32_t Plan::*field;
};
constexpr std::array<PlanNumber, 88> kPlanNumbers = {
    {{"nodes", &Plan::nodes},
     {"shards", &Plan::shards},
     {"buckets", &Plan::buckets},
     {"clients", &Plan::clients},
     {"duration_ms", &Plan::duration_ms},
     {"wal_segment_kib", &Plan::wal_segment_kib},
     {"segment_kib", &Plan::segment_kib},
     {"compression", &Plan::compression},
     {"wal_grow_kib", &Plan::wal_grow_kib},
     {"wal_spares", &Plan::wal_spares},
     {"write_once_bytes", &Plan::write_once_bytes},
     {"write_once_percent", &Plan::write_once_percent},
     {"log_cache_kib", &Plan::log_cache_kib},
     {"append_kib", &Plan::append_kib},
     {"wal_queue_kib", &Plan::wal_queue_kib},
     {"inflight_messages", &Plan::inflight_messages},
     {"early", &Plan::early},
     {"users", &Plan::users},
     {"buckets_per_user", &Plan::buckets_per_user},
     {"kv_buffer_kib", &Plan::kv_buffer_kib},
     {"kv_cache_kib", &Plan::kv_cache_kib},
     {"kv_flush_kib", &Plan::kv_flush_kib},
     {"reserve_kib", &Plan::reserve_kib},
     {"inline_bytes", &Plan::inline_bytes},
     {"chunk_bytes", &Plan::chunk_bytes},
     {"scrub_kib", &Plan::scrub_kib},
     {"audit_ms", &Plan::audit_ms},
     {"balance_ms", &Plan::balance_ms},
     {"slow_clients", &Plan::slow_clients},
     {"transfers", &Plan::transfers},
     {"revisions", &Plan::revisions},
     {"curator_steps", &Plan::curator_steps},
     {"model_steps", &Plan::model_steps},
     {"operator_steps", &Plan::operator_steps},
     {"tenant_steps", &Plan::tenant_steps},
     {"serial_steps", &Plan::serial_steps},
     {"reactions", &Plan::reactions},
     {"key_steps", &Plan::key_steps},
     {"appenders", &Plan::appenders},
     {"races", &Plan::races},
     {"listed_milliseconds", &Plan::listed_milliseconds},
     {"encrypted", &Plan::encrypted},
     {"tight", &Plan::tight},
     {"reactors", &Plan::reactors},
     {"ledger_steps", &Plan::ledger_steps},
     {"buggify", &Plan::buggify},
     {"names", &Plan::names},
     {"client_skew_s", &Plan::client_skew_s},
     {"odd_keys", &Plan::odd_keys},
     {"budget", &Plan::budget},
     {"oracle", &Plan::oracle},
     {"advice_ms", &Plan::advice_ms},
     {"final_repair", &Plan::final_repair},
     {"lost_objects", &Plan::lost_objects},
     {"lost_disks", &Plan::lost_disks},
     {"old_disk", &Plan::old_disk},
     {"core", &Plan::core},
     {"comeback", &Plan::comeback},
     {"survivor", &Plan::survivor},
     {"damaged_bits", &Plan::damaged_bits},
     {"damaged_log", &Plan::damaged_log},
     {"old_nodes", &Plan::old_nodes},
     {"older_levels", &Plan::older_levels},
     {"joiners", &Plan::joiners},
     {"zones", &Plan::zones},
     {"dead_after_ms", &Plan::dead_after_ms},
     {"peer_tls", &Plan::peer_tls},
     {"drives", &Plan::drives},
     {"dead_drives", &Plan::dead_drives},
     {"fill_kib", &Plan::fill_kib},
     {"full_node", &Plan::full_node},
     {"coding_age_ms", &Plan::coding_age_ms},
     {"fragment_check_ms", &Plan::fragment_check_ms},
     {"coding_kib", &Plan::coding_kib},
     {"pack_from_bytes", &Plan::pack_from_bytes},
     {"pack_bodies", &Plan::pack_bodies},
     {"pack_drill", &Plan::pack_drill},
     {"cut_ms", &Plan::cut_ms},
     {"feed_bytes", &Plan::feed_bytes},
     {"link_ms", &Plan::link_ms},
     {"max_lag_ms", &Plan::max_lag_ms},
     {"copy_bytes_per_s", &Plan::copy_bytes_per_s},
     {"remotes", &Plan::remotes},
     {"gaps", &Plan::gaps},
     {"schedules", &Plan::schedules},
     {"site_schedules", &Plan::site_schedules},
     {"remote_schedules", &Plan::remote_schedules},
     {"host_schedules", &Plan::host_schedules}}};

// Parts of a node that play schedules alone, and "sites", which old_schedules.h converts.
bool is_rig(std::string_view word) {
  constexpr std::array<std::string_view, 8> kRigs = {
      "raft", "permits", "log", "bodies", "transactions", "routers", "requests", "sites"};
  return std::find(kRigs.begin(), kRigs.end(), word) != kRigs.end();
}

// Earlier releases counted separate schedules.
uint32_t* percentage_for_old_count(Scenario& scenario, std::string_view key) {
  if (key == "site_schedules") return &scenario.standbys;
  if (key == "remote_schedules") return &scenario.remotes;
  return key == "host_schedules" ? &scenario.hosts : nullptr;
}

// The others are shared with the first cluster, or concern clients or the end of a run.
bool is_setting_of_standby(std::string_view word) {
  constexpr std::string_view kOwn =
      " nodes joiners zones setup drives fault aim kv sync compression segment_kib wal_segment_kib"
      " wal_grow_kib wal_spares wal_queue_kib write_once_bytes write_once_percent log_cache_kib"
      " append_kib inflight_messages kv_buffer_kib kv_cache_kib kv_flush_kib reserve_kib"
      " inline_bytes chunk_bytes scrub_kib audit_ms balance_ms tight names dead_after_ms peer_tls"
      " old_nodes coding_age_ms fragment_check_ms coding_kib oracle advice_ms pack_from_bytes"
      " pack_bodies ";
  return kOwn.find(fmt::format(" {} ", word)) != std::string_view::npos;
}

// Without the settings that have their defaults, but never empty.
std::string standby_lines(const Plan& standby) {
  const std::string defaults = Plan().encode();
  const std::string text = standby.encode();
  std::string out;
  for (const std::string_view line : split(text, '\n')) {
    const std::string_view word = line.substr(0, line.find(' '));
    const bool is_default = defaults.find(fmt::format("\n{}\n", line)) != std::string::npos;
    if (word == "nodes" || (is_setting_of_standby(word) && !is_default))
      out += fmt::format("standby {}\n", line);
  }
  return out;
}

bool parse_line(const std::vector<std::string_view>& w, Plan& plan) {
  if (w[0] == "op") {
    plan.ops.emplace_back();
    return parse_op(w, plan.ops.back());
  }
  if (w[0] == "fault") {
    plan.faults.emplace_back();
    return parse_fault(w, plan.faults.back());
  }
  if (w[0] == "aim") {
    plan.aims.emplace_back();
    return parse_aim(w, plan.aims.back());
  }
  if (w[0] == "setup") return parse_setup(w, plan.setups.emplace_back());
  if (w[0] == "hold") return parse_hold(w, plan.holds.emplace_back());
  if (w[0] == "history" && w.size() > 1) {
    plan.history.push_back(fmt::format("{}", fmt::join(w.begin() + 1, w.end(), " ")));
    return true;
  }
  if (w[0] == "step" && w.size() > 1) {
    plan.steps.push_back(fmt::format("{}", fmt::join(w.begin() + 1, w.end(), " ")));
    return SiteStep::parse(plan.steps.back()).has_value();
  }
  if (w[0] == "standby" && w.size() > 1) {
    plan.standby.resize(1);
    return is_setting_of_standby(w[1]) && parse_line({w.begin() + 1, w.end()}, plan.standby[0]);
  }
  if (w.size() != 2) return false;
  if (w[0] == "seed") return number(w[1], plan.seed);
  if (w[0] == "without" && plan.without.empty()) {
    plan.without = w[1];
    return true;
  }
  if (w[0] == "kv") return value_of(engine_names(), w[1], plan.kv);
  if (w[0] == "sync") return value_of(sync_names(), w[1], plan.sync);
  for (const PlanNumber& n : kPlanNumbers) {
    if (w[0] == n.name) return number(w[1], plan.*n.field);
  }
  return false;
}

std::string_view form_of(std::string_view first_word) {
  if (first_word == "without") return ": a plan switches at most one rule off";
  if (first_word == "step") return ": sim/plan/site_steps.h lists the steps";
  if (first_word == "standby")
    return ": a standby takes only the settings and faults of a cluster, and has the first's "
           "shards";
  if (first_word == "op")
    return ": write \"op client think_ms node what bucket key number encoding\"";
  return first_word == "fault" ? ": write \"fault at_ms what a b c\", with 0 for unused numbers"
                               : "";
}

// Whether each name of the comma-separated `list` may stand in the setting `faults`.
bool names_only_faults(std::string_view list) {
  // These are not faults at a given time: ways to end the run, and kinds of plans.
  constexpr std::array<std::string_view, 14> kOthers = {
      "survivor", "damage_all", "fill",     "full_node", "lost_disks", "old_disk",    "aim", "hold",
      "theme",    "membership", "capacity", "uneven",    "drill",      "final_repair"};
  while (!list.empty()) {
    const std::string_view name = list.substr(0, list.find(','));
    FaultKind kind{};
    if (std::ranges::count(kOthers, name) == 0 && !value_of(fault_names(), name, kind))
      return false;
    list.remove_prefix(std::min(name.size() + 1, list.size()));
  }
  return true;
}

}  // namespace

std::string_view word_of(OpKind kind) {
  return name_of(op_names(), kind);
}
std::string_view word_of(FaultKind kind) {
  return name_of(fault_names(), kind);
}

std::string Plan::encode() const {
  std::string out = "drumlin-plan 1\n";
  out += fmt::format("seed {}\n", seed);
  for (const PlanNumber& n : kPlanNumbers)
    out += fmt::format("{} {}\n", n.name, this->*n.field);
  out += fmt::format("kv {}\nsync {}\n", name_of(engine_names(), kv), name_of(sync_names(), sync));
  if (!without.empty()) out += fmt::format("without {}\n", without);
  if (!setups.empty()) out += "# setup node zone drives drive_kib [host]\n";
  for (const NodeSetup& s : setups) {
    out += fmt::format("setup {} {} {} {}", s.node, s.zone, s.drives, s.drive_kib);
    out += s.host == 0 ? "\n" : fmt::format(" {}\n", s.host);
  }
  out += "# op client think_ms node what bucket key number encoding\n";
  for (const Op& op : ops) {
    out += fmt::format("op {} {} {} {} {} {} {} {}\n", op.client, op.think_ms, op.node,
                       name_of(op_names(), op.kind), op.bucket, op.key, op.number,
                       name_of(encoding_names(), op.encoding));
  }
  out += "# fault at_ms what a b c\n";
  for (const Fault& f : faults) {
    out +=
        fmt::format("fault {} {} {} {} {}", f.at_ms, name_of(fault_names(), f.kind), f.a, f.b, f.c);
    out += f.d == 0 ? "\n" : fmt::format(" {}\n", f.d);
  }
  if (!aims.empty()) out += "# aim moment shard every times after_ms what b lasts_ms\n";
  for (const Aim& a : aims) {
    out +=
        fmt::format("aim {} {} {} {} {} {} {} {}\n", name_of(moment_names(), a.when), a.shard,
                    a.every, a.times, a.after_ms, name_of(fault_names(), a.kind), a.b, a.lasts_ms);
  }
  if (!holds.empty()) out += "# hold sites percent salt every_ms longest_ms then\n";
  for (const HoldRule& h : holds) {
    out += fmt::format("hold {} {} {} {} {} {}\n", h.sites, h.percent, h.salt, h.every_ms,
                       h.longest_ms, name_of(then_names(), h.then));
  }
  for (const std::string& step : history)
    out += fmt::format("history {}\n", step);
  for (const Plan& second : standby)
    out += standby_lines(second);
  for (const std::string& step : steps)
    out += fmt::format("step {}\n", step);
  for (const std::string& line : script)
    out += fmt::format("at {}\n", line);
  if (!schedule.empty()) out += fmt::format("# {} command\n", rig);
  for (const std::string& command : schedule)
    out += fmt::format("{} {}\n", rig, command);
  return out;
}

Plan standby_of(const Plan& plan) {
  Plan out = plan.standby.at(0);
  for (const auto field :
       {&Plan::shards, &Plan::duration_ms, &Plan::clients, &Plan::reactors, &Plan::buggify,
        &Plan::encrypted, &Plan::listed_milliseconds, &Plan::older_levels, &Plan::cut_ms,
        &Plan::feed_bytes, &Plan::remotes, &Plan::gaps, &Plan::ledger_steps}) {
    out.*field = plan.*field;
  }
  out.seed = plan.seed;
  out.core = (1U << std::min(out.nodes, 31U)) - 1;
  return out;
}

Result<Plan> Plan::decode(std::string_view text) {
  Plan plan;
  size_t line_number = 0;
  bool headed = false;
  while (!text.empty()) {
    ++line_number;
    const size_t end = std::min(text.find('\n'), text.size());
    const std::string_view line = text.substr(0, end);
    const auto words = words_of(line);
    text.remove_prefix(std::min(end + 1, text.size()));
    if (words.empty()) continue;
    if (!headed) {
      if (words.size() != 2 || words[0] != "drumlin-plan" || words[1] != "1") {
        return Status(Code::kInvalidArgument,
                      "not a plan: the first line must be \"drumlin-plan 1\"");
      }
      headed = true;
    } else if (is_rig(words[0]) && words.size() > 1 && (plan.rig.empty() || plan.rig == words[0])) {
      // To the end of the line, as these commands have a meaning for "#".
      std::string_view command = line.substr(static_cast<size_t>(words[1].data() - line.data()));
      while (command.ends_with('\r') || command.ends_with(' '))
        command.remove_suffix(1);
      plan.rig = words[0];
      plan.schedule.emplace_back(command);
    } else if (words[0] == "at") {
      plan.script.push_back(fmt::format("{}", fmt::join(words.begin() + 1, words.end(), " ")));
      const auto action = Action::parse(plan.script.back());
      if (!action.ok()) return action.status().with_context(fmt::format("line {}", line_number));
    } else if (!parse_line(words, plan)) {
      return Status(Code::kInvalidArgument,
                    fmt::format("line {} is not understood{}", line_number, form_of(words[0])));
    }
  }
  if (!headed) return Status(Code::kInvalidArgument, "the plan is empty");
  if (plan.rig == "sites") {
    DRUMLIN_ASSIGN(plan, convert_old_schedule(plan));
  }
  if (!plan.without.empty()) DRUMLIN_TRY(check_rule(plan.without));
  if (!plan.script.empty()) DRUMLIN_TRY(check_script(plan));
  DRUMLIN_TRY(check_limits(plan));
  return plan;
}

Status Scenario::set(std::string_view key, std::string_view value) {
  const std::array<std::pair<std::string_view, uint32_t*>, 49> numbers = {
      {{"nodes_min", &nodes_min},
       {"nodes_max", &nodes_max},
       {"shards_min", &shards_min},
       {"shards_max", &shards_max},
       {"ops", &ops},
       {"clients", &clients},
       {"duration_ms", &duration_ms},
       {"max_body_bytes", &max_body_bytes},
       {"users", &users},
       {"buckets_per_user", &buckets_per_user},
       {"fault_every_ms", &fault_every_ms},
       {"wal_segment_kib", &wal_segment_kib},
       {"log_cache_kib", &log_cache_kib},
       {"append_kib", &append_kib},
       {"wal_queue_kib", &wal_queue_kib},
       {"inflight_messages", &inflight_messages},
       {"kv_buffer_kib", &kv_buffer_kib},
       {"kv_cache_kib", &kv_cache_kib},
       {"kv_flush_kib", &kv_flush_kib},
       {"reserve_kib", &reserve_kib},
       {"inline_bytes", &inline_bytes},
       {"chunk_bytes", &chunk_bytes},
       {"reactors", &reactors},
       {"budget", &budget},
       {"oracle", &oracle},
       {"histories", &histories},
       {"older_levels", &older_levels},
       {"puts", &puts},
       {"gets", &gets},
       {"heads", &heads},
       {"deletes", &deletes},
       {"listings", &listings},
       {"conditional", &conditional},
       {"bucket_churn", &bucket_churn},
       {"bursts", &bursts},
       {"schedules", &schedules},
       {"standbys", &standbys},
       {"remotes", &remotes},
       {"hosts", &hosts},
       {"ledger_steps", &ledger_steps},
       {"model_steps", &model_steps},
       {"tenant_steps", &tenant_steps},
       {"serial_steps", &serial_steps},
       {"reactions", &reactions},
       {"key_steps", &key_steps},
       {"appenders", &appenders},
       {"races", &races},
       {"buggify", &buggify},
       {"names", &names}}};
  const auto bad = [&](std::string_view why) {
    return Status(Code::kInvalidArgument, fmt::format("{} = {}: {}", key, value, why));
  };
  for (const auto& [name, field] : numbers) {
    if (key != name) continue;
    return number(value, *field) ? Status() : bad("not a number");
  }
  if (uint32_t* const field = percentage_for_old_count(*this, key)) {
    if (!number(value, *field)) return bad("not a number");
    *field = *field == 0 ? 0 : 100;
    return {};
  }
  if (key == "without") {
    without = value;
    return check_rule(value);
  }
  if (key == "edge_plans")
    return number(value, edge_plans) && edge_plans <= 100 ? Status() : bad("not a percentage");
  if (key == "nodes" || key == "shards") {
    uint32_t n = 0;
    if (!number(value, n) || n < 1) return bad("not a number of 1 or more");
    (key == "nodes" ? nodes_min : shards_min) = n;
    (key == "nodes" ? nodes_max : shards_max) = n;
    return {};
  }
  if (key == "kv") {
    KvEngine engine{};
    if (!value_of(engine_names(), value, engine)) return bad("not segment, rocksdb or memory");
    kv = engine;
    return {};
  }
  if (key == "sync") {
    return value_of(sync_names(), value, sync.emplace()) ? Status()
                                                         : bad("not always, interval or never");
  }
  if (key == "faults") {
    if (!names_only_faults(value)) return bad("unknown fault");
    faults = value;
    return {};
  }
  return bad("unknown setting");
}

Status Scenario::check() const {
  const bool ok = nodes_min >= 1 && nodes_min <= nodes_max && nodes_max <= 16 && shards_min >= 1 &&
                  shards_min <= shards_max && shards_max <= 512 && clients >= 1 && clients <= 200 &&
                  duration_ms >= 1 && max_body_bytes < (8u << 20) && budget <= 1 && bursts <= 1 &&
                  (buggify <= 100 || buggify == kDrawn) && (oracle <= 100 || oracle == kDrawn) &&
                  (histories <= 100 || histories == kDrawn) && older_levels <= 100 &&
                  schedules <= 1'000'000 && (standbys <= 100 || standbys == kDrawn) &&
                  (remotes <= 100 || remotes == kDrawn) && (hosts <= 100 || hosts == kDrawn) &&
                  (names <= 1 || names == kDrawn) && puts != 0 && users <= 16 &&
                  reactors <= kMaxReactors && inline_bytes < (8u << 20) &&
                  (chunk_bytes == 0 || (chunk_bytes >= 1024 && chunk_bytes <= (2u << 20))) &&
                  (buckets_per_user == 0 || buckets_per_user >= Plan().buckets);
  return ok ? Status() : Status(Code::kInvalidArgument, "a number of the scenario is out of range");
}

Result<Scenario> Scenario::decode(std::string_view text) {
  Scenario scenario;
  size_t line_number = 0;
  while (!text.empty()) {
    ++line_number;
    const size_t end = std::min(text.find('\n'), text.size());
    std::string_view line = text.substr(0, end);
    line = line.substr(0, line.find('#'));
    text.remove_prefix(std::min(end + 1, text.size()));
    const size_t equals = std::min(line.find('='), line.size());
    const auto key = words_of(line.substr(0, equals));
    const auto value = words_of(line.substr(std::min(equals + 1, line.size())));
    if (key.empty() && equals == line.size()) continue;
    if (key.size() != 1 || value.size() != 1) {
      return Status(Code::kInvalidArgument,
                    fmt::format("line {}: not \"key = value\"", line_number));
    }
    DRUMLIN_TRY(scenario.set(key[0], value[0]).with_context(fmt::format("line {}", line_number)));
  }
  DRUMLIN_TRY(scenario.check());
  return scenario;
}

}  // namespace drumlin::sim

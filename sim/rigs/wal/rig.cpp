#include "sim/rigs/wal/rig.h"

#include <algorithm>
#include <array>
#include <stdexcept>

#include "sim/rigs/wal/draw.h"
#include "sim/rigs/wal/inspection.h"
#include "sim/rigs/wal/node.h"
#include "sim/rigs/wal/words.h"

namespace drumlin::sim {
namespace {

constexpr uint64_t kEverything = SIZE_MAX / 2;

Duration micros(uint64_t n) {
  return std::chrono::microseconds(n);
}

class Play {
 public:
  Play(const Schedule& schedule, const ScheduleListener& listener, Findings& findings)
      : listener_(listener),
        findings_(findings),
        node_(options(schedule), listener.event, findings) {
    Words words(schedule.front());
    (void)words.number("seed", 0);
    (void)words.number("buggify", 0);
    configure(words);
    words.end();
  }

  void command(const std::string& line);
  // Ends all faults, and checks that everything makes progress.
  void end();

 private:
  struct Handler {
    std::string_view name;
    void (Play::*run)(Words&);
    bool takes_time = false;
  };

  static LogNode::Options options(const Schedule& schedule) {
    if (schedule.empty() || Words(schedule.front()).name() != "log")
      throw std::invalid_argument("a schedule of the log begins with: log seed=N");
    const auto uses = [&](std::string_view word) {
      return std::any_of(schedule.begin(), schedule.end(), [&](const std::string& line) {
        return line.find(word) != std::string::npos;
      });
    };
    Words words(schedule.front());
    LogNode::Options out;
    out.seed = words.number("seed", 0);
    out.buggify = static_cast<uint32_t>(words.number("buggify", 0));
    out.votes = uses("vote");
    out.identity = uses("change") || uses("superblock");
    return out;
  }

  void configure(Words& words);
  void append(Words& words);
  void note(Words& words);
  void wait(Words& words);
  void read(Words& words);
  void cut(Words& words);
  void cut(GroupId group, uint64_t keep);
  void reclaim(Words& words);
  void vote(Words& words);
  void change(Words& words);
  void close(Words& words);
  void run(Words& words) { node_.world().run_for(micros(words.next())); }
  void kill(Words&) { node_.machine().kill(); }
  void power(Words&) { node_.power_off(); }
  void crash(Words& words);
  void fail(Words& words);
  void full(Words& words) { node_.machine().disk().limit_free(words.next()); }
  void room(Words&) { node_.machine().disk().limit_free(SimDisk::kNoLimit); }
  void stall(Words& words) {
    node_.machine().disk().stall_until(node_.world().now() + micros(words.next()));
  }
  void flip(Words& words);
  void lose(Words& words) { node_.lose_file(words.next()); }
  void start_old(Words& words) { node_.start_old(words.next()); }
  void flip_vote(Words& words) { node_.flip_vote(words.next()); }
  void flip_superblock(Words& words) { node_.flip_superblock(words.next()); }
  void image(Words&) { node_.keep_image(); }
  void rollback(Words&) { node_.roll_back(); }

  void wait_for_all(Duration limit);
  void start_at_end();

  const ScheduleListener& listener_;
  Findings& findings_;
  uint64_t terms_ = 0;
  uint64_t edits_ = 0;
  bool damaged_ = false;  // files may have damage that no start removes
  LogNode node_;
};

void Play::command(const std::string& line) {
  if (listener_.command) listener_.command(line);
  static constexpr std::array<Handler, 25> kHandlers = {{
      {"configure", &Play::configure},
      {"append", &Play::append},
      {"note", &Play::note},
      {"wait", &Play::wait, true},
      {"read", &Play::read},
      {"cut", &Play::cut},
      {"reclaim", &Play::reclaim},
      {"vote", &Play::vote},
      {"change", &Play::change},
      {"close", &Play::close},
      {"run", &Play::run, true},
      {"kill", &Play::kill},
      {"power", &Play::power},
      {"crash", &Play::crash},
      {"fail", &Play::fail},
      {"full", &Play::full},
      {"room", &Play::room},
      {"stall", &Play::stall},
      {"flip", &Play::flip},
      {"lose", &Play::lose},
      {"start-old", &Play::start_old},
      {"flip-vote", &Play::flip_vote},
      {"flip-superblock", &Play::flip_superblock},
      {"image", &Play::image},
      {"rollback", &Play::rollback},
  }};
  Words words(line);
  const auto handler =
      std::find_if(kHandlers.begin(), kHandlers.end(),
                   [&](const Handler& candidate) { return candidate.name == words.name(); });
  if (handler == kHandlers.end()) throw std::invalid_argument("not a command: " + line);
  damaged_ = damaged_ || words.name().starts_with("flip") || words.name() == "lose";
  (this->*handler->run)(words);
  words.end();
  LogNode::Users* const users = node_.present();
  if (users == nullptr) return;
  users->log->audit();
  if (handler->takes_time) users->log->audit_files();
}

void Play::configure(Words& words) {
  const auto time = [&](const char* key, Duration present) {
    return micros(words.number(key, static_cast<uint64_t>(to_us(present))));
  };
  wal::Wal::Options& wal = node_.wal;
  wal.segment_bytes = words.number("segment", wal.segment_bytes);
  wal.max_batch_bytes = words.number("batch", wal.max_batch_bytes);
  wal.queue_bytes = words.number("queue", wal.queue_bytes);
  wal.grow_bytes = words.number("grow", wal.grow_bytes);
  wal.spare_files = words.number("spares", wal.spare_files);
  wal.gather = time("gather", wal.gather);
  wal.sync_interval = time("interval", wal.sync_interval);
  wal.idle_marker = time("idle", wal.idle_marker);
  const uint64_t sync = words.number("sync", static_cast<uint64_t>(wal.sync));
  wal.sync = static_cast<wal::SyncPolicy>(sync % 3);
  node_.blind = words.number("blind", node_.blind ? 1 : 0) != 0;
}

void Play::append(Words& words) {
  LogUser::Call call;
  call.group = GroupId(words.next());
  const uint64_t back = words.number("back", 0);
  const uint64_t ahead = words.number("ahead", 0);
  call.records = words.number("records", 1);
  call.bytes = words.number("bytes", 1);
  if (words.flag("peer")) call.source = wal::Wal::Source::kPeer;
  LogNode::Users* const users = node_.users();
  if (users == nullptr) return;
  const LogIndex next = node_.log().next(call.group);
  const uint64_t replaced =
      std::min<uint64_t>(back, node_.log().logs.of(call.group).entries.size());
  call.index = next + ahead - replaced;
  users->log->append(call, terms_);
}

void Play::note(Words& words) {
  LogUser::Call call;
  call.group = GroupId(words.next());
  if (LogNode::Users* const users = node_.users()) users->log->append(call, terms_);
}

void Play::wait(Words&) {
  constexpr Duration kTimeout = 20s;
  constexpr Duration kLittle = 20ms;
  wait_for_all(node_.disk_works() ? kTimeout : kLittle);
}

void Play::wait_for_all(Duration limit) {
  LogNode::Users* const users = node_.users();
  if (users == nullptr || users->log->closing()) return;
  users->log->wait(limit, !node_.disk_works());
  const Lsn last = users->log->log().last();
  const Instant end = node_.world().now() + limit;
  (void)node_.run_until([&, log = &users->log->log()] {
    return log->durable() >= last || node_.world().now() > end;
  });
}

void Play::read(Words& words) {
  const GroupId group(words.next());
  const uint64_t from = words.number("from", 0);
  const uint64_t records = words.number("records", kEverything);
  const uint64_t bytes = words.number("bytes", kEverything);
  LogNode::Users* const users = node_.users();
  if (users == nullptr) return;
  const LogIndex first = node_.log().logs.of(group).first + from;
  users->log->read(group, first, first + records - 1, bytes);
}

void Play::cut(Words& words) {
  const bool all = words.flag("all");
  const uint64_t group = all ? 0 : words.next();
  const uint64_t keep = words.number("keep", 0);
  if (node_.users() == nullptr) return;
  for (uint64_t each = group; each < (all ? kLogGroups : group + 1); ++each)
    cut(GroupId(each), keep);
}

// Only what is on the disk may be in a snapshot.
void Play::cut(GroupId group, uint64_t keep) {
  const GroupLogs::Log& log = node_.log().logs.of(group);
  uint64_t synced = 0;
  while (synced < log.entries.size() && log.entries[synced] <= node_.log().synced)
    ++synced;
  if (synced > keep) node_.users()->log->cut(group, log.first + synced - keep - 1);
}

void Play::reclaim(Words& words) {
  const bool all = words.flag("all");
  if (LogNode::Users* const users = node_.users()) users->log->reclaim(terms_, !all);
}

void Play::vote(Words& words) {
  const GroupId group(words.next() % node_.votes().groups.size());
  const bool votes = words.flag("now");
  LogNode::Users* const users = node_.users();
  if (users == nullptr) return;
  VoteModel::Slot slot = node_.votes().newest(group);
  const bool may_vote = slot.term != Term() && slot.vote == NodeId();
  if (!may_vote) slot = {Term(++terms_), NodeId()};
  if (may_vote || votes) slot.vote = NodeId(1 + terms_ % 3);
  users->votes->put(group, slot);
}

void Play::change(Words& words) {
  IdentityUser::Edit edit;
  edit.bytes = words.number("bytes", 1);
  edit.replaces = words.flag("all");
  LogNode::Users* const users = node_.users();
  if (users == nullptr) return;
  edit.number = ++edits_;
  users->identity->edit(edit);
}

void Play::close(Words& words) {
  const bool power = words.flag("power");
  LogNode::Users* const users = node_.users();
  if (users == nullptr) return;
  users->log->close(!node_.disk_works());
  if (users->votes) users->votes->close();
  if (node_.run_until([users] { return !users->busy(); })) node_.machine().kill();
  if (power) node_.power_off();
}

void Play::crash(Words& words) {
  const uint64_t n = words.next();
  node_.machine().crash_at_io(n, words.flag("power"));
}

void Play::fail(Words& words) {
  const uint64_t n = words.next();
  node_.fail(words.flag("read")    ? IoKind::kRead
             : words.flag("write") ? IoKind::kWrite
                                   : (words.flag("sync"), IoKind::kSync),
             n, words.number("times", 1));
}

void Play::flip(Words& words) {
  const uint64_t last = words.number("last", 1);
  const uint64_t at = words.number("at", 0);
  const auto bit = static_cast<unsigned>(words.number("bit", 0) % 8);
  node_.flip_log(last, at, bit);
}

void Play::end() {
  node_.heal();
  start_at_end();
  if (findings_.broken()) return;
  command("wait");
  for (const auto& [group, log] : node_.log().logs.all())
    command("read " + group.to_string());
  command("close");
  if (!damaged_ && !findings_.broken() && !node_.running())
    inspect_files(node_.machine().disk(), node_.wal.directory, node_.log().logs, findings_);
  start_at_end();
  if (findings_.broken()) return;
  for (const auto& [group, log] : node_.log().logs.all())
    command("read " + group.to_string());
  for (uint64_t group = 0; group < kLogGroups; ++group)
    command("append " + std::to_string(group));
  command("wait");
  command("cut all");
  command("reclaim");
  LogNode::Users* const users = node_.users();
  findings_.require_progress(node_.run_until([users] { return !users->busy(); }) && node_.running(),
                             "the disk works, and not all that was begun comes to its end");
}

// Damage must first be repaired, or reported to a hole visitor.
void Play::start_at_end() {
  constexpr int kStarts = 3;
  for (int i = 0; i < kStarts && !findings_.broken(); ++i) {
    if (node_.users() != nullptr) return;
  }
  findings_.require_progress(false, "the disk works, and the node does not start");
}

std::optional<Failure> play(const Schedule& schedule, uint64_t& checks,
                            const ScheduleListener& listener) {
  Findings findings;
  size_t at = 0;
  {
    Play run(schedule, listener, findings);
    while (++at < schedule.size()) {
      run.command(schedule[at]);
      if (findings.broken()) break;
    }
    if (!findings.broken()) run.end();
  }
  checks += findings.checks();
  if (!findings.broken()) return std::nullopt;
  return Failure{findings.broken()->progress, at, findings.broken()->what};
}

}  // namespace

const Rig kLogRig = {"log", draw_log_schedule, play};

}  // namespace drumlin::sim

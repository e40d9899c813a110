#include "audit/log.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/backoff.h"
#include "base/text/uri.h"
#include "notify/sender.h"

namespace drumlin::audit {
namespace {

constexpr size_t kUsualEntryBytes = 384;
constexpr size_t kMessageBytes = 256U << 10U;
constexpr Duration kFirstRetry = 100ms;
constexpr Duration kLastRetry = 10s;
constexpr Duration kSendAtStop = 1s;

double lines_in(std::string_view text) {
  return static_cast<double>(std::count(text.begin(), text.end(), '\n'));
}

}  // namespace

Log::Log(Runtime& first, observe::Observer observer, Options options,
         std::unique_ptr<notify::Sender> webhook)
    : first_(first),
      observer_(observer),
      options_(std::move(options)),
      file_(options_.open, options_.path, first.disk().blocking()),
      file_in_use_(first.scheduler(), first.clock()),
      webhook_(std::move(webhook)),
      writer_(first.scheduler(), first.clock()),
      lines_(observer.metrics.counter("drumlin_audit_log_lines_total", "Lines of the audit log")),
      dropped_(observer.metrics.counter(
          "drumlin_audit_log_dropped_total",
          "Requests that the audit log lacks, because its file could not be written")),
      unsent_(observer.metrics.counter(
          "drumlin_audit_log_unsent_total",
          "Lines of the audit log that its webhook lacks, because it did not accept them in time")),
      failing_gauge_(observer.metrics.gauge("drumlin_audit_log_failing",
                                            "1 while the audit file cannot be written")) {}

Log::~Log() = default;

void Log::add(const Entry& entry) {
  std::string fields;
  fields.reserve(kUsualEntryBytes);
  append_fields(fields, entry, options_.node);
  queue_.with([&](Queue& queue) {
    if (queue.entries.size() < kMaxQueuedBytes) {
      queue.entries.append(fields).append(1, '\n');
    } else {
      ++queue.dropped;
      dropped_.Increment();
    }
    // A write that hangs has no outcome to note.
    if (queue.entries.size() >= kMaxQueuedBytes / 2) failing_gauge_.Set(1);
  });
}

bool Log::failing() const {
  const auto half_full = [](const Queue& queue) {
    return queue.entries.size() >= kMaxQueuedBytes / 2;
  };
  return options_.required && (write_failed_.get() || queue_.with(half_full));
}

std::string Log::own_fields(std::string_view action, std::string_view resource) const {
  Entry entry;
  entry.time = first_.clock().wall();
  entry.action = action;
  entry.resource = resource;
  entry.status = 200;
  std::string out;
  append_fields(out, entry, options_.node);
  return out;
}

Status Log::start() {
  Result<uint64_t> torn = first_.offload([&] { return file_.recover(); });
  Status opened = torn.status();
  std::string lines;
  if (opened.ok()) {
    const std::string opening = own_fields(
        "audit:Open", *torn == 0 ? "" : fmt::format("an incomplete line of {} bytes", *torn));
    first_.offload([&] {
      auto written = file_.append({}, opening);
      opened = written.status();
      if (written.ok()) lines = std::move(*written);
    });
  }
  // A node on a full disk must start, so that space can be freed.
  if (!opened.ok() && !opened.is(Code::kNoSpace)) {
    write_failed_.set(true);
    return opened;
  }
  written_ = file_.extent();
  lines_.Increment(lines_in(lines));
  unsynced_ = true;
  queue_for_webhook(lines);
  writer_.add();
  first_.spawn("audit log", [this] { write_loop(); });
  if (webhook_) first_.spawn("audit webhook", [this] { send_loop(); });
  return {};
}

Status Log::write(bool sync) {
  if (unwritten_.empty()) {
    Queue taken = queue_.with([](Queue& queue) { return std::exchange(queue, {}); });
    unwritten_ = std::move(taken.entries);
    if (taken.dropped > 0)
      unwritten_ += own_fields("audit:Drop", fmt::format("{} requests", taken.dropped)) + "\n";
  }
  const Mutex::Guard turn(file_in_use_);
  if (unwritten_.empty() && sync && options_.open)
    first_.offload([&] { file_.notice_rotation().ignore(); });  // the next line tries again
  if (unwritten_.empty() && !(sync && unsynced_)) return {};
  const std::string opening = own_fields("audit:Open", "");
  Result<std::string> lines = std::string();
  Status synced;
  Status saved;
  first_.offload([&] {
    if (!unwritten_.empty()) lines = file_.append(unwritten_, opening);
    // Until audit.head knows a new file's first line, a crash would hide that it was removed.
    sync = sync || file_.extent().first != written_.first;
    if (!sync || !lines.ok()) return;
    synced = file_.sync();
    if (synced.ok()) saved = file_.save_extent();
  });
  DRUMLIN_TRY(lines.status());
  unwritten_.clear();
  unsynced_ = !sync;
  lines_.Increment(static_cast<double>(file_.extent().last.sequence - written_.last.sequence));
  written_ = file_.extent();
  queue_for_webhook(*lines);
  if (!saved.ok())
    observer_.log.warn("audit_log", "audit.head cannot be written", {{"why", saved.message()}});
  if (synced.ok() || synced.is(Code::kNoSpace) || !options_.required) return synced;
  // The page cache may now show lines that the disk lacks, so a later success would prove nothing.
  first_.halt("the audit log cannot be synced: " + synced.to_string());
  DRUMLIN_UNREACHABLE();
}

void Log::note_outcome(const Status& written) {
  write_error_ = written.ok() ? "" : written.to_string();
  failing_gauge_.Set(written.ok() ? 0 : 1);
  if (write_failed_.get() == !written.ok()) return;
  write_failed_.set(!written.ok());
  if (written.ok()) return observer_.log.info("audit_log", "the audit file is written again");
  observer_.log.error("audit_log", "the audit file cannot be written",
                      {{"why", written.message()}, {"refuses_changes", options_.required}});
}

void Log::write_loop() {
  Instant next_sync = first_.clock().now();
  while (first_.sleep_for(write_failed_.get() ? kFirstRetry : kWriteEvery, &stop_writing_).ok()) {
    const bool sync = first_.clock().now() >= next_sync;
    if (sync) next_sync = after(first_.clock(), kSyncEvery);
    note_outcome(write(sync));
  }
  // The first call may only repeat an earlier write.
  note_outcome(write(/*sync=*/false));
  note_outcome(write(/*sync=*/true));
  writer_.done();
}

void Log::stop() {
  stop_writing_.cancel();
  (void)writer_.wait();
  if (!webhook_) return;
  const Instant limit = after(first_.clock(), kSendAtStop);
  while (!messages_.empty() && first_.clock().now() < limit)
    first_.sleep_for(kWriteEvery).ignore();
  stop_sending_.cancel();
  webhook_->stop();
}

// The first message may be on its way, and is left alone.
void Log::queue_for_webhook(std::string_view lines) {
  if (!webhook_) return;
  while (!lines.empty() && message_bytes_ < kMaxQueuedBytes) {
    if (messages_.size() < 2 || messages_.back().size() >= kMessageBytes) messages_.emplace_back();
    const size_t end = std::min(lines.find('\n', kMessageBytes), lines.size() - 1) + 1;
    messages_.back().append(lines.substr(0, end));
    message_bytes_ += end;
    lines.remove_prefix(end);
  }
  unsent_.Increment(lines_in(lines));
}

void Log::send_loop() {
  Backoff backoff(kLastRetry, kFirstRetry);
  while (!stop_sending_.cancelled()) {
    if (messages_.empty()) {
      first_.sleep_for(kWriteEvery, &stop_sending_).ignore();
      continue;
    }
    std::string list = "[" + messages_.front();
    std::replace(list.begin(), list.end(), '\n', ',');
    list.back() = ']';
    const Position first = position_in(cut(messages_.front(), '\n').first).value();
    // After a crash a number can be used again for another line, so the id has the hash, too.
    const Status sent = webhook_->send(
        fmt::format("{}-{}-{:.16}", options_.node, first.sequence, first.hash), list);
    if (sent.ok()) {
      message_bytes_ -= messages_.front().size();
      messages_.pop_front();
      backoff.reset();
      continue;
    }
    const Duration retry = backoff.next();
    if (retry == kFirstRetry)
      observer_.log.warn("audit_log", "the webhook does not accept lines",
                         {{"why", sent.message()}});
    first_.sleep_for(retry, &stop_sending_).ignore();
  }
}

Result<Log::Verified> Log::verify() {
  if (!options_.open) return Status(Code::kFailedPrecondition, "this node has no audit.file");
  Result<File::Snapshot> snapshot = Status(Code::kCancelled);
  {
    const Mutex::Guard turn(file_in_use_);
    first_.offload([&] { snapshot = file_.snapshot(); });
  }
  DRUMLIN_TRY(snapshot.status());
  Result<uint64_t> first = Status(Code::kCancelled);
  first_.offload([&] {
    first = verify_snapshot(*snapshot);
    snapshot->file.reset();  // closing may block
  });
  DRUMLIN_TRY(first.status());
  return Verified{*first, snapshot->extent.last};
}

}  // namespace drumlin::audit

#include "transfer/mirror/mirror.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <map>
#include <set>

#include "base/text/text.h"
#include "transfer/mirror/bucket_mirror.h"
#include "transfer/mirror/hints.h"
#include "transfer/mirror/key_mirror.h"
#include "transfer/mirror/not_copied.h"
#include "transfer/mirror/same_server.h"
#include "transfer/workers.h"

namespace drumlin::transfer {
namespace {

constexpr int kVerificationPasses = 3;
constexpr Duration kHintPause = 100ms;
constexpr size_t kListedDifferences = 1000;
constexpr size_t kRememberedReports = 100'000;

class Mirror : private MirrorContext {
 public:
  explicit Mirror(const MirrorContext& context)
      : MirrorContext(context), runtime_(source.runtime()), hints_(source) {}

  Status run() {
    DRUMLIN_TRY(check_source());
    const Result<bool> settled = copy_objects();
    DRUMLIN_TRY(restore_settings(*this));  // also after a failure
    DRUMLIN_TRY(settled.status());
    DRUMLIN_TRY(finish_buckets());
    if (sameness_ == Sameness::kUnknown && source.server() == target.server()) {
      options.report(
          "note: make sure that source and target are not the same server. The test for that needs "
          "s3:PutObject in the target, and s3:ListBucketMultipartUploads in the source");
    }
    std::vector<std::string> names;
    for (const auto& [name, bucket] : buckets_)
      names.push_back(name);
    std::ranges::move(list_not_copied(source, names, options.has_users),
                      std::back_inserter(counts.not_copied));
    list_deleted_buckets();
    list_differences();
    if (!*settled) {
      return {Code::kFailedPrecondition,
              "not verified: the source keeps changing. Stop its writers and repeat the command"};
    }
    if (counts.pass.differences == 0) return {};
    return {Code::kFailedPrecondition,
            fmt::format("not verified: {} of the differences above remain. Resolve them and repeat "
                        "the command",
                        counts.pass.differences)};
  }

 private:
  struct Bucket {
    Selection selection;
    bool versioned = false;
    bool shared = true;  // the target may have objects that are not copies
  };

  uint64_t changes() const { return counts.copied + counts.updated + counts.removed; }
  bool following() const {
    return options.follow_until != nullptr && !options.follow_until->cancelled();
  }

  // No pass visits a bucket that the source has deleted, so the journal keeps the names.
  Status remember_buckets(const std::vector<std::string>& names) {
    const std::string known = journal.get("buckets");
    std::set<std::string> all(names.begin(), names.end());
    deleted_buckets_.clear();
    for (const std::string_view name : split(known, '/')) {
      if (!name.empty() && all.emplace(name).second) deleted_buckets_.emplace_back(name);
    }
    return journal.set("buckets", fmt::format("{}", fmt::join(all, "/")));
  }

  void list_deleted_buckets() {
    for (const std::string& name : deleted_buckets_) {
      if (target.send({"GET", name, "", "max-keys=1"}).is(Code::kNotFound)) continue;
      counts.not_copied.push_back(
          fmt::format("the deletion of the bucket {} and its objects", display_name(name, "")));
    }
  }

  void list_differences() {
    const MirrorCounts::Pass& last = counts.pass;
    std::vector<std::string>& out = counts.not_copied;
    const std::string why = counts.source_refused.empty() ? "" : ": " + counts.source_refused;
    if (last.new_dates > 0)
      out.push_back(fmt::format("the dates of {} versions{}", last.new_dates, why));
    if (last.new_ids > 0) out.push_back(fmt::format("the ids of {} versions{}", last.new_ids, why));
    out.insert(out.end(), differences_.begin(), differences_.end());
    if (last.differences > differences_.size()) {
      out.push_back(fmt::format("{} more of the differences that are reported above",
                                last.differences - differences_.size()));
    }
  }

  // Returns whether the last pass found nothing to do.
  Result<bool> copy_objects() {
    DRUMLIN_TRY(pass(Depth::kListing));
    if (options.follow_until != nullptr) DRUMLIN_TRY(follow());
    counts.compared.reset();
    options.report("verifying");
    bool settled = false;
    for (int i = 1; i <= kVerificationPasses && !settled; ++i) {
      report_races_ = i == kVerificationPasses;
      const uint64_t before = changes();
      DRUMLIN_TRY(pass(options.verify));
      settled = changes() == before && counts.pass.raced == 0;
    }
    return settled;
  }

  // With the journal of another source, its copies would look replaced or deleted.
  Status check_source() const {
    if (source.url() == target.url()) {
      return {Code::kInvalidArgument, "source and target are the same server, " + source.url()};
    }
    const std::string known = journal.get("source");
    if (known.empty() || known == source.url()) return {};
    return {
        Code::kFailedPrecondition,
        fmt::format("the state file belongs to an import from {}: name another one with --state",
                    known)};
  }

  // Each bucket is tested before its first write, until one has shown that the servers differ.
  Status check_target(const Selection& selection) {
    if (sameness_ == Sameness::kDifferent || tested_buckets_.contains(selection.name)) return {};
    DRUMLIN_ASSIGN(const Sameness found, check_different_servers(source, target, selection));
    tested_buckets_.insert(selection.name);
    if (found != Sameness::kNotInTarget) sameness_ = found;
    return {};
  }

  void report_difference(const std::string& name, const std::string& reason) {
    ++counts.pass.differences;
    if (differences_.size() < kListedDifferences) differences_.push_back(name + ": " + reason);
    const std::string id = fingerprint({name, reason});
    if (reported_.contains(id)) return;
    if (reported_.size() < kRememberedReports) reported_.insert(id);
    options.report(name + ": " + reason);
  }

  // Returns only outages.
  Status account(const std::string& bucket, const std::string& key, const Status& status) {
    if (status.ok() || is_outage(status)) return status;
    if (status.is(Code::kAborted)) ++counts.pass.raced;
    if (!status.is(Code::kAborted) || report_races_) {
      report_difference(display_name(bucket, key), status.message());
    }
    return {};
  }

  Status pass(Depth depth) {
    const Instant begun = runtime_.clock().now();
    const uint64_t before = changes();
    std::vector<Selection> selections = options.buckets;
    if (selections.empty()) {
      DRUMLIN_ASSIGN(const std::vector<std::string> names, list_buckets(source));
      DRUMLIN_TRY(remember_buckets(names));
      DRUMLIN_ASSIGN(selections, parse_selections(names));
    }
    counts.pass = {};
    buckets_.clear();
    differences_.clear();
    for (const Selection& selection : selections) {
      DRUMLIN_TRY(check_target(selection));
      DRUMLIN_TRY(account(selection.name, "", pass_bucket(selection, depth)));
    }
    if (following()) {
      counts.compared = MirrorCounts::Comparison{begun, counts.pass.differences + counts.pass.raced,
                                                 changes() - before, ++comparisons_};
    }
    return journal.sync();
  }

  Status pass_bucket(const Selection& selection, Depth depth) {
    DRUMLIN_ASSIGN(const bool versioned, prepare_bucket(*this, selection.name));
    DRUMLIN_TRY(journal.set("source", source.url()));
    Bucket& bucket = buckets_[selection.name] = {selection, versioned};
    if (following()) hints_.listen(selection);
    const auto others = [&] { return counts.pass.only_in_target + counts.pass.differences; };
    const uint64_t before = others();
    DRUMLIN_TRY(Workers::run(runtime_, options.parallel, [&](Workers& workers) {
      return merge_listings(workers, bucket, depth);
    }));
    bucket.shared = others() != before;
    return {};
  }

  // If the source sorts keys differently, a key is visited once for each side. That is harmless:
  // mirror_key() does not rely on these listings.
  Status merge_listings(Workers& workers, const Bucket& bucket, Depth depth) {
    const Listing::Options all{.prefix = bucket.selection.prefix, .versions = true};
    Listing originals(source, bucket.selection.name, all);
    Listing copies(target, bucket.selection.name, all);
    DRUMLIN_ASSIGN(History original, originals.next());
    DRUMLIN_ASSIGN(History copy, copies.next());
    while (!original.empty() || !copy.empty()) {
      const bool in_source = copy.empty() || (!original.empty() && original[0].key <= copy[0].key);
      KeyTask task{bucket.selection.name, (in_source ? original : copy)[0].key, bucket.versioned,
                   depth};
      if (in_source) {
        ++counts.pass.keys;
        counts.pass.versions += original.size();
        task.source.swap(original);
        DRUMLIN_ASSIGN(original, originals.next());
      }
      if (!copy.empty() && copy[0].key == task.key) {
        task.target.swap(copy);
        DRUMLIN_ASSIGN(copy, copies.next());
      }
      DRUMLIN_TRY(workers.start(task.key, [this, task] {
        return account(task.bucket, task.key, mirror_key(*this, task));
      }));
    }
    return {};
  }

  Status apply_hints(Workers& workers) {
    for (const auto& [name, key] : hints_.take()) {
      const auto bucket = buckets_.find(name);
      if (bucket == buckets_.end() || !following()) continue;
      const KeyTask task{name, key, bucket->second.versioned};
      DRUMLIN_TRY(workers.start(key, [this, task] {
        const Status status = mirror_key(*this, task);
        return is_outage(status) ? status : Status();  // the next pass reports differences
      }));
    }
    return {};
  }

  Status follow() {
    if (buckets_.empty() && counts.pass.differences > 0) return {};  // no bucket can be read
    options.report(
        "following the source. To switch: stop its writers, then press Ctrl-C or send SIGTERM");
    if (counts.compared) options.report(describe_lag(counts, runtime_.clock().now()));
    Instant next_pass = after(runtime_.clock(), options.interval);
    while (runtime_.sleep_for(kHintPause, options.follow_until).ok()) {
      Status status;
      if (runtime_.clock().now() < next_pass) {
        status = Workers::run(runtime_, options.parallel,
                              [&](Workers& workers) { return apply_hints(workers); });
      } else {
        status = pass(Depth::kListing);
        next_pass = after(runtime_.clock(), options.interval);
      }
      if (status.is(Code::kUnavailable) || status.is(Code::kIo)) {
        options.report(status.message() + ". Trying again");
      } else {
        DRUMLIN_TRY(status);
      }
    }
    return pass(Depth::kListing);  // so that one verification pass is usually enough
  }

  Status finish_buckets() {
    for (const auto& [name, bucket] : buckets_) {
      const auto differences = finish_bucket(*this, bucket.selection, bucket.shared);
      DRUMLIN_TRY(account(name, "", differences.status()));
      if (!differences.ok()) continue;
      for (const std::string& reason : *differences)
        report_difference(display_name(name, ""), reason);
    }
    return journal.sync();
  }

  Runtime& runtime_;
  Hints hints_;
  std::map<std::string, Bucket> buckets_;  // of the latest pass
  std::vector<std::string> deleted_buckets_;
  std::set<std::string> tested_buckets_;
  Sameness sameness_ = Sameness::kNotInTarget;
  std::set<std::string> reported_;
  std::vector<std::string> differences_;  // of the latest pass
  uint64_t comparisons_ = 0;
  bool report_races_ = false;
};

}  // namespace

std::string describe_lag(const MirrorCounts& counts, Instant now) {
  const MirrorCounts::Comparison& last = counts.compared.value();
  return fmt::format("at most {} s behind the source{}; comparison {} found {} changes",
                     (now - last.begun) / 1s + 1,
                     last.pending > 0 ? fmt::format(", except for {} keys", last.pending) : "",
                     last.number, last.changes);
}

Status mirror(const MirrorContext& context) {
  return Mirror(context).run();
}

}  // namespace drumlin::transfer

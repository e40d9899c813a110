// S3Workload: the check "answer". Each error must have a cause that docs/S3.md names for it.
#include <fmt/format.h>

#include <algorithm>
#include <initializer_list>

#include "sim/plan/old_release.h"
#include "sim/workload/names.h"
#include "sim/workload/tolerances.h"

namespace drumlin::sim {
namespace {

bool is_one_of(const Op& op, std::initializer_list<OpKind> kinds) {
  return std::ranges::count(kinds, op.kind) > 0;
}

bool only_reads(const Op& op) {
  return is_one_of(op, {OpKind::kGet, OpKind::kHead, OpKind::kList, OpKind::kListV1,
                        OpKind::kHeadBucket, OpKind::kOldKey, OpKind::kGetTags, OpKind::kReadIf,
                        OpKind::kListUploads, OpKind::kListParts, OpKind::kListBuckets});
}

bool copies_object(const Op& op) {
  return is_one_of(op, {OpKind::kCopy, OpKind::kCopyAsIs});
}

bool has_condition(const Op& op) {
  return copies_object(op) ||
         is_one_of(op, {OpKind::kPutAbsent, OpKind::kPutMatch, OpKind::kDeleteMatch,
                        OpKind::kDeleteIf, OpKind::kReadIf});
}

bool needs_object(const Op& op) {
  return (has_condition(op) && op.kind != OpKind::kPutAbsent) ||
         is_one_of(op, {OpKind::kGet, OpKind::kHead, OpKind::kOldKey, OpKind::kGetTags,
                        OpKind::kSetTags});
}

}  // namespace

// Whether the operation may get this 4xx other than 403. History and CallRecorder check whether the
// state of the object or upload explains it.
bool S3Workload::explains(const Op& op, Instant began, const S3Answer& answer) {
  if (op.kind == OpKind::kIntrude) return true;  // judge_intrusion() has checked it
  const std::string bucket = bucket_name(op.bucket);
  // Errors of HEAD have no body.
  const auto is = [&](int status, std::string_view code) {
    return answer.status == status && (answer.code.empty() || answer.code == code);
  };
  if (is(404, "NoSuchBucket") && catalogue_.may_be_missing(bucket, began)) return true;
  if (is(404, "NoSuchKey")) return needs_object(op);
  if (is(404, "NoSuchUpload"))
    return is_one_of(op, {OpKind::kUpload, OpKind::kAbortUpload, OpKind::kListParts});
  if (is(409, "OperationAborted")) {
    const bool onto_itself = op.kind == OpKind::kCopy && op.choice(kKeysPerBucket) == op.key;
    return onto_itself || catalogue_.may_be_changing(bucket, began);
  }
  if (is(409, "BucketNotEmpty")) return op.kind == OpKind::kDeleteBucket;
  if (is(400, "TooManyBuckets")) return op.kind == OpKind::kCreateBucket;
  if (answer.status == 416) return op.kind == OpKind::kGet && op.range_bytes() > 0;
  return answer.status == 412 && has_condition(op);
}

// `may_deny`: the request may get a 403 for its key or its user, which AccessChecker checks.
void S3Workload::check_answer(const Op& op, Instant began, const S3Answer& answer, bool may_deny) {
  verdict_.evaluated("answer");
  bool allowed = true;
  if (answer.status == 403) {
    const Duration skew = clock_error(cluster_) + std::chrono::seconds(plan_.client_skew_s);
    const bool denied =
        answer.code.empty() || answer.code == "InvalidAccessKeyId" || op.kind == OpKind::kIntrude;
    allowed = (denied && may_deny) || (too_skewed(answer) && skew + S3Client::kPatience > 15min);
  } else if (answer.status == 500) {
    // The operator may have given up a drive with the only copy, and adopts it only later.
    const bool reads_a_body =
        is_one_of(op, {OpKind::kGet, OpKind::kOldKey, OpKind::kReadIf}) || copies_object(op);
    allowed = (reads_a_body && world_.chaos().probes().contains("sim.drive_given_up")) ||
              (!only_reads(op) && answer.headers.get("x-drumlin-outcome") == "unknown");
  } else if (answer.status == 501) {
    // The first release stores no tags (docs/COMPATIBILITY.md), and a copy has those of its source.
    allowed = has_first_release(plan_) && (op.kind == OpKind::kSetTags || copies_object(op));
  } else if (answer.status == 507) {
    allowed = !only_reads(op) && can_be_full_;  // a full disk must not prevent reads
  } else if (answer.status >= 500) {
    allowed = answer.status == 503;  // RefusalChecker asks for its cause
  } else if (answer.status >= 400) {
    allowed = explains(op, began, answer);
  }
  if (allowed) return;
  verdict_.safety("answer", fmt::format("operation {} on {}: {} {}", static_cast<int>(op.kind),
                                        object_target(op), answer.status, answer.code));
}

}  // namespace drumlin::sim

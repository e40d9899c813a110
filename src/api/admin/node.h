// Status and maintenance requests from the API to its node. Requests and their answers are values,
// so that they can cross to another thread.
#pragma once

#include <any>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "base/one_of.h"
#include "base/status.h"
#include "schema/schema.h"

namespace drumlin::api {

// kUnavailable, with the reason, if the answer to the probe is no. All but kReady yield.
struct GetReady {
  using Answer = std::monostate;
  enum class Probe : uint8_t { kReady, kCaughtUp, kCanStop };
  Probe probe = Probe::kReady;
};
struct GetMetrics {
  using Answer = std::string;
};
struct GetStatus {
  using Answer = schema::NodeStatus;
};
// The conditions of all nodes. Yields.
struct GetHealth {
  using Answer = schema::Health;
  bool bundle = false;  // with their settings and logs
};
// Whether the cluster can do without a node now. Yields. kNotFound: there is no such node.
struct CanStop {
  using Answer = schema::StopVerdict;
  uint64_t node = 0;  // 0: this one
};
// Gives up the data that the shard has lost on this node. Yields. kNotFound: no such shard here;
// kFailedPrecondition: the shard has lost nothing.
struct AcceptLoss {
  using Answer = schema::AcceptedLoss;
  uint32_t shard = 0;
  bool dry_run = false;  // only says what would be lost
};
// Starts verifying that the node has all its bodies. kFailedPrecondition: already running.
struct Verify {
  using Answer = schema::Verification;
  bool deep = false;
  bool repair = false;
};
struct GetVerified {
  using Answer = schema::Verification;
};
// The usage of segments. kUnsupported: the node does not store bodies in segments.
struct GetSegments {
  using Answer = schema::SegmentReport;
};
// Starts counting the live bytes of each segment. With `waste_percent`, also compacts the segments
// with that much waste. Errors as GetSegments, and kNoSpace.
struct CompactSegments {
  using Answer = schema::SegmentReport;
  std::optional<uint32_t> waste_percent;
};
// For lost disks: see node/recovery/replacement.h. Both yield.
struct ReplaceDisks {
  using Answer = schema::Replacement;
  std::vector<uint64_t> nodes;
  bool accept_loss = false;
  bool dry_run = false;  // only says what it would cost
};
struct GetCopies {
  using Answer = schema::Copies;
};

// The migrations of this node's data that are pending, or that an upgrade would start. Yields.
struct GetMigrations {
  using Answer = schema::Migrations;
};
// Messages that webhooks have refused: see remote::Remotes::undelivered().
struct Undelivered {
  using Answer = schema::UndeliveredPage;
  enum class Task : uint8_t { kList, kResend, kDiscard };
  Task task = Task::kList;
  std::string bucket = {};
  std::string after = {};
};

// See remote::Remotes::unused(). Yields.
struct ListUnusedObjects {
  using Answer = schema::UnusedObjects;
  std::string tier;
  std::string folder;
  std::string after;
};

// The nodes of the cluster, and the moves of replicas between them. All three yield. Refusals are
// those of placement/changes.h.
struct GetCluster {
  using Answer = schema::Cluster;
  bool as_if_balancing = false;  // plans the moves that ChangeCluster::Task::kBalanceOn would cause
};
struct ChangeCluster {
  using Answer = schema::Cluster;
  enum class Task : uint8_t {
    kDrain,
    kResume,
    kRemove,
    kSetReplicas,
    kMove,
    kBalanceOn,
    kBalanceOff
  };
  Task task = Task::kDrain;
  uint64_t node = 0;    // for kMove, the node that has the replica
  uint64_t number = 0;  // of replicas; for kMove, of the shard
  uint64_t to = 0;
  bool dry_run = false;  // only says what the change would cost
};
struct CreateToken {
  using Answer = schema::JoinToken;
  uint64_t lifetime_s = 0;
};

// The drives of this node. Both yield, and answer with the list. Refusals are those of
// drives::DriveSet.
struct GetDrives {
  using Answer = schema::DriveList;
  bool count_files = false;  // lists all directories, which takes time
};
struct ChangeDrive {
  using Answer = schema::DriveList;
  enum class Task : uint8_t { kAdd, kRemove, kForceRemove, kAdopt };
  Task task = Task::kAdd;
  std::string drive;     // its path, or for a removal its id
  bool dry_run = false;  // of a removal: only says what it would cost
};
// The erasure coding of the cluster. Both yield, and answer with its state.
struct GetCoding {
  using Answer = schema::Coding;
};
struct ChangeCoding {
  using Answer = schema::Coding;
  std::string scheme;  // "2+2", "4+2", "8+3" or "off"; empty: it stays
  bool now = false;    // converts the present bodies without waiting for their age
  bool dry_run = false;
};
// The packing of the cluster's small bodies. Both yield, and answer with its state.
struct GetPacking {
  using Answer = schema::Packing;
};
struct ChangePacking {
  using Answer = schema::Packing;
  std::optional<bool> on;  // nothing: it stays
  bool now = false;        // packs the present bodies without waiting for their age or for others
};

// The traffic of the cluster in the last hour. Yields.
struct GetHistory {
  using Answer = schema::History;
};
// What has changed in the cluster recently. Yields.
struct GetEvents {
  using Answer = schema::EventList;
};
// The version, process and drives of a node. Yields. kNotFound; kUnavailable: it does not answer;
// kUnsupported: it runs an earlier release.
struct GetNode {
  using Answer = schema::NodeDescription;
  uint64_t node = 0;
};
// The replicas of a shard, and the newest entries of its log. kNotFound. Yields.
struct GetShardLog {
  using Answer = schema::ShardLog;
  uint32_t shard = 0;
  uint32_t limit = 0;
};
// The latest slow requests of the cluster, with their steps. Yields.
struct GetSlowRequests {
  using Answer = schema::SlowRequests;
};
// As audit::Log::verify(), but a broken chain is an answer. Yields.
struct VerifyAudit {
  using Answer = schema::AuditVerification;
};

// A second site: see site/site.h. All yield.
struct GetSite {
  using Answer = schema::Site;
};
struct FollowSite {
  using Answer = schema::Site;
  std::vector<std::string> primary;
  std::vector<std::string> own;
  std::optional<uint64_t> max_lag_ms;
  std::optional<uint64_t> bytes_per_s;
  bool plain_http = false;
  bool discard_lost = false;
};
struct ChangeSite {
  using Answer = schema::Site;
  enum class Task : uint8_t { kSwitch, kPromote, kDetach, kVerify };
  Task task = Task::kSwitch;
};
struct ListLostChanges {
  using Answer = schema::LostChanges;
  std::string after;
  uint32_t limit = 0;
};
struct AnswerOtherSite {
  using Answer = std::pair<std::string, std::string_view>;  // as Site::answer_peer()
  std::string request;
};

using NodeRequest =
    OneOf<GetReady, GetHealth, CanStop, GetMetrics, GetStatus, AcceptLoss, Verify, GetVerified,
          GetSegments, CompactSegments, ReplaceDisks, GetCopies, GetMigrations, Undelivered,
          GetCluster, ChangeCluster, CreateToken, GetHistory, GetShardLog, VerifyAudit, GetDrives,
          ChangeDrive, GetCoding, ChangeCoding, GetEvents, GetNode, GetSlowRequests, GetSite,
          FollowSite, ChangeSite, ListLostChanges, AnswerOtherSite, ListUnusedObjects, GetPacking,
          ChangePacking>;
// The result holds the request's Answer.
using AskNode = std::function<Result<std::any>(NodeRequest)>;

template <typename Request>
Result<typename Request::Answer> ask_node(const AskNode& node, Request request) {
  DRUMLIN_ASSIGN(std::any answer, node(std::move(request)));
  return std::any_cast<typename Request::Answer>(std::move(answer));
}

}  // namespace drumlin::api

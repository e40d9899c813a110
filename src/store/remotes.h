// Requests about remotes (shard/remotes/remote.h). No answer has a secret.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "shard/remotes/remote.h"
#include "shard/tiers/types.h"
#include "store/consumers.h"

namespace drumlin::store {

inline constexpr auth::Action kManageRemotes = "admin:ManageRemotes";

struct RemoteState {
  shard::Remote remote;
  bool exists = true;    // false: rules or moved bodies name it, but it has no record
  uint64_t version = 0;  // of the record
  struct Sender {
    std::string bucket;
    ConsumerState consumer;
  };
  std::vector<Sender> senders = {};  // the buckets that deliver to it
  shard::TierUsage usage = {};

  // Sums.
  uint64_t backlog = 0;  // changes, or bodies that wait to be moved
  Duration age{};        // of the oldest change
  uint64_t failed = 0;   // versions, or bodies
  std::string error = {};
  std::string remedy = {};  // set with `error`
  std::string unknown_object =
      {};  // in this cluster's folder of a tier, if this node has found one
};
struct RemoteListing {
  std::vector<RemoteState> each;  // by name
  bool complete = true;           // false: some shards have not answered, or were not asked
};

// The call's action must be allowed on the cluster.
struct ListRemotes {
  using Answer = RemoteListing;
  bool with_state = false;
};

// The remotes that the caller may name in the rules of a bucket: all for an administrator, else
// those that are open to the caller's tenant, and those that the bucket uses already.
struct ListUsableRemotes {
  using Answer = RemoteListing;
  std::string bucket;
};

struct RemoteChange {
  enum class Outcome : uint8_t { kUnchanged, kCreated, kChanged };
  Outcome outcome = Outcome::kUnchanged;
  shard::Remote remote;
  std::vector<std::string> warnings = {};  // of the check, each with its remedy
};
// The call's action must be allowed on the cluster. kNotFound, kAlreadyExists, kInvalidArgument.
// kFailedPrecondition: it is in use, or has failed the check. kAborted: a concurrent change.
// kUnsupported: not all nodes support remotes.
struct ChangeRemote {
  using Answer = RemoteChange;
  enum class Task : uint8_t {
    kCreate,
    kPut,  // creates or replaces it. Without a secret it keeps the one for this user and addresses
    kRemove,  // these four use only the name
    kPause,
    kResume,
    kCheck,
  };
  Task task = Task::kPut;
  shard::Remote remote;
  bool checks = true;  // new addresses and keys are tried before they are stored
  bool dry_run = false;
  // The RemoteState::version from which `remote` was derived. kAborted: it is another by now.
  std::optional<uint64_t> if_version = {};
};

enum class Restoration : uint8_t { kNoObject, kNotInTier, kBegun, kInProgress, kExtended };
// Keeps a copy of a moved version in the cluster. Errors as PutObject's.
struct RestoreObject {
  using Answer = Restoration;
  std::string bucket;
  std::string key;
  std::optional<uint64_t> id = {};
  uint32_t days = 0;
};

}  // namespace drumlin::store

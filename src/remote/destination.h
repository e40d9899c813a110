// Destination: the requests of bucket replication to an S3 server. Internal to the room.
//
// Ids are those of the server, and empty if it keeps no versions. All calls yield, and have the
// errors of transfer::Client. None changes anything without ample lease.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "remote/delivery_loop.h"
#include "shard/replication/rules.h"
#include "shard/replication/types.h"
#include "transfer/upload.h"

namespace drumlin::remote {

inline bool can_name_versions(const shard::Remote& remote) {
  return remote.abilities.versions != shard::Abilities::Versions::kIdsOnly;
}

class Destination {
 public:
  struct Version {
    const std::string& key;
    const shard::VersionRecord& record;
    const shard::ReplicationRule& rule;
  };
  struct Current {
    std::string id;
    std::string etag;
    bool is_original = false;  // it is known to be no copy, and the destination replicates it
    uint64_t size = 0;
  };
  struct Copy {
    std::string id;
    std::string etag = {};
    uint64_t sent_bytes = 0;
  };
  // The copy of an earlier version of the key.
  struct EarlierCopy {
    uint64_t content = 0;  // shard::content_of() that version
    transfer::Beginning there;
  };

  explicit Destination(Work& work) : work_(work), server_(*work.to->server) {}

  // Stores a Doubt before a request whose late effect no look at the versions would find, so that
  // it stays known after a crash or a change of sites.
  Status announce(shard::Event::What what, const std::string& key,
                  const Version* version = nullptr) const;
  // Copies an object or a delete marker. Nothing: the version is gone here. If it came from
  // `earlier` by appends, and the server can copy parts, only the appended bytes are sent.
  Result<std::optional<Copy>> put(const Version& version,
                                  const std::optional<EarlierCopy>& earlier);
  // Gives a copy the tags and the lock of the version. False: there is no such copy.
  // Unless the lock has changed here, a stronger one is the destination's own, and stays.
  Result<bool> update(const Version& version, const std::string& id, bool lock_changed);
  // Deletes copies permanently.
  Status remove(const std::string& key, const std::vector<std::string>& ids);
  // Deletes the key, which adds a delete marker if the server keeps versions.
  Result<std::string> hide(const std::string& key);
  // Deletes the key's newest version if it is a delete marker right above an object with the ETag.
  Status uncover(const std::string& key, const std::string& etag);
  Result<std::optional<Current>> current(const std::string& key) { return find(key, {}); }
  // Nothing: no object has that id.
  Result<std::optional<Current>> find(const std::string& key, const std::string& id);

 private:
  std::string usable(const std::string& id) const;
  Status with_remedy_for_tags(const Status& outcome) const;
  Result<bool> ignores_id(const std::string& key, const std::string& id);
  // `version`: the one that the request copies or describes, if any.
  Result<transfer::Response> change(transfer::Request request, shard::Event::What what,
                                    const Version* version = nullptr,
                                    std::string* error_code = nullptr);
  Status put_setting(const Version& version, const std::string& id, const std::string& name,
                     const std::string& document, bool bypasses = false);
  Result<Copy> upload(const Version& version, const store::GotObject& got,
                      std::optional<transfer::Beginning> beginning);
  bool still_has(const std::string& key, const transfer::Beginning& copy);
  Result<bool> has_marker(const std::string& key, const std::string& id);

  Work& work_;
  S3Server& server_;
};

}  // namespace drumlin::remote

// RemoteWorkload: clients of buckets whose rules use all kinds of remotes, and the judge of what
// the remotes have.
//
// The bucket "mirrored" keeps versions. It is replicated, sends its events to both brokers, and its
// versions are moved to the tier and expire. The bucket "cold" has no versions, and only moves.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "sim/sites/client.h"
#include "sim/sites/remotes/servers.h"
#include "xml/element.h"

namespace drumlin::sim {

class RemoteWorkload {
 public:
  // Both must outlive it.
  RemoteWorkload(SitePair& pair, const SiteRoles& roles);

  RemoteServers& servers() { return servers_; }
  // A promotion was tried. Changes may be lost, and their events.
  void note_promotion() { was_promoted_ = true; }
  // A former primary names its lost changes, but its feed has overflowed.
  void note_incomplete_report() { last_incomplete_report_ = pair_.world().now(); }

  // These yield.
  void prepare(SiteClient& client);
  void change(SiteClient& client);
  void read(SiteClient& client, uint32_t site);
  // REQUIRES: no client works, and faults have ended.
  void judge(SiteClient& client);

  // For the drills, with the same requirement. These yield too.
  void move_to_another_tier(SiteClient& client);
  // Empties "mirrored" at a site that no longer owns the remotes, which must not notice.
  void judge_fork(SiteClient& client, uint32_t site);
  // Empties and deletes "mirrored" while its destination is away.
  void delete_bucket(SiteClient& client);
  // The destination loses some copies, and a resync must bring them back.
  void lose_copies(SiteClient& client);
  // Objects of the tier are damaged, shortened or deleted for a while.
  void damage_tier(SiteClient& client);
  // These two have buckets of their own, which are copied to the first destination.
  // A bucket with a lifecycle rule's delete marker is restored, and then replicated.
  void restore_marker(SiteClient& client);
  // An object that has a copy gets other metadata while its bucket has no rules.
  void replace_metadata(SiteClient& client);
  bool has_bodies_in_tier(uint32_t site) const;

  // Why the tier is not at rest: it has too much or too little. Empty: it is.
  std::string untidy();

 private:
  struct Write {
    std::string key;
    std::string bytes;
  };
  void add_remote(SiteClient& client, std::string_view name, std::string_view kind,
                  std::string_view more) const;
  std::string key_in_use(Rng& rng) const;
  void put(SiteClient& client, const std::string& bucket, const std::string& key);
  void change_lock(SiteClient& client, const std::string& version) const;
  void operate(SiteClient& client) const;
  std::set<std::string> stored_names() const;  // of the tier's objects, by the rows of both sites
  bool was_copied(const std::string& bytes) const;
  void judge_parts() const;
  bool awaits_recheck() const;
  void await_deliveries(SiteClient& client) const;
  bool may_be_forgotten(const MockS3::Version& copy) const;
  void judge_copies(SiteClient& client);
  void judge_events(std::string_view name, const RemoteServers::Broker& broker) const;
  void judge_delete(const Endpoint& from, const std::string& name);

  SitePair& pair_;
  const SiteRoles& roles_;
  RemoteServers servers_;
  const bool has_two_destinations_;
  const bool has_locks_;     // "mirrored" has object lock
  const bool has_filters_;   // it has several rules for the first destination
  const bool has_operator_;  // who pauses, checks and resyncs remotes
  uint64_t writes_ = 0;
  std::map<std::string, Write> acknowledged_;     // in "mirrored", by version id
  std::set<std::string> used_keys_;               // of that bucket
  std::set<std::string> deleted_;                 // version ids that a client has tried to delete
  std::map<std::string, std::string> checksums_;  // that clients have sent, by content
  bool was_promoted_ = false;
  Instant last_incomplete_report_{};
};

}  // namespace drumlin::sim

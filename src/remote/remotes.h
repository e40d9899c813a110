// Remotes: all that leaves the cluster by a bucket's rules. Events go to webhooks and brokers,
// versions to the destinations of bucket replication, and bodies to tiers.
//
// No client's write waits for a remote. What is left to do is stored in the shards, and each node
// works on the shards that it leads.
#pragma once

#include <memory>
#include <string>

#include "observe/observer.h"
#include "remote/settings.h"
#include "router/origin.h"
#include "router/other_site.h"
#include "router/remote_service.h"
#include "router/router.h"
#include "schema/schema.h"

namespace drumlin::remote {

class Remotes final : public router::RemoteService {
 public:
  // Attaches itself to the router. References must outlive it.
  Remotes(Runtime& runtime, observe::Observer observer, router::Origin origin,
          router::Router& router, const replica::LocalReplicas& local, Settings settings);
  ~Remotes() override;
  Remotes(const Remotes&) = delete;
  Remotes& operator=(const Remotes&) = delete;

  void start(router::OtherSite& other_site);  // which must outlive all calls
  void stop();

  // As of the last survey, which is some seconds old.
  const store::RemoteListing& known() const;

  // For a standby without a complete copy. Yields.
  Result<router::RemoteRecords> read_tiers();

  enum class Task : uint8_t { kList, kResend, kDiscard };
  // Applies `task` to one page of the messages that were set aside, for one bucket or for all
  // (empty), including the changes of consumer groups. Returns the response of /v1/undelivered.
  // Yields.
  Result<schema::UndeliveredPage> undelivered(Task task, const std::string& bucket,
                                              const std::string& after);

  // One page of the objects in a tier that no version needs, as the response of
  // /v1/remotes/NAME/unused: see unused_objects.h. Yields.
  Result<schema::UnusedObjects> unused(const std::string& tier, const std::string& folder,
                                       const std::string& after);

  Result<store::RemoteListing> on(store::ListRemotes& request, const store::Call& call) override;
  Result<store::RemoteListing> on(store::ListUsableRemotes& request,
                                  const store::Call& call) override;
  Result<store::RemoteChange> on(store::ChangeRemote& request, const store::Call& call) override;
  Result<Blob> read_from_tier(const shard::Relocation& body, const ChunkRead& read) override;
  bool requires_restore(std::string_view tier) const override;

 private:
  struct Parts;
  void watch();
  void note_survey(store::RemoteListing listing);

  const std::unique_ptr<Parts> parts_;
};

}  // namespace drumlin::remote

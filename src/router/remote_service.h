// RemoteService: what the router needs of the room `remote`, which is built on the router.
#pragma once

#include <cstdint>
#include <string_view>

#include "store/remotes.h"

namespace drumlin::router {

class RemoteService {
 public:
  virtual ~RemoteService() = default;

  // These yield.
  virtual Result<store::RemoteListing> on(store::ListRemotes& request, const store::Call& call) = 0;
  virtual Result<store::RemoteListing> on(store::ListUsableRemotes& request,
                                          const store::Call& call) = 0;
  virtual Result<store::RemoteChange> on(store::ChangeRemote& request, const store::Call& call) = 0;

  struct ChunkRead {
    uint32_t shard = 0;
    uint32_t number = 0;
    uint64_t ahead = 0;    // bytes that the caller wants from the chunk's start on
    Instant deadline;      // it moves on whenever the tier sends bytes
    bool in_part = false;  // another read may soon want the rest of the chunk
  };
  // A whole chunk, verified. kCorrupt: the tier lacks the object, or has other bytes. kUnavailable.
  // REQUIRES: `body` is stored in a tier. Yields.
  virtual Result<Blob> read_from_tier(const shard::Relocation& body, const ChunkRead& read) = 0;

  // By what this node has read last.
  virtual bool requires_restore(std::string_view tier) const = 0;
};

// Refuses all requests until a service is attached.
class RemoteRequests {
 public:
  void attach(RemoteService& service) { service_ = &service; }
  RemoteService* service() const { return service_; }

  template <typename Request>
  requires requires(RemoteService& service, Request& request, const store::Call& call) {
    service.on(request, call);
  }
  Result<typename Request::Answer> on(Request& request, const store::Call& call) {
    if (service_ == nullptr) return Status(Code::kUnavailable, "the node is starting");
    return service_->on(request, call);
  }

 private:
  RemoteService* service_ = nullptr;
};

}  // namespace drumlin::router

// Channel: what a caller needs of the connections to one other node. Peer implements it over the
// network.
#pragma once

#include "base/blob.h"
#include "base/rope.h"
#include "base/status.h"
#include "base/time.h"
#include "rpc/kind.h"

namespace drumlin::rpc {

class Channel {
 public:
  virtual ~Channel() = default;

  virtual bool connected(Lane lane) const = 0;
  // Whether it is not connected although small packets pass.
  virtual bool loses_large_packets() const { return false; }

  // Sends a request, and yields until the reply. kUnavailable: the request was not
  // sent. kOutcomeUnknown: it may have arrived. kInvalidArgument: it does not fit a frame. The
  // Status of a reply is returned with the payload as message. The other side's Server may also
  // return kUnavailable: the request was not accepted; or kTooLarge: it was carried out, but its
  // answer does not fit a frame.
  virtual Result<Blob> call(Kind kind, Rope payload, Instant deadline) = 0;
};

}  // namespace drumlin::rpc

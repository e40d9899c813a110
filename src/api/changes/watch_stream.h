// How /v1/watch sends its events: as Server-Sent Events, or over a WebSocket. Internal to the room.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include "api/kv/call.h"

namespace drumlin::api {

class WatchStream {
 public:
  // Opens the kind of stream that the request asks for. Returns null if the client has
  // disconnected. Yields.
  static Result<std::unique_ptr<WatchStream>> open(const KvCall& call);
  virtual ~WatchStream() = default;

  // `data`: one line of JSON.
  virtual void add(std::string_view event, const std::string& data) = 0;
  // `cursor` is the position after the events added so far.
  virtual void add_cursor(const std::string& cursor) = 0;
  // Call it even if nothing was added. Returns false if the client has disconnected. Yields.
  virtual bool flush() = 0;
  virtual void finish() = 0;
};

}  // namespace drumlin::api

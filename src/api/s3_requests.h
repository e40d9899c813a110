// S3Requests: reads that a route makes for its caller. The S3 handler serves them as if the caller
// had sent them to /v1/s3, so they are authorized, rate-limited and logged in the same way.
// Internal to the room.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "api/admin/call.h"
#include "http/message.h"

namespace drumlin::api {

class S3Requests {
 public:
  struct Receiver {
    std::function<Status(const http::ResponseHead& head)> head;
    std::function<Status(std::string_view piece)> body;
  };

  // `call` must outlive it. From now on the caller's byte rate counts the bodies of these requests
  // instead of the route's response.
  explicit S3Requests(const AdminCall& call);
  S3Requests(const S3Requests&) = delete;
  S3Requests& operator=(const S3Requests&) = delete;
  ~S3Requests();

  // Sends a request without a body, with the caller's present rights. `receiver` gets only a
  // response with the status 200; 503 is retried for as long as one request may take. Any other
  // status becomes the error of the call, whose message begins with `subject`. Yields.
  Status send(http::RequestHead request, std::string_view subject, const Receiver& receiver) const;

 private:
  struct StopWatcher;

  const AdminCall& call_;
  const std::shared_ptr<StopWatcher> stop_;
};

}  // namespace drumlin::api

// S3Client: an S3 client on simulated streams. Like an SDK it signs requests, frames bodies and
// parses answers. It sends each request to the node that the caller names.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "auth/credentials.h"
#include "http/client.h"
#include "sim/check/history.h"
#include "sim/plan/plan.h"

namespace drumlin::sim {

struct S3Answer {
  Outcome outcome = Outcome::kUnknown;
  int status = 0;        // 0: no answer
  std::string code;      // error code, such as "NoSuchKey"
  uint64_t version = 0;  // x-drumlin-version; 0: none
  http::Headers headers;
  uint64_t content_length = 0;
  std::string body;

  bool ok() const { return status >= 200 && status < 300; }
};

class CallRecorder;

class S3Client {
 public:
  // `recorder` gets all requests and answers of S3.
  S3Client(Runtime& runtime, CallRecorder& recorder, uint32_t number);

  auth::Credentials keys;  // for signatures; initially root's
  bool slow = false;       // little bandwidth: for connections from now on

  // All calls yield, for at most kPatience.
  static constexpr Duration kPatience = 8s;
  // Writes an object, or a part if the target names one. `id` is ignored for a part, or if empty.
  S3Answer put(const Endpoint& node, const std::string& target, std::string_view body,
               std::string_view id, Encoding encoding, const http::Headers& more = {});
  // Sends the body's MD5, for the operations that require a digest.
  S3Answer post(const Endpoint& node, const std::string& target, std::string_view body,
                http::Headers headers = {});
  S3Answer call(const Endpoint& node, std::string_view method, const std::string& target,
                http::Headers headers = {});
  // Without a signature. The request is not recorded.
  S3Answer get_anonymously(const Endpoint& node, const std::string& target);

  // A request to a node's API, with root's credentials. `outcome` and `code` are not reliable here.
  S3Answer api(const Endpoint& node, std::string_view method, const std::string& target,
               std::string_view body);

 private:
  S3Answer send(const Endpoint& node, http::RequestHead head, std::string_view body);
  // The same for S3. `content`: the body without its encoding.
  S3Answer ask(const Endpoint& node, http::RequestHead head, std::string_view body,
               std::string_view content);
  http::Client& client(const Endpoint& node);

  Runtime& runtime_;
  CallRecorder& recorder_;
  const uint32_t number_;
  std::map<Endpoint, std::unique_ptr<http::Client>> clients_;
};

// The texts of all <name> elements, in order. Only for answers of our own nodes, without attributes
// and without nested elements of the same name.
std::vector<std::string> xml_elements(std::string_view xml, std::string_view name);

}  // namespace drumlin::sim

// Round: a model of a few names that only one client changes, one request after the other. So the
// model knows each answer exactly, whichever node is asked.
//
// A write without an answer may take effect at any time. It ends the round, and the next round has
// new names.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sim/workload/api_client.h"
#include "sim/workload/backup_node.h"
#include "sim/workload/persistent_client.h"

namespace drumlin::sim {

// Sends each request to a random node, and to others while it has had no effect.
class RoundClient {
 public:
  struct Request {
    std::string method;
    std::string target;  // one that begins with "/v1/" is for the API port
    std::string body = {};
    http::Headers headers = {};
  };

  // Violations are those of `checker`. Retries end once `stopped` is set.
  RoundClient(World& world, Runtime& of, Cluster& cluster, CallRecorder& recorder,
              std::string checker, const bool& stopped);

  // The definite answer, if there is one. Yields.
  std::optional<S3Answer> ask(const Request& request);
  // The answer if it is a success. Any definite status but `status` is a violation. Yields.
  std::optional<S3Answer> expect(int status, const Request& request);
  // Any difference is a violation.
  void compare(std::string_view what, const std::vector<std::string>& found,
               const std::vector<std::string>& expected);
  void violation(const std::string& text) const { cluster.verdict().safety(checker_, text); }
  void reached(std::string_view probe) const { world_.chaos().reached(probe); }
  // Whether every shard has reached the newest feature level.
  bool has_newest_level() const;
  WallTime true_time() const { return world_.true_time(); }
  backup::Node backup_node() { return sim::backup_node(runtime, rng, cluster, stopped_); }

  Runtime& runtime;
  Cluster& cluster;
  Rng rng;
  bool in_doubt = false;  // the model may be wrong; no request is sent while this is set

 private:
  S3Answer send(const Request& request);

  World& world_;
  const std::string checker_;
  const bool& stopped_;
  PersistentClient s3_;
  ApiClient api_;
  bool repeated_ = false;  // whether ask() sent its last request more than once
};

class Round {
 public:
  Round() = default;
  virtual ~Round() = default;
  Round(const Round&) = delete;
  Round& operator=(const Round&) = delete;

  // Sends one request, or a few. False: the round has nothing more to do.
  virtual bool step(RoundClient& client) = 0;
  // Compares all that the model has with the cluster. False: try again later.
  virtual bool compare_all(RoundClient& client) = 0;
};

// The text of the first such element, or else an empty string.
std::string first_xml_element(std::string_view xml, std::string_view name);

}  // namespace drumlin::sim

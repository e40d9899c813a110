// ModelClient: sends the requests of ModelWorkload, and compares the answers with the model.
// Internal to sim/workload/model.
#pragma once

#include <array>
#include <boost/json/fwd.hpp>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "sim/workload/api_client.h"
#include "sim/workload/model/key_model.h"
#include "sim/workload/persistent_client.h"

namespace drumlin::sim {

inline constexpr std::array<std::string_view, 4> kModelStores = {"model", "model-plain",
                                                                 "model-versions", "model-uploads"};
// Some are prefixes of others, as keys and as terms of indexes.
inline constexpr std::array<std::string_view, 6> kModelKeys = {"a", "a/1", "a/2", "b", "b/1", "c"};
inline constexpr std::array<std::string_view, 4> kModelWords = {"blue", "red", "redder", "rose"};
// A change keeps a value up to this size (docs/CHANGES.md).
inline constexpr size_t kMaxBytesInChange = 2048;

// What outlasts one client's connections.
class ModelState {
 public:
  KeyModel model;
  uint32_t clients = 0;
  uint32_t requests = 0;  // that had an id
  bool opened = false;
  // By store: the indexes that were created, and whether they were reported as ready.
  std::array<std::map<size_t, bool>, KeyModel::kWritableStores> indexes;
  std::array<std::string, KeyModel::kWritableStores> cursors;  // empty: changes are not followed
};

class ModelClient {
 public:
  // All arguments must outlive this object.
  ModelClient(World& world, const Plan& plan, Cluster& cluster, Runtime& runtime,
              ModelState& state);

  // Creates the namespace, the buckets and the uploads. False if `stopped` was set first.
  bool open(const bool& stopped);
  // One write or read. `any_node`: through a random node instead of the one that answered last.
  void step(bool any_node);
  void check_everything();
  // False once the clocks have jumped so far that the shards may have forgotten a request id.
  bool knows_state() const;
  Rng& rng() { return api_.rng; }

 private:
  using Store = KeyModel::Store;
  using Place = KeyModel::Place;
  using Operation = KeyModel::Operation;

  // model_client.cpp
  ApiClient::Answer ask(std::string_view method, const std::string& target,
                        const std::string& body = {}, const http::Headers& headers = {});
  S3Answer ask_s3(std::string_view method, const std::string& target, std::string_view body = {},
                  const http::Headers& headers = {});
  http::Headers with_id();
  bool require(bool holds, std::string_view what);
  bool require_status(int status);
  bool upload(const std::string& key, size_t bytes);
  bool ask_once(std::string_view method, const std::string& target, const std::string& body = {},
                const http::Headers& headers = {});
  bool repeats_answer(const std::string& target, const std::string& body, const http::Headers& id,
                      const std::string& first);
  void retry_around_deletion();
  Store draw_store();
  Place draw_place();
  static std::string parameter_of(Store store);
  static boost::json::object json_of(const Place& place);

  // model_writes.cpp
  KeyModel::Value draw_value(Store store);
  Operation draw_operation(const Place& place, bool in_transaction);
  void draw_condition(Operation& op);
  static boost::json::object json_of(const Operation& op);
  void write_key();
  void batch();
  void transaction();
  void check_result(const Operation& op, const boost::json::object& result);
  void check_date(const std::string& key, WallTime sent);
  void check_steps(const boost::json::array& steps, bool committed);
  void commit(const std::vector<Operation>& operations, const std::vector<uint64_t>& versions);

  // model_reads.cpp
  void check_value(const Place& place, const boost::json::object& got);
  void read_key(const Place& place);
  void list();
  void count(Store store);
  bool counts_match(Store store);
  void create_index(Store store);
  void check_indexes(Store store);
  void search(Store store);
  bool follow(Store store);
  void check_change(Store store, const boost::json::object& change);
  void check_change_value(const KeyModel::Change& expected, bool is_last,
                          const boost::json::object& change);

  World& world_;
  const Plan& plan_;
  Cluster& cluster_;
  ModelState& state_;
  KeyModel& model_;
  const bool never_ = false;  // a request is never given up
  CallRecorder unchecked_{{}, false};
  PersistentClient s3_;
  ApiClient api_;
  std::set<Place> in_batch_;  // what the present batch has written so far
  std::string request_;       // the last one,
  ApiClient::Answer answer_;
};

}  // namespace drumlin::sim

// S3Workload: the clients that run the plan's operations. Each is a fiber with its own machine and
// address. It executes its operations in order, and records all answers in the History.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "auth/credentials.h"
#include "sim/check/access.h"
#include "sim/check/history.h"
#include "sim/cluster/cluster.h"
#include "sim/plan/plan.h"
#include "sim/workload/call_recorder.h"
#include "sim/workload/s3_client.h"
#include "sim/workload/workload.h"

namespace drumlin::sim {

struct OpCounts {
  uint64_t begun = 0;
  uint64_t answered = 0;   // with a success, or a definite "no such ..." or conflict
  uint64_t succeeded = 0;  // of these, 2xx
  uint64_t unknown = 0;
};

class RunObserver;

class S3Workload final : public Workload {
 public:
  S3Workload(World& world, const Plan& plan, Cluster& cluster, History& history, Verdict& verdict);
  ~S3Workload() override;

  // Notifies the observer of each request and response.
  void watch(RunObserver* run_observer) { run_observer_ = run_observer; }
  // Creates the plan's buckets. done() when they exist.
  void prepare();
  // Starts the clients. done() when all have completed their operations.
  void start() override;
  // Writes every key of the permanent buckets again, with retries. done() when all are written,
  // which shows that there is space again.
  void write_again();
  // Reads every key and bucket again, from any node that answers, with retries. done() when all
  // were answered.
  void read_back() override;

  // After the run, checks all answers without the logs: see sim/check/linearizability.
  void judge() { recorder_.judge(verdict_); }

  const OpCounts& counts() const { return counts_; }

 private:
  struct Client;
  struct Asked;
  void spawn(size_t client, std::string_view name, std::function<void(Client&)> body);
  void run(Client& client);
  S3Answer perform(Client& client, const Op& op, uint32_t node);
  S3Answer put(Client& client, const Op& op, const Endpoint& node);
  S3Answer get(Client& client, const Op& op, const Endpoint& node);
  S3Answer read(Client& client, const Op& op, const Endpoint& node, bool head, const Asked& asked,
                http::Headers headers);
  S3Answer remove(Client& client, const Op& op, const Endpoint& node);
  S3Answer list(Client& client, const Op& op, const Endpoint& node);
  S3Answer list_v1(Client& client, const Op& op, const Endpoint& node);
  S3Answer bucket(Client& client, const Op& op, const Endpoint& node);
  // In conditional.cpp. They retry under one id on several nodes, like an SDK, and choose the nodes
  // after the first.
  S3Answer write_if(Client& client, const Op& op, uint32_t node);
  S3Answer remove_many(Client& client, const Op& op, const Endpoint& node);
  void check_key_error(const Op& op, Instant began, const std::string& code);
  S3Answer read_if(Client& client, const Op& op, const Endpoint& node);
  struct Fact;
  Fact fact_about(const std::string& target, uint32_t choice) const;
  // large.cpp
  S3Answer upload(Client& client, const Op& op, uint32_t node);
  S3Answer copy(Client& client, const Op& op, const Endpoint& node);
  S3Answer retry_until_answered(Client& client, uint32_t& node, bool& uncertain,
                                const std::function<S3Answer(const Endpoint&)>& ask);
  http::Headers attributes(std::string_view id) const;
  // uploads.cpp
  S3Answer begin_upload(Client& client, const Op& op, const Endpoint& node);
  S3Answer abort_upload(Client& client, const Op& op, const Endpoint& node);
  S3Answer list_uploads(Client& client, const Op& op, const Endpoint& node);
  S3Answer list_parts(Client& client, const Op& op, const Endpoint& node);
  // tags.cpp
  S3Answer set_tags(Client& client, const Op& op, const Endpoint& node);
  S3Answer get_tags(Client& client, const Op& op, const Endpoint& node);
  struct Conditional;
  S3Answer send(Client& client, const Op& op, uint32_t node, const Conditional& write);
  Conditional conditional(Client& client, const Op& op) const;
  void note_conditional(const History::Start& start, const Op& op, const Conditional& write,
                        const S3Answer& answer);
  void check_answer(const Op& op, Instant began, const S3Answer& answer, bool may_deny);
  bool explains(const Op& op, Instant began, const S3Answer& answer);
  class ClockWatch;
  std::string key_of(uint32_t number) const;
  std::string object_target(const Op& op) const;
  void note_bucket(const History::Start& start, const Op& op, const S3Answer& answer);
  void check_body(const Asked& asked, const S3Answer& answer, const History::Value& value);
  static std::string etag_of(std::string_view body, std::string_view like);
  void persist(Client& client, const Op& op);

  // In access.cpp. For plans with users: bucket b belongs to user b mod users.
  struct User {
    auth::Credentials current;
    std::vector<auth::Credentials> retired;
    bool rotating = false;
  };
  uint32_t owner_of(uint32_t bucket) const;
  auth::Credentials credentials_of(uint32_t user) const;
  void prepare_users(Client& client);
  void sign_as_owner(Client& client, const Op& op);
  void note_key(const std::string& key, Instant began, const S3Answer& answer);
  S3Answer ask_api(Client& client, std::string_view method, const std::string& target,
                   std::string_view body = {});
  bool revoke(Client& client, const std::string& key, bool disable);
  void sweep_keys(Client& client, uint32_t user);
  std::optional<auth::Credentials> make_key(Client& client, uint32_t user);
  S3Answer rotate_key(Client& client, const Op& op, uint32_t node);
  S3Answer old_key(Client& client, const Op& op, const Endpoint& node);
  S3Answer intrude(Client& client, const Op& op, const Endpoint& node);
  S3Answer list_own(Client& client, const Op& op, const Endpoint& node);
  S3Answer list_buckets(Client& client, const Op& op, const Endpoint& node);
  void judge_intrusion(const History::Start& start, Instant began, const std::string& bucket,
                       const std::string& what, const S3Answer& answer);

  World& world_;
  const Plan& plan_;
  Cluster& cluster_;
  History& history_;
  Verdict& verdict_;
  CallRecorder recorder_;
  CatalogueHistory catalogue_;
  AccessChecker access_;
  std::vector<User> users_;
  const bool can_be_full_;  // a `full` fault may occur
  std::vector<std::unique_ptr<Client>> clients_;
  OpCounts counts_;
  std::map<std::string, std::string, std::less<>> etags_;  // "bucket/key": the last known ETag
  std::map<std::string, WallTime, std::less<>> dates_;     // the same: the last known Last-Modified
  // Of uploads that are left open: their targets, by bucket.
  std::map<uint32_t, std::vector<std::string>> open_uploads_;
  struct Content {
    std::string id;  // the id from which body_of() derives it
    uint64_t size = 0;
  };
  std::map<std::string, Content, std::less<>> contents_;  // by ETag, for objects that were read
  RunObserver* run_observer_ = nullptr;
};

}  // namespace drumlin::sim

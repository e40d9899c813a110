// LedgerWorkload: the clients that write and observe a Ledger, and their checks.
//
//   ledger_workload.cpp  the writer. "index": a search between two steps finds exactly what is
//                        stored, although the index is deleted and replaced under its name
//   consumers.cpp        "consumer": two workers of a group, which sometimes die, get every change
//                        in order, and none that is acknowledged or leased. "webhook": so does a
//                        receiver that fails in various ways. The positions of both cover only
//                        changes that they have confirmed
//   queue.cpp            "consumer": the workers of a second group extend leases, give changes
//                        back, come late, and always fail at some. A JobHistory checks them
//   follower.cpp         "feed": a client with a cursor gets every change in order, and the changes
//                        of a transaction together
//   backups.cpp          "backup": every cut is the state after a step of its time, even if backups
//                        are interrupted. A restore yields that state; a point-in-time restore
//                        yields whole transactions
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>
#include "backup/files.h"
#include "backup/node.h"
#include "http/reader.h"
#include "sim/check/catalogue_history.h"
#include "sim/workload/api_client.h"
#include "sim/workload/ledger/job_history.h"
#include "sim/workload/ledger/ledger.h"
#include "sim/workload/persistent_client.h"
#include "sim/workload/workload.h"

namespace drumlin::sim {

class LedgerWorkload final : public Workload {
 public:
  // REQUIRES: the world has no client yet, so that the receiver gets kWebhookReceiver.
  LedgerWorkload(World& world, const Plan& plan, Cluster& cluster, Verdict& verdict);

  void start() override;
  // Waits until all changes have been delivered and the index is ready, and restores a backup.
  void read_back() override;

 private:
  struct Client {
    PersistentClient s3;
    ApiClient api;
  };
  void spawn(void (LedgerWorkload::*body)(Client&));
  bool writing() const { return !stopped_ && ledger_.answered() < plan_.ledger_steps; }

  bool open(Client& client);
  void write(Client& client);
  void add_step(Rng& rng);
  bool send_step(Client& client);
  void declare_index(Client& client);
  bool search(Client& client);
  void settle(Client& client);
  // Whether the answer is a 409 that a change of the bucket or namespace since `began` explains.
  bool met_change(const ApiClient::Answer& answer, Instant began);

  void work(Client& client);
  void pull(Client& client);
  void note_delivery(const std::string& key, uint64_t version, Instant asked);
  void check_lag(Client& client);
  void receive();
  Status answer_webhook(Stream& stream, http::MessageReader& reader, Rng& rng);

  void open_queue(Client& client);
  void work_on_jobs(Client& client);
  void take_jobs(Client& client);
  bool extend_lease(Client& client, JobHistory::Pull& pull, const std::string& receipt);
  void release_jobs(Client& client, JobHistory::Pull& pull, const std::string& receipt);
  void acknowledge_jobs(Client& client, JobHistory::Pull& pull, const std::string& receipt);
  void handle_set_aside(Client& client);
  void drain_queue(Client& client);

  void begin_to_follow(Client& client);
  void follow(Client& client);
  void read_changes(Client& client);
  void read_in_lost_history(Client& client);

  void back_up(Client& client);
  bool save(Client& client);
  void check_cut(const backup::Manifest& manifest, size_t answered_before);
  void restore(Client& client);
  Result<Ledger::Content> read_restored(Client& client);
  void save_without_a_manifest(Client& client);
  void check_moment(const std::set<size_t>& steps, size_t cut, WallTime at);

  World& world_;
  const Plan& plan_;
  Cluster& cluster_;
  Verdict& verdict_;
  Runtime* const receiver_;  // null: the plan has no ledger
  CallRecorder unchecked_;   // never checked: the ledger is the model
  CatalogueHistory catalogue_;
  Ledger ledger_;
  std::string source_;  // the body of kLedgerSource

  ReceivedChanges by_workers_;
  ReceivedChanges by_webhook_;
  struct Delivered {
    Instant asked{};         // when its latest pull began
    bool confirmed = false;  // a worker has sent its receipt
    Instant acknowledged = kNever;
  };
  std::map<std::pair<std::string, uint64_t>, Delivered> delivered_;  // by key and version
  std::vector<std::string> receipts_;                                // that were acknowledged

  std::optional<JobHistory> jobs_;  // of the group "jobs", if the run has it

  struct Follower {
    std::string kind;  // "bucket" or "namespace"
    ReceivedChanges received;
    std::string cursor;
    std::set<std::string> transactions;  // those seen so far
    bool missed = false;
  };
  std::optional<Follower> follower_;

  std::map<std::string, std::string> files_;  // of the backup
  struct SavedCut {
    WallTime date{};
    size_t steps = 0;
    bool continues = false;  // it has the changes since the cut before
  };
  std::vector<SavedCut> cuts_;
  std::map<std::string, std::vector<backup::Extent>> pages_;  // since the scan, by bucket

  uint32_t clients_ = 0;
  bool step_in_doubt_ = false;  // an attempt of the last step had an unknown outcome
  bool opened_ = false;
  bool settling_ = false;  // clients no longer simulate their own failures
};

}  // namespace drumlin::sim

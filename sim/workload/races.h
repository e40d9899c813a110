// RaceWorkload: Plan::races times, a PUT races with renames of its key or with copies of the key
// onto itself, or an old object is renamed onto a deleted key under a lifecycle rule.
//
// Another client lets the completion of an upload race with a new part, an abort or a second
// completion, and a slow PUT with the deletion of its bucket.
//
// "race": both of two requests that exclude each other succeed, or the bytes of an acknowledged PUT
// are lost. Each race has new keys, and is abandoned if a write that prepares it has no answer. The
// checks hold whenever a rename or a copy takes effect.
#pragma once

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "sim/workload/persistent_client.h"
#include "sim/workload/workload.h"

namespace drumlin::sim {

class RaceWorkload final : public Workload {
 public:
  RaceWorkload(World& world, const Plan& plan, Cluster& cluster)
      : world_(world), plan_(plan), cluster_(cluster) {}

  void start() override;
  void read_back() override;

 private:
  using Client = PersistentClient;
  // One of the paths must have the bytes. A rename can only move them to a later path.
  struct Kept {
    std::vector<std::string> paths;
    std::string bytes;
  };

  void spawn(std::function<void(Client&)> body);
  bool open(Client& client);
  void play(Client& client);
  // Repeats `rival` while another client writes to `path`. True: the write was acknowledged.
  bool put_during(Client& client, const std::string& path, const std::function<void()>& rival);
  void rename(Client& client, const std::string& from, const std::string& to, bool is_taken);
  void race_with_rename(Client& client, const std::string& from, const std::string& to);
  void race_with_copy(Client& client, const std::string& path);
  void rename_onto_marker(Client& client, const std::string& from, const std::string& to);
  void play_with_large_bodies(Client& client);
  void race_with_completion(Client& client, const std::string& path);
  void race_with_deletion(Client& client, const std::string& bucket);
  // Begins both at about the same time, each as a client of its own, and returns their answers.
  using Ask = std::function<S3Answer(Client&)>;
  std::pair<S3Answer, S3Answer> ask_both(Client& client, const Ask& first, const Ask& second,
                                         Duration spread);
  void keep(Client& client, const Kept& kept);
  // False if a read had no answer.
  bool check(Client& client, const Kept& kept);

  World& world_;
  const Plan& plan_;
  Cluster& cluster_;
  Runtime* runtime_ = nullptr;
  CallRecorder unchecked_{{}, false};  // `kept_` is the model
  std::vector<Kept> kept_;
  uint32_t clients_ = 0;
  uint32_t tokens_ = 0;
  bool versioned_ = false;
};

}  // namespace drumlin::sim

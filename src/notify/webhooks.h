// Webhooks: delivers the events of buckets to the webhooks that their rules name.
//
// Each webhook of a bucket is a consumer (shard/consumers/types.h), and each node serves the
// partitions that it leads. A partition's next event is sent only after the previous one was
// accepted, so the events of a key arrive in order, at least once. After a failure the partition
// backs off exponentially.
//
// Delivery waits for a receiver that is down. A message that the receiver keeps rejecting is set
// aside in an internal namespace (a dead-letter queue), so that later ones get through. An operator
// can resend it from there.
#pragma once

#include <boost/json/object.hpp>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>
#include "notify/rules.h"
#include "notify/sender.h"
#include "observe/observer.h"
#include "store/store.h"

namespace drumlin::notify {

struct WebhookSettings {
  std::vector<Target> targets;
  std::vector<std::string> private_networks;
  std::shared_ptr<const tls::Context> tls;  // if a target has https
  uint32_t attempts = 10;                   // after which a refused message is set aside
  Duration first_retry = 1s;                // doubles up to 64 times that
  std::string region;
  std::string root_access_key;  // for the canonical ids of owners
};

class Webhooks {
 public:
  // References must outlive this object.
  Webhooks(Runtime& runtime, observe::Observer observer, store::Store& store,
           WebhookSettings settings);
  void start();
  void stop();

  enum class Task : uint8_t { kList, kResend, kDiscard };
  // Applies `task` to one page of the messages that were set aside, for one bucket or for all
  // (empty), including the changes of consumer groups. Returns the response of /v1/undelivered.
  // Yields.
  Result<boost::json::object> undelivered(Task task, const std::string& bucket,
                                          const std::string& after);

 private:
  struct Round;
  store::Call call(Duration wait = {}) const;
  void discover();
  void serve(const std::string& bucket, const std::string& webhook);
  store::Receipt deliver(const Round& round, const store::Delivery& delivery);
  Status send(const Round& round, const store::Delivery& delivery, const feed::Change& change,
              uint32_t failures);
  Status set_aside(const std::string& key, const boost::json::object& entry);
  Status resend(const boost::json::object& entry);

  Runtime& runtime_;
  const observe::Observer observer_;
  store::Store& store_;
  const WebhookSettings settings_;
  std::map<std::string, Sender, std::less<>> senders_;
  std::set<std::pair<std::string, std::string>> wanted_;  // bucket and webhook
  std::set<std::pair<std::string, std::string>> served_;  // the same, while a fiber runs
  observe::Counter& set_aside_;
  observe::Counter& lost_;
  Cancellation stopping_;
};

}  // namespace drumlin::notify

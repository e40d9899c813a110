// BucketReuse: several clients use one bucket through random nodes, while they also configure it,
// delete it and make it again under the same name. Each answer must fit a state that the bucket had
// during the request (CatalogueHistory).
//
//   tenants   access, versioning, encryption or expiry by an outdated setting or owner; an upload
//             of an earlier bucket; a bucket that is wrongly missing or busy; a lost object
//   consumer  a group gets a change from before its creation or outside its prefix, accepts the
//             receipt of an earlier group, or has acknowledged a change that it never got
//   feed      a cursor returns the changes of another bucket of that name
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "sim/check/catalogue_history.h"
#include "sim/workload/api_client.h"
#include "sim/workload/persistent_client.h"

namespace drumlin::sim {

class BucketReuse {
 public:
  struct Client {
    PersistentClient& s3;
    ApiClient api;
    uint32_t number = 0;
    uint32_t abandoned = 0;  // keys, after unknown outcomes
  };

  // Requests are not retried once `stopped` is set. All arguments must outlive this object.
  BucketReuse(World& world, const Plan& plan, Cluster& cluster, CatalogueHistory& catalogue,
              const bool& stopped);

  // Creates the bucket and its users.
  void open(Client& client);
  // Sends a few requests. Several clients may take steps at once.
  void step(Client& client);
  // Removes the settings that would keep the nodes busy. Retries even after a stop.
  void close(Client& client);

 private:
  // A run changes and checks only one kind of settings, so that changes and uses meet often.
  enum class Focus : uint8_t { kAccess, kObjects, kChanges };
  enum class Caller : uint8_t { kRoot, kTenant, kAnonymous };
  using Incarnations = std::set<uint64_t>;
  // An upload's target, or a cursor.
  struct Handle {
    std::string text;
    Incarnations of;  // the bucket that has issued it is one of these
  };
  struct Receipt {
    std::string text;
    std::set<Instant> of;  // when its group was created: one of these
  };
  struct Write {
    std::string key;
    Instant begun{};
    Instant answered = kNever;  // with 200
    Incarnations into = {};     // once it is answered
    bool delivered = false;     // to the group
  };

  // bucket_reuse.cpp
  S3Answer ask(Client& client, Caller caller, std::string_view method, const std::string& target,
               std::string_view body = {}, const http::Headers& headers = {});
  bool is_excused(Client& client, const S3Answer& answer);
  void expect(Client& client, const S3Answer& answer, std::initializer_list<int> statuses,
              std::string_view what);
  void create(Client& client);
  void remove_bucket(Client& client);
  void remove_abandoned(Client& client);
  void configure(Client& client);
  void use_object(Client& client);
  void check_settings(Instant began, const S3Answer& answer);
  void read(Client& client, const std::string& target, const std::string& body);
  void use_upload(Client& client);
  Incarnations incarnations_since(Instant began) const;
  bool may_be_gone(const Handle& handle, Instant began) const;
  static bool overlap(const Incarnations& one, const Incarnations& other);

  // bucket_reuse_changes.cpp
  ApiClient::Answer ask_api(Client& client, std::string_view method, const std::string& target);
  void configure_group(Client& client);
  void pull(Client& client);
  void acknowledge(Client& client, const Receipt& receipt);
  void check_lag(Client& client);
  void follow(Client& client);

  World& world_;
  const Plan& plan_;
  Cluster& cluster_;
  Verdict& verdict_;
  CatalogueHistory& catalogue_;
  const Timeline<BucketSnapshot>& states_;
  const bool& stopped_;
  const Focus focus_;
  std::map<std::string, Write> writes_;  // by ETag
  std::set<std::string> abandoned_;      // keys that a request may still write or delete
  std::optional<Handle> upload_;
  std::optional<Handle> cursor_;
  std::optional<Receipt> receipt_;  // an earlier one
};

inline constexpr char kReusedBucket[] = "tenement";

}  // namespace drumlin::sim

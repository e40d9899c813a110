// VersionsRound: root writes, imports, describes, copies, locks and deletes the versions of three
// keys, while the bucket gets versioning, loses it, or gets object lock (docs/S3.md). Violations
// ("versions"): a status, a list, or a version's body or attributes that differ from the model.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "sim/workload/rounds/round.h"

namespace drumlin::sim {

class VersionsRound final : public Round {
 public:
  struct Version {
    std::string id = {};
    std::string body = {};  // empty: a delete marker
    std::string meta = {};  // x-amz-meta-id
    std::string content_type = {};
    std::string tag = {};  // the value of its only tag
    bool is_public = false;
    bool has_source_date = false;
    bool held = false;
    std::string mode = {};       // of its retention
    uint64_t until = 0;          // a year; 0: by the bucket's default, which ends earlier
    bool has_ten_years = false;  // by that default, from its own date and by the calendar

    bool is_retained(bool bypasses) const {
      return !mode.empty() && !(bypasses && mode == "GOVERNANCE");
    }
  };
  using Versions = std::vector<Version>;  // the latest is last
  using Keys = std::map<std::string, Versions>;

  VersionsRound(uint32_t number, Rng& rng);
  // Of a bucket into which such keys were restored.
  VersionsRound(const std::string& bucket, Keys keys);

  bool step(RoundClient& client) override;
  bool compare_all(RoundClient& client) override;
  void compare_each_version(RoundClient& client);

  std::string bucket() const { return bucket_.substr(1); }
  bool has_bucket() const { return created_; }
  const Keys& keys() const { return keys_; }

 private:
  enum class Versioning : uint8_t { kNever, kEnabled, kSuspended };

  // Null if the key has no such version. An empty id: its object.
  Version* find(const std::string& key, const std::string& id);
  // Mostly that of a version that is no marker. Empty if the key has none.
  std::string draw_id(Rng& rng, const std::string& key);
  std::string target_of(const std::string& key, const std::string& id,
                        std::string_view subresource = {}) const;
  // Makes it the latest version. Without an id, it gets that of the answer or of a read.
  void add(RoundClient& client, const std::string& key, Version version,
           const S3Answer* answer = nullptr);

  void configure(RoundClient& client);
  void write(RoundClient& client, const std::string& key, bool deletes);
  void delete_version(RoundClient& client, const std::string& key);
  void change_lock(RoundClient& client, const std::string& key, Version& version);
  void delete_after_release(RoundClient& client, const std::string& key, const std::string& id);
  void change_tag_or_acl(RoundClient& client, const std::string& key, Version& version);
  void copy_version(RoundClient& client, const std::string& key, const Version& source);
  void describe(RoundClient& client, const std::string& key);
  void copy_in_transaction(RoundClient& client, const std::string& from);
  bool compare_version(RoundClient& client, const std::string& key, const Version& version);
  bool compare_list(RoundClient& client);

  const std::string bucket_;  // "/NAME"
  bool will_lock_ = false;
  bool created_ = false;
  Versioning versioning_ = Versioning::kNever;
  bool has_lock_ = false;
  std::string default_mode_;
  bool has_calendar_years_ = false;  // that default is in years, and all shards count leap days
  uint32_t steps_ = 0;
  Keys keys_;
};

}  // namespace drumlin::sim

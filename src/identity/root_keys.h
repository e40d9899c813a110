// RootKeys: root's key of the configuration, and while that is being changed, the new one too
// (decision 86). For all reactors.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "auth/credentials.h"
#include "base/concurrency/guarded.h"

namespace drumlin::identity {

class RootKeys {
 public:
  // REQUIRES: one key, or the current and the new one.
  RootKeys(std::vector<auth::Credentials> keys, std::string first_access_key,
           std::string account_id = {})
      : keys_(std::move(keys)),
        first_access_key_(std::move(first_access_key)),
        account_id_(std::move(account_id)) {}

  // Both are accepted, and so is what was issued under either secret.
  const std::vector<auth::Credentials>& all() const { return keys_; }
  // Root's owner ID derives from it.
  const std::string& first_access_key() const { return first_access_key_; }
  const std::string& account_id() const { return account_id_; }  // the setting auth.account_id

  // The index of the key under whose secret sessions and tokens are issued.
  size_t issuing() const { return keys_.size() > 1 && issues_with_new_.get() ? 1 : 0; }
  const std::string& issuing_secret() const { return keys_[issuing()].secret_key; }
  void issue_with_new(bool on) { issues_with_new_.set(on); }

  // Whether a user has a key with the new key's name, as far as this node could find out. nullopt
  // until its first attempt has ended.
  std::optional<bool> new_name_is_taken() const { return new_name_is_taken_.get(); }
  void set_new_name_is_taken(bool taken) { new_name_is_taken_.set(taken); }

 private:
  const std::vector<auth::Credentials> keys_;
  const std::string first_access_key_;
  const std::string account_id_;
  Guarded<bool> issues_with_new_;
  Guarded<std::optional<bool>> new_name_is_taken_;
};

}  // namespace drumlin::identity

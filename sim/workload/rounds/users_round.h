// UsersRound: root creates, connects and deletes tenants, users, keys, groups and policies through
// the admin API (docs/API.md). Violations ("users"): a status or list that differs from the model.
//
// Names are used in several tenants and spellings. Some rounds fill a user's lists to their limit,
// and some delete and create a namespace that has a quota. If no other client has users, the first
// round also saves the table, deletes everything, and restores it.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "sim/plan/plan.h"
#include "sim/workload/rounds/round.h"

namespace drumlin::sim {

class UsersRound final : public Round {
 public:
  UsersRound(const Plan& plan, uint32_t number, Rng& rng);

  bool step(RoundClient& client) override;
  bool compare_all(RoundClient& client) override;

 private:
  using Names = std::set<std::string>;
  struct Holder {
    Names policies;
    Names groups;  // this and the rest only for users
    Names keys;
    bool disabled = false;
  };
  using Holders = std::map<std::string, Holder>;
  // A name is TENANT/NAME, or NAME in the default tenant.
  struct Table {
    Names tenants;
    Holders users;
    Holders groups;
    std::map<std::string, std::string> policies;  // their texts
  };

  std::string draw_tenant(Rng& rng) const;
  std::string draw_new_name(Rng& rng) const;
  template <typename Records>
  std::string draw_name(Rng& rng, const Records& records) const;
  // `success`, or the status that refuses a new record of this name.
  template <typename Records>
  int creation_status(const std::string& name, const Records& records, int success) const;
  Holders& holders(bool of_groups) { return of_groups ? table_.groups : table_.users; }

  void change(RoundClient& client);
  void create_tenant(RoundClient& client, const std::string& name);
  void delete_tenant(RoundClient& client, const std::string& name);
  void create_holder(RoundClient& client, const std::string& name, bool is_group);
  void create_user_twice(RoundClient& client, const std::string& name);
  void delete_holder(RoundClient& client, const std::string& name, bool is_group);
  void put_policy(RoundClient& client, const std::string& name);
  void delete_policy(RoundClient& client, const std::string& name);
  void toggle_policy(RoundClient& client, const std::string& policy, const std::string& holder,
                     bool is_group);
  void toggle_member(RoundClient& client, const std::string& group, const std::string& user);
  void toggle_key(RoundClient& client, const std::string& user);
  void toggle_state(RoundClient& client, const std::string& user);
  void fill_list(RoundClient& client);
  void save_and_restore(RoundClient& client);
  void reuse_namespace(RoundClient& client);
  std::vector<std::string> expected_lines() const;

  const std::string suffix_;  // of all names of the round
  const bool strict_;
  const uint32_t special_step_;  // it does one of the three things below, if any
  bool restores_ = false;
  bool fills_ = false;
  bool reuses_namespace_ = false;
  uint32_t steps_ = 0;
  Table table_;
};

}  // namespace drumlin::sim

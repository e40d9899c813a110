// IamWorkload: an administrator creates, renames, changes and deletes users, groups, roles, managed
// policies and OpenID providers through the IAM API (docs/IAM.md) of random nodes. Violations
// ("iam"): a status, or a list of tags, policies, versions or members, that differs from the model.
//
// A change without an answer may take effect at any time. So the administrator then forgets the
// model, and begins a round with new names.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "sim/cluster/cluster.h"
#include "sim/plan/plan.h"
#include "sim/runtime/world.h"
#include "sim/workload/workload.h"

namespace drumlin::sim {

class IamWorkload final : public Workload {
 public:
  IamWorkload(World& world, const Plan& plan, Cluster& cluster)
      : world_(world), plan_(plan), cluster_(cluster), rng_(world.stream("iam")) {}

  // Makes the plan's changes, if its rounds are of this kind (sim/plan/rounds.h).
  void start() override;
  // Compares the subjects of the last round.
  void read_back() override;

 private:
  using Names = std::set<std::string>;
  struct Subject {
    Names tags;  // their values, which are also their keys
    // Inline policies; of a policy, its versions but the default one; of a provider, client ids.
    Names items;
    Names groups;          // of a user
    Names attached;        // managed policies
    uint32_t version = 1;  // the default one of a policy
  };

  void spawn(void (IamWorkload::*body)());
  void work();
  void compare_all();
  std::string draw_name(std::string_view type);
  // The users in a group, or the holders of a policy.
  Names members_of(const std::string& group) const;

  void change(const std::string& name);
  void create(const std::string& name);
  void remove(const std::string& name);
  void rename(const std::string& name);
  void toggle_item(const std::string& name);
  void toggle_version(const std::string& name);
  void toggle_attachment(const std::string& name);
  void toggle_tag(const std::string& name);
  void toggle_membership(const std::string& name);
  void compare(const std::string& name);
  void compare_list(const std::string& name, std::string_view action, std::string_view element,
                    const Names& expected);

  // Sends an action about `name`; a star in `action` stands for its type. `status` is expected if
  // the subject exists. Returns the body if the answer is the expected 200.
  std::optional<std::string> call(const std::string& name, std::string_view action,
                                  const std::string& parameters, int status);

  World& world_;
  const Plan& plan_;
  Cluster& cluster_;
  Rng rng_;
  Runtime* runtime_ = nullptr;
  uint32_t round_ = 0;
  std::map<std::string, Subject> subjects_;  // by name: "TYPE-ROUND-NUMBER"
};

}  // namespace drumlin::sim

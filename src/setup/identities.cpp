// Applies the tenants, policies, groups and users of a declaration.
#include <fmt/format.h>

#include <algorithm>
#include <boost/json/serialize.hpp>

#include "base/tenant.h"
#include "base/text/group_name.h"
#include "base/text/text.h"
#include "client/documents.h"
#include "setup/plan.h"

namespace drumlin::setup {
namespace {

namespace json = boost::json;

// The name under which kSuspendedPolicy is attached to a user or group.
constexpr const char* kSuspensionName = "setup.in-progress";

std::string name_document(const std::string& name) {
  return json::serialize(json::object{{"name", name}});
}

// `holder` supplies the tenant of a name that has none.
std::string whole_name(const std::string& name, const std::string& holder) {
  if (name.find('/') != std::string::npos || holder.starts_with('/')) return name;
  return name_in_tenant(tenant_of_name(holder), name);
}

// A user's groups as the API lists them, so that other spellings are no difference.
std::optional<Names> listed_groups(const std::optional<Names>& groups, const std::string& user) {
  if (!groups) return groups;
  Names out;
  for (const std::string& group : *groups)
    out.insert(shown_group(parse_group(group, tenant_of_name(user))));
  return out;
}

Names names_in(const json::object& record, std::string_view member) {
  Names out;
  for (const json::value& each : items_in(record, member)) {
    if (each.is_string()) out.emplace(each.get_string());
  }
  return out;
}

// What the statements of a policy or group do, and how this run changes them.
struct Effects {
  bool allows = false;
  bool denies = false;
  bool changes = false;
  Stage last_removal = Stage::kCreate;  // until then it has statements that it will lose

  void add(const Effects& other) {
    allows = allows || other.allows;
    denies = denies || other.denies;
    changes = changes || other.changes;
    last_removal = std::max(last_removal, other.last_removal);
  }
  // Whether one who gets or gives up these statements could meet some that were never meant for it.
  // Within a stage, policies change first, then groups, and then users.
  bool could_leak(bool added) const { return added ? last_removal > when_added() : changes; }
  Stage when_added() const {
    if (!denies) return Stage::kAllow;
    return allows ? Stage::kDenyAndAllow : Stage::kDeny;
  }
  Stage when_removed() const {
    if (!denies) return Stage::kStopAllowing;
    return allows ? Stage::kStopDenyingAndAllowing : Stage::kStopDenying;
  }
};

Effects effects_in(const std::string& policy) {
  Effects out;
  auto document = client::parse_json_object(policy);
  if (!document.ok()) return out;
  const json::value& listed = (*document)["Statement"];
  for (const json::value& each : listed.is_array() ? listed.get_array() : json::array(1, listed))
    (lower(text_in(each, "Effect")) == "deny" ? out.denies : out.allows) = true;
  return out;
}

class IdentityPlanner {
 public:
  IdentityPlanner(Changes& changes, const Declaration& wanted)
      : changes_(changes), wanted_(wanted) {}

  Result<Plan> run() && {
    if (std::ranges::any_of(wanted_.policies,
                            [](const auto& each) { return !each.second.given.empty(); })) {
      DRUMLIN_ASSIGN(keeps_given_, changes_.keeps_details());
    }
    for (const auto& [name, policy] : wanted_.policies)
      DRUMLIN_TRY(plan_policy(name, policy));
    for (const auto& [name, group] : wanted_.groups) {
      DRUMLIN_ASSIGN(const json::object record, find_or_create("group", name));
      plan_state("group", name, record, group.enabled);
      DRUMLIN_ASSIGN(const bool leaks, plan_attachments("group", name, record, group.policies));
      plan_suspension("group", name, record, leaks);
    }
    for (const auto& [name, user] : wanted_.users)
      DRUMLIN_TRY(plan_user(name, user));
    const auto changes_rights = [](const Step& each) {
      return each.stage >= Stage::kDeny && each.stage <= Stage::kStopDenying;
    };
    if (std::ranges::none_of(plan_, changes_rights))
      std::erase_if(plan_, [](const Step& each) { return each.stage == Stage::kSuspend; });
    std::stable_sort(plan_.begin(), plan_.end(),
                     [](const Step& a, const Step& b) { return a.stage < b.stage; });
    return std::move(plan_);
  }

 private:
  // Returns the record of a user or group, which is empty if it has to be created.
  Result<json::object> find_or_create(const std::string& kind, const std::string& name) {
    const std::string all = "/v1/" + kind + "s";
    DRUMLIN_ASSIGN(auto present, changes_.read_object(all + "/" + segment(name)));
    if (present) return std::move(*present);
    plan_.push_back(
        {Stage::kCreate, "create " + kind + " " + name, "POST", all, name_document(name)});
    return json::object();
  }

  Status plan_policy(const std::string& name, const Policy& wanted) {
    Step step{Stage::kCreate, "create policy " + name, "PUT", "/v1/policies/" + segment(name),
              wanted.text};
    DRUMLIN_ASSIGN(const auto present, changes_.read(step.target));
    bool same = present && same_json(*present, wanted.text);
    if (keeps_given_ && !wanted.given.empty()) {
      step.target += "/translation";
      step.body = json::serialize(json::object{{"policy", wanted.text}, {"given", wanted.given}});
      DRUMLIN_ASSIGN(const auto both, changes_.read(step.target));
      same = both && same_json(*both, step.body);
    }
    const Effects before = effects_in(present.value_or(""));
    const Effects after = effects_in(wanted.text);
    effects_[name] = before;
    effects_[name].add(after);
    if (same) return {};
    if (present) {
      step.what = "replace policy " + name;
      step.stage = before.denies && !after.denies ? before.when_removed() : after.when_added();
      effects_[name].changes = true;
      effects_[name].last_removal = step.stage;
    }
    plan_.push_back(std::move(step));
    return {};
  }

  Result<Effects> effects_of_policy(const std::string& name) {
    if (!effects_.contains(name)) {
      DRUMLIN_ASSIGN(const auto text, changes_.read("/v1/policies/" + segment(name)));
      effects_[name] = effects_in(text.value_or(""));
    }
    return effects_.at(name);
  }

  // Of the policies that it has, and those that it will have.
  Result<Effects> effects_of_group(const std::string& name) {
    DRUMLIN_ASSIGN(const auto record, changes_.read_object("/v1/groups/" + segment(name)));
    const Names present = names_in(record.value_or(json::object()), "policies");
    Effects out;
    for (const std::string& policy : present) {
      DRUMLIN_ASSIGN(const Effects each, effects_of_policy(whole_name(policy, name)));
      out.add(each);
    }
    const auto note = [&](const std::string& policy, bool added) -> Status {
      DRUMLIN_ASSIGN(const Effects each, effects_of_policy(whole_name(policy, name)));
      out.add(each);
      out.changes = true;
      if (!added) out.last_removal = std::max(out.last_removal, each.when_removed());
      return {};
    };
    const std::string own(without_tenant(name));
    const bool in_default = tenant_of_name(name) == kDefaultTenant;
    for (const std::string& spelling : {name, "/" + own, std::string(kDefaultTenant) + "/" + own}) {
      const auto declared = wanted_.groups.find(spelling);
      if (declared != wanted_.groups.end() && (in_default || spelling == name))
        DRUMLIN_TRY(change_set(present, declared->second.policies, name, note));
    }
    return out;
  }

  // Calls change(name, added) for each difference.
  template <typename Change>
  static Status change_set(Names present, const std::optional<Names>& wanted,
                           const std::string& holder, const Change& change) {
    if (!wanted) return {};
    for (const std::string& name : *wanted) {
      if (present.erase(name) + present.erase(whole_name(name, holder)) == 0)
        DRUMLIN_TRY(change(name, true));
    }
    for (const std::string& name : present)
      DRUMLIN_TRY(change(name, false));
    return {};
  }

  // Returns whether one of them could leak.
  Result<bool> plan_attachments(const std::string& kind, const std::string& holder,
                                const json::object& record, const std::optional<Names>& wanted) {
    bool leaks = false;
    const auto attach = [&](const std::string& policy, bool added) -> Status {
      if (without_tenant(policy) == kSuspensionName) return {};
      DRUMLIN_ASSIGN(const Effects effects, effects_of_policy(whole_name(policy, holder)));
      leaks = leaks || effects.could_leak(added);
      plan_.push_back(
          {added ? effects.when_added() : effects.when_removed(),
           fmt::format("{} policy {} {} {} {}", added ? "attach" : "detach", policy,
                       added ? "to" : "from", kind, holder),
           added ? "PUT" : "DELETE",
           fmt::format("/v1/{}s/{}/policies/{}", kind, segment(holder), segment(policy))});
      return {};
    };
    DRUMLIN_TRY(change_set(names_in(record, "policies"), wanted, holder, attach));
    return leaks;
  }

  // No order of steps prevents all leaks: two users may exchange two policies that both change.
  // It also ends a suspension that a failed run has left. A new user or group is not in use yet.
  void plan_suspension(const std::string& kind, const std::string& holder,
                       const json::object& record, bool leaks) {
    const bool suspended = std::ranges::any_of(names_in(record, "policies"), [](const auto& each) {
      return without_tenant(each) == kSuspensionName;
    });
    if (!suspended && (!leaks || record.empty())) return;
    const std::string target =
        fmt::format("/v1/{}s/{}/policies/{}", kind, segment(holder), kSuspensionName);
    if (!suspended) {
      const std::string policy = whole_name(kSuspensionName, holder);
      if (suspensions_.insert(policy).second) {
        plan_.push_back({Stage::kCreate, "set policy " + policy, "PUT",
                         "/v1/policies/" + segment(policy), kSuspendedPolicy});
      }
      plan_.push_back({Stage::kSuspend, fmt::format("suspend {} {}", kind, holder), "PUT", target});
    }
    plan_.push_back({Stage::kUnlock, fmt::format("resume {} {}", kind, holder), "DELETE", target});
  }

  void plan_state(const std::string& kind, const std::string& name, const json::object& record,
                  std::optional<bool> wanted) {
    const bool enabled = text_in(record, "state") != "disabled";
    if (wanted.value_or(enabled) == enabled) return;
    const char* const verb = enabled ? "disable" : "enable";
    plan_.push_back({enabled ? Stage::kLock : Stage::kUnlock,
                     fmt::format("{} {} {}", verb, kind, name), "POST",
                     fmt::format("/v1/{}s/{}/{}", kind, segment(name), verb)});
  }

  Status plan_user(const std::string& name, const User& wanted) {
    DRUMLIN_ASSIGN(const json::object record, find_or_create("user", name));
    plan_state("user", name, record, wanted.enabled);
    DRUMLIN_ASSIGN(bool leaks, plan_attachments("user", name, record, wanted.policies));
    const auto join = [&](const std::string& group, bool added) -> Status {
      DRUMLIN_ASSIGN(const Effects effects, effects_of_group(group));
      leaks = leaks || effects.could_leak(added);
      plan_.push_back({added ? effects.when_added() : effects.when_removed(),
                       fmt::format("{} user {} {} group {}", added ? "add" : "remove", name,
                                   added ? "to" : "from", group),
                       added ? "PUT" : "DELETE",
                       "/v1/groups/" + segment(group) + "/members/" + segment(name)});
      return {};
    };
    DRUMLIN_TRY(
        change_set(names_in(record, "groups"), listed_groups(wanted.groups, name), name, join));
    plan_suspension("user", name, record, leaks);
    if (!wanted.keys) return {};
    return plan_keys(changes_, name, items_in(record, "keys"), *wanted.keys, plan_);
  }

  Changes& changes_;
  const Declaration& wanted_;
  bool keeps_given_ = false;
  std::map<std::string, Effects> effects_;  // by policy: of its present and its declared text
  Names suspensions_;  // the policies that the plan stores: one for each tenant
  Plan plan_;
};

Status apply_tenants(Changes& changes, const std::map<std::string, QuotaHolder>& wanted) {
  if (wanted.empty()) return {};
  DRUMLIN_ASSIGN(const auto listing, changes.read_object("/v1/tenants"));
  Names present;
  for (const json::value& each : items_in(listing.value_or(json::object()), "tenants"))
    present.insert(text_in(each, "name"));
  for (const auto& [name, tenant] : wanted) {
    if (!present.contains(name))
      DRUMLIN_TRY(
          changes.make("create tenant " + name, "POST", "/v1/tenants", name_document(name)));
    DRUMLIN_TRY(changes.set_quota("tenant", name, tenant.quota));
  }
  return {};
}

}  // namespace

Status apply_identities(Changes& changes, const Declaration& wanted) {
  DRUMLIN_TRY(apply_tenants(changes, wanted.tenants));
  DRUMLIN_ASSIGN(const Plan plan, IdentityPlanner(changes, wanted).run());
  const auto carry_out = [&](bool creations) -> Status {
    for (const Step& step : plan) {
      if ((step.stage == Stage::kCreate) == creations)
        DRUMLIN_TRY(changes.make(step.what, step.method, step.target, step.body));
    }
    return {};
  };
  DRUMLIN_TRY(carry_out(/*creations=*/true));
  for (const auto& [name, user] : wanted.users)
    DRUMLIN_TRY(changes.set_quota("user", name, user.quota));
  return carry_out(/*creations=*/false);
}

}  // namespace drumlin::setup

#include "shard/site/rights.h"

#include <optional>
#include <utility>

#include "base/search.h"
#include "shard/site/items.h"
#include "shard/users/codec.h"

namespace drumlin::shard {
namespace {

bool is_among(std::string_view name, const std::string& rows) {
  return name.starts_with(item_of_row(rows));
}

class RightsDifference {
 public:
  RightsDifference(std::string_view kind, std::string name) : kind_(kind), name_(std::move(name)) {}

  void add(std::string what, bool revokes, std::string subject = {}) {
    changes.push_back({kind_, name_, std::move(what), std::move(subject), revokes});
  }

  void compare(const UserRecord& before, const UserRecord& after) {
    if (before.name != after.name) add("renamed from", true, before.name);
    if (before.state != after.state) add_state("", after.state == UserState::kActive, {});
    for (const AccessKey& old : before.keys) {
      const auto now = std::ranges::find(after.keys, old.id, &AccessKey::id);
      if (now == after.keys.end()) {
        add("key deleted", true, old.id);
        continue;
      }
      if (old.state != now->state) add_state("key ", now->state == UserState::kActive, old.id);
      if (old.secret != now->secret) add("key got a new secret", true, old.id);
      if (old.details != now->details) add("key changed", true, old.id);
    }
    for (const AccessKey& key : after.keys) {
      if (std::ranges::count(before.keys, key.id, &AccessKey::id) == 0)
        add("key created", false, key.id);
    }
    compare_names(before.policies, after.policies, "policy detached", "policy attached");
    compare_names(before.groups, after.groups, "left the group", "joined the group");
    if (before.last_sign_in != after.last_sign_in) add("signed in with other claims", true);
    if (before.quota != after.quota) add("quota changed", false);
  }

  void compare(const GroupRecord& before, const GroupRecord& after) {
    if (before.disabled != after.disabled) add_state("", !after.disabled, {});
    compare_names(before.policies, after.policies, "policy detached", "policy attached");
  }

  void compare(const PolicyRecord& before, const PolicyRecord& after) {
    if (before.text != after.text) add("changed", true);
  }

  void compare(const TenantRecord& /*before*/, const TenantRecord& /*after*/) {
    add("changed", false);
  }

  // Items are inline policies, a role's trust policy, tags and the like.
  void compare(const EntityRecord& before, const EntityRecord& after) {
    const auto matters = [](const EntityItem& item) {
      return item.name.starts_with(kInlinePolicyItem) || item.name == kTrustPolicyItem;
    };
    for (const EntityItem& old : before.items) {
      if (find_named(after.items, old.name) == nullptr) add("item deleted", matters(old), old.name);
    }
    for (const EntityItem& item : after.items) {
      if (!contains(before.items, item)) add("item set", matters(item), item.name);
    }
  }

  std::vector<RightsChange> changes;

 private:
  void add_state(const std::string& of, bool active, std::string subject) {
    add(of + (active ? "enabled" : "disabled"), !active, std::move(subject));
  }

  // A policy may deny, so gaining one can take access away too. But that is not the usual intent.
  void compare_names(const std::vector<std::string>& before, const std::vector<std::string>& after,
                     const char* lost, const char* gained) {
    for (const std::string& name : before) {
      if (!contains(after, name)) add(lost, true, name);
    }
    for (const std::string& name : after) {
      if (!contains(before, name)) add(gained, false, name);
    }
  }

  const std::string_view kind_;
  const std::string name_;
};

std::string_view kind_of_entity(EntityKind kind) {
  if (kind == EntityKind::kUser) return "user";
  if (kind == EntityKind::kGroup) return "group";
  if (kind == EntityKind::kPolicy) return "policy";
  return kind == EntityKind::kProvider ? "provider" : "tenant";
}

template <typename Record>
Result<std::vector<RightsChange>> describe_record(std::string_view kind, const SiteItem& item) {
  std::optional<Record> before;
  std::optional<Record> after;
  if (item.before && !item.before->empty()) {
    DRUMLIN_ASSIGN(before, decode_value<Record>(*item.before, "record of the table of users"));
  }
  if (item.value) {
    DRUMLIN_ASSIGN(after, decode_value<Record>(*item.value, "record of the table of users"));
  }
  const Record known = after.value_or(before.value_or(Record()));
  constexpr bool kIsEntity = std::is_same_v<Record, EntityRecord>;
  if constexpr (kIsEntity) kind = kind_of_entity(known.kind);
  RightsDifference out(kind, known.name);
  if (!item.before) {
    out.add(after ? "created or changed" : "deleted", true);
  } else if (kIsEntity || (before && after)) {
    out.compare(before.value_or(Record()), after.value_or(Record()));
  } else {
    out.add(after ? "created" : "deleted", !after);
  }
  return std::move(out.changes);
}

}  // namespace

bool holds_rights(std::string_view name) {
  const Keys keys(0, 0);
  return is_among(name, keys.users()) || is_among(name, keys.groups()) ||
         is_among(name, keys.policies()) || is_among(name, keys.tenants()) ||
         is_among(name, keys.entities());
}

Result<std::vector<RightsChange>> changes_of_rights(const SiteItem& item) {
  const Keys keys(0, 0);
  const std::string& name = item.name;
  if (is_among(name, keys.users())) return describe_record<UserRecord>("user", item);
  if (is_among(name, keys.groups())) return describe_record<GroupRecord>("group", item);
  if (is_among(name, keys.policies())) return describe_record<PolicyRecord>("policy", item);
  if (is_among(name, keys.tenants())) return describe_record<TenantRecord>("tenant", item);
  if (is_among(name, keys.entities())) return describe_record<EntityRecord>("", item);
  return std::vector<RightsChange>();
}

}  // namespace drumlin::shard

// Compares the decisions of shard, table, Authenticator, KeyManager and authorize() with those of a
// model, while users, keys, roles, groups, policies and tenants are deleted and created again under
// a few names. Every credential that was ever issued is tried again and again.
#include "tests/identity/access_model.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <array>

#include "base/rng.h"
#include "base/text/role_name.h"
#include "identity/authenticator.h"
#include "identity/key_manager.h"
#include "tests/identity/catalogue.h"

namespace drumlin::identity::test {
namespace {

using Use = auth::SessionTokens::Use;

constexpr std::array<std::pair<ModelAction, auth::Action>, 4> kModelActions = {
    {{kRead, "s3:GetObject"},
     {kWrite, "s3:PutObject"},
     {kOwnKeys, auth::kManageOwnKeys},
     {kManageUsers, "admin:ManageUsers"}}};

std::string text_of_policy(const ModelPolicy& policy) {
  std::string out = R"({"Statement": [{"Effect": "Allow", "Action": "s3:GetBucketCORS", )"
                    R"("Resource": "*"})";
  for (const auto& [bit, action] : kModelActions) {
    for (const bool allow : {true, false}) {
      if (((allow ? policy.allowed : policy.denied) & bit) == 0) continue;
      out += fmt::format(R"(, {{"Effect": "{}", "Action": "{}", "Resource": "*"}})",
                         allow ? "Allow" : "Deny", action.name());
    }
  }
  return out + "]}";
}

auth::RequestFacts facts_of(const auth::Principal& who) {
  return {{}, std::make_shared<const auth::PolicyContext>(auth::policy_caller(who, "ROOT"))};
}

class History {
 public:
  History(drumlin::test::World& world, uint64_t seed, std::map<std::string, int>& seen)
      : world_(world),
        random_(seed),
        model_{{seed % 4 == 0, seed % 2 == 1}},
        catalogue_(world, model_.settings),
        authenticator_(world, catalogue_, test_root(), nullptr),
        seen_(seen) {}

  void step() {
    using Step = void (History::*)();
    static constexpr std::array<Step, 16> kSteps = {
        &History::change_tenant, &History::change_user,  &History::change_user,
        &History::change_policy, &History::attach,       &History::attach,
        &History::change_group,  &History::change_key,   &History::change_key,
        &History::change_key,    &History::open_session, &History::open_session,
        &History::sign_in,       &History::make_own_key, &History::widen_own_key,
        &History::wait};
    (this->*kSteps.at(random_.below(kSteps.size())))();
    // Several changes reach the table at once in between.
    if (one_in(3)) compare();
  }

 private:
  struct Held {
    ModelCredential model;
    std::string cookie;     // of a session
    auth::Principal first;  // of a request that waits
  };

  bool one_in(uint64_t n) { return random_.below(n) == 0; }
  std::string any(std::initializer_list<const char*> names) {
    return *(names.begin() + random_.below(names.size()));
  }
  std::string any_tenant() { return any({"default", "default", "north", "south"}); }
  std::string any_name(std::initializer_list<const char*> names) {
    const std::string tenant = any_tenant();
    return name_in_tenant(tenant, any(names));
  }
  std::string any_user() { return any_name({"a", "a", "b", "role:r", "sso@idp"}); }
  std::string any_key() { return any({"K1", "K2", "K3", "K4", "K5"}); }
  std::string any_secret() { return any({"the first secret", "the other secret"}); }
  ModelPolicy any_policy() {
    const auto bits = [&] { return static_cast<unsigned>(random_.below(kAllModelActions + 1)); };
    // Three of four actions are allowed, and few are denied.
    ModelPolicy out{bits(), one_in(3) ? bits() : 0U};
    out.allowed |= bits();
    out.denied &= bits();
    return out;
  }
  WallTime now() const { return world_.clock().wall(); }
  bool applies(auto command) { return catalogue_.run(std::move(command)).code == Code::kOk; }
  void wait() { ASSERT_TRUE(world_.sleep_for(one_in(8) ? 40min : 1s).ok()); }

  void change_tenant() {
    const std::string tenant = any({"north", "south"});
    if (applies(shard::CreateTenant{tenant}) || !one_in(3)) return;
    const auto is_its = [&](const auto& each) { return tenant_of_name(each.first) == tenant; };
    for (const auto& user : std::map(model_.users)) {
      if (is_its(user)) delete_user(user.first);
    }
    ASSERT_TRUE(applies(shard::DeleteTenant{tenant}));
    std::erase_if(model_.policies, is_its);
    std::erase_if(model_.groups, is_its);
  }

  void delete_user(const std::string& name) {
    ASSERT_TRUE(applies(shard::DeleteUser{name}));
    const int number = model_.users.at(name).number;
    std::erase_if(model_.keys, [&](const auto& each) { return each.second.user == number; });
    model_.users.erase(name);
  }

  void change_user() {
    const std::string name = any_user();
    const auto user = model_.users.find(name);
    const bool is_role = is_role_name(name);
    if (user == model_.users.end()) {
      if (!name.ends_with("@idp") && applies(shard::CreateUser{name, is_role ? "role" : ""}))
        model_.users[name] = {++model_.last_number, is_role};
    } else if (!user->second.enabled || one_in(6)) {
      const bool enabled = user->second.enabled = !user->second.enabled;
      ASSERT_TRUE(applies(shard::SetUserState{
          name, enabled ? shard::UserState::kActive : shard::UserState::kDisabled}));
    } else if (one_in(4)) {
      delete_user(name);
    } else if (const std::string to = name_in_tenant(tenant_of_name(name), any({"a", "b"}));
               !user->second.federated && applies(shard::Rename{name, to})) {
      model_.users[to] = user->second;
      model_.users.erase(name);
    }
  }

  void change_policy() {
    const std::string name = any_name({"p", "q"});
    const ModelPolicy policy = any_policy();
    if (one_in(4)) {
      if (applies(shard::DeletePolicy{name})) model_.policies.erase(name);
    } else if (applies(shard::PutPolicy{name, text_of_policy(policy)})) {
      model_.policies[name] = policy;
    }
  }

  static void set_in(std::set<std::string>& names, const std::string& name, bool there) {
    there ? void(names.insert(name)) : void(names.erase(name));
  }

  void attach() {
    const bool to_group = one_in(2);
    const std::string holder = to_group ? any_name({"g", "h"}) : any_user();
    const std::string policy = name_in_tenant(tenant_of_name(holder), any({"p", "q"}));
    const bool attached = !one_in(4);
    if (!applies(shard::AttachPolicy{policy, holder, to_group, attached})) return;
    set_in(to_group ? model_.groups.at(holder) : model_.users.at(holder).policies, policy,
           attached);
  }

  void change_group() {
    const std::string user = any_user();
    const std::string group = name_in_tenant(tenant_of_name(user), any({"g", "h"}));
    const bool member = one_in(2);
    if (applies(shard::CreateGroup{group})) {
      model_.groups[group];
      model_.disabled_groups.erase(group);
    } else if (one_in(5)) {
      const bool disabled = one_in(2);
      const auto state = disabled ? shard::UserState::kDisabled : shard::UserState::kActive;
      if (applies(shard::SetUserState{group, state, /*of_group=*/true}))
        set_in(model_.disabled_groups, group, disabled);
    } else if (one_in(6)) {
      if (applies(shard::DeleteGroup{group})) model_.groups.erase(group);
    } else if (applies(shard::JoinGroup{group, user, member})) {
      set_in(model_.users.at(user).groups, group, member);
    }
  }

  Status with_keys(const auth::Principal& who, const auto& use) {
    const auth::RequestFacts facts = facts_of(who);
    return use(KeyManager({catalogue_, catalogue_.table(), who, facts, "ROOT", now(), kNever}));
  }

  // Draws the details of a key into both.
  void draw_details(KeyChange& wanted, ModelKey& key) {
    if (one_in(2)) wanted.policy = text_of_policy(key.policy.emplace(any_policy()));
    if (one_in(4)) wanted.expires = key.expires = now() + (one_in(2) ? 30min : 3h);
  }

  // As root.
  void change_key() {
    const auth::Principal root = auth::Principal::root();
    const std::string id = any_key();
    KeyChange wanted;
    if (!model_.keys.contains(id)) {
      const std::string user = any_user();
      if (!model_.users.contains(user) || is_role_name(user)) return;
      ModelKey key{++model_.last_number, model_.users.at(user).number, any_secret()};
      wanted.secret = key.secret;
      draw_details(wanted, key);
      const auto create = [&](const KeyManager& keys) {
        return keys.create(user, id, wanted).status();
      };
      ASSERT_TRUE(with_keys(root, create).ok());
      model_.keys[id] = key;
      return;
    }
    ModelKey& key = model_.keys.at(id);
    if (one_in(4)) {
      ASSERT_TRUE(with_keys(root, [&](const KeyManager& keys) { return keys.remove(id); }).ok());
      model_.keys.erase(id);
      return;
    }
    if (!key.enabled || one_in(8)) wanted.enabled = key.enabled = !key.enabled;
    if (one_in(4)) draw_details(wanted, key);
    if (one_in(3)) wanted.secret = any_secret();
    if (wanted.secret.value_or(key.secret) != key.secret) {
      key.secret = wanted.secret.value_or("");
      key.number = ++model_.last_number;
    }
    const auto update = [&](const KeyManager& keys) { return keys.update(id, wanted); };
    ASSERT_TRUE(with_keys(root, update).ok());
  }

  void hold(auth::Session session, ModelCredential model) {
    if (one_in(4)) session.policy = text_of_policy(model.policy.emplace(any_policy()));
    const std::string cookie = authenticator_.issue(session, 2h, Use::kCookie);
    model.expires = now() + 2h;
    held_.push_back({std::move(model), cookie, {}});
  }

  // A cookie, a role's session, or a request that waits.
  void open_session() {
    const std::string id = any_key();
    const auto key = authenticator_.find_key(id, {}, kNever);
    if (!key.ok()) return;
    ASSERT_TRUE(model_.keys.contains(id));
    ModelCredential model{model_.keys.at(id).number};
    if (one_in(3)) return held_.push_back({model, {}, key->who});
    auth::Session session = key->who.credential->derive();
    const std::string role = name_in_tenant(tenant_of_name(key->who.name), "role:r");
    if (one_in(2) && model_.users.contains(role)) {
      session.user = catalogue_.table()->user(role)->id;
      model.user = model_.users.at(role).number;
    }
    hold(session, model);
  }

  void sign_in() {
    oidc::Identity identity;
    identity.provider = identity.issuer = "idp";
    identity.subject = identity.name = "sso";
    identity.tenant = any_tenant();
    identity.expires = now() + 1h;
    std::set<std::string> claims;
    for (const char* const group : {"g", "h"}) {
      const std::string stored = name_in_tenant(identity.tenant, group);
      if (one_in(3)) continue;
      identity.groups.emplace_back(group);
      if (model_.groups.contains(stored)) claims.insert(stored);
    }
    oidc::TokenNote note;
    const auto session = authenticator_.session_of(identity, kNever, note);
    const std::string name = name_in_tenant(identity.tenant, "sso@idp");
    if (session.ok() && !model_.users.contains(name))
      model_.users[name] = {++model_.last_number, true};
    const auto user = model_.users.find(name);
    if (user == model_.users.end() || !user->second.enabled) {
      ASSERT_FALSE(session.ok());
      return;
    }
    user->second.last_sign_in = claims;
    if (session.ok()) hold(*session, {0, user->second.number, {}, {}, claims});
  }

  Result<auth::Principal> present(const Held& held) {
    if (held.cookie.empty()) return authenticator_.confirm(held.first, kNever);
    const auto session = authenticator_.tokens().open(held.cookie, Use::kCookie);
    if (!session) return Status(Code::kInvalidArgument);
    return authenticator_.principal_of(*session, kNever);
  }

  // One of the latest credentials, and what limits the keys that it makes. Null if it has ended.
  const Held* any_holder(ModelKey& bounds) {
    if (held_.empty()) return nullptr;
    const Held& held = held_[held_.size() - 1 - random_.below(std::min<size_t>(held_.size(), 4))];
    const auto caller = model_.caller(held.model, now());
    if (!caller || is_role_name(caller->name)) return nullptr;
    if (held.model.key != 0) bounds = AccessModel::numbered(model_.keys, held.model.key)->second;
    if (held.model.key == 0) bounds.claims = held.model.claims;
    bounds.user = model_.users.at(caller->name).number;
    for (const auto& policy : {bounds.policy, held.model.policy}) {
      if (policy) bounds.inherited.push_back(*policy);
    }
    return &held;
  }

  void make_own_key() {
    ModelKey key;
    const Held* const held = any_holder(key);
    const std::string id = any_key();
    if (held == nullptr || model_.keys.contains(id) || key.inherited.size() > 4) return;
    const WallTime latest = key.expires;
    key = {++model_.last_number, key.user,  any_secret(), true, latest, {},
           key.inherited,        key.claims};
    KeyChange wanted;
    wanted.secret = key.secret;
    draw_details(wanted, key);
    const ModelCaller caller = model_.caller(held->model, now()).value_or(ModelCaller());
    const auto who = present(*held);
    ASSERT_TRUE(who.ok());
    const Status made = with_keys(
        *who, [&](const KeyManager& keys) { return keys.create("", id, wanted).status(); });
    const bool may = model_.allows(caller, kOwnKeys);
    // An administrator succeeds unless the action is denied, which the model cannot tell.
    if (may || !model_.allows(caller, kManageUsers) || made.ok()) {
      ASSERT_EQ(made.ok(), (may || model_.allows(caller, kManageUsers)) && key.expires <= latest)
          << made.to_string();
    }
    if (!made.ok()) return;
    model_.keys[id] = key;
    ++seen_[key.claims ? "keys of sign-ins" : key.inherited.empty() ? "keys" : "inheriting keys"];
  }

  // Tries to remove a key's policy and its expiry.
  void widen_own_key() {
    ModelKey bounds;
    const Held* const held = any_holder(bounds);
    const auto key = model_.keys.find(any_key());
    if (held == nullptr || key == model_.keys.end() || key->second.user != bounds.user) return;
    KeyChange wanted;
    wanted.policy = "";
    wanted.expires = WallTime();
    const auto who = present(*held);
    ASSERT_TRUE(who.ok());
    const auto update = [&](const KeyManager& keys) { return keys.update(key->first, wanted); };
    if (!with_keys(*who, update).ok()) {
      ++seen_["refused updates"];
      return;
    }
    ASSERT_EQ(bounds.expires, WallTime::max());
    ASSERT_EQ(bounds.claims, key->second.claims);
    for (const ModelPolicy& limit : bounds.inherited)
      ASSERT_GT(std::ranges::count(key->second.inherited, limit), 0);
    key->second.policy.reset();
    key->second.expires = WallTime::max();
  }

  void compare_caller(const Result<auth::Principal>& who, const std::optional<ModelCaller>& model) {
    ASSERT_EQ(who.ok(), model.has_value()) << who.status().to_string();
    ++seen_[who.ok() ? "accepted" : "refused"];
    if (!who.ok() || !model) return;
    ASSERT_EQ(who->name, model->name);
    const auth::RequestFacts facts = facts_of(*who);
    const std::string other = any_user();
    const std::string& owner = model_.users.contains(other) ? other : model->name;
    const auth::Resource object{"bucket", catalogue_.table()->user(owner)->id, "key"};
    for (const auto& [bit, action] : kModelActions) {
      const Status may =
          auth::authorize(*who, action, bit <= kWrite ? object : auth::Resource(), facts);
      ASSERT_EQ(may.ok(), model_.allows(*model, bit, owner))
          << who->name << " " << action.name() << " " << owner << ": " << may.to_string();
      ++seen_[may.ok() ? "allowed" : "denied"];
    }
  }

  void compare() {
    for (const char* const id : {"K1", "K2", "K3", "K4", "K5"}) {
      const auto key = authenticator_.find_key(id, {}, kNever);
      const auto known = model_.keys.find(id);
      const bool exists = known != model_.keys.end();
      compare_caller(key.ok() ? Result<auth::Principal>(key->who) : key.status(),
                     exists ? model_.caller({known->second.number}, now()) : std::nullopt);
      if (key.ok() && exists) {
        ASSERT_EQ(key->secret, known->second.secret);
      }
    }
    for (const Held& held : held_)
      compare_caller(present(held), model_.caller(held.model, now()));
    ASSERT_EQ(catalogue_.table()->users_by_name().size(), model_.users.size());
    ASSERT_EQ(catalogue_.table()->groups().size(), model_.groups.size());
    ASSERT_EQ(catalogue_.table()->policies().size(), model_.policies.size());
  }

  drumlin::test::World& world_;
  Rng random_;
  AccessModel model_;
  Catalogue catalogue_;
  Authenticator authenticator_;
  std::vector<Held> held_;
  std::map<std::string, int>& seen_;
};

TEST(AccessModel, DecisionsAgreeWhileNamesAreReused) {
  constexpr uint64_t kSeeds = 40;
  constexpr int kStepsOfSeed = 600;
  std::map<std::string, int> seen;
  for (uint64_t seed = 1; seed <= kSeeds && !HasFailure(); ++seed) {
    drumlin::test::World world;
    world.run([&] {
      History history(world, seed, seen);
      for (int step = 0; step < kStepsOfSeed && !HasFailure(); ++step) {
        SCOPED_TRACE(fmt::format("seed {}, step {}", seed, step));
        history.step();
      }
    });
  }
  for (const char* const what : {"accepted", "refused", "allowed", "denied", "keys",
                                 "inheriting keys", "keys of sign-ins", "refused updates"}) {
    EXPECT_GE(seen[what], 10) << what;
  }
}

}  // namespace
}  // namespace drumlin::identity::test

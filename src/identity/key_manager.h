// KeyManager: lists, creates and changes access keys for one caller. All APIs use it, so they agree
// on who may do what (decision 81).
//
// Administrators manage the keys of their tenant's users. With admin:ManageOwnKeys a user manages
// its own. A credential never yields a wider one: a user's own key inherits the policies and the
// expiry of the key or session that creates it, and one with a policy makes none for other users.
//
// Errors: kPermissionDenied; kNotFound, also for a key that the caller may not see;
// kInvalidArgument; kAlreadyExists; kTooLarge; kUnsupported during an upgrade; and those of the
// store. All functions yield.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "auth/access.h"
#include "store/store.h"

namespace drumlin::identity {

// What a request says about a key. What it leaves out stays as it is.
struct KeyChange {
  static constexpr size_t kMaxNameBytes = 128;
  static constexpr size_t kMaxDescriptionBytes = 1024;

  std::optional<std::string> secret = {};
  std::optional<std::string> name = {};
  std::optional<std::string> description = {};
  std::optional<WallTime> expires = {};    // zero: never
  std::optional<std::string> policy = {};  // empty: none
  std::string given_policy = {};           // what `policy` was translated from, if anything
  std::optional<bool> enabled = {};
};

struct ShownKey {
  const shard::UserRecord* user;
  const shard::AccessKey* key;
  std::optional<WallTime> last_used = {};  // nullopt: no use is on record
};

// Looks up when the keys were last used. Does not authorize.
Status add_last_uses(store::Store& store, const store::UserTable& table,
                     std::vector<ShownKey>& keys, Instant deadline);

class KeyManager {
 public:
  struct Context {
    store::Store& store;
    store::UserTablePtr table;  // a current one; results point into it
    const auth::Principal& who;
    const auth::RequestFacts& facts;
    std::string_view root_access_key;
    WallTime now;
    Instant deadline;
  };
  // What the context refers to must outlive it.
  explicit KeyManager(Context context) : c_(std::move(context)) {}

  // `user` is a stored name, with its tenant. Empty: the caller.
  Result<std::vector<ShownKey>> list(std::string_view user) const;
  Result<ShownKey> find(std::string_view access_key) const;
  // Returns the command that was applied. REQUIRES: `wanted` has a secret, and no state.
  Result<shard::CreateKey> create(std::string_view user, std::string access_key,
                                  const KeyChange& wanted) const;
  // A new secret ends the key's sessions. kFailedPrecondition: another request has changed the key.
  Status update(std::string_view access_key, const KeyChange& wanted) const;
  Status remove(std::string_view access_key) const;

 private:
  struct Bounds;
  bool is_caller(std::string_view user) const;
  Status allows(auth::Action action) const;
  Result<auth::Action> permission(std::string_view user, bool to_change) const;
  Result<store::UserTable::Found> find_key(std::string_view access_key, bool to_change) const;
  Result<const shard::UserRecord*> find_user(std::string_view user, bool to_change) const;
  Result<Bounds> bounds_for(const shard::UserRecord& user) const;
  Status check_not_wider(const store::UserTable::Found& key) const;
  Status set_details(const KeyChange& wanted, shard::KeyDetails& details) const;
  Status replace_secret(const store::UserTable::Found& old, const std::string& secret) const;
  Status change(const shard::UserRecord& user, store::ChangeUsers command) const;
  uint64_t owner_guard(const shard::UserRecord& user) const;

  const Context c_;
};

}  // namespace drumlin::identity

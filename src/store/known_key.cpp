#include "store/known_key.h"

namespace drumlin::store {

Result<std::optional<KnownKey>> known_key(Store& store, std::string_view access_key,
                                          Instant deadline) {
  DRUMLIN_ASSIGN(const UserTablePtr table, store.ask(GetUsers{}, for_front(deadline)));
  const auto found = table->key(access_key);
  if (!found || found->key->state != shard::UserState::kActive ||
      found->user->state != shard::UserState::kActive) {
    return std::optional<KnownKey>();
  }
  return std::optional(KnownKey{table->principal(*found->user), found->key->secret});
}

}  // namespace drumlin::store

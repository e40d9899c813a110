#include "node/secrets/rotation.h"

namespace drumlin::node {
namespace {

constexpr Duration kRotationInterval = 50ms;
constexpr Duration kUsersTimeout = 1s;

}  // namespace

Rotation::Rotation(const Parts& parts)
    : parts_(parts),
      root_keys_(std::make_shared<identity::RootKeys>(
          parts.config.root_keys(), parts.config.owner_key(), parts.config.account_id)) {}

void Rotation::start() {
  if (root_keys_->all().size() > 1) parts_.runtime.spawn("rotation", [this] { follow_root_key(); });
  if (parts_.registry.has_former_secrets())
    parts_.runtime.spawn("rotation", [this] { replace_stored_secrets(); });
}

void Rotation::follow_root_key() {
  store::Store& store = parts_.router;
  const std::string& access_key = root_keys_->all().back().access_key;
  do {
    root_keys_->issue_with_new(parts_.agreement.root_key_change().uses_new());
    if (access_key == parts_.config.access_key) continue;
    const Instant deadline = after(parts_.runtime.clock(), kUsersTimeout);
    const auto users = store.ask(store::GetUsers{}, store::for_front(deadline));
    root_keys_->set_new_name_is_taken(users.ok() ? (*users)->key(access_key).has_value()
                                                 : new_access_key_is_taken());
  } while (parts_.runtime.sleep_for(kRotationInterval, &parts_.failed).ok());
}

// Else a start without the settings would bring the old secrets back. It waits for all other nodes,
// because a typing error, or a change that is given up, must not destroy the only copy.
void Rotation::replace_stored_secrets() {
  while (!parts_.agreement.confirms_secrets()) {
    if (!parts_.runtime.sleep_for(kRotationInterval, &parts_.failed).ok()) return;
  }
  parts_.registry.store_secrets();
  parts_.observer.log.info("membership",
                           "the data directory now has the secrets of the configuration", {});
}

}  // namespace drumlin::node

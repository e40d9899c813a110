// The commands by which an administrator takes access away. A fenced site still serves reads, so it
// must obey them.
#pragma once

#include "shard/users/types.h"

namespace drumlin::shard {

constexpr bool is_revocation(const auto& /*command*/) {
  return false;
}
inline bool is_revocation(const DeleteUser& /*command*/) {
  return true;
}
inline bool is_revocation(const DeleteKey& /*command*/) {
  return true;
}
inline bool is_revocation(const SetUserState& command) {
  return command.state != UserState::kActive;
}
inline bool is_revocation(const SetKeyState& command) {
  return command.state != UserState::kActive;
}
inline bool is_revocation(const UpdateKey& command) {
  return command.state != UserState::kActive;
}
inline bool is_revocation(const AttachPolicy& command) {
  return !command.attached;
}
inline bool is_revocation(const JoinGroup& command) {
  return !command.member;
}

}  // namespace drumlin::shard

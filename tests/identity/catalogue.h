// Catalogue: a store that is the real shard 0 in memory, with one node's table of users. The table
// is brought up to date as a router does it, by the changed records.
#pragma once

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>

#include "identity/root_keys.h"
#include "store/store.h"
#include "tests/shard/replica.h"
#include "tests/support/world.h"

namespace drumlin::identity::test {

inline std::shared_ptr<const RootKeys> test_root() {
  return std::make_shared<const RootKeys>(
      std::vector<auth::Credentials>{{"ROOT", "the secret of root"}}, "ROOT");
}

class Catalogue final : public store::Store {
 public:
  Catalogue(Runtime& runtime, store::UserSettings settings, uint32_t level = shard::kNewestLevel)
      : runtime_(runtime), settings_(std::move(settings)) {
    run(shard::RaiseLevel{level, "a level"});
  }

  template <typename Command>
  shard::Reply run(Command command) {
    return replica_.run(std::move(command), {}, runtime_.clock().wall());
  }
  shard::GetUsersReply read(const shard::GetUsers& query) const {
    return shard::decode_get_users_reply(ask_shard(query)).value();
  }
  store::UserTablePtr table() {
    shard::GetUsersReply reply = read(
        table_ ? shard::GetUsers{table_->version(), table_->has_journal()} : shard::GetUsers());
    if (reply.users || reply.has_journal != table_->has_journal())
      table_ = std::make_shared<const store::UserTable>(std::move(reply), table_.get(), settings_);
    return table_;
  }

  void tell(const store::Notice& notice) override {
    const auto& used = get<store::KeyUsed>(notice);
    run(shard::RecordKeyUses{{{used.access_key, used.serial, runtime_.clock().wall()}}});
  }
  Result<store::UserTablePtr> on(store::GetUsers& /*request*/, const store::Call& /*call*/) {
    return table();
  }
  Result<store::Done> on(store::ChangeUsers& request, const store::Call& call) {
    DRUMLIN_TRY(auth::authorize(call.access, {}));
    const shard::Reply reply = request.change.visit([&](auto& change) { return run(change); });
    if (reply.code != Code::kOk) return Status(reply.code, reply.message);
    return store::Done{};
  }
  Result<shard::GetKeyUsesReply> on(store::GetKeyUses& request, const store::Call& /*call*/) {
    return shard::decode_get_key_uses_reply(ask_shard(shard::GetKeyUses{request.access_keys}));
  }
  Result<WallTime> on(store::GetTime& /*request*/, const store::Call& /*call*/) {
    return runtime_.clock().wall();
  }
  template <typename Other>
  Result<typename Other::Answer> on(Other& /*request*/, const store::Call& /*call*/) {
    return Status(Code::kUnsupported);
  }

 protected:
  Result<store::Answer> answer_to(store::Request request, const store::Call& call) override {
    return store::answer_with(*this, request, call);
  }

 private:
  std::string ask_shard(const shard::Query& query) const {
    return replica_.shard.query(replica_.kv, shard::encode_query(query)).value();
  }

  Runtime& runtime_;
  const store::UserSettings settings_;
  shard::test::Replica replica_;
  store::UserTablePtr table_;
};

}  // namespace drumlin::identity::test

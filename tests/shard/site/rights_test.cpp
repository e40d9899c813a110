// What `site lost` says about changes of users.
#include "shard/site/rights.h"

#include <gtest/gtest.h>

#include <functional>

#include "shard/site/items.h"
#include "shard/users/codec.h"

namespace drumlin::shard {
namespace {

UserRecord user_with_key() {
  return {7, "ann", UserState::kActive, {}, {{"KEY", "secret"}}, {"read"}, {"staff"}};
}

// One line for each change; "!" marks a revocation.
std::string described(std::optional<std::string> before, const std::optional<UserRecord>& after) {
  SiteItem item{item_of_row(Keys(0, 0).user(7)), std::nullopt};
  if (after) item.value = encode_value(*after);
  item.before = std::move(before);
  const auto changes = changes_of_rights(item).value();
  std::string out;
  for (const RightsChange& each : changes)
    out += (each.revokes ? "!" : "") + each.name + " " + each.what + " " + each.subject + "\n";
  return out;
}

TEST(LostRights, EachChangeOfAUserIsNamed) {
  using User = UserRecord&;
  const std::vector<std::pair<std::function<void(User)>, std::string>> cases = {
      {[](User) {}, ""},
      {[](User u) { u.keys.clear(); }, "!ann key deleted KEY\n"},
      {[](User u) { u.keys[0].state = UserState::kDisabled; }, "!ann key disabled KEY\n"},
      {[](User u) { u.keys[0].secret = "new"; }, "!ann key got a new secret KEY\n"},
      {[](User u) { u.keys[0].id = "NEW"; }, "!ann key deleted KEY\nann key created NEW\n"},
      {[](User u) { u.state = UserState::kDisabled; }, "!ann disabled \n"},
      {[](User u) { u.policies = {"all"}; },
       "!ann policy detached read\nann policy attached all\n"},
      {[](User u) { u.groups.clear(); }, "!ann left the group staff\n"},
  };
  for (const auto& [change, expected] : cases) {
    UserRecord after = user_with_key();
    change(after);
    EXPECT_EQ(described(encode_value(user_with_key()), after), expected);
  }
}

TEST(LostRights, AChangeWithoutItsFormerValueCountsAsARevocation) {
  EXPECT_EQ(described("", user_with_key()), "ann created \n");
  EXPECT_EQ(described(encode_value(user_with_key()), std::nullopt), "!ann deleted \n");
  EXPECT_EQ(described(std::nullopt, user_with_key()), "!ann created or changed \n");
}

}  // namespace
}  // namespace drumlin::shard

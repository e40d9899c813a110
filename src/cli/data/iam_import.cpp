#include "cli/data/iam_import.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <vector>

#include "auth/minio_rules.h"
#include "base/backoff.h"
#include "base/text/text.h"
#include "base/text/uri.h"
#include "cli/data/long_command.h"
#include "cli/data/remotes.h"
#include "client/documents.h"
#include "setup/apply.h"
#include "shard/users/types.h"
#include "transfer/text.h"

namespace drumlin::cli {
namespace {

constexpr int kAttempts = 6;
constexpr size_t kMaxRecordBytes = size_t{16} << 20;
// The journal has the names as paths below /v1/.
constexpr std::string_view kUsers = "users/";
constexpr std::string_view kGroups = "groups/";
constexpr std::string_view kPolicies = "policies/";

// Calls visit(kind, map) for the three maps that an import fills.
template <typename Declaration, typename Visit>
void each_kind(Declaration& declaration, const Visit& visit) {
  visit(kUsers, declaration.users);
  visit(kGroups, declaration.groups);
  visit(kPolicies, declaration.policies);
}

setup::Names paths_in(const setup::Declaration& declaration) {
  setup::Names out;
  each_kind(declaration, [&](std::string_view kind, const auto& all) {
    for (const auto& each : all)
      out.insert(std::string(kind) + each.first);
  });
  return out;
}

// The body; nothing for 404. After a refusal it may exist, and the dry run reports the cause.
Result<std::optional<std::string>> read_record(client::ApiClient& api, const std::string& path) {
  http::RequestHead head;
  head.method = "GET";
  head.target = "/v1/" + percent_encode(path, /*keep_slash=*/true);
  DRUMLIN_ASSIGN(auto sent, api.send(std::move(head), {}, 30s, kMaxRecordBytes));
  if (!sent.response.ok()) {
    return Status(Code::kUnavailable,
                  sent.endpoint.to_string() + ": " + sent.response.status().message());
  }
  if (sent.response->head.status == 404) return std::optional<std::string>();
  return std::optional(std::move(sent.response->body));
}

// Earlier releases made users of most service accounts. Such a user must give up the key, even if
// the journal of that import is gone.
Status add_former_holders(client::ApiClient& api, const setup::Declaration& wanted,
                          setup::Names& imported) {
  for (const auto& [name, user] : wanted.users) {
    for (const auto& each : user.keys.value_or(setup::Keys())) {
      const std::string path = std::string(kUsers) + each.first;
      if (wanted.users.contains(each.first) || imported.contains(path)) continue;
      DRUMLIN_ASSIGN(const auto text, read_record(api, path));
      auto record = client::parse_json_object(text.value_or(""));
      const std::string policy = std::string(auth::kMinioKeyPolicyPrefix) + each.first;
      const boost::json::array* const attached =
          record.ok() ? (*record)["policies"].if_array() : nullptr;
      if (attached != nullptr && std::ranges::count(*attached, boost::json::value(policy)) > 0)
        imported.insert(path);
    }
  }
  return {};
}

bool needs_details(const setup::Declaration& wanted) {
  const auto has_details = [](const auto& each) {
    const setup::Key& key = each.second;
    return !key.name.value_or("").empty() || !key.description.value_or("").empty() ||
           key.expires.value_or(WallTime()) != WallTime() ||
           !key.policy.value_or(setup::Policy()).text.empty();
  };
  const auto user_needs = [&](const auto& each) {
    const setup::Keys keys = each.second.keys.value_or(setup::Keys());
    return keys.size() > shard::max_keys_of_user(shard::kImports) ||
           std::ranges::any_of(keys, has_details);
  };
  return std::ranges::any_of(wanted.users, user_needs) ||
         std::ranges::any_of(wanted.policies, [](const auto& each) {
           return each.second.text.size() > auth::kMaxPolicyBytes;
         });
}

// Before any change, so that no key is deleted that cannot be created again.
Status check_level(client::ApiClient& api, const setup::Declaration& wanted) {
  if (!needs_details(wanted)) return {};
  DRUMLIN_ASSIGN(const bool keeps, setup::keeps_details(api));
  if (keeps) return {};
  return {Code::kUnavailable,
          "these service accounts or policies need feature level 18: upgrade all nodes first"};
}

Status check_conflicts(client::ApiClient& api, setup::Declaration wanted,
                       const setup::Names& imported) {
  setup::Names taken;
  for (const std::string& path : paths_in(wanted)) {
    if (imported.contains(path)) continue;
    DRUMLIN_ASSIGN(const auto found, read_record(api, path));
    if (found) taken.insert(path);
  }
  each_kind(wanted, [&](std::string_view kind, auto& all) {
    std::erase_if(
        all, [&](const auto& each) { return !taken.contains(std::string(kind) + each.first); });
  });
  std::vector<std::string> changes;
  DRUMLIN_TRY(setup::apply(api, wanted,
                           {true, [&](const std::string& change) { changes.push_back(change); }}));
  if (changes.empty()) return {};
  return {Code::kAlreadyExists,
          fmt::format("the target has users, groups or policies of the same names that this import "
                      "did not create. With --overwrite it would {}",
                      fmt::join(changes, "; "))};
}

// The users that are gone are disabled, and give up their keys, in the same plan.
setup::Declaration with_gone_users(setup::Declaration wanted, const setup::Names& imported) {
  for (const std::string& path : imported) {
    if (!path.starts_with(kUsers)) continue;
    setup::User gone;
    gone.enabled = false;
    gone.keys.emplace();
    wanted.users.emplace(path.substr(kUsers.size()), std::move(gone));
  }
  return wanted;
}

Status with_retries(Runtime& runtime, const std::function<Status()>& attempt) {
  Backoff backoff(2s);
  for (int i = 1;; ++i) {
    Status status = attempt();
    if (!status.is(Code::kUnavailable) || i == kAttempts) return status;
    runtime.sleep_for(backoff.next()).ignore();
  }
}

}  // namespace

Status import_identities(Runtime& runtime, const Settings& settings,
                         const setup::Declaration& wanted, const std::string& source,
                         transfer::Journal& journal, bool overwrite) {
  DRUMLIN_ASSIGN(const transfer::Remote node,
                 own_remote(runtime, settings, transfer::Remote::Api::kKeyValue));
  client::ApiClient api(runtime, transfer::connector(runtime, node), node.basic_credentials());
  const std::string record = "iam/" + transfer::fingerprint({source});
  const auto remember = [&](const setup::Names& paths) {
    DRUMLIN_TRY(journal.set(record, fmt::format("{}", fmt::join(paths, " "))));
    return journal.sync();
  };
  const std::string recorded = journal.get(record);
  setup::Names imported;
  for (const std::string_view path : split(recorded, ' ')) {
    if (!path.empty()) imported.emplace(path);
  }
  DRUMLIN_TRY(with_retries(runtime, [&] { return check_level(api, wanted); }));
  DRUMLIN_TRY(with_retries(runtime, [&] { return add_former_holders(api, wanted, imported); }));
  if (!overwrite)
    DRUMLIN_TRY(with_retries(runtime, [&] { return check_conflicts(api, wanted, imported); }));
  setup::Names both = paths_in(wanted);
  both.insert(imported.begin(), imported.end());
  DRUMLIN_TRY(remember(both));
  const setup::Declaration all = with_gone_users(wanted, imported);
  DRUMLIN_TRY(with_retries(runtime, [&] { return setup::apply(api, all, {false, print_notice}); }));
  return remember(paths_in(wanted));
}

}  // namespace drumlin::cli

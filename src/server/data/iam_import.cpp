#include "server/data/iam_import.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <vector>

#include "base/text/text.h"
#include "base/text/uri.h"
#include "server/data/long_command.h"
#include "server/data/remotes.h"
#include "setup/apply.h"
#include "transfer/text.h"

namespace drumlin::server {
namespace {

constexpr int kAttempts = 6;
constexpr size_t kMaxRecordBytes = 1 << 20;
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

Result<bool> exists(client::ApiClient& api, const std::string& path) {
  http::RequestHead head;
  head.method = "GET";
  head.target = "/v1/" + percent_encode(path, /*keep_slash=*/true);
  DRUMLIN_ASSIGN(const auto sent, api.send(std::move(head), {}, 30s, kMaxRecordBytes));
  if (!sent.response.ok()) {
    return Status(Code::kUnavailable,
                  sent.endpoint.to_string() + ": " + sent.response.status().message());
  }
  // After a refusal it may exist, and the dry run reports the cause.
  return sent.response->head.status != 404;
}

Status check_conflicts(client::ApiClient& api, setup::Declaration wanted,
                       const setup::Names& imported) {
  setup::Names taken;
  for (const std::string& path : paths_in(wanted)) {
    if (imported.contains(path)) continue;
    DRUMLIN_ASSIGN(const bool found, exists(api, path));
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

// A key that moves to another user must be deleted before it is created again. So the users that
// are gone come first, and the new ones last.
Status apply_in_order(client::ApiClient& api, const setup::Declaration& wanted,
                      const setup::Names& imported) {
  setup::Declaration gone;
  for (const std::string& path : imported) {
    if (!path.starts_with(kUsers) || wanted.users.contains(path.substr(kUsers.size()))) continue;
    setup::User& user = gone.users[path.substr(kUsers.size())];
    user.enabled = false;
    user.keys.emplace();
  }
  setup::Declaration known = wanted;
  std::erase_if(known.users, [&](const auto& each) {
    return !imported.contains(std::string(kUsers) + each.first);
  });
  const setup::ApplyOptions options{false, print_notice};
  DRUMLIN_TRY(setup::apply(api, gone, options));
  DRUMLIN_TRY(setup::apply(api, known, options));
  return setup::apply(api, wanted, options);
}

Status with_retries(Runtime& runtime, const std::function<Status()>& attempt) {
  client::Backoff backoff(2s);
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
  if (!overwrite)
    DRUMLIN_TRY(with_retries(runtime, [&] { return check_conflicts(api, wanted, imported); }));
  setup::Names both = paths_in(wanted);
  both.insert(imported.begin(), imported.end());
  DRUMLIN_TRY(remember(both));
  DRUMLIN_TRY(with_retries(runtime, [&] { return apply_in_order(api, wanted, imported); }));
  return remember(paths_in(wanted));
}

}  // namespace drumlin::server

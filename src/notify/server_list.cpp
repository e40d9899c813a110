#include "notify/server_list.h"

#include <algorithm>
#include <string>
#include <string_view>

#include "auth/policy/values.h"
#include "base/search.h"

namespace drumlin::notify {
namespace {

constexpr Duration kAvoidTime = 1min;
constexpr size_t kFailuresShown = 3;
constexpr std::string_view kSiteNetworks[] = {"10.0.0.0/8",    "100.64.0.0/10",  "127.0.0.0/8",
                                              "172.16.0.0/12", "192.168.0.0/16", "::1"};

}  // namespace

Dialer::NamedBy ServerList::named_by(const Endpoint& server) const {
  return std::ranges::find(listed_, server.host, &Endpoint::host) != listed_.end()
             ? Dialer::NamedBy::kOperator
             : Dialer::NamedBy::kServer;
}

DialSettings ServerList::with_own_networks(DialSettings dial) const {
  for (const Endpoint& server : listed_) {
    const auto address = auth::PolicyNetwork::parse(server.host);
    const auto is_in = [&](std::string_view network) {
      const auto range = auth::PolicyNetwork::parse(network);
      return address && range && range->contains(*address);
    };
    for (const std::string_view network : kSiteNetworks) {
      if (is_in(network)) dial.private_networks.emplace_back(network);
    }
    // RFC 4193 gives each site a prefix of this length.
    if (is_in("fc00::/7")) dial.private_networks.push_back(server.host + "/48");
  }
  return dial;
}

std::vector<Endpoint> ServerList::in_order() const {
  std::vector<Endpoint> out = listed_;
  for (const Endpoint& server : named_) {
    if (!contains(out, server)) out.push_back(server);
  }
  std::ranges::stable_sort(out, {}, [&, now = clock_.now()](const Endpoint& server) {
    const auto avoided = avoided_until_.find(server);
    return avoided == avoided_until_.end() ? now : std::max(now, avoided->second);
  });
  return out;
}

Status ServerList::try_in_turn(Instant deadline,
                               const std::function<Status(const Endpoint&)>& use) {
  Code code = Code::kUnavailable;
  std::string failures;
  size_t tried = 0;
  for (const Endpoint& server : in_order()) {
    const Status used = use(server);
    if (used.ok()) {
      avoided_until_.erase(server);
      return {};
    }
    note_failure(server);
    // kRefused, as from TLS, would blame the message.
    if (tried == 0 && !used.is(Code::kRefused)) code = used.code();
    if (tried < kFailuresShown)
      failures.append(tried == 0 ? "" : "; ")
          .append(used.with_context(server.to_string()).message());
    ++tried;
    if (clock_.now() >= deadline) break;
  }
  return {code, std::move(failures)};
}

void ServerList::note_failure(const Endpoint& server) {
  std::erase_if(avoided_until_, [&](const auto& each) { return each.second <= clock_.now(); });
  avoided_until_[server] = after(clock_, kAvoidTime);
}

void ServerList::learn(std::vector<Endpoint> named) {
  std::erase_if(named, [](const Endpoint& each) {
    return each.port == 0 || host_kind(each.host) == HostKind::kNeither;
  });
  // Servers shuffle their lists, which is no change.
  std::ranges::sort(named);
  named.resize(std::min(named.size(), kMaxNamed));
  if (named.empty() || named == named_) return;
  named_ = std::move(named);
  unstored = true;
}

void ServerList::recall(std::vector<Endpoint> named) {
  if (unstored) return;
  learn(std::move(named));
  unstored = false;
}

}  // namespace drumlin::notify

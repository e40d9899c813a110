#include "node/listeners.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "node/ports/merged_listener.h"

namespace drumlin::node {
namespace {

// How long a start waits for the address of node.listen to resolve.
constexpr Duration kOwnName = 20s;

Result<Listeners> bind_to(const LocalNode& self, const std::string& address) {
  const Config& config = self.config;
  if (config.cluster_secret.empty() && config.members.size() > 1 && !config.joins &&
      !is_loopback(address)) {
    return Status(
        Code::kFailedPrecondition,
        fmt::format("cluster.secret is needed: node.listen = {} is {}, not a loopback address",
                    config.listen, address));
  }
  const auto listen = [&](const char* setting, uint16_t port,
                          bool shared = false) -> Result<std::unique_ptr<Listener>> {
    Network& network = self.runtime.network();
    auto listener =
        shared ? network.listen_shared({address, port}) : network.listen({address, port});
    if (listener.ok()) return listener;
    return listener.status().with_context(
        fmt::format("{} = {} on {}", setting, port, config.listen));
  };
  Listeners out;
  DRUMLIN_ASSIGN(out.s3, listen("ports.s3", config.s3_port, config.shares_s3_port));
  // That has only proven that the port can be used.
  if (config.shares_s3_port) {
    auto shared = std::make_unique<SharedPort>(self.runtime, out.s3->local());
    out.shared_s3 = shared.get();
    out.s3 = std::move(shared);
  }
  DRUMLIN_ASSIGN(out.api, listen("ports.api", config.api_port));
  if (!config.is_drive_of_machine()) {
    DRUMLIN_ASSIGN(out.peer, listen("ports.peer", config.peer_port));
    return out;
  }
  auto shared =
      std::make_unique<SharedPort>(self.runtime, Endpoint{address, config.machine_api_port});
  out.machine_api = shared.get();
  out.api = std::make_unique<MergedListener>(self.runtime, std::move(out.api), std::move(shared));
  DRUMLIN_ASSIGN(out.peer, self.runtime.network().listen(config.self().peer));
  return out;
}

}  // namespace

Result<Listeners> bind_listeners(const LocalNode& self, Cancellation& stop) {
  const Config& config = self.config;
  auto found =
      self.runtime.network().resolve(config.listen, after(self.runtime.clock(), kOwnName), &stop);
  if (!found.ok()) return found.status().with_context("node.listen");
  std::vector<std::string>& addresses = *found;
  if (addresses.front() == config.listen) return bind_to(self, config.listen);
  // All listeners use one address, and users expect "localhost" to be 127.0.0.1.
  std::stable_partition(addresses.begin(), addresses.end(), [](const std::string& address) {
    return address.find(':') == std::string::npos;
  });
  for (const std::string& address : addresses) {
    Result<Listeners> bound = bind_to(self, address);
    if (bound.is(Code::kInvalidArgument)) continue;  // the address does not belong to this machine
    // Debian's /etc/hosts has 127.0.1.1 for the machine's own name.
    if (bound.ok() && config.members.size() > 1 && is_loopback(address) &&
        !is_loopback(config.listen)) {
      self.observer.log.warn(
          "node", "node.listen stands for a loopback address: no other machine can connect",
          {{"listen", config.listen}, {"address", address}});
    }
    return bound;
  }
  return Status(
      Code::kInvalidArgument,
      fmt::format("node.listen = {}: the name stands for {}, which is no address of this "
                  "machine; name this machine, or listen on 0.0.0.0, all of its addresses",
                  config.listen, fmt::join(addresses, ", ")));
}

}  // namespace drumlin::node

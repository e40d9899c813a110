#include "identity/trusted_proxies.h"

#include <algorithm>

#include "base/text/text.h"

namespace drumlin::identity {
namespace {

// The items of all headers of that name, in order.
std::vector<std::string_view> list_items(const http::Headers& headers, std::string_view name) {
  std::vector<std::string_view> out;
  for (const http::Header& header : headers) {
    if (!http::iequals(header.name, name)) continue;
    for (const std::string_view item : split(header.value, ','))
      out.push_back(trim(item));
  }
  return out;
}

// Some proxies add the client's port: "192.0.2.1:4711" or "[2001:db8::1]:4711".
std::string_view without_port(std::string_view address) {
  if (address.starts_with('[')) return address.substr(1, address.find(']') - 1);
  return std::ranges::count(address, ':') == 1 ? address.substr(0, address.find(':')) : address;
}

}  // namespace

Result<TrustedProxies> TrustedProxies::parse(const std::vector<std::string>& networks) {
  TrustedProxies out;
  for (const std::string& text : networks) {
    const auto network = auth::PolicyNetwork::parse(text);
    if (!network) {
      return Status(Code::kInvalidArgument,
                    "\"" + text + "\" is no address, and no range such as 10.0.0.0/8");
    }
    out.networks_.push_back(*network);
  }
  return out;
}

bool TrustedProxies::trusts(std::string_view address) const {
  const auto parsed = auth::PolicyNetwork::parse(address);
  return parsed && parsed->is_address() &&
         std::ranges::any_of(networks_, [&](const auto& each) { return each.contains(*parsed); });
}

http::Forwarded TrustedProxies::read(const std::string& peer, const http::Headers& headers) const {
  http::Forwarded out;
  if (!trusts(peer)) return out;
  std::vector<std::string_view> hops = list_items(headers, "X-Forwarded-For");
  if (hops.empty()) hops = list_items(headers, "X-Real-IP");
  // Each proxy appends its own peer. Items before the last untrusted one are that client's claims.
  for (; !hops.empty(); hops.pop_back()) {
    const std::string_view address = without_port(hops.back());
    const auto parsed = auth::PolicyNetwork::parse(address);
    if (!parsed || address.find('/') != std::string_view::npos) break;
    out.address = address;
    if (!trusts(address)) break;
  }
  const std::vector<std::string_view> protocols = list_items(headers, "X-Forwarded-Proto");
  if (!protocols.empty()) {
    out.tls = std::ranges::all_of(protocols, [](std::string_view each) {
      return http::iequals(each, "https") || http::iequals(each, "wss");
    });
  }
  return out;
}

}  // namespace drumlin::identity

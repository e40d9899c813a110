#include "notify/targets.h"
#include <fmt/format.h>
#include <algorithm>
#include "auth/policy/values.h"
#include "base/hash/digest.h"
#include "base/text/text.h"
#include "base/text/uri.h"
#include "http/message.h"

namespace drumlin::notify {
namespace {

// Loopback, private, link-local and multicast addresses, and the ranges of IPv6 that embed an
// address of IPv4.
constexpr std::string_view kPrivateNetworks[] = {
    "0.0.0.0/8",     "10.0.0.0/8",   "100.64.0.0/10",  "127.0.0.0/8",   "169.254.0.0/16",
    "172.16.0.0/12", "192.0.0.0/24", "192.168.0.0/16", "198.18.0.0/15", "224.0.0.0/3",
    "::/8",          "2001::/32",    "2002::/16",      "fc00::/6"};
constexpr std::string_view kEncodedSecret = "whsec_";

Status wrong_target(std::string message) {
  return {Code::kInvalidArgument, std::move(message)};
}

std::string_view next_word(std::string_view& text) {
  const auto [word, rest] = cut(trim(text), ' ');
  text = rest;
  return word;
}

}  // namespace

Result<Target> parse_target(std::string_view entry) {
  Target out;
  out.name = next_word(entry);
  if (out.name.empty() || percent_encode(out.name, false) != out.name) {
    return wrong_target(
        "it must begin with a name of letters, digits, \"-\", \"_\" and \".\", then a space and "
        "the URL");
  }
  DRUMLIN_ASSIGN(static_cast<http::Url&>(out), http::Url::parse(next_word(entry)));
  while (!trim(entry).empty()) {
    const auto [option, value] = cut(next_word(entry), '=');
    if (value.empty() || (option != "secret" && option != "token")) {
      return wrong_target("only secret=SECRET and token=TOKEN may follow the URL");
    }
    (option == "token" ? out.token : out.key) = value;
    if (option == "secret" && value.starts_with(kEncodedSecret) &&
        !base64_decode(value.substr(kEncodedSecret.size()), out.key)) {
      return wrong_target("base64 must follow \"whsec_\" in a secret");
    }
  }
  return out;
}

Result<std::vector<Target>> parse_targets(const std::vector<std::string>& entries) {
  std::vector<Target> out;
  for (const std::string& entry : entries) {
    auto target = parse_target(entry);
    if (!target.ok()) return target.status().with_context(fmt::format("entry {}", out.size() + 1));
    if (std::ranges::any_of(out, [&](const Target& each) { return each.name == target->name; })) {
      return wrong_target("two webhooks have the name \"" + target->name + "\"");
    }
    out.push_back(std::move(*target));
  }
  return out;
}

Status check_networks(const std::vector<std::string>& networks) {
  for (const std::string& network : networks) {
    if (!auth::PolicyNetwork::parse(network))
      return wrong_target("\"" + network + "\" is no address, and no range such as 10.0.0.0/8");
  }
  return {};
}

bool may_connect(std::string_view address, const std::vector<std::string>& networks) {
  const auto parsed = auth::PolicyNetwork::parse(address);
  if (!parsed || !parsed->is_address()) return false;
  const auto contains = [&](std::string_view network) {
    const auto range = auth::PolicyNetwork::parse(network);
    return range && range->contains(*parsed);
  };
  return std::ranges::any_of(networks, contains) ||
         std::ranges::none_of(kPrivateNetworks, contains);
}

}  // namespace drumlin::notify

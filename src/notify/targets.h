// The webhooks that the operator has configured, and the addresses that they may have.
//
// Users choose a webhook by name and never give a URL, so they cannot make a node connect to an
// address of their choice.
#pragma once

#include <string>
#include <string_view>
#include <vector>
#include "base/status.h"
#include "http/url.h"

namespace drumlin::notify {

struct Target : http::Url {
  std::string name;
  std::string key;    // the signing key; empty: messages are not signed
  std::string token;  // for "Authorization: Bearer"; may be empty
};

// Parses entries "NAME URL [secret=SECRET] [token=TOKEN]". kInvalidArgument; the message contains
// no secret.
Result<Target> parse_target(std::string_view entry);
Result<std::vector<Target>> parse_targets(const std::vector<std::string>& entries);

// kInvalidArgument unless each is an address or a range in CIDR notation.
Status check_networks(const std::vector<std::string>& networks);

// Whether a host name may resolve to this address: it is public, or in one of `networks`.
bool may_connect(std::string_view address, const std::vector<std::string>& networks);

}  // namespace drumlin::notify

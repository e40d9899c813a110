#include "runtime/network.h"

#include <algorithm>
#include <utility>

#include "base/text/ascii.h"
#include "base/text/text.h"
#include "runtime/clock.h"

namespace drumlin {
namespace {

bool is_hex(char c) {
  return is_digit(c) || (c >= 'a' && c <= 'f') || (c >= 'A' && c <= 'F');
}

bool is_ipv4(std::string_view text) {
  if (std::count(text.begin(), text.end(), '.') != 3) return false;
  for (int i = 0; i < 4; ++i) {
    const std::string_view part = take_until(text, '.');
    const auto value = parse_unsigned(part);
    if (!value || *value > 255 || (part.size() > 1 && part.front() == '0')) return false;
  }
  return true;
}

// RFC 4291, 2.2: eight groups, of which one run may be left out as "::"; the last two may be written as
// IPv4.
bool is_ipv6(std::string_view text) {
  bool gap = text.starts_with("::");
  if (gap) text.remove_prefix(2);
  size_t groups = 0;
  while (!text.empty()) {
    const bool last = text.find(':') == std::string_view::npos;
    const std::string_view group = take_until(text, ':');
    if (last && is_ipv4(group)) {
      groups += 2;
      break;
    }
    if (group.empty() || group.size() > 4 || !std::all_of(group.begin(), group.end(), is_hex)) {
      return false;
    }
    ++groups;
    if (last) break;
    if (text.empty()) return false;
    if (text.front() != ':') continue;
    if (std::exchange(gap, true)) return false;
    text.remove_prefix(1);
  }
  return gap ? groups < 8 : groups == 8;
}

// RFC 1123, 2.1, and underscores, which Docker Compose has in names of containers.
bool is_name(std::string_view text) {
  constexpr size_t kNameMax = 253;
  constexpr size_t kLabelMax = 63;
  if (text.ends_with('.')) text.remove_suffix(1);  // "fully qualified": no search list
  if (text.empty() || text.size() > kNameMax || text.back() == '.') return false;
  std::string_view label;
  while (!text.empty()) {
    label = take_until(text, '.');
    const bool good = std::all_of(label.begin(), label.end(), [](char c) {
      return is_letter(c) || is_digit(c) || c == '-' || c == '_';
    });
    if (!good || label.empty() || label.size() > kLabelMax || label.front() == '-') return false;
  }
  // No top-level domain is a number; inet_aton(3) makes an address of one, also of a hexadecimal.
  if (label.starts_with("0x") || label.starts_with("0X")) {
    label.remove_prefix(2);
    return !std::all_of(label.begin(), label.end(), is_hex);
  }
  return !std::all_of(label.begin(), label.end(), is_digit);
}

}  // namespace

HostKind host_kind(std::string_view host) {
  if (is_ipv4(host) || is_ipv6(host)) return HostKind::kAddress;
  return is_name(host) ? HostKind::kName : HostKind::kNeither;
}

std::string Endpoint::to_string() const {
  const bool v6 = host.find(':') != std::string::npos;
  return (v6 ? "[" + host + "]" : host) + ":" + std::to_string(port);
}

Result<Endpoint> Endpoint::parse(std::string_view text) {
  const auto bad = [&] {
    return Status(Code::kInvalidArgument, "not an address HOST:PORT: " + std::string(text));
  };
  const size_t colon = text.rfind(':');
  if (colon == std::string_view::npos) return bad();
  std::string_view host = text.substr(0, colon);
  const std::string_view port = text.substr(colon + 1);
  if (host.size() >= 2 && host.front() == '[' && host.back() == ']') {
    host = host.substr(1, host.size() - 2);
  } else if (host.find(':') != std::string_view::npos) {
    return bad();
  }
  const auto number = parse_unsigned(port);
  if (host.empty() || !number || *number > UINT16_MAX) return bad();
  return Endpoint{std::string(host), static_cast<uint16_t>(*number)};
}

Status unresolved(std::string_view name, std::string_view why) {
  return {Code::kNotFound,
          "the name \"" + std::string(name) + "\" does not resolve: " + std::string(why)};
}

Result<std::vector<std::string>> Network::resolve(const std::string& host, Instant, Cancellation*) {
  return std::vector<std::string>{host};
}

Result<std::unique_ptr<Stream>> connect_by_name(Network& network, const Clock& clock,
                                                const Endpoint& endpoint, Instant deadline) {
  DRUMLIN_ASSIGN(const std::vector<std::string> addresses,
                 network.resolve(endpoint.host, deadline, nullptr));
  Code code = Code::kUnavailable;
  std::string why;
  for (size_t i = 0; i < addresses.size(); ++i) {
    const Instant now = clock.now();
    const auto left = static_cast<Duration::rep>(addresses.size() - i);
    const Instant limit = deadline == kNever ? kNever : now + (deadline - now) / left;
    auto stream = network.connect({addresses[i], endpoint.port}, limit);
    // Without descriptors or memory the next address fares no better.
    if (stream.ok() || stream.is(Code::kExhausted)) return stream;
    code = stream.code();
    why += (why.empty() ? "" : "; ") + stream.status().message();
  }
  return Status(code, endpoint.host + ": " + why);
}

Status Stream::read_exact(std::span<char> into) {
  while (!into.empty()) {
    DRUMLIN_ASSIGN(const size_t n, read_some(into));
    if (n == 0) return {Code::kClosed, "stream ended early"};
    into = into.subspan(n);
  }
  return {};
}

Status Stream::write_all(std::string_view bytes) {
  return write_all(std::span(&bytes, 1));
}

Status Stream::write_all(std::span<const std::string_view> pieces) {
  std::vector<std::string_view> left;
  for (std::string_view piece : pieces) {
    if (!piece.empty()) left.push_back(piece);
  }
  size_t first = 0;
  while (first < left.size()) {
    DRUMLIN_ASSIGN(size_t n, write_some(std::span(left).subspan(first)));
    while (first < left.size() && n >= left[first].size())
      n -= left[first++].size();
    if (n > 0) left[first].remove_prefix(n);
  }
  return {};
}

}  // namespace drumlin

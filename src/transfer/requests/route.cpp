#include "transfer/requests/route.h"

#include <algorithm>
#include <vector>

#include "base/text/ascii.h"
#include "base/text/text.h"

namespace drumlin::transfer {
namespace {

constexpr size_t kMaxRegionBytes = 63;

// It becomes a part of a header, and of a host name.
bool is_region(std::string_view text) {
  const auto fits = [](char c) { return is_alphanumeric(c) || c == '-' || c == '_' || c == '.'; };
  return !text.empty() && text.size() <= kMaxRegionBytes && std::ranges::all_of(text, fits);
}

std::vector<std::string> labels_of(const std::string& host) {
  std::vector<std::string> out;
  for (const std::string_view label : split(host, '.'))
    out.push_back(lower(label));
  return out;
}

// Like "eu-west-1".
bool looks_like_region(std::string_view label) {
  return label.find('-') != std::string_view::npos && label.back() >= '0' && label.back() <= '9';
}

// Of SERVICE.REGION.DOMAIN or SERVICE-REGION.DOMAIN. The last two labels are never a region.
std::vector<std::string> without_region(const std::string& host, const std::string& region) {
  std::vector<std::string> labels = labels_of(host);
  if (labels.size() < 3) return labels;
  const auto fits = [&](std::string_view text) {
    return looks_like_region(text) || text == lower(region);
  };
  const auto found = std::find_if(labels.begin() + 1, labels.end() - 2, fits);
  if (found != labels.end() - 2) {
    labels.erase(found);
  } else if (const auto [service, rest] = cut(labels.front(), '-'); fits(rest)) {
    labels.front().resize(service.size());
  }
  return labels;
}

// Regional names are SERVICE.REGION.DOMAIN.
Endpoint in_region(const Endpoint& endpoint, const std::string& region) {
  std::vector<std::string> labels = labels_of(endpoint.host);
  if (host_kind(endpoint.host) != HostKind::kName || labels.size() < 3) return endpoint;
  const auto old = std::find_if(labels.begin() + 1, labels.end() - 2, looks_like_region);
  if (old == labels.end() - 2) {
    labels.insert(labels.begin() + 1, region);
  } else {
    *old = region;
  }
  return {join(labels, "."), endpoint.port};
}

// `text` is a URL, or only a host. The scheme never changes.
std::optional<Endpoint> endpoint_in(std::string_view text, bool https, std::string_view bucket) {
  const std::string scheme = https ? "https://" : "http://";
  if (text.starts_with(scheme)) text.remove_prefix(scheme.size());
  if (text.empty() || text.find("://") != std::string_view::npos) return std::nullopt;
  text = text.substr(0, text.find_first_of("/?"));
  if (!bucket.empty() && text.starts_with(std::string(bucket) + "."))
    text.remove_prefix(bucket.size() + 1);
  const auto url = parse_url(scheme + std::string(text));
  return url.ok() ? std::optional(url->endpoint) : std::nullopt;
}

}  // namespace

Endpoint Route::endpoint_for(std::string_view bucket) const {
  const std::string label = std::string(bucket) + ".";
  // Providers show the address of a bucket in that form, and so users give it.
  if (!virtual_hosts || bucket.empty() || endpoint.host.starts_with(label)) return endpoint;
  return {label + endpoint.host, endpoint.port};
}

Route route_after(const Route& from, bool https, std::string_view bucket, const Refusal& refusal) {
  Route out = from;
  const bool names_region = is_region(refusal.region);
  if (names_region) out.region = refusal.region;
  if (!refusal.is_redirect) return out;
  const std::optional<Endpoint> named = endpoint_in(refusal.endpoint, https, bucket);
  // For some regions the endpoint in the answer is the one that has just refused.
  if (named && *named != from.endpoint) {
    out.endpoint = *named;
  } else if (names_region) {
    out.endpoint = in_region(from.endpoint, out.region);
  }
  return out;
}

bool may_follow(const Endpoint& named, const Route& to) {
  if (lower(named.host) == lower(to.endpoint.host)) return true;
  if (host_kind(named.host) != HostKind::kName || host_kind(to.endpoint.host) != HostKind::kName)
    return false;
  return without_region(named.host, to.region) == without_region(to.endpoint.host, to.region);
}

}  // namespace drumlin::transfer

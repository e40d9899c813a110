#include "s3/protocol/virtual_host.h"

#include <algorithm>
#include <utility>

#include "auth/canonical.h"
#include "base/text/text.h"
#include "base/text/uri.h"
#include "runtime/network.h"

namespace drumlin::s3 {
namespace {

// Strips the port and a trailing dot. Of a list it takes the first host, as signatures do.
std::string_view name_of_host(std::string_view host) {
  host = trim(cut(host, ',').first);
  host = host.substr(0, host.find(':'));
  if (host.ends_with('.')) host.remove_suffix(1);
  return host;
}

// Returns the labels before ".domain", or an empty string if the host is not below it.
std::string_view below_domain(std::string_view host, std::string_view domain) {
  if (domain.ends_with('.')) domain.remove_suffix(1);
  if (host.size() < domain.size() + 2) return {};
  const size_t dot = host.size() - domain.size() - 1;
  const bool ends = host[dot] == '.' && http::iequals(host.substr(dot + 1), domain);
  return ends ? host.substr(0, dot) : std::string_view();
}

}  // namespace

NamedByHost named_by(std::string_view host, const Settings& settings) {
  host = name_of_host(host);
  std::string_view found;
  NamedByHost out;
  for (const auto* domains : {&settings.domains, &settings.website_domains}) {
    for (const std::string& domain : *domains) {
      if (http::iequals(host, name_of_host(domain))) return {};
      // If one domain is below another, the longer one wins: it leaves the shorter name.
      const std::string_view bucket = below_domain(host, domain);
      if (bucket.empty() || (!found.empty() && found.size() <= bucket.size())) continue;
      found = bucket;
      out.website = domains == &settings.website_domains;
    }
  }
  out.bucket = lower(found);
  return out;
}

std::string foreign_host(std::string_view host, const Settings& settings) {
  host = name_of_host(host);
  if (host.find('.') == std::string_view::npos || host_kind(host) != HostKind::kName) return {};
  if (http::iequals(host, name_of_host(settings.own_host))) return {};
  for (const auto* domains : {&settings.domains, &settings.website_domains}) {
    for (const std::string& domain : *domains) {
      if (http::iequals(host, name_of_host(domain)) || !below_domain(host, domain).empty())
        return {};
    }
  }
  return lower(host);
}

std::string object_url(std::string_view host, const Target& target, const Settings& settings) {
  const std::string path = "/" + percent_encode(target.key);
  const bool in_host = named_by(host, settings).bucket == target.bucket;
  const std::string whole = in_host ? path : "/" + target.bucket + path;
  if (host.empty()) return whole;
  return std::string(settings.tls ? "https://" : "http://").append(host).append(whole);
}

PathStyle::PathStyle(const http::RequestHead& sent, const Settings& settings, std::string website)
    : sent_(sent) {
  if (website.empty() && settings.domains.empty() && settings.website_domains.empty()) return;
  named_ = website.empty() ? named_by(sent.headers.get("Host"), settings)
                           : NamedByHost{std::move(website), true};
  if (const auto forwarded = sent.headers.find("X-Forwarded-Host"); forwarded && !named_.website) {
    // Each proxy adds to the list.
    const std::string_view first = trim(cut(*forwarded, ',').first);
    NamedByHost named = named_by(first, settings);
    if (named != named_) {
      named_ = std::move(named);
      changed_ = sent;
      changed_->headers.set("Host", first);
    }
  }
  if (named_.bucket.empty()) return;
  if (!changed_) changed_ = sent;
  // Encoded, because a host may contain anything. An invalid bucket name is rejected later.
  if (sent.target.starts_with('/')) {
    changed_->target = "/" + percent_encode(named_.bucket, false) + sent.target;
  }
}

}  // namespace drumlin::s3

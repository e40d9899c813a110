// Virtual-host style: a request to BUCKET.DOMAIN names its bucket there, and its whole path is the
// key. Internal to the room.
// https://docs.aws.amazon.com/AmazonS3/latest/userguide/VirtualHosting.html
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "http/message.h"
#include "s3/protocol/uri.h"
#include "s3/settings.h"

namespace drumlin::s3 {

struct NamedByHost {
  std::string bucket;    // empty: none
  bool website = false;  // the host is that of the bucket's website
  bool operator==(const NamedByHost&) const = default;
};

// What a Host header names: the bucket "photos" for "Photos.s3.example.com:9000", if s3.example.com
// is one of the domains.
NamedByHost named_by(std::string_view host, const Settings& settings);

// The name in a Host header, in lower case, if it could be a bucket's and the settings do not say
// what it stands for. Otherwise, as for an address or a name without a dot, an empty string.
std::string foreign_host(std::string_view host, const Settings& settings);

// Where an object is, for a client that has sent this Host header.
std::string object_url(std::string_view host, const Target& target, const Settings& settings);

// A request of either style, rewritten to path style. Behind a proxy the client's host may be in
// X-Forwarded-Host. A signature covers one host, so that host must name the bucket: if the two
// headers disagree, X-Forwarded-Host replaces Host. Website requests are unsigned, so either header
// can name a website.
class PathStyle {
 public:
  // `sent` must outlive this object. `website`: the bucket whose website the host is known to be.
  PathStyle(const http::RequestHead& sent, const Settings& settings, std::string website = {});

  const http::RequestHead& head() const { return changed_ ? *changed_ : sent_; }
  // The inputs of the signature: the target as sent, and the bucket if the host named it.
  const std::string& sent_target() const { return sent_.target; }
  const std::string& bucket_in_host() const { return named_.bucket; }
  bool of_website() const { return named_.website; }

 private:
  const http::RequestHead& sent_;
  NamedByHost named_;
  std::optional<http::RequestHead> changed_;
};

}  // namespace drumlin::s3

// One row per S3 operation: how its requests are recognized, the permission that it needs, the
// headers that it accepts, its name in access logs, its function and its row in docs/S3.md.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "s3/config/subresources.h"
#include "s3/protocol/operations.h"

namespace drumlin::s3 {

enum class Scope : unsigned char { kService, kBucket, kObject };

// Headers that change what a request means. dispatch.cpp has their names, and decides whether an
// operation that does not accept one rejects or ignores it.
enum class HeaderSet : uint32_t {
  kIfMatch = 1 << 0,
  kIfNoneMatch = 1 << 1,
  kIfModifiedSince = 1 << 2,
  kIfUnmodifiedSince = 1 << 3,
  kIfRange = 1 << 4,
  kIfMatchSizeOrTime = 1 << 5,
  kAclHeaders = 1 << 6,
  kObjectSettings = 1 << 7,     // tags, object lock and website redirect
  kEncryptionHeaders = 1 << 8,  // SSE-S3 and SSE-KMS
  kCustomerKey = 1 << 9,        // SSE-C
  kCopySource = 1 << 10,        // also selects the operation: see with_source()
  kRenameSource = 1 << 11,
  kBucketLock = 1 << 12,
  kChecksumType = 1 << 13,
  kGovernanceBypass = 1 << 14,
  kRequestId = 1 << 15,
  kWriteOffset = 1 << 16,
};

constexpr HeaderSet operator|(HeaderSet a, HeaderSet b) {
  return static_cast<HeaderSet>(static_cast<unsigned>(a) | static_cast<unsigned>(b));
}

struct Route {
  Operation operation;
  std::string_view name;
  std::string_view method;
  Scope scope;
  std::string_view subresource{};  // empty: the request has none
  // If set, the row serves every BucketSetting that has this action. The setting then supplies the
  // subresource, the permission and the name in access logs.
  std::optional<auth::Action> BucketSetting::*setting_action = nullptr;
  std::string_view parameter{};  // a query parameter that the request must also have
  std::string_view example{};    // follows the subresource or parameter in the manual
  bool multipart = false;        // needs Settings::large_bodies

  std::optional<auth::Action> action{};
  std::optional<auth::Action> version_action{};  // replaces `action` if there is a versionId
  // Adds the other permissions that this operation needs.
  void (*add_actions)(const Target&, const http::Headers&, std::vector<auth::Action>&) = nullptr;
  HeaderSet headers{};
  std::string_view log_name{};  // "ACL" in "REST.GET.ACL"; empty: "BUCKET" or "OBJECT"

  // Null if the handler answers the request before routing, without a Caller.
  Outcome<Response> (*run)(Context&, const Request&) = nullptr;
  std::string_view about;  // for the manual

  bool accepts(HeaderSet any) const {
    return (static_cast<unsigned>(headers) & static_cast<unsigned>(any)) != 0;
  }
  bool copies() const { return accepts(HeaderSet::kCopySource); }
};

std::span<const Route> routes();
// For Operation::kNone, returns a row that is named "none" and accepts nothing.
const Route& route_of(Operation operation);

// The table of operations in Markdown, with links relative to docs/S3.md.
std::string operations_table();

}  // namespace drumlin::s3

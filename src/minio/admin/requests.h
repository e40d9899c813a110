// Reads the requests of MinIO's admin API: recognises them, and parses their JSON bodies. Pure.
//
// The parsers return kInvalidArgument for a malformed body, and kUnsupported for a field that asks
// for something that Drumlin cannot do. Go sends unset fields as empty values, which are accepted.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "base/time.h"
#include "http/message.h"

namespace drumlin::minio {

// The paths are also keys of a bucket named "minio". MinIO's admin clients differ from S3 clients
// in that they sign for an empty region, or name the library madmin-go as their agent.
bool is_admin_request(const http::RequestHead& head);

// "add-user" for "/minio/admin/v3/add-user?accessKey=a", and "kms" for all of "/minio/kms/". Empty
// for other versions of the API.
std::string_view admin_command_of(std::string_view target);

// Whether "enabled" or "disabled" was given; access keys also have "on" and "off".
Result<bool> parse_enabled(std::string_view status);

struct UserRequest {
  std::string secret_key;
  bool enabled = true;
};
Result<UserRequest> parse_user_request(std::string_view body);

// What a request says about a service account. An empty text says nothing.
struct KeyFields {
  std::string secret_key;
  std::string name;
  std::string description;
  std::optional<WallTime> expires;    // zero: never
  std::optional<std::string> policy;  // JSON; empty: none
};

struct KeyRequest {
  std::string user;        // empty: the caller
  std::string access_key;  // empty: a random one
  KeyFields fields;
  bool enabled = true;
};
Result<KeyRequest> parse_key_request(std::string_view body);

struct KeyUpdate {
  KeyFields fields;
  std::optional<bool> enabled;
};
Result<KeyUpdate> parse_key_update(std::string_view body);

struct AttachmentRequest {
  std::vector<std::string> policies;  // sorted, and without repetitions
  std::string holder;
  bool of_group = false;
};
Result<AttachmentRequest> parse_attachment_request(std::string_view body);

struct MembersRequest {
  std::string group;
  std::vector<std::string> members;
  bool remove = false;
};
Result<MembersRequest> parse_members_request(std::string_view body);

// The most bytes that a bucket may hold. 0: no limit.
Result<uint64_t> parse_quota_request(std::string_view body);

}  // namespace drumlin::minio

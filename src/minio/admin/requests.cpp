#include "minio/admin/requests.h"

#include <algorithm>
#include <boost/json.hpp>
#include <initializer_list>
#include <set>

#include "base/search.h"
#include "base/text/uri.h"
#include "base/text/utc.h"

namespace drumlin::minio {
namespace {

namespace json = boost::json;

constexpr std::string_view kAdminPath = "/minio/admin/";
constexpr std::string_view kKmsPath = "/minio/kms/";

bool is_unset(const json::value& value) {
  if (const json::string* const text = value.if_string())
    return text->empty() || *text == "0001-01-01T00:00:00Z";
  return value.is_null() || (value.is_bool() && !value.get_bool()) ||
         (value.is_array() && value.get_array().empty());
}

Status unsupported_field(std::string_view field) {
  return {Code::kUnsupported,
          "the field \"" + percent_encode(field.substr(0, 64)) + "\" is not supported: omit it"};
}

// The fields of a body that are set.
class BodyFields {
 public:
  static Result<BodyFields> parse(std::string_view body,
                                  std::initializer_list<std::string_view> known) {
    json::error_code error;
    const json::value whole = json::parse(body, error);
    if (error || !whole.is_object())
      return Status(Code::kInvalidArgument, "the body must be a JSON object");
    BodyFields out;
    for (const json::key_value_pair& field : whole.get_object()) {
      if (is_unset(field.value())) continue;
      const std::string_view name = field.key();
      if (!contains(known, name)) return unsupported_field(name);
      out.fields_[name] = field.value();
    }
    return out;
  }

  bool has(std::string_view name) const { return fields_.contains(name); }

  Result<std::string> text(std::string_view name) const {
    if (!has(name)) return std::string();
    if (!fields_.at(name).is_string()) return mistyped(name, "a string");
    return std::string(fields_.at(name).get_string());
  }

  Result<bool> flag(std::string_view name) const {
    if (has(name) && !fields_.at(name).is_bool()) return mistyped(name, "true or false");
    return has(name);
  }

  // 0 if it is absent.
  Result<uint64_t> number(std::string_view name) const {
    if (!has(name)) return uint64_t{0};
    const json::value& given = fields_.at(name);
    if (!given.is_int64() || given.get_int64() < 0)
      return mistyped(name, "a whole number from 0 to 2^63 - 1");
    return static_cast<uint64_t>(given.get_int64());
  }

  // MinIO's "never" is the beginning of 1970, which is zero.
  Result<std::optional<WallTime>> time(std::string_view name) const {
    DRUMLIN_ASSIGN(const std::string given, text(name));
    const std::optional<WallTime> out = parse_rfc3339(given);
    if (out || given.empty()) return out;
    return mistyped(name, "a time before the year 2262, such as 2030-01-31T12:00:00Z");
  }

  // As in MinIO, a document without version and statements stands for no policy.
  Result<std::optional<std::string>> policy(std::string_view name) const {
    if (!has(name)) return std::optional<std::string>();
    const json::object* const document = fields_.at(name).if_object();
    if (document == nullptr) return mistyped(name, "a policy");
    const bool none = std::ranges::all_of(*document, [](const json::key_value_pair& each) {
      return (each.key() == "Version" || each.key() == "Statement") && is_unset(each.value());
    });
    return std::optional(none ? std::string() : json::serialize(*document));
  }

  // Sorted, and without repetitions.
  Result<std::vector<std::string>> names(std::string_view name) const {
    if (!has(name)) return std::vector<std::string>();
    if (!fields_.at(name).is_array()) return mistyped(name, "a list of strings");
    std::set<std::string> out;
    for (const json::value& each : fields_.at(name).get_array()) {
      if (!each.is_string()) return mistyped(name, "a list of strings");
      out.emplace(each.get_string());
    }
    return std::vector<std::string>(out.begin(), out.end());
  }

 private:
  static Status mistyped(std::string_view name, const std::string& type) {
    return {Code::kInvalidArgument, "the field \"" + std::string(name) + "\" must be " + type};
  }

  json::object fields_;
};

}  // namespace

bool is_admin_request(const http::RequestHead& head) {
  if (!head.target.starts_with(kAdminPath) && !head.target.starts_with(kKmsPath)) return false;
  const std::string_view agent = head.headers.get("User-Agent");
  const std::string_view authorization = head.headers.get("Authorization");
  if (!agent.starts_with("MinIO ") || authorization.empty()) return false;
  return agent.find(" madmin-go/") != std::string_view::npos ||
         authorization.find("//s3/aws4_request") != std::string_view::npos;
}

std::string_view admin_command_of(std::string_view target) {
  if (target.starts_with(kKmsPath)) return "kms";
  if (!target.starts_with(kAdminPath)) return {};
  const auto [version, command] = cut(cut(target, '?').first.substr(kAdminPath.size()), '/');
  return version == "v3" || version == "v4" ? command : std::string_view();
}

Result<bool> parse_enabled(std::string_view status) {
  if (status == "enabled" || status == "on") return true;
  if (status == "disabled" || status == "off") return false;
  return Status(Code::kInvalidArgument, "the status must be \"enabled\" or \"disabled\"");
}

Result<UserRequest> parse_user_request(std::string_view body) {
  DRUMLIN_ASSIGN(const BodyFields fields,
                 BodyFields::parse(body, {"secretKey", "status", "policy"}));
  if (fields.has("policy"))
    return Status(Code::kUnsupported, "add the user without a policy, and then attach the policy");
  UserRequest out;
  DRUMLIN_ASSIGN(out.secret_key, fields.text("secretKey"));
  DRUMLIN_ASSIGN(const std::string status, fields.text("status"));
  DRUMLIN_ASSIGN(out.enabled, parse_enabled(status));
  return out;
}

Result<KeyRequest> parse_key_request(std::string_view body) {
  DRUMLIN_ASSIGN(
      const BodyFields fields,
      BodyFields::parse(body, {"targetUser", "accessKey", "secretKey", "name", "description",
                               "comment", "expiration", "policy", "status"}));
  KeyRequest out;
  DRUMLIN_ASSIGN(out.user, fields.text("targetUser"));
  DRUMLIN_ASSIGN(out.access_key, fields.text("accessKey"));
  DRUMLIN_ASSIGN(out.fields.secret_key, fields.text("secretKey"));
  DRUMLIN_ASSIGN(out.fields.name, fields.text("name"));
  // Older clients call it a comment.
  DRUMLIN_ASSIGN(out.fields.description,
                 fields.text(fields.has("description") ? "description" : "comment"));
  DRUMLIN_ASSIGN(out.fields.expires, fields.time("expiration"));
  if (out.fields.expires == WallTime()) out.fields.expires.reset();
  DRUMLIN_ASSIGN(out.fields.policy, fields.policy("policy"));
  // Only minio-py sends it.
  DRUMLIN_ASSIGN(const std::string status, fields.text("status"));
  if (!status.empty()) {
    DRUMLIN_ASSIGN(out.enabled, parse_enabled(status));
  }
  return out;
}

Result<KeyUpdate> parse_key_update(std::string_view body) {
  DRUMLIN_ASSIGN(const BodyFields fields,
                 BodyFields::parse(body, {"newSecretKey", "newStatus", "newName", "newDescription",
                                          "newExpiration", "newPolicy"}));
  KeyUpdate out;
  DRUMLIN_ASSIGN(out.fields.secret_key, fields.text("newSecretKey"));
  DRUMLIN_ASSIGN(out.fields.name, fields.text("newName"));
  DRUMLIN_ASSIGN(out.fields.description, fields.text("newDescription"));
  DRUMLIN_ASSIGN(out.fields.expires, fields.time("newExpiration"));
  DRUMLIN_ASSIGN(out.fields.policy, fields.policy("newPolicy"));
  DRUMLIN_ASSIGN(const std::string status, fields.text("newStatus"));
  if (!status.empty()) {
    DRUMLIN_ASSIGN(out.enabled, parse_enabled(status));
  }
  return out;
}

Result<AttachmentRequest> parse_attachment_request(std::string_view body) {
  DRUMLIN_ASSIGN(const BodyFields fields, BodyFields::parse(body, {"policies", "user", "group"}));
  if (!fields.has("policies") || fields.has("user") == fields.has("group"))
    return Status(Code::kInvalidArgument, "name at least one policy, and either a user or a group");
  AttachmentRequest out;
  out.of_group = fields.has("group");
  DRUMLIN_ASSIGN(out.policies, fields.names("policies"));
  DRUMLIN_ASSIGN(out.holder, fields.text(out.of_group ? "group" : "user"));
  return out;
}

Result<MembersRequest> parse_members_request(std::string_view body) {
  DRUMLIN_ASSIGN(const BodyFields fields,
                 BodyFields::parse(body, {"group", "members", "groupStatus", "isRemove"}));
  DRUMLIN_ASSIGN(const std::string status, fields.text("groupStatus"));
  if (!status.empty() && status != "enabled")
    return Status(Code::kUnsupported,
                  "change the members without a status, and then disable the group");
  MembersRequest out;
  DRUMLIN_ASSIGN(out.group, fields.text("group"));
  DRUMLIN_ASSIGN(out.members, fields.names("members"));
  DRUMLIN_ASSIGN(out.remove, fields.flag("isRemove"));
  return out;
}

Result<uint64_t> parse_quota_request(std::string_view body) {
  DRUMLIN_ASSIGN(const BodyFields fields,
                 BodyFields::parse(body, {"quota", "size", "quotatype", "rate", "requests"}));
  for (const std::string_view rate : {"rate", "requests"}) {
    DRUMLIN_ASSIGN(const uint64_t limit, fields.number(rate));
    if (limit != 0) {
      return Status(Code::kUnsupported,
                    "a bucket has no rates: set them for a user with `drumlin admin quota set`");
    }
  }
  DRUMLIN_ASSIGN(const std::string type, fields.text("quotatype"));
  if (!type.empty() && type != "hard") {
    return Status(Code::kUnsupported,
                  "only hard quotas are supported: delete old objects with lifecycle rules");
  }
  // Older clients call the size "quota", and some send both.
  DRUMLIN_ASSIGN(const uint64_t quota, fields.number("quota"));
  DRUMLIN_ASSIGN(const uint64_t size, fields.number("size"));
  if (quota != 0 && size != 0 && quota != size)
    return Status(Code::kInvalidArgument, "\"quota\" and \"size\" differ: send only one of them");
  return std::max(quota, size);
}

}  // namespace drumlin::minio

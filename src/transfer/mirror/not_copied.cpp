#include "transfer/mirror/not_copied.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <boost/json/parse.hpp>

#include "transfer/archive/format.h"
#include "transfer/text.h"

namespace drumlin::transfer {
namespace {

namespace json = boost::json;

constexpr std::string_view kPoliciesOfMinio[] = {"consoleAdmin", "diagnostics", "readonly",
                                                 "readwrite", "writeonly"};

// MinIO's admin API takes the signatures of S3.
Result<json::value> ask_minio(Client& source, const std::string& what, std::string query = {}) {
  DRUMLIN_ASSIGN(const Response response,
                 source.send({"GET", "minio", "admin/v3/" + what, std::move(query)}));
  json::error_code error;
  json::value answer = json::parse(response.body, error);
  if (error) return Status(Code::kCorrupt, "its answer is no JSON");
  return answer;
}

// The strings of an array, or the names in an object.
std::vector<std::string> names_in(const json::value& answer) {
  std::vector<std::string> out;
  if (const json::array* const items = answer.if_array()) {
    for (const json::value& item : *items) {
      if (item.is_string()) out.push_back(printable(item.get_string()));
    }
  } else if (const json::object* const members = answer.if_object()) {
    for (const auto& member : *members)
      out.push_back(printable(member.key()));
  }
  return out;
}

// Older releases call the size "quota". 0: the bucket has none.
uint64_t quota_in(const json::value& answer) {
  uint64_t out = 0;
  for (const char* name : {"size", "quota"}) {
    if (!answer.is_object()) break;
    if (const auto bytes = number_field(answer.get_object(), name); bytes.ok())
      out = std::max(out, bytes->value_or(0));
  }
  return out;
}

Status add_groups_and_policies(Client& source, std::vector<std::string>& out) {
  DRUMLIN_ASSIGN(const json::value groups, ask_minio(source, "groups"));
  if (const auto names = names_in(groups); !names.empty())
    out.push_back(fmt::format("the groups {}", fmt::join(names, ", ")));
  DRUMLIN_ASSIGN(const json::value policies, ask_minio(source, "list-canned-policies"));
  std::vector<std::string> own = names_in(policies);
  std::erase_if(own, [](const auto& name) { return std::ranges::count(kPoliciesOfMinio, name); });
  if (!own.empty()) out.push_back(fmt::format("the policies {}", fmt::join(own, ", ")));
  return {};
}

Status add_quotas(Client& source, const std::vector<std::string>& buckets,
                  std::vector<std::string>& out) {
  for (const std::string& bucket : buckets) {
    std::string query;
    add_parameter(query, "bucket", bucket);
    const auto quota = ask_minio(source, "get-bucket-quota", query);
    if (quota.is(Code::kNotFound)) continue;
    DRUMLIN_TRY(quota.status());
    if (const uint64_t bytes = quota_in(*quota); bytes > 0) {
      out.push_back(fmt::format("the quota of {}, {} bytes: set it with drumlin admin quota",
                                display_name(bucket, ""), bytes));
    }
  }
  return {};
}

}  // namespace

std::vector<std::string> list_not_copied(Client& source, const std::vector<std::string>& buckets,
                                         bool has_users) {
  std::vector<std::string> out{
      has_users ? "root's key, temporary credentials, and the settings of the server"
                : "users with their keys, groups and policies: create them with drumlin admin "
                  "users, or import MinIO's with --iam",
      "owners, access control lists and unfinished uploads"};
  // On another server these paths would be objects of a bucket "minio".
  if (!source.server().starts_with("MinIO")) return out;
  Status asked = has_users ? Status() : add_groups_and_policies(source, out);
  if (asked.ok()) asked = add_quotas(source, buckets, out);
  if (!asked.ok()) {
    out.push_back(
        fmt::format("MinIO's {}quotas, which it lists only for the keys of an administrator ({})",
                    has_users ? "" : "groups, policies and ", asked.message()));
  }
  return out;
}

}  // namespace drumlin::transfer

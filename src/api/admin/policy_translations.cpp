// The routes by which an import stores a policy with the text that it was translated from.
#include <boost/json.hpp>

#include "api/admin/tenant_scope.h"
#include "api/admin/users.h"
#include "api/admin/users_json.h"
#include "api/answers.h"
#include "api/json_reader.h"
#include "auth/minio_rules.h"

namespace drumlin::api {
namespace {

constexpr JsonField kTranslationFields[] = {
    {"policy", JsonField::Type::kString, auth::kMaxTranslatedPolicyBytes},
    {"given", JsonField::Type::kString, auth::kMaxTranslatedPolicyBytes}};
// Both texts, with their quotes escaped.
constexpr size_t kMaxTranslationBodyBytes = 4 * auth::kMaxTranslatedPolicyBytes;

// Older nodes could not read a large policy, and would drop the given text.
Result<store::UserTablePtr> table_with_translations(const AdminCall& request) {
  DRUMLIN_ASSIGN(store::UserTablePtr table, request.users_now());
  if (table->has_journal()) return table;
  return Status(Code::kUnsupported, "translations need feature level 18: upgrade all nodes");
}

}  // namespace

Result<Response> show_translation(const AdminCall& request) {
  DRUMLIN_ASSIGN(const auto name, TenantScope(request).resolve(request.names[0]));
  DRUMLIN_ASSIGN(const auto table, table_with_translations(request));
  const shard::PolicyRecord* const policy = table->policies().find(name);
  boost::json::object out;
  if (policy != nullptr && !policy->given.empty())
    out = {{"policy", policy->text}, {"given", policy->given}};
  return json_response(out);
}

Result<Response> put_translation(const AdminCall& request) {
  DRUMLIN_ASSIGN(const auto name, TenantScope(request).resolve(request.names[0]));
  DRUMLIN_ASSIGN(const std::string body, read_body(request.exchange, kMaxTranslationBodyBytes));
  DRUMLIN_ASSIGN(const boost::json::object fields, read_json(body, {kTranslationFields}));
  if (!fields.contains("policy") || !fields.contains("given"))
    return Status(Code::kInvalidArgument, "the body needs policy and given");
  shard::PutPolicy put{name, std::string(string_in(fields, "policy")),
                       std::string(string_in(fields, "given"))};
  DRUMLIN_TRY(check_json_syntax(put.given).with_context("given"));
  DRUMLIN_TRY(auth::UserPolicy::parse(put.text).status().with_context("policy"));
  DRUMLIN_TRY(table_with_translations(request).status());
  return change_users(request, "policy written", name, {std::move(put)});
}

}  // namespace drumlin::api

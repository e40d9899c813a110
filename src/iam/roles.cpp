#include "iam/roles.h"

#include "auth/policy/trust_policy.h"
#include "base/tenant.h"
#include "base/text/uri.h"
#include "oidc/client.h"
#include "oidc/jwt.h"

namespace drumlin::iam {
namespace {

std::optional<Subject> role_at(const store::UserTable& table, std::string_view tenant,
                               std::string_view path_and_name) {
  const size_t name_at = path_and_name.rfind('/') + 1;
  auto role = find_subject(table, Type::kRole, tenant, path_and_name.substr(name_at));
  if (role && name_at > 0 && role->path().substr(1) != path_and_name.substr(0, name_at))
    return std::nullopt;
  return role;
}

std::optional<Subject> provider_of(const store::UserTable& table, std::string_view tenant,
                                   std::string_view issuer) {
  auto provider = find_subject(table, Type::kProvider, tenant, without_scheme(issuer));
  if (provider && provider->get(kUrlItem) != issuer) return std::nullopt;
  return provider;
}

Result<auth::TrustPolicy> trust_of(const Subject& role) {
  if (role.user->state != shard::UserState::kActive)
    return Status(Code::kPermissionDenied, role.arn() + " is disabled");
  auto trust = auth::TrustPolicy::parse(role.get(kTrustItem));
  if (trust.ok()) return trust;
  return Status(Code::kPermissionDenied,
                "This release cannot read the trust policy of " + role.arn());
}

Status not_trusted(const Subject& role, std::string_view who) {
  return {Code::kPermissionDenied,
          "The trust policy of " + role.arn() + " does not allow " + std::string(who)};
}

}  // namespace

std::optional<Subject> find_role(const store::UserTable& table, std::string_view arn,
                                 const auth::Principal& who) {
  const std::string_view name = name_in_arn(arn, Type::kRole);
  const bool is_user = who.kind == auth::Principal::Kind::kUser;
  const std::string_view own = is_user ? tenant_of_name(who.name) : kDefaultTenant;
  const auto [tenant, rest] = cut(name, '/');
  if (!is_user || tenant == own) {
    if (auto role = role_at(table, tenant, rest)) return role;
  }
  return role_at(table, own, name);
}

Status admit_caller(const Subject& role, const auth::PolicyContext& context) {
  DRUMLIN_ASSIGN(const auth::TrustPolicy trust, trust_of(role));
  return trust.allows({}, context) ? Status() : not_trusted(role, context.caller().arn());
}

Result<oidc::Identity> admit_token(const store::UserTable& table, const Subject& role,
                                   const WebToken& token, auth::PolicyContext context) {
  DRUMLIN_ASSIGN(const oidc::Token parsed, oidc::Token::parse(token.text));
  const std::string_view issuer = parsed.text_of("iss");
  const auto provider = provider_of(table, role.tenant, issuer);
  if (!provider || provider->name.empty() || !is_approved_issuer(table, &token.providers, issuer)) {
    return Status(Code::kInvalidArgument,
                  "No OpenID provider has the token's issuer: see CreateOpenIDConnectProvider");
  }
  std::vector<std::string> audiences;
  for (const auto& [id, item] : provider->items(kClientIdItem))
    audiences.push_back(id);
  DRUMLIN_ASSIGN(oidc::Identity identity,
                 token.providers.verify_for(token.runtime, parsed, audiences, token.now));
  DRUMLIN_ASSIGN(const auth::TrustPolicy trust, trust_of(role));
  for (const std::string& claim : trust.claims_of(provider->name)) {
    for (std::string& value : parsed.values_of(claim))
      context.add({auth::PolicyKey::kOfTrust, provider->name + ":" + claim}, std::move(value));
  }
  if (trust.allows(provider->name, context)) return identity;
  return not_trusted(role, "the token of \"" + identity.subject + "\"");
}

bool is_approved_issuer(const store::UserTable& table, const oidc::Client* configured,
                        std::string_view issuer) {
  return (configured != nullptr && configured->has_issuer(issuer)) ||
         provider_of(table, kDefaultTenant, issuer).has_value();
}

}  // namespace drumlin::iam

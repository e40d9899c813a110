// What the claims of a provider's token mean.
#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "auth/policy/pattern.h"
#include "base/search.h"
#include "base/text/text.h"
#include "oidc/provider.h"

namespace drumlin::oidc {
namespace {

constexpr size_t kMaxSubjectBytes = 512;

bool reads(const Provider::Rule& rule, std::string_view claim) {
  return std::ranges::any_of(rule.patterns, [&](const auto& each) { return each.first == claim; });
}

std::optional<std::string> accepted_audience(const Provider& provider, const Token& token) {
  for (const std::string& named : token.values_of("aud")) {
    if (contains(provider.audiences, named) || (!named.empty() && named == provider.client_id))
      return named;
  }
  return std::nullopt;
}

// OpenID Connect Core, 3.1.3.7: an ID token that was issued to another client is not ours. But in
// an access token, "azp" is whichever client calls the API that "aud" names.
Status check_party(const Provider& provider, const Token& token) {
  const std::string_view party = token.text_of("azp");
  if (!token.has("azp") || contains(provider.authorized_parties, party) ||
      (!party.empty() && party == provider.client_id)) {
    return {};
  }
  const auto is_api = [&](const std::string& named) { return contains(provider.audiences, named); };
  if (provider.authorized_parties.empty() && std::ranges::any_of(token.values_of("aud"), is_api))
    return {};
  return {Code::kInvalidArgument,
          fmt::format("the token was issued to another client, \"{}\" (its claim \"azp\"): to "
                      "accept it, add authorized_party= to oidc.providers",
                      shortened(party))};
}

Result<Identity> subject_of(const Token& token, const std::string& name_claim, WallTime now) {
  Identity out;
  DRUMLIN_ASSIGN(out.expires, token.check_time(now));
  out.subject = token.text_of("sub");
  if (out.subject.empty() || out.subject.size() > kMaxSubjectBytes)
    return Status(Code::kInvalidArgument, "the token needs a claim \"sub\" of 1 to 512 bytes");
  for (const char* const claim : {name_claim.c_str(), "preferred_username", "email", "sub"}) {
    if (out.name.empty()) out.name = token.text_of(claim);
  }
  return out;
}

// `loosely`: also in another letter case, or with blanks or slashes around the value.
bool any_matches(const std::vector<std::string>& values, std::string_view text, bool loosely) {
  const auth::PolicyContext no_variables{auth::PolicyCaller()};
  const auto tidy = [&](std::string_view each) { return loosely ? trim(each, " \t/") : each; };
  const auto pattern =
      auth::PolicyPattern::parse(tidy(text), {.wildcards = true, .ignore_case = loosely});
  return pattern && std::ranges::any_of(values, [&](const std::string& value) {
           return pattern->match(tidy(value), no_variables) == auth::PolicyMatch::kYes;
         });
}

// Providers that omit "email_verified" do not say either way. Some send it as a text.
bool has_unverified_email(const Token& token) {
  return token.has("email_verified") &&
         token.values_of("email_verified") != std::vector<std::string>{"true"};
}

// Keycloak gives the paths of groups.
std::vector<std::string> without_first_slash(std::vector<std::string> groups) {
  for (std::string& group : groups) {
    if (group.starts_with('/')) group.erase(0, 1);
  }
  return groups;
}

// Adds to `out` what the rule gives, or a doubt. Fails if an incomplete claim would decide.
Status apply_rule(const Provider& provider, const Provider::Rule& rule, const Token& token,
                  Identity& out) {
  Identity::Doubt doubt{"", without_first_slash(rule.groups), rule.policies};
  Status complete;
  for (const auto& [claim, pattern] : rule.patterns) {
    const std::vector<std::string> values = token.values_of(claim);
    if (any_matches(values, pattern, /*loosely=*/false)) {
      if (claim == "email" && !reads(rule, "email_verified") && has_unverified_email(token))
        doubt.why = "the provider has not verified the token's \"email\"";
    } else if (Status checked = token.check_complete(claim); !checked.ok()) {
      complete = std::move(checked);
    } else if (!token.has(claim) && !contains(provider.optional_claims, claim)) {
      doubt.claim_is_missing = true;
      doubt.why = fmt::format(
          "the token has no claim \"{0}\": have the provider send it, or add optional_claims={0} "
          "to oidc.providers",
          claim);
    } else if (any_matches(values, pattern, /*loosely=*/true)) {
      doubt.why = fmt::format(
          "the token's claim \"{}\" differs from the pattern in letter case, blanks or slashes: "
          "add a rule for its spelling",
          claim);
    } else {
      return {};
    }
  }
  DRUMLIN_TRY(complete);
  if (!doubt.why.empty()) {
    out.doubts.push_back(std::move(doubt));
    return {};
  }
  out.groups.insert(out.groups.end(), doubt.groups.begin(), doubt.groups.end());
  out.policies.insert(out.policies.end(), doubt.policies.begin(), doubt.policies.end());
  return {};
}

Status add_groups_and_policies(const Provider& provider, const Token& token, Identity& out) {
  DRUMLIN_TRY(token.check_names(provider.groups_claim));
  DRUMLIN_TRY(token.check_names(provider.policy_claim));
  for (const std::string& claim : provider.required_claims) {
    if (token.has(claim)) continue;
    return {Code::kInvalidArgument,
            fmt::format("the token has no claim \"{}\", which oidc.providers requires", claim)};
  }
  out.groups = without_first_slash(token.values_of(provider.groups_claim));
  // MinIO's users list policies with commas.
  for (const std::string& list : token.values_of(provider.policy_claim)) {
    for (const std::string_view policy : split(list, ',')) {
      if (!trim(policy).empty()) out.policies.emplace_back(trim(policy));
    }
  }
  for (const Provider::Rule& rule : provider.rules)
    DRUMLIN_TRY(apply_rule(provider, rule, token, out));
  return {};
}

}  // namespace

std::string Provider::scope() const {
  std::vector<std::string> wanted = scopes.empty() ? std::vector<std::string>{"profile"} : scopes;
  for (const std::string_view claim : {"email", "email_verified"}) {
    const auto in_rule = [&](const Rule& rule) { return reads(rule, claim); };
    if (contains(std::array{name_claim, groups_claim, policy_claim}, claim) ||
        contains(required_claims, claim) || std::ranges::any_of(rules, in_rule)) {
      if (!contains(wanted, "email")) wanted.emplace_back("email");
    }
  }
  std::string out = "openid";
  for (const std::string& each : wanted)
    out += each == "openid" ? "" : " " + each;
  return out;
}

bool Provider::is_for(const Token& token) const {
  return has_issuer(token.issuer()) && accepted_audience(*this, token).has_value();
}

Result<Identity> Provider::identity_in(const Token& token, WallTime now) const {
  DRUMLIN_ASSIGN(Identity out, subject_of(token, name_claim, now));
  DRUMLIN_TRY(check_party(*this, token));
  out.provider = name;
  out.issuer = issuer;
  out.audience = accepted_audience(*this, token).value();
  out.tenant = tenant_claim.empty() ? std::string_view(tenant) : token.text_of(tenant_claim);
  if (out.tenant.empty()) {
    return Status(Code::kInvalidArgument,
                  "the token has no claim \"" + tenant_claim + "\", which names the tenant");
  }
  if (const Status added = add_groups_and_policies(*this, token, out); !added.ok()) {
    out.groups.clear();
    out.policies.clear();
    out.unreadable = added.message();
  }
  return out;
}

Result<Identity> holder_of(const Token& token, const std::vector<std::string>& client_ids,
                           WallTime now) {
  const bool has_party = token.has("azp");
  const std::vector<std::string> named =
      has_party ? std::vector{std::string(token.text_of("azp"))} : token.values_of("aud");
  const auto accepted = std::ranges::find_first_of(named, client_ids);
  if (accepted == named.end()) {
    return Status(Code::kInvalidArgument,
                  fmt::format("the token's audience{} is no client id of its provider",
                              has_party ? ", which is its claim \"azp\"," : ""));
  }
  DRUMLIN_ASSIGN(Identity out, subject_of(token, "", now));
  out.issuer = token.issuer();
  out.provider = out.issuer;
  out.audience = *accepted;
  out.tenant = kDefaultTenant;
  return out;
}

}  // namespace drumlin::oidc

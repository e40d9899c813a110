#include "oidc/provider.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <set>

#include "auth/policy/pattern.h"
#include "base/text/text.h"
#include "base/text/uri.h"
#include "http/url.h"

namespace drumlin::oidc {
namespace {

constexpr size_t kMaxSubjectBytes = 512;

struct Option {
  std::string_view name;
  std::string Provider::*field;
};
constexpr std::array kOptions = {
    Option{"client_id", &Provider::client_id},
    Option{"client_secret", &Provider::client_secret},
    Option{"groups_claim", &Provider::groups_claim},
    Option{"policy_claim", &Provider::policy_claim},
    Option{"name_claim", &Provider::name_claim},
    Option{"tenant", &Provider::tenant},
    Option{"tenant_claim", &Provider::tenant_claim},
    Option{"keys_url", &Provider::keys_url},
    Option{"ca_file", &Provider::ca_file},
    Option{"token_file", &Provider::token_file},
};

Status wrong_entry(std::string message) {
  return {Code::kInvalidArgument, std::move(message)};
}

std::vector<std::string> items_of(std::string_view list, char separator) {
  std::vector<std::string> out;
  for (const std::string_view item : split(list, separator)) {
    if (!trim(item).empty()) out.emplace_back(trim(item));
  }
  return out;
}

Status set_option(std::string_view word, Provider& out) {
  const auto [name, value] = cut(word, '=');
  const auto* const option = std::ranges::find(kOptions, name, &Option::name);
  if (value.empty() || (option == kOptions.end() && name != "audience" && name != "scopes")) {
    std::string known = "audience, scopes";
    for (const Option& each : kOptions)
      known.append(", ").append(each.name);
    return wrong_entry("only NAME=VALUE may follow the issuer, with the names " + known);
  }
  if (name == "audience") {
    const auto more = items_of(value, ',');
    out.audiences.insert(out.audiences.end(), more.begin(), more.end());
  } else if (name == "scopes") {
    for (const std::string& scope : items_of(value, ','))
      out.scopes += scope == "openid" ? "" : " " + scope;
  } else {
    out.*option->field = value;
  }
  return {};
}

Result<Provider> parse_provider(std::string_view entry) {
  constexpr size_t kMaxNameBytes = 20;
  const std::vector<std::string> words = items_of(entry, ' ');
  const auto plain = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-';
  };
  if (words.size() < 2 || words[0].size() > kMaxNameBytes ||
      !std::ranges::all_of(words[0], plain)) {
    return wrong_entry(
        "it must begin with a name of at most 20 letters, digits and \"-\", then a space and the "
        "issuer's URL");
  }
  Provider out;
  out.name = words[0];
  out.issuer = words[1];
  std::set<std::string_view> given;
  for (size_t i = 2; i < words.size(); ++i) {
    const std::string_view name = cut(words[i], '=').first;
    const bool is_first = given.insert(name).second;
    if (is_first && name == "scopes") out.scopes = "openid";
    DRUMLIN_TRY(set_option(words[i], out));
    if (!is_first && name != "audience" && name != "scopes")
      return wrong_entry(fmt::format("give {}= only once", name));
  }
  if (out.issuer.ends_with("/.well-known/openid-configuration"))
    return wrong_entry("give the issuer as its tokens name it, without \"/.well-known/...\"");
  // With a URL for the keys, the issuer is only compared, and may be any text.
  if (out.keys_url.empty() || !out.client_id.empty())
    DRUMLIN_TRY(http::Url::parse(out.issuer).status().with_context("the issuer"));
  if (!out.keys_url.empty())
    DRUMLIN_TRY(http::Url::parse(out.keys_url).status().with_context("keys_url"));
  if (!out.client_id.empty()) out.audiences.push_back(out.client_id);
  if (out.audiences.empty())
    return wrong_entry("it needs client_id= or audience=, or any application's tokens would do");
  if (!out.client_secret.empty() && out.client_id.empty())
    return wrong_entry("client_secret= needs client_id=");
  if (given.contains("tenant") && given.contains("tenant_claim"))
    return wrong_entry("give tenant= or tenant_claim=, not both");
  return out;
}

Status add_rule(std::string_view entry, std::vector<Provider>& providers) {
  const std::vector<std::string> words = items_of(entry, ' ');
  const auto arrow = std::ranges::find(words, "->");
  const Status malformed =
      wrong_entry("it must be \"PROVIDER CLAIM=PATTERN ... -> group=NAME policy=NAME ...\"");
  if (arrow - words.begin() < 2 || words.end() - arrow < 2) return malformed;
  Provider::Rule rule;
  for (auto word = words.begin() + 1; word != words.end(); ++word) {
    const auto [name, value] = cut(*word, '=');
    if (word == arrow) continue;
    if (name.empty() || value.empty()) return malformed;
    if (word < arrow) {
      rule.patterns.emplace_back(name, value);
    } else if (name == "group" || name == "policy") {
      (name == "group" ? rule.groups : rule.policies).emplace_back(value);
    } else {
      return malformed;
    }
  }
  const auto provider = std::ranges::find(providers, words[0], &Provider::name);
  if (provider == providers.end())
    return wrong_entry("oidc.providers has no provider \"" + words[0] + "\"");
  provider->rules.push_back(std::move(rule));
  return {};
}

bool matches(const Provider::Rule& rule, const Token& token) {
  const auth::PolicyContext no_variables{auth::PolicyCaller()};
  return std::ranges::all_of(rule.patterns, [&](const auto& each) {
    const auto pattern = auth::PolicyPattern::parse(each.second, {.wildcards = true});
    return std::ranges::any_of(token.values_of(each.first), [&](const std::string& value) {
      return pattern && pattern->match(value, no_variables) == auth::PolicyMatch::kYes;
    });
  });
}

std::optional<std::string> accepted_audience(const Provider& provider, const Token& token) {
  const std::vector<std::string> named = token.values_of("aud");
  const auto found = std::ranges::find_first_of(named, provider.audiences);
  return found == named.end() ? std::nullopt : std::optional(*found);
}

}  // namespace

bool Provider::is_for(const Token& token) const {
  return token.text_of("iss") == issuer && accepted_audience(*this, token).has_value();
}

Result<Identity> Provider::identity_in(const Token& token, WallTime now) const {
  Identity out;
  DRUMLIN_ASSIGN(out.expires, token.check_time(now));
  out.provider = name;
  out.issuer = issuer;
  out.audience = accepted_audience(*this, token).value();
  out.subject = token.text_of("sub");
  if (out.subject.empty() || out.subject.size() > kMaxSubjectBytes)
    return Status(Code::kInvalidArgument, "the token needs a claim \"sub\" of 1 to 512 bytes");
  for (const char* const claim : {name_claim.c_str(), "preferred_username", "email", "sub"}) {
    if (out.name.empty()) out.name = token.text_of(claim);
  }
  out.tenant = tenant_claim.empty() ? std::string_view(tenant) : token.text_of(tenant_claim);
  if (out.tenant.empty()) {
    return Status(Code::kInvalidArgument,
                  "the token has no claim \"" + tenant_claim + "\", which names the tenant");
  }
  // Keycloak gives the paths of groups, and MinIO's users list policies with commas.
  for (const std::string& group : token.values_of(groups_claim))
    out.groups.push_back(group.starts_with('/') ? group.substr(1) : group);
  for (const std::string& list : token.values_of(policy_claim)) {
    const auto more = items_of(list, ',');
    out.policies.insert(out.policies.end(), more.begin(), more.end());
  }
  for (const Rule& rule : rules) {
    if (!matches(rule, token)) continue;
    out.groups.insert(out.groups.end(), rule.groups.begin(), rule.groups.end());
    out.policies.insert(out.policies.end(), rule.policies.begin(), rule.policies.end());
  }
  return out;
}

Result<std::vector<Provider>> parse_providers(const std::vector<std::string>& providers,
                                              const std::vector<std::string>& rules) {
  std::vector<Provider> out;
  for (const std::string& entry : providers) {
    const std::string where = fmt::format("oidc.providers: entry {}", out.size() + 1);
    auto provider = parse_provider(entry);
    if (!provider.ok()) return provider.status().with_context(where);
    if (std::ranges::count(out, provider->name, &Provider::name) > 0)
      return wrong_entry(where + ": two providers have the name \"" + provider->name + "\"");
    out.push_back(std::move(*provider));
  }
  for (size_t i = 0; i < rules.size(); ++i)
    DRUMLIN_TRY(add_rule(rules[i], out).with_context(fmt::format("oidc.rules: entry {}", i + 1)));
  return out;
}

}  // namespace drumlin::oidc

#include "oidc/provider.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <set>

#include "base/text/ascii.h"
#include "base/text/text.h"
#include "base/text/uri.h"
#include "http/url.h"

namespace drumlin::oidc {
namespace {

struct Option {
  std::string_view name;
  std::string Provider::*field = nullptr;
  std::vector<std::string> Provider::*list = nullptr;  // instead: it may be repeated
};
constexpr std::array kOptions = {
    Option{"audience", nullptr, &Provider::audiences},
    Option{"authorized_party", nullptr, &Provider::authorized_parties},
    Option{"scopes", nullptr, &Provider::scopes},
    Option{"required_claims", nullptr, &Provider::required_claims},
    Option{"optional_claims", nullptr, &Provider::optional_claims},
    Option{"client_id", &Provider::client_id},
    Option{"client_secret", &Provider::client_secret},
    Option{"groups_claim", &Provider::groups_claim},
    Option{"policy_claim", &Provider::policy_claim},
    Option{"name_claim", &Provider::name_claim},
    Option{"tenant", &Provider::tenant},
    Option{"tenant_claim", &Provider::tenant_claim},
    Option{"discovery_url", &Provider::discovery_url},
    Option{"keys_url", &Provider::keys_url},
    Option{"authorization_url", &Provider::authorization_url},
    Option{"token_url", &Provider::token_url},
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

// The words of a rule. A value may have spaces if it is in double quotes, which are removed.
Result<std::vector<std::string>> words_of_rule(std::string_view rest) {
  std::vector<std::string> out;
  while (!(rest = trim(rest)).empty()) {
    const auto [word, after_word] = cut(rest, ' ');
    const auto [name, value] = cut(word, '=');
    if (!value.starts_with('"')) {
      out.emplace_back(trim(word));
      rest = after_word;
      continue;
    }
    const size_t begin = name.size() + 2;
    const size_t end = rest.find('"', begin);
    if (end == std::string_view::npos || (end + 1 < rest.size() && rest[end + 1] != ' '))
      return wrong_entry("a value that begins with a double quote must end with the next one");
    out.push_back(fmt::format("{}={}", name, rest.substr(begin, end - begin)));
    rest.remove_prefix(end + 1);
  }
  return out;
}

Status set_option(std::string_view word, std::set<std::string_view>& given, Provider& out) {
  const auto [name, value] = cut(word, '=');
  const auto* const option = std::ranges::find(kOptions, name, &Option::name);
  if (value.empty() || option == kOptions.end()) {
    std::string known;
    for (const Option& each : kOptions)
      known.append(known.empty() ? "" : ", ").append(each.name);
    return wrong_entry("only NAME=VALUE may follow the issuer, with the names " + known);
  }
  if (option->list != nullptr) {
    for (std::string& item : items_of(value, ','))
      (out.*option->list).push_back(std::move(item));
    return {};
  }
  if (!given.insert(name).second) return wrong_entry(fmt::format("give {}= only once", name));
  out.*option->field = value;
  return name.ends_with("_url") ? http::Url::parse(value).status().with_context(name) : Status();
}

Result<Provider> parse_provider(std::string_view entry) {
  constexpr size_t kMaxNameBytes = 20;
  const std::vector<std::string> words = items_of(entry, ' ');
  const auto plain = [](char c) { return is_alphanumeric(c) || c == '-'; };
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
  for (size_t i = 2; i < words.size(); ++i)
    DRUMLIN_TRY(set_option(words[i], given, out));
  if (out.issuer.ends_with("/.well-known/openid-configuration"))
    return wrong_entry("give the issuer as its tokens name it, without \"/.well-known/...\"");
  // With a URL that leads to the keys, the issuer is only compared, and may be any text.
  if (out.keys_url.empty() && out.discovery_url.empty())
    DRUMLIN_TRY(http::Url::parse(full_issuer(out.issuer)).status().with_context("the issuer"));
  if (out.audiences.empty() && out.client_id.empty())
    return wrong_entry("it needs client_id= or audience=, or any application's tokens would do");
  for (const std::string_view name : {"client_secret", "authorization_url", "token_url"}) {
    if (given.contains(name) && out.client_id.empty())
      return wrong_entry(fmt::format("{}= needs client_id=", name));
  }
  if (given.contains("tenant") && given.contains("tenant_claim"))
    return wrong_entry("give tenant= or tenant_claim=, not both");
  return out;
}

Status add_rule(std::string_view entry, std::vector<Provider>& providers) {
  DRUMLIN_ASSIGN(const std::vector<std::string> words, words_of_rule(entry));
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

}  // namespace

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

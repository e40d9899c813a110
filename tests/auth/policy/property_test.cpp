// Random policies and requests: the compiled policy against a naive reading of the JSON itself.
#include <gtest/gtest.h>

#include <algorithm>
#include <boost/json.hpp>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "auth/policy/pattern.h"
#include "auth/policy/policy.h"
#include "base/rng.h"
#include "tests/auth/policy/cases.h"

namespace drumlin::auth {
namespace {

namespace json = boost::json;

// A request as a person would write it down. Key names are in lower case.
struct PlainRequest {
  PolicyCaller who;
  std::string action;
  std::string key;
  std::map<std::string, std::vector<std::string>> values;
};

std::vector<std::string> list_of(const json::value& value) {
  std::vector<std::string> out;
  if (value.is_string()) return {std::string(value.as_string())};
  for (const json::value& each : value.as_array())
    out.emplace_back(each.as_string());
  return out;
}

std::string small(std::string text) {
  for (char& c : text)
    if (c >= 'A' && c <= 'Z') c = static_cast<char>(c + 32);
  return text;
}

// Exponential in the worst case; texts here are short and in ASCII.
bool glob(std::string_view pattern, std::string_view text) {
  if (pattern.empty()) return text.empty();
  if (pattern[0] == '*') {
    return glob(pattern.substr(1), text) || (!text.empty() && glob(pattern, text.substr(1)));
  }
  if (text.empty() || (pattern[0] != '?' && pattern[0] != text[0])) return false;
  return glob(pattern.substr(1), text.substr(1));
}

// Replaces the variable by the caller's user name. False: the caller has no name.
bool substitute(std::string& text, const PlainRequest& request) {
  const std::string variable = "${aws:username}";
  const size_t at = text.find(variable);
  if (at == std::string::npos) return true;
  if (request.who.name.empty()) return false;
  text.replace(at, variable.size(), request.who.name);
  return substitute(text, request);
}

// Of the values that a policy gives: whether one fits, and whether one could not be told.
struct Found {
  bool fits = false;
  bool unknown = false;
};
template <typename Fits>
Found any_fits(const json::value& values, const PlainRequest& request, Fits fits) {
  Found out;
  for (std::string value : list_of(values)) {
    if (substitute(value, request)) {
      out.fits = out.fits || fits(value);
    } else {
      out.unknown = true;
    }
  }
  return out;
}

bool compares(const std::string& op, const std::string& value, const std::string& found) {
  if (op == "StringEquals") return value == found;
  if (op == "StringEqualsIgnoreCase") return small(value) == small(found);
  if (op == "StringLike") return glob(value, found);
  if (op == "NumericLessThan") return std::stoi(found) < std::stoi(value);
  if (op == "NumericGreaterThanEquals") return std::stoi(found) >= std::stoi(value);
  if (op == "NumericEquals") return std::stoi(found) == std::stoi(value);
  DRUMLIN_UNREACHABLE(op);
}

// The opposite of an operator has "Not" somewhere in its name.
bool test_holds(std::string op, const std::string& key, const json::value& values,
                const PlainRequest& request, bool allows) {
  const auto take = [&](const std::string& word) {
    const size_t at = op.find(word);
    if (at == std::string::npos) return false;
    op.erase(at, word.size());
    return true;
  };
  const bool all = take("ForAllValues:");
  const bool any = take("ForAnyValue:");
  const bool optional = take("IfExists");
  const bool negated = take("Not");
  const auto has = request.values.find(small(key));
  const bool absent = has == request.values.end();
  if (op == "Null") {
    const auto wanted = list_of(values);
    return std::find(wanted.begin(), wanted.end(), absent ? "true" : "false") != wanted.end();
  }
  if (absent) return optional || all || (negated && !any);
  size_t good = 0;
  for (const std::string& found : has->second) {
    const Found any_value = any_fits(
        values, request, [&](const std::string& value) { return compares(op, value, found); });
    if (!any_value.fits && any_value.unknown) {
      good += negated && !allows ? 1 : 0;
    } else if (any_value.fits != negated) {
      ++good;
    }
  }
  const bool needs_all = all || (!any && negated);
  return needs_all ? good == has->second.size() : good > 0;
}

bool statement_applies(const json::object& statement, const PlainRequest& request) {
  const bool allows = statement.at("Effect").as_string() == "Allow";
  const auto chosen = [&](const char* name) {
    const std::string opposite = std::string("Not") + name;
    const json::value* plain = statement.if_contains(name);
    return std::pair(plain != nullptr ? plain : statement.if_contains(opposite), plain != nullptr);
  };
  const auto [who, who_plain] = chosen("Principal");
  bool named = who->is_string();
  if (!named) {
    for (const std::string& each : list_of(who->as_object().at("AWS")))
      named = named || each == "*" || each == request.who.arn();
  }
  if (named != who_plain) return false;
  const auto [what, what_plain] = chosen("Action");
  const Found action = any_fits(*what, request, [&](const std::string& each) {
    return glob(small(each), small(request.action));
  });
  if (action.fits != what_plain) return false;
  const auto [on, on_plain] = chosen("Resource");
  const std::string arn = "arn:aws:s3:::b" + (request.key.empty() ? "" : "/" + request.key);
  const Found resource =
      any_fits(*on, request, [&](const std::string& each) { return glob(each, arn); });
  if (!resource.fits && resource.unknown && !request.key.empty()) {
    if (on_plain || allows) return false;
  } else if (resource.fits != on_plain) {
    return false;
  }
  for (const auto& [op, keys] : statement.at("Condition").as_object()) {
    for (const auto& [key, values] : keys.as_object()) {
      if (!test_holds(std::string(op), std::string(key), values, request, allows)) return false;
    }
  }
  return true;
}

Effect naive_effect(const std::string& text, const PlainRequest& request) {
  Effect out = Effect::kNone;
  const json::value parsed_text = json::parse(text);
  for (const json::value& each : parsed_text.as_object().at("Statement").as_array()) {
    const json::object& statement = each.as_object();
    if (!statement_applies(statement, request)) continue;
    if (statement.at("Effect").as_string() == "Deny") return Effect::kDeny;
    out = Effect::kAllow;
  }
  return out;
}

class Maker {
 public:
  explicit Maker(uint64_t seed) : rng_(seed) {}

  std::string policy() {
    std::string out;
    for (uint64_t n = rng_.between(1, 4); n > 0; --n)
      out += (out.empty() ? "" : ", ") + statement();
    return document(out);
  }

  PlainRequest request() {
    PlainRequest out;
    out.who = one_of<PolicyCaller>({kAnyoneCaller, kAliceCaller, kBobCaller, kRootCaller});
    const bool of_bucket = rng_.chance(1, 4);
    out.action = of_bucket
                     ? one_of<std::string>({"s3:ListBucket", "s3:GetBucketAcl"})
                     : one_of<std::string>({"s3:GetObject", "s3:PutObject", "s3:GetObjectAcl"});
    if (!of_bucket) out.key = key();
    for (const std::string& name : kNames) {
      for (uint64_t n = rng_.below(name == kSeveral ? 4 : 2); n > 0; --n)
        out.values[small(name)].push_back(name == kNumber ? number() : word(false));
    }
    return out;
  }

 private:
  inline static const std::string kSeveral = "s3:RequestObjectTagKeys";
  inline static const std::string kNumber = "s3:signatureAge";
  inline static const std::vector<std::string> kNames = {"aws:Referer", "aws:UserAgent", kSeveral,
                                                         kNumber};

  template <typename T>
  T one_of(std::vector<T> from) {
    return rng_.pick(from);
  }
  std::string number() { return std::to_string(rng_.below(4)); }
  std::string word(bool pattern) {
    std::string out;
    for (uint64_t n = rng_.below(5); n > 0; --n)
      out += one_of<std::string>(pattern ? std::vector<std::string>{"a", "B", "b", "*", "?"}
                                         : std::vector<std::string>{"a", "b", "A"});
    return pattern && rng_.chance(1, 8) ? out + "${aws:username}" : out;
  }
  std::string key() { return one_of<std::string>({"a", "a/b", "ab/alice", "bob", "aab", "b/a"}); }
  std::string quoted_list(const std::function<std::string()>& make, uint64_t min = 1) {
    std::string out;
    for (uint64_t n = rng_.between(min, 3); n > 0; --n)
      out += (out.empty() ? "\"" : ", \"") + make() + "\"";
    return "[" + out + "]";
  }
  std::string condition() {
    const std::string name = rng_.pick(kNames);
    std::string op =
        name == kNumber
            ? one_of<std::string>({"NumericLessThan", "NumericGreaterThanEquals", "NumericEquals",
                                   "NumericNotEquals"})
            : one_of<std::string>({"StringEquals", "StringNotEquals", "StringLike", "StringNotLike",
                                   "StringEqualsIgnoreCase", "StringNotEqualsIgnoreCase"});
    if (rng_.chance(1, 4)) op += "IfExists";
    if (name == kSeveral && rng_.chance(3, 4)) {
      op = one_of<std::string>({"ForAllValues:", "ForAnyValue:"}) + op;
    }
    const bool exists = rng_.chance(1, 8);
    if (exists) op = "Null";
    const std::string values = quoted_list([&] {
      if (exists) return one_of<std::string>({"true", "false"});
      return name == kNumber ? number() : word(true);
    });
    return "\"" + op + "\": {\"" + name + "\": " + values + "}";
  }
  // One operator comes once: the naive reader has members by name.
  std::string conditions() { return rng_.chance(1, 2) ? "{" + condition() + "}" : "{}"; }
  std::string statement() {
    const bool allows = rng_.chance(2, 3);
    const auto maybe_not = [&](const std::string& name, uint64_t in) {
      return (rng_.chance(1, in) ? "\"Not" : "\"") + name + "\": ";
    };
    std::string out = allows ? R"({"Effect": "Allow", "Principal": )"
                             : R"({"Effect": "Deny", )" + maybe_not("Principal", 3);
    out += R"({"AWS": )" + quoted_list([&] {
             return one_of<std::string>(
                 {"*", "arn:aws:iam:::user/alice", "arn:aws:iam:::user/bob", "arn:aws:iam:::root"});
           });
    out +=
        "}, " + maybe_not("Action", 4) + quoted_list([&] {
          return one_of<std::string>({"s3:*", "s3:Get*", "s3:get?bject", "s3:PutObject", "*Acl"});
        });
    // With both kinds of resources every action has one.
    out += ", " + maybe_not("Resource", 4) + R"(["arn:aws:s3:::b", )" +
           quoted_list([&] {
             return "arn:aws:s3:::b/" + word(true) + one_of<std::string>({"", "*"});
           }).substr(1);
    return out + R"(, "Condition": )" + conditions() + "}";
  }

  Rng rng_;
};

PolicyContext compiled_context(const PlainRequest& request) {
  PolicyContext out(request.who);
  for (const auto& [name, values] : request.values) {
    for (const std::string& value : values)
      out.add(*policy_key(name), value);
  }
  return out;
}

TEST(PolicyProperty, MatchesANaiveEvaluator) {
  std::map<Effect, int> seen;
  int refused = 0;
  for (uint64_t seed = 1; seed <= 3000; ++seed) {
    Maker make(seed);
    const std::string text = make.policy();
    const auto policy = BucketPolicy::parse(text, "b");
    if (!policy.ok()) {
      // The tags of new objects go with few actions, and NotAction may leave none.
      const std::string& why = policy.status().message();
      ASSERT_TRUE(why.starts_with("Conditions do not apply") ||
                  why.starts_with("Action does not apply"))
          << why << "\n"
          << text;
      ++refused;
      continue;
    }
    for (int i = 0; i < 10; ++i) {
      const PlainRequest request = make.request();
      const auto decision =
          policy->evaluate(request.action, request.key, compiled_context(request));
      std::string values;
      for (const auto& [name, each] : request.values)
        values += " " + name + "=" + json::serialize(json::value_from(each));
      ASSERT_EQ(decision.effect, naive_effect(text, request))
          << "seed " << seed << "\n"
          << text << "\n"
          << request.who.arn() << " " << request.action << " " << request.key << values;
      ++seen[decision.effect];
    }
  }
  // Otherwise the comparison has proven little.
  EXPECT_LT(refused, 1500);
  EXPECT_GT(seen[Effect::kNone], 1500);
  EXPECT_GT(seen[Effect::kAllow], 1500);
  EXPECT_GT(seen[Effect::kDeny], 1500);
}

// By a table of which beginnings match. Both texts are lists of characters.
bool glob_by_table(const std::vector<std::string>& pattern, const std::vector<std::string>& text) {
  std::vector<bool> row(text.size() + 1);
  row[0] = true;
  for (const std::string& unit : pattern) {
    std::vector<bool> next(text.size() + 1);
    next[0] = unit == "*" && row[0];
    for (size_t t = 1; t <= text.size(); ++t) {
      next[t] =
          unit == "*" ? row[t] || next[t - 1] : row[t - 1] && (unit == "?" || unit == text[t - 1]);
    }
    row = std::move(next);
  }
  return row.back();
}

// Few letters and long texts: most of the work is in trying again.
TEST(PolicyProperty, MatchesLongPatternsAsATableDoes) {
  Rng rng(7);
  const PolicyContext context(kAliceCaller);
  std::vector<std::string> letters = {"a", "a", "a", "a", "b", "\u00e9"};
  const auto joined = [](const std::vector<std::string>& texts) {
    std::string out;
    for (const std::string& each : texts)
      out += each;
    return out;
  };
  int matched = 0;
  for (int i = 0; i < 6000; ++i) {
    std::vector<std::string> text;
    for (uint64_t n = rng.below(300); n > 0; --n)
      text.push_back(rng.chance(1, 30) ? rng.pick(letters) : "a");
    // Made from the text, so that it nearly matches.
    std::vector<std::string> pattern;
    for (size_t t = 0; t < text.size(); ++t) {
      const uint64_t kind = rng.below(40);
      pattern.push_back(kind < 2 ? "*" : kind < 5 ? "?" : text[t]);
      if (kind == 0) t += rng.below(80);
    }
    if (rng.chance(1, 2)) pattern.insert(pattern.begin(), "*");
    if (rng.chance(1, 2)) pattern.push_back(rng.pick(letters));
    const auto compiled = PolicyPattern::parse(joined(pattern), {.wildcards = true});
    const bool expected = glob_by_table(pattern, text);
    ASSERT_EQ(compiled->match(joined(text), context) == PolicyMatch::kYes, expected)
        << joined(pattern) << "\n"
        << joined(text);
    matched += expected ? 1 : 0;
  }
  EXPECT_GT(matched, 1000);
  EXPECT_LT(matched, 5000);
}

}  // namespace
}  // namespace drumlin::auth

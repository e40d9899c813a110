#include "auth/policy/condition.h"

#include <algorithm>
#include <array>
#include <utility>

#include "auth/canonical.h"
#include "base/hash/digest.h"
#include "base/search.h"
#include "base/text/text.h"

namespace drumlin::auth {
namespace {

constexpr size_t kArnPieces = 6;
constexpr PolicyPattern::Rules kExact = {.variables = true};
constexpr PolicyPattern::Rules kAnyCase = {.variables = true, .ignore_case = true};
constexpr PolicyPattern::Rules kLike = {.wildcards = true, .variables = true};

Status malformed_condition(std::string message) {
  return {Code::kInvalidArgument, std::move(message)};
}

template <typename T>
PolicyMatch yes_if(const std::optional<T>& found, const T& wanted) {
  return found == wanted ? PolicyMatch::kYes : PolicyMatch::kNo;
}

// Keys whose fixed values keep a policy from being public. The id of a KMS key is none of them:
// here every caller can name every key.
// https://docs.aws.amazon.com/AmazonS3/latest/userguide/access-control-block-public-access.html
bool tells_caller(std::string_view key) {
  static constexpr std::string_view kTelling[] = {
      "aws:principalaccount",  "aws:principalarn",
      "aws:principalorgid",    "aws:sourceaccount",
      "aws:sourcearn",         "aws:sourceip",
      "aws:sourceowner",       "aws:sourcevpc",
      "aws:sourcevpce",        "aws:userid",
      "aws:username",          "s3:dataaccesspointaccount",
      "s3:dataaccesspointarn",
  };
  return std::find(std::begin(kTelling), std::end(kTelling), key) != std::end(kTelling);
}

// The keys that can have several spellings of one value. A set operator sees them as one.
bool has_one_value(PolicyKey key) {
  return key == PolicyKey::kPrincipalAccount || key == PolicyKey::kPrincipalArn ||
         key == PolicyKey::kPrincipalType || key == PolicyKey::kResourceAccount ||
         key == PolicyKey::kUserId;
}

// Broader ranges count as public.
bool narrow(const PolicyNetwork& network) {
  return network.bits() >= (network.v4() ? 8U : 32U);
}

}  // namespace

const PolicyCondition::Operator* PolicyCondition::find_operator(std::string_view name) {
  static constexpr std::array kOperators = {
      Operator{"StringEquals", Test::kText, false, Order::kEqual, kExact},
      Operator{"StringNotEquals", Test::kText, true, Order::kEqual, kExact},
      Operator{"StringEqualsIgnoreCase", Test::kText, false, Order::kEqual, kAnyCase},
      Operator{"StringNotEqualsIgnoreCase", Test::kText, true, Order::kEqual, kAnyCase},
      Operator{"StringLike", Test::kText, false, Order::kEqual, kLike},
      Operator{"StringNotLike", Test::kText, true, Order::kEqual, kLike},
      Operator{"ArnEquals", Test::kArn, false, Order::kEqual, kLike},
      Operator{"ArnNotEquals", Test::kArn, true, Order::kEqual, kLike},
      Operator{"ArnLike", Test::kArn, false, Order::kEqual, kLike},
      Operator{"ArnNotLike", Test::kArn, true, Order::kEqual, kLike},
      Operator{"NumericEquals", Test::kNumber},
      Operator{"NumericNotEquals", Test::kNumber, true},
      Operator{"NumericLessThan", Test::kNumber, false, Order::kLess},
      Operator{"NumericLessThanEquals", Test::kNumber, false, Order::kLessOrEqual},
      Operator{"NumericGreaterThan", Test::kNumber, false, Order::kGreater},
      Operator{"NumericGreaterThanEquals", Test::kNumber, false, Order::kGreaterOrEqual},
      Operator{"DateEquals", Test::kDate},
      Operator{"DateNotEquals", Test::kDate, true},
      Operator{"DateLessThan", Test::kDate, false, Order::kLess},
      Operator{"DateLessThanEquals", Test::kDate, false, Order::kLessOrEqual},
      Operator{"DateGreaterThan", Test::kDate, false, Order::kGreater},
      Operator{"DateGreaterThanEquals", Test::kDate, false, Order::kGreaterOrEqual},
      Operator{"Bool", Test::kBool},
      Operator{"BinaryEquals", Test::kBinary},
      Operator{"IpAddress", Test::kAddress},
      Operator{"NotIpAddress", Test::kAddress, true},
      Operator{"Null", Test::kNull},
  };
  return find_named(kOperators, name);
}

Result<PolicyCondition::Value> PolicyCondition::parse_value(const Operator& op,
                                                            const std::string& text,
                                                            bool variables) {
  const auto given = [](auto value, std::string_view what) -> Result<Value> {
    if (value) return Value(std::move(*value));
    return malformed_condition("Invalid " + std::string(what) + " in Conditions");
  };
  switch (op.test) {
    case Test::kText:
    case Test::kArn: {
      PolicyPattern::Rules rules = op.rules;
      rules.variables = variables;
      auto pattern = PolicyPattern::parse(text, rules);
      if (!pattern || op.test == Test::kText) return given(std::move(pattern), "variable");
      Arn pieces = pattern->split(kArnPieces);
      if (pieces.size() != kArnPieces) return given(std::optional<Arn>(), "ARN");
      return Value(std::move(pieces));
    }
    case Test::kNumber:
      return given(policy_number(text), "number");
    case Test::kDate:
      return given(policy_date(text), "date");
    case Test::kBool:
    case Test::kNull:
      return given(policy_bool(text), "Boolean");
    case Test::kAddress:
      return given(PolicyNetwork::parse(text), "IP address");
    case Test::kBinary: {
      std::string bytes;
      if (!base64_decode(text, bytes)) return given(std::optional<std::string>(), "base64 value");
      return Value(std::move(bytes));
    }
  }
  DRUMLIN_UNREACHABLE();
}

Result<PolicyCondition> PolicyCondition::parse(std::string_view op, std::string_view key,
                                               const std::vector<std::string>& values,
                                               bool variables, std::optional<PolicyKeyName> known) {
  PolicyCondition out;
  std::string_view name = op;
  if (const size_t colon = name.find(':'); colon != std::string_view::npos) {
    const std::string_view prefix = name.substr(0, colon);
    if (prefix != "ForAllValues" && prefix != "ForAnyValue") {
      return malformed_condition("Invalid condition prefix: " + std::string(prefix));
    }
    out.set_ = prefix == "ForAllValues" ? Set::kAll : Set::kAny;
    name.remove_prefix(colon + 1);
  }
  constexpr std::string_view kIfExists = "IfExists";
  out.if_exists_ = name.ends_with(kIfExists);
  if (out.if_exists_) name.remove_suffix(kIfExists.size());
  out.operator_ = find_operator(name);
  const bool plain = out.set_ == Set::kNone && !out.if_exists_;
  if (out.operator_ == nullptr || (out.operator_->test == Test::kNull && !plain)) {
    return malformed_condition("Invalid Condition type : " + std::string(op));
  }
  if (!known) known = policy_key(key);
  if (!known) return malformed_condition("Policy has an invalid condition key");
  out.key_ = std::move(*known);
  out.key_name_ = lower(key);
  for (const std::string& text : values) {
    DRUMLIN_ASSIGN(Value value, parse_value(*out.operator_, text, variables));
    out.values_.push_back(std::move(value));
  }
  return out;
}

bool PolicyCondition::compare(double found, double wanted) const {
  switch (operator_->order) {
    case Order::kEqual:
      return found == wanted;
    case Order::kLess:
      return found < wanted;
    case Order::kLessOrEqual:
      return found <= wanted;
    case Order::kGreater:
      return found > wanted;
    case Order::kGreaterOrEqual:
      return found >= wanted;
  }
  DRUMLIN_UNREACHABLE();
}

// A malformed value in the request equals nothing.
PolicyMatch PolicyCondition::match_value(const Value& value, std::string_view found,
                                         const PolicyContext& context) const {
  if (const auto* pattern = std::get_if<PolicyPattern>(&value))
    return pattern->match(found, context);
  if (const auto* number = std::get_if<double>(&value)) {
    const auto has = operator_->test == Test::kDate ? policy_date(found) : policy_number(found);
    return has && compare(*has, *number) ? PolicyMatch::kYes : PolicyMatch::kNo;
  }
  if (const auto* boolean = std::get_if<bool>(&value)) return yes_if(policy_bool(found), *boolean);
  if (const auto* bytes = std::get_if<std::string>(&value)) {
    return found == *bytes ? PolicyMatch::kYes : PolicyMatch::kNo;
  }
  if (const auto* network = std::get_if<PolicyNetwork>(&value)) {
    const auto contains = [&](const std::optional<PolicyNetwork>& address) {
      const bool inside = address && address->is_address() && network->contains(*address);
      return inside ? PolicyMatch::kYes : PolicyMatch::kNo;
    };
    return key_.key == PolicyKey::kSourceIp ? contains(context.source())
                                            : contains(PolicyNetwork::parse(found));
  }
  const Arn& arn = std::get<Arn>(value);
  PolicyMatch out = PolicyMatch::kYes;
  for (size_t i = 0; i < arn.size(); ++i) {
    const bool last = i + 1 == arn.size();
    const size_t colon = last ? std::string_view::npos : found.find(':');
    if (!last && colon == std::string_view::npos) return PolicyMatch::kNo;
    const PolicyMatch piece = arn[i].match(found.substr(0, colon), context);
    if (piece == PolicyMatch::kNo) return piece;
    if (piece == PolicyMatch::kUnresolved) out = piece;
    if (!last) found.remove_prefix(colon + 1);
  }
  return out;
}

PolicyMatch PolicyCondition::match_any(std::string_view found, const PolicyContext& context) const {
  PolicyMatch out = PolicyMatch::kNo;
  for (const Value& value : values_) {
    const PolicyMatch match = match_value(value, found, context);
    if (match == PolicyMatch::kYes) return match;
    if (match == PolicyMatch::kUnresolved) out = match;
  }
  return out;
}

bool PolicyCondition::holds(const PolicyContext& context, bool allows) const {
  if (operator_->test == Test::kNull) {
    const bool absent = !context.values(key_, [](std::string_view) { return false; });
    return std::any_of(values_.begin(), values_.end(),
                       [&](const Value& value) { return std::get<bool>(value) == absent; });
  }
  // Without a set operator, a key with several values matches if any of them does.
  const bool negated = operator_->negated;
  const bool all = set_ == Set::kNone || has_one_value(key_.key) ? negated : set_ == Set::kAll;
  bool out = all;
  const auto judge = [&](std::string_view found) {
    const PolicyMatch match = match_any(found, context);
    const bool fits = match == PolicyMatch::kUnresolved ? negated && !allows
                                                        : (match == PolicyMatch::kYes) != negated;
    if (fits != all) out = fits;
    return out == all;
  };
  const bool exists = context.values(key_, judge);
  if (exists && all == negated && out == all) {
    for (const std::string& alias : context.aliases(key_, /*restricts=*/allows == negated)) {
      if (!judge(alias)) break;
    }
  }
  if (exists) return out;
  if (if_exists_ || set_ == Set::kAll) return true;
  return negated && set_ == Set::kNone;
}

std::vector<PolicyPattern> PolicyCondition::text_values() const {
  std::vector<PolicyPattern> out;
  for (const Value& value : values_) {
    if (const auto* const pattern = std::get_if<PolicyPattern>(&value)) out.push_back(*pattern);
  }
  return out;
}

bool PolicyCondition::asks_about(PolicyKey key) const {
  return key_.key == key || has_variable(key);
}

bool PolicyCondition::looks_for(PolicyKey variable) const {
  return !operator_->negated && has_variable(variable);
}

bool PolicyCondition::has_variable(PolicyKey key) const {
  const auto has_it = [&](const PolicyPattern& pattern) { return pattern.has_variable(key); };
  return std::ranges::any_of(values_, [&](const Value& value) {
    if (const auto* arn = std::get_if<Arn>(&value)) return std::ranges::any_of(*arn, has_it);
    const auto* pattern = std::get_if<PolicyPattern>(&value);
    return pattern != nullptr && has_it(*pattern);
  });
}

bool PolicyCondition::names_owner() const {
  if (operator_->negated || operator_->test != Test::kText) return false;
  if ((if_exists_ || set_ == Set::kAll) && !key_name_.ends_with(":sub")) return false;
  return std::ranges::all_of(values_, [this](const Value& value) {
    const PolicyPattern& pattern = std::get<PolicyPattern>(value);
    // Subjects begin with a label that all have, such as "repo:".
    const std::string start = pattern.fixed_start();
    const size_t colon = start.find(':');
    if (start.find_first_of(":/") == std::string::npos && key_name_.ends_with(":sub"))
      return pattern.fixed();
    return pattern.fixed() || (colon == std::string::npos ? 0 : colon + 1) < start.size();
  });
}

bool PolicyCondition::limits_callers() const {
  const bool strict = !operator_->negated && !if_exists_ && set_ != Set::kAll;
  if (!strict || !tells_caller(key_name_)) return false;
  return std::all_of(values_.begin(), values_.end(), [&](const Value& value) {
    if (const auto* pattern = std::get_if<PolicyPattern>(&value)) {
      // All callers without credentials have this one id.
      const bool everybody =
          key_.key == PolicyKey::kUserId &&
          pattern->match("anonymous", PolicyContext(PolicyCaller())) == PolicyMatch::kYes;
      return key_name_ != "aws:sourceip" && pattern->fixed() && !everybody;
    }
    if (const auto* arn = std::get_if<Arn>(&value)) {
      return std::all_of(arn->begin(), arn->end(), [](const auto& each) { return each.fixed(); });
    }
    const auto* network = std::get_if<PolicyNetwork>(&value);
    return network != nullptr && key_name_ == "aws:sourceip" && narrow(*network);
  });
}

}  // namespace drumlin::auth

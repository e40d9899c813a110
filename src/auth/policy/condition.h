// One test of a policy's Condition: an operator, a key, and the values to compare with. Internal to
// the room.
// https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_policies_elements_condition_operators.html
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "auth/policy/pattern.h"
#include "auth/policy/values.h"
#include "base/status.h"

namespace drumlin::auth {

class PolicyCondition {
 public:
  // `variables`: the policy's version supports variables. kInvalidArgument with AWS's message.
  // `known`: the key, if policy_key() does not know it.
  static Result<PolicyCondition> parse(std::string_view op, std::string_view key,
                                       const std::vector<std::string>& values, bool variables,
                                       std::optional<PolicyKeyName> known = std::nullopt);

  // `allows`: the statement's effect is Allow. If a variable has no value, a negated test holds for
  // a Deny and fails for an Allow, so it never grants access.
  bool holds(const PolicyContext& context, bool allows) const;

  // Whether `key` is the condition's key, or a variable in one of its values.
  bool asks_about(PolicyKey key) const;
  // Whether it holds by matching a value that has this variable.
  bool looks_for(PolicyKey variable) const;

  // Whether the key never has a value here, though it might have one at Amazon.
  bool is_unsupported() const { return key_.key == PolicyKey::kUnsupported; }
  PolicyKey key() const { return key_.key; }
  const std::string& key_name() const { return key_name_; }
  // Empty unless the operator compares strings.
  std::vector<PolicyPattern> text_values() const;
  // For a claim of a provider that serves everybody: whether the values select a customer of it.
  bool names_owner() const;

  // Whether the condition restricts the caller's identity or address to a few fixed values. Such a
  // condition keeps a statement with the principal "*" from being public.
  bool limits_callers() const;

 private:
  enum class Test : uint8_t { kText, kArn, kNumber, kDate, kBool, kBinary, kAddress, kNull };
  enum class Order : uint8_t { kEqual, kLess, kLessOrEqual, kGreater, kGreaterOrEqual };
  enum class Set : uint8_t { kNone, kAll, kAny };
  struct Operator {
    std::string_view name;
    Test test;
    bool negated = false;
    Order order = Order::kEqual;
    PolicyPattern::Rules rules = {};
  };
  // The six fields of an ARN.
  using Arn = std::vector<PolicyPattern>;
  using Value = std::variant<PolicyPattern, Arn, double, bool, std::string, PolicyNetwork>;

  static const Operator* find_operator(std::string_view name);
  static Result<Value> parse_value(const Operator& op, const std::string& text, bool variables);
  bool has_variable(PolicyKey key) const;
  bool compare(double found, double wanted) const;
  PolicyMatch match_value(const Value& value, std::string_view found,
                          const PolicyContext& context) const;
  PolicyMatch match_any(std::string_view found, const PolicyContext& context) const;

  const Operator* operator_ = nullptr;
  Set set_ = Set::kNone;
  bool if_exists_ = false;
  PolicyKeyName key_;
  std::string key_name_;  // in lower case, as written
  std::vector<Value> values_;
};

}  // namespace drumlin::auth

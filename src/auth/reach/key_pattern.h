// KeyPattern: a resource of a policy as the set of names that it matches, so that resources can be
// compared with each other. Where a comparison is not exact, its comment says which way it errs.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "auth/policy/pattern.h"

namespace drumlin::auth {

class KeyPattern {
 public:
  static KeyPattern all();
  static KeyPattern starting_with(std::string_view prefix);
  // Fills in the variables whose keys are known. Any other variable stands for any text. Returns
  // nullopt if a known key has no value.
  static std::optional<KeyPattern> of(const PolicyPattern& pattern, const PolicyContext& context,
                                      const std::function<bool(PolicyKey)>& is_known);

  // What may follow `prefix`, which is ASCII, in a name that matches.
  std::vector<KeyPattern> after(std::string_view prefix) const;

  bool has_variables() const;
  bool is_empty() const { return units_.empty(); }
  bool matches_empty() const;
  bool has_byte(char c) const { return units_.find(static_cast<unsigned char>(c)) != units_.npos; }
  std::string fixed_start() const;  // the bytes before the first wildcard or variable
  size_t size() const { return units_.size(); }
  // Whether it matches every name that `other` matches. False in doubt. Takes linear time.
  bool covers(const KeyPattern& other) const;
  // Whether some name matches both. True in doubt. Takes linear time.
  bool may_overlap(const KeyPattern& other) const;
  // In the syntax of policies.
  std::string text() const;

  bool operator==(const KeyPattern&) const = default;

 private:
  static constexpr char16_t kStar = PolicyPattern::kStar;
  static constexpr char16_t kOne = PolicyPattern::kOne;
  static constexpr char16_t kVariable = PolicyPattern::kVariable;

  static bool is_any_text(char16_t unit) { return unit == kStar || unit >= kVariable; }
  template <typename Iterator>
  static bool ends_agree(Iterator a, Iterator a_end, Iterator b, Iterator b_end);

  std::u16string units_;  // as those of PolicyPattern
  std::vector<std::string> variables_;
};

}  // namespace drumlin::auth

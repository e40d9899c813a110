#include "auth/reach/key_pattern.h"

#include <algorithm>
#include <set>

#include "auth/policy/names.h"

namespace drumlin::auth {
namespace {

std::string name_of_variable(const PolicyKeyName& name) {
  for (const PolicyKeyRow& row : policy_keys()) {
    if (row.key == name.key) return std::string(row.name) + (row.tagged ? "/" + name.tag : "");
  }
  return {};
}

}  // namespace

KeyPattern KeyPattern::all() {
  return starting_with({});
}

KeyPattern KeyPattern::starting_with(std::string_view prefix) {
  KeyPattern out;
  for (const char c : prefix)
    out.units_.push_back(static_cast<unsigned char>(c));
  out.units_.push_back(kStar);
  return out;
}

std::optional<KeyPattern> KeyPattern::of(const PolicyPattern& pattern, const PolicyContext& context,
                                         const std::function<bool(PolicyKey)>& is_known) {
  KeyPattern out;
  for (const char16_t unit : pattern.units_) {
    if (unit < kVariable) {
      out.units_.push_back(unit);
      continue;
    }
    const PolicyKeyName& name = pattern.variables_[unit - kVariable].name;
    if (!is_known(name.key)) {
      out.units_.push_back(static_cast<char16_t>(kVariable + out.variables_.size()));
      out.variables_.push_back(name_of_variable(name));
      continue;
    }
    const auto value = pattern.value_of(unit, context);
    if (!value) return std::nullopt;
    for (const char c : *value)
      out.units_.push_back(static_cast<unsigned char>(c));
  }
  return out;
}

std::vector<KeyPattern> KeyPattern::after(std::string_view prefix) const {
  // The places in the pattern at which a match can be, as in a nondeterministic automaton.
  std::set<size_t> places = {0};
  for (const char c : prefix) {
    std::set<size_t> next;
    size_t done = 0;
    for (size_t at : places) {
      if (at < done) continue;
      for (; at < units_.size() && is_any_text(units_[at]); ++at)
        next.insert(at);
      if (at < units_.size() && (units_[at] == kOne || units_[at] == static_cast<unsigned char>(c)))
        next.insert(at + 1);
      done = at + 1;
    }
    // A later wildcard matches whatever an earlier place still could.
    const auto wildcard = std::find_if(next.rbegin(), next.rend(), [&](size_t at) {
      return at < units_.size() && is_any_text(units_[at]);
    });
    if (wildcard != next.rend()) next.erase(next.begin(), next.find(*wildcard));
    if (next.empty()) return {};
    places = std::move(next);
  }
  const std::u16string_view head = std::u16string_view(units_).substr(0, prefix.size());
  const bool fixed_head = std::none_of(head.begin(), head.end(), is_any_text);
  std::vector<KeyPattern> out;
  for (const size_t at : places) {
    KeyPattern& rest = out.emplace_back(*this);
    rest.units_.erase(0, at);
    // The prefix may have taken a part of this variable's value.
    if (!fixed_head && !rest.is_empty() && rest.units_[0] >= kVariable) rest.units_[0] = kStar;
  }
  return out;
}

bool KeyPattern::has_variables() const {
  return std::any_of(units_.begin(), units_.end(), [](char16_t unit) { return unit >= kVariable; });
}

bool KeyPattern::matches_empty() const {
  return std::all_of(units_.begin(), units_.end(), is_any_text);
}

std::string KeyPattern::fixed_start() const {
  std::string out;
  for (size_t i = 0; i < size() && units_[i] < kStar; ++i)
    out.push_back(static_cast<char>(units_[i]));
  return out;
}

// Matches the other pattern as if it were a text, in which only a star can take a wildcard.
bool KeyPattern::covers(const KeyPattern& other) const {
  constexpr size_t kNone = std::u16string::npos;
  constexpr char16_t kFirstNonAscii = 0x80;
  const std::u16string& text = other.units_;
  const auto takes = [](char16_t own, char16_t unit) {
    return own < kVariable && (own == unit || (own == kOne && unit < kFirstNonAscii));
  };
  size_t p = 0;
  size_t t = 0;
  size_t star = kNone;
  size_t taken = 0;
  for (size_t steps = 8 * (size() + other.size() + 1); steps > 0; --steps) {
    if (p < size() && units_[p] == kStar) {
      star = ++p;
      taken = t;
      if (p == size()) return true;
    } else if (t == text.size()) {
      return p == size();
    } else if (p < size() && takes(units_[p], text[t])) {
      ++p;
      ++t;
    } else if (star == kNone) {
      return false;
    } else {
      p = star;
      t = ++taken;
    }
  }
  return false;
}

template <typename Iterator>
bool KeyPattern::ends_agree(Iterator a, Iterator a_end, Iterator b, Iterator b_end) {
  for (; a != a_end && b != b_end; ++a, ++b) {
    if (*a >= kStar || *b >= kStar) return true;
    if (*a != *b) return false;
  }
  return std::all_of(a, a_end, is_any_text) && std::all_of(b, b_end, is_any_text);
}

bool KeyPattern::may_overlap(const KeyPattern& other) const {
  const std::u16string& others = other.units_;
  return ends_agree(units_.begin(), units_.end(), others.begin(), others.end()) &&
         ends_agree(units_.rbegin(), units_.rend(), others.rbegin(), others.rend());
}

std::string KeyPattern::text() const {
  std::string out;
  for (const char16_t unit : units_) {
    if (unit >= kVariable) {
      out += "${" + variables_[unit - kVariable] + "}";
    } else if (unit >= kStar) {
      out += unit == kStar ? '*' : '?';
    } else if (unit == u'*' || unit == u'?' || unit == u'$') {
      out.append("${").append(1, static_cast<char>(unit)).append("}");
    } else {
      out += static_cast<char>(unit);
    }
  }
  return out;
}

}  // namespace drumlin::auth

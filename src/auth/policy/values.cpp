#include "auth/policy/values.h"

#include <algorithm>
#include <charconv>
#include <chrono>
#include <cmath>
#include <string>

#include "auth/canonical.h"
#include "base/text/ascii.h"
#include "base/text/text.h"
#include "base/text/uri.h"

namespace drumlin::auth {
namespace {

// Takes a number of exactly `digits` digits from the front.
std::optional<int> take_number(std::string_view& text, size_t digits) {
  if (text.size() < digits) return std::nullopt;
  int out = 0;
  for (const char c : text.substr(0, digits)) {
    if (c < '0' || c > '9') return std::nullopt;
    out = out * 10 + (c - '0');
  }
  text.remove_prefix(digits);
  return out;
}

bool take_char(std::string_view& text, char wanted) {
  if (!text.starts_with(wanted)) return false;
  text.remove_prefix(1);
  return true;
}

// "Z", "+02:00": the seconds to subtract.
std::optional<int> take_zone(std::string_view text) {
  if (text == "Z") return 0;
  const bool east = text.starts_with('+');
  if (!east && !text.starts_with('-')) return std::nullopt;
  text.remove_prefix(1);
  const auto hours = take_number(text, 2);
  const bool colon = take_char(text, ':');
  const auto minutes = take_number(text, 2);
  if (!hours || !colon || !minutes || !text.empty() || *hours > 23 || *minutes > 59) {
    return std::nullopt;
  }
  return (*hours * 3600 + *minutes * 60) * (east ? 1 : -1);
}

// "T10:30:00.5Z", in seconds since midnight.
std::optional<double> time_of_day(std::string_view text) {
  if (!take_char(text, 'T')) return std::nullopt;
  const auto hours = take_number(text, 2);
  const bool colon = take_char(text, ':');
  const auto minutes = take_number(text, 2);
  if (!hours || !colon || !minutes || *hours > 23 || *minutes > 59) return std::nullopt;
  double seconds = 0;
  if (take_char(text, ':')) {
    const auto whole = take_number(text, 2);
    if (!whole || *whole > 60) return std::nullopt;
    seconds = *whole;
    if (take_char(text, '.')) {
      double unit = 0.1;
      size_t digits = 0;
      for (; !text.empty() && text[0] >= '0' && text[0] <= '9'; text.remove_prefix(1), ++digits) {
        seconds += (text[0] - '0') * unit;
        unit /= 10;
      }
      if (digits == 0) return std::nullopt;
    }
  }
  const auto zone = take_zone(text);
  if (!zone) return std::nullopt;
  return *hours * 3600 + *minutes * 60 + seconds - *zone;
}

std::optional<double> iso_date(std::string_view text) {
  const auto year = take_number(text, 4);
  if (!year) return std::nullopt;
  int month = 1;
  int day = 1;
  bool has_day = false;
  if (take_char(text, '-')) {
    const auto given = take_number(text, 2);
    if (!given) return std::nullopt;
    month = *given;
    if (take_char(text, '-')) {
      const auto given_day = take_number(text, 2);
      if (!given_day) return std::nullopt;
      day = *given_day;
      has_day = true;
    }
  }
  const std::chrono::year_month_day date(std::chrono::year(*year),
                                         std::chrono::month(static_cast<unsigned>(month)),
                                         std::chrono::day(static_cast<unsigned>(day)));
  if (!date.ok()) return std::nullopt;
  const double midnight =
      static_cast<double>(std::chrono::sys_days(date).time_since_epoch().count()) * 86400;
  if (text.empty()) return midnight;
  const auto since = has_day ? time_of_day(text) : std::nullopt;
  return since ? std::optional(midnight + *since) : std::nullopt;
}

bool parse_v4(std::string_view text, uint8_t* out) {
  for (int i = 0; i < 4; ++i) {
    const size_t size = i < 3 ? text.find('.') : text.size();
    if (size == std::string_view::npos) return false;
    const auto byte = parse_unsigned(text.substr(0, size));
    // A leading zero could mean that the number is octal.
    if (!byte || *byte > UINT8_MAX || (size > 1 && text[0] == '0')) return false;
    *out++ = static_cast<uint8_t>(*byte);
    text.remove_prefix(std::min(size + 1, text.size()));
  }
  return true;
}

// The groups on one side of "::", or all of them. Nothing: malformed.
std::optional<std::vector<uint8_t>> parse_groups(std::string_view text, bool last) {
  std::vector<uint8_t> out;
  if (text.empty()) return out;
  const std::vector<std::string_view> groups = split(text, ':');
  for (size_t i = 0; i < groups.size(); ++i) {
    const std::string_view group = groups[i];
    if (last && i + 1 == groups.size() && group.find('.') != std::string_view::npos) {
      out.resize(out.size() + 4);
      if (!parse_v4(group, &out[out.size() - 4])) return std::nullopt;
      continue;
    }
    const auto value = parse_unsigned(group, 16);
    if (!value || group.size() > 4) return std::nullopt;
    out.push_back(static_cast<uint8_t>(*value >> 8));
    out.push_back(static_cast<uint8_t>(*value & 0xff));
  }
  return out;
}

// RFC 4291, 2.2.
bool parse_v6(std::string_view text, std::array<uint8_t, 16>& out) {
  const size_t gap = text.find("::");
  const bool has_gap = gap != std::string_view::npos;
  const auto before = parse_groups(text.substr(0, gap), !has_gap);
  const auto after = parse_groups(has_gap ? text.substr(gap + 2) : std::string_view(), true);
  if (!before || !after) return false;
  const size_t given = before->size() + after->size();
  if (has_gap ? given > 14 : given != 16) return false;
  std::copy(before->begin(), before->end(), out.begin());
  std::copy(after->begin(), after->end(), out.end() - static_cast<ptrdiff_t>(after->size()));
  return true;
}

constexpr std::array<uint8_t, 12> kMapped = {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff};

}  // namespace

std::optional<double> policy_number(std::string_view text) {
  if (text.starts_with('+')) text.remove_prefix(1);
  double out = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), out);
  const bool valid = error == std::errc() && end == text.data() + text.size();
  return valid && std::isfinite(out) ? std::optional(out) : std::nullopt;
}

std::optional<double> policy_date(std::string_view text) {
  const bool digits = std::all_of(text.begin(), text.end(), is_digit);
  return digits && text.size() > 4 ? policy_number(text) : iso_date(text);
}

std::optional<bool> policy_bool(std::string_view text) {
  const std::string word = lower(text);
  if (word == "true") return true;
  return word == "false" ? std::optional(false) : std::nullopt;
}

std::optional<PolicyNetwork> PolicyNetwork::parse(std::string_view text) {
  const auto [address, prefix] = cut(text, '/');
  PolicyNetwork out;
  out.v4_ = address.find(':') == std::string_view::npos;
  if (!(out.v4_ ? parse_v4(address, out.bytes_.data()) : parse_v6(address, out.bytes_))) {
    return std::nullopt;
  }
  const unsigned whole = out.v4_ ? 32 : 128;
  out.bits_ = whole;
  if (address.size() < text.size()) {
    const auto bits = parse_unsigned(prefix);
    if (!bits || *bits > whole) return std::nullopt;
    out.bits_ = static_cast<unsigned>(*bits);
  }
  if (!out.v4_ && out.bits_ >= 96 &&
      std::equal(kMapped.begin(), kMapped.end(), out.bytes_.begin())) {
    std::copy(out.bytes_.begin() + 12, out.bytes_.end(), out.bytes_.begin());
    out.v4_ = true;
    out.bits_ -= 96;
  }
  return out;
}

bool PolicyNetwork::contains(const PolicyNetwork& other) const {
  if (v4_ != other.v4_) return false;
  const size_t whole = bits_ / 8;
  const auto first = bytes_.begin();
  if (!std::equal(first, first + static_cast<ptrdiff_t>(whole), other.bytes_.begin())) return false;
  const unsigned rest = bits_ % 8;
  return rest == 0 || ((bytes_[whole] ^ other.bytes_[whole]) >> (8 - rest)) == 0;
}

}  // namespace drumlin::auth

#include "api/archive/entry_names.h"

#include <fmt/format.h>

#include <utility>

#include "base/text/utf8.h"

namespace drumlin::api {
namespace {

// Encodes what is unsafe, and the characters in `also`.
std::string encoded_segment(std::string_view segment, std::string_view also) {
  if (segment.empty()) return "%";
  // Windows ignores dots and spaces at the end of a name.
  const bool only_dots = segment.find_first_not_of(". ") == std::string_view::npos;
  const bool is_text = valid_utf8(segment);
  const auto byte_at = [&](size_t i) -> unsigned {
    return i < segment.size() ? static_cast<unsigned char>(segment[i]) : 0;
  };
  const auto begins_c1_control = [&](size_t i) {
    return byte_at(i) == 0xc2 && byte_at(i + 1) < 0xa0;
  };
  const bool begins_with_letter = (byte_at(0) | 0x20U) >= 'a' && (byte_at(0) | 0x20U) <= 'z';
  std::string out;
  for (size_t i = 0; i < segment.size(); ++i) {
    const unsigned byte = byte_at(i);
    const bool control =
        byte < ' ' || byte == 0x7f || begins_c1_control(i) || (i > 0 && begins_c1_control(i - 1));
    const bool drive = i == 1 && byte == ':' && begins_with_letter;
    if (only_dots || control || drive || byte == '\\' || (byte >= 0x80 && !is_text) ||
        also.find(segment[i]) != std::string_view::npos) {
      out += fmt::format("%{:02X}", byte);
    } else {
      out += segment[i];
    }
  }
  return out;
}

}  // namespace

EntryNames::EntryNames(FirstKeyFrom first_key_from) : first_key_from_(std::move(first_key_from)) {}

bool EntryNames::has_folder(const std::string& key) const {
  const std::string prefix = key + "/";
  return first_key_from_(prefix).starts_with(prefix);
}

// Renamed segments differ from each other because the encoding can be reversed, and because a file
// that shares its key with a folder gets odd numbers, and all others even ones.
std::string EntryNames::segment_name(std::string_view segment, bool is_file) const {
  const bool shares_key = is_file && has_folder(key_ + std::string(segment));
  if (!shares_key && encoded_segment(segment, "") == segment) return std::string(segment);
  const std::string stem = encoded_segment(segment, "%~");
  for (size_t number = shares_key ? 1 : 0;; number += 2) {
    std::string name = number == 0 ? stem : fmt::format("{}~{}", stem, number);
    const std::string sibling = key_ + name;
    if (first_key_from_(sibling) != sibling && !has_folder(sibling)) return name;
  }
}

std::string EntryNames::name_of(std::string_view key, bool is_folder) {
  while (!key.starts_with(key_)) {
    folders_.pop_back();
    key_.resize(folders_.back().key_size);
    name_.resize(folders_.back().name_size);
  }
  key.remove_prefix(key_.size());
  for (size_t slash = key.find('/'); slash != std::string_view::npos; slash = key.find('/')) {
    name_ += segment_name(key.substr(0, slash), /*is_file=*/false) + "/";
    key_ += key.substr(0, slash + 1);
    folders_.push_back({key_.size(), name_.size()});
    key.remove_prefix(slash + 1);
  }
  return is_folder ? name_ : name_ + segment_name(key, /*is_file=*/true);
}

}  // namespace drumlin::api

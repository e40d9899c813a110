// Small operations on text. Case and white space are those of ASCII, whatever the locale.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace drumlin {

// Nothing unless all of `text` is digits of a number that fits: no sign, prefix or blank.
std::optional<uint64_t> parse_unsigned(std::string_view text, int base = 10);

std::string lower(std::string_view text);

// `text` without any of `characters` at its ends.
std::string_view trim(std::string_view text, std::string_view characters = " \t");

// The pieces between separators, empty ones included: n separators give n + 1 pieces.
std::vector<std::string_view> split(std::string_view text, char separator);

std::string join(const std::vector<std::string>& names, std::string_view separator = ", ");

// Removes the text up to the next separator, and that too. Returns it without the separator.
std::string_view take_until(std::string_view& text, char separator);

// "1 node", "2 nodes".
std::string with_noun(uint64_t count, std::string_view noun);

// 64 digits in lower case, as of SHA-256.
bool is_hex_digest(std::string_view text);

// The text of a file as UTF-8 with plain line ends: without a byte-order mark, converted from
// UTF-16 if such a mark says so, and with '\n' for the line ends of Windows.
std::string text_of(std::string_view file);

}  // namespace drumlin

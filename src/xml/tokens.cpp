#include "xml/tokens.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdint>
#include <utility>

#include "base/text/ascii.h"
#include "base/text/text.h"
#include "xml/element.h"

namespace drumlin {
namespace {

using namespace std::string_view_literals;

constexpr uint32_t kLastCharacter = 0x10ffff;

bool skip(std::string_view& text, std::string_view prefix) {
  if (!text.starts_with(prefix)) return false;
  text.remove_prefix(prefix.size());
  return true;
}

bool begins_name(char c) {
  return is_letter(c) || c == '_' || c == ':' || (c & 0x80) != 0;
}

bool continues_name(char c) {
  return begins_name(c) || (c >= '0' && c <= '9') || c == '-' || c == '.';
}

// Returns an empty view if `text` does not begin with a name.
std::string_view take_name(std::string_view& text) {
  if (text.empty() || !begins_name(text.front())) return {};
  const std::string_view name(text.begin(), std::ranges::find_if_not(text, continues_name));
  text.remove_prefix(name.size());
  return name;
}

bool skip_space(std::string_view& text) {
  const size_t count = std::min(text.find_first_not_of(kXmlSpace), text.size());
  text.remove_prefix(count);
  return count > 0;
}

// ="value" after the name of an attribute.
bool skip_value(std::string_view& text) {
  skip_space(text);
  if (!skip(text, "=")) return false;
  skip_space(text);
  if (!text.starts_with('"') && !text.starts_with('\'')) return false;
  const size_t end = text.find(text.front(), 1);
  if (end == std::string_view::npos) return false;
  text.remove_prefix(end + 1);
  return true;
}

void append_utf8(uint32_t character, std::string& out) {
  constexpr std::array<uint32_t, 4> kLead = {0, 0xc0, 0xe0, 0xf0};
  constexpr std::array<uint32_t, 3> kEnds = {0x80, 0x800, 0x10000};
  auto following = static_cast<size_t>(std::ranges::upper_bound(kEnds, character) - kEnds.begin());
  out += static_cast<char>(kLead.at(following) | (character >> (6 * following)));
  while (following-- > 0)
    out += static_cast<char>(0x80U | ((character >> (6 * following)) & 0x3fU));
}

// `text` is what follows an "&". False: it refers to no character.
bool take_reference(std::string_view& text, std::string& out) {
  static constexpr std::array<std::pair<std::string_view, char>, 5> kEntities = {
      {{"amp;", '&'}, {"lt;", '<'}, {"gt;", '>'}, {"quot;", '"'}, {"apos;", '\''}}};
  for (const auto& [name, character] : kEntities) {
    if (!skip(text, name)) continue;
    out += character;
    return true;
  }
  if (std::string_view digits = text; skip(digits, "#")) {
    const int base = skip(digits, "x") ? 16 : 10;
    uint32_t number = 0;
    const auto read = std::from_chars(digits.data(), digits.data() + digits.size(), number, base);
    digits.remove_prefix(static_cast<size_t>(read.ptr - digits.data()));
    if (read.ec != std::errc::invalid_argument && skip(digits, ";")) {
      if (read.ec != std::errc() || number == 0 || number > kLastCharacter) return false;
      append_utf8(number, out);
      text = digits;
      return true;
    }
  }
  out += '&';
  return true;
}

struct Encoding {
  std::string_view start;  // of a document: a byte order mark, or "<"
  size_t width = 1;        // of a code unit, in bytes
  bool big_endian = false;
};

std::optional<Encoding> encoding_of(std::string_view document) {
  static constexpr std::array kWide = {
      Encoding{"\xff\xfe\0\0"sv, 4, false}, Encoding{"<\0\0\0"sv, 4, false},
      Encoding{"\0\0\xfe\xff"sv, 4, true},  Encoding{"\0\0\0<"sv, 4, true},
      Encoding{"\xff\xfe"sv, 2, false},     Encoding{"<\0"sv, 2, false},
      Encoding{"\xfe\xff"sv, 2, true},      Encoding{"\0<"sv, 2, true}};
  for (const Encoding& each : kWide) {
    if (document.starts_with(each.start)) return each;
  }
  constexpr size_t kDeclarationBytes = 256;
  if (!document.starts_with("<?xml")) return std::nullopt;
  const std::string declaration =
      lower(document.substr(0, std::min(document.find('>'), kDeclarationBytes)));
  for (const char* name : {"\"iso-8859-1\"", "'iso-8859-1'", "\"latin1\"", "'latin1'"}) {
    if (declaration.find(name) != std::string::npos) return Encoding{};
  }
  return std::nullopt;
}

// REQUIRES: `text` has a whole code unit.
uint32_t take_unit(std::string_view& text, const Encoding& encoding) {
  uint32_t out = 0;
  for (size_t i = 0; i < encoding.width; ++i) {
    out = (out << 8U) |
          static_cast<unsigned char>(text[encoding.big_endian ? i : encoding.width - 1 - i]);
  }
  text.remove_prefix(encoding.width);
  return out;
}

}  // namespace

XmlTokens::XmlTokens(std::string_view document) : rest_(document), size_(document.size()) {
  skip(rest_, "\xef\xbb\xbf");  // byte order mark
}

std::optional<std::string_view> XmlTokens::take_until(std::string_view end) {
  const size_t at = rest_.find(end);
  if (at == std::string_view::npos) return std::nullopt;
  const std::string_view out = rest_.substr(0, at);
  rest_.remove_prefix(at + end.size());
  return out;
}

// REQUIRES: the "<" has been consumed.
XmlTokens::Token XmlTokens::take_tag() {
  const bool ends = skip(rest_, "/");
  const std::string_view name = take_name(rest_);
  while (!name.empty()) {
    const bool spaced = skip_space(rest_);
    if (skip(rest_, ">")) return {ends ? Kind::kEnd : Kind::kStart, name};
    if (ends) break;
    if (skip(rest_, "/>")) {
      empty_element_ = name;
      return {Kind::kStart, name};
    }
    if (!spaced || take_name(rest_).empty() || !skip_value(rest_)) break;
  }
  return {Kind::kMalformed, "A tag is malformed"};
}

XmlTokens::Token XmlTokens::next() {
  if (!empty_element_.empty()) return {Kind::kEnd, std::exchange(empty_element_, {})};
  for (;;) {
    position_ = size_ - rest_.size();
    if (rest_.empty()) return {Kind::kFinished};
    if (!skip(rest_, "<")) {
      const std::string_view text = rest_.substr(0, rest_.find('<'));
      rest_.remove_prefix(text.size());
      return {Kind::kText, text};
    }
    if (skip(rest_, "![CDATA[")) {
      const auto text = take_until("]]>");
      return text ? Token{Kind::kCdata, *text} : Token{Kind::kMalformed, "CDATA does not end"};
    }
    if (skip(rest_, "!--")) {
      if (!take_until("-->")) return {Kind::kMalformed, "A comment does not end"};
    } else if (skip(rest_, "?")) {
      if (!take_until("?>")) return {Kind::kMalformed, "A declaration does not end"};
    } else if (skip(rest_, "!DOCTYPE")) {
      // Its entities would not be expanded, and a key would become another key.
      if (take_until(">").value_or("[").find('[') != std::string_view::npos) {
        return {Kind::kMalformed, "A DOCTYPE with declarations is not supported"};
      }
    } else {
      return take_tag();
    }
  }
}

bool append_xml_text(const XmlTokens::Token& token, std::string& out) {
  const std::string_view special = token.kind == XmlTokens::Kind::kText ? "\0\r&"sv : "\0\r"sv;
  for (std::string_view text = token.text;;) {
    const size_t at = text.find_first_of(special);
    out += text.substr(0, at);
    if (at == std::string_view::npos) return true;
    text.remove_prefix(at);
    if (skip(text, "\r")) {
      skip(text, "\n");
      out += '\n';
    } else if (!skip(text, "&") || !take_reference(text, out)) {
      return false;
    }
  }
}

std::optional<std::string> xml_in_utf8(std::string_view document) {
  const auto encoding = encoding_of(document);
  if (!encoding) return std::nullopt;
  std::string out;
  out.reserve(2 * document.size());
  while (document.size() >= encoding->width) {
    uint32_t character = take_unit(document, *encoding);
    if (encoding->width == 2 && (character & 0xfc00U) == 0xd800 && document.size() >= 2) {
      const uint32_t low = take_unit(document, *encoding);
      const bool paired = (low & 0xfc00U) == 0xdc00;
      character = paired ? 0x10000 + ((character & 0x3ffU) << 10U) + (low & 0x3ffU) : 0;
    }
    // No text may have a NUL, so an invalid character is rejected later.
    append_utf8(character <= kLastCharacter ? character : 0, out);
  }
  return out;
}

}  // namespace drumlin

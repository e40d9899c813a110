#include "server/config/toml_text.h"

#include <fmt/format.h>

#include <algorithm>

#include "server/config/config_file.h"

namespace drumlin::server {
namespace {

constexpr size_t kMaxTomlDepth = 32;
constexpr size_t kMaxTomlItems = 500'000;

// The position of the last character of the string that begins at `at`.
size_t end_of_toml_string(std::string_view text, size_t at) {
  const char quote = text[at];
  const std::string three(3, quote);
  const std::string_view mark = text.substr(at, text.substr(at).starts_with(three) ? 3 : 1);
  for (at += mark.size(); at < text.size(); ++at) {
    if (quote == '"' && text[at] == '\\') {
      ++at;
    } else if (text.substr(at).starts_with(mark)) {
      // A string of several lines may end with quotes of its own.
      return mark.size() == 1 ? at : std::min(text.find_first_not_of(quote, at), text.size()) - 1;
    }
  }
  return text.size();
}

// Looks only at the punctuation outside strings and comments. Other mistakes are for the parser.
Status check_toml_limits(std::string_view text, std::string_view file_name) {
  size_t key_parts = 1;
  size_t brackets = 0;
  size_t items = 0;
  for (size_t at = 0; at < text.size(); ++at) {
    const char c = text[at];
    const auto is_one_of = [c](std::string_view all) {
      return all.find(c) != std::string_view::npos;
    };
    if (c == '#') at = std::min(text.find('\n', at), text.size()) - 1;
    if (is_one_of("\"'")) at = end_of_toml_string(text, at);
    if (c == '.') ++key_parts;
    if (is_one_of("\n=,")) key_parts = 1;
    if (is_one_of("[{")) ++brackets;
    if (is_one_of("]}") && brackets > 0) --brackets;
    if (is_one_of(".=,[{")) ++items;
    const auto beyond = [&](size_t limit, std::string_view of) {
      return bad_input(fmt::format("{}:{}: this exceeds the limit of {} {}", file_name,
                                   std::ranges::count(text.substr(0, at), '\n') + 1, limit, of));
    };
    if (key_parts > kMaxTomlDepth) return beyond(kMaxTomlDepth, "parts of a dotted key");
    if (brackets > kMaxTomlDepth) return beyond(kMaxTomlDepth, "nested lists and tables");
    if (items > kMaxTomlItems) return beyond(kMaxTomlItems, "tables and values in a file");
  }
  return {};
}

}  // namespace

Result<toml::table> parse_toml(std::string_view text, std::string_view file_name) {
  DRUMLIN_TRY(check_toml_limits(text, file_name));
  try {
    return toml::parse(text, file_name);
  } catch (const toml::parse_error& e) {
    return bad_input(fmt::format("{}:{}: {}", file_name, e.source().begin.line, e.description()));
  }
}

}  // namespace drumlin::server

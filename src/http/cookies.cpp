#include "http/cookies.h"

#include "base/text/text.h"
#include "base/text/uri.h"

namespace drumlin::http {

std::optional<std::string_view> only_cookie(const Headers& headers, std::string_view name) {
  std::optional<std::string_view> out;
  for (const std::string_view line : headers.all("Cookie")) {
    for (const std::string_view pair : split(line, ';')) {
      const auto [each, value] = cut(pair, '=');
      if (trim(each) != name) continue;
      if (out) return std::nullopt;
      out = trim(value, " \t\"");
    }
  }
  return out;
}

}  // namespace drumlin::http

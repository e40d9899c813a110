#include "base/text/source_id.h"
#include "base/text/ascii.h"

#include <algorithm>

namespace drumlin {

bool is_source_id(std::string_view text) {
  constexpr std::string_view kUuid = "xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx";
  constexpr size_t kAmazonBytes = 32;
  const auto in_uuid = [](char c, char place) {
    return place == '-' ? c == '-' : (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f');
  };
  const auto of_amazon = [](char c) {
    return is_alphanumeric(c) || c == '.' || c == '_' || c == '-';
  };
  return std::ranges::equal(text, kUuid, in_uuid) ||
         (text.size() == kAmazonBytes && std::ranges::all_of(text, of_amazon));
}

}  // namespace drumlin

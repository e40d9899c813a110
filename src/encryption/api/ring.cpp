#include "encryption/api/ring.h"

#include <algorithm>
#include <utility>

#include "base/hash/aead.h"
#include "base/hash/digest.h"
#include "base/text/text.h"

namespace drumlin::encryption {
namespace {

constexpr std::string_view kBlanks = " \t\r";

// The next word of a line.
std::string_view take_word(std::string_view& line) {
  line.remove_prefix(std::min(line.find_first_not_of(kBlanks), line.size()));
  const size_t end = std::min(line.find_first_of(kBlanks), line.size());
  const std::string_view word = line.substr(0, end);
  line.remove_prefix(end);
  return word;
}

}  // namespace

Result<Ring> Ring::parse(std::string_view text) {
  Ring out;
  constexpr std::string_view kByteOrderMark = "\xef\xbb\xbf";
  if (text.starts_with(kByteOrderMark)) text.remove_prefix(kByteOrderMark.size());
  for (int number = 1; !text.empty(); ++number) {
    const size_t end = std::min(text.find('\n'), text.size());
    std::string_view line = text.substr(0, end);
    text.remove_prefix(std::min(end + 1, text.size()));
    const auto wrong = [&](const char* what) {
      return Status(Code::kInvalidArgument, "line " + std::to_string(number) + ": " + what);
    };
    const std::string name(take_word(line));
    if (name.empty() || name.front() == '#') continue;
    std::string key;
    const bool read = base64_decode(take_word(line), key) && key.size() == kAeadKeyBytes;
    const std::string_view rest = take_word(line);
    if (!read || (!rest.empty() && rest.front() != '#')) {
      return wrong(
          "a key is a name and 32 bytes in base64, as \"openssl rand -base64 32\" makes them");
    }
    const bool known = std::any_of(out.keys_.begin(), out.keys_.end(),
                                   [&](const Key& each) { return each.name == name; });
    if (known) return wrong("the name comes twice");
    out.add(name, std::move(key));
  }
  return out;
}

std::string Ring::fingerprint() const {
  std::string out;
  for (const Key& key : keys_)
    out += hex(hmac_sha256(key.bytes, "fingerprint of " + key.name));
  return out;
}

Result<std::string> Ring::wrapping_key(std::string_view wrapper, Kind kind,
                                       std::string_view name) const {
  const auto found = std::find_if(keys_.begin(), keys_.end(),
                                  [&](const Key& each) { return each.name == wrapper; });
  if (found == keys_.end()) {
    return Status(Code::kNotFound,
                  "the key ring has no key \"" + std::string(wrapper) +
                      "\", which is needed for this object: put it back into the file of "
                      "encryption.key_file");
  }
  const std::string purpose =
      std::string(kind == Kind::kNamed ? "drumlin named key " : "drumlin objects").append(name);
  return std::string(as_view(hmac_sha256(found->bytes, purpose)));
}

}  // namespace drumlin::encryption

#include "s3/protocol/tags.h"

#include <algorithm>
#include <set>

#include "base/text/ascii.h"
#include "base/text/uri.h"
#include "s3/protocol/uri.h"
#include "s3/xml.h"

namespace drumlin::s3 {
namespace {

constexpr size_t kMaxInKey = 128;    // characters
constexpr size_t kMaxInValue = 256;  // characters
constexpr std::string_view kMarks = " +-=._:/@";

size_t characters(std::string_view utf8) {
  return static_cast<size_t>(
      std::count_if(utf8.begin(), utf8.end(), [](char c) { return (c & 0xc0) != 0x80; }));
}

// Amazon allows letters, digits and spaces of all languages; beyond ASCII we take any character.
bool is_tag_text(std::string_view text, size_t max) {
  return valid_utf8(text) && characters(text) <= max &&
         std::all_of(text.begin(), text.end(), [](char c) {
           return (c & 0x80) != 0 || is_alphanumeric(c) || kMarks.find(c) != std::string_view::npos;
         });
}

Check check(const shard::Pairs& tags, size_t max = kMaxTags) {
  if (tags.size() > max) {
    return Error(ErrorCode::kBadRequest,
                 (max == kMaxTags ? "Object tags cannot be greater than "
                                  : "Bucket tag count cannot be greater than ") +
                     std::to_string(max));
  }
  std::set<std::string_view> keys;
  for (const auto& [key, value] : tags) {
    if (!keys.insert(key).second) {
      return Error(ErrorCode::kInvalidTag, "Cannot provide multiple Tags with the same key")
          .with("TagKey", key);
    }
    if (key.starts_with("aws:")) {
      return Error(ErrorCode::kInvalidTag, "Your TagKey cannot be prefixed with aws:")
          .with("TagKey", key);
    }
    if (key.empty() || !is_tag_text(key, kMaxInKey)) {
      return Error(ErrorCode::kInvalidTag, "The TagKey you have provided is invalid")
          .with("TagKey", key);
    }
    if (!is_tag_text(value, kMaxInValue)) {
      return Error(ErrorCode::kInvalidTag, "The TagValue you have provided is invalid")
          .with("TagKey", key)
          .with("TagValue", value);
    }
  }
  return good();
}

bool has_duplicates(const shard::Pairs& tags) {
  std::set<std::string_view> keys;
  return !std::all_of(tags.begin(), tags.end(),
                      [&](const auto& tag) { return keys.insert(tag.first).second; });
}

}  // namespace

Outcome<shard::Pairs> tags_of(const http::Headers& headers) {
  const std::string_view text = headers.get(kTaggingHeader);
  std::optional<Parameters> tags = parse_query(text);
  if (!tags || has_duplicates(*tags)) {
    return invalid_argument(
        "The header 'x-amz-tagging' shall be encoded as UTF-8 then URLEncoded URL query parameters "
        "without tag name duplicates.",
        kTaggingHeader, text);
  }
  DRUMLIN_S3_TRY(check(*tags));
  return std::move(*tags);
}

Outcome<shard::Pairs> tags_in(std::string_view document, size_t max) {
  DRUMLIN_S3_ASSIGN(const XmlElement root, read_xml(document, "Tagging"));
  if (root.children.empty()) return malformed_xml("TagSet is missing.");
  return tags_in(root.children.front(), max);
}

Outcome<shard::Pairs> tags_in(const XmlElement& set, size_t max) {
  shard::Pairs out;
  for (const XmlElement& tag : set.children) {
    const auto& parts = tag.children;
    if (parts.size() != 2) return malformed_xml("A Tag needs Key and Value.");
    auto& [key, value] = out.emplace_back();
    for (const XmlElement& part : parts)
      (part.name == "Key" ? key : value) = part.text;
  }
  DRUMLIN_S3_TRY(check(out, max));
  return out;
}

std::string tagging_header(const shard::Pairs& tags) {
  std::string out;
  for (const auto& [key, value] : tags) {
    if (!out.empty()) out += "&";
    out += percent_encode(key, false) + "=" + percent_encode(value, false);
  }
  return out;
}

Result<std::string> readable_tags(store::Store& store, store::GetObject get, store::Call call) {
  call.access.action =
      get.id ? auth::Action("s3:GetObjectVersionTagging") : auth::Action("s3:GetObjectTagging");
  const auto got = store.ask(std::move(get), call);
  if (got.is(Code::kPermissionDenied)) return std::string();
  if (!got.ok()) return got.status();
  return tagging_header(got->object.attributes.tags);
}

std::string tagging_document(const shard::Pairs& tags) {
  XmlDocument document("Tagging", kNamespace);
  const XmlNode set = document.root().child("TagSet");
  set.set_text({});
  for (const auto& [key, value] : tags) {
    const XmlNode tag = set.child("Tag");
    tag.text("Key", key);
    tag.text("Value", value);
  }
  return document.to_string();
}

}  // namespace drumlin::s3

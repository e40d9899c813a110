#include "s3/lifecycle.h"

#include <algorithm>
#include <charconv>
#include <set>
#include <utility>

#include "auth/policy_values.h"
#include "base/digest.h"
#include "http/date.h"
#include "s3/tags.h"
#include "s3/uri.h"
#include "s3/xml.h"

namespace drumlin::s3 {
namespace {

using lifecycle::Rule;

constexpr size_t kMaxLifecycleElements = 40'000;
constexpr size_t kMostRules = 1000;
constexpr int kMostIdCharacters = 255;
constexpr int64_t kDaySeconds = 86'400;
constexpr double kEndOfYear9999 = 253'402'300'800;
constexpr std::string_view kLeastHeader = "x-amz-transition-default-minimum-object-size";
constexpr std::string_view kLeastOfAll = "all_storage_classes_128K";
constexpr std::string_view kLeastVaries = "varies_by_storage_class";
// Behind the document, where clients and earlier releases pass over it.
constexpr std::string_view kVariesMark = "<!--varies_by_storage_class-->";

const XmlElement* element_in(const XmlElement& parent, std::string_view name) {
  const auto it = std::find_if(parent.children.begin(), parent.children.end(),
                               [&](const XmlElement& each) { return each.name == name; });
  return it == parent.children.end() ? nullptr : &*it;
}

template <typename T>
Outcome<T> number_in(const XmlElement& element, T least) {
  T out = 0;
  const std::string& text = element.text;
  const auto read = std::from_chars(text.data(), text.data() + text.size(), out);
  if (read.ec != std::errc() || read.ptr != text.data() + text.size()) {
    const bool negative = text.starts_with("-");
    if (!negative) return ErrorCode::kMalformedXml;
    out = 0;
  }
  if (out >= least && !text.starts_with("-")) return out;
  return Error(ErrorCode::kInvalidArgument,
               "'" + element.name + "' for a lifecycle action must be a positive integer");
}

Check read_condition(const XmlElement& element, lifecycle::Filter& out) {
  if (element.name == "Prefix") {
    out.prefix = element.text;
    return good();
  }
  if (element.name == "Tag") {
    const XmlElement* const key = element_in(element, "Key");
    const XmlElement* const value = element_in(element, "Value");
    if (key == nullptr || value == nullptr) return ErrorCode::kMalformedXml;
    const auto same = [&](const auto& tag) { return tag.first == key->text; };
    if (std::any_of(out.tags.begin(), out.tags.end(), same)) {
      return Error(ErrorCode::kInvalidRequest, "Duplicate Tag Keys are not allowed.");
    }
    out.tags.emplace_back(key->text, value->text);
    return good();
  }
  if (element.name == "ObjectSizeGreaterThan") {
    DRUMLIN_S3_ASSIGN(out.larger_than, number_in<uint64_t>(element, 0));
    return good();
  }
  if (element.name == "ObjectSizeLessThan") {
    DRUMLIN_S3_ASSIGN(out.smaller_than, number_in<uint64_t>(element, 1));
    return good();
  }
  return ErrorCode::kMalformedXml;
}

// One condition, or several in <And>.
Check read_filter(const XmlElement& filter, lifecycle::Filter& out) {
  if (filter.children.size() > 1) return ErrorCode::kMalformedXml;
  if (filter.children.empty()) return good();
  const XmlElement& only = filter.children.front();
  if (only.name != "And") return read_condition(only, out);
  for (const XmlElement& each : only.children)
    DRUMLIN_S3_TRY(read_condition(each, out));
  if (out.larger_than && out.smaller_than && *out.larger_than >= *out.smaller_than) {
    return Error(ErrorCode::kInvalidRequest,
                 "'ObjectSizeGreaterThan' must be less than 'ObjectSizeLessThan'.");
  }
  return good();
}

Outcome<WallTime> date_in(std::string_view text) {
  const auto seconds = auth::policy_date(text);
  if (!seconds || *seconds < 0 || *seconds > kEndOfYear9999) return ErrorCode::kMalformedXml;
  const auto whole = static_cast<int64_t>(*seconds);
  if (whole % kDaySeconds != 0) {
    return Error(ErrorCode::kInvalidArgument, "'Date' must be at midnight GMT");
  }
  const auto last = std::chrono::floor<std::chrono::seconds>(lifecycle::kNeverDue);
  if (whole > last.time_since_epoch().count()) return lifecycle::kNeverDue;
  return WallTime(std::chrono::seconds(whole));
}

Check read_expiration(const XmlElement& element, Rule& rule) {
  if (element.children.size() != 1) return ErrorCode::kMalformedXml;
  const XmlElement& what = element.children.front();
  if (what.name == "Days") {
    DRUMLIN_S3_ASSIGN(rule.days, number_in<uint32_t>(what, 1));
  } else if (what.name == "Date") {
    DRUMLIN_S3_ASSIGN(rule.date, date_in(what.text));
  } else if (what.name == "ExpiredObjectDeleteMarker") {
    rule.lonely_markers = http::iequals(what.text, "true");
  } else {
    return ErrorCode::kMalformedXml;
  }
  return good();
}

Check read_noncurrent(const XmlElement& element, Rule& rule) {
  for (const XmlElement& field : element.children) {
    if (field.name == "NoncurrentDays") {
      DRUMLIN_S3_ASSIGN(rule.noncurrent_days, number_in<uint32_t>(field, 1));
    } else if (field.name == "NewerNoncurrentVersions") {
      DRUMLIN_S3_ASSIGN(rule.keeps, number_in<uint32_t>(field, 1));
    } else {
      return ErrorCode::kMalformedXml;
    }
  }
  return rule.noncurrent_days ? good() : Check(ErrorCode::kMalformedXml);
}

// Text where elements belong, elements where text belongs, or a repeated element would be passed
// over, and the rule would then delete more than was meant.
bool well_shaped(const XmlElement& element) {
  static const std::set<std::string_view> kOfElements = {"Rule",
                                                         "Filter",
                                                         "And",
                                                         "Tag",
                                                         "Expiration",
                                                         "NoncurrentVersionExpiration",
                                                         "AbortIncompleteMultipartUpload"};
  if (element.name.ends_with("Transition")) return true;  // refused as not implemented
  if (!kOfElements.contains(element.name)) return element.children.empty();
  if (element.text.find_first_not_of(" \t\r\n") != std::string::npos) return false;
  std::set<std::string_view> seen;
  return std::ranges::all_of(element.children, [&](const XmlElement& child) {
    const bool repeats = child.name == "Tag" || child.name.ends_with("Transition");
    return (repeats || seen.insert(child.name).second) && well_shaped(child);
  });
}

Outcome<Rule> read_rule(const XmlElement& element) {
  Rule out;
  bool acts = false;
  for (const XmlElement& field : element.children) {
    if (field.name == "ID") {
      out.id = field.text;
    } else if (field.name == "Status") {
      if (field.text != "Enabled" && field.text != "Disabled") return ErrorCode::kMalformedXml;
      out.enabled = field.text == "Enabled";
    } else if (field.name == "Prefix") {
      out.filter.prefix = field.text;
    } else if (field.name == "Filter") {
      DRUMLIN_S3_TRY(read_filter(field, out.filter));
    } else if (field.name == "Expiration") {
      DRUMLIN_S3_TRY(read_expiration(field, out));
      acts = true;
    } else if (field.name == "NoncurrentVersionExpiration") {
      DRUMLIN_S3_TRY(read_noncurrent(field, out));
      acts = true;
    } else if (field.name == "AbortIncompleteMultipartUpload") {
      const XmlElement* const days = element_in(field, "DaysAfterInitiation");
      if (days == nullptr) return ErrorCode::kMalformedXml;
      DRUMLIN_S3_ASSIGN(out.upload_days, number_in<uint32_t>(*days, 1));
      acts = true;
    } else if (field.name == "Transition" || field.name == "NoncurrentVersionTransition") {
      return not_implemented("A transition to another storage class");
    } else {
      return ErrorCode::kMalformedXml;
    }
  }
  // One of the two, and not neither: a rule for all objects must say so.
  const bool one =
      (element_in(element, "Prefix") != nullptr) != (element_in(element, "Filter") != nullptr);
  if (element_in(element, "Status") == nullptr || !one) return ErrorCode::kMalformedXml;
  if (!acts) {
    return Error(ErrorCode::kInvalidRequest,
                 "At least one action needs to be specified in a rule.");
  }
  const auto begins_character = [](char c) { return (c & 0xc0) != 0x80; };
  if (std::count_if(out.id.begin(), out.id.end(), begins_character) > kMostIdCharacters) {
    return Error(ErrorCode::kInvalidArgument, "ID length should not exceed allowed limit of 255");
  }
  if (!out.filter.tags.empty() && (out.upload_days || out.lonely_markers)) {
    return Error(ErrorCode::kInvalidRequest,
                 "AbortIncompleteMultipartUpload and ExpiredObjectDeleteMarker cannot be specified "
                 "with Tags");
  }
  return out;
}

// The same again, with the ids that were missing.
void copy_element(const XmlElement& from, const XmlNode& to) {
  if (from.children.empty()) to.set_text(from.text);
  for (const XmlElement& child : from.children)
    copy_element(child, to.child(child.name));
}

std::string id_for(const XmlElement& rule, size_t position) {
  std::string text = std::to_string(position);
  for (const XmlElement& child : rule.children)
    text += child.name;
  return hex(as_view(md5(text))).substr(0, 24);
}

}  // namespace

Outcome<std::string> read_lifecycle(const Context& /*context*/, const Request& request,
                                    std::string_view document) {
  const std::string_view least = request.head.headers.get(kLeastHeader);
  if (!least.empty() && least != kLeastOfAll && least != kLeastVaries) {
    return invalid_argument("It is all_storage_classes_128K or varies_by_storage_class.",
                            kLeastHeader, least);
  }
  auto root = read_xml(document, "LifecycleConfiguration", kMaxLifecycleElements);
  if (!root || root->children.empty() || root->children.size() > kMostRules) {
    return ErrorCode::kMalformedXml;
  }
  lifecycle::Rules rules;
  std::set<std::string> ids;
  for (XmlElement& element : root->children) {
    if (element.name != "Rule" || !well_shaped(element)) return ErrorCode::kMalformedXml;
    const XmlElement* const id = element_in(element, "ID");
    if (id == nullptr || id->text.empty()) {
      std::erase_if(element.children, [](const XmlElement& each) { return each.name == "ID"; });
      element.children.insert(element.children.begin(), {"ID", id_for(element, rules.size()), {}});
    }
    DRUMLIN_S3_ASSIGN(Rule rule, read_rule(element));
    if (!ids.insert(rule.id).second) {
      return Error(ErrorCode::kInvalidArgument,
                   "Rule ID must be unique. Found same ID for more than one rule");
    }
    rules.push_back(std::move(rule));
  }
  XmlDocument out("LifecycleConfiguration", kNamespace);
  copy_element(*root, out.root());
  return encode(rules,
                out.to_string().append(least == kLeastVaries ? kVariesMark : std::string_view()));
}

std::string show_lifecycle(std::string_view kept) {
  const auto read = lifecycle::decode(kept);
  return read.ok() ? std::string(read->document) : std::string();
}

void add_least_transition(std::string_view kept, http::Headers& headers) {
  headers.append(kLeastHeader, kept.ends_with(kVariesMark) ? kLeastVaries : kLeastOfAll);
}

void add_expiry(const std::optional<lifecycle::Expiry>& expiry, http::Headers& headers) {
  if (!expiry) return;
  headers.append("x-amz-expiration", "expiry-date=\"" + http::format_date(expiry->at) +
                                         "\", rule-id=\"" + percent_encode(expiry->rule, false) +
                                         "\"");
}

void add_abort(const std::optional<lifecycle::Expiry>& abort, http::Headers& headers) {
  if (!abort) return;
  headers.append("x-amz-abort-date", http::format_date(abort->at));
  headers.append("x-amz-abort-rule-id", percent_encode(abort->rule, false));
}

}  // namespace drumlin::s3

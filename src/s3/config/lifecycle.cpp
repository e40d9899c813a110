#include "s3/config/lifecycle.h"

#include <algorithm>
#include <set>
#include <utility>

#include "auth/policy/values.h"
#include "base/hash/digest.h"
#include "base/search.h"
#include "base/text/text.h"
#include "http/date.h"
#include "s3/config/remotes.h"
#include "s3/protocol/tags.h"
#include "s3/protocol/uri.h"
#include "s3/xml.h"

namespace drumlin::s3 {
namespace {

using lifecycle::Rule;

// The limit for document and rules together. Only escaping makes 256 KiB grow beyond it, and a
// change of the bucket's record holds about twenty copies in memory.
constexpr size_t kMaxKeptBytes = 600 << 10;
constexpr int kMaxIdCharacters = 255;
constexpr int64_t kDaySeconds = 86'400;
constexpr double kEndOfYear9999 = 253'402'300'800;
constexpr std::string_view kMinHeader = "x-amz-transition-default-minimum-object-size";
constexpr std::string_view kMinOfAll = "all_storage_classes_128K";
constexpr std::string_view kMinVaries = "varies_by_storage_class";
// Appended to the document, where clients and earlier releases ignore it.
constexpr std::string_view kVariesMark = "<!--varies_by_storage_class-->";

template <typename T>
Outcome<T> number_in(const XmlElement& element, T min) {
  if (!element.text.starts_with('-')) {
    const auto number = parse_unsigned(element.text);
    if (!number || !std::in_range<T>(*number))
      return malformed_xml(element.name + " is not a number.");
    if (*number >= min) return static_cast<T>(*number);
  }
  return Error(ErrorCode::kInvalidArgument,
               "'" + element.name + "' for a lifecycle action must be a positive integer");
}

Check read_condition(const XmlElement& element, lifecycle::Filter& out) {
  if (element.name == "Prefix") {
    out.prefix = element.text;
    return good();
  }
  if (element.name == "Tag") {
    const XmlElement* const key = find_named(element.children, "Key");
    const XmlElement* const value = find_named(element.children, "Value");
    if (key == nullptr || value == nullptr) return malformed_xml("A Tag needs Key and Value.");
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
  DRUMLIN_S3_ASSIGN(out.smaller_than, number_in<uint64_t>(element, 1));
  return good();
}

// One condition, or several in <And>.
Check read_filter(const XmlElement& filter, lifecycle::Filter& out) {
  if (filter.children.size() > 1)
    return malformed_xml("Put several conditions of a Filter in And.");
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
  if (!seconds || *seconds < 0 || *seconds > kEndOfYear9999) {
    return malformed_xml("Date is not a date in ISO 8601.");
  }
  const auto whole = static_cast<int64_t>(*seconds);
  if (whole % kDaySeconds != 0) {
    return Error(ErrorCode::kInvalidArgument, "'Date' must be at midnight GMT");
  }
  const auto last = std::chrono::floor<std::chrono::seconds>(lifecycle::kNeverDue);
  if (whole > last.time_since_epoch().count()) return lifecycle::kNeverDue;
  return WallTime(std::chrono::seconds(whole));
}

Check read_expiration(const XmlElement& element, Rule& rule) {
  if (element.children.size() != 1) {
    return malformed_xml("Expiration takes one of Days, Date and ExpiredObjectDeleteMarker.");
  }
  const XmlElement& what = element.children.front();
  if (what.name == "Days") {
    DRUMLIN_S3_ASSIGN(rule.days, number_in<uint32_t>(what, 1));
  } else if (what.name == "Date") {
    DRUMLIN_S3_ASSIGN(rule.date, date_in(what.text));
  } else {
    rule.expired_delete_markers = http::iequals(what.text, "true");
  }
  return good();
}

Check read_noncurrent(const XmlElement& element, Rule& rule) {
  for (const XmlElement& field : element.children) {
    if (field.name == "NoncurrentDays") {
      DRUMLIN_S3_ASSIGN(rule.noncurrent_days, number_in<uint32_t>(field, 1));
    } else {
      DRUMLIN_S3_ASSIGN(rule.keeps, number_in<uint32_t>(field, 1));
    }
  }
  return rule.noncurrent_days ? good() : malformed_xml("NoncurrentDays is missing.");
}

Check read_transition(const XmlElement& element, const std::vector<shard::Remote>& usable,
                      Rule& rule) {
  lifecycle::Transition& out = rule.transitions.emplace_back();
  out.tier = element.get("StorageClass");
  const shard::Remote* const tier = find_named(usable, out.tier);
  if (tier == nullptr || tier->kind != shard::Remote::Kind::kTier) {
    return Error(ErrorCode::kNotImplemented,
                 "A transition needs the name of a tier that you may use as its StorageClass. An "
                 "administrator adds one with `drumlin admin tier add`.");
  }
  out.noncurrent = element.name != "Transition";
  size_t times = 0;
  for (const XmlElement& field : element.children) {
    if (field.name == "NewerNoncurrentVersions") {
      DRUMLIN_S3_ASSIGN(out.keeps, number_in<uint32_t>(field, 0));
    } else if (field.name == "Date") {
      DRUMLIN_S3_ASSIGN(out.date, date_in(field.text));
      ++times;
    } else if (field.name != "StorageClass") {
      DRUMLIN_S3_ASSIGN(out.days, number_in<uint32_t>(field, 0));
      ++times;
    }
  }
  // SDKs leave out a number of days that is 0.
  return times > 1 ? malformed_xml("A Transition has either Days or Date.") : good();
}

bool has_transitions(const XmlElement& root) {
  return std::ranges::any_of(root.children, [](const XmlElement& rule) {
    return std::ranges::any_of(
        rule.children, [](const XmlElement& each) { return each.name.ends_with("Transition"); });
  });
}

Outcome<Rule> read_rule(const XmlElement& element, const std::vector<shard::Remote>& usable) {
  Rule out;
  bool acts = false;
  for (const XmlElement& field : element.children) {
    if (field.name == "ID") {
      out.id = field.text;
    } else if (field.name == "Status") {
      if (field.text != "Enabled" && field.text != "Disabled") {
        return malformed_xml("Status is Enabled or Disabled.");
      }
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
      const XmlElement* const days = find_named(field.children, "DaysAfterInitiation");
      if (days == nullptr) return malformed_xml("DaysAfterInitiation is missing.");
      DRUMLIN_S3_ASSIGN(out.upload_days, number_in<uint32_t>(*days, 1));
      acts = true;
    } else {
      DRUMLIN_S3_TRY(read_transition(field, usable, out));
      acts = true;
    }
  }
  // Exactly one of the two: a rule for all objects must say so explicitly.
  const bool one = (find_named(element.children, "Prefix") != nullptr) !=
                   (find_named(element.children, "Filter") != nullptr);
  if (find_named(element.children, "Status") == nullptr || !one) {
    return malformed_xml("A Rule needs Status, and either Filter or Prefix.");
  }
  if (!acts) {
    return Error(ErrorCode::kInvalidRequest,
                 "At least one action needs to be specified in a rule.");
  }
  const auto begins_character = [](char c) { return (c & 0xc0) != 0x80; };
  if (std::count_if(out.id.begin(), out.id.end(), begins_character) > kMaxIdCharacters) {
    return Error(ErrorCode::kInvalidArgument, "ID length should not exceed allowed limit of 255");
  }
  if (!out.filter.tags.empty() && (out.upload_days || out.expired_delete_markers)) {
    return Error(ErrorCode::kInvalidRequest,
                 "AbortIncompleteMultipartUpload and ExpiredObjectDeleteMarker cannot be specified "
                 "with Tags");
  }
  return out;
}

std::string id_for(const XmlElement& rule, size_t position) {
  std::string text = std::to_string(position);
  for (const XmlElement& child : rule.children)
    text += child.name;
  return hex(as_view(md5(text))).substr(0, 24);
}

}  // namespace

Outcome<std::string> read_lifecycle(const Context& context, const Request& request,
                                    std::string_view document) {
  const std::string_view min = request.head.headers.get(kMinHeader);
  if (!min.empty() && min != kMinOfAll && min != kMinVaries) {
    return invalid_argument("It is all_storage_classes_128K or varies_by_storage_class.",
                            kMinHeader, min);
  }
  DRUMLIN_S3_ASSIGN(XmlElement root, read_xml(document, "LifecycleConfiguration"));
  if (root.children.empty()) return malformed_xml("There is no Rule.");
  std::vector<shard::Remote> usable;
  if (has_transitions(root)) {
    DRUMLIN_S3_ASSIGN(usable, usable_remotes(context, request));
  }
  lifecycle::Rules rules;
  std::set<std::string> ids;
  for (XmlElement& element : root.children) {
    const XmlElement* const id = find_named(element.children, "ID");
    if (id == nullptr || id->text.empty()) {
      std::erase_if(element.children, [](const XmlElement& each) { return each.name == "ID"; });
      element.children.insert(element.children.begin(), {"ID", id_for(element, rules.size()), {}});
    }
    DRUMLIN_S3_ASSIGN(Rule rule, read_rule(element, usable));
    if (!ids.insert(rule.id).second) {
      return Error(ErrorCode::kInvalidArgument,
                   "Rule ID must be unique. Found same ID for more than one rule");
    }
    rules.push_back(std::move(rule));
  }
  XmlDocument out("LifecycleConfiguration", kNamespace);
  copy_children(root, out.root());
  std::string kept =
      encode(rules, out.to_string().append(min == kMinVaries ? kVariesMark : std::string_view()));
  if (kept.size() <= kMaxKeptBytes) return kept;
  return Error(ErrorCode::kEntityTooLarge,
               "The rules have more than 256 KiB once their texts are escaped. Use fewer rules or "
               "shorter prefixes.");
}

std::string show_lifecycle(std::string_view kept) {
  const auto read = lifecycle::decode(kept);
  return read.ok() ? std::string(read->document) : std::string();
}

void add_transition_minimum(std::string_view kept, http::Headers& headers) {
  headers.append(kMinHeader, kept.ends_with(kVariesMark) ? kMinVaries : kMinOfAll);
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

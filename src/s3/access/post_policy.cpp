#include "s3/access/post_policy.h"

#include <algorithm>
#include <array>
#include <boost/json.hpp>
#include <optional>

#include "base/hash/digest.h"
#include "base/search.h"
#include "base/text/text.h"
#include "base/text/utc.h"

namespace drumlin::s3 {
namespace {

namespace json = boost::json;

constexpr std::string_view kRange = "content-length-range";
// Fields that need no condition.
constexpr std::array<std::string_view, 5> kExempt = {"awsaccesskeyid", "file", "policy",
                                                     "signature", "x-amz-signature"};
constexpr std::string_view kExemptPrefix = "x-ignore-";

Error invalid_policy(const std::string& why) {
  return {ErrorCode::kInvalidPolicyDocument, "Invalid Policy: " + why};
}

Error against_policy(const std::string& why) {
  return {ErrorCode::kAccessDenied, "Invalid according to Policy: " + why};
}

// Amazon's policies have two escapes that JSON does not know: \$ and \v.
std::string as_json(std::string_view text) {
  std::string out;
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '\\' || i + 1 == text.size()) {
      out.push_back(text[i]);
      continue;
    }
    const char escaped = text[++i];
    if (escaped == '$') {
      out.push_back('$');
    } else if (escaped == 'v') {
      out += "\\u000b";
    } else {
      out.append({'\\', escaped});
    }
  }
  return out;
}

// "2007-12-01T12:00:00.000Z", in UTC and without leap seconds. A fraction is dropped.
std::optional<WallTime> parse_expiration(std::string_view text) {
  if (!text.ends_with('Z') || text.find(":60") != std::string_view::npos) return std::nullopt;
  const uint64_t year = parse_unsigned(text.substr(0, 4)).value_or(0);
  if (year < 1970) return std::nullopt;
  std::string clamped(text);
  // Clients write years such as 9999, which WallTime cannot hold. 2196 is a leap year, so it has
  // every day.
  if (year > 2196) clamped.replace(0, 4, "2196");
  const auto time = parse_rfc3339(clamped);
  if (!time) return std::nullopt;
  return WallTime(std::chrono::floor<std::chrono::seconds>(time->time_since_epoch()));
}

// A number, or one in a string.
std::optional<uint64_t> bytes_in(const json::value& value) {
  if (const auto* number = value.if_int64()) {
    return *number < 0 ? std::nullopt : std::optional<uint64_t>(*number);
  }
  if (const auto* number = value.if_uint64()) return *number;
  const json::string* text = value.if_string();
  if (text == nullptr) return std::nullopt;
  return parse_unsigned({text->data(), text->size()});
}

bool is_exempt(std::string_view field) {
  return field.starts_with(kExemptPrefix) || contains(kExempt, field);
}

}  // namespace

struct PostPolicy::Reader {
  PostPolicy policy;

  void add(std::string_view operation, std::string_view field, std::string_view value) {
    const json::array text = {operation, "$" + std::string(field), value};
    std::string shown;
    for (const json::value& part : text)
      shown += (shown.empty() ? "[" : ", ") + json::serialize(part);
    policy.conditions_.push_back(
        {lower(field), operation == "starts-with", std::string(value), shown + "]"});
  }

  // {"acl": "public-read"}
  Check read_simple(const json::object& condition) {
    if (condition.size() != 1) {
      return invalid_policy(
          "Invalid Simple-Condition: Simple-Conditions must have exactly one property specified.");
    }
    const json::string* value = condition.begin()->value().if_string();
    if (value == nullptr) {
      return invalid_policy("Invalid Simple-Condition: value must be a string.");
    }
    add("eq", condition.begin()->key(), *value);
    return good();
  }

  // ["eq", "$acl", "public-read"]
  Check read_list(const json::array& condition) {
    if (condition.size() != 3 || !condition[0].is_string()) {
      return invalid_policy("Invalid Condition: a list must be an operation and two values.");
    }
    const std::string operation = lower(condition[0].get_string());
    if (operation == kRange) return read_range(condition[1], condition[2]);
    if (operation != "eq" && operation != "starts-with") {
      return invalid_policy("Invalid Condition: unknown operation '" + operation + "'.");
    }
    const json::string* field = condition[1].if_string();
    const json::string* value = condition[2].if_string();
    if (field == nullptr || value == nullptr || !field->starts_with('$')) {
      return invalid_policy("Invalid Condition: " + operation +
                            " takes a \"$field\" and a string.");
    }
    add(operation, std::string_view(*field).substr(1), *value);
    return good();
  }

  Check read_range(const json::value& from, const json::value& to) {
    const auto min = bytes_in(from);
    const auto max = bytes_in(to);
    if (!min || !max) {
      return invalid_policy("Invalid content-length-range: it takes two numbers of bytes.");
    }
    policy.min_bytes_ = std::max(policy.min_bytes_, *min);
    policy.max_bytes_ = std::min(policy.max_bytes_, *max);
    return good();
  }

  Check read(const json::value& document) {
    const json::object* root = document.if_object();
    if (root == nullptr) return invalid_policy("Invalid JSON.");
    const json::value* expiration = root->if_contains("expiration");
    const json::value* conditions = root->if_contains("conditions");
    if (expiration == nullptr) return invalid_policy("Policy missing expiration.");
    if (conditions == nullptr) return invalid_policy("Policy missing conditions.");
    const auto time =
        expiration->is_string() ? parse_expiration(expiration->get_string()) : std::nullopt;
    if (!time) return invalid_policy("Invalid 'expiration' value.");
    policy.expiration_ = *time;
    if (!conditions->is_array()) return invalid_policy("Invalid 'conditions' value: not a list.");
    for (const json::value& each : conditions->get_array()) {
      if (const json::object* simple = each.if_object()) {
        DRUMLIN_S3_TRY(read_simple(*simple));
      } else if (const json::array* list = each.if_array()) {
        DRUMLIN_S3_TRY(read_list(*list));
      } else {
        return invalid_policy("Invalid Condition: neither an object nor a list.");
      }
    }
    return good();
  }
};

Outcome<PostPolicy> PostPolicy::parse(std::string_view encoded) {
  std::string text;
  if (!base64_decode(encoded, text)) return invalid_policy("Invalid base64.");
  json::parse_options options;
  options.allow_trailing_commas = true;  // as in Amazon's examples
  boost::system::error_code failed;
  const json::value document = json::parse(as_json(text), failed, {}, options);
  if (failed) return invalid_policy("Invalid JSON.");
  Reader reader;
  DRUMLIN_S3_TRY(reader.read(document));
  return std::move(reader.policy);
}

// A list of types meets a condition if each of them does.
bool PostPolicy::Condition::holds(std::string_view found) const {
  if (!is_prefix) return found == value;
  if (field != "content-type") return found.starts_with(value);
  const auto types = split(found, ',');
  return std::all_of(types.begin(), types.end(),
                     [&](std::string_view type) { return trim(type).starts_with(value); });
}

// As at Amazon, any condition on a field that is missing from the form fails.
Check PostPolicy::check(const Parameters& fields, WallTime now) const {
  if (now > expiration_) return against_policy("Policy expired.");
  for (const Condition& condition : conditions_) {
    const auto field = std::find_if(fields.begin(), fields.end(), [&](const auto& each) {
      return each.first == condition.field;
    });
    if (field == fields.end() || !condition.holds(field->second)) {
      return against_policy("Policy Condition failed: " + condition.text);
    }
  }
  std::string extra;
  for (const auto& field : fields) {
    const bool is_covered =
        is_exempt(field.first) ||
        std::any_of(conditions_.begin(), conditions_.end(),
                    [&](const Condition& each) { return each.field == field.first; });
    if (!is_covered) extra += (extra.empty() ? "" : ", ") + field.first;
  }
  if (!extra.empty()) return against_policy("Extra input fields: " + extra);
  return good();
}

}  // namespace drumlin::s3

#include "api/json_reader.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json/basic_parser_impl.hpp>
#include <boost/json/stream_parser.hpp>
#include <string>
#include <utility>
#include <vector>

namespace drumlin::api {
namespace {

namespace json = boost::json;

constexpr size_t kLongestFieldName = 256;

// A line and column in a text that arrives in pieces.
class TextPosition {
 public:
  void advance(std::string_view passed) {
    if (const size_t last = passed.rfind('\n'); last != std::string_view::npos) {
      line_ += static_cast<size_t>(std::ranges::count(passed, '\n'));
      column_ = 1;
      passed.remove_prefix(last + 1);
    }
    const auto begins_character = [](char c) {
      return (static_cast<unsigned char>(c) & 0xC0U) != 0x80U;
    };
    column_ += static_cast<size_t>(std::ranges::count_if(passed, begins_character));
  }
  Status added_to(const Status& error) const {
    return error.with_suffix(fmt::format(" (line {}, column {})", line_, column_));
  }

 private:
  size_t line_ = 1;
  size_t column_ = 1;
};

Status syntax_error(const json::error_code& error) {
  return {Code::kInvalidArgument, "the body is no JSON: " + error.message()};
}

std::string_view in_words(JsonField::Type type) {
  switch (type) {
    case JsonField::Type::kString:
      return "a string";
    case JsonField::Type::kFlag:
      return "true or false";
    case JsonField::Type::kNumber:
      return "a whole number, 0 or more";
    case JsonField::Type::kNumeral:
      return "a number or a string";
    case JsonField::Type::kObject:
      return "an object";
    case JsonField::Type::kStrings:
      return "an object of strings";
    case JsonField::Type::kStringList:
      return "a list of strings";
    case JsonField::Type::kList:
      break;
  }
  return "a list of objects";
}

// The callbacks of Boost's parser.
class SchemaHandler {
 public:
  using Error = json::error_code;
  using Text = json::string_view;
  using Type = JsonField::Type;
  // NOLINTBEGIN(readability-identifier-naming): the parser dictates these names
  static constexpr size_t max_object_size = SIZE_MAX;
  static constexpr size_t max_array_size = SIZE_MAX;
  static constexpr size_t max_key_size = SIZE_MAX;
  static constexpr size_t max_string_size = SIZE_MAX;
  // NOLINTEND(readability-identifier-naming)

  SchemaHandler(const JsonSchema& schema, JsonReader::OnItem on_item)
      : root_{"", Type::kObject, 0, &schema}, on_item_(std::move(on_item)) {}

  static bool on_document_begin(Error& /*e*/) { return true; }
  static bool on_document_end(Error& /*e*/) { return true; }
  bool on_object_begin(Error& e) { return step(begin_object(), e); }
  bool on_object_end(size_t /*n*/, Error& e) { return step(end_object(), e); }
  bool on_array_begin(Error& e) { return step(begin_list(), e); }
  bool on_array_end(size_t /*n*/, Error& /*e*/) {
    open_.back().in_list = false;
    return true;
  }
  bool on_key_part(Text part, size_t /*n*/, Error& e) { return step(add_to_name(part), e); }
  bool on_key(Text part, size_t /*n*/, Error& e) {
    return step(add_to_name(part), e) && step(end_name(), e);
  }
  bool on_string_part(Text part, size_t /*n*/, Error& e) { return step(add_to_string(part), e); }
  bool on_string(Text part, size_t /*n*/, Error& e) {
    if (!step(add_to_string(part), e)) return false;
    if (open_.back().in_list) {
      open_.back().value().get_array().emplace_back(text_);
      ++open_.back().bytes;  // so that empty strings count too
    } else {
      open_.back().value() = text_;
    }
    text_.clear();
    return true;
  }
  bool on_number_part(Text part, Error& e) {
    return step(expects(Type::kNumeral) ? add_to_string(part) : expect(Type::kNumber), e);
  }
  bool on_int64(int64_t n, Text text, Error& e) { return end_number(n, text, e); }
  bool on_uint64(uint64_t n, Text text, Error& e) { return end_number(n, text, e); }
  bool on_double(double n, Text text, Error& e) { return end_number(n, text, e); }
  bool on_bool(bool is, Error& e) {
    if (!step(expect(Type::kFlag), e)) return false;
    open_.back().value() = is;
    return true;
  }
  bool on_null(Error& e) { return step(mistyped(), e); }
  static bool on_comment_part(Text /*part*/, Error& /*e*/) { return true; }
  static bool on_comment(Text /*part*/, Error& /*e*/) { return true; }

  const Status& refusal() const { return refusal_; }
  json::object take() { return std::move(result_); }

 private:
  // An object whose closing brace has not been read.
  struct Open {
    const JsonField* of;               // the field whose value or item it is
    const JsonField* field = nullptr;  // of the member that is being read; null in kStrings
    bool in_list = false;              // the list of that member has begun
    size_t bytes = 0;                  // so far, of a kStrings or kStringList
    json::object members = {};

    json::value& value() { return (members.end() - 1)->value(); }
  };

  bool step(Status done, Error& error) {
    if (done.ok()) return true;
    refusal_ = std::move(done);
    error = json::error::syntax;
    return false;
  }
  static Status invalid(std::string message) {
    return {Code::kInvalidArgument, std::move(message)};
  }
  static Status oversized(const JsonField& field) {
    if (!field.too_large.empty()) return {Code::kTooLarge, Reason::kValueTooLarge, field.too_large};
    return invalid(fmt::format("\"{}\" has more than {} bytes", field.name, field.max_bytes));
  }
  bool in_strings() const { return !open_.empty() && open_.back().of->type == Type::kStrings; }
  bool in_list(Type type) const {
    return !open_.empty() && open_.back().in_list && open_.back().field->type == type;
  }
  Status mistyped() const {
    if (open_.empty()) return invalid("the body must be a JSON object");
    const JsonField& field = in_strings() ? *open_.back().of : *open_.back().field;
    return invalid(fmt::format("\"{}\" must be {}", field.name, in_words(field.type)));
  }
  bool expects(Type type) const {
    return !open_.empty() && !in_strings() && !open_.back().in_list &&
           open_.back().field->type == type;
  }
  Status expect(Type type) const { return expects(type) ? Status() : mistyped(); }

  Status begin_object() {
    const bool allowed =
        open_.empty() || in_list(Type::kList) || expects(Type::kObject) || expects(Type::kStrings);
    if (!allowed) return mistyped();
    open_.push_back({open_.empty() ? &root_ : open_.back().field});
    return {};
  }
  Status end_object() {
    Open ended = std::move(open_.back());
    open_.pop_back();
    if (open_.empty()) {
      result_ = std::move(ended.members);
    } else if (open_.back().in_list) {
      return on_item_(ended.of->name, ended.members);
    } else {
      open_.back().value() = std::move(ended.members);
    }
    return {};
  }
  Status begin_list() {
    if (!expects(Type::kStringList)) DRUMLIN_TRY(expect(Type::kList));
    open_.back().in_list = true;
    open_.back().bytes = 0;
    open_.back().value().emplace_array();
    return {};
  }
  Status add_to_strings(const JsonField& field, std::string_view part) {
    open_.back().bytes += part.size();
    if (open_.back().bytes > field.max_bytes) return oversized(field);
    text_.append(part);
    return {};
  }
  Status add_to_name(std::string_view part) {
    if (in_strings()) return add_to_strings(*open_.back().of, part);
    text_.append(part.substr(0, kLongestFieldName - text_.size()));
    return text_.size() < kLongestFieldName ? Status() : unknown_field();
  }
  Status unknown_field() const {
    std::string known;
    for (const JsonField& each : open_.back().of->schema->fields)
      known += fmt::format("{}\"{}\"", known.empty() ? "" : ", ", each.name);
    return invalid(fmt::format("unknown field \"{}\"; known: {}", text_, known));
  }
  Status end_name() {
    Open& open = open_.back();
    if (!in_strings()) {
      const auto fields = open.of->schema->fields;
      const auto field = std::ranges::find(fields, text_, &JsonField::name);
      if (field == fields.end()) return unknown_field();
      open.field = &*field;
    }
    if (!open.members.emplace(text_, nullptr).second) {
      return invalid(fmt::format("the field \"{}\" comes twice: send it once", text_));
    }
    text_.clear();
    return {};
  }
  Status add_to_string(std::string_view part) {
    if (in_strings()) return add_to_strings(*open_.back().of, part);
    if (in_list(Type::kStringList)) return add_to_strings(*open_.back().field, part);
    if (!expects(Type::kNumeral)) DRUMLIN_TRY(expect(Type::kString));
    const JsonField& field = *open_.back().field;
    if (text_.size() + part.size() > field.max_bytes) return oversized(field);
    text_.append(part);
    return {};
  }
  bool end_number(const json::value& value, Text last_part, Error& error) {
    return expects(Type::kNumeral) ? on_string(last_part, 0, error) : step(number(value), error);
  }
  Status number(const json::value& value) {
    DRUMLIN_TRY(expect(Type::kNumber));
    Error error;
    const auto whole = value.to_number<uint64_t>(error);
    if (error) return mistyped();
    open_.back().value() = whole;
    return {};
  }

  const JsonField root_;
  const JsonReader::OnItem on_item_;
  std::vector<Open> open_;
  std::string text_;  // of the name or string that is being read
  json::object result_;
  Status refusal_;
};

}  // namespace

struct JsonReader::Parser {
  Parser(const JsonSchema& schema, OnItem on_item)
      : boost_parser(json::parse_options(), schema, std::move(on_item)) {}

  Status write(std::string_view piece, bool more) {
    DRUMLIN_TRY(failure);
    json::error_code error;
    const size_t read = boost_parser.write_some(more, piece.data(), piece.size(), error);
    position.advance(piece.substr(0, read));
    if (!error && read < piece.size()) error = json::error::extra_data;
    if (!error) return {};
    const Status& refusal = boost_parser.handler().refusal();
    failure = position.added_to(refusal.ok() ? syntax_error(error) : refusal);
    return failure;
  }

  json::basic_parser<SchemaHandler> boost_parser;
  TextPosition position;
  Status failure;
};

JsonReader::JsonReader(const JsonSchema& schema, OnItem on_item)
    : parser_(std::make_unique<Parser>(schema, std::move(on_item))) {}

JsonReader::~JsonReader() = default;

Status JsonReader::write(std::string_view piece) {
  return piece.empty() ? parser_->failure : parser_->write(piece, /*more=*/true);
}

Result<json::object> JsonReader::finish() {
  DRUMLIN_TRY(parser_->write("", /*more=*/false));
  return parser_->boost_parser.handler().take();
}

Result<json::object> read_json(std::string_view text, const JsonSchema& schema) {
  JsonReader reader(schema);
  DRUMLIN_TRY(reader.write(text));
  return reader.finish();
}

Status check_json_syntax(std::string_view text) {
  json::stream_parser parser;
  json::error_code error;
  const size_t read = parser.write(text.data(), text.size(), error);
  if (!error) parser.finish(error);
  if (!error) return {};
  TextPosition position;
  position.advance(text.substr(0, read));
  return position.added_to(syntax_error(error));
}

std::string_view string_in(const json::object& from, std::string_view name) {
  const json::value* const value = from.if_contains(name);
  return value == nullptr ? std::string_view() : std::string_view(value->get_string());
}

bool is_set(const json::object& from, std::string_view name) {
  const json::value* const value = from.if_contains(name);
  return value != nullptr && value->get_bool();
}

}  // namespace drumlin::api

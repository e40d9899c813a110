// Reads the indexed fields out of a JSON value: see indexes.h.
#include <algorithm>
#include <boost/json/basic_parser_impl.hpp>
#include <boost/json/value_stack.hpp>
#include "base/text.h"
#include "router/indexes.h"

namespace drumlin::router {
namespace {

constexpr size_t kDeepestJson = 64;

// Builds a document whose numbers and booleans are the strings that they were written as. Boost.JSON's
// own doubles may be off in the last bit, and a field must equal the same digits in a condition.
struct ScalarsAsText {
  using Error = boost::json::error_code;
  using Text = boost::json::string_view;
  // NOLINTBEGIN(readability-identifier-naming): the parser dictates these names
  static constexpr size_t max_object_size = SIZE_MAX;
  static constexpr size_t max_array_size = SIZE_MAX;
  static constexpr size_t max_key_size = SIZE_MAX;
  static constexpr size_t max_string_size = SIZE_MAX;
  // NOLINTEND(readability-identifier-naming)

  bool on_document_begin(Error&) { return stack.reset(), true; }
  bool on_document_end(Error&) { return true; }
  bool on_object_begin(Error&) { return true; }
  bool on_object_end(size_t n, Error&) { return stack.push_object(n), true; }
  bool on_array_begin(Error&) { return true; }
  bool on_array_end(size_t n, Error&) { return stack.push_array(n), true; }
  bool on_key_part(Text text, size_t, Error&) { return stack.push_chars(text), true; }
  bool on_key(Text text, size_t, Error&) { return stack.push_key(text), true; }
  bool on_string_part(Text text, size_t, Error&) { return stack.push_chars(text), true; }
  bool on_string(Text text, size_t, Error&) { return stack.push_string(text), true; }
  bool on_number_part(Text text, Error&) { return stack.push_chars(text), true; }
  bool on_int64(int64_t, Text text, Error&) { return stack.push_string(text), true; }
  bool on_uint64(uint64_t, Text text, Error&) { return stack.push_string(text), true; }
  bool on_double(double, Text text, Error&) { return stack.push_string(text), true; }
  bool on_bool(bool is, Error&) { return stack.push_string(is ? "true" : "false"), true; }
  bool on_null(Error&) { return stack.push_null(), true; }
  bool on_comment_part(Text, Error&) { return true; }
  bool on_comment(Text, Error&) { return true; }

  boost::json::value_stack stack;
};

bool reads_json(const shard::IndexSpec& spec) {
  return spec.source == shard::IndexSpec::Source::kJson;
}

}  // namespace

shard::Pairs terms_in(const std::vector<shard::IndexSpec>& indexes, std::string_view body) {
  shard::Pairs out;
  if (std::none_of(indexes.begin(), indexes.end(), reads_json)) return out;
  boost::json::parse_options options;
  options.max_depth = kDeepestJson;
  boost::json::basic_parser<ScalarsAsText> parser(options);
  boost::json::error_code error;
  const std::string text = text_of(body);
  if (parser.write_some(false, text.data(), text.size(), error) != text.size() || error) return out;
  const boost::json::value document = parser.handler().stack.release();
  for (const shard::IndexSpec& spec : indexes) {
    const auto* const field = reads_json(spec) ? document.find_pointer(spec.field, error) : nullptr;
    if (field == nullptr || !field->is_string()) continue;
    out.emplace_back(spec.field, field->get_string().subview(0, shard::kMaxTermBytes + 1));
  }
  return out;
}

}  // namespace drumlin::router

// Reads the indexed fields out of a JSON value: see indexes.h.
#include <boost/json/basic_parser_impl.hpp>
#include <optional>
#include <utility>
#include "base/text/text.h"
#include "router/changes/indexes.h"

namespace drumlin::router {
namespace {

constexpr size_t kDeepestJson = 64;

// Follows the JSON pointer of each value while the text is parsed, and keeps only those that are
// wanted. Numbers and booleans stay as they were written: Boost.JSON's own doubles may be off in
// the last bit, and a field must equal the same digits in a condition.
class TermFinder {
 public:
  using Error = boost::json::error_code;
  using Text = boost::json::string_view;
  // NOLINTBEGIN(readability-identifier-naming): the parser dictates these names
  static constexpr size_t max_object_size = SIZE_MAX;
  static constexpr size_t max_array_size = SIZE_MAX;
  static constexpr size_t max_key_size = SIZE_MAX;
  static constexpr size_t max_string_size = SIZE_MAX;
  // NOLINTEND(readability-identifier-naming)

  struct Wanted {
    std::string_view pointer;
    std::optional<std::string> term = {};
  };
  explicit TermFinder(std::vector<Wanted>& wanted) : wanted_(wanted) {}

  static bool on_document_begin(Error& /*e*/) { return true; }
  static bool on_document_end(Error& /*e*/) { return true; }
  bool on_object_begin(Error& /*e*/) { return open(std::nullopt); }
  bool on_object_end(size_t /*n*/, Error& /*e*/) { return close(); }
  bool on_array_begin(Error& /*e*/) { return open(0); }
  bool on_array_end(size_t /*n*/, Error& /*e*/) { return close(); }
  bool on_key_part(Text part, size_t /*n*/, Error& /*e*/) { return append(part); }
  bool on_key(Text part, size_t /*n*/, Error& /*e*/) {
    append(part);
    pointer_.resize(open_.back().pointer_size);
    pointer_ += '/';
    for (const char c : std::exchange(text_, {})) {
      if (c == '~' || c == '/') {
        pointer_ += c == '~' ? "~0" : "~1";
      } else {
        pointer_ += c;
      }
    }
    return true;
  }
  bool on_string_part(Text part, size_t /*n*/, Error& /*e*/) { return append(part); }
  bool on_string(Text part, size_t /*n*/, Error& /*e*/) { return scalar(part); }
  bool on_number_part(Text part, Error& /*e*/) { return append(part); }
  bool on_int64(int64_t /*n*/, Text part, Error& /*e*/) { return scalar(part); }
  bool on_uint64(uint64_t /*n*/, Text part, Error& /*e*/) { return scalar(part); }
  bool on_double(double /*n*/, Text part, Error& /*e*/) { return scalar(part); }
  bool on_bool(bool is, Error& /*e*/) { return scalar(is ? "true" : "false"); }
  bool on_null(Error& /*e*/) { return begin_value(nullptr); }
  static bool on_comment_part(Text /*part*/, Error& /*e*/) { return true; }
  static bool on_comment(Text /*part*/, Error& /*e*/) { return true; }

 private:
  struct Open {
    size_t pointer_size;
    std::optional<size_t> next_index;  // of an array
  };

  // One byte more than a term shows that it is longer. No pointer of an index is as long.
  bool append(std::string_view part) {
    text_.append(part.substr(0, shard::kMaxTermBytes + 1 - text_.size()));
    return true;
  }
  // Of members with the same name the last one counts, so it removes what was found in others.
  bool begin_value(const std::string* term) {
    if (!open_.empty() && open_.back().next_index) {
      pointer_.resize(open_.back().pointer_size);
      pointer_.append("/").append(std::to_string((*open_.back().next_index)++));
    }
    for (Wanted& each : wanted_) {
      if (!each.pointer.starts_with(pointer_)) continue;
      const bool same = each.pointer.size() == pointer_.size();
      if (same || each.pointer[pointer_.size()] == '/') each.term.reset();
      if (same && term != nullptr) each.term = *term;
    }
    return true;
  }
  bool scalar(std::string_view last_part) {
    append(last_part);
    begin_value(&text_);
    text_.clear();
    return true;
  }
  bool open(std::optional<size_t> first_index) {
    begin_value(nullptr);
    open_.push_back({pointer_.size(), first_index});
    return true;
  }
  bool close() {
    open_.pop_back();
    return true;
  }

  std::vector<Wanted>& wanted_;
  std::vector<Open> open_;
  std::string pointer_;  // of the value that is being read
  std::string text_;     // of the name, string or number that is being read
};

}  // namespace

shard::Pairs terms_in(const std::vector<shard::IndexSpec>& indexes, std::string_view body) {
  std::vector<TermFinder::Wanted> wanted;
  for (const shard::IndexSpec& spec : indexes) {
    if (spec.source == shard::IndexSpec::Source::kJson) wanted.push_back({spec.field});
  }
  if (wanted.empty()) return {};
  boost::json::parse_options options;
  options.max_depth = kDeepestJson;
  boost::json::basic_parser<TermFinder> parser(options, wanted);
  boost::json::error_code error;
  const std::string text = text_of(body);
  if (parser.write_some(false, text.data(), text.size(), error) != text.size() || error) return {};
  shard::Pairs out;
  for (TermFinder::Wanted& each : wanted) {
    if (each.term) out.emplace_back(each.pointer, std::move(*each.term));
  }
  return out;
}

}  // namespace drumlin::router

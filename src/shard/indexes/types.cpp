// Terms are compared as bytes, and no term is a prefix of another:
//
//   0x01 | number: the bits of a double, big-endian, changed so that their order is that of numbers
//   0x01 | text with 0x00 0xff for each zero byte | 0x00 0x01
//
// A descending index inverts all bytes but the first.
#include "shard/indexes/types.h"
#include <algorithm>
#include <bit>
#include <charconv>
#include <cmath>
#include "base/text/text.h"
#include "base/text/uri.h"
#include "shard/codec.h"
#include "shard/keys.h"

namespace drumlin::shard {
namespace {

constexpr uint64_t kSignBit = uint64_t{1} << 63;
constexpr std::string_view kEndOfText("\0\1", 2);

std::optional<double> finite_number(std::string_view text) {
  text = trim(text);
  if (text.starts_with('+')) text.remove_prefix(1);
  double out = 0;
  const auto read = std::from_chars(text.data(), text.data() + text.size(), out);
  const bool whole = read.ec == std::errc() && read.ptr == text.data() + text.size();
  if (!whole || !std::isfinite(out)) return std::nullopt;
  return out == 0 ? 0.0 : out;  // -0 equals 0
}

std::string in_direction(const IndexSpec& spec, std::string term) {
  for (size_t i = 1; spec.descending && i < term.size(); ++i)
    term[i] = static_cast<char>(~term[i]);
  return term;
}

std::optional<std::string> encode_term(const IndexSpec& spec, std::string_view value) {
  std::string out = "\1";
  if (spec.numeric) {
    const auto number = finite_number(value);
    if (!number) return std::nullopt;
    const auto bits = std::bit_cast<uint64_t>(*number);
    Writer(out).u64_be((bits & kSignBit) != 0 ? ~bits : bits | kSignBit);
  } else {
    for (const char c : value.substr(0, kMaxTermBytes + 1)) {
      out += c;
      if (c == '\0') out += '\xff';
    }
    out += kEndOfText;
  }
  return in_direction(spec, std::move(out));
}

}  // namespace

std::string index_setting(const IndexSpec& spec) {
  return encode_value(spec);
}

std::vector<IndexSpec> indexes_of(const BucketRecord& bucket) {
  std::vector<IndexSpec> out;
  for (const auto& [item, value] : bucket.configuration) {
    if (!item.starts_with(kIndexItem)) continue;
    auto spec = decode_value<IndexSpec>(value, "index");
    if (spec.ok()) out.push_back(std::move(*spec));
  }
  return out;
}

std::optional<std::string> term_of(const IndexSpec& spec, const ObjectRecord& object) {
  if (spec.source == IndexSpec::Source::kSize)
    return encode_term(spec, std::to_string(object.size));
  const Pairs* pairs = &object.attributes.user;
  if (spec.source == IndexSpec::Source::kTag) pairs = &object.attributes.tags;
  if (spec.source == IndexSpec::Source::kJson) pairs = &object.attributes.terms;
  for (const auto& [name, value] : *pairs) {
    if (name == spec.field) return encode_term(spec, value);
  }
  return std::nullopt;
}

std::optional<IndexEntry> split_entry(const IndexSpec& spec, std::string_view entry) {
  const std::string ascending = in_direction(spec, std::string(entry));
  IndexEntry out;
  if (spec.numeric) {
    if (entry.size() <= sizeof(uint64_t)) return std::nullopt;
    const uint64_t bits = Reader(std::string_view(ascending).substr(1)).u64_be();
    out.number = std::bit_cast<double>((bits & kSignBit) != 0 ? bits & ~kSignBit : ~bits);
    out.key = entry.substr(1 + sizeof(uint64_t));
    return out;
  }
  const size_t end = ascending.find(kEndOfText, 1);
  if (end == std::string::npos) return std::nullopt;
  for (size_t i = 1; i < end; i += ascending[i] == '\0' ? 2U : 1U)
    out.text += ascending[i];
  out.key = entry.substr(end + kEndOfText.size());
  return out;
}

Status IndexRange::narrow(Relation relation, std::string_view value) {
  if (value.size() > kMaxTermBytes) {
    return {Code::kInvalidArgument, "a value in a condition has at most 1024 bytes"};
  }
  auto term = encode_term(index, value);
  if (!term || (index.numeric && relation == Relation::kBeginsWith)) {
    return {Code::kInvalidArgument,
            "the index \"" + index.name +
                "\" is numeric: compare it with a number by =, <, <=, > or >="};
  }
  if (relation == Relation::kBeginsWith) term->resize(term->size() - kEndOfText.size());
  const std::string behind = Keys::after_prefix(*term);
  const bool strict = relation == Relation::kLess || relation == Relation::kGreater;
  bool takes_earlier = relation == Relation::kLess || relation == Relation::kAtMost;
  bool takes_later = relation == Relation::kGreater || relation == Relation::kAtLeast;
  if (index.descending) std::swap(takes_earlier, takes_later);
  if (!takes_earlier) first = std::max(first, strict ? behind : *term);
  if (!takes_later) end = std::min(end, strict ? *term : behind);
  return {};
}

bool IndexRange::contains(const ObjectRecord& object) const {
  const auto term = term_of(index, object);
  return term && *term >= first && *term < end;
}

Result<IndexList> decode_index_list(std::string_view bytes) {
  return decode_value<IndexList>(bytes, "list of indexes");
}

}  // namespace drumlin::shard

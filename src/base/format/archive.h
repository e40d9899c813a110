// Encodes and decodes values. One list of fields serves both directions, so they cannot drift
// apart. The list is a function fields() in the value's namespace, or a member of that name. There
// are two formats.
//
// A plain value is only its fields. A later release can append fields, which earlier ones ignore:
//
//   void fields(auto& a) {
//     a(shard, limit);
//     if (a.more()) a(newer);  // keeps its default if the writer did not know it
//   }
//
// A versioned value is a format byte, the fields that it has had since its first release, and added
// fields:
//
//   u8 1 | fields, little-endian integers, u32-counted strings and lists | added fields
//   added field: u32 record | u8 number | from 128 on: string name | string value
//
// An added field is written only where its value is not the default, so a value without any has the
// bytes of the first release, and no reader or stored row cares that the field exists. To add one:
//
//   void fields(auto& a, Thing& v) {
//     a(v.old, v.older);             // frozen for ever
//     a.added(1, v.fresh);           // a reader that does not know number 1 ignores it
//     a.required(128, "lock", v.x);  // such a reader refuses the whole value, and names the field
//   }
//
// Numbers are unique within a record, its base classes included, and are never used again. "record"
// counts the records inside the value in the order of fields(), the value itself being 0: so a
// record in a list, or in an answer, can gain a field like any other.
#pragma once

#include <algorithm>
#include <array>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "base/codec.h"
#include "base/status.h"
#include "base/strong_id.h"
#include "base/time.h"

namespace drumlin {

inline constexpr uint8_t kFormatVersion = 1;
inline constexpr size_t kUsualBytes = 240;  // of an encoded value: saves growing it step by step
inline constexpr uint8_t kFirstRequired = 128;  // numbers of added fields that no reader may ignore

// Whether a byte is an enumerator. Each enumeration in a value has one in its namespace.
constexpr bool is_valid(Code c) {
  return c <= Code::kReadOnly;
}

template <typename A, typename T>
requires requires(A& a, T& value) {
  value.fields(a);
}
void fields(A& a, T& value) {
  value.fields(a);
}

class Decoder;

// Passes the fields of a value to `archive`. Code that is the same for all types takes one of these
// instead of a template parameter, so that it is compiled once.
template <typename Archive>
using Visitor = void (*)(Archive& archive, void* value);

class Encoder {
 public:
  // Leaves out added fields of a higher level than `max_level`: for a reader of an earlier release.
  // With 0 all are left out, because the first release takes any for damage.
  explicit Encoder(std::string& out, uint32_t max_level = UINT32_MAX)
      : writer_(out), max_level_(max_level) {}
  template <typename... T>
  void operator()(T&... fields) {
    (put(fields), ...);
  }
  template <typename T>
  void added(uint8_t number, T& field, uint32_t level = 0) {
    if (field == T() || level > max_level_ || max_level_ == 0) return;
    begin_added(number);
    value(field, level);
  }
  template <typename T>
  void required(uint8_t number, std::string_view name, T& field, uint32_t level = 0) {
    if (field == T()) return;
    begin_required(number, name);
    value(field, level);
  }

  // These four are for plain values.

  // Whether further fields follow. The writer decides that.
  static bool more(bool present = true) { return present; }
  // The last field, without a length: a string or a list.
  void rest(const std::string& bytes) { writer_.raw(bytes); }
  template <typename T>
  void rest(const std::vector<T>& items) {
    for (const T& item : items)
      put(item);
  }
  // Fields in a string of their own, so that a later release can append some.
  void nested(const auto& list_fields) {
    std::string bytes;
    Encoder inner(bytes);
    list_fields(inner);
    writer_.bytes(bytes);
  }
  // A value that has its own encode() and decode(), as a string.
  void encoded(const auto& value) { writer_.bytes(value.encode()); }

  [[noreturn]] static void fail() { DRUMLIN_UNREACHABLE("an enumerator out of range"); }
  // After all fields of the value.
  void finish();
  // The highest level of the added fields so far.
  uint32_t level() const { return level_; }
  // The field that is a view of exactly these bytes gets only its length.
  void leave_out(std::string_view bytes) { left_out_ = bytes; }
  // Where its bytes belong in the output; nothing if there was no such field.
  std::optional<size_t> gap() const { return gap_; }

 private:
  void begin_added(uint8_t number);
  void begin_required(uint8_t number, std::string_view name);
  template <typename T>
  void value(T& field, uint32_t level) {
    put_added(&field, level, [](Encoder& to, void* v) { to(*static_cast<T*>(v)); });
  }
  void value(std::string& text, uint32_t level) { put_added(text, level); }
  void value(std::string_view& text, uint32_t level) { put_added(text, level); }
  void put_added(void* field, uint32_t level, Visitor<Encoder> encode);
  void put_added(std::string_view text, uint32_t level);

  void put(uint8_t v) { writer_.u8(v); }
  void put(bool v) { writer_.u8(v ? 1 : 0); }
  void put(uint16_t v) { writer_.u16(v); }
  void put(uint32_t v) { writer_.u32(v); }
  void put(uint64_t v) { writer_.u64(v); }
  void put(WallTime v) { writer_.i64(unix_nanos(v)); }
  void put(Duration v) { writer_.i64(v.count()); }
  template <typename Tag>
  void put(StrongId<Tag> v) {
    writer_.u64(v.value());
  }
  void put(const std::string& v) { writer_.bytes(v); }
  void put(std::string_view v);
  template <typename A, typename B>
  void put(const std::pair<A, B>& v) {
    put(v.first);
    put(v.second);
  }
  void put_counted(const auto& items) {
    writer_.u32(static_cast<uint32_t>(items.size()));
    for (const auto& item : items)
      put(item);
  }
  template <typename T>
  void put(const std::vector<T>& v) {
    put_counted(v);
  }
  template <typename T>
  void put(const std::set<T>& v) {
    put_counted(v);
  }
  template <typename K, typename V>
  void put(const std::map<K, V>& v) {
    put_counted(v);
  }
  template <typename T, size_t N>
  void put(const std::array<T, N>& v) {
    for (const T& item : v)
      put(item);
  }
  template <typename T>
  void put(const std::optional<T>& v) {
    put(v.has_value());
    if (v) put(*v);
  }
  template <typename T>
  requires std::is_enum_v<T>
  void put(T v) { writer_.u8(static_cast<uint8_t>(v)); }
  template <typename T>
  requires std::is_class_v<T>
  void put(const T& v) {
    const uint32_t outer = std::exchange(record_, ++records_);
    // fields() takes its value by reference for the decoder's sake; the encoder changes nothing.
    fields(*this, const_cast<T&>(v));
    record_ = outer;
  }
  Writer writer_;
  std::string added_;
  uint32_t record_ = 0;   // whose fields are being written
  uint32_t records_ = 0;  // begun so far, but for the value itself
  uint32_t level_ = 0;
  const uint32_t max_level_;
  std::string_view left_out_;
  std::optional<size_t> gap_;
};

// The added fields of a value, put into it once everything else has been decoded.
class AddedFields {
 public:
  // kCorrupt.
  static Result<AddedFields> parse(std::string_view bytes);
  // kCorrupt; kUnsupported: a field that must not be ignored is not known.
  Status put_into(void* value, Visitor<AddedFields> visitor);

  template <typename... T>
  void operator()(T&... fields) {
    (visit(fields), ...);
  }
  template <typename T>
  void added(uint8_t number, T& field, uint32_t level = 0);
  template <typename T>
  void required(uint8_t number, std::string_view /*name*/, T& field, uint32_t level = 0) {
    added(number, field, level);
  }
  void fail() { failed_ = {Code::kCorrupt, "malformed added field"}; }

 private:
  struct Field {
    uint32_t record = 0;
    uint8_t number = 0;
    std::string_view name;
    std::string_view value;
    bool taken = false;
    bool operator<(const Field& other) const {
      return std::pair(record, number) < std::pair(other.record, other.number);
    }
  };
  // The value of the field of the present record, which then counts as known. Null if it is absent.
  const std::string_view* claim(uint8_t number);
  void take(uint8_t number, void* field, Visitor<Decoder> decode, Visitor<AddedFields> nested);

  template <typename A, typename B>
  void visit(std::pair<A, B>& v) {
    visit(v.first);
    visit(v.second);
  }
  template <typename T>
  void visit(std::vector<T>& v) {
    for (T& item : v)
      visit(item);
  }
  template <typename T>
  void visit(std::optional<T>& v) {
    if (v) visit(*v);
  }
  void visit(WallTime& /*v*/) {}
  void visit(Duration& /*v*/) {}
  void visit(std::string& /*v*/) {}
  void visit(std::string_view& /*v*/) {}
  template <typename T>
  void visit(T& v) {
    if constexpr (std::is_class_v<T>) {
      const uint32_t outer = std::exchange(record_, ++records_);
      fields(*this, v);
      record_ = outer;
    }
  }
  std::vector<Field> fields_;
  uint32_t record_ = 0;  // as in Encoder
  uint32_t records_ = 0;
  Status failed_;
};

// Bounded: a list's length is checked against the bytes that are left, an enumerator against its
// last.
class Decoder {
 public:
  explicit Decoder(std::string_view in) : reader_(in) {}
  template <typename... T>
  void operator()(T&... fields) {
    (take(fields), ...);
  }
  template <typename T>
  void added(uint8_t /*number*/, T& /*field*/, uint32_t /*level*/ = 0) {}
  template <typename T>
  void required(uint8_t /*number*/, std::string_view /*name*/, T& /*field*/,
                uint32_t /*level*/ = 0) {}
  // As Encoder's.
  bool more(bool /*present*/ = true) const {
    return valid_ && reader_.ok() && reader_.remaining() > 0;
  }
  void rest(std::string& bytes) { bytes = reader_.rest(); }
  template <typename T>
  void rest(std::vector<T>& items) {
    while (more())
      take(items.emplace_back());
  }
  void nested(const auto& list_fields) {
    Decoder inner(reader_.bytes());
    list_fields(inner);
    if (!inner.valid_ || !inner.reader_.ok()) fail();
  }
  template <typename T>
  void encoded(T& value) {
    Result<T> decoded = T::decode(reader_.bytes());
    if (!decoded.ok()) return fail();
    value = std::move(*decoded);
  }
  void fail() { valid_ = false; }
  // kCorrupt if a field so far was missing or invalid. `what` is for the message.
  Status check(std::string_view what) const;
  // After all fields of `value`: takes the added ones. `what` is for the message of an error:
  // kCorrupt, kUnsupported.
  template <typename T>
  Status finish(T& value, std::string_view what) {
    if (valid_ && reader_.ok() && reader_.remaining() == 0) return {};
    return finish_value(&value, what,
                        [](AddedFields& rest, void* v) { fields(rest, *static_cast<T*>(v)); });
  }
  // The same of an added field, which was decoded by operator().
  Status finish_field(void* field, Visitor<AddedFields> visitor);

 private:
  Status finish_value(void* value, std::string_view what, Visitor<AddedFields> visitor);
  void take(uint8_t& v) { v = reader_.u8(); }
  void take(bool& v);
  void take(uint16_t& v) { v = reader_.u16(); }
  void take(uint32_t& v) { v = reader_.u32(); }
  void take(uint64_t& v) { v = reader_.u64(); }
  void take(WallTime& v) { v = WallTime(Duration(reader_.i64())); }
  void take(Duration& v) { v = Duration(reader_.i64()); }
  template <typename Tag>
  void take(StrongId<Tag>& v) {
    v = StrongId<Tag>(reader_.u64());
  }
  void take(std::string& v);
  void take(std::string_view& v) { v = reader_.bytes(); }
  template <typename A, typename B>
  void take(std::pair<A, B>& v) {
    take(v.first);
    take(v.second);
  }
  template <typename T>
  void take(std::vector<T>& v) {
    const uint32_t n = reader_.u32();
    if (n > reader_.remaining()) {  // every item takes at least a byte
      fail();
      return;
    }
    v.clear();
    for (size_t i = 0; i < n && reader_.ok() && valid_; ++i) {
      // A false length must not cost much memory, nor a true one many reallocations.
      if (i == v.capacity()) v.reserve(std::min<size_t>(n, std::max<size_t>(1024, 16 * i)));
      take(v.emplace_back());
    }
  }
  template <typename Item>
  void take_sorted(auto& sorted) {
    std::vector<Item> items;
    take(items);
    sorted = {std::make_move_iterator(items.begin()), std::make_move_iterator(items.end())};
  }
  template <typename T>
  void take(std::set<T>& v) {
    take_sorted<T>(v);
  }
  template <typename K, typename V>
  void take(std::map<K, V>& v) {
    take_sorted<std::pair<K, V>>(v);
  }
  template <typename T, size_t N>
  void take(std::array<T, N>& v) {
    for (T& item : v)
      take(item);
  }
  template <typename T>
  void take(std::optional<T>& v) {
    bool there = false;
    take(there);
    if (there && valid_) {
      take(v.emplace());
    } else {
      v.reset();
    }
  }
  template <typename T>
  requires std::is_enum_v<T>
  void take(T& v) {
    const uint8_t byte = reader_.u8();
    if (!is_valid(static_cast<T>(byte))) fail();
    v = static_cast<T>(byte);
  }
  template <typename T>
  requires std::is_class_v<T>
  void take(T& v) { fields(*this, v); }
  Reader reader_;
  bool valid_ = true;
};

template <typename T>
void AddedFields::added(uint8_t number, T& field, uint32_t /*level*/) {
  if (fields_.empty() || record_ > fields_.back().record) return;  // as for most items of a list
  take(
      number, &field, [](Decoder& from, void* v) { from(*static_cast<T*>(v)); },
      [](AddedFields& from, void* v) { from(*static_cast<T*>(v)); });
}

template <typename T>
std::string encode_value(const T& value, uint32_t max_level = UINT32_MAX) {
  std::string out;
  out.reserve(kUsualBytes);
  Writer(out).u8(kFormatVersion);
  Encoder encoder(out, max_level);
  fields(encoder, const_cast<T&>(value));
  encoder.finish();
  return out;
}

// kCorrupt for no bytes, else kUnsupported.
Status wrong_format(std::string_view bytes, const char* what);

// Added fields that the bytes do not have keep their value in `out`.
template <typename T>
Status decode_into(std::string_view bytes, const char* what, T& out) {
  if (!bytes.starts_with(static_cast<char>(kFormatVersion))) return wrong_format(bytes, what);
  Decoder decoder(bytes.substr(1));
  fields(decoder, out);
  return decoder.finish(out, what);
}

template <typename T>
Result<T> decode_value(std::string_view bytes, const char* what) {
  T out;
  DRUMLIN_TRY(decode_into(bytes, what, out));
  return out;
}

template <typename T>
std::string encode_plain(const T& value) {
  std::string out;
  Encoder encoder(out);
  fields(encoder, const_cast<T&>(value));
  return out;
}

// kCorrupt. Fields that the bytes do not have keep their value in `out`.
template <typename T>
Result<T> decode_plain(std::string_view bytes, std::string_view what, T out = {}) {
  Decoder decoder(bytes);
  fields(decoder, out);
  DRUMLIN_TRY(decoder.check(what));
  return out;
}

}  // namespace drumlin

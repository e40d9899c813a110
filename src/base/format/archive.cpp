#include "base/format/archive.h"

#include "base/check.h"

namespace drumlin {

void Encoder::put(std::string_view v) {
  const bool left_out = !v.empty() && v.data() == left_out_.data() && v.size() == left_out_.size();
  if (!left_out || gap_) return writer_.bytes(v);
  writer_.u32(static_cast<uint32_t>(v.size()));
  gap_ = writer_.size();
}

void Encoder::begin_added(uint8_t number) {
  DRUMLIN_CHECK_LT(number, kFirstRequired);  // a reader would expect a name
  Writer writer(added_);
  writer.u32(record_);
  writer.u8(number);
}

void Encoder::begin_required(uint8_t number, std::string_view name) {
  DRUMLIN_CHECK_GE(number, kFirstRequired);  // a reader would take the name for the value
  Writer writer(added_);
  writer.u32(record_);
  writer.u8(number);
  writer.bytes(name);
}

void Encoder::put_added(void* field, uint32_t level, Visitor<Encoder> encode) {
  std::string bytes;
  Encoder encoder(bytes, max_level_);
  encode(encoder, field);
  encoder.finish();
  Writer(added_).bytes(bytes);
  level_ = std::max({level_, level, encoder.level_});
}

// The same bytes without an encoder of its own, which would copy a long text once more.
void Encoder::put_added(std::string_view text, uint32_t level) {
  Writer writer(added_);
  writer.u32(static_cast<uint32_t>(sizeof(uint32_t) + text.size()));
  writer.bytes(text);
  level_ = std::max(level_, level);
}

void Encoder::finish() {
  DRUMLIN_CHECK_EQ(record_, 0u);  // not inside a nested record
  writer_.raw(added_);
}

Result<AddedFields> AddedFields::parse(std::string_view bytes) {
  AddedFields out;
  out.fields_.reserve(4);
  Reader reader(bytes);
  while (reader.ok() && reader.remaining() > 0) {
    Field field;
    field.record = reader.u32();
    field.number = reader.u8();
    if (field.number >= kFirstRequired) field.name = reader.bytes();
    field.value = reader.bytes();
    out.fields_.push_back(field);
  }
  if (!reader.ok()) return Status(Code::kCorrupt, "malformed added fields");
  // They usually are sorted, and std::stable_sort() allocates.
  if (!std::is_sorted(out.fields_.begin(), out.fields_.end()))
    std::stable_sort(out.fields_.begin(), out.fields_.end());
  return out;
}

const std::string_view* AddedFields::claim(uint8_t number) {
  Field wanted;
  wanted.record = record_;
  wanted.number = number;
  const auto found = std::lower_bound(fields_.begin(), fields_.end(), wanted);
  if (found == fields_.end() || wanted < *found) return nullptr;
  found->taken = true;
  return &found->value;
}

void AddedFields::take(uint8_t number, void* field, Visitor<Decoder> decode,
                       Visitor<AddedFields> nested) {
  const std::string_view* const value = claim(number);
  if (value == nullptr) return;
  Decoder decoder(*value);
  decode(decoder, field);
  const Status read = decoder.finish_field(field, nested);
  if (!read.ok()) failed_ = read;
}

Status AddedFields::put_into(void* value, Visitor<AddedFields> visitor) {
  visitor(*this, value);
  DRUMLIN_TRY(failed_);
  for (const Field& field : fields_) {
    if (field.number < kFirstRequired || field.taken) continue;
    return {Code::kUnsupported, "it has the field \"" + std::string(field.name) +
                                    "\", which this release does not know and must not ignore"};
  }
  return {};
}

Status Decoder::check(std::string_view what) const {
  if (!valid_ || !reader_.ok()) return {Code::kCorrupt, "malformed " + std::string(what)};
  return {};
}

Status Decoder::finish_value(void* value, std::string_view what, Visitor<AddedFields> visitor) {
  DRUMLIN_TRY(check(what));
  return finish_field(value, visitor).with_context(what);
}

Status Decoder::finish_field(void* field, Visitor<AddedFields> visitor) {
  if (!valid_ || !reader_.ok()) return {Code::kCorrupt, "malformed added field"};
  if (reader_.remaining() == 0) return {};
  DRUMLIN_ASSIGN(AddedFields rest, AddedFields::parse(reader_.rest()));
  return rest.put_into(field, visitor);
}

void Decoder::take(bool& v) {
  const uint8_t byte = reader_.u8();
  if (byte > 1) fail();
  v = byte == 1;
}

void Decoder::take(std::string& v) {
  v = reader_.bytes();
}

Status wrong_format(std::string_view bytes, const char* what) {
  if (bytes.empty()) return {Code::kCorrupt, std::string("empty ") + what};
  return {Code::kUnsupported, std::string("unknown format version of a ") + what};
}

}  // namespace drumlin

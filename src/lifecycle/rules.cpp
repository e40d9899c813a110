#include "lifecycle/rules.h"

#include <algorithm>

#include "base/codec.h"
#include "base/search.h"

namespace drumlin::lifecycle {
namespace {

constexpr uint8_t kFormat = 1;
constexpr uint8_t kFormatWithTransitions = 2;
constexpr uint32_t kMaxRules = 1000;
constexpr uint32_t kMaxTags = 1000;

void put(Writer& writer, const std::optional<uint64_t>& value) {
  writer.u8(value ? 1 : 0);
  writer.u64(value.value_or(0));
}

template <typename T>
std::optional<T> take(Reader& reader) {
  const bool there = reader.u8() == 1;
  const uint64_t value = reader.u64();
  return there ? std::optional(static_cast<T>(value)) : std::nullopt;
}

void put(Writer& writer, const Rule& rule) {
  writer.bytes(rule.id);
  writer.u8(rule.enabled ? 1 : 0);
  writer.bytes(rule.filter.prefix);
  writer.u32(static_cast<uint32_t>(rule.filter.tags.size()));
  for (const auto& [key, value] : rule.filter.tags) {
    writer.bytes(key);
    writer.bytes(value);
  }
  put(writer, rule.filter.larger_than);
  put(writer, rule.filter.smaller_than);
  put(writer, rule.days);
  put(writer,
      rule.date ? std::optional(static_cast<uint64_t>(unix_nanos(*rule.date))) : std::nullopt);
  writer.u8(rule.expired_delete_markers ? 1 : 0);
  put(writer, rule.noncurrent_days);
  writer.u32(rule.keeps);
  put(writer, rule.upload_days);
}

Rule take_rule(Reader& reader) {
  Rule out;
  out.id = reader.bytes();
  out.enabled = reader.u8() == 1;
  out.filter.prefix = reader.bytes();
  const uint32_t tags = std::min(reader.u32(), kMaxTags);
  for (uint32_t i = 0; i < tags && reader.ok(); ++i) {
    std::string key(reader.bytes());
    out.filter.tags.emplace_back(std::move(key), reader.bytes());
  }
  out.filter.larger_than = take<uint64_t>(reader);
  out.filter.smaller_than = take<uint64_t>(reader);
  out.days = take<uint32_t>(reader);
  if (const auto date = take<int64_t>(reader)) out.date = WallTime(Duration(*date));
  out.expired_delete_markers = reader.u8() == 1;
  out.noncurrent_days = take<uint32_t>(reader);
  out.keeps = reader.u32();
  out.upload_days = take<uint32_t>(reader);
  return out;
}

void put_transitions(Writer& writer, const Rule& rule) {
  writer.u32(static_cast<uint32_t>(rule.transitions.size()));
  for (const Transition& each : rule.transitions) {
    writer.bytes(each.tier);
    writer.u32(each.days);
    put(writer,
        each.date ? std::optional(static_cast<uint64_t>(unix_nanos(*each.date))) : std::nullopt);
    writer.u8(each.noncurrent ? 1 : 0);
    writer.u32(each.keeps);
  }
}

void take_transitions(Reader& reader, Rule& rule) {
  for (uint32_t left = reader.u32(); left > 0 && reader.ok(); --left) {
    Transition& each = rule.transitions.emplace_back();
    each.tier = reader.bytes();
    each.days = reader.u32();
    if (const auto date = take<int64_t>(reader)) each.date = WallTime(Duration(*date));
    each.noncurrent = reader.u8() == 1;
    each.keeps = reader.u32();
  }
}

}  // namespace

bool Filter::fits(std::string_view key, uint64_t size) const {
  return fits(key) && (!larger_than || size > *larger_than) &&
         (!smaller_than || size < *smaller_than);
}

bool Filter::fits(const Tags& of_object) const {
  return std::all_of(tags.begin(), tags.end(),
                     [&](const auto& tag) { return contains(of_object, tag); });
}

std::string encode(const Rules& rules, std::string_view document) {
  std::string out;
  Writer writer(out);
  const bool moves =
      std::ranges::any_of(rules, [](const Rule& rule) { return !rule.transitions.empty(); });
  writer.u8(moves ? kFormatWithTransitions : kFormat);
  writer.u32(static_cast<uint32_t>(rules.size()));
  for (const Rule& rule : rules) {
    put(writer, rule);
    if (moves) put_transitions(writer, rule);
  }
  writer.raw(document);
  return out;
}

Result<StoredRules> decode(std::string_view bytes) {
  Reader reader(bytes);
  const uint8_t format = reader.u8();
  if (format != kFormat && format != kFormatWithTransitions) {
    return Status(Code::kUnsupported, "lifecycle rules of a later release");
  }
  StoredRules out;
  const uint32_t rules = reader.u32();
  for (uint32_t i = 0; i < std::min(rules, kMaxRules) && reader.ok(); ++i) {
    out.rules.push_back(take_rule(reader));
    if (format == kFormatWithTransitions) take_transitions(reader, out.rules.back());
  }
  if (!reader.ok() || rules > kMaxRules) {
    return Status(Code::kCorrupt, "malformed lifecycle rules");
  }
  out.document = reader.rest();
  return out;
}

WallTime due(WallTime since, uint32_t days, Duration day) {
  const Duration left = kNeverDue - std::max(since, WallTime());
  if (int64_t{days} + 1 >= left / day) return kNeverDue;
  const Duration end = since.time_since_epoch() + days * day;
  const Duration over = end % day;
  return WallTime(over == Duration(0) ? end : end - over + day);
}

std::optional<Expiry> expiry(const Rules& rules, std::string_view key, uint64_t size,
                             WallTime modified, const Tags* tags, Duration day) {
  std::optional<Expiry> out;
  for (const Rule& rule : rules) {
    if (!rule.enabled || (!rule.days && !rule.date) || !rule.filter.fits(key, size)) continue;
    if (!rule.filter.tags.empty() && (tags == nullptr || !rule.filter.fits(*tags))) continue;
    const WallTime at = rule.date ? *rule.date : due(modified, *rule.days, day);
    if (at < (out ? out->at : kNeverDue)) out = Expiry{at, rule.id};
  }
  return out;
}

std::string_view due_tier(const Rules& rules, const Version& version, const Tags* tags,
                          WallTime now, Duration day) {
  std::string_view out;
  WallTime latest = WallTime::min();
  for (const Rule& rule : rules) {
    const Filter& filter = rule.filter;
    if (!rule.enabled || rule.transitions.empty() || !filter.fits(version.key, version.size) ||
        (!filter.larger_than && version.size < kMinTransitionBytes) ||
        (tags != nullptr && !filter.fits(*tags))) {
      continue;
    }
    for (const Transition& each : rule.transitions) {
      if (each.noncurrent ? version.place <= each.keeps : version.place != 0) continue;
      const WallTime at =
          each.date.value_or(each.days == 0 ? version.since : due(version.since, each.days, day));
      if (at > now || at <= latest) continue;
      latest = at;
      out = each.tier;
    }
  }
  return out;
}

}  // namespace drumlin::lifecycle

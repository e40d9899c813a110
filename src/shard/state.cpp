#include "shard/state.h"

#include "base/codec.h"
#include "base/format/archive.h"

namespace drumlin::shard {
namespace {

// Versions of the meta record. The oldest version that can hold the state is written, so that
// earlier releases can open a shard that uses none of the later features.
constexpr uint8_t kOneTime = 5;      // the first release
constexpr uint8_t kTwoTimes = 6;     // date and instant differ
constexpr uint8_t kLevel = 7;        // both times, and a feature level above 0
constexpr uint8_t kEra = 8;          // and an era, from feature level 11 on
constexpr uint8_t kSite = 9;         // and a role, once the cluster has had a second site
constexpr uint8_t kPackTotals = 10;  // and the totals of packs, once the shard has begun to pack

constexpr uint8_t kInstalledVersion = 1;

uint8_t version_for(const State& state) {
  if (state.packs != PackTotals()) return kPackTotals;
  if (state.site.revision != 0) return kSite;
  if (state.era.base != 0 || state.dated != Term()) return kEra;
  if (state.level > 0) return kLevel;
  return state.time.instant == state.time.date ? kOneTime : kTwoTimes;
}

}  // namespace

std::string encode(const State& state) {
  std::string out;
  Writer writer(out);
  const uint8_t version = version_for(state);
  writer.u8(version);
  writer.u64(state.applied.value());
  writer.u64(state.applied_term.value());
  writer.i64(unix_nanos(state.time.instant));
  writer.u64(state.last_delete);
  writer.u64(state.rows);
  if (version >= kTwoTimes) writer.i64(unix_nanos(state.time.date));
  if (version >= kLevel) writer.u32(state.level);
  if (version >= kEra) {
    writer.u64(state.era.first);
    writer.u64(state.era.base);
    writer.u64(state.dated.value());
  }
  if (version >= kSite) writer.bytes(encode_value(state.site));
  if (version >= kPackTotals) writer.bytes(encode_value(state.packs));
  return out;
}

Result<State> decode_state(std::string_view bytes) {
  Reader reader(bytes);
  const uint8_t version = reader.u8();
  State state;
  state.applied = LogIndex(reader.u64());
  state.applied_term = Term(reader.u64());
  state.time.instant = state.time.date = WallTime(Duration(reader.i64()));
  state.last_delete = reader.u64();
  state.rows = reader.u64();
  if (version >= kTwoTimes) state.time.date = WallTime(Duration(reader.i64()));
  if (version >= kLevel) state.level = reader.u32();
  if (version >= kEra) {
    state.era = {reader.u64(), reader.u64()};
    state.dated = Term(reader.u64());
  }
  const bool known = version >= kOneTime && version <= kPackTotals;
  if (known && version >= kSite)
    DRUMLIN_TRY(decode_into(reader.bytes(), "role of a shard", state.site));
  if (version == kPackTotals)
    DRUMLIN_TRY(decode_into(reader.bytes(), "totals of packs", state.packs));
  if (!known && version > 0 && version < 16) {  // any other byte is damage
    return Status(Code::kUnsupported, "the data have layout " + std::to_string(version) +
                                          ", and this release of drumlin reads layouts " +
                                          std::to_string(kOneTime) + " to " +
                                          std::to_string(kPackTotals));
  }
  if (!reader.done() || !known || (version >= kLevel) != (state.level > 0)) {
    return Status(Code::kCorrupt, "malformed meta record");
  }
  return state;
}

std::string encode(const Installed& installed) {
  std::string out;
  Writer writer(out);
  writer.u8(kInstalledVersion);
  writer.u32(installed.generation);
  writer.u64(installed.index.value());
  writer.u64(installed.term.value());
  return out;
}

Result<Installed> decode_installed(std::string_view bytes) {
  Reader reader(bytes);
  const uint8_t version = reader.u8();
  Installed out;
  out.generation = reader.u32();
  out.index = LogIndex(reader.u64());
  out.term = Term(reader.u64());
  if (!reader.done() || out.generation == 0) {
    return Status(Code::kCorrupt, "malformed record of the generation");
  }
  if (version != kInstalledVersion) {
    return Status(Code::kUnsupported, "unknown format of the record of the generation");
  }
  return out;
}

}  // namespace drumlin::shard

// What a start reads of a shard in the kv: which generation of its rows counts, then counters, sessions and
// outcomes; sound, damaged, or anything at all.
#include <iterator>
#include <string>

#include "base/check.h"
#include "fuzz/targets/source.h"
#include "fuzz/targets/targets.h"
#include "shard/command.h"
#include "shard/shard.h"
#include "tests/support/map_kv.h"

namespace drumlin::fuzz {
namespace {

using shard::Keys;
using test::MapKv;

constexpr uint32_t kShard = 0;

// Of several sessions, some with a client's own id: rows of each class.
std::string command(Source& source) {
  shard::Command out;
  out.log_time = WallTime(std::chrono::seconds(source.byte()));
  out.session = {source.below(3), 1 + source.below(2), source.below(30), source.below(20)};
  const std::string name(1, static_cast<char>('a' + source.below(2)));
  switch (source.below(4)) {
    case 0:
      out.payload = shard::InstallRow{name, 1, 1};
      break;
    case 1:
      out.payload = shard::CreateBucket{name, 4, source.below(2)};
      break;
    case 2:
      out.payload = shard::Delete{name, 1, 1, "key"};
      break;
    default:
      out.payload = shard::PutIf{{name, 1, 1, "key", {}, "body"}, {}, {source.below(3), 1}};
  }
  return shard::encode(out);
}

Status apply(shard::Shard& shard, MapKv& kv, const std::string& bytes) {
  kv::Batch batch;
  const auto applied = shard.apply(kv, batch, shard.applied() + 1, Term(1), bytes);
  DRUMLIN_TRY(applied.status());
  DRUMLIN_CHECK_OK(kv.write(batch, kv::Access::kBlocking));
  shard.commit_applied();
  return {};
}

// A row is bent, cut, replaced, moved or gone.
void damage(MapKv::Map& rows, Source& source) {
  if (rows.empty()) return;
  const auto row = std::next(rows.begin(), static_cast<std::ptrdiff_t>(source.below(rows.size())));
  std::string key = row->first;
  std::string value = row->second;
  const size_t at = source.byte();
  const uint64_t how = source.below(5);
  rows.erase(row);
  if (how == 0) return;
  if (how == 1) value.resize(std::min(at, value.size()));
  if (how == 2) value = source.string();
  if (how == 3) key[at % key.size()] = static_cast<char>(source.byte());
  if (how == 4 && !value.empty()) value[at % value.size()] = static_cast<char>(source.byte());
  rows[key] = value;
}

// As replica::Applier does.
Result<shard::Shard> load(const MapKv& kv) {
  uint32_t generation = 1;
  DRUMLIN_ASSIGN(const auto pointer, kv.get(Keys(kShard, 0).meta()));
  if (pointer) {
    DRUMLIN_ASSIGN(const shard::Installed installed, shard::decode_installed(*pointer));
    DRUMLIN_CHECK(shard::encode(installed) == *pointer);
    DRUMLIN_CHECK_GE(installed.generation, 1u);
    generation = installed.generation;
  }
  shard::Shard out(kShard, generation);
  DRUMLIN_TRY(out.load(kv));
  return out;
}

}  // namespace

// Rows are written by commands, then damaged in some places. They load, or it is said that they are damaged;
// what has loaded goes on, and whoever loads later is the same shard.
void shard_load(std::string_view input) {
  Source source(input);
  MapKv kv;
  const uint32_t generation = source.flag() ? 2 : 1;
  if (generation == 2) {
    kv.state()[Keys(kShard, 0).meta()] =
        shard::encode(shard::Installed{2, LogIndex(source.number()), Term(source.number())});
  }
  shard::Shard writer(kShard, generation);
  for (size_t n = source.below(12); n > 0; --n)
    DRUMLIN_CHECK_OK(apply(writer, kv, command(source)));
  const size_t places = source.below(4);
  for (size_t i = 0; i < places; ++i)
    damage(kv.state(), source);
  Result<shard::Shard> loaded = load(kv);
  if (!loaded.ok()) {
    DRUMLIN_CHECK(is_verdict(loaded.status()), loaded.status().to_string());
    DRUMLIN_CHECK(places > 0, loaded.status().to_string());
    return;
  }
  if (places == 0) DRUMLIN_CHECK_EQ(loaded->applied(), writer.applied());
  while (!source.empty()) {
    const std::string next = command(source);
    Result<shard::Shard> later = load(kv);
    DRUMLIN_CHECK_OK(later.status());
    MapKv copy = kv;
    const Status here = apply(*loaded, kv, next);
    const Status there = apply(*later, copy, next);
    DRUMLIN_CHECK_EQ(here.code(), there.code());
    DRUMLIN_CHECK(here.ok() || is_verdict(here), here.to_string());
    DRUMLIN_CHECK(kv.state() == copy.state());
    if (!here.ok()) return;
  }
}

}  // namespace drumlin::fuzz

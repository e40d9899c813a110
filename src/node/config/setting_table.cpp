#include "node/config/setting_table.h"

#include <fmt/format.h>

#include "http/exchange.h"
#include "kv/rocksdb/rocksdb.h"
#include "remote/settings.h"
#include "replica/services.h"
#include "router/settings.h"
#include "rpc/frame.h"
#include "rpc/peer.h"
#include "rpc/server.h"
#include "s3/settings.h"

namespace drumlin::node {
namespace {

constexpr bool kSecret = true;

constexpr uint64_t kMaxLogFileBytes = uint64_t{1} << 31;  // wal/ stores offsets in 32 bits
// All of them may come in one append to the log, which takes 512 MiB including record headers.
constexpr uint64_t kMaxUncommittedBytes = 256u << 20;
// A message also has a header, and its last entry may exceed the limit.
constexpr uint64_t kMaxAppendBytes = rpc::kMaxFramePayloadBytes / 2;
constexpr uint64_t kMinHeadBytes = 4u << 10;  // enough for a presigned URL and its headers

// REQUIRES: the field is a number or a Duration.
uint64_t number_in(const Setting::Field& field) {
  if (const auto* const value = field.get_if<uint16_t*>()) return **value;
  if (const auto* const value = field.get_if<uint32_t*>()) return **value;
  if (const auto* const value = field.get_if<uint64_t*>()) return **value;
  const auto* const time = field.get_if<Duration*>();
  DRUMLIN_CHECK(time != nullptr);
  return static_cast<uint64_t>(to_ms(**time));
}

}  // namespace

#define DRUMLIN_SETTING_DEFAULT(name, type, field, initial, ...) field = initial;

Limits::Limits(){
#define LIMIT DRUMLIN_SETTING_DEFAULT
#include "node/config/settings.inc"
}

Timers::Timers(){
#define TIMER DRUMLIN_SETTING_DEFAULT
#include "node/config/settings.inc"
}

Config::Config(){
#define SETTING DRUMLIN_SETTING_DEFAULT
#include "node/config/settings.inc"
}

std::vector<Setting> settings_of(Config& config) {
#define SETTING(name, type, field, initial, ...) {name, &config.field, __VA_ARGS__},
#define LIMIT(name, type, field, initial, ...) {name, &config.limits.field, __VA_ARGS__},
#define TIMER(name, type, field, initial, ...) {name, &config.timers.field, __VA_ARGS__},
  return {
#include "node/config/settings.inc"
  };
}

Status check_range(const Setting& setting) {
  const auto [min, max, note] = setting.range;
  if (min == 0 && max == UINT64_MAX) return {};
  const uint64_t value = number_in(setting.field);
  if (value >= min && value <= max) return {};
  if (max == UINT64_MAX && note.empty()) {
    return {Code::kInvalidArgument, fmt::format("{} must be {} or more", setting.name, min)};
  }
  std::string limits =
      max == UINT64_MAX ? fmt::format("at least {}", min) : fmt::format("{}..{}", min, max);
  if (!note.empty()) limits += fmt::format(" ({})", note);
  return {Code::kInvalidArgument,
          fmt::format("{} must be {}, not {}", setting.name, limits, value)};
}

}  // namespace drumlin::node

#include "observe/log.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <utility>
#include <vector>

#include "base/text/utc.h"
#include "observe/escape.h"

namespace drumlin::observe {
namespace {

constexpr std::string_view kLevelNames[] = {"debug", "info", "warn", "error"};

bool is_ascii(char c) {
  return static_cast<unsigned char>(c) < 0x80;
}

std::string raw_quoted(std::string_view text) {
  return boost::json::serialize(boost::json::string_view(text.data(), text.size()));
}
std::string in_quotes(std::string_view text) {
  if (std::all_of(text.begin(), text.end(), is_ascii)) return raw_quoted(text);
  return escape_controls(raw_quoted(json_safe(text)));
}

std::string shown(const Field::Value& value) {
  return std::visit(
      [](const auto& v) -> std::string {
        if constexpr (std::is_same_v<std::decay_t<decltype(v)>, std::string_view>) {
          return in_quotes(v);
        } else {
          return fmt::format("{}", v);
        }
      },
      value);
}

// JSON readers keep only one value of a repeated name, so a repetition gets a number: "node_2".
std::string unused_name(std::string_view name, const std::vector<std::string>& used) {
  std::string out(name);
  for (int number = 2; std::ranges::count(used, out) > 0; ++number)
    out = fmt::format("{}_{}", name, number);
  return out;
}

}  // namespace

std::string json_safe(std::string_view text) {
  if (std::ranges::all_of(text, is_ascii)) return std::string(text);
  boost::json::error_code not_utf8;
  (void)boost::json::parse(raw_quoted(text), not_utf8);
  if (!not_utf8) return std::string(text);
  std::string out;
  for (const char c : text)
    out += is_ascii(c) ? std::string(1, c) : fmt::format("%{:02X}", static_cast<unsigned char>(c));
  return out;
}

bool parse_level(std::string_view text, Level& out) {
  for (size_t i = 0; i < std::size(kLevelNames); ++i) {
    if (kLevelNames[i] == text) {
      out = static_cast<Level>(i);
      return true;
    }
  }
  return false;
}

void Log::write(Level level, std::string_view area, std::string_view message,
                std::initializer_list<Field> fields) const {
  if (enabled(level) && take_turn(level)) emit(level, area, message, fields);
}

bool Log::take_turn(Level level) const {
  if (lines_per_s_ == 0) return true;
  std::array<uint64_t, kLevels> left_out{};
  const bool taken = second_->with([&, now = clock_.now()](Second& second) {
    if (now - second.began >= 1s) left_out = std::exchange(second, Second{now}).left_out;
    const auto l = static_cast<size_t>(level);
    if (second.lines[l] >= lines_per_s_) {
      ++second.left_out[l];
      return false;
    }
    ++second.lines[l];
    return true;
  });
  for (size_t l = 0; l < kLevels; ++l) {
    if (left_out[l] == 0) continue;
    emit(Level::kWarn, "log", "lines were left out",
         {{"of", kLevelNames[l]}, {"lines", left_out[l]}});
  }
  return taken;
}

void Log::emit(Level level, std::string_view area, std::string_view message,
               std::initializer_list<Field> fields) const {
  std::string line = fmt::format(R"({{"ts":"{}","level":"{}","node":{},"area":"{}","msg":{})",
                                 rfc3339(clock_.wall()), kLevelNames[static_cast<size_t>(level)],
                                 node_.value(), area, in_quotes(message));
  std::vector<std::string> names = {"ts", "level", "node", "area", "msg"};
  for (const Field& field : fields) {
    names.push_back(unused_name(field.name, names));
    line += fmt::format(R"(,"{}":{})", names.back(), shown(field.value));
  }
  line += '}';
  sink_(level, line);
}

}  // namespace drumlin::observe

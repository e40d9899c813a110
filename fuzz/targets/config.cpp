// The configuration file: any text is taken or refused with its name in the message, and what was
// taken can be shown and read again.
#include <fmt/format.h>

#include <string>

#include "base/check.h"
#include "base/text/decimal.h"
#include "base/text/duration.h"
#include "base/text/text.h"
#include "base/text/uri.h"
#include "fuzz/targets/targets.h"
#include "server/config/config_file.h"
#include "tracing/trace.h"

namespace drumlin::fuzz {

void config_file(std::string_view input) {
  server::Settings settings;
  const Status applied = server::apply_toml(input, "drumlin.toml", settings);
  if (!applied.ok()) {
    DRUMLIN_CHECK(applied.is(Code::kInvalidArgument));
    DRUMLIN_CHECK(applied.message().starts_with("drumlin.toml:"), applied.message());
    return;
  }
  const Status valid = settings.config.validate();
  DRUMLIN_CHECK(valid.ok() || valid.is(Code::kInvalidArgument));

  // describe() leaves out secrets.
  server::Settings again;
  for (const auto& [name, value] : server::describe(settings)) {
    const size_t dot = name.find('.');
    const std::string line =
        "[" + name.substr(0, dot) + "]\n" + name.substr(dot + 1) + " = " + value + "\n";
    const Status shown = server::apply_toml(line, "shown", again);
    DRUMLIN_CHECK(shown.ok(), line, shown.to_string());
  }
  DRUMLIN_CHECK(server::describe(again) == server::describe(settings));
}

// An accepted duration can be printed and parsed again. Only a bare number uses the default unit.
void duration_text(std::string_view input) {
  const auto ms = parse_duration_ms(input, 1);
  const auto bare = parse_unsigned(input);
  DRUMLIN_CHECK(bare ? ms == bare : ms == parse_duration_ms(input, 1000));
  DRUMLIN_CHECK(parse_duration_ms(input, 0) == (bare ? std::nullopt : ms));
  if (ms) DRUMLIN_CHECK(parse_duration_ms(format_duration_ms(*ms), 0) == ms);
}

// An accepted header has exactly the ids that were read from it.
void traceparent(std::string_view input) {
  const auto parent = tracing::parse_traceparent(input);
  if (!parent) return;
  DRUMLIN_CHECK(input.substr(2).starts_with(fmt::format(
      "-{:016x}{:016x}-{:016x}-", parent->trace_high, parent->trace_low, parent->span)));
}

// The order of summands does not matter, and a sum is a number in its final form.
void decimal_text(std::string_view input) {
  const auto [a, b] = cut(input, '|');
  const auto sum = add_decimals(a, b);
  DRUMLIN_CHECK(sum == add_decimals(b, a));
  if (sum) DRUMLIN_CHECK(add_decimals(*sum, "0") == sum);
}

}  // namespace drumlin::fuzz

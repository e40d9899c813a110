#include "server/config/settings_page.h"

#include <fmt/format.h>

#include "node/config/setting_table.h"
#include "server/config/config_file.h"
#include "server/config/numbers.h"

namespace drumlin::server {
namespace {

constexpr std::string_view kHead =
    R"(# Settings

Every setting, its default and its limits. Sizes and times take a
[unit](CONFIGURING.md#sizes-and-times), as in `"256MiB"` and `"30s"`. Without one they are bytes
and milliseconds, unless the name says otherwise.

| to set `ports.s3` | write |
|---|---|
| in the [configuration file](CONFIGURING.md#where-settings-come-from) | `s3 = 9100` below `[ports]` |
| in the environment | `DRUMLIN_PORTS_S3=9100` |
| on the command line | `--set ports.s3=9100` |

Outside the file, separate list items with commas. Changes take effect at the next start.
`drumlin server --explain-settings` prints this page.
)";

// "16 KiB" for a size that is a whole number of such units; otherwise the plain number.
std::string format_limit(uint64_t limit, bool is_size) {
  std::string_view unit;
  for (const std::string_view larger : {" KiB", " MiB", " GiB"}) {
    if (!is_size || limit == 0 || limit % 1024 != 0) break;
    limit /= 1024;
    unit = larger;
  }
  return fmt::format("{}{}", limit, unit.empty() && is_size && limit == 1 ? " byte" : unit);
}

// The sentence that follows the help text; empty if the setting has no range.
std::string format_range(const node::Setting& setting) {
  const Unit unit = unit_of(setting.name);
  const bool is_size = unit == Unit::kBytes || unit == Unit::kBytesPerSecond;
  const std::string min = format_limit(setting.range.min, is_size);
  if (setting.range.max != UINT64_MAX) {
    return fmt::format(" {} to {}.", min, format_limit(setting.range.max, is_size));
  }
  return setting.range.min == 0 ? "" : fmt::format(" At least {}.", min);
}

}  // namespace

std::string settings_page() {
  Settings defaults;
  std::string out(kHead);
  std::string_view previous;
  for (const node::Setting& setting : all_settings(defaults)) {
    const std::string_view section = setting.name.substr(0, setting.name.find('.'));
    if (section != previous) {
      out += fmt::format("\n## {}\n\n| setting | default | meaning |\n|---|---|---|\n", section);
      previous = section;
    }
    out += fmt::format("| `{}` | `{}` | {}{} |\n", setting.name, toml_value(setting), setting.help,
                       format_range(setting));
  }
  return out;
}

}  // namespace drumlin::server

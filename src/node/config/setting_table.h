// The rows of settings.inc as values, for parsing, range checks and docs/SETTINGS.md.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/one_of.h"
#include "node/config/config.h"

namespace drumlin::node {

struct Setting {
  // A Duration is written in milliseconds.
  using Field = OneOf<std::string*, bool*, uint16_t*, uint32_t*, uint64_t*, Duration*, NodeId*,
                      std::vector<std::string>*, std::vector<Member>*>;
  // Inclusive limits of a number. Config::validate() has the rules that involve several settings.
  struct Range {
    uint64_t min = 0;
    uint64_t max = UINT64_MAX;
    std::string_view note = {};  // explains the limits in the error message
  };

  std::string_view name;  // "section.key"
  Field field;
  std::string_view help;  // Markdown, with links relative to docs/. The page appends `range`
  Range range = {};
  bool secret = false;  // the value is never displayed
};

// All rows, in the order of docs/SETTINGS.md. Their fields point into `config`.
std::vector<Setting> settings_of(Config& config);

// kInvalidArgument if the field's value is outside the row's range.
Status check_range(const Setting& setting);

}  // namespace drumlin::node

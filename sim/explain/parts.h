// The files of sim/explain/page and sim/cli/play/page as text: CMake writes parts.cpp from them.
#pragma once

#include <span>
#include <string_view>

namespace drumlin::sim {

struct PagePart {
  std::string_view file;
  std::string_view text;
};
// The HTML templates name the places of the other parts.
std::span<const PagePart> page_parts();
// The help text of each rig's commands (sim/rigs/rig.h). `file` is the rig's name.
std::span<const PagePart> rig_commands();

}  // namespace drumlin::sim

#include "node/machine.h"

#include <algorithm>

#include "base/text/text.h"

namespace drumlin::node {

MachineDrives drives_of(Machine* machine) {
  return machine == nullptr ? MachineDrives() : machine->view().drives;
}

const MachineDrive* drive_of(const MachineDrives& drives, NodeId node) {
  const auto found = std::ranges::find(drives, node, &MachineDrive::node);
  return found == drives.end() || node == NodeId() ? nullptr : &*found;
}

std::string with_drive_paths(std::string_view text, const MachineDrives& drives) {
  std::string out;
  bool in_list = false;
  while (!text.empty()) {
    const size_t digits = std::min(text.find_first_not_of("0123456789"), text.size());
    if (digits == 0) {
      out += text.front();
      text.remove_prefix(1);
      continue;
    }
    const bool is_list = in_list || out.ends_with("nodes ");
    const bool is_node = is_list || out.ends_with("node ");
    const NodeId node(parse_unsigned(text.substr(0, digits)).value_or(0));
    out += text.substr(0, digits);
    text.remove_prefix(digits);
    const MachineDrive* const drive = is_node ? drive_of(drives, node) : nullptr;
    if (drive != nullptr && !drive->path.empty()) out += " (" + drive->path + ")";
    in_list =
        is_list && text.size() > 2 && text.starts_with(", ") && text[2] >= '0' && text[2] <= '9';
  }
  return out;
}

}  // namespace drumlin::node

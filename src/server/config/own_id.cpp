#include "server/config/own_id.h"
#include "base/text/text.h"

#include <fmt/format.h>

namespace drumlin::server {
namespace {

std::string normal(std::string_view name) {
  if (name.ends_with('.')) name.remove_suffix(1);
  return lower(name);
}

std::string first_label(const std::string& name) {
  return name.substr(0, name.find('.'));
}

}  // namespace

Result<NodeId> id_by_host_name(const std::vector<node::Member>& members,
                               std::string_view host_name) {
  const std::string own = normal(host_name);
  std::vector<NodeId> whole;
  std::vector<NodeId> first;
  std::string names;
  for (const node::Member& member : members) {
    names += (names.empty() ? "" : ", ") + member.peer.host;
    if (host_kind(member.peer.host) != HostKind::kName) continue;
    const std::string name = normal(member.peer.host);
    if (name == own) whole.push_back(member.id);
    if (first_label(name) == first_label(own)) first.push_back(member.id);
  }
  const std::vector<NodeId>& found = whole.empty() ? first : whole;
  if (found.size() == 1) return found.front();
  return Status(
      Code::kInvalidArgument,
      fmt::format("node.id is not set, and the host name of this machine, \"{}\", is that of {} in "
                  "cluster.nodes ({}): set node.id (DRUMLIN_NODE_ID), or the host name",
                  host_name, found.empty() ? "no node" : "more than one node", names));
}

}  // namespace drumlin::server

#include "raft/membership.h"

#include "base/check.h"
#include "base/codec.h"

namespace drumlin::raft {
namespace {

constexpr uint8_t kFormat = 1;
constexpr uint8_t kFormatWithDisks = 2;

}  // namespace

Nodes Membership::all() const {
  Nodes out = voters;
  out.insert(outgoing.begin(), outgoing.end());
  out.insert(learners.begin(), learners.end());
  return out;
}

void Membership::set_disk(NodeId node, DiskId disk) {
  if (disk == DiskId()) {
    disks.erase(node);
  } else {
    disks[node] = disk;
  }
}

Membership Membership::entering(const Nodes& new_voters) const {
  DRUMLIN_CHECK(!joint());
  Membership out{new_voters, voters, learners, disks};
  std::erase_if(out.learners, [&](NodeId node) { return new_voters.contains(node); });
  return out;
}

Membership Membership::leaving() const {
  Membership out{voters, {}, all(), disks};
  std::erase_if(out.learners, [&](NodeId node) { return voters.contains(node); });
  return out;
}

// u8 format, then for voters, outgoing and learners: u32 number, and u64 ids in ascending order.
// Format 2 continues with the u64 disk of each member, in ascending order of all members.
std::string Membership::encode() const {
  std::string bytes;
  Writer writer(bytes);
  writer.u8(disks.empty() ? kFormat : kFormatWithDisks);
  for (const Nodes* nodes : {&voters, &outgoing, &learners}) {
    writer.u32(static_cast<uint32_t>(nodes->size()));
    for (const NodeId node : *nodes)
      writer.u64(node.value());
  }
  if (disks.empty()) return bytes;
  for (const NodeId node : all())
    writer.u64(disk_of(node).value());
  return bytes;
}

Result<Membership> Membership::decode(std::string_view bytes) {
  Reader reader(bytes);
  const uint8_t format = reader.u8();
  Membership out;
  for (Nodes* nodes : {&out.voters, &out.outgoing, &out.learners}) {
    for (uint32_t left = reader.u32(); left > 0 && reader.ok(); --left)
      nodes->emplace(reader.u64());
  }
  if (format == kFormatWithDisks) {
    for (const NodeId node : out.all())
      out.set_disk(node, DiskId(reader.u64()));
  }
  const bool learner_votes =
      std::ranges::any_of(out.learners, [&](NodeId node) { return out.votes(node); });
  if (out.encode() != bytes || out.voters.empty() || out.contains(NodeId()) || learner_votes)
    return Status(Code::kCorrupt, "malformed membership");
  return out;
}

std::string to_string(const Membership& members) {
  const auto list = [&members](std::string name, const Nodes& nodes) {
    for (const NodeId node : nodes) {
      name += " " + node.to_string();
      if (members.disks.contains(node)) name += "/" + members.disk_of(node).to_string();
    }
    return nodes.empty() ? std::string() : name;
  };
  return list("voters", members.voters) + list(", outgoing", members.outgoing) +
         list(", learners", members.learners);
}

}  // namespace drumlin::raft

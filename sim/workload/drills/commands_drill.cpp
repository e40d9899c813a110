// Dry runs must change nothing, and their figures must fit the cluster. Then, in a cluster that has
// a registry, an operator turns balancing off, moves a replica, and turns it on again.
#include <fmt/format.h>

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <set>

#include "drives/body_file.h"
#include "sim/workload/drills/drill_operator.h"

namespace drumlin::sim {
namespace {

uint64_t figure_at(const boost::json::value& object, std::string_view field) {
  return object.at(field).to_number<uint64_t>();
}

bool lists_node(const boost::json::value& list, uint32_t node) {
  return std::count(list.as_array().begin(), list.as_array().end(), boost::json::value(node)) > 0;
}

NodeId any_node_of(Rng& rng, const std::set<NodeId>& nodes) {
  return *std::next(nodes.begin(), static_cast<std::ptrdiff_t>(rng.below(nodes.size())));
}

std::string cost_in(const boost::json::value& answer) {
  return answer.as_object().contains("cost") ? boost::json::serialize(answer.at("cost")) : "";
}

uint64_t files_below(const SimDisk& disk, const std::string& directory) {
  const auto entries = disk.list(directory);
  if (!entries.ok()) return 0;
  uint64_t files = 0;
  for (const DirEntry& entry : *entries)
    files += entry.is_directory ? files_below(disk, directory + "/" + entry.name) : 1;
  return files;
}

class CommandsDrill {
 public:
  explicit CommandsDrill(DrillOperator& client)
      : client_(client), node_(client.rng.pick(client.nodes)), before_(client.cluster.registry()) {}

  void run() {
    const std::string choices = operator_choices();
    check_stop_and_removal();
    estimate_drain();
    estimate_one_copy();
    estimate_coding();
    estimate_loss_of_drives();
    check_segments();
    const boost::json::value balanced = client_.json(node_, "POST", "/v1/cluster/balance?dry-run");
    client_.require(balanced.at("balance").as_bool(), "a dry run of balancing shows it as off");
    client_.require(operator_choices() == choices, "a dry run has changed the cluster");
    // The checkers of other plans assume the founders' table of shards.
    if (!client_.plan.changes_members() || before_.version == 0) return;
    set_balance(false);
    move_replica();
    set_balance(true);
  }

 private:
  // All that the commands of the dry runs would change.
  std::string operator_choices() {
    const placement::Registry& registry = client_.cluster.registry();
    std::string out = fmt::format("{} {} {} {}", registry.version == 0, registry.factor,
                                  registry.coding.changes, static_cast<int>(registry.balance));
    for (const auto& [id, record] : registry.nodes)
      out += name_of(record.state);
    const boost::json::value drives = client_.json(node_, "GET", "/v1/drives");
    for (const boost::json::value& drive : drives.at("drives").as_array())
      out += drive.at("state").as_string();
    return out;
  }

  // 4+2 needs three nodes to survive the loss of one, and 8+3 four.
  static size_t nodes_for(uint32_t data_cells) { return data_cells == 0 ? 1 : 2 + data_cells / 4; }

  void check_stop_and_removal() {
    if (!client_.is_dispensable(node_)) {
      client_.require(client_.api(node_, "GET", "/health/can-stop").status == 503,
                      "a node may stop although a shard would lose its majority");
    } else if (before_.coding.changes == 0) {
      client_.expect_api(200, node_, "GET", "/health/can-stop");
    }
    if (before_.shards_held_by(NodeId(node_)) > 0)
      client_.expect_api(409, node_, "DELETE", fmt::format("/v1/cluster/nodes/{}", node_));
  }

  void estimate_drain() {
    const placement::Nodes active = before_.active();
    const auto drained = static_cast<uint32_t>(any_node_of(client_.rng, active).value());
    const std::string target = fmt::format("/v1/cluster/nodes/{}/drain?dry-run", drained);
    // Two nodes whose shards have one voter each may shrink to one.
    placement::Registry without = before_;
    without.nodes.at(NodeId(drained)).state = placement::NodeRecord::State::kDraining;
    // Just after the copies were raised, only shard 0 may have that many, and it keeps them.
    const size_t copies = std::min<size_t>(without.copies_of(0), without.factor);
    if (active.size() <= std::max(copies, nodes_for(before_.coding.scheme.data)))
      return client_.expect_api(409, node_, "POST", target);
    const boost::json::value answer = client_.json(node_, "POST", target);
    for (const boost::json::value& node : answer.at("nodes").as_array()) {
      client_.require(figure_at(node, "id") != drained || node.at("state") == "draining",
                      "a dry run does not show the node as draining");
    }
    for (const boost::json::value& move : answer.at("planned").as_array()) {
      client_.require(!lists_node(move.at("to"), drained) || lists_node(move.at("from"), drained),
                      "a replica is planned for a draining node");
    }
    client_.require(before_.shards_held_by(NodeId(drained)) == 0 ||
                        figure_at(answer, "moves_left") > 0 ||
                        !answer.at("warnings").as_array().empty(),
                    "a drain has neither moves nor a warning");
  }

  void estimate_one_copy() {
    client_.expect_api(400, node_, "POST", "/v1/cluster/replicas?count=2&dry-run");
    if (before_.factor < 5 && before_.active().size() < 5)
      client_.expect_api(409, node_, "POST", "/v1/cluster/replicas?count=5&dry-run");
    const std::string cost =
        cost_in(client_.json(node_, "POST", "/v1/cluster/replicas?count=1&dry-run"));
    client_.require(has_text(cost, "the loss of no node") == (before_.copies() > 1),
                    "the cost of keeping one copy is wrong");
  }

  void estimate_coding() {
    client_.expect_api(400, node_, "POST", "/v1/coding?scheme=5%2B1&dry-run");
    client_.require(
        client_.json(node_, "POST", "/v1/coding?scheme=off&dry-run").at("scheme") == "off",
        "a dry run does not show coding as off");
    const uint32_t data = client_.rng.chance(1, 2) ? 4 : 8;
    const uint32_t parity = data == 4 ? 2 : 3;
    const size_t nodes = before_.active().size();
    if (nodes < nodes_for(data) && before_.coding.scheme.data == data) return;
    const std::string target = fmt::format("/v1/coding?scheme={}%2B{}&dry-run", data, parity);
    if (nodes < nodes_for(data)) return client_.expect_api(409, node_, "POST", target);
    const boost::json::value answer = client_.json(node_, "POST", target);
    // The fullest nodes of an even spread, as many as have no more cells than the parity.
    uint64_t max = 0;
    for (uint64_t lost = 0; max < nodes; ++max) {
      lost += (data + parity + nodes - 1 - max) / nodes;
      if (lost > parity) break;
    }
    const uint64_t survives = figure_at(answer, "survives_nodes");
    client_.require(survives >= 1 && survives <= max, "a scheme survives too few or many nodes");
    client_.require(answer.at("scheme_cost").to_number<double>() * data == data + parity,
                    "the cost of a byte is wrong");
  }

  void estimate_loss_of_drives() {
    Machine& machine = client_.cluster.machine(node_);
    const boost::json::value drives = client_.json(node_, "GET", "/v1/drives?count");
    for (const boost::json::value& drive : drives.at("drives").as_array()) {
      if (drive.at("system").as_bool() || !drive.as_object().contains("files")) continue;
      const std::string path = drive.at("path").as_string().c_str();
      const SimDisk& disk = machine.drives().at(path)->disk;
      const uint64_t files = figure_at(drive, "files");
      const std::string directory(drives::kBodyDirectory);
      // Bodies may expire or be coded between the answer and this look.
      client_.await(
          [&] {
            const boost::json::value now = client_.json(node_, "GET", "/v1/drives?count");
            return std::ranges::any_of(now.at("drives").as_array(), [&](const auto& each) {
              return each.at("id") == drive.at("id") &&
                     figure_at(each, "files") == files_below(disk, directory);
            });
          },
          "the files of a drive are miscounted");
      const std::string cost =
          cost_in(client_.json(node_, "DELETE", "/v1/drives?force&dry-run&drive=" + path));
      if (before_.coding.changes != 0 || files != files_below(disk, directory)) continue;
      client_.require(
          has_text(cost, "No other drive or node") == (files > 0 && before_.copies() == 1),
          "the cost of giving up a drive is wrong");
    }
  }

  void check_segments() {
    if (client_.plan.kv != KvEngine::kSegment)
      return client_.expect_api(409, node_, "GET", "/v1/segments");
    const SimDisk& disk = client_.cluster.machine(node_).disk();
    client_.await(
        [&] {
          const boost::json::value answer = client_.json(node_, "GET", "/v1/segments");
          return answer.at("segments").as_array().size() == files_below(disk, "segments");
        },
        "the list of segments differs from the disk");
  }

  void set_balance(bool on) {
    client_.json(node_, "POST", on ? "/v1/cluster/balance" : "/v1/cluster/balance?off");
    const uint32_t other = client_.rng.pick(client_.nodes);
    client_.await([&] { return client_.json(other, "GET", "/v1/cluster").at("balance") == on; },
                  "a node does not know whether balancing is on");
  }

  void move_replica() {
    const auto shard = static_cast<uint32_t>(client_.rng.below(client_.plan.shards));
    const raft::Nodes holders = client_.cluster.replicas_of(shard);
    const NodeId from = any_node_of(client_.rng, holders);
    const auto target = [](uint32_t number, NodeId source, NodeId destination) {
      return fmt::format("/v1/cluster/moves?shard={}&from={}&to={}", number, source.value(),
                         destination.value());
    };
    client_.expect_api(404, node_, "POST", target(client_.plan.shards, from, from));
    client_.expect_api(409, node_, "POST", target(shard, from, from));
    for (const NodeId to : before_.active()) {
      if (holders.contains(to)) continue;
      client_.expect_api(409, node_, "POST", target(shard, to, to));
      client_.await(
          [&] { return client_.api(node_, "POST", target(shard, from, to)).status / 100 < 5; },
          "a move is not answered");
      if (has_text(client_.last.body, "would have a majority")) continue;
      client_.require(client_.last.ok(), "a move is refused");
      // Clients repeat a command whose answer was lost.
      client_.expect_api(200, node_, "POST", target(shard, from, to));
      raft::Nodes wanted = holders;
      wanted.erase(from);
      wanted.insert(to);
      client_.await([&] { return client_.cluster.replicas_of(shard) == wanted; },
                    "a replica does not move");
      client_.world.chaos().reached("sim.replica_moved_by_hand");
      return;
    }
  }

  DrillOperator& client_;
  const uint32_t node_;  // that is asked
  const placement::Registry before_;
};

}  // namespace

void commands_drill(DrillOperator& client) {
  CommandsDrill(client).run();
}

}  // namespace drumlin::sim

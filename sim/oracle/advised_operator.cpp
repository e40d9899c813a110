#include "sim/oracle/advised_operator.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>

#include "base/text/text.h"
#include "sim/check/host_checker.h"
#include "wal/superblock.h"

namespace drumlin::sim {
namespace {

using node::health::Condition;

constexpr Duration kJoinTimeout = 40s;  // after the last fault

bool mentions(std::string_view text, std::string_view phrase) {
  return text.find(phrase) != std::string_view::npos;
}

std::string drive_id_text(uint64_t id) {
  return fmt::format("{:016x}", id);
}

}  // namespace

void AdvisedOperator::spawn(std::function<void(ApiClient&)> work) {
  ++busy_;
  Runtime& runtime = world_.client_runtime("operator");
  runtime.spawn("operator", [this, &runtime, job = std::move(work)] {
    ApiClient client(runtime, world_.stream(fmt::format("advised operator/{}", clients_++)),
                     cluster_, 1, plan_.nodes);
    job(client);
    --busy_;
  });
}

void AdvisedOperator::start() {
  repaired_ = false;
  verified_.clear();
  accepted_costs_.clear();
  advice_from_ = world_.now() + std::chrono::milliseconds(plan_.advice_ms);
  spawn([this](ApiClient& client) { watch(client); });
  spawn([this](ApiClient& client) { repair(client); });
  cluster_.on_boot([this](uint32_t node) {
    if (repaired_ || !rolling_.insert(node).second) return;
    spawn([this, node](ApiClient& client) { roll_on(client, node); });
  });
}

void AdvisedOperator::finish(std::function<bool()> may_end) {
  advice_from_ = finishing_since_ = world_.now();
  may_end_ = std::move(may_end);
}

std::string AdvisedOperator::trouble() const {
  std::string out;
  for (const Condition& each : last_conditions_)
    out += fmt::format("[{}] {}: {}; ", each.id, each.cause, each.next);
  return out + "last refusal: " + last_refusal_;
}

bool AdvisedOperator::strike(const Fault& fault) {
  if (fault.kind != FaultKind::kAddDrive && fault.kind != FaultKind::kRemoveDrive) return false;
  world_.counters().injected(word_of(fault.kind));
  const auto bay = static_cast<uint32_t>(fault.b);
  if (!cluster_.takes_part(fault.a)) return true;
  if (fault.kind == FaultKind::kAddDrive) {
    if (cluster_.machine(fault.a).drives().in(bay) != nullptr) return true;
    additions_.insert({fault.a, DataDrives::path_of(bay)});
    world_.counters().effective("add_drive");
    return true;
  }
  const DevicePtr device = hardware_.drive_of(fault.a, bay);
  if (device == nullptr || std::ranges::count(removals_, device, &Removal::device) > 0) return true;
  oracle_.set_leaving(*device, true);
  cluster_.machine(fault.a).drives().trouble_until(world_.now());  // it takes no new files
  removals_.push_back({fault.a, label_on(device->disk).value().id, device, fault.c != 0});
  return true;
}

ApiClient::Answer AdvisedOperator::ask(ApiClient& client, uint32_t node, std::string_view method,
                                       const std::string& target) {
  while (client.node() != node)
    client.next_node();
  return client.ask(method, target, "");
}

ApiClient::Answer AdvisedOperator::run(ApiClient& client, uint32_t node,
                                       const AdminCommand& command) {
  const AdminCommand::Request request = command.request().value();
  world_.event(nullptr, "operator", node, 0, request.target);
  Answer answer = ask(client, node, request.method, request.target);
  // Advice may be outdated: a node or drive that it names may be gone.
  client.expect("operator", answer, {200, 202, 400, 404, 409});
  if (answer.status >= 400) {
    last_refusal_ = fmt::format("{} on node {}: {}", request.target, node, answer.body);
    adopt_if_advised(node, answer.body);
  }
  return answer;
}

void AdvisedOperator::repair(ApiClient& client) {
  uint32_t unanswered = 0;
  while (!repaired_) {
    client.runtime.sleep_for(client.rng.duration_between(200ms, 800ms)).ignore();
    for (size_t i = 0; i < removals_.size();) {
      Removal removal = removals_[i];  // faults add others meanwhile
      const bool over = continue_removal(client, removal);
      removals_[i] = removal;
      over ? void(removals_.erase(removals_.begin() + static_cast<ptrdiff_t>(i))) : void(++i);
    }
    for (const Addition& addition : std::set(additions_)) {
      if (continue_addition(client, addition)) additions_.erase(addition);
    }
    if (world_.now() < advice_from_) continue;
    auto asked = static_cast<uint32_t>(client.rng.between(1, plan_.nodes));
    for (uint32_t i = 0; i < plan_.nodes && (!cluster_.running(asked) || is_gone(asked)); ++i)
      asked = 1 + (asked % plan_.nodes);
    auto conditions = ask_doctor(client, asked);
    // A node whose join is not finished may not know all members, and refers to the others.
    const auto refers = [](const Condition& each) {
      return mentions(each.next, "`drumlin admin doctor` on another node");
    };
    const bool advises = conditions && std::ranges::none_of(*conditions, refers);
    unanswered = advises ? 0 : unanswered + 1;
    // A cluster that does not answer needs no advice.
    for (uint32_t node = 1; node <= plan_.nodes && unanswered >= 3; ++node)
      hardware_.start(node);
    if (!conditions) continue;
    std::erase_if(*conditions,
                  [&](const Condition& each) { return needs_another_host(cluster_, each); });
    last_conditions_ = *conditions;
    tried_.clear();
    for (const Condition& condition : *conditions) {
      if (condition.severity != node::health::Severity::kNotice) follow(client, asked, condition);
    }
    give_up_drains(client, asked);
    repaired_ = node::health::is_healthy(*conditions) && may_end_ != nullptr && may_end_() &&
                removals_.empty() && additions_.empty() && has_verified_all(client);
  }
}

// Only if no other condition asks for a step, and all spare nodes have joined.
void AdvisedOperator::give_up_drains(ApiClient& client, uint32_t asked) {
  const auto is_other = [](const Condition& each) {
    return each.severity != node::health::Severity::kNotice && each.id != "moves_stuck" &&
           !each.next.starts_with("keep all nodes running") &&
           each.next != "join a node on another host";
  };
  if (may_end_ == nullptr || !may_end_() || std::ranges::any_of(last_conditions_, is_other)) return;
  for (const Condition& condition : last_conditions_) {
    for (const AdminCommand& command : commands_in(condition.next)) {
      if (command.name == "resume") run(client, asked, command);
    }
  }
}

// Only a verification finds damage from outside at once.
bool AdvisedOperator::has_verified_all(ApiClient& client) {
  bool all = true;
  for (uint32_t node = 1; node <= plan_.nodes; ++node) {
    if (cluster_.was_removed(node) || verified_.contains(node)) continue;
    all = false;
    begin_verification(client, node, {"verify", {"--deep"}, {}});
  }
  return all;
}

void AdvisedOperator::follow(ApiClient& client, uint32_t asked, const Condition& condition) {
  start_nodes(condition);
  for (uint32_t node = 1; node <= plan_.nodes && condition.next.starts_with("check NTP"); ++node)
    cluster_.machine(node).set_clock(Duration(0), 0);
  adopt_if_advised(asked, condition.next);
  // It has no further host to give, once all spare nodes have joined.
  for (const AdminCommand& command : commands_in(condition.next)) {
    if (condition.id == "host_shared" && may_end_ != nullptr && may_end_() && command.request())
      run(client, asked, command);
    if (condition.id == "zones_ignored") run(client, asked, command);
  }
  if (mentions(condition.next, "lost for good")) give_up_nodes(client, asked, condition.next);
  for (const NodeId id : condition.nodes) {
    const auto node = static_cast<uint32_t>(id.value());
    if (condition.id == "drive_not_used") look_after_drive(client, node, condition);
    if (condition.severity != node::health::Severity::kCritical) continue;
    for (const AdminCommand& command : commands_in(condition.next)) {
      if (condition.id == "copy_set_aside") give_up_copies(client, node, command);
      if (command.name == "repair" || command.flags.contains("--deep"))
        begin_verification(client, node, command);
    }
  }
}

void AdvisedOperator::start_nodes(const Condition& condition) {
  const std::string& advice = condition.next;
  if (!advice.starts_with("start ")) return;
  const bool all = advice.starts_with("start all nodes");
  const std::set<uint32_t> named =
      nodes_named_in(advice.starts_with("start it") ? condition.cause : advice);
  for (uint32_t node = 1; node <= plan_.nodes; ++node) {
    if (all || named.contains(node)) hardware_.start(node);
  }
}

// A node that the cluster has recorded needs shard 0 to finish its join. If it is named together
// with lost nodes, the manual says to give it up with them: it has no data yet.
void AdvisedOperator::give_up_joins(const AdminCommand& replace) {
  if (world_.now() - kJoinTimeout < finishing_since_) return;
  const auto named = replace.numbers();
  std::vector<uint32_t> joining;
  for (const uint32_t node : named) {
    if (hardware_.is_lost(node)) continue;
    const bool is_empty =
        cluster_.machine(node).disk().cache_read(wal::SuperblockStore::kPath, 0, 1).empty();
    if (!cluster_.config(node).joins || !is_empty) return;
    joining.push_back(node);
  }
  if (joining.size() == named.size()) return;
  for (const uint32_t node : joining)
    hardware_.lose(node, /*with_data_drives=*/false);
}

// Of several ways to replace disks, the advice names the one for the most nodes last.
void AdvisedOperator::give_up_nodes(ApiClient& client, uint32_t asked, std::string_view advice) {
  std::vector<AdminCommand> commands;
  for (AdminCommand& command : commands_in(advice)) {
    if (command.name == "replace") give_up_joins(command);
    const bool applies = std::ranges::all_of(
        command.numbers(), [this](uint32_t node) { return hardware_.is_lost(node); });
    if (!applies || command.name.starts_with("drive") || !command.flags.empty() ||
        !command.request())
      continue;
    if (command.name == "replace") commands.clear();
    commands.push_back(std::move(command));
  }
  for (AdminCommand& command : commands) {
    if (!tried_.insert(command.request().value().target).second) continue;
    // Two voters are restarted without a loss.
    if (command.name == "replace") cluster_.expect_restarts();
    Answer answer = run(client, asked, command);
    if (command.name != "replace") continue;
    if (answer.status == 409 && mentions(answer.body, "--accept-loss")) {
      command.flags.insert("--accept-loss");
      const std::string cost = std::move(answer.body);
      answer = run(client, asked, command);
      if (answer.status != 409) accepted_costs_ += cost;
    }
    if (answer.status != 200) continue;
    world_.chaos().reached("sim.disk_replaced_as_advised");
    for (const uint32_t node : command.numbers()) {
      hardware_.insert_system_drive(node);
      // The manual's last step. Only the lost disk knew of the drives that a command had added.
      const auto configured = static_cast<uint32_t>(cluster_.config(node).drives.size());
      for (uint32_t bay = configured + 1; bay <= DataDrives::kBays; ++bay) {
        if (hardware_.drive_of(node, bay) != nullptr)
          additions_.insert({node, DataDrives::path_of(bay)});
      }
    }
  }
}

void AdvisedOperator::give_up_copies(ApiClient& client, uint32_t node,
                                     const AdminCommand& recover) {
  for (const std::string_view shard : split(recover.arguments.at(0), ',')) {
    const Answer cost = ask(client, node, "GET", fmt::format("/v1/shards/{}/loss", shard));
    const Answer answer = cost.status != 200 ? cost
                                             : ask(client, node, "POST",
                                                   fmt::format("/v1/shards/{}/accept-loss", shard));
    client.expect("operator", answer, {200, 409});
    if (answer.status != 200) last_refusal_ = fmt::format("recover {}: {}", shard, answer.body);
  }
}

void AdvisedOperator::look_after_drive(ApiClient& client, uint32_t node,
                                       const Condition& condition) {
  const std::string path = path_in(condition.cause);
  const std::vector<AdminCommand> commands = commands_in(condition.next);
  const auto removal = std::ranges::find(commands, "drive remove", &AdminCommand::name);
  if (removal == commands.end()) {
    if (mentions(condition.cause, "is not used")) additions_.insert({node, path});
    return;
  }
  const uint64_t id = std::stoull(removal->arguments.at(0), nullptr, 16);
  std::string mounted_at;
  const Hardware::State state = hardware_.recover_drive(node, id, mounted_at);
  if (state == Hardware::State::kWorks) {
    const bool advised = std::ranges::count(commands, "drive add", &AdminCommand::name) > 0;
    // A node looks for a missing drive only under the paths of its drives.
    if (advised || mounted_at != path) additions_.insert({node, mounted_at});
  } else if (state == Hardware::State::kLost && run(client, node, *removal).status == 200) {
    world_.chaos().reached("sim.drive_replaced_as_advised");
    additions_.insert({node, path});
  }
}

void AdvisedOperator::adopt_if_advised(uint32_t node, std::string_view advice) {
  if (!mentions(advice, "drive add --adopt`")) return;
  for (std::string& path : hardware_.mount_former_drives(node))
    additions_.insert({node, std::move(path)});
}

// Returns whether the addition is over.
bool AdvisedOperator::continue_addition(ApiClient& client, const Addition& addition) {
  const uint32_t node = addition.node;
  if (is_gone(node)) return true;
  if (!cluster_.running(node) || hardware_.fill_bay(node, addition.path) != Hardware::State::kWorks)
    return false;
  hardware_.begin_command(node);
  Answer answer = run(client, node, {"drive add", {}, {addition.path}});
  for (const AdminCommand& advised : commands_in(answer.status == 409 ? answer.body : "")) {
    if (!advised.flags.contains("--adopt") || !advised.request()) continue;
    claims_.look();
    answer = run(client, node, advised);
    if (answer.status == 200) world_.chaos().reached("sim.drive_adopted");
  }
  hardware_.end_command(node);
  if (answer.status == 409 && mentions(answer.body, "mount an empty drive"))
    hardware_.retire_drive(node, hardware_.drive_at(node, addition.path), true);
  return answer.status == 200;
}

// Returns whether the removal is over. A refusal ends it; else the operator waits until the node
// lists the drive no more.
bool AdvisedOperator::continue_removal(ApiClient& client, Removal& removal) {
  const uint32_t node = removal.node;
  const std::string id = drive_id_text(removal.id);
  if (!is_gone(node) && !cluster_.running(node)) return false;
  if (!removal.accepted && !is_gone(node)) {
    AdminCommand command{"drive remove", {}, {id}};
    if (removal.force) {
      command.flags.insert("--force");
      cluster_.lose_file(node, std::string(drives::kLabelFile));
    }
    const Answer answer = run(client, node, command);
    if (removal.force && (!answer.is_definite() || mentions(answer.body, "\"cost\"")))
      world_.chaos().reached("sim.drive_given_up");
    removal.unanswered = removal.unanswered || !answer.is_definite();
    if (!answer.is_definite()) return false;
    removal.accepted = answer.status != 409 || removal.unanswered;
    removal.named_a_cost = answer.status != 200 || mentions(answer.body, "\"cost\"");
  }
  if (removal.accepted && !is_gone(node)) {
    const Answer list = ask(client, node, "GET", "/v1/drives");
    if (list.status != 200) return false;
    const boost::json::value drives = boost::json::parse(list.body).at("drives");
    const auto is_it = [&](const auto& drive) { return drive.at("id").as_string() == id; };
    const auto listed = std::ranges::find_if(drives.as_array(), is_it);
    if (listed == drives.as_array().end()) {
      world_.counters().effective("remove_drive");
      cluster_.give_up_drive(std::stoull(id, nullptr, 16));
      std::string path = hardware_.retire_drive(node, removal.device, !removal.named_a_cost);
      if (!path.empty()) additions_.insert({node, std::move(path)});
      return true;
    }
    if (listed->at("state") != "active") return false;
  }
  oracle_.set_leaving(*removal.device, false);
  return true;
}

}  // namespace drumlin::sim

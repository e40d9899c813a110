#include "sim/oracle/disaster_drill.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <boost/json.hpp>

#include "base/text/text.h"
#include "node/health/condition.h"
#include "shard/placement.h"

namespace drumlin::sim {
namespace {

constexpr std::string_view kDisasterBucket = "disaster";
constexpr uint32_t kDisasterObjects = 10;
// Nodes renew their copies of the catalogue each second, and note their commits more often.
constexpr Duration kCatalogueCopyDelay = 2500ms;
constexpr Duration kCommitNoteDelay = 500ms;
constexpr Duration kAlarmLimit = 5s;

uint32_t shard_of_key(std::string_view key, uint32_t shards) {
  return shard::shard_of(kDisasterBucket, key, std::min(16U, shards), shards);
}

// The numbers in lists such as "1, 2" or "1,2" after each occurrence of `phrase`.
std::set<uint32_t> numbers_after(std::string_view text, std::string_view phrase) {
  std::set<uint32_t> out;
  for (size_t at = text.find(phrase); at != std::string_view::npos; at = text.find(phrase)) {
    text.remove_prefix(at + phrase.size());
    for (const auto word : split(text.substr(0, text.find_first_not_of("0123456789, ")), ',')) {
      if (const auto number = parse_unsigned(trim(word)))
        out.insert(static_cast<uint32_t>(*number));
    }
  }
  return out;
}

}  // namespace

bool DisasterDrill::strike() {
  for (const auto& [id, record] : cluster_.registry().nodes)
    members_.push_back(static_cast<uint32_t>(id.value()));
  rng_.shuffle(members_);
  if (plan_.old_disk != 0) {
    const auto has_all = [this](const placement::ShardRecord& shard) {
      return shard.target.voters.size() == members_.size();
    };
    if (members_.size() != 3 || !std::ranges::all_of(cluster_.registry().shards, has_all))
      return false;
  } else {
    choose_victims();
    if (victims_.empty()) return false;
  }
  cluster_.stop_observing();
  steps_.spawn([this](DrillClient& client) {
    restart_unobserved(client);
    steps_.activity = "writes before the disaster";
    client.create_bucket(std::string(kDisasterBucket));
    plan_.old_disk != 0 ? bring_back_an_old_disk(client) : lose_disks(client);
  });
  return true;
}

// LossDrill is about coded bodies that are lost, so here enough fragments are left, if only on
// the data drives of lost nodes.
void DisasterDrill::choose_victims() {
  const auto first = static_cast<uint32_t>(rng_.chance(1, 2) ? 0 : rng_.below(plan_.shards));
  std::ranges::stable_sort(members_, {}, [voters = cluster_.replicas_of(first)](uint32_t node) {
    return !voters.contains(NodeId(node));
  });
  const auto stays = [this](const PlacedFile& file) {
    const auto victim = victims_.find(file.storage.node);
    return victim == victims_.end() ||
           (file.storage.device != nullptr && !victim->second && file.storage.mounted);
  };
  const auto keeps_coded_bodies = [&] {
    for (uint32_t shard = 0; shard < plan_.shards; ++shard) {
      const auto files = oracle_.files_of(shard);
      if (!files) return false;
      for (const auto& [number, body] : files->bodies().live) {
        if (body.coded() && !files->suffice_for(body, stays)) return false;
      }
    }
    return true;
  };
  for (const uint32_t node : members_) {
    if (victims_.size() == std::min<size_t>(plan_.lost_disks, members_.size() - 1)) break;
    victims_[node] = rng_.chance(1, 2);
    if (!keeps_coded_bodies()) victims_[node] = false;
    if (!keeps_coded_bodies()) victims_.erase(node);
  }
  const auto is_victim = [this](NodeId id) {
    return victims_.contains(static_cast<uint32_t>(id.value()));
  };
  for (uint32_t shard = 0; shard < plan_.shards; ++shard) {
    if (std::ranges::all_of(cluster_.replicas_of(shard), is_victim)) without_copy_.insert(shard);
  }
}

// Machines are handled between two events, not by a fiber.
void DisasterDrill::outside(DrillClient& client, std::function<void()> action) {
  world_.at(world_.now(), std::move(action));
  client.sleep_for(2ms);
}

void DisasterDrill::restart_unobserved(DrillClient& client) {
  outside(client, [this] {
    for (uint32_t node = 1; node <= cluster_.nodes(); ++node) {
      cluster_.hold_down(node, cluster_.was_removed(node));
      cluster_.machine(node).kill();
    }
  });
  outside(client, [this] { cluster_.boot_all(cluster_.everybody()); });
  while (!client.is_healthy()) {
    steps_.activity = "waits until the restarted nodes are healthy: " + client.last_health;
    client.pause();
  }
}

DisasterDrill::Objects DisasterDrill::write(DrillClient& client, std::string_view prefix,
                                            bool large_ones) {
  Objects out;
  for (uint32_t number = 0; number < kDisasterObjects; ++number) {
    const std::string key = fmt::format("{}-{}", prefix, number);
    const bool large = large_ones && rng_.chance(1, 3);
    out[key] = client.random_bytes(rng_.between(1, 200) + (large ? plan_.inline_bytes : 0));
    client.put(fmt::format("{}/{}", kDisasterBucket, key), out[key]);
  }
  return out;
}

std::set<std::string> DisasterDrill::read_catalogue(DrillClient& client) {
  std::set<std::string> out;
  const boost::json::value buckets = boost::json::parse(client.get_api("/v1/buckets?limit=1000"));
  for (const boost::json::value& bucket : buckets.at("buckets").as_array())
    out.insert(boost::json::serialize(boost::json::array{bucket.at("name"), bucket.at("owner")}));
  const boost::json::value users = boost::json::parse(client.get_api("/v1/users"));
  for (const boost::json::value& user : users.at("users").as_array())
    out.insert(boost::json::serialize(user));
  return out;
}

std::set<uint32_t> DisasterDrill::shards_that_lack(DrillClient& client, const Objects& objects) {
  std::set<uint32_t> out;
  for (const auto& [key, value] : objects) {
    S3Answer answer;
    while (answer = client.ask_s3("GET", fmt::format("{}/{}", kDisasterBucket, key)),
           answer.status == 0 || answer.status == 503) {
      client.pause();
    }
    steps_.require(answer.status == 200 ? answer.body == value : answer.code == "NoSuchKey",
                   fmt::format("GET {} is answered with {} {}, and not with what was written", key,
                               answer.status, answer.code));
    if (answer.status != 200) out.insert(shard_of_key(key, plan_.shards));
  }
  return out;
}

std::set<drives::FileId> DisasterDrill::copies_of(uint32_t shard) const {
  std::set<drives::FileId> out;
  for (const uint32_t node : members_) {
    for (const auto& [body, bytes] : copies_on(cluster_.machine(node), shard))
      out.insert({shard, body});
  }
  return out;
}

// Writes a large object into a shard that will lose some of its replicas. Returns its files.
std::set<drives::FileId> DisasterDrill::write_unfetched(DrillClient& client) {
  const auto is_victim = [this](NodeId id) {
    return victims_.contains(static_cast<uint32_t>(id.value()));
  };
  for (uint32_t number = 0; number < kDisasterObjects; ++number) {
    const std::string key = fmt::format("unfetched-{}", number);
    const uint32_t shard = shard_of_key(key, plan_.shards);
    if (without_copy_.contains(shard) ||
        std::ranges::none_of(cluster_.replicas_of(shard), is_victim))
      continue;
    const std::set<drives::FileId> before = copies_of(shard);
    unfetched_ = fmt::format("{}/{}", kDisasterBucket, key);
    client.put(unfetched_, client.random_bytes(plan_.inline_bytes + 1));
    std::set<drives::FileId> out = copies_of(shard);
    std::erase_if(out, [&](const drives::FileId& id) { return before.contains(id); });
    return out;
  }
  return {};
}

// A replica with a current log and without the file is what a slow fetch leaves.
void DisasterDrill::delete_remaining_copies(const std::set<drives::FileId>& files) {
  for (const Storage& storage : oracle_.storages()) {
    if (victims_.contains(storage.node)) continue;
    for (const StoredFile& file : body_files_on(*storage.disk)) {
      if (file.partial || !files.contains(file.id)) continue;
      oracle_.accept_loss(file.id.shard, file.id.body);
      oracle_.delete_file({storage, file.id});
      world_.chaos().reached("sim.unfetched_at_disaster");
    }
  }
}

void DisasterDrill::give_up_unfetched(const std::string& accepted) {
  if (unfetched_.empty()) return;
  steps_.spawn([this, &accepted](DrillClient& client) {
    steps_.activity = "waits for new disks";
    while (std::ranges::any_of(members_, [this](uint32_t node) { return hardware_.is_lost(node); }))
      client.pause();
    // A node that has the deleted file open can still read it.
    steps_.activity = "reads an object whose loss no command has named: " + accepted;
    while (accepted.find("have not fetched yet") == std::string::npos &&
           client.ask_s3("GET", unfetched_).status != 200)
      client.pause();
    steps_.activity = "deletes the lost object";
    while (client.ask_s3("DELETE", unfetched_).status != 204)
      client.pause();
  });
}

// New large objects might be coded, and lose more fragments than choose_victims() has allowed.
void DisasterDrill::lose_disks(DrillClient& client) {
  const bool has_large_ones = cluster_.registry().coding.scheme.data == 0;
  std::set<drives::FileId> unfetched;
  if (has_large_ones && plan_.has_copies_in_files() && world_.stream("unfetched").chance(2, 3))
    unfetched = write_unfetched(client);
  // Nodes keep new files open, and could still read them after their deletion.
  if (!unfetched.empty()) restart_unobserved(client);
  objects_ = write(client, "before", has_large_ones);
  while (!client.ask_api("POST", "/v1/users", R"({"name": "last-user"})").is_definite())
    client.pause();
  catalogue_ = read_catalogue(client);
  client.sleep_for(kCatalogueCopyDelay);
  outside(client, [this, unfetched] {
    delete_remaining_copies(unfetched);
    for (const auto& [node, with_data_drives] : victims_)
      hardware_.lose(node, with_data_drives);
    world_.counters().both("lost_disks");
    if (without_copy_.contains(0)) world_.chaos().reached("sim.catalogue_lost");
  });
}

// The copy is made after the elections that the first node's absence causes. Otherwise the two
// histories could have entries of the same index and term, which Raft cannot tell apart.
void DisasterDrill::bring_back_an_old_disk(DrillClient& client) {
  const uint32_t absent = members_[0];
  const uint32_t old = members_[1];
  const uint32_t witness = members_[2];
  catalogue_ = read_catalogue(client);
  outside(client, [this, absent] { cluster_.machine(absent).kill(); });
  client.sleep_for(3s);
  objects_ = write(client, "before", false);
  client.sleep_for(kCommitNoteDelay);
  const auto image = cluster_.machine(old).disk().image();
  const Objects later = write(client, "later", false);
  client.sleep_for(kCommitNoteDelay);
  outside(client, [this, old, witness] {
    cluster_.machine(old).kill();
    cluster_.machine(witness).kill();
  });
  outside(client, [this, absent, old, image] {
    cluster_.machine(old).disk().replace(image);
    cluster_.boot(absent);
    cluster_.boot(old);
    world_.counters().both("old_disk");
  });
  steps_.activity = "reads from the old disk";
  const std::set<uint32_t> lacking = shards_that_lack(client, later);
  outside(client, [this, witness] { cluster_.boot(witness); });
  await_alarm(client, witness, lacking);
}

void DisasterDrill::await_alarm(DrillClient& client, uint32_t node,
                                const std::set<uint32_t>& shards) {
  std::set<uint32_t> named;
  const Instant limit = world_.now() + kAlarmLimit;
  while (!std::ranges::includes(named, shards) && world_.now() < limit) {
    client.pause();
    const boost::json::value health = boost::json::parse(client.get_api("/v1/health"));
    const auto conditions = node::health::conditions_from_json(health.at("conditions")).value();
    if (const auto* const alarm = node::health::find(conditions, "copy_set_aside"))
      named = numbers_after(alarm->next, "--shard ");
  }
  steps_.require(std::ranges::includes(named, shards),
                 fmt::format("only node {} has acknowledged writes of the shards {}, and it has "
                             "set aside {}",
                             node, shards, named));
}

void DisasterDrill::judge(std::string accepted) {
  steps_.spawn([this, cost = std::move(accepted)](DrillClient& client) { compare(client, cost); });
}

void DisasterDrill::compare(DrillClient& client, std::string_view accepted) {
  steps_.activity = "reads what is left";
  steps_.require(numbers_after(accepted, "without any copy left: ") == without_copy_,
                 fmt::format("the shards {} have no copy left, and the operator has accepted: {}",
                             without_copy_, accepted));
  const std::set<std::string> left = read_catalogue(client);
  for (const std::string& each : catalogue_)
    steps_.require(left.contains(each), "the catalogue has lost or changed " + each);
  const std::set<uint32_t> lacking = shards_that_lack(client, objects_);
  steps_.require(std::ranges::includes(without_copy_, lacking),
                 fmt::format("the shards {} have lost objects, but only {} all their replicas",
                             lacking, without_copy_));
  steps_.activity = "writes after the disaster";
  client.create_bucket("after-the-disaster");
  steps_.require(shards_that_lack(client, write(client, "after", true)).empty(),
                 "objects that were written afterwards are missing");
}

}  // namespace drumlin::sim

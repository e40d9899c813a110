#include "sim/cli/enumerate.h"

#include <sys/mman.h>

#include <algorithm>
#include <boost/json.hpp>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <memory>

#include "sim/run/small_cases.h"

namespace drumlin::sim {
namespace {

namespace json = boost::json;

// Shared with child processes, so that the counts and the schedule survive a failed CHECK.
std::shared_ptr<SearchProgress> shared_progress() {
  void* const memory = mmap(nullptr, sizeof(SearchProgress), PROT_READ | PROT_WRITE,
                            MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  DRUMLIN_CHECK(memory != MAP_FAILED);
  return {new (memory) SearchProgress(), [](SearchProgress* at) { munmap(at, sizeof(*at)); }};
}

json::object description_of(const SmallCase& small) {
  json::array clients;
  for (const auto& commands : small.clients)
    clients.push_back(json::array(commands.begin(), commands.end()));
  return {{"case", small.name},
          {"shards", small.shards},
          {"clients", std::move(clients)},
          {"crashes", small.faults.crashes},
          {"resolvers", small.faults.resolvers},
          {"timeouts", small.faults.timeouts},
          {"lost_replies", small.faults.lost_replies},
          {"quick", small.quick}};
}

// Writes the plan, and adds it to the case's line.
void keep_schedule(const std::vector<std::string>& schedule, const std::string& path,
                   json::object& line) {
  line["schedule"] = json::array(schedule.begin(), schedule.end());
  std::error_code error;
  std::filesystem::create_directories(std::filesystem::path(path).parent_path(), error);
  std::ofstream file(path);
  file << plan_of_transactions(schedule).encode();
  if (file.flush()) {
    line["replay"] = "drumlin-sim replay " + shell_quoted(path);
  } else {
    std::fprintf(stderr, "drumlin-sim: cannot write %s\n", path.c_str());
  }
}

int enumerate_one(const SmallCase& small, const EnumerateOptions& options) {
  const std::shared_ptr<SearchProgress> progress = shared_progress();
  Children children(options.limits);
  children.start(0, "drumlin-sim enumerate " + small.name,
                 [&] { return search_case(small, *progress); });
  const ChildResult result = children.wait();
  std::fputs(result.errors.c_str(), stderr);
  const json::object report = json::parse(result.line).as_object();
  json::object line = {{"case", small.name},
                       {"states", progress->states},
                       {"transitions", progress->transitions},
                       {"ends", progress->ends},
                       {"shard_states", progress->shard_states},
                       {"longest", progress->longest}};
  for (const char* field : {"outcome", "class", "detail", "wall_s", "replay"}) {
    if (report.contains(field)) line[field] = report.at(field);
  }
  const std::string path = options.out + "/" + small.name + ".plan";
  if (const json::value* const shrunk = report.if_contains("schedule")) {
    keep_schedule(json::value_to<std::vector<std::string>>(*shrunk), path, line);
  } else if (result.exit_code == kExitCrash) {
    keep_schedule(schedule_of(small, *progress), path, line);
  }
  std::printf("%s\n", json::serialize(line).c_str());
  std::fflush(stdout);
  return result.exit_code;
}

}  // namespace

int enumerate_cases(const EnumerateOptions& options) {
  for (const std::string& name : options.names) {
    if (std::ranges::count(small_cases(), name, &SmallCase::name) > 0) continue;
    std::fprintf(stderr, "drumlin-sim: no case \"%s\": see enumerate --list\n", name.c_str());
    return kExitUsage;
  }
  int worst = kExitHeld;
  for (const SmallCase& small : small_cases()) {
    const bool named = options.names.empty() || std::ranges::count(options.names, small.name) > 0;
    if (!named || (options.quick && !small.quick)) continue;
    if (options.list) {
      std::printf("%s\n", json::serialize(description_of(small)).c_str());
    } else {
      worst = graver(worst, enumerate_one(small, options));
    }
  }
  return worst;
}

}  // namespace drumlin::sim

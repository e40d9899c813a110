#include "server/daemon.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdio>
#include <optional>

#include "base/text/text.h"
#include "cli/admin/apply.h"
#include "host/certificates.h"
#include "host/cgroups.h"
#include "host/files/link_watch.h"
#include "host/files/mounts.h"
#include "host/host.h"
#include "host/operator.h"
#include "host/process_usage.h"
#include "node/node.h"
#include "server/config/local_dir.h"
#include "server/config/memory_budget.h"
#include "server/config/minio_start.h"
#include "server/config/running_node.h"
#include "server/version.h"

namespace drumlin::server {

namespace {

// A busy node keeps 128 segments, 96 large bodies, 32 partial files and 16 files of the log open,
// and 64 deleted files may wait to be closed. The rest of these two numbers is for the nearest
// peers, listeners, reactors and drives. Only the first is a condition for a start.
constexpr size_t kOtherFiles = 256;
constexpr size_t kFurtherFiles = 256;
constexpr size_t kFewConnections = 16;
constexpr size_t kFewPartialFiles = 32;  // among kOtherFiles
constexpr size_t kPeerFiles = 768;       // beyond kOtherFiles: six connections to each of 128 nodes
// Peers and partial files each get up to an eighth of what clients could have beyond this number.
constexpr size_t kUnsharedFiles = 512;
constexpr size_t kShareOfFiles = 8;
constexpr Duration kOwnNameTimeout = 20s;

// One for each core. Nodes with loopback addresses share the cores of this machine.
size_t usual_reactors(const node::Config& config) {
  constexpr size_t kMost = 8;  // all of them ask the first, which runs the shards
  const auto here = std::ranges::count_if(config.members, [&config](const node::Member& member) {
    return member.id == config.id || node::is_loopback(member.peer.host);
  });
  // A node that joins over loopback has at least one neighbour.
  const bool joins_here = config.joins && node::is_loopback(Endpoint::parse(config.join)->host);
  const auto sharing =
      std::max<size_t>({static_cast<size_t>(here), joins_here ? 2U : 1U, config.host_nodes});
  return std::clamp(host::usable_cores() / sharing, size_t{1}, kMost);
}

// Takes kFurtherFiles from the `left` files of clients, and returns what remains of these. If they
// are few, the key-value store gives up to a quarter of its files: it can open its tables again.
size_t reserve_further_files(size_t left, node::Config& config) {
  const size_t spare = left - std::min(left, kUnsharedFiles);
  const size_t from_store = std::min<size_t>(kFurtherFiles - std::min(kFurtherFiles, spare),
                                             config.kv_max_open_files / 4);
  config.kv_max_open_files -= static_cast<uint32_t>(from_store);
  return left - std::min(kFurtherFiles - from_store, left - kFewConnections);
}

// A node that runs out of files halts at the first that it cannot open, so connections get what is left.
Status fit_into(size_t files, node::Config& config) {
  node::Limits& limits = config.limits;
  const size_t others = limits.max_api_connections + config.kv_max_open_files +
                        2 * limits.refused_connections + limits.peer_handshakes + kOtherFiles;
  if (others + kFewConnections > files) {
    return {Code::kFailedPrecondition,
            "this process may open " + std::to_string(files) + " files (ulimit -n), and needs " +
                std::to_string(others + kFewConnections) +
                ": raise that, or lower limits.max_api_connections, limits.refused_connections, "
                "limits.peer_handshakes and storage.kv_max_open_files"};
  }
  const size_t share = (std::max(files - others, kUnsharedFiles) - kUnsharedFiles) / kShareOfFiles;
  limits.partial_files = std::min(limits.partial_files, kFewPartialFiles + share);
  size_t tables = config.kv_max_open_files;
  const size_t left = reserve_further_files(
      files - others - (limits.partial_files - kFewPartialFiles) - std::min(kPeerFiles, share),
      config);
  const auto lower = [files](size_t& limit, size_t max, const char* what, const char* setting) {
    if (limit <= max) return;
    std::fprintf(stderr,
                 "drumlin: this process may open %zu files (ulimit -n): %zu %s at most, not "
                 "%s = %zu\n",
                 files, max, what, setting, limit);
    limit = max;
  };
  if (limits.max_connections + limits.max_watchers > left) {
    limits.shared_files = left;
    lower(limits.max_connections, left, "S3 connections", "limits.max_connections");
    // Watchers must not take all files from S3 clients.
    lower(limits.max_watchers, std::max(limits.max_api_connections, left / 3 * 2), "watchers",
          "limits.max_watchers");
  }
  lower(tables, config.kv_max_open_files, "open tables", "storage.kv_max_open_files");
  return {};
}

// A new store in the empty directory below a disk that is not mounted would be ready at once, with nothing in it.
Status check_mounted(const std::string& data) {
  if (host::is_file(data + "/superblock")) return {};
  const std::string place = host::missing_mount(data);
  if (place.empty()) return {};
  return {Code::kFailedPrecondition,
          "data directory " + data + " has no data, and /etc/fstab names a file system for " +
              place + " that is not mounted: mount it, or remove it from /etc/fstab if it is gone"};
}

// A node without a table of drives labels empty directories, and would take a mount point for a
// drive.
Status check_drives_mounted(const Settings& settings) {
  if (host::is_file(settings.data_dir + "/drives")) return {};
  for (const std::string& drive : settings.config.drives) {
    const std::string place = host::missing_mount(drive);
    if (place.empty()) continue;
    return {Code::kFailedPrecondition, "storage.drives has the new drive " + drive +
                                           ", and /etc/fstab names a file system " + "for " +
                                           place + " that is not mounted: mount it"};
  }
  return {};
}

// Lowers the limits in `config` to those of this process, and checks the mounts. Writes nothing.
Status fit_to_machine(const Settings& settings, node::Config& config) {
  DRUMLIN_TRY(fit_to_process(settings, config));
  DRUMLIN_TRY(check_mounted(settings.data_dir));
  return check_drives_mounted(settings);
}

int complain(const Status& status) {
  std::fprintf(stderr, "drumlin: %s\n", status.message().c_str());
  return 1;
}

// The configuration says where a node listens, and an error names that: here the flag for people who have none.
Status explain(const Status& ended) {
  if (!ended.is(Reason::kPortInUse)) return ended;
  return {ended.code(),
          ended.message() +
              "; choose three others with --port N (N, N+1 and N+2), or end what uses it"};
}

// A shared port would let a second server listen beside the first, so this listens exclusively.
Status check_free(Runtime& runtime, const node::Config& config, const std::vector<uint16_t>& ports,
                  Cancellation& stop) {
  const auto addresses =
      runtime.network().resolve(config.listen, after(runtime.clock(), kOwnNameTimeout), &stop);
  if (!addresses.ok()) return addresses.status().with_context("node.listen");
  for (const std::string& address : *addresses) {
    for (const uint16_t port : ports) {
      const auto listener = runtime.network().listen({address, port});
      if (!listener.is(Code::kAlreadyExists)) continue;
      return {
          Code::kAlreadyExists,
          fmt::format("port {} on {} is in use: end what uses it, or choose others with --port "
                      "N. {} drives take N and the next {}. A killed node keeps its ports while "
                      "its drive hangs",
                      port, config.listen, config.members.size(), (2 * config.members.size()) + 1)};
    }
  }
  return {};
}

void say(const std::string& text) {
  std::fputs(text.c_str(), stdout);
  std::fflush(stdout);
}

// Of a local node: the log is for people only if they look for it, so a terminal gets its warnings alone.
Result<host::NodeLog> open_log(const Settings& settings) {
  if (!host::stderr_is_terminal()) return host::open_node_log("");
  if (settings.config.is_drive_of_machine()) return host::open_node_log(settings.data_dir + ".log");
  if (settings.local_dir.empty()) return host::open_node_log("");
  const std::string path = host::absolute_path(local_data_dir(settings)) + ".log";
  say("Log    " + path + "\n");
  return host::open_node_log(path);
}

// The admin commands find the keys of a node that has joined where they find a founder's.
Status identify(Runtime& runtime, const node::Config& now, Settings& settings) {
  node::Config& config = settings.config;
  Status written;
  runtime.offload([&] { written = mark_as_minio(settings); });
  if (!written.ok() || !now.enrolled) return written;
  config.id = now.id;
  config.members.clear();
  if (now.members.size() > 1) config.enrolled = now.enrolled;
  config.shards = now.shards;
  config.region = now.region;
  config.cluster_secret = now.cluster_secret;
  config.access_key = now.access_key;
  config.secret_key = now.secret_key;
  runtime.offload([&] { written = make_local_keys(settings); });
  settings.local_is_new = false;
  return written;
}

// What a start leaves for others is written now that its settings have proven good.
void welcome(Runtime& runtime, const Settings& settings, bool first) {
  Status written;
  runtime.offload([&] { written = write_local_config(settings); });
  if (!written.ok()) complain(written);
  if (!settings.quiet) say(local_welcome(settings, first) + "Ready. Ctrl-C ends the node.\n");
}

}  // namespace

Status fit_to_process(const Settings& settings, node::Config& config) {
  DRUMLIN_TRY(fit_into(host::open_files_limit(), config));
  // The nodes on the drives of a machine share one limit, and together would exceed many machines.
  const uint64_t limit = config.is_drive_of_machine()
                             ? host::usable_memory().value_or(UINT64_MAX) / config.members.size()
                             : host::memory_limit().value_or(UINT64_MAX);
  const std::string memory = fit_into_memory(limit, config);
  if (!memory.empty()) {
    fmt::print(stderr, "drumlin: {}{}\n", config.is_drive_of_machine() ? "for each drive: " : "",
               memory);
  }
  if (!settings.given.contains("storage.kv_cache_bytes"))
    grow_kv_cache(host::usable_memory().value_or(0) / config.host_nodes, config);
  return {};
}

int check_files_and_ports(const node::Config& config, const std::vector<uint16_t>& ports) {
  auto created = host::Host::create({});  // without the data directory, which a node may be using
  if (!created.ok()) return complain(created.status());
  node::Hooks hooks;
  hooks.read_file = host::read_configured_file;
  hooks.log = [sink = host::stderr_log_sink()](observe::Level level, std::string_view line) {
    if (level >= observe::Level::kWarn) sink(level, line);
  };
  return (*created)->run([&](Runtime& runtime, Cancellation& stop) {
    Status checked = node::Node(runtime, config, hooks).check_files();
    if (checked.ok() && !ports.empty()) checked = check_free(runtime, config, ports, stop);
    return checked.ok() ? 0 : complain(checked);
  });
}

int check_daemon(const Settings& settings) {
  node::Config config = settings.config;
  if (const Status fits = fit_to_machine(settings, config); !fits.ok()) return complain(fits);
  if (const int failed = check_files_and_ports(config, {}); failed != 0) return failed;
  say(kValidConfiguration);
  return 0;
}

int run_daemon(const Settings& settings) {
  node::Config config = settings.config;
  Status ended = fit_to_machine(settings, config);
  if (ended.ok() && !settings.local_dir.empty() && !config.joins) ended = make_local_keys(settings);
  if (ended.ok()) ended = run_node(settings, config, nullptr);
  return ended.ok() ? 0 : complain(ended);
}

Status run_node(const Settings& settings, const node::Config& config, node::Machine* machine) {
  const bool local = !settings.local_dir.empty();
  host::Host::Options options;
  options.data_dir = settings.data_dir;
  options.note = note_for_clients(settings);
  options.reactors = settings.reactors != 0 ? settings.reactors : usual_reactors(config);
  DRUMLIN_ASSIGN(const auto process, host::Host::create(options));
  if (local) {  // at once: to read a long log takes a while
    say(std::string("Drumlin ") + kVersion +
        (config.joins ? ", data in " : ", one node, data in ") +
        host::absolute_path(settings.local_dir) + "\n");
  }
  // Nobody has seen the keys before the first start that went well.
  const bool first = local && !host::is_file(settings.data_dir + "/superblock");
  node::Hooks hooks;
  DRUMLIN_ASSIGN(host::NodeLog log_file, open_log(settings));
  hooks.log = std::move(log_file.sink);
  hooks.dropped_log_lines = std::move(log_file.dropped_lines);
  hooks.version = kVersion;
  hooks.read_file = host::read_configured_file;
  hooks.open_file = host::open_file;
  hooks.process_usage = host::process_usage;
  hooks.machine = machine;
  node::Node* running = nullptr;
  Status ended;
  const auto main = [&](Runtime& runtime, Cancellation& stop) {
    Settings identified = settings;
    hooks.identified = [&](const node::Config& now) { return identify(runtime, now, identified); };
    if (local) hooks.ready = [&] { welcome(runtime, identified, first); };
    if (!settings.setup.empty()) {
      hooks.prepare = [&](observe::Log& log) {
        const auto report = [&log](const std::string& change) { log.info("setup", change, {}); };
        return cli::apply_setup(runtime, identified, settings.setup, {false, report});
      };
    }
    std::optional<host::LinkWatch> renewals;
    if (!config.tls_certificate.empty())
      renewals.emplace(std::vector{config.tls_certificate, config.tls_key});
    node::Node node(runtime, config, hooks);
    running = &node;
    ended = node.run(stop);
    running = nullptr;
    return 0;
  };
  process->run(main, [&] {
    if (running != nullptr) running->reload();
  });
  return local ? explain(ended) : ended;
}

}  // namespace drumlin::server

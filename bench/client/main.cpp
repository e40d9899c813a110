// drumlin-bench: the load generator behind tools/bench. One measurement a call, one JSON line out.
#include <CLI/CLI.hpp>
#include <csignal>
#include <cstdlib>
#include <iostream>
#include <map>
#include <set>

#include "bench/client/bare_server.h"
#include "bench/client/etcd_request.h"
#include "bench/client/kv_request.h"
#include "bench/client/ledger.h"
#include "bench/client/load.h"
#include "bench/client/report.h"
#include "bench/client/s3_run.h"

namespace drumlin::bench {
namespace {

const std::map<std::string, Payload> kPayloads{{"signed", Payload::kSigned},
                                               {"unsigned", Payload::kUnsigned},
                                               {"trailer", Payload::kTrailer},
                                               {"chunks", Payload::kChunks}};
const std::set<std::string> kKvOperations{"kv-put", "kv-get",     "kv-list", "kv-consistent-list",
                                          "batch",  "transaction"};
const std::set<std::string> kEtcdOperations{"etcd-put", "etcd-get", "etcd-list",
                                            "etcd-transaction"};

// The other protocols share operation, bucket, bytes, keys and fill with S3.
struct Settings : S3Run {
  std::vector<std::string> endpoints;
  bool tls = false;
  size_t connections = 64;
  double warm_up_s = 2;
  double seconds = 10;
  double patience_s = 0;
  double per_second = 0;
  size_t each = 1;
  uint32_t shards = 1;
  uint32_t partitions = 16;
  std::string payload_name = "unsigned";
  bool progress = false;
  std::vector<int> pids;
};

int complain(const std::string& what) {
  std::cerr << "drumlin-bench: " << what << '\n';
  return 1;
}

Duration seconds(double value) {
  return std::chrono::duration_cast<Duration>(std::chrono::duration<double>(value));
}

Result<std::vector<Address>> addresses(const std::vector<std::string>& texts) {
  std::vector<Address> out;
  for (const std::string& text : texts) {
    DRUMLIN_ASSIGN(out.emplace_back(), Address::parse(text));
  }
  return out;
}

// Every request once; anything but the answer that is wanted is an error.
Status send_once(const LoadOptions& options, const std::vector<Prepared>& requests,
                 std::string_view tolerated = {}) {
  return preparation_status(run_load(preparing(options), requests), tolerated);
}

LoadOptions load_options(const Settings& settings, const std::vector<Address>& endpoints) {
  LoadOptions options;
  options.endpoints = endpoints;
  options.workers = settings.connections;
  options.warm_up = seconds(settings.warm_up_s);
  options.measured = seconds(settings.seconds);
  options.per_second = settings.per_second;
  options.server_pids = settings.pids;
  options.tls = settings.tls;
  if (settings.patience_s > 0) options.patience = options.afterwards = seconds(settings.patience_s);
  if (settings.progress) {
    options.on_progress = [&settings](uint64_t answers) {
      std::cerr << "  " << answers << " of " << settings.keys << std::endl;
    };
  }
  return options;
}

// Requests to the API port.
Result<LoadResult> measure_kv(const Settings& settings, const auth::Credentials& credentials,
                              const LoadOptions& options) {
  KvShape shape;
  shape.space = settings.bucket;
  shape.value_bytes = settings.bytes;
  shape.keys = settings.keys;
  shape.each = settings.each;
  shape.spread = settings.shards;
  shape.partitions = settings.partitions;
  if (shape.each > shape.keys || shape.spread > shape.partitions) {
    return Status(Code::kInvalidArgument,
                  "--each is at most --keys, and --shards at most --partitions");
  }
  KvRequests requests(credentials, options.endpoints[0].text(), shape);
  DRUMLIN_TRY(send_once(options, {requests.create_namespace()}, "200 "));  // it was there
  const bool batches = settings.operation == "batch";
  if (settings.operation != "kv-put" && settings.fill) {
    DRUMLIN_TRY(send_once(options, batches ? requests.batches() : requests.puts()));
  }
  if (settings.operation == "kv-put") return run_load(options, requests.puts());
  if (settings.operation == "kv-get") return run_load(options, requests.gets());
  if (settings.operation == "kv-list") return run_load(options, requests.lists());
  if (settings.operation == "kv-consistent-list") return run_load(options, requests.lists(true));
  if (batches) return run_load(options, requests.batches());
  return run_load(options, requests.transactions());
}

Result<LoadResult> measure_etcd(const Settings& settings, const LoadOptions& options) {
  EtcdRequests requests(options.endpoints[0].text(), settings.keys, settings.bytes);
  const std::vector<Prepared> puts = requests.puts();
  if (settings.operation != "etcd-put" && settings.fill) {
    DRUMLIN_TRY(send_once(options, puts));
  }
  if (settings.operation == "etcd-put") return run_load(options, puts);
  if (settings.operation == "etcd-get") return run_load(options, requests.gets());
  if (settings.operation == "etcd-list") return run_load(options, requests.lists(settings.each));
  return run_load(options, requests.transactions());
}

Result<LoadResult> measure(const Settings& settings, const auth::Credentials& credentials,
                           const LoadOptions& options) {
  if (kKvOperations.contains(settings.operation)) return measure_kv(settings, credentials, options);
  if (kEtcdOperations.contains(settings.operation)) return measure_etcd(settings, options);
  return run_s3(settings, credentials, options);
}

int run(const Settings& settings, const auth::Credentials& credentials) {
  const auto endpoints = addresses(settings.endpoints);
  if (!endpoints.ok()) return complain(endpoints.status().message());
  const auto result = measure(settings, credentials, load_options(settings, *endpoints));
  if (!result.ok()) return complain(result.status().to_string());
  const Cell cell{settings.operation,    settings.bytes, settings.connections, endpoints->size(),
                  settings.payload_name, settings.tls,   settings.encrypt};
  std::cout << report(cell, *result) << std::endl;
  return 0;
}

void add_s3_options(CLI::App& app, Settings& s) {
  app.add_option("--region", s.region, "of the signatures")->capture_default_str();
  app.add_option("--payload", s.payload_name,
                 "of a PUT: its digest is signed, or not; a trailing checksum; signed chunks")
      ->check(CLI::IsMember(kPayloads))
      ->capture_default_str();
  app.add_flag("--encrypt", s.encrypt, "objects are encrypted at rest");
  app.add_option("--parts", s.parts, "of one upload")
      ->check(CLI::Range(1, 10'000))
      ->capture_default_str();
  app.add_option("--ranged-bytes", s.ranged_bytes, "size of the objects that ranges are read from")
      ->capture_default_str();
  app.add_option("--state", s.state_file,
                 "fill, age, mixed, random-...: a file for what each key holds, read by --no-fill");
  app.add_flag("--progress", s.progress, "fill, age: tell on standard error how far it is");
}

void add_run_options(CLI::App& app, Settings& s) {
  app.add_option(
         "--endpoints", s.endpoints,
         "addresses A.B.C.D:PORT, used in turn: S3, or API for --op kv-..., batch, transaction")
      ->required()
      ->delimiter(',');
  std::set<std::string> operations = s3_operations();
  operations.insert(kKvOperations.begin(), kKvOperations.end());
  operations.insert(kEtcdOperations.begin(), kEtcdOperations.end());
  app.add_option("--op", s.operation, "what to measure")
      ->check(CLI::IsMember(operations))
      ->capture_default_str();
  app.add_option("--bytes", s.bytes, "size of each object, part or range")->capture_default_str();
  app.add_option("--connections", s.connections, "requests under way at a time")
      ->check(CLI::PositiveNumber)
      ->capture_default_str();
  app.add_option("--keys", s.keys, "keys that are written or read in turn")
      ->check(CLI::PositiveNumber)
      ->capture_default_str();
  app.add_option("--each", s.each,
                 "keys in one kv-list, batch or transaction; as many as --keys: all write the same")
      ->check(CLI::PositiveNumber)
      ->capture_default_str();
  app.add_option("--shards", s.shards, "over which the keys of one batch or transaction are")
      ->check(CLI::PositiveNumber)
      ->capture_default_str();
  app.add_option("--partitions", s.partitions, "of the namespace, if it is made")
      ->check(CLI::IsMember({1, 4, 16, 64, 256}))
      ->capture_default_str();
  app.add_option("--bucket", s.bucket, "or namespace; made if missing")->capture_default_str();
  app.add_flag("--tls", s.tls, "the endpoints speak TLS; their certificates are not verified");
  app.add_option("--warm-up", s.warm_up_s, "seconds before anything counts")->capture_default_str();
  app.add_option("--seconds", s.seconds, "seconds that count")->capture_default_str();
  app.add_option("--rate", s.per_second, "requests begun a second; 0: as fast as they are answered")
      ->check(CLI::NonNegativeNumber)
      ->capture_default_str();
  app.add_option("--pids", s.pids, "server processes whose CPU time is reported")->delimiter(',');
  app.add_option("--patience", s.patience_s,
                 "seconds to wait for an answer; default: 30, and 5 at the end")
      ->check(CLI::PositiveNumber);
  app.add_flag("!--no-fill", s.fill, "the keys that are read or changed are there already");
}

int main_of(int argc, char** argv) {
  CLI::App app(
      "A closed-loop load generator. Keys come from AWS_ACCESS_KEY_ID and "
      "AWS_SECRET_ACCESS_KEY; see tools/bench for whole runs.",
      "drumlin-bench");
  app.require_subcommand(1);
  Settings settings;
  CLI::App& run_command = *app.add_subcommand("run", "one measurement, one JSON line");
  add_run_options(run_command, settings);
  add_s3_options(run_command, settings);
  CLI::App& ledger_command = *app.add_subcommand(
      "ledger", "writes that must not be lost, told on standard input when to look");
  LedgerOptions ledger;
  std::vector<std::string> ledger_endpoints;
  ledger_command.add_option("--endpoints", ledger_endpoints, "S3 addresses A.B.C.D:PORT")
      ->required()
      ->delimiter(',');
  ledger_command.add_option("--keys", ledger.keys, "one writer each")->capture_default_str();
  ledger_command.add_option("--buckets", ledger.buckets, "over which keys are spread")
      ->capture_default_str();
  CLI::App& bare_command = *app.add_subcommand(
      "bare", "a server that only writes and sends the bytes: the limits of this machine");
  std::string bare_address;
  std::string bare_directory;
  bare_command.add_option("--listen", bare_address, "address A.B.C.D:PORT")->required();
  bare_command.add_option("--data", bare_directory, "a directory on the disk")->required();
  std::string bare_certificate;
  std::string bare_key;
  CLI::Option* const certificate =
      bare_command.add_option("--certificate", bare_certificate, "a PEM file; enables TLS");
  certificate->needs(bare_command.add_option("--key", bare_key, "its key")->needs(certificate));
  CLI11_PARSE(app, argc, argv);
  settings.payload = kPayloads.at(settings.payload_name);
  (void)std::signal(SIGPIPE, SIG_IGN);
  allow_many_descriptors();

  if (bare_command.parsed()) {
    const auto address = Address::parse(bare_address);
    if (!address.ok()) return complain(address.status().message());
    return complain(
        run_bare_server(*address, bare_directory, bare_certificate, bare_key).message());
  }
  const char* access = std::getenv("AWS_ACCESS_KEY_ID");
  const char* secret = std::getenv("AWS_SECRET_ACCESS_KEY");
  if (access == nullptr || secret == nullptr) {
    return complain("AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY are not set");
  }
  const auth::Credentials credentials{access, secret};
  if (run_command.parsed()) return run(settings, credentials);
  const auto endpoints = addresses(ledger_endpoints);
  if (!endpoints.ok()) return complain(endpoints.status().message());
  ledger.endpoints = *endpoints;
  ledger.credentials = credentials;
  ledger.region = settings.region;
  return run_ledger(ledger);
}

}  // namespace
}  // namespace drumlin::bench

int main(int argc, char** argv) {
  return drumlin::bench::main_of(argc, argv);
}

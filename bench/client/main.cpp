// drumlin-bench: the load generator behind tools/bench. One measurement a call, one JSON line out.
#include <CLI/CLI.hpp>
#include <cstdlib>
#include <functional>
#include <iostream>
#include <map>
#include <set>

#include "bench/client/bare_server.h"
#include "bench/client/etcd_request.h"
#include "bench/client/kv_request.h"
#include "bench/client/ledger.h"
#include "bench/client/load.h"
#include "bench/client/report.h"

namespace drumlin::bench {
namespace {

constexpr Duration kLongest = 10min;  // signatures made at the start are good for 15
constexpr size_t kFillers = 16;
constexpr size_t kFillSlice = 100'000;
const std::set<std::string> kS3Operations{"put", "get", "list"};
const std::set<std::string> kKvOperations{"kv-put", "kv-get",     "kv-list", "kv-consistent-list",
                                          "batch",  "transaction"};
const std::set<std::string> kEtcdOperations{"etcd-put", "etcd-get", "etcd-list",
                                            "etcd-transaction"};

struct Settings {
  std::vector<std::string> endpoints;
  std::string operation = "put";
  std::string bucket = "bench";
  std::string region = "us-east-1";
  size_t object_bytes = 4096;
  size_t connections = 64;
  size_t keys = 4096;
  double warm_up_s = 2;
  double seconds = 10;
  double per_second = 0;
  size_t each = 1;
  uint32_t shards = 1;
  uint32_t partitions = 16;
  Payload payload = Payload::kUnsigned;
  bool fill = true;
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
Status send_once(const std::vector<Address>& endpoints, const std::vector<Prepared>& requests,
                 std::string_view tolerated_prefix) {
  LoadOptions options;
  options.endpoints = endpoints;
  options.workers = std::min(kFillers, requests.size());
  options.each_once = true;
  DRUMLIN_ASSIGN(const LoadResult result, run_load(options, requests));
  for (const auto& [what, n] : result.errors) {
    if (!tolerated_prefix.empty() && what.starts_with(tolerated_prefix)) continue;
    return {Code::kUnavailable, std::to_string(n) + " requests of the preparation failed: " + what};
  }
  return {};
}

// Millions of keys take longer than a signature is good for.
Status fill(const std::vector<Address>& endpoints, const Keyspace& keys,
            const std::function<RequestMaker()>& maker_now) {
  for (size_t begin = 0; begin < keys.keys(); begin += kFillSlice) {
    const size_t end = std::min(begin + kFillSlice, keys.keys());
    DRUMLIN_TRY(send_once(endpoints, keys.puts(maker_now(), Payload::kUnsigned, begin, end), ""));
  }
  return {};
}

LoadOptions load_options(const Settings& settings, const std::vector<Address>& endpoints) {
  LoadOptions options;
  options.endpoints = endpoints;
  options.workers = settings.connections;
  options.warm_up = seconds(settings.warm_up_s);
  options.measured = seconds(settings.seconds);
  options.per_second = settings.per_second;
  options.server_pids = settings.pids;
  return options;
}

// Requests to the API port.
Result<LoadResult> measure_kv(const Settings& settings, const auth::Credentials& credentials,
                              const std::vector<Address>& endpoints) {
  KvShape shape;
  shape.space = settings.bucket;
  shape.value_bytes = settings.object_bytes;
  shape.keys = settings.keys;
  shape.each = settings.each;
  shape.spread = settings.shards;
  shape.partitions = settings.partitions;
  if (shape.each > shape.keys || shape.spread > shape.partitions) {
    return Status(Code::kInvalidArgument,
                  "--each is at most --keys, and --shards at most --partitions");
  }
  KvRequests requests(credentials, endpoints[0].text(), shape);
  DRUMLIN_TRY(send_once(endpoints, {requests.create_namespace()}, "200 "));  // it was there
  const bool batches = settings.operation == "batch";
  if (settings.operation != "kv-put" && settings.fill) {
    DRUMLIN_TRY(send_once(endpoints, batches ? requests.batches() : requests.puts(), ""));
  }
  const LoadOptions options = load_options(settings, endpoints);
  if (settings.operation == "kv-put") return run_load(options, requests.puts());
  if (settings.operation == "kv-get") return run_load(options, requests.gets());
  if (settings.operation == "kv-list") return run_load(options, requests.lists());
  if (settings.operation == "kv-consistent-list") return run_load(options, requests.lists(true));
  if (batches) return run_load(options, requests.batches());
  return run_load(options, requests.transactions());
}

Result<LoadResult> measure_etcd(const Settings& settings, const std::vector<Address>& endpoints) {
  EtcdRequests requests(endpoints[0].text(), settings.keys, settings.object_bytes);
  const std::vector<Prepared> puts = requests.puts();
  if (settings.operation != "etcd-put" && settings.fill) {
    DRUMLIN_TRY(send_once(endpoints, puts, ""));
  }
  const LoadOptions options = load_options(settings, endpoints);
  if (settings.operation == "etcd-put") return run_load(options, puts);
  if (settings.operation == "etcd-get") return run_load(options, requests.gets());
  if (settings.operation == "etcd-list") return run_load(options, requests.lists(settings.each));
  return run_load(options, requests.transactions());
}

Result<LoadResult> measure_s3(const Settings& settings, const auth::Credentials& credentials,
                              const std::vector<Address>& endpoints) {
  const auto maker_now = [&] {
    return RequestMaker(credentials, settings.region, endpoints[0].text(), wall_now());
  };
  const Keyspace keys(settings.bucket, settings.keys, settings.object_bytes);
  // SeaweedFS answers BucketAlreadyExists, others BucketAlreadyOwnedByYou.
  DRUMLIN_TRY(send_once(endpoints, {keys.create_bucket(maker_now())}, "409 BucketAlready"));
  if (settings.operation != "put" && settings.fill) {
    DRUMLIN_TRY(fill(endpoints, keys, maker_now));
  }
  const RequestMaker maker = maker_now();
  const LoadOptions options = load_options(settings, endpoints);
  if (settings.operation == "put") return run_load(options, keys.puts(maker, settings.payload));
  if (settings.operation == "get") return run_load(options, keys.gets(maker));
  return run_load(options, keys.lists(maker));
}

Result<LoadResult> measure(const Settings& settings, const auth::Credentials& credentials,
                           const std::vector<Address>& endpoints) {
  if (kKvOperations.contains(settings.operation)) {
    return measure_kv(settings, credentials, endpoints);
  }
  if (kEtcdOperations.contains(settings.operation)) return measure_etcd(settings, endpoints);
  return measure_s3(settings, credentials, endpoints);
}

int run(const Settings& settings, const auth::Credentials& credentials) {
  if (seconds(settings.warm_up_s + settings.seconds) > kLongest) {
    return complain("longer than 10 minutes: the signatures would expire");
  }
  const auto endpoints = addresses(settings.endpoints);
  if (!endpoints.ok()) return complain(endpoints.status().message());
  const auto result = measure(settings, credentials, *endpoints);
  if (!result.ok()) return complain(result.status().to_string());
  const Cell cell{settings.operation, settings.object_bytes, settings.connections,
                  endpoints->size(), settings.payload};
  std::cout << report(cell, *result) << std::endl;
  return 0;
}

void add_run_options(CLI::App& app, Settings& s) {
  app.add_option(
         "--endpoints", s.endpoints,
         "addresses A.B.C.D:PORT, used in turn: S3, or API for --op kv-..., batch, transaction")
      ->required()
      ->delimiter(',');
  std::set<std::string> operations = kS3Operations;
  operations.insert(kKvOperations.begin(), kKvOperations.end());
  operations.insert(kEtcdOperations.begin(), kEtcdOperations.end());
  app.add_option("--op", s.operation, "what to measure")
      ->check(CLI::IsMember(operations))
      ->capture_default_str();
  app.add_option("--bytes", s.object_bytes, "size of each object")->capture_default_str();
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
  app.add_option("--region", s.region, "of the signatures")->capture_default_str();
  app.add_option("--warm-up", s.warm_up_s, "seconds before anything counts")->capture_default_str();
  app.add_option("--seconds", s.seconds, "seconds that count")->capture_default_str();
  app.add_option("--rate", s.per_second, "requests begun a second; 0: as fast as they are answered")
      ->check(CLI::NonNegativeNumber)
      ->capture_default_str();
  app.add_option("--pids", s.pids, "server processes whose CPU time is reported")->delimiter(',');
  app.add_option("--payload", s.payload,
                 "x-amz-content-sha256 of a PUT: digest or UNSIGNED-PAYLOAD")
      ->transform(CLI::CheckedTransformer(std::map<std::string, Payload>{
          {"signed", Payload::kSigned}, {"unsigned", Payload::kUnsigned}}))
      ->capture_default_str();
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
  CLI11_PARSE(app, argc, argv);

  if (bare_command.parsed()) {
    const auto address = Address::parse(bare_address);
    return complain(
        (address.ok() ? run_bare_server(*address, bare_directory) : address.status()).message());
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

#include "bench/client/s3_run.h"

#include "bench/client/churn.h"
#include "bench/client/keyspace.h"
#include "bench/client/uploads.h"

namespace drumlin::bench {
namespace {

constexpr Mix kMixedLoad{.get = 45, .head = 30, .put = 15};  // the default of MinIO's warp

// Runs that drew the same keys would find them in the caches.
uint64_t fresh_seed() {
  return static_cast<uint64_t>(wall_now().time_since_epoch().count());
}

Result<LoadResult> run_on_keyspace(const S3Run& run, Bucket& bucket, const LoadOptions& options) {
  const bool ranges = run.operation == "range";
  if (ranges && (run.bytes == 0 || run.bytes > run.ranged_bytes)) {
    return Status(Code::kInvalidArgument, "--bytes of a range must be from 1 to --ranged-bytes");
  }
  const Keyspace keys(bucket, run.keys, ranges ? run.ranged_bytes : run.bytes);
  if (run.operation == "put") return run_load(options, *keys.puts(options.workers, run.payload));
  if (run.fill) DRUMLIN_TRY(preparation_status(run_load(preparing(options), *keys.fill())));
  if (ranges) return run_load(options, *keys.ranges(run.bytes, fresh_seed()));
  if (run.operation == "get") return run_load(options, *keys.gets(options.workers));
  return run_load(options, *keys.lists(options.workers));
}

Result<LoadResult> run_churn(const S3Run& run, const Churn& churn, LoadOptions options) {
  options.each_once = run.operation == "fill" || run.operation == "age";
  if (run.operation == "fill") return run_load(options, *filling(churn));
  if (run.fill) {
    const LoadOptions first = preparing(options);
    const Churn unhashed{churn.bucket, churn.inventory, first.workers, Payload::kUnsigned,
                         fresh_seed()};
    DRUMLIN_TRY(preparation_status(run_load(first, *filling(unhashed))));
  } else {
    DRUMLIN_TRY(churn.inventory.load(run.state_file));
  }
  if (run.operation == "age") return run_load(options, *aging(churn));
  if (run.operation == "random-list") return run_load(options, *listing(churn));
  if (run.operation == "random-get") return run_load(options, *mixing(churn, {.get = 100}));
  if (run.operation == "random-put") return run_load(options, *mixing(churn, {.put = 100}));
  return run_load(options, *mixing(churn, kMixedLoad));
}

Result<LoadResult> run_on_inventory(const S3Run& run, Bucket& bucket, const LoadOptions& options) {
  if (run.keys < options.workers || Inventory::first_name(run.keys) > kMaxNames) {
    return Status(Code::kInvalidArgument,
                  "--op " + run.operation + " needs from --connections to 80 million --keys");
  }
  if (!run.fill && run.state_file.empty()) {
    return Status(Code::kInvalidArgument, "--op " + run.operation + " --no-fill needs --state");
  }
  Inventory inventory(run.keys, run.bytes);
  const Churn churn{bucket, inventory, options.workers, run.payload, fresh_seed()};
  DRUMLIN_ASSIGN(LoadResult result, run_churn(run, churn, options));
  const bool only_read = run.operation == "random-get" || run.operation == "random-list";
  if (!run.state_file.empty() && (run.fill || !only_read)) {
    DRUMLIN_TRY(inventory.save(run.state_file));
  }
  return result;
}

}  // namespace

std::set<std::string> s3_operations() {
  return {"put",  "get", "list",       "range",      "parts",      "mixed",
          "fill", "age", "random-put", "random-get", "random-list"};
}

Result<LoadResult> run_s3(const S3Run& run, const auth::Credentials& credentials,
                          const LoadOptions& options) {
  Bucket bucket(RequestMaker(credentials, run.region, options.endpoints[0].text(), wall_now),
                run.bucket, run.encrypt);
  // SeaweedFS answers BucketAlreadyExists, others BucketAlreadyOwnedByYou.
  DRUMLIN_TRY(
      preparation_status(run_load(preparing(options), {bucket.create()}), "409 BucketAlready"));
  if (run.operation == "parts") {
    Uploads uploads(bucket, options.workers, run.parts, run.bytes, run.payload);
    return run_load(options, uploads);
  }
  const std::set<std::string> unchanging{"put", "get", "list", "range"};
  return unchanging.contains(run.operation) ? run_on_keyspace(run, bucket, options)
                                            : run_on_inventory(run, bucket, options);
}

}  // namespace drumlin::bench

// A medium and a cluster in memory, for tests of the real save(), restore() and prune().
#pragma once

#include <map>
#include <string>
#include <vector>

#include "backup/files.h"
#include "backup/node.h"
#include "shard/placement.h"
#include "tests/support/world.h"

namespace drumlin::backup::test {

struct Files : Medium {
  Status create(const std::string& name, std::string_view bytes) override {
    return all.emplace(name, bytes).second ? Status() : Status(Code::kAlreadyExists);
  }
  Result<std::string> read(const std::string& name, uint64_t offset, uint64_t size) override {
    const auto file = all.find(name);
    if (file == all.end()) return Status(Code::kNotFound);
    return file->second.substr(std::min<uint64_t>(offset, file->second.size()), size);
  }
  Status replace(const std::string& name, std::string_view bytes) override {
    all[name] = bytes;
    return {};
  }
  Status remove(const std::string& name) override {
    all.erase(name);
    return {};
  }
  Result<std::vector<Entry>> list(const std::string& prefix) override {
    std::vector<Entry> out;
    for (const auto& [name, bytes] : all) {
      if (name.starts_with(prefix)) out.push_back({name, bytes.size()});
    }
    return out;
  }
  uint64_t bytes_under(const std::string& prefix) const {
    uint64_t sum = 0;
    for (const auto& [name, bytes] : all)
      sum += name.starts_with(prefix) ? bytes.size() : 0;
    return sum;
  }

  std::map<std::string, std::string> all;
};

// The tests' world, with seeded bytes from secure_random(): runs need different ids.
class SeededWorld final : public Runtime {
 public:
  explicit SeededWorld(uint64_t seed = 1) : rng(seed) {}

  Scheduler& scheduler() override { return world_.scheduler(); }
  Domain& domain() override { return world_.domain(); }
  Clock& clock() override { return world_.clock(); }
  Network& network() override { return world_.network(); }
  Disk& disk() override { return world_.disk(); }
  const Rng& random() override { return rng; }
  void secure_random(std::span<char> into) override {
    for (char& byte : into)
      byte = static_cast<char>(rng.next());
  }
  [[noreturn]] void halt(std::string_view reason) override { DRUMLIN_UNREACHABLE(reason); }
  std::string boot_id() override { return "boot"; }

  void run(std::function<void()> body) { world_.run(std::move(body)); }
  void pause(Duration time) { sleep_for(time).ignore(); }  // nothing cancels it

  Rng rng;

 private:
  void run_job(std::function<void()> job) override { job(); }

  drumlin::test::World world_;
};

// By bucket and key: the ETag, which stands for all attributes, and the body.
using Content = std::map<std::pair<std::string, std::string>, std::pair<std::string, std::string>>;

// Answers the requests of backups and restores. It has one shard, and keeps all changes.
class FakeCluster final : public Node {
 public:
  static constexpr uint32_t kPartitions = 2;
  static constexpr uint32_t kChunkBytes = 300;  // larger bodies are stored in chunks
  static constexpr std::string_view kLateKey =
      "late";  // written by transactions that a cut finds open

  explicit FakeCluster(Runtime& world) : Node(world, {}, "", 1s) {}

  // Creates the bucket if it is missing.
  void put(const std::string& bucket, const std::string& key, const std::string& body) {
    if (!buckets_.contains(bucket)) create(bucket);
    Version version{Version::What::kObject, key, {}};
    version.object.size = body.size();
    version.object.version = log_.size() + 1;
    version.object.attributes.etag = "written " + std::to_string(log_.size());
    if (body.size() > kChunkBytes) {
      bodies_.push_back(body);
      version.parts.push_back({0, bodies_.size(), body.size(), kChunkBytes, {}});
    } else {
      version.body = body;
    }
    content[{bucket, key}] = {version.object.attributes.etag, body};
    buckets_[bucket].objects[key] = version;
    record(bucket, version);
  }
  void describe(const std::string& bucket, const std::string& key) {
    if (!content.contains({bucket, key})) return;
    shard::ObjectRecord& object = buckets_[bucket].objects[key].object;
    object.attributes.etag = "described " + std::to_string(log_.size());
    content[{bucket, key}].first = object.attributes.etag;
    record(bucket, {Version::What::kDescribed, key, object});
  }
  void erase(const std::string& bucket, const std::string& key) {
    if (content.erase({bucket, key}) == 0) return;
    buckets_[bucket].objects.erase(key);
    record(bucket, {Version::What::kRemoved, key, {}});
  }
  void drop(const std::string& bucket) {
    buckets_.erase(bucket);
    std::erase_if(content, [&](const auto& each) { return each.first.first == bucket; });
  }

  // Of the latest large body. OK: it can be read again.
  void fail_last_chunk(const Status& why) { failures_[bodies_.size()] = why; }

  Content content;
  bool drops_changes = false;            // once, so that a backup copies the bucket again
  std::function<void()> after_open_cut;  // makes the next cut find an open transaction
  std::map<WallTime, Content> at_cuts;
  size_t requests = 0;

 private:
  struct Bucket {
    shard::BucketRecord record;
    std::map<std::string, Version> objects;
  };
  struct Change {
    uint64_t incarnation = 0;
    Version version;
  };

  void create(const std::string& name) {
    shard::BucketRecord& created = buckets_[name].record;
    created.name = name;
    created.incarnation = ++incarnations_;
    created.created = WallTime(Duration(static_cast<int64_t>(incarnations_)));
    created.partitions = kPartitions;
  }
  void record(const std::string& bucket, Version change) {
    change.serial = log_.size() + 1;
    change.batch = std::to_string(change.serial);
    change.time = runtime().clock().wall();
    log_.push_back({buckets_[bucket].record.incarnation, std::move(change)});
  }
  static bool is_in(const Partition& partition, const std::string& key) {
    return shard::partition_of(key, kPartitions) == partition.number;
  }

  Result<std::string> send(const std::string& bytes) override {
    ++requests;
    DRUMLIN_ASSIGN(const Request request, decode_request(bytes));
    if (get_if<ReadLog>(&request) != nullptr && std::exchange(drops_changes, false))
      return Status(Code::kAborted, "the changes were dropped");
    if (const auto* const chunk = get_if<ReadChunk>(&request)) {
      if (uint64_t{chunk->number + 1} * kChunkBytes >= bodies_[chunk->body - 1].size())
        DRUMLIN_TRY(failures_[chunk->body]);
    }
    return request.visit([&](const auto& each) { return encode_value(answer(each)); });
  }

  Cut answer(const TakeCut& request) {
    Cut out{runtime().clock().wall(), {log_.size()}, {0}, {}, {}};
    for (const auto& [name, bucket] : buckets_)
      out.buckets.push_back(bucket.record);
    if (!request.only_catalogue) at_cuts[out.time] = content;
    if (!request.only_catalogue && after_open_cut) {
      out.open = {0};
      std::exchange(after_open_cut, {})();
    }
    return out;
  }
  Enrolment answer(const Enrol& /*request*/) {
    return {1, std::vector<shard::FeedCursor>(kPartitions, {log_.size()})};
  }
  Scanned answer(const Scan& request) {
    Scanned out;
    const auto bucket = buckets_.find(request.partition.bucket);
    if (bucket == buckets_.end()) return out;
    for (const auto& [key, version] : bucket->second.objects) {
      if (key <= request.after_key || !is_in(request.partition, key)) continue;
      out.versions.push_back(version);
      out.last_key = key;
      if (out.versions.size() == 3) break;
    }
    return out;
  }
  Logged answer(const ReadLog& request) {
    Logged out{{}, request.after};
    const bool reads_late = !request.cut.empty();
    while (out.through.index < (reads_late ? log_.size() : request.until) &&
           out.changes.size() < 3) {
      const Change& change = log_[out.through.index++];
      if (change.incarnation == request.partition.incarnation &&
          is_in(request.partition, change.version.key) &&
          (!reads_late || change.version.key == kLateKey))
        out.changes.push_back(change.version);
    }
    return out;
  }
  Chunk answer(const ReadChunk& request) {
    return {bodies_[request.body - 1].substr(size_t{request.number} * kChunkBytes, request.size)};
  }

  shard::BucketRecord answer(const BeginBucket& request) {
    if (!buckets_.contains(request.bucket.name)) create(request.bucket.name);
    return buckets_[request.bucket.name].record;
  }
  Draft answer(const BeginDraft& /*request*/) {
    bodies_.emplace_back();
    return {bodies_.size()};
  }
  Nothing answer(const WriteChunk& request) {
    bodies_[request.body - 1] += request.bytes;
    return {};
  }
  Nothing answer(const WriteVersions& request) {
    for (const WriteVersions::Item& item : request.items) {
      content[{request.partition.bucket, item.version.key}] = {
          item.version.object.attributes.etag,
          item.large.empty() ? item.version.body : bodies_[item.large.front().body.number - 1]};
    }
    return {};
  }
  template <typename T>
  Nothing answer(const T& /*request*/) {
    return {};
  }

  std::map<std::string, Bucket> buckets_;
  std::vector<Change> log_;
  std::vector<std::string> bodies_;
  std::map<uint64_t, Status> failures_;  // by body
  uint64_t incarnations_ = 0;
};

}  // namespace drumlin::backup::test

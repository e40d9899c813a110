// A store in memory, naive on purpose: the handlers are under test, not it. Set `fail` to have
// every request about buckets and objects answered with that status. Of uploads in parts it knows
// nothing: the clients' tests do.
#pragma once

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/hash/digest.h"
#include "router/body_budget.h"
#include "runtime/runtime.h"
#include "store/store.h"

namespace drumlin::s3::test {

class MemoryStore final : public store::Store {
 public:
  MemoryStore(Runtime& runtime, size_t bytes) : runtime_(runtime), clock_(runtime.clock()) {
    memory.emplace(bytes, bytes);
  }

  void tell(const store::Notice& notice) override {
    if (const auto* bytes = get_if<store::ReturnMemory>(&notice)) {
      memory->give_back(bytes->user, bytes->bytes);
      return;
    }
    const uint64_t draft = get<store::EndBody>(notice).draft.body;
    if (!used_.contains(draft)) dropped.push_back(draft);
  }

  Result<store::Done> on(store::CheckBucket& request, const store::Call& call) {
    DRUMLIN_TRY(checks_fail);
    DRUMLIN_TRY(fail);
    if (!check_nothing) DRUMLIN_TRY(find(request.bucket, call).status());
    return store::Done{};
  }
  Result<store::Done> on(store::CreateBucket& request, const store::Call& call) {
    DRUMLIN_TRY(fail);
    const uint64_t user = call.access.who.user;
    const auto there = buckets_.find(request.bucket);
    if (there != buckets_.end()) {
      return Status(there->second.record.owner == user ? Code::kAlreadyExists
                                                       : Code::kFailedPrecondition);
    }
    if (buckets_.size() >= most_buckets) return Status(Code::kTooLarge);
    // As below the level kFirstSettings. The rig of requests tests the other way.
    if (!request.settings.empty()) return Status(Code::kUnsupported);
    shard::BucketRecord& record = buckets_[request.bucket].record;
    record.name = request.bucket;
    record.created = clock_.wall();
    record.owner = user;
    return store::Done{};
  }
  Result<store::Done> on(store::DeleteBucket& request, const store::Call& call) {
    DRUMLIN_TRY(fail);
    DRUMLIN_ASSIGN(Bucket * bucket, find(request.bucket, call));
    if (!bucket->objects.empty()) return Status(Code::kFailedPrecondition);
    buckets_.erase(request.bucket);
    return store::Done{};
  }
  Result<shard::BucketRecord> on(store::GetBucket& request, const store::Call& call) {
    DRUMLIN_TRY(fail);
    DRUMLIN_ASSIGN(Bucket * bucket, find(request.bucket, call));
    return bucket->record;
  }
  Result<store::BucketItem> on(store::GetBucketItem& request, const store::Call& /*call*/) {
    DRUMLIN_TRY(fail);
    const auto found = buckets_.find(request.bucket);
    if (found == buckets_.end()) return Status(Code::kNotFound);
    return store::BucketItem{std::string(found->second.record.setting(request.item))};
  }
  Result<shard::BucketRecord> on(store::Configure& request, const store::Call& call) {
    DRUMLIN_TRY(fail);
    DRUMLIN_ASSIGN(Bucket * bucket, find(request.bucket, call));
    shard::BucketRecord& record = bucket->record;
    std::erase_if(record.configuration,
                  [&](const auto& item) { return item.first == request.item; });
    if (!request.value.empty()) record.configuration.emplace_back(request.item, request.value);
    ++record.epoch;
    DRUMLIN_TRY(partitions_fail);
    return record;
  }
  Result<store::BucketListing> on(store::ListBuckets& request, const store::Call& call) {
    DRUMLIN_TRY(fail);
    store::BucketListing out;
    for (auto it = buckets_.upper_bound(request.after); it != buckets_.end(); ++it) {
      const shard::BucketRecord& record = it->second.record;
      if (!it->first.starts_with(request.prefix) || !call.may_use(record, nullptr).ok()) continue;
      out.truncated = out.buckets.size() == request.limit;
      if (out.truncated) break;
      out.buckets.push_back(record);
    }
    return out;
  }
  Result<store::Written> on(store::PutObject& request, const store::Call& call) {
    auto& [bucket, key, attributes, body, terms, encryption] = request;
    DRUMLIN_TRY(fail);
    if (encryption.kind) return Status(Code::kUnsupported);
    DRUMLIN_ASSIGN(Bucket * found, find(bucket, call));
    if (const auto known = answered_.find(terms.request); known != answered_.end()) {
      return known->second;
    }
    const auto there = found->objects.find(std::string(key));
    const bool matches = terms.when.present || !terms.when.etags.empty();
    if (there == found->objects.end() && matches) {
      return answer(terms, {store::Written::Outcome::kNothingToMatch, found->deleted});
    }
    if (there != found->objects.end() && !holds(terms.when, there->second.record)) {
      return answer(terms,
                    {store::Written::Outcome::kConditionFailed, there->second.record.version});
    }
    Object& object = found->objects[std::string(key)];
    object.record.attributes = std::move(attributes);
    object.record.size = body.size();
    object.record.version = ++version_;
    object.record.modified = clock_.wall();
    object.body = std::move(body);
    return answer(terms, {store::Written::Outcome::kDone, version_});
  }
  Result<store::GotObject> on(store::GetObject& request, const store::Call& call) {
    const auto& [bucket, key, with_body, range, max_body, version, customer_key, only_parts] =
        request;
    if (version && *version != 0) return store::GotObject{};
    if (on_get) on_get(max_body);
    DRUMLIN_TRY(fail);
    DRUMLIN_ASSIGN(Bucket * found, find(bucket, call));
    store::GotObject got;
    const auto it = found->objects.find(std::string(key));
    got.found = it != found->objects.end();
    got.version = got.found ? it->second.record.version : found->deleted;
    if (!got.found) return got;
    got.object = it->second.record;
    const auto parts = large.find(std::string(bucket) + "/" + std::string(key));
    if (parts != large.end()) {
      got.object.size = 0;
      for (const shard::ObjectPart& part : parts->second)
        got.object.size += part.size;
    }
    if (!with_body) return got;
    if (parts != large.end()) {
      got.parts = parts->second;
      got.body_left_out = true;
      return got;
    }
    const bool all = !range.first && !range.last;
    const auto extent =
        all ? ByteRange::Extent{0, got.object.size} : range.resolve(got.object.size);
    got.unsatisfiable = extent.unsatisfiable;
    got.first = extent.first;
    got.body_left_out = extent.count > max_body;
    if (got.body_left_out) {
      got.body_here = drumlin::bodies::BodyKey{0, 1, left_out_.size(), 0};
      left_out_.push_back(it->second.body);
    }
    if (got.unsatisfiable || got.body_left_out) return got;
    got.body = Blob(std::string(it->second.body.view().substr(extent.first, extent.count)));
    return got;
  }
  Result<store::Written> on(store::SetTags& request, const store::Call& call) {
    DRUMLIN_TRY(fail);
    DRUMLIN_ASSIGN(Bucket * found, find(request.bucket, call));
    const auto there = found->objects.find(request.key);
    if (there == found->objects.end()) {
      return store::Written{store::Written::Outcome::kNothingToMatch, found->deleted};
    }
    there->second.record.attributes.tags = request.tags;
    there->second.record.version = ++version_;
    return store::Written{store::Written::Outcome::kDone, version_};
  }
  Result<store::Written> on(store::DeleteObject& request, const store::Call& call) {
    const auto& [bucket, key, terms, version, bypasses] = request;
    if (on_delete) DRUMLIN_TRY(on_delete(key));
    DRUMLIN_TRY(fail);
    DRUMLIN_ASSIGN(Bucket * found, find(bucket, call));
    if (const auto known = answered_.find(terms.request); known != answered_.end()) {
      return known->second;
    }
    const auto there = found->objects.find(std::string(key));
    if (there == found->objects.end() && terms.when.present) {
      return answer(terms, {store::Written::Outcome::kConditionFailed, found->deleted});
    }
    if (there != found->objects.end() && !holds(terms.when, there->second.record)) {
      return answer(terms,
                    {store::Written::Outcome::kConditionFailed, there->second.record.version});
    }
    found->objects.erase(std::string(key));
    found->deleted = ++version_;
    return answer(terms, {store::Written::Outcome::kDone, version_});
  }
  Result<store::Listing> on(store::ListObjects& request, const store::Call& call) {
    DRUMLIN_TRY(fail);
    if (on_list) on_list(request.limit);
    DRUMLIN_ASSIGN(Bucket * found, find(request.bucket, call));
    store::Listing out;
    out.owner = found->record.owner;
    for (const auto& [key, object] : found->objects) {
      shard::ListedKey item;
      if (!listed(request, key, object, item)) continue;
      for (std::string_view* text : {&item.key, &item.etag, &item.storage_class})
        *text = out.texts.copy(*text);
      if (!out.items.empty() && out.items.back().common_prefix &&
          out.items.back().key == item.key) {
        continue;
      }
      if (out.items.size() == request.limit) {
        out.truncated = true;
        break;
      }
      out.items.push_back(item);
    }
    return out;
  }

  // Large bodies, in chunks of kChunk.
  Result<store::BegunBody> on(store::BeginBody& /*request*/, const store::Call& /*call*/) {
    return store::BegunBody{{0, ++last_body_}, kChunk};
  }
  Result<store::Done> on(store::StoreChunk& request, const store::Call& /*call*/) {
    if (request.number == bad_chunk) return Status(Code::kNoSpace, "full");
    bodies[request.draft.body][request.number] = std::string(request.bytes.view());
    return store::Done{};
  }
  Result<store::Done> on(store::FinishBody& request, const store::Call& /*call*/) {
    finished.push_back(request.draft.body);
    return store::Done{};
  }
  Result<Blob> on(store::ReadBody& request, const store::Call& /*call*/) {
    const auto number = static_cast<uint32_t>(request.first / kChunk);
    if (number == bad_chunk) return Status(Code::kCorrupt, "rot");
    const std::string& chunk = bodies.at(request.part.body).at(number);
    return Blob(chunk.substr(request.first % kChunk, request.count));
  }
  Result<Blob> on(store::ReadCached& request, const store::Call& /*call*/) {
    if (!is_cached || !is_cached(request)) return Status(Code::kWouldBlock);
    const auto& key = request.body;
    const std::string_view all = key.generation == drumlin::bodies::BodyKey::kChunks
                                     ? std::string_view(bodies.at(key.index).at(key.n))
                                     : left_out_.at(key.index).view();
    return Blob(std::string(all.substr(request.first, request.count)));
  }
  Result<store::Written> on(store::PutLarge& request, const store::Call& call) {
    const uint64_t body = request.draft.body;
    uint64_t size = 0;
    for (const auto& [number, bytes] : bodies[body])
      size += bytes.size();
    store::PutObject put{request.bucket, request.key, std::move(request.attributes), Blob(),
                         request.terms};
    DRUMLIN_ASSIGN(const store::Written written, on(put, call));
    if (written.outcome != store::Written::Outcome::kDone) return written;
    large[request.bucket + "/" + request.key] = {{0, body, size, kChunk, {}}};
    used_.insert(body);
    return written;
  }

  // What all fronts share.
  Result<store::UserTablePtr> on(store::GetUsers& /*request*/, const store::Call& /*call*/) {
    ++users_asked;
    DRUMLIN_TRY(users_fail);
    return std::make_shared<const store::UserTable>(shard::GetUsersReply{1, users});
  }
  Result<store::Done> on(store::TakeMemory& request, const store::Call& call) {
    DRUMLIN_TRY(memory->take(runtime_, request.user, request.bytes, call.deadline));
    return store::Done{};
  }
  Result<WallTime> on(store::GetTime& /*request*/, const store::Call& /*call*/) {
    return clock_.wall();
  }
  template <typename Other>
  Result<typename Other::Answer> on(Other& /*request*/, const store::Call& /*call*/) {
    return Status(Code::kUnsupported);
  }

  // With the key "KEY<name>" and the secret "secret of <name>".
  void add_user(uint64_t id, const std::string& name) {
    users.push_back({id, name, shard::UserState::kActive, {}, {}, {}, {}});
    users.back().keys.push_back({"KEY" + name, "secret of " + name, shard::UserState::kActive, {}});
  }
  std::vector<shard::UserRecord> users;
  Status users_fail;
  int users_asked = 0;

  static constexpr uint32_t kChunk = 100;
  uint32_t bad_chunk = UINT32_MAX;
  std::map<uint64_t, std::map<uint32_t, std::string>> bodies;
  std::vector<uint64_t> finished;
  std::vector<uint64_t> dropped;

  Status fail;
  Status partitions_fail;  // Configure, after it has changed the record
  Status checks_fail;      // only CheckBucket
  std::map<std::string, std::vector<shard::ObjectPart>>
      large;                                                // "bucket/key": the body is elsewhere
  std::function<void(uint64_t max_body)> on_get;            // before each GetObject
  std::function<bool(const store::ReadCached&)> is_cached;  // empty: nothing is
  std::function<void(size_t limit)> on_list;
  std::function<Status(std::string_view key)> on_delete;  // before each DeleteObject
  std::optional<router::BodyBudget> memory;
  size_t most_buckets = SIZE_MAX;
  std::set<std::string> asked;  // actions on buckets that are there
  bool check_nothing =
      false;  // CheckBucket is answered with OK: what the operations themselves do then
  // The object as it is stored, or null.
  shard::ObjectRecord* peek(const std::string& bucket, const std::string& key) {
    const auto it = buckets_.find(bucket);
    if (it == buckets_.end() || !it->second.objects.contains(key)) return nullptr;
    return &it->second.objects.at(key).record;
  }

 protected:
  Result<store::Answer> answer_to(store::Request request, const store::Call& call) override {
    return store::answer_with(*this, request, call);
  }

 private:
  struct Object {
    shard::ObjectRecord record;
    Blob body;
  };
  struct Bucket {
    shard::BucketRecord record;
    std::map<std::string, Object> objects;
    uint64_t deleted = 0;
  };
  Result<Bucket*> find(std::string_view name, const store::Call& call) {
    const auto it = buckets_.find(std::string(name));
    if (it == buckets_.end()) return Status(Code::kNotFound, "no such bucket");
    asked.insert(std::string(call.access.action.name()));
    for (const auth::Action& also : call.access.also)
      asked.insert(std::string(also.name()));
    DRUMLIN_TRY(call.may_use(it->second.record, nullptr));
    return &it->second;
  }
  store::Written answer(const store::WriteTerms& terms, store::Written written) {
    if (terms.request) answered_[terms.request] = written;
    return written;
  }
  static bool holds(const shard::Precondition& when, const shard::ObjectRecord& object) {
    if (when.absent) return false;
    const auto& tags = when.etags;
    if (!tags.empty() && std::find(tags.begin(), tags.end(), object.attributes.etag) == tags.end())
      return false;
    return !when.size || *when.size == object.size;
  }
  static bool listed(const store::ListObjects& request, const std::string& key,
                     const Object& object, shard::ListedKey& item) {
    if (!key.starts_with(request.prefix)) return false;
    item.key = key;
    if (!request.delimiter.empty()) {
      const size_t at = key.find(request.delimiter, request.prefix.size());
      item.common_prefix = at != std::string::npos;
      if (item.common_prefix) item.key = item.key.substr(0, at + request.delimiter.size());
    }
    if (item.key <= request.after) return false;
    if (request.after_is_prefix && key.starts_with(request.after)) return false;
    if (item.common_prefix) return true;
    item.size = object.record.size;
    item.version = object.record.version;
    item.modified = object.record.modified;
    item.etag = object.record.attributes.etag;
    item.storage_class = storage_class(object.record.attributes);
    return true;
  }

  Runtime& runtime_;
  Clock& clock_;
  uint64_t last_body_ = 0;
  std::set<uint64_t> used_;     // bodies that are an object's
  std::vector<Blob> left_out_;  // by GotObject::body_here
  std::map<std::string, Bucket> buckets_;
  std::map<shard::RequestDigest, store::Written> answered_;
  uint64_t version_ = 0;
};

}  // namespace drumlin::s3::test

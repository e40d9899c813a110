#include "router/remote_store.h"

#include <optional>
#include <utility>

#include "router/frontends.h"
#include "router/parts.h"

namespace drumlin::router {

RemoteStore::RemoteStore(Runtime& runtime, Router& router)
    : runtime_(runtime),
      router_(router),
      parts_(*router.parts_),
      access_(runtime, policies_, parts_.access),
      objects_(access_, parts_.shards, parts_.bodies, parts_.pins, parts_.encryptor, parts_.expiry,
               parts_.remote_requests) {}

template <typename Request>
Result<store::Answer> RemoteStore::route_here(store::Request& request, const store::Call& call) {
  const std::optional<uint64_t> stamp = parts_.site.open_stamp();
  if (!stamp || (call.as_of != nullptr && *call.as_of != WallTime()))
    return ask_router(request, call);
  runtime_.probe("router.routed_by_frontend");
  Result<typename Request::Answer> answer = objects_.on(get<Request>(request), call);
  if (parts_.site.open_stamp() != stamp || answer.is(Code::kReadOnly)) {
    if (std::is_same_v<Request, store::GetObject>) return ask_router(request, call);
    DRUMLIN_TRY(access_.on_router([&] {
      return SiteGate::Passage(parts_.site, SiteUse::kWrite, call).end(answer.status());
    }));
  }
  DRUMLIN_TRY(answer.status());
  return store::Answer(std::move(*answer));
}

Result<store::Answer> RemoteStore::answer_to(store::Request request, const store::Call& call) {
  if (holds_alternative<store::GetObject>(request))
    return route_here<store::GetObject>(request, call);
  if (holds_alternative<store::PutObject>(request))
    return route_here<store::PutObject>(request, call);
  if (holds_alternative<store::DeleteObject>(request))
    return route_here<store::DeleteObject>(request, call);
  if (const auto* memory = get_if<store::TakeMemory>(&request)) {
    DRUMLIN_TRY(parts_.body_bytes.take(runtime_, memory->user, memory->bytes, call.deadline));
    return store::Answer(store::Done{});
  }
  if (const auto* read = get_if<store::ReadCached>(&request)) {
    DRUMLIN_ASSIGN(Blob bytes,
                   parts_.local.read_cached(runtime_, read->body, read->first, read->count));
    return store::Answer(std::move(bytes));
  }
  if (const auto* time = get_if<store::GetTime>(&request))
    return store::Answer(time_for(*time, parts_.local, runtime_.clock()));
  if (const auto* users = get_if<store::GetUsers>(&request);
      users != nullptr && !users->now && !parts_.site.follows()) {
    store::UserTablePtr table = parts_.users.cached(runtime_.clock().now());
    if (table != nullptr) return store::Answer(std::move(table));
  }
  if (const auto* check = get_if<store::CheckBucket>(&request)) {
    if (allowed_by_cache(*check, call)) return store::Answer(store::Done{});
  }
  if (const auto* get = get_if<store::GetBucketItem>(&request); get != nullptr && !get->now) {
    if (const auto bucket = parts_.buckets.cached(get->bucket)) {
      return store::Answer(store::BucketItem{std::string(bucket->setting(get->item))});
    }
  }
  return ask_router(request, call);
}

// Only the router refuses, because it first asks the catalogue whether the record is outdated.
bool RemoteStore::allowed_by_cache(const store::CheckBucket& check, const store::Call& call) {
  if (!check.acl.empty() || check.conclusive) return false;
  const auto bucket = parts_.buckets.cached(check.bucket);
  return bucket != nullptr && policies_.may_use(*bucket, check.key, call).ok();
}

Result<store::Answer> RemoteStore::ask_router(store::Request& request, const store::Call& call) {
  return access_.ask_router([&] { return router_.answer_to(std::move(request), call); });
}

void RemoteStore::tell(const store::Notice& notice) {
  if (const auto* memory = get_if<store::ReturnMemory>(&notice)) {
    parts_.body_bytes.give_back(memory->user, memory->bytes);
  } else {
    parts_.runtime.post([&router = router_, notice] { router.tell(notice); });
  }
}

}  // namespace drumlin::router

// Reads of several objects at once: store::GetObjects.
#include <map>
#include <numeric>
#include <utility>

#include "router/objects/encryptor.h"
#include "router/txn/requests.h"
#include "runtime/fan_out.h"

namespace drumlin::router {
namespace {

constexpr size_t kReadsAtOnce = 16;
constexpr uint64_t kBodiesAtOnce = 2u << 20;  // bytes that one query reads
constexpr uint64_t kMaxBodies = 32u << 20;    // no query starts once the answer has these bytes

}  // namespace

struct TransactionRequests::PartitionRead {
  shard::BucketRecord bucket;
  uint32_t shard = 0;
  std::vector<std::string> keys;
  std::vector<size_t> places;  // of each in the request
};

Result<store::GotObjects> TransactionRequests::on(store::GetObjects& request,
                                                  const store::Call& call) {
  store::GotObjects out;
  out.objects.resize(request.names.size());
  std::vector<size_t> rest(request.names.size());
  std::iota(rest.begin(), rest.end(), size_t{0});
  for (int round = 0; round < kFreshRecords && !rest.empty(); ++round) {
    std::map<std::string, shard::BucketRecord> records;
    std::map<std::pair<std::string, uint32_t>, PartitionRead> parts;  // by bucket and shard
    Status may;
    for (const size_t i : rest) {
      const store::GetObjects::Name& name = request.names[i];
      const store::Call own{call.deadline, store::reading(name.bucket, call.access)};
      auto record = records.find(name.bucket);
      if (record == records.end()) {
        DRUMLIN_ASSIGN(auto found,
                       access_.lookup_for(name.bucket, name.key, own, /*fresh=*/round > 0));
        record = records.emplace(name.bucket, std::move(found)).first;
      }
      may = access_.may_use_now(record->second, name.key, own);
      if (!may.ok()) break;
      const uint32_t shard = access_.shard_of(record->second, name.key);
      PartitionRead& part = parts[{name.bucket, shard}];
      part.bucket = record->second;
      part.shard = shard;
      part.keys.push_back(name.key);
      part.places.push_back(i);
    }
    // The cached record may be from before access was given.
    if (round == 0 && may.is(Code::kPermissionDenied)) continue;
    DRUMLIN_TRY(may);
    std::vector<const PartitionRead*> each;
    for (const auto& [name, part] : parts)
      each.push_back(&part);
    std::vector<Status> ended(each.size());
    fan_out(runtime_, "get objects", each.size(), kReadsAtOnce,
            [&](size_t i) { ended[i] = get_part(*each[i], request, out.objects, call.deadline); });
    rest.clear();
    for (size_t i = 0; i < each.size(); ++i) {
      if (ended[i].is(Code::kAborted)) {
        rest.insert(rest.end(), each[i]->places.begin(), each[i]->places.end());
      } else {
        DRUMLIN_TRY(ended[i]);
      }
    }
  }
  if (!rest.empty()) return too_many_changes();
  return out;
}

// As many queries as the bodies need. kAborted: the bucket's record is outdated.
Status TransactionRequests::get_part(const PartitionRead& wanted, const store::GetObjects& request,
                                     std::vector<store::GotObject>& out, Instant deadline) {
  const bool with_bodies = request.with_bodies;
  size_t next = 0;
  while (next < wanted.keys.size()) {
    const uint64_t read = std::accumulate(
        out.begin(), out.end(), uint64_t{0},
        [](uint64_t sum, const store::GotObject& got) { return sum + got.body.size(); });
    if (read >= kMaxBodies) {
      return {Code::kTooLarge, "the values have more than 32 MiB together: read fewer at once"};
    }
    replica::QueryRequest query;
    query.shard = wanted.shard;
    query.query = shard::encode_query(shard::GetObjects{
        wanted.bucket.name,
        wanted.bucket.incarnation,
        wanted.bucket.epoch,
        {wanted.keys.begin() + static_cast<std::ptrdiff_t>(next), wanted.keys.end()},
        request.locked});
    query.want_body = with_bodies;
    query.max_body = kBodiesAtOnce;
    DRUMLIN_ASSIGN(const replica::QueryReply answer, shards_.read(std::move(query), deadline));
    DRUMLIN_ASSIGN(shard::GetObjectsReply reply, shard::decode_get_objects_reply(answer.reply));
    DRUMLIN_TRY(refusal(reply.code, reply.detail, wanted.bucket.name));
    if (reply.detail == shard::Detail::kRowClosed)
      DRUMLIN_TRY(access_.check_unchanged(wanted.bucket, deadline));
    std::string_view bodies = answer.body.view();
    const size_t first = next;
    for (auto& item : reply.items) {
      if (next == wanted.keys.size()) break;
      store::GotObject& got = out[wanted.places[next]];
      got.found = item.object.has_value();
      got.version = item.version;
      if (item.object) {
        const uint64_t size = item.object->size;
        const bool here = item.object->body.kind == shard::BodyKind::kInline;
        got.body_left_out = with_bodies && !here && size > 0;
        if (with_bodies && here) {
          if (bodies.size() < size) break;  // it did not fit: in the next query
          got.body = Blob(std::string(bodies.substr(0, size)));
          bodies.remove_prefix(size);
        }
        got.object = std::move(*item.object);
        if (!got.object.attributes.seal.empty()) {
          const store::GetObject whole{wanted.bucket.name, {}, with_bodies && here};
          DRUMLIN_TRY(encryptor_.decrypt(whole, deadline, got));
          if (got.locked && whole.with_body) {
            return {Code::kInvalidArgument,
                    "the object " + wanted.keys[next] +
                        " is encrypted with a key of the client's: only S3's "
                        "GetObject can read it"};
          }
        }
      }
      ++next;
    }
    if (next > first) continue;
    return {Code::kTooLarge, "an object is too large to be read with others: get it alone"};
  }
  return {};
}

}  // namespace drumlin::router

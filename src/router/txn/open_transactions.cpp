// The open transactions of the whole cluster: see store/open_transactions.h. The node that is asked
// asks all others.
//
// Their answer is two lists, of transactions and of locks for which requests wait: u32 number, then
// each as a byte string of its own, to which later releases may append fields.
#include <algorithm>

#include "base/codec.h"
#include "router/txn/requests.h"
#include "router/txn/transactions.h"
#include "runtime/fan_out.h"
#include "shard/buckets/namespaces.h"

namespace drumlin::router {
namespace {

constexpr Duration kAnswerOfOthers = 2s;
constexpr size_t kBucketsAtOnce = 1000;

void put(Writer& out, const txn::TransactionId& id) {
  out.u32(id.anchor);
  out.u64(id.node);
  out.u64(id.boot);
  out.u64(id.number);
}
void get(Reader& in, txn::TransactionId& id) {
  id.anchor = in.u32();
  id.node = in.u64();
  id.boot = in.u64();
  id.number = in.u64();
}
void put(Writer& out, uint32_t shard) {
  out.u32(shard);
}
void get(Reader& in, uint32_t& shard) {
  shard = in.u32();
}

void put(Writer& list, const store::OpenTransaction& open);
void get(Reader& list, store::OpenTransaction& open);
void put(Writer& list, const store::AwaitedLock& wait);
void get(Reader& list, store::AwaitedLock& wait);

template <typename T>
void put(Writer& out, const std::vector<T>& list) {
  out.u32(static_cast<uint32_t>(list.size()));
  for (const T& each : list)
    put(out, each);
}
template <typename T>
void get(Reader& in, std::vector<T>& list) {
  const uint32_t count = in.u32();
  for (uint32_t i = 0; i < count && in.ok(); ++i)
    get(in, list.emplace_back());
}

void put(Writer& list, const store::OpenTransaction& open) {
  std::string bytes;
  Writer out(bytes);
  put(out, open.id);
  out.u32(open.shard);
  out.u8(open.decided ? 1 : 0);
  put(out, open.others);
  out.u64(open.keys);
  out.i64(open.age.count());
  list.bytes(bytes);
}
void get(Reader& list, store::OpenTransaction& open) {
  Reader in(list.bytes());
  get(in, open.id);
  open.shard = in.u32();
  open.decided = in.u8() != 0;
  get(in, open.others);
  open.keys = in.u64();
  open.age = Duration(in.i64());
}

void put(Writer& list, const store::AwaitedLock& wait) {
  std::string bytes;
  Writer out(bytes);
  out.u32(wait.shard);
  out.u64(wait.incarnation);
  out.bytes(wait.key);
  out.u8(wait.prefix ? 1 : 0);
  put(out, wait.holders);
  out.u64(wait.requests);
  out.i64(wait.longest.count());
  list.bytes(bytes);
}
void get(Reader& list, store::AwaitedLock& wait) {
  Reader in(list.bytes());
  wait.shard = in.u32();
  wait.incarnation = in.u64();
  wait.key = in.bytes();
  wait.prefix = in.u8() != 0;
  get(in, wait.holders);
  wait.requests = in.u64();
  wait.longest = Duration(in.i64());
}

template <typename T>
void append(std::vector<T>& to, std::vector<T> more) {
  std::move(more.begin(), more.end(), std::back_inserter(to));
}

}  // namespace

std::string TransactionRequests::open_transactions_here() const {
  const store::OpenTransactions open = transactions_.open();
  std::string bytes;
  Writer out(bytes);
  put(out, open.transactions);
  put(out, open.waits);
  return bytes;
}

Result<store::OpenTransactions> TransactionRequests::on(store::ListTransactions& /*request*/,
                                                        const store::Call& call) {
  // The list covers the transactions of all users.
  DRUMLIN_TRY(auth::authorize(call.access, {}));
  store::OpenTransactions out = transactions_.open();
  const std::vector<std::pair<NodeId, rpc::Channel*>> peers(peers_.begin(), peers_.end());
  std::vector<Result<Blob>> answers(peers.size(), Status(Code::kCancelled));
  const Instant until = std::min(call.deadline, after(runtime_.clock(), kAnswerOfOthers));
  fan_out(runtime_, "open transactions", peers.size(), peers.size(), [&](size_t i) {
    answers[i] = peers[i].second->call(replica::kOpenTransactions, {}, until);
  });
  for (size_t i = 0; i < peers.size(); ++i) {
    const uint64_t node = peers[i].first.value();
    if (!answers[i].ok()) {
      out.silent.push_back({node, answers[i].status().message()});
      continue;
    }
    Reader in(answers[i]->view());
    store::OpenTransactions theirs;
    get(in, theirs.transactions);
    get(in, theirs.waits);
    if (!in.ok()) out.silent.push_back({node, "its answer is malformed"});
    append(out.transactions, std::move(theirs.transactions));
    append(out.waits, std::move(theirs.waits));
  }
  DRUMLIN_TRY(name_buckets(out.waits, call));
  return out;
}

// A lock has only the incarnation of its bucket. Lists buckets until all names are found.
Status TransactionRequests::name_buckets(std::vector<store::AwaitedLock>& waits,
                                         const store::Call& call) {
  const auto is_nameless = [](const store::AwaitedLock& wait) {
    return wait.incarnation != 0 && wait.bucket.empty();
  };
  for (const bool namespaces : {true, false}) {
    store::ListBuckets page;
    page.limit = kBucketsAtOnce;
    page.namespaces = namespaces;
    if (namespaces) page.prefix = shard::kNamespaceMark;
    for (bool more = true; more && std::any_of(waits.begin(), waits.end(), is_nameless);) {
      DRUMLIN_ASSIGN(const store::BucketListing found, buckets_.list(page, call));
      for (const shard::BucketRecord& bucket : found.buckets) {
        for (store::AwaitedLock& wait : waits) {
          if (wait.incarnation == bucket.incarnation) wait.bucket = bucket.name;
        }
      }
      more = found.truncated;
      if (more) page.after = found.buckets.back().name;
    }
  }
  return {};
}

}  // namespace drumlin::router

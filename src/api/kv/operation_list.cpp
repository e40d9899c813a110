#include "api/kv/operation_list.h"

#include <algorithm>
#include <utility>

#include "base/codec.h"

namespace drumlin::api {
namespace {

constexpr size_t kFixedPackedBytes = 41;

// Nodes compare digests of these bytes, so later releases must keep them as they are.
std::string pack(const store::Operation& op) {
  std::string bytes;
  bytes.reserve(kFixedPackedBytes + op.bucket.size() + op.key.size());
  Writer out(bytes);
  out.u8(static_cast<uint8_t>(op.kind));
  out.bytes(op.bucket);
  out.bytes(op.key);
  for (const bool flag :
       {op.when.absent, op.when.present, op.replaces_metadata, op.from.has_value()})
    out.u8(flag ? 1 : 0);
  out.u64(op.when.versions.empty() ? 0 : op.when.versions.front());
  out.u64(op.attributes.ttl_ms);
  out.bytes(op.attributes.etag);
  for (const shard::Pairs* pairs : {&op.attributes.headers, &op.attributes.user}) {
    out.u32(static_cast<uint32_t>(pairs->size()));
    for (const auto& [name, value] : *pairs) {
      out.bytes(name);
      out.bytes(value);
    }
  }
  if (op.from) {
    out.bytes(op.from->bucket);
    out.bytes(op.from->key);
    out.u64(op.from->version);
    out.u8(op.from->moves ? 1 : 0);
  }
  if (op.when.created || !op.add.empty()) {
    out.u64(op.when.created.value_or(0));
    out.bytes(op.add);
  }
  bytes.shrink_to_fit();
  return bytes;
}

store::Operation unpack(std::string_view bytes) {
  Reader in(bytes);
  store::Operation op;
  op.kind = static_cast<store::Operation::Kind>(in.u8());
  op.bucket = in.bytes();
  op.key = in.bytes();
  bool has_source = false;
  for (bool* flag : {&op.when.absent, &op.when.present, &op.replaces_metadata, &has_source})
    *flag = in.u8() != 0;
  if (const uint64_t version = in.u64(); version != 0) op.when.versions = {version};
  op.attributes.ttl_ms = in.u64();
  op.attributes.etag = in.bytes();
  for (shard::Pairs* pairs : {&op.attributes.headers, &op.attributes.user}) {
    pairs->resize(in.u32());
    for (auto& [name, value] : *pairs) {
      name = in.bytes();
      value = in.bytes();
    }
  }
  if (has_source)
    op.from = {std::string(in.bytes()), std::string(in.bytes()), in.u64(), in.u8() != 0};
  if (in.remaining() > 0) {
    if (const uint64_t created = in.u64(); created != 0) op.when.created = created;
    op.add = in.bytes();
  }
  DRUMLIN_CHECK(in.done());
  return op;
}

}  // namespace

void OperationList::add(store::Operation operation) {
  items_.push_back({pack(operation), std::move(operation.body)});
}

void OperationList::move_conditions_to_front() {
  std::stable_partition(items_.begin(), items_.end(), [](const Item& each) {
    return static_cast<store::Operation::Kind>(each.fields[0]) == store::Operation::Kind::kCheck;
  });
}

store::Operation OperationList::at(size_t i) const {
  store::Operation op = unpack(items_[i].fields);
  op.body = items_[i].body;
  if (op.bucket.empty()) op.bucket = default_bucket_;
  if (op.from && op.from->bucket.empty()) op.from->bucket = default_bucket_;
  return op;
}

void OperationList::hash_into(Hasher& hasher) const {
  for (size_t i = 0; i < size(); ++i) {
    store::Operation op = at(i);
    std::ranges::sort(op.attributes.user);
    std::string bytes = pack(op);
    Writer(bytes).u64(op.body.size());
    hasher.update(bytes);
    hasher.update(op.body.view());
  }
}

}  // namespace drumlin::api

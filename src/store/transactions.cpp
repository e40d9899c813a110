#include "store/transactions.h"

#include "shard/buckets/namespaces.h"

namespace drumlin::store {
namespace {

constexpr auth::Action kGetObject = "s3:GetObject";
constexpr auth::Action kPutObject = "s3:PutObject";
constexpr auth::Action kDeleteObject = "s3:DeleteObject";
constexpr auth::Action kListBucket = "s3:ListBucket";
constexpr auth::Action kGetValue = "kv:GetValue";
constexpr auth::Action kPutValue = "kv:PutValue";
constexpr auth::Action kDeleteValue = "kv:DeleteValue";

// The answer reveals whether each object exists, as a listing would.
std::vector<auth::Action> to_know_of(const auth::Access& of_all) {
  const bool by_api = of_all.action.name().starts_with("kv:");
  return by_api ? std::vector{kListBucket} : std::vector<auth::Action>();
}

}  // namespace

Status writes_too_much() {
  return {Code::kTooLarge,
          "with copies and indexed fields the request writes more than 48 MiB: send several"};
}

auth::Access reading(std::string_view bucket, const auth::Access& of_all) {
  if (shard::is_namespace(bucket)) return {of_all.who, kGetValue, {}, of_all.in};
  return {of_all.who, kGetObject, to_know_of(of_all), of_all.in};
}

auth::Access access_of(const Operation& operation, const auth::Access& of_all) {
  using Kind = Operation::Kind;
  if (operation.kind == Kind::kCheck) return reading(operation.bucket, of_all);
  const bool deletes = operation.kind == Kind::kDelete;
  // The result tells the counter's value.
  if (!operation.add.empty()) return {of_all.who, kPutValue, {kGetValue}, of_all.in};
  if (shard::is_namespace(operation.bucket)) {
    return {of_all.who, deletes ? kDeleteValue : kPutValue, {}, of_all.in};
  }
  auth::Access out{of_all.who, deletes ? kDeleteObject : kPutObject, to_know_of(of_all), of_all.in};
  // The answer to a condition on an object's ETag or version reveals something about the object, so
  // the caller must be allowed to read it. "There is no such object" does not need that.
  shard::Precondition known = operation.when;
  known.absent = false;
  if (operation.kind == Kind::kDescribe || known.any()) out.also.push_back(kGetObject);
  if (operation.brings_tags()) out.also.push_back("s3:PutObjectTagging");
  return out;
}

}  // namespace drumlin::store

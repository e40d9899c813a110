#include "bench/client/kv_request.h"

#include <fmt/format.h>

#include <algorithm>

#include "auth/basic.h"
#include "base/check.h"
#include "shard/buckets/namespaces.h"
#include "shard/placement.h"

namespace drumlin::bench {
namespace {

// Partitions of a namespace are in different shards, so the partition of a key is all that matters.
// Requests begin with different partitions, so that those of few shards use all of them in turn.
std::vector<std::string> choose_keys(const KvShape& shape) {
  std::vector<std::deque<std::string>> found(shape.partitions);
  std::vector<std::string> out;
  out.reserve(shape.keys);
  size_t number = 0;
  for (size_t i = 0; i < shape.keys / shape.each; ++i) {
    for (size_t j = 0; j < shape.each; ++j) {
      auto& fitting = found[(i * shape.spread + j % shape.spread) % shape.partitions];
      while (fitting.empty()) {
        std::string name = fmt::format("key-{:08}", number++);
        found[shard::partition_of(name, shape.partitions)].push_back(std::move(name));
      }
      out.push_back(std::move(fitting.front()));
      fitting.pop_front();
    }
  }
  return out;
}

}  // namespace

KvRequests::KvRequests(const auth::Credentials& credentials, std::string host, KvShape shape)
    : authorization_(auth::make_basic(credentials)),
      host_(std::move(host)),
      shape_(std::move(shape)),
      value_(shape_.value_bytes, 'v') {
  DRUMLIN_CHECK(shape_.each >= 1 && shape_.each <= shape_.keys);
  DRUMLIN_CHECK(shape_.spread >= 1 && shape_.spread <= shape_.partitions);
  keys_ = choose_keys(shape_);
}

Prepared KvRequests::make(std::string_view method, const std::string& target,
                          std::string_view body) const {
  Prepared out;
  out.head = fmt::format("{} {} HTTP/1.1\r\nHost: {}\r\nAuthorization: {}\r\n", method, target,
                         host_, authorization_);
  if (method != "GET") out.head += fmt::format("Content-Length: {}\r\n", body.size());
  out.head += "\r\n";
  out.body = body;
  return out;
}

Prepared KvRequests::create_namespace() const {
  Prepared out =
      make("PUT", fmt::format("/v1/kv/{}?partitions={}", shape_.space, shape_.partitions), {});
  out.status = 201;
  out.any_body = true;
  return out;
}

std::vector<Prepared> KvRequests::puts() const {
  std::vector<Prepared> out;
  for (const std::string& key : keys_) {
    out.push_back(make("PUT", "/v1/kv/" + shape_.space + "/" + key, value_));
    out.back().status = 204;
  }
  return out;
}

std::vector<Prepared> KvRequests::gets() const {
  std::vector<Prepared> out;
  for (const std::string& key : keys_) {
    out.push_back(make("GET", "/v1/kv/" + shape_.space + "/" + key, {}));
    out.back().expected = value_;
  }
  return out;
}

std::vector<Prepared> KvRequests::lists(bool consistent) const {
  std::vector<std::string> sorted = keys_;
  std::sort(sorted.begin(), sorted.end());
  std::vector<Prepared> out;
  for (size_t first = 0; first + shape_.each < sorted.size(); first += shape_.each) {
    out.push_back(
        make("GET",
             fmt::format("/v1/kv/{}?values=true&limit={}&after={}{}", shape_.space, shape_.each,
                         sorted[first], consistent ? "&consistent=true" : ""),
             {}));
    out.back().mark = "\"value\":";
    out.back().marks = shape_.each;
  }
  return out;
}

std::vector<Prepared> KvRequests::posts(const std::string& target, std::string_view list,
                                        std::string_view condition) {
  std::vector<Prepared> out;
  for (size_t first = 0; first < keys_.size(); first += shape_.each) {
    std::string& body =
        bodies_.emplace_back(fmt::format(R"({{"namespace":"{}","{}":[)", shape_.space, list));
    for (size_t i = first; i < first + shape_.each; ++i) {
      body += fmt::format(R"({}{{"key":"{}","value":"{}"{}}})", i == first ? "" : ",", keys_[i],
                          value_, condition);
    }
    body += "]}";
    out.push_back(make("POST", target, body));
  }
  return out;
}

std::vector<Prepared> KvRequests::batches() {
  std::vector<Prepared> out = posts("/v1/batch", "operations", "");
  for (Prepared& each : out) {
    each.mark = R"({"version":)";  // the result of an operation that failed begins with {"error":
    each.marks = shape_.each;
  }
  return out;
}

std::vector<Prepared> KvRequests::transactions() {
  std::vector<Prepared> out = posts("/v1/transactions", "writes", R"(,"present":true)");
  for (Prepared& each : out) {
    each.mark = R"("committed":true)";
    each.marks = 1;
  }
  return out;
}

}  // namespace drumlin::bench

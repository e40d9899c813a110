// Requests to the API port, made ahead: values under keys, batches and transactions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <string_view>
#include <vector>

#include "auth/credentials.h"
#include "bench/client/request.h"

namespace drumlin::bench {

struct KvShape {
  std::string space = "bench";  // the namespace
  uint32_t partitions = 16;     // that it has
  size_t value_bytes = 100;
  size_t keys = 4096;   // of all requests together; a rest that fills no request is left out
  size_t each = 1;      // of one request; REQUIRES: 1 <= each <= keys
  uint32_t spread = 1;  // shards over which these are; REQUIRES: 1 <= spread <= partitions
};

class KvRequests {
 public:
  KvRequests(const auth::Credentials& credentials, std::string host, KvShape shape);

  // Those of the first request, then those of the second, and so on.
  const std::vector<std::string>& keys() const { return keys_; }

  Prepared create_namespace() const;
  std::vector<Prepared> puts() const;
  std::vector<Prepared> gets() const;
  // Pages of `each` keys with their values.
  std::vector<Prepared> lists(bool consistent = false) const;
  std::vector<Prepared> batches();
  // Writes on the condition that the key is there.
  std::vector<Prepared> transactions();

 private:
  Prepared make(std::string_view method, const std::string& target, std::string_view body) const;
  std::vector<Prepared> posts(const std::string& target, std::string_view list,
                              std::string_view condition);

  std::string authorization_;
  std::string host_;
  KvShape shape_;
  std::vector<std::string> keys_;
  std::string value_;
  std::deque<std::string> bodies_;  // of posts()
};

}  // namespace drumlin::bench

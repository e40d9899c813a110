// Listings of S3 buckets, objects and versions. Calls with a Client yield and have its errors, or
// kCorrupt for an answer that is not a listing.
#pragma once

#include <deque>
#include <string>
#include <vector>

#include "transfer/client.h"

namespace drumlin::transfer {

inline constexpr char kNullVersion[] = "null";

struct Version {
  std::string key = {};
  std::string id = kNullVersion;
  std::string etag = {};      // without quotes; empty for a delete marker
  std::string modified = {};  // as the server writes it
  uint64_t size = 0;
  bool is_marker = false;
  bool is_latest = false;
};

// The versions of one key, oldest first.
using History = std::vector<Version>;

Result<std::vector<std::string>> list_buckets(Client& client);

struct ListingPage {
  std::vector<Version> versions;  // by key, and for each key newest first
  std::string continuation;       // the parameters for the next page; empty after the last
};
// The answer to ListObjectsV2 or ListObjectVersions.
Result<ListingPage> parse_listing(std::string_view document);

// The keys of a bucket in the server's order. Holds one page and one history in memory.
class Listing {
 public:
  struct Options {
    std::string prefix = {};
    std::string after = {};  // begin after this key
    bool versions = false;   // else, and if the server has no versions: present objects only
    size_t page_size = 1000;
  };
  Listing(Client& client, std::string bucket, Options options);

  // The history of the next key; empty at the end.
  Result<History> next();

 private:
  Status fetch();

  Client& client_;
  const std::string bucket_;
  Options options_;
  std::deque<Version> page_;
  std::string continuation_;
  bool ended_ = false;
};

// All versions of one key; none if it does not exist.
Result<History> history_of(Client& client, const std::string& bucket, const std::string& key);

}  // namespace drumlin::transfer

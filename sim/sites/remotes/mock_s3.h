// MockS3: a model of an S3 server, with the requests that replication and tiers send. It checks no
// signature. Whether kCopiesBucket and kTierBucket keep versions is among its habits.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/time.h"
#include "http/message.h"
#include "sim/sites/remotes/s3_habits.h"

namespace drumlin::sim {

inline constexpr std::string_view kCopiesBucket = "copies";
inline constexpr std::string_view kTierBucket = "tier";
inline constexpr std::string_view kSha256Header = "x-amz-checksum-sha256";
inline constexpr std::string_view kNoteHeader =
    "x-amz-meta-note";  // the only metadata that is kept

class MockS3 {
 public:
  struct Request {
    std::string method;
    std::string bucket;
    std::string key;
    std::map<std::string, std::string> query;
    http::Headers headers;
    std::string body;

    static Request of(const http::RequestHead& head, std::string body);
  };
  struct Reply {
    int status = 200;
    std::string body = {};
    std::string headers = {};  // whole lines

    static Reply error(int status, std::string_view code);
  };
  // It is stored, but refuses no delete, as for keys that may bypass it.
  struct Lock {
    bool holds = false;
    std::string until = {};  // of a retention in the mode GOVERNANCE; empty: none
    bool operator==(const Lock&) const = default;
  };
  struct Version {
    std::string id;  // empty without versions
    std::string bytes;
    std::string etag;  // empty: a delete marker
    std::string tags = {};
    std::string sha256 = {};  // if its PUT had one
    Lock lock = {};
    std::string note = {};  // its PUT's kNoteHeader
    Instant written = {};   // only in `copies`
  };
  using Bucket = std::map<std::string, std::vector<Version>>;  // the oldest first; none is empty

  Reply apply(const Request& request);
  uint64_t versions_made() const { return names_; }

  S3Habits habits;
  Bucket copies;
  Bucket tier;
  std::set<std::string> ever_copied;  // the bytes of all versions that `copies` has had
  bool has_uploads(std::string_view bucket) const;  // apart from those of trials

  // A node that dies while it tries a remote leaves that small object behind (docs/REMOTES.md).
  static bool is_of_trial(const std::string& key) {
    return key.find("check-") != std::string::npos;
  }

 private:
  struct Upload {
    std::string bucket;
    std::string key;
    std::string tags;
    Lock lock;
    std::map<uint64_t, std::string> parts = {};
  };
  S3Versions versions_of(const Bucket& bucket) const {
    return &bucket == &copies ? habits.of_copies : habits.of_tier;
  }
  Reply list(const Bucket& bucket, const Request& request) const;
  Reply list_uploads(const Request& request) const;
  Reply apply_to_object(Bucket& bucket, const Request& request);
  Reply change_upload(Bucket& bucket, const Request& request);
  Reply add(Bucket& bucket, const std::string& key, Version version);
  Reply remove(Bucket& bucket, const Request& request);

  std::map<std::string, Upload> uploads_;
  uint64_t names_ = 0;
};

}  // namespace drumlin::sim

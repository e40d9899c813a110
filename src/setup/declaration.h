// Declaration: the buckets, users and policies that a cluster should have (docs/SETUP.md). What it
// does not mention is left as it is.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "base/time.h"

namespace drumlin::setup {

using Names = std::set<std::string>;
// By the API's names of the limits. Limits that are missing are removed.
using Quota = std::map<std::string, uint64_t>;

struct Bucket {
  bool object_lock = false;
  bool keeps_retention = false;       // none is declared, so the present default stays
  std::optional<std::string> policy;  // JSON; empty: none
  // S3's XML documents by their subresource, such as "lifecycle". Empty: none.
  std::map<std::string, std::string> documents;
  std::optional<Quota> quota;
  bool only_if_new = false;  // an existing bucket is left as it is
};

struct Policy {
  std::string text;        // JSON
  std::string given = {};  // what an import has translated it from
};

struct Key {
  std::string secret;
  std::optional<bool> enabled = {};
  std::optional<std::string> name = {};
  std::optional<std::string> description = {};
  std::optional<WallTime> expires = {};  // zero: never. Once it has passed, the key is deleted
  std::optional<Policy> policy = {};     // without a text: none
};
using Keys = std::map<std::string, Key>;  // by access key

struct User {
  std::optional<bool> enabled;
  std::optional<Keys> keys;
  std::optional<Names> policies;
  std::optional<Names> groups;
  std::optional<Quota> quota;
};

struct Group {
  std::optional<Names> policies;
  std::optional<bool> enabled = {};
};

// A tenant or a namespace.
struct QuotaHolder {
  std::optional<Quota> quota;
};

struct Declaration {
  std::map<std::string, QuotaHolder> tenants;
  std::map<std::string, Policy> policies;
  std::map<std::string, Group> groups;
  std::map<std::string, User> users;
  std::map<std::string, std::string> remotes;  // the JSON of PUT /v1/remotes/NAME
  std::map<std::string, Bucket> buckets;
  std::map<std::string, QuotaHolder> namespaces;

  bool empty() const {
    return tenants.empty() && policies.empty() && groups.empty() && users.empty() &&
           remotes.empty() && buckets.empty() && namespaces.empty();
  }
};

// The bucket policy that lets anybody "download", "upload" or do both ("public"). It is empty for
// "none" and "private". Nothing for another word.
std::optional<std::string> anonymous_policy(const std::string& bucket, std::string_view access);

}  // namespace drumlin::setup

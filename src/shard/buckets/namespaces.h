// Namespaces of the key-value API: buckets that S3 cannot name, because their names begin with "~".
//
// In everything else they are ordinary buckets: records, partitions, objects, owners, limits. "~"
// sorts after every character of a bucket name, so a list of buckets ends at the first namespace.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>

namespace drumlin::shard {

inline constexpr std::string_view kNamespaceMark = "~";
inline constexpr size_t kMaxNamespaceBytes = 62;
inline constexpr uint64_t kMaxValueBytes = 1 << 20;  // of one key

inline bool is_namespace(std::string_view bucket) {
  return bucket.starts_with(kNamespaceMark);
}

// Namespaces that the cluster uses itself. No client can create them, and lists leave them out.
inline constexpr std::string_view kInternalMark = "~.";
inline bool is_internal(std::string_view bucket) {
  return bucket.starts_with(kInternalMark);
}

// The name of the bucket that stores a namespace.
inline std::string bucket_of_namespace(std::string_view name) {
  return std::string(kNamespaceMark).append(name);
}

// REQUIRES: is_namespace(bucket).
inline std::string_view namespace_of_bucket(std::string_view bucket) {
  return bucket.substr(kNamespaceMark.size());
}

// 1 to 62 characters: lower-case letters, digits, "-", "_" and "."; a letter or digit first.
inline bool valid_namespace(std::string_view name) {
  const auto letter_or_digit = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9');
  };
  return !name.empty() && name.size() <= kMaxNamespaceBytes && letter_or_digit(name.front()) &&
         std::all_of(name.begin(), name.end(), [&](char c) {
           return letter_or_digit(c) || c == '-' || c == '_' || c == '.';
         });
}

// Sets that member of an answer of the API which names the bucket or namespace.
void name_bucket(std::string_view stored, auto& answer) {
  if (is_namespace(stored)) answer.namespace_ = namespace_of_bucket(stored);
  if (!is_namespace(stored)) answer.bucket = stored;
}

}  // namespace drumlin::shard

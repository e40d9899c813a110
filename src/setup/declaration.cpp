#include "setup/declaration.h"

#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>

namespace drumlin::setup {

// The statements are those by which `mc anonymous get` recognises the three words.
std::optional<std::string> anonymous_policy(const std::string& bucket, std::string_view access) {
  namespace json = boost::json;
  if (access == "none" || access == "private") return "";
  const bool reads = access == "download" || access == "public";
  const bool writes = access == "upload" || access == "public";
  if (!reads && !writes) return std::nullopt;
  json::array on_bucket{"s3:GetBucketLocation"};
  json::array on_objects;
  if (reads) {
    on_bucket.emplace_back("s3:ListBucket");
    on_objects.emplace_back("s3:GetObject");
  }
  if (writes) {
    on_bucket.emplace_back("s3:ListBucketMultipartUploads");
    on_objects.insert(on_objects.end(), {"s3:AbortMultipartUpload", "s3:DeleteObject",
                                         "s3:ListMultipartUploadParts", "s3:PutObject"});
  }
  const auto allow = [](const json::array& actions, const std::string& path) {
    return json::object{{"Effect", "Allow"},
                        {"Principal", json::object{{"AWS", json::array(1, "*")}}},
                        {"Action", actions},
                        {"Resource", json::array(1, json::value("arn:aws:s3:::" + path))}};
  };
  return json::serialize(json::object{
      {"Version", "2012-10-17"},
      {"Statement", json::array{allow(on_bucket, bucket), allow(on_objects, bucket + "/*")}}});
}

}  // namespace drumlin::setup

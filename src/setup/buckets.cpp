// Applies the buckets and namespaces of a declaration.
#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "base/hash/digest.h"
#include "base/search.h"
#include "setup/changes.h"
#include "xml/element.h"

namespace drumlin::setup {
namespace {

// In other elements, such as a prefix or the value of a tag, "false" is a text like any other.
constexpr std::array<std::string_view, 6> kDocumentSwitches = {
    "BlockPublicAcls",  "BlockPublicPolicy",         "BucketKeyEnabled",
    "IgnorePublicAcls", "ExpiredObjectDeleteMarker", "RestrictPublicBuckets"};

// Removes what the server adds to a document: ids that were left out, and switches that are off.
void remove_defaults(XmlElement& element, bool ids) {
  std::erase_if(element.children, [ids](const XmlElement& each) {
    return (each.text == "false" && contains(kDocumentSwitches, each.name)) ||
           (ids && (each.name == "ID" || each.name == "Id"));
  });
  for (XmlElement& each : element.children)
    remove_defaults(each, ids);
}

bool same_document(const std::string& present, const std::string& wanted) {
  const bool names_ids =
      wanted.find("<ID>") != std::string::npos || wanted.find("<Id>") != std::string::npos;
  const auto essence = [names_ids](const std::string& document) {
    auto root = parse_xml(document);
    if (!root.ok()) return document;
    remove_defaults(*root, !names_ids);
    return root->canonical();
  };
  return essence(present) == essence(wanted);
}

class BucketChanges {
 public:
  BucketChanges(Changes& changes, const std::string& name)
      : changes_(changes), name_(name), path_("/v1/s3/" + segment(name)) {}

  Status apply(const Bucket& wanted) {
    DRUMLIN_ASSIGN(const auto exists, changes_.read(path_ + "?location"));
    if (exists && wanted.only_if_new) return {};
    if (!exists) {
      http::Headers headers;
      if (wanted.object_lock) headers.append("x-amz-bucket-object-lock-enabled", "true");
      DRUMLIN_TRY(changes_.make("create bucket " + name_, "PUT", path_, {}, headers));
    }
    // Object lock needs versioning, and a block of public access may forbid the policy.
    std::map<std::string, std::string> documents = wanted.documents;
    if (const auto versioning = documents.extract("versioning"))
      DRUMLIN_TRY(set("versioning", versioning.mapped()));
    if (wanted.keeps_retention) {
      DRUMLIN_ASSIGN(const auto lock, changes_.read(path_ + "?object-lock"));
      if (lock) documents.erase("object-lock");
    }
    for (const auto& [subresource, document] : documents)
      DRUMLIN_TRY(set(subresource, document));
    DRUMLIN_TRY(changes_.set_quota("bucket", name_, wanted.quota));
    return wanted.policy ? set("policy", *wanted.policy) : Status();
  }

 private:
  Status set(const std::string& subresource, const std::string& wanted) {
    const std::string target = path_ + "?" + subresource;
    DRUMLIN_ASSIGN(const auto found, changes_.read(target));
    const std::string present = found.value_or("");
    if (subresource == "policy" ? same_json(present, wanted) : same_document(present, wanted))
      return {};
    // There is nothing to suspend in a bucket that never had versions.
    if (subresource == "versioning" && same_document(present, "") &&
        wanted.find("Suspended") != std::string::npos) {
      return {};
    }
    const std::string what = fmt::format("{} of bucket {}", subresource, name_);
    if (wanted.empty()) return changes_.make("remove " + what, "DELETE", target);
    http::Headers headers;
    headers.append("Content-MD5", base64_encode(as_view(md5(wanted))));
    return changes_.make("set " + what, "PUT", target, wanted, headers);
  }

  Changes& changes_;
  const std::string& name_;
  const std::string path_;
};

}  // namespace

Status apply_buckets(Changes& changes, const Declaration& wanted) {
  for (const auto& [name, bucket] : wanted.buckets)
    DRUMLIN_TRY(BucketChanges(changes, name).apply(bucket));
  for (const auto& [name, space] : wanted.namespaces) {
    const std::string path = "/v1/kv/" + segment(name);
    DRUMLIN_ASSIGN(const auto exists, changes.read(path));
    if (!exists) DRUMLIN_TRY(changes.make("create namespace " + name, "PUT", path));
    DRUMLIN_TRY(changes.set_quota("namespace", name, space.quota));
  }
  return {};
}

}  // namespace drumlin::setup

#include "s3/protocol/extensions.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

#include "s3/xml.h"

namespace drumlin::s3 {
namespace {

enum class Place : unsigned char { kRequestHeader, kParameter, kElement };
enum class Treatment : unsigned char { kObeyed, kHarmless, kRefused };
using enum Place;
using enum Treatment;

struct Extension {
  Place place;
  std::string_view name;  // a trailing "*" matches any suffix
  Treatment treatment;
  std::string_view asks;                 // what it does at a MinIO server
  std::string_view here;                 // what happens; if it is refused, what to do instead
  bool (*applies)(Operation) = nullptr;  // of a header; null: to all operations
};

bool begins_upload(Operation operation) {
  return operation == Operation::kCreateUpload;
}

bool copies_object(Operation operation) {
  return operation == Operation::kCopyObject;
}

bool deletes_bucket(Operation operation) {
  return operation == Operation::kDeleteBucket;
}

bool is_no_form(Operation operation) {
  return operation != Operation::kPostObject;
}

constexpr std::string_view kUseNoncurrent =
    "Use Expiration with NoncurrentVersionExpiration and ExpiredObjectDeleteMarker";
constexpr std::string_view kVersionAll = "Keep these keys in a bucket without versioning";
constexpr std::string_view kLeaveOut = "Leave it out";

// The first match decides. Collected from mc, minio-go, minio-js and minio-py.
constexpr std::array kExtensions = {
    Extension{kRequestHeader, "x-amz-meta-snowball-auto-extract", kRefused,
              "unpacking an archive that comes in parts",
              "Send it with one PutObject, or use drumlin import", begins_upload},
    Extension{kRequestHeader, "x-amz-meta-snowball-auto-extract", kRefused,
              "unpacking a stored archive", "Download it, and send it with one PutObject",
              copies_object},
    Extension{kRequestHeader, "x-amz-meta-snowball-auto-extract", kObeyed, "unpacking an archive",
              "See [Snowball archives](MOVING.md#snowball-archives)"},
    Extension{kRequestHeader, "x-amz-tagging-directive", kObeyed,
              "with ACCESS, the tags in a GET or HEAD",
              "They are in x-amz-tagging, if the caller may read them"},
    Extension{kRequestHeader, "x-amz-replication-status", kObeyed, "marking an object as a replica",
              "Without s3:ReplicateObject it has no effect"},
    Extension{kRequestHeader, "x-minio-extract", kRefused, "the files in a ZIP archive",
              "Download the archive and unpack it"},
    Extension{kRequestHeader, "x-minio-force-create", kHarmless,
              "creating a bucket that exists already", "The answer is as without it"},
    Extension{kRequestHeader, "x-minio-force-delete", kHarmless,
              "deleting a bucket with its objects",
              "A bucket with objects answers BucketNotEmpty; mc rb --force empties it first",
              deletes_bucket},
    Extension{kRequestHeader, "x-minio-force-delete", kRefused,
              "deleting all objects and versions below a key",
              "List and delete them, as mc rm --recursive --versions does"},
    Extension{kRequestHeader, "x-minio-source-proxy-request", kHarmless,
              "not passing a request on to another site", "No request is passed on"},
    Extension{kRequestHeader, "x-minio-source-replication-request", kObeyed,
              "replication from a MinIO server, with the other x-minio-source-* headers",
              "See [replication from MinIO](MOVING.md#replication-from-minio)", is_no_form},
    Extension{kRequestHeader, "x-minio-source-*", kRefused,
              "keeping the date or ETag of a source outside of replication",
              "Copy with mc mirror or drumlin import"},
    Extension{kRequestHeader, "x-minio-check-replication-ready", kHarmless,
              "whether a delete marker can be replicated yet", "It always can"},
    Extension{kRequestHeader, "x-minio-replication-*", kRefused,
              "replicating an object with SSE-C as it is encrypted",
              "Copy it with mc mirror and its key"},
    Extension{kRequestHeader, "x-minio-fanout-list", kRefused,
              "storing a form's file under several keys", "Upload it once, and use CopyObject"},
    Extension{kRequestHeader, "x-minio-*", kRefused, "another function of a MinIO server",
              kLeaveOut},
    Extension{kParameter, "events", kObeyed, "the changes of one bucket, or of all",
              "See ListenBucketNotification. Reads cause no events"},
    Extension{kParameter, "metadata", kObeyed, "metadata and tags in a listing",
              "They are listed for the objects of which the caller may read them"},
    Extension{kParameter, "unsorted", kHarmless, "a listing in any order", "It is sorted"},
    Extension{kParameter, "withUpdatedAt", kHarmless, "when lifecycle rules were last set",
              "The rules come without that time"},
    Extension{kParameter, "lambdaArn", kRefused, "an object as a function transforms it",
              "Read the object, and transform it in the client"},
    Extension{kParameter, "replication-metrics", kObeyed, "the progress of bucket replication",
              "It has totals, and no rates"},
    Extension{kParameter, "replication-reset*", kObeyed, "copying a bucket again",
              "Only the copies that are missing are sent"},
    Extension{kParameter, "replication-*", kRefused, "checking the destinations of replication",
              "Use drumlin admin remote check"},
    Extension{kParameter, "qos*", kRefused, "limits on the requests for a bucket",
              "Use the limits in the settings of the nodes"},
    Extension{kParameter, "minio-inventory", kRefused, "inventory reports", "List the bucket"},
    Extension{kElement, "ExpiredObjectAllVersions", kRefused, "expiring all versions at once",
              kUseNoncurrent},
    Extension{kElement, "AllVersionsExpiration", kRefused, "expiring all versions at once",
              kUseNoncurrent},
    Extension{kElement, "DelMarkerExpiration", kRefused,
              "expiring all versions behind a delete marker", kUseNoncurrent},
    Extension{kElement, "Compression", kRefused, "compressing objects", kLeaveOut},
    Extension{kElement, "NoncurrentVersionCompression", kRefused, "compressing older versions",
              kLeaveOut},
    Extension{kElement, "ExcludedPrefixes", kRefused, "no versions below some prefixes",
              kVersionAll},
    Extension{kElement, "ExcludeFolders", kRefused, "no versions of folders", kVersionAll},
    Extension{kElement, "PurgeOnDelete", kRefused, "deleting versions without a delete marker",
              "Delete each version by its id"},
};

bool is_named(const Extension& extension, std::string_view name) {
  const std::string_view stem = cut(extension.name, '*').first;
  if (stem != extension.name) name = name.substr(0, stem.size());
  return extension.place == kRequestHeader ? http::iequals(name, stem) : name == stem;
}

// Returns null if `name` is not an extension, or is not refused.
template <typename Fits>
const Extension* find_refused(std::string_view name, Fits fits) {
  const auto found = std::ranges::find_if(
      kExtensions, [&](const Extension& each) { return fits(each) && is_named(each, name); });
  return found != kExtensions.end() && found->treatment == kRefused ? &*found : nullptr;
}

std::string why_refused(const Extension& extension, std::string_view name) {
  return fmt::format("{} is MinIO's extension for {}, and is not supported. {}.", name,
                     extension.asks, extension.here);
}

}  // namespace

Check refuse_extension_header(Operation operation, const http::Header& header) {
  const Extension* const refused = find_refused(header.name, [&](const Extension& each) {
    return each.place == kRequestHeader && (each.applies == nullptr || each.applies(operation));
  });
  if (refused == nullptr || http::iequals(header.value, "false")) return good();
  Error error(ErrorCode::kNotImplemented, why_refused(*refused, header.name));
  // Where MinIO's clients look for it, because the answer to a HEAD has no body.
  error.headers.append("x-minio-error-desc", error.message);
  return std::move(error).with("Header", std::string(header.name));
}

Check refuse_extension_parameters(const Target& target) {
  for (const auto& [name, value] : target.query.items()) {
    const Extension* const refused =
        find_refused(name, [](const Extension& each) { return each.place == kParameter; });
    if (refused == nullptr) continue;
    return Error(ErrorCode::kNotImplemented, why_refused(*refused, percent_encode(name)))
        .with("Parameter", name);
  }
  return good();
}

std::optional<Error> refuse_extension_element(std::string_view name) {
  const Extension* const refused =
      find_refused(name, [](const Extension& each) { return each.place == kElement; });
  if (refused == nullptr) return std::nullopt;
  return Error(ErrorCode::kMalformedXml, "The element " + why_refused(*refused, name));
}

std::string extensions_table() {
  constexpr std::array kPlaces = {"header", "parameter", "XML element"};
  constexpr std::array kTreatments = {"Obeyed", "Harmless", "Refused"};
  std::string out = "| extension | asks for | here |\n|---|---|---|\n";
  for (const Extension& each : kExtensions) {
    out += fmt::format("| `{}`, {} | {} | {}. {} |\n", each.name,
                       kPlaces.at(static_cast<size_t>(each.place)), each.asks,
                       kTreatments.at(static_cast<size_t>(each.treatment)), each.here);
  }
  return out;
}

}  // namespace drumlin::s3

#include "transfer/mirror/same_server.h"

#include <fmt/format.h>

#include <algorithm>

#include "transfer/upload.h"
#include "xml/element.h"

namespace drumlin::transfer {
namespace {

Result<std::string> begin_empty_upload(Client& client, const ObjectName& name) {
  DRUMLIN_ASSIGN(const Response response, client.send({"POST", name.bucket, name.key, "uploads="}));
  DRUMLIN_ASSIGN(const XmlElement begun, parse_xml(response.body, "InitiateMultipartUploadResult"));
  const std::string id = begun.get("UploadId");
  if (id.empty()) return Status(Code::kCorrupt, "the server has given the upload no id");
  return id;
}

// ListParts would not do, because some servers answer it for any id.
Result<bool> lists_upload(Client& client, const ObjectName& name) {
  std::string query = "uploads=";
  add_parameter(query, "prefix", name.key);
  DRUMLIN_ASSIGN(const Response response, client.send({"GET", name.bucket, "", query}));
  DRUMLIN_ASSIGN(const XmlElement list, parse_xml(response.body, "ListMultipartUploadsResult"));
  return std::ranges::any_of(list.children, [&](const XmlElement& each) {
    return each.name == "Upload" && each.get("Key") == name.key;
  });
}

}  // namespace

Result<Sameness> check_different_servers(Client& source, Client& target,
                                         const Selection& selection) {
  const Status found = target.send({"GET", selection.name, "", "max-keys=1"}).status();
  // A proxy may put its own name there, so only a known other server is refused.
  if (target.server().starts_with("MinIO")) {
    return Status(Code::kInvalidArgument,
                  fmt::format("the target, {}, is a MinIO: name Drumlin with --port or --config",
                              target.url()));
  }
  if (found.is(Code::kNotFound)) return Sameness::kNotInTarget;
  if (is_outage(found)) return found;
  const ObjectName trial{selection.name,
                         fmt::format("{}drumlin-import-trial-{:016x}", selection.prefix,
                                     target.runtime().secure_u64())};
  const auto id = begin_empty_upload(target, trial);
  if (!id.ok()) return Sameness::kUnknown;
  const auto is_same = lists_upload(source, trial);
  abort_upload(target, trial, *id).ignore();  // it has no parts
  if (is_same.is(Code::kUnavailable)) return is_same.status();
  if (is_same.is(Code::kNotFound)) return Sameness::kDifferent;
  if (!is_same.ok()) return Sameness::kUnknown;
  if (!*is_same) return Sameness::kDifferent;
  return Status(Code::kInvalidArgument,
                fmt::format("the source, {}, and the target, {}, are the same server or cluster: "
                            "check --from-s3, and name the target with --port or --config",
                            source.url(), target.url()));
}

}  // namespace drumlin::transfer

// A request is a byte for its kind, and its value.
#include "backup/protocol.h"
#include "backup/protocol_codec.h"
#include "base/text/utc.h"
#include "observe/log.h"

namespace drumlin::backup {

std::string encode(const Request& request) {
  return static_cast<char>(request.index()) +
         request.visit([](const auto& each) { return encode_value(each); });
}

Result<Request> decode_request(std::string_view bytes) {
  Request request;
  const auto decode = [&](auto& each) {
    return decode_into(bytes.substr(1), "request", each).ok();
  };
  if (!bytes.empty() && request.emplace_index(static_cast<uint8_t>(bytes.front())) &&
      request.visit(decode))
    return request;
  return Status(Code::kInvalidArgument,
                "this is no step of a backup: use `drumlin backup` or `drumlin restore` of the "
                "node's release");
}

std::string describe(const Version& version) {
  return "the object " + version.key + " of " + rfc3339(version.object.modified);
}

Status explain_read_error(const Version& version, const Status& read) {
  if (read.is(Code::kUnavailable))
    return read.with_context(describe(version) + " cannot be read now");
  if (!read.is(Code::kCorrupt)) return read;
  return read.with_context(describe(version) + " is damaged: replace it, or delete this version");
}

}  // namespace drumlin::backup

#include "s3/config/logging.h"

#include <fmt/format.h>

#include "base/text/text.h"
#include "s3/protocol/operations.h"
#include "s3/xml.h"

namespace drumlin::s3 {
namespace {

using Names = LogTarget::Names;

constexpr std::string_view kByDeliveryTime = "DeliveryTime";
constexpr std::string_view kByEventTime = "EventTime";
// Earlier releases read this as the number of kSimple.
constexpr const char* kNamesNotGiven = "00";

Outcome<Names> read_names(const XmlElement& format) {
  if (format.children.size() != 1) return ErrorCode::kMalformedXml;
  const XmlElement& kind = format.children.front();
  if (kind.name == "SimplePrefix") return Names::kSimple;
  if (kind.name != "PartitionedPrefix") return ErrorCode::kMalformedXml;
  if (kind.children.empty()) return Names::kByDelivery;
  const XmlElement& source = kind.children.front();
  if (source.name != "PartitionDateSource") return ErrorCode::kMalformedXml;
  if (source.text == kByEventTime) return Names::kByEvent;
  return source.text == kByDeliveryTime ? Outcome<Names>(Names::kByDelivery)
                                        : ErrorCode::kMalformedXml;
}

Outcome<LogTarget> read_target(const XmlElement& enabled) {
  LogTarget out;
  for (const XmlElement& child : enabled.children) {
    if (child.name == "TargetBucket") {
      out.bucket = child.text;
    } else if (child.name == "TargetPrefix") {
      out.prefix = child.text;
    } else if (child.name == "TargetObjectKeyFormat") {
      DRUMLIN_S3_ASSIGN(out.names, read_names(child));
      out.names_given = true;
    } else if (child.name == "TargetGrants") {
      if (!child.children.empty()) return not_implemented("The element TargetGrants");
    } else {
      return ErrorCode::kMalformedXml;
    }
  }
  if (out.bucket.empty()) return ErrorCode::kMalformedXml;
  return out;
}

// The length of a log object's key after its prefix.
size_t suffix_bytes(const LogTarget& target, std::string_view region, std::string_view bucket) {
  constexpr std::string_view kName = "2026-12-21-19-35-42-0123456789ABCDEF";
  constexpr std::string_view kFolders = "///2026/12/21/";
  constexpr size_t kOwnerId = 64;
  if (target.names == Names::kSimple) return kName.size();
  return kOwnerId + region.size() + bucket.size() + kFolders.size() + kName.size();
}

}  // namespace

std::string LogTarget::encode() const {
  const std::string kind(names_given ? std::to_string(static_cast<int>(names)) : kNamesNotGiven);
  return fmt::format("{} {} {} {}", owner, kind, bucket, prefix);
}

std::optional<LogTarget> LogTarget::decode(std::string_view kept) {
  LogTarget out;
  const auto owner = parse_unsigned(take_until(kept, ' '));
  const std::string_view names = take_until(kept, ' ');
  const auto kind = parse_unsigned(names);
  if (!owner || !kind || *kind > static_cast<uint64_t>(Names::kByEvent)) return std::nullopt;
  out.owner = *owner;
  out.names = static_cast<Names>(*kind);
  out.names_given = names != kNamesNotGiven;
  out.bucket = take_until(kept, ' ');
  out.prefix = kept;
  return out;
}

Outcome<std::string> read_logging(const Context& context, const Request& request,
                                  std::string_view document) {
  DRUMLIN_S3_ASSIGN(const XmlElement root, read_xml(document, "BucketLoggingStatus"));
  if (root.children.empty()) return std::string();  // disables logging
  DRUMLIN_S3_ASSIGN(LogTarget target, read_target(root.children.front()));
  const std::string& name = request.target.bucket;
  const size_t suffix = suffix_bytes(target, context.settings.region, name);
  if (target.prefix.size() + suffix > kMaxKeyBytes) {
    return invalid_argument(
        fmt::format("The prefix is too long: a key has at most {} bytes, and the name of a log "
                    "object adds {} to the prefix.",
                    kMaxKeyBytes, suffix),
        "TargetPrefix", target.prefix);
  }
  const auto logged = context.ask(store::GetBucket{name});
  if (!logged.ok()) return bucket_error(logged.status(), name);
  const Error wrong_target =
      Error(ErrorCode::kInvalidTargetBucketForLogging).with("TargetBucket", target.bucket);
  if (!valid_bucket_name(target.bucket)) return wrong_target;
  const auto log = context.ask(store::GetBucket{target.bucket});
  if (log.is(Code::kNotFound) || log.is(Code::kPermissionDenied)) return wrong_target;
  if (!log.ok()) return bucket_error(log.status(), target.bucket);
  if (log->owner != logged->owner) return wrong_target;
  target.owner = log->owner;
  return target.encode();
}

std::string show_logging(std::string_view kept) {
  XmlDocument document("BucketLoggingStatus", kNamespace);
  const auto target = LogTarget::decode(kept);
  if (!target) return document.to_string();
  const XmlNode enabled = document.root().child("LoggingEnabled");
  enabled.text("TargetBucket", target->bucket);
  enabled.text("TargetPrefix", target->prefix);
  if (!target->names_given) return document.to_string();
  const XmlNode format = enabled.child("TargetObjectKeyFormat");
  if (target->names == Names::kSimple) {
    format.child("SimplePrefix");
  } else {
    const bool by_event = target->names == Names::kByEvent;
    format.child("PartitionedPrefix")
        .text("PartitionDateSource", by_event ? kByEventTime : kByDeliveryTime);
  }
  return document.to_string();
}

}  // namespace drumlin::s3

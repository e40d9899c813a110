#include "remote/destination.h"

#include <algorithm>

#include "base/hash/digest.h"
#include "base/text/text.h"
#include "base/text/uri.h"
#include "base/text/utc.h"
#include "transfer/listing.h"
#include "transfer/text.h"
#include "xml/element.h"

namespace drumlin::remote {
namespace {

using Mode = shard::ObjectLock::Mode;

std::string tags_of(const shard::ObjectAttributes& attributes) {
  shard::Pairs tags = attributes.tags;
  std::ranges::sort(tags);
  std::vector<std::string> pairs;
  for (const auto& [name, value] : tags)
    pairs.push_back(percent_encode(name, false) + "=" + percent_encode(value, false));
  return join(pairs, "&");
}

// A server refuses a retention that has ended, so such a one is left out. While that is in doubt it
// is sent: a refused version is tried again later, but a copy without its lock would stay so.
transfer::Attributes lock_of(const shard::ObjectLock& lock, WallTime earliest) {
  transfer::Attributes out;
  if (lock.hold) out[transfer::kLegalHold] = "ON";
  if (lock.mode == Mode::kNone || lock.until <= earliest) return out;
  out[transfer::kLockMode] = lock.mode == Mode::kGovernance ? "GOVERNANCE" : "COMPLIANCE";
  out[transfer::kLockDate] = rfc3339(lock.until);
  return out;
}

transfer::Attributes attributes_for(const Destination::Version& version, WallTime earliest) {
  const shard::ObjectAttributes& from = version.record.object.attributes;
  transfer::Attributes out = lock_of(from.lock, earliest);
  for (const auto& [name, value] : from.headers) {
    if (name != shard::kStorageClassHeader) out[lower(name)] = value;
  }
  for (const auto& [name, value] : from.user)
    out["x-amz-meta-" + name] = value;
  if (!from.tags.empty()) out[transfer::kTags] = tags_of(from);
  if (!version.rule.storage_class.empty())
    out[std::string(shard::kStorageClassHeader)] = version.rule.storage_class;
  if (!from.seal.empty()) {
    out[transfer::kEncryption] = version.rule.kms_key.empty() ? "AES256" : "aws:kms";
    if (!version.rule.kms_key.empty()) out[transfer::kKmsKeyId] = version.rule.kms_key;
  }
  out[std::string(shard::kReplicaHeader)] = "true";
  return out;
}

// With parts of the same size the copy has the same ETag.
uint64_t part_bytes_of(const store::GotObject& got) {
  const bool came_in_parts = got.object.attributes.etag.find('-') != std::string::npos;
  return came_in_parts && !got.parts.empty() ? got.parts.front().size : 0;
}

bool is_appended_to(const store::GotObject& got, const Destination::EarlierCopy& earlier) {
  uint64_t before = 0;
  for (const shard::ObjectPart& part : got.parts) {
    if (part.onto == earlier.content && before == earlier.there.size) return part.size > 0;
    before += part.size;
  }
  return false;
}

// `start` is 0, or where a part begins.
transfer::Body body_of(Work& work, const store::GotObject& got, uint64_t start) {
  size_t first = 0;
  for (uint64_t before = 0; before < start; ++first)
    before += got.parts.at(first).size;
  return [&work, &got, part = first, offset = uint64_t{0}]() mutable -> Result<std::string> {
    DRUMLIN_TRY(work.check_lease());
    Blob bytes;
    if (got.parts.empty() && offset == 0) bytes = got.body;
    for (; part < got.parts.size() && offset == got.parts[part].size; ++part)
      offset = 0;
    if (part < got.parts.size()) {
      const shard::ObjectPart& from = got.parts[part];
      DRUMLIN_ASSIGN(bytes, work.c.ask(store::ReadBody{got.shard, from, offset, from.size - offset,
                                                       got.data_key}));
    }
    offset += bytes.size();
    DRUMLIN_TRY(work.c.pace(*work.to, bytes.size()));
    return std::string(bytes.view());
  };
}

shard::Event event_of(shard::Event::What what, const std::string& key,
                      const Destination::Version* version) {
  shard::Event out;
  out.what = what;
  out.key = key;
  if (version == nullptr) return out;
  const shard::ObjectRecord& object = version->record.object;
  out.named.emplace().id = object.id;
  out.etag = object.attributes.etag;
  out.size = object.size;
  return out;
}

}  // namespace

std::string Destination::usable(const std::string& id) const {
  return id == transfer::kNullVersion || !can_name_versions(work_.to->record) ? "" : id;
}

Status Destination::with_remedy_for_tags(const Status& outcome) const {
  const shard::Remote& remote = work_.to->record;
  const bool may_be_tags = outcome.is(Code::kUnsupported) || outcome.is(Code::kInvalidArgument) ||
                           outcome.is(Code::kPermissionDenied);
  if (!may_be_tags || !is_refusal(outcome) ||
      remote.abilities.tags == shard::Abilities::Answer::kYes) {
    return outcome;
  }
  return {outcome.code(), outcome.message() + ". It may refuse tags. " + how_to_omit_tags(remote)};
}

Status Destination::announce(shard::Event::What what, const std::string& key,
                             const Version* version) const {
  return work_.change_doubts({{event_of(what, key, version)}});
}

Result<transfer::Response> Destination::change(transfer::Request request, shard::Event::What what,
                                               const Version* version, std::string* error_code) {
  DRUMLIN_CHECK(!request.key.empty(), "the request would change the bucket");
  // Users choose the keys, so a tier's objects could be among them.
  DRUMLIN_CHECK(work_.to->record.kind == shard::Remote::Kind::kBucket);
  // An error without a code of S3 may come from a proxy that has passed the request on.
  std::string code;
  bool was_sent = false;
  bool is_unanswered = false;
  request.guard = [&] {
    if (was_sent && code.empty()) is_unanswered = true;
    code.clear();
    Status allowed = work_.check_lease();
    was_sent = allowed.ok();
    return allowed;
  };
  auto answer = server_.client().send(request, &code);
  if (was_sent && code.empty() && !answer.ok() && !is_refusal(answer.status()))
    is_unanswered = true;
  // The deletion of one copy by its id does no harm if it is late.
  if (is_unanswered && what != shard::Event::What::kVersionDeleted)
    work_.unanswered.push_back(event_of(what, request.key, version));
  if (error_code != nullptr) *error_code = std::move(code);
  return answer;
}

Result<Destination::Copy> Destination::upload(const Version& version, const store::GotObject& got,
                                              std::optional<transfer::Beginning> beginning) {
  const uint64_t from = beginning ? beginning->size : 0;
  transfer::Upload what{work_.to->record.bucket, version.key, {}};
  what.beginning = std::move(beginning);
  what.info.size = got.object.size;
  what.info.part_bytes = part_bytes_of(got);
  what.info.attributes = attributes_for(version, work_.c.earliest());
  if (work_.to->record.omits_tags) what.info.attributes.erase(transfer::kTags);
  for (const auto& [name, value] : version.record.object.attributes.checksums) {
    const bool is_of_parts = value.find('-') != std::string::npos;
    if (!is_of_parts) what.checksum = {name, value};
  }
  what.send_commit = [&](const transfer::Request& request) {
    return change(request, shard::Event::What::kWritten, &version);
  };
  Copy out;
  const auto send = [&]() -> Status {
    DRUMLIN_ASSIGN(const auto copy,
                   transfer::upload(server_.client(), what, body_of(work_, got, from)));
    out = {usable(copy.version), copy.etag, got.object.size - from};
    return {};
  };
  const Status sent =
      got.parts.empty() ? send() : server_.with_memory(transfer::bytes_in_memory(what), send);
  DRUMLIN_TRY(what.info.attributes.contains(transfer::kTags) ? with_remedy_for_tags(sent) : sent);
  return out;
}

Result<std::optional<Destination::Copy>> Destination::put(
    const Version& version, const std::optional<EarlierCopy>& earlier) {
  const shard::ObjectRecord& object = version.record.object;
  std::optional<Copy> out;
  if (version.record.marker) {
    DRUMLIN_ASSIGN(out.emplace().id, hide(version.key));
    return out;
  }
  const bool is_inline = object.body.kind == shard::BodyKind::kInline;
  const auto read_and_send = [&]() -> Status {
    DRUMLIN_ASSIGN(const store::GotObject got,
                   work_.c.ask(store::GetObject{
                       work_.bucket->name, version.key, true, {}, object.size, object.id}));
    if (!got.found || got.object.body != object.body) return {};
    if (got.locked) return {Code::kUnsupported, "only its owner has its key (SSE-C)"};
    if (earlier && is_appended_to(got, *earlier) && still_has(version.key, earlier->there)) {
      Result<Copy> continued = upload(version, got, earlier->there);
      if (continued.ok()) {
        out = std::move(*continued);
        return {};
      }
      // That copy may be gone, or the server may not copy parts.
      if (transfer::is_outage(continued.status())) return continued.status();
    }
    DRUMLIN_ASSIGN(out, upload(version, got, std::nullopt));
    return {};
  };
  // An inline body comes with the record, and is copied once.
  DRUMLIN_TRY(is_inline ? server_.with_memory(2 * object.size, read_and_send) : read_and_send());
  return out;
}

// The request that copies has the same condition, but not every server obeys it.
bool Destination::still_has(const std::string& key, const transfer::Beginning& copy) {
  const auto found = find(key, copy.version);
  return found.ok() && found->value_or(Current()).etag == copy.etag;
}

Status Destination::put_setting(const Version& version, const std::string& id,
                                const std::string& name, const std::string& document,
                                bool bypasses) {
  transfer::Request request = server_.request("PUT", version.key, id, name + "=");
  request.body = document;
  request.headers.set("Content-MD5", base64_encode(as_view(md5(document))));
  if (bypasses) request.headers.set("x-amz-bypass-governance-retention", "true");
  const auto what = name == "tagging" ? shard::Event::What::kTagged : shard::Event::What::kLockSet;
  DRUMLIN_TRY(announce(what, version.key, &version));
  return change(std::move(request), what, &version).status();
}

// HEAD of a delete marker is answered with 405.
Result<bool> Destination::has_marker(const std::string& key, const std::string& id) {
  const auto head = server_.client().send(server_.request("HEAD", key, id));
  if (head.ok()) return false;
  if (head.is(Code::kNotFound)) return id.empty();
  if (head.is(Code::kUnsupported)) return true;
  return head.status();
}

Result<bool> Destination::update(const Version& version, const std::string& id, bool lock_changed) {
  using transfer::value_of;
  if (version.record.marker) return has_marker(version.key, id);
  DRUMLIN_ASSIGN(const bool is_overwritten, ignores_id(version.key, id));
  if (is_overwritten) return true;
  const shard::ObjectRecord& object = version.record.object;
  const bool omits_tags = work_.to->record.omits_tags;
  const auto found =
      transfer::stat_object(server_.client(), {work_.to->record.bucket, version.key, id},
                            omits_tags ? transfer::Tags::kIfAnnounced : transfer::Tags::kAlwaysAsk);
  if (found.is(Code::kNotFound) || (found.ok() && found->size != object.size)) return false;
  DRUMLIN_TRY(found.status());
  const transfer::Attributes& has = found->attributes;
  if (const std::string tags = tags_of(object.attributes);
      !omits_tags && tags != value_of(has, transfer::kTags)) {
    DRUMLIN_TRY(with_remedy_for_tags(
        put_setting(version, id, "tagging", transfer::tagging_document(tags))));
  }
  const WallTime earliest = work_.c.earliest();
  const transfer::Attributes lock = lock_of(object.attributes.lock, earliest);
  const bool holds = object.attributes.lock.hold;
  const bool may_release = lock_changed && object.attributes.lock.hold_was_set;
  // Keys that may not read holds see none, so a release is sent in any case.
  const bool shows_hold = has.contains(transfer::kLegalHold);
  if (holds ? !shows_hold : may_release) {
    const std::string status = xml_text("Status", holds ? "ON" : "OFF");
    const Status sent = put_setting(version, id, "legal-hold", xml_element("LegalHold", status));
    const bool has_no_locks = sent.is(Code::kInvalidArgument) || sent.is(Code::kUnsupported);
    if (holds || shows_hold || !has_no_locks) DRUMLIN_TRY(sent);
  }
  // Without a retention here, the destination's own default stays.
  const std::string mode = value_of(lock, transfer::kLockMode);
  const auto until = transfer::parse_time(value_of(lock, transfer::kLockDate));
  const auto has_until = transfer::parse_time(value_of(has, transfer::kLockDate));
  const bool same_mode = mode == value_of(has, transfer::kLockMode);
  if (mode.empty() || (same_mode && until == has_until)) return true;
  if (!lock_changed && has_until >= until) return true;
  const bool bypasses = has_until > until || (!same_mode && has_until > earliest);
  const std::string retention =
      xml_text("Mode", mode) + xml_text("RetainUntilDate", value_of(lock, transfer::kLockDate));
  DRUMLIN_TRY(put_setting(version, id, "retention", xml_element("Retention", retention), bypasses));
  return true;
}

// A server without versions may give ids, and then apply any request to the key's current object.
Result<bool> Destination::ignores_id(const std::string& key, const std::string& id) {
  if (id.empty() || work_.to->record.abilities.versions == shard::Abilities::Versions::kKept)
    return false;
  const auto head = server_.client().send(server_.request("HEAD", key, id));
  if (!head.ok()) return is_refusal(head.status()) ? Result<bool>(false) : head.status();
  return !version_in(*head).empty() && version_in(*head) != id;
}

Status Destination::remove(const std::string& key, const std::vector<std::string>& ids) {
  for (const std::string& id : ids) {
    if (id.empty()) continue;
    DRUMLIN_ASSIGN(const bool is_overwritten, ignores_id(key, id));
    if (is_overwritten) continue;
    transfer::Request request = server_.request("DELETE", key, id);
    request.headers.set(shard::kReplicaHeader, "true");
    std::string code;
    const Status deleted =
        change(std::move(request), shard::Event::What::kVersionDeleted, nullptr, &code).status();
    if (code != "NoSuchVersion" && code != "NoSuchKey") DRUMLIN_TRY(deleted);
  }
  return {};
}

Status Destination::uncover(const std::string& key, const std::string& etag) {
  DRUMLIN_ASSIGN(const auto shown, current(key));
  if (shown) return {};
  DRUMLIN_ASSIGN(const transfer::History history,
                 transfer::history_of(server_.client(), work_.to->record.bucket, key));
  if (history.size() < 2 || !history.back().is_marker || history.rbegin()[1].etag != etag)
    return {};
  return remove(key, {history.back().id});
}

Result<std::string> Destination::hide(const std::string& key) {
  transfer::Request request = server_.request("DELETE", key);
  request.headers.set(shard::kReplicaHeader, "true");
  server_.client().add_request_id(request.headers);
  DRUMLIN_ASSIGN(const transfer::Response answer,
                 change(std::move(request), shard::Event::What::kDeleted));
  return usable(version_in(answer));
}

Result<std::optional<Destination::Current>> Destination::find(const std::string& key,
                                                              const std::string& id) {
  const auto head =
      transfer::send_for_stored_bytes(server_.client(), server_.request("HEAD", key, id));
  const bool is_marker = !id.empty() && head.is(Code::kUnsupported);
  if (head.is(Code::kNotFound) || is_marker) return std::optional<Current>();
  DRUMLIN_TRY(head.status());
  const http::Headers& headers = head->head.headers;
  // Only a Drumlin marks our copies as replicas. Other servers may pass them on as their own.
  const std::string_view status = headers.get(shard::kReplicationStatusHeader);
  const bool is_original =
      headers.has("x-drumlin-version") && !status.empty() && status != "REPLICA";
  return std::optional(Current{usable(version_in(*head)), transfer::bare_etag(headers.get("ETag")),
                               is_original,
                               parse_unsigned(headers.get("Content-Length")).value_or(0)});
}

}  // namespace drumlin::remote

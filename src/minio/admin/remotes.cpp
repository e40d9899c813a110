// `mc replicate`: its remote targets are remotes of the kind "bucket".
#include "minio/admin/remotes.h"

#include <fmt/format.h>

#include <boost/json.hpp>

#include "base/hash/digest.h"
#include "base/search.h"
#include "base/text/text.h"
#include "minio/admin/routes.h"
#include "shard/replication/rules.h"
#include "store/repeat.h"

namespace drumlin::minio {
namespace {

namespace json = boost::json;
using shard::Remote;
using Task = store::ChangeRemote::Task;

std::string arn_of(const Remote& remote) {
  return fmt::format("arn:minio:replication::{}:{}", remote.name, remote.bucket);
}

// Also of "arn:aws:s3:::NAME".
std::string name_in_arn(std::string_view arn) {
  const std::vector<std::string_view> parts = split(arn, ':');
  return parts.size() == 6 ? std::string(parts[parts[1] == "minio" ? 4 : 5]) : "";
}

void read_connection(const json::object& target, Remote& out) {
  const json::object keys = member_object(target, "credentials");
  const bool secure = target.contains("secure") && target.at("secure") == true;
  out.urls = {(secure ? "https://" : "http://") + member_text(target, "endpoint")};
  out.bucket = member_text(target, "targetbucket");
  out.region = member_text(target, "region");
  out.user = member_text(keys, "accessKey");
  out.secret = member_text(keys, "secretKey");
  out.session_token = member_text(keys, "sessionToken");
  out.role.clear();
}

uint64_t bandwidth_in(const json::object& target) {
  const json::value* const limit = target.if_contains("bandwidthlimit");
  return limit != nullptr && limit->is_int64() && limit->get_int64() > 0
             ? static_cast<uint64_t>(limit->get_int64())
             : 0;
}

json::object target_json(const store::RemoteState& state, const std::string& source,
                         const std::string& arn) {
  const Remote& remote = state.remote;
  const std::string& url = remote.urls.at(0);
  const bool is_down = std::ranges::any_of(
      state.senders, [](const auto& sender) { return !sender.consumer.error.empty(); });
  return {{"sourcebucket", source},
          {"endpoint", trim(std::string_view(url).substr(url.find("//")), "/")},
          {"credentials", json::object{{"accessKey", remote.user}}},
          {"targetbucket", remote.bucket},
          {"secure", url.starts_with("https")},
          {"path", "on"},
          {"api", "s3v4"},
          {"arn", arn},
          {"type", "replication"},
          {"region", remote.region},
          {"bandwidthlimit", remote.bytes_per_s},
          {"disableProxy", true},
          {"isOnline", !is_down}};
}

Result<store::RemoteState> find_remote_state(AdminCall& call, std::string_view name,
                                             Remote::Kind kind) {
  DRUMLIN_ASSIGN(auto listing, call.ask(store::ListRemotes{}));
  for (store::RemoteState& each : listing.each) {
    if (each.remote.name == name && each.remote.kind == kind) return std::move(each);
  }
  if (kind == Remote::Kind::kTier)
    return call.refuse({404, "XMinioAdminTierNotFound"}, "there is no tier of that name");
  return call.refuse({404, "XMinioAdminRemoteTargetNotFoundError"}, "there is no such remote");
}

}  // namespace

Result<json::object> remote_request_in(std::string_view body) {
  json::error_code error;
  json::value whole = json::parse(body, error);
  if (whole.is_object()) return std::move(whole.get_object());
  return Status(Code::kInvalidArgument, "the body must be a JSON object");
}

std::string member_text(const json::object& object, std::string_view name) {
  const json::value* const found = object.if_contains(name);
  return found != nullptr && found->is_string() ? std::string(found->get_string()) : "";
}

json::object member_object(const json::object& object, std::string_view name) {
  const json::value* const found = object.if_contains(name);
  return found != nullptr && found->is_object() ? found->get_object() : json::object();
}

Result<Remote> find_remote(AdminCall& call, std::string_view name, Remote::Kind kind) {
  DRUMLIN_ASSIGN(store::RemoteState found, find_remote_state(call, name, kind));
  return std::move(found.remote);
}

Status edit_remote(AdminCall& call, const std::string& name, Remote::Kind kind,
                   const std::function<void(Remote&)>& edit) {
  call.subjects.push_back(name);
  return store::repeat_while_aborted(call.runtime.clock(), call.deadline(), [&]() -> Status {
    DRUMLIN_ASSIGN(store::RemoteState found, find_remote_state(call, name, kind));
    edit(found.remote);
    return call.ask(store::ChangeRemote{.remote = found.remote, .if_version = found.version})
        .status();
  });
}

Result<std::string> set_remote_target(AdminCall& call) {
  DRUMLIN_ASSIGN(const json::object target, remote_request_in(call.body));
  if (target.contains("replicationSync") && target.at("replicationSync") == true)
    return Status(Code::kUnsupported, "no write waits for a remote: leave out --sync");
  if (call.parameter("update") == "true") {
    const std::string arn = member_text(target, "arn");
    const auto edit = [&](Remote& remote) {
      if (call.parameter("creds") == "true") read_connection(target, remote);
      if (call.parameter("bandwidth") == "true") remote.bytes_per_s = bandwidth_in(target);
    };
    DRUMLIN_TRY(edit_remote(call, name_in_arn(arn), Remote::Kind::kBucket, edit));
    return json::serialize(json::value(arn));
  }
  Remote remote;
  read_connection(target, remote);
  remote.bytes_per_s = bandwidth_in(target);
  remote.source_bucket = call.parameter("bucket");
  // A second rule for the same destination gets the same remote.
  const std::string place = remote.source_bucket + " " + remote.urls.front() + " " + remote.bucket;
  remote.name = fmt::format("{:.40}-{:.12}", remote.bucket, hex(sha256(place)));
  call.subjects.push_back(remote.name);
  DRUMLIN_ASSIGN(const auto done, call.ask(store::ChangeRemote{Task::kPut, std::move(remote)}));
  return json::serialize(json::value(arn_of(done.remote)));
}

// Those that mc has added for the bucket, and those that its rules name.
Result<std::string> list_remote_targets(AdminCall& call) {
  const std::string source = call.parameter("bucket");
  DRUMLIN_ASSIGN(const auto listing, call.ask(store::ListRemotes{true}));
  shard::Replication replication;
  if (!source.empty()) {
    const store::Call own{call.deadline(), {auth::Principal::root(), "drumlin:Serve"}};
    DRUMLIN_ASSIGN(const auto bucket, call.store.ask(store::GetBucket{source}, own));
    DRUMLIN_ASSIGN(replication, shard::Replication::of(bucket));
  }
  json::array out;
  for (const store::RemoteState& state : listing.each) {
    const Remote& remote = state.remote;
    if (remote.kind != Remote::Kind::kBucket || !state.exists) continue;
    const auto* const rule = find_or_null(
        replication.rules, [&](const auto& each) { return each.remote == remote.name; });
    if (rule == nullptr && !source.empty() && remote.source_bucket != source) continue;
    out.push_back(target_json(state, source.empty() ? remote.source_bucket : source,
                              rule != nullptr ? rule->arn : arn_of(remote)));
  }
  return json::serialize(out);
}

Result<std::string> remove_remote_target(AdminCall& call) {
  DRUMLIN_ASSIGN(Remote remote,
                 find_remote(call, name_in_arn(call.parameter("arn")), Remote::Kind::kBucket));
  call.subjects.push_back(remote.name);
  // mc asks for this whenever it removes a rule.
  if (remote.source_bucket != call.parameter("bucket")) return std::string();
  const auto done = call.ask(store::ChangeRemote{Task::kRemove, std::move(remote)});
  if (done.is(Code::kFailedPrecondition))
    return call.refuse({400, "XMinioAdminRemoteRemoveDisallowed"}, done.status().message());
  DRUMLIN_TRY(done.status());
  return std::string();
}

}  // namespace drumlin::minio

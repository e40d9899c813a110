#include "api/admin/remotes.h"

#include <fmt/format.h>

#include <array>
#include <boost/json.hpp>

#include "api/answers.h"
#include "base/search.h"

namespace drumlin::api {
namespace {

namespace json = boost::json;
using shard::Remote;
using RemoteTask = store::ChangeRemote::Task;

template <typename T>
struct RemoteField {
  std::string_view name;
  T Remote::*member;
};
constexpr auto kRemoteTexts = std::to_array<RemoteField<std::string>>({
    {"user", &Remote::user},
    {"secret", &Remote::secret},
    {"bucket", &Remote::bucket},
    {"prefix", &Remote::prefix},
    {"region", &Remote::region},
    {"storage_class", &Remote::storage_class},
    {"topic", &Remote::topic},
    {"sasl", &Remote::sasl},
});
constexpr auto kRemoteLists = std::to_array<RemoteField<std::vector<std::string>>>(
    {{"urls", &Remote::urls}, {"tenants", &Remote::tenants}});
constexpr auto kRemoteFlags = std::to_array<RemoteField<bool>>(
    {{"restore_required", &Remote::restore_required}, {"plain", &Remote::plain_nats}});

Status wrong_field(std::string_view name, std::string_view type) {
  return {Code::kInvalidArgument, fmt::format("{} must be {}", name, type)};
}

Status read_remote_field(std::string_view name, const json::value& value, Remote& out) {
  if (const auto* const text = find_named(kRemoteTexts, name)) {
    if (!value.is_string()) return wrong_field(name, "a string");
    out.*text->member = value.get_string();
  } else if (const auto* const list = find_named(kRemoteLists, name)) {
    auto items = json::try_value_to<std::vector<std::string>>(value);
    if (!items) return wrong_field(name, "a list of strings");
    out.*list->member = std::move(*items);
  } else if (const auto* const flag = find_named(kRemoteFlags, name)) {
    if (!value.is_bool()) return wrong_field(name, "true or false");
    out.*flag->member = value.get_bool();
  } else if (name == "bytes_per_s") {
    if (!value.is_int64() || value.get_int64() < 0) return wrong_field(name, "a whole number");
    out.bytes_per_s = static_cast<uint64_t>(value.get_int64());
  } else if (name != "kind") {
    return {Code::kInvalidArgument, fmt::format("a remote has no field \"{:.64}\"", name)};
  }
  return {};
}

Result<Remote> read_remote(const std::string& name, std::string_view body) {
  json::error_code error;
  json::value document = json::parse(body, error);
  if (!document.is_object()) return wrong_field("the body", "a JSON object");
  for (const auto kind :
       {Remote::Kind::kBucket, Remote::Kind::kTier, Remote::Kind::kKafka, Remote::Kind::kNats}) {
    const json::string* const given = document.get_object()["kind"].if_string();
    if (given == nullptr || std::string_view(*given) != name_of(kind)) continue;
    Remote out{name, kind};
    for (const json::key_value_pair& field : document.get_object())
      DRUMLIN_TRY(read_remote_field(field.key(), field.value(), out));
    return out;
  }
  return wrong_field("kind", "bucket, tier, kafka or nats");
}

json::object remote_settings_json(const Remote& remote) {
  json::object out{{"kind", name_of(remote.kind)}};
  for (const auto& [name, member] : kRemoteLists)
    out[name] = json::value_from(remote.*member);
  for (const auto& [name, member] : kRemoteTexts) {
    if (!(remote.*member).empty() && member != &Remote::secret) out[name] = remote.*member;
  }
  for (const auto& [name, member] : kRemoteFlags) {
    if (remote.*member) out[name] = true;
  }
  if (remote.bytes_per_s != 0) out["bytes_per_s"] = remote.bytes_per_s;
  return out;
}

json::object sender_json(const store::RemoteState::Sender& sender) {
  const store::ConsumerState& state = sender.consumer;
  return {{"bucket", sender.bucket},
          {"backlog", state.lag},
          {"failed", state.failed},
          {"scanning", state.scanning > 0}};
}

json::object remote_json(const store::RemoteState& state) {
  const Remote& remote = state.remote;
  const char* word = state.error.empty() ? "ok" : "failing";
  if (remote.paused) word = "paused";
  if (remote.removed) word = "removed";
  if (!state.exists) word = "missing";
  json::object out{{"name", remote.name},
                   {"state", word},
                   {"backlog", state.backlog},
                   {"backlog_s", to_seconds(state.age)},
                   {"failed", state.failed}};
  if (state.exists) out["settings"] = remote_settings_json(remote);
  if (!state.error.empty()) {
    out["error"] = observe::json_safe(state.error);
    out["remedy"] = state.remedy;
  }
  if (remote.kind == Remote::Kind::kTier) {
    out["tier"] = json::object{{"bodies", state.usage.bodies},
                               {"bytes", state.usage.bytes},
                               {"backlog_bytes", state.usage.waiting_bytes},
                               {"to_delete", state.usage.retired}};
    return out;
  }
  json::array senders;
  for (const store::RemoteState::Sender& sender : state.senders)
    senders.push_back(sender_json(sender));
  out["buckets"] = std::move(senders);
  return out;
}

Result<Response> answer_change(const AdminCall& call, store::ChangeRemote request) {
  constexpr std::array kOutcomes = {"unchanged", "created", "changed"};
  const bool checks = request.task == RemoteTask::kCheck || request.task == RemoteTask::kCreate ||
                      request.task == RemoteTask::kPut;
  const auto done = call.ask(std::move(request));
  DRUMLIN_TRY(call.translate(done.status(), {{Code::kAlreadyExists, 409, "AlreadyExists"},
                                             {Code::kFailedPrecondition, checks ? 400 : 409,
                                              checks ? "RemoteNotUsable" : "InUse"}}));
  return json_response(
      {{"name", done->remote.name}, {"outcome", kOutcomes.at(static_cast<size_t>(done->outcome))}});
}

}  // namespace

json::array remotes_json(const store::RemoteListing& listing) {
  json::array out;
  for (const store::RemoteState& state : listing.each)
    out.push_back(remote_json(state));
  return out;
}

Result<Response> list_remotes(const AdminCall& call) {
  DRUMLIN_ASSIGN(const auto listing, call.ask(store::ListRemotes{true}));
  return json_response({{"remotes", remotes_json(listing)}, {"complete", listing.complete}});
}

Result<Response> show_remote(const AdminCall& call) {
  DRUMLIN_ASSIGN(const auto listing, call.ask(store::ListRemotes{true}));
  for (const store::RemoteState& state : listing.each) {
    if (state.remote.name != call.names[0]) continue;
    json::object out = remote_json(state);
    out["complete"] = listing.complete;
    return json_response(out);
  }
  return Status(Code::kNotFound, "there is no remote of that name");
}

Result<Response> put_remote(const AdminCall& call) {
  const auto only_new = call.flag("only-new");
  const auto no_check = call.flag("no-check");
  const auto dry_run = call.flag("dry-run");
  if (!only_new || !no_check || !dry_run)
    return call.bad_request("only-new, no-check and dry-run are true or false");
  DRUMLIN_ASSIGN(Remote remote, read_remote(call.names[0], call.body));
  return answer_change(call, {*only_new ? RemoteTask::kCreate : RemoteTask::kPut, std::move(remote),
                              !*no_check, *dry_run});
}

Result<Response> change_remote(const AdminCall& call, RemoteTask task) {
  return answer_change(call, {task, {call.names[0]}});
}

}  // namespace drumlin::api

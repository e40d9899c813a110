#include "api/admin/remotes.h"

#include <fmt/format.h>

#include <array>
#include <boost/json.hpp>

#include "api/answers.h"
#include "api/json_reader.h"
#include "base/text/text.h"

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
    {"session_token", &Remote::session_token},
    {"role", &Remote::role},
    {"bucket", &Remote::bucket},
    {"prefix", &Remote::prefix},
    {"region", &Remote::region},
    {"storage_class", &Remote::storage_class},
    {"topic", &Remote::topic},
    {"sasl", &Remote::sasl},
});
constexpr auto kRemoteLists = std::to_array<RemoteField<std::vector<std::string>>>(
    {{"urls", &Remote::urls}, {"tenants", &Remote::tenants}});
constexpr auto kRemoteFlags =
    std::to_array<RemoteField<bool>>({{"restore_required", &Remote::restore_required},
                                      {"plain", &Remote::plain_nats},
                                      {"no_tags", &Remote::omits_tags}});

std::vector<JsonField> remote_fields(size_t max_bytes) {
  using Type = JsonField::Type;
  std::vector<JsonField> out{{"kind", Type::kString, max_bytes}, {"bytes_per_s", Type::kNumber}};
  for (const auto& text : kRemoteTexts)
    out.push_back({text.name, Type::kString, max_bytes});
  for (const auto& list : kRemoteLists)
    out.push_back({list.name, Type::kStringList, max_bytes});
  for (const auto& flag : kRemoteFlags)
    out.push_back({flag.name, Type::kFlag});
  return out;
}

Result<Remote::Kind> remote_kind_named(std::string_view name) {
  for (const auto kind :
       {Remote::Kind::kBucket, Remote::Kind::kTier, Remote::Kind::kKafka, Remote::Kind::kNats}) {
    if (name == name_of(kind)) return kind;
  }
  return Status(Code::kInvalidArgument, "kind must be bucket, tier, kafka or nats");
}

// The lengths of the texts are checked later, with the other rules for a remote.
Result<Remote> read_remote(const std::string& name, std::string_view body) {
  const std::vector<JsonField> fields = remote_fields(body.size());
  DRUMLIN_ASSIGN(const json::object given, read_json(body, JsonSchema{fields}));
  DRUMLIN_ASSIGN(const Remote::Kind kind, remote_kind_named(string_in(given, "kind")));
  Remote out{name, kind};
  for (const auto& [field, member] : kRemoteTexts)
    out.*member = string_in(given, field);
  for (const auto& [field, member] : kRemoteLists) {
    if (const json::value* const list = given.if_contains(field))
      out.*member = json::value_to<std::vector<std::string>>(*list);
  }
  for (const auto& [field, member] : kRemoteFlags)
    out.*member = is_set(given, field);
  if (const json::value* const rate = given.if_contains("bytes_per_s")) {
    out.bytes_per_s = rate->to_number<uint64_t>();
    if (out.bytes_per_s > INT64_MAX)
      return Status(Code::kInvalidArgument, "bytes_per_s is too large: 0 means no limit");
  }
  return out;
}

json::object remote_settings_json(Remote remote) {
  remote.clear_secrets();
  json::object out{{"kind", name_of(remote.kind)}};
  for (const auto& [name, member] : kRemoteLists)
    out[name] = json::value_from(remote.*member);
  for (const auto& [name, member] : kRemoteTexts) {
    if (!(remote.*member).empty()) out[name] = remote.*member;
  }
  for (const auto& [name, member] : kRemoteFlags) {
    if (remote.*member) out[name] = true;
  }
  if (remote.bytes_per_s != 0) out["bytes_per_s"] = remote.bytes_per_s;
  return out;
}

// Has only what was tried.
std::optional<schema::RemoteAbilities> describe_abilities(const shard::Abilities& abilities) {
  using Answer = shard::Abilities::Answer;
  constexpr std::array kVersions = {"", "none", "kept", "ids_only"};
  if (abilities.region.empty()) return std::nullopt;
  const auto if_tried = [](Answer answer) {
    return answer == Answer::kNotTried ? std::nullopt : std::optional(answer == Answer::kYes);
  };
  return schema::RemoteAbilities{abilities.region,
                                 abilities.virtual_hosts,
                                 if_tried(abilities.writes),
                                 if_tried(abilities.tags),
                                 if_tried(abilities.verifies_md5),
                                 kVersions.at(static_cast<size_t>(abilities.versions))};
}

schema::Remote describe_remote(const store::RemoteState& state) {
  const Remote& remote = state.remote;
  schema::Remote out{.name = remote.name,
                     .state = state.error.empty() ? "ok" : "failing",
                     .abilities = describe_abilities(remote.abilities),
                     .backlog = state.backlog,
                     .backlog_s = to_seconds(state.age),
                     .failed = state.failed,
                     .error = state.error};
  if (remote.paused) out.state = "paused";
  if (remote.removed) out.state = "removed";
  if (!state.exists) out.state = "missing";
  if (state.exists) out.settings = remote_settings_json(remote);
  if (!state.error.empty()) out.remedy = state.remedy;
  if (remote.kind == Remote::Kind::kTier) {
    out.tier = {state.usage.bodies, state.usage.bytes, state.usage.waiting_bytes,
                state.usage.retired};
    return out;
  }
  out.buckets.emplace();
  for (const store::RemoteState::Sender& each : state.senders)
    out.buckets->push_back(
        {each.bucket, each.consumer.lag, each.consumer.failed, each.consumer.scanning > 0});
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
  return respond_with(
      schema::RemoteChange{done->remote.name, describe_abilities(done->remote.abilities),
                           done->warnings, kOutcomes.at(static_cast<size_t>(done->outcome))});
}

}  // namespace

std::vector<schema::Remote> describe_remotes(const store::RemoteListing& listing) {
  std::vector<schema::Remote> out;
  for (const store::RemoteState& state : listing.each)
    out.push_back(describe_remote(state));
  return out;
}

Result<Response> list_remotes(const AdminCall& call) {
  DRUMLIN_ASSIGN(const auto listing, call.ask(store::ListRemotes{true}));
  return respond_with(schema::RemoteList{describe_remotes(listing), listing.complete});
}

Result<Response> show_remote(const AdminCall& call) {
  DRUMLIN_ASSIGN(const auto listing, call.ask(store::ListRemotes{true}));
  for (const store::RemoteState& state : listing.each) {
    if (state.remote.name != call.names[0]) continue;
    schema::Remote out = describe_remote(state);
    out.complete = listing.complete;
    if (state.exists) out.version = std::to_string(state.version);
    return respond_with(out);
  }
  return Status(Code::kNotFound, "there is no remote of that name");
}

Result<Response> put_remote(const AdminCall& call) {
  const auto only_new = call.flag("only-new");
  const auto no_check = call.flag("no-check");
  const auto dry_run = call.flag("dry-run");
  if (!only_new || !no_check || !dry_run)
    return call.bad_request("only-new, no-check and dry-run are true or false");
  const auto given_version = call.parameter("if-version");
  const std::optional<uint64_t> if_version = parse_unsigned(given_version.value_or(""));
  if (given_version && !if_version)
    return call.bad_request("if-version is the version that a GET of the remote has shown");
  DRUMLIN_ASSIGN(Remote remote, read_remote(call.names[0], call.body));
  return answer_change(call, {*only_new ? RemoteTask::kCreate : RemoteTask::kPut, std::move(remote),
                              !*no_check, *dry_run, if_version});
}

Result<Response> change_remote(const AdminCall& call, RemoteTask task) {
  return answer_change(call, {task, {call.names[0]}});
}

}  // namespace drumlin::api

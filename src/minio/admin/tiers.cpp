// `mc ilm tier`, for the types "minio" and "s3".
#include <boost/json.hpp>

#include "minio/admin/remotes.h"
#include "minio/admin/routes.h"

namespace drumlin::minio {
namespace {

using shard::Remote;

Result<std::string> change_tier(AdminCall& call, store::ChangeRemote::Task task, Remote tier) {
  call.subjects.push_back(tier.name);
  const auto done = call.ask(store::ChangeRemote{task, std::move(tier)});
  if (done.is(Code::kAlreadyExists))
    return call.refuse({409, "XMinioAdminTierAlreadyExists"}, done.status().message());
  DRUMLIN_TRY(done.status());
  return std::string();
}

Status refuse_roles(const boost::json::object& fields) {
  for (const char* const role : {"AWSRole", "awsrole"}) {
    if (fields.contains(role) && fields.at(role) == true)
      return {Code::kUnsupported, "a tier needs an access key and a secret key, and no role"};
  }
  return {};
}

}  // namespace

Result<std::string> add_tier(AdminCall& call) {
  DRUMLIN_ASSIGN(const auto request, remote_request_in(call.body));
  const std::string type = member_text(request, "Type");
  if (type != "minio" && type != "s3")
    return Status(Code::kUnsupported, "a tier is on an S3 server: use the type minio or s3");
  const auto fields = member_object(request, type == "s3" ? "S3" : "MinIO");
  DRUMLIN_TRY(refuse_roles(fields));
  Remote tier{member_text(request, "Name"), Remote::Kind::kTier};
  tier.urls = {member_text(fields, "Endpoint")};
  tier.user = member_text(fields, "AccessKey");
  tier.secret = member_text(fields, "SecretKey");
  tier.bucket = member_text(fields, "Bucket");
  tier.prefix = member_text(fields, "Prefix");
  tier.region = member_text(fields, "Region");
  tier.storage_class = member_text(fields, "StorageClass");
  // At MinIO each user may name each tier.
  tier.tenants = {std::string(call.tenant())};
  return change_tier(call, store::ChangeRemote::Task::kCreate, std::move(tier));
}

Result<std::string> list_tiers(AdminCall& call) {
  DRUMLIN_ASSIGN(const auto listing, call.ask(store::ListRemotes{}));
  boost::json::array out;
  for (const store::RemoteState& state : listing.each) {
    const Remote& tier = state.remote;
    if (tier.kind != Remote::Kind::kTier) continue;
    out.push_back(
        boost::json::object{{"Version", "v1"},
                            {"Type", "s3"},
                            {"Name", tier.name},
                            {"S3", boost::json::object{{"Endpoint", tier.urls.at(0)},
                                                       {"AccessKey", tier.user},
                                                       {"SecretKey", "REDACTED"},
                                                       {"Bucket", tier.bucket},
                                                       {"Prefix", tier.prefix},
                                                       {"Region", tier.region},
                                                       {"StorageClass", tier.storage_class}}}});
  }
  return boost::json::serialize(out);
}

Result<std::string> edit_tier(AdminCall& call) {
  DRUMLIN_ASSIGN(const auto keys, remote_request_in(call.body));
  DRUMLIN_TRY(refuse_roles(keys));
  const auto edit = [&](Remote& tier) {
    tier.role.clear();
    tier.user = member_text(keys, "access");
    tier.secret = member_text(keys, "secret");
  };
  DRUMLIN_TRY(edit_remote(call, call.name_in_path, Remote::Kind::kTier, edit));
  return std::string();
}

Result<std::string> check_tier(AdminCall& call) {
  DRUMLIN_ASSIGN(Remote tier, find_remote(call, call.name_in_path, Remote::Kind::kTier));
  return change_tier(call, store::ChangeRemote::Task::kCheck, std::move(tier));
}

Result<std::string> remove_tier(AdminCall& call) {
  DRUMLIN_ASSIGN(Remote tier, find_remote(call, call.name_in_path, Remote::Kind::kTier));
  return change_tier(call, store::ChangeRemote::Task::kRemove, std::move(tier));
}

// Each part of an object counts as an object.
Result<std::string> show_tier_usage(AdminCall& call) {
  DRUMLIN_ASSIGN(const auto listing, call.ask(store::ListRemotes{true}));
  if (!listing.complete) return Status(Code::kUnavailable, "some shards do not answer");
  boost::json::array out;
  for (const store::RemoteState& state : listing.each) {
    if (state.remote.kind != Remote::Kind::kTier || state.remote.removed) continue;
    out.push_back(
        boost::json::object{{"Name", state.remote.name},
                            {"Type", "s3"},
                            {"Stats", boost::json::object{{"totalSize", state.usage.bytes},
                                                          {"numVersions", state.usage.bodies},
                                                          {"numObjects", state.usage.bodies}}}});
  }
  return boost::json::serialize(out);
}

}  // namespace drumlin::minio

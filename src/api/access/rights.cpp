#include "api/access/rights.h"

#include <memory>
#include <utility>

#include "api/kv/call.h"
#include "auth/reach/offers.h"
#include "base/search.h"
#include "shard/buckets/namespaces.h"
#include "store/access_settings.h"

namespace drumlin::api {
namespace {

// kNotFound: there is no such bucket, which S3 tells every user as well.
Result<auth::Offers> offers_of(const AdminCall& call, const std::string& bucket,
                               const auth::OfferQuery& query) {
  // The caller learns only its own rights, so the node reads the record for itself.
  const store::Call own{call.deadline(), {auth::Principal::root(), "drumlin:Serve"}};
  DRUMLIN_ASSIGN(auto record, call.services.store.ask(store::GetBucket{bucket}, own));
  const auto out = std::make_shared<auth::Offers>();
  call.services.runtime.offload([out, query, record = std::move(record)] {
    const store::AccessSettings settings(record);
    *out = auth::offers_in({record.name, record.owner, {}, &settings.rules()}, query);
  });
  return std::move(*out);
}

Result<Response> show_rights_without_bucket(const AdminCall& call, const auth::OfferQuery& query) {
  schema::Rights out{.buckets = schema::Strings()};
  for (const auth::Action action : {auth::Action("s3:CreateBucket"), {"kv:CreateNamespace"}}) {
    if (auth::may_on_some_bucket(query.who, action)) out.actions.emplace_back(action.name());
  }
  for (const std::string& name : auth::buckets_named_for(query)) {
    if (shard::is_namespace(name)) continue;
    const auto offers = offers_of(call, name, query);
    if (offers.is(Code::kNotFound)) continue;
    DRUMLIN_TRY(offers.status());
    if (!offers->prefixes.empty() || contains(offers->actions, std::string_view("s3:ListBucket")))
      out.buckets->push_back(name);
  }
  return respond_with(out);
}

}  // namespace

Result<Response> show_rights(const AdminCall& call) {
  const auto bucket = call.parameter("bucket");
  const auto space = call.parameter("namespace");
  const auto prefix = call.parameter("prefix");
  const auto key = call.parameter("key");
  const bool valid = bucket  ? !space && !bucket->empty() && !shard::is_namespace(*bucket)
                     : space ? shard::valid_namespace(*space)
                             : !prefix && !key;
  if (!valid || (key && (prefix || key->empty()))) {
    return call.bad_request(
        "wanted: nothing, or ?bucket=B or ?namespace=N, and optionally prefix=P or key=K");
  }
  const auth::OfferQuery query{call.caller.who, call.access.in.context,
                               call.services.settings.root.access_key,
                               key.value_or(prefix.value_or("")), key.has_value()};
  if (query.path.size() > kMaxKeyBytes)
    return call.bad_request("a prefix or key has at most 1024 bytes");
  if (!bucket && !space) return show_rights_without_bucket(call, query);
  const auto offers = offers_of(call, bucket ? *bucket : shard::bucket_of_namespace(*space), query);
  if (offers.is(Code::kNotFound))
    return Status(Code::kNotFound, "there is no such bucket or namespace");
  DRUMLIN_TRY(offers.status());
  schema::Rights out{{offers->actions.begin(), offers->actions.end()}};
  out.actions_below.emplace(offers->actions_below.begin(), offers->actions_below.end());
  out.prefixes.emplace(offers->prefixes.begin(), offers->prefixes.end());
  if (bucket && contains(offers->actions, std::string_view("s3:PutBucketNotification"))) {
    out.webhooks = call.services.settings.webhooks;
    DRUMLIN_ASSIGN(const auto usable, call.ask(store::ListUsableRemotes{*bucket}));
    for (const store::RemoteState& each : usable.each) {
      if (each.remote.is_broker()) out.webhooks->push_back(each.remote.name);
    }
  }
  if (bucket && contains(offers->actions, std::string_view("s3:GetEncryptionConfiguration")))
    out.encrypts_by_default = call.services.settings.encrypts;
  return respond_with(out);
}

}  // namespace drumlin::api

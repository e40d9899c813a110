// The HTTP listeners of a node: their setup, and the node's answers to API requests.
#include <fmt/format.h>

#include <variant>

#include <algorithm>
#include <boost/json/serialize.hpp>
#include "node/parts.h"
#include "node/readiness.h"
#include "node/status.h"
#include "shard/apply/usage.h"

namespace drumlin::node {

Status Node::Parts::read_webhooks() {
  DRUMLIN_ASSIGN(auto targets, notify::parse_targets(config.webhooks));
  const bool https = std::ranges::any_of(targets, &notify::Target::https);
  webhook_settings = {std::move(targets),      config.private_networks, nullptr,
                      config.webhook_attempts, config.webhook_retry,    config.region,
                      config.access_key};
  if (!https) return {};
  const std::string& path = config.webhook_ca_file;
  Result<std::string> text = Status(Code::kCancelled);
  runtime.offload([&] { text = hooks.read_file(path); });
  auto context = text.ok()
                     ? tls::Context::client(runtime, {*text, path}, tls::Context::Trust::kIssuer)
                     : text.status();
  if (!context.ok()) return context.status().with_context("notifications.ca_file");
  webhook_settings.tls = std::move(*context);
  return {};
}

void Node::Parts::start_listeners() {
  webhooks = std::make_unique<notify::Webhooks>(runtime, observer, *router, webhook_settings);
  webhooks->start();
  s3 = std::make_unique<s3::S3Handler>(runtime, observer, *router, s3_settings());
  gauges = std::make_unique<Gauges>(*this);
  api = std::make_unique<api::Handler>(
      api::Settings{config.access_key, config.secret_key, config.metrics_token},
      [this](api::NodeRequest request) {
        return std::visit([this](auto& each) { return answer(each); }, request);
      },
      std::make_unique<api::UsersApi>(runtime, observer, *router, config.access_key,
                                      config.limits.request_timeout),
      std::make_unique<api::BucketsApi>(runtime, *router, config.access_key,
                                        config.limits.request_timeout),
      std::make_unique<api::KvApi>(runtime, observer, *router,
                                   api::KvSettings{{config.access_key, config.secret_key},
                                                   config.limits.request_timeout,
                                                   config.limits.user_body_bytes(),
                                                   tls != nullptr}));
  http::Limits limits;
  limits.max_connections = config.limits.max_connections;
  limits.max_refusing = config.limits.refused_connections;
  limits.head_bytes = config.limits.head_bytes;
  limits.max_headers = config.limits.max_headers;
  limits.head_timeout = config.limits.head_timeout;
  limits.idle_timeout = config.limits.idle_timeout;
  limits.stall_timeout = config.limits.stall_timeout;
  limits.min_bytes_per_s = config.limits.min_bytes_per_s;
  limits.drain_bytes = config.limits.drain_bytes;
  limits.linger_timeout = config.limits.linger_timeout;
  limits.linger_bytes = config.limits.linger_bytes;
  s3_server = std::make_unique<http::Server>(
      runtime, observer, std::move(s3_listener), limits,
      [this](http::Exchange& exchange) { s3->handle(exchange); },
      [this](int status, std::string_view reason, http::ResponseHead& head, std::string& body) {
        s3->http_error(status, reason, head, body);
      });
  limits.max_connections = config.limits.max_api_connections;
  api_server = std::make_unique<http::Server>(
      runtime, observer, std::move(api_listener), limits,
      [this](http::Exchange& exchange) { api->handle(exchange); }, api::Handler::error);
  api_server->start();
  s3_server->start();
}

s3::Settings Node::Parts::s3_settings() const {
  s3::Settings out;
  out.access_key = config.access_key;
  out.secret_key = config.secret_key;
  out.region = config.region;
  out.presigned_v2 = config.presigned_v2;
  out.tls = tls != nullptr;
  out.domains = config.domains;
  out.website_domains = config.website_domains;
  for (const notify::Target& target : webhook_settings.targets)
    out.webhooks.push_back(target.name);
  out.body_bytes_per_user = config.limits.user_body_bytes();
  out.max_requests = config.limits.max_requests;
  out.request_timeout = config.limits.request_timeout;
  out.large_bodies = kv->durable();
  out.inline_bytes = config.inline_bytes;
  out.chunk_bytes = config.chunk_bytes;
  out.least_part_bytes = config.limits.least_part_bytes;
  return out;
}

Status Node::Parts::no_segments() const {
  return {Code::kUnsupported, "storage.kv is \"" + config.kv_engine + "\": there are no segments"};
}

Result<std::string> Node::Parts::answer(const api::GetReady& /*request*/) {
  const std::string why_not = why_not_ready(*this);
  if (!why_not.empty()) return Status(Code::kUnavailable, why_not);
  return std::string();
}

Result<std::string> Node::Parts::answer(const api::GetMetrics& /*request*/) {
  gauges->measure(why_not_ready(*this).empty());
  return metrics.render();
}

Result<std::string> Node::Parts::answer(const api::GetStatus& /*request*/) {
  return status_json(*this);
}

Result<std::string> Node::Parts::answer(const api::AcceptLoss& request) {
  replica::Group* const group = replicas->group(request.shard);
  if (group == nullptr) {
    return Status(Code::kNotFound, fmt::format("this node holds no shard {}", request.shard));
  }
  DRUMLIN_TRY(group->accept_loss());
  return std::string("{\"accepted\":true}\n");
}

Result<std::string> Node::Parts::answer(const api::Verify& request) {
  DRUMLIN_TRY(replicas->verifier().begin({request.deep, request.repair}));
  return verify_json(*this);
}

Result<std::string> Node::Parts::answer(const api::GetVerified& /*request*/) {
  return verify_json(*this);
}

Result<std::string> Node::Parts::answer(const api::GetSegments& /*request*/) {
  if (segments == nullptr) return no_segments();
  return segments_json(segments->report(), identity.boot);
}

Result<std::string> Node::Parts::answer(const api::CompactSegments& request) {
  if (segments == nullptr) return no_segments();
  if (!replicas->has_room_to_tidy()) {
    return Status(Code::kNoSpace, "the disk is too full for a compaction");
  }
  segments->compact(request.waste_percent);
  replicas->tidy();
  return answer(api::GetSegments{});
}

Result<std::string> Node::Parts::answer(const api::ReplaceDisks& request) {
  std::vector<NodeId> nodes;
  for (const uint64_t id : request.nodes)
    nodes.emplace_back(id);
  DRUMLIN_ASSIGN(const Replaced replaced, replacement->replace(nodes, request.accept_loss));
  return replaced_json(replaced);
}

Result<std::string> Node::Parts::answer(const api::GetCopies& /*request*/) {
  return copies_json(replacement->copies(), config.replication());
}

// Reads the bucket rows of all shards on this node, but no objects.
Result<std::string> Node::Parts::answer(const api::GetMigrations& /*request*/) {
  std::vector<shard::Keys> shards;
  size_t below = 0;
  for (const replica::ShardStatus& shard : replicas->status()) {
    shards.push_back(replicas->group(shard.shard)->applier().keys());
    if (shard.level < config.feature_level) ++below;
  }
  const auto view = kv->snapshot(kv::Access::kBlocking);
  uint64_t buckets = 0;
  Status read;
  runtime.offload([&] {
    for (const shard::Keys& keys : shards) {
      const auto found = shard::count_uncounted(*view, keys);
      if (!found.ok()) read = found.status();
      if (found.ok()) buckets += *found;
    }
  });
  DRUMLIN_TRY(read);
  return migrations_json({config.feature_level, shards.size(), below, buckets});
}

Result<std::string> Node::Parts::answer(const api::Undelivered& request) {
  using Task = notify::Webhooks::Task;
  Task task = Task::kList;
  if (request.task == api::Undelivered::Task::kResend) task = Task::kResend;
  if (request.task == api::Undelivered::Task::kDiscard) task = Task::kDiscard;
  DRUMLIN_ASSIGN(const auto page, webhooks->undelivered(task, request.bucket, request.after));
  return boost::json::serialize(page) + "\n";
}

}  // namespace drumlin::node

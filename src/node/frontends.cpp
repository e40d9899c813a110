#include "node/frontends.h"

#include <optional>
#include <utility>

#include "api/handler.h"
#include "http/dispatcher.h"
#include "http/server.h"
#include "identity/trusted_proxies.h"
#include "minio/admin/handler.h"
#include "minio/admin/requests.h"
#include "minio/health.h"
#include "node/access.h"
#include "router/remote_store.h"
#include "runtime/reactors.h"
#include "s3/handler.h"

namespace drumlin::node {
namespace {

// If fibers still run after this time, the log names them.
constexpr Duration kEndOfFibers = 5s;

s3::Settings s3_settings(const Frontends::Parts& node) {
  const Config& config = node.config;
  s3::Settings out;
  out.access_key = config.owner_key();
  out.secret_key = config.secret_key;
  out.region = config.region;
  out.presigned_v2 = config.presigned_v2;
  out.header_v2 = config.header_v2;
  out.tls = node.configured.tls != nullptr;
  out.iam = config.admin_on_s3_port;
  out.any_region = config.any_region;
  out.listed_milliseconds = config.listed_milliseconds;
  out.veeam_sosapi = config.veeam_sosapi;
  out.cors_origins = config.bucket_cors_origins;
  if (!config.s3_url.empty()) out.own_host = config.s3_url.substr(config.s3_url.rfind('/') + 1);
  out.domains = config.domains;
  out.website_domains = config.website_domains;
  for (const notify::Target& target : node.configured.remotes.webhooks)
    out.webhooks.push_back(target.name);
  out.body_bytes_per_user = config.limits.user_body_bytes();
  out.max_requests = config.limits.max_requests;
  out.request_timeout = config.limits.request_timeout;
  out.large_bodies = node.durable;
  out.inline_bytes = config.inline_bytes;
  out.chunk_bytes = config.chunk_bytes;
  out.least_part_bytes = config.limits.least_part_bytes;
  return out;
}

http::Limits http_limits(const Limits& of_node) {
  http::Limits limits;
  limits.head_bytes = of_node.head_bytes;
  limits.max_headers = of_node.max_headers;
  limits.head_timeout = of_node.head_timeout;
  limits.idle_timeout = of_node.idle_timeout;
  limits.stall_timeout = of_node.stall_timeout;
  limits.min_bytes_per_s = of_node.min_bytes_per_s;
  limits.drain_bytes = of_node.drain_bytes;
  limits.linger_timeout = of_node.linger_timeout;
  limits.linger_bytes = of_node.linger_bytes;
  return limits;
}

using SharedFiles = std::shared_ptr<Guarded<size_t>>;

http::Occupancy::Capacity s3_capacity(const Limits& limits, const SharedFiles& files) {
  return {.ordinary = limits.max_connections,
          .spare = limits.refused_connections,
          .own_files = limits.refused_connections,
          .shared_files = files};
}

http::Occupancy::Capacity api_capacity(const Limits& limits, const SharedFiles& files) {
  return {.ordinary = limits.max_api_connections,
          .spare = limits.refused_connections,
          .watchers = limits.max_watchers,
          .kind_of = api::Handler::kind_of,
          .own_files = limits.max_api_connections + limits.refused_connections,
          .shared_files = files};
}

api::Settings api_settings(const Frontends::Parts& node, const s3::Settings& of_s3) {
  const Config& config = node.config;
  return {{config.owner_key(), config.secret_key},
          config.metrics_token,
          config.limits.request_timeout,
          config.limits.user_body_bytes(),
          node.configured.tls != nullptr,
          config.region,
          config.cors_origins,
          config.api_url,
          config.s3_url,
          config.s3_port,
          config.lifecycle_day,
          of_s3.webhooks,
          config.encrypts};
}

api::AskNode channel_to(const Frontends::Parts& node, Runtime& runtime) {
  return [&node, &runtime](api::NodeRequest request) {
    return call_on(runtime, node.runtime, "frontend request",
                   [&] { return node.admin.answer(request); });
  };
}

minio::CheckHealth health_check(const Frontends::Parts& node, Runtime& runtime) {
  return [ask = channel_to(node, runtime)](bool to_stop) -> Status {
    using Probe = api::GetReady::Probe;
    return ask(api::GetReady{to_stop ? Probe::kCanStop : Probe::kReady}).status();
  };
}

// New objects spread evenly over the shards, so the node that has the least space for each of its
// replicas is full first. Erasure coding is left out, since a body is first stored as whole copies.
s3::GetFreeBytes free_bytes_check(const Frontends::Parts& node, Runtime& runtime) {
  return [ask = channel_to(node, runtime)]() -> Result<uint64_t> {
    DRUMLIN_ASSIGN(const schema::Cluster cluster, ask_node(ask, api::GetCluster{}));
    uint64_t per_shard = UINT64_MAX;
    for (const schema::ClusterNode& each : cluster.nodes) {
      if (each.free_bytes && each.replicas > 0)
        per_shard = std::min(per_shard, *each.free_bytes / each.replicas);
    }
    return per_shard == UINT64_MAX ? 0 : per_shard * cluster.shards.size();
  };
}

// A port that all frontends share. With a single reactor, its frontend uses the listener directly.
class Port {
 public:
  Port(const Frontends::Parts& node, std::unique_ptr<Listener> listener,
       http::Occupancy::Capacity capacity)
      : node_(node),
        limits_(http_limits(node.config.limits)),
        occupancy_(std::make_shared<http::Occupancy>(std::move(capacity))),
        listener_(std::move(listener)) {
    if (node.runtime.other_reactors().empty()) return;
    dispatcher_.emplace(node.runtime, node.observer, std::move(listener_), *occupancy_);
  }

  http::Server server(size_t reactor, Runtime& runtime, observe::Observer observer,
                      http::Server::Handler handler, http::Server::ErrorResponder errors) {
    auto listener = dispatcher_ ? dispatcher_->listener(reactor) : std::move(listener_);
    if (node_.configured.tls != nullptr)
      listener = node_.configured.tls->wrap(runtime, observer, std::move(listener));
    return {runtime,           observer,  std::move(listener), limits_, std::move(handler),
            std::move(errors), occupancy_};
  }
  void start() {
    if (dispatcher_) dispatcher_->start();
  }
  void stop() {
    if (dispatcher_) dispatcher_->stop();
  }

 private:
  const Frontends::Parts& node_;
  const http::Limits limits_;
  const std::shared_ptr<http::Occupancy> occupancy_;
  std::unique_ptr<Listener> listener_;
  std::optional<http::Dispatcher> dispatcher_;
};

}  // namespace

struct Frontends::Common {
  explicit Common(const Frontends::Parts& node)
      : settings(s3_settings(node)),
        proxies(identity::TrustedProxies::parse(node.config.trusted_proxies).value()),
        providers(make_oidc_client(node, node.hooks)),
        s3(std::make_shared<s3::Shared>(node.runtime, settings,
                                        std::make_shared<identity::Shared>(
                                            node.observer.metrics, providers.get(), node.root_keys),
                                        node.audit)),
        minio_admin{{node.config.access_key, node.config.secret_key},
                    settings.region,
                    settings.tls,
                    settings.request_timeout,
                    node.runtime.clock().now(),
                    *s3->callers,
                    node.audit,
                    settings.iam},
        files(node.config.limits.shared_files == 0
                  ? nullptr
                  : std::make_shared<Guarded<size_t>>(node.config.limits.shared_files)),
        s3_port(node, std::move(node.listeners.s3), s3_capacity(node.config.limits, files)),
        api_port(node, std::move(node.listeners.api), api_capacity(node.config.limits, files)) {}
  const s3::Settings settings;
  const identity::TrustedProxies proxies;
  const std::unique_ptr<oidc::Client> providers;
  const std::shared_ptr<s3::Shared> s3;
  minio::AdminShared minio_admin;
  const SharedFiles files;
  Port s3_port;
  Port api_port;
};

// Created, used and destroyed on its reactor.
struct Frontends::Frontend {
  Frontend(const Frontends::Parts& node, Common& common, size_t reactor, Runtime& own)
      : runtime(own),
        proxies(common.proxies),
        check_health(health_check(node, own)),
        log(node.observer.log, own.clock()),
        observer{log, node.observer.metrics, node.observer.sink},
        recorder(own, node.tracer),
        remote(own, node.router),
        store(reactor == 0 ? static_cast<store::Store&>(node.router) : remote),
        s3(own, observer, store, common.settings, common.s3, free_bytes_check(node, own)),
        api(own, observer, store, api_settings(node, common.settings), channel_to(node, own),
            {common.s3->callers, node.audit, std::bind_front(&s3::S3Handler::handle_as, &s3)}),
        minio_admin(own, log, store, common.minio_admin,
                    [ask = channel_to(node, own)] { return ask_node(ask, api::GetStatus{}); }),
        s3_server(common.s3_port.server(
            reactor, own, observer, [this](http::Exchange& exchange) { serve_s3(exchange); },
            [this](int status, std::string_view reason, http::ResponseHead& head,
                   std::string& body) { s3.http_error(status, reason, head, body); })),
        api_server(common.api_port.server(
            reactor, own, observer, [this](http::Exchange& exchange) { serve_api(exchange); },
            api::Handler::error)) {}

  void serve_s3(http::Exchange& exchange) {
    proxies.apply(exchange);
    if (minio::is_health_probe(exchange.head()) && !s3.names_bucket_in_host(exchange.head()))
      return minio::answer_health_probe(exchange, check_health);
    if (minio::is_admin_request(exchange.head()) && !s3.names_bucket_in_host(exchange.head()))
      return minio_admin.handle(exchange);
    recorder.serve(exchange, [&] { s3.handle(exchange); });
  }
  void serve_api(http::Exchange& exchange) {
    proxies.apply(exchange);
    recorder.serve(exchange, [&] { api.handle(exchange); });
  }

  Runtime& runtime;
  const identity::TrustedProxies& proxies;
  const minio::CheckHealth check_health;
  observe::Log log;
  observe::Observer observer;
  tracing::Recorder recorder;
  router::RemoteStore remote;
  store::Store& store;
  s3::S3Handler s3;
  api::Handler api;
  minio::AdminHandler minio_admin;
  http::Server s3_server;
  http::Server api_server;
};

Frontends::Frontends(const Parts& node) : node_(node), common_(std::make_unique<Common>(node_)) {}

Frontends::~Frontends() = default;

void Frontends::for_each(const std::function<void(Frontend&)>& step) {
  for (const auto& frontend : frontends_)
    run_on(node_.runtime, frontend->runtime, "frontend control", [&] { step(*frontend); });
}

void Frontends::start() {
  const auto add = [this](Runtime& runtime) {
    run_on(node_.runtime, runtime, "frontend control", [&] {
      frontends_.push_back(std::make_unique<Frontend>(node_, *common_, frontends_.size(), runtime));
      frontends_.back()->api_server.start();
      frontends_.back()->s3_server.start();
    });
  };
  add(node_.runtime);
  for (Runtime* other : node_.runtime.other_reactors())
    add(*other);
  common_->api_port.start();
  common_->s3_port.start();
}

void Frontends::stop() {
  common_->s3_port.stop();
  common_->api_port.stop();
  for_each([](Frontend& frontend) {
    frontend.s3_server.stop();
    frontend.api_server.stop();
  });
}

bool Frontends::await_requests(Instant deadline) {
  bool ended = true;
  for_each([&](Frontend& frontend) {
    if (!frontend.s3_server.settle(deadline).ok()) ended = false;
    if (!frontend.api_server.settle(deadline).ok()) ended = false;
  });
  return ended;
}

bool Frontends::settle(Instant deadline) {
  const bool ended = await_requests(deadline);
  for_each([&](Frontend& frontend) { frontend.s3.flush_logs(deadline); });
  return ended;
}

void Frontends::drain(Instant deadline) {
  if (!await_requests(deadline)) {
    // Close all before waiting: a request may wait for memory that another frontend's connection
    // holds.
    for_each([](Frontend& frontend) {
      frontend.s3_server.cut_off();
      frontend.api_server.cut_off();
    });
    await_requests(kNever);
  }
  for (; frontends_.size() > 1; frontends_.pop_back()) {
    Frontend& frontend = *frontends_.back();
    run_on(node_.runtime, frontend.runtime, "frontend control", [&] {
      await_fibers(frontend.runtime, frontend.log);
      frontends_.back().reset();
    });
  }
}

size_t Frontends::s3_requests() const {
  return common_->s3->turns.in_use();
}

void await_fibers(Runtime& runtime, const observe::Log& log) {
  Instant say = after(runtime.clock(), kEndOfFibers);
  while (runtime.domain().fibers() > 1) {
    (void)runtime.sleep_for(1ms);
    if (runtime.clock().now() < say) continue;
    log.warn("node", "still at work", {{"fibers", fiber_names(runtime.domain())}});
    say = kNever;
  }
}

}  // namespace drumlin::node

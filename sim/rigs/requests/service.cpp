#include "sim/rigs/requests/service.h"

#include <algorithm>
#include <utility>

#include "api/handler.h"
#include "s3/handler.h"

namespace drumlin::sim::requests {
namespace {

// Covers the handlers' own deadlines.
constexpr Duration kLongestRequest = 60s;
constexpr size_t kHeadBytes = 8 << 10;

auth::Credentials root_keys() {
  return {"SIMULATOR", "simulated-secret"};
}

// Has given bytes to read, and keeps what is written.
class MemoryStream final : public Stream {
 public:
  explicit MemoryStream(std::string incoming) : incoming_(std::move(incoming)) {}
  std::string& written() { return written_; }

  Result<size_t> read_some(std::span<char> into) override {
    const size_t count = incoming_.copy(into.data(), into.size(), read_);
    read_ += count;
    return count;
  }
  Result<size_t> write_some(std::span<const std::string_view> pieces) override {
    const size_t before = written_.size();
    for (const std::string_view piece : pieces)
      written_ += piece;
    return written_.size() - before;
  }
  void set_read_deadline(Instant /*deadline*/) override {}
  void set_write_deadline(Instant /*deadline*/) override {}
  void shutdown_write() override {}
  void close() override {}
  Endpoint peer() const override { return {"10.0.1.1", 1}; }

 private:
  const std::string incoming_;
  size_t read_ = 0;
  std::string written_;
};

bool has_head(http::MessageReader& reader) {
  for (;;) {
    const http::HeadScanner::Found found = reader.next_head();
    if (found != http::HeadScanner::Found::kNeedMore)
      return found == http::HeadScanner::Found::kHead;
    const auto count = reader.fill();
    if (!count.ok() || *count == 0) return false;
  }
}

Answer parse_answer(std::string bytes, bool to_head) {
  MemoryStream stream(std::move(bytes));
  http::MessageReader reader(stream, kHeadBytes);
  http::ResponseHead head;
  if (!has_head(reader) || reader.take_response(to_head, head)) return {};
  Answer out{head.status, std::move(head.headers)};
  for (std::array<char, 1024> piece{}; !reader.body_done();) {
    const auto count = reader.read_body(piece);
    if (!count.ok()) return {};
    out.body.append(piece.data(), *count);
  }
  return out;
}

s3::Settings settings_of_s3() {
  s3::Settings out;
  out.access_key = root_keys().access_key;
  out.secret_key = root_keys().secret_key;
  out.tls = true;  // else it refuses the keys of customers
  return out;
}

Result<std::any> no_node(const api::NodeRequest& /*request*/) {
  return Status(Code::kUnsupported, "the rig has only routers");
}

}  // namespace

struct Service::Handlers {
  Handlers(routers::Node& node, observe::Metrics& metrics)
      : runtime(node.runtime()),
        s3(runtime, {node.log(), metrics}, node.router(), settings_of_s3()),
        api(runtime, {node.log(), metrics}, node.router(), {root_keys()}, no_node) {}

  Answer serve(const Request& request) {
    MemoryStream stream(request.on_the_wire(root_keys(), runtime.clock().wall()));
    http::MessageReader reader(stream, kHeadBytes);
    http::RequestHead head;
    if (!has_head(reader) || reader.take_request(head)) return {.body = "it is no request of HTTP"};
    const http::Limits limits;
    const bool stopping = false;
    http::Exchange exchange(stream, reader, runtime, limits, head, stopping);
    request.is_for_api() ? api.handle(exchange) : s3.handle(exchange);
    return parse_answer(std::move(stream.written()), request.method == "HEAD");
  }

  Runtime& runtime;
  s3::S3Handler s3;
  api::Handler api;
  std::vector<Pending> running;
};

Service::Service(Scheduler& scheduler, const routers::Layout& layout,
                 const ScheduleListener& listener, const Image* image)
    : environment_(scheduler, listener,
                   image != nullptr ? image->now : routers::Environment::kBeginning),
      cluster_(
          environment_, layout, [](const routers::AppliedEntry& /*entry*/) {},
          image != nullptr ? std::span(image->shards)
                           : std::span<const routers::ShardLog::Image>()),
      handlers_(layout.nodes) {}

// The fibers of the handlers must end before them.
Service::~Service() {
  cluster_.stop();
  for (const auto& handlers : handlers_) {
    if (handlers != nullptr) environment_.scheduler().kill(handlers->runtime.domain());
  }
}

Service::Image Service::image() {
  Image out{environment_.now(), {}};
  for (uint32_t shard = 0; shard < cluster_.layout().shards; ++shard)
    out.shards.push_back(cluster_.log(shard).image());
  return out;
}

Service::Handlers& Service::handlers_of(NodeId node) {
  std::unique_ptr<Handlers>& handlers = handlers_.at(node.value() - 1);
  if (handlers == nullptr)
    handlers = std::make_unique<Handlers>(cluster_.node(node), cluster_.metrics());
  return *handlers;
}

Service::Pending Service::begin(NodeId node, const Request& request) {
  Handlers& handlers = handlers_of(node);
  std::erase_if(handlers.running, [](const Pending& each) { return each->has_value(); });
  Pending pending = handlers.running.emplace_back(std::make_shared<std::optional<Answer>>());
  handlers.runtime.spawn("client",
                         [&handlers, request, pending] { *pending = handlers.serve(request); });
  environment_.scheduler().run_ready();
  return pending;
}

bool Service::await(const Pending& pending, Duration limit) {
  cluster_.run(limit, 0, [&] { return pending->has_value(); });
  return pending->has_value();
}

Answer Service::ask(NodeId node, const Request& request) {
  const Pending pending = begin(node, request);
  return await(pending, kLongestRequest) ? std::move(**pending) : Answer();
}

void Service::drain() {
  cluster_.run(kLongestRequest, 0, [&] { return cluster_.messages().waiting() == 0; });
}

void Service::restart(NodeId node) {
  if (const auto handlers = std::move(handlers_.at(node.value() - 1))) {
    environment_.scheduler().kill(handlers->runtime.domain());
    for (const Pending& pending : handlers->running) {
      if (!*pending) pending->emplace();
    }
  }
  cluster_.restart(node, 0);
}

}  // namespace drumlin::sim::requests

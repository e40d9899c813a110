#include "notify/dialer.h"

#include <fmt/format.h>

#include <utility>

#include "notify/targets.h"
#include "tls/stream.h"

namespace drumlin::notify {
namespace {

// Is in `list` for as long as it exists.
class ListedStream final : public Stream {
 public:
  ListedStream(std::unique_ptr<Stream> below, std::shared_ptr<std::vector<Stream*>> list)
      : below_(std::move(below)), list_(std::move(list)) {
    list_->push_back(this);
  }
  ~ListedStream() override { std::erase(*list_, this); }
  ListedStream(const ListedStream&) = delete;
  ListedStream& operator=(const ListedStream&) = delete;

  Result<size_t> read_some(std::span<char> into) override { return below_->read_some(into); }
  Result<size_t> write_some(std::span<const std::string_view> pieces) override {
    return below_->write_some(pieces);
  }
  void set_read_deadline(Instant deadline) override { below_->set_read_deadline(deadline); }
  void set_write_deadline(Instant deadline) override { below_->set_write_deadline(deadline); }
  void shutdown_write() override { below_->shutdown_write(); }
  void close() override { below_->close(); }
  Endpoint peer() const override { return below_->peer(); }

 private:
  const std::unique_ptr<Stream> below_;
  const std::shared_ptr<std::vector<Stream*>> list_;
};

}  // namespace

Dialer::Dialer(Runtime& runtime, DialSettings settings)
    : runtime_(runtime), settings_(std::move(settings)) {}

// Connects to exactly the address that was checked: a second lookup could return another.
Result<std::unique_ptr<Stream>> Dialer::connect(const Endpoint& to, bool with_tls, Instant deadline,
                                                NamedBy named_by) {
  const Status stopped(Code::kUnavailable, "the node stops, or the remote was changed");
  if (stopping_.cancelled()) return stopped;
  DRUMLIN_ASSIGN(auto addresses, runtime_.network().resolve(to.host, deadline, &stopping_));
  Status failed(
      Code::kUnavailable,
      fmt::format("{} has the private address {}: list it in notifications.private_networks",
                  to.host, addresses.front()));
  if (named_by == NamedBy::kServer ||
      (named_by == NamedBy::kOperator && host_kind(to.host) == HostKind::kName)) {
    std::erase_if(addresses, [&](const std::string& each) {
      return !may_connect(each, settings_.private_networks);
    });
  }
  for (size_t i = 0; i < addresses.size(); ++i) {
    const Instant now = runtime_.clock().now();
    const Duration share = (deadline - now) / static_cast<int64_t>(addresses.size() - i);
    auto connected = runtime_.network().connect({addresses[i], to.port}, now + share);
    if (stopping_.cancelled()) return stopped;
    if (!connected.ok()) {
      failed = connected.status();
      continue;
    }
    std::unique_ptr<Stream> stream = std::make_unique<ListedStream>(std::move(*connected), open_);
    return with_tls ? start_tls(std::move(stream), to.host, deadline) : std::move(stream);
  }
  return failed;
}

Result<std::unique_ptr<Stream>> Dialer::start_tls(std::unique_ptr<Stream> stream,
                                                  const std::string& host, Instant deadline) {
  DRUMLIN_ASSIGN(auto issuers, settings_.issuers());
  return tls::client_stream(runtime_, std::move(issuers), host, std::move(stream),
                            {deadline, {}, {}});
}

void Dialer::stop() {
  stopping_.cancel();
  for (Stream* const stream : *open_)
    stream->close();
}

}  // namespace drumlin::notify

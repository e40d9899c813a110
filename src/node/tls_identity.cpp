#include "node/tls_identity.h"

#include <fmt/format.h>

#include <utility>

#include "base/text/text.h"
#include "tls/listener.h"

namespace drumlin::node {
TlsIdentity::TlsIdentity(Runtime& runtime, observe::Observer observer, const Config& config,
                         ReadFile read_file)
    : runtime_(runtime),
      observer_(observer),
      config_(config),
      read_file_(std::move(read_file)),
      not_after_gauge_(observer.metrics.gauge(
          "drumlin_tls_certificate_not_after_seconds",
          "When the certificate in use expires, in seconds since 1970-01-01.")) {
  DRUMLIN_CHECK(read_file_ != nullptr, "TLS needs a way to read files");
}

Status TlsIdentity::load() {
  Result<std::string> certificate = Status(Code::kCancelled);
  Result<std::string> key = Status(Code::kCancelled);
  // The job has its own copies, because it may outlive the node briefly if a signal arrives during
  // a failing start.
  const auto job = [&certificate, &key, read = read_file_,
                    certificate_path = config_.tls_certificate, key_path = config_.tls_key] {
    certificate = read(certificate_path);
    key = read(key_path);
  };
  runtime_.offload(job);
  if (!certificate.ok()) return certificate.status().with_context("tls.certificate");
  if (!key.ok()) return key.status().with_context("tls.key");
  Files files{{std::move(*certificate), "tls.certificate " + config_.tls_certificate},
              {std::move(*key), "tls.key " + config_.tls_key}};
  DRUMLIN_ASSIGN(context_, tls::Context::server(runtime_, files.certificate, files.key));
  files_.set(std::make_shared<const Files>(std::move(files)));
  const tls::Certificate& got = context_->certificate();
  not_after_gauge_.Set(static_cast<double>(unix_nanos(got.not_after)) * 1e-9);
  observer_.log.info("tls", "certificate in use",
                     {{"file", config_.tls_certificate},
                      {"subject", got.subject},
                      {"names", join(got.names)},
                      {"key", got.key}});
  const std::string trouble = got.trouble(runtime_.clock().wall());
  if (!trouble.empty()) {
    observer_.log.warn("tls", "clients will refuse the certificate",
                       {{"file", config_.tls_certificate}, {"why", "it " + trouble}});
  }
  return {};
}

void TlsIdentity::reload() {
  again_ = true;
  if (std::exchange(reloading_, true)) return;
  runtime_.spawn("tls reload", [this] {
    while (std::exchange(again_, false)) {
      const Status loaded = load();
      if (loaded.ok()) continue;
      observer_.log.error("tls", "the new certificate is refused, the old one stays in use",
                          {{"why", loaded.message()}});
    }
    reloading_ = false;
  });
}

std::unique_ptr<Listener> TlsIdentity::wrap(Runtime& runtime, observe::Observer observer,
                                            std::unique_ptr<Listener> below) const {
  const std::string listener = below->local().to_string();
  const auto counter = [&](const char* outcome) -> observe::Counter& {
    return observer.metrics.counter("drumlin_tls_handshakes_total", "TLS handshakes that ended.",
                                    {{"listener", listener}, {"outcome", outcome}});
  };
  tls::ListenerOptions options;
  options.on_handshake = [observer, &good = counter("ok"), &bad = counter("failed")](
                             const Endpoint& peer, const tls::Handshake& handshake) {
    (handshake.status.ok() ? good : bad).Increment();
    if (handshake.status.ok()) return;
    observer.log.debug("tls", "a handshake failed",
                       {{"from", peer.to_string()}, {"why", handshake.status.message()}});
  };
  // Another reactor makes its own context from the same files: OpenSSL keeps state for each thread
  // that has used a context, and only the thread that destroys the context frees its part.
  auto context = [this, &runtime, made_of = std::shared_ptr<const Files>(),
                  own = std::shared_ptr<const tls::Context>()]() mutable {
    if (&runtime == &runtime_) return context_;
    if (auto files = files_.get(); files != made_of) {
      auto made = tls::Context::server(runtime, files->certificate, files->key);
      DRUMLIN_CHECK_OK(made.status());  // load() has made one of them
      own = std::move(*made);
      made_of = std::move(files);
    }
    return own;
  };
  return std::make_unique<tls::TlsListener>(runtime, std::move(below), std::move(context),
                                            std::move(options));
}

}  // namespace drumlin::node

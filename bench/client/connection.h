// Connection: a non-blocking socket of the load generator, with or without TLS. The process must
// ignore SIGPIPE, because OpenSSL writes without MSG_NOSIGNAL.
#pragma once

#include <openssl/ssl.h>
#include <sys/uio.h>

#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "host/fd.h"

namespace drumlin::bench {

struct FreeTls {
  void operator()(SSL_CTX* context) const { SSL_CTX_free(context); }
  void operator()(SSL* session) const { SSL_free(session); }
};
using TlsContext = std::unique_ptr<SSL_CTX, FreeTls>;
using TlsSession = std::unique_ptr<SSL, FreeTls>;

// It accepts any certificate: servers under test have self-signed ones, and keys made for the test.
TlsContext client_tls_context();
// On a connected socket, which stays the caller's. What is written is sent when a large buffer is
// full, or by BIO_flush(): a system call for each record would cost as much as encrypting it.
TlsSession buffered_tls_session(SSL_CTX& context, int socket);

class Connection {
 public:
  enum class Progress : unsigned char { kDone, kAwaitsRoom, kAwaitsInput, kFailed };

  // `tls` may be null.
  Connection(host::Fd socket, SSL_CTX* tls);

  int fd() const { return socket_.get(); }
  // The bytes must stay until they are sent.
  void queue(std::string_view bytes);
  // Sends what is queued, after the handshake.
  Progress send();
  bool all_sent() const { return out_.empty(); }
  bool in_handshake() const { return tls_ && SSL_is_init_finished(tls_.get()) == 0; }
  // After kDone, `bytes` is the part of `buffer` that was filled.
  Progress receive(std::span<char> buffer, std::string_view& bytes);
  // Whether receive() may have more though the socket is not readable.
  bool has_buffered_input() const { return tls_ && SSL_has_pending(tls_.get()) != 0; }
  const std::string& error() const { return error_; }  // after kFailed

 private:
  Progress send_plain();
  Progress send_tls();
  std::string_view next_for_tls();
  Progress tls_progress(int result, std::string_view doing);
  Progress fail(std::string what);

  host::Fd socket_;
  TlsSession tls_;
  std::vector<iovec> out_;
  size_t next_ = 0;           // in `out_`
  std::string gathered_;      // small pieces, for one record
  std::string_view writing_;  // OpenSSL wants a write repeated as it was
  std::string error_;
};

}  // namespace drumlin::bench

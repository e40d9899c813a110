#include "bench/client/connection.h"

#include <fmt/format.h>
#include <openssl/err.h>
#include <sys/socket.h>

#include <algorithm>
#include <climits>
#include <cstring>

#include "base/check.h"

namespace drumlin::bench {
namespace {

constexpr size_t kTlsBufferBytes = 128 << 10;

}  // namespace

TlsContext client_tls_context() {
  TlsContext context(SSL_CTX_new(TLS_client_method()));
  DRUMLIN_CHECK(context != nullptr);
  SSL_CTX_set_options(context.get(), SSL_OP_IGNORE_UNEXPECTED_EOF);  // answers have their lengths
  return context;
}

TlsSession buffered_tls_session(SSL_CTX& context, int socket) {
  TlsSession session(SSL_new(&context));
  BIO* const in = BIO_new_socket(socket, BIO_NOCLOSE);
  BIO* const out = BIO_new_socket(socket, BIO_NOCLOSE);
  BIO* const buffer = BIO_new(BIO_f_buffer());
  DRUMLIN_CHECK(session != nullptr && in != nullptr && out != nullptr && buffer != nullptr);
  DRUMLIN_CHECK(BIO_set_write_buffer_size(buffer, kTlsBufferBytes) == 1);
  SSL_set_bio(session.get(), in, BIO_push(buffer, out));
  SSL_set_read_ahead(session.get(), 1);
  SSL_set_default_read_buffer_len(session.get(), kTlsBufferBytes);
  return session;
}

Connection::Connection(host::Fd socket, SSL_CTX* tls) : socket_(std::move(socket)) {
  if (tls == nullptr) return;
  tls_ = buffered_tls_session(*tls, fd());
  SSL_set_connect_state(tls_.get());
}

void Connection::queue(std::string_view bytes) {
  if (!bytes.empty()) out_.push_back({const_cast<char*>(bytes.data()), bytes.size()});
}

Connection::Progress Connection::send() {
  const Progress progress = tls_ ? send_tls() : send_plain();
  if (progress == Progress::kDone) {
    out_.clear();
    next_ = 0;
  }
  return progress;
}

Connection::Progress Connection::send_plain() {
  while (next_ < out_.size()) {
    msghdr message{};
    message.msg_iov = &out_[next_];
    message.msg_iovlen = std::min<size_t>(out_.size() - next_, IOV_MAX);
    const ssize_t written = ::sendmsg(fd(), &message, MSG_NOSIGNAL);
    if (written < 0) {
      if (errno == EINTR) continue;
      if (errno == EAGAIN) return Progress::kAwaitsRoom;
      return fail(std::string("send: ") + std::strerror(errno));
    }
    for (auto left = static_cast<size_t>(written); left > 0;) {
      iovec& piece = out_[next_];
      const size_t taken = std::min(left, piece.iov_len);
      piece = {static_cast<char*>(piece.iov_base) + taken, piece.iov_len - taken};
      left -= taken;
      if (piece.iov_len == 0) ++next_;
    }
  }
  return Progress::kDone;
}

// A large piece as it is, or as many small ones as fit a record.
std::string_view Connection::next_for_tls() {
  gathered_.clear();
  for (; next_ < out_.size(); ++next_) {
    const std::string_view piece(static_cast<char*>(out_[next_].iov_base), out_[next_].iov_len);
    if (gathered_.size() + piece.size() > SSL3_RT_MAX_PLAIN_LENGTH) {
      if (!gathered_.empty()) break;
      ++next_;
      return piece;
    }
    gathered_.append(piece);
  }
  return gathered_;
}

Connection::Progress Connection::send_tls() {
  while (!writing_.empty() || !(writing_ = next_for_tls()).empty()) {
    size_t written = 0;
    const int result = SSL_write_ex(tls_.get(), writing_.data(), writing_.size(), &written);
    if (result != 1) return tls_progress(result, "send");
    writing_ = {};
  }
  BIO* const out = SSL_get_wbio(tls_.get());
  if (BIO_flush(out) == 1) return Progress::kDone;
  if (BIO_should_retry(out)) return Progress::kAwaitsRoom;
  return fail(std::string("send: ") + std::strerror(errno));
}

Connection::Progress Connection::receive(std::span<char> buffer, std::string_view& bytes) {
  if (tls_) {
    size_t size = 0;
    const int result = SSL_read_ex(tls_.get(), buffer.data(), buffer.size(), &size);
    bytes = {buffer.data(), size};
    return result == 1 ? Progress::kDone : tls_progress(result, "receive");
  }
  const ssize_t size = ::recv(fd(), buffer.data(), buffer.size(), 0);
  if (size < 0 && (errno == EINTR || errno == EAGAIN)) return Progress::kAwaitsInput;
  if (size < 0) return fail(std::string("receive: ") + std::strerror(errno));
  if (size == 0) return fail("connection closed");
  bytes = {buffer.data(), static_cast<size_t>(size)};
  return Progress::kDone;
}

Connection::Progress Connection::tls_progress(int result, std::string_view doing) {
  const int system_error = errno;
  switch (SSL_get_error(tls_.get(), result)) {
    case SSL_ERROR_WANT_READ:
      return Progress::kAwaitsInput;
    case SSL_ERROR_WANT_WRITE:
      return Progress::kAwaitsRoom;
    case SSL_ERROR_ZERO_RETURN:
      return fail("connection closed");
    case SSL_ERROR_SYSCALL:
      return fail(fmt::format("{}: {}", doing, std::strerror(system_error)));
    default:
      const char* const reason = ERR_reason_error_string(ERR_peek_error());
      return fail(fmt::format("TLS: {}", reason != nullptr ? reason : "failed"));
  }
}

Connection::Progress Connection::fail(std::string what) {
  ERR_clear_error();  // the queue is the thread's, and would be taken for the next connection's
  error_ = std::move(what);
  return Progress::kFailed;
}

}  // namespace drumlin::bench

#include "bench/client/bare_server.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <sys/mman.h>
#include <sys/sendfile.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <iostream>
#include <map>
#include <memory>
#include <optional>
#include <thread>
#include <utility>

#include "base/check.h"
#include "base/concurrency/guarded.h"
#include "base/text/text.h"
#include "bench/client/answer.h"
#include "bench/client/connection.h"
#include "host/fd.h"

namespace drumlin::bench {
namespace {

using host::Fd;

constexpr size_t kBarePageBytes = 4096;
constexpr size_t kBareHugePageBytes = 2 << 20;
constexpr size_t kBareHeadBytes = 8192;
constexpr size_t kBareReadBytes = 128
                                  << 10;  // stays in the processor's cache until it is encrypted

struct BareObject {
  int file = -1;
  off_t offset = 0;
  size_t size = 0;
};
using BareObjects = Guarded<std::map<std::string, BareObject>>;

// Serves one connection with blocking calls, on a thread of its own.
class BareConnection {
 public:
  BareConnection(Fd socket, std::string directory, BareObjects& objects)
      : socket_(std::move(socket)), directory_(std::move(directory)), objects_(objects) {}

  // `tls` may be null.
  void serve(SSL_CTX* tls) {
    if (tls != nullptr) {
      tls_ = buffered_tls_session(*tls, socket_.get());
      if (SSL_accept(tls_.get()) != 1) return;
    }
    while (const std::optional<std::string> head = read_head()) {
      const std::string target(split(*head, ' ').at(1));
      if (!(head->starts_with("PUT ") ? put(target, length_in(*head)) : get(target, *head))) return;
    }
  }

 private:
  // A huge page, from which devices write faster.
  struct alignas(kBareHugePageBytes) Pages {
    std::array<char, kBareHugePageBytes> bytes;
  };

  static size_t length_in(std::string_view head) {
    constexpr std::string_view kName = "\r\nContent-Length: ";
    const size_t at = head.find(kName);
    if (at == std::string_view::npos) return 0;
    return parse_unsigned(split(head.substr(at + kName.size()), '\r').front()).value_or(0);
  }

  // Leaves the body in the socket. The client sends a head in one piece.
  std::optional<std::string> read_head() {
    std::string head(kBareHeadBytes, '\0');
    const ssize_t peeked = tls_ ? SSL_peek(tls_.get(), head.data(), kBareHeadBytes)
                                : ::recv(socket_.get(), head.data(), head.size(), MSG_PEEK);
    if (peeked <= 0) return std::nullopt;
    const size_t end = head.find("\r\n\r\n");
    if (end == std::string::npos || head.find(' ') > end) return std::nullopt;
    head.resize(end + 4);
    return receive(head.data(), head.size()) ? std::optional(head) : std::nullopt;
  }

  bool receive(char* into, size_t size) {
    if (!tls_) return ::recv(socket_.get(), into, size, MSG_WAITALL) == static_cast<ssize_t>(size);
    for (size_t at = 0, count = 0; at < size; at += count) {
      if (SSL_read_ex(tls_.get(), into + at, size - at, &count) != 1) return false;
    }
    return true;
  }

  bool send_tls(std::string_view bytes, bool more) {
    size_t written = 0;
    return SSL_write_ex(tls_.get(), bytes.data(), bytes.size(), &written) == 1 &&
           (more || BIO_flush(SSL_get_wbio(tls_.get())) == 1);
  }

  bool send_head(std::string_view status, size_t length) {
    const std::string head = "HTTP/1.1 " + std::string(status) +
                             "\r\nContent-Length: " + std::to_string(length) + "\r\n\r\n";
    if (tls_) return send_tls(head, length > 0);
    return ::send(socket_.get(), head.data(), head.size(), length > 0 ? MSG_MORE : 0) ==
           static_cast<ssize_t>(head.size());
  }

  // One descriptor bypasses the page cache, and another reads through it. The second is never
  // closed, because the time for freeing the file's blocks would be measured too.
  bool create_file() {
    direct_ = Fd(::open(directory_.c_str(), O_TMPFILE | O_RDWR | O_DIRECT | O_CLOEXEC, 0600));
    const std::string path = "/proc/self/fd/" + std::to_string(direct_.get());
    file_ = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
    pages_ = std::make_unique_for_overwrite<Pages>();
    (void)::madvise(pages_.get(), sizeof(Pages), MADV_HUGEPAGE);
    return file_ >= 0;
  }

  bool put(const std::string& target, size_t size) {
    if (file_ < 0 && !create_file()) return false;
    const BareObject object{file_, end_, size};
    for (size_t left = size; left > 0;) {
      const size_t count = std::min(left, kBareHugePageBytes);
      const size_t padded = (count + kBarePageBytes - 1) / kBarePageBytes * kBarePageBytes;
      if (!receive(pages_->bytes.data(), count) ||
          ::pwrite(direct_.get(), pages_->bytes.data(), padded, end_) !=
              static_cast<ssize_t>(padded)) {
        return false;
      }
      end_ += static_cast<off_t>(padded);
      left -= count;
    }
    if (::fdatasync(direct_.get()) != 0) return false;
    objects_.with([&](auto& objects) { objects[target] = object; });
    return send_head("200 OK", 0);
  }

  bool get(const std::string& target, std::string_view head) {
    BareObject object = objects_.with([&](auto& objects) { return objects[target]; });
    if (object.file < 0) return send_head("404 Not Found", 0);
    std::string_view range = text_between(head, "\r\nrange: bytes=", "\r");
    const bool whole = range.empty();
    if (!whole) {
      const uint64_t first = parse_unsigned(take_until(range, '-')).value_or(0);
      const uint64_t last = parse_unsigned(range).value_or(object.size);
      if (first > last || last >= object.size) return send_head("416 Range Not Satisfiable", 0);
      object.offset += static_cast<off_t>(first);
      object.size = last - first + 1;
    }
    if (!send_head(whole ? "200 OK" : "206 Partial Content", object.size)) return false;
    return tls_ ? encrypt_and_send(object) : send_file(object);
  }

  bool encrypt_and_send(BareObject object) {
    while (object.size > 0) {
      read_.resize(std::min(object.size, kBareReadBytes));
      if (::pread(object.file, read_.data(), read_.size(), object.offset) != std::ssize(read_)) {
        return false;
      }
      object.offset += std::ssize(read_);
      object.size -= read_.size();
      if (!send_tls(read_, object.size > 0)) return false;
    }
    return true;
  }

  bool send_file(BareObject object) {
    while (object.size > 0) {
      const ssize_t sent = ::sendfile(socket_.get(), object.file, &object.offset, object.size);
      if (sent <= 0) return false;
      object.size -= static_cast<size_t>(sent);
    }
    return true;
  }

  const Fd socket_;
  const std::string directory_;
  BareObjects& objects_;
  TlsSession tls_;
  std::string read_;
  Fd direct_;
  int file_ = -1;
  off_t end_ = 0;
  std::unique_ptr<Pages> pages_;
};

}  // namespace

Status run_bare_server(const Address& address, const std::string& directory,
                       const std::string& certificate, const std::string& key) {
  const auto failed = [](const std::string& what) {
    return Status(Code::kIo, what + ": " + std::strerror(errno));
  };
  if (!Fd(::open(directory.c_str(), O_TMPFILE | O_RDWR | O_DIRECT | O_CLOEXEC, 0600)).valid())
    return failed("cannot create a file for direct I/O in " + directory);
  std::shared_ptr<SSL_CTX> tls;
  if (!certificate.empty()) {
    tls = TlsContext(SSL_CTX_new(TLS_server_method()));
    if (!tls || SSL_CTX_use_certificate_chain_file(tls.get(), certificate.c_str()) != 1 ||
        SSL_CTX_use_PrivateKey_file(tls.get(), key.c_str(), SSL_FILETYPE_PEM) != 1) {
      return {Code::kInvalidArgument, "cannot use " + certificate + " and " + key + " for TLS"};
    }
    // The fastest cipher, whichever the client prefers.
    DRUMLIN_CHECK(SSL_CTX_set_ciphersuites(tls.get(), "TLS_AES_128_GCM_SHA256") == 1);
  }
  sockaddr_in name{};
  name.sin_family = AF_INET;
  name.sin_port = htons(address.port);
  const int on = 1;
  const Fd listener(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  if (::inet_pton(AF_INET, address.host.c_str(), &name.sin_addr) != 1 ||
      ::setsockopt(listener.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) != 0 ||
      ::setsockopt(listener.get(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof on) != 0 ||
      ::bind(listener.get(), reinterpret_cast<const sockaddr*>(&name), sizeof name) != 0 ||
      ::listen(listener.get(), SOMAXCONN) != 0) {
    return failed("cannot listen on " + address.text());
  }
  std::cout << "READY" << std::endl;
  const auto objects = std::make_shared<BareObjects>();
  for (;;) {
    Fd socket(::accept4(listener.get(), nullptr, nullptr, SOCK_CLOEXEC));
    if (!socket.valid()) return failed("cannot accept a connection");
    std::thread([socket = std::move(socket), directory, objects, tls]() mutable {
      BareConnection(std::move(socket), directory, *objects).serve(tls.get());
    }).detach();
  }
}

}  // namespace drumlin::bench

// Network: byte streams between endpoints. In production TCP sockets; in simulation byte pipes with
// latency, partitions and loss. All calls are for fibers and may yield unless they say otherwise.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "base/time.h"

namespace drumlin {

class Cancellation;
class Clock;
class FileCalls;

// What may stand before a port: a numeric address as inet_pton(3) takes it ("127.0.0.1", "::1"), or a
// name ("db-2.example.org"). What looks like a number and is no address ("10.0.0.300", "127.1") is
// neither: resolvers disagree about it.
enum class HostKind : unsigned char { kAddress, kName, kNeither };
HostKind host_kind(std::string_view host);

// A host, by address or by name, and a port. What a name stands for may change at any time, so it is
// kept as a name and resolved anew for each connection.
struct Endpoint {
  std::string host;
  uint16_t port = 0;
  bool operator==(const Endpoint&) const = default;
  auto operator<=>(const Endpoint&) const = default;
  std::string to_string() const;  // "host:port", IPv6 in brackets
  // Accepts what to_string() makes. kInvalidArgument otherwise.
  static Result<Endpoint> parse(std::string_view text);
};

// One connection. At most one fiber reads and one writes at a time; close() may come from any.
class Stream {
 public:
  // Closes. Does not yield.
  virtual ~Stream() = default;

  // Reads at least one byte; 0 means the other side has shut down its writing. kClosed after a
  // reset, kTimeout past the deadline, kCancelled once closed from our side.
  virtual Result<size_t> read_some(std::span<char> into) = 0;
  // Writes at least one byte of the (non-empty) pieces, in order. Errors as read_some.
  virtual Result<size_t> write_some(std::span<const std::string_view> pieces) = 0;
  // As write_some() of `head` and then `count` bytes of the file, which the page cache holds. It
  // takes the pages before it yields, and may not copy them, so they must never change. Returns 0
  // if the stream cannot do that, or not at once.
  virtual Result<size_t> write_some_from_file(std::string_view /*head*/, FileCalls& /*file*/,
                                              uint64_t /*offset*/, size_t /*count*/) {
    return size_t{0};
  }

  // For reads and writes from now on, also those under way. kNever: none (the default).
  virtual void set_read_deadline(Instant deadline) = 0;
  virtual void set_write_deadline(Instant deadline) = 0;

  // Ends our direction; the other side reads to the end. Does not yield.
  virtual void shutdown_write() = 0;
  // Ends both directions at once; calls under way return kCancelled. Idempotent. Does not yield.
  virtual void close() = 0;

  virtual Endpoint peer() const = 0;  // by address
  // "TLSv1.3", a literal. Empty without TLS, and before the handshake has ended.
  virtual std::string_view tls_version() const { return {}; }

  // Lets go of this reactor, so that another one can adopt() the stream. Does not yield.
  // REQUIRES: it comes from a Network or its Listener, and no call is under way. It loses its
  // deadlines.
  virtual void detach() {}

  // Loops over the above. read_exact: kClosed if the stream ends first.
  Status read_exact(std::span<char> into);
  Status write_all(std::string_view bytes);
  Status write_all(std::span<const std::string_view> pieces);
};

class Listener {
 public:
  virtual ~Listener() = default;
  // kCancelled once closed; kExhausted when out of descriptors (back off and try again).
  virtual Result<std::unique_ptr<Stream>> accept() = 0;
  virtual void close() = 0;
  virtual Endpoint local() const = 0;  // the actual port if 0 was asked for
};

class Network {
 public:
  virtual ~Network() = default;
  // On a numeric address; for a name see resolve(). Does not yield. kAlreadyExists if the address is in
  // use, kInvalidArgument if it is none of this machine.
  virtual Result<std::unique_ptr<Listener>> listen(const Endpoint& endpoint) = 0;
  // The same beside other processes that call this. Each gets a share of the connections.
  virtual Result<std::unique_ptr<Listener>> listen_shared(const Endpoint& endpoint) {
    return listen(endpoint);
  }
  // A name is resolved first, and each of its addresses tried. kUnavailable if refused or unreachable,
  // kTimeout, kNotFound as resolve().
  virtual Result<std::unique_ptr<Stream>> connect(const Endpoint& endpoint, Instant deadline) = 0;
  // Takes over a stream that a reactor of this node has detached. Does not yield. kExhausted.
  virtual Result<std::unique_ptr<Stream>> adopt(std::unique_ptr<Stream> stream) { return stream; }
  // The numeric addresses behind a host, at least one, in the order in which to try them. A numeric
  // address is its own answer, and all that a network without names knows (the default). kNotFound: the
  // name has no address, or the resolver has not said so by the deadline; the message has the name and the
  // reason. kInvalidArgument: the host is neither. `cancellation` may be null.
  virtual Result<std::vector<std::string>> resolve(const std::string& host, Instant deadline,
                                                   Cancellation* cancellation);
};

// Network::connect() for a name, on top of resolve() and of connect() for an address. The addresses are
// tried in turn, and each gets its share of the time that is left: one that does not answer leaves some to
// the others.
Result<std::unique_ptr<Stream>> connect_by_name(Network& network, const Clock& clock,
                                                const Endpoint& endpoint, Instant deadline);

// kNotFound, as Network::resolve() has it.
Status unresolved(std::string_view name, std::string_view why);

}  // namespace drumlin

#include "host/net/resolver.h"

#include <netdb.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>

#include <algorithm>
#include <cstring>
#include <optional>
#include <system_error>
#include <thread>
#include <utility>

#include "base/check.h"
#include "base/search.h"
#include "host/error.h"
#include "host/fd.h"
#include "host/mutex.h"
#include "host/net/address.h"

namespace drumlin::host {
namespace {

// More than a cluster has nodes.
constexpr size_t kMaxLookups = 128;
// How long an answer is kept that arrived after its callers had timed out. Their next attempt uses
// it: otherwise a resolver that is slower than one attempt would never succeed.
constexpr Duration kLateAnswer = 5s;

}  // namespace

struct Resolver::Answers {
  struct Answer {
    std::string name;
    Result<std::vector<std::string>> addresses;
  };

  void add(Answer answer) {
    const ThreadLock lock(mutex);
    arrived.push_back(std::move(answer));
    DRUMLIN_CHECK_EQ(::eventfd_write(event.get(), 1), 0);
  }
  std::vector<Answer> take() {
    const ThreadLock lock(mutex);
    return std::exchange(arrived, {});
  }

  NameLookup lookup;  // set before the first thread starts
  Fd event;           // likewise; readable when answers may have arrived
  ThreadMutex mutex;
  std::vector<Answer> arrived DRUMLIN_GUARDED_BY(mutex);
};

struct Resolver::Lookup {
  explicit Lookup(Reactor& reactor) : answered(reactor.scheduler(), reactor) {}
  WaitQueue answered;
  size_t waiting = 0;
  std::optional<Result<std::vector<std::string>>> addresses;
  Instant arrived;  // with `addresses`
};

Resolver::Resolver(Reactor& reactor, NameLookup lookup)
    : reactor_(reactor), answers_(std::make_shared<Answers>()) {
  answers_->lookup = std::move(lookup);
}

Resolver::~Resolver() {
  if (answers_->event.valid()) reactor_.unwatch(answers_->event.get());
}

Status Resolver::start() {
  Fd event(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK));
  if (!event.valid()) return {Code::kExhausted, "eventfd: " + error_text(errno)};
  DRUMLIN_TRY(reactor_.watch(event.get(), EPOLLIN, *this));
  answers_->event = std::move(event);
  return {};
}

Status Resolver::begin(const std::string& name) {
  std::erase_if(lookups_, [this](const auto& entry) {
    const Lookup& lookup = *entry.second;
    return lookup.addresses && reactor_.now() - lookup.arrived > kLateAnswer;
  });
  if (lookups_.contains(name)) return {};
  if (lookups_.size() >= kMaxLookups) {
    return unresolved(name, std::to_string(kMaxLookups) + " other names still wait for an answer");
  }
  try {
    std::thread([answers = answers_, name] {
      answers->add({name, answers->lookup(name)});
    }).detach();
  } catch (const std::system_error& e) {
    return unresolved(name, "cannot start a thread: " + std::string(e.what()));
  }
  lookups_.emplace(name, std::make_shared<Lookup>(reactor_));
  return {};
}

Result<std::vector<std::string>> Resolver::resolve(const std::string& name, Instant deadline,
                                                   Cancellation* cancellation) {
  DRUMLIN_TRY(begin(name));
  const std::shared_ptr<Lookup> lookup = lookups_.at(name);
  if (lookup->addresses) lookups_.erase(name);  // a late answer is used once
  while (!lookup->addresses) {
    ++lookup->waiting;
    const Wake wake = lookup->answered.wait(deadline, cancellation);
    --lookup->waiting;
    if (wake == Wake::kCancelled) return wake_status(wake);
    if (wake == Wake::kTimeout) return unresolved(name, "no answer from the resolver in time");
  }
  const auto& addresses = *lookup->addresses;
  if (!addresses.ok()) return unresolved(name, addresses.status().message());
  if (addresses->empty()) return unresolved(name, "it has no address");
  return addresses;
}

void Resolver::ready(uint32_t) {
  eventfd_t count = 0;
  (void)::eventfd_read(answers_->event.get(), &count);  // before the answers, else one is missed
  for (Answers::Answer& answer : answers_->take()) {
    const auto lookup = lookups_.find(answer.name);
    lookup->second->addresses = std::move(answer.addresses);
    lookup->second->arrived = reactor_.now();
    if (lookup->second->waiting == 0 && lookup->second->addresses->ok()) continue;
    lookup->second->answered.notify_all();
    lookups_.erase(lookup);
  }
}

Result<std::vector<std::string>> look_up(const std::string& name) {
  addrinfo hints{};
  hints.ai_family = AF_UNSPEC;
  hints.ai_socktype = SOCK_STREAM;
  // On a machine with IPv4 alone no server is asked for IPv6, and the other way round.
  hints.ai_flags = AI_ADDRCONFIG;
  addrinfo* list = nullptr;
  const int error = ::getaddrinfo(name.c_str(), nullptr, &hints, &list);
  if (error == EAI_SYSTEM) return Status(Code::kNotFound, error_text(errno));
  if (error != 0) return Status(Code::kNotFound, ::gai_strerror(error));
  const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> owner(list, ::freeaddrinfo);
  std::vector<std::string> out;
  for (const addrinfo* item = list; item != nullptr; item = item->ai_next) {
    SocketAddress address;
    address.length = std::min<socklen_t>(item->ai_addrlen, sizeof address.storage);
    std::memcpy(&address.storage, item->ai_addr, address.length);
    std::string host = to_endpoint(address).host;
    if (!host.empty() && !contains(out, host)) {
      out.push_back(std::move(host));
    }
  }
  return out;
}

}  // namespace drumlin::host

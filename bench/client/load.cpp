#include "bench/client/load.h"

#include <sys/epoll.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <deque>
#include <memory>
#include <numeric>

#include "base/check.h"
#include "bench/client/answer.h"
#include "bench/client/connection.h"
#include "bench/client/grpc.h"

namespace drumlin::bench {
namespace {

constexpr size_t kReadBytes = 256 << 10;
constexpr size_t kMostRefusals = 600;  // of a request, with a pause after each
constexpr int kPauseMs = 50;           // how often deadlines are looked at
constexpr size_t kPreparingWorkers = 16;
constexpr uint64_t kProgressNs = 10'000'000'000;

using Progress = Connection::Progress;

struct Worker {
  size_t number = 0;
  std::vector<std::optional<Connection>> connections;  // to each endpoint
  GrpcConnection calls;                                // on the only connection that gRPC uses
  uint64_t turn = 0;                                   // requests begun
  size_t endpoint = 0;                                 // of the request under way
  Prepared request;
  size_t refusals = 0;  // of it
  std::string frames;   // gRPC: what is sent before its body
  bool queued = false;  // its connection has it
  bool awaits_room = false;
  uint64_t began_ns = 0;
  AnswerReader answer;
  bool idle = false;    // nothing more to do
  uint64_t due_ns = 0;  // when its next request begins; 0: it has

  std::optional<Connection>& connection() { return connections[endpoint]; }
};

class RequestList final : public Workload {
 public:
  RequestList(const LoadOptions& options, const std::vector<Prepared>& requests)
      : requests_(requests), each_once_(options.each_once) {
    DRUMLIN_CHECK(!requests.empty());
    // From places far apart, so that no two ask for the same key at once.
    for (size_t worker = 0; worker < options.workers; ++worker)
      places_.push_back(share_of(worker, options.workers, requests.size()).begin);
  }

  std::optional<Prepared> next(size_t worker) override {
    if (!each_once_) return requests_[places_[worker]++ % requests_.size()];
    if (taken_ == requests_.size()) return std::nullopt;
    return requests_[taken_++];
  }

 private:
  const std::vector<Prepared>& requests_;
  bool each_once_;
  std::vector<size_t> places_;
  size_t taken_ = 0;
};

class Loop {
 public:
  Loop(const LoadOptions& options, Workload& workload)
      : options_(options), workload_(workload), epoll_(::epoll_create1(EPOLL_CLOEXEC)) {
    DRUMLIN_CHECK(epoll_.valid() && !options.endpoints.empty());
    if (options.tls) tls_ = client_tls_context();
    workers_.resize(options.workers);
    result_.answers_of.resize(options.workers);
    for (size_t i = 0; i < workers_.size(); ++i) {
      workers_[i] = std::make_unique<Worker>();
      workers_[i]->number = i;
      workers_[i]->connections.resize(options.endpoints.size());
    }
  }
  Loop(const Loop&) = delete;
  Loop& operator=(const Loop&) = delete;

  Result<LoadResult> run();

 private:
  Status start_measuring();
  Status end_measuring();
  bool connect(Worker& worker);
  bool prepare(Worker& worker);
  void begin(Worker& worker);
  void start(Worker& worker);
  void start_due();
  int pause_ms() const;
  void send(Worker& worker);
  bool feed(Worker& worker, std::string_view bytes);
  Progress take_answer(Worker& worker);
  void receive(Worker& worker);
  void failed(Worker& worker, const std::string& what);
  bool judge(Worker& worker);
  void check_deadlines();
  bool awaits_handshakes() const;
  void take_event(const epoll_event& event);
  void watch(Worker& worker, bool for_room);
  void count_error(const std::string& what) {
    if (measuring_) ++result_.errors[what];
  }
  bool gave_up() const { return options_.each_once && !result_.errors.empty(); }

  const LoadOptions& options_;
  Workload& workload_;
  host::Fd epoll_;
  TlsContext tls_;
  std::vector<std::unique_ptr<Worker>> workers_;
  std::vector<char> buffer_ = std::vector<char>(kReadBytes);
  LoadResult result_;
  bool measuring_ = false;
  bool over_ = false;  // nothing is measured any more, and requests only clean up
  size_t idle_ = 0;
  std::deque<Worker*> waiting_;  // for their time, in its order
  double next_due_ns_ = 0;
  uint64_t now_ = 0;
  uint64_t measuring_since_ = 0;
  uint64_t over_since_ = 0;
  uint64_t client_cpu_before_ = 0;
  uint64_t server_cpu_before_ = 0;
};

bool Loop::connect(Worker& worker) {
  if (worker.connection()) return true;
  host::Fd socket(connect_to(options_.endpoints[worker.endpoint]));
  if (!socket.valid()) {
    count_error(std::string("connect: ") + std::strerror(errno));
    return false;
  }
  epoll_event event{};
  event.events = EPOLLIN;
  event.data.u64 = worker.number * options_.endpoints.size() + worker.endpoint;
  DRUMLIN_CHECK_EQ(::epoll_ctl(epoll_.get(), EPOLL_CTL_ADD, socket.get(), &event), 0);
  worker.connection().emplace(std::move(socket), tls_.get());
  worker.calls = GrpcConnection();
  worker.awaits_room = false;
  return true;
}

void Loop::watch(Worker& worker, bool for_room) {
  if (worker.awaits_room == for_room) return;
  worker.awaits_room = for_room;
  epoll_event event{};
  event.events = for_room ? EPOLLIN | EPOLLOUT : EPOLLIN;
  event.data.u64 = worker.number * options_.endpoints.size() + worker.endpoint;
  DRUMLIN_CHECK_EQ(::epoll_ctl(epoll_.get(), EPOLL_CTL_MOD, worker.connection()->fd(), &event), 0);
}

bool Loop::prepare(Worker& worker) {
  std::optional<Prepared> request =
      over_ ? workload_.clean_up(worker.number) : workload_.next(worker.number);
  if (!request) {
    if (!std::exchange(worker.idle, true)) ++idle_;
    return false;
  }
  worker.request = std::move(*request);
  // A connection with gRPC has frames to answer at any time, so a worker has only one.
  const uint64_t turn = worker.turn++;
  worker.endpoint = (worker.number + (worker.request.grpc ? 0 : turn)) % options_.endpoints.size();
  worker.refusals = 0;
  worker.queued = worker.awaits_room = false;
  worker.began_ns = monotonic_ns();
  return true;
}

void Loop::begin(Worker& worker) {
  if (options_.per_second <= 0) return start(worker);
  if (next_due_ns_ == 0) next_due_ns_ = static_cast<double>(monotonic_ns());
  worker.due_ns = static_cast<uint64_t>(next_due_ns_);
  next_due_ns_ += 1e9 / options_.per_second;
  waiting_.push_back(&worker);
}

// A refused connection is tried again by check_deadlines(): not at once, which would spin.
void Loop::start(Worker& worker) {
  if (prepare(worker) && connect(worker)) send(worker);
}

void Loop::start_due() {
  while (!waiting_.empty() && waiting_.front()->due_ns <= monotonic_ns()) {
    Worker& worker = *waiting_.front();
    waiting_.pop_front();
    const uint64_t due = std::exchange(worker.due_ns, 0);
    start(worker);
    worker.began_ns = due;
  }
}

int Loop::pause_ms() const {
  if (waiting_.empty()) return kPauseMs;
  const uint64_t now = monotonic_ns();
  const uint64_t due = waiting_.front()->due_ns;
  return due <= now ? 0
                    : static_cast<int>(std::min<uint64_t>(kPauseMs, (due - now) / 1'000'000 + 1));
}

void Loop::send(Worker& worker) {
  Connection& connection = *worker.connection();
  const Prepared& request = worker.request;
  if (!std::exchange(worker.queued, true)) {
    worker.answer.begin(request);
    if (request.grpc) worker.frames = worker.calls.begin(request.head, request.body.size());
    connection.queue(request.grpc ? worker.frames : request.head);
    connection.queue(request.body);
    for (const Prepared::Piece& piece : request.pieces) {
      connection.queue(piece.text);
      connection.queue(piece.data);
    }
  }
  const Progress progress = connection.send();
  if (progress != Progress::kFailed) return watch(worker, progress == Progress::kAwaitsRoom);
  // A server that refuses a request may close before it has the body. Its answer says more.
  if (!connection.in_handshake() && take_answer(worker) == Progress::kDone) {
    if (judge(worker)) (void)prepare(worker);  // check_deadlines() goes on with it
  } else {
    failed(worker, connection.error());
  }
}

// True at the end of the answer.
bool Loop::feed(Worker& worker, std::string_view bytes) {
  if (!worker.request.grpc) return worker.answer.feed(bytes);
  if (!worker.calls.feed(bytes)) return false;
  worker.answer.take_call(worker.calls.message(), worker.calls.error());
  return true;
}

// Reads what has come. kDone: the answer is complete.
Progress Loop::take_answer(Worker& worker) {
  Connection& connection = *worker.connection();
  for (;;) {
    std::string_view bytes;
    const Progress progress = connection.receive(buffer_, bytes);
    if (progress != Progress::kDone || feed(worker, bytes)) return progress;
    if (bytes.size() < buffer_.size() && !connection.has_buffered_input()) {
      return Progress::kAwaitsInput;
    }
  }
}

void Loop::receive(Worker& worker) {
  const Progress progress = take_answer(worker);
  if (progress == Progress::kFailed) return failed(worker, worker.connection()->error());
  if (progress == Progress::kDone && judge(worker)) begin(worker);
}

void Loop::failed(Worker& worker, const std::string& what) {
  count_error(what);
  worker.connection().reset();
  (void)prepare(worker);  // check_deadlines() goes on with it
}

// Counts a complete answer. False: check_deadlines() sends the request again, after a pause.
bool Loop::judge(Worker& worker) {
  const AnswerReader& answer = worker.answer;
  if (options_.each_once && answer.status() == 503 && ++worker.refusals < kMostRefusals) {
    worker.connection().reset();
    worker.queued = false;
    worker.began_ns = monotonic_ns();
    return false;
  }
  const std::string error =
      answer.error().empty() ? workload_.accept(worker.number, answer) : answer.error();
  if (!error.empty()) {
    count_error(error);
  } else if (measuring_ && worker.request.counts) {
    // One that began in the warm-up counts: the machine is as busy as with any other.
    result_.latency.record(monotonic_ns() - worker.began_ns);
    ++result_.answers;
    ++result_.answers_of[worker.number];
    result_.bytes += worker.request.data_bytes() + answer.body_bytes();
  }
  if (answer.must_close() || !worker.connection()->all_sent()) worker.connection().reset();
  return true;
}

void Loop::check_deadlines() {
  const auto patience = static_cast<uint64_t>(options_.patience.count());
  for (auto& worker : workers_) {
    if (worker->idle || worker->due_ns != 0) continue;
    if (!worker->queued) {
      if (connect(*worker)) send(*worker);
    } else if (now_ > worker->began_ns + patience) {
      failed(*worker, "no answer in time");
    }
  }
}

void Loop::take_event(const epoll_event& event) {
  Worker& worker = *workers_[event.data.u64 / options_.endpoints.size()];
  const size_t endpoint = event.data.u64 % options_.endpoints.size();
  if (worker.idle || worker.due_ns != 0 || !worker.queued || worker.endpoint != endpoint) {
    worker.connections[endpoint].reset();  // idle between requests: the server closed it
    return;
  }
  if ((event.events & EPOLLOUT) != 0 || worker.connection()->in_handshake()) send(worker);
  const bool readable = (event.events & ~static_cast<uint32_t>(EPOLLOUT)) != 0;
  if (readable && worker.queued && worker.connection() && !worker.connection()->in_handshake()) {
    receive(worker);
  }
}

// Until each worker has asked each endpoint once. Handshakes take milliseconds of CPU time each,
// which is more than a short warm-up has.
bool Loop::awaits_handshakes() const {
  return tls_ && std::ranges::any_of(workers_, [&](const auto& worker) {
           return worker->turn <= options_.endpoints.size();
         });
}

Status Loop::start_measuring() {
  measuring_ = true;
  measuring_since_ = now_ = monotonic_ns();
  client_cpu_before_ = own_cpu_ns();
  DRUMLIN_ASSIGN(server_cpu_before_, cpu_ns_of(options_.server_pids));
  return {};
}

Status Loop::end_measuring() {
  measuring_ = false;
  over_ = true;
  over_since_ = monotonic_ns();
  result_.took = Duration(static_cast<int64_t>(over_since_ - measuring_since_));
  result_.client_cpu_ns = own_cpu_ns() - client_cpu_before_;
  DRUMLIN_ASSIGN(const uint64_t server_cpu, cpu_ns_of(options_.server_pids));
  result_.server_cpu_ns = server_cpu - server_cpu_before_;
  return {};
}

// Waits for the last answers: requests that nobody waits for would burden the next measurement.
Result<LoadResult> Loop::run() {
  const uint64_t start = monotonic_ns();
  uint64_t connected = start;
  const auto warm_up = static_cast<uint64_t>(options_.warm_up.count());
  const auto measured = static_cast<uint64_t>(options_.measured.count());
  const auto patience = static_cast<uint64_t>(options_.patience.count());
  const auto afterwards = static_cast<uint64_t>(options_.afterwards.count());
  if (options_.each_once || (warm_up == 0 && !tls_)) DRUMLIN_TRY(start_measuring());
  for (auto& worker : workers_)
    begin(*worker);
  uint64_t looked = start;
  uint64_t told = start;
  std::array<epoll_event, 256> events{};
  while (idle_ < workers_.size() && !gave_up()) {
    const int n =
        ::epoll_wait(epoll_.get(), events.data(), static_cast<int>(events.size()), pause_ms());
    now_ = monotonic_ns();
    if (!options_.each_once) {
      if (!measuring_ && !over_) {
        if (now_ - start < patience && awaits_handshakes()) {
          connected = now_;
        } else if (now_ - connected >= warm_up) {
          DRUMLIN_TRY(start_measuring());
        }
      }
      if (measuring_ && now_ - measuring_since_ >= measured) DRUMLIN_TRY(end_measuring());
      if (over_ && now_ > over_since_ + afterwards) break;
    } else if (options_.on_progress && now_ - told >= kProgressNs) {
      told = now_;
      options_.on_progress(result_.answers);
    }
    for (int i = 0; i < n; ++i)
      take_event(events[static_cast<size_t>(i)]);
    start_due();
    if (now_ - looked > uint64_t{kPauseMs} * 1'000'000) {
      looked = now_;
      check_deadlines();
    }
  }
  if (!over_) DRUMLIN_TRY(end_measuring());  // each_once
  return std::move(result_);
}

}  // namespace

uint64_t LoadResult::error_count() const {
  return std::accumulate(errors.begin(), errors.end(), uint64_t{0},
                         [](uint64_t sum, const auto& entry) { return sum + entry.second; });
}

Result<LoadResult> run_load(const LoadOptions& options, Workload& workload) {
  for (const Address& endpoint : options.endpoints) {
    const int fd = connect_to(endpoint);
    if (fd < 0) return Status(Code::kUnavailable, endpoint.text() + ": " + std::strerror(errno));
    ::close(fd);
  }
  return Loop(options, workload).run();
}

Result<LoadResult> run_load(const LoadOptions& options, const std::vector<Prepared>& requests) {
  RequestList list(options, requests);
  return run_load(options, list);
}

LoadOptions preparing(const LoadOptions& options) {
  LoadOptions out;
  out.endpoints = options.endpoints;
  out.tls = options.tls;
  out.workers = kPreparingWorkers;
  out.each_once = true;
  out.patience = options.patience;
  out.on_progress = options.on_progress;
  return out;
}

Status preparation_status(const Result<LoadResult>& result, std::string_view tolerated) {
  if (!result.ok()) return result.status();
  for (const auto& [what, n] : result->errors) {
    if (!tolerated.empty() && what.starts_with(tolerated)) continue;
    return {Code::kUnavailable, std::to_string(n) + " requests of the preparation failed: " + what};
  }
  return {};
}

}  // namespace drumlin::bench

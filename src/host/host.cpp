#include "host/host.h"

#include <optional>

#include "base/check.h"
#include "host/files/disk.h"
#include "host/reactor_runtime.h"
#include "host/signals.h"
#include "host/system.h"

namespace drumlin::host {
namespace {

// For MD5 and the other jobs of requests, which must not take the threads that the shards need.
constexpr size_t kJobsOfAFront = 3;

// Two TLS handshakes for each reactor, and two more, so that handshakes cannot hold up all bodies.
size_t computing_threads(const Host::Options& options) {
  return 2 * options.reactors + 2;
}

// The share of the process's fibers for all reactors but the first. That one needs as many again to
// answer their requests, and some of its own.
size_t fibers_of_others(const Host::Options& options) {
  return options.reactors > 1 ? most_fibers() * 3 / 8 : 0;
}

// A base class of Host::Impl, because ReactorRuntime needs these when it is constructed.
struct FirstReactor {
  explicit FirstReactor(const Host::Options& options)
      : first(most_fibers() - fibers_of_others(options)),
        files(first, "drumlin-file", options.file_threads),
        jobs(first, "drumlin-job", options.job_threads + kJobsOfAFront * (options.reactors - 1)),
        computations(first, "drumlin-compute", computing_threads(options)),
        worker(first, "drumlin-worker", 1) {}
  SharedThreads shared() { return {jobs, computations, closer}; }

  Reactor first;
  Pool files;
  Pool jobs;
  Pool computations;
  Pool worker;
  Closer closer;
};

}  // namespace

class Host::Impl final : private FirstReactor, public ReactorRuntime {
 public:
  explicit Impl(const Options& options)
      : FirstReactor(options), ReactorRuntime(first, shared(), options.look_up_name) {}

  Status start(const Options& options) {
    DRUMLIN_TRY(open());
    if (!options.data_dir.empty()) {
      DRUMLIN_ASSIGN(DataDir dir, open_data_dir(options.data_dir));
      leave_note(dir, options.note);
      disk_.emplace(std::move(dir), first, files);
    }
    DRUMLIN_TRY(files.start());
    DRUMLIN_TRY(jobs.start());
    DRUMLIN_TRY(computations.start());
    DRUMLIN_TRY(worker.start());
    DRUMLIN_TRY(closer.start());
    for (size_t i = 1; i < options.reactors; ++i) {
      const size_t fibers = fibers_of_others(options) / (options.reactors - 1);
      threads_.push_back(std::make_unique<ReactorThread>(fibers, shared(), options.look_up_name));
      DRUMLIN_TRY(threads_.back()->start());
      others_.push_back(&threads_.back()->runtime());
    }
    return {};
  }

  int run(const Main& main, std::function<void()> hangup) {
    DRUMLIN_CHECK(!domain().dying(), "a Host runs once");
    Signals signals(
        first, [this] { stop_.cancel(); }, std::move(hangup));
    const Status installed = signals.install();
    if (!installed.ok()) halt(installed.to_string());
    const Closer::Scope closing(closer);
    std::optional<int> ended;
    spawn("main", [&] { ended = main(*this, stop_); });
    while (!ended)
      first.turn();
    // Jobs refer to the stacks of the fibers that wait for them: first the ones, then the others.
    jobs.stop();
    computations.stop();
    worker.stop();
    files.stop();
    if (disk_) disk_->stop_drives();
    for (const auto& thread : threads_)
      thread->pause();
    for (const auto& thread : threads_)
      thread->end();
    scheduler().kill(domain());
    first.drop_posted();
    closer.stop();
    return *ended;
  }

  Disk& disk() override {
    DRUMLIN_CHECK(disk_.has_value(), "a client has no disk");
    return *disk_;
  }
  std::span<Runtime* const> other_reactors() override { return others_; }
  void run_on_worker(std::function<void()> job) override { worker.run(first, std::move(job)); }

 private:
  std::optional<PosixDisk> disk_;
  Cancellation stop_;
  std::vector<std::unique_ptr<ReactorThread>> threads_;
  std::vector<Runtime*> others_;  // of threads_
};

Host::Host(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Host::~Host() = default;

Result<std::unique_ptr<Host>> Host::create(const Options& options) {
  (void)raise_file_limit();
  auto impl = std::make_unique<Impl>(options);
  DRUMLIN_TRY(impl->start(options));
  return std::unique_ptr<Host>(new Host(std::move(impl)));
}

size_t open_files_limit() {
  return raise_file_limit();
}

int Host::run(const Main& main, std::function<void()> hangup) {
  return impl_->run(main, std::move(hangup));
}

}  // namespace drumlin::host

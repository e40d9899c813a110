#include "node/recovery/commit_file.h"

#include <memory>
#include <utility>

#include "node/recovery/checked_file.h"

namespace drumlin::node {
namespace {

constexpr const char* kCommitsPath = "commits";
constexpr std::string_view kCommitsMagic = "DrCm";
constexpr Duration kCommitsInterval = 50ms;
// For what changes without a commit, such as a snapshot, and to repeat a write that has failed.
constexpr Duration kIdleCommitsInterval = 1s;

using Commits = std::vector<std::pair<LogIndex, Term>>;

// Every write has the same size, and so replaces the whole file.
Status write_commits(Disk& disk, std::unique_ptr<File>& file, const Commits& commits) {
  std::string payload;
  Writer out(payload);
  for (const auto& [index, term] : commits) {
    out.u64(index.value());
    out.u64(term.value());
  }
  if (file == nullptr) {
    DRUMLIN_ASSIGN(file, disk.open(kCommitsPath, OpenMode::kCreate));
  }
  return file->write_at(0, checked_file_of(kCommitsMagic, payload));
}

}  // namespace

void load_commits(const LocalNode& self, const replica::Groups& groups) {
  if (self.config.members.size() == 1) return;
  const auto payload = read_checked_file(self.runtime, kCommitsPath, kCommitsMagic);
  if (!payload.ok()) return;
  Reader in(*payload);
  for (const auto& [id, group] : groups) {
    const LogIndex index(in.u64());
    const Term term(in.u64());
    if (in.ok()) group->life().remember_commit(index, term);
  }
}

void record_commits(const LocalNode& self, replica::Services& services,
                    const replica::Groups& groups) {
  struct CommitNews {
    WaitQueue waiter;
    bool is_set = false;
  };
  // Shared, because the groups may outlive this fiber.
  const std::shared_ptr<CommitNews> news(
      new CommitNews{{self.runtime.scheduler(), self.runtime.clock()}});
  services.on_commit = [news] {
    if (!std::exchange(news->is_set, true)) news->waiter.notify_one();
  };
  std::unique_ptr<File> file;
  Commits written;
  Commits now;
  for (bool runs = true; runs;) {
    runs = self.runtime.sleep_for(kCommitsInterval, &self.failed).ok();
    if (runs && !news->is_set)
      (void)news->waiter.wait(after(self.runtime.clock(), kIdleCommitsInterval), &self.failed);
    news->is_set = false;
    if (self.config.members.size() == 1) continue;
    now.clear();
    for (const auto& [id, group] : groups)
      now.push_back(group->life().known_commit());
    if (now != written && write_commits(self.runtime.disk(), file, now).ok()) written = now;
  }
}

}  // namespace drumlin::node

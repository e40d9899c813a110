// The part of Repair for whole files that are missing, short or unreadable (file_checker.h).
#include <fmt/format.h>

#include <utility>

#include "replica/repair/repair.h"

namespace drumlin::replica {
namespace {

// Finding the owners of pieces reads all objects of their shards.
constexpr size_t kMaxNamedLostPieces = 10'000;

}  // namespace

FaultyFiles Repair::faulty_files() const {
  FaultyFiles out = missing_.files();
  if (services_.files == nullptr) return out;
  for (const drives::DrivePtr& drive : services_.files->drives().all()) {
    if (!drive->usable()) continue;
    const std::string root = drive->is_system() ? services_.runtime.disk().root() : drive->path;
    for (const std::string& path : drive->forbidden_directories)
      out.unreadable.add(fmt::format("{}/{}", root, path));
    for (const auto& [shard, paths] : drive->forbidden) {
      for (const std::string& path : paths)
        out.unreadable.add(fmt::format("{}/{}", root, path));
    }
  }
  return out;
}

bool Repair::pieces_lost(std::vector<std::string> keys, bool asks_again) {
  bool any_is_new = false;
  for (std::string& key : keys) {
    const bool is_new = !given_up_lost_pieces_.contains(key);
    any_is_new = any_is_new || is_new;
    if ((is_new || asks_again) && lost_pieces_.keys.insert(std::move(key)).second && is_new)
      count_damaged();
  }
  return any_is_new;
}

size_t Repair::restore_lost(Instant deadline) {
  if (lost_pieces_.keys.empty() || !restoring_lost_.lock(deadline).ok()) return 0;
  const Mutex::Guard guard(restoring_lost_, Mutex::Adopt());
  std::vector<std::string> nowhere;
  const size_t whole = restore_all(lost_pieces_, &Repair::restore_lost_piece, deadline, nowhere);
  given_up_lost_pieces_.insert(nowhere.begin(), nowhere.end());
  if (unrepairable_.size() < kMaxNamedLostPieces) log_unrepairable(std::move(nowhere));
  return whole;
}

void Repair::forget_lost_pieces() {
  given_up_lost_pieces_.clear();
  if (has_unrepairable()) (void)unrepairable();  // drops those that can be read again
}

Repair::Found Repair::restore_lost_piece(const std::string& key, Instant deadline) {
  const auto value = [&] {
    const auto view = services_.kv.snapshot(kv::Access::kBlocking);
    return services_.runtime.offload([&] { return view->get(key); });
  }();
  if (value.ok() && !*value) return Found::kGone;
  // Whole files are written again, which must leave room for the log. If a readable piece is still
  // in a missing file, the next check queues it again.
  if (!space_.admits_entries(0)) return value.ok() ? Found::kGone : Found::kNoRoom;
  // A file that has lost its name can be read for as long as it is open.
  if (!value.ok()) return restore(key, deadline);
  const Found stored = store_piece(key, **value);
  return stored == Found::kNowhere ? Found::kGone : stored;
}

}  // namespace drumlin::replica

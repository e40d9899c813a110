#include "transfer/mirror/journal.h"

#include <fmt/format.h>

#include <utility>

#include "base/hash/digest.h"
#include "base/text/uri.h"

namespace drumlin::transfer {
namespace {

constexpr std::string_view kJournalHeader = "drumlin journal 1\n";
constexpr size_t kMaxJournalLine = 16 << 20;

std::string journal_line(std::string_view name, std::string_view value) {
  const std::string text = percent_encode(name) + " " + percent_encode(value);
  return fmt::format("{} {:08x}\n", text, crc32c(text));
}

void assign(JournalValues& values, const std::string& name, const std::string& value) {
  if (value.empty()) {
    values.erase(name);
  } else {
    values[name] = value;
  }
}

}  // namespace

Result<JournalValues> recover_journal(LocalFile& file) {
  SourceReader input(file);
  JournalValues values;
  DRUMLIN_ASSIGN(const std::string_view header, input.take(kJournalHeader.size()));
  if (header.empty()) {
    DRUMLIN_TRY(file.append(kJournalHeader));
    return values;
  }
  if (header != kJournalHeader)
    return Status(Code::kCorrupt, "not a state file: name another file");
  for (uint64_t number = 2;; ++number) {
    DRUMLIN_ASSIGN(const std::string_view line, input.take_line(kMaxJournalLine));
    if (!line.ends_with('\n')) {
      DRUMLIN_TRY(file.truncate(input.offset() - line.size()));
      return values;
    }
    const auto [first, rest] = cut(line, ' ');
    const auto name = percent_decode(first, false);
    const auto value = percent_decode(cut(rest, ' ').first, false);
    if (!name || !value || journal_line(*name, *value) != line) {
      return Status(Code::kCorrupt,
                    fmt::format("line {} is damaged: remove it and all later lines", number));
    }
    assign(values, *name, *value);
  }
}

Journal::Journal(Runtime& runtime, LocalFile& file, JournalValues values)
    : file_(file),
      values_(std::move(values)),
      writing_(std::make_shared<Mutex>(runtime.scheduler(), runtime.clock())) {}

std::string Journal::get(const std::string& name) const {
  const auto found = values_.find(name);
  return found == values_.end() ? std::string() : found->second;
}

Status Journal::set(const std::string& name, const std::string& value) {
  if (get(name) == value) return failure_;
  assign(values_, name, value);
  unwritten_ += journal_line(name, value);
  const std::shared_ptr<Mutex> mutex = writing_;
  const Mutex::Guard guard(*mutex);
  if (failure_.ok() && !unwritten_.empty()) note(file_.append(std::exchange(unwritten_, {})));
  return failure_;
}

Status Journal::sync() {
  const std::shared_ptr<Mutex> mutex = writing_;
  const Mutex::Guard guard(*mutex);
  if (failure_.ok()) note(file_.sync());
  return failure_;
}

void Journal::note(const Status& status) {
  if (!status.ok()) failure_ = {Code::kNoSpace, status.message()};
}

}  // namespace drumlin::transfer

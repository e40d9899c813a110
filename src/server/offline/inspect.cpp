#include "server/offline/inspect.h"

#include <cstdio>

#include "bodies/log/explain.h"
#include "host/files/whole_files.h"
#include "host/host.h"
#include "host/operator.h"
#include "wal/explain.h"

namespace drumlin::server {
namespace {

constexpr size_t kInspectedHeadBytes = size_t{1} << 20;
// A log file or segment is full at up to 2 GiB, and its last write may go beyond that.
constexpr size_t kMaxInspectedBytes = size_t{2304} << 20;

Status explain_bytes(std::string_view bytes, bool records, const wal::Lines& print) {
  return bodies::is_segment(bytes) ? bodies::explain(bytes, records, print)
                                   : wal::explain(bytes, {records}, print);
}

Status inspect_file(const std::string& file, bool records, const wal::Lines& print) {
  // The beginning tells the kind, so that a large file of another kind is not read.
  if (host::is_file(file)) {
    DRUMLIN_ASSIGN(const std::string head, host::read_file_range(file, 0, kInspectedHeadBytes));
    Status kind = explain_bytes(head, false, [](const std::string&) {});
    if (kind.is(Code::kInvalidArgument)) return kind;
  }
  DRUMLIN_ASSIGN(const std::string bytes, host::read_file_up_to(file, kMaxInspectedBytes));
  return explain_bytes(bytes, records, print);
}

}  // namespace

int run_inspect(const std::vector<std::string>& files, bool records) {
  const auto print = [](const std::string& line) { std::printf("%s\n", line.c_str()); };
  int code = 0;
  for (const std::string& file : files) {
    if (files.size() > 1) print((&file == files.data() ? "== " : "\n== ") + file);
    const Status status = inspect_file(file, records, print);
    if (status.ok()) continue;
    std::fflush(stdout);
    std::fprintf(stderr, "drumlin: %s: %s\n", file.c_str(), status.message().c_str());
    code = 1;
  }
  return code;
}

}  // namespace drumlin::server

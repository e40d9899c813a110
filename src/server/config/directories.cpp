#include "server/config/directories.h"

#include <fmt/format.h>

#include <optional>
#include <utility>

#include "base/text/text.h"
#include "host/operator.h"
#include "server/config/config_file.h"

namespace drumlin::server {
namespace {

constexpr std::string_view kEllipsis = "...";
constexpr size_t kMaxPathBytes = 1024;

// The positions of the first pair of braces that has two dots between them.
std::optional<std::pair<size_t, size_t>> find_pattern(std::string_view word) {
  size_t open = std::string_view::npos;
  for (size_t at = 0; at < word.size(); ++at) {
    if (word[at] == '{') open = at;
    if (word[at] != '}' || open == std::string_view::npos) continue;
    if (word.substr(open, at - open).contains("..")) return std::pair(open, at);
    open = std::string_view::npos;
  }
  return std::nullopt;
}

Status too_many_directories() {
  return bad_input(fmt::format(
      "a server takes at most {} directories. For more drives, run a cluster, and give each node "
      "storage.drives: see docs/CAPACITY.md",
      kMaxDirectories));
}

// NOLINTNEXTLINE(misc-no-recursion): once for each pattern of a word of bounded length
Status expand_into(const std::string& word, std::vector<std::string>& out) {
  const auto braces = find_pattern(word);
  if (!braces) {
    out.push_back(word);
    return out.size() > kMaxDirectories ? too_many_directories() : Status();
  }
  const auto [open, close] = *braces;
  const std::string_view range = std::string_view(word).substr(open + 1, close - open - 1);
  const size_t dots = range.find(kEllipsis);
  const std::string_view from = range.substr(0, dots);
  const auto first = parse_unsigned(from);
  const auto last = dots == std::string_view::npos
                        ? std::nullopt
                        : parse_unsigned(range.substr(dots + kEllipsis.size()));
  if (!first || !last || *first > *last) {
    return bad_input(fmt::format(
        "{}: a range has two rising numbers with three dots between them, as in /d{{1...4}}",
        word));
  }
  if (*last - *first >= kMaxDirectories) return too_many_directories();
  const size_t width = from.starts_with('0') ? from.size() : 1;
  for (uint64_t step = 0; step <= *last - *first; ++step) {
    DRUMLIN_TRY(expand_into(fmt::format("{}{:0{}}{}", word.substr(0, open), *first + step, width,
                                        word.substr(close + 1)),
                            out));
  }
  return {};
}

}  // namespace

bool has_pattern(std::string_view word) {
  return find_pattern(word).has_value();
}

Result<std::vector<std::string>> expand_directories(const std::vector<std::string>& words) {
  std::vector<std::string> out;
  for (const std::string& word : words) {
    if (word.contains("://")) {
      return bad_input(word +
                       " is no directory: the nodes of a cluster of several machines are "
                       "cluster.nodes of its file (--config), see docs/CONFIGURING.md");
    }
    if (word.empty() || word.size() > kMaxPathBytes)
      return bad_input(fmt::format("a directory's path must have 1 to {} bytes", kMaxPathBytes));
    DRUMLIN_TRY(expand_into(word, out));
  }
  return out;
}

std::string plain_path(std::string_view path) {
  const std::string whole = path.starts_with('/')
                                ? std::string(path)
                                : fmt::format("{}/{}", host::absolute_path("."), path);
  std::string out;
  for (const std::string_view name : split(whole, '/')) {
    if (!name.empty() && name != ".") out += fmt::format("/{}", name);
  }
  return out.empty() ? "/" : out;
}

}  // namespace drumlin::server

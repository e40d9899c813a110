#include "salvage/report.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>

#include "shard/recovery/own_key.h"

namespace drumlin::salvage {

// Keys may contain line ends and escape sequences, so they are quoted.
std::string ShardReport::describe_losses() const {
  std::string text =
      fmt::format("shard {}: {}\n", shard,
                  exact ? "all rows are there" : "some rows were unreadable, and are rebuilt");
  const auto out = std::back_inserter(text);
  for (const std::string& object : losses.objects)
    fmt::format_to(out, "  not restored: {:?}\n", object);
  for (const LostRange& range : losses.ranges) {
    if (range.bucket.empty()) {
      text += "  whole buckets may be missing, and with them the cluster's own encryption key\n";
      continue;
    }
    fmt::format_to(out, "  bucket {}, keys between {} and {}: objects may be {}\n", range.bucket,
                   range.after.empty() ? "the start" : fmt::format("{:?}", range.after),
                   range.before.empty() ? "the end" : fmt::format("{:?}", range.before),
                   range.missing ? fmt::format("outdated; the shard lacks {}", *range.missing)
                                 : "missing or outdated");
  }
  for (const LostVersions& range : losses.versions) {
    fmt::format_to(
        out,
        "  bucket {}, keys from {} to {}: versions, their locks and delete markers may be "
        "missing or outdated\n",
        range.bucket, range.first.empty() ? "the start" : fmt::format("{:?}", range.first),
        range.last.empty() ? "the end" : fmt::format("{:?}", range.last));
  }
  const auto is_own_key = [](std::string_view name) {
    return name.starts_with(::drumlin::shard::kOwnKeyBucket);
  };
  if (std::ranges::any_of(losses.objects, is_own_key) ||
      std::ranges::any_of(losses.ranges, is_own_key, &LostRange::bucket)) {
    text +=
        "  the cluster's own encryption key may be lost. Unless a node has a copy and puts it "
        "back, restore a bucket from a backup before any object is encrypted\n";
  }
  if (losses.entries > 0) {
    fmt::format_to(out, "  {} entries of the log are lost; each may have been a write\n",
                   losses.entries);
  }
  for (const std::string& note : losses.notes)
    fmt::format_to(out, "  {}\n", note);
  return text;
}

}  // namespace drumlin::salvage

#include "backup/names.h"
#include <fmt/format.h>
#include <vector>
#include "base/check.h"
#include "base/text/text.h"

namespace drumlin::backup {

std::string_view name_prefix(FileName::Kind kind) {
  switch (kind) {
    case FileName::Kind::kCut:
      return "cuts/";
    case FileName::Kind::kPack:
      return "packs/";
    case FileName::Kind::kBase:
      return "bases/";
    case FileName::Kind::kRunMarker:
      return "runs/";
    case FileName::Kind::kPruneMarker:
      return "prunes/";
    case FileName::Kind::kHold:
      // Not a directory: one that root's restore created would be closed to the backup's owner.
      return "restore-";
  }
  DRUMLIN_UNREACHABLE("a kind of file out of range");
}

std::string FileName::text() const {
  const std::string_view prefix = name_prefix(kind);
  if (kind == Kind::kCut) return fmt::format("{}{:08}", prefix, number);
  if (kind == Kind::kPack) return fmt::format("{}{:016x}-{:06}", prefix, run, number);
  if (kind == Kind::kBase)
    return fmt::format("{}{:08}-{:016x}-{:08}", prefix, number, run, first_cut);
  return fmt::format("{}{:08}-{:016x}", prefix, number, run);
}

std::optional<FileName> parse_file_name(std::string_view text) {
  using Kind = FileName::Kind;
  for (const Kind kind :
       {Kind::kCut, Kind::kPack, Kind::kBase, Kind::kRunMarker, Kind::kPruneMarker, Kind::kHold}) {
    if (!text.starts_with(name_prefix(kind))) continue;
    const std::vector<std::string_view> parts = split(text.substr(name_prefix(kind).size()), '-');
    const auto part = [&](size_t i, int base) -> uint64_t {
      return i < parts.size() ? parse_unsigned(parts[i], base).value_or(0) : 0;
    };
    const FileName out = kind == Kind::kPack
                             ? FileName{kind, static_cast<uint32_t>(part(1, 10)), part(0, 16)}
                             : FileName{kind, part(0, 10), part(1, 16), part(2, 10)};
    if (out.text() == text && (kind != Kind::kBase || out.first_cut > 0)) return out;
  }
  return std::nullopt;
}

}  // namespace drumlin::backup

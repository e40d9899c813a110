#include "host/files/mounts.h"
#include "base/search.h"

#include <mntent.h>

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <memory>
#include <vector>

namespace drumlin::host {
namespace {

// An unreadable table has no mount points: containers have no such file.
std::vector<std::string> mount_points(const char* table) {
  const std::unique_ptr<FILE, int (*)(FILE*)> file(::setmntent(table, "r"), ::endmntent);
  std::vector<std::string> out;
  if (file == nullptr) return out;
  mntent entry{};
  char text[8192];
  while (::getmntent_r(file.get(), &entry, text, sizeof text) != nullptr) {
    std::string place = entry.mnt_dir;
    while (place.size() > 1 && place.back() == '/')
      place.pop_back();
    if (place.starts_with("/") && place != "/") out.push_back(std::move(place));
  }
  return out;
}

}  // namespace

std::string missing_mount(const std::string& path, const char* fstab, const char* mounts) {
  std::error_code error;
  std::string whole = std::filesystem::weakly_canonical(path, error).string();
  if (error) return {};
  if (!whole.ends_with('/')) whole += '/';
  const std::vector<std::string> mounted = mount_points(mounts);
  std::string deepest;
  for (const std::string& place : mount_points(fstab)) {
    if (whole.starts_with(place + "/") && place.size() > deepest.size()) deepest = place;
  }
  const bool there = contains(mounted, deepest);
  return there ? std::string() : deepest;
}

}  // namespace drumlin::host

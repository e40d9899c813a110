#include "host/files/mounts.h"
#include "base/search.h"

#include <mntent.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <memory>
#include <vector>

#include "host/error.h"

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

Result<DirectoryInfo> describe_directory(const std::string& path) {
  struct stat own {};
  struct stat parent {};
  if (::stat((path + "/.").c_str(), &own) != 0) return file_error("open", path, errno);
  const bool has_parent = ::stat((path + "/..").c_str(), &parent) == 0;
  return DirectoryInfo{own.st_dev, own.st_ino, has_parent ? parent.st_dev : own.st_dev,
                       ::access(path.c_str(), W_OK) == 0};
}

}  // namespace drumlin::host

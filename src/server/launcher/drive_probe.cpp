#include "server/launcher/drive_probe.h"

#include <utility>

#include "base/format/archive.h"
#include "host/files/mounts.h"
#include "host/host.h"
#include "host/operator.h"
#include "server/config/local_dir.h"

namespace drumlin::server {
namespace {

constexpr Duration kProbeInterval = 1s;
constexpr size_t kMaxLabelBytes = 60 << 10;  // two must fit into a message

}  // namespace

std::string DriveProbe::why_no_label() const {
  if (!error.empty()) return error;
  return has_label ? DriveLabel::decode(label).status().message() : "the label is missing";
}

DriveProbe probe_drive(const std::string& directory) {
  DriveProbe out;
  const auto text = host::read_file_up_to(drive_label_path(directory), kMaxLabelBytes);
  out.has_label = text.ok();
  if (text.ok()) out.label = *text;
  if (!text.ok() && !text.is(Code::kNotFound)) out.error = text.status().message();
  if (!text.ok()) out.missing_mount = host::missing_mount(directory);
  const auto own = host::describe_directory(directory);
  if (!own.ok()) {
    if (!own.is(Code::kNotFound)) out.error = own.status().message();
    return out;
  }
  out.exists = true;
  out.is_writable = own->is_writable;
  out.is_mount_point = own->parent_file_system != own->file_system;
  out.parent_file_system = own->parent_file_system;
  out.file_system = own->file_system;
  out.inode = own->inode;
  const std::string data = drive_data_dir(directory);
  if (const auto store = host::describe_directory(data);
      store.ok() && host::is_file(data + "/superblock")) {
    out.store_inode = store->inode;
  }
  if (text.ok()) return out;
  out.has_minio_data = host::is_directory(directory + "/.minio.sys");
  out.has_single_node = host::is_file(directory + "/superblock") || is_local_node(directory);
  return out;
}

Status write_label(const std::string& directory, const LabelOrder& order) {
  const DriveProbe now = probe_drive(directory);
  const DriveProbe& seen = order.seen;
  if (!now.error.empty() || now.label != seen.label || now.file_system != seen.file_system ||
      now.inode != seen.inode) {
    return {Code::kAborted, "the drive has changed meanwhile"};
  }
  return host::write_private_file(
      drive_label_path(directory), order.label,
      seen.has_label ? host::Existing::kReplace : host::Existing::kKeep);
}

void watch_drive(const std::string& directory, const host::MessagePipe& launcher) {
  std::string write_error;
  for (;;) {
    DriveProbe probe = probe_drive(directory);
    if (probe.has_label) write_error.clear();
    probe.write_error = write_error;
    (void)launcher.send(encode_plain(probe));
    const std::optional<std::string> message = launcher.receive(kProbeInterval);
    if (!message) continue;
    const LabelOrder order = decode_plain<LabelOrder>(*message, "an order").value();
    write_error = write_label(directory, order).message();
  }
}

}  // namespace drumlin::server

#include "node/secrets/record.h"

#include <algorithm>

#include "node/recovery/checked_file.h"

namespace drumlin::node {
namespace {

constexpr const char* kRotationPath = "rotation";
constexpr const char* kNewRotationPath = "rotation.new";
constexpr std::string_view kRotationMagic = "DrRo";

Result<std::string> read_rotation_payload(Disk& disk) {
  DRUMLIN_ASSIGN(const auto file, disk.open(kRotationPath, OpenMode::kRead));
  DRUMLIN_ASSIGN(const uint64_t size, file->size());
  std::string bytes(size, '\0');
  DRUMLIN_TRY(file->read_at(0, bytes).status());
  return checked_payload_of(bytes, kRotationPath, kRotationMagic);
}

}  // namespace

Result<RotationRecord> read_rotation_record(Runtime& runtime) {
  const auto payload = read_rotation_payload(runtime.disk());
  if (payload.is(Code::kNotFound)) return RotationRecord();
  if (!payload.ok()) {
    return payload.status().with_suffix(
        ". Delete it from the data directory. If root's access key was ever changed, also set "
        "auth.first_access_key. If the last start had cluster.new_secret, start once more with "
        "both secrets");
  }
  Reader in(*payload);
  RotationRecord out;
  std::ranges::copy(in.raw(out.next_cluster_id.size()), out.next_cluster_id.begin());
  out.first_access_key = in.bytes();
  while (in.remaining() >= sizeof(rpc::ClusterId))
    std::ranges::copy(in.raw(sizeof(rpc::ClusterId)),
                      out.former_cluster_ids.emplace_back().begin());
  return out;
}

Result<std::vector<rpc::ClusterId>> cluster_ids_of_disks(Runtime& runtime, const Config& config) {
  DRUMLIN_ASSIGN(RotationRecord record, read_rotation_record(runtime));
  std::vector<rpc::ClusterId> out = std::move(record.former_cluster_ids);
  out.push_back(config.cluster_id());
  if (config.cluster_secrets().size() > 1)
    out.push_back(config.id_of_founders(config.new_cluster_secret, config.members));
  return out;
}

Status keep_owner_key(Runtime& runtime, Config& config) {
  DRUMLIN_ASSIGN(const RotationRecord record, read_rotation_record(runtime));
  const std::string& recorded = record.first_access_key;
  if (config.first_access_key.empty()) config.first_access_key = recorded;
  const std::string& so_far = recorded.empty() ? config.access_key : recorded;
  if (config.root_keys().size() == 1 || config.owner_key() == so_far) return {};
  return {Code::kFailedPrecondition,
          "auth.first_access_key is not the access key from which root's owner ID has derived so "
          "far: correct it"};
}

Status record_rotation(Runtime& runtime, const Config& config) {
  const std::vector<std::string> secrets = config.cluster_secrets();
  if (secrets.size() == 1 && config.first_access_key.empty()) return {};
  std::string payload(as_view(config.id_of_founders(secrets.back(), config.members)));
  Writer(payload).bytes(config.first_access_key);
  DRUMLIN_ASSIGN(RotationRecord last, read_rotation_record(runtime));
  std::vector<rpc::ClusterId>& former = last.former_cluster_ids;
  if (secrets.size() > 1 && std::ranges::count(former, config.cluster_id()) == 0)
    former.push_back(config.cluster_id());
  for (const rpc::ClusterId& id : former)
    payload += as_view(id);
  // So that a node can start on a full disk.
  const auto present = read_rotation_payload(runtime.disk());
  if (present.ok() && *present == payload) return {};
  const std::string bytes = checked_file_of(kRotationMagic, payload);
  Disk& disk = runtime.disk();
  DRUMLIN_ASSIGN(const auto file, disk.open(kNewRotationPath, OpenMode::kCreate));
  DRUMLIN_TRY(file->truncate(0));
  DRUMLIN_TRY(file->write_and_sync(0, bytes));
  DRUMLIN_TRY(disk.rename(kNewRotationPath, kRotationPath));
  return disk.sync_dir("");
}

}  // namespace drumlin::node

#include "server/config/drive_label.h"

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <exception>

#include "host/host.h"
#include "host/operator.h"
#include "server/config/directories.h"

namespace drumlin::server {
namespace {

constexpr int kLabelFormat = 1;

// Throws if a member is missing, or has another type.
Result<DriveLabel> label_from(const boost::json::value& json) {
  if (json.at("format").to_number<int>() != kLabelFormat)
    return Status(Code::kUnsupported, "the label is of a later release");
  const auto text = [&](const char* name) { return std::string(json.at(name).as_string()); };
  DriveLabel out{{.id = text("machine"),
                  .places = {},
                  .cluster_name = text("cluster_name"),
                  .shards = json.at("shards").to_number<uint32_t>(),
                  .kv_engine = text("kv"),
                  .cluster_secret = text("cluster_secret"),
                  .access_key = text("access_key"),
                  .secret_key = text("secret_key"),
                  .as_minio = json.at("as_minio").as_bool()},
                 NodeId(json.at("node").to_number<uint32_t>()),
                 json.at("used").as_bool()};
  for (const boost::json::value& place : json.at("drives").as_array()) {
    out.machine.places.push_back(
        {std::string(place.at("path").as_string()), place.at("mount_point").as_bool()});
  }
  const size_t drives = out.machine.places.size();
  if (drives < kMinDirectories || drives > kMaxDirectories || out.node == NodeId() ||
      out.node.value() > drives) {
    return Status(Code::kCorrupt, "the label is damaged");
  }
  return out;
}

}  // namespace

std::string DriveLabel::encode() const {
  boost::json::array drives;
  for (const MachineRecord::Place& place : machine.places) {
    drives.push_back(
        boost::json::object{{"path", place.path}, {"mount_point", place.is_mount_point}});
  }
  const boost::json::object out{{"format", kLabelFormat},
                                {"access_key", machine.access_key},
                                {"secret_key", machine.secret_key},
                                {"machine", machine.id},
                                {"node", node.value()},
                                {"used", is_used},
                                {"drives", std::move(drives)},
                                {"cluster_name", machine.cluster_name},
                                {"cluster_secret", machine.cluster_secret},
                                {"shards", machine.shards},
                                {"kv", machine.kv_engine},
                                {"as_minio", machine.as_minio}};
  return boost::json::serialize(out) + "\n";
}

Result<DriveLabel> DriveLabel::decode(std::string_view text) {
  try {
    return label_from(boost::json::parse(text));
  } catch (const std::exception&) {
    return Status(Code::kCorrupt, "the label is damaged");
  }
}

std::string drive_home(const std::string& directory) {
  return directory + "/.drumlin";
}

std::string drive_label_path(const std::string& directory) {
  return drive_home(directory) + "/drive.json";
}

std::string drive_data_dir(const std::string& directory) {
  return drive_home(directory) + "/data";
}

Result<DriveLabel> read_drive_label(const std::string& directory) {
  DRUMLIN_ASSIGN(const std::string text, host::read_file(drive_label_path(directory)));
  auto label = DriveLabel::decode(text);
  if (!label.ok()) return label.status().with_context(drive_label_path(directory));
  return label;
}

// A label that this user may not read counts too, so that the error says so.
bool has_drive_label(const std::string& directory) {
  return host::is_file(drive_label_path(directory)) ||
         (host::is_directory(drive_home(directory)) &&
          !host::list_directory(drive_home(directory)).ok());
}

}  // namespace drumlin::server

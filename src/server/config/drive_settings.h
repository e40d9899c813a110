// The settings of the nodes of a server on several directories. They are the founders of a cluster
// on loopback, and share the S3 port and the API port. Pure, unless a function says that it blocks.
#pragma once

#include <string>

#include "server/config/config_file.h"
#include "server/config/drive_label.h"

namespace drumlin::server {

// kInvalidArgument for a setting that such a server cannot obey.
Status check_settings_for_drives(const Settings& given);

// The record for a first start on `given.directories`, with a new id and secrets. Its places are
// still empty.
MachineRecord new_machine_record(const Settings& given);

// The record as it should be after a start with these settings: a key that was retired must not
// come back at a start without any.
MachineRecord with_given_secrets(MachineRecord record, const Settings& given);

// Changes the settings that have other defaults there, unless they were given.
void apply_defaults_for_drives(Settings& settings, size_t drives);
// What all nodes have in common, validated, with the id and the ports of node 1.
Result<Settings> machine_settings(const Settings& given, const MachineRecord& record);
// Those of one node. `common` is from machine_settings().
Settings node_settings(Settings common, const std::string& directory, NodeId node);

// For a command: takes the keys that it lacks from the first of its directories that has any. With
// several directories, also the addresses that it was not given. Blocks.
Status find_server_on_drives(Settings& settings);

}  // namespace drumlin::server

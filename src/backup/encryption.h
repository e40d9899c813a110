// Authenticated encryption of the files of a backup (docs/formats/backup.md).
//
// A file is encrypted in segments, so that a range can be read alone. Its key depends on the
// operator's key, the backup's name, the file's name and a random salt. So a segment is valid only
// at its own position in its own file.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include "backup/files.h"
#include "runtime/runtime.h"

namespace drumlin::backup {

// The 32 bytes of a key, from a file with 64 hexadecimal digits or base64. kInvalidArgument.
Result<std::string> parse_key(std::string_view file);

// 64 hexadecimal digits that identify the key for this backup, and do not reveal it.
std::string key_check(std::string_view key, std::string_view backup);

// Encrypts the contents of files, not their names. Reads fail with kCorrupt for altered, swapped
// and truncated files. list() gives the stored sizes. `runtime` and `stored` must outlive it.
std::unique_ptr<Medium> encrypted_medium(Runtime& runtime, Medium& stored, std::string_view key,
                                         std::string_view backup);

// What that medium does with the bytes, without I/O. `backup_key` comes from backup_key_of().
inline constexpr size_t kSaltBytes = 16;
std::string backup_key_of(std::string_view key, std::string_view backup);
std::string encrypt_file(std::string_view backup_key, std::string_view name, std::string_view salt,
                         std::string_view plain);
// Decrypts consecutive segments, of which the first has the number `first`. With `to_end` they
// must include the file's last one. kCorrupt.
Result<std::string> decrypt_segments(std::string_view backup_key, const std::string& name,
                                     uint64_t first, std::string_view stored, bool to_end);

}  // namespace drumlin::backup

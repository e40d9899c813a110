// The file `drumlin-backup`: the name of a backup, its format, and which key it needs. It is the
// only file that is not encrypted.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include "backup/files.h"
#include "runtime/runtime.h"

namespace drumlin::backup {

inline constexpr char kHeaderFile[] = "drumlin-backup";

struct Header {
  // 2 if the backup is encrypted or was pruned. Others keep 1, so that 0.1.0 can still use them.
  uint32_t format = 1;
  std::string name = {};       // of the backup as a consumer: 16 hexadecimal digits
  std::string key_check = {};  // see key_check(); empty: it is not encrypted
  bool operator==(const Header&) const = default;
};
std::string encode_header(const Header& header);
// kCorrupt. kUnsupported: a later format.
Result<Header> parse_header(std::string_view text);

// Needs no key. Yields. kNotFound: there is no backup.
Result<std::string> read_name(Medium& medium);

// A backup whose key was checked. `key` is that of parse_key(), or empty for a backup that is not
// encrypted. `runtime` and `medium` must outlive it. Calls that return a status yield.
class OpenBackup {
 public:
  // Writes nothing. kNotFound: there is no backup. kInvalidArgument: the key is wrong or missing,
  // or the backup takes none.
  static Result<OpenBackup> open(Runtime& runtime, Medium& medium, std::string_view key);
  static Result<OpenBackup> open_or_create(Runtime& runtime, Medium& medium, std::string_view key);

  const std::string& name() const { return header_.name; }
  // Encrypts and decrypts if the backup has a key.
  Medium& files() const { return encrypted_ ? *encrypted_ : *stored_; }
  // From now on, releases that do not know bases refuse the backup.
  Status raise_format();

 private:
  OpenBackup(Runtime& runtime, Medium& medium, Header header, std::string_view key);

  Header header_;
  Medium* stored_;
  std::unique_ptr<Medium> encrypted_;
};

}  // namespace drumlin::backup

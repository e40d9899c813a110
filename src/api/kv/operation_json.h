// The JSON of operations on several keys. Internal to the room.
//
//   place      {"namespace": N, "key": K} or {"bucket": B, "key": K}
//   range      in a transaction, "prefix" instead of "key", and the parameters of a list; as a
//              condition "absent", "present" or "digest"; as a write "delete"
//   condition  "version": V, "created": V, "absent": true or "present": true, beside the place
//   write      "value": TEXT, "value_base64": BYTES, "add": NUMBER, "delete": true,
//              "copy_from": SOURCE or "move_from": SOURCE, a place and maybe its "version";
//              for objects "content_type" and "metadata": {NAME: TEXT}, which without a value
//              replace the metadata of the existing object
#pragma once

#include <boost/json/object.hpp>
#include <cstddef>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "api/json_reader.h"
#include "api/kv/operation_list.h"
#include "base/status.h"
#include "store/transactions.h"

namespace drumlin::api {

// The body of a batch or a transaction.
struct Operations {
  std::vector<store::GetObjects::Name> reads;
  // Of a transaction: its conditions, then its writes. Of a batch: all but its reads.
  OperationList others;
  size_t conditions = 0;
  std::vector<bool> is_read;  // of a batch: for each of its operations
  // For each condition of a transaction, or each of `others` of a batch: it writes nothing, and
  // demands that its key is absent.
  std::vector<bool> checks_absence;
  std::vector<store::RangeOperation> ranges;
  // By "reads", "conditions" and "writes": the positions of ranges, and their indexes in `ranges`.
  std::map<std::string, std::map<size_t, size_t>, std::less<>> ranges_in;
  std::string name;
  bool explain = false;
  // For estimates of memory.
  size_t value_bytes = 0;
  size_t metadata_entries = 0;

  size_t ranges_of(std::string_view list) const;
  // Equal for bodies with the same operations, however their JSON is formatted.
  std::string digest() const;
};

// Errors are those of JsonReader.
class OperationsReader {
 public:
  enum class Kind : unsigned char { kBatch, kTransaction };
  static constexpr size_t kMaxOperations = 10'000;  // of each list
  explicit OperationsReader(Kind kind);

  Status write(std::string_view piece) { return json_.write(piece); }
  Result<Operations> finish();

 private:
  Status add(std::string_view list, const boost::json::object& item);
  Status add_range(std::string_view list, const boost::json::object& item);
  Status add_to_transaction(std::string_view list, store::Operation operation);

  const Kind kind_;
  JsonReader json_;
  Operations out_;
  std::string needs_namespace_;  // the first key that names no namespace or bucket
};

// "value" or "value_base64".
void put_value_into(std::string_view value, boost::json::object& out);

}  // namespace drumlin::api

#include "api/json_writer.h"

#include <boost/json/serialize.hpp>

namespace drumlin::api {
namespace {

constexpr size_t kMaxUnsentBytes = 1 << 20;

}  // namespace

void JsonWriter::add_name(std::string_view name) {
  unsent_.append(empty_ ? "\"" : ",\"").append(name).append("\":");
  empty_ = false;
}

void JsonWriter::add_value(const boost::json::value& value) {
  if (unsent_.size() >= kMaxUnsentBytes) {
    if (!chunked_) exchange_.begin_chunked(head_of(status_, kJson)).ignore();
    chunked_ = true;
    exchange_.write(unsent_).ignore();
    unsent_.clear();
  }
  unsent_ += boost::json::serialize(value);
}

void JsonWriter::add(std::string_view name, const boost::json::value& value) {
  add_name(name);
  add_value(value);
}

void JsonWriter::add_list(std::string_view name, size_t count,
                          const std::function<boost::json::value(size_t)>& item) {
  add_name(name);
  unsent_ += '[';
  for (size_t i = 0; i < count; ++i) {
    if (i > 0) unsent_ += ',';
    add_value(item(i));
  }
  unsent_ += ']';
}

void JsonWriter::finish() {
  unsent_ += "}\n";
  if (!chunked_) return exchange_.respond(head_of(status_, kJson), unsent_).ignore();
  if (exchange_.write(unsent_).ok()) exchange_.finish().ignore();
}

}  // namespace drumlin::api

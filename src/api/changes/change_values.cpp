#include "api/changes/change_values.h"

#include "auth/access.h"
#include "base/hash/digest.h"
#include "base/text/utf8.h"
#include "observe/log.h"

namespace drumlin::api {
namespace {

bool leaves_value(const shard::Event& event) {
  return event.what == shard::Event::What::kWritten || event.what == shard::Event::What::kDescribed;
}

// The writes of one entry share their version, so only the last one of a key has the stored value.
bool is_overwritten_in_entry(std::span<const feed::Change> changes, size_t index) {
  const feed::Change& change = changes[index];
  for (const feed::Change& later : changes.subspan(index + 1)) {
    if (later.index != change.index) break;
    if (later.event->key == change.event->key) return true;
  }
  return false;
}

}  // namespace

Status may_read_values(const KvCall& call, std::string_view bucket, uint64_t owner,
                       std::span<const feed::Change> changes) {
  const auth::Access access = call.as("kv:GetValue").access;
  for (const feed::Change& change : changes) {
    const std::string& key = change.event->key;
    if (!leaves_value(*change.event) || auth::authorize(access, {bucket, owner, key}).ok())
      continue;
    return {Code::kPermissionDenied,
            "values=true needs the permission kv:GetValue, which you lack for the key " +
                api::in_quotes(observe::json_safe(key)) +
                ": follow a narrower prefix, or no values"};
  }
  return {};
}

Status add_value(const KvCall& call, const std::string& bucket,
                 std::span<const feed::Change> changes, size_t index, schema::Change& out) {
  const auto put = [&](std::string_view value) {
    if (valid_utf8(value)) out.value = value;
    if (!out.value) out.value_base64 = base64_encode(value);
  };
  const shard::Event& event = *changes[index].event;
  if (!leaves_value(event)) return {};
  if (event.value) {
    put(*event.value);
    return {};
  }
  call.runtime.probe("changes.value_read_from_key");
  DRUMLIN_ASSIGN(const store::Memory memory, call.take_memory(event.size));
  const auto got =
      call.ask("kv:GetValue", store::GetObject{bucket, event.key, true, {}, event.size});
  if (!got.is(Code::kNotFound)) DRUMLIN_TRY(got.status());
  const bool current = got.ok() && got->found && got->version == event.version &&
                       got->body.size() == event.size && !is_overwritten_in_entry(changes, index);
  if (current) put(got->body.view());
  out.superseded = !current;
  return {};
}

}  // namespace drumlin::api

#include "sim/explain/transaction_recorder.h"

#include <vector>

#include "base/text/text.h"
#include "sim/explain/recorder.h"
#include "sim/explain/words.h"

namespace drumlin::sim {

TransactionRecorder::TransactionRecorder(Recorder& recorder, Cluster& cluster)
    : recorder_(recorder), site_(cluster.site()), commands_(cluster) {
  commands_.listen([this](const Entry& entry) { applied(entry); });
}

void TransactionRecorder::applied(const Entry& entry) {
  const auto reply = shard::decode_reply(entry.reply);
  if (!reply.ok() || recorder_.is_over()) return;
  const shard::Payload& payload = entry.command.payload;
  if (const auto* const command = get_if<shard::Prepare>(&payload)) {
    // A repeated command gets the reply of its first entry.
    if (reply->code != Code::kOk || reply->version == entry.index.value())
      prepare(entry, *command, *reply);
  } else if (const auto* const decide = get_if<shard::Decide>(&payload)) {
    if (reply->code == Code::kOk || reply->code == Code::kAborted)
      end(entry, decide->id, reply->code == Code::kOk);
  } else if (const auto* const finish = get_if<shard::Finish>(&payload)) {
    if (reply->code == Code::kOk) end(entry, finish->id, finish->commit);
  }
}

void TransactionRecorder::prepare(const Entry& entry, const shard::Prepare& prepare,
                                  const shard::Reply& reply) {
  const std::string writes = operation_words(prepare.operations);
  if (reply.code != Code::kOk) {
    const bool is_locked =
        reply.detail == shard::Detail::kLocked || reply.detail == shard::Detail::kConflict;
    if (!prepared_.contains({entry.group, prepare.id}))
      add(entry, prepare.id, is_locked ? "refused: a key is locked" : "refused", writes);
    return;
  }
  std::vector<std::string> keys;
  keys.reserve(prepare.operations.size());
  for (const shard::Operation& operation : prepare.operations)
    keys.push_back(operation.range ? "a range" : operation.key);
  prepared_.emplace(entry.group, prepare.id);
  add(entry, prepare.id, "prepared", writes, shortened(join(keys)));
}

void TransactionRecorder::end(const Entry& entry, const txn::TransactionId& id, bool commits) {
  if (prepared_.erase({entry.group, id}) > 0) add(entry, id, commits ? "committed" : "aborted");
}

void TransactionRecorder::add(const Entry& entry, const txn::TransactionId& id,
                              std::string_view state, std::string_view writes,
                              std::string_view locks) {
  recorder_.transactions.add({recorder_.now(), recorder_.shard_number(site_, entry.group.value()),
                              recorder_.text(id.to_string()), recorder_.text(recorder_.name_of(id)),
                              recorder_.text(state), recorder_.text(writes),
                              recorder_.text(locks)});
}

}  // namespace drumlin::sim

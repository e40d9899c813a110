#include "sim/rigs/shards/shard_log.h"

#include <fmt/format.h>

#include "kv/memory/memory.h"

namespace drumlin::sim::routers {

ShardLog::ShardLog(Environment& environment, uint32_t number, NodeId leader, Listener listener,
                   const Image* image)
    : environment_(environment),
      number_(number),
      listener_(std::move(listener)),
      rows_(kv::make_memory()),
      leader_(leader) {
  if (image != nullptr) {
    DRUMLIN_CHECK(rows_->write(image->rows, kv::Access::kBlocking).ok());
    bodies_ = image->bodies;
    term_ = image->term;
  }
  reload();
  if (image != nullptr) return;
  const shard::RaiseLevel raise{shard::kNewestLevel, std::string(shard::kFeatures.back())};
  append(shard::encode(shard::command_of(raise)))->ready = true;
}

ShardLog::Image ShardLog::image() const {
  Image out{{}, bodies_, term_};
  for (const auto row = rows_->cursor({}, {}); row->valid(); row->next())
    out.rows.put(row->key(), std::string(row->value()));
  return out;
}

std::unique_ptr<shard::Shard> ShardLog::load() const {
  auto out = std::make_unique<shard::Shard>(number_, 1);
  out->set_probes(&environment_);
  const Status loaded = out->load(*rows_);
  DRUMLIN_CHECK(loaded.ok(), loaded.to_string());
  return out;
}

EntryPtr ShardLog::append(std::string command) {
  shard::stamp(command, environment_.wall());
  const auto entry = std::make_shared<Entry>(environment_);
  entry->command = std::move(command);
  uncommitted_.push_back(entry);
  return entry;
}

void ShardLog::apply_ready() {
  while (!uncommitted_.empty() && uncommitted_.front()->ready) {
    const EntryPtr entry = std::move(uncommitted_.front());
    uncommitted_.pop_front();
    entry->finish(apply(entry->command));
  }
}

void ShardLog::elect(NodeId leader, size_t kept) {
  leader_ = leader;
  for (const EntryPtr& entry : std::exchange(uncommitted_, {})) {
    if (kept == 0) {
      entry->finish(Status(Code::kUnavailable, "superseded by another leader"));
      continue;
    }
    --kept;
    apply(entry->command);
    entry->finish(Status(Code::kOutcomeUnknown, "the leader changed"));
  }
  term_ = term_ + 1;
  apply({});
}

std::string ShardLog::apply(std::string_view command) {
  const LogIndex index = state_->applied() + 1;
  kv::Batch batch;
  auto applied = state_->apply(*rows_, batch, index, term_, command);
  DRUMLIN_CHECK(applied.ok(), applied.status().to_string());
  store_bodies(applied->bodies);
  DRUMLIN_CHECK(rows_->write(batch, kv::Access::kBlocking).ok());
  const bool unlocked = state_->commit_applied();
  after_entry({number_, index.value(), command, *applied, unlocked});
  return std::move(applied->reply);
}

// Runs after each entry, when state_ and rows_ both have it.
void ShardLog::after_entry(const AppliedEntry& entry) {
  listener_(entry);
}

void ShardLog::store_bodies(const std::vector<shard::BodyEffect>& effects) {
  for (const shard::BodyEffect& effect : effects) {
    const BodyKey key{effect.id.index, effect.id.ordinal};
    const bool done =
        effect.put ? bodies_.emplace(key, effect.bytes).second : bodies_.erase(key) == 1;
    if (environment_.check(done)) continue;
    environment_.fail(fmt::format("shard {} {} the body of entry {} twice", number_,
                                  effect.put ? "stores" : "deletes", key.first));
  }
}

std::string ShardLog::body_of(const shard::ObjectRecord& object) const {
  if (object.size == 0) return {};
  const auto body = bodies_.find({object.body.index, object.body.ordinal});
  if (environment_.check(body != bodies_.end())) return body->second;
  environment_.fail(fmt::format("shard {} has deleted the body of {}, which a row still has",
                                number_, object.attributes.etag));
  return {};
}

Result<replica::QueryReply> ShardLog::query(const replica::QueryRequest& request) const {
  replica::QueryReply out;
  shard::QueryBodies in_records;
  DRUMLIN_ASSIGN(out.reply, state_->query(*rows_, request.query, shard::kMaxListedBytes,
                                          shard::Shard::Cache::kUse, &in_records));
  const auto bytes_of = [&](size_t i, const shard::ObjectRecord& object) {
    return in_records.values.at(i).empty() ? body_of(object) : in_records.values[i];
  };
  if (!request.want_body) return out;
  std::string bodies;
  if (shard::is_for_several(request.query)) {
    DRUMLIN_ASSIGN(const auto found, shard::decode_get_objects_reply(out.reply));
    for (size_t i = 0; i < found.items.size(); ++i) {
      if (found.items[i].object) bodies += bytes_of(i, *found.items[i].object);
    }
  } else {
    DRUMLIN_ASSIGN(const auto object, shard::object_in_reply(out.reply));
    out.body_left_out = object && object->size > request.max_body;
    if (object && !out.body_left_out) bodies = bytes_of(0, *object);
  }
  out.body = Blob(std::move(bodies));
  return out;
}

}  // namespace drumlin::sim::routers

#include "sim/check/history.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <tuple>

#include "shard/placement.h"

namespace drumlin::sim {
namespace {

std::string name_of(std::string_view bucket, std::string_view key) {
  return fmt::format("{}/{}", bucket, key);
}

std::string show(const std::optional<History::Value>& value) {
  return value ? fmt::format("{} ({}, {} bytes)", value->id, value->etag, value->size) : "nothing";
}

std::string id_in(const shard::ObjectAttributes& attributes) {
  for (const auto& [name, text] : attributes.user) {
    if (name == "id") return text;
  }
  return {};
}

bool writes_object(const shard::Payload& payload) {
  return shard::put_of(payload) != nullptr || shard::delete_of(payload) != nullptr ||
         holds_alternative<shard::SetTags>(payload);
}

// The same rule as in router/buckets/buckets.cpp.
bool visible(const shard::BucketRecord& record) {
  return record.state != shard::BucketState::kCreating &&
         record.state != shard::BucketState::kRemoving;
}

}  // namespace

uint32_t History::shard_of(std::string_view bucket, std::string_view key) const {
  if (const std::string tags = tags_of(""); bucket.starts_with(tags)) {
    bucket.remove_prefix(tags.size());
  }
  return shard::shard_of(bucket, key, std::min<uint32_t>(16, shards_), shards_);
}

History::Start History::begin(std::string_view bucket, std::string_view key) const {
  Start start{floor_, {}, 0};
  for (uint32_t s = 0; s < shards_; ++s)
    start.committed.push_back(raft_.committed(GroupId(s)));
  const auto known = key_floor_.find(name_of(bucket, key));
  if (known != key_floor_.end()) start.key_floor = known->second;
  return start;
}

History::Window History::window(const Start& start, uint32_t shard) const {
  return {start.committed[shard], raft_.committed(GroupId(shard))};
}

LogIndex History::entry_of(uint32_t shard, uint64_t version) {
  Entries& entries = entries_[shard];
  const auto& log = raft_.history(GroupId(shard));
  for (auto next = log.upper_bound(entries.read); next != log.end(); ++next) {
    entries.read = next->first;
    const auto command = shard::decode_command(next->second.command);
    const auto reply = shard::decode_reply(next->second.reply);
    // A retry has the reply of an earlier entry, which stays.
    if (command.ok() && reply.ok() && reply->code == Code::kOk && writes_object(command->payload))
      entries.by_version.try_emplace(reply->version, next->first);
  }
  const auto found = entries.by_version.find(version);
  return found == entries.by_version.end() ? LogIndex() : found->second;
}

// Works without the log. The version of a missing key is that of its shard's last delete.
void History::check_floor(const Start& start, std::string_view bucket, std::string_view key,
                          uint64_t version, bool write) {
  verdict_.evaluated("floor");
  const uint32_t shard = shard_of(bucket, key);
  const uint64_t known = write ? start.floor[shard] : start.key_floor;
  if (write ? version <= known : version < known) {
    verdict_.safety("floor",
                    fmt::format("{} of {} got version {}, but {} was known before it began",
                                write ? "write" : "read", name_of(bucket, key), version, known));
  }
  floor_[shard] = std::max(floor_[shard], version);
  uint64_t& floor = key_floor_[name_of(bucket, key)];
  floor = std::max(floor, version);
}

void History::wrote(const Start& start, std::string_view bucket, std::string_view key,
                    std::optional<Value> value, Outcome outcome, uint64_t version) {
  const uint32_t shard = shard_of(bucket, key);
  if (outcome == Outcome::kDone) check_floor(start, bucket, key, version, /*write=*/true);
  writes_.push_back({std::string(bucket), std::string(key), std::move(value), outcome, version,
                     window(start, shard)});
}

void History::copied(const Start& start, std::string_view bucket, std::string_view key, Value value,
                     Outcome outcome, uint64_t version) {
  wrote(start, bucket, key, std::move(value), outcome, version);
  writes_.back().keeps_id = true;
  ++copies_[name_of(bucket, key)];
}

void History::read(const Start& start, std::string_view bucket, std::string_view key,
                   std::optional<Value> value, uint64_t version) {
  check_floor(start, bucket, key, version, /*write=*/false);
  reads_.push_back({std::string(bucket), std::string(key), std::move(value), false, version,
                    window(start, shard_of(bucket, key))});
}

void History::read_size(const Start& start, std::string_view bucket, std::string_view key,
                        uint64_t size, uint64_t version) {
  check_floor(start, bucket, key, version, /*write=*/false);
  reads_.push_back({std::string(bucket), std::string(key), Value{"", "", size}, true, version,
                    window(start, shard_of(bucket, key))});
}

void History::listed(const Start& start, std::string_view bucket, Page page) {
  std::vector<Window> windows;
  for (uint32_t s = 0; s < shards_; ++s)
    windows.push_back(window(start, s));
  lists_.push_back({std::string(bucket), std::move(page), std::move(windows)});
}

std::string History::Page::common_prefix(std::string_view key) const {
  if (delimiter.empty() || !key.starts_with(prefix)) return {};
  const size_t at = key.find(delimiter, prefix.size());
  return at == std::string_view::npos ? "" : std::string(key.substr(0, at + delimiter.size()));
}

bool History::Page::before_page(std::string_view key) const {
  return key <= after || (after_is_prefix && key.starts_with(after));
}

std::pair<std::string, bool> History::Page::last() const {
  if (items.empty() || (!prefixes.empty() && prefixes.back() > items.back().key))
    return {prefixes.back(), true};
  return {items.back().key, false};
}

void History::Page::goes_on_after(const Page& page) {
  std::tie(after, after_is_prefix) = page.last();
}

void History::saw_bucket(const Start& start, std::string_view bucket, bool is_visible) {
  seen_.push_back({std::string(bucket), is_visible, window(start, shard::kCatalogueShard)});
}

void History::note_bucket(LogIndex index, const shard::Command& command,
                          const shard::Reply& reply) {
  const auto note = [&](const std::string& name) {
    buckets_[name][index] = reply.bucket && visible(*reply.bucket);
    is_being_created_[name][index] =
        reply.bucket && reply.bucket->state == shard::BucketState::kCreating;
  };
  command.payload.visit([&](const auto& payload) {
    if constexpr (requires { payload.name; }) {
      // An answer with the record shows the state; a refusal without it shows that there is
      // none.
      if (reply.bucket || reply.code == Code::kOk || reply.code == Code::kNotFound) {
        note(payload.name);
      }
    }
  });
}

bool History::note_effect(uint32_t shard, LogIndex index, const RaftChecker::Applied& applied) {
  if (applied.command.empty()) return true;
  const auto command = shard::decode_command(applied.command);
  const auto reply = shard::decode_reply(applied.reply);
  if (!command.ok() || !reply.ok()) return false;
  // A repeated number is answered from the session, without effect.
  const shard::Session& session = command->session;
  if (reply->detail == shard::Detail::kSession) return true;
  // A command that met a lock is proposed again under its number, and may then take effect.
  if (session.node != 0 && !shard::was_locked(applied.reply) &&
      !sessions_.insert({{session.node, session.boot}, {shard, session.number}}).second) {
    return true;
  }
  if (told_before(shard, index, *command, *reply, applied.reply)) return true;
  command->payload.visit([&](const auto& payload) {
    if constexpr (requires { payload.operations; }) {
      for (const shard::Operation& op : payload.operations)
        transacted_.insert(name_of(op.bucket, op.key));
    } else if constexpr (requires { payload.onto; }) {  // AppendWorkload judges these objects
      transacted_.insert(name_of(payload.bucket, payload.key));
    }
  });
  check_condition(shard, index, *command, *reply);
  if (const auto* put = shard::put_of(command->payload)) {
    if (reply->code != Code::kOk || transacted_.contains(name_of(put->bucket, put->key)))
      return true;
    Value value = value_of(shard, *put, command->payload);
    effects_[value.id].push_back(name_of(put->bucket, put->key));
    objects_[name_of(put->bucket, put->key)][index] = std::move(value);
    const auto* whole = get_if<shard::CompleteUpload>(&command->payload);
    note_tags(put->bucket, put->key, index,
              whole != nullptr ? uploads_.at({shard, whole->upload}).tags : put->attributes.tags);
  } else if (const auto* del = shard::delete_of(command->payload)) {
    if (reply->code != Code::kOk) return true;
    objects_[name_of(del->bucket, del->key)][index] = std::nullopt;
    objects_[name_of(tags_of(del->bucket), del->key)][index] = std::nullopt;
  } else if (const auto* set = get_if<shard::SetTags>(&command->payload)) {
    if (reply->code != Code::kOk || transacted_.contains(name_of(set->bucket, set->key)))
      return true;
    auto& states = objects_[name_of(set->bucket, set->key)];
    states[index] = states.rbegin()->second;
    note_tags(set->bucket, set->key, index, set->tags);
    if (!set->tags.empty())
      effects_[set->tags.front().second].push_back(name_of(tags_of(set->bucket), set->key));
  } else if (reply->code == Code::kOk) {
    note_parts(shard, *command, *reply);
  }
  if (shard == shard::kCatalogueShard) {
    note_bucket(index, *command, *reply);
    note_owner(index, *command, *reply);
  }
  return true;
}

void History::note_tags(std::string_view bucket, std::string_view key, LogIndex index,
                        const shard::Pairs& tags) {
  objects_[name_of(tags_of(bucket), key)][index] =
      Value{tags.empty() ? "" : tags.front().second, "", 0};
}

void History::note_parts(uint32_t shard, const shard::Command& command, const shard::Reply& reply) {
  if (const auto* begin = get_if<shard::BeginUpload>(&command.payload)) {
    uploads_[{shard, reply.version}] = begin->attributes;
  } else if (const auto* part = get_if<shard::PutPart>(&command.payload)) {
    const bool sealed = !uploads_[{shard, part->upload}].seal.empty();
    part_bytes_[{shard, part->body.number}] = part->body.clear_size(sealed);
  }
}

// The object's state after the entry.
History::Value History::value_of(uint32_t shard, const shard::Put& put,
                                 const shard::Payload& payload) const {
  Value value{id_in(put.attributes), put.attributes.etag, put.body.size()};
  if (const auto* large = get_if<shard::PutLarge>(&payload)) {
    value.size = large->large.clear_size(!put.attributes.seal.empty());
  } else if (const auto* whole = get_if<shard::CompleteUpload>(&payload)) {
    value.id = id_in(uploads_.at({shard, whole->upload}));
    for (const shard::ChosenPart& part : whole->parts)
      value.size += part_bytes_.at({shard, part.body});
  } else if (holds_alternative<shard::ReplaceMetadata>(payload)) {
    const auto* states = timeline(put.bucket, put.key);
    value.size = states->rbegin()->second->size;
  }
  return value;
}

// Collects the effects in the order of each shard's log.
void History::build_timelines() {
  for (uint32_t shard = 0; shard < shards_; ++shard) {
    for (const auto& [index, applied] : raft_.history(GroupId(shard))) {
      if (note_effect(shard, index, applied)) continue;
      verdict_.safety("linearizable", fmt::format("shard {}, index {}: an undecodable entry", shard,
                                                  index.value()));
      return;
    }
  }
}

const History::Timeline<std::optional<History::Value>>* History::timeline(
    std::string_view bucket, std::string_view key) const {
  const auto it = objects_.find(name_of(bucket, key));
  return it == objects_.end() ? nullptr : &it->second;
}

// How often the value was written, without copies that keep ids.
size_t History::effects_of(const Write& write) const {
  const auto effects = effects_.find(write.value->id);
  if (effects == effects_.end()) return 0;
  const std::string own = name_of(write.bucket, write.key);
  size_t out = 0;
  size_t here = 0;
  for (const std::string& object : effects->second)
    ++(object == own ? here : out);
  if (copies_.empty()) return out + here;
  for (const std::string& object : effects->second) {
    if (object != own && copies_.contains(object)) --out;
  }
  const auto copies = copies_.find(own);
  return out + here - std::min(here, copies == copies_.end() ? 0 : copies->second);
}

void History::check_write(const Write& write) {
  verdict_.evaluated("linearizable");
  const std::string what =
      fmt::format("{} {}", write.value ? "put of " + write.value->id + " to" : "delete of",
                  name_of(write.bucket, write.key));
  if (write.value && !write.keeps_id) {
    const size_t times = effects_of(write);
    // A retry is applied once only while the shard keeps its id (docs/S3.md).
    if (times > 1 && (!write.demand || remembers_all(write.bucket, write.key, write.window))) {
      verdict_.safety("linearizable", fmt::format("{} took effect {} times", what, times));
    }
    if (write.outcome == Outcome::kNotDone && times > 0) {
      verdict_.safety("linearizable", what + " was answered \"not done\" and took effect");
    }
  }
  if (write.outcome != Outcome::kDone) return;
  check_version(write, what);
  if (write.demand) check_demand(write, what);
}

// Version 0: the answer had none, so any delete in the window matches.
void History::check_version(const Write& write, const std::string& what) {
  if (write.version == 0) {
    const auto* states = timeline(write.bucket, write.key);
    const auto from = states == nullptr ? Timeline<std::optional<Value>>::const_iterator()
                                        : states->upper_bound(write.window.low);
    bool found = false;
    for (auto it = from; states != nullptr && it != states->end(); ++it)
      found = found || (it->first <= write.window.high && !it->second);
    if (found) return;
    verdict_.safety("linearizable",
                    fmt::format("{} was acknowledged, and the log has none in ({}, {}]", what,
                                write.window.low.value(), write.window.high.value()));
    return;
  }
  const LogIndex version = entry_of(shard_of(write.bucket, write.key), write.version);
  const auto* states = timeline(write.bucket, write.key);
  const auto state =
      states == nullptr ? Timeline<std::optional<Value>>::const_iterator() : states->find(version);
  const bool there = states != nullptr && state != states->end();
  std::optional<Value> value = write.value;
  if (write.keeps_id && there && state->second) value->id = state->second->id;
  if (!there || state->second != value) {
    verdict_.safety("linearizable",
                    fmt::format("{} was acknowledged at version {} as {}, where the log has {}",
                                what, write.version, show(write.value),
                                there ? show(state->second) : "something else"));
  } else if (version <= write.window.low || version > write.window.high) {
    verdict_.safety("linearizable", fmt::format("{} was acknowledged at index {}, outside ({}, {}]",
                                                what, version.value(), write.window.low.value(),
                                                write.window.high.value()));
  }
}

void History::check_read(const Read& read) {
  verdict_.evaluated("linearizable");
  const auto* states = timeline(read.bucket, read.key);
  const auto fits = [&](const std::optional<Value>& value) {
    return read.size_only ? value && value->size == read.value->size : value == read.value;
  };
  if (!held<std::optional<Value>>(states, std::nullopt, read.window, fits)) {
    verdict_.safety(
        "linearizable",
        fmt::format("read of {} returned {}, version {}: not what it held at any index in "
                    "[{}, {}]",
                    name_of(read.bucket, read.key), show(read.value), read.version,
                    read.window.low.value(), read.window.high.value()));
    return;
  }
  if (!read.value) return;
  const auto state = states->find(entry_of(shard_of(read.bucket, read.key), read.version));
  if (state == states->end() || !fits(state->second)) {
    verdict_.safety("linearizable",
                    fmt::format("read of {} returned {} under version {}, which wrote "
                                "something else",
                                name_of(read.bucket, read.key), show(read.value), read.version));
  }
}

// All keys on the page must have existed.
void History::check_listed(const List& list) {
  std::string last;
  for (const Listed& item : list.page.items) {
    if (item.key <= last) {
      verdict_.safety("listing",
                      fmt::format("{}: {} is listed twice or out of order", list.bucket, item.key));
    }
    last = item.key;
    if (!item.key.starts_with(list.page.prefix) || list.page.before_page(item.key) ||
        !list.page.common_prefix(item.key).empty()) {
      verdict_.safety("listing", fmt::format("{}: {} was not asked for", list.bucket, item.key));
    }
    if (!held<std::optional<Value>>(
            timeline(list.bucket, item.key), std::nullopt,
            list.windows[shard_of(list.bucket, item.key)], [&](const auto& value) {
              return value && value->etag == item.etag && value->size == item.size;
            })) {
      verdict_.safety("listing",
                      fmt::format("{}: lists {} with {}, {} bytes, which it did not hold then",
                                  list.bucket, item.key, item.etag, item.size));
    }
  }
}

// A common prefix must stand for a key that existed.
void History::check_prefixes(const List& list) {
  std::string last;
  for (const std::string& prefix : list.page.prefixes) {
    const std::string bucket = list.bucket + "/";
    bool stands = false;
    for (auto it = objects_.lower_bound(bucket + prefix);
         !stands && it != objects_.end() && it->first.starts_with(bucket + prefix); ++it) {
      const std::string key = it->first.substr(bucket.size());
      stands = !list.page.before_page(key) &&
               held<std::optional<Value>>(&it->second, std::nullopt,
                                          list.windows[shard_of(list.bucket, key)],
                                          [](const auto& value) { return value.has_value(); });
    }
    if (!stands || prefix <= last || list.page.common_prefix(prefix) != prefix) {
      verdict_.safety("listing",
                      fmt::format("{}: the common prefix {} stands for nothing that was there",
                                  list.bucket, prefix));
    }
    last = prefix;
  }
}

void History::check_list(const List& list) {
  verdict_.evaluated("listing");
  check_listed(list);
  check_prefixes(list);
  const std::set<std::string> prefixes(list.page.prefixes.begin(), list.page.prefixes.end());
  std::set<std::string_view> listed;
  for (const Listed& item : list.page.items)
    listed.insert(item.key);
  const std::string bucket = list.bucket + "/";
  for (auto it = objects_.lower_bound(bucket);
       it != objects_.end() && it->first.starts_with(bucket); ++it) {
    const std::string key = it->first.substr(bucket.size());
    if (listed.contains(key) || !key.starts_with(list.page.prefix) || list.page.before_page(key))
      continue;
    const std::string common = list.page.common_prefix(key);
    // S3 does not specify whether a prefix that begins before the page is repeated for later keys.
    if (!common.empty() && (prefixes.contains(common) || list.page.after.starts_with(common)))
      continue;
    const std::string& place = common.empty() ? key : common;
    const bool empty = list.page.items.empty() && list.page.prefixes.empty();
    if (list.page.truncated && (empty || place > list.page.last().first)) continue;
    if (!held<std::optional<Value>>(&it->second, std::nullopt,
                                    list.windows[shard_of(list.bucket, key)],
                                    [](const auto& value) { return !value; })) {
      verdict_.safety("listing", fmt::format("{}: does not list {}, which was there all the time",
                                             list.bucket, key));
    }
  }
}

// A restart of the catalogue completes a creation that has reached all partitions, without an entry
// that says so (shard/recovery/catalogue.cpp). The next entry about the bucket shows whether it has.
bool History::may_be_created_by_restart(const Seen& seen) const {
  const auto restarts = raft_.restarts().find(GroupId(shard::kCatalogueShard));
  const auto states = is_being_created_.find(seen.bucket);
  if (restarts == raft_.restarts().end() || states == is_being_created_.end()) return false;
  return std::ranges::any_of(restarts->second, [&](LogIndex restart) {
    const auto next = states->second.upper_bound(restart);
    return restart <= seen.window.high && next != states->second.begin() &&
           std::prev(next)->second &&
           (next == states->second.end() || next->first > seen.window.low);
  });
}

void History::check_seen(const Seen& seen) {
  verdict_.evaluated("bucket");
  if (seen.visible && may_be_created_by_restart(seen)) return;
  const auto states = buckets_.find(seen.bucket);
  if (held<bool>(states == buckets_.end() ? nullptr : &states->second, false, seen.window,
                 [&](bool state) { return state == seen.visible; })) {
    return;
  }
  verdict_.safety("bucket",
                  fmt::format("{} was told to be {} and was not at any index of the catalogue "
                              "in [{}, {}]",
                              seen.bucket, seen.visible ? "there" : "gone", seen.window.low.value(),
                              seen.window.high.value()));
}

void History::check() {
  build_timelines();
  for (const Write& write : writes_)
    check_write(write);
  for (const Refusal& refusal : refusals_)
    check_refusal(refusal);
  for (const Repetition& repetition : repetitions_)
    check_repetition(repetition);
  for (const Read& read : reads_)
    check_read(read);
  for (const List& list : lists_)
    check_list(list);
  for (const Seen& seen : seen_)
    check_seen(seen);
  for (const RefusedBucket& refused : refused_buckets_)
    check_refused_bucket(refused);
}

}  // namespace drumlin::sim

// BucketReuse: a consumer group and a cursor.
#include <fmt/format.h>

#include <algorithm>
#include <boost/json/parse.hpp>

#include "base/text/uri.h"
#include "sim/workload/bucket_reuse.h"

namespace drumlin::sim {
namespace {

constexpr char kMoversTarget[] = "/v1/consumers/movers?bucket=tenement";

const BucketSnapshot::Setting& movers_in(const BucketSnapshot& state) {
  static const BucketSnapshot::Setting kNoGroup;
  return state.exists() ? state.setting("group:movers") : kNoGroup;
}

// The stored setting is "/" and the prefix.
bool movers_want(const BucketSnapshot& state, const std::string& key) {
  const std::string& value = movers_in(state).value;
  return !value.empty() && key.starts_with(value.substr(1));
}

// A page of changes. Deletes are left out, as nothing identifies their request.
struct ChangePage {
  explicit ChangePage(std::string_view lines) {
    for (; !lines.empty(); lines = cut(lines, '\n').second) {
      last = boost::json::parse(cut(lines, '\n').first).as_object();
      if (last.contains("key")) ++changes;
      if (last.contains("key") && last.at("change") == "written")
        etags.emplace_back(last.at("etag").as_string());
    }
  }
  std::vector<std::string> etags;
  size_t changes = 0;
  boost::json::object last;
};

}  // namespace

// Returns no answer instead of a failure that any request may get.
ApiClient::Answer BucketReuse::ask_api(Client& client, std::string_view method,
                                       const std::string& target) {
  const Instant began = world_.now();
  client.api.choose_node();
  ApiClient::Answer answer = client.api.retry_until_answered(method, target, {}, stopped_);
  const bool excused =
      (answer.is("NoSuchBucket") && catalogue_.may_be_missing(kReusedBucket, began)) ||
      (answer.is("ConcurrentChange") && catalogue_.may_be_changing(kReusedBucket, began));
  return excused || !answer.is_definite() ? ApiClient::Answer() : answer;
}

// Creates the group, changes its prefix, or deletes it and creates it again.
void BucketReuse::configure_group(Client& client) {
  constexpr std::array<std::string_view, 3> kPrefixes = {"", "&prefix=a", "&prefix=b"};
  if (!movers_in(states_.latest()).value.empty() && client.api.rng.chance(1, 2))
    client.api.expect("consumer", ask_api(client, "DELETE", kMoversTarget), {204});
  const std::string target = fmt::format("{}{}", kMoversTarget, client.api.rng.pick(kPrefixes));
  client.api.expect("consumer", ask_api(client, "PUT", target), {204});
}

void BucketReuse::pull(Client& client) {
  const Instant began = world_.now();
  const ApiClient::Answer answer =
      ask_api(client, "POST", "/v1/consumers/movers/pull?bucket=tenement&lease=1");
  const auto lacks_group = [](const BucketSnapshot& state) {
    return movers_in(state).value.empty();
  };
  if (answer.is("NoSuchGroup") && states_.held(began, lacks_group)) return configure_group(client);
  if (!client.api.expect("consumer", answer, {200})) return;
  const ChangePage page(answer.body);
  for (const std::string& etag : page.etags) {
    verdict_.evaluated("consumer");
    const auto found = writes_.find(etag);
    if (found == writes_.end()) return verdict_.safety("consumer", "no client has written " + etag);
    Write& write = found->second;
    write.delivered = true;
    const auto explains = [&](const BucketSnapshot& state) {
      return movers_want(state, write.key) && movers_in(state).since <= write.answered;
    };
    if (states_.held(began, explains)) continue;
    verdict_.safety("consumer", fmt::format("a group got a write of {} from before its creation, "
                                            "or outside its prefix",
                                            write.key));
  }
  Receipt receipt{std::string(page.last.at("receipt").as_string()), {}};
  // A receipt without changes may name no partition, and so no group.
  if (page.changes > 0) {
    states_.held(began, [&](const BucketSnapshot& state) {
      if (!lacks_group(state)) receipt.of.insert(movers_in(state).since);
      return false;
    });
  }
  acknowledge(client, receipt);
  if (receipt_ && client.api.rng.chance(1, 2)) acknowledge(client, Receipt(*receipt_));
  if (page.changes > 0 && (!receipt_ || client.api.rng.chance(1, 3))) receipt_ = receipt;
  if (client.api.rng.chance(1, 2)) check_lag(client);
}

void BucketReuse::acknowledge(Client& client, const Receipt& receipt) {
  const Instant began = world_.now();
  const ApiClient::Answer answer =
      ask_api(client, "POST", "/v1/consumers/movers/ack?bucket=tenement&receipt=" + receipt.text);
  if (!client.api.expect("consumer", answer, {200, 204, 404}) || receipt.of.empty()) return;
  verdict_.evaluated("consumer");
  const bool accepted = answer.status != 404;
  const auto explains = [&](const BucketSnapshot& state) {
    const bool same = receipt.of.contains(movers_in(state).since);
    return accepted ? same : !same || receipt.of.size() > 1;
  };
  if (states_.held(began, explains)) return;
  verdict_.safety("consumer", accepted ? "a group accepted the receipt of an earlier group"
                                       : "a group refused its own receipt: " + answer.body);
}

// Each write that the group has wanted ever since, but has not got, must count as its lag.
void BucketReuse::check_lag(Client& client) {
  const Instant began = world_.now();
  const ApiClient::Answer answer = ask_api(client, "GET", "/v1/consumers?bucket=tenement");
  if (!client.api.expect("consumer", answer, {200})) return;
  uint64_t lag = 0;
  const boost::json::value listing = boost::json::parse(answer.body);
  for (const boost::json::value& group : listing.at("consumers").as_array())
    lag += group.at("lag").to_number<uint64_t>();
  uint64_t owed = 0;
  for (const auto& entry : writes_) {
    const Write& write = entry.second;
    const auto unwanted = [&](const BucketSnapshot& state) {
      return !movers_want(state, write.key);
    };
    if (!write.delivered && write.answered < began && !states_.held(write.begun, unwanted)) ++owed;
  }
  verdict_.evaluated("consumer");
  if (lag >= owed) return;
  verdict_.safety("consumer", fmt::format("a group has not got {} writes with its prefix, but only "
                                          "{} changes are unacknowledged",
                                          owed, lag));
}

void BucketReuse::follow(Client& client) {
  const std::optional<Handle> cursor = cursor_;
  const Instant began = world_.now();
  const ApiClient::Answer answer = ask_api(
      client, "GET", "/v1/changes?bucket=tenement" + (cursor ? "&after=" + cursor->text : ""));
  // The feed of a deleted bucket ends (docs/CHANGES.md), even if another bucket has its name now.
  const bool may_end = cursor && may_be_gone(*cursor, began);
  if (answer.is("NoSuchBucket") && may_end) return cursor_.reset();
  if (!client.api.expect("feed", answer, {200})) return;
  verdict_.evaluated("feed");
  const ChangePage page(answer.body);
  const bool missed = page.last.contains("missed");
  if (missed && !may_end && !clocks_may_have_skipped(cluster_, kChangesKept))
    verdict_.safety("feed", "a reader has missed changes, although its bucket was not deleted");
  cursor_ = {std::string(page.last.at("next").as_string()),
             cursor && !missed ? cursor->of : incarnations_since(began)};
  for (const std::string& etag : page.etags) {
    const auto found = writes_.find(etag);
    if (found == writes_.end()) return verdict_.safety("feed", "no client has written " + etag);
    const Write& write = found->second;
    if (overlap(cursor_->of, write.into.empty() ? incarnations_since(write.begun) : write.into))
      continue;
    verdict_.safety("feed", fmt::format("a cursor returned a write of {} to another bucket of the "
                                        "same name",
                                        write.key));
  }
}

}  // namespace drumlin::sim

// LedgerWorkload: the workers of a consumer group, and the receiver of a webhook.
#include <fmt/format.h>
#include <boost/json/parse.hpp>
#include "base/text/uri.h"
#include "sim/workload/drills/read_request.h"
#include "sim/workload/ledger/ledger_workload.h"

namespace drumlin::sim {
namespace {

constexpr Duration kWorkerLease = 3s;

uint64_t size_in(const boost::json::object& change) {
  return change.contains("size") ? change.at("size").to_number<uint64_t>() : 0;
}

Result<std::string> read_posted(http::MessageReader& reader) {
  http::RequestHead head;
  return read_request(reader, head);
}

}  // namespace

void LedgerWorkload::work(Client& client) {
  while (writing())
    pull(client);
}

void LedgerWorkload::pull(Client& client) {
  Rng& rng = client.api.rng;
  const Instant asked = world_.now();
  const std::string target =
      fmt::format("/v1/consumers/workers/pull?namespace=ledger&wait=1&lease={}&limit={}",
                  to_ms(kWorkerLease) / 1000, settling_ ? 1000 : rng.between(1, 12));
  const auto answer = client.api.retry_until_answered("POST", target, {}, stopped_);
  if (answer.status / 100 == 4) verdict_.safety("consumer", "a pull was refused: " + answer.body);
  if (answer.status != 200) return;
  std::vector<std::pair<std::string, uint64_t>> changes;
  std::string receipt;
  for (std::string_view lines = answer.body; !lines.empty(); lines = cut(lines, '\n').second) {
    const boost::json::object said = boost::json::parse(cut(lines, '\n').first).as_object();
    if (said.contains("missed"))
      verdict_.safety("consumer", "changes were removed before they were acknowledged");
    if (said.contains("receipt")) {
      receipt = said.at("receipt").as_string();
      continue;
    }
    if (said.contains("resent"))
      verdict_.safety("consumer", "a group got a change that was resent to another");
    const auto& [key, version] =
        changes.emplace_back(said.at("key").as_string(), said.at("version").to_number<uint64_t>());
    const std::string wrong = by_workers_.add_change(key, version, size_in(said));
    if (!wrong.empty()) verdict_.safety("consumer", wrong);
    note_delivery(key, version, asked);
  }
  if (changes.empty() || (!settling_ && rng.chance(1, 10))) return;  // the worker has died
  const std::string ack = "/v1/consumers/workers/ack?namespace=ledger&receipt=";
  if (!settling_) (void)client.api.runtime.sleep_for(rng.duration_between(0ms, 300ms));
  for (const auto& change : changes)
    delivered_[change].confirmed = true;
  const auto acknowledged = client.api.retry_until_answered("POST", ack + receipt, {}, stopped_);
  if (!client.api.expect("consumer", acknowledged, {200, 204})) return;
  for (const auto& change : changes)
    delivered_[change].acknowledged = std::min(delivered_[change].acknowledged, world_.now());
  // An old acknowledgement may arrive at any time.
  receipts_.push_back(receipt);
  if (rng.chance(1, 2)) client.api.ask("POST", ack + receipts_[rng.below(receipts_.size())], {});
}

void LedgerWorkload::note_delivery(const std::string& key, uint64_t version, Instant asked) {
  verdict_.evaluated("consumer");
  const auto [known, first] = delivered_.try_emplace({key, version});
  Delivered& before = known->second;
  if (before.acknowledged < asked) {
    verdict_.safety("consumer", fmt::format("{}: version {} came again after it was acknowledged",
                                            key, version));
  }
  const Duration both = world_.now() - std::min(before.asked, asked);
  // A lease is judged by the clocks of the leaders.
  if (!first && both < kWorkerLease - clock_error(cluster_)) {
    verdict_.safety("consumer",
                    fmt::format("{}: version {} came twice within {} ms, during its lease", key,
                                version, to_ms(both)));
  }
  before.asked = asked;
}

// Each change that a consumer has not confirmed must count as its lag. REQUIRES: all steps are
// answered.
void LedgerWorkload::check_lag(Client& client) {
  const bool of_bucket = client.api.rng.chance(1, 2);
  // The changes of a transaction are recorded when it ends in their shard. A listing waits for
  // that.
  const auto list = [&](const Endpoint& node) { return client.s3.s3.call(node, "GET", "/ledger"); };
  const int listed =
      of_bucket
          ? client.s3.retry_until_answered(list).status
          : client.api.retry_until_answered("GET", "/v1/kv/ledger?prefix=", {}, stopped_).status;
  if (listed != 200) return;
  const auto answer = client.api.retry_until_answered(
      "GET", fmt::format("/v1/consumers?{}=ledger", of_bucket ? "bucket" : "namespace"), {},
      stopped_);
  const std::string checker = of_bucket ? "webhook" : "consumer";
  if (!client.api.expect(checker, answer, {200})) return;
  uint64_t lag = 0;
  const boost::json::value listing = boost::json::parse(answer.body);
  for (const boost::json::value& each : listing.at("consumers").as_array()) {
    if (each.at("kind") != "backup" && each.at("name") != "jobs")
      lag += each.at("lag").to_number<uint64_t>();
  }
  const size_t confirmed =
      of_bucket ? by_webhook_.count()
                : static_cast<size_t>(std::ranges::count_if(
                      delivered_, [](const auto& each) { return each.second.confirmed; }));
  verdict_.evaluated(checker);
  if (confirmed + lag >= ledger_.changes(of_bucket)) return;
  verdict_.safety(checker, fmt::format("{} of {} changes were confirmed, but only {} are "
                                       "unacknowledged",
                                       confirmed, ledger_.changes(of_bucket), lag));
}

void LedgerWorkload::receive() {
  const auto listener = receiver_->network().listen(Endpoint::parse(kWebhookReceiver).value());
  DRUMLIN_CHECK_OK(listener.status());
  for (uint32_t number = 0;; ++number) {
    auto accepted = (*listener)->accept();
    if (!accepted.ok()) return;
    receiver_->spawn("webhook connection",
                     [this, number, stream = std::shared_ptr<Stream>(std::move(*accepted))] {
                       Rng rng = world_.stream(fmt::format("webhook/{}", number));
                       http::MessageReader reader(*stream, 8 << 10);
                       while (answer_webhook(*stream, reader, rng).ok()) {
                       }
                     });
  }
}

// An error closes the connection.
Status LedgerWorkload::answer_webhook(Stream& stream, http::MessageReader& reader, Rng& rng) {
  DRUMLIN_ASSIGN(const std::string body, read_posted(reader));
  const auto fails = [&] { return !settling_ && rng.chance(1, 12); };
  const auto answer = [&](int status) {
    return stream.write_all(fmt::format("HTTP/1.1 {} \r\nContent-Length: 0\r\n\r\n", status));
  };
  if (fails()) (void)receiver_->sleep_for(rng.duration_between(0ms, 3s));
  // Only a 2xx makes a message delivered (docs/CHANGES.md), so this one must come again.
  if (fails()) return Status(Code::kClosed);
  for (const int status : {302, 500, 503}) {
    if (fails()) return answer(status);
  }
  const boost::json::object object =
      boost::json::parse(body).at_pointer("/Records/0/s3/object").as_object();
  const std::string key = percent_decode(object.at("key").as_string(), true).value();
  // An attempt to write the source with an unknown outcome may be applied late (docs/S3.md).
  if (key != kLedgerSource) {
    verdict_.evaluated("webhook");
    const uint64_t order =
        std::stoull(std::string(object.at("sequencer").as_string()), nullptr, 16);
    const std::string wrong = by_webhook_.add_change(key, order, size_in(object));
    if (!wrong.empty()) verdict_.safety("webhook", wrong);
  }
  return answer(200);
}

}  // namespace drumlin::sim

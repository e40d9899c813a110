#include "sim/sites/chains.h"

#include <fmt/format.h>

#include <boost/json.hpp>

#include "base/text/text.h"

namespace drumlin::sim {
namespace {

namespace json = boost::json;

constexpr uint32_t kValueKeys = kChainKeys - 2;  // the others are objects
constexpr uint32_t kSiteAccounts = 8;
constexpr Duration kStartTimeout = 2s;

std::string target_of_key(uint32_t chain, uint32_t key) {
  const std::string_view place = key < kValueKeys    ? "kv/chains"
                                 : key == kValueKeys ? "s3/plain"
                                                     : "s3/versioned";
  return fmt::format("/v1/{}/{}", place, ChainHistory::key_name(chain, key));
}

// Some objects have several chunks, and some values do not fit into their record.
std::string content_of_write(ChainHistory::Id id, uint32_t key) {
  const uint64_t size = Rng(id).log_uniform(1, key < kValueKeys ? 3000 : 12'000);
  std::string out;
  while (out.size() < size)
    out += fmt::format("{} ", id);
  return out;
}

// SIZE_MAX: no write has this content.
ChainHistory::Id write_with(std::string_view content, uint32_t key) {
  const auto id = parse_unsigned(content.substr(0, content.find(' ')));
  return id && content_of_write(*id, key) == content ? *id : SIZE_MAX;
}

std::string unquoted(std::string etag) {
  std::erase(etag, '"');
  return etag;
}

}  // namespace

void ChainClients::prepare(SiteClient& client) {
  for (const char* target : {"/v1/kv/chains", "/v1/kv/sums", "/v1/s3/plain", "/v1/s3/versioned"})
    client.insist(0, "PUT", target);
  client.insist(0, "PUT", fmt::format("/v1/kv/{}", kMarksNamespace));
  client.insist(0, "PUT", "/v1/s3/versioned?versioning",
                "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>");
}

bool ChainClients::shows_data(const SiteClient::Answer& answer, uint32_t site,
                              bool had_data) const {
  if (answer.ok() || answer.says("NoSuchKey")) return true;
  if (answer.is_definite() && (had_data || answer.as_of() || answer.status != 404)) {
    pair_.verdict().safety("chains", fmt::format("site {} has answered a read with {} {}", site,
                                                 answer.status, answer.body));
  }
  return false;
}

std::optional<ChainHistory::Found> ChainClients::read_key(SiteClient& client, uint32_t site,
                                                          uint32_t chain, uint32_t key) {
  const bool had_data = roles_.has_data.at(site);
  const ChainHistory::Read read = history_.begin_read(site);
  const SiteClient::Answer answer = client.ask(site, "GET", target_of_key(chain, key));
  if (!shows_data(answer, site, had_data)) return std::nullopt;
  const ChainHistory::Found found{chain, key, answer.ok() ? write_with(answer.body, key) : 0,
                                  unquoted(answer.header("ETag"))};
  history_.end_read(read, {found}, answer.as_of());
  return pair_.verdict().violated() ? std::nullopt : std::optional(found);
}

// The keys may be of different moments. Then the writer reads again.
void ChainClients::read_chain(SiteClient& client, Writer& writer) {
  writer.tenure = roles_.tenure.at(writer.site);
  ChainHistory::Id head = 0;
  std::array<ChainHistory::Id, kChainKeys> values{};
  for (uint32_t key = 0; key < kChainKeys; ++key) {
    const auto found = read_key(client, writer.site, writer.chain, key);
    if (!found) return;
    head = history_.later_of(head, found->id);
    values.at(key) = found->id;
    writer.tags.at(key) = found->id == 0 ? "" : found->tag;
  }
  for (uint32_t key = 0; key < kChainKeys; ++key) {
    if (values.at(key) != history_.value_after(head, key)) return;
  }
  writer.head = head;
}

// The condition keeps a write with an unknown outcome from landing after later ones.
void ChainClients::write(SiteClient& client, Writer& writer) {
  if (writer.site != roles_.primary && (!writer.stubborn || !writer.head)) {
    writer.site = roles_.primary;
    writer.head.reset();
  }
  if (writer.tenure != roles_.tenure.at(writer.site)) writer.head.reset();
  if (!writer.head) return read_chain(client, writer);
  const uint32_t key = history_.next_key(*writer.head);
  std::string& tag = writer.tags.at(key);
  http::Headers condition;
  condition.append(tag.empty() ? "If-None-Match" : "If-Match", tag.empty() ? "*" : '"' + tag + '"');
  const ChainHistory::Id id = history_.begin_write(writer.chain, *writer.head, writer.site);
  const SiteClient::Answer answer = client.ask(writer.site, "PUT", target_of_key(writer.chain, key),
                                               content_of_write(id, key), condition);
  writer.head.reset();
  if (!answer.ok()) return;
  writer.head = id;
  tag = unquoted(answer.header("ETag"));
  history_.acknowledged(id, tag);
}

void ChainClients::transfer(SiteClient& client) const {
  const auto first = static_cast<uint32_t>(client.rng.below(kSiteAccounts));
  const auto shares = static_cast<uint32_t>(client.rng.between(1, 3));
  const auto amount = static_cast<int64_t>(client.rng.between(1, 1000));
  json::array writes;
  for (uint32_t i = 0; i <= shares; ++i) {
    writes.push_back(json::object{{"key", fmt::format("a{}", (first + i) % kSiteAccounts)},
                                  {"add", i == 0 ? -amount * shares : amount}});
  }
  json::object request{{"namespace", "sums"}, {"writes", std::move(writes)}};
  // A named transaction commits by a decision, and not in one round.
  if (client.rng.chance(1, 3)) request["name"] = std::to_string(client.rng.next());
  // Some go to the site that must refuse them.
  const bool strays = pair_.sites() > 1 && client.rng.chance(1, 10);
  const uint32_t site = strays ? other_site(roles_.primary) : roles_.primary;
  const uint64_t tenure = roles_.tenure.at(site);
  const bool refuses = pair_.world().now() >= roles_.read_only_since.at(site);
  const bool done = client.ask(site, "POST", "/v1/transactions", json::serialize(request)).ok();
  if (done && refuses && tenure == roles_.tenure.at(site))
    pair_.verdict().safety("two_writers", fmt::format("site {} has accepted a transfer", site));
}

// Right after its start a node knows least about the role of its site.
void ChainClients::write_at_starting_node(SiteClient& client) const {
  const uint32_t site = other_site(roles_.primary);
  const uint32_t node = pair_.any_member(site, client.rng);
  Cluster& cluster = pair_.cluster(site);
  if (cluster.running(node)) return;
  const Instant end = pair_.world().now() + kStartTimeout;
  const std::string target = fmt::format("/v1/kv/{}/stray", kMarksNamespace);
  for (; pair_.world().now() < end; client.pause(10ms)) {
    const uint64_t tenure = roles_.tenure.at(site);
    if (pair_.world().now() < roles_.read_only_since.at(site)) return;
    if (!cluster.running(node)) continue;
    const SiteClient::Answer answer = client.ask_node({site, node}, "PUT", target);
    if (answer.ok() && tenure == roles_.tenure.at(site)) {
      pair_.verdict().safety("two_writers",
                             fmt::format("node {} of site {} has accepted a write", node, site));
    }
    if (answer.status != 0) return;
  }
}

void ChainClients::read_accounts(SiteClient& client, uint32_t site) {
  json::array reads;
  for (uint32_t account = 0; account < kSiteAccounts; ++account)
    reads.push_back(json::object{{"key", fmt::format("a{}", account)}});
  const bool had_data = roles_.has_data.at(site);
  const bool lists = client.rng.chance(1, 2);
  const SiteClient::Answer answer =
      lists ? client.ask(site, "GET", "/v1/kv/sums?values=true")
            : client.ask(site, "POST", "/v1/transactions",
                         json::serialize(json::object{{"namespace", "sums"}, {"reads", reads}}));
  // Only at a standby is a plain list of one moment.
  if (!shows_data(answer, site, had_data) || (lists && !answer.as_of())) return;
  int64_t sum = 0;
  const json::object found = answer.json();
  for (const json::value& account : found.at(lists ? "keys" : "reads").as_array()) {
    if (const json::value* const value = account.as_object().if_contains("value"))
      sum += std::stoll(std::string(value->as_string()));
  }
  pair_.verdict().evaluated("sum");
  if (sum != 0)
    pair_.verdict().safety("sum", fmt::format("the accounts at site {} sum to {}", site, sum));
}

void ChainClients::read_values(SiteClient& client, uint32_t site) {
  std::vector<ChainHistory::Found> found;
  json::array reads;
  for (uint32_t i = 0; i < kChains * kValueKeys; ++i) {
    found.push_back({i / kValueKeys, i % kValueKeys, 0, {}});
    reads.push_back(json::object{{"key", ChainHistory::key_name(i / kValueKeys, i % kValueKeys)}});
  }
  const bool had_data = roles_.has_data.at(site);
  const ChainHistory::Read read = history_.begin_read(site);
  const SiteClient::Answer answer =
      client.ask(site, "POST", "/v1/transactions",
                 json::serialize(json::object{{"namespace", "chains"}, {"reads", reads}}));
  if (!shows_data(answer, site, had_data)) return;
  const json::array results = answer.json().at("reads").as_array();
  for (size_t i = 0; i < found.size(); ++i) {
    const json::object& result = results.at(i).as_object();
    if (!result.contains("value")) continue;
    found[i].id = write_with(result.at("value").as_string(), found[i].key);
    found[i].tag = json::serialize(result.at("version"));
  }
  history_.end_read(read, found, answer.as_of());
}

void ChainClients::read(SiteClient& client, uint32_t site) {
  const uint64_t kind = client.rng.below(4);
  if (kind == 0) return read_values(client, site);
  if (kind == 1) return read_accounts(client, site);
  const auto chain = static_cast<uint32_t>(client.rng.below(kChains));
  for (int i = 0; i < 2; ++i)
    read_key(client, site, chain, static_cast<uint32_t>(client.rng.below(kChainKeys)));
}

void ChainClients::judge_losses(SiteClient& client) {
  for (uint32_t chain = 0; chain < kChains; ++chain) {
    Writer writer{chain, false, roles_.primary, {}, {}};
    for (; !writer.head; client.pause(10ms))
      read_chain(client, writer);
    history_.judge_losses(chain, *writer.head);
  }
  read_accounts(client, roles_.primary);
}

}  // namespace drumlin::sim

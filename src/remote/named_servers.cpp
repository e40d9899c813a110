#include "remote/named_servers.h"

#include <fmt/format.h>

#include <string>
#include <utility>
#include <vector>

#include "base/text/text.h"
#include "notify/server_list.h"
#include "router/site_gate.h"
#include "shard/buckets/namespaces.h"

namespace drumlin::remote {
namespace {

constexpr char kNamedServersBucket[] = "~.brokers";
constexpr Duration kRecallTime = 1s;

notify::ServerList* server_list_of(const Entry& remote) {
  return remote.publisher ? remote.publisher->servers() : nullptr;
}

// A value is this line, and then a line for each server.
std::string heading_of(const shard::Remote& remote) {
  return fmt::format("{:x} {}\n", remote.id, join(remote.urls, " "));
}

Status put_named_servers(Context& c, const std::string& name, std::string value) {
  const store::PutObject put{kNamedServersBucket, name, {}, Blob(std::move(value)), {}};
  Status stored = c.ask(put).status();
  if (!stored.is(Code::kNotFound)) return stored;
  stored = c.ask(store::CreateBucket{kNamedServersBucket, 1}).status();
  return stored.ok() || stored.is(Code::kAlreadyExists) ? c.ask(put).status() : stored;
}

}  // namespace

Status store_named_servers(Context& c, const Entry& remote) {
  notify::ServerList* const servers = server_list_of(remote);
  if (servers == nullptr || !servers->unstored || !c.router.site().takes_writes()) return {};
  std::string value = heading_of(remote.record);
  for (const Endpoint& server : servers->named())
    value += server.to_string() + "\n";
  servers->unstored = false;
  Status stored = put_named_servers(c, remote.record.name, std::move(value));
  if (!stored.ok()) servers->unstored = true;
  return stored;
}

void recall_named_servers(Context& c, const Entry& remote) {
  notify::ServerList* const servers = server_list_of(remote);
  if (servers == nullptr) return;
  store::Call call = c.call();
  call.deadline = after(c.runtime.clock(), kRecallTime);
  const auto got = c.router.ask(
      store::GetObject{kNamedServersBucket, remote.record.name, true, {}, shard::kMaxValueBytes},
      call);
  const std::string heading = heading_of(remote.record);
  if (!got.ok() || !got->body.view().starts_with(heading)) return;
  std::vector<Endpoint> named;
  for (const std::string_view line : split(got->body.view().substr(heading.size()), '\n')) {
    if (auto server = Endpoint::parse(line); server.ok()) named.push_back(std::move(*server));
  }
  servers->recall(std::move(named));
}

void forget_named_servers(Context& c, const Entry& remote) {
  if (server_list_of(remote) == nullptr) return;
  c.ask(store::DeleteObject{kNamedServersBucket, remote.record.name, {}}).status().ignore();
}

}  // namespace drumlin::remote

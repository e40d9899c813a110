// SimNetwork: the links between hosts, and their faults. A process uses it through
// runtime/network.h (net_stack.h); connections are in connection.h.
//
// Connections behave as in TCP. Bytes keep their order, are split and merged arbitrarily, and
// arrive after a latency drawn per packet; buffers are finite. Packets that a partition blocks are
// retransmitted: they are held until it ends, and the connection stays. A killed process resets its
// connections. A machine without power sends nothing; once it is back, it resets old connections.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/rng.h"
#include "base/time.h"
#include "sim/runtime/event.h"

namespace drumlin::sim {

class Connection;
class Process;
class SimListener;
class World;

// One direction between two hosts.
struct LinkModel {
  Duration latency_min = 50us;  // each link draws its own base between the two
  Duration latency_max = 300us;
  Duration jitter = 100us;
  // Packets that are late by up to `spike_max` (as after a loss and retransmission).
  uint32_t spike_per_million = 500;
  Duration spike_max = 40ms;
  uint64_t bytes_per_second = 1'000'000'000;
  bool clogged = false;              // a fault has limited its bandwidth
  Duration slowed_by{};              // latency that a fault adds to this link alone
  uint32_t partial_per_1024 = 64;    // reads and writes in 1024 that are short
  uint32_t reset_per_million = 0;    // packets that end their connection
  uint32_t corrupt_per_million = 0;  // packets in a million with one flipped bit
};

struct NetworkModel {
  LinkModel link;
  size_t send_buffer = 256 * 1024;
  size_t receive_buffer = 256 * 1024;
  size_t backlog = 128;
  Duration retransmit_max = 200ms;  // upper limit for held bytes to arrive after a heal or boot
  Duration connect_retry = 1s;      // doubles after each attempt
  Duration connect_give_up = 127s;  // without a deadline
  Duration lookup_min = 100us;      // time of a name lookup by a resolver close by
  Duration lookup_max = 5ms;
};

class SimNetwork {
 public:
  using Hosts = std::vector<std::string>;  // ip addresses

  SimNetwork(World& world, const NetworkModel& model);
  ~SimNetwork();

  // -- Faults. Addresses must exist.

  // Blocks all packets from `from` to `to`. Calls are counted; a host always reaches itself.
  // `passing_bytes`: if not 0, packets of up to this size still pass, as with a wrong MTU.
  void block(const Hosts& from, const Hosts& to, size_t passing_bytes = 0);
  // Blocks both directions.
  void partition(const Hosts& one, const Hosts& other, size_t passing_bytes = 0);
  void unblock(const Hosts& from, const Hosts& to);  // undoes one block() of each pair
  void heal();                                       // undoes all calls
  // Undoes them, except for links with a machine of the other site (sites.h).
  void heal_site(uint32_t site);
  bool blocked(const Host& from, const Host& to) const;
  // Whether packets pass as on a link without faults. Short reads and writes do not count.
  bool sound(const Host& from, const Host& to) const;
  bool partitioned() const { return blocks_ > 0; }
  // Resets every connection between the two sets at once, at both ends. Returns their number.
  size_t cut(const Hosts& one, const Hosts& other);
  // Applies to existing and new connections.
  void set_link(const std::string& from, const std::string& to, const LinkModel& model);
  void set_all_links(const LinkModel& model);
  // Sets all links by a rule for two hosts. Each owner has one rule. The first rule gets the
  // link's initial model, and each further one the result of the one before.
  using LinkRule = std::function<LinkModel(const Host& from, const Host& to, LinkModel model)>;
  void set_link_rule(LinkRule rule, uint32_t owner = 0);
  // Makes every connection between the two sets silent: nothing passes, and neither end gets an
  // error, as with a middlebox that has forgotten a connection. Returns their number.
  size_t vanish(const Hosts& one, const Hosts& other);

  // Gives the host another address; its links keep their properties. Its old connections go silent.
  // The former address refuses connections, or is unused. REQUIRES: no process runs on the host.
  void move(Host& host, bool refuses);
  // The same for two hosts, each of which gets the other's address.
  void exchange_addresses(Host& one, Host& other);

  size_t connections() const { return connections_.size(); }

  // -- For the runtime.
  Host& add_host(std::string ip, uint32_t tag, std::string name);
  Host* find(std::string_view ip) const;
  struct Link {
    LinkModel model;
    Duration base{};
    std::vector<size_t> blocked_by;  // numbers of the block() calls in effect
    Instant free_at{};               // when the last packet has been sent
    uint64_t connections = 0;  // number of connections so far, which selects their random streams
  };
  Link& link(const Host& from, const Host& to);
  // Latency of a packet sent now, without its transmission time.
  Duration latency(Link& link, Rng& rng);
  bool passes(const Link& link, size_t bytes) const;
  // Counts the block of this link as effective, since it has stopped a packet.
  void felt(Link& link);
  const NetworkModel& model() const { return model_; }
  World& world() { return world_; }
  uint64_t add(Connection* connection);
  void forget(uint64_t id) { connections_.erase(id); }
  // The process has ended: frees its ports and resets its connections.
  void abandon(const Process& process);
  // The host has lost power: its connections disappear without a reset.
  void host_down(const Host& host);
  // The host has power again, so retransmitted packets reach it.
  void host_up(const Host& host);
  uint16_t ephemeral_port(const Host& host);
  uint64_t next_listener() { return ++listeners_made_; }
  // Null if no process listens there. `local`: the caller is on the same host.
  SimListener* listener(const Host& host, uint16_t port, bool local) const;
  bool add_listener(const Host& host, uint16_t port, SimListener* listener);
  void remove_listener(const Host& host, uint16_t port) { listeners_.erase({host.index, port}); }

 private:
  template <typename Do>
  void for_links(const Hosts& from, const Hosts& to, const Do& action);
  template <typename Do>
  void for_connections(const Do& action);
  void add_block(const Hosts& from, const Hosts& to, size_t number);
  size_t begin_block(size_t passing_bytes);
  Host& must_find(const std::string& ip) const;
  void set_model(const Host& from, const Host& to, Link& link, const LinkModel& model);
  void release_held();
  void heal_links(const std::function<bool(const Host&)>& may_end_at);

  LinkModel model_for(const Host& from, const Host& to) const;

  World& world_;
  NetworkModel model_;
  std::map<uint32_t, LinkRule> rules_;  // by owner
  std::vector<std::unique_ptr<Host>> hosts_;
  std::map<std::string, Host*, std::less<>> by_ip_;
  std::vector<std::vector<std::unique_ptr<Link>>> links_;  // [from][to], created on first use
  std::map<uint64_t, Connection*> connections_;            // in order of creation
  std::map<std::pair<uint32_t, uint16_t>, SimListener*> listeners_;
  std::vector<uint16_t> next_port_;  // per host
  uint64_t next_connection_ = 1;
  uint64_t listeners_made_ = 0;
  uint64_t blocks_ = 0;                // number of blocked pairs over all calls
  std::vector<bool> blocks_felt_;      // by number of the call: whether it was effective
  std::vector<size_t> passing_bytes_;  // by that number
  uint32_t moves_ = 0;
};

}  // namespace drumlin::sim

#include "rpc/handshake.h"

#include <algorithm>
#include <array>

#include "base/codec.h"
#include "base/hash/digest.h"
#include "rpc/capnp.h"
#include "rpc/handshake.capnp.h"

namespace drumlin::rpc {
namespace {

constexpr size_t kMaxHandshakeBytes = 4096;  // limits what an unknown sender can make us store
constexpr size_t kNonceBytes = 16;
constexpr size_t kHeadBytes = 8;  // length, checksum

Status send_message(Stream& stream, capnp::MessageBuilder& message, std::string* sent = nullptr) {
  std::string payload = flatten(message);
  char head[kHeadBytes];
  store_le(head, static_cast<uint32_t>(payload.size()));
  store_le(head + 4, crc32c(payload, crc32c({head, 4})));
  const std::array<std::string_view, 2> pieces{std::string_view(head, kHeadBytes), payload};
  DRUMLIN_TRY(stream.write_all(pieces));
  if (sent != nullptr) *sent = std::move(payload);
  return {};
}

Result<std::string> receive_message(Stream& stream) {
  char head[kHeadBytes];
  DRUMLIN_TRY(stream.read_exact(head));
  const auto size = load_le<uint32_t>(head);
  if (size == 0 || size > kMaxHandshakeBytes) {
    return Status(Code::kCorrupt,
                  "not a drumlin peer: handshake of " + std::to_string(size) + " bytes");
  }
  std::string payload(size, '\0');
  DRUMLIN_TRY(stream.read_exact(payload));
  if (crc32c(payload, crc32c({head, 4})) != load_le<uint32_t>(head + 4)) {
    return Status(Code::kCorrupt, "handshake checksum");
  }
  return payload;
}

template <typename Builder>
void fill_refusal(Builder refusal, const Status& why) {
  refusal.setCode(static_cast<uint8_t>(why.code()));
  refusal.setMessage(why.message());
}

void fill_runs(capnp::List<uint64_t>::Builder list, const std::vector<uint64_t>& runs) {
  for (size_t i = 0; i < runs.size(); ++i)
    list.set(static_cast<unsigned>(i), runs[i]);
}

std::vector<uint64_t> runs_of(capnp::List<uint64_t>::Reader list) {
  std::vector<uint64_t> out;
  for (const uint64_t run : list)
    out.push_back(run);
  return out;
}

template <typename Builder>
void fill_standing(Builder message, const Standing& standing) {
  message.setStanding(static_cast<uint8_t>(standing.disk));
  message.setRegistry(standing.registry);
}

template <typename Message>
Standing standing_in(Message message) {
  return {static_cast<Standing::Disk>(message.getStanding()), message.getRegistry()};
}

// Begins the refusal of a node that was dialed under another id, in all releases.
constexpr const char* kOtherNode = "this is node ";

bool for_good(wire::Refusal::Reader refusal) {
  return refusal.getCode() == static_cast<uint8_t>(Code::kRefused);
}

// Only kRefused is permanent; other reasons, such as a disk error or damaged bytes, may pass.
Status refusal_status(wire::Refusal::Reader refusal, NodeId by) {
  return {for_good(refusal) ? Code::kRefused : Code::kUnavailable,
          "node " + by.to_string() + " refuses us: " + refusal.getMessage().cStr()};
}

std::string nonce(Runtime& runtime) {
  std::string out(kNonceBytes, '\0');
  runtime.secure_random(out);
  return out;
}

struct Transcript {
  std::string hello;  // as received
  std::string nonce;  // of the acceptor
  PeerIdentity acceptor;
  uint16_t version = 0;

  std::string mac(const std::string& secret, std::string_view role,
                  std::string_view said = {}) const {
    std::string bytes;
    Writer w(bytes);
    w.bytes(role);
    w.bytes(hello);
    w.bytes(nonce);
    w.u64(acceptor.incarnation);
    w.u64(acceptor.boot);
    w.u64(acceptor.run);
    w.u32(static_cast<uint32_t>(acceptor.earlier_runs.size()));
    for (const uint64_t run : acceptor.earlier_runs)
      w.u64(run);
    w.u64(acceptor.found.lsn);
    w.u64(acceptor.found.votes);
    w.u64(acceptor.disk.lsn);
    w.u64(acceptor.disk.votes);
    w.u16(version);
    if (acceptor.standing != Standing()) {
      w.u8(static_cast<uint8_t>(acceptor.standing.disk));
      w.u64(acceptor.standing.registry);
    }
    w.raw(said);
    return std::string(as_view(hmac_sha256(secret, bytes)));
  }
};

constexpr std::string_view kDialerRefuses = "refusal of dialer";
constexpr std::string_view kAcceptorRefuses = "refusal of acceptor";

// The input of an outdated disk's proof besides the transcript.
std::string said_in(uint8_t code, std::string_view message) {
  std::string bytes;
  Writer w(bytes);
  w.u8(code);
  w.bytes(message);
  return bytes;
}

template <typename Builder>
void fill_proven_refusal(Builder refusal, const Judgement& why, const Transcript& transcript,
                         const std::string& secret, std::string_view role) {
  fill_refusal(refusal, why.status);
  refusal.setOutdated(why.outdated);
  if (!why.outdated || secret.empty()) return;
  const std::string said = said_in(static_cast<uint8_t>(why.status.code()), why.status.message());
  refusal.setProof(as_data(transcript.mac(secret, role, said)));
}

// Whether the refusal is proven: only then may a member stop itself.
bool proves_outdated(wire::Refusal::Reader refusal, const Transcript& transcript,
                     const std::string& secret, std::string_view role) {
  if (!refusal.getOutdated() || !for_good(refusal) || secret.empty()) return false;
  const std::string said = said_in(refusal.getCode(), refusal.getMessage().cStr());
  return constant_time_equal(bytes_of(refusal.getProof()), transcript.mac(secret, role, said));
}

Session make_session(const std::string& secret, const Transcript& transcript, PeerIdentity peer,
                     uint8_t lane, bool dialer) {
  Session session{peer, transcript.version, lane, {}, {}};
  if (transcript.version >= kProtocolWithTls) {
    session.tls_key = transcript.mac(secret, "key of TLS");
  } else if (!secret.empty()) {
    session.send_key = transcript.mac(secret, dialer ? "frames of dialer" : "frames of acceptor");
    session.receive_key =
        transcript.mac(secret, dialer ? "frames of acceptor" : "frames of dialer");
  }
  return session;
}

uint16_t newest_version(const Identity& self) {
  return self.encrypt && !self.secret.empty() ? kProtocolWithTls : kProtocolMax;
}

// The newest of our secrets for which `is_proven` holds. kRefused: none.
template <typename IsProven>
Result<std::string> shared_secret(const Identity& self, const IsProven& is_proven) {
  if (!self.new_secret.empty() && is_proven(self.new_secret)) return self.new_secret;
  if (is_proven(self.secret)) return self.secret;
  return Status(Code::kRefused,
                "cluster.secret differs between the two nodes. If it was changed, set "
                "cluster.new_secret on the node that has the old one");
}

std::string other_cluster_ids(const Identity& self) {
  std::string out;
  for (const ClusterId& id : self.other_cluster_ids) {
    if (id != self.cluster_id) out += as_view(id);
  }
  return out;
}

bool is_our_cluster(wire::Hello::Reader hello, const Identity& self, const Standing& own) {
  // The ids that follow from the settings serve only nodes that do not know the final one yet.
  if (hello.getRegistry() != 0 && own.registry != 0)
    return bytes_of(hello.getClusterId()) == as_view(self.cluster_id);
  const auto is_ours = [&](std::string_view theirs) {
    return theirs == as_view(self.cluster_id) ||
           std::ranges::any_of(self.other_cluster_ids,
                               [&](const ClusterId& id) { return theirs == as_view(id); });
  };
  const std::string_view others = bytes_of(hello.getOtherClusterIds());
  for (size_t at = 0; at < others.size(); at += sizeof(ClusterId)) {
    if (is_ours(others.substr(at, sizeof(ClusterId)))) return true;
  }
  return is_ours(bytes_of(hello.getClusterId()));
}

}  // namespace

Result<Session> dial_handshake(Runtime& runtime, Stream& stream, const Identity& self,
                               PeerAdmission& admission, NodeId peer, uint8_t lane) {
  Transcript transcript;
  {
    capnp::MallocMessageBuilder message;
    auto hello = message.initRoot<wire::Hello>();
    hello.setVersionMin(kProtocolMin);
    hello.setVersionMax(newest_version(self));
    hello.setClusterId(as_data(as_view(self.cluster_id)));
    if (const std::string ids = other_cluster_ids(self); !ids.empty())
      hello.setOtherClusterIds(as_data(ids));
    hello.setFrom(self.node.value());
    hello.setTo(peer.value());
    hello.setIncarnation(self.incarnation);
    hello.setBoot(self.boot);
    hello.setRun(self.run);
    hello.setFoundLsn(self.found.lsn);
    hello.setFoundVotes(self.found.votes);
    const DiskPosition disk = admission.position();
    hello.setLsn(disk.lsn);
    hello.setVotes(disk.votes);
    fill_runs(hello.initRuns(static_cast<unsigned>(self.earlier_runs.size())), self.earlier_runs);
    fill_standing(hello, admission.standing());
    hello.setLane(lane);
    hello.setNonce(as_data(nonce(runtime)));
    DRUMLIN_TRY(send_message(stream, message, &transcript.hello));
  }
  DRUMLIN_ASSIGN(const std::string welcome_bytes, receive_message(stream));
  PeerIdentity& acceptor = transcript.acceptor;
  acceptor.node = peer;
  bool refused_us = false;
  bool outdated = false;
  bool is_other_node = false;
  bool takes_chunk_lane = false;
  std::string secret;
  Status outcome =
      parse<wire::Welcome>(welcome_bytes, [&](wire::Welcome::Reader welcome) -> Status {
        if (welcome.isRefused()) {
          refused_us = true;
          is_other_node = welcome.getRefused().getMessage().startsWith(kOtherNode);
          return refusal_status(welcome.getRefused(), peer);
        }
        const auto ok = welcome.getOk();
        takes_chunk_lane = ok.getChunkLane();
        acceptor.incarnation = ok.getIncarnation();
        acceptor.boot = ok.getBoot();
        acceptor.run = ok.getRun();
        acceptor.earlier_runs = runs_of(ok.getRuns());
        acceptor.found = {ok.getFoundLsn(), ok.getFoundVotes()};
        acceptor.disk = {ok.getLsn(), ok.getVotes()};
        acceptor.standing = standing_in(ok);
        transcript.version = ok.getVersion();
        transcript.nonce = bytes_of(ok.getNonce());
        if (transcript.version < kProtocolMin || transcript.version > newest_version(self)) {
          return {Code::kRefused, "node " + peer.to_string() + " speaks protocol version " +
                                      std::to_string(transcript.version) +
                                      ", which we did not offer"};
        }
        const auto is_proven = [&](const std::string& ours) {
          const std::string proof = transcript.mac(ours, "acceptor");
          return constant_time_equal(bytes_of(ok.getProof()), proof) ||
                 constant_time_equal(bytes_of(ok.getNewProof()), proof);
        };
        DRUMLIN_ASSIGN(secret, shared_secret(self, is_proven));
        return {};
      });
  if (refused_us && outcome.is(Code::kRefused)) {
    const Code code = is_other_node ? Code::kNotFound : Code::kRefused;
    admission.refused_by(peer, {code, std::string(outcome.message())}, false);
  }
  DRUMLIN_TRY(outcome);
  const Judgement judged = admission.admit(acceptor);
  {
    capnp::MallocMessageBuilder message;
    auto proof = message.initRoot<wire::Proof>();
    if (judged.status.ok()) {
      proof.setProof(as_data(transcript.mac(secret, "dialer")));
    } else {
      fill_proven_refusal(proof.initRefused(), judged, transcript, secret, kDialerRefuses);
    }
    DRUMLIN_TRY(send_message(stream, message));
  }
  DRUMLIN_TRY(judged.status);
  DRUMLIN_ASSIGN(const std::string ready_bytes, receive_message(stream));
  outcome = parse<wire::Ready>(ready_bytes, [&](wire::Ready::Reader ready) -> Status {
    if (ready.isRefused()) {
      refused_us = true;
      outdated = proves_outdated(ready.getRefused(), transcript, secret, kAcceptorRefuses);
      return refusal_status(ready.getRefused(), peer);
    }
    return {};
  });
  if (refused_us && outcome.is(Code::kRefused)) admission.refused_by(peer, outcome, outdated);
  DRUMLIN_TRY(outcome);
  admission.recorded_by(peer);
  Session session = make_session(secret, transcript, acceptor, lane, /*dialer=*/true);
  session.takes_chunk_lane = takes_chunk_lane;
  return session;
}

namespace {

struct ParsedHello {
  PeerIdentity dialer;
  uint8_t lane = 0;
  uint16_t version = 0;
  std::optional<uint64_t> join_token;
};

// Checks everything that can be checked before the dialer has proven the secret.
Result<ParsedHello> judge_hello(const std::string& bytes, const Identity& self,
                                PeerAdmission& admission) {
  ParsedHello parsed;
  DRUMLIN_TRY(parse<wire::Hello>(bytes, [&](wire::Hello::Reader hello) -> Status {
    if (hello.getJoins()) {
      parsed.join_token = hello.getToken();
      return {};
    }
    parsed.dialer = {NodeId(hello.getFrom()),
                     hello.getIncarnation(),
                     hello.getBoot(),
                     hello.getRun(),
                     runs_of(hello.getRuns()),
                     {hello.getFoundLsn(), hello.getFoundVotes()},
                     {hello.getLsn(), hello.getVotes()},
                     standing_in(hello)};
    parsed.lane = hello.getLane();
    parsed.version = std::min(newest_version(self), hello.getVersionMax());
    if (parsed.version < kProtocolMin || parsed.version < hello.getVersionMin()) {
      return {Code::kRefused, "no common protocol version: it speaks " +
                                  std::to_string(hello.getVersionMin()) + " to " +
                                  std::to_string(hello.getVersionMax()) + ", this node " +
                                  std::to_string(kProtocolMin) + " to " +
                                  std::to_string(kProtocolMax) + ". Run the same release on both"};
    }
    if (!is_our_cluster(hello, self, admission.standing())) {
      if (NodeId(hello.getTo()) == self.node) admission.mistaken_by(parsed.dialer.node);
      return {Code::kRefused,
              "this node belongs to another cluster (secret, node ids, shards or name differ). If "
              "the secret was changed, set cluster.new_secret on the node that has the old one"};
    }
    if (NodeId(hello.getTo()) != self.node) {
      return {Code::kRefused,
              kOtherNode + self.node.to_string() + ", not node " + std::to_string(hello.getTo())};
    }
    if (bytes_of(hello.getNonce()).size() != kNonceBytes) return {Code::kCorrupt, "bad nonce"};
    if (parsed.lane >= kLanes) return {Code::kCorrupt, "bad lane"};
    if (parsed.dialer.node == self.node) {
      return {Code::kRefused, "two nodes are configured with id " + self.node.to_string()};
    }
    return admission.check_member(parsed.dialer.node);
  }));
  return parsed;
}

Status refuse(Stream& stream, const Status& why) {
  capnp::MallocMessageBuilder message;
  fill_refusal(message.initRoot<wire::Welcome>().initRefused(), why);
  send_message(stream, message).ignore();  // the connection ends either way
  return why;
}

Status refuse_at_the_end(Stream& stream, const Judgement& why, const Transcript& transcript,
                         const std::string& secret) {
  capnp::MallocMessageBuilder message;
  fill_proven_refusal(message.initRoot<wire::Ready>().initRefused(), why, transcript, secret,
                      kAcceptorRefuses);
  send_message(stream, message).ignore();  // the connection ends either way
  return why.status;
}

}  // namespace

Result<Session> accept_handshake(Runtime& runtime, Stream& stream, const Identity& self,
                                 PeerAdmission& admission) {
  Transcript transcript;
  { DRUMLIN_ASSIGN(transcript.hello, receive_message(stream)); }
  const auto hello = judge_hello(transcript.hello, self, admission);
  if (!hello.ok()) return refuse(stream, hello.status());
  if (hello->join_token) {
    capnp::MallocMessageBuilder message;
    message.initRoot<wire::Welcome>().initOk().setVersion(kProtocolWithTls);
    DRUMLIN_TRY(send_message(stream, message));
    Session session;
    session.join_token = hello->join_token;
    return session;
  }
  transcript.nonce = nonce(runtime);
  transcript.acceptor = {self.node,         self.incarnation, self.boot,           self.run,
                         self.earlier_runs, self.found,       admission.position()};
  // An earlier release would leave it out of its proof.
  if (hello->dialer.standing != Standing()) transcript.acceptor.standing = admission.standing();
  transcript.version = hello->version;
  {
    capnp::MallocMessageBuilder message;
    auto ok = message.initRoot<wire::Welcome>().initOk();
    ok.setVersion(transcript.version);
    ok.setChunkLane(transcript.version > kProtocolMin);
    ok.setIncarnation(self.incarnation);
    ok.setBoot(self.boot);
    ok.setRun(self.run);
    ok.setFoundLsn(self.found.lsn);
    ok.setFoundVotes(self.found.votes);
    ok.setLsn(transcript.acceptor.disk.lsn);
    ok.setVotes(transcript.acceptor.disk.votes);
    fill_runs(ok.initRuns(static_cast<unsigned>(self.earlier_runs.size())), self.earlier_runs);
    fill_standing(ok, transcript.acceptor.standing);
    ok.setNonce(as_data(transcript.nonce));
    ok.setProof(as_data(transcript.mac(self.secret, "acceptor")));
    if (!self.new_secret.empty())
      ok.setNewProof(as_data(transcript.mac(self.new_secret, "acceptor")));
    DRUMLIN_TRY(send_message(stream, message));
  }
  DRUMLIN_ASSIGN(const std::string proof_bytes, receive_message(stream));
  bool refused_us = false;
  bool outdated = false;
  std::string secret;
  const Status proven = parse<wire::Proof>(proof_bytes, [&](wire::Proof::Reader proof) -> Status {
    if (proof.isRefused()) {
      refused_us = true;
      outdated = shared_secret(self, [&](const std::string& ours) {
                   return proves_outdated(proof.getRefused(), transcript, ours, kDialerRefuses);
                 }).ok();
      return refusal_status(proof.getRefused(), hello->dialer.node);
    }
    const auto is_proven = [&](const std::string& ours) {
      return constant_time_equal(bytes_of(proof.getProof()), transcript.mac(ours, "dialer"));
    };
    DRUMLIN_ASSIGN(secret, shared_secret(self, is_proven));
    return {};
  });
  // The dialer has not proven the secret, so other refusals are only logged. Its own acceptor will
  // repeat them when we dial it.
  if (outdated) admission.refused_by(hello->dialer.node, proven, true);
  if (refused_us) {
    admission.mistaken_by(hello->dialer.node);
    return proven;
  }
  if (!proven.ok()) return refuse_at_the_end(stream, {proven, false}, transcript, secret);
  const Judgement judged = admission.admit(hello->dialer);
  if (!judged.status.ok()) return refuse_at_the_end(stream, judged, transcript, secret);
  capnp::MallocMessageBuilder message;
  message.initRoot<wire::Ready>().setOk();
  DRUMLIN_TRY(send_message(stream, message));
  admission.recorded_by(hello->dialer.node);
  return make_session(secret, transcript, hello->dialer, hello->lane, /*dialer=*/false);
}

Status dial_to_join(Stream& stream, uint64_t token) {
  capnp::MallocMessageBuilder message;
  auto hello = message.initRoot<wire::Hello>();
  hello.setVersionMin(kProtocolWithTls);
  hello.setVersionMax(kProtocolWithTls);
  hello.setJoins(true);
  hello.setToken(token);
  DRUMLIN_TRY(send_message(stream, message));
  DRUMLIN_ASSIGN(const std::string answer, receive_message(stream));
  return parse<wire::Welcome>(answer, [](wire::Welcome::Reader welcome) -> Status {
    if (!welcome.isRefused()) return {};
    if (!for_good(welcome.getRefused()))
      return {Code::kUnavailable, welcome.getRefused().getMessage().cStr()};
    return {Code::kRefused, "the node runs a release whose clusters cannot grow: upgrade it"};
  });
}

}  // namespace drumlin::rpc

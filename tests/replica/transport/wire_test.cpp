// Bytes between nodes: golden, round trips, damage.
#include "replica/transport/wire.h"

#include <gtest/gtest.h>

#include "replica/messages.capnp.h"
#include "rpc/capnp.h"
#include "rpc/frame.h"
#include "shard/command.h"
#include "tests/support/bytes.h"
#include "tests/support/property.h"

namespace drumlin::replica {
namespace {

using drumlin::test::each_flip;
using drumlin::test::each_truncation;
using drumlin::test::from_hex;
using drumlin::test::to_hex;
using raft::Entry;
using raft::EntryKind;
using raft::Message;
using raft::MessageType;

const NodeId kFrom{1};
const NodeId kTo{2};

Result<std::vector<GroupMessage>> batch_in(std::string_view bytes, NodeId from, NodeId to) {
  return decode_batch(Blob(std::string(bytes)), from, to);
}
Result<QueryReply> reply_in(std::string_view bytes) {
  return QueryReply::decode(Blob(std::string(bytes)));
}

GroupMessage append() {
  Message m;
  m.type = MessageType::kAppend;
  m.from = kFrom;
  m.to = kTo;
  m.term = Term(3);
  m.index = LogIndex(4);
  m.log_term = Term(2);
  m.commit = LogIndex(1);
  m.entries = {{Term(2), LogIndex(5), EntryKind::kCommand, Blob("data")},
               {Term(3), LogIndex(6), EntryKind::kNoop, Blob()}};
  return {GroupId(7), m};
}
GroupMessage reply() {
  Message m;
  m.type = MessageType::kAppendReply;
  m.from = kFrom;
  m.to = kTo;
  m.reject = true;
  m.term = Term(3);
  m.index = LogIndex(4);
  m.hint_index = LogIndex(2);
  m.hint_term = Term(1);
  m.round = 9;
  m.mark = 5;
  m.needs_snapshot = true;
  return {GroupId(255), m};
}

std::string batch_of(const std::vector<GroupMessage>& batch) {
  return encode_batch(batch).joined();
}

std::string command() {
  shard::Command out;
  out.payload = shard::BeginDelete{"b"};
  return shard::encode(out);
}

bool same(const GroupMessage& a, const GroupMessage& b) {
  const Message& x = a.message;
  const Message& y = b.message;
  return a.group == b.group && x.type == y.type && x.from == y.from && x.to == y.to &&
         x.reject == y.reject && x.term == y.term && x.index == y.index &&
         x.log_term == y.log_term && x.commit == y.commit && x.hint_index == y.hint_index &&
         x.hint_term == y.hint_term && x.round == y.round && x.mark == y.mark &&
         x.needs_snapshot == y.needs_snapshot && x.entries == y.entries;
}

TEST(WireGolden, RaftBatch) {
  EXPECT_EQ(to_hex(batch_of({reply()})),
            "000000001100000000000000000001000100000077000000040000000c000200ff000000"
            "061300000300000000000000040000000000000000000000000000000000000000000000"
            "020000000000000001000000000000000900000000000000050000000000000000000000"
            "000000000000000000000000000000000000000000000000000000000000000000000000");
  EXPECT_EQ(to_hex(batch_of({append()})),
            "000000001900000000000000000001000100000077000000040000000c00020007000000"
            "051000000300000000000000040000000000000002000000000000000100000000000000"
            "000000000000000000000000000000000000000000000000000000000000000000000000"
            "000000000000000000000000000000000000000005000000370000000000000000000000"
            "0800000002000100020000000000000002000000000000000d0000002200000003000000"
            "00000000010000000000000005000000020000006461746100000000");
}

TEST(WireGolden, AnAnswerNamesTheFirstMissingBodyUnlessItsReleaseKnowsNoReceipts) {
  GroupMessage sent = reply();
  sent.message.lacks_from = LogIndex(3);
  EXPECT_EQ(batch_in(batch_of({sent}), kFrom, kTo).value().at(0).message.lacks_from, LogIndex(3));
  const std::string older = from_hex(
      "00000000100000000000000000000100010000006f000000040000000b000200ff000000"
      "061300000300000000000000040000000000000000000000000000000000000000000000"
      "020000000000000001000000000000000900000000000000050000000000000000000000"
      "00000000000000000000000000000000000000000000000000000000");
  const GroupMessage got = batch_in(older, kFrom, kTo).value().at(0);
  EXPECT_TRUE(same(got, reply()));
  EXPECT_EQ(got.message.lacks_from, LogIndex());
}

TEST(WireGolden, RaftBatchOfAReleaseWithoutBounds) {
  const auto expect_read = [](const GroupMessage& expected, std::string_view hex) {
    const GroupMessage got = batch_in(from_hex(hex), kFrom, kTo).value().at(0);
    EXPECT_TRUE(same(got, expected));
    EXPECT_TRUE(got.message.from_older_peer);
  };
  expect_read(reply(),
              "000000000d000000000000000000010001000000570000000400000009000100ff000000"
              "060300000300000000000000040000000000000000000000000000000000000000000000"
              "020000000000000001000000000000000900000000000000050000000000000000000000"
              "00000000");
  expect_read(append(),
              "000000001500000000000000000001000100000057000000040000000900010007000000"
              "050000000300000000000000040000000000000002000000000000000100000000000000"
              "000000000000000000000000000000000000000000000000000000000000000001000000"
              "370000000800000002000100020000000000000002000000000000000d00000022000000"
              "0300000000000000010000000000000005000000020000006461746100000000");
}

TEST(WireGolden, AVoteKeepsItsDoubtAndItsWitnesses) {
  GroupMessage sent = reply();
  sent.message.loss = raft::LossKind::kAccepted;
  sent.message.has_whole_term = true;
  sent.message.witnesses = {kFrom, kTo};
  const Message got = batch_in(batch_of({sent}), kFrom, kTo).value().at(0).message;
  EXPECT_EQ(got.loss, sent.message.loss);
  EXPECT_EQ(got.witnesses, sent.message.witnesses);
  EXPECT_TRUE(got.has_whole_term && !got.from_older_peer);
}

TEST(WireGolden, MessagesKeepTheirDisks) {
  GroupMessage sent = append();
  sent.message.from_disk = DiskId(7);
  sent.message.to_disk = DiskId(uint64_t{1} << 40U);
  const Message got = batch_in(batch_of({sent}), kFrom, kTo).value().at(0).message;
  EXPECT_EQ(got.from_disk, sent.message.from_disk);
  EXPECT_EQ(got.to_disk, sent.message.to_disk);
  QueryRequest query;
  query.disk = DiskId(7);
  EXPECT_EQ(QueryRequest::decode(encode(query)).value().disk, query.disk);
  SnapshotPart part;
  part.term = part.index_term = Term(1);
  part.index = LogIndex(1);
  part.transfer = 1;
  part.to_disk = DiskId(7);
  EXPECT_EQ(SnapshotPart::decode(encode(part)).value().to_disk, part.to_disk);
}

TEST(WireGolden, Requests) {
  EXPECT_EQ(to_hex(encode(ProposeRequest{7, command(), 1500ms}).joined()),
            "0000000009000000000000000100010007000000dc050000010000007a01000001040000"
            "000000000000000000000000000000000000000000000000000000000000000000000000"
            "0000010000006200");
  QueryRequest query;
  query.shard = 7;
  query.query = "query";
  query.want_body = true;
  query.range = {5, 9};
  query.timeout = 1500ms;
  query.max_body = 0x1234;
  query.level = 9;
  query.term = Term(3);
  // Added fields make a struct longer by words that earlier releases skip: three here, one below.
  EXPECT_EQ(to_hex(encode(query)),
            "000000000b00000000000000080001000700000007000000050000000000000009000000"
            "00000000dc05000009000000341200000000000003000000000000000000000000000000"
            "0000000000000000010000002a0000007175657279000000");
  QueryReply answer;
  answer.reply = "reply";
  answer.body = Blob("body");
  answer.first = 5;
  answer.body_left_out = true;
  EXPECT_EQ(to_hex(encode(answer).joined()),
            "000000000800000000000000030002000500000000000000020000000000000000000000"
            "00000000050000002a00000005000000220000007265706c79000000626f647900000000");
}

TEST(Wire, BatchOfManyGroupsRoundTrips) {
  const std::vector<GroupMessage> sent{append(), reply(), append()};
  const auto got = batch_in(batch_of(sent), kFrom, kTo).value();
  ASSERT_EQ(got.size(), 3u);
  for (size_t i = 0; i < 3; ++i)
    EXPECT_TRUE(same(got[i], sent[i])) << i;
  EXPECT_TRUE(batch_in(batch_of({}), kFrom, kTo).value().empty());
}

TEST(Wire, FromAndToAreTheConnections) {
  const auto got = batch_in(batch_of({reply()}), NodeId(8), NodeId(9)).value();
  EXPECT_EQ(got[0].message.from, NodeId(8));
  EXPECT_EQ(got[0].message.to, NodeId(9));
}

TEST(Wire, AnyMessageRoundTrips) {
  drumlin::test::hold([] {
    const auto number = [] { return *rc::gen::arbitrary<uint64_t>(); };
    GroupMessage in;
    in.group = GroupId(*rc::gen::arbitrary<uint32_t>());
    Message& m = in.message;
    m.type = static_cast<MessageType>(*rc::gen::inRange(1, 9));
    m.from = kFrom;
    m.to = kTo;
    m.reject = *rc::gen::arbitrary<bool>();
    m.term = Term(number());
    m.index = LogIndex(number() / 2);
    m.log_term = Term(number());
    m.commit = LogIndex(number());
    m.hint_index = LogIndex(number());
    m.hint_term = Term(number());
    m.round = number();
    m.mark = number();
    m.needs_snapshot = *rc::gen::arbitrary<bool>();
    const auto count = *rc::gen::inRange<size_t>(0, 4);
    for (size_t i = 0; i < count; ++i) {
      m.entries.push_back({Term(number()), m.index + i + 1,
                           *rc::gen::arbitrary<bool>() ? EntryKind::kNoop : EntryKind::kCommand,
                           Blob(*rc::gen::arbitrary<std::string>())});
    }
    const auto out = batch_in(batch_of({in}), kFrom, kTo);
    RC_ASSERT(out.ok());
    RC_ASSERT(out->size() == 1 && same((*out)[0], in));
  });
}

// Each shared entry is a segment of its own. Any number of them, of any alignment and length, must
// give what a plain reader of Cap'n Proto expects, with no byte of the memory beside them.
TEST(Wire, SharedEntriesRoundTripWithoutTheirNeighbours) {
  drumlin::test::hold([] {
    const Blob memory = drumlin::test::checksummed("########" + std::string(40, 'd') + "########");
    GroupMessage in = append();
    in.message.entries.clear();
    for (size_t n = *rc::gen::inRange<size_t>(1, 7); in.message.entries.size() < n;) {
      const size_t skipped = *rc::gen::inRange<size_t>(0, 9);
      const size_t size = *rc::gen::element<size_t>(1, 8, 17, 40 - skipped);
      const Blob shared = memory.slice(memory.view().substr(8 + skipped, size));
      in.message.entries.push_back({Term(2), in.message.index + in.message.entries.size() + 1,
                                    EntryKind::kCommand,
                                    *rc::gen::arbitrary<bool>() ? shared : Blob("small")});
    }
    const Rope frame = encode_batch(std::vector{in, reply(), in});
    for (const Entry& entry : in.message.entries)
      RC_ASSERT(drumlin::test::shares(frame, entry.data.view()) == entry.data.checksummed());
    RC_ASSERT(frame.joined().find('#') == std::string::npos);
    const auto out = batch_in(frame.joined(), kFrom, kTo);
    RC_ASSERT(out.ok());
    RC_ASSERT(out->size() == 3 && same((*out)[0], in) && same((*out)[2], in));
  });
}

TEST(Wire, ALargeBodyIsSharedWithTheFramesOfBothSides) {
  const Blob body(std::string(Rope::kMinSharedBytes + 3, 'b'));
  const Rope chunk = encode(StoreChunk{{1, 2, 3}, 4, body, "label", 5});
  EXPECT_TRUE(drumlin::test::shares(chunk, body.view()));
  const Blob frame(chunk.joined());
  const StoreChunk got = StoreChunk::decode(frame).value();
  EXPECT_EQ(got.bytes, body);
  EXPECT_EQ(got.label, "label");
  EXPECT_TRUE(lies_in(got.bytes.view(), frame.view()));

  const Rope answer = encode(QueryReply{"r", body});
  EXPECT_TRUE(drumlin::test::shares(answer, body.view()));
  EXPECT_EQ(reply_in(answer.joined())->body, body);

  shard::Put put;
  put.body = body.view();
  Buffer command = shard::encode(shard::command_of(put));
  const std::string_view sent = command.view();
  const Rope proposal = encode(ProposeRequest{7, std::move(command), 1s});
  EXPECT_TRUE(drumlin::test::shares(proposal, sent));
  Buffer received = proposal.joined();
  const std::string_view memory = received.view();
  const ProposeRequest request = ProposeRequest::decode(std::move(received)).value();
  EXPECT_EQ(request.command.view(), sent);
  EXPECT_TRUE(lies_in(request.command.view(), memory));
}

TEST(Wire, UnknownTypesAndKindsAreMalformed) {
  for (const int type : {0, 10, 255}) {
    GroupMessage bad = reply();
    bad.message.type = static_cast<MessageType>(type);
    EXPECT_TRUE(batch_in(batch_of({bad}), kFrom, kTo).is(Code::kCorrupt)) << type;
  }
  for (const int kind : {0, 3}) {
    GroupMessage bad = append();
    bad.message.entries[0].kind = static_cast<EntryKind>(kind);
    EXPECT_TRUE(batch_in(batch_of({bad}), kFrom, kTo).is(Code::kCorrupt)) << kind;
  }
}

TEST(Wire, ProposeRoundTrips) {
  const auto got =
      ProposeRequest::decode(encode(ProposeRequest{7, command(), 1500ms}).joined()).value();
  EXPECT_EQ(got.shard, 7u);
  EXPECT_EQ(got.command.view(), command());
  EXPECT_EQ(got.timeout, 1500ms);
  EXPECT_EQ(ProposeRequest::decode(encode(ProposeRequest{7, command(), -5s}).joined())->timeout,
            0s);
}

// What reaches the log must apply on every replica, or it ends all of them, at each of their
// starts.
TEST(Wire, CommandsThatCannotBeAppliedAreRefusedBeforeTheLog) {
  EXPECT_TRUE(
      ProposeRequest::decode(encode(ProposeRequest{7, {}, 1s}).joined()).is(Code::kCorrupt));
  EXPECT_TRUE(ProposeRequest::decode(encode(ProposeRequest{7, std::string("short"), 1s}).joined())
                  .is(Code::kCorrupt));
  EXPECT_TRUE(ProposeRequest::decode(encode(ProposeRequest{7, command() + "x", 1s}).joined())
                  .is(Code::kCorrupt));
  std::string later = command();
  later[0] = 2;
  EXPECT_TRUE(
      ProposeRequest::decode(encode(ProposeRequest{7, later, 1s}).joined()).is(Code::kUnsupported));
  later = command();
  later[1] = 127;
  EXPECT_TRUE(
      ProposeRequest::decode(encode(ProposeRequest{7, later, 1s}).joined()).is(Code::kUnsupported));
}

TEST(Wire, QueriesAndRangesRoundTrip) {
  for (const ByteRange& range :
       {ByteRange{}, ByteRange{0, std::nullopt}, ByteRange{std::nullopt, 0}, ByteRange{3, 3},
        ByteRange{1, UINT64_MAX}}) {
    QueryRequest in;
    in.shard = 7;
    in.query = "q";
    in.want_body = true;
    in.range = range;
    in.timeout = 20ms;
    in.max_body = 1 << 18;
    const auto out = QueryRequest::decode(encode(in)).value();
    EXPECT_EQ(out.shard, 7u);
    EXPECT_EQ(out.query, "q");
    EXPECT_TRUE(out.want_body);
    EXPECT_EQ(out.range.first, range.first);
    EXPECT_EQ(out.range.last, range.last);
    EXPECT_EQ(out.timeout, 20ms);
    EXPECT_EQ(out.max_body, 1u << 18);
  }
  QueryRequest backwards;
  backwards.range = {9, 5};
  EXPECT_TRUE(QueryRequest::decode(encode(backwards)).is(Code::kCorrupt));
}

TEST(Wire, QueryReplyRoundTrips) {
  const auto got = reply_in(encode(QueryReply{"r", Blob("body"), 5, true, true}).joined()).value();
  EXPECT_EQ(got.reply, "r");
  EXPECT_EQ(got.body.view(), "body");
  EXPECT_EQ(got.first, 5u);
  EXPECT_TRUE(got.unsatisfiable);
  EXPECT_TRUE(got.body_left_out);
}

TEST(Wire, AuditedRoundTrips) {
  const std::string sent = encode(Audited{7, LogIndex(5), 0x1234});
  const Audited got = decode_audited(sent).value();
  EXPECT_EQ(got.shard, 7u);
  EXPECT_EQ(got.index, LogIndex(5));
  EXPECT_EQ(got.hash, 0x1234u);
}

TEST(Wire, NotLeaderNamesTheLeader) {
  EXPECT_EQ(leader_in(not_leader(NodeId(3))), NodeId(3));
  EXPECT_EQ(leader_in(not_leader(NodeId())), NodeId());
  EXPECT_EQ(leader_in(Status::from_wire(Code::kNotLeader, not_leader(NodeId(3)).message())),
            NodeId(3));
  for (const char* text : {"", "x", "3x", "-3", " 3", "99999999999999999999"}) {
    EXPECT_EQ(leader_in(Status::from_wire(Code::kNotLeader, text)), NodeId()) << text;
  }
  EXPECT_EQ(leader_in(Status(Code::kUnavailable, "3")), NodeId());
}

template <typename Decode>
void damage(const std::string& good, Decode&& decode) {
  ASSERT_TRUE(decode(good).ok());
  each_truncation(good, [&](const std::string& bytes) {
    EXPECT_TRUE(decode(bytes).is(Code::kCorrupt)) << bytes.size() << " bytes of " << good.size();
  });
  EXPECT_TRUE(decode(good + "x").is(Code::kCorrupt));
  EXPECT_TRUE(decode(good + std::string(8, '\0')).is(Code::kCorrupt));
  // Values may change unseen (frames have checksums); pointers must not lead astray.
  each_flip(good, [&](const std::string& bytes) {
    const auto result = decode(bytes);
    EXPECT_TRUE(result.ok() || result.is(Code::kCorrupt) || result.is(Code::kUnsupported));
  });
}

SnapshotPart part() {
  SnapshotPart out;
  out.shard = 7;
  out.term = Term(5);
  out.index = LogIndex(100);
  out.index_term = Term(4);
  out.transfer = 0x1234;
  out.offset = 20;
  out.rows = {{"key", "value"}, {"empty", ""}};
  out.last = true;
  out.hash = 0x5678;
  return out;
}

TEST(Wire, SnapshotPartsRoundTrip) {
  const SnapshotPart sent = part();
  const SnapshotPart got = SnapshotPart::decode(encode(sent)).value();
  EXPECT_EQ(got.shard, sent.shard);
  EXPECT_EQ(got.term, sent.term);
  EXPECT_EQ(got.index, sent.index);
  EXPECT_EQ(got.index_term, sent.index_term);
  EXPECT_EQ(got.transfer, sent.transfer);
  EXPECT_EQ(got.offset, sent.offset);
  EXPECT_EQ(got.rows, sent.rows);
  EXPECT_EQ(got.last, sent.last);
  EXPECT_EQ(got.hash, sent.hash);
  const SnapshotReply reply = SnapshotReply::decode(encode(SnapshotReply{22, LogIndex(9)})).value();
  EXPECT_EQ(reply.received, 22u);
  EXPECT_EQ(reply.installed, LogIndex(9));
}

TEST(Wire, SnapshotPartsWithoutAKeyAnIndexOrATransferAreMalformed) {
  SnapshotPart no_key = part();
  no_key.rows.at(0).key.clear();
  SnapshotPart no_index = part();
  no_index.index = LogIndex();
  SnapshotPart no_transfer = part();
  no_transfer.transfer = 0;
  for (const SnapshotPart& bad : {no_key, no_index, no_transfer}) {
    EXPECT_TRUE(SnapshotPart::decode(encode(bad)).is(Code::kCorrupt));
  }
}

TEST(WireBatches, AreSplitIntoFrames) {
  EXPECT_TRUE(encode_batches({}).empty());
  std::vector<GroupMessage> sent(2 * kMaxBatchMessages + 3, reply());
  for (size_t i = 0; i < sent.size(); ++i)
    sent[i].message.round = i;
  size_t next = 0;
  const auto frames = encode_batches(sent);
  ASSERT_EQ(frames.size(), 3u);
  for (const Rope& frame : frames) {
    EXPECT_LE(frame.size(), size_t{rpc::kMaxFramePayloadBytes});
    for (const GroupMessage& got : batch_in(frame.joined(), kFrom, kTo).value())
      EXPECT_EQ(got.message.round, next++) << "in order";
  }
  EXPECT_EQ(next, sent.size());
}

TEST(WireDamage, NeverCrashes) {
  damage(batch_of({append(), reply()}),
         [](std::string_view bytes) { return batch_in(bytes, kFrom, kTo); });
  damage(encode(ProposeRequest{7, command(), 1500ms}).joined(),
         [](std::string_view bytes) { return ProposeRequest::decode(std::string(bytes)); });
  QueryRequest query;
  query.query = "query";
  query.range = {5, 9};
  damage(encode(query), [](std::string_view bytes) { return QueryRequest::decode(bytes); });
  damage(encode(QueryReply{"reply", Blob("body"), 5, true, false}).joined(),
         [](std::string_view bytes) { return reply_in(bytes); });
  damage(encode(part()), [](std::string_view bytes) { return SnapshotPart::decode(bytes); });
  damage(encode(SnapshotReply{22, LogIndex(9)}),
         [](std::string_view bytes) { return SnapshotReply::decode(bytes); });
  damage(encode(Audited{7, LogIndex(5), 0x1234}),
         [](std::string_view bytes) { return decode_audited(bytes); });
}

TEST(WireDamage, AListThatClaimsMoreThanCameCostsNoMemory) {
  // One segment of three words: the root, a list, its tag of a million structs without content.
  const auto claimed = batch_in(
      from_hex("0000000003000000 0000000000000100 0100000007000000 fcff3f0000000000"), kFrom, kTo);
  EXPECT_TRUE(claimed.is(Code::kCorrupt));
  EXPECT_NE(claimed.status().message().find("number of raft messages"), std::string::npos)
      << claimed.status().to_string();
}

// What no sender of ours makes.
TEST(WireDamage, MoreMessagesThanAFrameMayCarryAreRefused) {
  const auto many = [](uint32_t n) {
    capnp::MallocMessageBuilder builder;
    auto messages = builder.initRoot<wire::RaftBatch>().initMessages(n);
    for (uint32_t i = 0; i < n; ++i)
      messages[i].setType(static_cast<uint8_t>(MessageType::kHeartbeat));
    return rpc::flatten(builder);
  };
  EXPECT_EQ(batch_in(many(kMaxBatchMessages), kFrom, kTo)->size(), kMaxBatchMessages);
  const auto refused = batch_in(many(kMaxBatchMessages + 1), kFrom, kTo);
  EXPECT_TRUE(refused.is(Code::kCorrupt));
  EXPECT_NE(refused.status().message().find("number of raft messages"), std::string::npos);
}

TEST(WireDamage, UnalignedBytesAreReadAsWell) {
  const std::string shifted = "x" + batch_of({append()});
  const Blob whole(shifted);
  EXPECT_TRUE(decode_batch(whole.share(whole.view().substr(1)), kFrom, kTo).ok());
}

}  // namespace
}  // namespace drumlin::replica

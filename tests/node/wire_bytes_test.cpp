// The bytes and traits of requests between nodes, which must stay those of the releases. The
// requests in Cap'n Proto are in tests/replica/transport/wire_test.cpp.
#include <gtest/gtest.h>

#include <concepts>

#include "base/rng.h"
#include "membership/address_book.h"
#include "membership/agreement.h"
#include "membership/registry_updater.h"
#include "membership/reports.h"
#include "node/admin/history.h"
#include "node/admin/node_details.h"
#include "node/admin/recent_events.h"
#include "node/admin/shard_log.h"
#include "node/admin/slow_requests.h"
#include "node/health/node_view.h"
#include "node/recovery/catalogue_copy.h"
#include "node/recovery/completeness.h"
#include "node/recovery/replacement.h"
#include "replica/coding/messages.h"
#include "replica/time/time_recorder.h"
#include "router/txn/open_transactions.h"

namespace drumlin::node {
namespace {

template <typename T>
std::string little_endian(const std::vector<T>& numbers) {
  std::string out(numbers.size() * sizeof(T), '\0');
  for (size_t i = 0; i < numbers.size(); ++i)
    store_le(&out[i * sizeof(T)], numbers[i]);
  return out;
}
std::string u8(std::integral auto... n) {
  return little_endian<uint8_t>({static_cast<uint8_t>(n)...});
}
std::string u16(std::integral auto... n) {
  return little_endian<uint16_t>({static_cast<uint16_t>(n)...});
}
std::string u32(std::integral auto... n) {
  return little_endian<uint32_t>({static_cast<uint32_t>(n)...});
}
std::string u64(std::integral auto... n) {
  return little_endian<uint64_t>({static_cast<uint64_t>(n)...});
}
std::string text(const std::string& bytes) {
  return u32(bytes.size()) + bytes;
}

// Also checks that the bytes decode to the same, and that damaged ones are refused or understood.
template <typename Request, typename Message>
void expect_bytes(const Message& message, const std::string& expected) {
  SCOPED_TRACE(int{Request::kKind.number});
  const auto encode = [](const Message& each) {
    return rpc::encode_message<Request>(each).joined();
  };
  const auto decode = [](const std::string& bytes) {
    return rpc::decode_message<Request, Message>(Blob(bytes));
  };
  EXPECT_EQ(encode(message), expected);
  EXPECT_EQ(encode(decode(expected).value()), expected);
  Rng rng(1);
  for (int i = 0; i < 2000 && !expected.empty(); ++i) {
    std::string damaged = expected;
    damaged[rng.below(damaged.size())] = static_cast<char>(rng.below(256));
    if (rng.chance(1, 4)) damaged.resize(rng.below(damaged.size() + 8));
    const auto decoded = decode(damaged);
    ASSERT_TRUE(decoded.ok() ? decode(encode(*decoded)).ok()
                             : decoded.is(Code::kCorrupt) || decoded.is(Code::kUnsupported));
  }
}
template <typename Request>
void expect_request(const Request& request, const std::string& expected) {
  expect_bytes<Request>(request, expected);
}
template <typename Request>
void expect_answer(const typename Request::Answer& answer, const std::string& expected) {
  expect_bytes<Request>(answer, expected);
}

// Each number, with c for the lane of chunks, p for prompt, and r for a patient one that is
// retried.
template <typename... Request>
std::string traits_of() {
  std::string out;
  for (const rpc::Kind kind : {Request::kKind...}) {
    out += std::to_string(kind.number) + (kind.lane == rpc::Lane::kChunks ? "c" : "") +
           (kind.prompt ? "p" : "") + (kind.patient ? "r " : " ");
  }
  return out;
}

TEST(WireBytes, NumbersAndTraits) {
  namespace r = replica;
  EXPECT_EQ((traits_of<r::ProposeRequest, r::QueryRequest, r::SnapshotPart, r::StoreChunk,
                       r::ReadChunk, r::FinishBody, r::RowRequest, r::GetMembers, r::AskCopies,
                       r::SnapshotIfSmaller, r::GetCountedTime>()),
            "3 4 5p 8cp 9cp 10c 11p 20p 40 48 100p ");
  EXPECT_EQ((traits_of<r::StoreCell, r::FinishFragment, r::ReadCell, r::ListFragments,
                       r::CheckFragments, r::GetEpochs, r::JudgeFragments, r::GetLayout,
                       r::FindStrays, r::ReleaseStrays, r::InspectShard>()),
            "25cpr 26r 27cpr 28 29 30p 31 32p 60 61 62r ");
  EXPECT_EQ(
      (traits_of<ViewDisks, RetireDisks, GetLostDiskBounds, CountCopies, membership::GetSettings,
                 router::GetOpenTransactions, GetShardsWithoutState, membership::ExchangeRegistry,
                 membership::GetReport, ReadShardLog, GetTraffic, GetCatalogue, RecoveryStep,
                 membership::Addresses, health::GetView, DescribeNode, ListEvents, GetLatencies,
                 ListSlowRequests, router::GetPeers>()),
      "12 13 14 15 16 17 19 21p 22p 23r 24r 52 53r 54 56p 66r 67r 68r 90r 91 ");
}

TEST(WireBytes, OfReplacementsAndRecoveries) {
  expect_request(ViewDisks{{NodeId(2), NodeId(3)}}, u64(2, 3));
  expect_answer<ViewDisks>(
      {true, {{NodeId(2), {7, false, {8, 9}}}}, {1, 4}, {4}},
      u8(1) + u32(1) + u64(2, 7) + u8(0) + u32(2) + u64(8, 9) + u32(2, 1, 4, 1, 4));
  expect_request(RetireDisks{NodeId(2), {8, 9}}, u64(2, 8, 9));
  expect_request(FindPendingRegistry{}, "");
  expect_answer<FindPendingRegistry>({true}, u8(1) + u8(1));
  expect_request(GetLostDiskBounds{}, "");
  expect_answer<GetLostDiskBounds>({true, {5, {{GroupId(1), Term(6)}}}},
                                   u8(1) + u64(5) + u32(1) + u64(1, 6));
  expect_answer<CountCopies>({{{1, 3}, {4, 2}}}, u32(1, 3, 4, 2));
  expect_answer<GetShardsWithoutState>({{1, 4}}, u32(1, 4));
  expect_request(GetCatalogue{7}, u64(7));
  expect_request(RecoveryStep{RecoveryStep::kRestart, 3, "order"}, u8(5) + u32(3) + "order");
  const placement::ReplicaView view{
      placement::ReplicaView::Copy::kWhole, true, false, 4, 3, 9, {NodeId(1)}, {}, true};
  const std::string one =
      u8(5, 1, 0) + u64(4, 3, 9) + text(raft::Membership{{NodeId(1)}, {}, {}}.encode());
  EXPECT_EQ(encode_plain(ReplicaViews{{view, view}}), one + one + u8(1, 1));
  EXPECT_FALSE(decode_plain(one + one, "views", ReplicaViews{{{}, {}}})->shards[1].shortened);
}

TEST(WireBytes, OfMembership) {
  expect_request(membership::ExchangeRegistry{7, "registry"}, u64(7) + "registry");
  expect_request(
      membership::Addresses{{}, {{NodeId(2), {3, 4, {"host", 5, 6, 7}}}}},
      std::string(rpc::ClusterId().size(), '\0') + u64(2, 3, 4) + text("host") + u16(5, 6, 7));
  const std::string earlier_settings = text("region") + text("key") + u32(16);
  const std::string without_ring = earlier_settings + text("owner") + text("a") + text("b") +
                                   text("c") + text("d") + text("strict");
  expect_answer<membership::GetSettings>(
      {"region", "key", "owner", {"a", "b"}, {"c", "d"}, false, "strict", 16, false}, without_ring);
  expect_answer<membership::GetSettings>(
      {"region", "key", "owner", {"a", "b"}, {"c", "d"}, false, "strict", 16, true, "ring"},
      without_ring + text("ring"));
  EXPECT_TRUE(
      decode_plain<membership::NodeSettings>(earlier_settings, "settings")->one_secret_only);

  membership::NodeReport report{
      1, 2, 3, 4, true, 5, {NodeId(6)}, {{7, Term(8), {{NodeId(1)}, {NodeId(2)}}, true, 9}}, true};
  const std::string earlier_report = u64(1, 2, 3, 4) + u8(1) + u32(5, 1) + u64(6) + u32(1, 7) +
                                     u64(8) + u32(1) + u64(1) + u32(1) + u64(2) + u8(1) + u64(9) +
                                     u8(1);
  report.coding = {1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, {{NodeId(2), 13}}, "problem", {}};
  report.unusable_drives = 14;
  report.stray_shards = 15;
  report.lost_bodies = 16;
  report.awaited_bodies = 17;
  report.looks_for_bodies = true;
  expect_answer<membership::GetReport>(
      report, earlier_report + u64(1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12) + u32(1) + u64(2, 13) +
                  text("problem") + u32(14, 15) + u64(16, 17) + u8(1));
  EXPECT_TRUE(decode_plain<membership::NodeReport>(earlier_report, "report")->busy);
}

TEST(WireBytes, OfViews) {
  expect_request(ReadShardLog{3, 20}, u32(3, 20));
  expect_answer<GetTraffic>({{{9, {1, 2, 3, 4, 5, 6}}}}, u64(9, 1, 2, 3, 4, 5, 6));
  expect_answer<GetLatencies>({{{9, {{50, 0}, {100, 7}}}}},
                              u32(1) + u64(9) + u32(2) + u64(50, 0, 100, 7));
  expect_request(DescribeNode{}, "");
  expect_answer<ListEvents>({{{WallTime(Duration(5)), "began", "warning", "why"}}},
                            u32(1) + u64(5) + text("began") + text("warning") + text("why"));
  expect_request(health::GetView{NodeId(2), true}, u64(2) + u8(1));
  const raft::Membership members{{NodeId(1)}, {}, {}};
  const std::string earlier_view = text("0.2") + text("[]") + u8(1, 0) + u32(1, 3) + u64(4) +
                                   text(members.encode()) + u32(1) + u64(1, 5, 6) + text("{}") +
                                   u8(0, 1);
  expect_answer<health::GetView>({false,
                                  "0.2",
                                  {},
                                  true,
                                  false,
                                  false,
                                  true,
                                  {{3, Term(4), members, {NodeId(1)}}},
                                  5,
                                  6,
                                  "{}",
                                  {7}},
                                 earlier_view + u32(1, 7));
  EXPECT_TRUE(decode_plain<health::NodeView>(earlier_view, "view")->stopping);
  const txn::TransactionId id{1, 2, 3, 4};
  const std::string id_bytes = u32(1) + u64(2, 3, 4);
  expect_answer<router::GetOpenTransactions>(
      {{{id, 5, true, {6}, 7, Duration(8)}}, {{5, 6, "", "key", true, {id}, 7, Duration(8)}}, {}},
      u32(1) + text(id_bytes + u32(5) + u8(1) + u32(1, 6) + u64(7, 8)) + u32(1) +
          text(u32(5) + u64(6) + text("key") + u8(1) + u32(1) + id_bytes + u64(7, 8)));
}

TEST(WireBytes, OfReplicas) {
  expect_request(replica::GetMembers{3}, u32(3));
  const raft::Membership members{{NodeId(1)}, {}, {}};
  expect_answer<replica::GetMembers>({{Term(4), LogIndex(5), members}},
                                     u64(4, 5) + members.encode());
  expect_request(replica::SnapshotIfSmaller{3, {4, 5}}, u32(3) + u64(4, 5));
  expect_answer<replica::SnapshotIfSmaller>({{4, 5}, LogIndex(6)}, u64(4, 5, 6));
  expect_request(replica::AskCopies{3, 4, {5}, true},
                 u8(1) + u32(3) + u64(4) + u32(1) + u64(5) + u8(1));
  expect_answer<replica::AskCopies>({true, {2}, {}}, u8(1, 1) + u32(1) + u8(2) + u32(0));
  expect_answer<replica::GetCountedTime>({WallTime(Duration(5))}, u64(5));
}

TEST(WireBytes, OfFragments) {
  const replica::FragmentId id{1, {2, 3, 4, 5}};
  const std::string name = u64(2, 3) + u32(4) + u64(5);
  const std::string head = u8(1) + u32(1) + name;
  expect_request(replica::StoreCell{id, 6, 7, 8, {id.name}, Blob("cell")},
                 text(head + u32(6, 7, 8, 1) + name) + "cell");
  expect_request(replica::FinishFragment{id, 6, 7, {8}}, head + u64(6) + u32(7, 1, 8));
  expect_request(replica::ReadCell{id, 6, 7, 8}, head + u32(6, 7, 8));
  expect_request(replica::ListFragments{1, 2, 3, 4}, u8(1) + u32(1, 2) + u64(3, 4));
  expect_answer<replica::ListFragments>({1, {{2, 3}}, 4}, u8(1) + u64(1) + u32(1) + u64(2, 3, 4));
  const replica::CheckFragments question{1, 6, {id.name}, 7};
  const std::string asked = u8(1) + u32(1) + u64(6) + u32(1) + name + u32(0) + u8(1) + text(u64(7));
  expect_request(question, asked);
  expect_request(replica::JudgeFragments{question}, asked);
  expect_request(replica::ReleaseStrays{question}, asked);
  expect_answer<replica::JudgeFragments>({{2, 3}}, u8(1) + u32(2) + u8(2, 3));
  expect_request(replica::GetEpochs{}, "");
  expect_answer<replica::GetEpochs>({1, {{2, 3}}}, u8(1) + u64(1) + u32(1, 2) + u64(3));
  expect_request(replica::GetLayout{1, 2}, u8(1) + u32(1) + u64(2));
  expect_request(replica::FindStrays{1, 2, 3}, u8(1) + u32(1) + u64(2, 3));
  expect_answer<replica::FindStrays>({{id.name}, 6}, u8(1) + u32(1) + name + u64(6));
  expect_request(replica::InspectShard{1, 2, true}, u8(1) + u32(1) + u64(2) + u8(1));
  expect_answer<replica::InspectShard>({1, 2, 3, {"a"}, {}},
                                       u8(1) + u64(1, 2, 3) + u32(1) + text("a") + u32(0));
}

}  // namespace
}  // namespace drumlin::node

// Power cuts at every disk call of what changes the most at once: a checkpoint (the kv is flushed, old files of
// the log go) and the installation of a snapshot (new rows, the turn to them, the old ones go). With the whole
// node above the real engine, on the simulated disk; several fates of what was not synced at each call.
#include "base/hash/digest.h"
#include "tests/sim/one_node.h"

namespace drumlin::sim::test {
namespace {

constexpr uint64_t kOld = 8;    // entries that the disk holds before
constexpr uint64_t kNew = 14;   // and after
constexpr uint64_t kLast = 16;  // when the node has gone on

const std::vector<Story>& stories() {
  static const std::vector<Story> kStories = [] {
    std::vector<Story> out;
    for (uint32_t shard = 0; shard < kShards; ++shard)
      out.emplace_back(shard, kLast);
    return out;
  }();
  return kStories;
}

// A node that has stopped in order after kOld entries.
const DiskImage& before() {
  static const DiskImage kImage = [] {
    OneNode node(nullptr, 0);
    node.boot();
    node.run([&] {
      for (const Story& story : stories())
        node.append(story, 0, kOld);
    });
    node.stop_in_order();
    return node.image();
  }();
  return kImage;
}

// Calls `trial` with every disk call in turn, until one comes too late to cut anything off: `least` at least.
void at_every_call(uint64_t fates, uint64_t least,
                   const std::function<bool(uint64_t call, uint64_t fate)>& trial) {
  for (uint64_t fate = 0; fate < fates; ++fate) {
    uint64_t call = 1;
    while (trial(call, fate) && !::testing::Test::HasFailure())
      ++call;
    ASSERT_FALSE(::testing::Test::HasFailure())
        << "power cut at call " << call << ", fate " << fate;
    EXPECT_GT(call, least);
  }
}

// The state of each shard is that of its last applied entry, and of nothing else.
void expect_whole(OneNode& node) {
  for (uint32_t shard = 0; shard < kShards; ++shard) {
    const uint64_t applied = node.group(shard).applied().value();
    ASSERT_LE(applied, kLast);
    EXPECT_EQ(node.group(shard).applier().digest().value(), stories()[shard].digest(applied))
        << "shard " << shard << " after entry " << applied;
  }
}

TEST(NodeCrash, ACheckpointTakesNothingThatWasAcknowledged) {
  at_every_call(2, 60, [](uint64_t call, uint64_t fate) {
    OneNode node(before(), fate);
    node.boot();
    uint64_t acknowledged = kOld;
    const bool cut = !node.run_and_cut(call, [&] {
      for (uint64_t next = kOld + 1; next <= kNew; acknowledged = next++) {
        for (const Story& story : stories())
          node.append(story, next - 1, next);
      }
    });
    EXPECT_TRUE(cut || node.reached("wal.file_reclaimed") > 0) << "no checkpoint";
    node.boot();
    node.run([&] {
      expect_whole(node);
      for (const Story& story : stories()) {
        ASSERT_GE(node.group(story.shard()).core().last_index(), LogIndex(acknowledged));
        node.commit(story.shard(), acknowledged);
      }
      expect_whole(node);
      for (const Story& story : stories())
        node.append(story, acknowledged, kLast);
      expect_whole(node);
    });
    return cut;
  });
}

// The state after entry `index` of shard 0, in parts. False if the node will not have it.
bool send_snapshot(OneNode& node, uint64_t index, uint64_t transfer, Term term = kTerm) {
  constexpr size_t kRows = 7;  // a part
  const std::vector<replica::SnapshotPart::Row> rows = stories()[0].rows(index);
  replica::SnapshotPart part;
  part.term = term;
  part.index_term = kTerm;
  part.index = LogIndex(index);
  part.transfer = transfer;
  for (;;) {
    const size_t end = std::min(rows.size(), part.offset + kRows);
    part.rows.assign(rows.begin() + static_cast<std::ptrdiff_t>(part.offset),
                     rows.begin() + static_cast<std::ptrdiff_t>(end));
    for (const auto& row : part.rows)
      part.hash = xxh3(row.value, xxh3(row.key, part.hash));
    part.last = end == rows.size();
    const auto ask = [&] {
      return node.parts().nodes.on_request(kLeader, replica::SnapshotPart::kKind.number,
                                           replica::encode(part));
    };
    auto answer = ask();
    for (; answer.is(Code::kUnavailable); answer = ask())
      node.pause();  // it removes what an earlier one may have left
    if (!answer.ok()) return false;
    const LogIndex installed = replica::SnapshotReply::decode(answer->joined()).value().installed;
    if (installed != LogIndex()) return installed == LogIndex(index);
    part.offset = end;
  }
}

// Rows of shard 0 that are of no generation that counts.
size_t left_over(OneNode& node) {
  const auto image = node.group(0).applier().image();
  const std::string pointer = shard::Keys(0, 0).all();
  const std::string end = shard::Keys(1, 0).all();
  size_t rows = 0;
  node.parts().runtime.offload([&] {
    for (const auto cursor = image.view->cursor(pointer, end); cursor->valid(); cursor->next())
      rows += cursor->key().starts_with(pointer) || cursor->key().starts_with(image.prefix) ? 0 : 1;
  });
  return rows;
}

TEST(NodeCrash, ASnapshotIsInstalledWholeOrNotAtAll) {
  size_t old = 0;
  at_every_call(4, 20, [&](uint64_t call, uint64_t fate) {
    OneNode node(before(), fate);
    node.boot();
    bool acknowledged = false;
    const bool cut = !node.run_and_cut(call, [&] {
      acknowledged = send_snapshot(node, kNew, 1);
      EXPECT_TRUE(acknowledged);
      EXPECT_FALSE(send_snapshot(node, kNew - 3, 2)) << "an older one";
      // That the old rows are gone becomes durable, too.
      node.parts().runtime.offload([&] { node.parts().data->kv->flush().ignore(); });
    });
    node.boot();
    node.run([&] {
      const LogIndex applied = node.group(0).applied();
      EXPECT_TRUE(applied == LogIndex(kNew) || (applied == LogIndex(kOld) && !acknowledged))
          << applied;
      EXPECT_EQ(node.group(1).applied(), LogIndex(kOld)) << "the other shard";
      expect_whole(node);
      old += applied == LogIndex(kOld) ? 1 : 0;
      EXPECT_TRUE(send_snapshot(node, kNew, 3));
      expect_whole(node);
      node.append(stories()[0], kNew, kLast);
      expect_whole(node);
      EXPECT_EQ(left_over(node), 0u);
    });
    return cut;
  });
  EXPECT_GT(old, 20u);
}

TEST(NodeCrash, EntriesThatASnapshotReplacedKeepNoFile) {
  OneNode node(before(), 0);
  node.boot();
  node.run([&] {
    // They only have to differ from the snapshot's entry, and nobody commits them.
    raft::Message message;
    message.type = raft::MessageType::kAppend;
    message.from = kLeader;
    message.to = kSelf;
    message.term = kTerm + 1;
    message.index = LogIndex(kOld);
    message.log_term = kTerm;
    for (uint64_t i = kOld + 1; i <= kLast; ++i)
      message.entries.push_back({kTerm + 1, LogIndex(i), raft::EntryKind::kNoop, Blob()});
    node.group(0).step(std::move(message));
    while (node.group(0).core().durable() < LogIndex(kLast))
      node.pause();
    ASSERT_TRUE(send_snapshot(node, kNew, 1, kTerm + 2));
    EXPECT_EQ(node.group(0).core().last_index(), LogIndex(kNew));
    EXPECT_EQ(node.parts().data->wal->last_index(GroupId(0)), LogIndex());
  });
}

}  // namespace
}  // namespace drumlin::sim::test

// What is left of damage: the records of a batch in the log, and the superblock with all that it remembers.
#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "base/check.h"
#include "base/codec.h"
#include "base/hash/digest.h"
#include "base/rng.h"
#include "fuzz/targets/source.h"
#include "fuzz/targets/targets.h"
#include "tests/wal/machine.h"
#include "wal/explain.h"
#include "wal/format.h"
#include "wal/salvage.h"
#include "wal/superblock.h"

namespace drumlin::fuzz {
namespace {

using wal::Record;
using wal::Superblock;
using wal::SuperblockStore;
using wal::test::Image;
using wal::test::Machine;

// --- a batch ---

struct Written {
  uint64_t salt = 0;
  Lsn lsn;
  std::vector<Record> records;
  wal::EncodedBatch batch;
  std::vector<bool> touched;  // each record: by damage

  Lsn next() const { return lsn + std::max<size_t>(1, records.size()); }
};

Written written_batch(Source& source) {
  Written out;
  out.salt = source.number();
  out.lsn = Lsn(1 + source.byte());
  for (size_t n = source.below(9); n > 0; --n) {
    out.records.push_back({GroupId(source.below(4)), source.byte(), Term(source.number()),
                           LogIndex(source.number()), Blob(source.string(60))});
  }
  std::vector<const Record*> pointers;
  for (const Record& record : out.records)
    pointers.push_back(&record);
  out.batch = wal::encode(wal::BatchPlan(pointers), out.salt, out.lsn, {out.lsn - 1, Lsn(1), 1});
  out.touched.resize(out.records.size());
  return out;
}

void touch(Written& written, size_t from, size_t to) {
  for (size_t i = 0; i < written.records.size(); ++i) {
    const size_t begin = written.batch.offsets[i];
    const size_t end = begin + wal::record_bytes(written.records[i]);
    if (from < end && begin < to) written.touched[i] = true;
  }
}

// One bent byte, or a stretch of zeros, ones or noise. Bytes as the input likes them would let it forge a
// checksum, which no disk does.
void damage(Written& written, Source& source) {
  std::string& bytes = written.batch.bytes.own();  // no record is large enough to be shared
  const size_t at = (source.byte() * size_t{256} + source.byte()) % bytes.size();
  const uint8_t how = source.byte();
  if (how < 128) {
    bytes[at] = static_cast<char>(bytes[at] ^ (how | 1));
    touch(written, at, at + 1);
    return;
  }
  const size_t end = std::min(bytes.size(), at + 1 + source.byte());
  Rng noise(how);
  for (size_t i = at; i < end; ++i)
    bytes[i] = static_cast<char>(how < 160 ? 0 : how < 192 ? 0xff : noise.next());
  touch(written, at, end);
}

// --- the superblock ---

Superblock everything(Source& source) {
  Superblock out;
  out.cluster_id.fill(source.byte());
  out.node = NodeId(source.number());
  out.incarnation = source.number();
  out.boot_counter = source.number();
  for (size_t n = source.below(4); n > 0; --n)
    out.runs.push_back(source.number());
  out.boot_id = source.string(40);
  out.clean = source.flag();
  out.admitted = source.flag();
  out.outdated = source.string(40);
  out.shard_table = source.string(40);
  out.kv_engine = source.string(10);
  for (size_t n = source.below(4); n > 0; --n)
    out.peers[NodeId(source.number())] = {source.number(), source.number(), source.number(),
                                          source.number(), source.number()};
  for (size_t n = source.below(6); n > 0; --n)
    out.losses[GroupId(source.byte())] = {
        source.number(), static_cast<wal::Loss::Cause>(source.byte() % 5), Term(source.number()),
        LogIndex(source.number()), source.string(40)};
  out.kv_damaged = source.flag();
  return out;
}

// Four copies whose checksums hold, whatever they say.
std::string framed(std::string_view payload) {
  std::string file;
  for (uint32_t i = 0; i < SuperblockStore::kCopies; ++i) {
    file.resize(i * SuperblockStore::kCopyBytes, '\0');
    std::string copy("DrSB");
    Writer out(copy);
    for (const uint32_t field : {0u, 2u, i})
      out.u32(field);
    out.u64(1);
    out.u32(static_cast<uint32_t>(payload.size()));
    out.u32(0);
    out.raw(payload);
    store_le(copy.data() + 4, crc32c(std::string_view(copy).substr(8)));
    file += copy;
  }
  return file;
}

Result<Superblock> start(Machine& machine, const Superblock* next) {
  Result<Superblock> out = Status(Code::kCancelled);
  DRUMLIN_CHECK(machine.run([&] {
    auto store = SuperblockStore::open(machine, machine.observer());
    out = store.ok() ? Result<Superblock>((*store)->get()) : Result<Superblock>(store.status());
    if (store.ok() && next != nullptr) DRUMLIN_CHECK_OK((*store)->update(*next));
  }),
                machine.halted());
  return out;
}

}  // namespace

// A batch is written, then damaged in some places or cut short. What is found was written, where it was; no
// record is lost that nothing has touched; and all that is missing is missed.
void salvage(std::string_view input) {
  Source source(input);
  Written written = written_batch(source);
  std::string& bytes = written.batch.bytes.own();  // no record is large enough to be shared
  if (const size_t places = source.below(5); places < 4) {
    for (size_t i = 0; i < places; ++i)
      damage(written, source);
  } else {
    const size_t end = (source.byte() * size_t{256} + source.byte()) % bytes.size();
    touch(written, end, bytes.size());
    bytes.resize(end);
  }
  const auto header = wal::decode_batch_header(bytes, written.salt);
  const bool whole = header.ok() && header->length <= bytes.size();
  const wal::Salvaged saved =
      wal::salvage(bytes, written.salt, written.lsn, whole ? &*header : nullptr, written.next());
  std::map<GroupId, uint32_t> missing;
  auto found = saved.found.begin();
  for (size_t i = 0; i < written.records.size(); ++i) {
    const bool here = found != saved.found.end() && found->offset == written.batch.offsets[i];
    if (here) DRUMLIN_CHECK(found->record == written.records[i]);
    DRUMLIN_CHECK(here || written.touched[i], "an intact record is lost");
    DRUMLIN_CHECK(here || i >= saved.before_damage);
    here ? void(++found) : void(++missing[written.records[i].group]);
  }
  DRUMLIN_CHECK(found == saved.found.end(), "a record that nobody has written");
  DRUMLIN_CHECK_LE(saved.before_damage, saved.found.size());
  if (!whole) {
    DRUMLIN_CHECK(saved.lost.empty());
    // Of a marker it may be too much to say that it was one.
    if (!written.records.empty()) DRUMLIN_CHECK_EQ(saved.any_lost, !missing.empty());
    return;
  }
  DRUMLIN_CHECK(!saved.any_lost);
  DRUMLIN_CHECK_EQ(saved.lost.size(), missing.size());
  for (const wal::BatchGroup& group : saved.lost) {
    DRUMLIN_CHECK_EQ(group.records, missing.at(group.group));
    const auto said = std::find_if(header->groups.begin(), header->groups.end(),
                                   [&](const auto& one) { return one.group == group.group; });
    DRUMLIN_CHECK(said->last_index == group.last_index && said->last_term == group.last_term);
  }
}

// Bit 0: a content as it is in the input, under good checksums; else one with every field, which must come back.
void superblock_content(std::string_view input) {
  Source source(input);
  if (!source.flag()) {
    const Superblock first = everything(source);
    const Superblock second = everything(source);
    Machine machine;
    DRUMLIN_CHECK(machine.run([&] {
      DRUMLIN_CHECK_OK(SuperblockStore::format(machine, machine.observer(), first).status());
    }));
    Machine next(machine.disk().image());
    DRUMLIN_CHECK(start(next, &second).value() == first);
    Machine last(next.disk().image());
    DRUMLIN_CHECK(start(last, nullptr).value() == second);
    return;
  }
  Image image;
  std::string& file = image.files[SuperblockStore::kPath];
  file = framed(source.rest());
  const Status explained = wal::explain_superblock(file, [](const std::string&) {});
  Machine machine(image);
  const Result<Superblock> found = start(machine, nullptr);
  DRUMLIN_CHECK_EQ(found.ok(), explained.ok());
  if (!found.ok()) {
    DRUMLIN_CHECK(is_verdict(found.status()), found.status().to_string());
    return;
  }
  // What was accepted is what the next start reads.
  Machine next(machine.disk().image());
  DRUMLIN_CHECK(start(next, &*found).value() == *found);
  Machine last(next.disk().image());
  DRUMLIN_CHECK(start(last, nullptr).value() == *found);
}

}  // namespace drumlin::fuzz

// Bodies that carry their checksums and have room around them, and the ropes that share them.
#include <gtest/gtest.h>

#include "base/hash/crc_marks.h"
#include "base/rope.h"
#include "tests/support/bytes.h"
#include "tests/support/property.h"

namespace drumlin {
namespace {

using test::checksummed;

std::string varied(size_t size) {
  std::string out(size, '\0');
  for (size_t i = 0; i < size; ++i)
    out[i] = static_cast<char>(i * i / 7 + i / 251);
  return out;
}

// Mostly next to a mark.
size_t place_up_to(size_t max) {
  const size_t near = *rc::gen::inRange<size_t>(0, 6) * CrcMarks::kDistance +
                      *rc::gen::element<size_t>(0, 1, CrcMarks::kDistance - 1, 1000);
  return std::min(near, max);
}

TEST(Body, SlicesKnowTheirOriginButCopiesDoNot) {
  const Blob plain(varied(1000));
  const Blob body = plain.with_origin({{}, 500, 7});
  EXPECT_FALSE(plain.origin());
  const auto origin = body.slice(body.view().substr(100, 10)).origin();
  ASSERT_TRUE(origin);
  EXPECT_EQ(origin->offset, 600U);
  EXPECT_EQ(origin->turn, 7U);
  EXPECT_FALSE(body.share(body.view().substr(100, 10)).origin());
}

TEST(Body, AnySliceHasTheCrcOfItsBytes) {
  test::hold([] {
    const Blob body = checksummed(varied(place_up_to(SIZE_MAX)));
    const std::string head = varied(*rc::gen::element<size_t>(0, 77, BufferPool::kRoomBytes));
    const std::string tail = varied(*rc::gen::element<size_t>(0, 77, BufferPool::kRoomBytes));
    const Blob all = Buffer::around(head, body, tail).into_blob();
    RC_ASSERT(all.view() == head + std::string(body.view()) + tail);
    RC_ASSERT(body.empty() || lies_in(body.view(), all.view()));
    const size_t first = std::min(all.size(), place_up_to(all.size()) + head.size());
    const auto seed = *rc::gen::arbitrary<uint32_t>();
    for (const std::string_view range : {all.view(), all.view().substr(0, first),
                                         all.view().substr(first, place_up_to(SIZE_MAX))}) {
      RC_ASSERT(all.slice(range).crc32c(seed) == crc32c(range, seed));
    }
  });
}

// So the damage is found when the stored body is read, and is never served.
TEST(Body, KeepsTheCrcOfTheBytesThatCameIfItsMemoryIsDamaged) {
  const std::string bytes = varied(3 * CrcMarks::kDistance);
  Buffer buffer = BufferPool().take_for_body(bytes.size());
  const std::span<char> memory = buffer.bytes();
  bytes.copy(memory.data(), bytes.size());
  const Blob body = std::move(buffer).into_blob();
  memory[5000] ^= 1;
  EXPECT_EQ(body.crc32c(), crc32c(bytes));
}

TEST(Body, IsCopiedIfItsRoomIsTakenOrTooSmall) {
  const std::string much(BufferPool::kRoomBytes + 1, 'm');
  const Blob body = checksummed("body");
  const auto in_place = [](std::string_view head, const Blob& middle, std::string_view tail) {
    const Buffer all = Buffer::around(head, middle, tail);
    EXPECT_EQ(all.view(), std::string(head).append(middle.view()).append(tail));
    return lies_in(middle.view(), all.view());
  };
  EXPECT_FALSE(in_place(much, body, ""));
  EXPECT_FALSE(in_place("", body, much));
  EXPECT_FALSE(in_place("<", body.slice(body.view().substr(1)), ">"));
  EXPECT_FALSE(in_place("<", body.slice(body.view().substr(0, 3)), ">"));
  EXPECT_FALSE(in_place("<", Blob("plain"), ">"));
  EXPECT_TRUE(in_place("<", body, ">"));
  EXPECT_FALSE(in_place("[", body, "]"));
  EXPECT_EQ(body.view(), "body");
}

TEST(Body, ANarrowedBufferIsChecksummedAfterItsLastChange) {
  const std::string bytes = varied(3 * CrcMarks::kDistance);
  Buffer frame = BufferPool().take_for_body(bytes.size());
  bytes.copy(frame.bytes().data(), bytes.size());
  const std::string_view part = frame.view().substr(24);
  Buffer command = std::move(frame).narrowed(part);
  command.bytes()[2] ^= 1;
  const Blob entry = std::move(command).into_blob();
  EXPECT_TRUE(entry.checksummed());
  EXPECT_EQ(entry.view().data(), part.data());
  EXPECT_EQ(entry.crc32c(), crc32c(part));
}

TEST(Rope, HasTheBytesOfItsPartsInOrder) {
  test::hold([] {
    Rope rope;
    std::string all;
    for (const auto& part : *rc::gen::arbitrary<std::vector<std::string>>()) {
      const int how = *rc::gen::inRange(0, 3);
      how == 0 ? (void)rope.own().append(part)
               : rope.append(how == 1 ? Blob(part) : checksummed(part));
      all += part;
    }
    std::vector<std::string_view> pieces;
    rope.add_pieces_to(pieces);
    std::string gathered;
    for (const std::string_view piece : pieces)
      gathered += piece;
    const size_t count = *rc::gen::inRange<size_t>(0, all.size() + 2);
    std::string scratch;
    RC_ASSERT(gathered == all);
    RC_ASSERT(rope.size() == all.size());
    RC_ASSERT(rope.joined(count) == all.substr(0, count));
    RC_ASSERT(rope.flat(scratch) == all);
    RC_ASSERT(rope.crc32c(7) == crc32c(all, 7));
    RC_ASSERT(rope == Rope(all));
  });
}

TEST(Rope, SharesLargeBlobsAndCopiesSmallOnes) {
  const Blob large(varied(Rope::kMinSharedBytes));
  const Blob small(varied(Rope::kMinSharedBytes - 1));
  EXPECT_TRUE(test::shares(Rope("head", large), large.view()));
  EXPECT_FALSE(test::shares(Rope("head", small), small.view()));
}

}  // namespace
}  // namespace drumlin

// bodies/keys: golden bytes of a key; and bodies/file: which file has which piece.
#include <gtest/gtest.h>

#include "base/hash/digest.h"
#include "bodies/file/home.h"
#include "bodies/keys/piece_key.h"
#include "bodies/kv/kv_body_store.h"

namespace drumlin::bodies {
namespace {

const PieceKey kSome{{0x0102, 3, 0x0405, 6}, 7};

TEST(PieceKey, LayoutAndPrefixes) {
  const std::string key = kSome.encode();
  EXPECT_EQ(hex(key),
            "010200000003300000000000000405"
            "0000000600000007");
  EXPECT_EQ(PieceKey::decode(key), kSome);
  EXPECT_TRUE(PieceKey::is_piece(key));
  EXPECT_EQ(key.substr(0, PieceKey::kGenerationEnd + 1), PieceKey::prefix(0x0102, 3));
  EXPECT_EQ(key.substr(0, PieceKey::kIndexEnd), PieceKey::prefix(0x0102, 3, 0x0405));
}

TEST(PieceKey, RejectsOtherKeys) {
  const std::string key = kSome.encode();
  for (const std::string& other :
       {std::string(), key.substr(0, 6), key.substr(0, 22), key + '\0'}) {
    EXPECT_EQ(PieceKey::decode(other), std::nullopt) << hex(other);
  }
  std::string object = key;
  object[PieceKey::kGenerationEnd] = 0x20;
  EXPECT_EQ(PieceKey::decode(object), std::nullopt);
  EXPECT_FALSE(PieceKey::is_piece(object));
  EXPECT_FALSE(PieceKey::is_piece(key.substr(0, 6)));
}

class Homes : public testing::Test {
 protected:
  Home home(const PieceKey& piece, std::string_view value = {}) const {
    return homes(piece.encode(), value);
  }
  PieceHomes homes{1u << 20, true, [](uint64_t number) { return "n" + std::to_string(number); }};
};

TEST_F(Homes, PiecesOfABodyShareAFile) {
  const Home first = home({{7, 1, 4711, 0}, 0});
  const Home third = home({{7, 1, 4711, 0}, 2});
  EXPECT_EQ(first.name, "7.4711");
  EXPECT_EQ(third.name, first.name);
  EXPECT_EQ(first.offset, 0u);
  EXPECT_EQ(third.offset, 2 * KvBodyStore::kPieceBytes);
  EXPECT_EQ(first.rows, PieceKey::prefix(7, 1, 4711));
  EXPECT_EQ(home({{7, 2, 4711, 0}, 0}).name, "7.4711.g2") << "after a snapshot";
}

TEST_F(Homes, TwinsAreTheBodyInTheOtherGenerations) {
  const auto twins = [](uint32_t generation) {
    return PieceHomes::twins(PieceKey{{7, generation, 4711, 0}, 0}.encode());
  };
  EXPECT_EQ(twins(2), (std::vector{PieceKey::prefix(7, 1, 4711), PieceKey::prefix(7, 3, 4711)}));
  EXPECT_TRUE(twins(BodyKey::kChunks).empty());
}

TEST_F(Homes, ChunksOfALargeBodyShareAFile) {
  const Home home_of_second = home({{7, BodyKey::kChunks, 5, 1}, 1});
  EXPECT_EQ(home_of_second.name, "7.n5.large");
  EXPECT_EQ(home_of_second.offset, homes.chunk_bytes + KvBodyStore::kPieceBytes);
  homes.usual_chunk_bytes = false;
  EXPECT_EQ(home({{7, BodyKey::kChunks, 5, 1}, 1}).name, "7.n5.large.by1048576");
}

TEST_F(Homes, AChunkThatIsTooLongHasAFileOfItsOwn) {
  kv::Batch batch;
  const BodyKey chunk{7, BodyKey::kChunks, 5, 1};
  ASSERT_TRUE(KvBodyStore().put(chunk, Blob(std::string(homes.chunk_bytes + 1, 'x')), batch).ok());
  const Home found = home({chunk, 0}, batch.changes().front().value->joined());
  EXPECT_EQ(found.name, "7.n5.large.1");
  EXPECT_EQ(found.offset, 0u);
}

}  // namespace
}  // namespace drumlin::bodies

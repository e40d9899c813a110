// Encrypted backups: what they hide, what they detect, and which keys they take.
#include "backup/encryption.h"

#include <gtest/gtest.h>

#include "backup/header.h"
#include "backup/prune.h"
#include "backup/restore.h"
#include "backup/save.h"
#include "base/hash/digest.h"
#include "tests/backup/fakes.h"

namespace drumlin::backup {
namespace {

constexpr size_t kSegment = 16384;
constexpr size_t kStoredSegment = kSegment + 32;

struct BackupEncryption : testing::Test {
  std::string random_bytes(size_t size) {
    std::string out(size, '\0');
    world.secure_random(out);
    return out;
  }
  Status save_with(Medium& to, const std::string& with) {
    SaveOptions options;
    options.key = with;
    return save(cluster, to, options).status();
  }
  Status read_whole(const std::string& name) { return medium->read(name, 0, UINT64_MAX).status(); }

  test::SeededWorld world;
  test::FakeCluster cluster{world};
  test::Files files;
  const std::string key = std::string(32, 'k');
  const std::unique_ptr<Medium> medium = encrypted_medium(world, files, key, "0123456789abcdef");
};

TEST_F(BackupEncryption, EveryRangeReadsAsInThePlainFile) {
  const std::vector<size_t> edges = {0, 1, kSegment - 1, kSegment, kSegment + 1, 3 * kSegment};
  for (const size_t length : edges) {
    const std::string name = std::to_string(length);
    const std::string plain = random_bytes(length);
    ASSERT_TRUE(medium->create(name, plain).ok());
    EXPECT_EQ(medium->read(name, 0, UINT64_MAX).value(), plain);
    for (const size_t offset : edges) {
      if (offset > length) continue;
      for (const size_t size : edges)
        EXPECT_EQ(medium->read(name, offset, size).value(), plain.substr(offset, size));
    }
  }
}

// The digests come from a second implementation of docs/formats/backup.md.
TEST_F(BackupEncryption, TheFormatIsFrozen) {
  const std::string stored = encrypt_file(backup_key_of(key, "0123456789abcdef"), "cuts/00000001",
                                          std::string(kSaltBytes, 's'), std::string(20000, 'p'));
  EXPECT_EQ(hex(sha256(stored)),
            "0600057c3b567378bea8ae39cc61e080e34717e59005391481aa771d8f804193");
  EXPECT_EQ(key_check(key, "0123456789abcdef"),
            "632296c96e258e37b9e25f8d6b9cba86956b17914bf380e2bb18d97a0b0e96e2");
}

TEST_F(BackupEncryption, AlteredTruncatedAndExtendedFilesAreFound) {
  for (const size_t length : {size_t{0}, 2 * kSegment, 2 * kSegment + 5}) {
    ASSERT_TRUE(medium->replace("a", random_bytes(length)).ok());
    const std::string good = files.all["a"];
    for (size_t at = 0; at < good.size(); ++at) {
      if ((at + 40) % kStoredSegment > 80 && at % 997 != 0) continue;
      files.all["a"] = good.substr(0, at);
      EXPECT_TRUE(read_whole("a").is(Code::kCorrupt)) << "truncated at " << at;
      files.all["a"] = good;
      files.all["a"][at] ^= 1;
      EXPECT_TRUE(read_whole("a").is(Code::kCorrupt)) << "altered at " << at;
    }
    files.all["a"] = good + "x";
    EXPECT_TRUE(read_whole("a").is(Code::kCorrupt));
  }
}

TEST_F(BackupEncryption, FilesAndSegmentsAreValidOnlyInTheirOwnPlace) {
  const std::string plain = random_bytes(2 * kSegment);
  ASSERT_TRUE(medium->create("a", plain).ok());
  const std::string earlier = files.all["a"];
  ASSERT_TRUE(medium->replace("a", plain).ok() && medium->create("b", plain).ok());
  const std::string good = files.all["a"];
  ASSERT_TRUE(encrypted_medium(world, files, key, "fedcba9876543210")->replace("a", plain).ok());
  const std::string of_another_backup = files.all["a"];
  const std::string first = good.substr(0, kStoredSegment);
  const std::string second = good.substr(kStoredSegment, kStoredSegment);
  const std::string last = good.substr(2 * kStoredSegment);
  for (const std::string& forged : {of_another_backup, files.all["b"], plain, second + first + last,
                                    first + last, first + earlier.substr(kStoredSegment)}) {
    files.all["a"] = forged;
    EXPECT_TRUE(read_whole("a").is(Code::kCorrupt));
  }
  files.all["a"] = first + second + last;
  EXPECT_TRUE(read_whole("a").ok());
}

TEST_F(BackupEncryption, NothingIsReadableInTheFiles) {
  world.run([&] {
    test::Files plain;
    const auto shows = [](const test::Files& stored, const char* text) {
      return std::ranges::any_of(stored.all, [&](const auto& file) {
        return (file.first + file.second).find(text) != std::string::npos;
      });
    };
    for (const char* const name : {"private-key", "another"}) {
      cluster.put("private-bucket", name, "private-body");
      ASSERT_TRUE(save_with(files, key).ok() && save_with(plain, "").ok());
    }
    ASSERT_TRUE(prune(world, files, {1, {}, false, key}).ok());
    for (const char* const text : {"private-bucket", "private-key", "private-body", "written"}) {
      EXPECT_TRUE(shows(plain, text)) << text;
      EXPECT_FALSE(shows(files, text)) << text;
    }
  });
}

TEST_F(BackupEncryption, AWrongKeyIsRefusedBeforeAnythingIsWritten) {
  world.run([&] {
    test::Files plain;
    cluster.put("b", "k", "body");
    for (int cut = 0; cut < 2; ++cut)
      ASSERT_TRUE(save_with(files, key).ok() && save_with(plain, "").ok());
    const auto expect_refused = [&](test::Files& stored, const std::string& with) {
      const auto before = stored.all;
      cluster.requests = 0;
      RestoreOptions options;
      options.key = with;
      EXPECT_TRUE(save_with(stored, with).is(Code::kInvalidArgument));
      EXPECT_TRUE(restore(cluster, stored, options).is(Code::kInvalidArgument));
      EXPECT_TRUE(prune(world, stored, {1, {}, false, with}).is(Code::kInvalidArgument));
      EXPECT_EQ(cluster.requests, 0u);
      EXPECT_TRUE(stored.all == before);
    };
    expect_refused(files, "");
    expect_refused(files, std::string(32, 'x'));
    expect_refused(plain, key);
    files.all["drumlin-backup"] = encode_header({2, read_name(files).value()});
    expect_refused(files, key);
    files.all.erase("drumlin-backup");
    const auto before = files.all;
    EXPECT_TRUE(save_with(files, "").is(Code::kCorrupt));
    EXPECT_TRUE(files.all == before);
  });
}

TEST_F(BackupEncryption, AKeyIsHexadecimalOrBase64) {
  EXPECT_EQ(parse_key(hex(key) + "\r\n").value(), key);
  EXPECT_EQ(parse_key(base64_encode(key) + "\n").value(), key);
  for (const std::string& bad : {std::string(), key, hex(key) + "6b", "zz" + hex(key).substr(2),
                                 base64_encode(key.substr(1))})
    EXPECT_TRUE(parse_key(bad).is(Code::kInvalidArgument)) << bad;
}

TEST(BackupHeader, NamesItsFormat) {
  const std::string name = "0123456789abcdef";
  EXPECT_EQ(encode_header({1, name}), name + "\n");
  for (const Header& header : {Header{1, name}, {2, name}, {2, name, std::string(64, 'a')}})
    EXPECT_TRUE(parse_header(encode_header(header)).value() == header);
  EXPECT_TRUE(parse_header("drumlin backup 3\n").is(Code::kUnsupported));
  const std::string whole = encode_header({2, name, std::string(64, 'a')});
  for (size_t size = 0; size < whole.size(); ++size)
    EXPECT_TRUE(parse_header(whole.substr(0, size)).is(Code::kCorrupt)) << size;
}

}  // namespace
}  // namespace drumlin::backup

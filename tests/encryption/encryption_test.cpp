#include "encryption/api/encryption.h"

#include <gtest/gtest.h>

#include "base/hash/aead.h"
#include "base/hash/digest.h"
#include "base/rng.h"
#include "encryption/api/bucket_default.h"
#include "encryption/api/ring.h"

namespace drumlin::encryption {
namespace {

const std::string kKey(kAeadKeyBytes, 'k');

std::string from_hex(std::string_view text) {
  std::string out;
  for (size_t i = 0; i + 1 < text.size(); i += 2)
    out.push_back(static_cast<char>(std::stoi(std::string(text.substr(i, 2)), nullptr, 16)));
  return out;
}

// Test case 14 of "The Galois/Counter Mode of Operation" by McGrew and Viega.
TEST(Aead, IsAes256Gcm) {
  const std::string sealed =
      aead_encrypt(std::string(32, '\0'), std::string(12, '\0'), std::string(16, '\0'));
  EXPECT_EQ(sealed, from_hex("cea7403d4d606b6e074ec5d3baf39d18d0d1c8a799996bf0265b98b5d48ab919"));
}

TEST(Aead, EveryBitCounts) {
  const std::string nonce(kAeadNonceBytes, 'n');
  const std::string sealed = aead_encrypt(kKey, nonce, "some text", "also");
  EXPECT_EQ(aead_open(kKey, nonce, sealed, "also"), "some text");
  EXPECT_EQ(aead_open(kKey, nonce, sealed, "else"), std::nullopt);
  EXPECT_EQ(aead_open(kKey, nonce, sealed.substr(1), "also"), std::nullopt);
  EXPECT_EQ(aead_open(kKey, nonce, "short", "also"), std::nullopt);
  for (size_t i = 0; i < sealed.size() * 8; ++i) {
    std::string wrong = sealed;
    wrong[i / 8] = static_cast<char>(wrong[i / 8] ^ (1 << (i % 8)));
    EXPECT_EQ(aead_open(kKey, nonce, wrong, "also"), std::nullopt) << i;
  }
}

TEST(Seal, ComesBackAsItWas) {
  Seal seal{Kind::kNamed, "payroll", "wrapped", "2027", "tag", "e30=", true};
  const auto read = decode(encode(seal));
  ASSERT_TRUE(read.ok());
  EXPECT_EQ(encode(*read), encode(seal));
  EXPECT_EQ(read->name, "payroll");
  EXPECT_TRUE(decode("").is(Code::kUnsupported));
  EXPECT_TRUE(decode("\x07").is(Code::kUnsupported));
  const std::string bytes = encode(seal);
  for (size_t end = 1; end < bytes.size(); ++end)
    EXPECT_TRUE(decode(bytes.substr(0, end)).is(Code::kCorrupt)) << end;
}

// A chunk that lies in another place, or of another body, is damage.
TEST(Seal, AChunkBelongsToItsPlace) {
  const std::string sealed = encrypt_chunk(kKey, 7, 3, "chunk");
  EXPECT_EQ(sealed.size(), 5 + kAeadTagBytes);
  EXPECT_EQ(decrypt_chunk(kKey, 7, 3, sealed), "chunk");
  EXPECT_EQ(decrypt_chunk(kKey, 7, 4, sealed), std::nullopt);
  EXPECT_EQ(decrypt_chunk(kKey, 8, 3, sealed), std::nullopt);
  std::string tag;
  const std::string whole = encrypt_whole(kKey, "", tag);
  EXPECT_EQ(whole, "");
  EXPECT_EQ(decrypt_whole(kKey, whole, tag), "");
  EXPECT_EQ(decrypt_whole(std::string(32, 'x'), whole, tag), std::nullopt);
}

TEST(Seal, AWrappedKeyOpensWithTheKeyThatWrapped) {
  const std::string wrapped =
      wrap_directly(kKey, std::string(kAeadNonceBytes, 'n'), std::string(32, 'd'));
  EXPECT_EQ(unwrap(kKey, wrapped), std::string(32, 'd'));
  EXPECT_EQ(unwrap(std::string(32, 'x'), wrapped), std::nullopt);
  EXPECT_EQ(unwrap(kKey, wrapped + "x"), std::nullopt);
}

TEST(Seal, EachSaltGivesAWrappingKeyOfItsOwn) {
  const std::string data_key(32, 'd');
  const std::string one = wrap(kKey, std::string(kSaltBytes, '1'), data_key);
  const std::string two = wrap(kKey, std::string(kSaltBytes, '2'), data_key);
  // The nonce is fixed, so one key would give the same bytes twice.
  EXPECT_NE(one.substr(kSaltBytes), two.substr(kSaltBytes));
  EXPECT_EQ(unwrap(kKey, one), data_key);
  EXPECT_EQ(unwrap(std::string(32, 'x'), one), std::nullopt);
  EXPECT_EQ(unwrap(kKey, two.substr(0, kSaltBytes) + one.substr(kSaltBytes)), std::nullopt);
}

// As people write such a file, and save it.
TEST(Ring, ReadsLinesOfNamesAndKeys) {
  const std::string a = base64_encode(std::string(32, 'a'));
  const std::string b = base64_encode(std::string(32, 'b'));
  const auto ring =
      Ring::parse("\xef\xbb\xbf# keys\r\n\r\n 2027\t" + a + "  # the new one\r\n2026 " + b);
  ASSERT_TRUE(ring.ok()) << ring.status().message();
  EXPECT_EQ(ring->newest(), "2027");
  const auto key = [&](const char* name, Kind kind, const char* named) {
    return ring->wrapping_key(name, kind, named);
  };
  EXPECT_TRUE(key("2026", Kind::kRing, "").ok());
  EXPECT_NE(*key("2026", Kind::kRing, ""), *key("2027", Kind::kRing, ""));
  EXPECT_NE(*key("2027", Kind::kNamed, "x"), *key("2027", Kind::kNamed, "y"));
  EXPECT_NE(*key("2027", Kind::kNamed, ""), *key("2027", Kind::kRing, ""));
  EXPECT_TRUE(key("2025", Kind::kRing, "").is(Code::kNotFound));
  EXPECT_TRUE(Ring::parse("")->empty());
  for (const std::string& wrong :
       std::vector<std::string>{"2027", "2027 abc=", a, "x " + a + " y"}) {
    const auto read = Ring::parse("# first\n" + wrong);
    EXPECT_TRUE(read.is(Code::kInvalidArgument)) << wrong;
    EXPECT_TRUE(read.status().message().starts_with("line 2: ")) << read.status().message();
  }
  EXPECT_TRUE(Ring::parse("x " + a + "\nx " + b).is(Code::kInvalidArgument));
}

TEST(BucketDefault, KeepsTheFormOfEarlierReleases) {
  const std::pair<std::string_view, BucketDefault> stored[] = {
      {"AES256", {}},
      {"AES256 bucket-key", {Kind::kRing, "", true}},
      {"aws:kms bucket-key", {Kind::kNamed, "", true}},
      {"aws:kms payroll", {Kind::kNamed, "payroll"}},
      {"aws:kms payroll bucket-key", {Kind::kNamed, "payroll", true}}};
  for (const auto& [text, meaning] : stored) {
    EXPECT_EQ(BucketDefault::decode(text), meaning) << text;
    EXPECT_EQ(meaning.encode(), text);
  }
}

TEST(BucketDefault, NoNameIsTakenForAFlag) {
  for (const char* name : {"", "bucket-key", "bc", "AES256"}) {
    for (int flags = 0; flags < 4; ++flags) {
      const BucketDefault set{Kind::kNamed, name, (flags & 1) != 0, (flags & 2) != 0};
      EXPECT_EQ(BucketDefault::decode(set.encode()), set) << set.encode();
    }
  }
}

}  // namespace
}  // namespace drumlin::encryption

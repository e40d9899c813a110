// Tokens of temporary credentials: what was sealed is found again, and nothing else opens.
#include "auth/session_token.h"

#include <gtest/gtest.h>

#include "base/codec.h"
#include "base/hash/aead.h"
#include "base/hash/digest.h"

namespace drumlin::auth {
namespace {

const std::string kNonce(kAeadNonceBytes, 'n');

Session some_session() {
  return {"DTKEY", "DKPARENT", WallTime(Duration(12345)), "job", R"({"Statement": []})"};
}

TEST(SessionTokens, RoundTrip) {
  const SessionTokens tokens("secret of root");
  const auto found = tokens.open(tokens.seal(some_session(), kNonce));
  ASSERT_TRUE(found.has_value());
  EXPECT_EQ(found->access_key, "DTKEY");
  EXPECT_EQ(found->parent_key, "DKPARENT");
  EXPECT_EQ(found->expires, WallTime(Duration(12345)));
  EXPECT_EQ(found->name, "job");
  EXPECT_EQ(found->policy, some_session().policy);
  Session other = *found;
  other.access_key = "DTKEZ";
  EXPECT_NE(tokens.secret_key_of(*found), tokens.secret_key_of(other));
}

TEST(SessionTokens, EndWithTheSecretThatSealedThem) {
  const SessionTokens before("old");
  const SessionTokens during("old", "new");
  const SessionTokens after("new");
  const std::string old_token = before.seal(some_session(), kNonce);
  const Session old_session = during.open(old_token).value();
  EXPECT_EQ(during.secret_key_of(old_session), before.secret_key_of(some_session()));
  EXPECT_FALSE(after.open(old_token));

  Credential shown;
  shown.session = old_session;
  EXPECT_FALSE(after.open(during.seal(shown.derive(), kNonce)));

  Session session = some_session();
  session.sealed_by = 1;
  const std::string new_token = during.seal(session, kNonce);
  EXPECT_EQ(after.secret_key_of(after.open(new_token).value()), during.secret_key_of(session));
  EXPECT_FALSE(before.open(new_token));
}

TEST(SessionTokens, KnowWhenTheyWereIssued) {
  const SessionTokens tokens("secret of root");
  Session session = some_session();
  session.issued = WallTime(Duration(123));
  EXPECT_EQ(tokens.open(tokens.seal(session, kNonce)).value().issued, session.issued);

  std::string plain;  // as earlier releases write it
  Writer writer(plain);
  writer.bytes("DTKEY");
  writer.bytes("DKPARENT");
  writer.i64(unix_nanos(WallTime(13h)));
  writer.bytes("job");
  writer.bytes("");
  const auto key = hmac_sha256("secret of root", "drumlin session tokens");
  const std::string sealed = aead_encrypt(as_view(key), kNonce, plain, "drumlin session 1");
  EXPECT_EQ(tokens.open(base64_encode(std::string(kNonce) + sealed)).value().issued, WallTime(1h));
}

TEST(SessionTokens, RejectInvalidTokens) {
  const SessionTokens tokens("secret of root");
  const std::string token = tokens.seal(some_session(), kNonce);
  EXPECT_FALSE(SessionTokens("another secret").open(token));
  for (const std::string& wrong :
       {std::string(), std::string("x"), token.substr(4), token + "AAAA"})
    EXPECT_FALSE(tokens.open(wrong)) << wrong;
  std::string bytes;
  ASSERT_TRUE(base64_decode(token, bytes));
  for (size_t i = 0; i < bytes.size(); ++i) {
    std::string flipped = bytes;
    flipped[i] = static_cast<char>(flipped[i] ^ 1);
    EXPECT_FALSE(tokens.open(base64_encode(flipped))) << i;
  }
}

}  // namespace
}  // namespace drumlin::auth

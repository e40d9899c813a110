#include "minio/start.h"

#include <gtest/gtest.h>

namespace drumlin::minio {
namespace {

using Texts = std::map<std::string, std::string>;

Result<Start> start_with(Texts environment, Texts given_flags = {}, const Texts& files = {}) {
  const auto read_file = [&files](const std::string& path) -> Result<std::string> {
    if (files.contains(path)) return files.at(path);
    return Status(Code::kNotFound, path + " does not exist");
  };
  return translate({std::move(given_flags), std::move(environment), read_file});
}

Texts values_of(const std::vector<Assignment>& assignments) {
  Texts out;
  for (const Assignment& each : assignments)
    out[each.setting] = each.value;
  return out;
}

TEST(MinioStart, WithoutFlagsAndVariablesNothingIsSet) {
  const Start start = start_with({{"PATH", "/bin"}, {"MINIO_ROOT_USER", ""}}).value();
  EXPECT_TRUE(start.keys.empty() && start.settings.empty() && start.warnings.empty());
  EXPECT_EQ(values_of(start.defaults), (Texts{{"node.listen", "::"}}));
}

TEST(MinioStart, AddressesGiveThreeDifferentPorts) {
  const auto ports = [](const std::string& s3, const std::string& console) {
    const auto start = start_with({}, {{"--address", s3}, {"--console-address", console}});
    if (!start.ok()) return std::string("refused");
    Texts set = values_of(start->settings);
    return set["node.listen"] + " " + set["ports.s3"] + " " + set["ports.api"] + " " +
           set["ports.peer"];
  };
  EXPECT_EQ(ports(":9000", ":9001"), ":: 9000 9001 9002");
  EXPECT_EQ(ports("\":9000\"", ":9002"), ":: 9000 9002 9003");
  EXPECT_EQ(ports("0.0.0.0:9000", ":9001"), "0.0.0.0 9000 9001 9002");
  EXPECT_EQ(ports(":9000", "0.0.0.0:9001"), ":: 9000 9001 9002");
  EXPECT_EQ(ports("[::1]:9100", ""), "::1 9100 9101 9102");
  EXPECT_EQ(ports("127.0.0.1:9000", ":9090"), "127.0.0.1 9000 9090 9002");
  EXPECT_EQ(ports(":9000", "127.0.0.1:9001"), "refused") << "the console would be exposed";
  for (const char* wrong : {"9000", ":", ":0", ":65536", ":http", ":9001"})
    EXPECT_EQ(ports(wrong, ":9001"), "refused") << wrong;
}

TEST(MinioStart, KeysComeFromFilesAndDockerSecrets) {
  const Texts files = {{"/keys/user", "\xEF\xBB\xBFroot\r\n"},
                       {"/run/secrets/password", "secret\n"}};
  Texts environment = {{"MINIO_ROOT_USER_FILE", "/keys/user"},
                       {"MINIO_ROOT_PASSWORD", "older"},
                       {"MINIO_ROOT_PASSWORD_FILE", "password"}};
  EXPECT_EQ(values_of(start_with(environment, {}, files)->keys),
            (Texts{{"auth.access_key", "root"}, {"auth.secret_key", "secret"}}));
  environment["MINIO_ROOT_USER_FILE"] = "/missing";
  EXPECT_TRUE(start_with(environment, {}, files).is(Code::kInvalidArgument));
}

TEST(MinioStart, MountedCertificatesEnableTls) {
  const Texts files = {{"/root/.minio/certs/public.crt", "pem"}};
  EXPECT_EQ(values_of(start_with({}, {}, files)->defaults).at("tls.key"),
            "/root/.minio/certs/private.key");
  const Start empty = start_with({}, {{"--certs-dir", "/certs"}}, files).value();
  EXPECT_TRUE(empty.settings.empty());
  EXPECT_EQ(empty.warnings.size(), 1U);
}

TEST(MinioStart, DefaultBucketsMayHaveAnonymousAccess) {
  const Start start = start_with({{"MINIO_DEFAULT_BUCKETS", "one, two:Public;three:none"}}).value();
  ASSERT_EQ(start.buckets.size(), 3U);
  EXPECT_FALSE(start.buckets.at("one").policy.has_value());
  EXPECT_NE(start.buckets.at("two").policy.value_or("").find("s3:PutObject"), std::string::npos);
  EXPECT_EQ(start.buckets.at("three").policy, "");
  EXPECT_FALSE(start_with({{"MINIO_DEFAULT_BUCKETS", "one:open"}}).ok());
}

}  // namespace
}  // namespace drumlin::minio

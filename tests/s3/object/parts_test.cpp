// The pure parts of s3: targets, names, ranges, conditions, tokens, checksums, errors, routing.
#include <gtest/gtest.h>

#include "base/hash/digest.h"
#include "http/date.h"
#include "s3/body/checksum.h"
#include "s3/protocol/conditions.h"
#include "s3/protocol/errors.h"
#include "s3/protocol/list_token.h"
#include "s3/protocol/operations.h"
#include "s3/protocol/range.h"
#include "s3/protocol/uri.h"
#include "s3/xml.h"

namespace drumlin::s3 {
namespace {

std::string name_of(const Error& error) {
  return std::string(info(error.code).name);
}

std::string parsed(std::string_view raw) {
  const auto target = parse_target(raw);
  if (!target.ok()) return name_of(target.error());
  return target->bucket + "|" + target->key;
}

TEST(Target, PathStyle) {
  EXPECT_EQ(parsed("/"), "|");
  EXPECT_EQ(parsed("/bucket"), "bucket|");
  EXPECT_EQ(parsed("/bucket/"), "bucket|");
  EXPECT_EQ(parsed("/bucket/key"), "bucket|key");
  EXPECT_EQ(parsed("/bucket//a//b/"), "bucket|/a//b/");
  EXPECT_EQ(parsed("/bucket/../x/./y"), "bucket|../x/./y");
  EXPECT_EQ(parsed("/bucket/a+b%20c%2Fd%25"), "bucket|a+b c/d%");
  EXPECT_EQ(parsed("/bucket/%F0%9F%98%80"), "bucket|\xF0\x9F\x98\x80");
  EXPECT_EQ(parsed("/bucket?x=/y"), "bucket|");
  EXPECT_EQ(parsed("bucket"), "InvalidURI");
  EXPECT_EQ(parsed(""), "InvalidURI");
  EXPECT_EQ(parsed("/bucket/%"), "InvalidURI");
  EXPECT_EQ(parsed("/bucket/%4"), "InvalidURI");
  EXPECT_EQ(parsed("/bucket/%zz"), "InvalidURI");
  EXPECT_EQ(parsed("/bucket/a%00b"), "InvalidURI");
  EXPECT_EQ(parsed("/bucket/%C0%AF"), "InvalidURI");        // overlong
  EXPECT_EQ(parsed("/bucket/%ED%A0%80"), "InvalidURI");     // surrogate
  EXPECT_EQ(parsed("/bucket/%F4%90%80%80"), "InvalidURI");  // above U+10FFFF
  EXPECT_EQ(parsed("/bucket/%E2%82"), "InvalidURI");        // cut off
  EXPECT_EQ(parsed("//key"), "InvalidBucketName");
  EXPECT_EQ(parsed("/../key"), "InvalidBucketName");
  EXPECT_EQ(parsed("/a%2Fb/key"), "InvalidBucketName");
  EXPECT_EQ(parsed("/bucket/" + std::string(1024, 'k')), "bucket|" + std::string(1024, 'k'));
  EXPECT_EQ(parsed("/bucket/" + std::string(1025, 'k')), "KeyTooLongError");
}

TEST(Target, CopySource) {
  const auto parsed = [](std::string_view raw) {
    const auto source = parse_copy_source(raw);
    if (!source.ok()) return name_of(source.error());
    return source->bucket + "|" + source->key + "|" + std::string(source->query.get("versionId"));
  };
  EXPECT_EQ(parsed("bucket/dir/key"), "bucket|dir/key|");
  EXPECT_EQ(parsed("/bucket/key?versionId=null"), "bucket|key|null");
  EXPECT_EQ(parsed("bucket//key"), "bucket|/key|");
  EXPECT_EQ(parsed("bucket%2Fdir%2Fkey"), "bucket|dir/key|") << "as encodeURIComponent has it";
  EXPECT_EQ(parsed("%2Fbucket%2Fkey%3Fx"), "bucket|key?x|");
  EXPECT_EQ(parsed("bucket/a+b%20c%2Bd"), "bucket|a b c+d|") << "as URLEncoder has it";
  EXPECT_EQ(parsed("bucket"), "InvalidArgument");
  EXPECT_EQ(parsed("bucket/"), "InvalidArgument");
  EXPECT_EQ(parsed(""), "InvalidArgument");
  EXPECT_EQ(parsed("../key"), "InvalidArgument");
  EXPECT_EQ(parsed("bucket/%zz"), "InvalidArgument");
  EXPECT_EQ(parsed("bucket/a%00"), "InvalidArgument");
  EXPECT_EQ(parsed("bucket/" + std::string(1025, 'k')), "KeyTooLongError");
}

TEST(Target, Query) {
  const auto target = parse_target("/b-1?prefix=a%2Fb+c&delete&x=&prefix=b&&%6Bey=v=w");
  ASSERT_TRUE(target.ok());
  const Query& query = target->query;
  EXPECT_EQ(query.get("prefix"), "a/b c");
  EXPECT_TRUE(query.has("delete"));
  EXPECT_EQ(query.find("x"), "");
  EXPECT_EQ(query.get("key"), "v=w");
  EXPECT_FALSE(query.has("y"));
  EXPECT_EQ(query.items().size(), 5u);
  EXPECT_EQ(parsed("/b-1?a=%x"), "InvalidURI");
}

TEST(BucketName, Rules) {
  for (const char* good_name : {"abc", "a-b.c", "1.2.3", "my-bucket-2", "1.2.3.4.5", "a.b-c"}) {
    EXPECT_TRUE(valid_bucket_name(good_name)) << good_name;
  }
  EXPECT_TRUE(valid_bucket_name(std::string(63, 'a')));
  EXPECT_FALSE(valid_bucket_name(std::string(64, 'a')));
  for (const char* bad :
       {"", "ab", "Abc", "a_b", "-abc", "abc-", ".abc", "abc.", "a..b", "10.0.0.1", "xn--abc",
        "sthree-x", "a-s3alias", "a--ol-s3", "a b", "a/b", "\xC3\xA4xx"}) {
    EXPECT_FALSE(valid_bucket_name(bad)) << bad;
  }
}

TEST(Encoding, RoundTrip) {
  std::string all;
  for (int c = 0; c < 256; ++c)
    all.push_back(static_cast<char>(c));
  EXPECT_EQ(percent_decode(percent_encode(all), false), all);
  EXPECT_EQ(percent_decode(percent_encode(all), true), all);  // '+' is encoded
  EXPECT_EQ(percent_encode("a/b c~+\xC3\xA4"), "a/b%20c~%2B%C3%A4");
}

std::string ranged(std::string_view header, uint64_t size) {
  const auto range = parse_range(header);
  if (!range.has_value()) return "ignored";
  const auto span = resolve(*range, size);
  if (!span.has_value()) return "unsatisfiable";
  return std::to_string(span->first) + "+" + std::to_string(span->count);
}

TEST(Range, ParseAndResolve) {
  EXPECT_EQ(ranged("bytes=0-0", 10), "0+1");
  EXPECT_EQ(ranged("bytes=2-5", 10), "2+4");
  EXPECT_EQ(ranged("bytes=2-", 10), "2+8");
  EXPECT_EQ(ranged("bytes=2-99999999999999999999999", 10), "2+8");
  EXPECT_EQ(ranged("bytes=-3", 10), "7+3");
  EXPECT_EQ(ranged("bytes=-30", 10), "0+10");
  EXPECT_EQ(ranged("bytes=-0", 10), "unsatisfiable");
  EXPECT_EQ(ranged("bytes=10-", 10), "unsatisfiable");
  EXPECT_EQ(ranged("bytes=9-9", 10), "9+1");
  EXPECT_EQ(ranged("bytes=0-", 0), "unsatisfiable");
  EXPECT_EQ(ranged("bytes=-5", 0), "0+0");
  EXPECT_EQ(ranged("bytes=-0", 0), "unsatisfiable");
  for (const char* text : {"", "bytes=", "bytes=-", "bytes=5-2", "bytes=a-b", "bytes=1-2,4-5",
                           "items=0-1", "bytes=+1-2", "bytes= 1-2", "0-1"}) {
    EXPECT_EQ(ranged(text, 10), "ignored") << text;
  }
}

TEST(Conditions, Precedence) {
  const WallTime modified = http::parse_date("Sun, 06 Nov 1994 08:49:37 GMT").value() + 500ms;
  const std::string same = "Sun, 06 Nov 1994 08:49:37 GMT";
  const std::string before = "Sun, 06 Nov 1994 08:49:36 GMT";
  const auto judged = [&](http::Headers headers) {
    switch (evaluate(headers, "abc", modified)) {
      case Condition::kHolds:
        return "holds";
      case Condition::kNotModified:
        return "304";
      case Condition::kFailed:
        break;
    }
    return "412";
  };
  EXPECT_STREQ(judged({}), "holds");
  EXPECT_STREQ(judged({{"If-Match", "\"abc\""}}), "holds");
  EXPECT_STREQ(judged({{"If-Match", "abc"}}), "holds");
  EXPECT_STREQ(judged({{"If-Match", "\"x\", \"abc\""}}), "holds");
  EXPECT_STREQ(judged({{"If-Match", "*"}}), "holds");
  EXPECT_STREQ(judged({{"If-Match", "\"abcd\""}}), "412");
  EXPECT_STREQ(judged({{"If-Match", ""}}), "412");
  EXPECT_STREQ(judged({{"If-Match", "W/\"abc\""}}), "412");  // compares strongly
  EXPECT_STREQ(judged({{"If-Match", "\"x\""}, {"If-Match", "\"abc\""}}), "holds");
  EXPECT_STREQ(judged({{"If-None-Match", "W/\"abc\""}}), "304");
  EXPECT_STREQ(judged({{"If-None-Match", "*"}}), "304");
  EXPECT_STREQ(judged({{"If-None-Match", "\"x\""}}), "holds");
  EXPECT_STREQ(judged({{"If-Modified-Since", same}}), "304");
  EXPECT_STREQ(judged({{"If-Modified-Since", before}}), "holds");
  EXPECT_STREQ(judged({{"If-Unmodified-Since", same}}), "holds");
  EXPECT_STREQ(judged({{"If-Unmodified-Since", before}}), "412");
  EXPECT_STREQ(judged({{"If-Unmodified-Since", "yesterday"}}), "holds");
  // An entity tag beats a date.
  EXPECT_STREQ(judged({{"If-Match", "abc"}, {"If-Unmodified-Since", before}}), "holds");
  EXPECT_STREQ(judged({{"If-None-Match", "x"}, {"If-Modified-Since", same}}), "holds");
}

TEST(Conditions, IfRange) {
  const WallTime modified = http::parse_date("Sun, 06 Nov 1994 08:49:37 GMT").value() + 500ms;
  const auto applies = [&](http::Headers headers) {
    return range_applies(headers, "abc", modified);
  };
  EXPECT_TRUE(applies({}));
  EXPECT_TRUE(applies({{"If-Range", "\"abc\""}}));
  EXPECT_FALSE(applies({{"If-Range", "W/\"abc\""}}));
  EXPECT_FALSE(applies({{"If-Range", "\"abd\""}}));
  EXPECT_TRUE(applies({{"If-Range", "Sun, 06 Nov 1994 08:49:37 GMT"}}));
  EXPECT_FALSE(applies({{"If-Range", "Sun, 06 Nov 1994 08:49:38 GMT"}}));
}

TEST(Conditions, OfPuts) {
  const auto parsed = [](http::Headers headers) -> std::string {
    const auto when = put_condition(headers);
    if (!when.ok()) return name_of(when.error());
    std::string out = when->absent ? "absent" : when->present ? "present" : "";
    for (const std::string& tag : when->etags)
      out += "[" + tag + "]";
    return when->any() ? out : "none";
  };
  EXPECT_EQ(parsed({}), "none");
  EXPECT_EQ(parsed({{"If-None-Match", "*"}}), "absent");
  EXPECT_EQ(parsed({{"If-None-Match", "*"}, {"If-Match", "*"}}), "NotImplemented");
  EXPECT_EQ(parsed({{"If-Match", "*"}}), "present");
  EXPECT_EQ(parsed({{"If-Match", "abc"}}), "[abc]");
  EXPECT_EQ(parsed({{"If-Match", "\"a\", \"b\""}, {"If-Match", "c"}}), "[a][b][c]");
  // Never nothing: that would be no condition at all.
  EXPECT_EQ(parsed({{"If-Match", ""}}), "[]");
  EXPECT_EQ(parsed({{"If-Match", "W/\"a\""}}), "[W/\"a\"]");
}

TEST(Conditions, OfDeletes) {
  const auto when =
      delete_condition({{"If-Match", "\"a\""},
                        {"x-amz-if-match-size", "12"},
                        {"x-amz-if-match-last-modified-time", "Sun, 06 Nov 1994 08:49:37 GMT"}});
  ASSERT_TRUE(when.ok());
  EXPECT_EQ(when->etags, (std::vector<std::string>{"a"}));
  EXPECT_EQ(when->size, 12u);
  EXPECT_EQ(when->modified, http::parse_date("Sun, 06 Nov 1994 08:49:37 GMT"));
  EXPECT_EQ(name_of(delete_condition({{"x-amz-if-match-size", "1x"}}).error()), "InvalidArgument");
  EXPECT_EQ(name_of(delete_condition({{"x-amz-if-match-size", ""}}).error()), "InvalidArgument");
  EXPECT_EQ(name_of(delete_condition(std::nullopt, std::nullopt, "yesterday").error()),
            "InvalidArgument");
}

TEST(ListToken, OpaqueAndTamperProof) {
  const ListPosition position{"a/b \xC3\xA4", true};
  const std::string token = make_list_token(position, "bucket", "secret");
  EXPECT_EQ(read_list_token(token, "bucket", "secret"), position);
  EXPECT_FALSE(read_list_token(token, "other", "secret").has_value());
  EXPECT_FALSE(read_list_token(token, "bucket", "other").has_value());
  for (size_t i = 0; i < token.size(); ++i) {
    std::string changed = token;
    changed[i] = changed[i] == 'A' ? 'B' : 'A';
    EXPECT_FALSE(read_list_token(changed, "bucket", "secret").has_value()) << i;
    EXPECT_FALSE(read_list_token(token.substr(0, i), "bucket", "secret").has_value()) << i;
  }
}

TEST(Checksum, KnownValues) {
  const std::string_view digits = "123456789";
  EXPECT_EQ(compute_checksum(ChecksumKind::kCrc32, digits), "y/Q5Jg==");
  EXPECT_EQ(compute_checksum(ChecksumKind::kCrc32c, digits), "4waSgw==");
  EXPECT_EQ(compute_checksum(ChecksumKind::kCrc64Nvme, digits), "rosUhgp5mIg=");
  EXPECT_EQ(compute_checksum(ChecksumKind::kSha1, "abc"), "qZk+NkcGgWq6PiVxeFDCbJzQ2J0=");
  EXPECT_EQ(compute_checksum(ChecksumKind::kSha256, ""),
            "47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU=");
  // As Python's hashlib and AWS's common runtime compute them.
  EXPECT_EQ(
      compute_checksum(ChecksumKind::kSha512, digits),
      "2eZ2LdHI6vbWGzxhkvxAjU1tXxF20MKRabwk5xw/J0rSf81YEbMT1oH35V7ALXPUmclUVba1u1A6z1dPuo/+hQ==");
  EXPECT_EQ(compute_checksum(ChecksumKind::kMd5, digits), "JfnnlDI7RTiF9RgfG2JNCw==");
  EXPECT_EQ(compute_checksum(ChecksumKind::kXxh64, digits), "jLhB20DmroM=");
  EXPECT_EQ(compute_checksum(ChecksumKind::kXxh3, digits), "ctyxi2ehff8=");
  EXPECT_EQ(compute_checksum(ChecksumKind::kXxh128, digits), "MxGUd+3l3NXpcWQnaB1YYA==");
}

TEST(Checksum, Plans) {
  const auto planned = [](http::Headers headers) -> std::string {
    const auto plan = plan_checksum(headers);
    if (!plan.ok()) return name_of(plan.error());
    if (plan->in_trailer.has_value())
      return "trailer " + std::string(checksum_name(*plan->in_trailer));
    if (!plan->expected.has_value()) return "none";
    return std::string(checksum_name(plan->expected->kind)) + " " + plan->expected->base64;
  };
  EXPECT_EQ(planned({}), "none");
  EXPECT_EQ(planned({{"X-Amz-Checksum-CRC32", "y/Q5Jg=="}}), "crc32 y/Q5Jg==");
  EXPECT_EQ(
      planned({{"x-amz-checksum-crc32", "y/Q5Jg=="}, {"x-amz-sdk-checksum-algorithm", "CRC32"}}),
      "crc32 y/Q5Jg==");
  EXPECT_EQ(planned({{"x-amz-trailer", "x-amz-checksum-crc64nvme"}}), "trailer crc64nvme");
  EXPECT_EQ(planned({{"x-amz-checksum-mode", "ENABLED"}, {"x-amz-checksum-type", "FULL_OBJECT"}}),
            "none");
  EXPECT_EQ(planned({{"x-amz-checksum-crc32", "y/Q5"}}), "InvalidRequest");
  EXPECT_EQ(planned({{"x-amz-checksum-crc32", "!"}}), "InvalidRequest");
  EXPECT_EQ(planned({{"x-amz-checksum-crc32", "y/Q5Jg=="}, {"x-amz-checksum-crc32c", "4waSgw=="}}),
            "InvalidRequest");
  EXPECT_EQ(
      planned({{"x-amz-checksum-crc32", "y/Q5Jg=="}, {"x-amz-trailer", "x-amz-checksum-sha1"}}),
      "InvalidRequest");
  EXPECT_EQ(
      planned({{"x-amz-checksum-crc32", "y/Q5Jg=="}, {"x-amz-sdk-checksum-algorithm", "SHA1"}}),
      "InvalidRequest");
  EXPECT_EQ(planned({{"x-amz-sdk-checksum-algorithm", "CRC32"}}), "InvalidRequest");
  EXPECT_EQ(planned({{"x-amz-trailer", "x-amz-meta-a"}}), "InvalidRequest");
  EXPECT_EQ(planned({{"x-amz-checksum-blake3", "AAAA"}}), "NotImplemented");
  EXPECT_EQ(planned({{"x-amz-trailer", "x-amz-checksum-blake3"}}), "NotImplemented");
}

TEST(Errors, Rendering) {
  const Error error = Error(ErrorCode::kNoSuchKey).with("Key", "a<b>&\"c");
  EXPECT_EQ(render(error, "/b/a", "ID1", "ID2"),
            "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<Error><Code>NoSuchKey</Code><Message>The "
            "specified key does not exist.</Message><Key>a&lt;b&gt;&amp;\"c</Key><Resource>/b/a"
            "</Resource><RequestId>ID1</RequestId><HostId>ID2</HostId></Error>");
}

TEST(Errors, FromStore) {
  const auto mapped = [](Code code) {
    const Error error = from_store(Status(code));
    return std::to_string(info(error.code).status) + " " + name_of(error) +
           (error.headers.has("Retry-After") ? " retry" : "");
  };
  EXPECT_EQ(mapped(Code::kNotFound), "404 NoSuchBucket");
  EXPECT_EQ(mapped(Code::kAborted), "409 OperationAborted");
  EXPECT_EQ(mapped(Code::kUnavailable), "503 ServiceUnavailable retry");
  EXPECT_EQ(mapped(Code::kExhausted), "503 SlowDown retry");
  EXPECT_EQ(mapped(Code::kOutcomeUnknown), "500 InternalError");
  EXPECT_EQ(mapped(Code::kNoSpace), "507 InsufficientStorage");
  EXPECT_EQ(mapped(Code::kCorrupt), "500 InternalError");
  EXPECT_NE(from_store(Status(Code::kOutcomeUnknown)).message.find("outcome is unknown"),
            std::string::npos);
}

TEST(Routing, MethodsAndSubresources) {
  const auto routed = [](std::string_view method, std::string_view raw) -> std::string {
    const auto target = parse_target(raw);
    if (!target.ok()) return name_of(target.error());
    const auto operation = route(method, *target);
    return operation.ok() ? std::string(operation_name(*operation)) : name_of(operation.error());
  };
  EXPECT_EQ(routed("GET", "/"), "ListBuckets");
  EXPECT_EQ(routed("GET", "/?x-id=ListBuckets"), "ListBuckets");
  EXPECT_EQ(routed("PUT", "/"), "MethodNotAllowed");
  EXPECT_EQ(routed("PUT", "/bucket/"), "CreateBucket");
  EXPECT_EQ(routed("HEAD", "/bucket"), "HeadBucket");
  EXPECT_EQ(routed("DELETE", "/bucket"), "DeleteBucket");
  EXPECT_EQ(routed("GET", "/bucket?location"), "GetBucketLocation");
  EXPECT_EQ(routed("GET", "/bucket?location="), "GetBucketLocation");
  EXPECT_EQ(routed("GET", "/bucket/?list-type=2&delimiter="), "ListObjectsV2");
  EXPECT_EQ(routed("GET", "/bucket"), "ListObjects");
  EXPECT_EQ(routed("GET", "/bucket?list-type=3"), "InvalidArgument");
  EXPECT_EQ(routed("POST", "/bucket?delete"), "DeleteObjects");
  EXPECT_EQ(routed("POST", "/bucket"), "PostObject");
  EXPECT_EQ(routed("PATCH", "/bucket"), "MethodNotAllowed");
  EXPECT_EQ(routed("PUT", "/bucket/key?x-id=PutObject"), "PutObject");
  EXPECT_EQ(routed("GET", "/bucket/key?X-Amz-Date=1&X-Amz-Signature="), "GetObject");
  EXPECT_EQ(routed("HEAD", "/bucket/key?versionId=null"), "HeadObject");
  EXPECT_EQ(routed("HEAD", "/bucket/key?versionId=abc"), "InvalidArgument");
  EXPECT_EQ(routed("DELETE", "/bucket/key"), "DeleteObject");
  EXPECT_EQ(routed("POST", "/bucket/key?uploads"), "CreateMultipartUpload");
  EXPECT_EQ(routed("GET", "/bucket?uploads"), "ListMultipartUploads");
  EXPECT_EQ(routed("GET", "/bucket/key?uploadId=x"), "ListParts");
  EXPECT_EQ(routed("POST", "/bucket/key?uploadId=x"), "CompleteMultipartUpload");
  EXPECT_EQ(routed("DELETE", "/bucket/key?uploadId=x"), "AbortMultipartUpload");
  EXPECT_EQ(routed("GET", "/bucket/key?partNumber=1"), "GetObject");
  EXPECT_EQ(routed("HEAD", "/bucket/key?partNumber=1"), "HeadObject");
  EXPECT_EQ(routed("PUT", "/bucket/key?partNumber=1"), "NotImplemented");
  EXPECT_EQ(routed("GET", "/bucket/key?attributes"), "GetObjectAttributes");
  EXPECT_EQ(routed("GET", "/bucket?attributes"), "NotImplemented");
  EXPECT_EQ(routed("POST", "/bucket/key"), "MethodNotAllowed");
  EXPECT_EQ(routed("PUT", "/bucket/key?partNumber=1&uploadId=x"), "UploadPart");
  EXPECT_EQ(routed("GET", "/bucket/key?versionId="), "InvalidArgument");
  EXPECT_EQ(routed("DELETE", "/bucket/key?versionId=null"), "DeleteObject");
  EXPECT_EQ(routed("PUT", "/bucket/key?versionId=null"), "InvalidArgument");
  EXPECT_EQ(routed("POST", "/bucket?delete="), "DeleteObjects");
  EXPECT_EQ(routed("POST", "/bucket/key?delete"), "NotImplemented");
  EXPECT_EQ(routed("GET", "/bucket?versions&key-marker="), "ListObjectVersions");
  EXPECT_EQ(routed("GET", "/bucket/key?tagging"), "GetObjectTagging");
  EXPECT_EQ(routed("PUT", "/bucket/key?tagging&versionId=null"), "PutObjectTagging");
  EXPECT_EQ(routed("GET", "/bucket?tagging"), "GetConfiguration");
  EXPECT_EQ(routed("GET", "/bucket?policy="), "GetConfiguration");
  EXPECT_EQ(routed("GET", "/bucket?policy&cors"), "NotImplemented");
  EXPECT_EQ(routed("PUT", "/bucket?policy"), "PutConfiguration");
  EXPECT_EQ(routed("PUT", "/bucket?policyStatus"), "NotImplemented");
  EXPECT_EQ(routed("DELETE", "/bucket?policy"), "DeleteConfiguration");
  EXPECT_EQ(routed("DELETE", "/bucket?versioning"), "NotImplemented");
  EXPECT_EQ(routed("DELETE", "/bucket/key?acl"), "NotImplemented");
  EXPECT_EQ(routed("GET", "/?policy"), "NotImplemented");
  EXPECT_EQ(routed("GET", "/bucket?something-new"), "NotImplemented");
  EXPECT_EQ(routed("GET", "/bucket?something=new"), "ListObjects");
}

TEST(Routing, RefusedHeaders) {
  const auto judged = [](Operation operation, http::Headers headers) -> std::string {
    const auto check = refuse_unbuilt_headers(operation, headers);
    return check.ok() ? "ok" : name_of(check.error());
  };
  EXPECT_EQ(judged(Operation::kPutObject, {{"x-amz-acl", "private"}, {"x-amz-meta-a", "b"}}), "ok");
  EXPECT_EQ(judged(Operation::kPutObject, {{"x-amz-acl", "public-read"}}), "ok");
  EXPECT_EQ(judged(Operation::kPutObject, {{"x-amz-tagging", "a=b"}}), "ok");
  EXPECT_EQ(judged(Operation::kUploadPart, {{"x-amz-tagging", ""}}), "ok") << "none";
  EXPECT_EQ(judged(Operation::kUploadPart, {{"x-amz-tagging", "a=b"}}), "NotImplemented");
  EXPECT_EQ(judged(Operation::kUploadPart, {{"x-amz-write-offset-bytes", "1"}}), "NotImplemented");
  EXPECT_EQ(judged(Operation::kListObjects, {{"If-Modified-Since", "1"}}), "ok")
      << "the answer in full will do";
  for (const char* name : {"x-amz-copy-source", "If-Modified-Since", "If-Unmodified-Since",
                           "If-Range", "x-amz-if-match-size"}) {
    EXPECT_EQ(judged(Operation::kPutObject, {{name, "1"}}), "NotImplemented") << name;
  }
  for (const char* name : {"x-drumlin-version", "x-drumlin-outcome", "x-amz-mfa",
                           "x-amz-bypass-governance-retention"}) {
    EXPECT_EQ(judged(Operation::kPutObject, {{name, "1"}}), "ok") << name;
    EXPECT_EQ(judged(Operation::kDeleteObjects, {{name, "1"}}), "ok") << name;
  }
  EXPECT_EQ(judged(Operation::kGetObject, {{"If-None-Match", "1"}}), "ok");
  EXPECT_EQ(judged(Operation::kGetObject, {{"If-Range", "1"}}), "ok");
  EXPECT_EQ(judged(Operation::kPutObject, {{"If-Match", "1"}}), "ok");
  EXPECT_EQ(judged(Operation::kDeleteObject, {{"If-Match", "1"}, {"x-amz-if-match-size", "1"}}),
            "ok");
  EXPECT_EQ(judged(Operation::kDeleteObject, {{"If-None-Match", "1"}}), "NotImplemented");
  for (const Operation operation : {Operation::kListObjectsV2, Operation::kCreateBucket,
                                    Operation::kDeleteBucket, Operation::kDeleteObjects}) {
    EXPECT_EQ(judged(operation, {{"If-Match", "1"}}), "NotImplemented");
    EXPECT_EQ(judged(operation, {{"x-drumlin-request-id", "1"}}), "NotImplemented");
  }
  EXPECT_EQ(judged(Operation::kPutObject, {{"x-drumlin-request-id", "1"}}), "ok");
  EXPECT_EQ(judged(Operation::kPutObject, {{"x-drumlin-request-id", ""}}), "InvalidArgument");
}

// https://docs.aws.amazon.com/AmazonS3/latest/API/API_CreateMultipartUpload.html: the encryption is
// chosen there. MinIO's library for Go, and with it Loki and Thanos, says it again at the end.
TEST(Routing, TheEndOfAnUploadMayRepeatItsEncryption) {
  const auto judged = [](Operation operation, const std::string& name) {
    http::Headers headers;
    headers.append(name, "AES256");
    return refuse_unbuilt_headers(operation, headers).ok();
  };
  for (const char* name :
       {"x-amz-server-side-encryption", "x-amz-server-side-encryption-aws-kms-key-id",
        "x-amz-server-side-encryption-context",
        "x-amz-server-side-encryption-customer-algorithm"}) {
    EXPECT_TRUE(judged(Operation::kCompleteUpload, name)) << name;
    EXPECT_FALSE(judged(Operation::kAbortUpload, name)) << name;
  }
  EXPECT_FALSE(judged(Operation::kUploadPart, "x-amz-server-side-encryption"));
}

}  // namespace
}  // namespace drumlin::s3

// fuzz_seeds DIR: writes DIR/<target>/seed-*, the first inputs of the targets of binary formats, with
// the encoders of this build. The texts among the seeds are written here, too, so that all of them
// can be made anew when a format changes.
#include <fmt/format.h>
#include <openssl/evp.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <string>
#include <vector>

#include "audit/chain.h"
#include "auth/basic.h"
#include "auth/sigv4.h"
#include "backup/protocol.h"
#include "base/check.h"
#include "base/codec.h"
#include "base/hash/digest.h"
#include "base/text/uri.h"
#include "bodies/log/format.h"
#include "drives/body_file.h"
#include "drives/labels.h"
#include "fuzz/targets/memory_stream.h"
#include "fuzz/targets/peer_world.h"
#include "fuzz/targets/seeds.h"
#include "fuzz/targets/tls_talk.h"
#include "placement/registry.h"
#include "replica/coding/messages.h"
#include "replica/transport/wire.h"
#include "rpc/frame.h"
#include "rpc/handshake.h"
#include "s3/protocol/list_token.h"
#include "shard/command.h"
#include "shard/query.h"
#include "tests/oidc/tokens.h"
#include "tests/tar/tars.h"
#include "tests/transfer/archives.h"
#include "tests/wal/machine.h"
#include "wal/format.h"
#include "wal/hardstate.h"
#include "wal/superblock.h"

namespace drumlin::fuzz {
namespace {

using namespace std::string_literals;  // NOLINT(google-build-using-namespace)

void http(Seeds& seeds) {
  const std::string get = "GET /bucket/key?list-type=2 HTTP/1.1\r\nHost: a\r\nX-A: b\r\n\r\n";
  const std::string put =
      "PUT /b/k HTTP/1.1\r\nHost: a\r\nContent-Length: 5\r\nExpect: 100-continue\r\n\r\nhello";
  const std::string chunked =
      "POST /b HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n5\r\nhello\r\n"
      "1;name=value\r\n!\r\n0\r\nX-Trailer: t\r\n\r\n";
  seeds.add("http_request", "get", "\x02\x03\x01" + get);
  seeds.add("http_request", "many", "\x00"s + "\r\n" + get + put + chunked + get);
  seeds.add("http_request", "chunked", "\x03\x01\x07\x02" + chunked);
  seeds.add("http_request", "old", "\x00"s + "GET / HTTP/1.0\r\nConnection: keep-alive\r\n\r\n");
  seeds.add("http_request", "smuggled",
            "\x00"s +
                "GET / HTTP/1.1\r\nHost: a\r\nContent-Length: 4\r\n"
                "Transfer-Encoding: chunked\r\n\r\n0\r\n\r\n");
  seeds.add("http_request", "folded",
            "\x00"s + "GET / HTTP/1.1\r\nHost: a\r\nX-A: b\r\n c\r\n\r\n");
  seeds.add("http_response", "length",
            "\x00\x00"s +
                "HTTP/1.1 200 OK\r\nContent-Length: 5\r\nETag: \"a\"\r\n\r\nhello"
                "HTTP/1.1 304 Not Modified\r\n\r\n");
  seeds.add("http_response", "chunked",
            "\x00\x01\x04"s +
                "HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 200 OK\r\n"
                "Transfer-Encoding: chunked\r\n\r\n3\r\nabc\r\n0\r\n\r\n");
  seeds.add("http_response", "to-the-end", "\x00\x00"s + "HTTP/1.0 200 OK\r\n\r\nhello");
  seeds.add("http_response", "to-head",
            "\x01\x00"s + "HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\n");
}

// The pair of targets/auth.cpp, and its clock.
void auth_texts(Seeds& seeds) {
  const auth::Credentials who{"AKIAIOSFODNN7EXAMPLE", "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY"};
  const WallTime now = auth::parse_amz_date("20130524T000000Z").value();
  const std::vector<auth::HeaderView> headers = {{"host", "a.example"}, {"range", "bytes=0-9"}};
  const auto by_header = [&](const std::string& target, std::string_view payload) {
    const auth::Signed made = auth::sign({"GET", target, headers}, who, "us-east-1", now, payload);
    return "\x00"s + "GET " + target +
           "\nHost: a.example\nRange: bytes=0-9\nx-amz-date:" + made.amz_date +
           "\nx-amz-content-sha256:" + made.content_sha256 +
           "\nAuthorization: " + made.authorization + "\n";
  };
  seeds.add("sigv4", "header", by_header("/b/k%20?max-keys=2&prefix=J", hex(sha256(""))));
  seeds.add("sigv4", "streaming", by_header("/b/k", auth::kStreamingSignedTrailerText));
  seeds.add("sigv4", "presigned",
            "\x00"s + "GET " +
                auth::presign({"GET", "/b/k?versionId=1", headers}, who, "us-east-1", now, 60) +
                "\nHost: a.example\nRange: bytes=0-9\n");
  const std::string text = "GET\n\n\n1369353600\nx-amz-acl:private\n/b/k%20?versionId=1";
  seeds.add("sigv4", "presigned-v2",
            "\x00"s + "GET /b/k%20?versionId=1&x-amz-acl=private&AWSAccessKeyId=" + who.access_key +
                "&Expires=1369353600&Signature=" +
                percent_encode(base64_encode(hmac_sha1(who.secret_key, text)), false) +
                "\nHost: a.example\n");
  const std::string dated = "x-amz-date:20130524T000000Z\n";
  seeds.add("sigv4", "header-v2",
            "\x00"s + "GET /b/k?acl\n" + dated + "Authorization: AWS " + who.access_key + ":" +
                base64_encode(hmac_sha1(who.secret_key, "GET\n\n\n\n" + dated + "/b/k?acl")) +
                "\n");
  seeds.add("sigv4", "bent",
            "\x01\x05path/\x01\x03k=v\x04host\x02\x01"
            "a\x02 b\x01"
            "b\x01"
            "c\x00"s);
  seeds.add("sigv4", "bent-presigned", "\x01\x05p%20/?\x00\x04host\x00\x01"s);
  // Mode, caller, her name, a value, which keys have it, the key of the object.
  const std::string alice = "\x01\x05" + "alice\x09"s + "192.0.2.7\xff\xff\xff\xff"s;
  const std::string stranger = "\x00\x00\x01x\x00\x00\x00\x00"s;
  seeds.add("bucket_policy", "home", "\x00"s + alice + "\x0c" + "home/alice/x" + R"({
"Version": "2012-10-17", "Id": "i", "Statement": [{"Sid": "s", "Effect": "Allow",
"Principal": {"AWS": ["arn:aws:iam:::user/alice", "arn:aws:iam:::root"]}, "Action": ["s3:*Object"],
"Resource": "arn:aws:s3:::b/home/${aws:username, 'x'}/*"}]})");
  seeds.add("bucket_policy", "conditions",
            "\x00"s + alice + "\x01k" + R"({"Statement":
[{"Effect": "Deny", "NotPrincipal": {"CanonicalUser": ")" +
                std::string(64, 'a') + R"("},
"NotAction": "s3:Get*", "NotResource": ["arn:aws:s3:::b/a?c", "arn:aws:s3:::b"]},
{"Effect": "Allow", "Principal": "*", "Action": "*", "Resource": "arn:aws:s3:::b/*", "Condition": {
"IpAddress": {"aws:SourceIp": ["192.0.2.0/24", "2001:db8::/32"]}, "Bool": {"aws:SecureTransport": true},
"DateLessThan": {"aws:CurrentTime": "2030-01-01T00:00:00.5+01:00"}, "Null": {"aws:Referer": "false"},
"ForAnyValue:StringNotLikeIfExists": {"s3:RequestObjectTagKeys": ["a*"]},
"NumericLessThan": {"s3:signatureAge": 1e3}, "BinaryEquals": {"aws:UserAgent": "YQ=="},
"ArnLike": {"aws:PrincipalArn": "arn:aws:iam::*:user/*"}}}]})");
  seeds.add("bucket_policy", "public", "\x00"s + stranger + "\x01k" + R"({"Statement": {"Effect":
"allow", "Principal": {"AWS": "*"}, "Action": "s3:GetObject", "Resource": "arn:aws:s3:::b/*"}})");
  seeds.add("bucket_policy", "pattern",
            "\x01"s + stranger + "\x09" + "*aab?*a?b" + "aaabaabacaaab");
  seeds.add("tokens", "list", s3::make_list_token({"some/key", false}, "bucket", "secret"));
  seeds.add("tokens", "basic", auth::make_basic(who));
  seeds.add("tokens", "amz-date", "20130524T000000Z");
  seeds.add("tokens", "date", "Sun, 06 Nov 1994 08:49:37 GMT");
  seeds.add("tokens", "date-850", "Sunday, 06-Nov-94 08:49:37 GMT");
  seeds.add("tokens", "date-asctime", "Sun Nov  6 08:49:37 1994");
}

void s3_texts(Seeds& seeds) {
  // Mode, step, decoded length.
  seeds.add("aws_chunked", "unsigned", "\x00\x02\x08"s + "5\r\nhello\r\n3\r\nabc\r\n0\r\n\r\n");
  seeds.add("aws_chunked", "trailer",
            "\x04\x02\x05"s + "5\r\nhello\r\n0\r\nx-amz-checksum-crc32:NhCmhg==\r\n\r\n");
  auth::ChunkChain chain({"key", "20130524T000000Z", "20130524/us-east-1/s3/aws4_request"},
                         std::string(64, '5'));
  std::string body = "5;chunk-signature=" + chain.next(hex(sha256("hello"))) + "\r\nhello\r\n";
  body += "0;chunk-signature=" + chain.next(hex(sha256(""))) + "\r\n";
  seeds.add("aws_chunked", "signed", "\x02\x09\x05"s + body + "\r\n");
  const std::string trailer = "x-amz-checksum-crc32:NhCmhg==";
  seeds.add("aws_chunked", "signed-trailer",
            "\x06\x09\x05"s + body + trailer +
                "\r\nx-amz-trailer-signature:" + chain.trailer(trailer + "\n") + "\r\n\r\n");
  for (const char mode : {'\x01', '\x03', '\x05', '\x07'}) {
    seeds.add("aws_chunked", "made-" + std::to_string(static_cast<int>(mode)),
              std::string(1, mode) +
                  "\x06\x05hello\x02"
                  "ab\x01\n"s);
  }
  seeds.add("s3_xml", "location",
            "<?xml version=\"1.0\"?><CreateBucketConfiguration "
            "xmlns=\"http://s3.amazonaws.com/doc/2006-03-01/\"><LocationConstraint>eu-west-1"
            "</LocationConstraint></CreateBucketConfiguration>");
  seeds.add("s3_xml", "delete",
            "<Delete><Quiet>true</Quiet><Object><Key>a&amp;b &lt;&#13;c</Key></Object>"
            "<Object><Key><![CDATA[d]]></Key></Object></Delete>");
  seeds.add("s3_xml", "entities",
            "<!DOCTYPE d [<!ENTITY a \"aa\"><!ENTITY b \"&a;&a;\">]><Delete><Object>&b;</Object>"
            "</Delete>");
  seeds.add("s3_xml", "text", " a\r\n<&>\"'\tb ");
  seeds.add("s3_uri", "key", "/bucket/a%20b/../c%2Fd//e?versionId=%41+b&uploads&x=");
  seeds.add("s3_uri", "bucket", "/my-bucket.x?list-type=2&prefix=a%2F&delimiter=/");
  seeds.add("s3_uri", "utf8", "/bucket/\xc3\xa4\xe2\x82\xac\xf0\x9f\x98\x80");
  seeds.add("s3_uri", "range", "bytes=10-99");
  seeds.add("s3_uri", "suffix", "bytes=-5");
  seeds.add("post_form", "browser",
            "\x00\x05"
            "--edge\r\nContent-Disposition: form-data; name=\"key\"\r\n\r\nup/${filename}\r\n"
            "--edge\r\nContent-Disposition: form-data; name=\"file\"; filename=\"a.txt\"\r\n"
            "Content-Type: text/plain\r\n\r\nthe\r\nfile\r\n--edge--\r\n"s);
  seeds.add("post_form", "name",
            "\x00\x01--edge \r\ncontent-disposition:form-data;name=file;"
            "filename*=UTF-8''a%20b;filename=\"c\\\"\\d\"\r\n\r\n\r\n--edge\r\n"s);
  seeds.add("post_form", "made", "\x01\x03\x01k\x05value\x01l\x09two\r\n\r\n--"s);
  seeds.add(
      "post_policy", "browser",
      "\x00{\"expiration\": \"2030-01-01T00:00:00.000Z\", \"conditions\": [{\"acl\": \"private\"}, "
      "[\"starts-with\", \"$Content-Type\", \"\\v\\$\"], [\"eq\", \"$key\", \"k\"], "
      "[\"content-length-range\", 1, \"10\"],]}"s);
  seeds.add("post_policy", "made", "\x01\x04type\x00\x04/one\x03key\x01\x00\x00\x03two"s);
  seeds.add(
      "bucket_settings", "cors",
      "<CORSConfiguration><CORSRule><ID>a</ID><AllowedOrigin>https://*.example</AllowedOrigin>"
      "<AllowedMethod>PUT</AllowedMethod><AllowedHeader>x-*</AllowedHeader>"
      "<ExposeHeader>ETag</ExposeHeader><MaxAgeSeconds>60</MaxAgeSeconds></CORSRule>"
      "</CORSConfiguration>");
  seeds.add("bucket_settings", "versioning",
            "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>");
  seeds.add("bucket_settings", "website",
            "<WebsiteConfiguration><IndexDocument><Suffix>i</Suffix></IndexDocument><ErrorDocument>"
            "<Key>e</Key></ErrorDocument><RoutingRules><RoutingRule><Condition><KeyPrefixEquals>a/"
            "</KeyPrefixEquals><HttpErrorCodeReturnedEquals>404</HttpErrorCodeReturnedEquals>"
            "</Condition><Redirect><ReplaceKeyPrefixWith>#!/</ReplaceKeyPrefixWith>"
            "<HttpRedirectCode>302</HttpRedirectCode></Redirect></RoutingRule></RoutingRules>"
            "</WebsiteConfiguration>");
  seeds.add("config_file", "all",
            "[node]\nid = 2\nlisten = \"127.0.0.1\"\nregion = 'eu'\n[ports]\ns3 = 9100\n"
            "[cluster]\nname = \"c\"\nsecret = \"0123456789abcdef0123456789abcdef\"\nshards = 16\n"
            "nodes = [{id = 1, peer = \"127.0.0.1:1\"}, {id = 2, peer = \"127.0.0.1:2\", "
            "s3 = \"127.0.0.1:3\"}]\n[auth]\naccess_key = \"k\"\nsecret_key = \"s\"\n"
            "[storage]\nkv = \"memory\"\n[limits]\nmax_requests = 10\n[timers]\ntick_ms = 50\n"
            "[log]\nlevel = \"debug\"\n");
  seeds.add("config_file", "broken", "[node]\nid = \"two\"\nnonsense = 1\n");
}

struct Side {
  bool dialer;
  NodeId self;
  NodeId other;
};

// What one side of a handshake says to one that has said `heard`.
std::string said(const Side& side, const std::string& heard) {
  PeerWorld world;
  Memory admission;
  MemoryStream stream(heard);
  const rpc::Identity self = identity(side.self);
  const auto session = side.dialer
                           ? rpc::dial_handshake(world, stream, self, admission, side.other, 1)
                           : rpc::accept_handshake(world, stream, self, admission);
  session.status().ignore();  // it wants to hear more
  return stream.written();
}

void peers(Seeds& seeds) {
  const std::vector<rpc::Frame> frames = {{rpc::FrameType::kMessage, 1, Code::kOk, 0, "abc"},
                                          {rpc::FrameType::kRequest, 3, Code::kOk, 7, ""},
                                          {rpc::FrameType::kReply, 3, Code::kNotLeader, 7, "2"}};
  for (const std::string& key : {std::string(), std::string(32, 'k')}) {
    auto memory = std::make_unique<MemoryStream>("");
    const MemoryStream& sink = *memory;
    rpc::FrameStream stream(std::move(memory), key, "", rpc::kProtocolMax);
    DRUMLIN_CHECK_OK(stream.write(frames));
    seeds.add("peer_frames", key.empty() ? "plain" : "secret",
              (key.empty() ? "\x00"s : "\x02"s) + "\x02\x05\x11" + sink.written());
  }
  seeds.add("peer_frames", "made",
            "\x01\x09\x20\x00\x01\x00\x00\x03"
            "abc\x01\x03\x05\x07\x02xy"s);
  seeds.add("peer_frames", "made-secret",
            "\x03\x19\x40\x00\x01\x00\x00\x03"
            "abc"s);

  // Each side is told what the other has said so far, until both are in.
  std::string dialer;
  std::string acceptor;
  for (int i = 0; i < 3; ++i) {
    dialer = said({true, NodeId(2), NodeId(1)}, acceptor);
    acceptor = said({false, NodeId(1), NodeId(2)}, dialer);
  }
  seeds.add("handshake", "accepted", "\x00"s + dialer);
  dialer.clear();
  acceptor.clear();
  for (int i = 0; i < 3; ++i) {
    dialer = said({true, NodeId(1), NodeId(2)}, acceptor);
    acceptor = said({false, NodeId(2), NodeId(1)}, dialer);
  }
  seeds.add("handshake", "dialed", "\x01"s + acceptor);
}

shard::Command command() {
  shard::Command out;
  out.log_time = WallTime(Duration(5));
  out.session = {1, 2, 3, 4};
  shard::Put put{"bucket", 5, 1, "key", {}, "the body"};
  put.attributes = {"etag", {{"Content-Type", "a/b"}}, {{"name", "value"}}, {{"crc32", "AAAA"}}};
  out.payload = put;
  return out;
}

void replicas(Seeds& seeds) {
  raft::Message append;
  append.type = raft::MessageType::kAppend;
  append.term = Term(3);
  append.index = LogIndex(7);
  append.commit = LogIndex(6);
  append.entries = {{Term(3), LogIndex(8), raft::EntryKind::kNoop, Blob()},
                    {Term(3), LogIndex(9), raft::EntryKind::kCommand, Blob("data")}};
  raft::Message reply;
  reply.type = raft::MessageType::kAppendReply;
  reply.reject = true;
  reply.hint_index = LogIndex(4);
  const std::vector<replica::GroupMessage> batch{{GroupId(1), append}, {GroupId(2), reply}};
  seeds.add("replica_wire", "batch", "\x00"s + replica::encode_batch(batch).joined());
  replica::ProposeRequest propose{3, shard::encode(command()), 5s};
  seeds.add("replica_wire", "propose", "\x01"s + replica::encode(std::move(propose)).joined());
  replica::QueryRequest query;
  query.query = shard::encode_query(shard::GetObject{"bucket", 5, 1, "key"});
  query.want_body = true;
  query.range = {1, 5};
  seeds.add("replica_wire", "query", "\x02"s + replica::encode(query));
  replica::QueryReply answer{"reply", Blob("body"), 1, false, false};
  seeds.add("replica_wire", "reply", "\x03"s + replica::encode(answer).joined());
  const std::vector<NodeId> founders{NodeId(1), NodeId(2), NodeId(3)};
  auto registry = placement::Registry::of_founders(
      {{founders[0], {}}, {founders[1], {}}, {founders[2], {}}, {NodeId(4), {}}},
      placement::plan(founders, 3, 3));
  registry.shards[1].retarget({{NodeId(4)}, {NodeId(1)}});
  registry.tokens[7] = {};
  seeds.add("registry", "moving", registry.encode());
  registry.coding = {2, {4, 2}, 1};
  seeds.add("registry", "coding", registry.encode());
  const drives::FileId fragment{1, 2, 3, 4, 5};
  seeds.add("body_files", "trailer", drives::Trailer{fragment, {6, 7, {8}}, {9}}.encode());
  seeds.add("body_files", "name", fragment.path().substr(drives::directory_of(1).size() + 1));
  seeds.add("body_files", "label", drives::Label{1, 2, 3}.encode());
  seeds.add("body_files", "table", drives::encode_table({{1, {}, "/mnt/a"}}));
  const shard::Layout layout{{1, 15, 10, {1, 2}, {3, 3, {7, 8, 9}}}, {3, {2, 1}, {{}, {}, {}}}};
  seeds.add("coding_wire", "layout", encode_value(replica::GotLayout{layout, 5}));
  seeds.add("coding_wire", "cell",
            replica::encode(replica::StoreCell{{}, 0, 0, 0, {}, Blob("cell")}).joined());
  seeds.add("coding_wire", "check", encode_value(replica::CheckFragments{1, 2, {{3, 4, 5, 6}}}));
  seeds.add("replica_wire", "audited",
            "\x04"s + replica::encode(replica::Audited{3, LogIndex(5), 6}));

  seeds.add("shard_codec", "put", "\x00"s + shard::encode(command()));
  shard::Command create = command();
  create.payload = shard::CreateBucket{"bucket", 16};
  seeds.add("shard_codec", "create", "\x00"s + shard::encode(create));
  create.payload = shard::Audit{5, 6};
  seeds.add("shard_codec", "audit", "\x00"s + shard::encode(create));
  seeds.add("shard_codec", "get", "\x01"s + query.query);
  seeds.add(
      "shard_codec", "list",
      "\x01"s + shard::encode_query(shard::ListPartition{"b", 1, 1, "p/", "/", "p/a", true, 9}));
  const shard::BucketRecord record{"bucket", 5, 16, 1, shard::BucketState::kActive, {}};
  seeds.add("shard_codec", "reply",
            "\x02"s + shard::encode(shard::Reply{Code::kOk, shard::Detail::kNone, 9, "m", record}));
  shard::GetObjectReply object;
  object.object.emplace();
  object.object->attributes.etag = "etag";
  seeds.add("shard_codec", "object", "\x03"s + shard::encode(object));
  shard::ListPartitionReply list;
  list.items.push_back({"key", false, 1, 2, {}, "etag", ""});
  seeds.add("shard_codec", "listing", "\x04"s + shard::encode(list));
  list.items[0].storage_class = "GLACIER";
  seeds.add("shard_codec", "listing-classed", "\x04"s + shard::encode(list));
  seeds.add("shard_codec", "bucket", "\x05"s + shard::encode(shard::GetBucketReply{record}));
  shard::ListBucketsReply page;
  page.records = {record};
  seeds.add("shard_codec", "buckets", "\x06"s + shard::encode(page));
  page.more = true;
  page.next = "bucket-with-another-owner";
  seeds.add("shard_codec", "buckets-more", "\x06"s + shard::encode(page));
  page.records[0].owner = 7;
  page.next = page.records[0].name;
  seeds.add("shard_codec", "buckets-owned", "\x06"s + shard::encode(page));
  shard::Command key = command();
  key.payload = shard::CreateKey{"alice", "ALICEACCESSKEY", "a secret of sixteen"};
  seeds.add("shard_codec", "create-key", "\x00"s + shard::encode(key));
  seeds.add("shard_codec", "get-users", "\x01"s + shard::encode_query(shard::GetUsers{7}));
  shard::UserRecord alice{7, "alice", shard::UserState::kDisabled, {}, {}, {"readonly"}, {}};
  alice.keys.push_back({"ALICEACCESSKEY", "a secret of sixteen", shard::UserState::kActive, {}});
  shard::GetUsersReply users;
  seeds.add("shard_codec", "users-known", "\x08"s + shard::encode(users));
  users.users = {alice};
  seeds.add("shard_codec", "users", "\x08"s + shard::encode(users));
  seeds.add("shard_codec", "made", "\x07\x01\x01\x02\x03\x04\x00\x01\x01\x01\x01k"s);
}

// Values as targets/shard.cpp draws them: log time, session, kind, fields.
void shards(Seeds& seeds) {
  const auto head = [](char number) { return "\x05\x01\x01"s + number + "\x00"s; };
  const std::string create = head('\x01') + "\x02\x00\x04"s;
  const std::string activate = head('\x02') + "\x03\x00\x01"s;
  const std::string install = head('\x03') + "\x08\x00\x01\x01"s;
  const std::string put = head('\x04') +
                          "\x00\x00\x01\x01\x01k\x01"
                          "e\x00\x00\x03"
                          "abc"s;
  const std::string del = head('\x05') + "\x01\x00\x01\x01\x01k"s;
  const std::string begin = head('\x06') + "\x04\x00"s;
  const std::string close = head('\x07') + "\x09\x00\x01\x02"s;
  const std::string decide = head('\x08') + "\x05\x00\x01\x01\x01"s;
  const std::string tombstone = head('\x09') + "\x0b\x00\x01\x02"s;
  const std::string finish = head('\x0a') + "\x06\x00\x01"s;
  seeds.add(
      "shard_apply", "life",
      create + activate + install + put + put + del + begin + close + decide + tombstone + finish);
  seeds.add("shard_apply", "again", create + create + install + put + put + close + begin);
}

// As targets/rows.cpp and targets/damage.cpp draw them.
void damages(Seeds& seeds) {
  const std::string install = "\x01\x01\x00\x01\x00\x00\x00"s;
  const std::string put = "\x02\x01\x00\x02\x01\x00\x03\x01"s;
  const std::string create = "\x03\x02\x00\x01\x00\x01\x01\x01"s;
  const std::string rows = "\x03"s + install + put + create;
  seeds.add("shard_load", "sound", "\x00"s + rows + "\x00"s + put + install);
  seeds.add("shard_load", "snapshot", "\x01\x09\x01"s + rows + "\x00"s + put + create);
  seeds.add("shard_load", "bent", "\x00"s + rows + "\x02\x00\x05\x04\x07\x01\x02\x03\x01"s + put);
  seeds.add("shard_load", "moved", "\x01\x09\x01"s + rows + "\x01\x03\x06\x03\x04"s + put);

  const std::string batch =
      "\x07\x05\x03\x01\x02\x01\x01\x03"
      "abc\x02\x02\x01\x01\x02xy\x01\x02\x01\x02\x00"s;
  seeds.add("salvage", "sound", batch + "\x00"s);
  seeds.add("salvage", "bent", batch + "\x02\x00\x90\x01\x00\xb0\x05"s);
  seeds.add("salvage", "header", batch + "\x01\x00\x10\x01"s);
  seeds.add("salvage", "zeros", batch + "\x01\x00\x70\x80\x40"s);
  seeds.add("salvage", "short", batch + "\x04\x00\x90"s);
  seeds.add("salvage", "marker", "\x07\x05\x00\x01\x00\x10\x01"s);

  const std::string content =
      "\x11\x01\x02\x03\x02\x04\x05\x04"
      "boot\x01\x01\x00\x02tt\x01k\x01\x02\x01\x02\x03\x04\x05"
      "\x02\x00\x03\x01\x02\x09\x01w\x05\x04\x00\x00\x00\x00\x01"s;
  seeds.add("superblock_content", "fields", "\x00"s + content + content);
  std::string payload(16, 'c');
  Writer out(payload);
  for (const uint64_t number : {uint64_t{1}, uint64_t{2}, uint64_t{3}})
    out.u64(number);
  out.u16(0x101);
  for (const char* text : {"boot", "rocksdb", "table", ""})
    out.bytes(text);
  out.u32(1);
  out.u64(12);
  out.u32(0);
  out.u32(1);
  out.u32(3);
  out.u64(5);
  out.u8(1);
  out.u64(2);
  out.u64(9);
  out.bytes("wal/x at offset 64");
  out.u8(0);
  seeds.add("superblock_content", "payload", "\x01"s + payload);
}

wal::Record entry(uint64_t group, uint64_t index, std::string data) {
  return {GroupId(group), 1, Term(2), LogIndex(index), Blob(std::move(data))};
}

void storage(Seeds& seeds) {
  const std::vector<wal::Record> records = {entry(1, 1, "abc"), entry(2, 1, ""), entry(1, 2, "d")};
  const wal::BatchPlan plan({&records[0], &records[1], &records[2]});
  const std::string bodies =
      "\x03key\x05"
      "bytes\x01k\x00\x02kk\x01x"s;
  seeds.add("segment_format", "made", "\x00\x01\x07\x00\x00"s + bodies);
  seeds.add("segment_format", "bent", "\x00\x01\x07\x50\x03"s + bodies);
  seeds.add("segment_format", "found", "\x01"s + bodies::encode(bodies::FileHeader{3, 5}));
  seeds.add("segment_format", "place", "\x01"s + bodies::encode(bodies::Place{1, 64, 5, 9}));
  seeds.add("wal_format", "batch",
            "\x00"s + wal::encode(plan, 7, Lsn(1), {Lsn(0), Lsn(1), 1}).bytes.joined());
  seeds.add(
      "wal_format", "marker",
      "\x00"s + wal::encode(wal::BatchPlan({}), 7, Lsn(4), {Lsn(3), Lsn(1), 1}).bytes.joined());
  seeds.add("wal_format", "file", "\x00"s + wal::encode(wal::FileHeader{Lsn(9), 77}));
  seeds.add("wal_format", "made",
            "\x01\x07\x01\x05\x30\x10\x00\x01\x02\x03"
            "abc\x01\x01\x02\x00"s);
  const std::string log =
      "\x06\x00\x02\x01\x01\x02\x03"
      "abc\x00\x01\x02\x02xy\x04\x01\x02\x01\x02\x01q"
      "\x00\x00\x00\x01\x00\x01\x02\x01z\x00\x00"s;
  seeds.add("wal_recovery", "sound", log + "\x00"s);
  seeds.add("wal_recovery", "bent", log + "\x02\x00\x00\x41\x10\x01\x00\x50\x00"s);
  seeds.add("wal_recovery", "short",
            "\x02\x00\x01\x01\x01\x02\x03"
            "abc\x00\x00\x01\x00\x00\x50\x00"s);

  wal::test::Machine machine;
  DRUMLIN_CHECK(machine.run([&] {
    auto votes = wal::HardStateStore::open(machine, machine.observer(), {}, 3);
    DRUMLIN_CHECK_OK(votes.status());
    (*votes)->put(GroupId(1), {Term(5), NodeId(2)});
    DRUMLIN_CHECK_OK((*votes)->close());
    wal::Superblock first;
    first.node = NodeId(1);
    first.boot_id = "boot";
    first.runs = {12, 11};
    first.peers[NodeId(2)] = {5, 6, 7, 8, 9};
    DRUMLIN_CHECK_OK(wal::SuperblockStore::format(machine, machine.observer(), first).status());
  }));
  const auto files = machine.disk().image().files;
  const std::string& votes = files.at("hardstate.a");
  // 0xf0 0x01: 256 bytes, the whole file.
  DRUMLIN_CHECK_EQ(votes.size(), size_t{256});
  seeds.add("hardstate", "both", "\x01\x01\xf1\x01"s + votes + files.at("hardstate.b"));
  seeds.add("hardstate", "one", "\x01\x00"s + votes);
  seeds.add("hardstate", "damaged", "\x00\x02\x01\x05\x02\x06\x01\x40\xff\x10\x00"s);
  std::string copies = "\x01"s;
  for (uint32_t i = 0; i < 4; ++i) {
    const std::string copy =
        files.at("superblock").substr(i * wal::SuperblockStore::kCopyBytes, 200);
    copies += (i == 3 ? ""s : "\xc8"s) + copy;
  }
  seeds.add("superblock", "copies", copies);
  seeds.add("superblock", "damaged",
            "\x00\x01\x02\x04"
            "boot\x01\x05table\x01\x02\x03\x01\x02\x05\x00\x00\x00\x00\x00"
            "\x01\x02\x00\x10\xff\x01\x20\xff"s);
}

// Method, target, body: each with its length before it.
void admin(Seeds& seeds) {
  const auto ask = [](char method, const std::string& target, const std::string& body = {}) {
    return std::string(1, method) + static_cast<char>(target.size()) + target +
           static_cast<char>(body.size()) + body;
  };
  constexpr char kGet = 0, kPost = 2, kDelete = 3;
  const std::string alice = ask(kPost, "/v1/users", R"({"name": "alice"})");
  const std::string key = ask(kPost, "/v1/users/alice/keys");
  const std::string show = ask(kGet, "/v1/users/alice");
  seeds.add("admin_api", "user", alice + key + show + ask(kGet, "/v1/users"));
  seeds.add("admin_api", "states",
            alice + key + ask(kPost, "/v1/users/alice/disable") +
                ask(kPost, "/v1/keys/DKYYYYYYYYYYYYYYYYYY/disable") + show +
                ask(kPost, "/v1/users/alice/enable") +
                ask(kDelete, "/v1/keys/DKYYYYYYYYYYYYYYYYYY") + ask(kDelete, "/v1/users/alice"));
  seeds.add(
      "admin_api", "escaped",
      ask(kPost, "/v1/users", R"({"name": "a\u0040b+c"})") + ask(kGet, "/v1/users/a%40b%2bc"));
  seeds.add("operations_json", "batch",
            R"({"operations":[{"key":"a"},{"key":"b","value_base64":"/w==","ttl":5},)"
            R"({"bucket":"b","key":"c","value":"\u00e4","metadata":{"m":"n"}}],"namespace":"n"})");
  seeds.add("operations_json", "transaction",
            R"({"name":"t","namespace":"n","writes":[{"key":"a","move_from":{"key":"b"}}],)"
            R"("conditions":[{"key":"c","version":0}],"explain":true})");
  seeds.add("admin_api", "wrong",
            ask(kPost, "/v1/users", R"({"name": ["x", {"name": 1e5}]})") +
                ask(kGet, "/v1/users/%0") +
                ask(kPost, "/v1/users", R"({"name": "x", "name": "y"})") + ask(1, "/metrics"));
}

std::string der_of(const std::string& pem) {
  const size_t begin = pem.find('\n') + 1;
  std::string out;
  std::array<char, 49> line{};
  for (size_t at = begin; pem[at] != '-'; at = pem.find('\n', at) + 1) {
    const std::string_view text = std::string_view(pem).substr(at, pem.find('\n', at) - at);
    const int n = EVP_DecodeBlock(reinterpret_cast<unsigned char*>(line.data()),
                                  reinterpret_cast<const unsigned char*>(text.data()),
                                  static_cast<int>(text.size()));
    const auto padding = static_cast<size_t>(std::count(text.begin(), text.end(), '='));
    out.append(line.data(), static_cast<size_t>(n) - padding);
  }
  return out;
}

void tls_identities(Seeds& seeds) {
  const auto& [certificate, key, x509, pkey] = test_identity();
  seeds.add("tls_files", "pem", "\x00"s + certificate + key);
  seeds.add("tls_files", "chain", "\x00"s + key + certificate + certificate);
  seeds.add("tls_files", "certificate", "\x01"s + der_of(certificate));
  seeds.add("tls_files", "key", "\x02"s + der_of(key));
  // What a client says, with the length of no steps before it.
  Bend to_server;
  Bend to_client;
  test::World world;
  world.run([&] { (void)Talk(world, to_server, to_client).run(kClientSays); });
  seeds.add("tls_server", "client", "\x00\x00"s + to_server.copy);
  seeds.add("tls_server", "client-byte-by-byte", "\x00\x01\x00"s + to_server.copy);
  seeds.add("tls_server", "http", "\x00\x00GET / HTTP/1.1\r\nHost: a\r\n\r\n"s);
  seeds.add("tls_server", "sound", "\x01\x00\x00\x00\x00\x00\x20\xf1\x05"s);
  seeds.add("tls_server", "bent-hello", "\x01\x00\x02\x05\x10\x00\x20"s);
  seeds.add("tls_server", "bent-data", "\x01\x00\x30\x05\x10\x00\xf1\x07\x20"s);
  seeds.add("tls_server", "bent-answer", "\x01\x01\x40\x05\x10\x01\xf1\x07\x20"s);
}

void captures(Seeds& seeds) {
  seeds.add("capture", "frames", "\x89\x82maskhi\x88\x80mask");
  seeds.add("capture", "webhook", "a https://h.example:1/p?q secret=whsec_a2V5 token=t");
  seeds.add("capture", "json", R"({"a": [-1.5e3, "x\u0000"], "b": {"c": true}})");
  backup::WriteVersions write{{"b", 1, 2}, {}};
  write.items.push_back(
      {{backup::Version::What::kObject, "k", {}, "body"}, {{1, {}, {9, 1, 4, {7}}, 3}}});
  seeds.add("capture", "restore", backup::encode(write));
  seeds.add("backup_files", "header",
            "drumlin backup 2\n0123456789abcdef\n" + std::string(64, 'a') + "\n");
  seeds.add("backup_files", "key", std::string(64, 'A') + "\n");
  seeds.add("backup_files", "period", "30d");
  seeds.add("backup_files", "pack", "packs/0123456789abcdef-000001.tmp-abcdef");
  seeds.add("backup_files", "base-name", "bases/00000001-0123456789abcdef-00000002");
}

void sessions(Seeds& seeds) {
  const std::string claims(oidc::test::kClaims);
  for (const auto& [algorithm, token] : oidc::test::kTokens)
    seeds.add("web_token", std::string(algorithm), "\x00"s + std::string(token));
  const std::string header = R"({"alg":"PS256"})";
  seeds.add("web_token", "parts",
            "\x01"s + static_cast<char>(header.size()) + header + "\x03sig" + claims);
  seeds.add("web_token", "keys", "\x02"s + std::string(oidc::test::kKeys));
  seeds.add("cookies", "several", "a=b; s=\"c=\" ;d\ns2=e");
  seeds.add("cookies", "twice", "s=a\ns=b");
  seeds.add("duration_text", "units", "7d2h1m1.5s20ms");
  seeds.add("decimal_text", "fraction", "-12.50e3|+0.125");
  seeds.add("traceparent", "sampled", "00-0123456789abcdef00000000000000ff-00000000000000a1-01");
  seeds.add("duration_text", "bare", "900000");
  seeds.add("audit_lines", "escapes", "\x07\x03key\x05\"\\\n\xff\x01,\"seq\":1");
  std::string lines;
  audit::Position position;
  audit::append_line(lines, R"({"time":"")" + audit::previous_field(position), position);
  audit::append_line(lines, R"({"time":"")", position);
  seeds.add("audit_lines", "chain", "\x07\x00\x00"s + lines);
}

void minio_requests(Seeds& seeds) {
  seeds.add("minio_admin", "user", "\x00\x00"s + R"({"secretKey":"12345678","status":"enabled"})");
  seeds.add("minio_admin", "key",
            "\x01\x10"s + R"({"targetUser":"a","accessKey":"b","policy":null})");
  seeds.add("minio_admin", "update",
            "\x02\x21"s + R"({"newSecretKey":"12345678","newStatus":"off"})");
  seeds.add("minio_admin", "attach", "\x01\x00"s + R"({"policies":["b","a"],"group":"g"})");
  seeds.add("minio_admin", "members",
            "\x00\x11"s + R"({"group":"g","members":["a"],"isRemove":true})");
  seeds.add("minio_admin", "target", "\x00\x00"s + R"(/minio/admin/v3/add-user?accessKey=a)");
  seeds.add("minio_admin", "full-fragment", "\x01\x10"s);
  seeds.add("minio_admin", "encrypted", std::string(80, '\0'));
  const std::string policy =
      R"({"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":["s3:Get*"],)"
      R"("Resource":["arn:aws:s3:::b/*"],"Condition":{"StringLike":{"s3:prefix":["a"]}}}]})";
  seeds.add("minio_export", "identities",
            R"({"p":)" + policy + R"(}
{"ann":{"secretKey":"12345678","status":"enabled"},"ben":{"secretKey":"12345678"}}
{"g":{"status":"enabled","members":["ann"]}}
{"k":{"parent":"ann","accessKey":"k","secretKey":"12345678","status":"on","sessionPolicy":)" +
                policy + R"(}}
{"ann":{"policy":"p,readonly"}}
{"g":{"policy":"p"}})");
  seeds.add("minio_export", "addresses", "[2001:db8::1]:9000, 10.0.0.2:80");
  seeds.add("minio_export", "buckets", "one,two:public");
}

void transfers(Seeds& seeds) {
  const auto items = transfer::test::sample_items();
  seeds.add("archive", "tar", transfer::test::write_archive(transfer::Format::kTar, items));
  seeds.add("archive", "jsonl", transfer::test::write_archive(transfer::Format::kJsonLines, items));
  seeds.add("archive", "by-hand",
            "{\"key\":\"a\",\"size\":2,\"value\":\"1\"}\r\n{\"value\":\"2\"}");
  const std::string tar = tar_test::tar_of({{"./dir/a.txt", "text"}, {"dir/", ""}});
  seeds.add("snowball", "plain", tar);
  seeds.add("snowball", "gzip", tar_test::gzip_of(tar));
  seeds.add("snowball", "s2", tar_test::s2_start() + tar_test::s2_block(1, tar, tar));
  seeds.add("snowball", "block", "\x10\x08xyz\x01\x03\x15\x00\x01"s);
  seeds.add("journal", "torn", fmt::format("drumlin journal 1\na b {:08x}\nc", crc32c("a b")));
  seeds.add("s3_answers", "versions",
            "<ListVersionsResult><EncodingType>url</EncodingType><IsTruncated>true</IsTruncated>"
            "<NextKeyMarker>a+b</NextKeyMarker><Version><Key>a+b</Key><Size>1</Size></Version>"
            "<DeleteMarker><Key>a%20b</Key></DeleteMarker></ListVersionsResult>");
  seeds.add("s3_answers", "tags", transfer::tagging_document("a=b&c=%26"));
  seeds.add("s3_answers", "event", R"({"Records":[{"s3":{"object":{"key":"a%2Fb"}}}]})");
  seeds.add("s3_answers", "time", "2026-12-21T22:40:00.123Z");
  seeds.add("s3_answers", "url", "https://[::1]:9000/");
}

}  // namespace
}  // namespace drumlin::fuzz

int main(int argc, char** argv) {
  using namespace drumlin::fuzz;  // NOLINT(google-build-using-namespace)
  if (argc != 2) {
    std::cerr << "fuzz_seeds DIR\n";
    return 2;
  }
  Seeds seeds(argv[1]);
  http(seeds);
  auth_texts(seeds);
  s3_texts(seeds);
  peers(seeds);
  replicas(seeds);
  shards(seeds);
  damages(seeds);
  storage(seeds);
  admin(seeds);
  tls_identities(seeds);
  transfers(seeds);
  captures(seeds);
  sessions(seeds);
  minio_requests(seeds);
  add_remote_seeds(seeds);
  return 0;
}

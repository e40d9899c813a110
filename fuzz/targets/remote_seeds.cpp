// The seeds of the targets about remotes.
#include "fuzz/targets/seeds.h"
#include "lifecycle/rules.h"
#include "shard/command.h"
#include "shard/query.h"
#include "shard/remotes/remote.h"
#include "shard/replication/rules.h"
#include "tests/notify/kafka_answers.h"

namespace drumlin::fuzz {
namespace {

using namespace std::string_literals;  // NOLINT(google-build-using-namespace)

void brokers(Seeds& seeds) {
  seeds.add("kafka_answers", "versions", kafka_test::api_versions(0, {{0, 3, 12}, {3, 0, 13}}));
  seeds.add("kafka_answers", "handshake", kafka_test::sasl_handshake(33));
  seeds.add("kafka_answers", "authenticate", kafka_test::sasl_authenticate(0, "v=abc"));
  seeds.add("kafka_answers", "metadata", kafka_test::metadata(0, {{1, 2}, {0, 1}, {2, 9}}));
  seeds.add("kafka_answers", "produce", kafka_test::produced({{0, 0}, {1, 10}}));
  seeds.add("scram_challenge", "rfc7677", kafka_test::kChallenge);
  seeds.add("scram_challenge", "foreign", "r=other,s=c2FsdA==,i=4096,v=");
  seeds.add("nats_stream", "greeting",
            "INFO {\"max_payload\":1048576,\"headers\":true,\"tls_required\":false} \r\n"
            "+OK\r\nPING\r\nPONG\r\n-ERR 'Authorization Violation'\r\n");
  seeds.add("nats_stream", "acknowledgements",
            "MSG in.1 1 22\r\n{\"stream\":\"S\",\"seq\":1}\r\n"
            "MSG in.2 1 r 46\r\n{\"error\":{\"err_code\":10054,\"description\":\"x\"}}\r\n"
            "HMSG in.3 1 16 16\r\nNATS/1.0 503\r\n\r\n\r\n");
}

void remotes(Seeds& seeds) {
  using Kind = shard::Remote::Kind;
  for (const Kind kind : {Kind::kTier, Kind::kKafka, Kind::kNats}) {
    const std::string name(shard::name_of(kind));
    shard::Remote remote{name, kind, 9, {name + "+tls://far.test:1"}, "user", "secret", {"*"}};
    remote.topic = "s3.events";
    remote.sasl = "PLAIN";
    seeds.add("remote_records", name, shard::encode(remote));
  }
  const shard::ReplicationRule copies{
      true, 1, "a/", {{"k", "v"}}, "arn:aws:s3:::far", "far", 9, true, true, true, "COLD", "key"};
  seeds.add("remote_records", "replication", shard::Replication{{copies}, "<a/>"}.encode());
  lifecycle::Rule moves;
  moves.transitions = {{"COLD", 0, WallTime(24h), false, 0}, {"ICE", 3, {}, true, 2}};
  seeds.add("remote_records", "lifecycle", lifecycle::encode({moves}, "<a/>"));
  seeds.add("s3_xml", "replication",
            "<ReplicationConfiguration><Role/><Rule><Status>Enabled</Status><Priority>1</Priority>"
            "<Filter><And><Prefix>a</Prefix><Tag><Key>k</Key><Value>v</Value></Tag></And></Filter>"
            "<DeleteMarkerReplication><Status>Disabled</Status></DeleteMarkerReplication>"
            "<Destination><Bucket>arn:aws:s3:::far</Bucket></Destination></Rule>"
            "</ReplicationConfiguration>");
  seeds.add("s3_xml", "restore",
            "<RestoreRequest><Days>1</Days><GlacierJobParameters><Tier>Bulk</Tier>"
            "</GlacierJobParameters></RestoreRequest>");
  seeds.add("s3_xml", "transition",
            "<LifecycleConfiguration><Rule><Transition><Days>1</Days><StorageClass>COLD"
            "</StorageClass></Transition></Rule></LifecycleConfiguration>");
}

void remote_commands(Seeds& seeds) {
  // As targets/tiers.cpp draws them: write, label, move, restore, release, delete, forget.
  std::string life;
  for (const char kind : "\0\2\4\5\3\7\6\11\11\5\1\11\10"s)
    life += "\1\1\1"s + kind + (kind == 1 || kind == 5 ? "\0"s : "");
  seeds.add("tier_moves", "life", "\0"s + life);
  seeds.add("tier_moves", "versions", "\1"s + life);
  const shard::TierObject object{"COLD", 9, "name"};
  const std::pair<const char*, shard::Payload> commands[] = {
      {"note-copy", shard::NoteCopy{"b", 1, "k", 2, 2, {"far", 9, {"v"}}, true}},
      {"forget-removals", shard::ForgetRemovals{1, "far", "k", {2}}},
      {"change-doubts", shard::ChangeDoubts{1, "far", {{}}, {{}}}},
      {"set-label", shard::SetLabel{"b", 1, 1, "k", 2, 2, "COLD"}},
      {"begin-move", shard::BeginMove{3, object}},
      {"finish-move", shard::FinishMove{3, object}},
      {"begin-local-copy", shard::BeginLocalCopy{1, 2}},
      {"keep-local-copy", shard::KeepLocalCopy{3, {4, 15, 10, {1, 2}}}},
      {"note-tier-error", shard::NoteTierError{"COLD", "down", 3, 1s, true}},
      {"forget-retired", shard::ForgetRetired{{{object}}}},
  };
  for (const auto& [name, payload] : commands)
    seeds.add("shard_codec", name, "\x00"s + shard::encode(shard::command_of(payload)));
  const std::pair<const char*, shard::Query> queries[] = {
      {"read-versions", shard::ReadVersions{1, "k", 2, 10, "far", true}},
      {"read-doubts", shard::ReadDoubts{1, "far", 10}},
      {"scan-keys", shard::ScanKeys{1, "far", "k", 10}},
      {"read-tier-work", shard::ReadTierWork{"COLD", WallTime(1h), 1s, 10}},
      {"read-relocations", shard::ReadRelocations{1, 2, 10}},
      {"is-local", shard::IsLocal{{0, 3, shard::BodyKind::kLarge, 0}}},
  };
  for (const auto& [name, query] : queries)
    seeds.add("shard_codec", name, "\x01" + shard::encode_query(query));
}

}  // namespace

void add_remote_seeds(Seeds& seeds) {
  brokers(seeds);
  remotes(seeds);
  remote_commands(seeds);
}

}  // namespace drumlin::fuzz

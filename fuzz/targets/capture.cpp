// Frames of WebSockets, requests and files of backups, and the texts of webhooks and indexes.
#include "backup/encryption.h"
#include "backup/header.h"
#include "backup/protocol.h"
#include "backup/prune.h"
#include "base/check.h"
#include "base/codec.h"
#include "base/hash/digest.h"
#include "fuzz/targets/targets.h"
#include "http/websocket.h"
#include "notify/rules.h"
#include "notify/targets.h"
#include "router/changes/indexes.h"

namespace drumlin::fuzz {
namespace {

// The payloads, and how the input ends.
std::vector<std::string> control_frames(std::string_view input, size_t piece) {
  std::vector<std::string> out;
  std::string received;
  for (size_t at = 0; at < input.size(); at += piece) {
    received += input.substr(at, piece);
    auto frame = http::take_control_frame(received);
    for (; frame.ok() && *frame; frame = http::take_control_frame(received))
      out.push_back((*frame)->payload);
    if (frame.ok()) continue;
    out.push_back(frame.status().to_string());
    break;
  }
  return out;
}

// A medium on which every file has the same content.
struct OneFile final : backup::Medium {
  Result<std::string> read(const std::string& /*name*/, uint64_t offset, uint64_t size) override {
    return bytes.substr(std::min<uint64_t>(offset, bytes.size()), size);
  }
  Status create(const std::string& /*name*/, std::string_view content) override {
    bytes = content;
    return {};
  }
  Status replace(const std::string& name, std::string_view content) override {
    return create(name, content);
  }
  Status remove(const std::string& name) override { return create(name, {}); }
  Result<std::vector<Entry>> list(const std::string& /*prefix*/) override {
    return std::vector<Entry>{{bytes, 0}};
  }
  std::string bytes;
};

}  // namespace

void backup_files(std::string_view input) {
  if (const auto header = backup::parse_header(input); header.ok()) {
    DRUMLIN_CHECK(backup::parse_header(backup::encode_header(*header)).value() == *header);
  } else {
    DRUMLIN_CHECK(is_verdict(header.status()));
  }
  if (const auto key = backup::parse_key(input); key.ok())
    DRUMLIN_CHECK(key->size() == 32 && backup::parse_key(hex(*key)).value() == *key);
  if (const auto period = backup::parse_period(input); period.ok())
    DRUMLIN_CHECK(*period >= 1s && *period <= 36'500 * 24h);

  OneFile medium;
  medium.bytes = input;
  for (const auto& file : backup::list_files(medium, backup::FileName::Kind::kPack).value())
    DRUMLIN_CHECK(file.temporary ? input.starts_with(file.name.text()) : input == file.name.text());
  medium.bytes.clear();
  Writer(medium.bytes).u64(xxh3(input));
  medium.bytes += input;
  const backup::FileName name{backup::FileName::Kind::kBase, 1, 7, 2};
  if (const auto base = backup::read_base(medium, name); base.ok()) {
    DRUMLIN_CHECK(backup::write_base(medium, name, *base).ok());
    DRUMLIN_CHECK(backup::read_base(medium, name).value().packs == base->packs);
  } else {
    DRUMLIN_CHECK(is_verdict(base.status()));
  }

  const std::string key = backup::backup_key_of("key", "backup");
  const std::string stored =
      backup::encrypt_file(key, "a", std::string(backup::kSaltBytes, 's'), input);
  DRUMLIN_CHECK(backup::decrypt_segments(key, "a", 0, stored, true).value() == input);
  const std::string_view shorter = std::string_view(stored).substr(0, xxh3(input) % stored.size());
  for (const std::string_view forged : {input, shorter})
    DRUMLIN_CHECK(backup::decrypt_segments(key, "a", 0, forged, true).is(Code::kCorrupt));
}

void capture(std::string_view input) {
  const std::string text(input);
  DRUMLIN_CHECK(control_frames(input, 1) == control_frames(input, 1024));
  if (const auto request = backup::decode_request(input); request.ok()) {
    const std::string bytes = backup::encode(*request);
    DRUMLIN_CHECK(backup::encode(backup::decode_request(bytes).value()) == bytes);
  }
  if (const auto targets = notify::parse_targets({text}); targets.ok()) {
    DRUMLIN_CHECK(targets->front().path.starts_with('/'));
  }
  (void)notify::decode_rules(input);
  const std::vector<notify::Rule> rules{{"Queue", text, "arn:aws:sqs:::a", {text}, text, text}};
  DRUMLIN_CHECK(notify::decode_rules(notify::encode_rules(rules)) == rules);
  const shard::IndexSpec spec{"i", shard::IndexSpec::Source::kJson, "/a/0", input.size() % 2 == 0,
                              input.size() % 3 == 0};
  (void)shard::split_entry(spec, input);
  shard::ObjectRecord object;
  object.attributes.terms = router::terms_in({spec}, input);
  if (const auto term = shard::term_of(spec, object)) {
    DRUMLIN_CHECK(shard::split_entry(spec, *term + text).value().key == text);
  }
}

}  // namespace drumlin::fuzz

// Coverage-guided fuzz targets: one function per decoder of foreign bytes. A target takes any bytes
// and comes back; whatever it finds wrong fails a CHECK, a sanitizer or a limit of libFuzzer. It
// asserts more than "no crash": what was accepted encodes to the same again, however the bytes are
// cut they mean the same, and what was signed verifies until it is bent. Pure: no clock, no disk.
//
// `fuzz_<name>` of preset `fuzz` is a target under libFuzzer; fuzz_corpus of the other presets runs
// every target over the inputs in fuzz/corpus. tools/fuzz drives both.
#pragma once

#include <span>
#include <string_view>

#include "base/status.h"

namespace drumlin::fuzz {

using Target = void (*)(std::string_view input);

void http_request(std::string_view input);
void http_response(std::string_view input);
void sigv4(std::string_view input);
void bucket_policy(std::string_view input);
void aws_chunked(std::string_view input);
void s3_xml(std::string_view input);
void s3_uri(std::string_view input);
void post_form(std::string_view input);
void post_policy(std::string_view input);
void bucket_settings(std::string_view input);
void tokens(std::string_view input);
void peer_frames(std::string_view input);
void handshake(std::string_view input);
void replica_wire(std::string_view input);
void registry(std::string_view input);
void body_files(std::string_view input);
void coding_wire(std::string_view input);
void shard_codec(std::string_view input);
void shard_apply(std::string_view input);
void shard_load(std::string_view input);
void wal_format(std::string_view input);
void wal_recovery(std::string_view input);
void segment_format(std::string_view input);
void damaged_files(std::string_view input);
void hardstate(std::string_view input);
void superblock(std::string_view input);
void superblock_content(std::string_view input);
void salvage(std::string_view input);
void config_file(std::string_view input);
void duration_text(std::string_view input);
void traceparent(std::string_view input);
void decimal_text(std::string_view input);
void admin_api(std::string_view input);
void operations_json(std::string_view input);
void tls_files(std::string_view input);
void tls_server(std::string_view input);
void archive(std::string_view input);
void snowball(std::string_view input);
void journal(std::string_view input);
void s3_answers(std::string_view input);
void capture(std::string_view input);
void backup_files(std::string_view input);
void web_token(std::string_view input);
void minio_admin(std::string_view input);
void minio_export(std::string_view input);
void cookies(std::string_view input);
void audit_lines(std::string_view input);
void site_link(std::string_view input);
void kafka_answers(std::string_view input);
void scram_challenge(std::string_view input);
void nats_stream(std::string_view input);
void remote_records(std::string_view input);
void tier_moves(std::string_view input);

// How a decoder refuses bytes that it cannot take.
inline bool is_verdict(const Status& status) {
  return status.is(Code::kCorrupt) || status.is(Code::kUnsupported);
}

struct Named {
  std::string_view name;
  Target run;
};
std::span<const Named> all_targets();

}  // namespace drumlin::fuzz

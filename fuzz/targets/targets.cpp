#include "fuzz/targets/targets.h"

namespace drumlin::fuzz {

std::span<const Named> all_targets() {
  static constexpr Named kAll[] = {
      {"http_request", http_request},
      {"http_response", http_response},
      {"sigv4", sigv4},
      {"bucket_policy", bucket_policy},
      {"aws_chunked", aws_chunked},
      {"s3_xml", s3_xml},
      {"s3_uri", s3_uri},
      {"post_form", post_form},
      {"post_policy", post_policy},
      {"bucket_settings", bucket_settings},
      {"tokens", tokens},
      {"peer_frames", peer_frames},
      {"handshake", handshake},
      {"replica_wire", replica_wire},
      {"registry", registry},
      {"body_files", body_files},
      {"coding_wire", coding_wire},
      {"shard_codec", shard_codec},
      {"shard_apply", shard_apply},
      {"shard_load", shard_load},
      {"wal_format", wal_format},
      {"wal_recovery", wal_recovery},
      {"segment_format", segment_format},
      {"damaged_files", damaged_files},
      {"hardstate", hardstate},
      {"superblock", superblock},
      {"superblock_content", superblock_content},
      {"salvage", salvage},
      {"config_file", config_file},
      {"duration_text", duration_text},
      {"traceparent", traceparent},
      {"decimal_text", decimal_text},
      {"admin_api", admin_api},
      {"operations_json", operations_json},
      {"tls_files", tls_files},
      {"tls_server", tls_server},
      {"archive", archive},
      {"snowball", snowball},
      {"journal", journal},
      {"s3_answers", s3_answers},
      {"capture", capture},
      {"backup_files", backup_files},
      {"web_token", web_token},
      {"minio_admin", minio_admin},
      {"minio_export", minio_export},
      {"cookies", cookies},
      {"audit_lines", audit_lines},
      {"site_link", site_link},
  };
  return kAll;
}

}  // namespace drumlin::fuzz

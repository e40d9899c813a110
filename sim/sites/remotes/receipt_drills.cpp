// RemoteWorkload: the drills of what a version must remember about its copies.
#include <fmt/format.h>

#include <algorithm>
#include <functional>

#include "backup/header.h"
#include "backup/restore.h"
#include "backup/save.h"
#include "sim/sites/remotes/objects.h"
#include "sim/sites/remotes/workload.h"
#include "sim/workload/backup_node.h"
#include "sim/workload/ledger/memory_medium.h"

namespace drumlin::sim {
namespace {

// These drills demand no speed: if a step takes longer, they end without a verdict.
constexpr Duration kReceiptTimeout = 20s;
constexpr Duration kTimeToCopyMarker = 6s;

bool comes_true(SiteClient& client, const std::function<bool()>& holds) {
  const Instant end = after(client.runtime().clock(), kReceiptTimeout);
  for (; client.runtime().clock().now() < end; client.pause(500ms)) {
    if (holds()) return true;
  }
  return false;
}

void set_versioning_of(SiteClient& client, uint32_t site, const std::string& bucket,
                       std::string_view state) {
  put_until_ok(client, site, bucket + "?versioning",
               xml_element("VersioningConfiguration", xml_text("Status", state)));
}

// A rule without a filter also copies delete markers.
void replicate_all_of(SiteClient& client, uint32_t site, const std::string& bucket) {
  set_versioning_of(client, site, bucket, "Enabled");
  put_until_ok(client, site, bucket + "?replication",
               "<ReplicationConfiguration><Rule><Status>Enabled</Status><ExistingObjectReplication>"
               "<Status>Enabled</Status></ExistingObjectReplication><Destination><Bucket>"
               "arn:aws:s3:::far</Bucket></Destination></Rule></ReplicationConfiguration>");
}

// False if the backup or the restore has failed.
bool copy_by_backup(SiteClient& client, Cluster& cluster, const std::string& from,
                    const std::string& to) {
  const bool stopped = false;
  backup::Node node = backup_node(client.runtime(), client.rng, cluster, stopped);
  std::map<std::string, std::string> files;
  MemoryMedium medium(files, [] { return false; });
  const bool is_done = backup::save(node, medium, {.only = {from}}).ok() &&
                       backup::restore(node, medium, {.only = {{from, to}}}).ok();
  if (const auto name = backup::read_name(medium); name.ok())
    backup::withdraw(node, *name).status().ignore();
  return is_done;
}

}  // namespace

// No client deletes the key, so no delete marker may ever reach the destination.
void RemoteWorkload::restore_marker(SiteClient& client) {
  const uint32_t site = roles_.primary;
  const std::string bucket = "/v1/s3/expiring";
  const std::string key = "expired";
  client.insist(site, "PUT", bucket);
  replicate_all_of(client, site, bucket);
  put_until_ok(client, site, bucket + "/" + key, "stays at the destination");
  put_until_ok(client, site, bucket + "?lifecycle",
               moving_rule(xml_element("Expiration", xml_text("Days", "1"))));
  const auto has_expired = [&] {
    return client.ask(site, "HEAD", bucket + "/" + key).status == 404;
  };
  if (!comes_true(client, has_expired) ||
      !copy_by_backup(client, pair_.cluster(site), "expiring", "brought-back")) {
    return;
  }
  replicate_all_of(client, site, "/v1/s3/brought-back");
  client.runtime().sleep_for(kTimeToCopyMarker).ignore();
  pair_.verdict().evaluated("remotes");
  const auto copies = servers_.s3.copies.find(key);
  if (copies != servers_.s3.copies.end() && copies->second.back().etag.empty())
    pair_.verdict().safety("replication", "after a restore, a lifecycle rule's marker is copied");
}

// Only the version "null" can get other metadata, and only while versioning is suspended.
void RemoteWorkload::replace_metadata(SiteClient& client) {
  const uint32_t site = roles_.primary;
  const std::string bucket = "/v1/s3/described";
  const std::string key = "noted";
  client.insist(site, "PUT", bucket);
  for (const char* const change :
       {R"("metadata":{"note":"old"},"value":"1")", R"("metadata":{"note":"new"})"}) {
    set_versioning_of(client, site, bucket, "Suspended");
    const std::string write =
        fmt::format(R"({{"writes":[{{"bucket":"described","key":"{}",{}}}]}})", key, change);
    if (!client.ask(site, "POST", "/v1/transactions", write).ok()) return;
    replicate_all_of(client, site, bucket);
    SiteClient::Answer got;
    const auto is_completed = [&] {
      got = client.ask(site, "GET", bucket + "/" + key);
      return got.header("x-amz-replication-status") == "COMPLETED";
    };
    if (!comes_true(client, is_completed)) return;
    pair_.verdict().evaluated("remotes");
    const auto copies = servers_.s3.copies.find(key);
    if (copies == servers_.s3.copies.end() ||
        !std::ranges::contains(copies->second, got.header(kNoteHeader), &MockS3::Version::note)) {
      return pair_.verdict().safety("replication",
                                    key + " is COMPLETED, but no copy has its metadata");
    }
    if (!client.insist(site, "DELETE", bucket + "?replication").ok()) return;
  }
}

}  // namespace drumlin::sim

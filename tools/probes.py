#!/usr/bin/env python3
"""Which rare branches a campaign of seeds reached, how often, and which never.

    tools/probes.py [--seeds A..B] [--summary FILE] [--all]

Runs `drumlin-sim swarm` (the release build), or reads a swarm's output from FILE ("-": standard input); its last
line is the summary. The names are those in the source: `probe("wal.torn_tail_cut")` in a rare branch, and the
points `buggify("wal.early_rotation")` inside nodes, which are reached when they strike. Prints a table of all, the
rarest first. Exit 1 if a seed failed, if a probe was reached that the source does not have, or if one was never
reached that every swarm of 400 seeds reaches: all but those in RARE. With --all those, too.
"""

import argparse
import json
import os
import re
import subprocess
import sys

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "lib"))
import cxx  # noqa: E402

BINARY = os.path.join("build", "release", "bin", "drumlin-sim")
_PROBE = re.compile(r'\b(?:probe|reached_?)\(\s*(?:[\w.]+,\s*)?"([a-z0-9_.]*[a-z0-9_])"')
_POINT = re.compile(r'\bbuggify\(\s*"([a-z0-9_.]+)"')

# Fewer than one seed in eight reaches these, so a small swarm may miss them; some need thousands.
RARE = {
    "sim.catalogue_lost", "sim.unfetched_at_disaster", "buggify.membership.slots_declined",
    "buggify.remote.no_waiting_routes", "replication.rests", "router.window_full",
    "buggify.remote.few_versions", "buggify.remote.short_scan_pages", "buggify.tier.small_parts",
    "replication.failed", "replication.gap", "replication.top_restored", "replication.deleted_during_copy",
    "replication.doubt_checked", "buggify.remote.few_doubts", "site.lost_without_feed",
    "replication.rechecked", "files.faulty", "files.restored", "sim.file_returned",
    "bucket.step_of_earlier_epoch", "sim.file_forbidden", "sim.no_socket", "sim.open_failed",
    "sim.fragment_cut_short", "drives.failed_drive_read", "disk.hangs",
    "sim.directory_forbidden", "wal.linked_tail_left",
    # No seed is known to reach these two; only tests/clients/sites/site_forks_test.py tests them.
    "site.body_of_other_site", "site.rights_outdated",
    "disk.store_stalls_a_leader", "sim.address_reused", "sim.displaced_node_removed",
    "clock.date_corrected", "clock.undecided",
    "node.kv_begun_anew", "raft.state_wanted", "replica.entries_lost", "replica.kv_damaged", "replica.state_lost",
    "rpc.former_run_dropped", "sim.core_cannot_be_completed", "sim.core_completed", "sim.witnesses_lost",
    "wal.damage_mended", "wal.hole", "disk.no_room_to_start", "buggify.replica.small_repair_batches",
    "bucket.decided_elsewhere", "buggify.replica.fetch_fails", "disk.refused_all", "wal.out_of_space",
    "buggify.replica.cut_snapshot", "buggify.replica.late_query",
    "buggify.replica.small_snapshot_parts",
    "buggify.router.coordinator_dies", "replica.locked_on_the_way", "replica.follower_answered",
    "router.transaction_completed",
    "buggify.router.early_sweep", "buggify.rpc.short_write_timeout", "buggify.rpc.small_queue",
    "raft.pending_append_cut", "replica.append_dropped",
    "replica.snapshot_adopted", "replica.state_adopted", "replica.audit_undecided",
    "replica.proposal_superseded", "replica.proposal_under_snapshot",
    "replica.log_queue_full", "replica.query_too_late", "replica.uncommitted_full",
    "buggify.disk.not_cached", "buggify.replica.hasty_snapshot", "chunks.gone_while_stored", "raft.stood_in",
    "replica.snapshot_awaits_chunks", "replica.value_mended",
    "chunks.removed_later", "state.elected_over_a_longer_older_log", "state.elected_over_ten_more_older_entries",
    "state.snapshot_over_other_entries", "state.start_with_ten_uncommitted", "state.ten_entries_overwritten",
    "state.thirty_entries_overwritten",
    "buggify.replica.log_pressed", "buggify.router.cut_without_pause",
    "buggify.router.small_backup_pages", "buggify.router.small_index_steps", "feed.transaction_awaited",
    "node.copies_complete", "router.chunk_to_one_behind", "s3.md5_shared",
    "sim.replica_moved_by_hand", "sim.root_key_changed", "sim.said_ready",
    "sim.burst", "sim.secret_changed", "sim.session_of_a_key",
    "chunks.adopted", "node.no_sound_state", "node.quarantine_discarded", "sim.salvage_needs_other_disks",
    "sim.salvaged_exactly", "sim.salvaged_with_losses",
    "replica.cached_body_gone", "replica.snapshot_round_repeated", "replica.staged_piece_kept",
    "buggify.coding.hasty_decode", "buggify.coding.short_listing", "coding.attempt_dropped", "coding.attempt_failed",
    "coding.decoded", "coding.deleted_during_attempt", "coding.fragment_rebuilt", "coding.kept_for_reader",
    "coding.no_copy_to_fetch", "coding.slot_moved", "drives.copy_repaired", "drives.strays_removed",
    "drives.stray_handed_over", "chunks.await_drive", "chunks.coded_body_incomplete", "coding.stray_kept",
    "coding.stray_read", "chunks.kept_for_reader", "bucket.creation_renewed", "drives.partial_file_reopened",
    "disk.caught_up_with_deletions", "disk.drives_full", "gate.passed_without_room", "replica.restarted",
    "replica.set_aside", "chunks.deferred",
    "drives.unresponsive", "drives.duplicate_removed", "drives.failed", "drives.file_damaged", "drives.file_moved",
    "drives.removed", "buggify.coding.wrong_voter", "buggify.coding.wrong_cell", "buggify.coding.late_switch",
    "buggify.coding.slot_renewed", "buggify.replica.small_from_file", "rpc.chunk_lane_moved",
    "buggify.drives.few_partial_files",
    "buggify.router.small_share_of_values",
    "sim.disk_replaced_as_advised", "sim.drive_adopted", "sim.drive_destroyed", "sim.drive_replaced_as_advised",
    "sim.lifecycle_rules_finished", "sim.quota_outlived_its_namespace", "sim.retention_kept", "sim.spellings_collide",
    "sim.tenant_deleted_with_records", "sim.users_restored",
    "sim.drive_given_up", "sim.final_repair", "sim.drive_spared", "sim.majority_lost", "sim.node_spared",
    "drives.partial_file_moved", "router.values_after_keys", "router.transaction_withdrawn",
    "site.body_fetched_apart", "site.body_gone", "site.gap", "site.lost_data", "site.other_history", "site.thawed",
    "site.yield_refused", "site.parts_in_common", "replica.log_over_limit",
    "backup.late_transaction", "buggify.backup.long_cut", "sim.backup_pruned", "sim.prune_interrupted",
    "sim.cut_of_versions_restored", "sim.moment_of_versions_restored", "sim.tier_object_damaged",
    "s3.request_too_skewed", "superblock.repaired", "wal.read_before_written", "wal.unfinished_file_made_again",
    "buggify.packs.few_fetches", "buggify.packs.member_unreadable", "buggify.packs.pressed",
    "packs.body_gone_while_packed", "packs.gone_while_read", "packs.source_stays", "packs.write_waits_for_room",
    "sim.pack_lost", "sim.packing_during_a_move", "sim.packing_on_full_drives",
}


def in_source(root):
    """The names of all probes and points of the product and its simulator."""
    names = set()
    for path in cxx.files(root, cxx.SUFFIXES, ("src", "sim")):
        text = cxx.read(root, path)
        names |= {name for name in _PROBE.findall(text) if not name.startswith("never.")}
        names |= {"buggify." + name for name in _POINT.findall(text)}
    return names


def table(summary, names):
    runs = summary["runs"]
    rows = []
    for name in names | set(summary["probes"]):
        got = summary["probes"].get(name, {"seeds": 0, "times": 0})
        rows.append((got["seeds"], got["times"], name))
    yield f"{'probe':<42} {'of ' + str(runs) + ' seeds':>14} {'times':>10}"
    for seeds, times, name in sorted(rows):
        yield f"{name:<42} {seeds if seeds else 'never':>14} {times:>10}"


def complaints(summary, names, everything=False):
    reached = summary["probes"]
    for name in sorted(set(reached) - names):
        if not name.startswith("hold."):  # named after the site of a wait
            yield f"probe {name} is not in the source"
    for name in sorted(names - set(reached)):
        if everything or name not in RARE:
            yield f"probe {name} was never reached"


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--seeds", default="1..400", help="A..B (1..400)")
    parser.add_argument("--summary", metavar="FILE", help="a swarm's output, instead of running one")
    parser.add_argument("--all", action="store_true", help="none may be missing")
    options = parser.parse_args()
    root = cxx.repository()
    if options.summary == "-":
        lines = sys.stdin.read().splitlines()
    elif options.summary:
        with open(options.summary, encoding="utf-8") as f:
            lines = f.read().splitlines()
    else:
        run = subprocess.run([os.path.join(root, BINARY), "swarm", "--seeds", options.seeds], cwd=root,
                             stdout=subprocess.PIPE, text=True, check=False)
        lines = run.stdout.splitlines()
    summary = json.loads(lines[-1]) if lines else {}
    if not summary.get("summary"):
        sys.exit("tools/probes.py: the last line is no summary of a swarm")
    names = in_source(root)
    print("\n".join(table(summary, names)))
    found = list(complaints(summary, names, options.all))
    if summary["fail"]:
        found.append(f"{summary['fail']} seeds failed: {summary['failures']}")
    for line in found:
        print("PROBLEM:", line)
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())

"""Metadata are damaged on all nodes at once: no body is deleted, and `drumlin admin salvage` restores the objects."""

import glob
import hashlib
import json
import os
import shutil
import signal
import subprocess
import tempfile
import time
import unittest
from collections.abc import Callable

import botocore.exceptions
from support.api import call_api, eventually
from support.damage import (
    LARGE,
    PATIENCE_S,
    SHORT_LOG,
    SMALL,
    Drill,
    Node,
    admin,
    body_of,
    flip,
    flip_largest_table,
    read,
    set_aside,
)
from support.imported_versions import IDS, send
from support.program import run_drumlin
from support.sites import WithSites
from support.world import BINARY, World

from growing import await_rest, join  # isort: skip


def flip_row_of(node: Node, key: str, size: int) -> None:
    """The row of an object is found by its ETag."""
    etag = hashlib.md5(body_of(key, size)).hexdigest().encode()
    tables = [path for path in glob.glob(os.path.join(node.data, "kv", "*.sst")) if etag in read(path)]
    assert tables, f"no table of node {node.id} has {key}"
    for path in tables:
        flip(path, read(path).index(etag))


def flip_body_of(node: Node, key: str, size: int) -> None:
    part = body_of(key, size)[500:600]
    for path in glob.glob(f"{node.data}/segments/*") + glob.glob(f"{node.data}/wal/*"):
        if part in read(path):
            flip(path, read(path).index(part))


class Cluster(Drill):
    def test_a_small_body_that_salvage_has_not_found_comes_from_the_other_nodes(self) -> None:
        self.fill(3, SHORT_LOG, SMALL)
        self.stop()
        first, *others = self.world.nodes
        flip_body_of(first, "small-010", 2000)
        for node in self.world.nodes:
            flip_row_of(node, "small-020" if node is first else "small-150", 2000)
            os.remove(os.path.join(node.data, "kv", "CURRENT"))
        sources = []
        for node in others:
            copy = shutil.copytree(node.data, node.data + ".metadata", ignore=shutil.ignore_patterns("segments"))
            sources += ["--from", copy]
        self.assertIn('not restored: "drill/small-010"', self.salvage(first, *sources, others=False).stdout)
        self.world.cluster.start()
        self.wait_for("a damaged store stays", lambda: not any(map(set_aside, others)))
        self.wait_for("the first node is not complete", lambda: admin(first, "repair").returncode == 0)
        self.assertEqual(self.unreadable(), [])
        self.stop()
        self.assert_all_bodies_on_all_disks()

    def test_one_bit_in_the_largest_table_of_each_node(self) -> None:
        self.fill(3, {"cluster.shards": "8"}, {f"key-{n}": 3 << 20 for n in range(10)})
        self.stop()
        for node in self.world.nodes:
            flip_largest_table(node)
        self.run_until_set_aside()
        time.sleep(1)
        self.stop()
        self.assert_all_bodies_on_all_disks()
        for node in self.world.nodes:
            done = self.salvage(node, others=False)
            self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assert_recovers()

    def test_nodes_say_that_no_state_is_sound_and_fill_each_others_gaps(self) -> None:
        self.fill(3, SHORT_LOG, LARGE | SMALL)
        self.assertIn("in use by another process", self.salvage(self.world.nodes[0]).stderr)
        self.stop()
        for node, key in zip(self.world.nodes, ("small-010", "small-120", "small-230"), strict=True):
            flip_row_of(node, key, SMALL[key])
            os.remove(os.path.join(node.data, "kv", "CURRENT"))
        self.run_until_set_aside()
        says = "NOT READY: no node has a sound state of 2 of 2 shards. Nothing was deleted"
        self.wait_for("a node does not say so",
                      lambda: all(says in admin(node, "status").stdout for node in self.world.nodes))
        self.stop()
        self.assert_all_bodies_on_all_disks()

        first = self.world.nodes[0]
        alone = self.salvage(first, "--dry-run", others=False)
        self.assertEqual(alone.returncode, 1)
        self.assertIn("NOT restored, because other nodes may have what is missing here", alone.stdout)
        self.assertEqual(len(set_aside(first)), 1)
        done = self.salvage(first)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertIn(f"Restored {len(self.objects)} objects. 2 of 2 shards are exactly as they were", done.stdout)
        self.assert_recovers()

    def test_a_copy_that_does_not_vote_is_not_given_up(self) -> None:
        self.world = self.enterContext(World(1, SHORT_LOG))
        self.objects = SMALL
        first = self.world.nodes[0]
        second = join(self.world.cluster, first)
        await_rest(first, 2)
        s3 = self.world.s3()
        s3.create_bucket(Bucket="drill")
        for key, size in SMALL.items():
            s3.put_object(Bucket="drill", Key=key, Body=body_of(key, size))
        self.wait_for("a node is behind", self.all_equal)
        self.stop()
        flip_row_of(first, "small-020", SMALL["small-020"])

        self.assertIn("NOT restored", admin(first, "salvage").stdout)
        exact = f"Restored {len(SMALL)} objects. 2 of 2 shards are exactly as they were"
        self.assertIn(exact, admin(second, "salvage").stdout)
        (superblock,) = glob.glob(f"{second.data}/**/superblock", recursive=True)
        self.assertIn(exact, admin(first, "salvage", "--from", os.path.dirname(superblock)).stdout)
        self.world.cluster.start()
        self.assertEqual(self.unreadable(), [])

    def test_one_node_adopts_its_bodies_and_deletes_the_damaged_store_when_complete(self) -> None:
        self.fill(3, SHORT_LOG, LARGE | SMALL)
        self.stop()
        node = self.world.nodes[2]
        os.remove(os.path.join(node.data, "kv", "CURRENT"))
        before = sum(map(os.path.getsize, glob.glob(f"{node.data}/segments/*")))
        files = {path: os.stat(path).st_ino for path in glob.glob(f"{node.data}/large/*/*")}
        self.assertEqual(len(files), len(LARGE))
        self.assert_recovers()
        self.assertIn("this node is complete again", node.log_tail(10_000))
        metrics = call_api(self.world, "GET", "/metrics", node=2)[1].decode()
        self.assertEqual({path: os.stat(path).st_ino for path in glob.glob(f"{node.data}/large/*/*")}, files)
        self.assertRegex(metrics, r"(?m)^drumlin_chunks_fetched_total 0$")
        self.assertEqual(sum(map(os.path.getsize, glob.glob(f"{node.data}/segments/*"))), before)


class SingleNode(Drill):
    def test_rows_that_are_lost_everywhere_are_reported_and_their_bodies_kept(self) -> None:
        self.fill(1, SHORT_LOG, LARGE | SMALL)
        s3 = self.world.s3()
        s3.create_bucket(Bucket="imported")
        s3.put_bucket_versioning(Bucket="imported", VersioningConfiguration={"Status": "Enabled"})
        imported = [(f"key-{n}", version) for n in range(8) for version in IDS[:2]]
        for key, version in imported:
            send(s3.put_object, None, version, Bucket="imported", Key=key)
        self.stop()
        node = self.world.nodes[0]
        for key in ("small-020", "small-299"):
            flip_row_of(node, key, SMALL[key])
        done = self.salvage(node, "--json")
        self.assertEqual(done.returncode, 1, done.stderr)
        ranges = [each for shard in json.loads(done.stdout)["shards"] for each in shard["lost_ranges"]]
        self.world.cluster.start()
        missing = self.unreadable()
        for key, version in imported:
            self.assertEqual(s3.head_object(Bucket="imported", Key=key, VersionId=version)["VersionId"], version)
        self.assertIn("small-020", missing)
        self.assertNotIn("small-299", missing, "the log has it")
        self.assertLess(len(missing), 100)
        for key in missing:
            self.assertTrue(any(each["after"] < key < (each["before"] or "~") for each in ranges), (key, ranges))
        self.world.s3().put_object(Bucket="drill", Key="small-020", Body=body_of("small-020", 2000))
        self.assertIn("losses.txt", admin(node, "compact", "--waste", "1").stderr)
        self.assert_all_bodies_on_all_disks()

        self.stop()
        self.assertIn("The losses of this and of earlier runs are listed in", self.salvage(node).stdout)
        self.assertEqual(self.salvage(node, "--discard", others=False).returncode, 0)
        self.assertEqual(set_aside(node), [])
        self.world.cluster.start()
        self.assertEqual(admin(node, "compact", "--waste", "1").returncode, 0)
        self.assertEqual(self.unreadable(), [key for key in missing if key != "small-020"])

    def lose_record(self, bucket: str, only_in_log: Callable[[], object] | None = None) -> None:
        mark = hashlib.md5(body_of("record", 1)).hexdigest()  # by which flip_row_of() finds the record
        s3 = self.world.s3()
        s3.put_bucket_tagging(Bucket=bucket, Tagging={"TagSet": [{"Key": "mark", "Value": mark}]})
        for key, size in SMALL.items():  # until the log is truncated
            s3.put_object(Bucket="other", Key=key, Body=body_of(key, size))
        self.stop()
        if only_in_log:
            self.world.cluster.start()
            only_in_log()
            self.world.nodes[0].signal(9)
            self.assertTrue(self.world.nodes[0].wait_dead(60))
        flip_row_of(self.world.nodes[0], "record", 1)
        self.assertIn(f"bucket {bucket}: its settings are lost", self.salvage(self.world.nodes[0]).stdout)
        self.world.cluster.start()

    def test_a_bucket_without_its_record_keeps_an_unusual_number_of_partitions(self) -> None:
        # With 4 shards, a fourth partition would be in shard 0, so its row could be lost with the record.
        for shards in ("16", "4"):
            with self.subTest(shards), World(1, SHORT_LOG | {"cluster.shards": shards}) as self.world:
                s3 = self.world.s3()
                place = self.enterContext(tempfile.TemporaryDirectory())
                s3.create_bucket(Bucket="other")
                for words in (["backup", place], ["restore", place, "--bucket", "other=three", "--partitions", "3"]):
                    run_drumlin(*words, node=self.world.nodes[0], check=True)
                keys = list(SMALL)[:20]
                for key in keys:
                    s3.put_object(Bucket="three", Key=key)
                self.lose_record("three")
                for key in keys:
                    self.world.s3(retries=5).head_object(Bucket="three", Key=key)

    def test_a_bucket_without_its_record_keeps_its_object_lock(self) -> None:
        self.world = self.enterContext(World(1, SHORT_LOG | {"cluster.shards": "4"}))
        s3 = self.world.s3()
        s3.create_bucket(Bucket="other")
        s3.create_bucket(Bucket="held")
        keys = list(SMALL)[:8]
        for key in keys:
            s3.put_object(Bucket="held", Key=key)
        s3.put_bucket_versioning(Bucket="held", VersioningConfiguration={"Status": "Enabled"})
        s3.put_object_lock_configuration(Bucket="held", ObjectLockConfiguration={"ObjectLockEnabled": "Enabled"})
        for key in keys:
            s3.put_object_legal_hold(Bucket="held", Key=key, LegalHold={"Status": "ON"})
        retained = {"ObjectLockEnabled": "Enabled", "Rule": {"DefaultRetention": {"Mode": "COMPLIANCE", "Days": 2}}}
        s3.create_bucket(Bucket="kept", ObjectLockEnabledForBucket=True)
        s3.put_object_lock_configuration(Bucket="kept", ObjectLockConfiguration=retained)
        self.lose_record("held")
        s3 = self.world.s3(retries=5)
        with self.subTest("held"), self.assertRaisesRegex(botocore.exceptions.ClientError, "InvalidBucketState"):
            s3.put_bucket_versioning(Bucket="held", VersioningConfiguration={"Status": "Suspended"})
        self.assertEqual(s3.get_object_lock_configuration(Bucket="kept")["ObjectLockConfiguration"], retained)

    def test_a_lock_that_is_only_in_the_log_keeps_object_lock_on(self) -> None:
        self.world = self.enterContext(World(1, SHORT_LOG | {"cluster.shards": "4"}))
        s3 = self.world.s3(retries=5)
        s3.create_bucket(Bucket="other")
        s3.create_bucket(Bucket="held", ObjectLockEnabledForBucket=True)
        self.lose_record("held", lambda: [s3.put_object(Bucket="held", Key=key, ObjectLockLegalHoldStatus="ON")
                                          for key in list(SMALL)[:8]])
        configuration = s3.get_object_lock_configuration(Bucket="held")["ObjectLockConfiguration"]
        self.assertEqual(configuration, {"ObjectLockEnabled": "Enabled"})

    def lose_all_rows(self, engine: str) -> Node:
        self.fill(1, {"cluster.shards": "2", "storage.kv": engine}, LARGE | {"small": 2000})
        self.stop()
        node = self.world.nodes[0]
        for path in glob.glob(os.path.join(node.data, "kv", "*")):
            os.remove(path)
        return node

    def test_the_log_and_body_files_restore_all_rows(self) -> None:
        self.lose_all_rows("segment")
        self.assert_recovers()

    def test_files_that_may_not_be_read_are_not_lost(self) -> None:
        node = self.lose_all_rows("segment")
        # Without these capabilities, modes bind root too.
        plain = ["setpriv", "--bounding-set=-dac_override,-dac_read_search"] if os.geteuid() == 0 else []
        body = glob.glob(f"{node.data}/large/*/*")[0]
        for path in (body, os.path.dirname(body)):
            mode = os.stat(path).st_mode
            os.chmod(path, 0)
            done = subprocess.run([*plain, BINARY, "admin", "salvage", "--config", node.config],
                                  capture_output=True, text=True, check=False, timeout=PATIENCE_S)
            os.chmod(path, mode)
            self.assertNotEqual(done.returncode, 0)
            self.assertIn(f"{os.path.relpath(path, node.data)}: Permission denied", done.stderr)
            self.assertIn("run salvage as a user who may read", done.stderr)
            self.assertEqual(set_aside(node), [])
        done = self.salvage(node)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assert_recovers()

    def test_bodies_are_found_without_any_row(self) -> None:
        node = self.lose_all_rows("file")
        self.world.cluster.start()
        self.assertEqual(admin(node, "repair").returncode, 1)
        self.assertNotEqual(admin(node, "compact", "--waste", "1").returncode, 0)
        self.stop()
        self.assert_all_bodies_on_all_disks()
        done = self.salvage(node)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assert_recovers()

    def test_a_refused_put_does_not_replace_a_value_of_its_batch(self) -> None:
        self.fill(1, {"cluster.shards": "1"}, {})
        node = self.world.nodes[0]
        refused, stored = (body_of(name, 10_000).hex() for name in ("refused", "stored"))
        call_api(self.world, "PUT", "/v1/kv/keys")
        call_api(self.world, "PUT", "/v1/kv/keys/k", b"old")
        batch = {"namespace": "keys",
                 "operations": [{"key": "k", "value": refused, "absent": True}, {"key": "k", "value": stored}]}
        self.assertEqual(call_api(self.world, "POST", "/v1/batch", json.dumps(batch).encode())[0], 200)
        self.world.s3().put_object(Bucket="drill", Key="later")
        self.stop()
        for path in glob.glob(os.path.join(node.data, "kv", "*")):
            os.remove(path)
        report = self.salvage(node).stdout
        self.world.cluster.start()
        value = call_api(self.world, "GET", "/v1/kv/keys/k")[1].decode()
        self.assertFalse(value == refused, report)
        self.assertTrue(value == stored or 'keys/k"' in report, report)

    def test_an_object_whose_bytes_are_damaged_too_is_named(self) -> None:
        self.fill(1, {"cluster.shards": "2"}, LARGE)
        self.stop()
        node = self.world.nodes[0]
        files = glob.glob(f"{node.data}/large/*/*")
        (file,) = (path for path in files if read(path).startswith(body_of("large-1", 1000)))
        flip(file, 0)
        os.remove(os.path.join(node.data, "kv", "CURRENT"))
        node.start()
        self.assertTrue(node.wait_dead(PATIENCE_S))
        self.assertIn("has deleted nothing: run `drumlin admin salvage`", node.log_tail())
        done = self.salvage(node)
        self.assertEqual(done.returncode, 1)
        self.assertEqual([line for line in done.stdout.splitlines() if "not restored" in line],
                         ['  not restored: "drill/large-1"'])

    def test_a_small_body_that_salvage_has_not_found_is_named_until_it_is_replaced(self) -> None:
        self.fill(1, SHORT_LOG, SMALL)
        self.stop()
        node = self.world.nodes[0]
        flip_body_of(node, "small-010", 2000)
        self.assertIn('not restored: "drill/small-010"', self.salvage(node).stdout)
        self.assertEqual(self.salvage(node, "--discard", others=False).returncode, 0)
        self.world.cluster.start()
        self.assertIn("drill/small-010 is damaged", admin(node, "repair").stdout)
        self.wait_for("doctor does not say so", lambda: "objects_damaged" in admin(node, "doctor").stdout)
        self.world.s3().put_object(Bucket="drill", Key="small-010", Body=body_of("small-010", 2000))
        self.wait_for("it is still named", lambda: admin(node, "verify").returncode == 0)

    def test_the_body_of_a_lost_entry_does_not_stand_in_for_that_of_its_successor(self) -> None:
        keys = list(SMALL)
        self.fill(1, SHORT_LOG | {"cluster.shards": "1", "storage.sync": "never"}, dict.fromkeys(keys[:100], 2000))
        node = self.world.nodes[0]
        s3 = self.world.s3(retries=5)
        # A power cut takes 20 writes from the log and the store, but not from their segment.
        node.signal(signal.SIGSTOP)
        after_cut = shutil.copytree(node.data, node.data + ".cut")
        node.signal(signal.SIGCONT)
        for n in range(20):
            s3.put_object(Bucket="drill", Key=f"lost-{n}", Body=body_of(f"lost-{n}", 2000))
        self.stop()
        shutil.copytree(f"{node.data}/segments", f"{after_cut}/segments", dirs_exist_ok=True)
        shutil.rmtree(node.data)
        os.rename(after_cut, node.data)
        self.world.cluster.start()
        for key in keys[100:]:
            s3.put_object(Bucket="drill", Key=key, Body=body_of(key, 2000))
        self.stop()
        flip_body_of(node, "small-103", 2000)
        self.assertIn('not restored: "drill/small-103"', self.salvage(node).stdout)

    def test_entries_behind_a_hole_in_the_log_are_restored(self) -> None:
        self.fill(1, {"cluster.shards": "1"}, dict(list(SMALL.items())[:20]))
        node = self.world.nodes[0]
        time.sleep(1)  # until a marker says that the log is durable
        node.signal(signal.SIGKILL)
        self.assertTrue(node.wait_dead(PATIENCE_S))
        (log,) = glob.glob(f"{node.data}/wal/wal-*.log")
        flip(log, read(log).index(body_of("small-005", 2000)))
        node.start()
        self.wait_for("the loss is not found", lambda: "has lost entries here" in admin(node, "status").stdout)
        self.stop()
        self.assertIn("1 entries of the log are lost", self.salvage(node).stdout)
        self.world.cluster.start()
        self.assertEqual(self.unreadable(), ["small-005"])


class Sites(WithSites):
    """A site that has lost data must not make the other one delete the last copies."""

    def test_a_site_that_is_promoted_again_from_an_old_directory_takes_nothing(self) -> None:
        self.start()
        self.api(self.first, 201, "PUT", "/v1/kv/keys?partitions=1")
        self.follow(self.second)
        data = self.second.nodes[0].data
        self.second.cluster.stop()
        shutil.copytree(data, data + ".old")
        self.second.cluster.start()
        self.api(self.first, 204, "PUT", "/v1/kv/keys/later", b"v")
        self.promote_without_loss()
        self.second.cluster.stop()
        shutil.rmtree(data)
        os.rename(data + ".old", data)
        self.second.cluster.start()
        self.site(self.second, "promote")
        self.refused(self.sites.follow(self.first.cluster), "may have the last copies")
        self.api(self.first, 200, "GET", "/v1/kv/keys/later")

    def test_the_small_bodies_of_a_standby_are_found_in_its_log(self) -> None:
        self.start(settings={"cluster.shards": "1"})
        s3 = self.first.s3()
        s3.create_bucket(Bucket="drill")
        bodies = {f"{size}-{n}": body_of(str(n), size) for size in (100, 20_000) for n in range(3)}
        for key, body in bodies.items():
            s3.put_object(Bucket="drill", Key=key, Body=body)
        self.follow(self.second)
        self.catch_up(self.second)
        self.second.cluster.stop()
        for path in glob.glob(os.path.join(self.second.nodes[0].data, "kv", "*")):
            os.remove(path)
        self.assertIn(f"Restored {len(bodies)} objects", self.succeeded(self.drumlin(self.second, "admin", "salvage")))
        self.second.cluster.start()
        for key, body in bodies.items():
            self.assertEqual(self.second.s3(retries=5).get_object(Bucket="drill", Key=key)["Body"].read(), body)

    def promote_without_loss(self) -> None:
        self.catch_up(self.second)
        self.site(self.second, "promote")
        eventually(lambda: self.status(self.first).get("role") == "fenced")

    def start_with_short_logs(self) -> None:
        self.start(settings=SHORT_LOG)
        s3 = self.first.s3()
        s3.create_bucket(Bucket="drill")
        self.follow(self.second)
        for key, size in SMALL.items():
            s3.put_object(Bucket="drill", Key=key, Body=body_of(key, size))
        self.catch_up(self.second)

    def salvage_with_losses(self, world: World) -> None:
        world.cluster.stop()
        flip_row_of(world.nodes[0], "small-010", 2000)
        self.drumlin(world, "admin", "salvage")
        world.cluster.start()
        self.assert_s3_error("NoSuchKey", world.s3().get_object, Bucket="drill", Key="small-010")

    def test_a_primary_that_is_salvaged_while_detached_takes_nothing(self) -> None:
        self.start_with_short_logs()
        self.site(self.first, "detach")
        self.salvage_with_losses(self.first)
        self.follow(self.second, "--no-wait")
        eventually(lambda: "gone back to an earlier state" in self.status(self.second).get("problem", ""))
        self.second.s3().head_object(Bucket="drill", Key="small-010")
        self.follow(self.second, "--discard-lost")

    def test_a_promoted_site_that_is_salvaged_takes_nothing(self) -> None:
        self.start_with_short_logs()
        self.promote_without_loss()
        self.salvage_with_losses(self.second)
        self.refused(self.sites.follow(self.first.cluster), "may have the last copies")
        self.first.s3().head_object(Bucket="drill", Key="small-010")
        self.follow(self.first, "--discard-lost")

    def test_a_sound_promoted_site_is_followed_without_discarding(self) -> None:
        self.start_with_short_logs()
        self.promote_without_loss()
        self.follow(self.first)


if __name__ == "__main__":
    unittest.main()

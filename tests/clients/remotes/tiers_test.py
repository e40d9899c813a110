"""Tiers on a real MinIO.

https://docs.aws.amazon.com/AmazonS3/latest/API/API_RestoreObject.html
"""

import concurrent.futures
import glob
import hashlib
import io
import json
import os
import random
import signal
import subprocess
import sys
import time
import unittest

import boto3.s3.transfer
from support.api import Json, call_api
from support.minio import MC, MINIO, ROOT_PASSWORD, ROOT_USER, Minio, skip_without
from support.remotes import FULL_SIZE, MIB, Client, WithRemotes, keys_in, read, versioned_bucket, wait_for
from support.world import World

SETTINGS = {"lifecycle.day_ms": "2000", "tiers.delete_delay_ms": "2000", "timers.reader_patience_ms": "500",
            "timers.leftovers_ms": "500"}


def move_to(tier: str, **more: object) -> Json:
    return {"Status": "Enabled", "Filter": {}, "Transitions": [{"Days": 0, "StorageClass": tier}], **more}


def content(number: int, size: int = 3 * MIB + 17) -> bytes:
    return random.Random(number).randbytes(size)


def used_mib(world: World) -> int:
    """Of the files of large bodies."""
    folders = [os.path.join(node.data, "large") for node in world.nodes]
    done = subprocess.run(["du", "-smc", *folders], capture_output=True, text=True, check=False)
    return int(done.stdout.splitlines()[-1].split()[0])


class WithTiers(WithRemotes):
    def setUp(self) -> None:
        self.minio = self.enterContext(Minio())
        self.theirs = self.minio.s3()
        self.theirs.create_bucket(Bucket="cold")

    def start_with_tier(self, *flags: str, nodes: int = 1, settings: dict[str, str] | None = None) -> None:
        self.start(nodes, SETTINGS | (settings or {}))
        self.add("tier", "COLD", self.minio, "cold/of us", *flags)
        self.s3.create_bucket(Bucket="data")

    def set_rules(self, *rules: Json, s3: Client = None, bucket: str = "data") -> None:
        (s3 or self.s3).put_bucket_lifecycle_configuration(Bucket=bucket, LifecycleConfiguration={"Rules": list(rules)})

    def await_stored(self, bodies: int, tier: str = "COLD", world: World | None = None, seconds: int = 90) -> None:
        def holds() -> bool:
            state = self.remote(tier, world)
            return state.get("backlog") == 0 and state["tier"]["bodies"] == bodies

        wait_for(f"{tier} stores {bodies} bodies", holds, seconds)

    def await_empty_tier(self) -> None:
        wait_for("the tier is empty", lambda: not keys_in(self.theirs, "cold"))

    def move(self, *keys: str) -> None:
        for number, key in enumerate(keys):
            self.s3.put_object(Bucket="data", Key=key, Body=content(number))
        self.set_rules(move_to("COLD"))
        self.await_stored(len(keys))
        wait_for("the local space returns", lambda: used_mib(self.world) <= 2)


class Objects(WithTiers):
    def test_moved_objects_need_no_room_on_a_new_replica(self) -> None:
        self.start_with_tier(nodes=3, settings={"cluster.shards": "1"})
        self.drumlin("admin", "replicas", "1")
        self.move("moved")
        self.s3.put_object(Bucket="data", Key="small", Body=bytes(1000))

        def plan() -> Json:
            return dict(json.loads(self.drumlin("admin", "replicas", "3", "--dry-run", "--json")))

        wait_for("both are counted", lambda: plan()["shards"][0]["bytes"] >= len(content(0)) + 1000)
        self.assertLess(plan()["bytes_left"], MIB)

    def test_moved_objects_read_as_before(self) -> None:
        self.start_with_tier()
        large = content(1, 19 * MIB)
        self.s3.upload_fileobj(io.BytesIO(large), "data", "parts",
                               Config=boto3.s3.transfer.TransferConfig(multipart_chunksize=8 * MIB))
        self.s3.put_object(Bucket="data", Key="sealed", Body=large, ServerSideEncryption="AES256")
        self.s3.put_object(Bucket="data", Key="small", Body=b"stays")
        before = self.s3.list_objects_v2(Bucket="data")["Contents"]
        self.assertGreater(used_mib(self.world), 30)
        self.set_rules(move_to("COLD"))
        self.await_stored(4)
        wait_for("the local space returns", lambda: used_mib(self.world) <= 2)
        classes = ("COLD", "COLD", "STANDARD")
        self.assertEqual(self.s3.list_objects_v2(Bucket="data")["Contents"],
                         [each | {"StorageClass": name} for each, name in zip(before, classes, strict=True)])
        for key in ("parts", "sealed"):
            self.assertEqual(self.s3.head_object(Bucket="data", Key=key)["StorageClass"], "COLD")
            self.assertTrue(read(self.s3, "data", key) == large)
            for first, last in ((0, 0), (8 * MIB - 5, 9 * MIB + 5), (len(large) - 3, len(large) - 1)):
                self.assertTrue(read(self.s3, "data", key, Range=f"bytes={first}-{last}") == large[first:last + 1])
        stored = [read(self.theirs, "cold", name) for name in keys_in(self.theirs, "cold")]
        self.assertEqual(sum(large[:1000] in each for each in stored), 1)  # the other copy is encrypted
        [usage] = json.loads(call_api(self.world, "GET", "/v1/usage")[1])["buckets"]
        self.assertGreater(usage["bytes"], 2 * len(large))

        self.s3.delete_bucket_lifecycle(Bucket="data")
        self.assertIn("4 objects", self.drumlin("admin", "tier", "remove", "COLD", code=1))
        self.s3.copy_object(Bucket="data", Key="sealed", CopySource="data/sealed", StorageClass="STANDARD")
        self.s3.put_object(Bucket="data", Key="parts", Body=b"tail", WriteOffsetBytes=len(large))
        self.await_empty_tier()
        self.assertTrue((read(self.s3, "data", "sealed"), read(self.s3, "data", "parts")) == (large, large + b"tail"))
        self.drumlin("admin", "tier", "remove", "COLD")

    def test_downloads_outlast_a_delete_and_an_overwrite(self) -> None:
        self.start_with_tier(settings={"tiers.delete_delay_ms": "3600000", "cluster.shards": "1"})
        large = content(1, 30 * MIB)
        self.s3.upload_fileobj(io.BytesIO(large), "data", "parts",
                               Config=boto3.s3.transfer.TransferConfig(multipart_chunksize=5 * MIB))
        self.s3.put_object(Bucket="data", Key="whole", Body=large)
        self.set_rules(move_to("COLD"))
        self.await_stored(7)
        wait_for("the local space returns", lambda: used_mib(self.world) <= 2)
        parts, whole = (self.s3.get_object(Bucket="data", Key=key)["Body"] for key in ("parts", "whole"))
        self.s3.delete_object(Bucket="data", Key="parts")
        self.s3.put_object(Bucket="data", Key="whole", Body=b"new")
        self.assertTrue(parts.read() == large)
        time.sleep(11)  # longer than a node caches where a body is
        self.assertTrue(whole.read() == large)

    def test_a_download_outlasts_the_move_and_the_deletion_of_its_object(self) -> None:
        self.start_with_tier()
        large = content(1, 40 * MIB)
        self.s3.put_object(Bucket="data", Key="k", Body=large)
        download = self.s3.get_object(Bucket="data", Key="k")["Body"]
        self.set_rules(move_to("COLD"))
        self.await_stored(1)
        wait_for("the local space returns", lambda: used_mib(self.world) <= 2)
        self.s3.delete_object(Bucket="data", Key="k")
        time.sleep(4)  # twice the delay of deletions in the tier
        self.assertTrue(download.read() == large)
        self.await_empty_tier()

    def test_older_and_locked_versions_and_a_second_tier(self) -> None:
        self.start_with_tier()
        self.add("tier", "COLDER", self.minio, "cold/deep")
        versioned_bucket(self.s3, "kept", ObjectLockEnabledForBucket=True)
        held = {"Bucket": "kept", "Key": "k", "ObjectLockLegalHoldStatus": "ON"}
        ids = [self.s3.put_object(**held, Body=content(number))["VersionId"] for number in range(3)]

        def classes() -> list[str]:
            return [each["StorageClass"] for each in self.s3.list_object_versions(Bucket="kept")["Versions"]]

        older = {"Status": "Enabled", "Filter": {}, "NoncurrentVersionExpiration": {"NoncurrentDays": 1}}
        moves = [{"NoncurrentDays": 1, "StorageClass": "COLD"},
                 {"NoncurrentDays": 4, "NewerNoncurrentVersions": 1, "StorageClass": "COLDER"}]
        self.set_rules(older | {"NoncurrentVersionTransitions": moves}, bucket="kept")
        wait_for("the oldest moves on", lambda: classes() == ["STANDARD", "COLD", "COLDER"])
        self.await_stored(1, "COLDER")
        self.await_stored(1)
        for number, version in enumerate(ids):
            self.assertTrue(read(self.s3, "kept", "k", VersionId=version) == content(number))
            self.refused("AccessDenied", self.s3.delete_object, Bucket="kept", Key="k", VersionId=version)
            self.s3.put_object_legal_hold(Bucket="kept", Key="k", VersionId=version, LegalHold={"Status": "OFF"})
        self.await_empty_tier()

    def test_a_bucket_with_versions_is_left_empty(self) -> None:
        versioned_bucket(self.theirs, "versions")
        self.start(settings=SETTINGS)
        self.add("tier", "COLD", self.minio, "versions")
        self.s3.create_bucket(Bucket="data")
        self.move("k", "later")
        self.s3.delete_object(Bucket="data", Key="k")
        wait_for("one is left", lambda: len(self.theirs.list_object_versions(Bucket="versions")["Versions"]) == 1)
        self.theirs.put_bucket_versioning(Bucket="versions", VersioningConfiguration={"Status": "Suspended"})
        self.drumlin("admin", "tier", "check", "COLD")
        self.s3.delete_object(Bucket="data", Key="later")
        wait_for("nothing is left",
                 lambda: "Versions" not in self.theirs.list_object_versions(Bucket="versions"))
        markers = self.theirs.list_object_versions(Bucket="versions").get("DeleteMarkers", [])
        self.assertEqual([each for each in markers if each["VersionId"] != "null"], [])

    def test_restore(self) -> None:
        self.start_with_tier("--restore-required")
        self.s3.put_object(Bucket="data", Key="small")
        self.move("k")
        name = {"Bucket": "data", "Key": "k"}
        self.refused("InvalidObjectState", self.s3.get_object, **name)
        self.refused("InvalidObjectState", self.s3.copy_object, Bucket="data", Key="copy", CopySource="data/k")
        self.refused("InvalidObjectState", self.s3.restore_object, Bucket="data", Key="small",
                     RestoreRequest={"Days": 1})
        self.refused("NoSuchKey", self.s3.restore_object, Bucket="data", Key="none", RestoreRequest={"Days": 1})

        def restore(days: int) -> int:
            request = {"Days": days, "GlacierJobParameters": {"Tier": "Bulk"}}
            return self.s3.restore_object(**name, RestoreRequest=request)["ResponseMetadata"]["HTTPStatusCode"]

        self.drumlin("admin", "tier", "pause", "COLD")
        time.sleep(1)  # for the mover's pass to end
        self.assertEqual(restore(1000), 202)
        self.assertEqual(self.s3.head_object(**name)["Restore"], 'ongoing-request="true"')
        self.refused("RestoreAlreadyInProgress", lambda: restore(1))
        self.drumlin("admin", "tier", "resume", "COLD")
        wait_for("it is restored", lambda: "expiry-date" in self.s3.head_object(**name)["Restore"])
        self.minio.stop()
        self.assertTrue(read(self.s3, "data", "k") == content(0))
        self.minio.start()
        self.assertEqual(restore(1), 200)
        wait_for("the copy goes", lambda: used_mib(self.world) <= 2)
        self.refused("InvalidObjectState", self.s3.get_object, **name)
        self.drumlin("admin", "tier", "set", "COLD", "--read-through")
        self.assertTrue(read(self.s3, "data", "k") == content(0))

    def test_mc_ilm(self) -> None:
        self.start(settings=SETTINGS)
        mc, keys = self.minio.mc, self.world.cluster.keys
        mc.alias("d", self.world.nodes[0].s3, keys["access_key"], keys["secret_key"])
        login = ("--access-key", ROOT_USER, "--secret-key", ROOT_PASSWORD)
        add = ("ilm", "tier", "add", "minio", "d", "COLD", "--endpoint", self.minio.url, *login, "--bucket")
        self.assertIn("NoSuchBucket", mc.run(*add, "missing").stderr)
        mc.json(*add, "cold", "--prefix", "mc/")
        self.assertIn("COLD", mc.run("ilm", "tier", "ls", "d").stdout)
        mc.json("ilm", "tier", "check", "d", "COLD")
        mc.json("ilm", "tier", "update", "d", "COLD", *login)
        alice = self.user("alice")
        alice.create_bucket(Bucket="data")
        self.set_rules(move_to("COLD"), s3=alice)
        self.assertIn("tier add", self.refused("NotImplemented", lambda: self.set_rules(move_to("GLACIER"))))
        self.s3.delete_bucket_lifecycle(Bucket="data")
        self.s3.put_object(Bucket="data", Key="k", Body=content(0))
        mc.json("ilm", "rule", "add", "d/data", "--transition-days", "0", "--transition-tier", "COLD")
        self.await_stored(1)
        self.assertIn("3.0 MiB", mc.run("ilm", "tier", "info", "d").stdout)
        mc.json("ilm", "restore", "d/data/k")
        self.assertNotEqual(mc.run("ilm", "tier", "rm", "d", "COLD").returncode, 0)
        mc.json("rb", "--force", "d/data")
        self.await_stored(0)
        mc.json("ilm", "tier", "rm", "d", "COLD")
        self.await_empty_tier()


class BadDays(WithTiers):
    def test_a_restart_does_not_hide_a_lost_object_from_the_doctor(self) -> None:
        self.start_with_tier(settings={"cluster.shards": "1"})
        self.move("k")
        [name] = keys_in(self.theirs, "cold")
        self.theirs.delete_object(Bucket="cold", Key=name)
        wait_for("it is found", lambda: "tier_body_failed" in self.conditions())
        self.world.nodes[0].kill()
        self.world.cluster.start()
        wait_for("it is named again", lambda: "tier_body_failed" in self.drumlin("admin", "doctor", code=1))

    def test_a_shard_that_is_away_does_not_clear_an_error(self) -> None:
        self.start_with_tier(nodes=3)
        self.drumlin("admin", "replicas", "1")

        def holders() -> list[list[int]]:
            return [each["holders"] for each in json.loads(call_api(self.world, "GET", "/v1/cluster")[1])["shards"]]

        wait_for("each shard has one copy", lambda: all(len(each) == 1 for each in holders()))
        away = next(node for node in self.world.nodes[1:] if [node.id] != holders()[0])
        for number in range(100):
            key = str(number)
            self.s3.put_object(Bucket="data", Key=key, Body=content(0))
            if glob.glob(f"{away.data}/large/*/*"):
                break
            self.s3.delete_object(Bucket="data", Key=key)
        self.move(key)
        self.theirs.delete_object(Bucket="cold", Key=keys_in(self.theirs, "cold")[0])
        self.refused("InternalError", self.world.s3(retries=1).get_object, Bucket="data", Key=key)
        wait_for("the loss is known", lambda: self.remote("COLD").get("failed") == 1)
        away.kill()
        state = json.loads(call_api(self.world, "GET", "/v1/remotes/COLD")[1])
        away.start()
        self.world.cluster.wait_ready()
        self.assertEqual([state.get(name) for name in ("complete", "state", "failed")], [False, "failing", 1], state)

    def test_failed_reads_of_a_paused_tier_are_a_condition(self) -> None:
        self.start_with_tier(settings={"limits.request_timeout_ms": "3000"})
        self.move("k")
        self.drumlin("admin", "tier", "pause", "COLD")
        self.minio.stop()
        self.refused("ServiceUnavailable", self.world.s3(retries=1).get_object, Bucket="data", Key="k")
        self.assertTrue(self.remote("COLD")["error"])
        wait_for("status names the tier", lambda: "remote_failing" in self.conditions(), 20)
        self.minio.start()
        wait_for("the error ends without a read", lambda: not self.remote("COLD").get("error"), 40)

    def test_a_lost_object_is_an_error_until_it_is_back(self) -> None:
        self.start_with_tier()
        self.move("k")
        [name] = keys_in(self.theirs, "cold")
        self.theirs.delete_object(Bucket="cold", Key=name)
        wait_for("it is found", lambda: "data/k" in self.conditions().get("tier_body_failed", {}).get("cause", ""))
        once = self.world.s3(retries=1)
        self.refused("InternalError", once.get_object, Bucket="data", Key="k")
        self.theirs.put_object(Bucket="cold", Key=name, Body=content(1))
        self.refused("InternalError", once.get_object, Bucket="data", Key="k")
        self.theirs.put_object(Bucket="cold", Key=name, Body=content(0))
        self.assertTrue(read(self.s3, "data", "k") == content(0))
        wait_for("the alert ends", lambda: self.remote("COLD")["state"] == "ok")

    def test_a_restored_copy_replaces_a_damaged_object(self) -> None:
        self.start_with_tier()
        self.move("k")
        self.s3.restore_object(Bucket="data", Key="k", RestoreRequest={"Days": 1000})
        wait_for("it is restored", lambda: "expiry-date" in self.s3.head_object(Bucket="data", Key="k")["Restore"])
        [name] = keys_in(self.theirs, "cold")
        self.theirs.put_object(Bucket="cold", Key=name, Body=b"x" + content(0)[1:])
        self.s3.restore_object(Bucket="data", Key="k", RestoreRequest={"Days": 1})
        wait_for("the copy goes", lambda: used_mib(self.world) <= 2)
        self.assertTrue(read(self.s3, "data", "k") == content(0))

    def test_another_server_is_refused_as_its_address(self) -> None:
        self.start_with_tier(settings={"cluster.shards": "1", "storage.inline_bytes": "65536"})
        # More than a page of another tier's rows come first.
        self.add("tier", "FIRST", self.minio, "cold/first")
        self.s3.create_bucket(Bucket="older")
        for number in range(70):
            self.s3.put_object(Bucket="older", Key=str(number), Body=content(number, 140_000))
        self.set_rules(move_to("FIRST"), bucket="older")
        self.await_stored(70, "FIRST")
        self.move("k")
        other = self.start()
        other.s3().create_bucket(Bucket="cold")
        keys = other.cluster.keys
        self.assertIn("lacks what was moved", self.drumlin(
            "admin", "tier", "set", "COLD", other.nodes[0].s3, f"--access-key={keys['access_key']}",
            f"--secret-key={keys['secret_key']}", code=1))

    def test_a_new_address_needs_a_pause(self) -> None:
        self.start_with_tier()
        self.move("k")
        other = self.start()
        other.s3().create_bucket(Bucket="cold")
        [name] = keys_in(self.theirs, "cold")
        other.s3().put_object(Bucket="cold", Key=name, Body=read(self.theirs, "cold", name))
        keys = other.cluster.keys
        change = ("admin", "tier", "set", "COLD", other.nodes[0].s3, f"--access-key={keys['access_key']}",
                  f"--secret-key={keys['secret_key']}")
        for flags in ((), ("--no-check",)):
            self.assertIn("tier pause COLD", self.drumlin(*change, *flags, code=1))
        self.drumlin("admin", "tier", "pause", "COLD")
        self.drumlin(*change)
        self.drumlin("admin", "tier", "resume", "COLD")
        self.minio.stop()
        self.assertTrue(read(self.s3, "data", "k") == content(0))

    def test_no_node_moves_to_the_former_address(self) -> None:
        other = self.enterContext(Minio())
        other.s3().create_bucket(Bucket="cold")
        self.start_with_tier(nodes=3, settings={"lifecycle.day_ms": "100", "storage.inline_bytes": "65536"})
        self.set_rules(move_to("COLD"))
        # Several times, since a node may happen to read the new address at once.
        for turn, server in enumerate([other, self.minio] * 3):
            theirs = server.s3()
            before = set(keys_in(theirs, "cold"))
            time.sleep(turn / 3)
            self.drumlin("admin", "tier", "set", "COLD", server.url, f"--access-key={ROOT_USER}",
                         f"--secret-key={ROOT_PASSWORD}", "--no-check")
            for number in range(6):
                self.s3.put_object(Bucket="data", Key=f"{turn}/{number}", Body=content(number, 140_000))
            self.await_stored(6)
            self.assertGreaterEqual(len(set(keys_in(theirs, "cold")) - before), 6)
            for key in keys_in(self.s3, "data"):
                self.s3.delete_object(Bucket="data", Key=key)
            self.await_stored(0)

    def test_a_removed_tier_keeps_its_address_until_its_objects_are_deleted(self) -> None:
        self.start_with_tier(settings={"tiers.delete_delay_ms": "3600000"})
        self.move("k")
        self.s3.delete_object(Bucket="data", Key="k")
        self.s3.delete_bucket(Bucket="data")
        self.await_stored(0)
        self.drumlin("admin", "tier", "remove", "COLD")
        other = self.start()
        other.s3().create_bucket(Bucket="cold")
        self.assertIn("another prefix", self.add("tier", "COLD", other, "cold/of us", code=1))
        self.add("tier", "COLD", other, "cold/new")

    def test_deletions_free_a_full_tier_for_which_moves_wait(self) -> None:
        self.start(settings=SETTINGS | {"cluster.shards": "1", "storage.inline_bytes": "65536"})
        other = self.start()
        other.s3().create_bucket(Bucket="cold")
        self.add("tier", "COLD", other, "cold")
        self.s3.create_bucket(Bucket="data")
        self.move("large")
        self.drumlin("admin", "quota", "set", "--bucket", "cold", "--bytes", str(3 * MIB), world=other)
        for number in range(20):
            self.s3.put_object(Bucket="data", Key=str(number), Body=content(number, 140_000))
        wait_for("all wait", lambda: self.remote("COLD").get("backlog") == 20)
        self.s3.delete_object(Bucket="data", Key="large")
        self.await_stored(20)

    def test_readers_of_a_tier_that_hangs_stop_no_write(self) -> None:
        self.start_with_tier(settings={"limits.request_timeout_ms": "3000"})
        self.move("k")
        assert self.minio.process is not None
        self.minio.process.send_signal(signal.SIGSTOP)
        once = self.world.s3(retries=1, max_pool_connections=64)
        with concurrent.futures.ThreadPoolExecutor(40) as pool:
            reads = [pool.submit(self.refused, "ServiceUnavailable", once.get_object, Bucket="data", Key="k")
                     for _ in range(120)]
            for number in range(20):
                once.put_object(Bucket="data", Key=f"new{number}", Body=content(number))
            for each in reads:
                each.result()
        wait_for("status names the tier", lambda: "remote_failing" in self.conditions())
        self.assertTrue(read(self.s3, "data", "new7") == content(7))
        self.minio.process.send_signal(signal.SIGCONT)
        self.await_stored(21)

    def test_a_standby_has_its_own_objects_in_the_tier(self) -> None:
        standby, follow = self.start_two_sites(SETTINGS)
        self.add("tier", "COLD", self.minio, "cold")
        self.s3.create_bucket(Bucket="data")
        self.move("k", "deleted")
        follow()
        self.await_stored(2, world=standby)
        self.assertEqual(len(keys_in(self.theirs, "cold")), 4)
        self.s3.delete_object(Bucket="data", Key="deleted")
        wait_for("both delete theirs", lambda: len(keys_in(self.theirs, "cold")) == 2)
        self.assertIn(" 0 differed", self.drumlin("admin", "site", "verify", world=standby))
        self.world.nodes[0].kill()
        self.drumlin("admin", "site", "promote", world=standby)
        self.assertTrue(read(standby.s3(), "data", "k") == content(0))
        self.assertEqual(standby.s3().head_object(Bucket="data", Key="k")["StorageClass"], "COLD")

    def test_moves_under_kills_and_a_restore_without_the_tier(self) -> None:
        self.start_with_tier(nodes=3)
        count, size = (160, 32 * MIB) if FULL_SIZE else (16, 17 * MIB)
        digests = {}
        for number in range(count):
            body = os.urandom(size)
            digests[f"k{number}"] = hashlib.sha256(body).digest()
            self.s3.put_object(Bucket="data", Key=f"k{number}", Body=body)

        def check(s3: Client) -> None:
            for key, digest in digests.items():
                self.assertEqual(hashlib.sha256(read(s3, "data", key)).digest(), digest, key)

        before, began, nodes = used_mib(self.world), time.monotonic(), self.world.nodes
        self.drumlin("admin", "tier", "set", "COLD", "--bytes-per-s", "0" if FULL_SIZE else "40MiB")
        self.set_rules(move_to("COLD"))
        self.under_faults(lambda: wait_for("half moves", lambda: len(keys_in(self.theirs, "cold")) >= count // 2, 400),
                          lambda: self.kill_and_start(nodes[1]), lambda: self.kill_and_start(nodes[2]))
        self.await_stored(count, seconds=400)
        wait_for("the local space returns", lambda: used_mib(self.world) <= 6)
        moved = time.monotonic()
        check(self.s3)
        print(f"{count * size // MIB} MiB moved in {moved - began:.0f} s, read in {time.monotonic() - moved:.0f} s; "
              f"local files from {before} to {used_mib(self.world)} MiB", file=sys.stderr)
        backup = os.path.join(self.world.directory, "backup")
        self.drumlin("backup", backup)

        for key in digests:
            self.s3.delete_object(Bucket="data", Key=key)
        self.await_empty_tier()
        wait_for("nothing is left to delete", lambda: self.remote("COLD")["tier"]["to_delete"] == 0)
        self.assertEqual(list((self.minio.data / ".minio.sys" / "multipart").rglob("part.*")), [])
        self.minio.stop()
        restored = self.start(settings=SETTINGS)
        self.assertIn("paused", self.drumlin("restore", backup, world=restored))
        check(restored.s3())
        self.assertEqual(self.remote("COLD", restored)["state"], "paused")


if __name__ == "__main__":
    skip_without(MC, MINIO)
    unittest.main()

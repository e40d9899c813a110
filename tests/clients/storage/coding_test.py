"""Erasure coding on real nodes: what it costs and survives, and that clients notice nothing."""

import json
import os
import pathlib
import shutil
import subprocess
import time
import typing
import unittest

from support.api import call_api
from support.files import (
    KIB,
    MIB,
    QUICK,
    SMALL_CHUNKS,
    WithCoding,
    ask,
    await_coding,
    body_files,
    is_fragment,
    metric,
)
from support.program import run_drumlin
from support.world import BINARY, World

import cluster  # isort: skip
from growing import admin, await_rest, join, view, wait_until  # isort: skip
from support.files import STRIPE

# Around a chunk and around a stripe of 4+2, and with several stripes of 8+3.
SIZES = (16 * KIB + 1, 32 * KIB, STRIPE - 1, STRIPE, STRIPE + 1, 5 * STRIPE + 12345)


class Cost(WithCoding):
    def disk_bytes(self) -> int:
        segments = [path for node in self.world.nodes
                    for path in pathlib.Path(node.data).glob("segments/*")]
        return sum(path.stat().st_blocks * 512 for path in self.files() + segments)

    def test_a_new_replica_needs_room_only_for_whole_copies(self) -> None:
        self.start(World(3, QUICK))
        first = self.world.nodes[0]
        admin(first, "replicas", 1)
        self.put(4 * MIB, 1000)

        def bytes_to_copy() -> int:
            return int(json.loads(admin(first, "replicas", 3, "--dry-run", "--json").stdout)["bytes_left"])

        wait_until("the copy is counted", lambda: bytes_to_copy() > 8 * MIB)
        self.convert("4+2")
        wait_until("the coded body is left out", lambda: 0 < bytes_to_copy() < MIB)
        admin(first, "coding", "off", "--now")
        wait_until("the copy is counted again", lambda: bytes_to_copy() > 8 * MIB)

    def test_large_objects_cost_half_and_free_their_fragments(self) -> None:
        self.start(World(6, QUICK))
        first = self.world.nodes[0]
        self.put(32 * MIB, 32 * MIB, 32 * MIB)
        self.assertIn("Erasure coding is off", admin(first, "coding").stdout)
        said = self.convert("4+2")
        self.assertIn("survive the loss of any 2 nodes", said)
        self.assertIn("keep 3 copies: with 2 nodes down, some shards stop", said)
        self.await_fragments(3 * 6)
        cost = self.disk_bytes() / (96 * MIB)
        print(f"a byte of an object of 32 MiB takes {cost:.4f} bytes of disk")
        self.assertTrue(1.5 <= cost <= 1.55, cost)
        self.read_all(5)

        await_coding(self.world, coded_bodies=3, object_bytes=96 * MIB)
        self.assertEqual(json.loads(admin(first, "coding", "--json").stdout)["cost_per_byte"], 1.5)
        self.assertEqual(metric(self.world, "drumlin_coding_stored_bytes"), 144 * MIB)
        self.assertEqual(metric(self.world, "drumlin_coding_body_bytes"), 96 * MIB)
        self.assertIn("erasure coding 4+2", admin(first, "status").stdout)

        for key in self.objects:
            self.s3.delete_object(Bucket=self.BUCKET, Key=key)
        self.await_fragments(0)
        await_coding(self.world, coded_bodies=0, retired_bodies=0)
        self.done()


class Losses(WithCoding):
    def setUp(self) -> None:
        self.start(World(6, QUICK | SMALL_CHUNKS))
        self.put(*SIZES)
        self.convert("4+2")
        self.await_fragments(6 * len(SIZES))

    def restart_without(self, *lost: int, rate: int) -> None:
        """The fragments of these nodes are deleted, and those of all others are as they were."""
        self.stop(*self.world.nodes)
        for node in self.world.nodes:
            files, kept = os.path.join(node.data, "large"), node.data + "-fragments"
            if not os.path.exists(kept):
                shutil.copytree(files, kept)
            shutil.rmtree(files, ignore_errors=True)
            if node.id not in lost:
                shutil.copytree(kept, files)
        self.world.cluster.settings["limits.coding_bytes_per_s"] = str(rate)
        self.world.cluster.start()

    def test_the_fragments_of_any_two_nodes_may_be_lost(self) -> None:
        # At one byte per second, no rebuild comes before the reads.
        for pair in ((1, 2), (3, 6), (4, 5)):
            self.restart_without(*pair, rate=1)
            self.read_all(pair[0] - 1)
            self.assertGreater(metric(self.world, "drumlin_coding_decoded_bytes_total"), 0)
        self.restart_without(2, 5, rate=0)
        self.await_fragments(6 * len(SIZES))
        await_coding(self.world, degraded_bodies=0, fragments_to_restore=0)
        self.read_all()
        self.done()

    def test_lost_redundancy_is_reported_and_five_replicas_serve_without_two_nodes(self) -> None:
        nodes = self.world.nodes
        admin(nodes[0], "replicas", 5)
        for node in nodes[4:]:
            node.kill()
        await_coding(self.world, degraded_bodies=len(SIZES), unreadable_bodies=0)
        self.read_all()
        self.assertEqual(metric(self.world, "drumlin_coding_degraded_bodies"), len(SIZES))
        for word in ("coding", "cluster"):
            self.assertIn("coded bodies have lost redundancy", admin(nodes[0], word).stdout)
        self.assertIn("lost redundancy", "".join(admin(node, "status").stdout for node in nodes[:4]))

        # New bodies keep their copies meanwhile. The command says why, and asks again for a body
        # that is younger than its request.
        self.put(STRIPE)
        log = pathlib.Path(self.world.directory, "command.log")
        command = [BINARY, "admin", "coding", "--now", "--config", nodes[0].config]
        process = self.enterContext(subprocess.Popen(command, stdout=self.enterContext(log.open("w"))))
        self.addCleanup(process.kill)
        wait_until("the reason is reported", lambda: "does not answer" in log.read_text())
        self.put(STRIPE)
        self.start_again(*nodes[4:])
        self.assertEqual(process.wait(120), 0)
        await_coding(self.world, degraded_bodies=0, coded_bodies=len(SIZES) + 2)
        self.done()

    def test_too_few_fragments_are_reported_and_never_deleted(self) -> None:
        self.restart_without(1, 2, 3, rate=0)
        await_coding(self.world, unreadable_bodies=len(SIZES))
        self.assertIn("cannot be read", admin(self.world.nodes[0], "coding").stdout)
        self.assertEqual(metric(self.world, "drumlin_coding_unreadable_bodies"), len(SIZES))
        self.assertEqual(len(self.files()), 3 * len(SIZES))
        runs = [run_drumlin("admin", "verify", "--json", node=node) for node in self.world.nodes]
        named = [json.loads(run.stdout)["unreadable_objects"] for run in runs]
        self.assertEqual([run.returncode for run in runs], [1] * 6)
        self.assertEqual(list(map(len, named)), [len(SIZES)] * 6, named)
        self.restart_without(1, 2, rate=0)
        await_coding(self.world, degraded_bodies=0)
        self.read_all()
        self.done()

    def fragments_of(self, node: cluster.Node) -> dict[pathlib.Path, bytes]:
        return {path: path.read_bytes() for path in body_files(node.data)}

    def test_short_fragments_are_rebuilt_before_another_node_can_stop(self) -> None:
        nodes = self.world.nodes
        self.stop(nodes[0])
        sound = self.fragments_of(nodes[0])
        for at, (path, content) in enumerate(sound.items()):
            os.truncate(path, (0, len(content) // 2, len(content) - 1)[at % 3])
        self.start_again(nodes[0])
        wait_until("node 1 is verified", lambda: admin(nodes[0], "verify", check=False).returncode == 0)
        self.assertTrue(self.fragments_of(nodes[0]) == sound)
        self.done()

    def test_an_adopted_fragment_outlasts_damage_that_its_holder_has_not_noticed(self) -> None:
        nodes = self.world.nodes
        former = [os.path.join(self.world.directory, f"former-{node.id}") for node in nodes[:3]]
        for node, drive in zip(nodes, former, strict=False):
            os.mkdir(drive)
            admin(node, "drive", "add", drive)
        wait_until("the drives have the fragments", lambda: not body_files(*(node.data for node in nodes[:3])))
        self.stop(*nodes[:3])
        for drive in former:
            shutil.copytree(drive, drive + "-copy")
            for path in body_files(drive):
                with path.open("r+b") as file:
                    first = file.read(1)
                    file.seek(0)
                    file.write(bytes([first[0] ^ 1]))
        self.start_again(*nodes[:3])
        for drive in former:
            admin(nodes[3], "drive", "add", drive + "-copy", "--adopt")

        def count() -> int:
            return len(self.files()) + len(body_files(*former, *(drive + "-copy" for drive in former)))

        wait_until("the adopted fragments are deleted", lambda: count() == 6 * len(SIZES))
        self.read_all()
        self.done()

    def test_a_deep_verification_counts_a_rebuilt_fragment_as_repaired(self) -> None:
        node = self.world.nodes[0]
        fragment = next(path for path in self.files() if str(path).startswith(node.data) and is_fragment(path))
        sound = fragment.read_bytes()
        with fragment.open("r+b") as file:
            file.write(bytes([sound[0] ^ 1]))
        self.assertIn("damaged: 1, of which 1 are whole again", admin(node, "verify", "--deep").stdout)
        self.assertEqual(fragment.read_bytes(), sound)
        self.done()


class Clients(WithCoding):
    def expect_ranges(self, body: bytes, **which: typing.Any) -> None:
        self.expect_body(self.s3, body, **which)
        for first, last in ((0, 0), (32 * KIB - 1, 32 * KIB), (STRIPE - 7, 2 * STRIPE + 9),
                            (len(body) - 3, len(body) - 1)):
            self.expect_body(self.s3, body[first:last + 1], Range=f"bytes={first}-{last}", **which)

    def upload_parts(self, key: str, parts: list[bytes]) -> dict[str, typing.Any]:
        """Returns the arguments that complete the upload."""
        at = {"Bucket": self.BUCKET, "Key": key}
        at["UploadId"] = self.s3.create_multipart_upload(**at)["UploadId"]
        listed = [{"PartNumber": number,
                   "ETag": self.s3.upload_part(**at, PartNumber=number, Body=part)["ETag"]}
                  for number, part in enumerate(parts, 1)]
        return {**at, "MultipartUpload": {"Parts": listed}}

    def command(self, *words: str) -> None:
        done = run_drumlin(*words, node=self.world.nodes[1], timeout=120)
        self.assertEqual(done.returncode, 0, done.stderr)

    def test_a_download_outlasts_the_deletion_of_a_partly_coded_object(self) -> None:
        self.start(World(3, QUICK | {"timers.reader_patience_ms": "4000"}))
        parts = [self.chance.randbytes(64 * MIB), b"too small to be coded"]
        self.s3.complete_multipart_upload(**self.upload_parts("mixed", parts))
        self.convert("4+2")
        wait_until("only the last part has copies", lambda: len(self.files()) == 6 + 3)
        download = self.s3.get_object(Bucket=self.BUCKET, Key="mixed")["Body"]
        self.s3.delete_object(Bucket=self.BUCKET, Key="mixed")
        pieces = []
        for _ in range(130):
            pieces.append(download.read(MIB // 2))
            time.sleep(0.1)
        self.assertTrue(b"".join(pieces) + download.read() == b"".join(parts))
        self.await_fragments(0)
        self.done()

    def test_ranges_parts_encryption_versions_and_backups(self) -> None:
        self.start(World(6, QUICK | SMALL_CHUNKS))
        at = {"Bucket": self.BUCKET}
        self.s3.put_bucket_versioning(**at, VersioningConfiguration={"Status": "Enabled"})
        old, body = self.chance.randbytes(3 * STRIPE), self.chance.randbytes(3 * STRIPE + 777)
        parts = [body[:STRIPE + 5], body[STRIPE + 5:]]
        customer = {"SSECustomerAlgorithm": "AES256", "SSECustomerKey": "k" * 32}
        version = self.s3.put_object(**at, Key="plain", Body=old)["VersionId"]
        self.s3.put_object(**at, Key="plain", Body=body)
        self.s3.put_object(**at, Key="sse", Body=body, ServerSideEncryption="AES256")
        self.s3.put_object(**at, Key="sse-c", Body=body, **customer)
        self.s3.complete_multipart_upload(**self.upload_parts("parts", parts))
        unfinished = self.upload_parts("late", parts)
        listed = self.s3.list_object_versions(**at)["Versions"]

        self.convert("4+2")
        self.await_fragments(6 * 8)
        self.assertEqual(self.s3.list_object_versions(**at)["Versions"], listed)
        self.s3.complete_multipart_upload(**unfinished)
        self.s3.copy_object(**at, Key="copy", CopySource={**at, "Key": "parts"})
        backup = os.path.join(self.world.directory, "backup")
        self.command("backup", backup)
        self.command("restore", backup, "--bucket", f"{self.BUCKET}=restored")
        self.convert("4+2")
        for bucket in (self.BUCKET, "restored"):
            for key in ("plain", "sse", "parts", "late", "copy"):
                self.expect_ranges(body, Bucket=bucket, Key=key)
            self.expect_ranges(body, Bucket=bucket, Key="sse-c", **customer)
            self.expect_ranges(old, Bucket=bucket, Key="plain", VersionId=version)
            self.expect_body(self.s3, parts[1], Bucket=bucket, Key="parts", PartNumber=2)
        for node in self.world.nodes:
            admin(node, "verify", "--deep")
        self.done()


class Changes(WithCoding):
    def test_a_node_that_has_returned_is_no_longer_named(self) -> None:
        self.start(World(3, QUICK | SMALL_CHUNKS))
        self.put(STRIPE)
        self.convert("4+2")
        self.stop(self.world.nodes[2])
        self.put(STRIPE)  # too young to be coded
        wait_until("the node is named", lambda: "node 3 does not answer" in ask(self.world, "/v1/coding")["problem"])
        self.start_again(self.world.nodes[2])
        wait_until("nothing keeps bodies from being coded", lambda: not ask(self.world, "/v1/coding")["problem"])
        self.done()

    def test_a_join_a_drain_and_other_schemes(self) -> None:
        self.start(World(6, QUICK | SMALL_CHUNKS))
        nodes = self.world.nodes
        self.put(*SIZES)
        self.convert("4+2")
        seventh = join(self.world.cluster, nodes[0])
        await_rest(nodes[0], 7)
        self.assertGreater(view(nodes[0])["nodes"][1]["slots"], 0)
        self.assertIn("Node 2 is empty", admin(seventh, "drain", 2).stdout)
        self.assertEqual(view(nodes[0])["nodes"][1]["slots"], 0)
        self.assertRegex(admin(nodes[0], "cluster").stdout, r"leaders +slots")
        admin(nodes[0], "remove", 2)
        self.assertTrue(nodes[1].wait_dead(60))
        shutil.rmtree(nodes[1].data)
        await_coding(self.world, degraded_bodies=0, moving_slots=0)
        self.await_fragments(6 * len(SIZES))
        self.read_all(6)

        self.assertIn("costs 1.375", self.convert("8+3"))
        self.await_fragments(11 * len(SIZES))
        self.read_all(2)
        self.assertIn("a byte costs 3", self.convert("off"))
        in_catalogue = len({path.name[:16] for path in self.files() if path.parent.name == "0"})
        self.await_fragments(3 * len(SIZES) + 2 * in_catalogue)  # shard 0 has five replicas
        trailers = sum(path.stat().st_size for path in self.files()) - await_coding(self.world)["fragment_bytes"]
        self.assertTrue(0 < trailers < 1000 * len(self.files()), trailers)
        self.read_all(3)
        self.done()

    def test_bodies_that_were_coded_lack_redundancy_until_they_have_more_copies(self) -> None:
        self.start(World(3, QUICK | SMALL_CHUNKS))
        nodes = self.world.nodes
        self.put(*SIZES * 2)
        self.convert("4+2")
        admin(nodes[0], "replicas", 1)
        self.convert("off")
        self.stop(*nodes)
        self.world.cluster.settings["limits.coding_bytes_per_s"] = "1"
        self.world.cluster.start()
        admin(nodes[0], "replicas", 3)
        wait_until("bodies are degraded", lambda: ask(self.world, "/v1/coding")["degraded_bodies"] > 0)
        self.assertIn("lost redundancy", admin(nodes[0], "doctor", check=False).stdout)
        self.done()

    def test_small_clusters_are_told_their_limits(self) -> None:
        self.start(World(3, QUICK | SMALL_CHUNKS | {"timers.coding_age_ms": "500"}))
        first = self.world.nodes[0]
        self.assertIn("8+3 needs 4 active nodes", admin(first, "coding", "8+3", check=False).stderr)
        self.assertEqual(admin(first, "coding", "2+1", check=False).returncode, 2)
        for query in ("", "?scheme=", "?scheme=2+1", "?now=maybe", "?scheme=off&force"):
            self.assertEqual(call_api(self.world, "POST", "/v1/coding" + query)[0], 400, query)
        self.assertEqual(call_api(self.world, "POST", "/v1/coding?scheme=4+2")[0], 200)
        self.assertIn("While a node is down, they have no redundancy", admin(first, "coding").stdout)
        # Old enough bodies need no --now.
        self.put(*SIZES)
        self.await_fragments(6 * len(SIZES))
        admin(first, "replicas", 1)
        self.assertIn("have one copy: the loss of a node", admin(first, "coding").stdout)
        self.assertIn("4+2 needs 3 nodes", admin(first, "drain", 3, check=False).stderr)
        self.read_all()
        self.done()


if __name__ == "__main__":
    unittest.main()

"""Damages the files of a stopped node, and checks what a cluster still has afterwards."""

import glob
import hashlib
import json
import os
import subprocess
import time
import typing
import unittest
from collections.abc import Callable

import botocore.exceptions
from support.program import run_drumlin
from support.world import World

Node = typing.Any  # tools/cluster.py has no annotations
PATIENCE_S = 60.0
# With these the log is truncated, so that it cannot rebuild a store by itself.
SHORT_LOG = {"cluster.shards": "2", "storage.kv_flush_wal_bytes": "100000", "storage.wal_segment_bytes": "100000",
             "storage.wal_retain_bytes": "100000", "storage.segment_bytes": "1048576"}
SMALL = {f"small-{n:03}": 2000 for n in range(300)}
LARGE = {f"large-{n}": 2 << 20 for n in range(3)}


def body_of(key: str, size: int) -> bytes:
    return hashlib.shake_128(key.encode()).digest(size)


def read(path: str) -> bytes:
    with open(path, "rb") as file:
        return file.read()


def admin(node: Node, *words: str) -> subprocess.CompletedProcess[str]:
    return run_drumlin("admin", *words, node=node, timeout=PATIENCE_S)


def set_aside(node: Node) -> list[str]:
    return glob.glob(os.path.join(node.data, "kv", "damaged-*"))


class Drill(unittest.TestCase):
    world: World
    objects: dict[str, int]

    def fill(self, nodes: int, settings: dict[str, str], objects: dict[str, int]) -> None:
        self.world = self.enterContext(World(nodes, settings))
        self.objects = objects
        s3 = self.world.s3()
        s3.create_bucket(Bucket="drill")
        for key, size in objects.items():
            s3.put_object(Bucket="drill", Key=key, Body=body_of(key, size))
        self.wait_for("a node is behind", self.all_equal)

    def all_equal(self) -> bool:
        statuses = [json.loads(admin(node, "status", "--json").stdout) for node in self.world.nodes]
        return len({tuple(shard["applied"] for shard in status["shards"]) for status in statuses}) == 1

    def wait_for(self, what: str, done: Callable[[], bool]) -> None:
        end = time.monotonic() + PATIENCE_S
        while not done():
            self.assertLess(time.monotonic(), end, what)
            time.sleep(0.2)

    def stop(self) -> None:
        self.assertEqual(self.world.cluster.stop(), [])

    def supervise(self) -> None:
        """A node halts when it finds damage, and its service manager starts it again."""
        for node in self.world.nodes:
            if node.wait_dead(0):
                node.start()

    def run_until_set_aside(self) -> None:
        def found() -> bool:
            self.supervise()
            waiting = [node for node in self.world.nodes if "setting it aside" not in node.log_tail(10_000)]
            for node in waiting:
                admin(node, "verify", "--deep")
            return not waiting
        self.wait_for("a node does not find the damage", found)

    def salvage(self, node: Node, *words: str, others: bool = True) -> subprocess.CompletedProcess[str]:
        sources = [word for other in self.world.nodes for word in ("--from", other.data)] if others else []
        return admin(node, "salvage", *sources, *words)

    def unreadable(self) -> list[str]:
        s3 = self.world.s3(retries=5)
        missing = []
        for key, size in self.objects.items():
            try:
                self.assertTrue(s3.get_object(Bucket="drill", Key=key)["Body"].read() == body_of(key, size), key)
            except botocore.exceptions.ClientError:
                missing.append(key)
        return missing

    def assert_all_bodies_on_all_disks(self) -> None:
        for node in self.world.nodes:
            kinds = ("segments/*", "bodies/*/*", "large/*/*")
            files = [path for kind in kinds for path in glob.glob(f"{node.data}/{kind}")]
            stored = b"".join(read(path) for path in files)
            for key, size in self.objects.items():
                self.assertTrue(body_of(key, size)[-1000:] in stored, f"node {node.id} has deleted {key}")

    def assert_recovers(self) -> None:
        self.world.cluster.start()
        self.assertEqual(self.unreadable(), [])
        self.wait_for("a damaged store stays", lambda: not any(map(set_aside, self.world.nodes)))
        for node in self.world.nodes:
            verified = admin(node, "verify", "--deep")
            self.assertEqual(verified.returncode, 0, verified.stdout)
        self.assert_all_bodies_on_all_disks()


def flip(path: str, offset: int) -> None:
    with open(path, "r+b") as file:
        file.seek(offset)
        byte = file.read(1)[0]
        file.seek(offset)
        file.write(bytes([byte ^ 4]))


def flip_largest_table(node: Node) -> None:
    path = max(glob.glob(os.path.join(node.data, "kv", "*.sst")), key=os.path.getsize)
    flip(path, os.path.getsize(path) // 2)

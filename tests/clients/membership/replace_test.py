"""Lost disks: one is replaced while clients write; after two of three the survivor becomes a cluster of its own."""

import hashlib
import json
import shutil
import subprocess
import threading
import time
import unittest

from botocore.exceptions import BotoCoreError, ClientError
from support.program import run_drumlin
from support.world import BINARY, WorldTest, cluster

PATIENCE_S = 90.0


def body_of(key: str) -> bytes:
    """Some inline, some in segments, some in chunks of their own."""
    size = {"0": 3_000_000, "5": 200_000}.get(key[-1], 700)
    return hashlib.shake_128(key.encode()).digest(size)


class Writer(threading.Thread):
    """Puts one key after another to the nodes that are meant to stay."""

    def __init__(self, test: "Disks", bucket: str) -> None:
        super().__init__(daemon=True)
        self.clients = [test.world.s3(node, retries=8, timeout=10) for node in (0, 1)]
        self.bucket = bucket
        self.acknowledged: list[str] = []
        self.failed: list[str] = []
        self.ended = threading.Event()

    def run(self) -> None:
        number = 0
        while not self.ended.is_set():
            number += 1
            key = f"key-{number}"
            try:
                self.clients[number % 2].put_object(Bucket=self.bucket, Key=key, Body=body_of(key))
                self.acknowledged.append(key)
            except (BotoCoreError, ClientError) as error:
                self.failed.append(f"{key}: {error}")


class Disks(WorldTest):
    NODES = 3

    def admin(self, node: cluster.Node, *words: str, timeout: float = 30.0) -> subprocess.CompletedProcess:
        return run_drumlin("admin", *words, node=node, timeout=timeout)

    def lose_disk(self, node: cluster.Node) -> None:
        node.kill()
        shutil.rmtree(node.data)

    def wait_until_all_have_it(self) -> None:
        """What the survivor has not got yet would be lost by right."""
        deadline = time.monotonic() + PATIENCE_S
        while True:
            applied = []
            for node in self.world.nodes:
                status = json.loads(self.admin(node, "status", "--json").stdout)
                applied.append({shard["shard"]: shard["applied"] for shard in status["shards"]})
            if applied[0] == applied[1] == applied[2]:
                return
            self.assertLess(time.monotonic(), deadline)
            time.sleep(0.2)

    def expect(self, node: int, bucket: str, keys: list[str]) -> None:
        s3 = self.world.s3(node, retries=10, timeout=10)
        for key in keys:
            self.assertTrue(s3.get_object(Bucket=bucket, Key=key)["Body"].read() == body_of(key), key)


class OneOfThree(Disks):
    def test_replaced_under_load(self) -> None:
        one, two, three = self.world.nodes
        bucket = self.bucket()
        writer = Writer(self, bucket)
        writer.start()
        time.sleep(2)

        for _ in range(3):  # shards tell a node's commands by its starts: the new disk must go on counting
            three.kill()
            three.start()
            self.world.cluster.wait_ready(nodes=[three])
        refused = self.admin(one, "replace", "3")
        self.assertEqual(refused.returncode, 1)
        self.assertIn("node 3 still runs on its disk", refused.stderr)

        self.lose_disk(three)
        three.start()
        self.assertTrue(three.wait_dead(PATIENCE_S), "an empty disk was let in by itself")
        self.assertIn("drumlin admin replace 3", three.log_tail())

        # Until all have been without a word from the old disk for some seconds the command says that it still runs.
        deadline = time.monotonic() + PATIENCE_S
        while True:
            with subprocess.Popen([BINARY, "admin", "replace", "3", "--config", one.config], text=True,
                                  stdout=subprocess.PIPE, stderr=subprocess.PIPE) as command:
                assert command.stdout is not None and command.stderr is not None
                first = command.stdout.readline()
                if first:
                    self.assertIn("The old disk of node 3 is refused from now on", first)
                    three.start()
                    rest, errors = command.communicate(timeout=PATIENCE_S)
                    break
                errors = command.stderr.read()
            self.assertIn("still runs on its disk", errors)
            self.assertLess(time.monotonic(), deadline)
            time.sleep(1)
        self.assertEqual(command.returncode, 0, errors)
        self.assertIn("32 of 32 shards have 3 good copies", rest)
        writer.ended.set()
        writer.join()
        self.assertEqual(writer.failed, [])
        self.assertGreater(len(writer.acknowledged), 20)

        # Its word counts, and it has everything: half of the majority is the new disk.
        self.world.cluster.wait_ready(nodes=[three])
        for number in range(20):
            self.world.s3(2, retries=1).put_object(Bucket=bucket, Key=f"by-3-{number}", Body=b"x")
        two.kill()
        self.expect(2, bucket, writer.acknowledged)
        two.start()
        self.world.cluster.wait_ready()


class OneOfTwo(Disks):
    NODES = 2

    def test_nothing_is_lost_with_it(self) -> None:
        bucket = self.bucket()
        self.s3.put_object(Bucket=bucket, Key="key-1", Body=body_of("key-1"))
        one, two = self.world.nodes
        self.lose_disk(two)
        time.sleep(10)
        with subprocess.Popen([BINARY, "admin", "replace", "2", "--config", one.config], text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as command:
            assert command.stdout is not None
            self.assertIn("The old disk of node 2 is refused from now on", command.stdout.readline())
            two.start()
            command.communicate(timeout=PATIENCE_S)
        self.assertEqual(command.returncode, 0)
        self.expect(1, bucket, ["key-1"])
        again = self.admin(one, "replace", "2")
        self.assertEqual(again.returncode, 1)
        self.assertIn("node 2 runs on a new disk already", again.stderr)


class OneAfterTheOther(Disks):
    SETTINGS = {"cluster.features": "23"}  # later, the two remaining voters go on by themselves

    def test_an_empty_disk_is_no_copy(self) -> None:
        bucket = self.bucket()
        keys = [f"key-{number}" for number in range(20)]
        for key in keys:
            self.s3.put_object(Bucket=bucket, Key=key, Body=body_of(key))
        self.wait_until_all_have_it()
        one, two, three = self.world.nodes
        self.lose_disk(three)
        time.sleep(10)
        self.order(one, "3")
        self.lose_disk(two)
        three.start()  # waits for node 2, with nothing on its disk
        time.sleep(10)
        refused = self.admin(one, "replace", "2")
        self.assertEqual(refused.returncode, 1, refused.stdout)
        self.assertIn("--accept-loss", refused.stderr)
        self.order(one, "2", "--accept-loss")
        two.start()
        self.world.cluster.wait_ready()
        for node in range(3):
            self.expect(node, bucket, keys)

    def order(self, node: cluster.Node, *words: str) -> None:
        """Without waiting for the copies."""
        with subprocess.Popen([BINARY, "admin", "replace", *words, "--config", node.config], text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as command:
            assert command.stdout is not None
            self.assertIn("is refused from now on", command.stdout.readline())
            command.kill()


class TwoOfThree(Disks):
    def test_a_survivor_becomes_a_cluster(self) -> None:
        bucket = self.bucket()
        keys = [f"key-{number}" for number in range(40)]
        for key in keys:
            self.s3.put_object(Bucket=bucket, Key=key, Body=body_of(key))
        self.wait_until_all_have_it()
        one, two, three = self.world.nodes
        for node in (two, three):
            self.lose_disk(node)

        # In place, with both others empty: only with the word that what they alone had is given up.
        time.sleep(10)
        refused = self.admin(one, "replace", "2", "3")
        self.assertEqual(refused.returncode, 1, refused.stdout)
        self.assertIn("--accept-loss", refused.stderr)

        one.kill()
        force = [BINARY, "force-new-cluster", "--config", one.config]
        looked = subprocess.run(force, check=False, capture_output=True, text=True, timeout=30)
        self.assertEqual(looked.returncode, 1)
        self.assertIn("What may be MISSING", looked.stdout)
        self.assertIn("Nothing was changed", looked.stdout)
        done = subprocess.run([*force, "--accept-loss"], check=False, capture_output=True, text=True, timeout=30)
        self.assertEqual(done.returncode, 0, done.stderr)
        for node in (one, two, three):
            node.start()
        self.world.cluster.wait_ready()
        for node in range(3):
            self.expect(node, bucket, keys)
        self.s3.put_object(Bucket=bucket, Key="after", Body=b"all is well")


if __name__ == "__main__":
    unittest.main(verbosity=2)

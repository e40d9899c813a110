"""Clients that write while nodes fail, and the check of what they were told."""

import hashlib
import subprocess
import threading
import time
import unittest

from botocore.exceptions import BotoCoreError, ClientError
from support.world import World, cluster

PATIENCE_S = 30.0
BUCKET = "ledger"


def body_of(key: str) -> bytes:
    """Every key's own bytes, some inline and some not."""
    return hashlib.shake_128(key.encode()).digest(100_000 if key.endswith("7") else 300)


class Writer(threading.Thread):
    """Puts one new key after another, and a counter that only grows; notes what was acknowledged."""

    def __init__(self, world: World, name: str) -> None:
        super().__init__(daemon=True)
        self.world, self.name = world, name
        self.acknowledged: list[tuple[float, str]] = []  # (time, key)
        self.counter = 0  # the last acknowledged value
        self.proposed = 0  # the last value that may have been written
        self.in_doubt: set[int] = set()  # values that nobody answered for: they may still be written, even late
        self.refused = 0
        self.unexpected: list[str] = []
        self.targets = list(range(len(world.nodes)))  # nodes that are not known to be dead
        self.ended = threading.Event()
        self.clients = [world.s3(node, retries=1, timeout=3) for node in range(len(world.nodes))]

    def run(self) -> None:
        number = 0
        while not self.ended.is_set():
            number += 1
            key = f"{self.name}/{number}"
            self.proposed = number
            client = self.clients[self.targets[number % len(self.targets)]]
            try:
                client.put_object(Bucket=BUCKET, Key=key, Body=body_of(key))
                self.acknowledged.append((time.monotonic(), key))
                client.put_object(Bucket=BUCKET, Key=f"{self.name}/counter", Body=str(number).encode())
                self.counter = number
            except ClientError as error:
                self.in_doubt.add(number)
                self.refused += 1
                if error.response["ResponseMetadata"]["HTTPStatusCode"] < 500:
                    self.unexpected.append(repr(error))
                time.sleep(0.02)
            except BotoCoreError:
                self.in_doubt.add(number)
                self.refused += 1
                time.sleep(0.02)

    def stop(self) -> None:
        self.ended.set()
        self.join(timeout=60)

    def wait_for_write_after(self, instant: float) -> float:
        while not self.acknowledged or self.acknowledged[-1][0] < instant:
            if time.monotonic() > instant + PATIENCE_S:
                raise AssertionError(f"{self.name}: no write succeeded within {PATIENCE_S:.0f} s")
            time.sleep(0.005)
        return next(at for at, _ in self.acknowledged if at >= instant) - instant


class Written(unittest.TestCase):
    SETTINGS: dict[str, str] = {}

    def setUp(self) -> None:
        self.world = World(nodes=3, settings=self.SETTINGS)
        self.world.failed = True  # until the test has come to its end
        self.addCleanup(self.world.close)
        self.world.__enter__()
        self.world.s3().create_bucket(Bucket=BUCKET)
        self.writers = [Writer(self.world, f"writer{i}") for i in range(3)]
        for writer in self.writers:
            writer.start()
            self.addCleanup(writer.ended.set)

    def let_them_write(self, seconds: float) -> None:
        now = time.monotonic()
        for writer in self.writers:
            writer.wait_for_write_after(now)
        time.sleep(seconds)

    def restart(self, nodes: list[cluster.Node]) -> None:
        for node in nodes:
            subprocess.run(node.restart_command(), shell=True, check=True, timeout=10)
        self.world.cluster.wait_ready(nodes=nodes)

    def verify(self) -> None:
        for _ in range(30):  # a busy machine needs longer for enough writes
            if sum(len(writer.acknowledged) for writer in self.writers) <= 30:
                self.let_them_write(0)
        for writer in self.writers:
            writer.stop()
            self.assertEqual(writer.unexpected, [])
        self.world.cluster.wait_ready()
        acknowledged = [key for writer in self.writers for _, key in writer.acknowledged]
        for number in range(3):
            s3 = self.world.s3(number)
            pages = s3.get_paginator("list_objects_v2").paginate(Bucket=BUCKET)
            listed = {item["Key"] for page in pages for item in page.get("Contents", [])}
            self.assertEqual(sorted(set(acknowledged) - listed), [], f"lost from the listing of node {number + 1}")
            for key in acknowledged[number::3]:
                self.assertTrue(s3.get_object(Bucket=BUCKET, Key=key)["Body"].read() == body_of(key), key)
            for writer in self.writers:
                value = int(s3.get_object(Bucket=BUCKET, Key=f"{writer.name}/counter")["Body"].read())
                if value not in writer.in_doubt:
                    self.assertGreaterEqual(value, writer.counter, "an acknowledged overwrite is gone")
                self.assertLessEqual(value, writer.proposed)
        refused = sum(writer.refused for writer in self.writers)
        print(f"{len(acknowledged)} writes acknowledged and found again, {refused} refused or unanswered", flush=True)
        self.assertGreater(len(acknowledged), 30)
        self.world.failed = False

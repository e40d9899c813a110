"""Restarts that follow the probes and `drumlin admin can-stop`."""

import contextlib
import json
import os
import random
import threading
import typing
import unittest
from collections.abc import Iterator

from support.files import KIB, MIB, QUICK, SMALL_CHUNKS, ask, await_coding
from support.health import WithHealth, probe
from support.world import World, cluster

from growing import admin, wait_until  # isort: skip

# What is written while each node is down. Taken out, as nodes warn of unknown DRUMLIN_ variables.
MISSED_BYTES = int(os.environ.pop("DRUMLIN_ROLLOUT_MB", "600")) * 1_000_000
MAINTENANCE = "/minio/health/cluster?maintenance=true"


class Clients:
    """Write and read without retries, through a load balancer that follows /health/ready."""

    def __init__(self, world: World, bucket: str) -> None:
        self.world, self.bucket = world, bucket
        self.s3 = [world.s3(at, retries=1, timeout=60) for at in range(len(world.nodes))]
        self.errors: list[str] = []
        self.requests = 0
        self.leaving: cluster.Node | None = None
        self.busy = threading.Lock()
        self.ended = threading.Event()
        self.thread = threading.Thread(target=self.run)

    def run(self) -> None:
        chance = random.Random(1)
        while not self.ended.wait(0.02):
            with self.busy:
                at = chance.randrange(len(self.s3))
                if self.world.nodes[at] is self.leaving or not self.world.nodes[at].ready():
                    continue
                key, body = f"live-{chance.randrange(50)}", chance.randbytes(chance.choice((100, 100, 2 * MIB)))
                try:
                    self.s3[at].put_object(Bucket=self.bucket, Key=key, Body=body)
                    if self.s3[at].get_object(Bucket=self.bucket, Key=key)["Body"].read() != body:
                        self.errors.append(f"node {at + 1}: {key} has other bytes")
                except Exception as error:
                    self.errors.append(f"node {at + 1}: {error}")
                self.requests += 2

    @contextlib.contextmanager
    def running(self) -> Iterator[typing.Self]:
        self.thread.start()
        try:
            yield self
        finally:
            self.ended.set()
            self.thread.join()

    def await_requests(self, count: int) -> None:
        goal = self.requests + count
        wait_until("clients are served", lambda: self.requests >= goal)


class Rollout(WithHealth):
    def log_ends(self, node: cluster.Node) -> list[int]:
        return [shard["last"] for shard in ask(self.world, "/v1/status", node.id - 1)["shards"]]

    def test_clients_get_no_error(self) -> None:
        self.start(World(3, {"cluster.shards": "8", "timers.reader_patience_ms": "2000"}))
        one, two, three = self.world.nodes
        gates: dict[cluster.Node, typing.Callable[[], object]] = {
            three: lambda: admin(one, "can-stop", 3, "--wait"),
            two: lambda: self.await_probe(two, MAINTENANCE, 200),
            one: lambda: self.await_probe(one, "/health/can-stop", 200)}
        body = self.chance.randbytes(4_000_000)
        previous, missed = one, [0] * 8
        with Clients(self.world, self.BUCKET).running() as clients:
            for node, await_turn in gates.items():
                await_turn()
                # On a fast machine, retries would hide a gate that opens too early.
                self.assertEqual([shard for shard, index in enumerate(self.log_ends(previous))
                                  if index < missed[shard]], [])
                clients.leaving = node
                with clients.busy:
                    pass
                self.stop(node)
                clients.await_requests(10)
                s3 = clients.s3[node.id % 3]
                for number in range(MISSED_BYTES // len(body)):
                    s3.put_object(Bucket=self.BUCKET, Key=f"missed-{number}", Body=body)
                    if number == MISSED_BYTES // len(body) // 2:
                        previous, missed = node, self.log_ends(self.world.nodes[node.id % 3])
                self.start_again(node)
                clients.leaving = None
            self.await_probe(one, "/health/caught-up", 200)
        self.assertEqual(clients.errors, [])
        self.done()

    def test_a_node_that_catches_up_is_ready_but_does_not_count(self) -> None:
        self.start(World(3, {"cluster.shards": "2"}))
        one, two, three = self.world.nodes
        self.stop(three)
        self.await_probe(two, "/health/can-stop", 503, "node 3 does not answer")
        admin(one, "can-stop", 3, "--wait")
        self.put(*[100 * KIB] * 100)
        # The leaders pass on old entries so slowly that this would take hours.
        self.stop(one, two)
        self.world.cluster.settings["limits.catch_up_bytes_per_s"] = "1000"
        for node in (one, two):
            node.write_config()
        self.start_again(one, two, three)
        self.assertEqual(probe(three, "/health/caught-up")[0], 503)
        self.await_probe(two, "/health/can-stop", 503, "node 3 is not known to have caught up")
        self.assertEqual(probe(two, MAINTENANCE)[0], 412)
        self.assertEqual(admin(one, "can-stop", 2, check=False).returncode, 1)
        self.await_probe(three, "/health/can-stop", 200)
        self.await_probe(three, "/health/ready", 200)
        self.read_all(node=2)
        self.assertEqual(probe(three, "/health/caught-up")[0], 503)
        self.done()

    def test_coded_bodies_stay_readable(self) -> None:
        # With five copies every shard survives two stops, but two of five nodes may have three slots.
        self.start(World(5, {**QUICK, **SMALL_CHUNKS}))
        nodes = self.world.nodes
        admin(nodes[0], "replicas", 5)
        self.put(*[200 * KIB] * 12)
        admin(nodes[0], "coding", "4+2", "--now")
        await_coding(self.world, coded_bodies=12, degraded_bodies=0)
        self.await_healthy(nodes[0])
        double = max(json.loads(admin(nodes[0], "cluster", "--json").stdout)["nodes"], key=lambda each: each["slots"])
        first = nodes[double["id"] - 1]
        second = next(node for node in nodes if node is not first)
        admin(first, "can-stop", "--wait")
        self.stop(first)
        self.await_probe(second, "/health/can-stop", 503, "would have too few fragments")
        self.assertNotIn("would stop", probe(second, "/health/can-stop")[1])
        self.start_again(first)
        admin(second, "can-stop", "--wait")
        self.done()

    def test_a_single_node_does_not_wait(self) -> None:
        self.start(World(1, {"cluster.shards": "2"}))
        node = self.world.nodes[0]
        done = admin(node, "can-stop", "--wait", "--delay", 1, check=False)
        self.assertEqual(done.returncode, 1)
        self.assertIn("2 shards have no majority without it", done.stdout)
        self.assertIn("this cluster has no node 9", admin(node, "can-stop", 9, "--wait", check=False).stderr)
        self.assertEqual(admin(node, "can-stop", 0, check=False).returncode, 2)
        self.await_probe(node, "/health/caught-up", 200)
        self.done()


if __name__ == "__main__":
    unittest.main()

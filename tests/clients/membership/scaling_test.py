"""A cluster grows and shrinks under load, and refuses what would endanger its data."""

import base64
import json
import os
import random
import shutil
import socket
import subprocess
import threading
import typing
import unittest
import urllib.error
import urllib.request
from collections.abc import Callable

from support.program import run_drumlin
from support.world import World

from growing import JoinedNode, Json, admin, await_rest, join, token, view, wait_until  # isort: skip

SETTINGS = {"cluster.shards": "64", "timers.leader_balance_ms": "500", "storage.inline_bytes": "65536",
            "storage.chunk_bytes": "65536"}
SIZES = (0, 300, 40_000, 300_000)
ACCOUNTS = [f"account-{number}" for number in range(8)]


def call(world: World, node: typing.Any, method: str, path: str, body: Json | None = None) -> list[Json]:
    """The lines of an answer of the API. It is not repeated: any error is the test's."""
    keys = world.cluster.keys
    user = base64.b64encode(f"{keys['access_key']}:{keys['secret_key']}".encode()).decode()
    request = urllib.request.Request(node.api + path, json.dumps(body).encode() if body else None,
                                     {"Authorization": "Basic " + user}, method=method)
    with world.open(request) as answer:
        return [json.loads(line) for line in answer.read().splitlines()]


class Traffic:
    """Clients behind a load balancer: S3 with default retries, transactions, a watcher and a backup."""

    def __init__(self, world: World) -> None:
        self.world = world
        self.serving = [world.nodes[0]]
        self.in_use: dict[str, typing.Any] = {}
        self.errors: list[str] = []
        self.rounds: dict[str, int] = {}
        self.objects: dict[str, bytes] = {}
        self.writes: list[str] = []
        self.changes: list[str] = []
        self.chance = random.Random(1)
        self.clients: dict[int, typing.Any] = {}
        self.backup = os.path.join(world.directory, "backup")
        self.ended = threading.Event()
        first = world.nodes[0]
        self.s3(first).create_bucket(Bucket="load")
        call(world, first, "PUT", "/v1/kv/bank")
        self.transact(first, writes=[{"key": key, "value": "100"} for key in ACCOUNTS])
        self.cursor = call(world, first, "GET", "/v1/changes?bucket=load")[-1]["next"]
        works = (self.write_and_read, self.transfer, self.follow, self.back_up)
        self.threads = [threading.Thread(target=self.repeat, args=(work,), daemon=True) for work in works]
        for thread in self.threads:
            thread.start()

    def s3(self, node: typing.Any) -> typing.Any:
        if node.id not in self.clients:
            self.clients[node.id] = self.world.s3(node.id - 1)
        return self.clients[node.id]

    def repeat(self, work: Callable[[typing.Any], None]) -> None:
        name = work.__name__
        while not self.ended.wait(0.01):
            node = self.in_use[name] = self.chance.choice(self.serving)
            try:
                if node in self.serving:
                    work(node)
                    self.rounds[name] = self.rounds.get(name, 0) + 1
            except Exception as error:  # noqa: BLE001
                body = error.read() if isinstance(error, urllib.error.HTTPError) else ""
                self.errors.append(f"{name} through node {node.id}: {error!r} {body!r}")
            self.in_use[name] = None

    def take_out(self, node: typing.Any) -> None:
        self.serving = [each for each in self.serving if each is not node]
        wait_until("its requests end", lambda: node not in list(self.in_use.values()))

    def write_and_read(self, node: typing.Any) -> None:
        key = f"key-{self.chance.randrange(200)}"
        if key in self.objects:
            assert self.s3(node).get_object(Bucket="load", Key=key)["Body"].read() == self.objects[key], key
        body = self.chance.randbytes(self.chance.choice(SIZES))
        self.s3(node).put_object(Bucket="load", Key=key, Body=body)
        self.objects[key] = body
        self.writes.append(key)

    def transact(self, node: typing.Any, **parts: list[Json]) -> Json:
        return call(self.world, node, "POST", "/v1/transactions", {"namespace": "bank", **parts})[0]

    def transfer(self, node: typing.Any) -> None:
        reads = self.transact(node, reads=[{"key": key} for key in ACCOUNTS])["reads"]
        assert sum(int(read["value"]) for read in reads) == 100 * len(ACCOUNTS), reads
        pair = zip(self.chance.sample(range(len(ACCOUNTS)), 2), (1, -1), strict=True)
        self.transact(node, writes=[
            {"key": ACCOUNTS[i], "version": reads[i]["version"], "value": str(int(reads[i]["value"]) + amount)}
            for i, amount in pair])

    def follow(self, node: typing.Any) -> None:
        *changes, last = call(self.world, node, "GET", f"/v1/changes?bucket=load&wait=1&after={self.cursor}")
        self.changes += [change["key"] for change in changes]
        self.cursor = last["next"]

    def back_up(self, node: typing.Any) -> None:
        done = run_drumlin("backup", self.backup, node=node, timeout=120)
        assert done.returncode == 0, done.stderr
        self.ended.wait(1)

    def end(self) -> None:
        self.ended.set()
        for thread in self.threads:
            thread.join(150)


class UnderLoad(unittest.TestCase):
    def setUp(self) -> None:
        self.world = self.enterContext(World(1, SETTINGS))
        self.world.failed = True
        self.traffic = Traffic(self.world)
        self.addCleanup(self.traffic.end)

    def grow_to(self, count: int) -> None:
        while len(self.world.nodes) < count:
            self.traffic.serving = [*self.traffic.serving, join(self.world.cluster, self.world.nodes[-1])]
        await_rest(self.world.nodes[0], count)

        def even(what: str, total: int) -> bool:
            return all(abs(node[what] - total / count) <= 1 for node in view(self.world.nodes[0])["nodes"])

        wait_until("even replicas and leaders", lambda: even("replicas", 3 * 64) and even("leaders", 64))

    def take_away(self, node: typing.Any) -> None:
        last = self.world.nodes[-1]
        self.assertIn(f"Node {node.id} is empty", admin(last, "drain", node.id).stdout)
        self.traffic.take_out(node)
        admin(last, "remove", node.id)
        self.assertTrue(node.wait_dead(30))
        self.assertEqual(node.child.wait(), 0)
        shutil.rmtree(node.data)

    def test_one_three_five_three_one(self) -> None:
        nodes, traffic = self.world.nodes, self.traffic
        wait_until("the first node has data", lambda: len(traffic.writes) > 50)
        self.grow_to(3)
        self.grow_to(5)
        self.take_away(nodes[0])
        self.take_away(nodes[1])
        self.assertIn("3 copies need 3 nodes", admin(nodes[4], "drain", 3, check=False).stderr)
        admin(nodes[4], "replicas", 1)
        self.take_away(nodes[2])
        self.take_away(nodes[3])
        traffic.end()
        self.assertEqual(traffic.errors, [])
        self.assertEqual(len(traffic.rounds), 4)

        last = nodes[4]
        last.kill()
        last.start()
        self.world.cluster.wait_ready(nodes=[last])
        traffic.transfer(last)
        traffic.back_up(last)

        def has_followed() -> bool:
            traffic.follow(last)
            return len(traffic.changes) >= len(traffic.writes)

        wait_until("the watcher has all changes", has_followed)
        self.assertEqual(sorted(traffic.changes), sorted(traffic.writes))
        run_drumlin("restore", traffic.backup, "--bucket", "load=restored", node=last, check=True, timeout=120)
        for bucket in ("load", "restored"):
            for key, body in traffic.objects.items():
                self.assertEqual(traffic.s3(last).get_object(Bucket=bucket, Key=key)["Body"].read(), body)
        admin(last, "verify", "--deep")
        self.world.failed = False


class Commands(unittest.TestCase):
    def start(self, nodes: int, settings: dict[str, str] | None = None) -> typing.Any:
        self.world = self.enterContext(World(nodes, {"cluster.shards": "16", **(settings or {})}))
        self.s3 = self.world.s3()
        self.s3.create_bucket(Bucket="kept")
        for number in range(20):
            self.s3.put_object(Bucket="kept", Key=str(number), Body=b"%d" % number)
        return self.world.nodes[0]

    def check_objects(self, node: typing.Any) -> None:
        s3 = self.world.s3(node.id - 1)
        for number in range(20):
            self.assertEqual(s3.get_object(Bucket="kept", Key=str(number))["Body"].read(), b"%d" % number)

    def assert_refused(self, reason: str, node: typing.Any, *words: object) -> None:
        done = admin(node, *words, check=False)
        self.assertEqual(done.returncode, 1)
        self.assertIn(reason, done.stderr)

    def assert_cannot_join(self, reason: str, words: str, settings: dict[str, str] | None = None) -> None:
        node = JoinedNode(self.world.cluster, self.world.nodes[0], words, settings or {})
        done = subprocess.run(node.command(), capture_output=True, text=True, timeout=60, check=False)
        self.assertEqual(done.returncode, 1)
        self.assertIn(reason, done.stderr)

    def test_a_join_needs_a_fresh_token_and_fitting_settings(self) -> None:
        first = self.start(1)
        words = token(first)
        self.assert_cannot_join("48 hexadecimal digits", "nonsense")
        self.assert_cannot_join("not of this cluster", words[:16] + "0" * 32)
        self.assert_cannot_join("feature level", words, {"cluster.features": "11"})
        self.assert_cannot_join("node.region differs", words, {"node.region": "eu-west-1"})
        # A refusal does not use up the token, and neither does the way in which it was pasted.
        node = JoinedNode(self.world.cluster, first, words.upper() + "\r\n", {})
        self.world.nodes.append(node)
        node.start()
        self.world.cluster.wait_ready()
        self.assert_cannot_join("was used or has expired", words)
        self.check_objects(node)

    def test_a_joining_node_says_what_it_waits_for(self) -> None:
        first = self.start(1)
        node = JoinedNode(self.world.cluster, first, token(first), {})
        self.world.nodes.append(node)
        first.kill()
        node.start()
        wait_until("an attempt has failed", lambda: "will be tried again" in node.log_tail())
        self.assert_refused("joining: cannot join", first, "status", "--set", f"ports.api={node.api_port}")
        self.assertEqual(call(self.world, node, "GET", "/health/live"), [{"live": True}])
        first.start()
        self.world.cluster.wait_ready()
        self.check_objects(node)

    def test_dangerous_commands_are_refused(self) -> None:
        first = self.start(3)
        wait_until("the first start ends", lambda: view(first)["version"] == 1)
        self.assert_refused("3 copies need 3 nodes", first, "drain", 2)
        self.assert_refused("drumlin admin drain 2", first, "remove", 2)
        self.assert_refused("has no node 9", first, "drain", 9)
        self.assert_refused("5 copies need 5 active nodes", first, "replicas", 5)
        self.assert_refused("must be 1, 3 or 5", first, "replicas", 2)
        self.assert_refused("has a replica of shard 0 already", first, "move", 0, 1, 2)
        self.assertEqual(view(first)["version"], 1)

    def test_moves_can_be_planned_made_by_hand_and_undone(self) -> None:
        first = self.start(3)
        admin(first, "balance", "off")
        fourth = join(self.world.cluster, first)
        self.assertRegex(admin(first, "balance", "--dry-run").stdout, r"(?s)shard \d+: nodes 1,2,3 -> .*12 shards")
        self.assertEqual(view(first)["nodes"][3]["replicas"], 0)
        admin(fourth, "move", 0, 1, 4)
        self.assertEqual(view(first)["shards"][0]["voters"], [2, 3, 4])
        admin(first, "balance")
        admin(first, "drain", 2)
        admin(first, "resume", 2)
        self.assertEqual([node["replicas"] for node in await_rest(first, 4)["nodes"]], [12] * 4)
        self.check_objects(fourth)

    def test_plans_count_older_versions_and_unfinished_uploads(self) -> None:
        node = self.start(3, {"cluster.shards": "4"})
        admin(node, "replicas", 1)
        self.s3.put_bucket_versioning(Bucket="kept", VersioningConfiguration={"Status": "Enabled"})
        upload = self.s3.create_multipart_upload(Bucket="kept", Key="k")["UploadId"]
        self.s3.upload_part(Bucket="kept", Key="k", UploadId=upload, PartNumber=1, Body=bytes(20_000))
        for size in (1000, 100):
            self.s3.put_object(Bucket="kept", Key="k", Body=bytes(size))
        wait_until("the objects are counted", lambda: sum(each["bytes"] for each in view(node)["shards"]) == 130)
        plan = json.loads(admin(node, "replicas", 3, "--dry-run", "--json").stdout)
        self.assertEqual(plan["bytes_left"], 2 * 21_130)

    def test_a_dead_node_is_emptied_and_stays_out_after_its_removal(self) -> None:
        first = self.start(3, {"cluster.dead_after_ms": "2000"})
        join(self.world.cluster, first)
        await_rest(first, 4)
        dead = self.world.nodes[1]
        dead.kill()
        self.assertEqual(await_rest(first, 3)["nodes"][1]["state"], "dead")
        self.world.nodes[2].kill()
        self.check_objects(first)
        admin(first, "remove", 2)
        dead.start()
        self.assertTrue(dead.wait_dead(30))
        self.assertIn("was removed from the cluster", dead.log_tail())

    def test_a_replica_without_a_vote_reports_its_lost_state(self) -> None:
        first = self.start(1)
        second = join(self.world.cluster, first)
        wait_until("it is full", lambda: view(second)["nodes"][1]["replicas"] == 16 and not view(second)["moves_left"])
        self.world.cluster.stop()
        shutil.rmtree(os.path.join(second.data, "node-1", "kv"))
        second.start()
        wait_until("it answers", lambda: bool(admin(second, "status", "--json", check=False).stdout))

        def losses() -> set[str | None]:
            return {shard.get("lost") for shard in call(self.world, second, "GET", "/v1/status")[0]["shards"]}

        self.assertEqual(losses(), {"the key-value store"})
        first.start()
        wait_until("it is restored", lambda: losses() == {None})

    def test_five_copies_survive_two_lost_nodes(self) -> None:
        first = self.start(5)
        admin(first, "replicas", 5)
        for node in self.world.nodes[:2]:
            node.kill()
        self.check_objects(self.world.nodes[4])

    def test_the_survivor_of_a_grown_cluster_starts_a_new_one(self) -> None:
        first = self.start(1)
        join(self.world.cluster, first)
        survivor = join(self.world.cluster, first)
        await_rest(first, 3)
        self.world.cluster.stop()
        run_drumlin("force-new-cluster", "--accept-loss", node=survivor, check=True)
        survivor.start()
        self.world.cluster.wait_ready(nodes=[survivor])
        self.check_objects(survivor)
        self.check_objects(join(self.world.cluster, survivor))
        self.assertEqual([node["id"] for node in await_rest(survivor, 2)["nodes"]], [3, 4])


class Relay(threading.Thread):
    """Forwards connections to a port of the test's own node, and keeps what passes."""

    def __init__(self, port: int) -> None:
        super().__init__(daemon=True)
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.port = port
        self.seen = bytearray()

    def run(self) -> None:
        while True:
            try:
                one = self.listener.accept()[0]
            except OSError:
                return
            try:
                other = socket.create_connection(("127.0.0.1", self.port))
            except OSError:
                one.close()
                continue
            for pair in ((one, other), (other, one)):
                threading.Thread(target=self.forward, args=pair, daemon=True).start()

    def forward(self, source: socket.socket, sink: socket.socket) -> None:
        try:
            while data := source.recv(1 << 16):
                self.seen += data
                sink.sendall(data)
        except OSError:
            pass
        sink.close()


class Encryption(unittest.TestCase):
    def is_readable_between_nodes(self, settings: dict[str, str]) -> bool:
        secret = b"a body that only the nodes may read"
        world = World(2, {"cluster.shards": "1", **settings})
        self.addCleanup(world.close)
        relay = Relay(world.nodes[1].peer_port)
        self.addCleanup(relay.listener.close)
        relay.start()
        for node in world.nodes:
            node.write_config()
        with open(world.nodes[0].config, "r+", encoding="utf-8") as file:
            text = file.read().replace(f":{relay.port}\"", f":{relay.listener.getsockname()[1]}\"")
            file.seek(0)
            file.write(text)
        for node in world.nodes:
            node.start()
        world.cluster.wait_ready()
        world.s3().create_bucket(Bucket="private")
        world.s3().put_object(Bucket="private", Key="key", Body=secret)
        return secret in relay.seen

    def test_nodes_encrypt_by_default(self) -> None:
        self.assertTrue(self.is_readable_between_nodes({"cluster.tls": "false"}))
        self.assertFalse(self.is_readable_between_nodes({}))


if __name__ == "__main__":
    unittest.main()

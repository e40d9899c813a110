"""Upgrades a cluster of an earlier release to this build, node by node, under load.

    build/venv/bin/python tests/releases/upgrade_test.py [COMMIT] [unittest's options]

tools/release-binary builds COMMIT, the first release unless named, if it has not done so before.

The clients do what a load balancer does for them: a node that is about to stop gets no new
requests. They compare every answer with what they were told before. An error must be a 503, which
says that the write was not done, and must not go on for longer than PATIENCE_S at any client.
"""

from __future__ import annotations

import hashlib
import os
import random
import re
import subprocess
import sys
import threading
import time
import unittest
from collections.abc import Callable

import botocore.exceptions
import grown
from botocore.exceptions import ClientError
from contents import Json, Store, differences, everywhere, log_of, read, wait_until, wrong_usage
from fill import body_of
from later_features import level_of, lines, read_features
from make import SETTINGS as SMALL
from make import fill_all, has_features
from support.files import body_files
from support.world import BINARY, REGION, ROOT, World, new_client

import growing  # isort: skip

FIRST = "7975b42"
JOINS = 12  # the feature level
APPENDS = 20
old_binary = ""  # set below
CLIENTS = 6
PATIENCE_S = 2.0  # with errors
SLOWEST_S = 5.0  # one operation; new leaders take about a second
LOAD_S = 2.0  # between two steps
KEYS = 12
SIZES = (0, 300, 5000, 40_001, 300_000)  # from 32 KiB on, a body is a segment of its message
SETTINGS = {
    "cluster.shards": "32",
    "storage.inline_bytes": "65536",
    "storage.chunk_bytes": "65536",
    "limits.least_part_bytes": "1",
    "timers.audit_ms": "1000",  # the replicas of both builds are compared all the time
}


class Client(threading.Thread):
    """Has keys of its own, so it knows what each must hold: a 503 changes nothing."""

    def __init__(self, store: World, number: int, serving: set[int]) -> None:
        super().__init__(daemon=True)
        self.chance = random.Random(number)
        self.own = f"client-{number}"
        self.serving = serving  # numbers of nodes, shared by all clients
        self.asks: int | None = None
        self.request_id = ""
        self.nodes = [store.s3(node, retries=1) for node in range(len(store.nodes))]
        for node in self.nodes:
            node.meta.events.register("before-sign.s3.PutObject", self.name_request)
        self.holds: dict[str, bytes] = {}  # what was acknowledged
        self.done = 0
        self.refused = 0
        self.wrong: list[str] = []
        self.slowest = 0.0
        self.longest = 0.0  # from a first error to the next success
        self.ended = threading.Event()

    def name_request(self, request: Json, **_: Json) -> None:
        if self.request_id:
            request.headers["x-drumlin-request-id"] = self.request_id

    def node(self) -> Json:
        """Any node that serves. Who removes one from `serving` waits until no client asks it."""
        while True:
            self.asks = self.chance.choice(sorted(self.serving))
            if self.asks in self.serving:
                return self.nodes[self.asks]

    def run(self) -> None:
        works: list[Callable[[str], None]] = [self.put, self.put, self.get, self.get, self.delete]
        works += [self.list, self.upload, self.create, self.bucket]
        failing_since: float | None = None
        while not self.ended.is_set():
            work = self.chance.choice(works)
            key = f"{self.own}/{self.chance.randrange(KEYS)}"
            began = time.monotonic()
            try:
                work(key)
                self.done += 1
                succeeded = True
            except (botocore.exceptions.BotoCoreError, ClientError, AssertionError) as error:
                succeeded = False
                if isinstance(error, ClientError) and status_of(error) == 503:
                    self.refused += 1
                else:
                    self.wrong.append(f"{work.__name__} {key} by node {self.asks}: {error!r}")
            self.asks = None
            now = time.monotonic()
            self.slowest = max(self.slowest, now - began)
            if not succeeded or failing_since is not None:
                failing_since = began if failing_since is None else failing_since
                self.longest = max(self.longest, now - failing_since)
            if succeeded:
                failing_since = None

    def put(self, key: str) -> None:
        body = self.chance.randbytes(self.chance.choice(SIZES))
        self.node().put_object(Bucket="load", Key=key, Body=body)
        self.holds[key] = body

    def get(self, key: str) -> None:
        try:
            body = self.node().get_object(Bucket="load", Key=key)["Body"].read()
        except ClientError as error:
            if status_of(error) != 404:
                raise
            body = None
        assert body == self.holds.get(key), f"{brief(body)} instead of {brief(self.holds.get(key))}"

    def delete(self, key: str) -> None:
        self.node().delete_object(Bucket="load", Key=key)
        self.holds.pop(key, None)

    def list(self, _: str) -> None:
        answer = self.node().list_objects_v2(Bucket="load", Prefix=self.own + "/")
        found = {item["Key"]: item["Size"] for item in answer.get("Contents", [])}
        assert found == {key: len(body) for key, body in self.holds.items()}, found

    def create(self, key: str) -> None:
        """Only if there is no such object. A retry by any node gets the first answer."""
        self.request_id = f"{self.own} {self.done}"
        body = self.chance.randbytes(500)
        answers = []
        try:
            for _ in range(2):
                try:
                    answer = self.node().put_object(
                        Bucket="load", Key=key, Body=body, IfNoneMatch="*"
                    )
                    answers.append(answer["ResponseMetadata"]["HTTPHeaders"]["x-drumlin-version"])
                except ClientError as error:
                    if status_of(error) != 412:
                        raise
                    answers.append("refused")
                if answers == ["refused"]:
                    assert key in self.holds, "refused, but there was no such object"
                elif len(answers) == 1:
                    assert key not in self.holds, "done, but there was such an object"
                    self.holds[key] = body
        finally:
            self.request_id = ""
        assert answers[0] == answers[1], answers

    def upload(self, key: str) -> None:
        """In parts, each step by any node."""
        which = {"Bucket": "load", "Key": key}
        which["UploadId"] = self.node().create_multipart_upload(**which)["UploadId"]
        body = self.chance.randbytes(100_000)
        parts = []
        for number, part in ((1, body[:80_000]), (2, body[80_000:])):
            tag = self.node().upload_part(**which, PartNumber=number, Body=part)["ETag"]
            parts.append({"PartNumber": number, "ETag": tag})
        self.node().complete_multipart_upload(**which, MultipartUpload={"Parts": parts})
        self.holds[key] = body

    def bucket(self, _: str) -> None:
        """Makes and deletes one. After a 503, some steps may already have been done."""
        for operation, already in (("create_bucket", 409), ("delete_bucket", 404)):
            try:
                getattr(self.node(), operation)(Bucket=self.own)
            except ClientError as error:
                if not self.refused or status_of(error) != already:
                    raise


def status_of(error: ClientError) -> int:
    return error.response["ResponseMetadata"]["HTTPStatusCode"]


def brief(body: bytes | None) -> str:
    if body is None:
        return "nothing"
    return f"{len(body)} bytes {hashlib.sha256(body).hexdigest()[:8]}"


def errors_in(store: Store) -> list[str]:
    lines = [line for node in store.nodes for line in log_of(node).splitlines()]
    return [line for line in lines if '"level":"error"' in line]


def compared(store: Store, node: int) -> int:
    """How often all replicas of a shard that this node leads were found equal."""
    found = re.search(
        r"^drumlin_audit_agreed_total (\d+)$",
        store.fetch("GET", "/metrics", node=node),
        re.MULTILINE,
    )
    return int(found.group(1)) if found else 0


class Upgrade(unittest.TestCase):
    """All nodes are replaced under load."""

    def setUp(self) -> None:
        self.store = Store(old_binary, 3, SETTINGS)
        self.store.failed = True  # until the test has come to its end
        self.addCleanup(self.store.close)
        self.store.start()
        self.store.client().create_bucket(Bucket="load")
        self.serving = {0, 1, 2}
        self.clients = [Client(self.store, number, self.serving) for number in range(CLIENTS)]
        for client in self.clients:
            self.addCleanup(client.ended.set)
            client.start()

    def let_them_work(self) -> None:
        """For LOAD_S, and until each client has had some answers."""
        goals = {client: client.done + 10 for client in self.clients}
        end = time.monotonic() + LOAD_S

        def enough() -> bool:
            return time.monotonic() > end and all(c.done >= goal for c, goal in goals.items())

        wait_until(enough, "a client gets no answers")

    def restart(self, number: int, binary: str, level: str | None = None) -> None:
        """As docs/OPERATING.md says: out of the load balancer, new program, wait until ready.
        `level`: of cluster.features, which early releases do not know."""
        self.serving.remove(number)
        wait_until(lambda: all(c.asks != number for c in self.clients), "a request does not end")
        node = self.store.nodes[number]
        began = time.monotonic()
        node.signal(15)
        self.assertTrue(node.wait_dead(30))
        assert node.child is not None
        self.assertEqual(node.child.returncode, 0)
        node.binary = binary
        self.store.cluster.settings = SETTINGS | ({"cluster.features": level} if level else {})
        node.write_config()
        node.start()
        self.store.cluster.wait_ready()
        print(f"node {number + 1} restarted in {time.monotonic() - began:.2f} s", flush=True)
        self.serving.add(number)

    def verify(self) -> None:
        for client in self.clients:
            client.ended.set()
        for client in self.clients:
            client.join(60)
        longest = max(client.longest for client in self.clients)
        slowest = max(client.slowest for client in self.clients)
        print(
            f"{sum(client.done for client in self.clients)} operations done, "
            f"{sum(client.refused for client in self.clients)} refused with 503, "
            f"for {longest:.2f} s at most; "
            f"the slowest took {slowest:.2f} s",
            flush=True,
        )
        self.assertEqual([line for client in self.clients for line in client.wrong], [])
        self.assertLess(longest, PATIENCE_S)
        self.assertLess(slowest, SLOWEST_S)
        for client in self.clients:
            self.assertGreater(len(client.holds), 0)
            for node in client.nodes:
                client.nodes = [node]
                client.serving = {0}
                client.list("")
                for number in range(KEYS):
                    client.get(f"{client.own}/{number}")
        self.assertEqual(self.store.verify(), [])
        self.assertEqual(errors_in(self.store), [])
        self.assertGreater(sum(compared(self.store, node) for node in range(3)), 0)
        self.store.failed = False

    def test_node_by_node(self) -> None:
        self.let_them_work()
        for number in range(3):
            self.restart(number, BINARY)
            self.let_them_work()
            self.list_what_early_releases_do_not_have()
            if number < 2 and level_of(old_binary) < APPENDS:
                self.expect_refused_append()
        newest = level_of(BINARY)
        wait_until(lambda: self.levels() == {newest}, "a shard stays at an earlier feature level")
        s3 = self.store.client(node=0)
        s3.put_object(Bucket="load", Key="cold/0", Body=b"y", WriteOffsetBytes=1)
        self.assertEqual(s3.get_object(Bucket="load", Key="cold/0")["Body"].read(), b"xy")
        self.verify()
        self.assertEqual(wrong_usage(self.store), [])

    def expect_refused_append(self) -> None:
        s3 = self.store.s3(0, retries=1)
        with self.assertRaisesRegex(ClientError, "(?i)upgrade|feature level"):
            s3.put_object(Bucket="load", Key="cold/0", Body=b"y", WriteOffsetBytes=1)
        self.assertEqual(s3.get_object(Bucket="load", Key="cold/0")["Body"].read(), b"x")

    def test_the_cluster_grows_after_its_last_node_is_upgraded(self) -> None:
        self.let_them_work()
        nodes = self.store.nodes
        for number in range(3):
            self.restart(number, BINARY)
            refused = growing.admin(nodes[0], "token", check=False).returncode != 0
            self.assertEqual(refused, number < 2 and level_of(old_binary) < JOINS)
        growing.join(self.store.cluster, nodes[0])
        growing.admin(nodes[3], "drain", 1)
        self.assertEqual([node["replicas"] for node in growing.view(nodes[0])["nodes"]], [0, 32, 32, 32])
        self.let_them_work()
        self.verify()

    def list_what_early_releases_do_not_have(self) -> None:
        """Storage classes, through every node."""
        keys = [f"cold/{number}" for number in range(10)]
        for key in keys:
            self.store.client(node=0).put_object(
                Bucket="load", Key=key, Body=b"x", StorageClass="STANDARD_IA"
            )
        for node in range(3):
            listed = self.store.client(node=node).list_objects_v2(Bucket="load", Prefix="cold/")
            self.assertEqual([item["Key"] for item in listed["Contents"]], keys)

    def levels(self) -> set[int]:
        status = [self.store.api("GET", "/v1/status", node=node) for node in range(3)]
        return {shard["feature_level"] for node in status for shard in node["shards"]}

    def test_the_way_back_until_the_last_node(self) -> None:
        self.let_them_work()
        for number, binary in ((0, BINARY), (1, BINARY), (0, old_binary), (1, old_binary)):
            self.restart(number, binary)
            self.let_them_work()
        self.verify()

    def test_the_way_back_after_the_last_node(self) -> None:
        """It stays open while cluster.features holds the level of the earlier release."""
        self.let_them_work()
        for number in range(3):
            self.restart(number, BINARY, str(level_of(old_binary)))
            self.let_them_work()
        for number in range(3):
            self.restart(number, old_binary)
            self.let_them_work()
        self.verify()


class Snapshots(unittest.TestCase):
    """A node that was away for longer than the log reaches back gets snapshots."""

    def test_from_either_build_to_the_other(self) -> None:
        with Store(old_binary, 3, SMALL) as store:
            known = fill_all(store)
            for number, binary in ((2, BINARY), (1, BINARY), (0, old_binary), (2, old_binary)):
                self.come_back(store, number, binary)
                holds = [read(store, known["secrets"], node) for node in range(3)]
                if "cursor" in known:
                    for node in range(3):
                        holds[node]["features"] = read_features(store, node)
                self.assertEqual(differences(holds[0], holds[1]), [])
                self.assertEqual(differences(holds[0], holds[2]), [])
            self.assertEqual(store.verify(), [])
            self.assertEqual(errors_in(store), [])

    def come_back(self, store: Store, number: int, binary: str) -> None:
        def sent() -> int:
            return sum(log_of(node).count("sending a snapshot") for node in store.nodes)

        node, before = store.nodes[number], sent()
        node.kill()
        s3 = store.client(node=(number + 1) % 3)
        for count in range(100):
            body = body_of(f"{number} {count}", 20_000 if count % 4 == 0 else 3000)
            s3.put_object(Bucket="root-s", Key=f"while {number} was away/{count % 20}", Body=body)
        node.binary = binary
        node.start()
        wait_until(lambda: everywhere(store), "the node does not catch up")
        self.assertGreater(sent(), before)


class GrownAndCoded(unittest.TestCase):
    """Both builds code, read and rebuild each other's fragments, and hand over their slots."""

    def setUp(self) -> None:
        if level_of(old_binary) < grown.LEVEL:
            self.skipTest("the release has no erasure coding")
        settings = SMALL | {"timers.reader_patience_ms": "2000"}
        self.store = grown.GrownStore(old_binary, settings, kept_ports=False)
        self.enterContext(self.store)
        self.store.failed = True  # until the test has come to its end
        self.store.client().create_bucket(Bucket="coded")
        self.holds: dict[str, bytes] = {}
        self.write(0)
        self.store.grow()

    def write(self, *nodes: int) -> None:
        for node in nodes * 3:
            key = str(len(self.holds))
            self.holds[key] = random.Random(key).randbytes(40_001)
            self.store.client(node=node).put_object(Bucket="coded", Key=key, Body=self.holds[key])

    def read_all(self, *nodes: int) -> None:
        for node in nodes:
            for key, body in self.holds.items():
                found = self.store.client(node=node).get_object(Bucket="coded", Key=key)["Body"].read()
                self.assertEqual(brief(found), brief(body), f"{key} by node {node + 1}")

    def restart(self, number: int, binary: str, strays_stay: bool = False) -> None:
        """The others decode meanwhile, and afterwards rebuild the fragments that it has lost."""
        store, node = self.store, self.store.nodes[number]
        node.signal(15)
        self.assertTrue(node.wait_dead(60))
        self.read_all(*(other for other in range(len(store.nodes)) if other != number))
        for path in body_files(*node.drives)[::2]:
            path.unlink()
        node.binary = binary
        node.start()
        store.cluster.wait_ready()
        self.write(0, 1, 2)
        store.code(strays_stay)
        self.read_all(number)

    def test_node_by_node_with_a_step_back_and_a_join(self) -> None:
        store = self.store
        for number, binary in ((2, BINARY), (0, BINARY), (2, old_binary)):
            self.restart(number, binary)
        store.join(BINARY)
        growing.admin(store.nodes[0], "drain", 2)
        self.assertEqual(growing.view(store.nodes[0])["nodes"][1]["slots"], 0)
        self.restart(1, BINARY, strays_stay=True)  # an old leader cannot confirm that they are duplicates
        self.restart(2, BINARY)

        def upgraded() -> bool:
            shards = store.api("GET", "/v1/status")["shards"]
            return {shard["feature_level"] for shard in shards} == {level_of(BINARY)}

        wait_until(upgraded, "a shard stays at an earlier feature level")
        self.read_all(0, 1, 2, 3)
        self.assertEqual(store.verify(), [])
        store.failed = False


class Sessions(unittest.TestCase):
    def test_they_pass_between_the_builds_and_end_with_their_key(self) -> None:
        if not has_features(old_binary):
            self.skipTest("the release has no temporary credentials")
        with Store(old_binary, 3, SETTINGS) as store:
            store.api("POST", "/v1/users", {"name": "app"})
            key = store.api("POST", "/v1/users/app/keys")
            lasting = {"aws_access_key_id": key["access_key"], "aws_secret_access_key": key["secret_key"]}

            def client(service: str, node: int, keys: Json) -> Json:
                return new_client(service, endpoint_url=store.nodes[node].s3, region_name=REGION, **keys)

            def works(keys: Json, node: int) -> bool:
                try:
                    return bool(client("s3", node, keys).list_buckets())
                except ClientError as error:
                    self.assertIn(status_of(error), (403, 503))
                    return False

            def session(node: int) -> Json:
                wait_until(lambda: works(lasting, node), "the key is refused")
                made = client("sts", node, lasting).get_session_token()["Credentials"]
                return {"aws_access_key_id": made["AccessKeyId"], "aws_secret_access_key": made["SecretAccessKey"],
                        "aws_session_token": made["SessionToken"]}

            sessions = [session(0)]
            for old in (1, 0):
                store.stop()
                for node in store.nodes[old:]:
                    node.binary = BINARY
                store.start()
                sessions += [session(0), session(1)]
                self.assertEqual({works(each, node) for each in sessions for node in (0, 1)}, {True})
            # The sessions of 0.1.0 do not say when they were issued, only that it was 15 minutes before they end.
            bound = sessions if level_of(old_binary) >= JOINS else sessions[2:]
            wait_until(lambda: store.api("GET", "/v1/keys?user=app")["keys"][0]["last_used"] or not works(lasting, 0),
                       "no use is recorded")
            store.api("DELETE", "/v1/keys/" + key["access_key"])
            store.api("POST", "/v1/users/app/keys", {name: key[name] for name in ("access_key", "secret_key")})
            self.assertEqual([works(each, 0) for each in [lasting, *bound]], [True] + [False] * len(bound))


class CommandLine(unittest.TestCase):
    def test_this_build_lists_the_groups_of_the_release(self) -> None:
        if not has_features(old_binary):
            self.skipTest("the release has no groups")
        with Store(old_binary, 1, SETTINGS) as store:
            growing.admin(store.nodes[0], "groups", "create", "editors")
            store.run_by(BINARY)  # the node is not restarted
            self.assertIn("editors", growing.admin(store.nodes[0], "groups", "list").stdout)


class FiveNodes(unittest.TestCase):
    """With one node of the release left, the shards that it does not hold reach the newest level."""

    def test_cursors_and_encrypted_objects_pass_between_the_builds(self) -> None:
        if not has_features(old_binary):
            self.skipTest("the release has neither")
        with Store(old_binary, 5, SETTINGS) as store:
            store.client().create_bucket(Bucket="mixed")
            cursor = lines(store, "GET", "/v1/changes?bucket=mixed")[-1]["next"]
            for old, newest in ((1, {level_of(old_binary)}), (0, set())):
                store.stop()
                for node in store.nodes[old:]:
                    node.binary = BINARY
                store.start()
                self.await_levels(store, newest | {level_of(BINARY)})
                for number in range(20):
                    cursor = self.write_and_follow(store, number, cursor)
            self.assertEqual(errors_in(store), [])

    @staticmethod
    def await_levels(store: Store, levels: set[int]) -> None:
        def reached() -> bool:
            shards = store.api("GET", "/v1/status", node=1)["shards"]
            return {shard["feature_level"] for shard in shards} == levels

        wait_until(reached, "the shards have other feature levels")

    def write_and_follow(self, store: Store, number: int, cursor: str) -> str:
        """Through the first two nodes in turn. Returns the next cursor."""
        name = {"Bucket": "mixed", "Key": str(number)}
        writer, reader = number % 2, (number + 1) % 2
        store.client(node=writer).put_object(**name, Body=b"text", ServerSideEncryption="AES256")
        self.assertEqual(store.client(node=reader).get_object(**name)["Body"].read(), b"text")
        *told, last = lines(store, "GET", f"/v1/changes?bucket=mixed&wait=10&after={cursor}", reader)
        self.assertEqual([change["key"] for change in told], [name["Key"]], last)
        return str(last["next"])


def build_release(default: str) -> str:
    """The binary of the commit that the command line names, which is taken out of it."""
    commit = sys.argv.pop(1) if sys.argv[1:] and not sys.argv[1].startswith("-") else default
    built = subprocess.run(
        [os.path.join(ROOT, "tools", "release-binary"), commit],
        stdout=subprocess.PIPE,
        text=True,
        check=False,
    )
    if built.returncode != 0:
        sys.exit(built.returncode)  # 77 where the history lacks the commit: ctest skips the test
    return built.stdout.strip()


if __name__ == "__main__":
    old_binary = build_release(FIRST)
    unittest.main()

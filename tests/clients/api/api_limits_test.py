"""What clients can cost on the API port: the memory of the worst JSON, and many watchers."""

import contextlib
import http.client
import json
import os
import re
import resource
import socket
import struct
import time
import unittest
from collections.abc import Callable

from support.api import basic, call_api
from support.world import World

MIB = 1 << 20
OPERATIONS = 10_000
WATCHERS = 10_000


def memory(world: World, field: str) -> int:
    with open(f"/proc/{world.nodes[0].pid()}/status", encoding="ascii") as status:
        return int(re.findall(rf"(?m)^{field}:\s+(\d+) kB", status.read())[0]) * 1024


def compact(document: object) -> bytes:
    return json.dumps(document, separators=(",", ":")).encode()


def repeated(start: bytes, item: bytes, end: bytes, size: int = 30 * MIB) -> bytes:
    return start + item * (size // len(item)) + end


def values(count: int, size: int, **more: object) -> list[dict[str, object]]:
    return [{"key": f"{i:x}", "value": "x" * size, **more} for i in range(count)]


class Memory(unittest.TestCase):
    """No body raises the node's peak memory by more than three times its size and 16 MiB.

    Transactions that are carried out take more for each operation: see docs/KEY_VALUE.md.
    """

    def check(
        self, world: World, status: int, method: str, target: str, body: bytes, extra: int = 0
    ) -> None:
        pid = world.nodes[0].pid()
        with open(f"/proc/{pid}/clear_refs", "w", encoding="ascii") as peak:
            peak.write("5")  # resets VmHWM
        before = memory(world, "VmRSS")
        got, answer = call_api(world, method, target, body)
        rise = memory(world, "VmHWM") - before
        cap = 3 * len(body) + 16 * MIB + extra
        print(
            f"{target} {body[:44]!r}: {len(body) / MIB:.1f} MiB, {got}, "
            f"{rise / MIB:.1f} of {cap / MIB:.1f} MiB"
        )
        with self.subTest(target=target, body=body[:60]):
            self.assertEqual(got, status, answer[:300])
            self.assertLess(rise, cap)

    def prepare(self, world: World) -> None:
        world.s3().create_bucket(Bucket="bucket")
        for target in ("/v1/kv/many", "/v1/kv/one?partitions=1"):
            self.assertEqual(call_api(world, "PUT", target)[0], 201)

    def check_alone(self, target: str, document: dict[str, object], extra: int = 0) -> None:
        """In a new node: memory that an earlier request has freed would hide the peak.

        The row cache is off: it fills up to its own limit, and is not the request's memory.
        """
        with World(1, {"storage.kv_row_cache_bytes": "0"}) as world:
            self.prepare(world)
            self.check(world, 200, "POST", target, compact(document), extra)

    def test_refused_documents(self) -> None:
        with World() as world:
            self.prepare(world)
            for target, start in (
                ("/v1/batch", b'{"namespace":"many","operations":['),
                ("/v1/transactions", b'{"namespace":"many","conditions":['),
            ):
                for status, body in (
                    (400, repeated(start, b"0,", b"0]}")),
                    (400, repeated(start, b"[", b"")),
                    (400, repeated(start + b'{"', b"k", b'":0}]}')),
                    (400, repeated(start + b'{"key":"k","metadata":{', b'"":"",', b'"":""}}]}')),
                    (413, repeated(start + b'{"key":"k","value":"', b"v", b'"}]}')),
                    (413, repeated(start, b'{"key":"k","absent":true},', b"{}]}")),
                ):
                    before = memory(world, "VmRSS")
                    self.check(world, status, "POST", target, body)
                    self.assertLess(
                        memory(world, "VmHWM") - before, 16 * MIB, "it was not refused early"
                    )
            for method, target in (
                ("POST", "/v1/users"),
                ("POST", "/v1/groups"),
                ("PUT", "/v1/policies/p"),
                ("POST", "/v1/users/u/keys"),
            ):
                for size in (20_000, 200_000):
                    self.check(
                        world, 400, method, target, repeated(b'{"Statement":[', b"0,", b"0]}", size)
                    )

    def test_indexed_values(self) -> None:
        with World() as world:
            self.prepare(world)
            self.assertEqual(
                call_api(world, "PUT", "/v1/indexes/i?namespace=many&field=json:/0")[0], 204
            )
            for item in (b"0,", b"[0],", b'{"":0},'):
                self.check(world, 204, "PUT", "/v1/kv/many/k", repeated(b"[", item, b"0]", MIB - 8))

    def test_batches(self) -> None:
        for operations in (
            [{"key": f"{i:x}"} for i in range(OPERATIONS)],
            values(OPERATIONS, 0),
            values(31, MIB),
            values(OPERATIONS, 3200),
            values(OPERATIONS, 0, content_type="t" * 3200),
            [{"key": f"{i:01024}", "value": ""} for i in range(OPERATIONS)],
            values(OPERATIONS, 0, bucket="bucket", metadata=dict.fromkeys("abcdefghij", "")),
        ):
            self.check_alone("/v1/batch", {"namespace": "one", "operations": operations})

    def test_transactions(self) -> None:
        for writes, extra in (
            (values(31, MIB), 0),
            (values(3000, 0), 0),
            (values(OPERATIONS, 0), OPERATIONS * 2304),
            (values(OPERATIONS, 0, content_type="t" * 1000), OPERATIONS * (2304 + 8 * 1000)),
        ):
            self.check_alone("/v1/transactions", {"namespace": "one", "writes": writes}, extra)


class Crowd(unittest.TestCase):
    def setUp(self) -> None:
        _, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
        resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
        self.files = hard
        self.stack = self.enterContext(contextlib.ExitStack())

    def start(self, settings: dict[str, str]) -> None:
        self.world = self.stack.enter_context(
            World(1, {"node.reactors": "2", **settings}, tls=False)
        )
        keys = self.world.cluster.keys
        self.root = basic((keys["access_key"], keys["secret_key"]))
        self.assertEqual(call_api(self.world, "PUT", "/v1/kv/n")[0], 201)
        self.cursor = json.loads(call_api(self.world, "GET", "/v1/changes?namespace=n")[1])["next"]

    def send(self, text: str) -> socket.socket:
        port = int(self.world.nodes[0].api.rpartition(":")[2])
        connection = self.stack.enter_context(
            socket.create_connection(("127.0.0.1", port), timeout=60)
        )
        # Closed by a reset: ports in TIME_WAIT would be missed by the next suite.
        connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        connection.sendall(text.encode())
        return connection

    def request(self, line: str, more: str = "") -> socket.socket:
        return self.send(f"{line} HTTP/1.1\r\nHost: x\r\nAuthorization: {self.root}\r\n{more}\r\n")

    def read_until(self, connection: socket.socket, mark: bytes) -> bytes:
        answer = b""
        while mark not in answer:
            part = connection.recv(4096)
            self.assertNotEqual(part, b"", answer)
            answer += part
        return answer

    def check_probes(self) -> None:
        for target in ("/health/live", "/health/ready", "/metrics", "/v1/status"):
            self.assertEqual(call_api(self.world, "GET", target)[0], 200, target)

    def check_refused(self, line: str, setting: bytes) -> None:
        answer = http.client.HTTPResponse(self.request(line))
        answer.begin()
        self.assertEqual((answer.status, answer.headers["Retry-After"]), (503, "1"))
        self.assertIn(setting, answer.read())

    def test_ten_thousand_watchers(self) -> None:
        if 0 <= self.files < 17_000:
            self.skipTest("too few file descriptors")
        self.start({})
        before = memory(self.world, "VmRSS")
        watchers: list[socket.socket] = []
        while len(watchers) < WATCHERS:
            more = [
                self.request(f"GET /v1/watch?namespace=n&after={self.cursor}") for _ in range(500)
            ]
            for each in more:
                self.assertIn(b"200 OK", self.read_until(each, b"id: "))
            watchers += more
        each_takes = (memory(self.world, "VmRSS") - before) / WATCHERS
        self.check_probes()
        self.check_refused("GET /v1/watch?namespace=n", b"limits.max_watchers")
        self.world.s3().list_buckets()
        began = time.monotonic()
        self.assertEqual(call_api(self.world, "PUT", "/v1/kv/n/news", b"v")[0], 204)
        for each in watchers:
            self.read_until(each, b'"key":"news"')
        print(
            f"{WATCHERS} watchers: {each_takes / 1024:.0f} KiB each, "
            f"all told in {time.monotonic() - began:.1f} s"
        )
        self.assertLess(each_takes, 64 * 1024)

    def test_probes_answer_whoever_waits(self) -> None:
        self.start({"limits.max_api_connections": "20", "limits.max_watchers": "30"})
        polls = [
            self.request(f"GET /v1/changes?namespace=n&wait=60&after={self.cursor}")
            for _ in range(29)
        ]
        self.read_until(self.request("GET /v1/watch?namespace=n"), b"id: ")
        crowds: tuple[Callable[[], socket.socket], ...] = (
            lambda: self.request("PUT /v1/kv/n/k", "Content-Length: 1000\r\n"),
            lambda: self.send(""),
            lambda: self.send("GET /health/live HTTP/1.1\r\nHost:"),
        )
        for connect in crowds:
            for _ in range(300):
                connect()
            self.check_probes()
        self.check_refused("GET /v1/kv/n/k", b"limits.max_api_connections")
        self.check_refused("GET /v1/changes?namespace=n&wait=1", b"limits.max_watchers")
        self.assertLess(len(os.listdir(f"/proc/{self.world.nodes[0].pid()}/fd")), 300)
        for each in polls:
            each.setblocking(False)
            self.assertRaises(BlockingIOError, each.recv, 1)


if __name__ == "__main__":
    unittest.main()

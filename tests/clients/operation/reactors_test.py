"""A node with several reactors: each serves clients, and limits and changes hold for all of them."""

import concurrent.futures
import contextlib
import hashlib
import http.client
import json
import pathlib
import random
import signal
import socket
import ssl
import time
import typing
import unittest

from support.api import call_api
from support.program import run_drumlin
from support.world import World, WorldTest, cluster

REACTORS = 4
SPREAD = 6  # so many open connections reach every reactor
MIB = 1 << 20


def metric(world: World, start: str) -> list[float]:
    """The values of the lines that begin so."""
    lines = call_api(world, "GET", "/metrics")[1].decode().splitlines()
    return [float(line.rpartition(" ")[2]) for line in lines if line.startswith(start)]


def flip_in_bodies(world: World, piece: bytes) -> int:
    """Damages the piece wherever a segment or a body file has it, and returns in how many."""
    hits = 0
    data = pathlib.Path(world.nodes[0].data)
    for path in (*data.glob("segments/*"), *data.glob("large/*/*")):
        try:
            at = path.read_bytes().find(piece)
        except FileNotFoundError:  # of an object that another test has deleted
            continue
        if at >= 0:
            with path.open("r+b") as file:
                file.seek(at)
                file.write(bytes([piece[0] ^ 1]))
            hits += 1
    return hits


def wait_until(world: World, start: str, value: float) -> None:
    deadline = time.monotonic() + 15
    while (found := metric(world, start)) != [value]:
        if time.monotonic() > deadline:
            raise AssertionError(f"{start} is {found}, not {value}")
        time.sleep(0.02)


class Reactors(WorldTest):
    SETTINGS = {"node.reactors": str(REACTORS), "limits.max_connections": "20", "limits.max_requests": "8"}
    TLS = False

    def setUp(self) -> None:
        self.port = self.world.nodes[0].s3_port
        self.name = self.bucket()
        self.s3.close()
        wait_until(self.world, f'drumlin_http_connections{{listener="127.0.0.1:{self.port}"', 0)

    def connections(self, count: int) -> list[http.client.HTTPConnection]:
        out = []
        for _ in range(count):
            out.append(http.client.HTTPConnection("127.0.0.1", self.port, timeout=15))
            self.addCleanup(out[-1].close)
            self.assertEqual(self.get(out[-1])[0], 200)
        return out

    def get(self, connection: http.client.HTTPConnection, **keys: str) -> tuple[int, bytes]:
        connection.request("GET", "/", headers=self.world.signed("GET", "/", **keys))
        answer = connection.getresponse()
        return answer.status, answer.read()

    def test_every_reactor_gets_connections(self) -> None:
        start = f'drumlin_http_dispatched_total{{listener="127.0.0.1:{self.port}"'
        before = metric(self.world, start)
        self.connections(1 + 4 * (REACTORS - 1))
        self.assertEqual([now - then for now, then in zip(metric(self.world, start), before, strict=True)],
                         [1, 4, 4, 4])

    def test_the_limit_of_connections_is_that_of_the_node(self) -> None:
        self.connections(20)
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.port, timeout=15)) as more:
            self.assertEqual(self.get(more)[0], 503)

    def test_the_limit_of_requests_is_that_of_the_node(self) -> None:
        connections = self.connections(9)
        for number, connection in enumerate(connections[:8]):
            path = f"/{self.name}/{number}"
            connection.request("PUT", path, b"x", {**self.world.signed("PUT", path, b"xy"), "Content-Length": "2"})
        wait_until(self.world, "drumlin_s3_requests_in_progress", 8)
        status, body = self.get(connections[8])
        self.assertEqual((status, b"SlowDown" in body), (503, True))
        for connection in connections[:8]:
            connection.send(b"y")
            self.assertEqual(connection.getresponse().status, 200)
        wait_until(self.world, "drumlin_s3_requests_in_progress", 0)

    def test_a_deleted_key_is_refused_at_once_on_every_reactor(self) -> None:
        call_api(self.world, "POST", "/v1/users", b'{"name": "reader"}')
        made = json.loads(call_api(self.world, "POST", "/v1/users/reader/keys", b"")[1])
        keys = {"key": made["access_key"], "secret": made["secret_key"]}
        connections = self.connections(SPREAD)
        self.assertEqual([self.get(each, **keys)[0] for each in connections], [200] * SPREAD)
        call_api(self.world, "DELETE", "/v1/keys/" + made["access_key"])
        self.assertEqual([self.get(each, **keys)[0] for each in reversed(connections)], [403] * SPREAD)

    def test_clients_on_all_reactors_read_what_they_wrote(self) -> None:
        def work(number: int, client: typing.Any) -> None:
            draws = random.Random(number)
            for size in [0, 100, 4096, 70_000, MIB, 3 * MIB + 1] * 3:
                body = draws.randbytes(size)
                written = client.put_object(Bucket=self.name, Key=str(number), Body=body)
                self.assertEqual(written["ETag"].strip('"'), hashlib.md5(body).hexdigest())
                self.assertTrue(client.get_object(Bucket=self.name, Key=str(number))["Body"].read() == body)
                listed = client.list_objects_v2(Bucket=self.name, Prefix=str(number))["Contents"]
                self.assertEqual([each["Size"] for each in listed], [size])
            client.close()

        clients = [self.world.s3(retries=1, timeout=60) for _ in range(SPREAD)]
        with concurrent.futures.ThreadPoolExecutor(SPREAD) as pool:
            list(pool.map(work, range(SPREAD), clients))
        wait_until(self.world, "drumlin_body_bytes_in_use", 0)

    def test_every_reactor_reads_cached_bodies_and_serves_no_flipped_byte(self) -> None:
        connections = self.connections(SPREAD)

        def get(connection: http.client.HTTPConnection, key: str, first: int) -> tuple[int, bytes]:
            path = f"/{self.name}/{key}"
            connection.request("GET", path, headers={**self.world.signed("GET", path), "Range": f"bytes={first}-"})
            answer = connection.getresponse()
            return answer.status, answer.read()

        for size in (MIB, 3 * MIB):  # in a log entry, and in chunks
            body = random.Random(size).randbytes(size)
            self.s3.put_object(Bucket=self.name, Key=str(size), Body=body)
            before = metric(self.world, "drumlin_body_cached_bytes_total")[0]
            self.assertTrue(all(get(each, str(size), 5) == (206, body[5:]) for each in connections))
            # The first read may have to load rows or open a file.
            cached = metric(self.world, "drumlin_body_cached_bytes_total")[0] - before
            self.assertGreaterEqual(cached, (SPREAD - 1) * (size - 5))

            self.assertEqual(flip_in_bodies(self.world, body[100_000:100_100]), 1)
            for each in connections:
                self.assertEqual(get(each, str(size), 5)[0], 500)
                self.assertTrue(get(each, str(size), 200_000) == (206, body[200_000:]))


class ChunksBetweenNodes(unittest.TestCase):
    def test_other_reactors_carry_chunks_while_a_node_stops_and_returns(self) -> None:
        with World(3, {"node.reactors": "3"}, tls=False) as world:
            world.s3().create_bucket(Bucket="chunks")
            body = random.Random(1).randbytes(3 * MIB + 1)
            clients = [world.s3(node, retries=8, timeout=60) for node in (0, 1, 0, 1)]

            def work(number: int, client: typing.Any) -> None:
                for _ in range(3):
                    client.put_object(Bucket="chunks", Key=str(number), Body=body)
                    self.assertTrue(client.get_object(Bucket="chunks", Key=str(number))["Body"].read() == body)

            with concurrent.futures.ThreadPoolExecutor(len(clients)) as pool:
                list(pool.map(work, range(len(clients)), clients))
                uploads = pool.map(work, range(len(clients)), clients)
                world.nodes[2].signal(signal.SIGTERM)
                world.nodes[2].wait_dead(30)
                self.assertIn('"stopped"', world.nodes[2].log_tail())
                list(uploads)
                world.nodes[2].start()
                world.cluster.wait_ready()
                list(pool.map(work, range(len(clients)), [world.s3(2, retries=8, timeout=60) for _ in clients]))


class SmallRequestsBetweenNodes(unittest.TestCase):
    """Frontends route, other reactors carry the frames, and the worker thread applies."""

    BUCKETS = ("plain", "sealed", "expiring")

    def create_buckets(self, world: World) -> None:
        s3 = world.s3(retries=8, timeout=60)
        for name in self.BUCKETS:
            s3.create_bucket(Bucket=name)
        s3.put_bucket_encryption(Bucket="sealed", ServerSideEncryptionConfiguration={
            "Rules": [{"ApplyServerSideEncryptionByDefault": {"SSEAlgorithm": "AES256"}}]})
        s3.put_bucket_lifecycle_configuration(Bucket="expiring", LifecycleConfiguration={
            "Rules": [{"ID": "all", "Status": "Enabled", "Filter": {}, "Expiration": {"Days": 9}}]})
        s3.put_bucket_versioning(Bucket="expiring", VersioningConfiguration={"Status": "Enabled"})
        self.assertLess(call_api(world, "PUT", f"/v1/quotas?bucket=expiring&bytes={100 * MIB}", b"")[0], 300)

    def work(self, number: int, client: typing.Any) -> None:
        draws = random.Random(number)
        where = {"Bucket": self.BUCKETS[number % 3], "Key": f"{number}/key"}
        for turn in range(12):
            body = draws.randbytes(draws.choice([10, 4096, 70_000]))
            written = client.put_object(**where, Body=body)
            read = client.get_object(**where)
            self.assertTrue(read["Body"].read() == body)
            for answer in (written, read):
                self.assertEqual("Expiration" in answer, where["Bucket"] == "expiring")
                self.assertEqual("ServerSideEncryption" in answer, where["Bucket"] == "sealed")
            if turn % 4 == 3:
                client.delete_object(**where)
                self.assertEqual(client.list_objects_v2(Bucket=where["Bucket"], Prefix=where["Key"])["KeyCount"], 0)

    def test_clients_read_what_they_wrote_while_a_node_stops_and_returns(self) -> None:
        settings = {"node.reactors": str(REACTORS), "cluster.shards": "16", "timers.audit_ms": "1000",
                    "node.busy_reactor_percent": "2"}
        with World(3, settings, tls=False) as world, concurrent.futures.ThreadPoolExecutor(18) as pool:
            self.create_buckets(world)
            clients = [world.s3(1 + number % 2, retries=8, timeout=60) for number in range(18)]
            list(pool.map(self.work, range(18), clients))
            requests = pool.map(self.work, range(18), clients)
            world.nodes[0].signal(signal.SIGTERM)
            world.nodes[0].wait_dead(30)
            self.assertIn('"stopped"', world.nodes[0].log_tail())
            list(requests)
            world.nodes[0].start()
            world.cluster.wait_ready()
            list(pool.map(self.work, range(18), clients))
            self.assertGreater(metric(world, "drumlin_worker_entries_total")[0], 0)
            for node in world.nodes:
                self.assertTrue(node.pid(), node.log_tail())


class BodiesInTheLog(unittest.TestCase):
    def test_ranges_are_sent_from_the_right_place_of_the_file(self) -> None:
        with World(tls=False) as world:
            s3 = world.s3()
            s3.create_bucket(Bucket="log")
            bodies = [random.Random(number).randbytes(MIB - number) for number in range(12)]
            for number, body in enumerate(bodies):
                s3.put_object(Bucket="log", Key=str(number), Body=body)
            # The first ones are copied to a segment, where their pieces do not follow each other.
            self.assertTrue(0 < metric(world, "drumlin_segment_in_log_bytes_total")[0] < 11 * MIB)
            for number, body in enumerate(bodies):
                for first, last in ((0, MIB), (0, MIB), (5, 700_000), (65_536, 400_000), (200_001, MIB)):
                    read = s3.get_object(Bucket="log", Key=str(number), Range=f"bytes={first}-{last}")
                    self.assertTrue(read["Body"].read() == body[first:last + 1], (number, first))


class StartAndStop(unittest.TestCase):
    def test_a_new_certificate_is_used_on_every_reactor(self) -> None:
        with World(settings={"node.reactors": str(REACTORS)}, tls=True) as world, contextlib.ExitStack() as stack:
            node = world.nodes[0]

            def handshakes() -> None:
                for _ in range(SPREAD):
                    plain = socket.create_connection(("127.0.0.1", node.s3_port), timeout=15)
                    trust = ssl.create_default_context(cafile=world.cluster.ca)
                    stack.enter_context(trust.wrap_socket(plain, server_hostname="127.0.0.1"))

            handshakes()
            cluster.make_certificate(world.cluster.ca, world.cluster.tls_key)
            node.signal(signal.SIGHUP)
            deadline = time.monotonic() + 15
            while node.log_tail(1000).count("certificate in use") < 2:
                self.assertLess(time.monotonic(), deadline, "the certificate was not reloaded")
                time.sleep(0.02)
            handshakes()

    def test_a_stop_lets_the_requests_of_every_reactor_finish(self) -> None:
        with World(settings={"node.reactors": str(REACTORS)}, tls=False) as world, contextlib.ExitStack() as stack:
            node = world.nodes[0]
            world.s3().create_bucket(Bucket="stop")
            uploads = [stack.enter_context(contextlib.closing(
                http.client.HTTPConnection("127.0.0.1", node.s3_port, timeout=15))) for _ in range(SPREAD)]
            for number, upload in enumerate(uploads):
                path = f"/stop/{number}"
                upload.request("PUT", path, b"x", {**world.signed("PUT", path, b"xy"), "Content-Length": "2"})
            wait_until(world, "drumlin_s3_requests_in_progress", SPREAD)
            deadline = time.monotonic() + 15
            node.signal(signal.SIGTERM)
            while '"stopping"' not in node.log_tail():
                self.assertLess(time.monotonic(), deadline, "the node does not stop")
            for upload in uploads:
                upload.send(b"y")
                self.assertEqual(upload.getresponse().status, 200)
            node.wait_dead(15)
            self.assertIn('"stopped"', node.log_tail())

    def test_a_stop_does_not_wait_for_memory_that_another_reactor_holds(self) -> None:
        settings = {"node.reactors": "2", "limits.body_bytes_in_flight": str(8 * MIB),
                    "limits.stop_timeout_ms": "100", "limits.request_timeout_ms": "120000"}
        with World(settings=settings, tls=False) as world, contextlib.ExitStack() as stack:
            node = world.nodes[0]
            with contextlib.closing(world.s3()) as s3:
                s3.create_bucket(Bucket="stop")
            wait_until(world, f'drumlin_http_connections{{listener="127.0.0.1:{node.s3_port}"', 0)
            uploads = [stack.enter_context(contextlib.closing(
                http.client.HTTPConnection("127.0.0.1", node.s3_port, timeout=15))) for _ in range(14)]
            for upload in uploads:
                upload.connect()
            # The first reactor has every third connection. Eight others take all the memory.
            for number, upload in enumerate([each for i, each in enumerate(uploads) if i % 3 != 0][:8] + uploads[:1]):
                path = f"/stop/{number}"
                upload.request("PUT", path, b"x", {**world.signed("PUT", path, bytes(MIB)), "Content-Length": str(MIB)})
                wait_until(world, "drumlin_s3_requests_in_progress", number + 1)
            self.assertEqual(metric(world, "drumlin_body_bytes_in_use"), [8 * MIB])
            node.signal(signal.SIGTERM)
            node.wait_dead(15)
            self.assertIn('"stopped"', node.log_tail())

    def test_too_many_reactors_are_refused(self) -> None:
        with World() as world:
            done = run_drumlin("server", "--config", world.nodes[0].config, "--set", "node.reactors=65")
        self.assertNotEqual(done.returncode, 0)
        self.assertIn("node.reactors must be 1 to 64", done.stderr)


if __name__ == "__main__":
    unittest.main()

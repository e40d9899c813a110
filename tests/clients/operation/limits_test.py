"""What many, slow and greedy clients cost: bounded memory, clear refusals, and everybody else is served."""

import concurrent.futures
import contextlib
import hashlib
import os
import re
import resource
import select
import socket
import ssl
import struct
import time
import unittest

import botocore.exceptions

from support.world import WorldTest, needs_large_bodies

MIB = 1 << 20
MOST = 10000  # connections
# Of these, with TLS: Python takes its time for a handshake. DRUMLIN_TLS_CONNECTIONS=10000 takes a few minutes.
MOST_TLS = int(os.environ.pop("DRUMLIN_TLS_CONNECTIONS", "2000"))
SPARE = 60    # descriptors of the node that are no connections, and of this process


def most_connections():
    """10,000, or what this process may open."""
    _, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
    return MOST if hard == resource.RLIM_INFINITY else min(MOST, hard - 4 * SPARE)


def readable(connections, timeout_s):
    """Those of them that have an answer or an end. (select() knows no descriptor above 1023.)"""
    poll = select.poll()
    by_number = {connection.fileno(): connection for connection in connections}
    for number in by_number:
        poll.register(number, select.POLLIN)
    return [by_number[number] for number, _ in poll.poll(timeout_s * 1000)]


class Crowd(WorldTest):
    """One node, and connections by hand."""

    CONNECTIONS = 0

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.s3.create_bucket(Bucket="limits")
        cls.s3.put_object(Bucket="limits", Key="alive", Body=b"yes" * 1000)
        cls.node = cls.world.nodes[0]

    def tearDown(self):
        self.assertEqual(self.node.pid(), self.pids[0], "the node died")
        self.check_alive()

    def check_alive(self):
        self.assertEqual(self.s3.get_object(Bucket="limits", Key="alive")["Body"].read(), b"yes" * 1000)

    def resident(self):
        """Bytes of memory that the node has."""
        with open(f"/proc/{self.node.pid()}/status", encoding="ascii") as status:
            return int(re.search(r"^VmRSS:\s+(\d+) kB", status.read(), re.M).group(1)) * 1024

    def connect(self, stack):
        connection = stack.enter_context(socket.create_connection(("127.0.0.1", self.node.s3_port), timeout=30))
        # Closed by a reset: tens of thousands of ports in TIME_WAIT would be missed by the next suite.
        connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        return connection

    @staticmethod
    def rest_of(connection):
        """Everything until the server closes."""
        answer = b""
        with contextlib.suppress(ConnectionResetError, BrokenPipeError):
            while part := connection.recv(65536):
                answer += part
        return answer

    def ask_each(self, connections, tries=5):
        """One request on each, answered on each; nobody has signed anything."""
        for connection in connections:
            connection.sendall(b"GET /limits/alive HTTP/1.1\r\nHost: x\r\n\r\n")
        slowed = []  # a request that waits for its turn for a second is refused, as on a busy machine
        for connection in connections:
            answer = b""
            while b"</Error>" not in answer:
                part = connection.recv(4096)
                self.assertNotEqual(part, b"", "closed instead of answered")
                answer += part
            if b"<Code>SlowDown</Code>" in answer and tries > 1:
                slowed.append(connection)
                continue
            self.assertTrue(answer.startswith(b"HTTP/1.1 403 "), answer)
        if slowed:
            self.ask_each(slowed, tries - 1)

    def wait_until_left(self):
        """Until the node has closed what its clients have: the stacks of two crowds at once are no leak."""
        deadline = time.monotonic() + 30
        while len(os.listdir(f"/proc/{self.node.pid()}/fd")) > 2 * SPARE:
            self.assertLess(time.monotonic(), deadline, "connections stay open")
            time.sleep(0.01)

    def hold_crowds(self, each_at_most):
        before = self.resident()
        rounds = []
        for _ in range(5):
            with contextlib.ExitStack() as stack:
                connections = [self.connect(stack) for _ in range(self.CONNECTIONS)]
                self.ask_each(connections)
                self.ask_each(connections)
                time.sleep(2)  # of the clients' own making: now they are idle
                rounds.append(self.resident())
                self.check_alive()
                self.over_the_limit(stack)
                self.ask_each(connections[::100])
            self.wait_until_left()
        each = (rounds[0] - before) / self.CONNECTIONS
        print(f"{self.CONNECTIONS} idle connections: {each / 1024:.1f} KiB each; resident MiB: {before / MIB:.0f}, "
              + ", ".join(f"{r / MIB:.0f}" for r in rounds))
        self.assertLess(each, each_at_most)
        # The allocator needs a few crowds until it has its pieces together, and the node does other things, too:
        # of 5 crowds in a row the heap grew by 14, 6, 16 and 1 MiB. A leak grows with every crowd.
        growth = [after - before for before, after in zip(rounds, rounds[1:])]
        self.assertLess(min(growth), self.CONNECTIONS * 512, "memory grows with every crowd")

    def check_refused(self, answer):
        self.assertTrue(answer.startswith(b"HTTP/1.1 503 "), answer)
        self.assertIn(b"\r\nRetry-After: 1\r\n", answer)
        self.assertIn(b"<Code>SlowDown</Code>", answer)


class Limits(Crowd):
    TLS = False
    CONNECTIONS = most_connections()
    SETTINGS = {"limits.head_timeout_ms": "2000", "limits.stall_timeout_ms": "2000",
                "limits.max_connections": str(CONNECTIONS + SPARE), "limits.buckets_per_user": "3"}

    def test_more_buckets_than_allowed(self):
        self.s3.create_bucket(Bucket="second")
        self.s3.create_bucket(Bucket="third")
        with self.assertRaises(botocore.exceptions.ClientError) as refused:
            self.s3.create_bucket(Bucket="fourth")
        self.assertEqual(refused.exception.response["Error"]["Code"], "TooManyBuckets")
        self.assertEqual(refused.exception.response["ResponseMetadata"]["HTTPStatusCode"], 400)
        self.s3.delete_bucket(Bucket="second")
        self.s3.create_bucket(Bucket="fourth")
        for name in ("third", "fourth"):
            self.s3.delete_bucket(Bucket=name)

    def test_ten_thousand_connections(self):
        self.hold_crowds(32 * 1024)

    def over_the_limit(self, stack):
        """Some beyond the limit are told so, the rest is closed without a word."""
        beyond = [self.connect(stack) for _ in range(2 * SPARE)]
        refused = []
        while not refused:
            ready = readable(beyond, 30)
            self.assertTrue(ready, "nobody was refused")
            refused = [answer for answer in map(self.rest_of, ready) if answer]
        for answer in refused:
            self.check_refused(answer)

    def test_slow_loris(self):
        before = self.resident()
        with contextlib.ExitStack() as stack:
            connections = [self.connect(stack) for _ in range(500)]
            for connection in connections:
                connection.sendall(b"GET /limits/alive HTTP/1.1\r\nHost: x\r\nX-Slow: ")
            open_ones = list(connections)
            for _ in range(200):  # one byte each, as long as anybody listens
                for connection in list(open_ones):
                    if readable([connection], 0):
                        open_ones.remove(connection)
                        continue
                    with contextlib.suppress(OSError):
                        connection.sendall(b"x")
                if not open_ones:
                    break
                self.check_alive()
                time.sleep(0.1)  # of the slow clients' own making
            self.assertEqual(open_ones, [])
            answers = [self.rest_of(connection) for connection in connections]
        # A reset can overtake the answer to who goes on sending.
        told = [answer for answer in answers if answer]
        self.assertGreater(len(told), len(answers) // 2)
        for answer in told:
            self.assertTrue(answer.startswith(b"HTTP/1.1 408 "), answer)
        self.assertLess(self.resident() - before, 500 * 64 * 1024)

    def test_huge_heads(self):
        header = b"X-Long: " + b"x" * 1000 + b"\r\n"
        for name, lines in {"bytes": [header] * 1000, "lines": [b"A: b\r\n"] * 5000,
                            "one line": [b"X: " + b"y" * MIB]}.items():
            resident = []
            for _ in range(2):
                for _ in range(100):
                    with contextlib.ExitStack() as stack:
                        connection = self.connect(stack)
                        with contextlib.suppress(ConnectionResetError, BrokenPipeError):
                            connection.sendall(b"GET / HTTP/1.1\r\nHost: x\r\n" + b"".join(lines))
                        answer = self.rest_of(connection)
                        self.assertTrue(answer == b"" or answer.startswith(b"HTTP/1.1 431 "), answer)
                resident.append(self.resident())
            with self.subTest(name):
                self.assertLess(resident[1] - resident[0], 4 * MIB)

    def test_bodies_that_do_not_come(self):
        # Signed for, so each is promised its megabytes; together more than there are.
        size = 7 * MIB
        headers = self.world.signed("PUT", "/limits/never", headers={
            "x-amz-content-sha256": "UNSIGNED-PAYLOAD", "Content-Length": str(size)})
        head = "\r\n".join(["PUT /limits/never HTTP/1.1"] + [f"{k}: {v}" for k, v in headers.items()]).encode()
        before = self.resident()
        with contextlib.ExitStack() as stack:
            connections = [self.connect(stack) for _ in range(60)]
            for connection in connections:
                connection.sendall(head + b"\r\n\r\n" + b"x" * 100)
            self.check_alive()  # a small answer waits until one of them is given up
            answers = [self.rest_of(connection) for connection in connections]
        codes = {re.search(rb"<Code>(\w+)</Code>", answer).group(1).decode() for answer in answers if answer}
        self.assertLessEqual(codes, {"RequestTimeout", "SlowDown"})
        self.assertIn("RequestTimeout", codes)
        for answer in answers:
            if b"SlowDown" in answer:
                self.assertIn(b"\r\nRetry-After: ", answer)
        self.assertLess(self.resident() - before, 300 * MIB, "192 MiB are allowed to the bodies of one user")
        with self.assertRaises(self.s3.exceptions.NoSuchKey):
            self.s3.get_object(Bucket="limits", Key="never")

    def test_trickling_bodies(self):
        headers = self.world.signed("PUT", "/limits/never", headers={
            "x-amz-content-sha256": "UNSIGNED-PAYLOAD", "Content-Length": "1000000"})
        head = "\r\n".join(["PUT /limits/never HTTP/1.1"] + [f"{k}: {v}" for k, v in headers.items()]).encode()
        with contextlib.ExitStack() as stack:
            connection = self.connect(stack)
            connection.sendall(head + b"\r\n\r\n")
            for _ in range(200):  # never silent for stall_timeout, far below min_bytes_per_s
                if readable([connection], 0.1):
                    break
                connection.sendall(b"x")
            answer = self.rest_of(connection)
        self.assertIn(b"<Code>RequestTimeout</Code>", answer)


class SlowReaders(Crowd):
    """The defaults, 256 times as fast: the buffers of the kernel hold the bytes of many timeouts."""

    RATE = 256 << 10
    TLS = False
    SETTINGS = {"limits.stall_timeout_ms": "300", "limits.min_bytes_per_s": str(RATE)}

    @needs_large_bodies
    def test_a_steady_reader_gets_the_whole_body(self) -> None:
        self.s3.put_object(Bucket="limits", Key="slow", Body=b"x" * (16 * MIB))
        body = self.s3.get_object(Bucket="limits", Key="slow")["Body"]
        got, begun = 0, time.monotonic()
        while got < 3 * self.RATE:
            got += len(body.read(4096))
            time.sleep(max(0.0, begun + got / self.RATE - time.monotonic()))
        self.assertEqual(got + len(body.read()), 16 * MIB)


class LimitsTls(Crowd):
    TLS = True
    CONNECTIONS = min(MOST_TLS, most_connections())
    SETTINGS = {"limits.idle_timeout_ms": "600000", "limits.max_connections": str(CONNECTIONS + SPARE)}

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.trust = cls.world.cluster.trust()

    def connect(self, stack):
        return stack.enter_context(self.trust.wrap_socket(super().connect(stack), server_hostname="127.0.0.1"))

    def test_many_connections(self):
        self.hold_crowds(96 * 1024)

    def over_the_limit(self, stack):
        """As without TLS; who is closed without a word does not end its handshake."""
        beyond = []
        for _ in range(2 * SPARE):
            with contextlib.suppress(ssl.SSLError, ConnectionResetError, BrokenPipeError):
                beyond.append(self.connect(stack))
        refused = [answer for answer in map(self.rest_of, readable(beyond, 30)) if answer]
        self.assertNotEqual(refused, [], "nobody was refused")
        for answer in refused:
            self.check_refused(answer)


class Memory(WorldTest):
    """As little of it as the settings allow."""
    SETTINGS = {"limits.body_bytes_per_user": str(8 << 20), "storage.inline_bytes": str(4 << 20)}

    def test_large_transfers_take_less_memory_when_there_are_many(self) -> None:
        """Each needs five chunks of 1 MiB if it may, and two at least. The first one waits for the others."""
        bucket = self.bucket()
        body = os.urandom(24 << 20)
        headers = self.world.signed("PUT", f"/{bucket}/first", body, headers={
            "Content-Length": str(len(body)), "Expect": "100-continue"})
        head = "\r\n".join([f"PUT /{bucket}/first HTTP/1.1"] + [f"{k}: {v}" for k, v in headers.items()])
        with socket.create_connection(("127.0.0.1", self.world.nodes[0].s3_port), timeout=10) as first:
            first.sendall(head.encode() + b"\r\n\r\n")
            self.assertIn(b" 100 ", first.recv(4096))
            self.s3.put_object(Bucket=bucket, Key="k", Body=body)
            self.assertTrue(self.s3.get_object(Bucket=bucket, Key="k")["Body"].read() == body)
            first.sendall(body)
            self.assertIn(b" 200 ", first.recv(4096), "it was not given up to make room")

    def test_parts_that_are_copied_from_bodies_in_the_log(self):
        bucket = self.bucket()
        body = os.urandom(3 << 20)
        self.s3.put_object(Bucket=bucket, Key="source", Body=body)
        upload = {"Bucket": bucket, "Key": "k"}
        upload["UploadId"] = self.s3.create_multipart_upload(**upload)["UploadId"]

        def copy(number):
            return self.world.s3(retries=5).upload_part_copy(
                **upload, PartNumber=number, CopySource={"Bucket": bucket, "Key": "source"})["CopyPartResult"]["ETag"]

        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            tags = list(pool.map(copy, range(1, 9)))
        self.assertEqual(set(tags), {f'"{hashlib.md5(body).hexdigest()}"'})
        self.s3.abort_multipart_upload(**upload)


if __name__ == "__main__":
    unittest.main()

"""Real clusters of NATS and Kafka that lose a server, and brokers with quotas, older versions or TLS first."""

import concurrent.futures
import contextlib
import os
import re
import shutil
import socket
import socketserver
import ssl
import struct
import subprocess
import threading
import time
import typing
import unittest

from support.remotes import KAFKA, NATS, Broker, Nats, WithRemotes, wait_for

PRODUCE, METADATA, API_VERSIONS, ALTER_CLIENT_QUOTAS = 0, 3, 18, 49
JAVA = ["java", "-Xmx256m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC",
        "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn", "-cp", f"{KAFKA}/*"]


class WithEvents(WithRemotes):
    def notify(self, url: str, *flags: str) -> None:
        self.drumlin("admin", "remote", "add", "events", url, *flags)
        self.s3.create_bucket(Bucket="photos")
        self.s3.put_bucket_notification_configuration(Bucket="photos", NotificationConfiguration={
            "QueueConfigurations": [{"QueueArn": "arn:aws:sqs:::events", "Events": ["s3:ObjectCreated:*"]}]})

    def deliver(self, prefix: str, count: int = 20) -> list[str]:
        keys = [f"{prefix}-{number}" for number in range(count)]
        for key in keys:
            self.s3.put_object(Bucket="photos", Key=key)
        self.await_delivery("events", 180)
        return keys

    def lose_each(self, servers: typing.Sequence[Broker], is_whole: typing.Callable[[], bool]) -> list[str]:
        """The first is the listed one. It dies before any event, and the node then restarts. Returns the keys."""
        keys: list[str] = []
        for number, server in enumerate(servers):
            if number > 0:
                servers[number - 1].start()
                wait_for("the cluster is whole again", is_whole)
            server.kill()
            if number == 0:
                self.kill_and_start(self.world.nodes[0])
            keys += self.deliver(f"without-{number}")
        return keys


class Proxy(socketserver.ThreadingTCPServer):
    """Runs inside `with`, and calls `relay` with the two sides of each connection."""

    daemon_threads = True

    def __init__(self, to: tuple[str, int], relay: typing.Callable[[socket.socket, socket.socket], None]) -> None:
        class Handler(socketserver.BaseRequestHandler):
            def handle(self) -> None:
                with contextlib.suppress(OSError, struct.error), socket.create_connection(to) as far:
                    relay(self.request, far)

        super().__init__(("127.0.0.1", 0), Handler)
        self.port: int = self.server_address[1]
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def __exit__(self, *unused: object) -> None:
        self.shutdown()
        self.server_close()


def copy_all(source: socket.socket, target: socket.socket) -> None:
    with contextlib.suppress(OSError):
        for piece in iter(lambda: source.recv(65536), b""):
            target.sendall(piece)


@unittest.skipUnless(os.path.exists(NATS), "tools/venv has not unpacked nats-server")
class NatsServers(WithEvents):
    def test_all_events_arrive_with_any_one_server_dead(self) -> None:
        self.start()
        servers = [Nats() for _ in range(3)]
        routes = [f"nats://127.0.0.1:{each.port + 1}" for each in servers]
        for number, server in enumerate(servers):
            # Private addresses that the remote does not list.
            server.host = f"127.0.0.{number + 1}"
            server.command += ["-a", server.host, "-n", f"n{number}", "--cluster_name", "c", "--cluster",
                               routes[number], "--routes", ",".join(routes)]
            self.enterContext(server)

        def is_whole() -> bool:
            with contextlib.suppress(TimeoutError):
                replicas = servers[2].ask("STREAM.INFO.S", [{}], 1)[0].get("cluster", {}).get("replicas", [])
                return [each["current"] for each in replicas] == [True, True]
            return False

        def has_stream() -> bool:
            stream = {"name": "S", "subjects": ["s"], "num_replicas": 3, "duplicate_window": 5 * 10**9}
            with contextlib.suppress(TimeoutError):
                return "error" not in servers[0].ask("STREAM.CREATE.S", [stream], 1)[0]
            return False

        wait_for("JetStream has a leader", has_stream)
        wait_for("the stream has its replicas", is_whole)
        self.notify(servers[0].url + "/s")
        keys = self.lose_each(servers, is_whole)
        arrived = {each["Records"][0]["s3"]["object"]["key"] for each in servers[0].messages()}
        self.assertEqual(arrived, set(keys))

    def test_a_named_server_has_the_certificate_of_the_listed_one(self) -> None:
        listed, named = Nats(), Nats()
        named.host = "127.0.0.2"  # which the certificate lacks
        for server, other in ((listed, named), (named, listed)):
            server.command.remove("-js")
            server.command += ["-a", server.host, "--tls", "--tlscert", listed.certificate, "--tlskey", listed.key,
                               "--cluster_name", "c", "--cluster", f"nats://127.0.0.1:{server.port + 1}",
                               "--routes", f"nats://127.0.0.1:{other.port + 1}"]
            self.enterContext(server)

        def is_named() -> bool:
            with socket.create_connection((listed.host, listed.port), 60) as plain, plain.makefile() as greeting:
                return named.host in greeting.readline()

        wait_for("the servers know each other", is_named)
        self.start(settings={"notifications.ca_file": listed.certificate})
        self.notify(f"nats+tls://127.0.0.1:{listed.port}/s", "--plain")
        listed.kill()
        self.deliver("k", 3)

    def test_handshake_first(self) -> None:
        nats = Nats()
        said = subprocess.run([NATS, "-v"], capture_output=True, text=True, timeout=60, check=True).stdout
        if [int(each) for each in re.findall(r"\d+", said)[:3]] >= [2, 10, 4]:
            settings = nats.directory / "settings"
            files = f'cert_file: "{nats.certificate}", key_file: "{nats.key}"'
            settings.write_text(f"tls {{{files}, handshake_first: true}}")
            nats.command += ["-c", str(settings)]
            port = nats.port
        else:
            # An older server lacks it, but does the same behind a proxy that ends TLS.
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(nats.certificate, nats.key)

            def end_tls(near: socket.socket, far: socket.socket) -> None:
                with context.wrap_socket(near, server_side=True) as secure:
                    threading.Thread(target=copy_all, args=(far, secure), daemon=True).start()
                    copy_all(secure, far)

            port = self.enterContext(Proxy((nats.host, nats.port), end_tls)).port
        self.enterContext(nats)
        self.start(settings={"notifications.ca_file": nats.certificate})
        refusal = self.drumlin("admin", "remote", "add", "other", f"nats://127.0.0.1:{port}/s", code=1)
        self.assertIn("handshake_first", refusal)
        self.notify(f"nats+tls://127.0.0.1:{port}/s", "--plain")
        self.deliver("k", 3)


class KafkaServer(Broker):
    """One of three, each a broker and a controller."""

    def __init__(self) -> None:
        super().__init__()
        self.settings = self.directory / "server.properties"
        self.command = [*JAVA, "kafka.Kafka", str(self.settings)]

    def format(self, number: int, servers: list["KafkaServer"]) -> None:
        voters = ",".join(f"{index}@127.0.0.1:{each.port + 1}" for index, each in enumerate(servers))
        self.host = f"127.0.0.{number + 1}"
        self.settings.write_text(f"""
process.roles=broker,controller
node.id={number}
controller.quorum.voters={voters}
controller.listener.names=CONTROLLER
listeners=PLAINTEXT://{self.host}:{self.port},CONTROLLER://127.0.0.1:{self.port + 1}
log.dirs={self.directory}/data
num.partitions=6
default.replication.factor=3
min.insync.replicas=2
broker.session.timeout.ms=3000
broker.heartbeat.interval.ms=500
log.cleaner.dedupe.buffer.size=2097152
""")
        subprocess.run([*JAVA, "kafka.tools.StorageTool", "format", "-t", "ZHJ1bWxpbi10ZXN0cy0wMQ", "-c",
                        str(self.settings)], check=True, capture_output=True, timeout=180)


def read_frame(stream: socket.socket) -> bytes:
    head = stream.recv(4, socket.MSG_WAITALL)
    return head + stream.recv(struct.unpack(">i", head)[0], socket.MSG_WAITALL)


def kafka_string(text: str) -> bytes:
    return struct.pack(">h", len(text)) + text.encode()


@unittest.skipUnless(os.path.exists(f"{KAFKA}/pom.xml") and shutil.which("kcat"),
                     "Kafka or kcat is missing; tools/venv and tools/deps install them")
class KafkaServers(WithEvents):
    """The tests share the cluster. The one that kills its servers sorts last."""

    servers: list[KafkaServer]

    @classmethod
    def setUpClass(cls) -> None:
        cls.servers = [KafkaServer() for _ in range(3)]

        def start(number: int) -> None:
            cls.addClassCleanup(cls.servers[number].__exit__)
            cls.servers[number].format(number, cls.servers)
            cls.servers[number].start()

        # None of them starts without a majority.
        with concurrent.futures.ThreadPoolExecutor(3) as pool:
            list(pool.map(start, range(3)))

    def kcat(self, *arguments: str) -> str:
        brokers = ",".join(f"{each.host}:{each.port}" for each in self.servers)
        return subprocess.run(["kcat", "-q", "-b", brokers, *arguments], check=False, capture_output=True, text=True,
                              timeout=180).stdout

    def is_whole(self, topic: str) -> bool:
        return len(re.findall(r"isrs: \d,\d,\d", self.kcat("-L", "-t", topic))) == 6

    def keys_in(self, topic: str) -> list[str]:
        return sorted(self.kcat("-C", "-e", "-t", topic, "-f", "%k\n").replace("photos/", "").split())

    def behind_proxies(self, newest: dict[int, int], throttles: list[int]) -> str:
        """Returns the URL of the cluster, which then seems to serve no newer versions than these. `throttles` gets each
        throttle time: negative if the client has not waited for it."""
        addresses: dict[bytes, bytes] = {}

        def relay(near: socket.socket, far: socket.socket) -> None:
            muted_until = 0.0
            for _ in range(100_000):
                request = read_frame(near)
                if time.monotonic() < muted_until:
                    throttles.append(-1)
                key, version = struct.unpack_from(">hh", request, 4)
                if version > newest.get(key, version):
                    return
                far.sendall(request)
                answer = bytearray(read_frame(far))
                if key == API_VERSIONS:
                    for at in range(14, len(answer), 6):
                        api, _, highest = struct.unpack_from(">hhh", answer, at)
                        struct.pack_into(">h", answer, at + 4, newest.get(api, highest))
                if key == METADATA:
                    for real, shown in addresses.items():
                        answer = answer.replace(real, shown)
                if key == PRODUCE and (throttle := struct.unpack(">i", answer[-4:])[0]):
                    throttles.append(throttle)
                    muted_until = time.monotonic() + throttle / 1000
                near.sendall(answer)

        for server in self.servers:
            port = self.enterContext(Proxy((server.host, server.port), relay)).port
            addresses[server.host.encode() + struct.pack(">i", server.port)] = b"127.0.0.1" + struct.pack(">i", port)
        return f"kafka://127.0.0.1:{port}"

    def set_quota(self, bytes_per_s: int | None) -> None:
        request = struct.pack(">hhi", ALTER_CLIENT_QUOTAS, 0, 1) + kafka_string("test")
        request += struct.pack(">ii", 1, 1) + kafka_string("client-id") + kafka_string("drumlin") + struct.pack(">i", 1)
        request += kafka_string("producer_byte_rate") + struct.pack(">d??", bytes_per_s or 0, not bytes_per_s, False)
        with socket.create_connection((self.servers[0].host, self.servers[0].port)) as stream:
            stream.sendall(struct.pack(">i", len(request)) + request)
            self.assertEqual(struct.unpack_from(">h", read_frame(stream), 16)[0], 0)

    def test_a_quota_is_waited_for(self) -> None:
        self.start()
        wait_for("the topic exists", lambda: self.is_whole("quota"))
        self.set_quota(2000)
        self.addCleanup(self.set_quota, None)
        throttles: list[int] = []
        self.notify(self.behind_proxies({}, throttles) + "/quota")
        keys = self.deliver("k", 100)
        self.assertGreater(min(throttles, default=0), 0)
        self.assertEqual(self.keys_in("quota"), sorted(keys))

    def test_older_versions(self) -> None:
        """Those of Azure Event Hubs, and the oldest ones."""
        self.start()
        wait_for("the topic exists", lambda: self.is_whole("old"))
        self.notify(self.behind_proxies({PRODUCE: 7, METADATA: 5}, []) + "/old")
        keys = self.deliver("hubs")
        self.drumlin("admin", "remote", "set", "events", self.behind_proxies({PRODUCE: 3, METADATA: 4}, []))
        keys += self.deliver("oldest")
        self.assertEqual(set(self.keys_in("old")), set(keys))
        too_old = self.behind_proxies({METADATA: 3}, [])
        self.assertIn("Kafka 1.0", self.drumlin("admin", "remote", "add", "other", too_old + "/old", code=1))

    def test_with_any_one_server_dead_all_events_arrive(self) -> None:
        self.start()
        wait_for("the topic exists", lambda: self.is_whole("kills"))
        self.notify(f"kafka://127.0.0.1:{self.servers[0].port}/kills")
        keys = self.lose_each(self.servers, lambda: self.is_whole("kills"))
        self.assertEqual(set(self.keys_in("kills")), set(keys))


if __name__ == "__main__":
    unittest.main()

"""A cluster with remotes, and real servers of NATS and Kafka on loopback."""

import base64
import concurrent.futures
import contextlib
import json
import os
import pathlib
import socket
import subprocess
import tempfile
import time
import typing
import unittest

import botocore.exceptions
from support.api import Json, call_api
from support.minio import ROOT_PASSWORD, ROOT_USER, Server
from support.program import run_drumlin
from support.sites import two_sites
from support.world import ROOT, World, cluster

NATS = os.path.join(ROOT, "build", "venv", "nats", "usr", "sbin", "nats-server")
KAFKA = os.path.join(ROOT, "build", "venv", "kafka")
# The sizes that docs/PERFORMANCE.md reports. They take some minutes more.
FULL_SIZE = os.environ.pop("DRUMLIN_CLIENTS_FULL_SIZE", "") == "1"
MIB = 1 << 20
Client = typing.Any


def wait_for(what: str, condition: typing.Callable[[], object], seconds: int = 90) -> None:
    for _ in range(seconds * 10):
        if condition():
            return
        time.sleep(0.1)
    raise AssertionError(f"not within {seconds} s: {what}")


def read(s3: Client, bucket: str, key: str, **more: object) -> bytes:
    return s3.get_object(Bucket=bucket, Key=key, **more)["Body"].read()


def keys_in(s3: Client, bucket: str) -> list[str]:
    pages = s3.get_paginator("list_objects_v2").paginate(Bucket=bucket)
    return [each["Key"] for page in pages for each in page.get("Contents", [])]


def versioned_bucket(s3: Client, name: str, **more: object) -> None:
    s3.create_bucket(Bucket=name, **more)
    s3.put_bucket_versioning(Bucket=name, VersioningConfiguration={"Status": "Enabled"})


class WithRemotes(unittest.TestCase):
    world: World
    s3: Client

    def start(self, nodes: int = 1, settings: dict[str, str] | None = None) -> World:
        """The first cluster becomes self.world."""
        world = self.enterContext(World(nodes, {"cluster.shards": "8", "notifications.retry_ms": "50",
                                                **(settings or {})}, tls=False))
        if not hasattr(self, "world"):
            self.world, self.s3 = world, world.s3(retries=8)
        return world

    def start_two_sites(self, settings: dict[str, str] | None = None) -> tuple[World, typing.Callable[[], None]]:
        """Returns the second cluster, and a function that makes it the standby of self.world."""
        both = {"cluster.shards": "8", "site.cut_ms": "200", "notifications.retry_ms": "50", **(settings or {})}
        self.world, standby = World(1, both, False), World(1, both, False)
        two_sites.share_keys(self.world.cluster, standby.cluster)
        self.s3 = self.enterContext(self.world).s3()
        self.enterContext(standby)
        sites = self.enterContext(two_sites.Sites(self.world.cluster, standby.cluster))
        return standby, lambda: self.assertEqual(sites.follow(standby.cluster).returncode, 0)

    def drumlin(self, *arguments: str, world: World | None = None, code: int = 0) -> str:
        done = run_drumlin(*arguments, node=(world or self.world).nodes[0], timeout=600)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def add(self, group: str, name: str, server: Server | World, path: str, *flags: str, code: int = 0) -> str:
        """`group`: remote or tier."""
        if isinstance(server, World):
            url, user, secret = server.nodes[0].s3, server.cluster.keys["access_key"], server.cluster.keys["secret_key"]
        else:
            url, user, secret = server.url, ROOT_USER, ROOT_PASSWORD
        return self.drumlin("admin", group, "add", name, f"{url}/{path}", f"--access-key={user}",
                            f"--secret-key={secret}", *flags, code=code)

    def remote(self, name: str, world: World | None = None) -> Json:
        """Empty while the cluster cannot tell."""
        with contextlib.suppress(OSError):
            status, body = call_api(world or self.world, "GET", f"/v1/remotes/{name}")
            if status == 200 and json.loads(body)["complete"]:
                return json.loads(body)
        return {}

    def await_delivery(self, name: str, seconds: int = 90) -> None:
        def is_done() -> bool:
            state = self.remote(name)
            return state.get("backlog") == 0 and not any(each["scanning"] for each in state["buckets"])

        wait_for(f"{name} has all changes", is_done, seconds)

    def conditions(self) -> dict[str, Json]:
        return {each["id"]: each for each in json.loads(call_api(self.world, "GET", "/v1/status")[1])["conditions"]}

    def user(self, name: str, *flags: str) -> Client:
        self.drumlin("admin", "users", "create", name, *flags)
        key = json.loads(self.drumlin("admin", "keys", "create", name, "--json"))
        keys = {**self.world.cluster.keys, "access_key": key["access_key"], "secret_key": key["secret_key"]}
        own, self.world.cluster.keys = self.world.cluster.keys, keys
        client = self.world.s3()
        self.world.cluster.keys = own
        return client

    def refused(self, code: str, call: typing.Callable[..., object], **parameters: object) -> str:
        with self.assertRaises(botocore.exceptions.ClientError) as caught:
            call(**parameters)
        self.assertEqual(caught.exception.response["Error"]["Code"], code)
        return caught.exception.response["Error"]["Message"]

    def kill_and_start(self, node: cluster.Node) -> None:
        node.kill()
        time.sleep(0.5)
        node.start()
        node.cluster.wait_ready(nodes=[node])

    @staticmethod
    def under_faults(work: typing.Callable[[], object], *faults: typing.Callable[[], object]) -> None:
        """Runs the faults in turn, each at least once, until the work has ended. They run in this thread, because a
        node ends with the thread that has started it."""
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            working = pool.submit(work)
            for turn in range(10_000):
                if working.done() and turn >= len(faults):
                    break
                time.sleep(1)
                faults[turn % len(faults)]()
            working.result()


class Broker:
    """Runs inside `with`."""

    def __init__(self) -> None:
        self.temporary = tempfile.TemporaryDirectory(prefix="drumlin-broker-")
        self.directory = pathlib.Path(self.temporary.name)
        self.host = "127.0.0.1"
        self.port: int = cluster.free_port(2)
        self.certificate, self.key = str(self.directory / "certificate"), str(self.directory / "key")
        cluster.make_certificate(self.certificate, self.key)
        self.command: list[str] = []
        self.process: subprocess.Popen[bytes] | None = None

    def __enter__(self) -> typing.Self:
        try:
            self.start()
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *unused: object) -> None:
        self.kill()
        self.temporary.cleanup()

    def start(self) -> None:
        with (self.directory / "log").open("ab") as log:
            process = self.process = subprocess.Popen(self.command, stdin=subprocess.DEVNULL, stdout=log, stderr=log)

        def is_ready() -> bool:
            if process.poll() is not None:
                raise AssertionError((self.directory / "log").read_text(errors="replace")[-3000:])
            with contextlib.suppress(OSError), socket.create_connection((self.host, self.port), timeout=5):
                return True
            return False

        wait_for("the broker starts", is_ready, 180)

    def kill(self) -> None:
        if self.process is not None:
            self.process.kill()
            self.process.wait()

    def kill_and_start(self) -> None:
        self.kill()
        self.start()


class Nats(Broker):
    def __init__(self, *flags: str, tls: bool = False) -> None:
        super().__init__()
        self.url = f"nats{'+tls' if tls else ''}://127.0.0.1:{self.port}"
        self.command = [NATS, "-a", "127.0.0.1", "-p", str(self.port), "-js", "-sd", str(self.directory), *flags]
        if tls:
            self.command += ["--tls", "--tlscert", self.certificate, "--tlskey", self.key]

    @contextlib.contextmanager
    def connection(self, subject: str, seconds: int = 60) -> typing.Iterator[typing.BinaryIO]:
        """With a subscription. Only for a server without TLS and keys."""
        with socket.create_connection((self.host, self.port), seconds) as plain, plain.makefile("rwb") as stream:
            stream.readline()
            stream.write(f'CONNECT {{"verbose":false}}\r\nSUB {subject} 1\r\nPING\r\n'.encode())
            stream.flush()
            assert stream.readline() == b"PONG\r\n"
            yield typing.cast(typing.BinaryIO, stream)

    @staticmethod
    def next_message(stream: typing.BinaryIO) -> Json:
        for _ in range(100):
            line = stream.readline()
            if line.startswith(b"MSG"):
                return json.loads(stream.read(int(line.split()[-1]) + 2))
            stream.write(b"PONG\r\n")
            stream.flush()
        raise AssertionError("NATS sends no message")

    def ask(self, subject: str, requests: list[Json], seconds: int = 60) -> list[Json]:
        answers: list[Json] = []
        with self.connection("answers", seconds) as stream:
            for first in range(0, len(requests), 100):
                texts = [json.dumps(each) for each in requests[first:first + 100]]
                stream.write("".join(f"PUB $JS.API.{subject} answers {len(t)}\r\n{t}\r\n" for t in texts).encode())
                stream.flush()
                answers += [self.next_message(stream) for _ in texts]
        return answers

    def create_stream(self, subject: str, **settings: object) -> None:
        assert "error" not in self.ask("STREAM.CREATE.S", [{"name": "S", "subjects": [subject], **settings}])[0]

    def messages(self) -> list[Json]:
        count = self.ask("STREAM.INFO.S", [{}])[0]["state"]["last_seq"]
        stored = [each["message"] for each in self.ask("STREAM.MSG.GET.S", [{"seq": n + 1} for n in range(count)])]
        return [json.loads(base64.b64decode(each["data"])) for each in sorted(stored, key=lambda each: each["seq"])]


class Kafka(Broker):
    """One broker. `url` needs no keys; `secure_url` has TLS, and the user `drumlin` with the secret `s3cret`."""

    def __init__(self) -> None:
        super().__init__()
        plain, secure, controller = (f"127.0.0.1:{self.port + each}" for each in range(3))
        self.url, self.secure_url = f"kafka://{plain}", f"kafka+tls://{secure}"
        pem = self.directory / "both.pem"
        pem.write_text(pathlib.Path(self.key).read_text() + pathlib.Path(self.certificate).read_text())
        module = "org.apache.kafka.common.security"
        settings = self.directory / "server.properties"
        settings.write_text(f"""
process.roles=broker,controller
node.id=1
controller.quorum.voters=1@{controller}
controller.listener.names=CONTROLLER
listeners=PLAINTEXT://{plain},SECURE://{secure},CONTROLLER://{controller}
listener.security.protocol.map=PLAINTEXT:PLAINTEXT,SECURE:SASL_SSL,CONTROLLER:PLAINTEXT
log.dirs={self.directory}/data
num.partitions=4
offsets.topic.replication.factor=1
broker.session.timeout.ms=3000
broker.heartbeat.interval.ms=500
ssl.keystore.type=PEM
ssl.keystore.location={pem}
sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256,SCRAM-SHA-512
listener.name.secure.plain.sasl.jaas.config={module}.plain.PlainLoginModule required user_drumlin="s3cret";
listener.name.secure.scram-sha-256.sasl.jaas.config={module}.scram.ScramLoginModule required;
listener.name.secure.scram-sha-512.sasl.jaas.config={module}.scram.ScramLoginModule required;
""")
        java = ["java", "-Xmx512m", "-XX:TieredStopAtLevel=1", "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn", "-cp",
                f"{KAFKA}/*"]
        users = [word for bits in (256, 512)
                 for word in ("--add-scram", f'SCRAM-SHA-{bits}=[name=drumlin,password=s3cret]')]
        subprocess.run([*java, "kafka.tools.StorageTool", "format", "-t", "ZHJ1bWxpbi10ZXN0cy0wMQ", "-c", str(settings),
                        *users], check=True, capture_output=True, timeout=180)
        self.command = [*java, "kafka.Kafka", str(settings)]

    def kcat(self, *arguments: str, text: str = "") -> str:
        return subprocess.run(["kcat", "-q", "-b", f"127.0.0.1:{self.port}", *arguments], input=text, check=True,
                              capture_output=True, text=True, timeout=180).stdout

    def records(self, topic: str) -> list[Json]:
        """In the order of each partition."""
        lines = self.kcat("-C", "-e", "-J", "-X", "check.crcs=true", "-t", topic).splitlines()
        return [json.loads(line) for line in lines]

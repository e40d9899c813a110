"""The soak's clusters: a primary, its standby, and a third one that is tier and destination of replication."""

import base64
import http.server
import json
import os
import pathlib
import random
import ssl
import subprocess
import sys
import threading
import time
import typing
import urllib.error
import urllib.request
from collections.abc import Callable

import namespaces

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "clients"))
import botocore.config
from support.world import BINARY, REGION, cluster, new_client

KIB, MIB = 1 << 10, 1 << 20
ROOT_KEY = ("soak-root", "the-secret-of-the-soak")
HOSTS = 7
SINK = f"http://{namespaces.HUB}:8000"
PATIENCE_S = 240

# Small files and short delays, so that minutes show what takes weeks with the defaults.
SETTINGS: dict[str, object] = {
    "cluster.shards": 16, "cluster.dead_after_ms": 15_000,
    "storage.inline_bytes": 128 * KIB, "storage.chunk_bytes": 64 * KIB, "limits.least_part_bytes": KIB,
    "storage.segment_bytes": 2 * MIB, "storage.wal_segment_bytes": MIB, "storage.wal_retain_bytes": MIB,
    "storage.wal_max_bytes": 2 * MIB, "storage.kv_flush_wal_bytes": MIB, "storage.kv_write_buffer_bytes": MIB,
    "storage.kv_cache_bytes": 2 * MIB, "storage.kv_row_cache_bytes": MIB, "limits.log_cache_bytes": 64 * KIB,
    "limits.idle_timeout_ms": 5000, "timers.leader_balance_ms": 3000, "timers.audit_ms": 10_000,
    "timers.reader_patience_ms": 5000, "timers.draft_patience_ms": 20_000, "timers.leftovers_ms": 2000,
    "timers.coding_age_ms": 3000, "timers.fragment_check_ms": 5000, "timers.scrub_ms": 60_000,
    "lifecycle.day_ms": 10_000, "tiers.delete_delay_ms": 15_000, "changes.keep_ms": 30_000,
    "notifications.retry_ms": 50, "notifications.webhooks": [f"sink {SINK}/events"],
    "audit.webhook": f"{SINK}/audit", "tracing.url": SINK, "tracing.sample_one_in": 10,
    "auth.access_key": ROOT_KEY[0], "auth.secret_key": ROOT_KEY[1],
}


def wait_until_none(problem: Callable[[], object]) -> None:
    """Calls `problem` until it names none."""
    for attempt in range(1, PATIENCE_S + 1):
        if not (found := problem()):
            return
        if attempt % 30 == 0:
            print(f"waiting: {found}"[:1000], flush=True)
        time.sleep(1)
    raise AssertionError(f"after {PATIENCE_S} attempts: {found}")


class Node(cluster.Process):
    def __init__(self, directory: pathlib.Path, name: str, host: namespaces.Host) -> None:
        self.directory = directory / name
        self.drives = [self.directory / "drive-1", self.directory / "drive-2"]
        for drive in self.drives:
            drive.mkdir(parents=True)
        super().__init__(BINARY, str(self.directory / "data"))
        self.name, self.host = name, host
        self.s3_url, self.api_url = (f"https://{host.address}:{port}" for port in (9000, 9001))
        self.certificate = str(directory / "tls.pem")
        self.trust = ssl.create_default_context(cafile=self.certificate)

    def command(self) -> list[str]:
        return [*self.host.enter, *super().command()]

    def client(self, key: tuple[str, str] = ROOT_KEY) -> typing.Any:
        config = botocore.config.Config(retries={"total_max_attempts": 1}, connect_timeout=5, read_timeout=30)
        return new_client("s3", endpoint_url=self.s3_url, region_name=REGION, aws_access_key_id=key[0],
                          aws_secret_access_key=key[1], verify=self.certificate, config=config)

    def api(self, method: str, target: str, body: object = None, request_id: str = "") -> typing.Any:
        """The answer's JSON, or else its text. Raises HTTPError."""
        headers = {"Authorization": "Basic " + base64.b64encode(":".join(ROOT_KEY).encode()).decode()}
        if request_id:
            headers["x-drumlin-request-id"] = request_id
        data = None if body is None else json.dumps(body).encode()
        request = urllib.request.Request(self.api_url + target, data, headers, method=method)
        try:
            with urllib.request.urlopen(request, timeout=30, context=self.trust) as answer:
                text = answer.read().decode()
        except urllib.error.HTTPError as error:
            with error:
                error.add_note(f"{self.name}: {method} {target}: {error.read()!r}")
            raise
        return json.loads(text) if text.startswith("{") else text

    def attempt(self, *words: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run([*self.host.enter, BINARY, *words, "--config", self.config], capture_output=True,
                              text=True, timeout=600, check=False)

    def run(self, *words: str) -> str:
        done = self.attempt(*words)
        assert done.returncode == 0, f"{self.name}: {words}: {done.stdout}{done.stderr}"
        return done.stdout

    def check_alive(self) -> None:
        assert self.pid() is not None, f"{self.name} {self.how_it_ended()}:\n{self.log_tail()}"

    def why_not_ready(self) -> str:
        self.check_alive()
        try:
            self.api("GET", "/health/ready")
        except OSError as error:
            return f"{self.name} is not ready: {error}"
        return ""


class Sink(http.server.BaseHTTPRequestHandler):
    """Takes events, traces and the audit log."""

    protocol_version = "HTTP/1.1"
    etags: typing.ClassVar[set[str]] = set()  # of the events
    paths: typing.ClassVar[set[str]] = set()

    def handle(self) -> None:
        try:
            super().handle()
        except (OSError, json.JSONDecodeError):
            pass  # the sender was killed

    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers["Content-Length"]))
        self.paths.add(self.path)
        if self.path == "/events":
            self.etags.update(record["s3"]["object"].get("eTag") for record in json.loads(body)["Records"])
        self.wfile.write(b"HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n")


class Deployment:
    def __init__(self, directory: pathlib.Path, rng: random.Random) -> None:
        self.directory = directory
        self.nodes: list[Node] = []
        self.backup = str(directory / "backup")
        namespaces.start_hub()
        sink = http.server.ThreadingHTTPServer((namespaces.HUB, 8000), Sink)
        threading.Thread(target=sink.serve_forever, daemon=True).start()
        names = ",".join(f"IP:{namespaces.address_of(number + 1)}" for number in range(HOSTS))
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1",
                        "-noenc", "-subj", "/CN=soak", "-addext", f"subjectAltName={names}", "-keyout", "tls.key",
                        "-out", "tls.pem"], cwd=directory, check=True, capture_output=True)
        cluster.write_private(str(directory / "ring"), f"first {base64.b64encode(rng.randbytes(32)).decode()}\n")
        self.primary = self.start_cluster("primary", 4)
        (self.standby,) = self.start_cluster("standby", 1)
        (self.remote,) = self.start_cluster("remote", 1)

    def start_cluster(self, name: str, size: int) -> list[Node]:
        nodes = [Node(self.directory, f"{name}-{n}", namespaces.Host(len(self.nodes) + n)) for n in range(1, size + 1)]
        self.nodes += nodes
        founders = ", ".join(f'{{id = {n}, peer = "{node.host.address}:9002"}}' for n, node in enumerate(nodes, 1))
        for number, node in enumerate(nodes, 1):
            settings = SETTINGS | {
                "node.id": number, "node.data": node.data, "node.listen": node.host.address,
                "node.reactors": 4 if number % 2 else 1, "cluster.secret": f"the-secret-of-the-{name}",
                "storage.drives": [str(drive) for drive in node.drives],
                "tls.certificate": node.certificate, "tls.key": str(self.directory / "tls.key"),
                "site.ca_file": node.certificate, "notifications.ca_file": node.certificate,
                "encryption.key_file": str(self.directory / "ring")}
            lines = [f"{key} = {json.dumps(value)}" for key, value in settings.items()]
            cluster.write_private(node.config, os.linesep.join([*lines, f"cluster.nodes = [{founders}]"]))
            node.start()
        for node in nodes:
            wait_until_none(node.why_not_ready)
        return nodes

    def enable_features(self) -> tuple[str, str]:
        """Returns the key of the tenant's user, who is to own the load's buckets."""
        first, theirs = self.primary[0], self.remote.client()
        first.run("admin", "balance")
        first.run("admin", "coding", "4+2")
        first.run("admin", "tenants", "create", "acme")
        first.run("admin", "users", "create", "acme/app")
        first.run("admin", "quota", "set", "--tenant", "acme", "--bytes", "1GiB")
        theirs.create_bucket(Bucket="cold")
        theirs.create_bucket(Bucket="copies")
        theirs.put_bucket_versioning(Bucket="copies", VersioningConfiguration={"Status": "Enabled"})
        theirs.put_bucket_lifecycle_configuration(Bucket="copies", LifecycleConfiguration={"Rules": [{
            "Status": "Enabled", "Filter": {}, "NoncurrentVersionExpiration": {"NoncurrentDays": 1},
            "AbortIncompleteMultipartUpload": {"DaysAfterInitiation": 3}}]})
        for kind, name, bucket in (("tier", "COLD", "cold"), ("remote", "offsite", "copies")):
            first.run("admin", kind, "add", name, f"{self.remote.s3_url}/{bucket}", "--access-key", ROOT_KEY[0],
                      "--secret-key", ROOT_KEY[1], "--tenant", "acme")
        self.standby.run("admin", "site", "follow", *(node.api_url for node in self.primary),
                         "--own-url", self.standby.api_url)
        key = json.loads(first.run("admin", "keys", "create", "acme/app", "--json"))
        return key["access_key"], key["secret_key"]

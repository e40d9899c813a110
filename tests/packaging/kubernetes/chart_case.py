"""The base of tests that install the chart: a Kubernetes cluster for each test, and what an operator does with it."""

import json
import os
import re
import ssl
import sys
import time
import unittest
from collections.abc import Callable
from pathlib import Path
from typing import Any

import control_plane
import kubelet
import pod
import sandbox
import traffic
import yaml  # type: ignore[import-untyped]

CHART = sandbox.ROOT / "packaging" / "helm" / "drumlin"
NAMESPACE, RELEASE = "storage", "photos"
SERVICE_NAME = f"{RELEASE}.{NAMESPACE}.svc"
CONFIG = "/etc/drumlin/drumlin.toml"
# Few shards and threads, because all nodes share the processors.
SMALL = {"cluster.shards": 16, "node.reactors": 1}
# To build an earlier release takes too long here, so by default only its chart is earlier.
EARLIER_BINARY = Path(os.environ.get("DRUMLIN_EARLIER_BINARY", sandbox.BINARY)).resolve()


class ChartCase(unittest.TestCase):
    def setUp(self) -> None:
        self.began = time.monotonic()
        self.plane = control_plane.ControlPlane()
        self.addCleanup(self.plane.close)
        version = yaml.safe_load((CHART / "Chart.yaml").read_text(encoding="utf-8"))["appVersion"]
        self.kubelet = kubelet.Kubelet(self.plane.api, {f"drumlin:{version}": sandbox.BINARY,
                                                        "drumlin:next": sandbox.BINARY,
                                                        "drumlin:earlier": EARLIER_BINARY})
        self.addCleanup(self.kubelet.close)
        self.plane.api.call("POST", "/api/v1/namespaces", {
            "metadata": {"name": NAMESPACE, "labels": {"pod-security.kubernetes.io/enforce": "restricted"}}})
        self.clients: traffic.Traffic | None = None

    def say(self, text: str) -> None:
        print(f"\n{time.monotonic() - self.began:4.0f} s  {text}", end=" ", file=sys.stderr, flush=True)

    # -- the operator's commands

    def kubectl(self, *words: str, text: str = "") -> str:
        return self.plane.run("kubectl", f"--namespace={NAMESPACE}", *words, text=text)

    def get(self, kind: str, name: str) -> Any:
        return json.loads(self.kubectl("get", kind, name, "--output=json"))

    def helm(self, *words: str, text: str = "") -> str:
        return self.plane.run("helm", f"--namespace={NAMESPACE}", *words, text=text)

    def install(self, values: dict[str, Any], chart: Path = CHART) -> None:
        self.helm("install", RELEASE, str(chart), "--values=-", text=json.dumps(values))

    def upgrade(self, *values: str) -> None:
        """Each value is NAME=VALUE, as for --set."""
        self.helm("upgrade", RELEASE, str(CHART), "--reuse-values", *(f"--set={value}" for value in values))

    def put_secret(self, name: str, entries: dict[str, str]) -> None:
        self.kubectl("apply", "--filename=-", text=json.dumps({
            "apiVersion": "v1", "kind": "Secret", "metadata": {"name": name}, "stringData": entries}))

    def admin(self, *words: str, number: int = 0) -> str:
        done = self.pod(number).execute("drumlin", "admin", *words, "--config", CONFIG)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def nodes(self) -> dict[str, Any]:
        """As `admin cluster` lists them, by the names of their pods."""
        return {node["peer"].partition(".")[0]: node for node in json.loads(self.admin("cluster", "--json"))["nodes"]}

    # -- what happens

    def pods(self) -> dict[str, pod.Pod]:
        return {each.name: each for each in list(self.kubelet.pods.values()) if not each.gone}

    def pod(self, number: int) -> pod.Pod:
        return self.pods()[f"{RELEASE}-{number}"]

    def uids(self) -> set[str]:
        return {each.uid for each in self.pods().values()}

    def history(self) -> list[str]:
        return [f"{name} {event}" for _, name, event in self.kubelet.around.history]

    def assert_restarted(self, since: int, *numbers: int, hook: bool = True) -> None:
        """After `since` events, these pods have stopped cleanly, each only when the one before was ready again."""
        events = ("hook exited with 0", "exited with 0", "started", "ready")[0 if hook else 1:]
        self.assertEqual(self.history()[since:],
                         [f"{RELEASE}-{number} {event}" for number in numbers for event in events])

    def wait(self, what: str, done: Callable[[], object]) -> None:
        """Also fails at the first error of a client, a node or a hook."""
        def checked() -> object:
            self.plane.check()
            self.kubelet.check()
            self.assertEqual(self.clients.errors if self.clients else [], [], "clients have seen errors")
            self.assertEqual([event for event in self.history() if re.search("exited with [1-9]|failed", event)], [])
            return done()

        try:
            sandbox.wait_until(what, checked)
        except AssertionError as error:
            logs = "".join(f"\n-- {each.name}\n{each.log.read_text()[-2000:]}{each.hook_log.read_text()}"
                           for each in list(self.kubelet.pods.values()))
            events = self.kubectl("get", "events", "--field-selector=type=Warning")
            raise AssertionError("\n".join([logs, events, *self.history(), f"until {what}: {error}"])) from None

    def wait_for_rollout(self) -> None:
        def done() -> bool:
            there = self.plane.api.call("GET", f"/apis/apps/v1/namespaces/{NAMESPACE}/statefulsets/{RELEASE}")
            status, wanted = there["status"], there["spec"]["replicas"]
            counts = [status.get(field, 0) for field in ("replicas", "updatedReplicas", "readyReplicas")]
            return (status.get("observedGeneration") == there["metadata"]["generation"]
                    and {*counts, len(self.pods()), len(self.service().backends())} == {wanted})

        self.wait("all pods are updated and ready", done)

    # -- clients

    def service(self, tls: ssl.SSLContext | None = None, name: str = RELEASE, port: str = "s3") -> traffic.Target:
        return traffic.Target(SERVICE_NAME, lambda: self.kubelet.around.network.backends(NAMESPACE, name, port), tls)

    def root_client(self) -> traffic.S3:
        keys = self.kubelet.around.volumes.secret(NAMESPACE, f"{RELEASE}-keys")
        return traffic.S3(self.service(), *(keys[f"DRUMLIN_AUTH_{half}_KEY"].decode() for half in ("ACCESS", "SECRET")))

    def start_clients(self, s3: traffic.S3, bucket: str) -> None:
        self.clients = traffic.Traffic(s3, bucket)
        self.addCleanup(self.clients.close)
        self.wait_for_clients()

    def wait_for_clients(self) -> None:
        clients = self.clients
        assert clients is not None
        wanted = clients.rounds + 20
        self.wait("clients have made progress", lambda: clients.rounds >= wanted)

    def stop_clients(self) -> traffic.Traffic:
        clients = self.clients
        assert clients is not None
        self.wait_for_clients()
        clients.close()
        self.assertEqual(clients.errors, [])
        clients.compare_all()
        self.say(f"clients have written and read {clients.rounds} objects without an error")
        return clients

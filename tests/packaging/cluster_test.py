#!/usr/bin/env python3
"""Containers that find each other by host name, with the configurations of packaging/docker, packaging/kubernetes and
packaging/helm: each has a root file system, a host name, an /etc/hosts and a loopback address of its own."""

import json
import re
import unittest
from typing import Any

import image_test
import machine
import manifests
import yaml  # type: ignore[import-untyped]

KEYS = {"DRUMLIN_AUTH_ACCESS_KEY": "KEY", "DRUMLIN_AUTH_SECRET_KEY": "long enough",
        "DRUMLIN_CLUSTER_SECRET": "a secret of this test"}
CONFIG = "/etc/drumlin/drumlin.toml"
IMAGE_NAME = f"drumlin:{machine.release.version()}"


class Node:
    """One container; `name` is what the others call it."""

    def __init__(self, test: unittest.TestCase, name: str, address: str, config: str, base: int) -> None:
        self.container = image_test.Container(test)
        self.container.machine.write(CONFIG, config)
        self.name, self.address, self.base = name, address, base
        self.environment: dict[str, str] = {}
        self.process: machine.Process | None = None

    def know(self, nodes: list["Node"]) -> None:
        """Writes /etc/hosts, in place, as a change while the node runs."""
        lines = ["127.0.0.1 localhost", *(f"{node.address} {node.name}" for node in nodes)]
        self.container.machine.write("/etc/hosts", "\n".join(lines) + "\n")

    def run(self, command: list[str]) -> machine.Process:
        # In a network of its own a container listens on 0.0.0.0; here all share one.
        own = {**self.environment, "DRUMLIN_NODE_LISTEN": self.address, **image_test.ports(self.base)}
        return self.container.start(*command, environment={**KEYS, **own}, host_name=self.name.split(".")[0])

    def start(self, command: list[str]) -> None:
        self.process = self.run(command)

    def wait_ready(self) -> None:
        assert self.process is not None
        self.process.wait_ready(f"http://{self.address}:{self.base + 1}")

    def stop(self) -> int:
        assert self.process is not None
        return self.process.stop()

    def s3(self) -> Any:
        return machine.s3_client(f"http://{self.address}:{self.base}", KEYS["DRUMLIN_AUTH_ACCESS_KEY"],
                                 KEYS["DRUMLIN_AUTH_SECRET_KEY"])


def on_ports(config: str, base: int) -> str:
    return re.sub(r":900(\d)\b", lambda found: f":{base + int(found.group(1))}", config)


class StatefulSet:
    """Does for manifests what Kubernetes would: starts pods with their variables, and keeps their names resolvable."""

    def __init__(self, test: unittest.TestCase, there: manifests.Manifests) -> None:
        self.test = test
        self.base = machine.cluster.free_port()
        self.config = on_ports(manifests.config(there), self.base)
        self.service = there["StatefulSet", "drumlin"]["spec"]["serviceName"]
        self.container = manifests.pod(there)["containers"][0]
        self.pods: list[Node] = []

    def environment(self, number: int) -> dict[str, str]:
        fields = {"metadata.name": f"drumlin-{number}",
                  "metadata.labels['topology.kubernetes.io/zone']": f"zone-{number % 3}"}
        found: dict[str, str] = {}
        for variable in self.container["env"]:
            if "value" in variable:
                found[variable["name"]] = re.sub(r"\$\((\w+)\)", lambda name: found[name.group(1)], variable["value"])
            else:
                found[variable["name"]] = fields[variable["valueFrom"]["fieldRef"]["fieldPath"]]
        return found

    def publish(self) -> None:
        """The headless service has the addresses of all pods. The worst order: the pod itself, then the newest."""
        for pod in self.pods:
            order = [pod, *(other for other in reversed(self.pods) if other is not pod)]
            pod.container.machine.write("/etc/host.conf", "multi on\n")
            pod.container.machine.write("/etc/hosts", "".join(f"{each.address} {each.name}\n" for each in order)
                                        + "".join(f"{each.address} {self.service}\n" for each in order))

    def scale(self, replicas: int) -> None:
        """Pods that go lose their volumes."""
        for pod in self.pods[replicas:]:
            pod.stop()
        del self.pods[replicas:]
        running = len(self.pods)
        for number in range(running, replicas):
            pod = Node(self.test, f"drumlin-{number}.{self.service}", f"127.0.0.{21 + number}", self.config, self.base)
            pod.environment = self.environment(number)
            self.pods.append(pod)
        self.publish()
        for pod in self.pods[running:]:
            pod.start(self.container["args"])
        for pod in self.pods:
            pod.wait_ready()

    def recreate(self, pod: Node, address: str, loses_volume: bool = False) -> None:
        self.test.assertEqual(pod.stop(), 0)
        if loses_volume:
            pod.container = image_test.Container(self.test)
            pod.container.machine.write(CONFIG, self.config)
        pod.address = address
        self.publish()
        pod.start(self.container["args"])
        pod.wait_ready()

    def admin(self, *words: str, pod: int = 0) -> str:
        asked = self.pods[pod].run(["admin", *words, "--config", CONFIG])
        self.test.assertEqual(asked.child.wait(120), 0, asked.text())
        return asked.text()

    def nodes(self, pod: int = 0) -> dict[str, dict[str, Any]]:
        """As `admin cluster` lists them, by the names of their pods."""
        listed = json.loads(self.admin("cluster", "--json", pod=pod))["nodes"]
        return {node["peer"].partition(f".{self.service}:")[0]: node for node in listed}


class Scaling(unittest.TestCase):
    def test_a_fourth_pod_comes_and_goes(self) -> None:
        cluster = StatefulSet(self, manifests.plain())
        cluster.scale(3)
        machine.write_objects(cluster.pods[0].s3())
        cluster.scale(4)
        fourth = cluster.pods[3]
        machine.read_objects(self, fourth.s3())
        machine.wait_until("the new node has replicas", lambda: cluster.nodes()["drumlin-3"]["replicas"] > 0)

        cluster.recreate(fourth, "127.0.0.31")
        machine.wait_until("it is reached at its new address", lambda: cluster.nodes()["drumlin-3"]["up"])
        self.assertEqual(cluster.nodes(pod=3)["drumlin-3"]["id"], 4)
        machine.write_objects(fourth.s3(), "grown")

        cluster.admin("drain", "4")
        cluster.admin("remove", "4")
        assert fourth.process is not None
        fourth.process.child.wait(machine.STOP_S)
        cluster.scale(3)
        self.assertEqual(set(cluster.nodes()), {"drumlin-0", "drumlin-1", "drumlin-2"})
        machine.read_objects(self, cluster.pods[1].s3(), "grown")

        cluster.scale(4)
        self.assertEqual(cluster.nodes()["drumlin-3"]["id"], 5)
        machine.read_objects(self, cluster.pods[3].s3())

    def chart(self, *values: str) -> StatefulSet:
        if why := manifests.install_helm():
            self.skipTest(why)
        return StatefulSet(self, manifests.chart(*values))

    def test_one_founder_grows_to_three(self) -> None:
        cluster = self.chart("founders=1", "replicas=1", r"settings.cluster\.shards=8")
        cluster.scale(1)
        machine.write_objects(cluster.pods[0].s3())
        cluster.scale(3)
        cluster.admin("balance")  # waits for the moves
        self.assertEqual([node["replicas"] for node in cluster.nodes().values()], [8, 8, 8])
        cluster.recreate(cluster.pods[0], "127.0.0.31")
        self.assertEqual(cluster.pods[1].stop(), 0)
        machine.read_objects(self, cluster.pods[2].s3())

    def test_a_sole_founder_that_has_lost_its_volume_joins_again(self) -> None:
        cluster = self.chart("founders=1", "replicas=1", r"settings.cluster\.shards=8")
        cluster.scale(3)
        machine.write_objects(cluster.pods[0].s3())
        cluster.admin("balance")
        cluster.recreate(cluster.pods[0], "127.0.0.31", loses_volume=True)
        machine.read_objects(self, cluster.pods[0].s3())
        cluster.recreate(cluster.pods[0], "127.0.0.32")
        cluster.admin("balance")
        self.assertEqual([node["id"] for node in cluster.nodes().values()], [2, 3, 4])

    def test_more_pods_than_founders_start_at_once(self) -> None:
        cluster = self.chart("replicas=5", "zones=true", r"settings.cluster\.shards=8")
        cluster.scale(5)
        zones = {f"drumlin-{number}": f"zone-{number % 3}" for number in range(5)}
        machine.wait_until("all nodes have their zones",
                           lambda: {pod: node["zone"] for pod, node in cluster.nodes().items()} == zones)
        machine.write_objects(cluster.pods[4].s3())
        machine.read_objects(self, cluster.pods[0].s3())


class Names(unittest.TestCase):
    def check(self, config: str, command: list[str], health: list[str] | None = None) -> None:
        """Starts the cluster of a published configuration, on free ports, and moves a node to another address."""
        base = machine.cluster.free_port()
        config = on_ports(config, base)
        names = re.findall(r'peer = "([^":]+):', config)
        self.assertEqual(len(names), 3)
        nodes = [Node(self, name, f"127.0.0.{number}", config, base) for number, name in enumerate(names, 21)]
        for node in nodes:
            node.know(nodes)
            node.start(command)
        for node in nodes:
            node.wait_ready()
        machine.write_objects(nodes[0].s3())
        machine.read_objects(self, nodes[2].s3())
        if health is not None:
            for node in nodes:
                asked = node.run(health)
                self.assertEqual(asked.child.wait(30), 0, asked.text())

        moved = nodes[2]
        self.assertEqual(moved.stop(), 0)
        nodes[1].s3().put_object(Bucket="kept", Key="meanwhile", Body=b"two of three")
        moved.address = "127.0.0.31"
        for node in nodes:
            node.know(nodes)
        moved.start(command)
        moved.wait_ready()
        self.assertEqual(moved.s3().get_object(Bucket="kept", Key="meanwhile")["Body"].read(), b"two of three")
        # With another node gone only the one that moved can complete a majority.
        self.assertEqual(nodes[0].stop(), 0)
        machine.write_objects(nodes[1].s3(), "moved")
        machine.read_objects(self, moved.s3(), "moved")
        for node in nodes[1:]:
            self.assertEqual(node.stop(), 0)

    def test_compose(self) -> None:
        folder = machine.ROOT / "packaging" / "docker"
        compose = yaml.safe_load((folder / "compose.yaml").read_text(encoding="utf-8"))
        config = (folder / compose["configs"]["cluster"]["file"]).read_text(encoding="utf-8")
        services = list(compose["services"].values())
        self.assertEqual([service["hostname"] for service in services], re.findall(r'peer = "([^":]+):', config))
        self.assertEqual(set(services[0]["environment"]), set(KEYS))
        self.assertEqual(services[0]["image"], IMAGE_NAME)
        kind, program, *health = services[0]["healthcheck"]["test"]
        self.assertEqual((kind, program), ("CMD", "/usr/bin/drumlin"))
        self.check(config, services[0]["command"], health)

    def test_kubernetes(self) -> None:
        there = manifests.plain()
        spec = there["StatefulSet", "drumlin"]["spec"]
        container = spec["template"]["spec"]["containers"][0]
        self.assertEqual(container["image"], IMAGE_NAME)
        self.assertEqual(set(there["Secret", container["envFrom"][0]["secretRef"]["name"]]["stringData"]), set(KEYS))
        self.assertTrue(there["Service", spec["serviceName"]]["spec"]["publishNotReadyAddresses"])
        labels = spec["template"]["metadata"]["labels"]
        for kind, name in (("Service", "drumlin"), ("Service", spec["serviceName"])):
            self.assertEqual(there[kind, name]["spec"]["selector"], labels)
        config = manifests.config(there)
        names = [f"drumlin-{number}.{spec['serviceName']}" for number in range(spec["replicas"])]
        self.assertEqual(names, re.findall(r'peer = "([^":]+):', config))
        self.check(config, container["args"])


if __name__ == "__main__":
    machine.main()

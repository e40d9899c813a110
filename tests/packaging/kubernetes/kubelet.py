"""Stands in for the kubelets of a few machines: runs the pods that the real scheduler gives them as local processes.

It does not pull images, limit resources, apply seccomp, or enforce network policies. It renews the files of secrets at
once, where a real kubelet takes about a minute.
"""

import threading
import traceback
from collections.abc import Callable
from pathlib import Path
from typing import Any

import api
import network
import pod
import volumes

STEP_S = 0.2
IPV6_LABEL = "example.com/ipv6-only"


class Kubelet:
    def __init__(self, client: api.Api, images: dict[str, Path]) -> None:
        self.around = pod.Surroundings(client, network.Network(client), volumes.Volumes(client), images)
        self.manifests = api.Mirror(client, "/api/v1/pods")
        self.pods: dict[str, pod.Pod] = {}  # by uid, also those that are gone
        self._labels: dict[str, dict[str, str]] = {}  # by machine
        self._failures: list[str] = []
        self._closed = threading.Event()
        self._threads: list[threading.Thread] = []
        self._repeat(self._admit, lambda: False)

    def add_machine(self, name: str, labels: dict[str, str], taints: tuple[Any, ...] = ()) -> None:
        self._labels[name] = {"kubernetes.io/hostname": name, **labels}
        room = {"cpu": "16", "memory": "64Gi", "pods": "100"}
        self.around.api.call("POST", "/api/v1/nodes", {
            "metadata": {"name": name, "labels": self._labels[name]}, "spec": {"taints": taints},
            "status": {"capacity": room, "allocatable": room, "conditions": [{"type": "Ready", "status": "True"}]}})

    def _repeat(self, step: Callable[[], None], done: Callable[[], bool]) -> None:
        def run() -> None:
            try:
                while not done() and not self._closed.wait(STEP_S):
                    step()
            except Exception:
                self._failures.append(traceback.format_exc())

        self._threads.append(threading.Thread(target=run, daemon=True))
        self._threads[-1].start()

    def _admit(self) -> None:
        self.around.volumes.provision()
        for manifest in self.manifests.all():
            machine = manifest["spec"].get("nodeName")
            if machine and manifest["metadata"]["uid"] not in self.pods:
                self._run(pod.Pod(self.around, manifest, ipv6=IPV6_LABEL in self._labels[machine]))

    def _run(self, new: pod.Pod) -> None:
        self.pods[new.uid] = new
        self._repeat(lambda: new.step(self.manifests.get(new.namespace, new.name)), lambda: new.gone)

    def check(self) -> None:
        if self._failures:
            raise AssertionError(f"the stand-in for the kubelet has failed:\n{self._failures[0]}")

    def close(self) -> None:
        self._closed.set()
        for thread in self._threads:
            thread.join()
        for each in self.pods.values():
            each.kill()
        for mirrors in (self.manifests, self.around.network, self.around.volumes):
            mirrors.close()

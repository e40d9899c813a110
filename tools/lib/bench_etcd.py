"""etcd on this machine, for tools/bench: its nodes, and the requests that both servers get."""

from __future__ import annotations

import contextlib
import os
import shutil
import subprocess
import time
import urllib.error
import urllib.request
from collections.abc import Iterator, Sequence

import cluster
from bench_kv import Cell, cell

READY_S = 30.0
RANGE = 100
KEYS = 4096


class Node:
    """With the names that nodes of cluster.Cluster have."""

    def __init__(self, port: int, log: str, process: subprocess.Popen[bytes]) -> None:
        self.api_port = port
        self.log = log
        self.process = process

    def pid(self) -> int | None:
        return self.process.pid if self.process.poll() is None else None

    def ready(self) -> bool:
        """It is healthy if the cluster has a leader."""
        try:
            with urllib.request.urlopen(f"http://{cluster.HOST}:{self.api_port}/health", timeout=2) as answer:
                return b'"true"' in answer.read()
        except (urllib.error.URLError, OSError):
            return False


class Etcd:
    """A write is answered when a majority has synced it, which is what etcd does by default."""

    keys = {"access_key": "none", "secret_key": "none"}

    def __init__(self, data: str, count: int, port: int) -> None:
        binary = shutil.which("etcd")
        if binary is None:
            raise cluster.ClusterError("there is no etcd: install the Debian package etcd-server")
        members = ",".join(f"n{i}=http://{cluster.HOST}:{port + 2 * i + 1}" for i in range(count))
        self.nodes = []
        for i in range(count):
            client, peer = (f"http://{cluster.HOST}:{port + 2 * i + j}" for j in (0, 1))
            command = [binary, "--name", f"n{i}", "--data-dir", os.path.join(data, f"n{i}"),
                       "--listen-client-urls", client, "--advertise-client-urls", client,
                       "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer,
                       "--initial-cluster", members, "--quota-backend-bytes", str(8 << 30),
                       "--logger", "zap", "--log-level", "error"]
            with open(os.path.join(data, f"n{i}.log"), "wb") as log:
                process = subprocess.Popen(command, stdout=log, stderr=log, preexec_fn=cluster.end_with_parent)
            self.nodes.append(Node(port + 2 * i, log.name, process))

    def wait_ready(self) -> None:
        deadline = time.monotonic() + READY_S
        for node in self.nodes:
            while not node.ready():
                if node.pid() is None:
                    with open(node.log, encoding="utf-8", errors="replace") as log:
                        raise cluster.ClusterError(f"etcd ended with {node.process.returncode}:\n{log.read()[-2000:]}")
                if time.monotonic() > deadline:
                    raise cluster.ClusterError(f"etcd was not ready within {READY_S:.0f} s")
                time.sleep(0.05)

    def stop(self) -> None:
        for node in self.nodes:
            node.process.terminate()
        for node in self.nodes:
            node.process.wait()


@contextlib.contextmanager
def running(data: str, count: int, port: int) -> Iterator[Etcd]:
    etcd = Etcd(data, count, port)
    try:
        etcd.wait_ready()
        yield etcd
    finally:
        etcd.stop()


def cells(connections: Sequence[int], size: int) -> Iterator[tuple[Cell, Cell]]:
    """For Drumlin and for etcd."""
    for name, own_op, op, partitions in (("put", "kv-put", "put", 16), ("get", "kv-get", "get", 16),
                                         ("transaction of 1 key", "transaction", "transaction", 16),
                                         ("range in 1 partition", "kv-consistent-list", "list", 1),
                                         ("range in 16", "kv-list", "list", 16),
                                         ("consistent range in 16", "kv-consistent-list", "list", 16)):
        each = RANGE if op == "list" else 1
        for ours in cell(name, own_op, connections, size, each, requests=KEYS // each):
            ours["partitions"] = partitions
            yield ours, dict(ours, op=f"etcd-{op}")

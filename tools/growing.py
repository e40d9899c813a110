"""Lets nodes join a cluster.Cluster as an operator would, with `drumlin admin`. For tests and tools/bench."""

import json
import os
import subprocess
import time
import typing
from collections.abc import Callable

import cluster

Json = dict[str, typing.Any]
PATIENCE_S = 120.0


def wait_until(what: str, holds: Callable[[], bool]) -> None:
    deadline = time.monotonic() + PATIENCE_S
    while not holds():
        if time.monotonic() > deadline:
            raise AssertionError(f"not within {PATIENCE_S:.0f} s: {what}")
        time.sleep(0.1)


def admin(node: typing.Any, *words: object, check: bool = True) -> subprocess.CompletedProcess[str]:
    """Runs `drumlin admin` against the node."""
    command = [node.binary, "admin", *map(str, words), "--config", node.config]
    done = subprocess.run(command, capture_output=True, text=True, timeout=PATIENCE_S, check=False)
    if check and done.returncode != 0:
        raise AssertionError(f"admin {words}: {done.stdout}{done.stderr}")
    return done


def view(node: typing.Any) -> Json:
    answer: Json = json.loads(admin(node, "cluster", "--json").stdout)
    return answer


def token(node: typing.Any) -> str:
    return admin(node, "token").stdout.split()[-1]


def await_rest(node: typing.Any, nodes: int) -> Json:
    """Waits until this many nodes are active, and nothing is left to move."""

    def rests() -> bool:
        now = view(node)
        active = [each for each in now["nodes"] if each["state"] == "active"]
        led = all(shard["leader"] != 0 for shard in now["shards"])
        held = sum(each["replicas"] for each in now["nodes"] if each["up"])
        copies = now["copies"] * (len(now["shards"]) - 1) + now.get("catalogue_copies", now["copies"])
        return len(active) == nodes and now["moves_left"] == 0 and led and held == copies

    wait_until("the moves end", rests)
    return view(node)


class JoinedNode(cluster.Node):
    """A node that was given only a member's address and a token."""

    def __init__(self, of: typing.Any, member: typing.Any, words: str, settings: dict[str, str]) -> None:
        super().__init__(of, len(of.nodes) + 1)
        self.binary = member.binary
        self.s3_port = cluster.free_port()
        self.api_port, self.peer_port = self.s3_port + 1, self.s3_port + 2
        self.config = os.path.join(self.data, "node-1.toml")  # written at its first start
        self.flags = ["--join", f"{cluster.HOST}:{member.peer_port}", "--token", words]
        inherited = {name: value for name, value in of.settings.items() if name != "cluster.shards"}
        for name, value in (inherited | settings).items():
            self.flags += ["--set", f"{name}={value}"]

    def command(self) -> list[str]:
        return [self.binary, "server", "--data", self.data, "--port", str(self.s3_port), *self.flags]


def join(of: typing.Any, member: typing.Any, settings: dict[str, str] | None = None) -> JoinedNode:
    """Starts one more node of the cluster `of`, and waits until it is ready."""
    node = JoinedNode(of, member, token(member), settings or {})
    of.nodes.append(node)
    node.start()
    of.wait_ready(nodes=[node])
    wait_until("the node writes its configuration", lambda: os.path.exists(node.config))
    return node

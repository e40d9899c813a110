"""A cluster that has grown from one node, with coded bodies on data drives."""

from __future__ import annotations

import functools
import pathlib
from collections.abc import Mapping

from contents import Json, Store, wait_until
from support.files import await_coding, body_files, is_fragment
from support.grown import FRAGMENTS, InstalledNode
from support.world import cluster

from growing import admin, await_rest  # isort: skip

LEVEL = 16
NODES = 3
DRIVES = 2
TINY_BYTES = 1024
# The data names the nodes' addresses. No other test uses these ports: see cluster.free_port().
KEPT_PORT = 9930


@functools.cache
def reserve_kept_ports() -> None:
    wait_until(lambda: cluster.reserve_ports(KEPT_PORT, NODES), "another run has the ports", 240)


def is_tiny(copy: pathlib.Path) -> bool:
    """From 0.2.0 on, tiny parts of uploads are not coded, and keep their copies."""
    try:
        return copy.stat().st_size < TINY_BYTES
    except FileNotFoundError:
        return False


class GrownStore(Store):
    """Has one node until grow(), or all nodes of an archive."""

    def __init__(
        self,
        binary: str,
        settings: Mapping[str, str],
        archive: pathlib.Path | None = None,
        kept_ports: bool = True,
    ) -> None:
        super().__init__(binary, 1, settings, archive)
        self.kept_ports = kept_ports
        if kept_ports:
            reserve_kept_ports()
        self.nodes.clear()
        for _ in range(NODES if archive else 1):
            self.install(binary)

    def install(self, binary: str) -> InstalledNode:
        port = KEPT_PORT + cluster.PORTS_A_NODE * len(self.nodes) if self.kept_ports else 0
        node = InstalledNode(self.cluster, len(self.nodes) + 1, DRIVES, port)
        node.binary = binary
        self.nodes.append(node)
        return node

    def join(self, binary: str) -> None:
        node = self.install(binary)
        node.join_through(self.nodes[0])
        node.start()
        self.cluster.wait_ready()

    def grow(self) -> None:
        while len(self.nodes) < NODES:
            self.join(self.nodes[0].binary)
        await_rest(self.nodes[0], NODES)
        self.code()

    def code(self, strays_stay: bool = False) -> None:
        """Until all large bodies are coded, and their copies are gone. So are the fragments of slots that
        have moved, unless `strays_stay`."""
        admin(self.nodes[0], "coding", "4+2", "--now")

        def has_only_fragments() -> bool:
            bodies = await_coding(self, backlog_bodies=0, degraded_bodies=0)["coded_bodies"]
            files = body_files(*(drive for node in self.nodes for drive in node.drives))
            files = [each for each in files if is_fragment(each) or not is_tiny(each)]
            surplus = len(files) - FRAGMENTS * bodies
            return bodies > 0 and (surplus >= 0 if strays_stay else surplus == 0) and all(map(is_fragment, files))

        wait_until(has_only_fragments, "the drives have other files than the fragments")

    def layout(self) -> Json:
        """What an upgrade must not change."""
        coding = await_coding(self, degraded_bodies=0, unreadable_bodies=0)
        coding["large_bytes"] = coding["coded_bytes"] + coding["backlog_bytes"]
        drives = [self.api("GET", "/v1/drives", node=at)["drives"] for at in range(len(self.nodes))]
        return {
            "coding": {name: coding[name] for name in ("scheme", "coded_bodies", "large_bytes")},
            "drives": [[[each["id"], each["state"]] for each in of_node] for of_node in drives],
        }

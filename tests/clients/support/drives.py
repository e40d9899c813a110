"""Nodes that keep their large bodies on several drives."""

import os

from support.files import KIB, QUICK, SMALL_CHUNKS, WithFiles, ask, body_files
from support.world import World, cluster

from growing import Json, wait_until  # isort: skip

SIZES = (100 * KIB,) * 24  # so many that each drive gets some


class NodeWithDrives(cluster.Node):
    def __init__(self, of: cluster.Cluster, number: int, drives: int) -> None:
        super().__init__(of, number)
        self.drives = [f"{self.data}-drive-{each}" for each in range(drives)]
        for drive in self.drives:
            os.mkdir(drive)

    def command(self) -> list[str]:
        return [*super().command(), "--set", "storage.drives=" + ",".join(self.drives)]


class WithDrives(WithFiles):
    def start_nodes(self, nodes: int, drives: int) -> NodeWithDrives:
        world = World(nodes, QUICK | SMALL_CHUNKS | {"audit.file": "audit.log"})
        self.nodes = [NodeWithDrives(world.cluster, node.id, drives) for node in world.nodes]
        world.nodes[:] = self.nodes
        self.start(world)
        self.put(*SIZES)
        wait_until("each body has all its copies", lambda: min(nodes, 3) * len(SIZES) == sum(
            len(body_files(*node.drives or [node.data])) for node in self.nodes))
        return self.nodes[0]

    def await_files(self, node: NodeWithDrives, count: int) -> None:
        wait_until(f"node {node.id} has {count} files", lambda: count == len(
            body_files(*node.drives) if node.drives else body_files(node.data)))

    def drives(self) -> list[Json]:
        """The data drives of the first node."""
        listed: list[Json] = ask(self.world, "/v1/drives")["drives"]
        return listed[1:]

    def await_states(self, *states: str) -> None:
        wait_until(f"the drives are {states}",
                   lambda: sorted(drive["state"] for drive in self.drives()) == sorted(states))

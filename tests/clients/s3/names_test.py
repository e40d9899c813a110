"""Nodes that know themselves and each other by name: "localhost", which /etc/hosts resolves."""

import json
import unittest
from collections.abc import Callable
from typing import Any

from support.program import run_drumlin
from support.world import World, cluster


class Names(unittest.TestCase):
    def setUp(self) -> None:
        self.world = World(3)
        self.addCleanup(self.world.close)
        for node in self.world.nodes:
            node.write_config = self.by_name(node, node.write_config)
        self.world.cluster.start()

    @staticmethod
    def by_name(node: cluster.Node, write: Callable[[], None]) -> Callable[[], None]:
        def write_with_names() -> None:
            write()
            with open(node.config, encoding="utf-8") as f:
                text = f.read()
            with open(node.config, "w", encoding="utf-8") as f:
                f.write(text.replace(cluster.HOST, "localhost"))
        return write_with_names

    def status(self, node: cluster.Node) -> dict[str, Any]:
        done = run_drumlin("admin", "status", "--config", node.config, "--json")
        self.assertEqual(done.returncode, 0, done.stderr)
        return json.loads(done.stdout)

    def test_a_cluster_by_name_serves_and_finds_a_node_again(self) -> None:
        first, second, last = self.world.nodes
        self.world.s3(0).create_bucket(Bucket="names")
        self.world.s3(0).put_object(Bucket="names", Key="k", Body=b"v")
        self.assertEqual(self.world.s3(1).get_object(Bucket="names", Key="k")["Body"].read(), b"v")

        last.kill()
        last.start()
        self.world.cluster.wait_ready()
        for node in (first, second, last):
            nodes = self.status(node)["members"]
            self.assertEqual([n["peer"] for n in nodes], [f"localhost:{n.peer_port}" for n in self.world.nodes])
        self.assertEqual(self.world.s3(2).get_object(Bucket="names", Key="k")["Body"].read(), b"v")


if __name__ == "__main__":
    unittest.main()

"""One node that is set up otherwise than the rest harms itself alone, and says what is wrong; so does one that is left
alone."""

import json
import re
import signal
import time
import unittest
import urllib.error
import urllib.request

from support.program import run_drumlin
from support.world import World, cluster

PATIENCE_S = 40.0


class OddNode(unittest.TestCase):
    def setUp(self) -> None:
        self.world = World(nodes=3)
        self.addCleanup(self.world.close)
        for node in self.world.nodes:
            node.write_config()

    def edit(self, node: cluster.Node, old: str, new: str) -> None:
        with open(node.config, encoding="utf-8") as file:
            text = file.read()
        self.assertEqual(len(re.findall(old, text)), 1, old)
        with open(node.config, "w", encoding="utf-8") as file:
            file.write(re.sub(old, new, text))

    def readiness(self, node: cluster.Node) -> str:
        """Why it is not ready; "ready" if it is."""
        try:
            with urllib.request.urlopen(node.api + "/health/ready", timeout=5, context=self.world.cluster.trust()):
                return "ready"
        except urllib.error.HTTPError as error:
            return str(json.load(error)["message"])
        except OSError as error:
            return str(error)

    def wait_until_it_says(self, node: cluster.Node, pattern: str) -> None:
        deadline = time.monotonic() + PATIENCE_S
        while not re.search(pattern, said := self.readiness(node)):
            self.assertLess(time.monotonic(), deadline, f"node {node.id} says: {said}")
            time.sleep(0.1)

    def restart(self, node: cluster.Node) -> None:
        node.signal(signal.SIGTERM)
        self.assertTrue(node.wait_dead(20))
        node.start()

    def test_another_secret_at_the_first_start(self) -> None:
        one, two, three = self.world.nodes
        self.edit(three, '(?m)^secret = ".', 'secret = "x')
        for node in self.world.nodes:
            node.start()
        self.assertTrue(three.wait_dead(PATIENCE_S), "the wrong one goes on")
        self.assertIn("secret", three.log_tail())
        for node in (one, two):
            self.wait_until_it_says(node, "waiting for node 3")
            self.assertIsNotNone(node.pid())
        three.write_config()
        three.start()
        self.world.cluster.wait_ready()

    def test_without_a_majority(self) -> None:
        one, two, three = self.world.nodes
        for node in self.world.nodes:
            node.start()
        self.world.cluster.wait_ready()
        for node in (two, three):
            node.kill()
        self.wait_until_it_says(one, "^32 of 32 shards are down: they need one of nodes 2, 3$")
        status = run_drumlin("admin", "status", node=one, check=True)
        self.assertIn("NOT READY: 32 of 32 shards are down: they need one of nodes 2, 3\n", status.stdout)
        made = run_drumlin("admin", "users", "create", "alice", node=one)
        self.assertEqual(made.returncode, 1)
        self.assertIn("no majority of shard 0: nodes 2, 3 cannot be reached", made.stderr)

    def test_another_region_or_root_key(self) -> None:
        for node in self.world.nodes:
            node.start()
        self.world.cluster.wait_ready()
        three = self.world.nodes[2]
        for old, new, says in ((r"\[node\]\n", '[node]\nregion = "eu-north-1"\n', "node.region.*nodes 1, 2"),
                               ('secret_key = "', 'secret_key = "x', "auth.secret_key.*nodes 1, 2")):
            self.edit(three, old, new)
            self.restart(three)
            self.wait_until_it_says(three, says)
            for node in self.world.nodes[:2]:
                self.assertEqual(self.readiness(node), "ready")
            three.write_config()
        self.restart(three)
        self.world.cluster.wait_ready()


if __name__ == "__main__":
    unittest.main(verbosity=2)

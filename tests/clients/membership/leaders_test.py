"""Leaders move without an election timeout when a node stops, and return to it after its start."""

import collections
import json
import signal
import subprocess
import time
import typing
import unittest
import urllib.error

from support.world import World
from support.writers import Written

PATIENCE_S = 60.0


def status(node: typing.Any) -> dict[str, typing.Any]:
    command = [node.binary, "admin", "status", "--json", "--config", node.config]
    answer: dict[str, typing.Any] = json.loads(subprocess.run(command, check=True, capture_output=True).stdout)
    return answer


def leaders(node: typing.Any) -> collections.Counter[int]:
    """The number of shards that each node leads, as this node sees it. 0 stands for no leader."""
    return collections.Counter(shard["leader"] for shard in status(node)["shards"])


def wait_until(what: str, holds: typing.Callable[[], bool]) -> None:
    deadline = time.monotonic() + PATIENCE_S
    while not holds():
        if time.monotonic() > deadline:
            raise AssertionError(f"not within {PATIENCE_S:.0f} s: {what}")
        time.sleep(0.1)


class RollingRestart(Written):
    # The survivors would hold no election within the seconds that the test gives them.
    SETTINGS = {"cluster.shards": "256", "timers.leader_balance_ms": "500",
                "timers.disk_stall_ticks": "0",
                "timers.election_ticks_min": "60", "timers.election_ticks_max": "80"}

    def wait_until_even(self) -> None:
        wait_until("even leaders", lambda: sorted(leaders(self.world.nodes[0]).values()) == [85, 85, 86])

    def test_leaders_are_handed_over_and_return(self) -> None:
        for node in self.world.nodes:
            self.wait_until_even()
            others = [other for other in self.world.nodes if other is not node]
            node.signal(signal.SIGTERM)
            self.assertTrue(node.wait_dead(PATIENCE_S))
            led = [sum(shard["role"] == "leader" for shard in status(other)["shards"]) for other in others]
            self.assertEqual(sum(led), 256)
            self.restart([node])
        self.wait_until_even()
        self.verify()


class Readiness(unittest.TestCase):
    def test_nodes_are_ready_while_they_reach_half_of_the_cluster(self) -> None:
        with World(nodes=7, settings={"cluster.shards": "256"}) as world:
            first = world.nodes[0]
            for node in world.nodes[5:]:
                node.kill()
            wait_until("ready, with shards down",
                       lambda: all("degraded" in status(node) and node.ready() for node in world.nodes[:5]))
            self.assertRegex(status(first)["degraded"], r"\d+ of \d+ shards are down: they need .*nodes 6, 7")
            for node in world.nodes[3:5]:
                node.kill()
            wait_until("not ready", lambda: not first.ready())
            with self.assertRaises(urllib.error.HTTPError) as refused:
                world.open(first.api + "/health/ready")
            self.assertIn(b"shards are down", refused.exception.read())


if __name__ == "__main__":
    unittest.main()

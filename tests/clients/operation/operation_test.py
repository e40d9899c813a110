"""What the console's pages about the cluster read: details of nodes, events, and percentiles."""

import pathlib
import re
import signal
import unittest

from support.api import Json, eventually
from support.tenants import WithTenants
from support.world import World

from growing import admin, join  # isort: skip


class Operation(WithTenants):
    NODES = 3
    SETTINGS = {"cluster.shards": "4"}

    def events(self, kind: str, text: str) -> list[Json]:
        listed = self.expect(200, None, "GET", "/v1/cluster/events")["events"]
        return [each for each in listed if each["kind"] == kind and each["text"].startswith(text)]

    def test_any_node_describes_another(self) -> None:
        details = self.expect(200, None, "GET", "/v1/cluster/nodes/2")
        self.assertEqual(details["version"], self.expect(200, None, "GET", "/v1/status", node=1)["version"])
        self.assertIn("node-2", details["drives"][0]["path"])
        status = pathlib.Path(f"/proc/{self.world.nodes[1].pid()}/status").read_text()
        resident = 1024 * int(re.findall(r"VmRSS:\s+(\d+)", status)[0])
        self.assertTrue(resident / 2 < details["memory_bytes"] < 2 * resident < details["usable_memory_bytes"], details)
        later = self.expect(200, None, "GET", "/v1/cluster/nodes/2")
        self.assertTrue(0 < details["cpu_s"] < later["cpu_s"] and 0 < details["uptime_s"] < later["uptime_s"])
        self.expect(404, None, "GET", "/v1/cluster/nodes/9")
        user = self.new_user("plain")
        for path in ("nodes/2", "events"):
            self.expect(401, user, "GET", f"/v1/cluster/{path}")

    def test_changes_of_the_cluster_are_events(self) -> None:
        self.assertEqual(self.events("changed", "balancing"), [])
        eventually(lambda: self.status_of(None, "POST /v1/cluster/balance?off") == 200)
        eventually(lambda: [each["nodes"] for each in self.events("changed", "balancing was turned off")]
                   == [[1, 2, 3]])

    def test_the_loss_and_the_return_of_a_node_are_events(self) -> None:
        node, lost = self.world.nodes[2], "node 3 cannot be reached"
        node.kill()
        self.assertTrue(node.wait_dead(30))
        eventually(lambda: [1, 2] in [each["nodes"] for each in self.events("began", lost)])
        self.assertEqual(self.expect(200, None, "GET", "/v1/cluster/events")["missing_nodes"], [3])
        self.assertIn("node 3 does not answer", self.expect(503, None, "GET", "/v1/cluster/nodes/3")["message"])
        self.assertEqual(self.events("started", "node 3"), [])
        node.start()
        self.world.cluster.wait_ready()
        eventually(lambda: self.events("ended", lost) and self.events("started", "node 3"))

    def test_p99_counts_the_requests_of_other_nodes(self) -> None:
        self.expect(200, None, "PUT", "/v1/s3/timed", node=1)

        def history() -> Json:
            return self.expect(200, None, "GET", "/v1/history")

        eventually(lambda: any(each["mean_latency_ms"] > 0 for each in history()["samples"]))
        eventually(lambda: all((each["p99_latency_ms"] > 0) == (each["mean_latency_ms"] > 0)
                               for each in history()["samples"]))
        self.assertEqual(history()["p99_nodes"], [1, 2, 3])


class Addresses(unittest.TestCase):
    def test_ports_that_cluster_nodes_leaves_out_are_not_shown_as_0(self) -> None:
        with World(1, {"cluster.shards": "4"}) as world:
            founder = world.nodes[0]
            founder.signal(signal.SIGTERM)
            self.assertTrue(founder.wait_dead(30))
            config = pathlib.Path(founder.config)
            config.write_text(re.sub(r', s3 = ".*"}', "}", config.read_text()))
            founder.start()
            world.cluster.wait_ready()
            joined = join(world.cluster, founder)
            for node in (founder, joined):
                status = admin(node, "status").stdout
                self.assertRegex(status, rf"\n +1 +\S+:{founder.peer_port} +- +- ")
                self.assertIn(f":{joined.s3_port} ", status)


if __name__ == "__main__":
    unittest.main()

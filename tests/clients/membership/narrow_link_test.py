"""A node whose links lose large packets, as with a wrong MTU."""

import typing
import unittest

from support.delays import DelayedWorld, NarrowProxy
from support.files import KIB
from support.health import WithHealth, conditions

from growing import wait_until  # isort: skip


class NarrowLink(WithHealth):
    def test_the_node_counts_as_cut_off_and_the_link_is_named(self) -> None:
        world = DelayedWorld(NarrowProxy, tls=False)
        self.start(world)
        first, _, third = world.nodes
        proxies = typing.cast(list[NarrowProxy], world.proxies)
        self.put(*[4 * KIB] * 16)
        proxies[2].all_senders = True
        proxies[0].sender = proxies[1].sender = third.pid()
        wait_until("the link is named",
                   lambda: "MTU" in conditions(first).get("node_unreachable", {}).get("next", ""))
        self.assertIn("node 3", conditions(first)["node_unreachable"]["cause"])
        self.await_probe(third, "/health/ready", 503)
        for node in (0, 1):
            self.s3 = world.s3(node, retries=1)
            self.put(*[4 * KIB, 100 * KIB, 2000 * KIB] * 8)
            self.read_all(node)
        proxies[2].all_senders = False
        proxies[0].sender = proxies[1].sender = None
        self.await_healthy(first)
        self.read_all(2)
        self.done()


if __name__ == "__main__":
    unittest.main()

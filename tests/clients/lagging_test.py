"""A node that has caught up with its log, but not yet with the large bodies that the log names."""

import os
import unittest

from support.files import KIB, QUICK, SMALL_CHUNKS, WithFiles, ask, body_files
from support.lost_disks import replace
from support.program import run_drumlin
from support.world import World

from growing import admin, wait_until  # isort: skip

BODIES = 99


class Lagging(WithFiles):
    def lag(self) -> None:
        """Node 3 then needs minutes for the bodies, because it gets them by a snapshot, at a low rate."""
        sizes = ("kv_flush_wal", "wal_segment", "wal_retain", "wal_max")
        short_log = {f"storage.{name}_bytes": "100000" for name in sizes}
        slow = {"cluster.shards": "1", "limits.snapshot_bytes_per_s": "100000"}
        self.start(World(3, QUICK | SMALL_CHUNKS | short_log | slow))
        third = self.world.nodes[2]
        self.stop(third)
        self.put(*(200 * KIB,) * BODIES)
        for _ in range(100):
            self.s3.put_object(Bucket=self.BUCKET, Key="small", Body=bytes(8 * KIB))
        self.start_again(third)
        wait_until("node 3 has begun to fetch", lambda: bool(body_files(third.data)))
        self.assertTrue(ask(self.world, "/v1/drives", 2)["refilling"])

    def test_the_loss_of_the_other_copies_needs_consent(self) -> None:
        self.lag()
        first, second, third = self.world.nodes
        self.assertNotEqual(run_drumlin("admin", "can-stop", "1", node=first).returncode, 0)
        first.kill()
        replace(second, 1)
        second.kill()

        said = ""

        def is_weighed() -> bool:
            nonlocal said
            done = run_drumlin("admin", "replace", "2", "--dry-run", node=third)
            said = done.stdout + done.stderr
            return "ten seconds later" not in said

        wait_until("node 2 counts as silent", is_weighed)
        self.assertRegex(said, r"[1-9]\d large objects or parts, which the remaining nodes have not fetched yet")
        refused = run_drumlin("admin", "replace", "2", node=third)
        self.assertIn("--accept-loss", refused.stderr)
        self.done()


class GivenUp(WithFiles):
    def test_bodies_spread_soon_after_one_node_has_found_them_again(self) -> None:
        self.start(World(3, QUICK | SMALL_CHUNKS | {"cluster.shards": "2"}))
        nodes = self.world.nodes
        self.put(*(100 * KIB,) * 6)
        wait_until("all nodes have the bodies", lambda: len(body_files(*(node.data for node in nodes))) == 18)
        self.stop(*nodes)
        kept = {path: path.read_bytes() for path in body_files(nodes[0].data)}
        for path in body_files(*(node.data for node in nodes)):
            os.unlink(path)
        self.start_again(*nodes)
        wait_until("all nodes have given them up",
                   lambda: all(node.log_tail(1000).count("no replica has all chunks") >= 6 for node in nodes))
        self.stop(nodes[0])
        for path, content in kept.items():
            path.write_bytes(content)
        self.start_again(nodes[0])
        wait_until("the others have fetched them", lambda: len(body_files(nodes[1].data, nodes[2].data)) == 12)
        admin(nodes[0], "can-stop", "--wait")
        self.done()


if __name__ == "__main__":
    unittest.main()

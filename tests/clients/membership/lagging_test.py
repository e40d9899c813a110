"""A node that has caught up with its log, but not yet with the large bodies that the log names."""

import concurrent.futures
import os
import pathlib
import unittest

from support.files import KIB, QUICK, SMALL_CHUNKS, WithFiles, ask, body_files
from support.lost_disks import replace
from support.program import run_drumlin
from support.world import World, cluster

from growing import admin, wait_until  # isort: skip

BODIES = 99


def cost_of_replacing(lost: int, asked: cluster.Node) -> str:
    said = ""

    def is_weighed() -> bool:
        nonlocal said
        done = run_drumlin("admin", "replace", str(lost), "--dry-run", node=asked)
        said = done.stdout + done.stderr
        return "ten seconds later" not in said

    wait_until(f"node {lost} counts as silent", is_weighed)
    return said


class Lagging(WithFiles):
    def drive_of(self, node: cluster.Node) -> str:
        return os.path.join(self.world.directory, f"drive-{node.id}")

    def lag(self, with_drives: bool = False) -> None:
        """Node 3 then needs minutes for the bodies, because it gets them by a snapshot, at a low rate."""
        sizes = ("kv_flush_wal", "wal_segment", "wal_retain", "wal_max")
        short_log = {f"storage.{name}_bytes": "100000" for name in sizes}
        slow = {"cluster.shards": "1", "limits.snapshot_bytes_per_s": "100000"}
        self.start(World(3, QUICK | SMALL_CHUNKS | short_log | slow))
        for node in self.world.nodes[:2] if with_drives else ():
            os.mkdir(self.drive_of(node))
            admin(node, "drive", "add", self.drive_of(node))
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
        self.assertRegex(cost_of_replacing(2, third),
                         r"[1-9]\d large objects or parts, which the remaining nodes have not fetched yet")
        refused = run_drumlin("admin", "replace", "2", node=third)
        self.assertIn("--accept-loss", refused.stderr)
        self.done()

    def test_drives_that_are_given_up_together_do_not_rely_on_each_other(self) -> None:
        self.lag(with_drives=True)

        def give_up(node: cluster.Node, *flags: str) -> str:
            return admin(node, "drive", "remove", self.drive_of(node), "--force", *flags).stdout

        self.assertIn("will have one copy", give_up(self.world.nodes[0], "--dry-run"))
        with concurrent.futures.ThreadPoolExecutor(2) as pool:
            said = "".join(pool.map(give_up, self.world.nodes[:2]))
        self.assertRegex(said, r"No other drive or node confirms a copy of [1-9]\d objects")
        self.done()

    def test_a_survivor_counts_the_bodies_that_it_lacks(self) -> None:
        self.lag()
        second, third = self.world.nodes[1:]
        self.stop(*self.world.nodes)
        lacking = BODIES - len(body_files(third.data))
        self.assertGreater(lacking, 0)
        for node, count in ((third, lacking), (second, 0)):
            said = run_drumlin("force-new-cluster", node=node).stdout
            self.assertIn(f"had not fetched yet: {count} of those in its store", said)
        self.done()


class GivenUp(WithFiles):
    def give_up(self) -> dict[pathlib.Path, bytes]:
        """All nodes lose the files of six bodies. Returns those of node 1."""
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
        return kept

    def test_bodies_spread_before_the_node_that_has_found_them_again_can_stop(self) -> None:
        kept = self.give_up()
        nodes = self.world.nodes
        admin(nodes[0], "can-stop", "--wait")  # what all nodes lack prevents no restart
        self.stop(nodes[0])
        for path, content in kept.items():
            path.write_bytes(content)
        self.start_again(nodes[0])
        wait_until("node 1 can stop", lambda: ask(self.world, "/v1/can-stop?node=1")["can_stop"])
        self.assertEqual(len(body_files(nodes[1].data, nodes[2].data)), 12)
        self.done()

    def test_a_node_that_may_have_found_them_again_is_not_replaced_without_consent(self) -> None:
        self.give_up()
        self.world.nodes[0].kill()
        self.assertIn("6 large objects or parts", cost_of_replacing(1, self.world.nodes[1]))
        self.done()

    def test_nor_is_a_node_without_a_replica_which_may_have_them_as_strays(self) -> None:
        self.start(World(4, QUICK | SMALL_CHUNKS | {"cluster.shards": "1"}))
        nodes = self.world.nodes
        self.put(100 * KIB)
        wait_until("all replicas have the body", lambda: len(body_files(*(node.data for node in nodes))) == 3)
        other = next(node for node in nodes if not body_files(node.data))
        replicas = [node for node in nodes if node is not other]
        self.stop(*replicas)
        for path in body_files(*(node.data for node in replicas)):
            os.unlink(path)
        self.start_again(*replicas)
        other.kill()
        self.assertIn("1 large objects or parts", cost_of_replacing(other.id, replicas[0]))
        self.done()


if __name__ == "__main__":
    unittest.main()

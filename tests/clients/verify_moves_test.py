"""`admin verify` while shards move."""

import concurrent.futures
import unittest

from with_grown import InstalledNode, WithGrown

from growing import admin, await_rest  # isort: skip


class VerifyDuringMoves(WithGrown):
    def test_a_replica_that_moves_away_is_no_loss(self) -> None:
        self.grow(3, drives=1, settings={"cluster.shards": "128"})
        givers = list(self.nodes)
        self.add_node(drives=1)
        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            moves = pool.submit(await_rest, givers[0], 4)

            def verify(node: InstalledNode) -> None:
                while not moves.done():
                    report = admin(node, "verify", check=False).stdout
                    self.assertIn("shards looked at", report)
                    self.assertNotIn("entries_lost", report)

            list(pool.map(verify, givers))
            moves.result()
        self.read_all()
        self.done()


if __name__ == "__main__":
    unittest.main()

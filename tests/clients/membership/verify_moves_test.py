"""`admin verify` and the status while shards move."""

import concurrent.futures
import json
import unittest

from support.grown import InstalledNode, WithGrown

from growing import admin, await_rest, wait_until  # isort: skip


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

    def test_a_replica_that_moves_back_is_no_loss(self) -> None:
        # Its log still matches that of an idle leader, so it learns that it is a member before the snapshot arrives.
        self.grow(4, drives=1, settings={"cluster.shards": "16", "limits.snapshot_bytes_per_s": "100000"})
        self.put(*[10_000] * 100)
        first, node = self.nodes[0], self.nodes[3]

        def status() -> str:
            return str(admin(node, "status", "--json", check=False).stdout)

        admin(first, "drain", "4")
        wait_until("the node has no replicas", lambda: not json.loads(status())["shards"])
        admin(first, "resume", "4")
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            moves = pool.submit(await_rest, first, 4)
            while not moves.done():
                self.assertNotRegex(status() + admin(node, "verify", check=False).stdout, '"lost"|entries_lost')
            moves.result()
        self.read_all()
        self.done()


if __name__ == "__main__":
    unittest.main()

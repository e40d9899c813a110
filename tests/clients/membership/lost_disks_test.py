"""A replaced disk costs no acknowledged write, even if the nodes that knew the old one are away."""

import unittest

from support.lost_disks import KEYS, ONE_KEY, WithLostDisks, lose_disk, replace

from growing import wait_until  # isort: skip

SLOW_COPIES = {"limits.snapshot_bytes_per_s": "100000", "limits.catch_up_bytes_per_s": "100000",
               "limits.log_cache_bytes": "65536", "limits.append_bytes": "65536"}


class LostDisks(WithLostDisks):
    def test_the_empty_disk_of_a_sole_founder_elects_no_lagging_node(self) -> None:
        # Of 32 shards the bucket uses the last 16, so shard 0 catches up at once and can serve.
        one, two, three = self.grow({"cluster.shards": "32"})
        three.kill()
        keys = [f"key-{number}" for number in range(200)]
        self.write(one, keys, 100_000)
        lose_disk(one)
        self.stop(two)
        # The new disk must still be empty, and node 3 behind, when node 2 goes down.
        usual = two.settings
        two.settings = usual | SLOW_COPIES
        self.start_again(two, three)
        replace(two, 1)
        new = self.start_on_new_disk(one, two)
        wait_until("the new disk takes part", new.ready)
        two.kill()
        self.read(three, keys[-len(KEYS):])  # only node 2 has them, so 503 is the right answer
        two.settings = usual
        two.start()
        self.finish(new, two, three)

    def test_a_wiped_founder_is_refused_by_nodes_that_never_met_it(self) -> None:
        three, four, five = self.exchange_the_peers_of_a_wiped_founder()
        self.assertFalse(self.is_admitted(three))
        replace(four, 3)
        self.finish(self.start_on_new_disk(three, four), four, five)

    def test_a_new_disk_stores_writes_after_a_start_that_the_survivor_missed(self) -> None:
        one, two, three = self.found()
        self.write(one)
        one.kill()
        self.stop(two)
        self.start_again(two)
        self.write(two, ONE_KEY)
        lose_disk(two)
        self.start_again(one)
        self.await_equal(one, three)
        lose_disk(three)
        replace(one, 2, 3, "--accept-loss")
        self.start_again(two, three)
        self.write(two, ONE_KEY)
        self.finish(one, two, three)

    def test_old_machines_are_refused_by_nodes_that_joined_after_their_loss(self) -> None:
        self.go_on_without_two_machines()
        self.bring_back_the_old_machines()


class BeforeNamedDisks(LostDisks):
    """Up to this level a new disk stands in for the lost one."""

    settings = LostDisks.settings | {"cluster.features": "23"}


if __name__ == "__main__":
    unittest.main(verbosity=2)

"""A member is a disk: its replacement needs only majorities, and a new disk is an ordinary learner."""

import shutil
import subprocess
import time
import unittest

from support.files import ask
from support.lost_disks import KEYS, Node, WithLostDisks, lose_disk, replace
from support.world import World

from growing import PATIENCE_S, admin, view, wait_until  # isort: skip


def await_voters(at: Node, *voters: int) -> None:
    wait_until(f"the voters of all shards are {voters}",
               lambda: all(each["voters"] == list(voters) for each in view(at)["shards"]))


def configure(node: Node, name: str, value: str) -> None:
    node.cluster.settings[name] = value
    node.write_config()


class NamedDisks(WithLostDisks):
    def found_with(self, count: int) -> list[Node]:
        world = World(count, self.settings, tls=False)
        self.start(world)
        self.await_registry(*world.nodes)
        return list(world.nodes)

    def await_registry(self, *nodes: Node) -> None:
        wait_until("the first start ends", lambda: all(view(node)["version"] > 0 for node in nodes))

    def cluster_id(self, node: Node) -> str:
        return str(ask(self.world, "/v1/status", node.id - 1)["cluster"])

    def test_a_disk_is_replaced_while_another_node_is_away(self) -> None:
        nodes = self.found_with(5)
        one, four, five = nodes[0], nodes[3], nodes[4]
        wait_until("shard 0 has five voters", lambda: len(view(one)["shards"][0]["voters"]) == len(nodes))
        self.write(one)
        five.kill()
        lose_disk(four)
        replace(one, 4)
        four.start()
        wait_until("the new disk takes part", lambda: "this disk replaces a lost one" in four.log_tail(200))
        five.start()
        self.finish(*nodes)

    def test_an_outdated_replica_and_an_absent_node_are_no_majority(self) -> None:
        nodes = self.found_with(5)
        _, drained, at, lost, outdated = nodes

        def voters_at_rest() -> list[list[int]]:
            time.sleep(1)
            wait_until("the moves end", lambda: not (now := view(at))["moving"] and now["moves_left"] == 0)
            return [each["voters"] for each in view(at)["shards"]]

        wait_until("shard 0 has five voters", lambda: len(view(at)["shards"][0]["voters"]) == len(nodes))
        self.write(at)
        shard = voters_at_rest().index([drained.id, lost.id, outdated.id])
        outdated.kill()
        time.sleep(4)  # so that it gets no shard for itself
        for command in (("replicas", 1), ("drain", drained.id)):
            admin(at, *command)
            placed = voters_at_rest()
        for number, (voter,) in enumerate(placed):
            if (number == shard) != (voter == lost.id):
                admin(at, "move", number, voter, lost.id if number == shard else at.id)
        voters_at_rest()
        self.write(at)
        drained.kill()
        lost.kill()
        outdated.start()
        time.sleep(12)  # until all nodes know that the disk is silent
        done = subprocess.run([at.binary, "admin", "replace", str(lost.id), "--config", at.config],
                              capture_output=True, text=True, timeout=PATIENCE_S, check=False)
        self.assertIn(f"node {drained.id} does not answer", done.stderr)
        lost.start()
        drained.start()
        self.world.cluster.wait_ready(PATIENCE_S)
        self.await_served(*nodes)
        self.done()

    def test_two_voters_lose_a_disk_but_no_write_and_no_cursor(self) -> None:
        one, two = self.found_with(2)
        changes = f"/v1/changes?bucket={self.BUCKET}&format=json"
        cursor = ask(self.world, changes)["next"]
        self.write(one)
        lose_disk(two)
        replace(one, 2)
        self.await_served(one)
        self.write(one, ["alone"])
        seen = ask(self.world, f"{changes}&after={cursor}")["changes"]
        self.assertCountEqual([each["key"] for each in seen], [*KEYS, "alone"])
        two.start()
        await_voters(one, 1, 2)
        self.finish(one, two)

    def test_two_disks_in_a_row_need_no_accepted_loss(self) -> None:
        one, two, three = self.found_with(3)
        lose_disk(three)
        replace(one, 3)
        await_voters(one, 1, 2)
        self.write(two)
        lose_disk(two)
        replace(one, 2)
        self.await_served(one)
        self.start_again(two, three)
        await_voters(one, 1, 2, 3)
        self.finish(one, two, three)

    def test_a_retired_disk_stops_also_after_its_successor_is_lost(self) -> None:
        one, two, three = self.found_with(3)
        self.write(three)
        three.kill()
        old = three.data + ".old"
        shutil.move(three.data, old)
        replace(one, 3)
        self.start_again(three)
        await_voters(one, 1, 2, 3)
        self.write(three)
        lose_disk(three)
        replace(two, 3)
        shutil.move(old, three.data)
        three.start()
        self.assertTrue(three.wait_dead(PATIENCE_S))
        self.assertIn("start node 3 with an empty data directory", three.log_tail())
        shutil.rmtree(three.data)
        three.start()
        self.finish(one, two, three)

    def test_founders_agree_on_a_random_id_and_balance_at_once(self) -> None:
        nodes = self.found_with(3)
        first = {self.cluster_id(node) for node in nodes}
        self.assertEqual(len(first), 1)
        self.assertEqual((view(nodes[0])["balance"], view(nodes[0])["fixed"]), (True, False))
        for node in nodes:
            lose_disk(node)
        self.start_again(*nodes)
        self.await_registry(*nodes)
        self.assertNotIn(self.cluster_id(nodes[0]), first)
        self.done()

    def test_an_upgrade_keeps_the_id_and_moves_nothing(self) -> None:
        world = World(4, self.settings | {"cluster.features": "23"}, tls=False)
        self.start(world)
        one = world.nodes[0]
        self.write(one)
        before = self.cluster_id(one), [each["voters"] for each in view(one)["shards"]]
        for node in world.nodes:
            self.stop(node)
            configure(node, "cluster.features", "24")
            self.start_again(node)
        self.await_registry(*world.nodes)
        self.assertEqual((self.cluster_id(one), [each["voters"] for each in view(one)["shards"]]), before)
        self.assertIn("not rebuilt until you run `drumlin admin balance`", admin(one, "cluster").stdout)
        lose_disk(world.nodes[3])
        replace(one, 4)
        world.nodes[3].start()
        self.assertTrue(view(one)["fixed"])
        admin(one, "balance")
        self.assertFalse(view(one)["fixed"])
        self.finish(*world.nodes)

    def test_an_empty_directory_founds_no_cluster_if_that_is_forbidden(self) -> None:
        (one,) = self.found_with(1)
        self.stop(one)
        configure(one, "cluster.may_found", "false")
        self.start_again(one)
        lose_disk(one)
        one.start()
        self.assertTrue(one.wait_dead(PATIENCE_S))
        self.assertIn("cluster.may_found is false", one.log_tail())
        self.done()


if __name__ == "__main__":
    unittest.main(verbosity=2)

"""Upgrades clusters that lose disks before the upgrade, or while the releases are mixed.

    build/venv/bin/python tests/releases/upgrade_lost_disks_test.py [COMMIT] [unittest's options]

COMMIT is 0.2.0 unless named. The load is that of upgrade_test.py, without its limits of time.
"""

from __future__ import annotations

import contextlib
import pathlib
import unittest
from collections.abc import Iterator, Sequence

from contents import log_of
from later_features import level_of
from make import preloaded
from upgrade_test import KEYS, SETTINGS, Client, build_release
from support.files import ask
from support.grown import InstalledNode
from support.lost_disks import Node, WithLostDisks, lose_disk, replace
from support.world import BINARY

from growing import PATIENCE_S, view, wait_until  # isort: skip

CLIENTS = 3


class Upgrading(WithLostDisks):
    """Its nodes begin with the earlier release."""

    def await_newest_level(self, *nodes: Node) -> None:
        newest = {level_of(BINARY)}
        wait_until("all shards have the newest feature level",
                   lambda: {each["feature_level"] for node in nodes for each in self.shards(node)} == newest)


class EarlierLosses(Upgrading):
    """The release has not told nodes 4 and 5 of the disks that were lost before they joined."""

    def upgrade(self, *nodes: Node) -> None:
        self.binary = BINARY
        for node in nodes:
            self.stop(node)
            node.binary = BINARY
            self.start_again(node)
            self.write(node)

    def test_a_wiped_founder_starts_after_the_upgrade(self) -> None:
        three, four, five = self.exchange_the_peers_of_a_wiped_founder()
        self.upgrade(four, five)
        three.binary = BINARY
        # No node knows its former disk, so the new one may also count as a replacement.
        if not self.is_admitted(three):
            replace(four, 3)
            three = self.start_on_new_disk(three, four)
        self.finish(three, four, five)
        self.await_newest_level(three, four, five)

    def test_old_machines_start_after_the_upgrade(self) -> None:
        one, _, _, four, five = self.go_on_without_two_machines()
        self.upgrade(one, four, five)
        self.bring_back_the_old_machines()
        self.await_newest_level(one, four, five)


class UnderLoad(Upgrading):
    settings = SETTINGS | {"cluster.shards": "8"}

    @contextlib.contextmanager
    def load(self) -> Iterator[None]:
        """On the first three nodes. Every answer must be right, or a 503."""
        self.write(self.world.nodes[0])
        self.s3.create_bucket(Bucket="load")
        self.serving = {0, 1, 2}
        self.clients = [Client(self.world, number, self.serving) for number in range(CLIENTS)]
        for client in self.clients:
            self.addCleanup(client.ended.set)
            client.start()
        self.let_them_work()
        yield
        for client in self.clients:
            client.ended.set()
            client.join(PATIENCE_S)
            self.assertEqual(client.wrong, [])
            for number in range(KEYS):
                client.get(f"{client.own}/{number}")

    def let_them_work(self) -> None:
        goals = {client: client.done + 20 for client in self.clients}
        wait_until("each client gets answers", lambda: all(each.done >= goal for each, goal in goals.items()))

    @contextlib.contextmanager
    def out_of_service(self, node: Node) -> Iterator[None]:
        """As a load balancer would. The node must have been started again at the end."""
        at = node.id - 1
        self.serving.remove(at)
        wait_until("the node's requests end", lambda: all(client.asks != at for client in self.clients))
        yield
        self.world.cluster.wait_ready(PATIENCE_S, [self.world.nodes[at]])
        wait_until("all shards have three copies",
                   lambda: set(ask(self.world, "/v1/copies", at)["shards"]) == {"3"})
        self.serving.add(at)
        self.let_them_work()

    def restart(self, node: Node, binary: str) -> None:
        """The other two must serve meanwhile, which shows that they have healed."""
        with self.out_of_service(node):
            self.stop(node)
            self.let_them_work()
            self.await_served(self.world.nodes[min(self.serving)])
            node.binary = binary
            node.start()

    def replace_disk(self, node: Node, at: Node) -> Node:
        """The node keeps its release."""
        with self.out_of_service(node):
            lose_disk(node)
            replace(at, node.id)
            if isinstance(node, InstalledNode):
                self.binary = node.binary
                node = self.start_on_new_disk(node, at)
            else:
                node.start()
        return node

    def tear_log(self, node: Node) -> None:
        trigger = pathlib.Path(self.world.directory, "tear")
        before = log_of(node).count("cut a torn tail")
        with self.out_of_service(node):
            self.stop(node)
            with preloaded(self.world.directory, "KILL_IN_WRITE", str(trigger)):
                self.start_again(node)
            self.let_them_work()
            trigger.touch()
            self.assertTrue(node.wait_dead(PATIENCE_S))
            trigger.unlink()
            self.let_them_work()
            node.start()
        self.assertGreater(log_of(node).count("cut a torn tail"), before)

    def begin_join(self, member: Node) -> Node:
        """The node gets its id, and is killed as soon as it has formatted its disk."""
        node = InstalledNode(self.world.cluster, len(self.world.nodes) + 1, drives=0)
        node.binary = member.binary
        node.join_through(member)
        self.world.nodes.append(node)
        with preloaded(self.world.directory, "KILL_IN_SYNC", f"{node.data}/superblock"):
            node.start()
        self.assertTrue(node.wait_dead(PATIENCE_S))
        self.assertEqual(view(member)["nodes"][-1]["state"], "joining")
        return node

    def test_with_a_replaced_disk_and_an_unfinished_join(self) -> None:
        one, two, three = self.found()
        with self.load():
            self.replace_disk(three, one)
            four = self.begin_join(one)
            for node in (one, two, three):
                self.restart(node, BINARY)
            four.binary = BINARY
            self.start_again(four)
            self.await_newest_level(one, two, three, four)
            self.let_them_work()
        self.finish(one, two, three, four)

    def damage_while_mixed(self, nodes: Sequence[Node]) -> None:
        """Both peers of the damaged node have the other release, and so have all its leaders."""
        one, two, three = nodes
        with self.load():
            self.restart(three, BINARY)
            self.tear_log(three)
            self.restart(one, one.binary)
            three = self.replace_disk(three, one)
            self.restart(two, BINARY)
            self.tear_log(one)
            self.restart(three, BINARY)
            one = self.replace_disk(one, two)
            self.restart(two, BINARY)
            self.restart(one, BINARY)
            self.await_newest_level(one, two, three)
        self.finish(one, two, three)

    def test_founders_heal_under_leaders_of_the_other_release(self) -> None:
        self.damage_while_mixed(self.found())

    def test_a_grown_cluster_heals_under_leaders_of_the_other_release(self) -> None:
        self.damage_while_mixed(self.grow())


if __name__ == "__main__":
    Upgrading.binary = build_release("5652f0e")
    unittest.main(verbosity=2)

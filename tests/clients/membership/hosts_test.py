"""Several nodes on a machine: no host gets two copies, and the nodes of a host can share a port."""

import json
import os
import socket
import typing
import unittest

from support.api import call_api
from support.remotes import read
from support.world import World

from growing import admin, await_rest, join, view, wait_until  # isort: skip


def hosts_of_shards(node: typing.Any) -> set[str]:
    now = view(node)
    hosts = {each["id"]: each["host"] for each in now["nodes"]}
    return {"".join(sorted(hosts[holder] for holder in shard["holders"])) for shard in now["shards"]}


def conditions(world: World) -> list[str]:
    return [each["id"] for each in json.loads(call_api(world, "GET", "/v1/status")[1])["conditions"]]


def listens(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


class Hosts(unittest.TestCase):
    def test_copies_and_fragments_survive_the_loss_of_a_host(self) -> None:
        world = self.enterContext(World(1, {"cluster.shards": "8", "node.host": "a"}, tls=False))
        first, s3 = world.nodes[0], world.s3(retries=8)
        objects = {f"k{number}": os.urandom(1_200_000) for number in range(12)}
        s3.create_bucket(Bucket="data")
        for key, body in objects.items():
            s3.put_object(Bucket="data", Key=key, Body=body)
        join(world.cluster, first)
        self.assertEqual(await_rest(first, 2)["copies"], 1)
        large = [join(world.cluster, first, {"node.host": "b"}) for _ in range(3)]
        self.assertIn("needs 3 active hosts", admin(first, "coding", "4+2", check=False).stderr)
        join(world.cluster, first, {"node.host": "c"})
        await_rest(first, 6)
        self.assertEqual(hosts_of_shards(first), {"abc"})
        self.assertIn("Nodes on host b: 3, 4, 5.", admin(first, "cluster").stdout)
        self.assertIn("3 copies need 3 hosts", admin(first, "drain", 6, check=False).stderr)
        admin(first, "coding", "4+2", "--now")
        wait_until("all is coded", lambda: view(first)["coding"]["coded_bodies"] == len(objects))
        for node in large:
            node.kill()
        for key, body in objects.items():
            self.assertTrue(read(s3, "data", key) == body)
        s3.put_object(Bucket="data", Key="later")

    def test_founders_on_one_host_keep_their_copies_until_other_hosts_join(self) -> None:
        world = self.enterContext(World(3, {"cluster.shards": "8", "node.host": "a"}, tls=False))
        first = world.nodes[0]
        wait_until("the hosts are recorded", lambda: hosts_of_shards(first) == {"aaa"})
        self.assertIn("host_shared", conditions(world))
        for host in "bc":
            join(world.cluster, first, {"node.host": host})
        wait_until("the copies are apart", lambda: hosts_of_shards(first) == {"abc"})
        self.assertNotIn("host_shared", conditions(world))

    def test_fewer_copies_keep_the_voters_that_answer(self) -> None:
        world = self.enterContext(World(4, {"cluster.shards": "2"}, tls=False))
        first = world.nodes[0]
        last = join(world.cluster, first)
        await_rest(first, 5)
        admin(first, "replicas", 5)
        for node in world.nodes[:4]:
            node.kill()
        world.cluster.settings["node.host"] = "a"
        for node in world.nodes[:4]:
            node.write_config()
            node.start()
        world.cluster.wait_ready()
        wait_until("the hosts are recorded", lambda: hosts_of_shards(first) == {"aaaa"})
        last.kill()
        wait_until("all shards are led", lambda: all(shard["leader"] for shard in view(first)["shards"]))
        admin(first, "replicas", 3, "--no-wait")
        self.assertEqual([move for move in view(first)["planned"] + view(first)["moving"] if last.id in move["to"]], [])
        wait_until("three live copies are left", lambda: hosts_of_shards(first) == {"aaa"})

    def test_doctor_names_a_host_that_is_down_as_a_whole(self) -> None:
        world = self.enterContext(World(1, {"cluster.shards": "2", "node.host": "a"}, tls=False))
        first = world.nodes[0]
        others = [join(world.cluster, first, {"node.host": "b"}) for _ in range(2)]
        await_rest(first, 3)

        def report_without(node: typing.Any) -> str:
            node.kill()
            missed = f"node {node.id} cannot be reached"
            wait_until(missed, lambda: missed in admin(first, "doctor", check=False).stdout)
            return str(admin(first, "doctor", check=False).stdout)

        self.assertNotIn('host "b"', report_without(others[0]))
        self.assertIn('no node of host "b" answers', report_without(others[1]))

    def test_the_cost_of_coding_counts_hosts(self) -> None:
        world = self.enterContext(World(1, {"cluster.shards": "2", "node.host": "a"}, tls=False))
        first = world.nodes[0]
        for host in "bcabc":
            join(world.cluster, first, {"node.host": host})
        await_rest(first, 6)
        self.assertIn("the loss of 1 host, instead of 2", admin(first, "coding", "4+2", "--dry-run").stdout)

    def test_a_host_is_not_recorded_below_its_feature_level(self) -> None:
        world = self.enterContext(World(3, {"cluster.shards": "8", "node.host": "a", "cluster.features": "16"}, False))
        admin(world.nodes[0], "balance")
        self.assertEqual(hosts_of_shards(world.nodes[0]), {""})
        self.assertIn("host_shared", conditions(world))

    def test_a_shared_port_is_served_by_the_nodes_that_are_ready(self) -> None:
        world = World(3, {"cluster.shards": "8", "node.host": "a", "ports.shared": "true"}, tls=False)
        port = world.nodes[0].s3_port
        for node in world.nodes:
            node.s3_port = port
        self.enterContext(world)
        wait_until("the port opens", lambda: listens(port))
        world.s3(retries=8).create_bucket(Bucket="data")
        for node in world.nodes:
            node.kill()
            wait_until("the others listen", lambda: listens(port))
            world.s3(retries=8).put_object(Bucket="data", Key="k")
            node.start()
            world.cluster.wait_ready()
        for node in world.nodes[1:]:
            node.kill()
        wait_until("the last node leaves the port", lambda: not listens(port))
        world.nodes[1].start()
        wait_until("the port opens again", lambda: listens(port))


if __name__ == "__main__":
    unittest.main()

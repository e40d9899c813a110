"""For tests in which disks are lost and replaced: the operator's steps, and histories that the
tests of upgrades run too."""

import collections
import concurrent.futures
import re
import select
import shutil
import subprocess
import time

from botocore.exceptions import ClientError
from support.files import ask
from support.grown import InstalledNode
from support.health import WithHealth
from support.world import BINARY, World, cluster

from growing import PATIENCE_S, Json, admin, await_rest, view, wait_until  # isort: skip

Node = cluster.Node
KEYS = [f"key-{number}" for number in range(24)]
# Shards keep their answers to a node's last writes. If a lost disk has made only one, that answer
# could be taken for the one to the new disk's first write.
ONE_KEY = KEYS[:1]


def lose_disk(node: Node) -> None:
    node.kill()
    shutil.rmtree(node.data)


def replace(at: Node, *words: object) -> None:
    """Runs `admin replace` until it has retired the disks. Does not wait for the copies."""
    line = [at.binary, "admin", "replace", *map(str, words), "--config", at.config]

    def is_accepted() -> bool:
        with subprocess.Popen(line, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as command:
            assert command.stdout is not None
            has_answered = select.select([command.stdout], [], [], PATIENCE_S)[0]
            said = command.stdout.readline() if has_answered else "no answer"
            command.kill()
        assert re.search("is refused from now on|ten seconds later", said), f"replace {words}: {said}"
        return "is refused from now on" in said

    wait_until("the lost nodes count as silent", is_accepted)


class WithLostDisks(WithHealth):
    """`self.objects` has the last acknowledged value of each key. End a test with `finish()`."""

    binary = BINARY  # of new nodes
    settings = {"cluster.shards": "4"}

    def found(self) -> list[Node]:
        """Starts three founders."""
        world = World(3, self.settings, tls=False)
        for node in world.nodes:
            node.binary = self.binary
        self.start(world)
        return list(world.nodes)

    def grow(self, settings: dict[str, str] | None = None) -> list[InstalledNode]:
        """Starts one node, and lets two join."""
        world = World(1, self.settings | (settings or {}), tls=False)
        founder = InstalledNode(world.cluster, 1, drives=0)
        founder.binary = self.binary
        world.nodes[:] = [founder]
        self.start(world)
        nodes = [founder, self.join(founder), self.join(founder)]
        await_rest(founder, 3)
        return nodes

    def join(self, member: Node) -> InstalledNode:
        node = InstalledNode(self.world.cluster, len(self.world.nodes) + 1, drives=0)
        node.binary = self.binary
        node.join_through(member)
        self.world.nodes.append(node)
        self.start_again(node)
        return node

    def start_on_new_disk(self, lost: Node, member: Node) -> Node:
        """With --join, as the manual says for a node whose cluster.nodes names no running node."""
        shutil.rmtree(lost.data, ignore_errors=True)
        node = InstalledNode(self.world.cluster, lost.id, drives=0, port=lost.s3_port)
        node.binary = self.binary
        node.settings["node.id"] = str(lost.id)
        node.join_through(member)
        self.world.nodes[lost.id - 1] = node
        node.start()
        return node

    def remove(self, at: Node, *nodes: Node) -> None:
        for node in nodes:
            admin(at, "drain", node.id)
            admin(at, "remove", node.id)
            node.kill()

    def shards(self, node: Node) -> list[Json]:
        return list(ask(self.world, "/v1/status", node.id - 1)["shards"])

    def await_equal(self, *nodes: Node) -> None:
        """An accepted loss may cost the writes that have not reached the survivor."""
        def are_equal() -> bool:
            states = [{each["shard"]: each[end] for each in self.shards(node)}
                      for node in nodes for end in ("applied", "last")]
            return all(state == states[0] for state in states)

        wait_until("the replicas have applied the same entries", are_equal)

    def write(self, node: Node, keys: list[str] = KEYS, size: int = 100) -> None:
        s3 = self.world.s3(node.id - 1, retries=8, timeout=60)
        for key in keys:
            body = self.chance.randbytes(size)
            s3.put_object(Bucket=self.BUCKET, Key=key, Body=body)
            self.objects[key] = body

    def read(self, node: Node, keys: list[str] | None = None) -> bool:
        """Fails on any answer but the last acknowledged value or a 503. Returns whether all keys
        were served."""
        s3 = self.world.s3(node.id - 1, retries=1, timeout=60, max_pool_connections=len(KEYS))

        def outcome(key: str) -> str:
            try:
                body = s3.get_object(Bucket=self.BUCKET, Key=key)["Body"].read()
            except ClientError as error:
                return str(error.response["ResponseMetadata"]["HTTPStatusCode"])
            return "current" if body == self.objects[key] else "overwritten"

        # In parallel, because a node looks for a leader for seconds before it answers 503.
        with concurrent.futures.ThreadPoolExecutor(len(KEYS)) as pool:
            outcomes = collections.Counter(pool.map(outcome, keys or self.objects))
        self.assertLessEqual(set(outcomes), {"current", "503"}, f"node {node.id} answers {dict(outcomes)}")
        return "503" not in outcomes

    def await_served(self, *nodes: Node) -> None:
        wait_until("all objects are served", lambda: all(self.read(node) for node in nodes))

    def finish(self, *nodes: Node) -> None:
        """These nodes form a healthy cluster that has all objects, and each stores new writes."""
        self.world.cluster.wait_ready(PATIENCE_S, list(nodes))
        self.await_served(*nodes)
        for node in nodes:
            self.write(node)
            self.await_served(node)
        await_rest(nodes[0], len(nodes))
        self.await_healthy(nodes[0])
        self.done()

    def exchange_the_peers_of_a_wiped_founder(self) -> tuple[Node, Node, Node]:
        """Returns founder 3, which is down, and nodes 4 and 5, which have never met its disk."""
        one, two, three = self.found()
        self.write(one)
        self.write(three, ONE_KEY)
        lose_disk(three)
        four = self.join(one)
        self.remove(four, one)
        five = self.join(two)
        self.remove(four, two)
        return three, four, five

    def is_admitted(self, wiped: Node) -> bool:
        """Starts the node. If it serves, it must store what it acknowledges. If not, it is stopped."""
        wiped.start()
        advice = f"drumlin admin replace {wiped.id}"
        wait_until("the node serves, or says what to do", lambda: wiped.ready() or advice in wiped.log_tail())
        if not wiped.ready():
            wiped.kill()
            return False
        self.write(wiped, ONE_KEY)
        self.await_served(wiped)
        return True

    def go_on_without_two_machines(self) -> list[Node]:
        """Returns five nodes. Nodes 2 and 3 are down, and their retired disks have old values."""
        one, two, three = self.grow()
        self.write(one)
        self.await_equal(one, two, three)
        two.kill()
        three.kill()
        replace(one, 2, 3, "--accept-loss")
        four, five = self.join(one), self.join(one)
        wait_until("the new nodes vote", lambda: all(each["voters"] == [1, 4, 5] for each in view(one)["shards"]))
        self.write(one)
        self.await_equal(one, four, five)
        return [one, two, three, four, five]

    def bring_back_the_old_machines(self) -> None:
        """Continues go_on_without_two_machines(), while the only node that has met them is down."""
        one, two, three, four, five = self.world.nodes
        terms = {each["shard"]: each["term"] for each in self.shards(one)}
        for node in (one, four, five):
            node.kill()

        def have_later_terms() -> bool:
            two.kill()
            three.kill()
            self.start_again(two, three)
            return all(each["term"] > terms[each["shard"]] + 2 for each in self.shards(two))

        # Raft itself would ignore leaders of earlier terms.
        wait_until("the old machines have later terms", have_later_terms)
        self.start_again(four, five)
        # Nodes dial each other every second, and nothing shows that they have stopped trying.
        for _ in range(10):
            self.read(four)
            self.read(five)
            time.sleep(0.3)
        self.await_served(four, five)
        self.write(four)
        two.kill()
        three.kill()
        self.start_again(one)
        self.remove(one, two, three)
        self.finish(one, four, five)

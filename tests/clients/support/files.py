"""For the tests of drives and erasure coding: the body files of nodes, and what nodes report."""

import json
import os
import pathlib
import random
import typing
import unittest

from support.api import at_newest_level, call_api
from support.world import World, cluster

from growing import Json, admin, wait_until  # isort: skip

KIB = 1 << 10
MIB = 1 << 20
# Bodies of some hundred KiB then have several stripes.
SMALL_CHUNKS = {"storage.inline_bytes": "16384", "storage.chunk_bytes": "32768"}
STRIPE = 4 * 32 * KIB
QUICK = {"cluster.shards": "4", "timers.reader_patience_ms": "2000", "limits.least_part_bytes": "1"}


def body_files(*directories: str) -> list[pathlib.Path]:
    """The complete copies and fragments on these drives."""
    found = (path for each in directories for path in pathlib.Path(each).glob("large/*/*"))
    return sorted(path for path in found if path.suffix != ".part")


def is_fragment(path: pathlib.Path) -> bool:
    return "-" in path.name


def ask(world: World, target: str, node: int = 0) -> Json:
    status, body = call_api(world, "GET", target, node=node)
    assert status == 200, body
    answer: Json = json.loads(body)
    return answer


def metric(world: World, series: str) -> float:
    """The sum over the running nodes."""
    running = [at for at, node in enumerate(world.nodes) if node.pid() is not None]
    pages = [call_api(world, "GET", "/metrics", node=at)[1].decode() for at in running]
    lines = [line.rpartition(" ") for page in pages for line in page.splitlines()]
    return sum(float(value) for name, _, value in lines if name == series)


def await_coding(world: World, node: int = 0, **wanted: int) -> Json:
    """Waits until all shards have counted, and the state has these numbers."""
    state: Json = {}

    def holds() -> bool:
        state.update(ask(world, "/v1/coding", node))
        return state["uncounted_shards"] == 0 and wanted.items() <= state.items()

    try:
        wait_until(f"erasure coding has {wanted}", holds)
    except AssertionError as error:
        raise AssertionError(f"{error}, but {state}") from error
    return state


class WithFiles(unittest.TestCase):
    """Each test has a world of its own, with one bucket."""

    BUCKET = "files"

    def start(self, world: World) -> None:
        self.world = self.enterContext(world)
        world.failed = True  # prints the logs, unless the test reaches done()
        wait_until("bodies become files", lambda: at_newest_level(world))
        self.s3 = world.s3()
        self.s3.create_bucket(Bucket=self.BUCKET)
        self.objects: dict[str, bytes] = {}
        self.chance = random.Random(1)

    def done(self) -> None:
        self.world.failed = False

    def put(self, *sizes: int) -> None:
        for size in sizes:
            key, body = f"object-{len(self.objects)}", self.chance.randbytes(size)
            self.s3.put_object(Bucket=self.BUCKET, Key=key, Body=body)
            self.objects[key] = body

    def expect_body(self, s3: typing.Any, body: bytes, **which: typing.Any) -> None:
        found = s3.get_object(**{"Bucket": self.BUCKET, **which})["Body"].read()
        self.assertTrue(found == body, f"{which} has other bytes")

    def read_all(self, node: int = 0) -> None:
        s3 = self.world.s3(node)
        for key, body in self.objects.items():
            self.expect_body(s3, body, Key=key)

    def stop(self, *nodes: cluster.Node) -> None:
        for node in nodes:
            node.signal(15)
        for node in nodes:
            self.assertTrue(node.wait_dead(60))

    def start_again(self, *nodes: cluster.Node) -> None:
        for node in nodes:
            node.start()
        self.world.cluster.wait_ready(nodes=list(nodes))


class WithCoding(WithFiles):
    def files(self) -> list[pathlib.Path]:
        directories = [node.data for node in self.world.nodes]
        # A node that has joined keeps its data one level down.
        return body_files(*directories, *(os.path.join(each, "node-1") for each in directories))

    def await_fragments(self, count: int) -> None:
        """Nothing else may be left: no whole copy, and no fragment of an earlier scheme."""

        def holds() -> bool:
            files = self.files()
            return len(files) == count and all(map(is_fragment, files))

        wait_until(f"the nodes have {count} fragments and no copies", holds)

    def convert(self, scheme: str) -> str:
        said = admin(self.world.nodes[0], "coding", scheme, "--now").stdout
        self.assertIn("All large bodies are converted", said)
        return said

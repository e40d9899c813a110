"""For the tests of packs: what a cluster reports of them, and three nodes with small system drives."""

import concurrent.futures
import math
import random

from support.drives import NodeWithDrives
from support.files import ask
from support.small_disks import WithSmallDisks, mount
from support.world import World

from growing import Json, wait_until  # isort: skip


def await_packing(world: World, node: int = 0, **wanted: int) -> Json:
    """Waits until all shards have counted, and the state has these numbers."""
    state: Json = {}

    def holds() -> bool:
        state.update(ask(world, "/v1/packing", node))
        return state["uncounted_shards"] == 0 and wanted.items() <= state.items()

    try:
        wait_until(f"packing has {wanted}", holds)
    except AssertionError as error:
        raise AssertionError(f"{error}, but {state}") from error
    return state


def photo(number: int) -> bytes:
    """From 50 KB to 2 MB, evenly on a logarithmic scale."""
    chance = random.Random(number)
    return chance.randbytes(int(math.exp(chance.uniform(math.log(50_000), math.log(2_000_000)))))


class WithPhotos(WithSmallDisks):
    def start_with_data_drives(self, system_mib: int, settings: dict[str, str]) -> None:
        world = World(3, settings, tls=False)
        self.nodes = [NodeWithDrives(world.cluster, node.id, 1) for node in world.nodes]
        world.nodes[:] = self.nodes
        for node in self.nodes:
            mount(node.data, system_mib)
        self.start(world)
        self.sizes: dict[int, int] = {}

    def put_photos(self, numbers: range) -> None:
        s3 = self.world.s3(retries=10, timeout=60)

        def put(number: int) -> None:
            body = photo(number)
            s3.put_object(Bucket=self.BUCKET, Key=str(number), Body=body)
            self.sizes[number] = len(body)

        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            list(pool.map(put, numbers))

    def read_photos(self) -> None:
        clients = [self.world.s3(node) for node in range(len(self.nodes))]

        def read(number: int) -> None:
            self.expect_body(clients[number % len(clients)], photo(number), Key=str(number))

        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            list(pool.map(read, self.sizes))

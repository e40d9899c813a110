"""Small system drives under many photos: packs move them to the data drives, and free their waste."""

import itertools
import pathlib
import random

from support.files import MIB, await_coding, body_files, is_fragment
from support.packs import WithPhotos, await_packing, photo
from support.small_disks import free_mib, main

from growing import admin, wait_until  # isort: skip

SYSTEM_MIB = 256
SETTINGS = {"cluster.shards": "256", "timers.reader_patience_ms": "2000"}


class Photos(WithPhotos):
    def files(self) -> list[pathlib.Path]:
        return body_files(*(drive for node in self.nodes for drive in node.drives))

    def cost(self) -> float:
        """With all that the system drives have."""
        system = sum(SYSTEM_MIB - free_mib(node.data) for node in self.nodes) * MIB
        try:
            return (system + sum(path.stat().st_blocks * 512 for path in self.files())) / sum(self.sizes.values())
        except FileNotFoundError:
            return float("inf")

    def settle_at(self, cost: float) -> None:
        """The commands only spare the test the ten minutes that bodies and waste wait otherwise."""
        admin(self.nodes[0], "packing", "--now")
        admin(self.nodes[0], "coding", "--now")
        await_coding(self.world, backlog_bodies=0, retired_bodies=0)
        try:
            wait_until(f"a byte costs at most {cost}", lambda: self.cost() <= cost)
        finally:
            files = self.files()
            print(f"{len(self.sizes)} objects of {sum(self.sizes.values()) / 1e6:.0f} MB: "
                  f"a byte costs {self.cost():.3f}; "
                  f"{len(files)} files, {sum(map(is_fragment, files))} of them fragments; "
                  f"system drives have {[round(SYSTEM_MIB - free_mib(node.data)) for node in self.nodes]} MiB; "
                  f"{await_packing(self.world)['packs']} packs")

    def test_two_gigabytes_cost_little_more_than_their_fragments(self) -> None:
        self.start_with_data_drives(SYSTEM_MIB, SETTINGS)
        admin(self.nodes[0], "coding", "4+2")
        admin(self.nodes[0], "packing", "on")
        self.put_photos(range(3950))
        self.assertGreater(sum(self.sizes.values()), 1.95e9)
        self.settle_at(1.6)
        for node in self.nodes:
            self.assertLess(len(body_files(*node.drives)), len(self.sizes) / 2)

        gone = random.Random(1).sample(list(self.sizes), len(self.sizes) * 6 // 10)
        self.delete([str(number) for number in gone])
        for number in gone:
            del self.sizes[number]
        self.settle_at(1.8)
        self.read_photos()
        self.done()

    def test_packing_frees_system_drives_that_are_full(self) -> None:
        self.start_with_data_drives(SYSTEM_MIB, SETTINGS)
        for number in itertools.count():
            if not self.try_put(self.s3, str(number), body := photo(number)):
                break
            self.sizes[number] = len(body)
        self.fill(300_000)
        said = admin(self.nodes[0], "doctor", check=False).stdout
        self.assertIn("drumlin admin packing on", said)

        admin(self.nodes[0], "packing", "on")
        self.put_photos(range(10_000, 10_100))  # never 507: they are told to slow down
        self.await_free(SYSTEM_MIB / 2, *(node.data for node in self.nodes))
        self.await_state("ok", *self.nodes)
        self.read_photos()
        self.done()


if __name__ == "__main__":
    main()

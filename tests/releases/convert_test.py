"""The large bodies of earlier releases move to files, are coded, and read back unchanged."""

import contextlib
import json
import os
import unittest

from contents import ARCHIVES, Store, differences, read
from later_features import read_features
from support.files import ask, await_coding, body_files, is_fragment
from support.world import BINARY

from growing import admin, await_rest, join, wait_until  # isort: skip


class Converted(unittest.TestCase):
    maxDiff = None

    def convert(self, archive: str, copies_become_files: bool = True) -> None:
        path = ARCHIVES / f"{archive}.json"
        about = json.loads(path.read_text())
        settings = about["settings"] | {"timers.reader_patience_ms": "2000"}
        with Store(BINARY, about["nodes"], settings, path.with_suffix(".tar.xz")) as store:
            first = store.nodes[0]

            def expect_contents() -> None:
                self.assertEqual(differences(about["holds"], read(store, about["secrets"])), [])
                if "features" in about:
                    self.assertEqual(differences(about["features"], read_features(store)), [])
                self.assertEqual(store.verify(), [])

            def has_moved() -> bool:
                left = ask(store, "/v1/migrations")["bodies_in_segments"]
                return left == 0 and bool(body_files(first.data))

            if copies_become_files:
                wait_until("the large bodies move to files", has_moved)
                expect_contents()
            while len(store.nodes) < 3:
                join(store.cluster, first)
            await_rest(first, 3)
            admin(first, "coding", "4+2", "--now")
            bodies = await_coding(store, backlog_bodies=0)["coded_bodies"]
            self.assertGreater(bodies, 0)

            def has_only_fragments() -> bool:
                files = body_files(*(os.path.join(node.data, below)
                                     for node in store.nodes for below in ("", "node-1")))
                copies = [file for file in files if not is_fragment(file)]
                uncoded = int(settings["storage.inline_bytes"])  # bodies up to this size keep their copies
                with contextlib.suppress(FileNotFoundError):  # a copy was deleted just now
                    only_small = all(copy.stat().st_size <= uncoded for copy in copies)
                    return only_small and len(files) - len(copies) >= 6 * bodies
                return False

            wait_until("the copies are deleted", has_only_fragments)
            store.kill()
            for node in store.nodes:
                node.start()
            store.cluster.wait_ready()
            expect_contents()

    def test_three_nodes_of_the_preview(self) -> None:
        self.convert("7975b42/snapshot")

    def test_three_nodes_of_the_first_release(self) -> None:
        self.convert("a875b67/snapshot")

    def test_one_node_that_two_join(self) -> None:
        self.convert("a875b67/segment")

    def test_bodies_that_stay_in_their_engine_until_they_are_coded(self) -> None:
        self.convert("a875b67/file", copies_become_files=False)


if __name__ == "__main__":
    unittest.main()

"""A server that was built for another platform works together with this one, and on its data.

    build/venv/bin/python tests/platforms/mixed_builds_test.py OTHER_SERVER

tools/platform builds such servers, and runs this.
"""

import os
import subprocess
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "clients"))
from support.damage import LARGE, SHORT_LOG, SMALL, Drill, admin, body_of
from support.world import BINARY

OTHER = os.path.abspath(sys.argv.pop(1))


class MixedBuilds(Drill):
    def restart_first_node(self, binary: str) -> None:
        self.stop()
        self.world.nodes[0].binary = binary
        self.world.cluster.start()

    def write(self, objects: dict[str, int]) -> None:
        s3 = self.world.s3(retries=5)
        for key, size in objects.items():
            s3.put_object(Bucket="drill", Key=key, Body=body_of(key, size))
        self.objects.update(objects)

    def test_they_form_a_cluster_with_equal_replicas(self) -> None:
        self.fill(3, {"cluster.shards": "8"}, {})
        self.restart_first_node(OTHER)
        self.write(SMALL | LARGE | {"grüße/☃": 10})
        self.assertEqual(admin(self.world.nodes[0], "coding", "4+2", "--now").returncode, 0)
        for node in self.world.nodes:
            verified = admin(node, "verify", "--deep")
            self.assertEqual(verified.returncode, 0, verified.stdout)
        self.world.nodes[2].kill()
        self.assertEqual(self.unreadable(), [])

    def test_each_opens_the_data_of_the_other(self) -> None:
        self.fill(1, SHORT_LOG, SMALL | LARGE)
        for turn, binary in enumerate((OTHER, BINARY, OTHER)):
            self.restart_first_node(binary)
            self.assertEqual(self.unreadable(), [])
            self.write({f"{turn}-{key}": size for key, size in SMALL.items()})

    def salvage_with(self, writer: str, reader: str) -> None:
        self.fill(1, SHORT_LOG, {})
        node = self.world.nodes[0]
        self.restart_first_node(writer)
        self.write(SMALL | LARGE)
        self.stop()
        os.remove(os.path.join(node.data, "kv", "CURRENT"))  # so that only our own parser reads the tables
        node.binary = reader
        done = subprocess.run([reader, "admin", "salvage", "--config", node.config], capture_output=True, text=True,
                              timeout=120, check=False)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assert_recovers()

    def test_the_other_salvages_our_data(self) -> None:
        self.salvage_with(BINARY, OTHER)

    def test_we_salvage_the_data_of_the_other(self) -> None:
        self.salvage_with(OTHER, BINARY)


if __name__ == "__main__":
    unittest.main()

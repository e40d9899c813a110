"""Packs on real nodes: clients notice nothing, and the commands say what is packed, wasted and lost."""

import json
import pathlib
import re
import unittest

import botocore.exceptions
from support.api import call_api
from support.files import KIB, MIB, QUICK, WithCoding, ask, metric
from support.packs import await_packing
from support.world import World

from growing import admin, await_rest, join, wait_until  # isort: skip

# Around the minimum, around a piece of a file, and across chunks.
SIZES = (8 * KIB, 8 * KIB + 1, 64 * KIB, 100_000, 700 * KIB, MIB) * 4


class WithPacks(WithCoding):
    def pack(self) -> str:
        said: str = admin(self.world.nodes[0], "packing", "on", "--now").stdout
        self.assertIn("to pack: 0 bodies", said)
        return said

    def has_on_disk(self, sample: bytes) -> bool:
        return any(sample in path.read_bytes() for path in self.files())


class Packing(WithPacks):
    def test_packed_objects_read_as_before(self) -> None:
        self.start(World(3, QUICK))
        first = self.world.nodes[0]
        self.s3.put_bucket_versioning(Bucket=self.BUCKET, VersioningConfiguration={"Status": "Enabled"})
        old = self.s3.put_object(Bucket=self.BUCKET, Key="object-0", Body=b"old" * 9000)["VersionId"]
        self.put(*SIZES, 8 * KIB - 1)
        self.s3.put_object(Bucket=self.BUCKET, Key="sealed", Body=b"secret" * 9000, ServerSideEncryption="AES256")
        self.objects["sealed"] = b"secret" * 9000
        listed = self.s3.list_object_versions(Bucket=self.BUCKET)["Versions"]
        self.assertIn("Packing is off", admin(first, "packing").stdout)

        self.assertIn("Packs have 3 copies", self.pack())
        await_packing(self.world, packed_bodies=len(SIZES) + 2, waste_bytes=0, backlog_bodies=0)
        self.assertEqual(metric(self.world, "drumlin_packs_live_bytes"), sum(SIZES) + 9 * 9000)
        self.assertIn("packing on, in the shards led here", admin(first, "status").stdout)
        self.convert("4+2")
        self.assertIn("Packs are coded 4+2", admin(first, "packing").stdout)
        self.stop(*self.world.nodes)
        self.start_again(*self.world.nodes)

        self.assertEqual(self.s3.list_object_versions(Bucket=self.BUCKET)["Versions"], listed)
        self.read_all(1)
        self.expect_body(self.s3, b"old" * 9000, Key="object-0", VersionId=old)
        self.expect_body(self.s3, self.objects["object-4"][70_000:400_001], Key="object-4", Range="bytes=70000-400000")
        self.expect_body(self.s3, b"cret", Key="sealed", Range="bytes=-4")
        self.s3.copy_object(Bucket=self.BUCKET, Key="copy", CopySource=f"{self.BUCKET}/object-3")
        self.objects["copy"] = self.objects["object-3"]
        self.assertGreater(metric(self.world, "drumlin_packs_read_bytes_total"), 0)
        for node in self.world.nodes:
            admin(node, "verify", "--deep")
        self.world.nodes[2].kill()
        self.read_all()
        self.done()

    def test_a_compaction_erases_deleted_bytes_from_packs(self) -> None:
        self.start(World(1, QUICK))
        self.put(*[MIB] * 12, *[8 * KIB] * 8)
        self.pack()
        admin(self.world.nodes[0], "packing", "off")
        sample = self.objects.pop("object-15")[:64]
        self.s3.delete_object(Bucket=self.BUCKET, Key="object-15")
        await_packing(self.world, waste_bytes=8 * KIB)
        self.assertTrue(self.has_on_disk(sample))
        self.assertIn("waste:   0 B", admin(self.world.nodes[0], "compact", "--waste", "1").stdout)
        wait_until("the former pack is deleted", lambda: not self.has_on_disk(sample))
        self.read_all()

        for key in self.objects:
            self.s3.delete_object(Bucket=self.BUCKET, Key=key)
        wait_until("packs without members go by themselves", lambda: not self.files())
        self.done()

    def test_bodies_wait_while_a_voter_is_down(self) -> None:
        self.start(World(3, QUICK))
        first, _, last = self.world.nodes
        self.pack()
        self.stop(last)
        self.put(*SIZES)
        admin(first, "packing", "--now", "--no-wait")
        wait_until("the node is named", lambda: "node 3 does not answer" in ask(self.world, "/v1/packing")["problem"])
        self.assertEqual(self.files(), [])
        self.assertGreater(metric(self.world, "drumlin_packs_blocked"), 0)
        self.start_again(last)
        await_packing(self.world, packed_bodies=len(SIZES), busy_shards=0)
        self.read_all(2)
        self.done()

    def test_a_node_that_grows_takes_its_packs_along(self) -> None:
        self.start(World(1, QUICK))
        first = self.world.nodes[0]
        self.put(*SIZES)
        self.pack()
        for _ in range(3):
            join(self.world.cluster, first)
        await_rest(first, 4)
        self.convert("4+2")
        admin(first, "drain", 1)
        self.stop(first)
        self.read_all(1)
        await_packing(self.world, 1, packed_bodies=len(SIZES))
        self.done()

    def test_a_lost_pack_names_all_its_objects(self) -> None:
        self.start(World(3, QUICK | {"cluster.shards": "1"}))
        self.put(*SIZES[:3])
        self.pack()
        self.stop(*self.world.nodes)
        for path in self.files():
            pathlib.Path(path).unlink()
        self.start_again(*self.world.nodes)
        with self.assertRaises(botocore.exceptions.ClientError) as caught:
            self.world.s3(retries=1).get_object(Bucket=self.BUCKET, Key="object-1")
        self.assertEqual(caught.exception.response["ResponseMetadata"]["HTTPStatusCode"], 500)
        self.assertIn("stored data is damaged", caught.exception.response["Error"]["Message"])
        said = admin(self.world.nodes[0], "verify", check=False)
        for key in self.objects:
            self.assertIn(f"{self.BUCKET}/{key}", said.stdout + said.stderr)
            self.s3.delete_object(Bucket=self.BUCKET, Key=key)
        await_packing(self.world, packs=0)
        self.done()

    def unreadable(self) -> set[str]:
        s3, keys = self.world.s3(retries=1), set()
        for key, body in self.objects.items():
            try:
                self.assertEqual(s3.get_object(Bucket=self.BUCKET, Key=key)["Body"].read(), body)
            except botocore.exceptions.ClientError:
                keys.add(key)
        return keys

    def named_as_damaged(self) -> set[str]:
        said = admin(self.world.nodes[0], "verify", "--deep", check=False).stdout
        return set(re.findall(rf"{self.BUCKET}/(object-\d+)", said))

    def test_a_damaged_pack_keeps_only_its_unreadable_objects(self) -> None:
        self.start(World(1, QUICK | {"cluster.shards": "1"}))
        self.put(*[100_000] * 30)
        self.pack()
        self.stop(*self.world.nodes)
        pack, = self.files()
        damaged = bytearray(pack.read_bytes())
        damaged[1_550_000] ^= 1
        pack.write_bytes(damaged)
        self.start_again(*self.world.nodes)
        lost = self.unreadable()
        self.assertIn(len(lost), (1, 2))
        wait_until("verify names only the unreadable objects", lambda: self.named_as_damaged() == lost)
        for key in lost:
            self.s3.put_object(Bucket=self.BUCKET, Key=key, Body=self.objects[key])
        wait_until("the damaged pack is gone", lambda: not pack.exists())
        self.assertEqual(self.named_as_damaged() | self.unreadable(), set())
        self.done()

    def test_requests_that_cannot_be_obeyed_are_refused(self) -> None:
        self.start(World(1, QUICK | {"storage.compression": "zstd"}))
        for query in ("", "?mode=yes", "?mode=", "?now=maybe"):
            self.assertEqual(call_api(self.world, "POST", "/v1/packing" + query)[0], 400, query)
        node = self.world.nodes[0]
        self.assertIn("packing is off", admin(node, "packing", "--now", check=False).stderr)
        self.assertIn("storage.compression", admin(node, "packing", "on", check=False).stderr)
        self.assertFalse(json.loads(admin(node, "packing", "--json").stdout)["enabled"])
        self.done()


if __name__ == "__main__":
    unittest.main()

"""Slow downloads end whole whatever happens to their objects, and afterwards the space returns."""

import io
import time
import typing
import unittest
from collections.abc import Callable

from support.files import MIB, QUICK, WithCoding, await_coding
from support.world import World

from growing import admin, await_rest, join, wait_until  # isort: skip

# A download outlasts these many times, so that no timer can save it.
SETTINGS = QUICK | {"timers.reader_patience_ms": "600", "timers.leftovers_ms": "500", "cluster.shards": "2"}
PAUSE_S = 2
# Far more than the sockets and a node's read-ahead take.
PART = 12 * MIB
KINDS = ("plain", "sealed", "parts", "appended")


class Download:
    """It reads only when it is told to."""

    def __init__(self, s3: typing.Any, bucket: str, key: str, expected: bytes) -> None:
        self.key, self.expected = key, expected
        self.stream = s3.get_object(Bucket=bucket, Key=key)["Body"]
        self.received = io.BytesIO()

    def advance(self) -> None:
        self.received.write(self.stream.read(2 * MIB))

    def ends_whole(self) -> bool:
        return bool(self.received.getvalue() + self.stream.read() == self.expected)


class Downloads(WithCoding):
    def store_all_kinds(self) -> None:
        at = {"Bucket": self.BUCKET}
        self.objects = {kind: self.chance.randbytes(3 * PART) for kind in KINDS}
        parts = {kind: [body[first:first + PART] for first in range(0, len(body), PART)]
                 for kind, body in self.objects.items()}
        self.s3.put_object(**at, Key="plain", Body=self.objects["plain"])
        self.s3.put_object(**at, Key="sealed", Body=self.objects["sealed"], ServerSideEncryption="AES256")
        upload = {**at, "Key": "parts", "UploadId": self.s3.create_multipart_upload(**at, Key="parts")["UploadId"]}
        etags = [{"PartNumber": number, "ETag": self.s3.upload_part(**upload, PartNumber=number, Body=part)["ETag"]}
                 for number, part in enumerate(parts["parts"], 1)]
        self.s3.complete_multipart_upload(**upload, MultipartUpload={"Parts": etags})
        for number, part in enumerate(parts["appended"]):
            self.s3.put_object(**at, Key="appended", Body=part, WriteOffsetBytes=number * PART)

    def replace_all(self) -> None:
        self.s3.put_object(Bucket=self.BUCKET, Key="appended", Body=b"more", WriteOffsetBytes=3 * PART)
        for kind in KINDS[:2]:
            self.s3.put_object(Bucket=self.BUCKET, Key=kind, Body=b"small")
        for kind in KINDS[2:]:
            self.s3.delete_object(Bucket=self.BUCKET, Key=kind)

    def download_during(self, *events: Callable[[], object]) -> None:
        reader = self.world.s3(2, timeout=120)
        downloads = [Download(reader, self.BUCKET, key, body) for key, body in self.objects.items()]
        for event in events:
            event()
            time.sleep(PAUSE_S)
            for download in downloads:
                download.advance()
        for download in downloads:
            self.assertTrue(download.ends_whole(), download.key)
        wait_until("the space returns", lambda: not self.files())
        self.done()

    def test_while_the_objects_are_replaced_coded_and_moved(self) -> None:
        self.start(World(3, SETTINGS))
        self.store_all_kinds()
        nodes = self.world.nodes

        def grow() -> None:
            for _ in range(2):
                join(self.world.cluster, nodes[0], SETTINGS)
            await_rest(nodes[0], 5)

        def drain() -> None:
            admin(nodes[0], "drain", 2)
            await_coding(self.world, moving_slots=0)

        self.download_during(self.replace_all, lambda: self.convert("4+2"), grow, lambda: self.convert("8+3"), drain)

    def test_while_the_other_nodes_restart(self) -> None:
        self.start(World(3, SETTINGS))
        self.store_all_kinds()

        def restart(number: int) -> None:
            self.stop(self.world.nodes[number])
            self.start_again(self.world.nodes[number])

        self.download_during(self.replace_all, lambda: restart(0), lambda: restart(1))

    def test_the_downloads_of_a_dead_node_keep_no_space(self) -> None:
        self.start(World(3, SETTINGS))
        self.put(3 * PART)
        download = Download(self.world.s3(2), self.BUCKET, "object-0", self.objects["object-0"])
        self.s3.delete_object(Bucket=self.BUCKET, Key=download.key)
        time.sleep(PAUSE_S)
        self.assertEqual(len(self.files()), 3)
        self.world.nodes[2].signal(9)
        wait_until("only the dead node has a copy", lambda: len(self.files()) == 1)
        self.done()


if __name__ == "__main__":
    unittest.main()

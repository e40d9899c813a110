"""PutObject with x-amz-write-offset-bytes, and what it meets: versions, encryption, quotas, backups, kills."""

import base64
import collections
import concurrent.futures
import contextlib
import json
import pathlib
import random
import tempfile
import threading
import time
import typing
import unittest
import zlib

import botocore.exceptions
import opendal
from support.api import Json, WithApi, call_api, eventually
from support.backups import CUSTOMER, LARGE, content
from support.program import run_drumlin
from support.world import REGION, World, WorldTest, needs_large_bodies

from growing import admin  # isort: skip


def stored_bytes(folder: str | pathlib.Path) -> int:
    total = 0
    for path in pathlib.Path(folder).rglob("*"):
        with contextlib.suppress(FileNotFoundError):  # the node deletes files meanwhile
            total += path.stat().st_size if path.is_file() else 0
    return total


def versions_in(world: World, bucket: str) -> list[Json]:
    """Without their owner, whom another cluster does not have."""
    return [version | {"Owner": None} for version in content(world, bucket, access=False)]


@needs_large_bodies
class Appends(WithApi):
    NODES = 3
    SETTINGS = {"limits.least_part_bytes": "0"}

    def append(self, offset: int, body: bytes, key: str = "log", **more: typing.Any) -> Json:
        answer: Json = self.alice.put_object(Bucket=self.name, Key=key, Body=body, WriteOffsetBytes=offset, **more)
        self.assertEqual(answer["Size"], offset + len(body))
        return answer

    def get(self, key: str = "log", **more: typing.Any) -> bytes:
        body: bytes = self.alice.get_object(Bucket=self.name, Key=key, ChecksumMode="ENABLED", **more)["Body"].read()
        return body

    def keep_versions(self) -> None:
        self.alice.put_bucket_versioning(Bucket=self.name, VersioningConfiguration={"Status": "Enabled"})

    def drumlin(self, *words: str, world: World | None = None) -> str:
        done = run_drumlin(*words, node=(world or self.world).nodes[0], timeout=180, env=self.world.environment())
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def test_bytes_checksum_and_metadata(self) -> None:
        self.append(0, b"one ", Metadata={"colour": "red"}, ContentType="text/plain", Tagging="a=b")
        self.append(4, LARGE)
        last = self.append(4 + len(LARGE), b" three")
        whole = b"one " + LARGE + b" three"
        self.assertEqual(self.get(), whole)
        self.assertEqual(self.get(Range="bytes=2-9"), whole[2:10])
        self.assertEqual(self.get(Range="bytes=-8"), whole[-8:])
        self.assertEqual(self.get(PartNumber=3), b" three")
        head = self.alice.head_object(Bucket=self.name, Key="log", ChecksumMode="ENABLED")
        self.assertEqual((head["Metadata"], head["ContentType"], head["ETag"]),
                         ({"colour": "red"}, "text/plain", last["ETag"]))
        self.assertEqual(base64.b64decode(head["ChecksumCRC32"]), zlib.crc32(whole).to_bytes(4, "big"))
        self.assertEqual(len(self.alice.get_object_tagging(Bucket=self.name, Key="log")["TagSet"]), 1)
        self.alice.rename_object(Bucket=self.name, Key="renamed", RenameSource="log")
        self.append(len(whole), b"!", "renamed")
        self.alice.copy_object(Bucket=self.name, Key="copy", CopySource=f"{self.name}/renamed")
        self.assertEqual(self.get("copy"), whole + b"!")

    def test_every_kind_of_object_takes_appends(self) -> None:
        kinds: dict[str, typing.Any] = {"plain": {}, "sealed": {"ServerSideEncryption": "AES256"}, "customer": CUSTOMER}
        for kind, sent in kinds.items():
            key: typing.Any = CUSTOMER if kind == "customer" else {}
            for first in (b"", b"small", LARGE[:1 << 20], LARGE):
                with self.subTest(kind=kind, size=len(first)):
                    self.alice.put_object(Bucket=self.name, Key="log", Body=first, **sent)
                    self.append(len(first), LARGE[:1_500_000], **key)
                    self.append(len(first) + 1_500_000, b"end", **key)
                    self.assertTrue(self.get(**key) == first + LARGE[:1_500_000] + b"end")
        name = {"Bucket": self.name, "Key": "parts"}
        upload = {**name, "UploadId": self.alice.create_multipart_upload(**name)["UploadId"]}
        parts = [{"PartNumber": number, "ETag": self.alice.upload_part(**upload, PartNumber=number, Body=b"ab")["ETag"]}
                 for number in (2, 7)]
        self.alice.complete_multipart_upload(**upload, MultipartUpload={"Parts": parts})
        self.assertRegex(self.append(4, b"c", "parts")["ETag"], '-3"$')
        self.assertEqual(self.get("parts"), b"ababc")

    def test_refusals_change_nothing(self) -> None:
        self.assert_error("NoSuchKey", 404, self.append, 3, b"x")
        etag = self.append(0, b"abc")["ETag"]
        for offset in (0, 2, 4):
            self.assert_error("InvalidWriteOffset", 400, self.append, offset, b"x")
        self.assert_error("InvalidArgument", 400, self.append, -1, b"x")
        self.assert_error("InvalidRequest", 400, self.append, 3, b"")
        changes: list[Json] = [{"Metadata": {"a": "b"}}, {"Tagging": "a=b"}, {"ACL": "public-read"},
                               {"ChecksumAlgorithm": "SHA1"}, {"StorageClass": "GLACIER"}]
        for change in changes:
            self.assert_error("InvalidRequest", 400, self.append, 3, b"x", **change)
        self.assert_error("BadDigest", 400, self.append, 3, b"x", ChecksumCRC32="AAAAAA==")
        self.assert_error("PreconditionFailed", 412, self.append, 3, b"x", IfMatch='"other"')
        self.assert_error("EncryptionTypeMismatch", 400, self.append, 3, b"x", ServerSideEncryption="AES256")
        for client in (self.bob, self.anyone):
            for offset in (3, 9):
                self.denied(client.put_object, Key="log", Body=b"x", WriteOffsetBytes=offset)
        self.append(3, b"d", IfMatch=etag)
        self.assertEqual(self.get(), b"abcd")

    def test_no_byte_is_stored_in_clear_or_under_a_wrong_key(self) -> None:
        self.append(0, b"abc", "customer", **CUSTOMER)
        self.assert_error("EncryptionTypeMismatch", 400, self.append, 3, b"x", "customer")
        self.assert_error("AccessDenied", 403, self.append, 3, b"x", "customer", SSECustomerAlgorithm="AES256",
                          SSECustomerKey=b"w" * 32)
        self.append(0, b"abc")
        self.alice.put_bucket_encryption(Bucket=self.name, ServerSideEncryptionConfiguration={
            "Rules": [{"ApplyServerSideEncryptionByDefault": {"SSEAlgorithm": "AES256"}}]})
        self.assert_error("EncryptionTypeMismatch", 400, self.append, 3, b"x")
        self.alice.copy_object(Bucket=self.name, Key="log", CopySource=f"{self.name}/log",
                               ServerSideEncryption="AES256")
        self.assertEqual(self.append(3, b"d")["ServerSideEncryption"], "AES256")
        self.assertEqual(self.get(), b"abcd")

    def test_permission_to_write_is_enough_and_grants_no_read(self) -> None:
        self.alice.put_object(Bucket=self.name, Key="log", Body=b"private")
        self.alice.put_bucket_policy(Bucket=self.name, Policy=json.dumps({"Version": "2012-10-17", "Statement": [
            {"Effect": "Allow", "Principal": "*", "Action": "s3:PutObject",
             "Resource": f"arn:aws:s3:::{self.name}/*"}]}))
        self.bob.put_object(Bucket=self.name, Key="log", Body=b"+", WriteOffsetBytes=7)
        self.denied(self.bob.get_object, Key="log")
        self.assertEqual(self.get(), b"private+")

    def test_no_other_user_captures_the_bytes(self) -> None:
        self.alice.put_bucket_ownership_controls(Bucket=self.name, OwnershipControls={
            "Rules": [{"ObjectOwnership": "ObjectWriter"}]})
        self.alice.put_bucket_acl(Bucket=self.name, ACL="public-read-write")
        self.bob.put_object(Bucket=self.name, Key="planted")
        self.assert_error("AccessDenied", 403, self.append, 0, b"secret", "planted")
        self.bob.put_object(Bucket=self.name, Key="planted", Body=b"own", WriteOffsetBytes=0)
        self.append(0, b"a", ACL="public-read")
        self.alice.put_public_access_block(Bucket=self.name, PublicAccessBlockConfiguration={"BlockPublicAcls": True})
        self.assert_error("AccessDenied", 403, self.append, 1, b"secret")

    def test_the_same_headers_may_come_with_each_append(self) -> None:
        for offset in range(3):
            self.append(offset, b"x", ACL="bucket-owner-full-control", Tagging="a=b", ContentType="text/plain",
                        ServerSideEncryption="AES256", StorageClass="STANDARD")

    def test_a_retry_gets_the_first_answer(self) -> None:
        def send(offset: int, name: str) -> int:
            return call_api(self.world, "PUT", f"/v1/s3/{self.name}/log", b"abc", self.keys["alice"], offset % 2,
                            **{"x-amz-write-offset-bytes": str(offset), "amz-sdk-invocation-id": name})[0]

        self.assertEqual([send(0, "a"), send(0, "a"), send(3, "b"), send(3, "b"), send(0, "a"), send(3, "c")],
                         [200, 200, 200, 200, 200, 400])
        self.assertEqual(self.get(), b"abcabc")

    def test_a_quota_counts_the_new_bytes(self) -> None:
        self.admin("quota", "set", "--bucket", self.name, "--bytes", "1000")
        self.append(0, b"x" * 600)
        self.append(600, b"x" * 300)
        self.assert_error("QuotaExceeded", 403, self.append, 900, b"x" * 300)

    def test_versions_keep_their_bytes(self) -> None:
        self.keep_versions()
        ids = [self.append(number, b"%d" % number)["VersionId"] for number in range(4)]
        for number in (1, 3):
            self.alice.delete_object(Bucket=self.name, Key="log", VersionId=ids[number])
        self.append(3, b"!")
        self.assertEqual([self.get(VersionId=ids[0]), self.get(VersionId=ids[2]), self.get()], [b"0", b"012", b"012!"])
        self.alice.delete_object(Bucket=self.name, Key="log")
        self.append(0, b"new")
        self.assertEqual(self.get(), b"new")
        admin(self.world.nodes[0], "verify", "--deep")

    def back_up_appends(self) -> None:
        """Appends come before the scan and between cuts. No byte is saved or restored twice."""
        place = self.enterContext(tempfile.TemporaryDirectory()) + "/backup"
        pieces = [random.Random(number).randbytes(100_000) for number in range(24)]
        cuts = []
        for number, piece in enumerate(pieces):
            self.append(number * 100_000, piece, ServerSideEncryption="AES256")
            if number % 8 == 7:
                self.drumlin("backup", place, "--bucket", self.name)
                cuts.append(versions_in(self.world, self.name))
        self.assertLess(stored_bytes(place), 2_400_000 * 1.1)
        self.drumlin("restore", place, "--cut", "2", "--bucket", f"{self.name}={self.name}-2")
        self.assertEqual(versions_in(self.world, self.name + "-2"), cuts[1])
        self.drumlin("backup", place, "--prune", "--keep-last", "1")
        self.assertLess(stored_bytes(place), 2_400_000 * 1.1)
        self.drumlin("backup", place, "--verify")
        with World() as other:
            self.drumlin("restore", place, "--bucket", f"{self.name}={self.name}", world=other)
            self.assertEqual(versions_in(other, self.name), cuts[2])
            files = [path for path in pathlib.Path(other.directory).rglob("*") if path.is_file()]
            self.assertEqual(sum(100_000 < path.stat().st_size < 110_000 for path in files), len(pieces))
            other.s3().put_object(Bucket=self.name, Key="log", Body=b"more", WriteOffsetBytes=2_400_000)
            self.assertTrue(other.s3().get_object(Bucket=self.name, Key="log")["Body"].read() ==
                            b"".join(pieces) + b"more")
            admin(other.nodes[0], "verify", "--deep")
        self.drumlin("backup", place, "--stop")

    def test_backups_copy_only_the_new_bytes(self) -> None:
        self.back_up_appends()

    def test_backups_share_the_bytes_of_versions(self) -> None:
        self.keep_versions()
        self.back_up_appends()

    def test_opendal(self) -> None:
        key, secret = self.keys["alice"]
        store = opendal.Operator("s3", endpoint=self.world.nodes[0].s3, bucket=self.name, region=REGION,
                                 access_key_id=key, secret_access_key=secret, disable_config_load="true",
                                 disable_ec2_metadata="true", enable_write_with_append="true")
        for piece in (b"one ", b"two ", LARGE):
            store.write("log", piece, append=True)
        self.assertTrue(store.read("log") == b"one two " + LARGE)


@needs_large_bodies
class UnderKills(WorldTest):
    NODES = 3

    def test_each_acknowledged_append_is_there_once(self) -> None:
        bucket, done = self.bucket(), threading.Event()
        acknowledged: dict[bytes, int] = {}
        refused: list[bytes] = []

        def append_lines(number: int) -> None:
            client = self.world.s3(number % 3, retries=20)
            size = 0
            for count in range(100_000):
                line = b"%02d-%06d\n" % (number, count)
                if done.is_set():
                    return
                try:
                    client.put_object(Bucket=bucket, Key="log", Body=line, WriteOffsetBytes=size)
                    acknowledged[line] = size
                    size += len(line)
                except botocore.exceptions.ClientError as error:
                    self.assertEqual(error.response["Error"]["Code"], "InvalidWriteOffset")
                    refused.append(line)
                    size = client.head_object(Bucket=bucket, Key="log")["ContentLength"]

        def await_appends() -> None:
            goal = len(acknowledged) + 15
            eventually(lambda: len(acknowledged) >= goal)

        with concurrent.futures.ThreadPoolExecutor(16) as pool:
            clients = [pool.submit(append_lines, number) for number in range(16)]
            try:
                for node in self.world.nodes:
                    await_appends()
                    node.kill()
                    time.sleep(1)
                    node.start()
                    self.world.cluster.wait_ready()
                await_appends()
            finally:
                done.set()
            for client in clients:
                client.result()
        lines = self.s3.get_object(Bucket=bucket, Key="log")["Body"].read().splitlines(keepends=True)
        self.assertEqual(collections.Counter(lines), collections.Counter(acknowledged.keys()))
        self.assertEqual({line: 10 * place for place, line in enumerate(lines)}, acknowledged)
        self.assertTrue(refused)


if __name__ == "__main__":
    unittest.main()

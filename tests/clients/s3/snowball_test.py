"""Archives that are unpacked on upload: those of minio-py, and odd ones. go/main.go has those of minio-go."""

import base64
import bz2
import datetime
import gzip
import hashlib
import http.client
import io
import json
import lzma
import os
import pathlib
import subprocess
import tarfile
import tempfile
import typing
import unittest
import urllib.parse

import minio.commonconfig
import minio.retention
import minio.sse
from support.api import Json, eventually
from support.tenants import User, WithTenants, allow, unique
from support.world import REGION, needs_large_bodies

import minio

UNPACK = {"snowball-auto-extract": "true"}
SKIP_REFUSED = {"minio-snowball-ignore-errors": "true"}
Member = tuple[str, bytes] | tarfile.TarInfo


def special(name: str, kind: bytes = tarfile.REGTYPE, **fields: typing.Any) -> tarfile.TarInfo:
    member = tarfile.TarInfo(name)
    member.type = kind
    for field, value in fields.items():
        setattr(member, field, value)
    return member


def tar_of(*members: Member, form: int = tarfile.PAX_FORMAT) -> bytes:
    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode="w", format=typing.cast(typing.Any, form)) as tar:
        for member in members:
            if isinstance(member, tuple):
                tar.addfile(special(member[0], size=len(member[1])), io.BytesIO(member[1]))
            else:
                tar.addfile(member)
    return out.getvalue()


class WithArchives(WithTenants):
    TLS = False

    def setUp(self) -> None:
        self.name = self.new_bucket(self.s3)

    def by_minio_py(self, files: dict[str, bytes], **options: typing.Any) -> None:
        keys = self.world.cluster.keys
        client = minio.Minio(f"127.0.0.1:{self.world.nodes[-1].s3_port}", keys["access_key"], keys["secret_key"],
                             secure=False, region=REGION)
        client.upload_snowball_objects(self.name, [
            minio.commonconfig.SnowballObject(key, data=io.BytesIO(data), length=len(data))
            for key, data in files.items()], **options)

    def upload(self, body: bytes, metadata: dict[str, str] | None = None, user: User | None = None,
               key: str = "archive.tar", **more: typing.Any) -> tuple[int, int]:
        """The numbers of stored and of skipped entries."""
        s3 = self.client(user) if user else self.s3
        answer = s3.put_object(Bucket=self.name, Key=key, Body=body, Metadata=UNPACK | (metadata or {}), **more)
        headers = answer["ResponseMetadata"]["HTTPHeaders"]
        self.assertEqual(answer["ETag"], f'"{hashlib.md5(body).hexdigest()}"')
        return int(headers["x-drumlin-stored-entries"]), int(headers["x-drumlin-skipped-entries"])

    def stored(self) -> dict[str, bytes]:
        pages = self.s3.get_paginator("list_objects_v2").paginate(Bucket=self.name)
        return {each["Key"]: self.s3.get_object(Bucket=self.name, Key=each["Key"])["Body"].read()
                for page in pages for each in page.get("Contents", [])}

    def head(self, key: str, **more: typing.Any) -> Json:
        return dict(self.s3.head_object(Bucket=self.name, Key=key, **more))

    def stores_nothing(self, code: str, status: int, words: str, body: bytes, **more: typing.Any) -> None:
        self.assertIn(words, self.assert_error(code, status, self.upload, body, **more)["Error"]["Message"])
        self.assertEqual(self.stored(), {})

    def by_hand(self, target: str, body: bytes, headers: dict[str, str], method: str = "PUT") -> tuple[int, bytes]:
        connection = http.client.HTTPConnection("127.0.0.1", self.world.nodes[0].s3_port, timeout=60)
        self.addCleanup(connection.close)
        connection.request(method, target, body, headers)
        answer = connection.getresponse()
        return answer.status, answer.read()


class Entries(WithArchives):
    NODES = 3
    directory: pathlib.Path

    @classmethod
    def setUpClass(cls) -> None:
        cls.directory = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.SETTINGS = {"cluster.shards": "8"}
        super().setUpClass()

    @needs_large_bodies
    def test_minio_py_sends_small_and_large_archives(self) -> None:
        small = {f"dir/{number} ü+%?#.txt": b"x" * number for number in range(70)}
        for files in (small, {**small, "medium": os.urandom(100_000), "large": os.urandom(7 << 20)}):
            for options in ({}, {"compression": True, "staging_filename": str(self.directory / "staged")}):
                self.setUp()
                self.by_minio_py(files, **options)
                self.assertEqual(self.stored(), files)

    def test_each_is_described_locked_encrypted_and_versioned(self) -> None:
        self.name = unique("locked")
        self.s3.create_bucket(Bucket=self.name, ObjectLockEnabledForBucket=True)
        tags = minio.commonconfig.Tags.new_object_tags()
        tags["team"] = "a"
        until = datetime.datetime(2100, 1, 1, tzinfo=datetime.UTC)
        files = {"page.html": b"<p>", "data": os.urandom(2 << 20)}
        for _ in range(2):
            self.by_minio_py(files, metadata={"color": "red"}, sse=minio.sse.SseS3(), tags=tags, legal_hold=True,
                             retention=minio.retention.Retention("GOVERNANCE", until))
        self.assertEqual(self.stored(), files)
        self.assertEqual(len(self.s3.list_object_versions(Bucket=self.name)["Versions"]), 4)
        for key, kind in (("page.html", "text/html"), ("data", "binary/octet-stream")):
            expected = {"Metadata": {"color": "red"}, "ServerSideEncryption": "AES256", "ContentType": kind,
                        "ObjectLockRetainUntilDate": until, "ObjectLockLegalHoldStatus": "ON"}
            self.assertEqual({name: self.head(key)[name] for name in expected}, expected)
            self.assertEqual(self.s3.get_object_tagging(Bucket=self.name, Key=key)["TagSet"],
                             [{"Key": "team", "Value": "a"}])

    @needs_large_bodies
    def test_no_plain_text_of_an_encrypted_bucket_reaches_a_disk(self) -> None:
        def is_on_a_disk(text: bytes) -> bool:
            return any(text in path.read_bytes() for path in pathlib.Path(self.world.directory).rglob("*")
                       if path.is_file() and "wal" not in path.parts)

        plain, secret = os.urandom(32), os.urandom(32)
        self.upload(tar_of(("k", plain * 70_000)))
        self.s3.put_bucket_encryption(Bucket=self.name, ServerSideEncryptionConfiguration={
            "Rules": [{"ApplyServerSideEncryptionByDefault": {"SSEAlgorithm": "AES256"}}]})
        self.upload(tar_of(("k", secret * 70_000)))
        self.assertEqual((is_on_a_disk(plain), is_on_a_disk(secret)), (True, False))
        self.assertEqual((self.stored(), self.head("k")["ServerSideEncryption"]), ({"k": secret * 70_000}, "AES256"))

    def test_each_is_announced(self) -> None:
        self.expect(204, None, "PUT", f"/v1/consumers/readers?bucket={self.name}")
        self.upload(tar_of(("a", b""), ("b", b"")))
        keys: set[str] = set()

        def pull() -> bool:
            lines = self.send(None, "POST", f"/v1/consumers/readers/pull?bucket={self.name}")[1].splitlines()
            keys.update(change["key"] for change in map(json.loads, lines) if "key" in change)
            return len(keys) >= 2
        eventually(pull)
        self.assertEqual(keys, {"a", "b"})

    def test_each_is_authorized(self) -> None:
        user = self.new_user(unique("user"), allow("s3:PutObject", Resource=f"arn:aws:s3:::{self.name}/own/*"))
        archive = tar_of(("own/a", b"1"), ("other", b"2"),
                         special("own/tagged", pax_headers={"minio.metadata.X-Amz-Tagging": "a=b"}))
        self.stores_nothing("AccessDenied", 403, "Entry other", archive, user=user, key="own/archive")
        self.stores_nothing("AccessDenied", 403, "", tar_of(("own/a", b"1")), user=user)
        self.assertEqual(self.upload(archive, SKIP_REFUSED, user, "own/archive"), (1, 2))
        self.assertEqual(self.stored(), {"own/a": b"1"})

    def test_quotas_count_the_entries_and_not_the_archive(self) -> None:
        self.drumlin(None, "admin", "quota", "set", "--bucket", self.name, "--bytes", "150000")
        self.assertEqual(self.upload(tar_of(("a", bytes(100_000))) + bytes(2 << 20)), (1, 0))
        bomb = gzip.compress(tar_of(("b", bytes(100_000)), ("c", bytes(20 << 20))))
        error = self.assert_error("QuotaExceeded", 403, self.upload, bomb)["Error"]
        self.assertEqual((error["Message"][:8], error["StoredEntries"], list(self.stored())), ("Entry b:", "0", ["a"]))

    def test_a_condition_holds_for_each(self) -> None:
        self.s3.put_object(Bucket=self.name, Key="b", Body=b"old")
        archive = tar_of(("a", bytes(100_000)), ("b", b"new" * 100_000), ("c", b"new"))
        error = self.assert_error("PreconditionFailed", 412, self.upload, archive, IfNoneMatch="*")["Error"]
        self.assertEqual((error["StoredEntries"], list(self.stored())), ("1", ["a", "b"]))
        self.assertEqual(self.upload(archive, SKIP_REFUSED, IfNoneMatch="*"), (1, 2))
        self.assertEqual(self.stored(), {"a": bytes(100_000), "b": b"old", "c": b"new"})


class OddArchives(WithArchives):
    audit: pathlib.Path

    @classmethod
    def setUpClass(cls) -> None:
        cls.audit = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory())) / "audit.log"
        cls.SETTINGS = {"audit.file": str(cls.audit), "cluster.shards": "4"}
        super().setUpClass()

    def test_names(self) -> None:
        long = "é" * 100 + "/" + "n" * 300
        for form in (tarfile.PAX_FORMAT, tarfile.GNU_FORMAT):
            self.setUp()
            self.upload(tar_of(special(".", tarfile.DIRTYPE), special("./dir", tarfile.DIRTYPE), ("./dir/a", b"1"),
                               ("/absolute", b"2"), ("a//b", b"3"), ("..a", b"4"), (long, b"5"), form=form))
            self.assertEqual(self.stored(), {"dir/": b"", "dir/a": b"1", "absolute": b"2", "a//b": b"3", "..a": b"4",
                                             long: b"5"})

    def test_a_prefix_and_no_directories(self) -> None:
        self.upload(tar_of(special("dir", tarfile.DIRTYPE), ("dir/a", b"1")),
                    {"minio-snowball-prefix": "/in/here", "minio-snowball-ignore-dirs": "true"})
        self.assertEqual((self.stored(), self.head("in/here/dir/a")["Metadata"]), ({"in/here/dir/a": b"1"}, {}))

    def test_the_last_of_equal_names_wins(self) -> None:
        self.upload(tar_of(*(("k", b"%d" % number) for number in range(50)), ("l", b"small"), ("l", bytes(100_000))))
        self.assertEqual(self.stored(), {"k": b"49", "l": bytes(100_000)})

    def test_compressions_of_minio_and_symbolic_links(self) -> None:
        tar = tar_of(("a", b"1"), special("link", tarfile.SYMTYPE, linkname="a"), special("pipe", tarfile.FIFOTYPE),
                     ("b", bytes(700_000)))
        for program in ("zstd", "pzstd", "lz4", "bzip2"):
            with self.subTest(program):
                self.name = self.new_bucket(self.s3)
                packed = subprocess.run([program, "-c"], input=tar, capture_output=True, check=True).stdout
                self.assertEqual(self.upload(packed), (2, 2))
                self.assertEqual(self.stored(), {"a": b"1", "b": bytes(700_000)})

    def test_an_entry_that_is_refused_stores_nothing_unless_it_is_skipped(self) -> None:
        def with_record(name: str, value: str) -> tarfile.TarInfo:
            return special("k", pax_headers={"minio." + name: value})

        cases: list[tuple[str, int, Member]] = [
            ("InvalidArgument", 400, ("../up", b"")), ("InvalidArgument", 400, ("a/../b", b"")),
            ("InvalidArgument", 400, ("\udcff", b"")), ("InvalidArgument", 400, ("/", b"x")),
            ("KeyTooLongError", 400, ("n" * 1025, b"")),
            ("NotImplemented", 501, special("link", tarfile.LNKTYPE, linkname="good")),
            ("NotImplemented", 501, with_record("versionId", "1")),
            ("NotImplemented", 501, with_record("metadata.x-amz-acl", "public-read")),
            ("NotImplemented", 501, with_record("metadata.x-amz-meta-snowball-auto-extract", "true")),
            ("InvalidArgument", 400, with_record("metadata.x-amz-meta-a", "1\r\nb: 2")),
            ("MetadataTooLarge", 400, with_record("metadata.x-amz-meta-a", "v" * 3000))]
        for code, status, member in cases:
            with self.subTest(member=member):
                self.stores_nothing(code, status, "Entry ", tar_of(("good", b"1"), member))
        with_all = tar_of(*(each[2] for each in cases), ("good", b"1"))
        self.assertEqual(self.upload(with_all, SKIP_REFUSED), (1, len(cases)))
        self.assertEqual(self.stored(), {"good": b"1"})

    def test_a_damaged_or_unknown_archive_stores_nothing(self) -> None:
        tar = tar_of(("a", b"1"), ("b", os.urandom(2 << 20)))
        for code, status, words, body in (
                ("InvalidRequest", 400, "truncated", tar[:-20_000]),
                ("InvalidRequest", 400, "truncated", gzip.compress(tar)[:-1]),
                ("InvalidRequest", 400, "header is damaged", tar[:1024] + b"c" + tar[1025:]),
                ("InvalidRequest", 400, "follows the end", tar + tar),
                ("InvalidRequest", 400, "not a tar", b"a text"),
                ("NotImplemented", 501, "sparse", tar_of(("a", b"1"), special("b", tarfile.GNUTYPE_SPARSE))),
                ("InvalidRequest", 400, "truncated", bz2.compress(tar)[:-1]),
                ("NotImplemented", 501, "xz", lzma.compress(tar[:2000]))):
            with self.subTest(words):
                self.stores_nothing(code, status, words, body, metadata=SKIP_REFUSED)

    def test_bombs_store_nothing(self) -> None:
        huge = gzip.compress(special("huge", size=6 << 30).tobuf()) + gzip.compress(bytes(1 << 20)) * 6144
        self.stores_nothing("EntityTooLarge", 400, "5368709120 bytes", huge)
        self.stores_nothing("EntityTooLarge", 400, "100000 entries", gzip.compress(special("k").tobuf() * 100_001, 1))

    def test_nothing_is_stored_before_the_body_is_verified(self) -> None:
        target = f"/{self.name}/archive"
        unpack = {"x-amz-meta-snowball-auto-extract": "true"}
        for size in (10, 3 << 20):
            meant, sent = (tar_of(("a", first), ("b", bytes(size))) for first in (b"1", b"2"))
            status, answer = self.by_hand(target, sent, self.world.signed("PUT", target, meant, unpack))
            self.assertEqual((status, b"XAmzContentSHA256Mismatch" in answer), (400, True))
            self.stores_nothing("BadDigest", 400, "", sent,
                                ContentMD5=base64.b64encode(hashlib.md5(meant).digest()).decode())
            self.stores_nothing("BadDigest", 400, "", sent,
                                ChecksumSHA256=base64.b64encode(hashlib.sha256(meant).digest()).decode())

    def test_other_ways_of_writing_refuse_it(self) -> None:
        tar, where = tar_of(("a", b"1")), {"Bucket": self.name, "Key": "archive"}
        self.stores_nothing("InvalidArgument", 400, "true or false", tar, metadata={"snowball-auto-extract": "yes"})
        self.stores_nothing("NotImplemented", 501, "if-match", tar, IfMatch='"0"')
        self.assert_error("NotImplemented", 501, self.s3.create_multipart_upload, **where, Metadata=UNPACK)
        self.assert_error("NotImplemented", 501, self.s3.copy_object, **where, CopySource=f"{self.name}/stored",
                          MetadataDirective="REPLACE", Metadata=UNPACK)
        field = {"x-amz-meta-snowball-auto-extract": "true"}
        for version in ("s3", "s3v4"):
            signer = self.world.s3(signature_version=version)
            url = urllib.parse.urlsplit(signer.generate_presigned_url("put_object", {**where, "Metadata": UNPACK}))
            self.assertEqual(self.by_hand(f"{url.path}?{url.query}", tar, field)[0], 501)
        form = self.s3.generate_presigned_post(**where, Fields=field, Conditions=[field])["fields"]
        parts = [f'name="{name}"\r\n\r\n{value}'.encode() for name, value in form.items()]
        parts.append(b'name="file"\r\n\r\n' + tar)
        body = b"".join(b"--end\r\nContent-Disposition: form-data; " + each + b"\r\n" for each in parts) + b"--end--"
        headers = {"Content-Type": "multipart/form-data; boundary=end"}
        self.assertEqual(self.by_hand("/" + self.name, body, headers, "POST")[0], 501)
        self.assertEqual(self.stored(), {})

    def test_each_entry_is_audited(self) -> None:
        self.upload(tar_of(("a", b"1"), ("b", b"2")))

        def records() -> list[Json]:
            return [json.loads(line) for line in self.audit.read_text().splitlines() if f"{self.name}/" in line]
        eventually(lambda: len(records()) == 3)
        self.assertEqual(sorted(each["resource"] for each in records()),
                         [f"{self.name}/{key}" for key in ("a", "archive.tar", "b")])
        self.assertEqual(len({(each["request_id"], each["user"], each["action"]) for each in records()}), 1)


if __name__ == "__main__":
    unittest.main()

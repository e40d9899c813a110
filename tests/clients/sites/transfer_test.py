"""`drumlin export` and `drumlin import`, between a source that speaks TLS and a target that does not."""

import concurrent.futures
import datetime
import hashlib
import io
import json
import os
import pathlib
import random
import shutil
import signal
import socket
import subprocess
import tarfile
import tempfile
import time
import unittest
import unittest.mock
from collections.abc import Callable
from typing import Any

from support.program import run_drumlin
from support.world import BINARY, World, WorldTest

MIB = 1 << 20
ODD_KEYS = ["..", "../../up", "/lead", "trail/", "a", "a/b", "a//b", "k" * 1024, "ü漢 +%41?&#", "line\nbreak", " "]
METADATA = {"ContentType": "text/plain", "CacheControl": "max-age=5", "Metadata": {"color": "dark  blue"},
            "Tagging": "a=b%20c&empty="}
COMPARED = ["ETag", "ContentType", "CacheControl", "Metadata", "ObjectLockMode", "ObjectLockRetainUntilDate",
            "ObjectLockLegalHoldStatus", "ServerSideEncryption"]
LIFECYCLE = {"Rules": [{"ID": "old", "Status": "Enabled", "Filter": {"Prefix": "tmp/"}, "Expiration": {"Days": 9}}]}


def etags(s3: Any, bucket: str) -> dict[str, str]:
    pages = s3.get_paginator("list_objects_v2").paginate(Bucket=bucket)
    return {item["Key"]: item["ETag"] for page in pages for item in page.get("Contents", [])}


def histories(s3: Any, bucket: str) -> list[tuple[Any, ...]]:
    """All versions and markers in their order. One for each page, because boto3 separates the two kinds."""
    found: list[tuple[Any, ...]] = []
    for page in s3.get_paginator("list_object_versions").paginate(Bucket=bucket, PaginationConfig={"PageSize": 1}):
        found += [(marker["Key"], "marker") for marker in page.get("DeleteMarkers", [])]
        for version in page.get("Versions", []):
            name = {"Bucket": bucket, "Key": version["Key"], "VersionId": version["VersionId"]}
            got = s3.get_object(**name)
            tags = {tag["Key"]: tag["Value"] for tag in s3.get_object_tagging(**name)["TagSet"]}
            found.append((version["Key"], hashlib.sha256(got["Body"].read()).hexdigest(), tags,
                          [got.get(field) for field in COMPARED]))
    return found


def lines(count: int, value: str) -> bytes:
    return "".join(f'{{"key": "{i % 50}/{i}", "value": "{value} {i}"}}\n' for i in range(count)).encode()


def versioning(s3: Any, bucket: str, status: str = "Enabled") -> None:
    s3.put_bucket_versioning(Bucket=bucket, VersioningConfiguration={"Status": status})


class TransferTest(WorldTest):
    """`world` and `s3` are the source."""

    TLS = True
    SETTINGS = {"cluster.shards": "4"}
    target: World
    copy: Any

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.target = cls.enterClassContext(World(settings=cls.SETTINGS, tls=False))
        cls.copy = cls.target.s3()

    def setUp(self) -> None:
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def start(self, world: World, *arguments: str, stdin: Any = subprocess.PIPE) -> subprocess.Popen[bytes]:
        process = self.enterContext(subprocess.Popen(
            [BINARY, *arguments, "--config", world.nodes[0].config], stdin=stdin, stdout=subprocess.PIPE,
            stderr=subprocess.PIPE, cwd=self.directory, env=self.world.environment()))
        self.addCleanup(process.kill)
        return process

    def finish(self, process: subprocess.Popen[bytes], stdin: bytes = b"", code: int = 0, says: str = "") -> bytes:
        output, messages = process.communicate(stdin, timeout=300)
        self.assertEqual(process.returncode, code, messages.decode())
        self.assertIn(says, messages.decode())
        return output

    def at_source(self, *arguments: str, **more: Any) -> bytes:
        return self.finish(self.start(self.world, *arguments), **more)

    def at_target(self, *arguments: str, **more: Any) -> bytes:
        return self.finish(self.start(self.target, *arguments), **more)

    def start_move(self, bucket: str, *flags: str) -> subprocess.Popen[bytes]:
        return self.start(self.target, "import", "--from-s3", self.world.nodes[0].s3, "--bucket", bucket, *flags)

    def move(self, bucket: str, *flags: str, **more: Any) -> None:
        self.finish(self.start_move(bucket, *flags), **more)

    def wait_until(self, condition: Callable[[], Any]) -> None:
        for _ in range(6000):
            if condition():
                return
            time.sleep(0.02)
        self.fail("the condition never held")

    def wait_following(self, process: subprocess.Popen[bytes]) -> None:
        assert process.stderr
        self.assertTrue(any(b"following the source" in line for line in process.stderr))

    def content(self, bucket: str, key: str) -> bytes:
        return bytes(self.copy.get_object(Bucket=bucket, Key=key)["Body"].read())

    def assert_same(self, bucket: str) -> None:
        self.assertEqual(histories(self.copy, bucket), histories(self.s3, bucket))

    def fill(self, bucket: str, keys: list[str]) -> None:
        for key in keys:
            self.s3.put_object(Bucket=bucket, Key=key, Body=key.encode(), **METADATA)
        self.s3.put_object(Bucket=bucket, Key="empty", Body=b"")
        self.s3.upload_fileobj(io.BytesIO(random.Random(1).randbytes(17 * MIB)), bucket, "parts")


class Archives(TransferTest):
    def test_pipe_in_both_formats(self) -> None:
        bucket = self.bucket()
        self.fill(bucket, ODD_KEYS)
        expected = histories(self.s3, bucket)
        for form in ("tar", "jsonl"):
            export = self.start(self.world, "export", bucket, "--format", form)
            self.finish(self.start(self.target, "import", "--into", form, stdin=export.stdout), says="13 written")
            self.finish(export, says="exported 13 keys")
            self.assertEqual(histories(self.copy, form), expected)
        self.at_target("import", stdin=self.at_source("export", bucket + "/a/"))
        self.assertEqual(list(etags(self.copy, bucket)), ["a//b", "a/b"])

    def test_gnu_tar_extracts_an_export(self) -> None:
        bucket = self.bucket()
        for key in ODD_KEYS:
            self.s3.put_object(Bucket=bucket, Key=key, Body=key.encode())
        done = subprocess.run(["tar", "-x", "--touch"], input=self.at_source("export", bucket), cwd=self.directory,
                              capture_output=True, timeout=60, check=False)
        self.assertEqual((done.returncode, done.stderr), (0, b""))
        self.assertEqual((self.directory / bucket / "a").read_bytes(), b"a")
        files = [path.read_bytes().decode() for path in self.directory.rglob("*") if path.is_file()]
        self.assertCountEqual(files, ODD_KEYS)

    def test_ordinary_tars(self) -> None:
        deep = "d" * 90 + "/" + "ü" * 40
        (self.directory / deep).parent.mkdir()
        (self.directory / deep).write_bytes(b"deep")
        (self.directory / "file").write_bytes(b"file")
        os.link(self.directory / "file", self.directory / "hard")
        os.symlink("file", self.directory / "soft")
        commands = [["tar", "--format", form] for form in ("gnu", "pax", "ustar")]
        commands += [["bsdtar"]] if shutil.which("bsdtar") else []
        archives = [subprocess.check_output([*tar, "-cf", "-", "."], cwd=self.directory) for tar in commands]
        with tarfile.open(fileobj=(written := io.BytesIO()), mode="w") as python:
            python.add(self.directory, ".")
        for i, archive in enumerate([*archives, written.getvalue()]):
            self.at_target("import", "--into", f"tar{i}/in/", stdin=archive, says='soft" is skipped')
            self.assertEqual({key: self.content(f"tar{i}", key) for key in etags(self.copy, f"tar{i}")},
                             {"in/" + deep: b"deep", "in/file": b"file", "in/hard": b"file"})
        self.at_target("import", stdin=archives[0], code=1, says="--into BUCKET")
        self.at_target("import", stdin=b"\x1f\x8b\x08", code=1, says="gzip -dc")
        self.at_target("import", stdin=b"PK\x03\x04", code=1, says="a ZIP file")
        rows = [{"key": "color", "value": "blue"}]
        for text, cause in ((json.dumps(rows), "a JSON array"), (json.dumps(rows, indent=2), "a JSON array"),
                            (json.dumps(rows[0], indent=2), "continues on the next line")):
            self.at_target("import", "--into", "rows", "--kv", stdin=text.encode(), code=1, says=cause)

    def test_the_last_member_of_a_name_counts(self) -> None:
        with tarfile.open(fileobj=(written := io.BytesIO()), mode="w") as tar:
            for name, body in (("a.HTML", b"old"), ("other", b""), ("./a.HTML", b"newer"), ("a.HTML", b"new")):
                member = tarfile.TarInfo(name)
                member.size = len(body)
                tar.addfile(member, io.BytesIO(body))
        for says in ("4 written", "0 written"):
            self.at_target("import", "--into", "appended", stdin=written.getvalue(), says=says)
            self.assertEqual(self.content("appended", "a.HTML"), b"new")
        self.assertEqual(self.copy.head_object(Bucket="appended", Key="a.HTML")["ContentType"], "text/html")
        self.copy.put_object(Bucket="appended", Key="a.HTML", Body=b"own")
        self.at_target("import", "--into", "appended", stdin=written.getvalue(), code=1, says="1 failed")
        self.assertEqual(self.content("appended", "a.HTML"), b"own")

    def test_a_row_with_a_time_to_live(self) -> None:
        rows = b'{"key": "brief", "value": "v", "ttl": 1}\n{"key": "long", "value": "v", "ttl": 3600000}\n'
        for into in (("timed", "--kv"), ("timed",)):
            self.at_source("import", "--into", *into, stdin=rows)

        def exported() -> list[dict[str, Any]]:
            found = self.at_source("export", "timed", "--kv", "timed", "--format", "jsonl").splitlines()
            return [row for row in map(json.loads, found) if "key" in row]

        self.wait_until(lambda: [row["key"] for row in exported()] == ["long", "long"])
        for row in exported():
            self.assertAlmostEqual(row["ttl"], 3_550_000, delta=52_000)
        self.at_source("import", "--into", "timed", "--kv", stdin=rows.splitlines()[1], says="1 unchanged")
        self.at_source("import", "--into", "timed", "--kv", stdin=rows.replace(b"ttl", b"expires"), code=1,
                       says='"expires" is not known here: remove it, or use one of key, value, value_base64, ttl')

    def test_an_object_that_expires_earlier_is_not_unchanged(self) -> None:
        row = b'{"key": "k", "value": "v", "ttl": "1h"}'
        for run in (self.at_source, self.at_target):
            run("import", "--into", "renewed", stdin=row)
        self.at_source("import", "--into", "renewed", "--overwrite", stdin=row.replace(b"1h", b"9h"), says="1 written")
        self.move("renewed", code=1, says="time to live")
        archive = self.at_source("export", "renewed")
        self.at_target("import", stdin=archive, code=1, says="--overwrite")
        self.at_target("import", "--overwrite", stdin=archive, says="1 written")
        self.at_target("import", "--overwrite", stdin=archive, says="1 unchanged")

    def test_namespaces(self) -> None:
        self.at_source("export", "--kv", "settings", code=1, says='there is no namespace "settings"')
        self.at_source("kv", "create", "settings", "--partitions", "1")
        by_hand = b'\xef\xbb\xbf{"key": "../x/", "value_base64": "AP8="}\r\n\r\n' + lines(1100, "v")
        self.at_source("import", "--into", "settings", "--kv", stdin=by_hand)
        self.at_source("kv", "put", "settings", "session", "token", "--ttl", "3600000")
        archive = self.at_source("export", "--kv", "settings")
        self.at_target("import", stdin=archive, says="1102 written")
        self.at_target("import", stdin=archive, says="1102 unchanged")
        self.assertEqual(self.at_target("kv", "get", "settings", "../x/"), b"\0\xff")
        self.assertIn(b'"partitions":1,', self.at_target("kv", "namespaces", "--json"))
        self.assertIn(b"x-drumlin-expires", self.at_target("export", "--format", "jsonl"))

    def test_damage_and_resuming(self) -> None:
        bucket = self.bucket()
        self.fill(bucket, ["a", "z"])
        self.copy.create_bucket(Bucket=bucket)
        versioning(self.copy, bucket)
        whole = self.at_source("export", bucket)
        damaged = whole[:MIB] + b"damage" + whole[MIB + 6:]
        self.at_target("import", stdin=damaged, code=1, says='parts" does not match its checksum')
        self.assertEqual(list(etags(self.copy, bucket)), ["a", "empty"])
        self.assertNotIn("Uploads", self.copy.list_multipart_uploads(Bucket=bucket))
        (self.directory / "out.tar").write_bytes(whole[:MIB])
        self.at_target("import", "out.tar", code=1, says="truncated")
        self.at_source("export", bucket, "-o", "out.tar", code=1, says="--resume")
        self.at_source("export", "other", "-o", "out.tar", "--resume", code=1, says="cannot resume")
        self.at_source("export", bucket, "-o", "out.tar", "--resume")
        self.assertTrue((self.directory / "out.tar").read_bytes() == whole)
        self.at_target("import", "out.tar", says="2 unchanged")
        self.assert_same(bucket)

    def test_existing_objects_are_kept(self) -> None:
        self.at_target("import", "--into", "kept", stdin=lines(1, "old"))
        self.at_target("import", "--into", "kept", stdin=lines(2, "new"), code=1, says="--overwrite")
        self.assertEqual(self.content("kept", "0/0"), b"old 0")
        self.at_target("import", "--into", "kept", "--overwrite", stdin=lines(2, "new"), says="1 unchanged")
        self.assertEqual(self.content("kept", "0/0"), b"new 0")


class FromS3(TransferTest):
    def test_versions_and_markers(self) -> None:
        bucket = self.bucket()
        self.fill(bucket, ODD_KEYS)
        versioning(self.s3, bucket)
        for body in (b"1", None, None, b"1", b"1", b"2", None):
            if body:
                last = self.s3.put_object(Bucket=bucket, Key="a", Body=body)["VersionId"]
            else:
                self.s3.delete_object(Bucket=bucket, Key="a")
        self.move(bucket, "--verify", "content", says="all 20 versions of 13 keys")
        self.assert_same(bucket)
        (self.directory / "drumlin-import.state").unlink()
        self.move(bucket, says=" 0 versions copied")
        self.s3.delete_object(Bucket=bucket, Key="a", VersionId=last)
        self.s3.delete_object_tagging(Bucket=bucket, Key="a", VersionId="null")
        versioning(self.s3, bucket, "Suspended")
        self.s3.put_object(Bucket=bucket, Key="empty", Body=b"replaced")
        self.move(bucket, code=1, says="--delete")
        self.move(bucket, "--delete", says="2 deleted")
        self.assert_same(bucket)

    def test_locks_and_configuration(self) -> None:
        name = {"Bucket": "locked"}
        self.s3.create_bucket(**name, ObjectLockEnabledForBucket=True)
        until = datetime.datetime.now(datetime.UTC).replace(microsecond=0) + datetime.timedelta(days=1)
        self.s3.put_object(**name, Key="free", Body=b"1")
        self.s3.put_object(**name, Key="held", Body=b"2", ObjectLockMode="COMPLIANCE", ObjectLockRetainUntilDate=until,
                           ObjectLockLegalHoldStatus="ON")
        self.s3.put_object_lock_configuration(**name, ObjectLockConfiguration={
            "ObjectLockEnabled": "Enabled", "Rule": {"DefaultRetention": {"Mode": "GOVERNANCE", "Days": 2}}})
        self.s3.put_bucket_tagging(**name, Tagging={"TagSet": [{"Key": "team", "Value": "a"}]})
        self.s3.put_bucket_lifecycle_configuration(**name, LifecycleConfiguration=LIFECYCLE)
        self.s3.put_bucket_policy(**name, Policy='''{"Version": "2012-10-17", "Statement": [{"Effect": "Deny",
            "Principal": "*", "Action": "s3:PutObject", "Resource": "arn:aws:s3:::locked/*"}]}''')
        self.move("locked")
        self.assert_same("locked")
        self.s3.put_bucket_tagging(**name, Tagging={"TagSet": [{"Key": "team", "Value": "b"}]})
        self.s3.put_object_legal_hold(**name, Key="free", LegalHold={"Status": "ON"})
        self.s3.put_object_retention(**name, Key="free", Retention={"Mode": "GOVERNANCE", "RetainUntilDate": until})
        self.move("locked", says="2 updated")
        self.assert_same("locked")
        for call, field in (("object_lock_configuration", "ObjectLockConfiguration"), ("bucket_tagging", "TagSet"),
                            ("bucket_lifecycle_configuration", "Rules"), ("bucket_policy", "Policy")):
            self.assertEqual(*(getattr(s3, "get_" + call)(**name)[field] for s3 in (self.copy, self.s3)))

    def test_a_copied_default_retention_locks_no_later_copy(self) -> None:
        bucket = "default-retention"
        self.s3.create_bucket(Bucket=bucket, ObjectLockEnabledForBucket=True)
        enabled = {"ObjectLockEnabled": "Enabled"}
        default = {**enabled, "Rule": {"DefaultRetention": {"Mode": "COMPLIANCE", "Years": 5}}}
        self.s3.put_object_lock_configuration(Bucket=bucket, ObjectLockConfiguration=default)
        self.move(bucket)
        for key, selection in (("free", bucket), ("sub/free", bucket + "/sub/")):
            self.s3.put_object_lock_configuration(Bucket=bucket, ObjectLockConfiguration=enabled)
            self.s3.put_object(Bucket=bucket, Key=key, Body=b"x")
            self.s3.put_object_lock_configuration(Bucket=bucket, ObjectLockConfiguration=default)
            self.move(selection)
            self.assert_same(bucket)
            self.assertEqual(self.copy.get_object_lock_configuration(Bucket=bucket)["ObjectLockConfiguration"], default)

    def test_the_default_retention_returns_without_the_source(self) -> None:
        bucket = "retention-returns"
        self.s3.create_bucket(Bucket=bucket, ObjectLockEnabledForBucket=True)
        default = {"ObjectLockEnabled": "Enabled", "Rule": {"DefaultRetention": {"Mode": "COMPLIANCE", "Years": 5}}}
        self.s3.put_object_lock_configuration(Bucket=bucket, ObjectLockConfiguration=default)
        self.move(bucket)
        process = self.start_move(bucket, "--follow")
        self.wait_following(process)
        self.s3.delete_bucket(Bucket=bucket)
        process.send_signal(signal.SIGTERM)
        self.finish(process, code=1)
        self.assertEqual(self.copy.get_object_lock_configuration(Bucket=bucket)["ObjectLockConfiguration"], default)

    def test_a_public_policy_from_before_its_block(self) -> None:
        bucket = self.bucket()
        self.s3.put_bucket_policy(Bucket=bucket, Policy=json.dumps({"Statement": [
            {"Effect": "Allow", "Principal": "*", "Action": "s3:GetObject", "Resource": f"arn:aws:s3:::{bucket}/*"}]}))
        self.s3.put_public_access_block(Bucket=bucket, PublicAccessBlockConfiguration={"BlockPublicPolicy": True})
        self.copy.create_bucket(Bucket=bucket)
        self.copy.put_public_access_block(Bucket=bucket, PublicAccessBlockConfiguration={"BlockPublicPolicy": True})
        self.move(bucket, code=1, says="policy is not copied")  # the target's own block holds
        self.copy.delete_public_access_block(Bucket=bucket)
        self.move(bucket)
        self.assertTrue(self.copy.get_bucket_policy_status(Bucket=bucket)["PolicyStatus"]["IsPublic"])
        self.assertTrue(
            self.copy.get_public_access_block(Bucket=bucket)["PublicAccessBlockConfiguration"]["BlockPublicPolicy"])

    def test_tags_that_no_header_holds(self) -> None:
        bucket = self.bucket()
        self.s3.put_object(Bucket=bucket, Key="k", Body=b"x")
        self.s3.put_object_tagging(Bucket=bucket, Key="k", Tagging={
            "TagSet": [{"Key": f"{i}" + "漢" * 127, "Value": "漢" * 256} for i in range(10)]})
        self.move(bucket)
        self.assert_same(bucket)

    def test_equal_bytes_in_clear_are_no_copy_of_encrypted_ones(self) -> None:
        bucket = self.bucket()
        self.copy.create_bucket(Bucket=bucket)
        self.s3.put_object(Bucket=bucket, Key="k", Body=b"x", ServerSideEncryption="AES256")
        self.copy.put_object(Bucket=bucket, Key="k", Body=b"x")
        self.move(bucket, code=1, says="another encryption or time to live")
        self.move(bucket, "--overwrite")
        self.assert_same(bucket)

    def test_data_of_the_target_is_kept(self) -> None:
        bucket = self.bucket()
        for key in ("changed", "deleted", "tagged"):
            self.s3.put_object(Bucket=bucket, Key=key, Body=b"source")
        self.move(bucket)
        ours = ("changed", "deleted", "both", "own")
        for key in ours:
            self.copy.put_object(Bucket=bucket, Key=key, Body=b"target")
        tags = [{"Key": "set", "Value": "here"}]
        self.copy.put_object_tagging(Bucket=bucket, Key="tagged", Tagging={"TagSet": tags})
        self.s3.put_object(Bucket=bucket, Key="both", Body=b"source")
        self.s3.delete_object(Bucket=bucket, Key="deleted")
        self.s3.put_bucket_lifecycle_configuration(Bucket=bucket, LifecycleConfiguration=LIFECYCLE)
        self.move(bucket, "--delete", code=1, says="4 of the differences")
        self.assertEqual([self.content(bucket, key) for key in ours], [b"target"] * 4)
        self.assertEqual(self.copy.get_object_tagging(Bucket=bucket, Key="tagged")["TagSet"], tags)
        self.assert_error("NoSuchLifecycleConfiguration", 404, self.copy.get_bucket_lifecycle_configuration,
                          Bucket=bucket)
        self.move(bucket, "--delete", "--overwrite", says="2 other keys")
        self.assertEqual([self.content(bucket, key) for key in ours], [b"source", b"target"] * 2)

    def test_a_bucket_that_the_source_has_deleted_is_named(self) -> None:
        source = self.enterContext(World(settings=self.SETTINGS, tls=False))
        self.enterContext(unittest.mock.patch.object(self, "world", source))
        s3, command = source.s3(), ("import", "--from-s3", source.nodes[0].s3, "--delete")
        s3.create_bucket(Bucket="gone")
        s3.put_object(Bucket="gone", Key="k", Body=b"v")
        self.at_target(*command)
        s3.delete_object(Bucket="gone", Key="k")
        s3.delete_bucket(Bucket="gone")
        self.at_target(*command, says='not copied: the deletion of the bucket "gone"')

    def test_a_null_version_that_changes_stays_null(self) -> None:
        bucket = self.bucket()
        versioning(self.s3, bucket, "Suspended")
        for body in (b"1", None, b"2"):
            if body:
                self.s3.put_object(Bucket=bucket, Key="k", Body=body)
            else:
                self.s3.delete_object(Bucket=bucket, Key="k")
            self.move(bucket, "--delete", says="all 1 versions")
            self.assert_same(bucket)
            listed = self.copy.list_object_versions(Bucket=bucket)
            self.assertEqual(listed["Versions" if body else "DeleteMarkers"][0]["VersionId"], "null")

    def test_a_copy_above_a_version_of_the_target_gets_a_new_date(self) -> None:
        bucket = self.bucket()
        self.copy.create_bucket(Bucket=bucket)
        for s3, body in ((self.copy, b"target"), (self.s3, b"source")):
            versioning(s3, bucket)
            s3.put_object(Bucket=bucket, Key="k", Body=body)
        date = self.s3.head_object(Bucket=bucket, Key="k")["LastModified"]
        self.wait_until(lambda: time.time() > date.timestamp() + 2)
        self.move(bucket, code=1, says=f'not copied: "{bucket}/k": the target has content')
        self.move(bucket, "--overwrite", says="not copied: the dates of 1 versions")

    def test_kills_duplicate_no_version(self) -> None:
        bucket = self.bucket()
        versioning(self.s3, bucket)
        self.at_source("import", "--into", bucket, "--overwrite", stdin=(lines(150, "a") + lines(150, "b")) * 3)
        versioning(self.s3, bucket, "Suspended")
        state = self.directory / "drumlin-import.state"
        for records in (100, 600, 1100, 1600):
            def progressed(wanted: int = records) -> bool:
                return state.exists() and state.read_bytes().count(b"\n") > wanted
            process = self.start_move(bucket, "--follow")
            self.wait_until(progressed)
            process.kill()
            process.wait()
        self.move(bucket, says="all 900 versions of 150 keys")
        self.assertEqual(*([(v["Key"], v["ETag"]) for v in s3.list_object_versions(Bucket=bucket)["Versions"]]
                           for s3 in (self.copy, self.s3)))
        self.assertEqual(self.copy.get_bucket_versioning(Bucket=bucket)["Status"], "Suspended")

    def test_notifications_arrive_between_passes(self) -> None:
        bucket = self.bucket()
        process = self.start_move(bucket, "--follow", "--interval", "86400")
        self.wait_following(process)
        self.move(bucket, code=1, says="in use by another process")
        self.wait_until(lambda: self.s3.put_object(Bucket=bucket, Key="a b/ü+") and etags(self.copy, bucket))
        process.send_signal(signal.SIGINT)
        self.finish(process, says="verified")

    def test_ten_thousand_objects_under_writes(self) -> None:
        bucket = self.bucket()
        self.at_source("import", "--into", bucket, "--parallel", "48", stdin=lines(10_000, "first"))
        process = self.start_move(bucket, "--follow", "--delete", "--interval", "1", "--parallel", "48",
                                  "--verify", "listing")
        chance = random.Random(2)

        def change() -> None:
            i = chance.randrange(11_000)
            if chance.random() < 0.3:
                self.s3.delete_object(Bucket=bucket, Key=f"{i % 50}/{i}")
            else:
                self.s3.put_object(Bucket=bucket, Key=f"{i % 50}/{i}", Body=chance.randbytes(20))

        with concurrent.futures.ThreadPoolExecutor() as pool:
            following = pool.submit(self.wait_following, process)
            for _ in range(100_000):
                change()
                if following.done():
                    break
            else:
                process.kill()
            following.result()
        for _ in range(200):
            change()
        process.terminate()
        self.finish(process, says="verified")
        self.assertEqual(etags(self.copy, bucket).items() ^ etags(self.s3, bucket).items(), set())

    def test_the_summary_says_what_is_not_copied(self) -> None:
        self.move(self.bucket(), says="not copied: users with their keys")

    def test_a_proxy_is_named_if_the_source_does_not_answer(self) -> None:
        with socket.socket() as closed:
            closed.bind(("127.0.0.1", 0))
            address = f"127.0.0.1:{closed.getsockname()[1]}"
            with unittest.mock.patch.dict(os.environ, {"https_proxy": "socks5://" + address}):
                self.at_target("import", "--from-s3", "https://" + address, code=1, says="the proxy is not used")

    def test_a_server_is_not_verified_against_itself(self) -> None:
        self.copy.create_bucket(Bucket="own")
        self.copy.put_object(Bucket="own", Key="k", Body=b"the only copy")
        other_name = self.target.nodes[0].s3.replace("127.0.0.1", "localhost")
        done = run_drumlin("import", "--from-s3", other_name, "--bucket", "own", node=self.target.nodes[0],
                           cwd=self.directory, env=self.target.environment())
        self.assertEqual(done.returncode, 1, done.stderr)
        self.assertIn("the same server", done.stderr)
        self.assertNotIn("Uploads", self.copy.list_multipart_uploads(Bucket="own"))

    def test_bad_input(self) -> None:
        self.at_target("import", "--from-s3", "127.0.0.1", code=1, says="http://HOST")
        self.at_target("import", "--from-s3", self.target.nodes[0].s3, code=1, says="the same server")
        self.at_target("import", "--follow", code=2, says="--from-s3")
        self.move("missing", "--follow", code=1, says="NoSuchBucket")
        self.assert_error("404", 404, self.copy.head_bucket, Bucket="missing")
        self.move(self.bucket())
        self.at_source("import", "--from-s3", self.target.nodes[0].s3, code=1, says="--state")


if __name__ == "__main__":
    unittest.main()

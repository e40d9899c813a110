"""The documents of Veeam's SOSAPI."""

import json
import shutil
import typing
import unittest
import xml.etree.ElementTree

import botocore
from support.program import run_drumlin
from support.tenants import WithTenants, allow, unique
from support.world import WorldTest

SYSTEM = ".system-d26a9498-cb7c-4a87-a44a-8ae204f5ba6c/system.xml"
CAPACITY = ".system-d26a9498-cb7c-4a87-a44a-8ae204f5ba6c/capacity.xml"


def document(s3: typing.Any, bucket: str, key: str) -> dict[str, str]:
    root = xml.etree.ElementTree.fromstring(s3.get_object(Bucket=bucket, Key=key)["Body"].read())
    return {each.tag: each.text or "" for each in root.iter()}


def figures(s3: typing.Any, bucket: str) -> tuple[int, ...]:
    found = document(s3, bucket, CAPACITY)
    return tuple(int(found[name]) for name in ("Capacity", "Available", "Used"))


class WithoutTheSetting(WorldTest):
    def test_the_keys_are_ordinary(self) -> None:
        bucket = self.bucket()
        self.assert_error("NoSuchKey", 404, self.s3.get_object, Bucket=bucket, Key=SYSTEM)
        self.s3.put_object(Bucket=bucket, Key=CAPACITY, Body=b"<own/>")
        self.assertEqual(document(self.s3, bucket, CAPACITY), {"own": ""})

    def test_it_is_refused_for_objects_in_memory(self) -> None:
        done = run_drumlin("server", "--config", self.world.nodes[0].config, "--set", "storage.kv=memory", "--set",
                           "server.veeam_sosapi=true")
        self.assertNotEqual(done.returncode, 0)
        self.assertIn("server.veeam_sosapi", done.stderr)


class Documents(WithTenants):
    NODES = 3
    SETTINGS = {"server.veeam_sosapi": "true", "cluster.shards": "8"}

    def test_the_system_is_read_like_an_object(self) -> None:
        where = {"Bucket": self.new_bucket(self.s3), "Key": SYSTEM}
        self.assertEqual(document(self.s3, *where.values()), {
            "SystemInfo": "", "ProtocolVersion": '"1.0"', "ModelName": '"Drumlin"', "ProtocolCapabilities": "",
            "CapacityInfo": "true", "UploadSessions": "false", "IAMSTS": "false"})
        text, head = self.s3.get_object(**where)["Body"].read(), self.s3.head_object(**where)
        self.assertEqual((head["ContentLength"], head["ContentType"]), (len(text), "application/xml"))
        self.assertEqual(self.s3.get_object(**where, Range="bytes=2-9")["Body"].read(), text[2:10])
        self.assert_error("InvalidRange", 416, self.s3.get_object, **where, Range="bytes=9999-")
        self.assert_error("304", 304, self.s3.get_object, **where, IfNoneMatch=head["ETag"])
        self.assertEqual(self.s3.list_objects_v2(Bucket=where["Bucket"])["KeyCount"], 0)

    def test_a_stored_object_is_not_hidden(self) -> None:
        where = {"Bucket": self.new_bucket(self.s3), "Key": SYSTEM}
        self.s3.put_object(**where, Body=b"mine")
        self.assertEqual(self.s3.get_object(**where)["Body"].read(), b"mine")
        self.s3.delete_object(**where)
        self.assertIn("SystemInfo", document(self.s3, *where.values()))

    def test_only_readers_of_an_existing_bucket_get_them(self) -> None:
        bucket = self.new_bucket(self.s3)
        for key in (SYSTEM, CAPACITY):
            self.assert_error("NoSuchBucket", 404, self.s3.get_object, Bucket="missing", Key=key)
            for stranger in (self.new_user(unique("plain")), self.new_user(unique("writer"), "writeonly")):
                self.assert_error("AccessDenied", 403, self.client(stranger).get_object, Bucket=bucket, Key=key)
            document(self.client(self.new_user(unique("reader"), allow("s3:GetObject"))), bucket, key)

    def test_a_public_bucket_does_not_publish_them(self) -> None:
        bucket = self.new_bucket(self.s3)
        self.s3.put_object(Bucket=bucket, Key="public", Body=b"")
        self.s3.put_bucket_policy(Bucket=bucket, Policy=json.dumps({"Version": "2012-10-17", "Statement": [
            {"Effect": "Allow", "Principal": "*", "Action": "s3:GetObject", "Resource": f"arn:aws:s3:::{bucket}/*"}]}))
        anonymous = self.world.s3(signature_version=botocore.UNSIGNED)
        anonymous.get_object(Bucket=bucket, Key="public")
        self.assert_error("AccessDenied", 403, anonymous.get_object, Bucket=bucket, Key=CAPACITY)

    def test_three_copies_on_one_disk_leave_each_node_that_disk(self) -> None:
        capacity, available, used = figures(self.s3, self.new_bucket(self.s3))
        disk = shutil.disk_usage(self.world.directory)
        # The reserve, and what other processes write meanwhile.
        self.assertAlmostEqual(available, disk.free, delta=disk.free // 4)
        self.assertEqual((capacity, used), (available, 0))

    def test_the_tightest_quota_decides(self) -> None:
        tenant = self.new_tenant()
        owner, colleague = self.new_user(tenant + "/owner"), self.new_user(tenant + "/colleague")
        s3 = self.client(owner)
        bucket = self.new_bucket(s3)
        s3.put_bucket_versioning(Bucket=bucket, VersioningConfiguration={"Status": "Enabled"})
        for client, into, size in ((s3, bucket, 60), (s3, bucket, 40), (s3, self.new_bucket(s3, bucket), 200),
                                   (self.client(colleague), self.new_bucket(self.client(colleague)), 400)):
            client.put_object(Bucket=into, Key="k", Body=bytes(size))
        for holder, name, limit, available in (("--tenant", tenant, 5000, 4300), ("--user", owner.name, 4000, 3700),
                                               ("--bucket", bucket, 1000, 900), ("--tenant", tenant, 600, 0)):
            self.drumlin(None, "admin", "quota", "set", holder, name, "--bytes", str(limit))
            self.assertEqual(figures(self.client(owner, 2), bucket), (available + 100, available, 100))


if __name__ == "__main__":
    unittest.main()

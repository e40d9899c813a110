"""Objects and keys with a time to live, through every request that gives them one."""

import datetime
import json
import subprocess
import time
import typing
import unittest

import botocore.exceptions
from support.api import call_api
from support.program import run_drumlin
from support.world import WorldTest

TTL = "x-drumlin-ttl"
LATE = 2.0  # seconds that a busy machine may take


class TimeToLive(WorldTest):
    NODES = 3

    def with_ttl(self, seconds: int) -> typing.Any:
        """A client that gives all objects a time to live."""
        client = self.world.s3(1)
        client.meta.events.register("before-call.s3", lambda params, **_: params["headers"].update({TTL: str(seconds)}))
        return client

    def gone_after(self, bucket: str, key: str, begun: float, seconds: int) -> None:
        while time.monotonic() < begun + seconds - 0.3:
            self.s3.head_object(Bucket=bucket, Key=key)
            time.sleep(0.1)
        time.sleep(max(0.0, begun + seconds + LATE - time.monotonic()))
        self.assert_error("404", 404, self.s3.head_object, Bucket=bucket, Key=key)

    def test_objects_go_however_they_were_written(self) -> None:
        bucket, client = self.bucket(), self.with_ttl(3)
        begun = time.monotonic()
        client.put_object(Bucket=bucket, Key="put", Body=b"x")
        head = self.s3.head_object(Bucket=bucket, Key="put")["ResponseMetadata"]["HTTPHeaders"]
        self.assertRegex(head["x-drumlin-expires"], r"^\d{4}-\d\d-\d\dT.*Z$")
        self.s3.put_object(Bucket=bucket, Key="stays", Body=b"x")
        client.copy_object(Bucket=bucket, Key="copy", CopySource={"Bucket": bucket, "Key": "stays"})
        upload = client.create_multipart_upload(Bucket=bucket, Key="parts")["UploadId"]
        part = self.s3.upload_part(Bucket=bucket, Key="parts", UploadId=upload, PartNumber=1, Body=b"x")
        self.s3.complete_multipart_upload(Bucket=bucket, Key="parts", UploadId=upload, MultipartUpload={
            "Parts": [{"PartNumber": 1, "ETag": part["ETag"]}]})
        self.s3.copy_object(Bucket=bucket, Key="freed", CopySource={"Bucket": bucket, "Key": "put"})
        self.gone_after(bucket, "put", begun, 3)
        time.sleep(1)
        listed = [each["Key"] for each in self.s3.list_objects_v2(Bucket=bucket)["Contents"]]
        self.assertEqual(listed, ["freed", "stays"])

    def test_a_rename_after_new_metadata_keeps_the_expiry(self) -> None:
        bucket = self.bucket()

        def end(key: str) -> float:
            headers = self.s3.head_object(Bucket=bucket, Key=key)["ResponseMetadata"]["HTTPHeaders"]
            return datetime.datetime.fromisoformat(headers["x-drumlin-expires"]).timestamp()

        self.with_ttl(3600).put_object(Bucket=bucket, Key="a", Body=b"x")
        before = end("a")
        time.sleep(0.1)
        change = json.dumps({"writes": [{"bucket": bucket, "key": "a", "metadata": {"a": "b"}}]}).encode()
        self.assertEqual(call_api(self.world, "POST", "/v1/transactions", change)[0], 200)
        self.s3.rename_object(Bucket=bucket, Key="b", RenameSource="a")
        self.assertAlmostEqual(end("b"), before, delta=0.003)

    def test_a_copy_onto_itself_changes_or_removes_it(self) -> None:
        bucket, client = self.bucket(), self.with_ttl(2)
        client.put_object(Bucket=bucket, Key="k", Body=b"x")
        source = {"Bucket": bucket, "Key": "k"}
        self.s3.copy_object(Bucket=bucket, Key="k", CopySource=source, MetadataDirective="REPLACE")
        time.sleep(2 + LATE)
        self.assertNotIn("x-drumlin-expires",
                         self.s3.head_object(Bucket=bucket, Key="k")["ResponseMetadata"]["HTTPHeaders"])
        begun = time.monotonic()
        client.copy_object(Bucket=bucket, Key="k", CopySource=source)
        self.gone_after(bucket, "k", begun, 2)

    def test_a_wrong_time_is_refused(self) -> None:
        bucket = self.bucket()
        for wrong in (0, -1, 10**12):
            with self.assertRaisesRegex(botocore.exceptions.ClientError, "number of seconds"):
                self.with_ttl(wrong).put_object(Bucket=bucket, Key="k", Body=b"x")

    def kv(self, *arguments: str) -> subprocess.CompletedProcess[str]:
        return run_drumlin("kv", arguments[0], "--config", self.world.nodes[0].config, *arguments[1:])

    def test_keys_live_for_milliseconds(self) -> None:
        self.assertEqual(self.kv("create", "sessions").returncode, 0)
        begun = time.monotonic()
        self.assertEqual(self.kv("put", "sessions", "s1", "alice", "--ttl", "1500").returncode, 0)
        self.assertEqual(self.kv("put", "sessions", "s2", "bob").returncode, 0)
        short = '{"writes": [{"key": "s3", "value": "x", "ttl": 1500}]}'
        self.assertEqual(self.kv("txn", "sessions", short).returncode, 0)
        self.assertEqual(self.kv("get", "sessions", "s1").stdout, "alice")
        time.sleep(max(0.0, begun + 1.5 + LATE - time.monotonic()))
        self.assertEqual(self.kv("list", "sessions").stdout, "s2\n")
        wrong = '{"writes": [{"key": "a", "delete": true, "ttl": 5}]}'
        self.assertIn("milliseconds", self.kv("txn", "sessions", wrong).stderr)


if __name__ == "__main__":
    unittest.main()

"""Batches and transactions in a bucket with versions."""

import datetime
import json
import time
import unittest

from support.api import Json, WithApi


class ApiVersions(WithApi):
    def setUp(self) -> None:
        super().setUp()
        self.alice.put_bucket_versioning(Bucket=self.name, VersioningConfiguration={"Status": "Enabled"})

    def send(self, status: int, path: str, field: str, *operations: Json) -> Json:
        body = {field: [{"bucket": self.name, **each} for each in operations]}
        return self.api(status, "POST", path, json.dumps(body).encode())[0]

    def versions(self) -> list[Json]:
        return [self.alice.get_object(Bucket=self.name, Key=each["Key"], VersionId=each["VersionId"])
                for each in self.alice.list_object_versions(Bucket=self.name)["Versions"]]

    def test_each_write_of_a_batch_is_a_version(self) -> None:
        self.send(200, "/v1/batch", "operations", {"key": "x", "value": "1"}, {"key": "y", "value": "2"},
                  {"key": "x", "delete": True}, {"key": "y", "value": "3"}, {"key": "y", "value": "4"})
        self.assertEqual([each["Body"].read() for each in self.versions()], [b"1", b"4", b"3", b"2"])
        self.assert_error("404", 404, self.alice.head_object, Bucket=self.name, Key="x")

    def test_new_metadata_keep_the_end_of_a_time_to_live(self) -> None:
        def end() -> float:
            headers = self.alice.head_object(Bucket=self.name, Key="k")["ResponseMetadata"]["HTTPHeaders"]
            return datetime.datetime.fromisoformat(headers["x-drumlin-expires"]).timestamp()

        self.send(200, "/v1/batch", "operations", {"key": "k", "value": "x", "ttl": 3_600_000})
        before = end()
        time.sleep(0.1)
        self.send(200, "/v1/transactions", "writes", {"key": "k", "metadata": {"a": "b"}})
        self.assertAlmostEqual(end(), before, delta=0.003)

    def test_new_metadata_are_a_new_version(self) -> None:
        self.alice.put_object(Bucket=self.name, Key="k", Body=b"x", Metadata={"a": "1"}, ContentType="text/x",
                              ServerSideEncryption="AES256", ACL="public-read")
        change = {"key": "k", "metadata": {"a": "2"}}
        self.send(200, "/v1/transactions", "writes", change)
        self.assertEqual(
            [(each["Body"].read(), each["Metadata"], each["ContentType"], each["ServerSideEncryption"])
             for each in self.versions()], [(b"x", {"a": a}, "text/x", "AES256") for a in "21"])
        self.assertEqual(self.read(self.anyone, "k"), b"x")
        self.send(412, "/v1/transactions", "writes", {**change, "version": 1})
        self.send(412, "/v1/transactions", "writes", {**change, "key": "none"})
        self.assertEqual(len(self.versions()), 2)
        self.send(200, "/v1/transactions", "writes", {**change, "copy_from": {"bucket": self.name, "key": "k"}})
        self.assertEqual(self.versions()[0].get("ServerSideEncryption"), "AES256")


if __name__ == "__main__":
    unittest.main()

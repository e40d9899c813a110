"""A real MinIO replicates to Drumlin."""

import datetime
import http.client
import io
import json
import pathlib
import random
import unittest
import urllib.parse
import uuid

import boto3.s3.transfer
from support.api import Json
from support.minio import MC, MINIO, Minio, skip_without
from support.remotes import MIB, Client, WithRemotes, read, versioned_bucket, wait_for

ACTIONS = ["s3:ListBucket", "s3:GetBucketLocation", "s3:GetBucketVersioning", "s3:GetBucketObjectLockConfiguration",
           "s3:GetObject*", "s3:PutObject*", "s3:DeleteObject*", "s3:AbortMultipartUpload", "s3:Replicate*"]
LARGE = random.Random(1).randbytes(11 * MIB)


def history(s3: Client, bucket: str) -> list[tuple[object, ...]]:
    listing = s3.list_object_versions(Bucket=bucket)
    return [(each["Key"], each["VersionId"], each["IsLatest"], each["LastModified"], each.get("ETag"))
            for each in listing.get("Versions", []) + listing.get("DeleteMarkers", [])]


def in_days(days: int) -> datetime.datetime:
    return datetime.datetime.now(datetime.UTC).replace(microsecond=0) + datetime.timedelta(days=days)


class FromMinio(WithRemotes):
    def setUp(self) -> None:
        self.start()
        versioned_bucket(self.s3, "copies", ObjectLockEnabledForBucket=True)

    def key_with(self, name: str, *actions: str) -> tuple[str, str]:
        policy = pathlib.Path(self.world.directory, name + ".json")
        policy.write_text(json.dumps({"Version": "2012-10-17", "Statement": [
            {"Effect": "Allow", "Action": actions, "Resource": "*"}]}))
        self.drumlin("admin", "users", "create", name)
        self.drumlin("admin", "policy", "put", name, str(policy))
        self.drumlin("admin", "policy", "attach", name, "--user", name)
        key = json.loads(self.drumlin("admin", "keys", "create", name, "--json"))
        return key["access_key"], key["secret_key"]

    def test_versions_deletes_tags_and_locks_arrive(self) -> None:
        minio = self.enterContext(Minio())
        theirs = minio.s3()
        versioned_bucket(theirs, "source", ObjectLockEnabledForBucket=True)
        login = ":".join(urllib.parse.quote(each, safe="") for each in self.key_with("minio", *ACTIONS, "admin:Backup"))
        minio.mc.json("replicate", "add", "s/source", "--remote-bucket",
                      self.world.nodes[0].s3.replace("://", f"://{login}@") + "/copies")

        def await_same(count: int) -> None:
            def holds() -> bool:
                wanted = history(theirs, "source")
                return len(wanted) == count and history(self.s3, "copies") == wanted

            wait_for(f"both have the same {count} versions", holds, 20)

        there, here = {"Bucket": "source", "Key": "a b/ü+"}, {"Bucket": "copies", "Key": "a b/ü+"}
        old = theirs.put_object(**there, Body=b"one", Metadata={"colour": "red"}, ContentType="text/plain",
                                Tagging="a=b")["VersionId"]
        new = theirs.put_object(**there, Body=b"two")["VersionId"]
        theirs.upload_fileobj(io.BytesIO(LARGE), "source", "parts", Config=boto3.s3.transfer.TransferConfig(
            multipart_threshold=MIB, multipart_chunksize=5 * MIB))
        await_same(3)
        self.assertTrue(read(self.s3, "copies", "parts") == LARGE)
        copy = self.s3.get_object(**here, VersionId=old)
        self.assertEqual((copy["Body"].read(), copy["Metadata"], copy["ContentType"], copy["TagCount"],
                          copy["ReplicationStatus"]), (b"one", {"colour": "red"}, "text/plain", 1, "REPLICA"))

        tags = [{"Key": "c", "Value": "d e"}]
        theirs.put_object_tagging(**there, VersionId=old, Tagging={"TagSet": tags})
        wait_for("the tags arrive", lambda: self.s3.get_object_tagging(**here, VersionId=old)["TagSet"] == tags, 20)
        theirs.put_object_legal_hold(**there, VersionId=old, LegalHold={"Status": "ON"})
        until = in_days(2)
        theirs.put_object_retention(**there, VersionId=old, Retention={"Mode": "GOVERNANCE", "RetainUntilDate": until})

        def lock() -> list[object]:
            head = self.s3.head_object(**here, VersionId=old)
            return [head.get("ObjectLock" + name) for name in ("LegalHoldStatus", "Mode", "RetainUntilDate")]

        wait_for("the lock arrives", lambda: lock() == ["ON", "GOVERNANCE", until], 20)
        wait_for("MinIO is content",
                 lambda: theirs.head_object(**there, VersionId=old)["ReplicationStatus"] == "COMPLETED", 20)
        marker = theirs.delete_object(**there)["VersionId"]
        await_same(4)
        theirs.delete_object(**there, VersionId=marker)
        await_same(3)
        theirs.delete_object(**there, VersionId=new)
        await_same(2)

    def test_an_upload_id_that_is_only_a_suffix_names_no_upload(self) -> None:
        self.s3.create_bucket(Bucket="plain")
        self.s3.put_object(Bucket="plain", Key="k", Body=b"stays")
        for upload in (".null", ".11111111-2222-4333-8444-555555555555"):
            for call in (self.s3.abort_multipart_upload, self.s3.list_parts):
                self.refused("NoSuchUpload", call, Bucket="plain", Key="k", UploadId=upload)
        self.assertEqual(read(self.s3, "plain", "k"), b"stays")

    def send(self, method: str, target: str, headers: Json, body: bytes = b"",
             key: tuple[str | None, str | None] = (None, None), unsigned: Json | None = None) -> tuple[int, str]:
        connection = http.client.HTTPConnection("127.0.0.1", self.world.nodes[0].s3_port, timeout=60)
        self.addCleanup(connection.close)
        connection.request(method, target, body, self.world.signed(method, target, body, headers, *key) |
                           (unsigned or {}))
        answer = connection.getresponse()
        return answer.status, answer.read().decode()

    def test_what_cannot_be_stored_faithfully_is_refused(self) -> None:
        def of_year(year: int) -> Json:
            return {"X-Minio-Source-Replication-Request": "true", "X-Minio-Source-Mtime": f"{year}-01-01T00:00:00Z"}

        version, other = uuid.uuid4(), uuid.uuid4()
        target = f"/copies/k?versionId={version}"
        self.assertEqual(self.send("PUT", target, of_year(2020), key=self.key_with("plain", *ACTIONS))[0], 403)
        self.assertEqual(self.send("PUT", target, {}, unsigned=of_year(2020))[0], 403)
        self.assertEqual(self.send("PUT", target, of_year(2020) | {"X-Minio-Source-Replication-Check": "true"})[0], 200)
        self.assertEqual(self.send("PUT", target, of_year(2020) |
                                   {"X-Minio-Replication-Server-Side-Encryption-Iv": "AAAA"})[0], 501)
        self.assertEqual(self.send("PUT", "/copies?tagging", of_year(2020))[0], 501)
        self.assertEqual(history(self.s3, "copies"), [])

        ended = {"x-amz-object-lock-mode": "COMPLIANCE", "x-amz-object-lock-retain-until-date": "2021-01-01T00:00:00Z"}
        self.assertEqual(self.send("PUT", target, of_year(2020) | ended, b"1")[0], 200)
        self.assertEqual(self.send("PUT", target, of_year(2020) | {"x-amz-tagging": "a=b"}, b"1")[0], 412)
        self.assertEqual(self.s3.head_object(Bucket="copies", Key="k")["TagCount"], 1)
        self.assertEqual(self.send("PUT", target, of_year(2020) | {"x-amz-meta-a": "b"}, b"1")[0], 501)
        self.assertIn("later version", self.send("PUT", f"/copies/k?versionId={other}", of_year(2019))[1])
        self.assertEqual([each[1] for each in history(self.s3, "copies")], [str(version)])
        marker = of_year(2021) | {"X-Minio-Source-DeleteMarker": "true"}
        for _ in range(2):
            self.assertEqual(self.send("DELETE", f"/copies/k?versionId={other}", marker)[0], 204)
            self.assertEqual(len(history(self.s3, "copies")), 2)
        self.s3.create_bucket(Bucket="unversioned")
        self.assertIn("InvalidBucketState", self.send("PUT", f"/unversioned/k?versionId={other}", of_year(2020))[1])

        begun = self.send("POST", f"/copies/k?uploads=&versionId={uuid.uuid4()}", of_year(2022))[1]
        self.s3.abort_multipart_upload(Bucket="copies", Key="k", UploadId=begun.split("UploadId>")[1][:-2])
        self.assertNotIn("Uploads", self.s3.list_multipart_uploads(Bucket="copies"))


if __name__ == "__main__":
    skip_without(MC, MINIO)
    unittest.main()

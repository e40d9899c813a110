"""Objects that keep the date and version id of their source, as `drumlin import --from-s3` writes them."""

import datetime
import subprocess
import tempfile
import time
import unittest
from typing import Any

from support.api import WithApi
from support.imported_versions import IDS, send
from support.program import run_drumlin
from support.world import BINARY, World

OLD = datetime.datetime(2020, 2, 3, 4, 5, 6, 789000, datetime.UTC)


class ImportedVersions(WithApi):
    SETTINGS = {"cluster.shards": "4", "lifecycle.day_ms": "5000"}

    def setUp(self) -> None:
        super().setUp()
        self.k = {"Bucket": self.name, "Key": "k"}
        self.s3.put_bucket_versioning(Bucket=self.name, VersioningConfiguration={"Status": "Enabled"})

    def listed(self, bucket: str = "", s3: Any = None) -> list[tuple[str, str, datetime.datetime]]:
        """Newest first. Each page has one version, so that the markers of pages are used."""
        pages = (s3 or self.s3).get_paginator("list_object_versions").paginate(
            Bucket=bucket or self.name, PaginationConfig={"PageSize": 1})
        return [(each["Key"], each["VersionId"], each["LastModified"])
                for page in pages for each in page.get("Versions", []) + page.get("DeleteMarkers", [])]

    def write_history(self) -> list[tuple[str, str, datetime.datetime]]:
        ids = ["null", *IDS]
        dates = [OLD + datetime.timedelta(days=number) for number in range(len(ids))]
        for date, version, body in zip(dates, ids, (b"null", b"small", bytes(2 << 20), None), strict=False):
            answer = (send(self.s3.put_object, date, version, **self.k, Body=body) if body
                      else send(self.s3.delete_object, date, version, **self.k))
            self.assertEqual(answer.get("VersionId", "null"), version)
        upload = {**self.k, "UploadId": self.s3.create_multipart_upload(**self.k)["UploadId"]}
        parts = [{"PartNumber": 1, "ETag": self.s3.upload_part(**upload, PartNumber=1, Body=b"part")["ETag"]}]
        send(self.s3.complete_multipart_upload, dates[4], ids[4], **upload, MultipartUpload={"Parts": parts})
        send(self.s3.put_object, dates[5], ids[5], **self.k, Body=b"last")
        return [("k", version, date) for version, date in zip(ids, dates, strict=True)][::-1]

    def test_the_ids_of_the_source_work_in_all_requests(self) -> None:
        history = self.write_history()
        self.assertEqual(self.listed(), history)
        self.assertEqual(self.s3.list_objects_v2(Bucket=self.name)["Contents"][0]["LastModified"], history[0][2])
        self.assertEqual(self.alice.head_object(**self.k)["VersionId"], IDS[4])
        small = {**self.k, "VersionId": IDS[0]}
        got = self.alice.get_object(**small)
        self.assertEqual((got["Body"].read(), got["VersionId"], got["LastModified"]),
                         (b"small", IDS[0], history[4][2].replace(microsecond=0)))
        tags = [{"Key": "a", "Value": "b"}]
        self.assertEqual(self.alice.put_object_tagging(**small, Tagging={"TagSet": tags})["VersionId"], IDS[0])
        copied = self.alice.copy_object(Bucket=self.name, Key="z", CopySource=small)
        self.assertEqual(copied["CopySourceVersionId"], IDS[0])
        self.assertNotIn(copied["VersionId"], IDS)
        self.assertEqual(self.alice.get_object_tagging(Bucket=self.name, Key="z")["TagSet"], tags)
        after = self.alice.list_object_versions(Bucket=self.name, KeyMarker="k", VersionIdMarker=IDS[1], MaxKeys=1)
        self.assertEqual(after["Versions"][0]["VersionId"], IDS[0])
        self.assert_error("MethodNotAllowed", 405, self.alice.get_object, **self.k, VersionId=IDS[2])
        self.assert_error("NoSuchVersion", 404, self.alice.get_object, Bucket=self.name, Key="z", VersionId=IDS[0])
        self.assert_error("NoSuchBucket", 404, self.alice.get_object, Bucket="missing", Key="k", VersionId=IDS[0])
        self.assert_error("AccessDenied", 403, self.bob.get_object, **small)

        for _ in range(2):
            self.assertEqual(self.alice.delete_object(**self.k, VersionId=IDS[4])["VersionId"], IDS[4])
        self.assertEqual(self.alice.head_object(**self.k)["VersionId"], IDS[3])
        deleted = self.alice.delete_objects(Bucket=self.name, Delete={
            "Objects": [{"Key": "k", "VersionId": version} for version in IDS]})["Deleted"]
        self.assertEqual([(each["VersionId"], each.get("DeleteMarkerVersionId")) for each in deleted],
                         [(version, version if version == IDS[2] else None) for version in IDS])
        self.assertEqual(self.listed()[:-1], history[-1:])
        self.assertEqual(send(self.s3.put_object, None, IDS[0], **self.k)["VersionId"], IDS[0])

    def test_refusals(self) -> None:
        self.assert_error("AccessDenied", 403, send, self.alice.put_object, OLD, **self.k)
        self.assert_error("AccessDenied", 403, send, self.alice.delete_object, None, IDS[0], **self.k)
        own = self.s3.put_object(**self.k)["VersionId"]
        for date, version in (("yesterday", None), ("1969-12-31T00:00:00Z", None), ("2200-01-01T00:00:00Z", None),
                              (None, own), (None, "1")):
            self.assert_error("InvalidArgument", 400, send, self.s3.put_object, date, version, **self.k)
        self.assert_error("InvalidRequest", 400, send, self.s3.delete_object, OLD, **self.k, VersionId=own)
        self.assert_error("NotImplemented", 501, send, self.s3.create_multipart_upload, OLD, **self.k)
        send(self.s3.put_object, OLD, IDS[0], **self.k)
        for call in (self.s3.put_object, self.s3.delete_object):
            self.assert_error("PreconditionFailed", 412, send, call, OLD, IDS[0], **self.k)
        self.s3.put_bucket_versioning(Bucket=self.name, VersioningConfiguration={"Status": "Suspended"})
        self.assert_error("PreconditionFailed", 412, send, self.s3.put_object, OLD, IDS[1], **self.k)
        self.assertEqual([version for _, version, _ in self.listed()], [IDS[0], own])

    def test_a_locked_null_version_stays(self) -> None:
        self.s3.put_object_lock_configuration(Bucket=self.name,
                                              ObjectLockConfiguration={"ObjectLockEnabled": "Enabled"})
        send(self.s3.put_object, OLD, "null", **self.k, Body=b"held", ObjectLockLegalHoldStatus="ON")
        for call in (self.s3.put_object, self.s3.delete_object):
            self.assert_error("AccessDenied", 403, send, call, OLD, "null", **self.k)
        self.assertEqual(self.s3.get_object(**self.k)["Body"].read(), b"held")

    def test_lifecycle_rules_count_from_the_dates_of_the_source(self) -> None:
        day = datetime.timedelta(days=1)
        for key, dates in (("a-new", [None]), ("b-disordered", [OLD + day, OLD]), ("replaced", [OLD, OLD + day]),
                           ("z-old", [OLD])):
            for date in dates:
                send(self.s3.put_object, date, Bucket=self.name, Key=key)
        self.s3.put_bucket_lifecycle_configuration(Bucket=self.name, LifecycleConfiguration={"Rules": [
            {"Status": "Enabled", "Filter": {}, "NoncurrentVersionExpiration": {"NoncurrentDays": 1000}},
            *({"Status": "Enabled", "Filter": {"Prefix": prefix}, "Expiration": {"Days": 1000}} for prefix in "az")]})
        for _ in range(600):
            # The old object gets a delete marker.
            if (keys := [key for key, _, _ in self.listed()]).count("replaced") == 1 and keys.count("z-old") == 2:
                break
            time.sleep(0.1)
        self.assertEqual(keys, ["a-new", "b-disordered", "b-disordered", "replaced", "z-old", "z-old"])

    def test_a_time_to_live_counts_from_the_write(self) -> None:
        send(self.s3.put_object, OLD, **self.k, Headers={"x-drumlin-ttl": "86400"})
        expires = self.s3.head_object(**self.k)["ResponseMetadata"]["HTTPHeaders"]["x-drumlin-expires"]
        left = datetime.datetime.fromisoformat(expires) - datetime.datetime.now(datetime.UTC)
        self.assertEqual(round(left / datetime.timedelta(days=1)), 1)

    def test_changes_and_backups_have_the_ids(self) -> None:
        place = self.enterContext(tempfile.TemporaryDirectory()) + "/backup"

        def drumlin(*words: str) -> None:
            done = run_drumlin(*words, node=self.world.nodes[0], timeout=120)
            self.assertEqual(done.returncode, 0, done.stderr)

        send(self.s3.delete_object, OLD, IDS[0], Bucket=self.name, Key="scanned")
        send(self.s3.put_object, OLD, IDS[1], Bucket=self.name, Key="scanned", Body=b"x")
        drumlin("backup", place, "--bucket", self.name)
        cursor = self.api(200, "GET", "/v1/changes", bucket=self.name)[-1]["next"]
        self.write_history()
        changes = self.api(200, "GET", "/v1/changes", bucket=self.name, after=cursor)[:-1]
        self.assertEqual([each["version_id"] for each in changes], ["null", *IDS])
        drumlin("backup", place)
        drumlin("restore", place, "--bucket", f"{self.name}={self.name}-copy")
        self.assertEqual(self.listed(self.name + "-copy"), self.listed())
        self.assertEqual(self.s3.get_object(Bucket=self.name + "-copy", Key="k", VersionId=IDS[0])["Body"].read(),
                         b"small")

    def test_an_import_keeps_what_the_target_allows(self) -> None:
        history = self.write_history()
        for level, says in (("14", "verified"), ("13", "not copied: the dates of 6 versions: ")):
            with (World(settings={"cluster.shards": "1", "cluster.features": level}, tls=False) as target,
                  tempfile.TemporaryDirectory() as directory):
                done = run_drumlin("import", "--from-s3", self.world.nodes[0].s3, "--bucket", self.name,
                                   node=target.nodes[0], cwd=directory, env=self.world.environment(), timeout=120)
                self.assertEqual(done.returncode, 0, done.stderr)
                self.assertIn(says, done.stderr)
                self.assertEqual(self.listed(s3=target.s3()) == history, level == "14")

    def test_an_import_without_the_permission_gives_new_dates(self) -> None:
        self.write_history()
        with World(settings={"cluster.shards": "1"}, tls=False) as target, tempfile.TemporaryDirectory() as directory:
            config = ("--config", target.nodes[0].config)
            for words in ("users create mover", "keys create mover --access-key mover --secret-key -"):
                subprocess.run([BINARY, "admin", *words.split(), *config], input=b"secret-of-mover",
                               capture_output=True, check=True)
            done = subprocess.run(
                [BINARY, "import", "--from-s3", self.world.nodes[0].s3, "--bucket", self.name, *config],
                capture_output=True, text=True, cwd=directory, timeout=120, check=False,
                env={**self.world.environment(), "DRUMLIN_AUTH_ACCESS_KEY": "mover",
                     "DRUMLIN_AUTH_SECRET_KEY": "secret-of-mover"})
            self.assertEqual(done.returncode, 0, done.stderr)
            self.assertIn("not copied: the ids of 6 versions: keeping them needs root's keys", done.stderr)


if __name__ == "__main__":
    unittest.main()

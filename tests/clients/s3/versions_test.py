"""Versions of objects, as boto3 sees them, on one node and on three."""

import os
import typing
import unittest
import urllib.request

import botocore.exceptions
from support.world import WorldTest, needs_large_bodies

MIB = 1 << 20


class VersionsTest(WorldTest):
    NODES = 3

    def setUp(self) -> None:
        super().setUp()
        self.s3, self.name = self.world.s3(), self.bucket()
        self.versioning("Enabled")

    def versioning(self, status: str) -> None:
        self.s3.put_bucket_versioning(Bucket=self.name, VersioningConfiguration={"Status": status})
        # The change is effective on all nodes once it is answered.
        self.assertEqual(self.world.s3(1).get_bucket_versioning(Bucket=self.name)["Status"], status)

    def put(self, key: str, body: bytes, node: int = 0) -> str:
        return self.world.s3(node).put_object(Bucket=self.name, Key=key, Body=body)["VersionId"]

    def read(self, key: str, version: str | None = None, node: int = 1) -> bytes:
        which = {"VersionId": version} if version else {}
        return self.world.s3(node).get_object(Bucket=self.name, Key=key, **which)["Body"].read()

    def refused(self, status: int, code: str, call: typing.Callable[..., typing.Any], **parameters: typing.Any) -> dict:
        with self.assertRaises(botocore.exceptions.ClientError) as caught:
            call(Bucket=self.name, **parameters)
        answer = typing.cast(dict, caught.exception.response)
        self.assertEqual((answer["ResponseMetadata"]["HTTPStatusCode"], answer["Error"]["Code"]), (status, code))
        return answer["ResponseMetadata"]["HTTPHeaders"]

    def listed(self, **parameters: typing.Any) -> list[tuple[str, str, bool, bool]]:
        """(key, version, latest, marker) in order, page by page."""
        out = []
        for page in self.s3.get_paginator("list_object_versions").paginate(Bucket=self.name, **parameters):
            here = [(each["Key"], each["VersionId"], each["IsLatest"], "Size" not in each)
                    for each in page.get("Versions", []) + page.get("DeleteMarkers", [])]
            out += here
        return out

    def test_each_version_stays_until_it_is_deleted(self) -> None:
        one, two = self.put("k", b"one"), self.put("k", b"two", node=2)
        self.assertNotEqual(one, two)
        self.assertEqual((self.read("k"), self.read("k", one), self.read("k", two)), (b"two", b"one", b"two"))
        gone = self.s3.delete_object(Bucket=self.name, Key="k")
        self.assertTrue(gone["DeleteMarker"])
        headers = self.refused(404, "NoSuchKey", self.s3.get_object, Key="k")
        self.assertEqual((headers["x-amz-delete-marker"], headers["x-amz-version-id"]), ("true", gone["VersionId"]))
        headers = self.refused(405, "MethodNotAllowed", self.s3.get_object, Key="k", VersionId=gone["VersionId"])
        self.assertEqual(headers["x-amz-delete-marker"], "true")
        self.assertIn("last-modified", headers)
        self.assertEqual(self.read("k", one), b"one")
        self.assertNotIn("Contents", self.s3.list_objects_v2(Bucket=self.name))
        self.refused(409, "BucketNotEmpty", self.s3.delete_bucket)
        undone = self.s3.delete_object(Bucket=self.name, Key="k", VersionId=gone["VersionId"])
        self.assertEqual((undone["DeleteMarker"], undone["VersionId"]), (True, gone["VersionId"]))
        self.assertEqual(self.read("k"), b"two")
        self.s3.delete_object(Bucket=self.name, Key="k", VersionId=two)
        self.assertEqual(self.read("k"), b"one")
        self.refused(404, "NoSuchVersion", self.s3.get_object, Key="k", VersionId=two)
        self.refused(400, "InvalidArgument", self.s3.get_object, Key="k", VersionId="no-such-thing")
        self.s3.delete_object(Bucket=self.name, Key="k", VersionId=one)
        self.s3.delete_bucket(Bucket=self.name)

    def test_lists_in_pages(self) -> None:
        expected = []
        for key in ("a", "a/b", "c"):
            ids = [self.put(key, os.urandom(n)) for n in range(1, 4)]
            expected += [(key, version, version == ids[-1], False) for version in reversed(ids)]
        for size in (1, 2, 4, 1000):
            self.assertEqual(self.listed(PaginationConfig={"PageSize": size}), expected, size)
        self.assertEqual(self.listed(Prefix="a/"), expected[3:6])
        marker = self.s3.delete_object(Bucket=self.name, Key="c")["VersionId"]
        self.assertIn(("c", marker, True, True), self.listed())
        page = self.s3.list_object_versions(Bucket=self.name, Delimiter="/")
        self.assertEqual([each["Prefix"] for each in page["CommonPrefixes"]], ["a/"])

    def test_suspended_buckets_replace_the_null_version_alone(self) -> None:
        kept = self.put("k", b"kept")
        self.versioning("Suspended")
        # As in the examples of PutObject and CopyObject, these answers name no version.
        this = {"Bucket": self.name, "Key": "k"}
        self.assertNotIn("VersionId", self.s3.copy_object(**this, CopySource={**this, "VersionId": kept}))
        self.assertNotIn("VersionId", self.s3.put_object(**this, Body=b"second"))
        self.assertEqual(self.s3.head_object(**this)["VersionId"], "null")
        bodies = self.read("k"), self.read("k", "null"), self.read("k", kept)
        self.assertEqual(bodies, (b"second", b"second", b"kept"))
        self.assertEqual(self.s3.delete_object(Bucket=self.name, Key="k")["VersionId"], "null")
        self.assertEqual(self.listed(), [("k", kept, False, False), ("k", "null", True, True)])
        self.versioning("Enabled")
        self.assertNotIn(self.put("k", b"new"), ("null", kept))
        self.assertEqual(len(self.listed()), 3)

    def test_what_was_there_before_is_the_null_version(self) -> None:
        name = self.name + "-before"
        self.s3.create_bucket(Bucket=name)
        self.s3.put_object(Bucket=name, Key="k", Body=b"old")
        self.assertNotIn("VersionId", self.s3.get_object(Bucket=name, Key="k"))
        self.name = name
        self.versioning("Enabled")
        self.put("k", b"new")
        self.assertEqual((self.read("k"), self.read("k", "null")), (b"new", b"old"))

    @needs_large_bodies
    def test_copies_parts_and_tags_of_versions(self) -> None:
        body = os.urandom(9 * MIB)
        old, new = self.put("k", body), self.put("k", b"small")
        source = {"Bucket": self.name, "Key": "k", "VersionId": old}
        restored = self.s3.copy_object(Bucket=self.name, Key="k", CopySource=source)
        self.assertEqual(restored["CopySourceVersionId"], old)
        self.assertEqual(self.read("k"), body)
        self.assertEqual(self.read("k", new), b"small")
        self.s3.copy_object(Bucket=self.name, Key="k", CopySource={"Bucket": self.name, "Key": "k"},
                            MetadataDirective="REPLACE", Metadata={"colour": "green"})
        self.assertEqual(len(self.listed()), 4)
        upload = self.s3.create_multipart_upload(Bucket=self.name, Key="k")["UploadId"]
        part = self.s3.upload_part_copy(Bucket=self.name, Key="k", UploadId=upload, PartNumber=1, CopySource=source)
        self.assertEqual(part["CopySourceVersionId"], old)
        done = self.s3.complete_multipart_upload(
            Bucket=self.name, Key="k", UploadId=upload,
            MultipartUpload={"Parts": [{"PartNumber": 1, "ETag": part["CopyPartResult"]["ETag"]}]})
        self.assertEqual(self.read("k", done["VersionId"]), body)
        tags = {"TagSet": [{"Key": "a", "Value": "b"}]}
        self.s3.put_object_tagging(Bucket=self.name, Key="k", VersionId=old, Tagging=tags)
        self.assertEqual(self.s3.get_object_tagging(Bucket=self.name, Key="k", VersionId=old)["TagSet"], tags["TagSet"])
        self.assertEqual(self.s3.get_object_tagging(Bucket=self.name, Key="k")["TagSet"], [])
        self.assertEqual(self.read("k", old), body)

    def test_delete_objects_by_version(self) -> None:
        first, second = self.put("k", b"1"), self.put("k", b"2")
        answer = self.s3.delete_objects(Bucket=self.name, Delete={"Objects": [
            {"Key": "k", "VersionId": first}, {"Key": "other"}]})["Deleted"]
        self.assertEqual(answer[0], {"Key": "k", "VersionId": first})
        self.assertTrue(answer[1]["DeleteMarker"])
        self.assertEqual({version for _, version, _, _ in self.listed()}, {second, answer[1]["DeleteMarkerVersionId"]})

    def test_conditions_are_about_the_latest_version(self) -> None:
        self.put("k", b"1")
        self.s3.delete_object(Bucket=self.name, Key="k")
        self.s3.put_object(Bucket=self.name, Key="k", Body=b"2", IfNoneMatch="*")
        self.refused(412, "PreconditionFailed", self.s3.put_object, Key="k", Body=b"3", IfNoneMatch="*")
        self.assertEqual(len(self.listed()), 3)

    def test_tags_of_buckets(self) -> None:
        tags = {"TagSet": [{"Key": "team", "Value": "Küche"}]}
        self.s3.put_bucket_tagging(Bucket=self.name, Tagging=tags)
        self.assertEqual(self.world.s3(2).get_bucket_tagging(Bucket=self.name)["TagSet"], tags["TagSet"])
        self.s3.delete_bucket_tagging(Bucket=self.name)
        self.refused(404, "NoSuchTagSet", self.world.s3(1).get_bucket_tagging)

    def test_what_is_no_configuration(self) -> None:
        self.refused(400, "IllegalVersioningConfigurationException", self.s3.put_bucket_versioning,
                     VersioningConfiguration={})
        self.refused(501, "NotImplemented", self.s3.put_bucket_versioning, MFA="1 2",
                     VersioningConfiguration={"Status": "Enabled", "MFADelete": "Enabled"})

    def test_a_listing_has_the_metadata_of_each_version(self) -> None:
        self.s3.put_bucket_versioning(Bucket=self.name, VersioningConfiguration={"Status": "Enabled"})
        for age in ("old", "new"):
            self.s3.put_object(Bucket=self.name, Key="k", Metadata={"age": age})
        self.s3.delete_object(Bucket=self.name, Key="k")
        target = f"/{self.name}?metadata=true&versions="
        request = urllib.request.Request(self.world.nodes[0].s3 + target, headers=self.world.signed("GET", target))
        self.assertRegex(self.world.open(request).read(), b"<X-Amz-Meta-Age>new<.*<X-Amz-Meta-Age>old<")

    def test_an_etag_matches_no_missing_object(self) -> None:
        """https://docs.aws.amazon.com/AmazonS3/latest/userguide/conditional-deletes.html"""
        self.s3.put_bucket_versioning(Bucket=self.name, VersioningConfiguration={"Status": "Enabled"})
        gone = self.put("k", b"gone")
        self.s3.delete_object(Bucket=self.name, Key="k")
        self.s3.delete_object(Bucket=self.name, Key="k", VersionId=gone)
        before = self.listed()
        for key in ("k", "never"):
            self.refused(404, "NoSuchKey", self.s3.delete_object, Key=key, IfMatch='"x"')
            self.refused(412, "PreconditionFailed", self.s3.delete_object, Key=key, IfMatch="*")
        self.refused(404, "NoSuchVersion", self.s3.delete_object, Key="k", VersionId=gone, IfMatch='"x"')
        answer = self.s3.delete_objects(Bucket=self.name, Delete={"Objects": [{"Key": "k", "ETag": '"x"'}]})
        self.assertEqual([each["Code"] for each in answer["Errors"]], ["NoSuchKey"])
        self.assertEqual(self.listed(), before)


if __name__ == "__main__":
    unittest.main()

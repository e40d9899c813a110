"""Where listings continue after a marker, as Amazon's reference says, and how exact their times are."""

import datetime
import itertools
import os
import time
import typing
import unittest

from support.api import Json
from support.minio import MC, DrumlinAsMinio
from support.world import WorldTest

KEYS = ["a", "a", "a", "a!", "b", "d/", "d/", "d/x", "d/x", "d/y/z", "e"]
MARKERS = ["", "0", "a", "a!", "aa", "b", "d", "d/", "d/x", "d/y/", "d/y/z", "e", "f"]
VIEWS = [("", ""), ("", "/"), ("a", ""), ("d/", "/")]  # prefix and delimiter

Item = tuple[typing.Any, ...]  # a key, and what tells its versions or uploads apart; or a common prefix


def grouped(items: list[Item], prefix: str, delimiter: str, marker: str) -> list[Item]:
    """Those that a listing shows after a key marker: only greater keys, and greater common prefixes."""
    out: list[Item] = []
    for item in items:
        if not item[0].startswith(prefix):
            continue
        name, found, _ = item[0][len(prefix):].partition(delimiter or "\0")
        shown = (prefix + name + found,) if found else item
        if shown[0] > marker and shown not in out:
            out.append(shown)
    return out


class Markers(WorldTest):
    SETTINGS = {"cluster.shards": "4"}

    def check(self, items: list[Item], page: typing.Callable[..., tuple[list[Item], Json]], id_marker: str) -> None:
        def rest(**parameters: object) -> list[Item]:
            found, answer = page(**parameters)
            found += [(each["Prefix"],) for each in answer.get("CommonPrefixes", [])]
            found.sort(key=lambda item: (item[0], items.index(item) if item in items else 0))
            if not answer["IsTruncated"]:
                return found
            parameters.pop(id_marker, None)
            more = {name: answer["Next" + name] for name in ("KeyMarker", id_marker) if answer.get("Next" + name)}
            return found + rest(**{**parameters, **more})

        for (prefix, delimiter), marker, limit in itertools.product(VIEWS, MARKERS, (2, 1000)):
            with self.subTest(prefix=prefix, delimiter=delimiter, marker=marker, limit=limit):
                self.assertEqual(rest(Prefix=prefix, Delimiter=delimiter, KeyMarker=marker, limit=limit),
                                 grouped(items, prefix, delimiter, marker))
        for number, item in enumerate(items):
            with self.subTest(after=item):
                self.assertEqual(rest(KeyMarker=item[0], limit=1, **{id_marker: item[1]}), items[number + 1:])

    def test_versions(self) -> None:
        bucket = self.bucket()
        self.s3.put_object(Bucket=bucket, Key="a")
        made = [("a", "null")]
        self.s3.put_bucket_versioning(Bucket=bucket, VersioningConfiguration={"Status": "Enabled"})
        made += [(key, self.s3.put_object(Bucket=bucket, Key=key)["VersionId"]) for key in KEYS]
        made += [(key, self.s3.delete_object(Bucket=bucket, Key=key)["VersionId"]) for key in ("b", "d/x")]
        latest = dict(made)
        items = [(key, name, latest[key] == name) for key, name in sorted(reversed(made), key=lambda each: each[0])]

        def page(limit: int, **parameters: object) -> tuple[list[Item], Json]:
            answer = self.s3.list_object_versions(Bucket=bucket, MaxKeys=limit, **parameters)
            return [(each["Key"], each["VersionId"], each["IsLatest"])
                    for each in answer.get("Versions", []) + answer.get("DeleteMarkers", [])], answer

        self.check(items, page, "VersionIdMarker")

    def test_uploads(self) -> None:
        bucket = self.bucket()
        items = [(key, self.s3.create_multipart_upload(Bucket=bucket, Key=key)["UploadId"]) for key in KEYS]

        def page(limit: int, **parameters: object) -> tuple[list[Item], Json]:
            answer = self.s3.list_multipart_uploads(Bucket=bucket, MaxUploads=limit, **parameters)
            return [(each["Key"], each["UploadId"]) for each in answer.get("Uploads", [])], answer

        self.check(items, page, "UploadIdMarker")


def listed_times(s3: typing.Any, bucket: str) -> list[datetime.datetime]:
    """Of a new bucket, object and upload, in each kind of listing."""
    s3.create_bucket(Bucket=bucket)
    s3.put_object(Bucket=bucket, Key="k")
    upload = {"Bucket": bucket, "Key": "k", "UploadId": s3.create_multipart_upload(Bucket=bucket, Key="k")["UploadId"]}
    s3.upload_part(**upload, PartNumber=1)
    return [s3.list_buckets(Prefix=bucket)["Buckets"][0]["CreationDate"],
            s3.list_objects(Bucket=bucket)["Contents"][0]["LastModified"],
            s3.list_objects_v2(Bucket=bucket)["Contents"][0]["LastModified"],
            s3.list_object_versions(Bucket=bucket)["Versions"][0]["LastModified"],
            s3.list_multipart_uploads(Bucket=bucket)["Uploads"][0]["Initiated"],
            s3.list_parts(**upload)["Parts"][0]["LastModified"]]


def have_fractions(s3: typing.Any) -> list[bool]:
    """For each kind of listing. Asks twice, since a time may be a whole second by chance."""
    return [any(each.microsecond for each in pair)
            for pair in zip(listed_times(s3, "one"), listed_times(s3, "two"), strict=True)]


class TimesAsAtAmazon(WorldTest):
    SETTINGS = {"cluster.shards": "4"}

    def test_listings_have_whole_seconds(self) -> None:
        self.assertEqual(have_fractions(self.s3), [False] * 6)


@unittest.skipUnless(os.access(MC, os.X_OK), "there is no mc; tools/venv installs it if micromamba is there")
class TimesAsInMinio(unittest.TestCase):
    def setUp(self) -> None:
        self.server = self.enterContext(DrumlinAsMinio({"DRUMLIN_CLUSTER_SHARDS": "4"}))
        self.s3 = self.server.s3()

    def test_listings_have_milliseconds(self) -> None:
        self.assertEqual(have_fractions(self.s3), [True] * 6)
        listed = self.s3.list_objects_v2(Bucket="one")["Contents"][0]["LastModified"]
        self.s3.head_object(Bucket="one", Key="k", IfUnmodifiedSince=listed)
        self.s3.delete_object(Bucket="one", Key="k", IfMatchLastModifiedTime=listed)

    def test_mc_rewinds_to_between_two_writes_of_one_second(self) -> None:
        self.s3.create_bucket(Bucket="photos")
        self.s3.put_bucket_versioning(Bucket="photos", VersioningConfiguration={"Status": "Enabled"})
        time.sleep(1 - time.time() % 1)
        self.s3.put_object(Bucket="photos", Key="k", Body=b"first")
        time.sleep(0.01)
        between = datetime.datetime.now(datetime.UTC).isoformat(timespec="milliseconds")
        time.sleep(0.01)
        self.s3.put_object(Bucket="photos", Key="k", Body=b"second")
        done = self.server.mc.run("cat", "--rewind", between, "s/photos/k")
        self.assertEqual(done.stdout, "first", done.stderr)


if __name__ == "__main__":
    unittest.main()

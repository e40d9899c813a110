"""Opens the data of earlier releases with this build, compares it, ends uploads, and writes."""

from __future__ import annotations

import copy
import hashlib
import json
import os
import pathlib
import unittest

from contents import ARCHIVES, Json, Store, differences, read, read_surface, wait_until, wrong_usage
from grown import GrownStore
from later_features import read_features, use_features
from support.world import BINARY


def complete(s3: Json, bucket: str, upload: Json) -> None:
    """An upload that a release has left under way, by the parts that it listed."""
    which = {"Bucket": bucket, "Key": upload["Key"]}
    parts = [{"PartNumber": part["PartNumber"], "ETag": part["ETag"]} for part in upload["parts"]]
    if not parts:
        parts = [
            {
                "PartNumber": 1,
                "ETag": s3.upload_part(
                    **which, UploadId=upload["UploadId"], PartNumber=1, Body=b"late"
                )["ETag"],
            }
        ]
    s3.complete_multipart_upload(
        **which, UploadId=upload["UploadId"], MultipartUpload={"Parts": parts}
    )
    body = s3.get_object(**which)["Body"].read()
    for part in upload["parts"]:
        piece, body = body[: part["Size"]], body[part["Size"] :]
        assert hashlib.md5(piece).hexdigest() == part["ETag"].strip('"'), (upload, part)
    assert body == (b"" if upload["parts"] else b"late"), upload


def read_parts(s3: Json, bucket: str, item: Json) -> str:
    """The digest of an object that was uploaded in parts, read part by part."""
    digest = hashlib.sha256()
    for number in range(1, int(item["ETag"].strip('"').partition("-")[2]) + 1):
        answer = s3.get_object(Bucket=bucket, Key=item["Key"], PartNumber=number)
        digest.update(answer["Body"].read())
    return digest.hexdigest()


def restorable(kept: Json) -> Json:
    """Without the numeric versions of keys, which a restore gives anew."""
    if isinstance(kept, dict):
        new = ["version", "x-drumlin-version", "digest"]
        if "version" in kept:
            new.append("created")  # the key's first version
        return {name: restorable(item) for name, item in kept.items() if name not in new}
    return [restorable(item) for item in kept] if isinstance(kept, list) else kept


class Opened(unittest.TestCase):
    """With a test for each archive, see below."""

    maxDiff = None

    def expect(self, kept: Json, store: Store, secrets: dict[str, str]) -> None:
        # Any node asks the leaders of the shards; verify() reads what each node itself has.
        self.assertEqual(differences(kept, read(store, secrets)), [])
        self.assertEqual(store.verify(), [])
        self.assertEqual(wrong_usage(store), [])

    def write(self, store: Store, about: Json) -> None:
        s3 = store.client()
        for bucket in about["holds"]["buckets"]:
            for item in bucket["objects"]:
                if "-" in item["ETag"]:
                    self.assertEqual(read_parts(s3, bucket["Name"], item), item["sha256"])
            for upload in bucket["uploads"]:
                complete(s3, bucket["Name"], upload)
        # The answer to a request id is kept for 15 minutes; then the condition is evaluated again.
        once = about["once"]
        status, headers = store.put(once["path"], once["body"].encode(), once["headers"])
        self.assertIn((status, headers.get("ETag")), [(200, once["etag"]), (412, None)])
        s3.create_bucket(Bucket="gone")
        for name, size in (("inline", 3000), ("chunked", 30_000)):
            s3.put_object(Bucket="gone", Key=name, Body=bytes(size))
        s3.put_object(Bucket="root-s", Key="overwritten", Body=b"by a later release")
        s3.delete_object(Bucket="root-s", Key="size/large")
        store.api("POST", "/v1/users/carol/enable")
        key = next(
            user["keys"][0]["access_key"]
            for user in about["holds"]["users"]
            if user["name"] == "carol"
        )
        wait_until(
            lambda: store.buckets_of(key, about["secrets"][key]) == ["carol-s"],
            "carol's key stays refused",
        )

    def restores(self, store: Store, about: Json) -> None:
        """The release's backup, continued and pruned by this build."""
        place = os.path.join(store.cluster.data, "backup")
        self.assertIn(" 0 copied in full", store.command("backup", place))
        self.assertIn("removed cuts 1 to 1", store.command("backup", place, "--prune", "--keep-last", "2"))
        new = Store(BINARY, 1, about["settings"])
        new.cluster.keys = store.cluster.keys  # root's id depends on them
        with new:
            new.command("restore", place)
            self.assertEqual(differences(restorable(about["features"]), read_features(new)), [])
            for key, body in (("overwritten", b"in the second cut"), ("pending", b"for the third cut")):
                self.assertEqual(new.client().get_object(Bucket="root-s", Key=key)["Body"].read(), body)
            if os.path.exists(place + ".key"):
                new.command("restore", place + "-encrypted", "--key-file", place + ".key", "--bucket", "sealed=opened")
                found = new.client().get_object(Bucket="opened", Key="text")["Body"].read()
                self.assertEqual(found, b"in an encrypted backup")

    def decodes(self, store: GrownStore, about: Json) -> None:
        """Without a node, its fragments are computed from the release's parity."""
        coding = about["layout"]["coding"]
        if "object_bytes" in coding:  # 6805764 counted only the large bodies here, and left out the small objects
            coding["large_bytes"] = coding.pop("object_bytes")
        self.assertEqual(differences(about["layout"], store.layout()), [])
        store.nodes[2].kill()
        self.assertEqual(differences(about["holds"], read(store, about["secrets"])), [])
        store.nodes[2].start()
        store.cluster.wait_ready()
        store.code()

    def opens(self, path: pathlib.Path) -> None:
        about = json.loads(path.read_text())
        secrets = about["secrets"]
        data = (about["settings"], path.with_suffix(".tar.xz"))
        store = GrownStore(BINARY, *data) if "layout" in about else Store(BINARY, about["nodes"], *data)
        with store:
            self.expect(about["holds"], store, secrets)
            if "features" in about:
                self.assertEqual(differences(about["features"], read_features(store)), [])
            if "surface" in about:
                self.assertEqual(differences(about["surface"], read_surface(store)), [])
            if isinstance(store, GrownStore):
                self.decodes(store, about)
            if path.stem == "backup":
                self.restores(store, about)
            if "features" in about:
                use_features(store, about["cursor"], about["features"])
            self.write(store, about)
            now = read(store, secrets)
            store.kill()
            store.start()
            self.expect(now, store, secrets)


for archive in sorted(ARCHIVES.glob("*/*.json")):

    def test(self: Opened, path: pathlib.Path = archive) -> None:
        self.opens(path)

    setattr(Opened, f"test_{archive.parent.name}_{archive.stem}", test)


class Differences(unittest.TestCase):
    """That the comparison above sees what is wrong."""

    KEPT: Json = {
        "buckets": [
            {"Name": "b", "objects": [{"Key": "k", "sha256": "12", "headers": {"etag": "e"}}]}
        ]
    }

    def test_more_may_be_said_of_a_thing(self) -> None:
        found = copy.deepcopy(self.KEPT)
        found["buckets"][0]["objects"][0]["headers"]["new"] = "x"
        self.assertEqual(differences(self.KEPT, found), [])

    def test_every_other_difference_is_told(self) -> None:
        for change in (
            lambda bucket: bucket["objects"].clear(),
            lambda bucket: bucket["objects"].append({"Key": "l"}),
            lambda bucket: bucket["objects"][0].update(sha256="34"),
            lambda bucket: bucket["objects"][0]["headers"].clear(),
        ):
            found = copy.deepcopy(self.KEPT)
            change(found["buckets"][0])
            self.assertEqual(len(differences(self.KEPT, found)), 1)


if __name__ == "__main__":
    unittest.main()

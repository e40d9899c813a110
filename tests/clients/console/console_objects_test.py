"""Many objects and folders at once in the console. The browser's steps are in js/console.

With CONSOLE_SCREENSHOTS=DIRECTORY the scenarios save pictures.
"""

import os
import pathlib
import re
import sys
import typing
import unittest
import urllib.parse
import zipfile

from support.api import call_api
from support.console import CHROMIUM, WithConsole
from support.rights import WithRights
from support.tenants import allow
from support.world import needs_large_bodies

# What a copy must keep.
SETTINGS: dict[str, typing.Any] = {
    "ContentType": "text/x-note", "CacheControl": "max-age=5", "ContentDisposition": "inline", "ContentLanguage": "de",
    "Metadata": {"color": "blue"}, "ServerSideEncryption": "aws:kms", "SSEKMSKeyId": "chosen",
    "StorageClass": "STANDARD_IA", "WebsiteRedirectLocation": "/elsewhere"}
TAGS = [{"Key": "a b", "Value": "c+d=e"}]

PDF = b"""%PDF-1.4
1 0 obj <</Type/Catalog/Pages 2 0 R>> endobj
2 0 obj <</Type/Pages/Kids[3 0 R]/Count 1>> endobj
3 0 obj <</Type/Page/Parent 2 0 R/MediaBox[0 0 300 200]>> endobj
trailer <</Root 1 0 R>>
%%EOF
"""


def unzipped(path: str) -> dict[str, bytes]:
    with zipfile.ZipFile(path) as archive:
        return {name: archive.read(name) for name in archive.namelist() if not name.endswith("/")}


class ConsoleObjects(WithConsole, WithRights):
    NODES = 1

    def new_bucket(self, name: str, *keys: str, versions: bool = False) -> str:
        """Each object has its key as its content."""
        self.s3.create_bucket(Bucket=name)
        if versions:
            self.s3.put_bucket_versioning(Bucket=name, VersioningConfiguration={"Status": "Enabled"})
        self.write(name, {key: key for key in keys})
        return name

    def write(self, bucket: str, objects: dict[str, str]) -> None:
        operations = [{"bucket": bucket, "key": key, "value": value} for key, value in objects.items()]
        for start in range(0, len(operations), 1000):
            self.expect(200, None, "POST", "/v1/batch", {"operations": operations[start:start + 1000]})

    def request(self, method: str, bucket: str, key: str, body: bytes | None = None, **headers: str) -> bytes:
        target = f"/v1/s3/{bucket}/{urllib.parse.quote(key, safe='')}"
        status, answer = call_api(self.world, method, target, body, None, 0, **headers)
        self.assertLess(status, 300, answer)
        return answer

    def keys_of(self, bucket: str) -> list[str]:
        pages = self.s3.get_paginator("list_objects_v2").paginate(Bucket=bucket)
        return [each["Key"] for page in pages for each in page.get("Contents", [])]

    def contents(self, bucket: str) -> dict[str, str]:
        return {key: self.request("GET", bucket, key).decode() for key in self.keys_of(bucket)}

    def put_with_settings(self, bucket: str, key: str, body: bytes) -> None:
        tagging = urllib.parse.urlencode({tag["Key"]: tag["Value"] for tag in TAGS})
        self.s3.put_object(Bucket=bucket, Key=key, Body=body, Tagging=tagging, **SETTINGS)

    def assert_settings(self, bucket: str, key: str) -> None:
        head = self.s3.head_object(Bucket=bucket, Key=key)
        self.assertEqual({name: head.get(name) for name in SETTINGS}, SETTINGS)
        self.assertEqual(self.s3.get_object_tagging(Bucket=bucket, Key=key)["TagSet"], TAGS)

    def deny(self, bucket: str, action: str, keys: str) -> None:
        self.put_policy(bucket, allow(action, Effect="Deny", Principal="*", Resource=f"arn:aws:s3:::{bucket}/{keys}"))

    def archive(self) -> str:
        return os.path.join(self.world.directory, self.id() + ".zip")

    def test_a_folder_of_2000_files_by_keyboard_alone(self) -> None:
        files = {f"part {number % 7}/level-{number % 3}/ü {number}.bin": os.urandom(number) for number in range(2000)}
        folder = pathlib.Path(self.world.directory, "project")
        for name, content in files.items():
            (folder / name).parent.mkdir(parents=True, exist_ok=True)
            (folder / name).write_bytes(content)
        bucket = self.new_bucket("keyboard", versions=True)
        self.play("folderByKeyboard", lambda _: self.assertEqual(self.keys_of(bucket), []),
                  bucket=bucket, folder=str(folder), archive=self.archive())
        self.assertTrue(unzipped(self.archive()) == files)
        self.assertEqual(self.keys_of(bucket), sorted("renamed/" + name for name in files))

    def test_a_selection_is_downloaded_copied_and_moved(self) -> None:
        chosen = ["a.txt", "b.txt", "docs/", "docs//a+b c%20&?#=ü ", "docs/x/../y", "docs/control\x01\n", "docs/lease"]
        bucket, other = self.new_bucket("selection", *chosen, "stays.txt"), self.new_bucket("selection-copies")
        self.put_with_settings(bucket, "a.txt", b"a.txt")
        self.request("PUT", bucket, "docs/lease", b"docs/lease", **{"x-drumlin-ttl": "7d"})
        self.write(bucket, {"docs/": ""})
        objects = {key: key for key in chosen} | {"docs/": ""}

        def assert_holds(holder: str, folder: str, **rest: str) -> None:
            self.assertEqual(self.contents(holder), {folder + key: value for key, value in objects.items()} | rest)
            self.assert_settings(holder, folder + "a.txt")
            lease = self.s3.head_object(Bucket=holder, Key=folder + "docs/lease")
            self.assertIn("x-drumlin-expires", lease["ResponseMetadata"]["HTTPHeaders"])

        self.play("copyAndMoveSelection", lambda _: assert_holds(other, "copies/"),
                  bucket=bucket, other=other, archive=self.archive())
        assert_holds(bucket, "moved/", **{"stayed.txt": "stays.txt"})
        self.assertCountEqual(unzipped(self.archive()).values(), [key.encode() for key in chosen if key != "docs/"])

    def test_an_existing_target_is_replaced_only_on_request(self) -> None:
        def move_twice(bucket: str) -> None:
            after_skip = {"new/both": "new/both", "new/only": "old/only", "old/both": "old/both"}
            self.play("existingTargets", lambda _: self.assertEqual(self.contents(bucket), after_skip), bucket=bucket)
            self.assertEqual(self.contents(bucket), {"new/both": "old/both", "new/only": "old/only"})

        move_twice(self.new_bucket("renames", "old/both", "old/only", "new/both"))
        move_twice(self.new_bucket("copies-and-deletes", "old/both", "old/only", "new/both", versions=True))

    def test_a_folder_is_not_moved_into_itself(self) -> None:
        keys = ["a/a/a/x", "a/a/x"]
        self.play("overlappingFolders", bucket=self.new_bucket("overlap", *keys))
        self.assertEqual(self.keys_of("overlap"), keys)

    def test_a_move_keeps_what_it_has_not_copied(self) -> None:
        names = ["changes", "denied", "plain", "response-lost", "unconfirmed"]
        bucket, other = self.new_bucket("faults", *("all/" + name for name in names)), self.new_bucket("faults-target")
        self.s3.put_object(Bucket=bucket, Key="all/secret", SSECustomerAlgorithm="AES256", SSECustomerKey="k" * 32)
        self.deny(other, "s3:PutObject", "all/denied")
        lines = self.play("moveWithFaults", lambda _: self.write(bucket, {"all/changes": "newer"}),
                          bucket=bucket, other=other)
        for line, pattern in zip(lines, ["all/changes.*not deleted.*changed", "all/denied.*Denied",
                                         "all/secret.*encrypted", "all/unconfirmed.*not confirmed"], strict=True):
            self.assertRegex(line, pattern)
        self.assertEqual(self.keys_of(bucket), ["all/changes", "all/denied", "all/secret", "all/unconfirmed"])
        self.assertEqual(self.request("GET", bucket, "all/changes"), b"newer")
        self.assertEqual(self.keys_of(other), ["all/changes", "all/plain", "all/response-lost"])

    def test_a_canceled_move_leaves_each_object_in_one_place(self) -> None:
        keys = [f"many/{number}" for number in range(50)]
        bucket, other = self.new_bucket("cancel", *keys), self.new_bucket("cancel-target")
        summary = self.play("cancelMove", bucket=bucket, other=other)
        moved = self.keys_of(other)
        self.assertEqual(summary, f"{len(moved)} of 50 objects moved. Canceled.")
        self.assertIn(len(moved), range(1, 5))
        self.assertCountEqual(moved + self.keys_of(bucket), keys)

    @needs_large_bodies
    def test_a_large_object_is_copied_in_parts(self) -> None:
        bucket, content = self.new_bucket("parts"), os.urandom(65 << 20)
        self.put_with_settings(bucket, "large", content)
        self.play("copyOneObject", bucket=bucket, key="large")
        self.assertRegex(self.s3.head_object(Bucket=bucket, Key="copy/large")["ETag"], '-2"$')
        self.assert_settings(bucket, "copy/large")
        self.assertTrue(self.request("GET", bucket, "copy/large") == content)

    def test_sort_back_and_refresh(self) -> None:
        bucket = self.new_bucket("sorted")
        self.write(bucket, {f"key-{size:03}": "x" * size for size in range(150)})
        self.play("sortAndGoBack", lambda _: self.request("DELETE", bucket, "key-000"), bucket=bucket)

    def test_a_large_folder_is_sorted_searched_and_deleted_in_steps(self) -> None:
        keys = [f"big/{number:05}" for number in range(10100)]
        bucket = self.new_bucket("large", *keys, "big/00007-needle", "big/last-Needle")
        self.deny(bucket, "s3:DeleteObject", "big/0*")
        self.play("largeFolder", bucket=bucket)

    def test_search_by_index(self) -> None:
        bucket = self.new_bucket("indexed")
        for key, camera, size in (("trip/large.jpg", "a&b 2", 9), ("small.jpg", "a&b 1", 2), ("tiny.jpg", "a&b", 1),
                                  ("other.jpg", "c", 5)):
            self.s3.put_object(Bucket=bucket, Key=key, Body=bytes(size), Metadata={"camera": camera})
        self.play("searchByIndex", bucket=bucket)
        self.assertEqual(self.keys_of(bucket), ["other.jpg", "tiny.jpg"])
        indexes = self.expect(200, None, "GET", f"/v1/indexes?bucket={bucket}")["indexes"]
        self.assertEqual([index["name"] for index in indexes], ["largest"])

    def test_an_earlier_time_and_deleted_folders(self) -> None:
        bucket = self.new_bucket("history", versions=True)
        # The scenario chooses June. The 30 versions reach over the end of a page.
        for month, method, key in [(1, "PUT", "gone/a"), (1, "PUT", "gone/b"), (2, "DELETE", "gone/a"),
                                   (8, "DELETE", "gone/b"), (9, "DELETE", "gone/b"), *[(1, "PUT", "early/a")] * 30,
                                   (2, "DELETE", "early/a"), (1, "PUT", "kept/a"), (8, "PUT", "kept/a"),
                                   (8, "PUT", "later/a"), (1, "PUT", "note"), (3, "PUT", "note"), (8, "PUT", "note")]:
            self.request(method, bucket, key, str(month).encode() if method == "PUT" else None,
                         **{"x-amz-drumlin-source-modified": f"2020-{month:02}-01T00:00:00Z"})
        restored = {"kept/a": "1", "later/a": "8", "note": "3"}
        self.play("earlierTime", lambda _: self.assertEqual(self.contents(bucket), restored),
                  bucket=bucket, archive=self.archive())
        self.assertEqual(unzipped(self.archive()), {"gone/b": b"1", "kept/a": b"1", "note": b"3"})
        self.assertEqual(self.contents(bucket), restored | {"gone/b": "1"})

    def test_undelete_while_versioning_is_suspended_spares_a_new_object(self) -> None:
        bucket = self.new_bucket("suspended", "gone/a", "gone/b", versions=True)
        self.s3.put_bucket_versioning(Bucket=bucket, VersioningConfiguration={"Status": "Suspended"})
        for key in ("gone/a", "gone/b"):
            self.s3.delete_object(Bucket=bucket, Key=key)

        def write_again(_: str) -> None:
            self.s3.put_object(Bucket=bucket, Key="gone/b", Body=b"new")

        self.play("undeleteWhileSuspended", write_again, bucket=bucket)
        self.assertEqual(self.contents(bucket), {"gone/a": "gone/a", "gone/b": "new"})

    def test_deleted_folders_are_marked_on_every_page(self) -> None:
        folders = [f"{number:03}/" for number in range(150)]
        bucket = self.new_bucket("marks", *(folder + "a" for folder in folders), versions=True)
        self.s3.delete_objects(Bucket=bucket, Delete={"Objects": [{"Key": folder + "a"} for folder in folders[::7]]})
        self.assertEqual(self.play("deletedFoldersOnTwoPages", bucket=bucket), folders[::7])

    def test_emptying_a_bucket_reports_a_locked_version(self) -> None:
        bucket = "locked"
        self.s3.create_bucket(Bucket=bucket, ObjectLockEnabledForBucket=True)
        self.s3.put_object(Bucket=bucket, Key="held", ObjectLockLegalHoldStatus="ON")
        self.write(bucket, dict.fromkeys(["held", "a/b", "..", "control\x01"], "new"))
        self.s3.delete_object(Bucket=bucket, Key="a/b")
        [line] = self.play("emptyLockedBucket", bucket=bucket)
        left = self.s3.list_object_versions(Bucket=bucket)
        [version] = left["Versions"]
        self.assertNotIn("DeleteMarkers", left)
        self.assertRegex(line, re.escape(f"held (version {version['VersionId']})") + ".*lock")

    def test_previews_of_pdf_and_other_encodings(self) -> None:
        bucket = self.new_bucket("previews")
        for key, kind, body in (("marked", "binary/octet-stream", "Grüße".encode("utf-16")),
                                ("declared", "text/plain; charset=Shift_JIS", "日本語".encode("shift_jis")),
                                ("guessed", "binary/octet-stream", "Привет".encode("cp1251")),
                                ("binary", "binary/octet-stream", bytes(range(256))),
                                ("page.pdf", "binary/octet-stream", b"<script>localStorage.setItem('ran', 1)</script>"),
                                ("report.pdf", "application/pdf", PDF)):
            self.s3.put_object(Bucket=bucket, Key=key, ContentType=kind, Body=body)
        self.play("previewDocuments", bucket=bucket)

    def test_a_user_who_is_limited_to_folders(self) -> None:
        bucket = self.new_bucket("homes", "shared/rules", "home/other/secret")
        arn = f"arn:aws:s3:::{bucket}"
        user = self.new_user(
            "dana",
            allow("s3:ListBucket", Resource=arn, Condition={"StringLike": {"s3:prefix": ["home/dana/*", "shared/*"]}}),
            allow("s3:GetObject", Resource=f"{arn}/shared/*"),
            allow("s3:GetObject", "s3:PutObject", "s3:DeleteObject", Resource=f"{arn}/home/dana/*"))
        self.play("limitedToFolders",
                  lambda _: self.assertEqual(self.request("GET", bucket, "home/dana/mine"), b"shared/rules"),
                  bucket=bucket, accessKey=user.key[0], secretKey=user.key[1])


if __name__ == "__main__":
    if CHROMIUM is None:
        print("skipped: there is no Chromium; tools/deps installs it")
        sys.exit(77)
    unittest.main()

"""GET /v1/archive: folders as ZIP files, read by Python's zipfile and by unzip."""

import datetime
import http.client
import io
import json
import os
import pathlib
import re
import shutil
import subprocess
import tempfile
import typing
import unittest
import urllib.parse
import zipfile

from support.api import basic, eventually
from support.sessions import JSON_TYPE, SESSION_COOKIE, Answer, Headers, send
from support.tenants import User, WithTenants, allow
from support.world import needs_large_bodies

MIB = 1 << 20


class WithArchives(WithTenants):
    def root_key(self) -> tuple[str, str]:
        return self.world.cluster.keys["access_key"], self.world.cluster.keys["secret_key"]

    def ask(self, method: str, target: str, headers: Headers, body: bytes | None = None) -> Answer:
        return send(method, self.world.nodes[0].api + target, headers, body, self.world.cluster.trust())

    def target(self, bucket: str, **query: typing.Any) -> str:
        return f"/v1/archive/{bucket}?{urllib.parse.urlencode(query, doseq=True)}"

    def get(self, bucket: str, user: User | None = None, **query: typing.Any) -> Answer:
        key = user.key if user else self.root_key()
        return self.ask("GET", self.target(bucket, **query), {"Authorization": basic(key)})

    def contents(self, bucket: str, user: User | None = None, **query: typing.Any) -> dict[str, bytes]:
        answer = self.get(bucket, user, **query)
        self.assertEqual(answer.status, 200, answer.body[:300])
        with zipfile.ZipFile(io.BytesIO(answer.body)) as archive:
            out = {name: archive.read(name) for name in archive.namelist()}
            self.assertEqual(len(out), len(archive.namelist()))
        return out

    def refused(self, status: int, words: str, bucket: str, user: User | None = None, **query: typing.Any) -> None:
        answer = self.get(bucket, user, **query)
        self.assertEqual(answer.status, status, answer.body[:300])
        self.assertIn(words, answer.json()["message"])

    def filled(self, objects: dict[str, bytes]) -> str:
        bucket = self.new_bucket(self.s3)
        for key, body in objects.items():
            self.s3.put_object(Bucket=bucket, Key=key, Body=body)
        return bucket

    def unzip(self, archive: bytes) -> tuple[int, dict[str, bytes]]:
        """The exit code, and all files that appear in the target folder or beside it."""
        if not shutil.which("unzip"):
            self.skipTest("there is no unzip; tools/deps installs it")
        place = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        done = subprocess.run(["unzip", "-qn", self.saved(archive), "-d", place / "out"], capture_output=True,
                              env={**os.environ, "LC_ALL": "C.UTF-8"}, check=False)
        files = [each for each in place.rglob("*") if each.is_file()]
        return done.returncode, {str(each.relative_to(place)): each.read_bytes() for each in files}

    def saved(self, data: bytes) -> str:
        file = self.enterContext(tempfile.NamedTemporaryFile(suffix=".zip"))  # noqa: SIM115
        file.write(data)
        file.flush()
        return str(file.name)


class Archives(WithArchives):
    log: pathlib.Path

    @classmethod
    def setUpClass(cls) -> None:
        cls.log = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory())) / "audit.log"
        cls.SETTINGS = {"audit.file": str(cls.log), "server.listed_milliseconds": "true"}
        super().setUpClass()

    def test_a_link_with_the_cookie_downloads_a_folder(self) -> None:
        files = {"a b+c%.txt": b"text", "empty": b"", "sub/größe.bin": os.urandom(MIB + 1), "12:30.log": b"time"}
        bucket = self.filled({"other": b"", "fü/": b"", "fü/none/": b"", **{f"fü/{k}": v for k, v in files.items()}})
        key = json.dumps({"access_key": self.root_key()[0], "secret_key": self.root_key()[1]}).encode()
        cookie = self.ask("POST", "/v1/session", JSON_TYPE, key).cookies()[SESSION_COOKIE].value
        answer = self.ask("GET", self.target(bucket, prefix="fü/"), {"Cookie": f"{SESSION_COOKIE}={cookie}"})
        self.assertEqual(answer.headers.get_content_disposition(), "attachment")
        self.assertIn("filename*=UTF-8''f%C3%BC.zip", answer.headers["Content-Disposition"])
        self.assertEqual(self.contents(bucket, prefix="fü/"), {**files, "none/": b""})
        written = self.s3.head_object(Bucket=bucket, Key="fü/empty")["LastModified"]
        self.assertEqual(zipfile.ZipFile(io.BytesIO(answer.body)).getinfo("empty").date_time[:5],
                         written.timetuple()[:5])
        self.assertEqual(self.ask("GET", self.target(bucket), {}).status, 401)
        self.assertEqual(self.unzip(answer.body), (0, {f"out/{name}": body for name, body in files.items()}))

    def test_names_select_objects_and_folders(self) -> None:
        bucket = self.filled({key: key.encode() for key in ("p/a", "p/ab", "p/d/1", "p/d/2", "p/d2/1")})
        self.assertEqual(self.contents(bucket, prefix="p/", name=["d/", "a", "d/1", "a"]),
                         {"a": b"p/a", "d/1": b"p/d/1", "d/2": b"p/d/2"})
        self.refused(404, "p/b", bucket, prefix="p/", name=["a", "b"])
        self.refused(404, "p/b/", bucket, prefix="p/", name=["a", "b/"])
        self.refused(404, "NoSuchBucket", "no-such-bucket")
        self.refused(400, 'end it with "/"', bucket, prefix="p")
        self.refused(400, "name is empty", bucket, name="")
        self.refused(400, "as_of", bucket, as_of="yesterday")

    def test_no_name_escapes_or_collides(self) -> None:
        keys = ["../up", "%2E%2E/up", "%2E%2E~2", "x/../../up", "/root", "%/root", "a//b", "C:/drive", "c:drive",
                "..\\up", "..%5Cup", ".. /up", "./here", "line\nbreak", "next\x85line", "file", "file/inside", "file~1",
                "..", "data/", "data/%"]
        bucket = self.filled({f"p/{key}": key.encode() for key in keys})
        found = self.contents(bucket, prefix="p/")
        self.assertCountEqual(found.values(), [key.encode() for key in keys])
        for name in found:
            self.assertIsNone(re.search(r"(^|/)([. ]*(/|$)|[A-Za-z]:)|[\\\x00-\x1f\x7f-\x9f]", name), name)
        for harmless in ("%2E%2E/up", "%/root", "..%5Cup", "file/inside", "file~1"):
            self.assertEqual(found[harmless], harmless.encode())
        self.assertEqual(self.unzip(self.get(bucket, prefix="p/").body),
                         (0, {f"out/{name}": body for name, body in found.items()}))

    def test_as_of_takes_the_versions_of_that_time_across_pages(self) -> None:
        bucket = self.filled({"deleted": b"kept", "gone": b"old"})
        self.s3.put_bucket_versioning(Bucket=bucket, VersioningConfiguration={"Status": "Enabled"})
        self.s3.put_object(Bucket=bucket, Key="changed", Body=b"first")
        self.s3.delete_object(Bucket=bucket, Key="gone")
        [marker] = self.s3.list_object_versions(Bucket=bucket)["DeleteMarkers"]
        then = marker["LastModified"]
        eventually(lambda: datetime.datetime.now(datetime.UTC) > then + datetime.timedelta(milliseconds=1))
        self.s3.delete_object(Bucket=bucket, Key="deleted")
        for key in ["changed"] * 1001 + ["changed-later"]:
            self.expect(200, None, "PUT", f"/v1/s3/{bucket}/{key}", b"later")
        self.assertEqual(self.contents(bucket, as_of=then.isoformat()), {"changed": b"first", "deleted": b"kept"})
        self.assertEqual(self.contents(bucket, as_of=then.isoformat(), name="changed"), {"changed": b"first"})
        self.refused(404, "at that time", bucket, as_of=then.isoformat(), name="gone")
        self.assertEqual(self.contents(bucket), {"changed": b"later", "changed-later": b"later"})

    def test_listings_and_objects_are_judged_and_audited_like_s3_requests(self) -> None:
        bucket = self.filled({"own/a": b"a", "own/secret/b": b"b", "other/c": b"c"})
        arn = f"arn:aws:s3:::{bucket}"
        user = self.new_user(
            "limited", allow("s3:ListBucket", Resource=arn, Condition={"StringLike": {"s3:prefix": "own/*"}}),
            allow("s3:GetObject", Resource=f"{arn}/*", Condition={"IpAddress": {"aws:SourceIp": "127.0.0.0/8"}}),
            allow("s3:GetObject", Effect="Deny", Resource=f"{arn}/own/secret/*"))
        self.refused(403, "cannot list", bucket, user)
        self.refused(403, "cannot list", bucket, user, prefix="own/", as_of="2030-01-01T00:00:00Z")
        self.refused(403, 'cannot read "own/secret/b"', bucket, user, prefix="own/")
        self.assertEqual(self.contents(bucket, user, prefix="other/", name="c"), {"c": b"c"})
        stranger = self.new_user(self.new_tenant() + "/stranger", allow("s3:*"))
        self.refused(403, "cannot list", bucket, stranger)

        def denials() -> set[tuple[str, str]]:
            lines = map(json.loads, self.log.read_text().split("\n")[:-1])
            return {(each["action"], each["resource"]) for each in lines
                    if each.get("key") == user.key[0] and each["status"] == 403}

        eventually(lambda: denials() >= {("s3:ListBucket", bucket), ("s3:GetObject", f"{bucket}/own/secret/b")})

    def test_a_late_failure_never_looks_like_a_complete_archive(self) -> None:
        inner = io.BytesIO()
        with zipfile.ZipFile(inner, "w") as archive:
            archive.writestr("inner", os.urandom(MIB))
        bucket = self.filled({"a.zip": inner.getvalue(), "b": b"denied"})
        user = self.new_user("late", allow("s3:*"), allow("s3:GetObject", Effect="Deny", Resource="arn:aws:s3:::*/b"))
        with self.assertRaises(http.client.IncompleteRead) as caught:
            self.get(bucket, user)
        received = caught.exception.partial
        self.assertIn(b'cannot read "b"', received.splitlines()[-1])
        self.assertFalse(zipfile.is_zipfile(io.BytesIO(received)))
        self.assertNotEqual(self.unzip(received)[0], 0)

    def test_a_rate_limit_slows_an_archive_and_does_not_end_it(self) -> None:
        objects = {str(number): b"x" for number in range(8)}
        bucket, user = self.filled(objects), self.new_user("slow", "readwrite")
        self.expect(204, None, "PUT", "/v1/quotas?user=slow&requests_per_s=2")
        self.spread()
        self.assertEqual(self.contents(bucket, user), objects)
        self.assertRegex(self.send(None, "GET", "/metrics")[1].decode(), r"\ndrumlin_rate_refusals_total [1-9]")


@needs_large_bodies
class Memory(WithArchives):
    def memory(self, field: str) -> int:
        found = re.search(rf"{field}:\s+(\d+)", pathlib.Path(f"/proc/{self.world.nodes[0].pid()}/status").read_text())
        assert found
        return int(found[1]) << 10

    def test_the_node_does_not_hold_the_archive(self) -> None:
        body = os.urandom(96 * MIB)
        bucket = self.filled({"first": body, "second": body})
        pathlib.Path(f"/proc/{self.world.nodes[0].pid()}/clear_refs").write_text("5")  # resets the peak
        before = self.memory("VmRSS")
        self.assertTrue(self.contents(bucket) == {"first": body, "second": body})
        self.assertLess(self.memory("VmHWM") - before, 64 * MIB)


if __name__ == "__main__":
    unittest.main()

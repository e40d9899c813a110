"""Who may not use a bucket learns nothing of it: every request of the manual is tried, on an object that exists and
on one that does not."""

import json
import os
import re
import tempfile
import time
import typing
import unittest
import urllib.error
import urllib.request

from support.users import WithUsers

ROOT = os.path.abspath(os.path.join(os.path.dirname(__file__), "..", "..", ".."))
REQUEST = re.compile(r"`([A-Z]+) (/b[^` ]*)`")
# Whether a bucket's name is taken is known to all, and preflights ask for rules alone.
OPEN = {("PUT", "/b"), ("OPTIONS", "/b/k")}


def requests_of_the_manual() -> list[tuple[str, str]]:
    with open(os.path.join(ROOT, "docs", "S3.md"), encoding="utf-8") as file:
        page = file.read()
    operations = next(part for part in page.split("## Operations")[1].split("\n\n") if part.startswith("|"))
    found = set(REQUEST.findall(operations))
    settings = set(re.findall(r"`\?([A-Za-z-]+)`", page.split("### What is not configured")[1].split("\n#")[0]))
    found |= {(method, f"/b?{name}") for name in settings for method in ("GET", "PUT", "DELETE")}
    return sorted(found - OPEN)


class Outsiders(WithUsers):
    NODES = 1

    def answer(self, user: str | None, method: str, path: str, **headers: str) -> tuple[int, str]:
        key, secret = self.keys[user] if user else (None, None)
        given = {name.replace("_", "-"): value for name, value in headers.items()}
        signed = self.world.signed(method, path, b"", given, key, secret) if user else given
        request = urllib.request.Request(self.world.nodes[0].s3 + path, method=method, headers=signed,
                                         data=b"" if method in ("PUT", "POST") else None)
        try:
            with self.world.open(request) as answer:
                return answer.status, answer.read().decode()
        except urllib.error.HTTPError as error:
            told = error.read().decode() + "".join(f"{name}: {value}\n" for name, value in error.headers.items()
                                                   if name.lower() not in ("date", "x-amz-request-id", "x-amz-id-2"))
            return error.code, re.sub(r"<(RequestId|HostId|Resource)>[^<]*", "", told)

    def test_no_request_tells_an_outsider_anything(self) -> None:
        for key in ("there", "copy"):
            self.alice.put_object(Bucket=self.name, Key=key, Body=b"a secret", Metadata={"a": "b"})
        # A user whose policy allows something else.
        self.admin("users", "create", "carol")
        self.keys["carol"] = typing.cast(tuple[str, str], tuple(
            re.findall(r"_key +(\S+)", self.admin("keys", "create", "carol"))))
        with tempfile.NamedTemporaryFile("w", suffix=".json") as file:
            allowed = {"Effect": "Allow", "Action": "s3:*", "Resource": "arn:aws:s3:::elsewhere/*"}
            json.dump({"Statement": allowed}, file)
            file.flush()
            self.admin("policy", "put", "elsewhere", file.name)
        self.admin("policy", "attach", "elsewhere", "--user", "carol")
        time.sleep(1)
        asked = requests_of_the_manual()
        self.assertGreater(len(asked), 60)
        for method, path in asked:
            for user in ("bob", "carol", None):
                with self.subTest(f"{method} {path}", by=user):
                    seen = []
                    for key in ("there", "where"):
                        place = path.replace("/b", "/" + self.name, 1).replace("/k", "/" + key, 1)
                        seen.append(self.answer(user, method, place.replace("=N", "=1").replace("=ID", "=u1")))
                    self.assertEqual(seen[0], seen[1])
                    self.assertGreaterEqual(seen[0][0], 400)
                    self.assertNotEqual(seen[0][0], 404)
        self.assertEqual(self.read(self.alice, "there"), b"a secret")

    def test_nor_does_a_copy_or_a_condition(self) -> None:
        self.alice.put_object(Bucket=self.name, Key="there", Body=b"a secret")
        self.bob.create_bucket(Bucket=self.name + "-bob")
        tag = self.alice.head_object(Bucket=self.name, Key="there")["ETag"]
        conditions: list[dict[str, typing.Any]] = [{}, {"If_Match": tag}, {"If_None_Match": "*"}]
        for more in conditions:
            copies = [self.answer("bob", "PUT", f"/{self.name}-bob/k", x_amz_copy_source=f"/{self.name}/{key}")
                      for key in ("there", "where")]
            writes = [self.answer("bob", "PUT", f"/{self.name}/{key}", **more) for key in ("there", "where")]
            for seen in (copies, writes):
                self.assertEqual(seen[0], seen[1])
                self.assertEqual(seen[0][0], 403)
        self.assertEqual(self.bob.list_objects_v2(Bucket=self.name + "-bob")["KeyCount"], 0)

    def test_nor_does_a_delete_marker(self) -> None:
        self.alice.put_bucket_versioning(Bucket=self.name, VersioningConfiguration={"Status": "Suspended"})
        self.alice.put_object(Bucket=self.name, Key="there", Body=b"a secret")
        self.alice.delete_object(Bucket=self.name, Key="there")
        self.bob.create_bucket(Bucket=self.name + "-bob")
        self.assertEqual(self.answer("alice", "GET", f"/{self.name}/there?versionId=null")[0], 405)
        versions = [f"/{self.name}/{key}?versionId=null" for key in ("there", "where")]
        pairs = [[self.answer(user, method, version + more) for version in versions]
                 for user in ("bob", None) for method, more in (("GET", ""), ("HEAD", ""), ("GET", "&tagging="))]
        pairs.append([self.answer("bob", "PUT", f"/{self.name}-bob/k", x_amz_copy_source=each) for each in versions])
        for seen in pairs:
            self.assertEqual(seen[0], seen[1])
            self.assertEqual(seen[0][0], 403)


if __name__ == "__main__":
    unittest.main()

"""`drumlin import --from-s3 --iam`, from a real MinIO."""

import concurrent.futures
import datetime
import io
import pathlib
import random
import subprocess
import sys
import threading
import unittest
from collections.abc import Callable
from typing import Any

from support.from_minio import SECRET, FromMinio, allowed, statement
from support.minio import MC, MINIO, Json, clean_environment, skip_without
from support.program import run_drumlin
from support.world import BINARY, REGION

AWS = str(pathlib.Path(sys.executable).with_name("aws"))
MIB = 1 << 20


def versions(s3: Any, bucket: str) -> list[tuple[Any, ...]]:
    found: list[tuple[Any, ...]] = []
    for page in s3.get_paginator("list_object_versions").paginate(Bucket=bucket):
        found += [(each["Key"], each["VersionId"], each["LastModified"], each["IsLatest"], each.get("ETag"))
                  for each in page.get("Versions", []) + page.get("DeleteMarkers", [])]
    return sorted(found)


class Objects(FromMinio):
    def tool(self, environment: dict[str, str], *command: str) -> str:
        done = subprocess.run(command, env=environment, cwd=self.directory, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, timeout=120, check=False)
        self.assertEqual(done.returncode, 0, done.stdout)
        return done.stdout

    def fill(self) -> None:
        self.source.create_bucket(Bucket="files")
        self.source.put_object(Bucket="files", Key="k", Body=b"k")
        (self.directory / "tree").mkdir()
        for name, size in (("small ü+", 10), ("large", 2 * MIB), ("parts", 9 * MIB)):
            (self.directory / "tree" / name).write_bytes(random.Random(size).randbytes(size))
        self.tool(self.minio.environment(), AWS, "s3", "sync", "tree", "s3://files/tree")
        self.tool(self.minio.environment(), AWS, "s3", "sync", "s3://files/tree", "fetched")

        self.source.create_bucket(Bucket="history")
        self.source.put_object(Bucket="history", Key="0", Body=b"before versioning")
        self.source.put_bucket_versioning(Bucket="history", VersioningConfiguration={"Status": "Enabled"})
        self.source.upload_fileobj(io.BytesIO(bytes(9 * MIB)), "history", "0")
        self.source.delete_object(Bucket="history", Key="0")

        self.source.create_bucket(Bucket="locked", ObjectLockEnabledForBucket=True)
        self.until = datetime.datetime.now(datetime.UTC).replace(microsecond=0) + datetime.timedelta(days=1)
        self.locked = self.source.put_object(Bucket="locked", Key="k", Body=b"evidence", ObjectLockMode="COMPLIANCE",
                                             ObjectLockRetainUntilDate=self.until)["VersionId"]
        self.source.put_object(Bucket="locked", Key="k", Body=b"later", ObjectLockLegalHoldStatus="ON")

    def write(self, stop: threading.Event) -> None:
        s3 = self.as_user(self.minio.url, "app")
        chance = random.Random(1)
        for number in range(5000):
            name = {"Bucket": chance.choice(["files", "history"]), "Key": str(chance.randrange(30))}
            if chance.random() < 0.25:
                s3.delete_object(**name)
            else:
                s3.put_object(**name, Body=chance.randbytes(50))
            if stop.wait(0.02) and number >= 50:
                return

    def test_minio_is_refused_as_the_target(self) -> None:
        self.source.create_bucket(Bucket="photos")
        done = run_drumlin("import", "--from-s3", f"http://localhost:{self.minio.port}", "--bucket", "photos",
                           "--port", str(self.minio.port), cwd=self.directory,
                           env={**self.minio.environment(), **self.minio.variables})
        self.assertEqual(done.returncode, 1, done.stderr)
        self.assertIn("is a MinIO", done.stderr)

    def test_a_move_under_writes(self) -> None:
        self.fill()
        self.add_user("app", "readwrite")
        self.export()
        stop = threading.Event()
        with concurrent.futures.ThreadPoolExecutor() as pool:
            writer = pool.submit(self.write, stop)
            try:
                process = self.start("--iam", "iam.zip", "--follow", "--delete", "--interval", "1")
                assert process.stdout
                # The second report comes from the passes that follow the first.
                for _ in range(2):
                    self.assertTrue(any("s behind the source" in line for line in process.stdout))
            finally:
                stop.set()
            writer.result()
        process.terminate()
        output = self.finish(process)
        self.assertIn("verified (metadata)", output)
        self.assertIn("not copied: root's key", output)
        self.assertNotRegex(output, "the (dates|ids) of")

        app = self.as_user(self.world.nodes[0].s3, "app")
        for bucket in ("files", "history", "locked"):
            self.assertEqual(versions(app, bucket), versions(self.source, bucket))
        for key, version, _, _, etag in versions(self.source, "history"):
            if etag:
                name = {"Bucket": "history", "Key": key, "VersionId": version}
                copy, original = (s3.get_object(**name) for s3 in (app, self.source))
                self.assertEqual((copy["LastModified"], copy["VersionId"], copy["Body"].read()),
                                 (original["LastModified"], version, original["Body"].read()))
        locked = {"Bucket": "locked", "Key": "k", "VersionId": self.locked}
        self.assertEqual(app.head_object(**locked)["ObjectLockRetainUntilDate"], self.until)
        self.assertFalse(allowed(app.delete_object, **locked))

        as_app = {**self.world.environment(), "AWS_ACCESS_KEY_ID": "app", "AWS_SECRET_ACCESS_KEY": SECRET + "app"}
        self.assertEqual(self.tool(as_app, AWS, "s3", "sync", "tree", "s3://files/tree"), "")
        self.assertEqual(self.tool(as_app, AWS, "s3", "sync", "s3://files/tree", "fetched"), "")
        remotes = {**clean_environment(), "RCLONE_CONFIG": "/dev/null"}
        for remote, url in (("OLD", self.minio.url), ("NEW", self.world.nodes[0].s3)):
            remotes |= {f"RCLONE_CONFIG_{remote}_{name}": value for name, value in (
                ("TYPE", "s3"), ("PROVIDER", "Other"), ("ENDPOINT", url), ("REGION", REGION),
                ("ACCESS_KEY_ID", "app"), ("SECRET_ACCESS_KEY", SECRET + "app"))}
        self.assertIn(" 0 differences found", self.tool(remotes, "rclone", "check", "old:files", "new:files"))
        # Unlike the check, this compares dates.
        self.assertNotIn("Skipped", self.tool(remotes, "rclone", "sync", "--dry-run", "old:files", "new:files"))


class Users(FromMinio):
    def rights(self, url: str, key: str) -> set[str]:
        """The requests that the key may make. None of them changes what a later one finds."""
        s3 = self.as_user(url, key)
        gone = {"VersionId": "00000000-0000-4000-8000-000000000001"}
        tags = {"Tagging": {"TagSet": [{"Key": "a", "Value": "b"}]}}
        calls: dict[str, tuple[Callable[..., Any], Json]] = {"create": (s3.create_bucket, {"Bucket": "new-" + key})}
        for bucket in ("files", "other"):
            for name in ("list_objects_v2", "list_object_versions", "get_bucket_versioning", "delete_bucket_policy"):
                calls[f"{name} {bucket}"] = getattr(s3, name), {"Bucket": bucket}
        calls["list home"] = s3.list_objects_v2, {"Bucket": "files", "Prefix": "home/carol/"}
        for path, version in self.versions.items():
            named = dict(zip(("Bucket", "Key"), path.split("/", 1), strict=True))
            new = {**named, "Key": named["Key"] + ".new"}
            calls |= {f"get {path}": (s3.get_object, named),
                      f"get version {path}": (s3.get_object, {**named, "VersionId": version}),
                      f"tag version {path}": (s3.put_object_tagging, {**named, "VersionId": version, **tags}),
                      f"put {path}": (s3.put_object, {**new, "ACL": "private"}),
                      f"delete {path}": (s3.delete_object, new),
                      f"delete version {path}": (s3.delete_object, {**named, **gone})}
        return {name for name, (call, parameters) in calls.items() if allowed(call, **parameters)}

    def test_the_same_keys_have_the_same_rights(self) -> None:
        self.versions = {}
        for bucket in ("files", "other"):
            self.source.create_bucket(Bucket=bucket)
            self.source.put_bucket_versioning(Bucket=bucket, VersioningConfiguration={"Status": "Enabled"})
        for path in ("files/k", "files/home/carol/k", "files/secret/k", "other/k"):
            bucket, key = path.split("/", 1)
            self.versions[path] = self.source.put_object(Bucket=bucket, Key=key, Body=b"x")["VersionId"]
        policies = {
            "files": [statement("Allow", "s3:*", "files/*")],
            "careful": [statement("Deny", "s3:GetObject", "files/secret/*"),
                        statement("Deny", "s3:DeleteObjectVersion", "*"),
                        statement("Deny", "s3:ListBucket*", "other/*")],
            "home": [statement("Allow", "s3:GetObject s3:PutObject s3:DeleteObject", "files/home/${aws:username}/*"),
                     statement("Allow", "s3:ListBucket", "files",
                               Condition={"StringLike": {"s3:prefix": "home/${aws:userid}/*"}})],
            "by-version": [statement("Allow", "s3:GetObjectVersion s3:DeleteObjectVersion", "other/*")],
            "no-deletes": [statement("Allow", "s3:Get* s3:Put* s3:List*", "other*")],
            "sso": [statement("Allow", "s3:*", "*", Condition={"StringEquals": {"jwt:email": "a@example.com"}})],
        }
        for name, statements in policies.items():
            self.admin("policy", "create", "s", name, self.policy_file(*statements))
        users = {"nobody": [], "reader": ["readonly"], "writer": ["writeonly"], "boss": ["consoleAdmin"],
                 "alice": ["files"], "bob": ["readwrite"], "carol": ["home"], "dave": ["by-version", "sso"],
                 "erin": ["no-deletes"], "idle": [], "off": ["readwrite"]}
        for name, attached in users.items():
            self.add_user(name, *attached)
        self.add_user("odd~name", "readwrite")
        for group, policy, member in (("careful team", "careful", "bob"), ("former", "readwrite", "idle")):
            self.admin("group", "add", "s", group, member)
            self.admin("policy", "attach", "s", policy, "--group", group)
        self.admin("group", "disable", "s", "former")
        tomorrow = datetime.datetime.now(datetime.UTC) + datetime.timedelta(days=1)
        keys = [f"carol{i}" for i in range(4)]
        for key in keys:
            self.add_key("carol", key)
        self.add_key("minioadmin", "of-root")
        self.add_key("off", "of-off")
        self.add_key("bob", "revoked")
        self.add_key("bob", "expiring", "--expiry", tomorrow.strftime("%Y-%m-%dT%H:%M:%SZ"))
        narrow = self.policy_file(statement("Allow", "s3:GetObject s3:ListBucket", "files/home/*", "files/secret/*",
                                            "other", "other/*"), statement("Allow", "s3:PutObject", "*"))
        for parent in ("alice", "bob", "carol", "minioadmin"):
            self.add_key(parent, "narrow-" + parent, "--policy", narrow)
            keys.append("narrow-" + parent)
        self.admin("user", "svcacct", "disable", "s", "revoked")
        self.admin("user", "disable", "s", "off")
        self.export()

        output = self.finish(self.start("--iam", "iam.zip"), code=1)
        self.assertIn("verified", output)
        for lost in ("the key odd~name: an access key has", "the policies of the group former, which is disabled",
                     "of the policy sso: an Allow with the condition StringEquals jwt:email"):
            self.assertIn("not copied: " + lost, output)
        self.wait_until(lambda: self.may_read("reader"))
        found = {}
        for key in [*users, *keys, "of-root", "of-off", "revoked", "expiring"]:
            with self.subTest(key):
                found[key] = self.rights(self.minio.url, key)
                self.assertEqual(self.rights(self.world.nodes[0].s3, key), found[key])
        self.assertEqual({key for key, rights in found.items() if not rights},
                         {"nobody", "idle", "off", "of-off", "revoked"})

        # MinIO ignores ACLs, and has no namespaces.
        bob = self.as_user(self.world.nodes[0].s3, "bob")
        self.assertFalse(allowed(bob.put_object, Bucket="files", Key="k", ACL="public-read"))
        for key, command, code in (("boss", "admin users list", 0), ("of-root", "admin users list", 0),
                                   ("bob", "admin users list", 1), ("narrow-minioadmin", "admin users list", 1),
                                   ("bob", "kv create values", 1)):
            done = subprocess.run(
                [BINARY, *command.split(), "--config", self.world.nodes[0].config], capture_output=True, check=False,
                env={**clean_environment(), "DRUMLIN_AUTH_ACCESS_KEY": key, "DRUMLIN_AUTH_SECRET_KEY": SECRET + key})
            self.assertEqual(done.returncode, code, (key, command, done.stderr))


class Repeats(FromMinio):
    def setUp(self) -> None:
        super().setUp()
        self.source.create_bucket(Bucket="files")
        self.source.put_object(Bucket="files", Key="k", Body=b"x")
        self.add_user("alice", "readonly")

    def test_a_newer_archive_takes_rights_away(self) -> None:
        self.add_user("bob", "readonly")
        for key in ("limited", "ending", "ended"):
            self.add_key("alice", key)
        self.export()
        self.finish(self.start("--iam", "iam.zip"))
        self.wait_until(lambda: all(map(self.may_read, ("alice", "bob", "limited", "ending", "ended"))))
        self.assertNotIn("user", self.finish(self.start("--iam", "iam.zip")))
        self.admin("user", "remove", "s", "bob")
        self.admin("user", "svcacct", "edit", "s", "limited", "--policy",
                   self.policy_file(statement("Allow", "s3:GetObject", "other/*")))
        self.export()
        # MinIO sets no expiry within the next 15 minutes.
        soon = datetime.datetime.now(datetime.UTC) + datetime.timedelta(seconds=5)
        self.edit_export("svcaccts.json", lambda all_keys: {
            **all_keys, "ending": {**all_keys["ending"], "expiration": soon.isoformat()},
            "ended": {**all_keys["ended"], "expiration": "2020-01-01T00:00:00Z"},
            "foreign": {**all_keys["ended"], "parent": "uid=x,dc=example"}})
        output = self.finish(self.start("--iam", "iam.zip"), code=1)
        self.assertIn("not copied: the key ended, which has expired", output)
        self.assertIn("not copied: the key foreign: its parent uid=x,dc=example is not a user", output)
        self.wait_until(lambda: not any(map(self.may_read, ("bob", "limited", "ending", "ended"))))
        self.assertTrue(self.may_read("alice"))

    def test_policies_that_this_minio_cannot_export(self) -> None:
        self.source.put_object(Bucket="files", Key="secret", Body=b"x")
        everything = statement("Allow", "s3:*", "*")
        only_reads = {"NotAction": ["s3:Put*", "s3:Delete*"], "Resource": ["arn:aws:s3:::files/*"]}
        # Each allows reading "k", and neither reading "secret" nor writing.
        hidden = statement("Deny", "s3:GetObject", "files/secret")
        policies = {
            "not-action": [{"Effect": "Allow", **only_reads}, hidden],
            "deny-others": [everything, hidden, {"Effect": "Deny", "NotAction": "s3:Get*", "Resource": "*"}],
            "not-resource": [{"Effect": "Allow", "Action": "s3:GetObject", "NotResource": "arn:aws:s3:::*/secret"}],
            "unknown-key": [everything, hidden,
                            statement("Deny", "s3:PutObject", "*", Condition={"StringEquals": {"ldap:user": "x"}})],
            "unknown-variable": [everything, hidden, statement("Deny", "s3:PutObject", "${jwt:sub}/*")],
        }
        # The denial of one that is too large must not get lost.
        large = [statement("Allow", "s3:*", "*", Condition={"StringEquals": {"aws:Referer": str(number)}})
                 for number in range(300)] + [hidden]
        self.export()
        self.edit_export("policies.json", lambda old: old | {
            name: {"Statement": statements} for name, statements in (policies | {"large": large}).items()})
        self.edit_export("users.json", lambda old: old | {
            name: {"secretKey": SECRET + name, "status": "enabled"} for name in [*policies, "large"]})
        self.edit_export("user_mappings.json", lambda old: old | {"large": {"policy": "large,readwrite"}} | {
            name: {"policy": name + ",deleted"} for name in policies})
        self.assertIn("of the policy large: all rights", self.finish(self.start("--iam", "iam.zip"), code=1))
        self.wait_until(lambda: all(map(self.may_read, policies)))
        for name in [*policies, "large"]:
            s3 = self.as_user(self.world.nodes[0].s3, name)
            self.assertFalse(allowed(s3.get_object, Bucket="files", Key="secret"), name)
            self.assertFalse(allowed(s3.put_object, Bucket="files", Key="k"), name)

    def test_users_of_the_target_and_bad_archives(self) -> None:
        for words in ("users create alice", "keys create alice --access-key own --secret-key -"):
            run_drumlin("admin", *words.split(), node=self.world.nodes[0], input=SECRET + "own", check=True)
        self.export()
        self.assertIn("With --overwrite it would delete key own of user alice; attach policy minio-readonly",
                      self.finish(self.start("--iam", "iam.zip"), code=1))
        self.assertEqual(self.target.list_buckets()["Buckets"], [])
        self.finish(self.start("--iam", "iam.zip", "--overwrite"))
        self.wait_until(lambda: self.may_read("alice"))

        whole = (self.directory / "iam.zip").read_bytes()
        for damaged in (b"", whole[:-30], whole[:80] + bytes(8) + whole[88:], whole[100:]):
            (self.directory / "bad.zip").write_bytes(damaged)
            self.assertIn("bad.zip: it is not a ZIP archive", self.finish(self.start("--iam", "bad.zip"), code=1))
        self.edit_export("groups.json", lambda _: None)
        self.assertIn("it lacks iam-assets/groups.json", self.finish(self.start("--iam", "iam.zip"), code=1))
        self.assertIn("missing.zip", self.finish(self.start("--iam", "missing.zip"), code=1))


if __name__ == "__main__":
    skip_without(MINIO, MC)
    unittest.main()

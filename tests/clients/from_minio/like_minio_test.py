"""The same commands of mc, aws and boto3 against a real MinIO, and against a Drumlin that is started in the same way.

Each script notes its answers. They must be equal, except for those in DIFFERENCES, which docs/MOVING.md lists."""

import concurrent.futures
import datetime
import json
import os
import pathlib
import subprocess
import sys
import typing
import unittest
import urllib.error
import urllib.request

import botocore.exceptions
from support.minio import MC, MINIO, ROOT_USER, DrumlinAsMinio, Json, Minio, Server, skip_without
from support.world import ROOT

AWS = os.path.join(os.path.dirname(sys.executable), "aws")
SECRET = "a-secret"
# Fields that hold times, random ids, the server's address or free text.
VOLATILE = {"ResponseMetadata", "LastModified", "lastModified", "CreationDate", "Initiated", "UploadId", "Owner",
            "Initiator", "url", "updatedAt", "NextContinuationToken", "NextVersionIdMarker"}
# The name of a note, and the words with which docs/MOVING.md describes the difference.
DIFFERENCES: dict[str, str] = {
    f"mc admin accesskey create bob --access-key by-bob --secret-key {SECRET}": "a user's own access keys",
    "mc admin user remove s bob": "removing a user who has created a bucket",
    "mc admin policy create s single single.json": "single `admin:` actions",
    "a member of a disabled group, by its own policy": "a member of a disabled group",
    "a new user: list buckets": "an empty list",
    "mc mb s/site again": "creating one's own bucket again",
    "create an existing bucket": "creating one's own bucket again",
    "delete a locked version": "deleting a locked version",
    "suspend with locks": "suspending the versioning",
    "an object with the ACL public-read": "publishes the object",
    "list below an object": "missing in listings",
}


def steady(value: typing.Any) -> typing.Any:
    """Without what differs between two runs."""
    if isinstance(value, dict):
        return {name: "an id" if name.lower() == "versionid" and each not in ("null", "") else steady(each)
                for name, each in value.items() if name not in VOLATILE}
    if isinstance(value, list):
        return [steady(each) for each in value]
    return value.read() if hasattr(value, "read") else value


def statement(actions: list[str], *paths: str, **more: typing.Any) -> Json:
    return {"Effect": "Allow", "Action": actions, "Resource": ["arn:aws:s3:::" + path for path in paths], **more}


class Script:
    """Runs commands against one server, and notes the answers."""

    def __init__(self, server: Server) -> None:
        self.server = server
        self.s3 = server.s3()
        self.notes: dict[str, typing.Any] = {}

    def note(self, name: str, answer: typing.Any) -> None:
        while name in self.notes:
            name += " again"
        self.notes[name] = steady(answer)

    def file(self, name: str, content: str) -> None:
        path = self.server.directory / name
        path.parent.mkdir(exist_ok=True)
        path.write_text(content)
        os.utime(path, (1e9, 1e9))  # a file of the current second could seem newer than its copy

    def policy_file(self, name: str, *statements: Json) -> None:
        self.file(name, json.dumps({"Version": "2012-10-17", "Statement": list(statements)}))

    def mc(self, command: str, pick: typing.Callable[[Json], typing.Any] = lambda message: message) -> None:
        """Notes the messages in any order. Of a failure it notes the server's code."""
        done = self.server.mc.run("--json", *command.split(), cwd=self.server.directory)
        messages = [json.loads(line) for line in done.stdout.splitlines() if line]
        if done.returncode != 0:
            self.note("mc " + command, ("fails", messages[-1]["error"]["cause"]["error"].get("Code")))
        else:
            self.note("mc " + command, sorted((steady(pick(each)) for each in messages), key=str))

    def aws(self, command: str) -> None:
        done = subprocess.run([sys.executable, AWS, *command.split()], env=self.server.environment(), text=True,
                              cwd=self.server.directory, capture_output=True, timeout=120, check=False)
        self.note("aws " + command, (done.returncode, sorted(done.stdout.splitlines())))

    def call(self, name: str, method: typing.Callable[..., Json], *fields: str, **parameters: typing.Any) -> Json:
        """Notes these fields of the result, or the error."""
        try:
            result = method(**parameters)
        except botocore.exceptions.ClientError as error:
            self.note(name, (error.response["ResponseMetadata"]["HTTPStatusCode"], error.response["Error"]["Code"]))
            return {}
        self.note(name, {field: result.get(field) for field in fields})
        return result

    def fetch(self, name: str, url: str) -> None:
        try:
            with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url, timeout=30) as response:
                self.note(name, response.read())
        except urllib.error.HTTPError as error:
            self.note(name, error.code)

    def rights(self, name: str, key: str, bucket: str, secret: str = SECRET) -> None:
        """Notes what a key may do. The bucket has the object `k`."""
        s3 = self.server.s3(key, secret)
        self.call(name + ": get", s3.get_object, "Body", Bucket=bucket, Key="k")
        self.call(name + ": list", s3.list_objects_v2, Bucket=bucket)
        self.call(name + ": put", s3.put_object, Bucket=bucket, Key="new", Body=b"")
        self.call(name + ": delete", s3.delete_object, Bucket=bucket, Key="new")
        self.call(name + ": versioning", s3.get_bucket_versioning, Bucket=bucket)
        if self.call(name + ": create a bucket", s3.create_bucket, Bucket=bucket + "-own"):
            self.s3.delete_bucket(Bucket=bucket + "-own")

    def bucket_with_object(self, name: str) -> None:
        self.s3.create_bucket(Bucket=name)
        self.s3.put_object(Bucket=name, Key="k", Body=b"v")


def users_and_policies(s: Script) -> None:
    s.bucket_with_object("app")
    s.policy_file("app.json", statement(["s3:GetObject", "s3:PutObject", "s3:ListBucket"], "app/*"))
    s.mc("admin info s", lambda m: (m["info"]["mode"], [each["state"] for each in m["info"]["servers"]]))
    s.mc("admin user info s alice")
    s.mc("admin user add s alice short")
    s.mc(f"admin user add s {ROOT_USER} {SECRET}")
    s.mc(f"admin user add s alice {SECRET}")
    s.rights("a new user", "alice", "app")
    s.call("a new user: list buckets", s.server.s3("alice", SECRET).list_buckets, "Buckets")
    s.mc("admin policy create s app app.json")
    s.policy_file("acl.json", statement(["s3:PutObject", "s3:PutObjectAcl"], "app/*"))
    s.mc("admin policy create s acl acl.json")
    s.policy_file("versions.json", statement(["s3:GetObjectVersion", "s3:DeleteObjectVersion"], "app/*"))
    s.mc("admin policy create s versions versions.json")
    s.mc("admin policy list s", lambda m: m["policy"])
    s.mc("admin policy info s app", lambda m: [  # MinIO has the actions in a random order
        {**each, "Action": sorted(each["Action"])} for each in m["policyInfo"]["Policy"]["Statement"]])
    s.mc("admin policy info s none")
    s.mc("admin policy attach s none --user alice")
    s.mc("admin policy attach s app --user nobody")
    for policy in ("readonly", "writeonly", "readwrite", "consoleAdmin", "diagnostics", "app"):
        s.mc(f"admin policy attach s {policy} --user alice")
        s.rights(policy, "alice", "app")
        s.mc(f"admin policy detach s {policy} --user alice")
    s.rights("all detached", "alice", "app")
    s.mc("admin policy detach s app --user alice")
    s.mc("admin policy attach s app readonly --user alice")
    s.mc("admin policy attach s app --user alice")
    s.mc("admin user policy s alice", lambda m: m["Version"])
    s.mc("admin policy remove s app")
    s.mc("admin user disable s alice")
    s.rights("disabled", "alice", "app")
    s.mc("admin user list s")
    s.mc("admin user enable s alice")
    s.mc("admin user add s alice another-secret")
    s.mc("admin user info s alice")
    s.rights("the old secret", "alice", "app")
    s.rights("the new secret", "alice", "app", "another-secret")
    s.mc("admin user remove s alice")
    s.mc("admin user remove s alice")
    s.rights("removed", "alice", "app", "another-secret")
    s.mc("admin policy remove s app")
    s.mc("admin policy remove s app")


def groups_and_keys(s: Script) -> None:
    s.bucket_with_object("team")
    s.mc(f"admin user add s bob {SECRET}")
    s.mc("admin group add s team nobody")
    s.mc("admin group add s team bob")
    s.mc("admin policy attach s readwrite --group team")
    s.mc("admin group list s")
    s.mc("admin group info s team")
    s.mc("admin group info s none")
    s.mc("admin user info s bob")
    s.rights("a member", "bob", "team")
    for command, key in (("user svcacct add s bob", "bobs-key"), (f"user svcacct add s {ROOT_USER}", "roots-key"),
                         ("accesskey create s bob", "bobs-other")):
        s.mc(f"admin {command} --access-key {key} --secret-key {SECRET}")
        s.rights(key, key, "team")
        s.mc(f"admin user svcacct info s {key}", lambda m: (m["parentUser"], m["accountStatus"]))
    s.mc(f"admin user svcacct add s bob --access-key bobs-key --secret-key {SECRET}")
    s.mc("admin user svcacct list s bob")
    s.mc(f"admin user svcacct list s {ROOT_USER}")
    s.mc("admin user list s")
    s.mc("admin user svcacct disable s bobs-key")
    s.rights("a disabled key", "bobs-key", "team")
    s.mc("admin user svcacct enable s bobs-key")
    s.mc("admin user svcacct edit s bobs-key --secret-key another-secret")
    s.rights("an edited key", "bobs-key", "team", "another-secret")
    s.mc("admin user svcacct remove s bobs-key")
    s.mc("admin user svcacct info s bobs-key")
    s.mc(f"admin user svcacct add s bob --access-key named --secret-key {SECRET} --name label")
    s.server.mc.alias("bob", s.server.url, "bob", SECRET)
    s.mc("admin user list bob")
    s.mc(f"admin accesskey create bob --access-key by-bob --secret-key {SECRET}")
    s.server.s3("bob", SECRET).create_bucket(Bucket="made-by-bob")
    s.policy_file("single.json", {"Effect": "Allow", "Action": ["admin:CreateUser"]})
    s.mc("admin policy create s single single.json")
    s.mc("admin group disable s team")
    s.mc("admin group info s team", lambda m: m["groupStatus"])
    s.call("a member of a disabled group", s.server.s3("bob", SECRET).get_object, Bucket="team", Key="k")
    s.mc("admin policy attach s readonly --user bob")
    s.call("a member of a disabled group, by its own policy", s.server.s3("bob", SECRET).get_object, Bucket="team",
           Key="k")
    s.mc("admin policy detach s readonly --user bob")
    s.mc("admin group enable s team")
    s.rights("a member of an enabled group", "bob", "team")
    s.mc("admin group disable s no-group")
    s.mc("admin group remove s team")
    s.mc("admin group remove s team bob")
    s.rights("a former member", "bob", "team")
    s.mc("admin group remove s team")
    s.mc("admin user remove s bob")


def commands_of_mc(s: Script) -> None:
    s.file("site/index.html", "<p>")
    s.file("site/a b+c.txt", "text")
    s.mc("ready s", lambda m: m["healthy"])
    s.mc("mb s/site")
    for command in ("info s/site", "set s/site --size 1GiB", "info s/site", "clear s/site", "info s/site",
                    "set s/missing --size 1GiB", "info s/missing"):
        s.mc("quota " + command)
    s.mc("mb s/site")
    s.mc("mb --ignore-existing s/site")
    s.mc("mirror site s/site/www", lambda m: m["status"])
    s.mc("ls --recursive s/site")
    s.mc("stat s/site/www/index.html")
    s.mc("du s/site")
    s.mc("diff site s/site/www")
    s.fetch("a private object", s.server.url + "/site/www/index.html")
    s.mc("anonymous set download s/site/www")
    s.mc("anonymous get s/site/www", lambda m: m["permission"])
    s.fetch("a public object", s.server.url + "/site/www/index.html")
    s.mc("anonymous set none s/site/www")
    s.fetch("a private object", s.server.url + "/site/www/index.html")
    s.mc("tag set s/site/www/index.html a=b", lambda m: m["status"])
    s.mc("tag list s/site/www/index.html", lambda m: m["tagset"])
    s.mc("version enable s/site")
    s.mc("version info s/site")
    s.mc("ilm rule add --expire-days 7 --prefix tmp/ s/site", lambda m: m["status"])
    s.mc("ilm rule list s/site", lambda m: [{**rule, "ID": ""} for rule in m["config"]["Rules"]])
    s.mc("rm s/site/www/index.html", lambda m: (m["key"], m["deleteMarker"]))
    s.mc("undo s/site/www/index.html", lambda m: m["status"])
    s.mc("ls --versions --recursive s/site")
    s.mc("rb s/site")
    s.mc("rb --force s/site")
    s.mc("mb --with-lock s/locked")
    s.mc("retention set --default governance 1d s/locked")
    s.mc("retention info --default s/locked")


def commands_of_aws(s: Script) -> None:
    s.file("tree/one", "1")
    s.file("tree/two words", "22")
    s.aws("s3 mb s3://synced")
    s.aws("s3 sync --no-progress tree s3://synced/tree")
    s.aws("s3 sync --no-progress tree s3://synced/tree")
    s.aws("s3api list-objects-v2 --bucket synced --query Contents[].[Key,Size,ETag] --output text")
    s.aws("s3 rb --force s3://synced")


def objects(s: Script) -> None:
    s3, b = s.s3, "objects"
    s.call("a missing bucket", s3.list_objects_v2, Bucket=b)
    s.call("a bad name", s3.create_bucket, Bucket="Bad_Name")
    s.call("create", s3.create_bucket, "Location", Bucket=b)
    s.call("create an existing bucket", s3.create_bucket, Bucket=b)
    s.call("location", s3.get_bucket_location, "LocationConstraint", Bucket=b)
    for kind in ("policy", "tagging", "lifecycle_configuration", "encryption", "cors", "versioning"):
        s.call("no " + kind, getattr(s3, "get_bucket_" + kind), "Status", Bucket=b)
    etag = s.call("put", s3.put_object, "ETag", "ChecksumCRC32", Bucket=b, Key="d/k", Body=b"0123456789",
                  ContentType="text/plain", CacheControl="no-cache", Metadata={"a": "b"}, Tagging="t=u")["ETag"]
    s.call("get", s3.get_object, "Body", "ContentType", "CacheControl", "Metadata", "TagCount", Bucket=b, Key="d/k")
    s.call("a range", s3.get_object, "Body", "ContentRange", Bucket=b, Key="d/k", Range="bytes=-3")
    s.call("a bad range", s3.get_object, Bucket=b, Key="d/k", Range="bytes=20-")
    s.call("not modified", s3.get_object, Bucket=b, Key="d/k", IfNoneMatch=etag)
    s.call("a missing key", s3.get_object, Bucket=b, Key="none")
    s.call("put if absent", s3.put_object, Bucket=b, Key="d/k", Body=b"", IfNoneMatch="*")
    s.call("a wrong digest", s3.put_object, Bucket=b, Key="x", Body=b"x", ContentMD5="1B2M2Y8AsgTpgAmY7PhCfg==")
    s.call("put without a type", s3.put_object, Bucket=b, Key="ü +", Body=b"")
    s.call("the default type", s3.head_object, "ContentType", Bucket=b, Key="ü +")
    s.call("copy", s3.copy_object, Bucket=b, Key="copy", CopySource=b + "/d/k")
    s.call("the copy's tags", s3.get_object_tagging, "TagSet", Bucket=b, Key="copy")
    s.call("copy onto itself", s3.copy_object, Bucket=b, Key="copy", CopySource=b + "/copy")
    listing = s.call("list", s3.list_objects_v2, "CommonPrefixes", "KeyCount", "IsTruncated", Bucket=b, Delimiter="/")
    s.note("listed", [(each["Key"], each["Size"], each["ETag"], each["StorageClass"]) for each in listing["Contents"]])
    s.note("times in listings have fractions",
           any(each["LastModified"].microsecond for each in s3.list_objects_v2(Bucket=b)["Contents"]))
    s.fetch("presigned", s3.generate_presigned_url("get_object", {"Bucket": b, "Key": "d/k"}))
    upload = {"Bucket": b, "Key": "parts", "UploadId": s3.create_multipart_upload(Bucket=b, Key="parts")["UploadId"]}
    parts = [{"PartNumber": number, "ETag": s3.upload_part(**upload, PartNumber=number, Body=body)["ETag"]}
             for number, body in ((1, bytes(5 << 20)), (2, b"end"), (3, b"unused"))]
    s.call("a small part", s3.complete_multipart_upload, **upload, MultipartUpload={"Parts": parts})
    s.call("complete", s3.complete_multipart_upload, "ETag", **upload, MultipartUpload={"Parts": parts[:2]})
    s.call("a part", s3.get_object, "Body", "PartsCount", Bucket=b, Key="parts", PartNumber=2)
    s.call("delete several", s3.delete_objects, "Errors", Bucket=b, Delete={"Objects": [{"Key": "copy"}, {"Key": "x"}]})
    s.call("delete a full bucket", s3.delete_bucket, Bucket=b)
    s.call("put with an ACL", s3.put_object, Bucket=b, Key="acl", Body=b"open", ACL="public-read")
    s.fetch("an object with the ACL public-read", f"{s.server.url}/{b}/acl")
    s.call("put a key that is a prefix", s3.put_object, Bucket=b, Key="d", Body=b"")
    s.call("list below an object", s3.list_objects_v2, "KeyCount", Bucket=b, Prefix="d")


def versions_and_locks(s: Script) -> None:
    s3, k = s.s3, {"Bucket": "versions", "Key": "k"}
    s3.create_bucket(Bucket="versions", ObjectLockEnabledForBucket=True)
    until = datetime.datetime(2100, 1, 1, tzinfo=datetime.UTC)
    first = s.call("put a version", s3.put_object, "VersionId", **k, Body=b"1", ObjectLockMode="GOVERNANCE",
                   ObjectLockRetainUntilDate=until)["VersionId"]
    s.call("retention", s3.get_object_retention, "Retention", **k)
    marker = s.call("add a marker", s3.delete_object, "DeleteMarker", "VersionId", **k)["VersionId"]
    s.call("get behind a marker", s3.get_object, **k)
    s.call("get a marker", s3.get_object, **k, VersionId=marker)
    s.call("get a version", s3.get_object, "Body", **k, VersionId=first)
    s.call("list markers", s3.list_object_versions, "DeleteMarkers", Bucket="versions")
    s.call("delete a locked version", s3.delete_object, **k, VersionId=first)
    s.call("bypass a lock", s3.delete_object, **k, VersionId=first, BypassGovernanceRetention=True)
    s.call("suspend with locks", s3.put_bucket_versioning, Bucket="versions",
           VersioningConfiguration={"Status": "Suspended"})


SCRIPTS = [users_and_policies, groups_and_keys, commands_of_mc, commands_of_aws, objects, versions_and_locks]


def answers_of(server: Server) -> dict[str, typing.Any]:
    with server:
        script = Script(server)
        for each in SCRIPTS:
            each(script)
        return script.notes


class LikeMinio(unittest.TestCase):
    maxDiff = None

    def test_the_answers_differ_only_as_listed(self) -> None:
        with concurrent.futures.ThreadPoolExecutor(2) as pool:
            theirs, ours = pool.map(answers_of, (Minio(), DrumlinAsMinio()))
        self.assertEqual(list(theirs), list(ours))
        self.assertLessEqual(set(DIFFERENCES), set(ours))
        for name, answer in theirs.items():
            with self.subTest(name):
                if name in DIFFERENCES:
                    self.assertNotEqual(answer, ours[name], "this difference is gone")
                else:
                    self.assertEqual(answer, ours[name])

    def test_the_manual_lists_the_differences(self) -> None:
        manual = " ".join(pathlib.Path(ROOT, "docs", "MOVING.md").read_text(encoding="utf-8").split())
        self.assertEqual([words for words in DIFFERENCES.values() if words not in manual], [])


if __name__ == "__main__":
    skip_without(MC, MINIO)
    unittest.main()

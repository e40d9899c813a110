"""Policies of buckets, as boto3 and browsers see them, on one node and on three."""

import base64
import json
import os
import re
import tempfile
import typing
import unittest
import urllib.error
import urllib.request

import botocore.exceptions
from support.api import call_api
from support.program import run_drumlin
from support.users import Client, WithUsers
from support.world import needs_large_bodies

Statement = dict[str, typing.Any]


class PolicyOnOneNode(WithUsers):
    NODES = 1

    def setUp(self) -> None:
        super().setUp()
        for key in ("public/x", "private/x"):
            self.alice.put_object(Bucket=self.name, Key=key, Body=key.encode())

    def arn(self, key: str = "") -> str:
        return f"arn:aws:s3:::{self.name}" + ("/" + key if key else "")

    def statement(self, action: str | list[str], resource: str | list[str], who: typing.Any = "*",
                  effect: str = "Allow", **condition: typing.Any) -> Statement:
        return {"Effect": effect, "Principal": who if who == "*" else {"AWS": f"arn:aws:iam:::user/{who}"},
                "Action": action, "Resource": resource, "Condition": condition}

    def put(self, *statements: Statement, by: Client = None) -> None:
        text = json.dumps({"Version": "2012-10-17", "Statement": statements})
        (by or self.alice).put_bucket_policy(Bucket=self.name, Policy=text)

    def test_a_public_folder_from_the_answer_to_the_answer(self) -> None:
        for client in (self.bob, self.anyone):
            self.denied(client.get_object, Key="public/x")
        nodes = range(self.NODES)
        for _ in range(3):
            self.put(self.statement("s3:GetObject", self.arn("public/*")))
            for node in nodes:
                for user in ("bob", None):
                    client = self.client(user, node)
                    self.assertEqual(self.read(client, "public/x"), b"public/x")
                    self.assertEqual(client.head_object(Bucket=self.name, Key="public/x")["ContentLength"], 8)
                    self.denied(client.get_object, Key="private/x")
                    self.denied(client.head_object, Key="private/x")
                    self.denied(client.put_object, Key="public/x", Body=b"")
                    self.denied(client.delete_object, Key="public/x")
                    self.denied(client.list_objects_v2)
                    self.denied(client.get_bucket_policy)
                    # Whether there is an object is known to who may list.
                    self.denied(client.get_object, Key="public/none")
                    self.denied(client.head_object, Key="public/none")
            self.alice.delete_bucket_policy(Bucket=self.name)
            for node in nodes:
                self.denied(self.client("bob", node).get_object, Key="public/x")
                self.denied(self.client(None, node).get_object, Key="public/x")
        self.assertEqual(self.read(self.alice, "private/x"), b"private/x")

    def test_browsers_need_no_credentials(self) -> None:
        url = f"{self.world.nodes[0].s3}/{self.name}/public/x"
        with self.assertRaises(urllib.error.HTTPError) as caught:
            self.world.open(url)
        self.assertEqual(caught.exception.code, 403)
        self.put(self.statement("s3:GetObject", self.arn("public/*")))
        with self.world.open(url) as answer:
            self.assertEqual(answer.read(), b"public/x")
        with self.assertRaises(urllib.error.HTTPError) as caught:  # half a signature is none
            self.world.open(url + "?X-Amz-Algorithm=AWS4-HMAC-SHA256")
        self.assertEqual(caught.exception.code, 400)

    def test_anyone_may_write_where_the_policy_says_so(self) -> None:
        self.put(self.statement("s3:PutObject", self.arn("inbox/*")),
                 self.statement("s3:*", [self.arn(), self.arn("*")], "bob"))
        self.anyone.put_object(Bucket=self.name, Key="inbox/a", Body=b"from a stranger")
        self.denied(self.anyone.get_object, Key="inbox/a")
        self.denied(self.anyone.put_object, Key="inbox/a", Body=b"", IfMatch='"x"')
        self.assertEqual(self.read(self.bob, "inbox/a"), b"from a stranger")
        self.assertEqual(self.read(self.alice, "inbox/a"), b"from a stranger")
        # Who may list is told that there is nothing.
        self.assert_error("NoSuchKey", 404, self.bob.get_object, Bucket=self.name, Key="none")
        answer = self.bob.delete_objects(Bucket=self.name, Delete={"Objects": [{"Key": "inbox/a"}, {"Key": "b"}]})
        self.assertEqual([each["Key"] for each in answer["Deleted"]], ["inbox/a", "b"])
        self.put(self.statement("s3:DeleteBucket", self.arn(), "bob"))
        for key in ("public/x", "private/x"):
            self.alice.delete_object(Bucket=self.name, Key=key)
        self.bob.delete_bucket(Bucket=self.name)
        self.assert_error("NoSuchBucket", 404, self.alice.list_objects_v2, Bucket=self.name)

    def test_a_denial_binds_everybody_but_root_can_remove_it(self) -> None:
        self.put(self.statement("s3:*", [self.arn(), self.arn("*")], effect="Deny"))
        for client in (self.alice, self.bob, self.anyone, self.root):
            self.denied(client.get_object, Key="public/x")
            self.denied(client.list_objects_v2)
            self.denied(client.delete_bucket)
        for call in (self.alice.get_bucket_policy, self.alice.delete_bucket_policy):
            self.denied(call)
        self.assertIn("Deny", self.root.get_bucket_policy(Bucket=self.name)["Policy"])
        self.root.delete_bucket_policy(Bucket=self.name)
        self.assertEqual(self.read(self.alice, "public/x"), b"public/x")

    def test_without_versions_a_denial_of_either_delete_counts(self) -> None:
        """https://docs.aws.amazon.com/AmazonS3/latest/API/API_DeleteObject.html, Permissions."""
        versions: tuple[dict[str, str], ...] = ({}, {"VersionId": "null"})
        for action in ("s3:DeleteObject", "s3:DeleteObjectVersion"):
            self.put(self.statement(action, self.arn("private/*"), effect="Deny"))
            for version in versions:
                self.denied(self.alice.delete_object, Key="private/x", **version)
                named = {"Objects": [{"Key": "private/x", **version}]}
                many = self.alice.delete_objects(Bucket=self.name, Delete=named)
                self.assertEqual([error["Code"] for error in many["Errors"]], ["AccessDenied"])
                self.alice.delete_object(Bucket=self.name, Key="public/x", **version)
        self.assertEqual(self.read(self.alice, "private/x"), b"private/x")
        self.alice.put_bucket_versioning(Bucket=self.name, VersioningConfiguration={"Status": "Enabled"})
        self.assertTrue(self.alice.delete_object(Bucket=self.name, Key="private/x")["DeleteMarker"])

    def test_conditions(self) -> None:
        loopback = {"aws:SourceIp": ["127.0.0.0/8", "::1/128"]}
        get, lists = "s3:GetObject", "s3:ListBucket"
        self.put(self.statement(get, self.arn("here/*"), IpAddress=loopback),
                 self.statement(get, self.arn("elsewhere/*"), NotIpAddress=loopback),
                 self.statement(get, self.arn("plain/*"), Bool={"aws:SecureTransport": "false"}),
                 self.statement(get, self.arn("home/${aws:username}/*")),
                 self.statement(get, self.arn("signed/*"), "bob", StringEquals={"s3:authType": "REST-HEADER"}),
                 self.statement(lists, self.arn(), "bob", StringLike={"s3:prefix": "home/bob/*"}),
                 self.statement("s3:PutObject", self.arn("copies/*"), "bob",
                                StringLike={"s3:x-amz-copy-source": self.name + "/here/*"}),
                 self.statement(["s3:PutObject", "s3:PutObjectTagging"], self.arn("tagged/*"), "bob",
                                StringEquals={"s3:RequestObjectTag/colour": "red"}))
        for folder in ("here", "elsewhere", "plain", "home/bob", "home/alice", "signed", "tagged"):
            self.alice.put_object(Bucket=self.name, Key=folder + "/x", Body=b"x")
        self.read(self.anyone, "here/x")
        self.denied(self.anyone.get_object, Key="elsewhere/x")
        if self.world.nodes[0].s3.startswith("http:"):
            self.read(self.anyone, "plain/x")
        self.read(self.bob, "home/bob/x")
        self.denied(self.bob.get_object, Key="home/alice/x")
        self.denied(self.anyone.get_object, Key="home//x")
        self.read(self.bob, "signed/x")
        url = self.bob.generate_presigned_url("get_object", Params={"Bucket": self.name, "Key": "signed/x"})
        with self.assertRaises(urllib.error.HTTPError) as caught:
            self.world.open(url)
        self.assertEqual(caught.exception.code, 403)
        listed = self.bob.list_objects_v2(Bucket=self.name, Prefix="home/bob/")["Contents"]
        self.assertEqual([each["Key"] for each in listed], ["home/bob/x"])
        self.denied(self.bob.list_objects_v2, Prefix="home/")
        self.denied(self.bob.list_objects_v2)
        self.bob.copy_object(Bucket=self.name, Key="copies/x", CopySource=f"{self.name}/here/x")
        self.denied(self.bob.copy_object, Key="copies/x", CopySource=f"{self.name}/home/bob/x")
        self.denied(self.bob.put_object, Key="copies/x", Body=b"")
        self.bob.put_object(Bucket=self.name, Key="tagged/y", Body=b"", Tagging="colour=red")
        self.denied(self.bob.put_object, Key="tagged/y", Body=b"", Tagging="colour=blue")
        for colour, good in (("red", True), ("blue", False)):
            tagging = {"TagSet": [{"Key": "colour", "Value": colour}]}
            if good:
                self.bob.put_object_tagging(Bucket=self.name, Key="tagged/x", Tagging=tagging)
            else:
                self.denied(self.bob.put_object_tagging, Key="tagged/x", Tagging=tagging)

    def test_a_grant_by_tags_takes_nothing_from_the_owner(self) -> None:
        def by_tag(effect: str) -> None:
            self.alice.put_bucket_policy(Bucket=self.name, Policy=json.dumps({"Statement": {
                "Effect": effect, "Principal": "*", "Action": "s3:GetObject", "Resource": f"arn:aws:s3:::{self.name}/*",
                "Condition": {"StringEquals": {"s3:ExistingObjectTag/open": "yes"}}}}))

        by_tag("Allow")
        etag = self.alice.put_object(Bucket=self.name, Key="a", Body=b"a", Tagging="open=yes")["ETag"]
        self.assertEqual(self.read(self.anyone, "a"), b"a")
        self.alice.put_object(Bucket=self.name, Key="a", Body=b"b", IfMatch=etag)
        self.denied(self.anyone.get_object, Key="a")
        by_tag("Deny")
        self.alice.put_object(Bucket=self.name, Key="a", Body=b"a", Tagging="open=yes")
        self.denied(self.alice.get_object, Key="a")

    @needs_large_bodies
    def test_no_way_round_the_policy(self) -> None:
        """Bob may write everywhere, and read public/ alone."""
        everything = ["s3:PutObject", "s3:DeleteObject"]
        self.put(self.statement(everything, self.arn("*"), "bob"),
                 self.statement("s3:GetObject", self.arn("public/*"), "bob"))
        own = "own-" + self.name
        self.bob.create_bucket(Bucket=own)
        secret = f"{self.name}/private/x"
        for bucket, key in ((own, "x"), (self.name, "public/y")):
            for source in (secret, f"{self.name}/private/none", f"{self.name}/public/none"):
                self.assert_error("AccessDenied", 403, self.bob.copy_object, Bucket=bucket, Key=key, CopySource=source)
        upload = self.bob.create_multipart_upload(Bucket=own, Key="x")["UploadId"]
        self.assert_error("AccessDenied", 403, self.bob.upload_part_copy, Bucket=own, Key="x", UploadId=upload,
                          PartNumber=1, CopySource=secret)
        self.bob.copy_object(Bucket=own, Key="x", CopySource=f"{self.name}/public/x")
        headers = {"x-amz-rename-source": "private/x"}
        self.assertEqual(self.signed("PUT", f"/{self.name}/public/stolen?renameObject=", headers), 403)
        # The other API reads and writes objects, too.
        read = {"bucket": self.name, "key": "private/x"}
        for path, what in (("/v1/batch", {"operations": [read]}),
                           ("/v1/batch", {"operations": [{"bucket": self.name, "key": "private/none"}]}),
                           ("/v1/transactions", {"reads": [read]}),
                           ("/v1/transactions", {"conditions": [{**read, "present": True}]}),
                           ("/v1/transactions", {"writes": [{"bucket": "OWN", "key": "y", "copy_from": read}]}),
                           ("/v1/transactions", {"writes": [{**read, "metadata": {"a": "b"}}]}),
                           ("/v1/transactions", {"writes": [{"bucket": "OWN", "key": "z", "move_from": read}]})):
            with self.subTest(path, what=what):
                text = json.dumps(what)
                self.assertEqual(self.api(path, text.replace("OWN", own))[0], 403)
                self.assertEqual(self.api(path, text.replace("OWN", self.name), "alice")[0], 200)
        deleted = self.bob.delete_object(Bucket=self.name, Key="private/none")["ResponseMetadata"]["HTTPHeaders"]
        self.assertNotIn("x-drumlin-version", deleted)

    def test_an_object_that_is_moved_in_loses_its_list(self) -> None:
        own = "own-" + self.name
        self.bob.create_bucket(Bucket=own)
        self.bob.put_object(Bucket=own, Key="x", Body=b"x", ACL="public-read")
        self.put(self.statement(["s3:PutObject", "s3:ListBucket"], [self.arn(), self.arn("*")], "bob"))
        move = {"writes": [{"bucket": self.name, "key": "moved", "move_from": {"bucket": own, "key": "x"}}]}
        self.assertEqual(self.api("/v1/transactions", json.dumps(move))[0], 200)
        self.assert_error("AccessDenied", 403, self.anyone.get_object, Bucket=self.name, Key="moved")
        self.assertEqual(self.alice.get_object_acl(Bucket=self.name, Key="moved")["Owner"]["DisplayName"], "bob")

    def test_tags_are_copied_only_with_the_permissions_for_tags(self) -> None:
        self.alice.put_object(Bucket=self.name, Key="tagged", Body=b"x", Tagging="class=secret")
        copy = {"Bucket": self.name, "Key": "copy", "CopySource": f"{self.name}/tagged"}
        by_api = {"writes": [{"bucket": self.name, "key": "copy", "copy_from": {"bucket": self.name, "key": "tagged"}}]}
        usual = ["s3:GetObject", "s3:PutObject", "s3:ListBucket"]
        for one in ("s3:GetObjectTagging", "s3:PutObjectTagging"):
            self.put(self.statement([*usual, one], [self.arn(), self.arn("*")], "bob"))
            self.assert_error("AccessDenied", 403, self.bob.copy_object, **copy)
            self.assertEqual(self.api("/v1/transactions", json.dumps(by_api))[0], 403)
            self.bob.copy_object(**copy, TaggingDirective="REPLACE")
        self.put(self.statement([*usual, "s3:*ObjectTagging"], [self.arn(), self.arn("*")], "bob"))
        self.assertEqual(self.api("/v1/transactions", json.dumps(by_api))[0], 200)
        self.bob.copy_object(**copy)
        self.assertEqual(self.bob.get_object(Bucket=self.name, Key="copy")["TagCount"], 1)
        self.put(self.statement([*usual, "s3:*ObjectTagging"], [self.arn(), self.arn("*")], "bob"),
                 self.statement(["s3:PutObject", "s3:PutObjectTagging"], self.arn("*"), effect="Deny",
                                StringEquals={"s3:RequestObjectTag/class": "secret"}))
        self.assert_error("AccessDenied", 403, self.bob.copy_object, **copy)
        self.assertEqual(self.api("/v1/transactions", json.dumps(by_api))[0], 403)

    def test_a_key_with_a_policy_is_not_told_the_counters_of_a_named_transaction(self) -> None:
        alice = self.keys["alice"]
        self.assertEqual(call_api(self.world, "PUT", f"/v1/kv/{self.name}", key=alice)[0], 201)
        add = {"name": self.name, "namespace": self.name, "writes": [{"key": "balance", "add": 5}]}
        self.assertEqual(self.api("/v1/transactions", json.dumps(add), "alice")[0], 200)
        with tempfile.NamedTemporaryFile("w", suffix=".json") as file:
            json.dump({"Statement": {"Effect": "Allow", "Action": "s3:GetObject", "Resource": self.arn("*")}}, file)
            file.flush()
            access, secret = re.findall(r"_key +(\S+)", self.admin("keys", "create", "alice", "--policy", file.name))
        told = [json.loads(call_api(self.world, "GET", f"/v1/transactions/{self.name}", key=key)[1])
                for key in (alice, (access, secret))]
        self.assertEqual([(each["state"], each["results"][0].get("value")) for each in told],
                         [("committed", "5"), ("committed", None)])

    @needs_large_bodies
    def test_a_header_without_effect_satisfies_no_condition(self) -> None:
        uploads = {}
        for key, more in (("plain", {}), ("sealed", {"ServerSideEncryption": "AES256"})):
            at = {"Bucket": self.name, "Key": key}
            upload = {**at, "UploadId": self.alice.create_multipart_upload(**at, **more)["UploadId"]}
            part = {"PartNumber": 1, "ETag": self.alice.upload_part(**upload, PartNumber=1, Body=b"x")["ETag"]}
            uploads[key] = {**upload, "MultipartUpload": {"Parts": [part]}}
        self.put(self.statement("s3:PutObject", self.arn("*"), effect="Deny",
                                StringNotEquals={"s3:x-amz-server-side-encryption": "AES256"}))
        client = self.client("alice")
        client.meta.events.register(
            "before-call.s3.CompleteMultipartUpload",
            lambda params, **_: params["headers"].update({"x-amz-server-side-encryption": "AES256"}))
        self.assert_error("AccessDenied", 403, client.complete_multipart_upload, **uploads["plain"])
        client.complete_multipart_upload(**uploads["sealed"])

    def test_a_bucket_with_a_policy_can_be_created_again(self) -> None:
        self.put(self.statement("s3:GetObject", self.arn("public/*")))
        self.client("alice", tries=1).create_bucket(Bucket=self.name)

    def signed(self, method: str, path: str, headers: dict[str, str]) -> int:
        key = self.keys["bob"]
        signed = self.world.signed(method, path, headers=headers, key=key[0], secret=key[1])
        request = urllib.request.Request(self.world.nodes[0].s3 + path, method=method, headers=signed)
        try:
            with self.world.open(request) as answer:
                return answer.status
        except urllib.error.HTTPError as error:
            return error.code

    def api(self, path: str, body: str, user: str = "bob") -> tuple[int, str]:
        request = urllib.request.Request(self.world.nodes[0].api + path, data=body.encode())
        request.add_header("Authorization", "Basic " + base64.b64encode(":".join(self.keys[user]).encode()).decode())
        try:
            with self.world.open(request) as answer:
                return answer.status, answer.read().decode()
        except urllib.error.HTTPError as error:
            return error.code, error.read().decode()

    def test_put_get_status_and_errors(self) -> None:
        where = {"Bucket": self.name}
        self.assert_error("NoSuchBucketPolicy", 404, self.alice.get_bucket_policy, **where)
        self.assert_error("NoSuchBucketPolicy", 404, self.alice.get_bucket_policy_status, **where)
        for statement, public in ((self.statement("s3:GetObject", self.arn("*")), True),
                                  (self.statement("s3:GetObject", self.arn("*"), "bob"), False)):
            text = json.dumps({"Statement": [statement]}, indent=3)
            self.alice.put_bucket_policy(**where, Policy=text)
            self.assertEqual(self.alice.get_bucket_policy(**where)["Policy"], text)
            self.assertEqual(self.alice.get_bucket_policy_status(**where)["PolicyStatus"]["IsPublic"], public)
        for statement, message in (
                (self.statement("s3:GetObject", self.arn()), "Action does not apply to any resource(s) in statement"),
                (self.statement("s3:Read", self.arn("*")), "Policy has invalid action"),
                (self.statement("s3:GetObject", "arn:aws:s3:::other/*"), "Policy has invalid resource"),
                (self.statement("s3:GetObject", self.arn("*"), "nobody"), "Invalid principal in policy")):
            with self.assertRaises(botocore.exceptions.ClientError) as caught:
                self.put(statement)
            self.assertEqual(caught.exception.response["Error"]["Code"], "MalformedPolicy")
            self.assertEqual(caught.exception.response["Error"]["Message"], message)
        self.assertEqual(self.alice.get_bucket_policy(**where)["Policy"], text)

    def test_simulate(self) -> None:
        path = os.path.join(self.world.directory, "policy.json")
        with open(path, "w", encoding="utf-8") as file:
            json.dump({"Statement": [
                self.statement("s3:GetObject", self.arn("public/*"), IpAddress={"aws:SourceIp": "192.0.2.0/24"}),
                {**self.statement("s3:*", self.arn("*"), "bob", "Deny"), "Sid": "NotBob"}]}, file)
        for user, action, key, given, code, out in (
                ("alice", "s3:GetObject", "/public/x", "192.0.2.1", 0, "allowed: statement 1 allows it\n"),
                ("bob", "s3:GetObject", "/public/x", "192.0.2.1", 1, 'denied: statement 2 ("NotBob") denies it\n'),
                ("alice", "s3:GetObject", "/public/x", "192.0.3.1", 1, "denied: no statement applies, so only the "
                                                                       "bucket's owner and root may\n"),
                ("alice", "s3:GetObject", "", "192.0.2.1", 2, "")):
            done = run_drumlin("admin", "policy", "simulate", path, "--action", action, "--resource", self.arn() + key,
                               "--user", user, "--with", f"aws:SourceIp={given}")
            self.assertEqual((done.returncode, done.stdout), (code, out), done.stderr)
            self.assertEqual(code == 2, "BUCKET/KEY" in done.stderr)


class PolicyOnThreeNodes(PolicyOnOneNode):
    NODES = 3

    @needs_large_bodies
    def test_no_node_aborts_by_a_deleted_policy(self) -> None:
        for node in range(self.NODES):
            upload = self.alice.create_multipart_upload(Bucket=self.name, Key="k")["UploadId"]
            self.put(self.statement("s3:*", self.arn("*"), "bob"))
            bob = self.client("bob", node)
            self.read(bob, "public/x")
            self.alice.delete_bucket_policy(Bucket=self.name)
            self.denied(bob.abort_multipart_upload, Key="k", UploadId=upload)

    def test_a_first_policy_surprises_no_node(self) -> None:
        nodes = [self.client("alice", node, tries=1) for node in range(self.NODES)]
        for call, more in (("get_object", {}), ("put_object", {"Body": b"y"}), ("get_bucket_policy_status", None)):
            name = f"{self.name}-{call.replace('_', '-')}"
            self.alice.create_bucket(Bucket=name)
            self.alice.put_object(Bucket=name, Key="k", Body=b"x")
            for node in nodes:
                node.get_object(Bucket=name, Key="k")  # now it remembers the bucket
            statement = {"Effect": "Allow", "Principal": "*", "Action": "s3:GetObject",
                         "Resource": f"arn:aws:s3:::{name}/*"}
            self.alice.put_bucket_policy(Bucket=name, Policy=json.dumps({"Statement": [statement]}))
            for node in nodes:
                getattr(node, call)(Bucket=name, **({} if more is None else {"Key": "k", **more}))


if __name__ == "__main__":
    unittest.main(verbosity=2)

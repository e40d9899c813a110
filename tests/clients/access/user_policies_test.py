"""Policies of users and groups, and temporary credentials by STS, as boto3 uses them.
https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_policies_evaluation-logic.html
https://docs.aws.amazon.com/STS/latest/APIReference/API_AssumeRole.html"""

import base64
import json
import tempfile
import time
import typing
import unittest
import urllib.error
import urllib.request

import botocore.config
from support.api import call_api
from support.program import run_drumlin
from support.users import Client, WithUsers
from support.world import REGION, new_client

Document = dict[str, typing.Any]


def allow(actions: str | list[str], resources: str | list[str], **more: typing.Any) -> Document:
    return {"Effect": "Allow", "Action": actions, "Resource": resources, **more}


def deny(actions: str | list[str], resources: str | list[str], **more: typing.Any) -> Document:
    return {**allow(actions, resources, **more), "Effect": "Deny"}


def arn(path: str) -> str:
    return "arn:aws:s3:::" + path


class Policies(WithUsers):
    def put_policy(self, name: str, *statements: Document) -> None:
        with tempfile.NamedTemporaryFile("w", suffix=".json") as file:
            json.dump({"Version": "2012-10-17", "Statement": statements}, file)
            file.flush()
            self.admin("policy", "put", name, file.name)

    def give(self, name: str, *statements: Document, user: str = "bob") -> None:
        """Until the test ends."""
        self.put_policy(name, *statements)
        self.admin("policy", "attach", name, "--user", user)
        self.addCleanup(time.sleep, 1)
        self.addCleanup(self.admin, "policy", "delete", name)
        self.addCleanup(self.admin, "policy", "detach", name, "--user", user)
        time.sleep(1)


class UserPoliciesTest(Policies):
    def test_a_policy_opens_buckets_of_others_and_closes_all_else(self) -> None:
        self.alice.put_object(Bucket=self.name, Key="open/a", Body=b"hers")
        self.alice.put_object(Bucket=self.name, Key="shut", Body=b"hers")
        own = self.name + "-bobs"
        self.bob.create_bucket(Bucket=own)
        self.give("reader", allow("s3:GetObject", arn(self.name + "/open/*")), allow("s3:ListBucket", arn(self.name)))
        self.assertEqual(self.read(self.bob, "open/a"), b"hers")
        self.denied(self.bob.get_object, Key="shut")
        self.denied(self.bob.put_object, Key="open/b", Body=b"his")
        self.assertEqual(len(self.bob.list_objects_v2(Bucket=self.name)["Contents"]), 2)
        # Bob owns this bucket, but no policy of his allows it.
        self.denied(self.bob.put_object, Bucket=own, Key="k", Body=b"his")
        self.denied(self.bob.create_bucket, Bucket=own + "-2")
        self.assertEqual([each["Name"] for each in self.bob.list_buckets()["Buckets"]], [self.name])

    def test_a_transaction_copies_a_large_object_by_the_actions_of_objects(self) -> None:
        def write(key: str, way: str) -> int:
            writes = [{"bucket": self.name, "key": key, way: {"bucket": self.name, "key": "large"}}]
            body = json.dumps({"writes": writes}).encode()
            return call_api(self.world, "POST", "/v1/transactions", body, key=self.keys["bob"])[0]

        self.alice.put_object(Bucket=self.name, Key="large", Body=bytes(3 << 20))
        self.give("mover", allow(["s3:GetObject", "s3:DeleteObject"], arn(self.name + "/large")),
                  allow("s3:PutObject", arn(self.name + "/open/*")), allow("s3:ListBucket", arn(self.name)))
        self.assertEqual([write("shut", "copy_from"), write("open/a", "copy_from"), write("open/b", "move_from")],
                         [403, 200, 200])

    def test_conditions_on_a_new_bucket(self) -> None:
        """https://docs.aws.amazon.com/AmazonS3/latest/userguide/ensure-object-ownership.html"""
        wanted = {"s3:x-amz-object-ownership": "BucketOwnerEnforced", "s3:LocationConstraint": REGION}
        self.give("creator", allow("s3:CreateBucket", "*", Condition={"StringEquals": wanted}),
                  allow("s3:PutBucketOwnershipControls", "*"))
        new = {"Bucket": self.name + "-new"}
        here = {"CreateBucketConfiguration": {"LocationConstraint": REGION}}
        self.denied(self.bob.create_bucket, **new, **here, ObjectOwnership="ObjectWriter")
        self.denied(self.bob.create_bucket, **new, ObjectOwnership="BucketOwnerEnforced")
        self.bob.create_bucket(**new, **here, ObjectOwnership="BucketOwnerEnforced")
        self.root.delete_bucket(**new)

    def test_settings_of_a_new_bucket_need_their_permissions(self) -> None:
        """https://docs.aws.amazon.com/AmazonS3/latest/API/API_CreateBucket.html"""
        self.give("plain", allow("s3:CreateBucket", "*"), allow("s3:PutBucket*", arn("*-free")))
        settings: list[dict[str, object]] = [
            {"ACL": "public-read"}, {"ObjectOwnership": "ObjectWriter"}, {"ObjectLockEnabledForBucket": True}]
        for number, setting in enumerate(settings):
            name = f"{self.name}-{number}"
            self.denied(self.bob.create_bucket, Bucket=name, **setting)
            for bucket, asked in ((name, {"ACL": "private"}), (name + "-free", setting)):
                self.bob.create_bucket(Bucket=bucket, **asked)
                self.root.delete_bucket(Bucket=bucket)

    def test_a_denial_wins_over_all_that_allows(self) -> None:
        self.alice.put_object(Bucket=self.name, Key="a", Body=b"hers")
        self.alice.put_object(Bucket=self.name, Key="secret", Body=b"hers")
        self.give("most", allow("s3:*", "*"), deny("s3:GetObject", arn("*/secret")))
        self.assertEqual(self.read(self.bob, "a"), b"hers")
        self.denied(self.bob.get_object, Key="secret")
        with self.assertRaises(botocore.exceptions.ClientError):
            self.bob.copy_object(Bucket=self.name, Key="copy", CopySource={"Bucket": self.name, "Key": "secret"})
        self.bob.delete_object(Bucket=self.name, Key="a")

    def test_groups_give_their_policies_to_their_members(self) -> None:
        self.alice.put_object(Bucket=self.name, Key="a", Body=b"hers")
        self.admin("groups", "create", "readers")
        self.admin("policy", "attach", "readonly", "--group", "readers")
        self.denied(self.bob.get_object, Key="a")
        self.admin("groups", "add", "readers", "bob")
        time.sleep(1)
        self.assertEqual(self.read(self.bob, "a"), b"hers")
        self.denied(self.bob.put_object, Key="b", Body=b"his")
        self.assertIn("bob", self.admin("groups", "list"))
        for refused in (("groups", "delete", "readers"), ("policy", "delete", "readonly")):
            done = run_drumlin("admin", *refused, node=self.world.nodes[0])
            self.assertEqual(done.returncode, 1, done)
            self.assertIn("first", done.stderr)
        self.admin("groups", "remove", "readers", "bob")
        self.admin("groups", "delete", "readers")
        time.sleep(1)
        self.denied(self.bob.get_object, Key="a")

    def test_own_buckets_and_more(self) -> None:
        """The built-in policy "own-buckets" is what users without policies may do."""
        self.alice.put_object(Bucket=self.name, Key="a", Body=b"hers")
        self.admin("policy", "attach", "own-buckets", "--user", "bob")
        self.addCleanup(self.admin, "policy", "detach", "own-buckets", "--user", "bob")
        self.give("more", allow("s3:GetObject", arn(self.name + "/*")))
        own = self.name + "-bobs"
        self.bob.create_bucket(Bucket=own)
        self.bob.put_object(Bucket=own, Key="k", Body=b"his")
        self.assertEqual(self.read(self.bob, "a"), b"hers")
        self.denied(self.bob.delete_object, Key="a")
        listed = [each["Name"] for each in self.bob.list_buckets()["Buckets"]]
        self.assertIn(own, listed)
        self.assertNotIn(self.name, listed)

    def test_a_denial_holds_for_any_partition(self) -> None:
        for key in ("a", "b", "open"):
            self.alice.put_object(Bucket=self.name, Key=key)
        self.give("partitions", allow("s3:*", "arn:aws:s3:*:*:*"), deny("s3:ListAllMyBuckets", "*"),
                  deny("s3:GetObject", ["arn:*:s3:::*/a", "arn:aws-cn:s3:::*/b"]))
        self.assertEqual(self.read(self.bob, "open"), b"")
        self.denied(self.bob.get_object, Key="a")
        self.denied(self.bob.get_object, Key="b")
        self.assertEqual(self.bob.list_buckets()["Buckets"], [])

    def test_a_permission_for_another_partition_opens_nothing(self) -> None:
        self.alice.put_object(Bucket=self.name, Key="k")
        self.give("elsewhere", allow("s3:*", "arn:aws-cn:s3:::*"))
        self.denied(self.bob.get_object, Key="k")

    def test_statements_about_what_is_not_here_decide_nothing(self) -> None:
        self.alice.put_object(Bucket=self.name, Key="k")
        self.give("foreign", allow(["s3:Get*", "s3:Describe*", "s3:ListAccessPoints", "s3:HeadBucket"], "*"),
                  allow("s3:PutObject", "arn:aws:s3:*:*:accesspoint/*"), {"Effect": "Allow", "Action": "admin:*"},
                  allow("kms:Decrypt", "*", Condition={"StringLike": {"kms:ViaService": "s3.*"}}))
        self.assertEqual(self.read(self.bob, "k"), b"")
        self.denied(self.bob.put_object, Key="k")

    def test_a_tag_as_a_variable_concerns_its_resources_alone(self) -> None:
        self.alice.put_object(Bucket=self.name, Key="shut/k", Tagging="not=bob")
        self.give("variable", allow("s3:*", "*"), deny("s3:GetObject", arn("*/shut/*"), Condition={
            "StringEquals": {"aws:username": "${s3:ExistingObjectTag/not}"}}),
                  deny("s3:*", arn("unrelated/${s3:ExistingObjectTag/x}/*")))
        self.alice.put_bucket_policy(Bucket=self.name, Policy=json.dumps({"Version": "2012-10-17", "Statement": deny(
            "s3:*", arn(self.name + "/secret/*"), Principal="*",
            Condition={"StringNotEquals": {"aws:username": "${s3:ExistingObjectTag/owner}"}})}))
        self.denied(self.bob.get_object, Key="shut/k")
        etag = self.bob.put_object(Bucket=self.name, Key="k", Tagging="a=b")["ETag"]
        self.bob.put_object(Bucket=self.name, Key="k", IfMatch=etag)

    def test_policies_keep_own_objects_under_object_writer(self) -> None:
        own = {"Bucket": self.name + "-writer"}
        self.bob.create_bucket(**own, ObjectOwnership="ObjectWriter")
        self.bob.put_object(**own, Key="k", Body=b"his")
        self.give("writer", allow("s3:*", "*"))
        self.assertEqual(self.bob.get_object(**own, Key="k")["Body"].read(), b"his")
        self.root.delete_object(**own, Key="k")
        self.root.delete_bucket(**own)

    def test_creating_a_namespace_needs_no_other_permission(self) -> None:
        self.give("maker", allow("kv:CreateNamespace", "*"))
        self.assertEqual(call_api(self.world, "PUT", "/v1/kv/made", key=self.keys["bob"])[0], 201)
        self.assertEqual(call_api(self.world, "GET", "/v1/kv/made", key=self.keys["bob"])[0], 403)
        self.assertEqual(call_api(self.world, "DELETE", "/v1/kv/made")[0], 204)

    def test_tags_of_objects_decide(self) -> None:
        self.alice.put_object(Bucket=self.name, Key="a", Body=b"hers", Tagging="open=yes")
        self.alice.put_object(Bucket=self.name, Key="b", Body=b"hers", Tagging="open=no")
        tagged = {"StringEquals": {"s3:ExistingObjectTag/open": "yes"}}
        self.give("tagged", allow("s3:GetObject", "*", Condition=tagged))
        self.assertEqual(self.read(self.bob, "a"), b"hers")
        self.denied(self.bob.get_object, Key="b")

    def test_the_key_value_api_obeys_too(self) -> None:
        def call(user: str, method: str, path: str, body: bytes | None = None) -> int:
            request = urllib.request.Request(self.world.nodes[0].api + path, method=method, data=body)
            key = base64.b64encode(":".join(self.keys[user]).encode()).decode()
            request.add_header("Authorization", "Basic " + key)
            try:
                with self.world.open(request) as answer:
                    return int(answer.status)
            except urllib.error.HTTPError as error:
                return error.code

        space = "/v1/kv/" + self.name
        self.assertLess(call("alice", "PUT", space), 300)
        self.assertLess(call("alice", "PUT", space + "/open", b"1"), 300)
        self.assertEqual(call("bob", "GET", space + "/open"), 403)
        self.give("values", allow("kv:GetValue", f"arn:drumlin:kv:::{self.name}/open"))
        self.assertEqual(call("bob", "GET", space + "/open"), 200)
        self.assertEqual(call("bob", "GET", space + "/shut"), 403)
        self.assertEqual(call("bob", "PUT", space + "/open", b"2"), 403)
        write = json.dumps({"writes": [{"namespace": self.name, "key": "open", "value": "2"}]}).encode()
        self.assertEqual(call("bob", "POST", "/v1/transactions", write), 403)
        # Nor does a right to all values open objects.
        self.put_policy("values", allow("kv:*", "*"))
        time.sleep(1)
        self.assertLess(call("bob", "POST", "/v1/transactions", write), 300)
        write = json.dumps({"writes": [{"bucket": self.name, "key": "open", "value": "2"}]}).encode()
        self.assertEqual(call("bob", "POST", "/v1/transactions", write), 403)

    def test_what_is_wrong_is_named(self) -> None:
        for statement, why in ((allow("s3:GetObjcet", "*"), "s3:GetObjcet"), (allow("s3:GetObject", "logs"), "logs"),
                               (allow("s3:GetObject", "*", NotPrincipal="*"), "principal")):
            with tempfile.NamedTemporaryFile("w", suffix=".json") as file:
                json.dump({"Statement": statement}, file)
                file.flush()
                done = run_drumlin("admin", "policy", "put", "wrong", file.name, node=self.world.nodes[0])
            self.assertEqual(done.returncode, 1)
            self.assertIn(why, done.stderr)


class TemporaryCredentialsTest(Policies):
    def sts(self, user: str) -> Client:
        return new_client(
            "sts", endpoint_url=self.world.nodes[0].s3, region_name=REGION, aws_access_key_id=self.keys[user][0],
            aws_secret_access_key=self.keys[user][1], verify=self.world.cluster.ca)

    def session(self, user: str, *statements: Document, **more: typing.Any) -> Client:
        if statements:
            more["Policy"] = json.dumps({"Version": "2012-10-17", "Statement": statements})
        keys = self.sts(user).assume_role(RoleArn="arn:aws:iam::123456789012:role/any", RoleSessionName="job-1",
                                          **more)["Credentials"]
        return self.s3_with(keys)

    def s3_with(self, keys: Document, **more: typing.Any) -> Client:
        return new_client(
            "s3", endpoint_url=self.world.nodes[0].s3, region_name=REGION, verify=self.world.cluster.ca,
            **{"aws_access_key_id": keys["AccessKeyId"], "aws_secret_access_key": keys["SecretAccessKey"],
               "aws_session_token": keys["SessionToken"], **more},
            config=botocore.config.Config(s3={"addressing_style": "path"}, signature_version="s3v4"))

    def test_a_session_may_do_what_its_user_may(self) -> None:
        session = self.session("alice")
        session.put_object(Bucket=self.name, Key="a", Body=b"hers")
        self.assertEqual(self.read(session, "a"), b"hers")
        url = session.generate_presigned_url("get_object", Params={"Bucket": self.name, "Key": "a"})
        with self.world.open(urllib.request.Request(url)) as answer:
            self.assertEqual(answer.read(), b"hers")
        other = self.session("bob")
        self.denied(other.get_object, Key="a")

    def test_its_policy_limits_it(self) -> None:
        self.alice.put_object(Bucket=self.name, Key="in/a", Body=b"hers")
        session = self.session("alice", allow(["s3:PutObject", "s3:GetObject"], arn(self.name + "/in/*")))
        self.assertEqual(self.read(session, "in/a"), b"hers")
        session.put_object(Bucket=self.name, Key="in/b", Body=b"hers")
        self.denied(session.put_object, Key="out", Body=b"hers")
        self.denied(session.delete_object, Key="in/a")
        self.denied(session.list_objects_v2)
        self.denied(session.create_bucket, Bucket=self.name + "-2")
        # What it allows and the user may not do stays denied.
        self.denied(self.session("bob", allow("s3:*", "*")).get_object, Key="in/a")

    def test_a_restricted_session_of_root(self) -> None:
        keys = self.world.cluster.keys
        self.keys["root"] = (keys["access_key"], keys["secret_key"])
        session = self.session("root", allow("s3:ListBucket", arn(self.name)))
        session.list_objects_v2(Bucket=self.name)
        self.denied(session.put_object, Key="a", Body=b"")
        self.denied(session.delete_bucket)
        self.denied(session.put_bucket_policy, Policy="{}")

    def test_it_ends_with_the_key_that_made_it(self) -> None:
        out = self.admin("keys", "create", "alice").split()
        made, secret = out[1], out[3]
        time.sleep(1)
        self.keys["extra"] = (made, secret)
        session = self.session("extra")
        session.head_bucket(Bucket=self.name)
        self.admin("keys", "delete", made)
        time.sleep(1)
        self.assert_error("InvalidAccessKeyId", 403, session.list_objects_v2, Bucket=self.name)

    def test_wrong_credentials_and_requests(self) -> None:
        sts = self.sts("alice")
        keys = sts.get_session_token(DurationSeconds=900)["Credentials"]
        ask = {"Bucket": self.name}
        foreign = self.s3_with(keys, aws_session_token="bm90IG91cnM=")
        self.assert_error("InvalidToken", 400, foreign.list_objects_v2, **ask)
        self.assert_error("InvalidAccessKeyId", 403, self.s3_with(keys, aws_session_token=None).list_objects_v2, **ask)
        self.assert_error("SignatureDoesNotMatch", 403,
                          self.s3_with(keys, aws_secret_access_key="x" * 40).list_objects_v2, **ask)
        again = new_client(
            "sts", endpoint_url=self.world.nodes[0].s3, region_name=REGION, aws_access_key_id=keys["AccessKeyId"],
            aws_secret_access_key=keys["SecretAccessKey"], aws_session_token=keys["SessionToken"],
            verify=self.world.cluster.ca)
        self.assertEqual(again.get_caller_identity()["Arn"], "arn:aws:iam:::user/alice")
        self.assert_error("AccessDenied", 403, again.get_session_token)
        role = {"RoleArn": "arn:aws:iam::123456789012:role/any", "RoleSessionName": "job-1"}
        self.assert_error("MalformedPolicyDocument", 400, sts.assume_role, **role, Policy='{"Statement": []}')
        self.assert_error("ValidationError", 400, sts.assume_role, **role, DurationSeconds=90000)
        # boto3 itself refuses an empty policy.
        sts.meta.events.register("before-call.sts.AssumeRole", lambda params, **_: params["body"].update(Policy=""))
        self.assert_error("ValidationError", 400, sts.assume_role, **role)
        self.assert_error("InvalidAction", 400, sts.get_access_key_info, AccessKeyId=keys["AccessKeyId"])


if __name__ == "__main__":
    unittest.main()

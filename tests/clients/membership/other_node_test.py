"""A change of a bucket's rules through one node holds for the next request through another."""

import json
import typing
import unittest
import urllib.request

import botocore.auth
import botocore.awsrequest
import botocore.credentials
from support.api import WithApi, call_api
from support.world import REGION, new_client


class OtherNode(WithApi):
    NODES = 3

    def allow_bob(self, *keys: str) -> None:
        bucket = f"arn:aws:s3:::{self.name}"
        self.alice.put_bucket_policy(Bucket=self.name, Policy=json.dumps({"Statement": [
            {"Effect": "Allow", "Principal": {"AWS": "arn:aws:iam:::user/bob"}, "Action": "s3:*",
             "Resource": [bucket, *(f"{bucket}/{key}" for key in keys)]}]}))

    def as_bob(self, method: str, target: str, body: typing.Any = None) -> tuple[int, bytes]:
        return call_api(self.world, method, target, body and json.dumps(body).encode(), self.keys["bob"], node=1)

    def test_changes_end_with_the_permission(self) -> None:
        self.allow_bob("*")
        path = f"/v1/changes?bucket={self.name}"
        path += "&after=" + json.loads(self.as_bob("GET", path)[1])["next"]
        self.alice.put_object(Bucket=self.name, Key="open")
        self.assertIn(b'"open"', self.as_bob("GET", path + "&wait=10")[1])
        self.alice.delete_bucket_policy(Bucket=self.name)
        self.alice.put_object(Bucket=self.name, Key="secret")
        self.assertEqual(self.as_bob("GET", path)[0], 403)
        for key in ("open", "secret"):
            self.alice.delete_object(Bucket=self.name, Key=key)
        self.alice.delete_bucket(Bucket=self.name)
        self.assertIn(self.as_bob("GET", path)[0], (403, 404))

    def test_a_batch_may_use_what_was_just_allowed(self) -> None:
        for more in ({}, {"delete": True}):
            batch = {"operations": [{"bucket": self.name, "key": key, **more} for key in "ab"]}
            self.allow_bob("a")
            self.client("bob", node=1).head_bucket(Bucket=self.name)
            self.assertEqual(self.as_bob("POST", "/v1/batch", batch)[0], 403)
            self.allow_bob("*")
            self.assertEqual(self.as_bob("POST", "/v1/batch", batch)[0], 200, more)

    def test_a_list_is_refused_by_its_name(self) -> None:
        other = self.client("alice", node=1)
        other.head_bucket(Bucket=self.name)
        self.alice.put_bucket_ownership_controls(
            Bucket=self.name, OwnershipControls={"Rules": [{"ObjectOwnership": "BucketOwnerEnforced"}]})
        self.assert_error("AccessControlListNotSupported", 400, other.put_object, Bucket=self.name, Key="k",
                          ACL="public-read")

    def test_notifications_end_with_the_key(self) -> None:
        self.allow_bob("*")
        for temporary in (False, True):
            key = [line.split()[-1] for line in self.admin("keys", "create", "bob").splitlines() if "_key " in line]
            credentials = botocore.credentials.Credentials(key[0], key[1])
            if temporary:
                got = new_client("sts", endpoint_url=self.world.nodes[0].s3, region_name=REGION,
                                 aws_access_key_id=key[0], aws_secret_access_key=key[1],
                                 verify=self.world.cluster.ca).get_session_token()["Credentials"]
                credentials = botocore.credentials.Credentials(got["AccessKeyId"], got["SecretAccessKey"],
                                                               got["SessionToken"])
            request = botocore.awsrequest.AWSRequest(
                "GET", f"{self.world.nodes[0].s3}/{self.name}?events=s3%3AObjectCreated%3A%2A&ping=1")
            botocore.auth.S3SigV4Auth(credentials, "s3", REGION).add_auth(request)
            with self.world.open(urllib.request.Request(str(request.url), headers=dict(request.headers))) as stream:
                self.assertEqual(json.loads(stream.readline()), {"Records": []})
                self.admin("keys", "delete", key[0])
                self.assertIn(b"", (stream.readline() for _ in range(20)))  # a line per second until it ends


if __name__ == "__main__":
    unittest.main()

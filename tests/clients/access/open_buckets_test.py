"""What strangers may change in a bucket whose policy allows `s3:*` to everybody."""

import json
import tempfile
import unittest
import urllib.error
import urllib.request

import botocore
from support.api import Json
from support.program import run_drumlin
from support.tenants import WithTenants, allow, policy_of, unique

BLOCK = {"BlockPublicAcls": True, "IgnorePublicAcls": False, "BlockPublicPolicy": False, "RestrictPublicBuckets": False}


class OpenBucket(WithTenants):
    def setUp(self) -> None:
        self.name = self.new_bucket(self.s3)
        self.policy = json.dumps(policy_of(allow("s3:*", Principal="*", Resource=f"arn:aws:s3:::{self.name}*")))
        self.s3.put_bucket_policy(Bucket=self.name, Policy=self.policy)
        self.anyone = self.world.s3(retries=1, signature_version=botocore.UNSIGNED)
        self.of_policy: dict[str, Json] = {"get_bucket_policy": {}, "put_bucket_policy": {"Policy": self.policy},
                                           "delete_bucket_policy": {}}

    def test_unsigned_requests_do_not_change_who_has_access(self) -> None:
        rule = {"Status": "Enabled", "Prefix": "", "Destination": {"Bucket": "arn:aws:s3:::other"}}
        calls: dict[str, Json] = self.of_policy | {
            "put_bucket_acl": {"ACL": "public-read-write"},
            "put_public_access_block": {"PublicAccessBlockConfiguration": BLOCK},
            "delete_public_access_block": {},
            "put_bucket_ownership_controls": {"OwnershipControls": {"Rules": [{"ObjectOwnership": "ObjectWriter"}]}},
            "delete_bucket_ownership_controls": {},
            "put_bucket_logging": {"BucketLoggingStatus": {}},
            "put_bucket_notification_configuration": {"NotificationConfiguration": {}},
            "put_bucket_replication": {"ReplicationConfiguration": {"Role": "", "Rules": [rule]}},
            "delete_bucket_replication": {},
            "create_bucket": {"ACL": "public-read-write"}}
        for call, parameters in calls.items():
            with self.subTest(call):
                self.assert_error("AccessDenied", 403, getattr(self.anyone, call), Bucket=self.name, **parameters)
        self.assertEqual(self.s3.get_bucket_policy(Bucket=self.name)["Policy"], self.policy)

    def test_they_keep_the_rest(self) -> None:
        self.anyone.put_object(Bucket=self.name, Key="k", Body=b"moraine", ACL="bucket-owner-full-control")
        self.assertEqual(self.anyone.get_object(Bucket=self.name, Key="k")["Body"].read(), b"moraine")
        self.anyone.put_bucket_tagging(Bucket=self.name, Tagging={"TagSet": [{"Key": "a", "Value": "b"}]})
        self.anyone.delete_object(Bucket=self.name, Key="k")

    def test_an_acl_can_still_let_everybody_replace_it(self) -> None:
        self.s3.put_bucket_acl(Bucket=self.name, GrantWriteACP="uri=http://acs.amazonaws.com/groups/global/AllUsers")
        self.anyone.put_bucket_acl(Bucket=self.name, ACL="private")
        self.assert_error("AccessDenied", 403, self.anyone.put_bucket_acl, Bucket=self.name, ACL="private")

    def test_the_policy_belongs_to_the_owners_tenant(self) -> None:
        stranger = self.client(self.new_user(f"{self.new_tenant()}/eve", "readwrite"))
        colleague = self.client(self.new_user(unique("bob")))
        stranger.put_object(Bucket=self.name, Key="k")
        for call, parameters in self.of_policy.items():
            self.assert_error("AccessDenied", 403, getattr(stranger, call), Bucket=self.name, **parameters)
            getattr(colleague, call)(Bucket=self.name, **parameters)

    def test_the_api_port_serves_no_unsigned_request(self) -> None:
        for target in (f"/v1/s3/{self.name}?policy", f"/v1/s3/{self.name}?acl"):
            with self.assertRaisesRegex(urllib.error.HTTPError, "401"):
                self.world.open(urllib.request.Request(self.world.nodes[0].api + target, b"", method="PUT"))

    def test_the_report_and_the_simulation_agree(self) -> None:
        anonymous = self.expect(200, None, "GET", f"/v1/access?bucket={self.name}")["principals"][0]
        self.assertEqual(anonymous["kind"], "anonymous")
        actions = {action for scope in anonymous["grants"][0]["scopes"] if not scope.get("keys")
                   for action in scope["actions"]}
        self.assertIn("s3:ListBucket", actions)
        self.assertNotIn("s3:PutBucketPolicy", actions)
        with tempfile.NamedTemporaryFile("w") as file:
            file.write(self.policy)
            file.flush()
            for user, verdict in (((), "denied: .* signed requests"), (("--user", "bob"), "allowed")):
                done = run_drumlin("admin", "policy", "simulate", file.name, "--resource", self.name, "--action",
                                   "s3:PutBucketPolicy", *user)
                self.assertRegex(done.stdout, verdict)


if __name__ == "__main__":
    unittest.main()

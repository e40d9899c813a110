"""GET /v1/rights: what the console offers to a user."""

import json
import unittest
import urllib.parse

from support.api import Json
from support.tenants import User, WithTenants, allow, policy_of


class Rights(WithTenants):
    def rights(self, user: User | None, **query: str) -> Json:
        return self.expect(200, user, "GET", "/v1/rights?" + urllib.parse.urlencode(query))

    def test_an_owner_has_all_and_a_stranger_none(self) -> None:
        owner, stranger = self.new_user("owner"), self.new_user("stranger")
        bucket = self.new_bucket(self.client(owner))
        self.assertLessEqual({"s3:PutObject", "s3:ListBucket", "s3:PutBucketPolicy", "s3:DeleteBucket"},
                             set(self.rights(owner, bucket=bucket)["actions"]))
        self.assertEqual(self.rights(stranger, bucket=bucket), {"actions": [], "actions_below": [], "prefixes": []})
        self.assertEqual(self.rights(stranger), {"actions": ["s3:CreateBucket", "kv:CreateNamespace"], "buckets": []})
        self.expect(404, owner, "GET", "/v1/rights?bucket=missing")
        self.expect(400, owner, "GET", "/v1/rights?prefix=a/")
        self.expect(400, owner, "GET", f"/v1/rights?bucket={bucket}&prefix=a/&key=b")

    def test_a_user_who_is_limited_to_a_prefix(self) -> None:
        bucket = self.new_bucket(self.s3)
        arn, home = f"arn:aws:s3:::{bucket}", "home/${aws:username}/*"
        user = self.new_user(
            "alice", allow("s3:ListBucket", Resource=[arn, "arn:aws:s3:::missing"],
                           Condition={"StringLike": {"s3:prefix": [home, "shared/*", "shared/inner/*", "closed/*"]}}),
            allow("s3:ListBucket", Effect="Deny", Condition={"StringLike": {"s3:prefix": "closed/*"}}),
            allow("s3:GetObject", "s3:PutObject", Resource=[f"{arn}/{home}", f"{arn}/shared/*.jpg"]),
            allow("s3:PutObject", Effect="Deny", Resource=f"{arn}/shared/*"))
        self.assertEqual(self.rights(user), {"actions": [], "buckets": [bucket]})
        self.assertEqual(self.rights(user, bucket=bucket), {
            "actions": [], "actions_below": ["s3:GetObject", "s3:PutObject"], "prefixes": ["home/alice/", "shared/"]})
        self.assertEqual(self.rights(user, bucket=bucket, prefix="home/")["prefixes"], ["home/alice/"])
        for query, actions in [({"prefix": "home/alice/"}, ["s3:GetObject", "s3:ListBucket", "s3:PutObject"]),
                               ({"prefix": "home/bob/"}, []),
                               ({"prefix": "shared/"}, ["s3:GetObject", "s3:ListBucket"]),
                               ({"key": "shared/a.jpg"}, ["s3:GetObject", "s3:ListBucket"]),
                               ({"key": "shared/a.txt"}, ["s3:ListBucket"])]:
            self.assertCountEqual(self.rights(user, bucket=bucket, **query)["actions"], actions, query)

    def test_a_namespace(self) -> None:
        self.expect(201, None, "PUT", "/v1/kv/space")
        user = self.new_user("reader", allow("kv:ListKeys", "kv:GetValue"),
                             allow("kv:PutValue", Resource="arn:drumlin:kv:::space/own/*"))
        self.assertCountEqual(self.rights(user, namespace="space", key="k")["actions"], ["kv:GetValue", "kv:ListKeys"])
        self.assertIn("kv:PutValue", self.rights(user, namespace="space", key="own/k")["actions"])
        self.expect(400, user, "GET", "/v1/rights?bucket=~space")

    def test_the_policies_of_the_bucket_and_of_the_key_count(self) -> None:
        bucket, guest = self.new_bucket(self.s3), self.new_user("guest")
        arn, principal = f"arn:aws:s3:::{bucket}", {"AWS": "arn:aws:iam:::user/guest"}
        self.s3.put_bucket_policy(Bucket=bucket, Policy=json.dumps(policy_of(
            allow("s3:ListBucket", Principal=principal, Resource=arn, Condition={"StringEquals": {"s3:prefix": "in/"}}),
            allow("s3:PutObject", Principal=principal, Resource=f"{arn}/in/*"))))
        self.assertEqual(self.rights(guest, bucket=bucket)["prefixes"], ["in/"])
        self.assertCountEqual(self.rights(guest, bucket=bucket, prefix="in/")["actions"],
                              ["s3:ListBucket", "s3:PutObject"])
        key = self.expect(201, None, "POST", "/v1/users/guest/keys",
                          {"policy": json.dumps(policy_of(allow("s3:PutObject")))})
        self.spread()
        limited = User(guest.name, (key["access_key"], key["secret_key"]), guest.owner_id)
        self.assertEqual(self.rights(limited, bucket=bucket, prefix="in/")["actions"], ["s3:PutObject"])
        self.assertEqual(self.rights(limited)["actions"], [])


if __name__ == "__main__":
    unittest.main()

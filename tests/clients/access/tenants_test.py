"""Tenants: an administrator manages its own, and neither sees nor changes anything of another."""

import json
import tempfile
import unittest

from support.api import Json, call_api
from support.program import run_drumlin
from support.tenants import User, WithTenants, allow, policy_of, quoted, unique
from support.world import World

# Part of every name and value of the other tenant, so that any answer can be searched for it.
SECRET = "hidden"


class Isolation(WithTenants):
    """`self.admin` has the policy "admin" in its tenant. `self.other` owns a bucket and a namespace in another."""

    def tenant_of_admin(self) -> str:
        return self.new_tenant("acme")

    def setUp(self) -> None:
        self.tenant, self.theirs = self.tenant_of_admin(), self.new_tenant(SECRET)
        self.admin = self.new_user(f"{self.tenant}/{unique('admin')}", "admin",
                                   allow("admin:ManageTenants", Effect="Deny"))
        self.other = self.new_user(f"{self.theirs}/{SECRET}", "admin")
        self.mine, self.others = self.client(self.admin), self.client(self.other)
        self.own, self.foreign = self.new_bucket(self.mine), self.new_bucket(self.others, SECRET)
        self.others.put_object(Bucket=self.foreign, Key="k", Body=SECRET.encode())
        self.space = unique(SECRET)
        self.expect(201, self.other, "PUT", f"/v1/kv/{self.space}")
        self.assertLess(self.send(self.other, "PUT", f"/v1/kv/{self.space}/k", SECRET.encode())[0], 300)
        self.expect(201, self.other, "POST", "/v1/groups", {"name": SECRET})

    def refused(self, request: str, status: int = 403) -> None:
        self.assertEqual(self.status_of(self.admin, request), status, request)

    def test_lists_show_nothing_of_the_other(self) -> None:
        for path in ("/v1/users", "/v1/groups", "/v1/policies", "/v1/buckets", "/v1/usage", "/v1/kv", "/v1/s3/"):
            with self.subTest(path):
                self.assertIn(SECRET.encode(), self.send(None, "GET", path)[1])
                status, answer = self.send(self.admin, "GET", path)
                self.assertEqual(status, 200, answer)
                self.assertNotIn(SECRET.encode(), answer)
        names = [bucket["Name"] for bucket in self.mine.list_buckets()["Buckets"]]
        self.assertIn(self.own, names)
        self.assertNotIn(self.foreign, names)

    def test_users_groups_and_policies_of_the_other_are_closed(self) -> None:
        before = [self.send(self.other, "GET", path) for path in ("/v1/users", "/v1/groups", "/v1/policies")]
        me = quoted(self.admin.name)
        # The answer is the same whether or not the name exists.
        for name in (self.other.name, f"{self.theirs}/admin", f"{self.theirs}/none", "none/none"):
            it = quoted(name)
            for request in (f"GET /v1/users/{it}", f"DELETE /v1/users/{it}", f"POST /v1/users/{it}/keys",
                            f"POST /v1/users/{it}/disable", f"POST /v1/users/{it}/enable",
                            f"GET /v1/users/{it}/allowed?action=admin:ViewUsers",
                            f"PUT /v1/users/{it}/policies/readonly", f"DELETE /v1/users/{it}/policies/admin",
                            f"PUT /v1/users/{me}/policies/{it}", f"GET /v1/policies/{it}", f"DELETE /v1/policies/{it}",
                            f"GET /v1/groups/{it}", f"DELETE /v1/groups/{it}", f"PUT /v1/groups/{it}/members/{me}",
                            f"PUT /v1/groups/{it}/policies/admin", f"PUT /v1/quotas?user={it}&bytes=1",
                            f"DELETE /v1/quotas?user={it}"):
                self.refused(request)
            self.expect(403, self.admin, "PUT", f"/v1/policies/{it}", policy_of(allow("s3:*")))
            for path in ("/v1/users", "/v1/groups"):
                self.expect(403, self.admin, "POST", path, {"name": name})
        for request in ("DELETE /v1/keys/{}", "POST /v1/keys/{}/disable", "POST /v1/keys/{}/enable"):
            self.refused(request.format(self.other.key[0]), 404)
        self.assertEqual([self.send(self.other, "GET", path) for path in ("/v1/users", "/v1/groups", "/v1/policies")],
                         before)

    def test_quotas_of_the_other_are_closed(self) -> None:
        for holder in (f"bucket={self.foreign}", f"namespace={self.space}", f"tenant={self.theirs}", "tenant=none"):
            self.expect(403, self.admin, "PUT", f"/v1/quotas?{holder}&bytes=1")
            self.expect(403, self.admin, "DELETE", f"/v1/quotas?{holder}")
        self.expect(204, self.admin, "PUT", f"/v1/quotas?bucket={self.own}&bytes=1")

    def test_buckets_of_the_other_are_closed(self) -> None:
        s3, source = self.mine, {"Bucket": self.foreign, "Key": "k"}
        for call in (s3.list_objects_v2, s3.list_object_versions, s3.list_multipart_uploads, s3.get_bucket_policy,
                     s3.delete_bucket_policy, s3.get_bucket_acl, s3.get_bucket_versioning, s3.delete_bucket):
            self.assert_error("AccessDenied", 403, call, Bucket=self.foreign)
        for call in (s3.get_object, s3.put_object, s3.delete_object, s3.get_object_tagging, s3.get_object_acl,
                     s3.create_multipart_upload):
            for key in ("k", "missing"):
                self.assert_error("AccessDenied", 403, call, Bucket=self.foreign, Key=key)
        self.assert_error("AccessDenied", 403, s3.put_bucket_acl, Bucket=self.foreign, ACL="public-read")
        self.assert_error("BucketAlreadyExists", 409, s3.create_bucket, Bucket=self.foreign)
        self.assert_error("AccessDenied", 403, s3.copy_object, Bucket=self.own, Key="copy", CopySource=source)
        upload = s3.create_multipart_upload(Bucket=self.own, Key="copy")["UploadId"]
        self.assert_error("AccessDenied", 403, s3.upload_part_copy, Bucket=self.own, Key="copy", UploadId=upload,
                          PartNumber=1, CopySource=source)
        self.assert_error("InvalidTargetBucketForLogging", 400, s3.put_bucket_logging, Bucket=self.own,
                          BucketLoggingStatus={"LoggingEnabled": {"TargetBucket": self.foreign, "TargetPrefix": ""}})
        for method in ("GET", "PUT", "DELETE"):
            self.expect(403, self.admin, method, f"/v1/s3/{self.foreign}/k")
        self.assertEqual(self.others.get_object(**source)["Body"].read(), SECRET.encode())

    def test_values_and_changes_of_the_other_are_closed(self) -> None:
        for request in ("GET {}", "GET {}?values=true", "DELETE {}", "GET {}/k", "PUT {}/k", "DELETE {}/k"):
            self.refused(request.format("/v1/kv/" + self.space))
        for kind, name in (("bucket", self.foreign), ("namespace", self.space)):
            for request in ("GET /v1/changes?", "GET /v1/watch?", "GET /v1/consumers?", "PUT /v1/consumers/c?",
                            "DELETE /v1/consumers/c?", "POST /v1/consumers/c/pull?", "GET /v1/indexes?",
                            "PUT /v1/indexes/i?field=size&", "GET /v1/search?order=i&"):
                self.refused(f"{request}{kind}={name}")
            place = {kind: name, "key": "k"}
            self.expect(403, self.admin, "POST", "/v1/batch", {"operations": [place]})
            transactions: list[Json] = [
                {"reads": [place]}, {"conditions": [{**place, "present": True}]}, {"writes": [{**place, "value": "x"}]},
                *({"writes": [{"bucket": self.own, "key": "k", way: place}]} for way in ("copy_from", "move_from"))]
            for transaction in transactions:
                self.expect(403, self.admin, "POST", "/v1/transactions", transaction)

    def test_a_check_of_access_tells_nothing_about_the_other(self) -> None:
        statement = allow("s3:GetObject", Sid=SECRET, Effect="Deny", Principal="*",
                          Resource=f"arn:aws:s3:::{self.foreign}/denied")
        self.others.put_bucket_policy(Bucket=self.foreign, Policy=json.dumps(policy_of(statement)))
        path = f"/v1/users/{quoted(self.admin.name)}/allowed?action=s3:GetObject&bucket={self.foreign}&key="
        for key in ("k", "missing", "denied"):
            self.assertEqual(self.expect(200, self.admin, "GET", path + key),
                             {"allowed": False, "reason": "it belongs to another tenant"})

    def test_a_bucket_is_shared_by_id_and_not_by_name(self) -> None:
        def share(principal: str) -> None:
            statement = allow("s3:GetObject", Principal={"AWS": principal}, Resource=f"arn:aws:s3:::{self.foreign}/*")
            self.others.put_bucket_policy(Bucket=self.foreign, Policy=json.dumps(policy_of(statement)))

        for name in (self.admin.name, f"{self.tenant}/none"):
            self.assert_error("MalformedPolicy", 400, share, "arn:aws:iam:::user/" + name)
        share("arn:aws:iam:::user/" + self.other.name)
        share(self.admin.owner_id)
        self.assertEqual(self.mine.get_object(Bucket=self.foreign, Key="k")["Body"].read(), SECRET.encode())
        self.assert_error("AccessDenied", 403, self.mine.put_object, Bucket=self.foreign, Key="k")


class IsolationFromTheDefaultTenant(Isolation):
    def tenant_of_admin(self) -> str:
        return "default"


class Administration(WithTenants):
    def names(self, user: User | None, kind: str) -> list[str]:
        return [each["name"] for each in self.expect(200, user, "GET", "/v1/" + kind)[kind]]

    def test_an_administrator_manages_its_tenant(self) -> None:
        tenant = self.new_tenant()
        admin = self.new_user(tenant + "/admin", "admin")
        self.new_user("carol")
        carol = self.new_user("carol", by=admin)
        self.assertEqual(self.names(admin, "users"), [tenant + "/admin", tenant + "/carol"])
        bucket = self.new_bucket(self.client(carol))
        self.client(admin).put_object(Bucket=bucket, Key="k", Body=b"x")
        for command in ("groups create team", "groups add team carol", "policy attach readonly --group team"):
            self.drumlin(admin, "admin", *command.split())
        self.assert_error("AccessDenied", 403, self.client(carol).delete_object, Bucket=bucket, Key="k")
        self.assertEqual(self.client(carol).get_object(Bucket=bucket, Key="k")["Body"].read(), b"x")
        self.expect(204, admin, "POST", f"/v1/keys/{carol.key[0]}/disable")
        self.expect(401, carol, "GET", "/v1/kv")

    def test_a_tenant_sees_nothing_of_the_default_tenant_or_the_cluster(self) -> None:
        tenant = self.new_tenant()
        admin, user, bucket = self.new_user(tenant + "/admin", "admin"), self.new_user(unique("user")), self.bucket()
        self.assertLess(self.send(None, "PUT", f"/v1/consumers/mail?bucket={bucket}")[0], 300)
        for path in ("/metrics", "/v1/status", "/v1/history", "/v1/shards/0/log", "/v1/transactions", "/v1/tenants",
                     "/v1/undelivered", f"/v1/s3/{bucket}", f"/v1/users/default%2F{user.name}"):
            self.expect(403, admin, "GET", path)
        self.expect(404, admin, "GET", f"/v1/users/{user.name}")
        self.assertNotIn(bucket.encode(), self.send(admin, "GET", "/v1/consumers")[1])
        self.expect(403, admin, "DELETE", f"/v1/quotas?tenant={tenant}")
        usage = self.expect(200, admin, "GET", "/v1/usage")
        self.assertEqual([[row["name"] for row in usage[kind]] for kind in ("tenants", "users", "buckets")],
                         [[tenant], [admin.name], []])

    def test_managing_tenants_reaches_their_users_but_not_their_data(self) -> None:
        operator = self.new_user(unique("operator"), "admin")
        self.drumlin(operator, "admin", "tenants", "create", "made")
        self.assertIn("made", self.drumlin(operator, "admin", "tenants", "list"))
        bucket = self.new_bucket(self.client(self.new_user("made/dave", by=operator)))
        self.assertIn(bucket, self.names(operator, "buckets"))
        self.expect(204, operator, "PUT", "/v1/quotas?tenant=made&objects=5")
        self.assert_error("AccessDenied", 403, self.client(operator).list_objects_v2, Bucket=bucket)

    def test_groups_and_policies_stay_in_their_tenant(self) -> None:
        one, two = self.new_tenant(), self.new_tenant()
        user = quoted(self.new_user(one + "/user").name)
        self.expect(201, None, "POST", "/v1/groups", {"name": two + "/team"})
        self.expect(400, None, "PUT", f"/v1/groups/{two}%2Fteam/members/{user}")
        self.expect(400, None, "PUT", f"/v1/users/{user}/policies/{two}%2Freadonly")

    def test_names(self) -> None:
        tenant = self.new_tenant()
        for name, status in ((tenant, 409), ("default", 409), ("", 400), ("a/b", 400), ("x" * 65, 400)):
            self.expect(status, None, "POST", "/v1/tenants", {"name": name})
        for name in ("none/user", tenant + "/", tenant + "/a/b", "/user", "default/a/b"):
            self.expect(400, None, "POST", "/v1/users", {"name": name})

    def test_a_deleted_tenant_leaves_nothing(self) -> None:
        tenant = self.new_tenant()
        user = self.new_user(tenant + "/user", allow("s3:*"))
        self.expect(201, None, "POST", "/v1/groups", {"name": tenant + "/team"})
        self.expect(204, None, "PUT", f"/v1/quotas?tenant={tenant}&objects=0")
        self.assertIn("delete its users first", self.drumlin(None, "admin", "tenants", "delete", tenant, code=1))
        self.drumlin(None, "admin", "users", "delete", user.name)
        self.drumlin(None, "admin", "tenants", "delete", tenant)
        self.expect(404, None, "DELETE", "/v1/tenants/" + tenant)
        self.expect(201, None, "POST", "/v1/tenants", {"name": tenant})
        for kind in ("users", "groups", "policies"):
            self.assertEqual([name for name in self.names(None, kind) if name.startswith(tenant)], [])
        s3 = self.client(self.new_user(user.name))
        s3.put_object(Bucket=self.new_bucket(s3), Key="k")


class Backups(WithTenants):
    def test_a_restore_brings_back_tenants_quotas_and_usage(self) -> None:
        tenant = self.new_tenant()
        admin = self.new_user(tenant + "/admin", "admin")
        s3 = self.client(admin)
        bucket = self.new_bucket(s3)
        s3.put_bucket_versioning(Bucket=bucket, VersioningConfiguration={"Status": "Enabled"})
        for size in (10, 200_000, 30):
            s3.put_object(Bucket=bucket, Key="k", Body=bytes(size))
        for holder in (f"tenant={tenant}", f"user={admin.name}", f"bucket={bucket}"):
            self.expect(204, None, "PUT", f"/v1/quotas?{holder}&objects=1")
        self.new_bucket(self.s3)
        with tempfile.TemporaryDirectory() as place, World() as new:
            self.drumlin(None, "backup", place)
            run_drumlin("restore", place, node=new.nodes[0], check=True)
            for path in ("/v1/usage", "/v1/groups"):
                self.assertEqual(call_api(new, "GET", path, key=admin.key), self.send(admin, "GET", path))
            self.assertIn(b"QuotaExceeded", call_api(new, "PUT", f"/v1/s3/{bucket}/more", b"x", admin.key)[1])
            self.assertEqual(call_api(new, "POST", "/v1/users", b'{"name": "later"}', admin.key)[0], 201)


class BeforeTheUpgradeEnds(WithTenants):
    SETTINGS = {"cluster.features": "12"}

    def test_tenants_and_quotas_wait_but_admin_actions_do_not(self) -> None:
        admin = self.new_user("admin", "admin")
        self.expect(200, admin, "GET", "/v1/status")
        self.expect(501, admin, "POST", "/v1/tenants", {"name": "acme"})
        for holder in ("user=admin", "bucket=" + self.bucket()):
            self.expect(501, admin, "PUT", f"/v1/quotas?{holder}&bytes=1")
        self.assertFalse(self.expect(200, admin, "GET", "/v1/usage")["counted"])


if __name__ == "__main__":
    unittest.main()

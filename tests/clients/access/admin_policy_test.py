"""Administration by policy: which action opens which route, and what opens none."""

import json
import tempfile
import unittest

from support.api import call_api
from support.tenants import User, WithTenants, allow, policy_of, quoted, unique

# Each request is harmless for a caller who may send it: it reads, or names something that does not exist.
ROUTES = {
    "admin:Backup": ["POST /v1/backup"],
    "admin:ManageCluster": [
        "POST /v1/cluster/tokens?lifetime=0", "POST /v1/cluster/nodes/99/drain", "POST /v1/cluster/nodes/99/resume",
        "DELETE /v1/cluster/nodes/99", "POST /v1/cluster/replicas", "POST /v1/cluster/moves",
        "POST /v1/cluster/balance?dry-run", "POST /v1/drives", "DELETE /v1/drives?drive=none", "POST /v1/coding",
        "POST /v1/packing",
        "GET /v1/health/bundle", "GET /v1/slow-requests"],
    "admin:ManageEvents": ["GET /v1/undelivered", "POST /v1/undelivered", "DELETE /v1/undelivered"],
    "admin:ManageOwnKeys": ["DELETE /v1/keys/NONE", "POST /v1/keys/NONE/enable", "POST /v1/keys/NONE/disable"],
    "admin:ManageQuotas": ["PUT /v1/quotas?user=none&bytes=1", "DELETE /v1/quotas?bucket=none"],
    "admin:ManageRemotes": ["PUT /v1/remotes/x", "DELETE /v1/remotes/x", "POST /v1/remotes/x/pause",
                            "POST /v1/remotes/x/resume", "POST /v1/remotes/x/check"],
    "admin:ManageTenants": ["GET /v1/tenants", "POST /v1/tenants", "DELETE /v1/tenants/none"],
    "admin:ManageUsers": [
        "POST /v1/users", "DELETE /v1/users/none", "POST /v1/users/none/keys", "POST /v1/users/none/enable",
        "POST /v1/users/none/disable", "PUT /v1/users/none/policies/none", "DELETE /v1/users/none/policies/none",
        "DELETE /v1/keys/NONE", "POST /v1/keys/NONE/enable", "POST /v1/keys/NONE/disable", "PUT /v1/policies/none",
        "DELETE /v1/policies/none", "POST /v1/groups", "DELETE /v1/groups/none", "PUT /v1/groups/none/members/none",
        "DELETE /v1/groups/none/members/none", "PUT /v1/groups/none/policies/none",
        "DELETE /v1/groups/none/policies/none"],
    "admin:RepairData": [
        "POST /v1/verify", "POST /v1/segments/count", "POST /v1/segments/compact", "POST /v1/replace",
        "POST /v1/shards/9999/accept-loss", "GET /v1/shards/9999/loss"],
    "admin:VerifyAudit": ["GET /v1/audit/verify"],
    "admin:ViewMetrics": ["GET /metrics"],
    "admin:ViewStatus": [
        "GET /v1/status", "GET /v1/migrations", "GET /v1/copies", "GET /v1/verify", "GET /v1/segments",
        "GET /v1/shards/0/log", "GET /v1/history", "GET /v1/cluster", "GET /v1/transactions", "GET /v1/drives",
        "GET /v1/coding", "GET /v1/packing", "GET /v1/health", "GET /v1/can-stop"],
    "admin:ViewUsage": ["GET /v1/buckets"],
    "admin:ViewUsers": [
        "GET /v1/users", "GET /v1/users/none", "GET /v1/users/none/allowed", "GET /v1/policies",
        "GET /v1/policies/none", "GET /v1/groups", "GET /v1/groups/none"],
}
OF_A_TENANT = {"admin:ManageOwnKeys", "admin:ManageQuotas", "admin:ManageUsers", "admin:ViewUsage", "admin:ViewUsers"}


def routes_of(actions: set[str]) -> set[str]:
    return {route for action in actions for route in ROUTES[action]}


class AdminPolicyTest(WithTenants):
    def open_routes(self, user: User | None) -> set[str]:
        statuses = {route: self.status_of(user, route) for route in routes_of(set(ROUTES))}
        self.assertEqual({route: status for route, status in statuses.items() if status >= 500}, {})
        return {route for route, status in statuses.items() if status not in (401, 403)}

    def test_root_has_the_actions_of_this_test(self) -> None:
        self.assertEqual(self.expect(200, None, "GET", "/v1/session")["admin"], list(ROUTES))
        self.assertEqual(self.open_routes(None), routes_of(set(ROUTES)))

    def test_each_action_opens_its_routes_and_no_others(self) -> None:
        for action, routes in ROUTES.items():
            with self.subTest(action):
                user = self.new_user(unique("one"), {"Effect": "Allow", "Action": action})
                self.assertEqual(self.open_routes(user), set(routes))

    def test_wildcards_and_denials(self) -> None:
        viewer = self.new_user(unique("viewer"), allow("admin:View*"))
        self.assertEqual(self.open_routes(viewer), routes_of({each for each in ROUTES if ":View" in each}))
        most = self.new_user(unique("most"), "admin", allow("admin:Backup", Effect="Deny"))
        self.assertEqual(self.open_routes(most), routes_of(set(ROUTES) - {"admin:Backup"}))
        self.assertEqual(self.open_routes(self.new_user(unique("none"), "admin", allow("*", Effect="Deny"))), set())

    def test_policies_that_do_not_name_administration_give_none(self) -> None:
        for policies in ([], ["readwrite"], ["own-buckets"], [allow("*")], [allow("s3:*")], [allow("*:*")],
                         [{"Effect": "Allow", "NotAction": "s3:DeleteBucket", "Resource": "*"}],
                         [{"Effect": "Allow", "NotAction": "admin:Backup", "Resource": "*"}]):
            with self.subTest(policies):
                self.assertEqual(self.open_routes(self.new_user(unique("plain"), *policies)), set())

    def test_a_bucket_policy_gives_no_administration(self) -> None:
        user = self.new_user(unique("owner"), "own-buckets", allow("admin:ViewStatus"))
        s3 = self.client(user)
        bucket = self.new_bucket(s3)
        statement = allow("*", Principal="*", Resource=[f"arn:aws:s3:::{bucket}", f"arn:aws:s3:::{bucket}/*"])
        s3.put_bucket_policy(Bucket=bucket, Policy=json.dumps(policy_of(statement)))
        self.expect(403, user, "DELETE", f"/v1/quotas?bucket={bucket}")

    def test_only_administrators_get_403_instead_of_401(self) -> None:
        for user, status in ((self.new_user(unique("plain"), "readwrite"), 401),
                             (self.new_user(unique("some"), allow("admin:ViewUsers")), 403)):
            self.assertIn("admin:ViewStatus", self.expect(status, user, "GET", "/v1/status")["message"])

    def test_an_unknown_action_allows_nothing_and_denies_all_administration(self) -> None:
        for policies in ([allow("admin:ViewStatsu")], ["admin", allow("admin:Bakup", Effect="Deny")]):
            user = self.new_user(unique("misspelt"), *policies)
            self.assertEqual(self.open_routes(user), set())
        self.new_bucket(self.client(user))

    def test_conditions_apply(self) -> None:
        for network, status in (("127.0.0.0/8", 200), ("192.0.2.0/24", 401)):
            statement = allow("admin:ViewStatus", Condition={"IpAddress": {"aws:SourceIp": network}})
            self.expect(status, self.new_user(unique("near"), statement), "GET", "/v1/status")

    def test_a_group_gives_and_takes_an_action(self) -> None:
        user, group = self.new_user(unique("member")), unique("group")
        self.expect(201, None, "POST", "/v1/groups", {"name": group})
        self.expect(204, None, "PUT", f"/v1/groups/{group}/policies/admin")
        for method, status in (("PUT", 200), ("DELETE", 401)):
            self.expect(204, None, method, f"/v1/groups/{group}/members/{user.name}")
            self.expect(status, user, "GET", "/v1/status")

    def test_a_tenant_cannot_give_itself_actions_of_the_cluster(self) -> None:
        admin = self.new_user(self.new_tenant() + "/admin", "admin")
        made = self.new_user("deputy", allow("admin:*"), allow(*ROUTES), by=admin)
        for user in (admin, made):
            self.assertEqual(self.open_routes(user), routes_of(OF_A_TENANT))

    def test_admin_actions_give_no_data(self) -> None:
        bucket = self.bucket()
        self.s3.put_object(Bucket=bucket, Key="k", Body=b"root's")
        s3 = self.client(self.new_user(unique("operator"), allow("admin:*")))
        self.assert_error("AccessDenied", 403, s3.get_object, Bucket=bucket, Key="k")
        self.assertEqual(s3.list_buckets()["Buckets"], [])

    def test_a_session_policy_limits_administration(self) -> None:
        sts = self.client(self.new_user(unique("admin"), "admin"), service="sts")
        for statement, expected in ((allow("admin:ViewStatus"), [200, 403, 403]), (allow("*"), [403, 403, 403])):
            given = sts.assume_role(RoleArn="arn:aws:iam::000000000000:role/any", RoleSessionName="job",
                                    Policy=json.dumps(policy_of(statement)))["Credentials"]
            key, token = (given["AccessKeyId"], given["SecretAccessKey"]), given["SessionToken"]
            self.assertEqual([call_api(self.world, "GET", path, None, key, 0, **{"x-amz-security-token": token})[0]
                              for path in ("/v1/status", "/v1/users", "/v1/usage")], expected)

    def test_consumers_of_all_buckets(self) -> None:
        bucket = self.bucket()
        self.assertLess(self.send(None, "PUT", f"/v1/consumers/mail?bucket={bucket}")[0], 300)
        for action, sees in (("admin:ManageEvents", True), ("admin:ViewStatus", False)):
            answer = self.send(self.new_user(unique("events"), allow(action)), "GET", "/v1/consumers")[1]
            self.assertEqual(bucket.encode() in answer, sees, answer)

    def test_would_this_be_allowed(self) -> None:
        bucket = self.bucket()
        user = self.new_user(unique("reader"), allow("s3:GetObject", Resource=f"arn:aws:s3:::{bucket}/open/*"),
                             allow("admin:ViewStatus"))
        path = f"/v1/users/{quoted(user.name)}/allowed?action="
        for query, allowed in ((f"s3:GetObject&bucket={bucket}&key=open/a", True),
                               (f"s3:GetObject&bucket={bucket}&key=shut", False),
                               (f"s3:PutObject&bucket={bucket}&key=open/a", False),
                               (f"s3:ListBucket&bucket={bucket}", False), ("s3:CreateBucket&bucket=new", False),
                               ("kv:GetValue&namespace=none&key=k", False),
                               ("admin:ViewStatus", True), ("admin:Backup", False)):
            self.assertEqual(self.expect(200, None, "GET", path + query)["allowed"], allowed, query)
        for query in ("s3:Nothing", "s3:GetObject", f"s3:GetObject&bucket={bucket}", f"admin:Backup&bucket={bucket}"):
            self.expect(400, None, "GET", path + query)
        self.expect(204, None, "POST", f"/v1/users/{user.name}/disable")
        self.assertEqual(self.expect(200, None, "GET", path + "admin:ViewStatus"),
                         {"allowed": False, "reason": "the user is disabled"})

    def test_commands_work_without_roots_key(self) -> None:
        admin = self.new_user(unique("admin"), "admin")
        self.drumlin(admin, "admin", "status")
        self.drumlin(admin, "admin", "users", "create", "by-command")
        self.assertIn("by-command", self.drumlin(admin, "admin", "users", "list"))
        saver = self.new_user(unique("saver"), allow("admin:Backup"))
        self.assertIn("admin:ViewUsers", self.drumlin(saver, "admin", "users", "list", code=1))
        with tempfile.TemporaryDirectory() as place:
            self.drumlin(saver, "backup", place)


if __name__ == "__main__":
    unittest.main()

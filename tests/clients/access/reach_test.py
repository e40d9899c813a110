"""What the API and `drumlin admin` say about rights: who can reach a bucket, what a user has, and what is public.

api_test compares the reach with the decisions for random requests.
"""

import json
import unittest

from support.api import Json
from support.oidc import Provider
from support.rights import WithRights
from support.tenants import User, allow, policy_of, quoted, unique


def grants_of(principal: Json) -> list[tuple[str, str | None, str | None]]:
    """Source, policy and keys of each scope."""
    return [(rule["source"], rule.get("policy"), scope.get("keys"))
            for rule in principal["grants"] for scope in rule["scopes"]]


class Reach(WithRights):
    provider: Provider

    @classmethod
    def setUpClass(cls) -> None:
        cls.provider = cls.enterClassContext(Provider())
        cls.SETTINGS = cls.provider.settings()
        super().setUpClass()

    def setUp(self) -> None:
        self.name = self.new_bucket(self.s3)
        self.objects = f"arn:aws:s3:::{self.name}/"

    def reach(self, bucket: str, by: User | None = None) -> dict[str, Json]:
        """By name, or else by kind. It asks for pages of one."""
        found: dict[str, Json] = {}
        after: str | None = ""
        while after is not None:
            page = self.expect(200, by, "GET", f"/v1/access?bucket={bucket}&limit=1&after={quoted(after)}")
            found.update({each["name"] or each["kind"]: each for each in page["principals"]})
            after = page["next"]
        return found

    def new_group(self, stem: str, *statements: Json) -> str:
        name = unique(stem)
        self.expect(201, None, "POST", "/v1/groups", {"name": name})
        self.put_inline("Group", name, "shared", *statements)
        return name

    def test_users_groups_roles_keys_and_the_public(self) -> None:
        self.put_policy(self.name, allow("s3:GetObject", Sid="Open", Principal="*", Resource=self.objects + "pub/*",
                                         Condition={"StringLike": {"aws:Referer": "https://example.org/*"}}))
        home = self.new_user(unique("home"), allow("s3:PutObject", Resource=self.objects + "${aws:username}/*"))
        denied = self.new_user(unique("denied"), allow("s3:*", Resource=self.objects + "a/*"),
                               allow("s3:*", Effect="Deny", Resource=self.objects + "*"))
        other = self.new_user(unique("other"))
        group = self.new_group("readers", allow("s3:GetObject", Resource=self.objects + "*"))
        signed_in = self.sign_in(self.provider, unique("erin"), group)
        role = unique("role")
        self.new_role(role, other.name, allow("s3:DeleteObject", Resource=self.objects + "old/*"))
        key = self.expect(201, None, "POST", f"/v1/users/{home.name}/keys", {
            "name": "logs", "policy": json.dumps(policy_of(allow("s3:*", Resource=self.objects + "*/*.log")))})
        self.expect(204, None, "POST", f"/v1/keys/{home.key[0]}/disable")

        found = self.reach(self.name)
        self.assertEqual(set(found),
                         {"anonymous", "authenticated", "root", home.name, group, signed_in, f"role:{role}"})
        self.assertNotIn(denied.name, found)
        rule = found["anonymous"]["grants"][0]
        self.assertEqual((rule["sid"], rule["statement"], rule["scopes"]), ("Open", 1, [
            {"actions": ["s3:GetObject"], "can": ["read"], "conditional": True, "keys": "pub/*"}]))
        self.assertEqual(json.loads(rule["condition"]), {"StringLike": {"aws:Referer": "https://example.org/*"}})
        self.assertEqual(grants_of(found[home.name]),
                         [("policy", f"{home.name}-0", f"{home.name}/*"), ("bucket_policy", None, "pub/*")])
        self.assertEqual([(each["name"], each["state"], each["can"]) for each in found[home.name]["keys"]],
                         [(home.key[0], "disabled", []), (key["access_key"], "active", ["read", "write"])])
        rule = found[signed_in]["grants"][0]
        self.assertEqual((rule["source"], rule["groups"], rule["from_sign_in"]), ("inline_policy", [group], True))
        self.assertEqual(found[f"role:{role}"]["trust"][0]["principals"], [f"arn:aws:iam:::user/{other.name}"])

        printed = self.drumlin(None, "admin", "access", self.name)
        for text in ("is PUBLIC", "everybody, without credentials: read", 'by bucket policy, statement 1 "Open"',
                     'condition: {"StringLike": {"aws:Referer"', f's3:PutObject on keys "{home.name}/*"',
                     "limited by key policy", f"of group {group} (last sign-in)", "may be assumed by",
                     "The ACLs and owners of single objects"):
            self.assertIn(text, printed)
        whole = json.loads(self.drumlin(None, "admin", "access", self.name, "--json"))
        self.assertEqual(whole["principals"], list(found.values()))

    def test_a_tenant_sees_no_names_of_another(self) -> None:
        admin = self.new_user(self.new_tenant() + "/boss", "admin")
        stranger = self.new_user(self.new_tenant("hidden") + "/hidden", "admin")
        bucket = self.new_bucket(self.client(admin))
        self.assertEqual(set(self.reach(bucket)), {"root", admin.name})
        self.put_policy(bucket, allow("s3:GetObject", Principal={"AWS": f"arn:aws:iam:::user/{stranger.name}"},
                                      Resource=f"arn:aws:s3:::{bucket}/${{aws:username}}/*"))
        self.assertEqual(grants_of(self.reach(bucket)[stranger.name]), [("bucket_policy", None, f"{stranger.name}/*")])
        seen = self.reach(bucket, admin)
        self.assertEqual(seen[stranger.owner_id]["kind"], "other_tenant")
        self.assertNotIn("hidden", json.dumps(seen))
        self.expect(403, stranger, "GET", f"/v1/access?bucket={bucket}")
        self.expect(403, admin, "GET", f"/v1/access?bucket={self.name}")

    def test_a_namespace(self) -> None:
        owner, space = self.new_user(unique("owner")), unique("space")
        self.expect(201, owner, "PUT", f"/v1/kv/{space}")
        reader = self.new_user(unique("reader"), allow("kv:GetValue", Resource=f"arn:drumlin:kv:::{space}/app/*"))
        printed = self.drumlin(None, "admin", "access", "--kv", space)
        for text in (f"namespace {space}, owned by {owner.name}", "allowed by ownership", f"user {reader.name}: read"):
            self.assertIn(text, printed)
        self.assertNotIn("ACL", printed)

    def test_readonly_is_not_shown_as_writing(self) -> None:
        admin = self.new_user(self.new_tenant() + "/boss", "admin")
        reader = self.new_user("reader", "readonly", by=admin)
        found = self.reach(self.new_bucket(self.client(admin)))
        self.assertEqual(found[reader.name]["can"], ["list", "read", "view settings"])

    def test_bad_questions(self) -> None:
        for query in ("", "bucket=", "bucket=~x", "namespace=.x", f"bucket={self.name}&namespace=n",
                      f"bucket={self.name}&limit=0", f"bucket={self.name}&after=x", f"bucket={self.name}&user=u"):
            self.expect(400, None, "GET", "/v1/access?" + query)
        self.assertIn("no such bucket", self.drumlin(None, "admin", "access", "missing", code=1))

    def test_a_public_bucket_is_marked(self) -> None:
        def assert_public(expected: bool) -> None:
            rows = [self.expect(200, None, "GET", path)["buckets"] for path in ("/v1/buckets", "/v1/usage")]
            marks = [row["public"] for row in rows[0] + rows[1] if row["name"] == self.name]
            marks.append(self.name in self.expect(200, None, "GET", "/v1/access/public")["buckets"])
            marks.append("anonymous" in self.reach(self.name))
            for command in ("buckets", "usage"):
                marks += [line.endswith("PUBLIC") for line in self.drumlin(None, "admin", command).splitlines()
                          if self.name in line]
            self.assertEqual(marks, [expected] * 6)

        def block(flag: str) -> None:
            self.s3.put_public_access_block(Bucket=self.name, PublicAccessBlockConfiguration={flag: True})

        assert_public(False)
        self.s3.put_bucket_acl(Bucket=self.name, ACL="public-read")
        assert_public(True)
        block("IgnorePublicAcls")
        assert_public(False)
        self.put_policy(self.name, allow("s3:GetObject", Principal="*", Resource=self.objects + "*"))
        assert_public(True)
        self.assertEqual(self.expect(200, self.new_user(unique("plain")), "GET", "/v1/access/public"), {"buckets": []})
        self.s3.put_bucket_acl(Bucket=self.name, ACL="private")
        block("RestrictPublicBuckets")
        assert_public(False)

    def listed(self, kind: str, name: str) -> str:
        return next(line for line in self.drumlin(None, "admin", kind, "list").splitlines() if line.startswith(name))

    def test_inline_policies_and_roles_are_shown(self) -> None:
        user, role = self.new_user(unique("admin")), unique("role")
        statement = allow("s3:*", "admin:*", Resource=self.objects + "*")
        self.put_inline("User", user.name, "everything", statement)
        inline = self.expect(200, None, "GET", f"/v1/users/{user.name}")["inline_policies"]
        self.assertEqual([(each["name"], json.loads(each["policy"])) for each in inline],
                         [("everything", policy_of(statement))])
        self.assertIn("policies: everything (inline)", self.listed("users", user.name))
        self.assertIn("shared(inline)", self.listed("groups", self.new_group("group", statement)))
        self.new_role(role, user.name, statement)
        shown = self.expect(200, None, "GET", f"/v1/users/role:{role}")
        self.assertEqual(shown["kind"], "role")
        self.assertIn(user.name, shown["trust_policy"])
        self.assertIn(f'role; policies: work (inline); trusts: "arn:aws:iam:::user/{user.name}"',
                      self.listed("users", f"role:{role}"))

    def check(self, user: str, more: str = "") -> Json:
        return self.expect(200, None, "GET",
                           f"/v1/users/{quoted(user)}/allowed?action=s3:PutObject&bucket={self.name}&key=k{more}")

    def test_the_last_sign_in_is_shown_and_checked(self) -> None:
        login, staff = unique("erin"), self.new_group("staff", allow("s3:*", Resource=self.objects + "*"))
        user = self.sign_in(self.provider, login, staff)
        shown = self.expect(200, None, "GET", f"/v1/users/{user}")
        self.assertEqual((shown["kind"], shown["groups"], shown["last_sign_in"]),
                         ("sso_user", [], {"groups": [staff], "policies": []}))
        self.assertEqual(self.expect(200, None, "GET", f"/v1/groups/{staff}")["signed_in_members"], [user])
        self.assertIn(f"groups: {staff} (last sign-in)", self.listed("users", user))
        self.assertTrue(self.check(user)["allowed"])
        self.sign_in(self.provider, login, self.new_group("guests", allow("s3:GetObject", Resource=self.objects + "*")))
        self.assertFalse(self.check(user)["allowed"])

    def test_the_check_of_a_role_is_for_a_session(self) -> None:
        user, role, everything = self.new_user(unique("user")), unique("role"), self.objects + "*"
        self.new_role(role, user.name, allow("s3:*", Resource=everything))
        self.assertTrue(self.check(f"role:{role}")["allowed"])
        sessions = self.expect(200, None, "GET", f"/v1/users/role:{role}")["owner_id"] + ":*"
        for condition in ({"StringLike": {"aws:userid": sessions}}, {"Null": {"aws:TokenIssueTime": "false"}}):
            self.put_inline("Role", role, "deny", allow("s3:*", Effect="Deny", Condition=condition))
            self.assertFalse(self.check(f"role:{role}")["allowed"], condition)

    def test_the_check_of_one_key(self) -> None:
        user, other = (self.new_user(unique("user"), allow("s3:*", Resource=self.objects + "*")) for _ in range(2))
        narrow = self.expect(201, None, "POST", f"/v1/users/{user.name}/keys",
                             {"policy": json.dumps(policy_of(allow("s3:GetObject")))})["access_key"]
        self.assertTrue(self.check(user.name, f"&access_key={user.key[0]}")["allowed"])
        self.assertIn("the key's policy", self.check(user.name, f"&access_key={narrow}")["reason"])
        self.expect(204, None, "POST", f"/v1/keys/{user.key[0]}/disable")
        self.assertEqual(self.check(user.name, f"&access_key={user.key[0]}"),
                         {"allowed": False, "reason": "the key is disabled"})
        for key in (other.key[0], ""):
            self.expect(404, None, "GET", f"/v1/users/{user.name}/allowed?action=admin:ViewUsers&access_key={key}")

    def test_pages_of_users(self) -> None:
        tenant = self.new_tenant()
        admin = self.new_user(f"{tenant}/boss", "admin")
        for name in ("page-b", "Page-c", "page-a", f"{tenant}/page-d"):
            self.expect(201, None, "POST", "/v1/users", {"name": name})

        def page(query: str, by: User | None = None) -> tuple[list[str], bool | None]:
            answer = self.expect(200, by, "GET", "/v1/users" + query)
            return [user["name"] for user in answer["users"]], answer.get("truncated")

        self.assertEqual(page("?search=PAGE-&limit=2"), (["Page-c", "page-a"], True))
        self.assertEqual(page("?search=PAGE-&limit=2&after=page-a"), (["page-b", f"{tenant}/page-d"], False))
        self.assertEqual(page("?search=page", admin), ([f"{tenant}/page-d"], False))
        self.assertEqual(page("", admin), ([admin.name, f"{tenant}/page-d"], None))
        self.expect(400, None, "GET", "/v1/users?limit=1001")
        for query, listed in (("", True), ("?skip-empty-users", False)):
            users = self.expect(200, None, "GET", "/v1/usage" + query)["users"]
            self.assertEqual("page-a" in [row["name"] for row in users], listed)


if __name__ == "__main__":
    unittest.main()

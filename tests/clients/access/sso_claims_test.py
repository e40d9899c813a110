"""What a token's claims give, and which tokens are refused because they could lose a Deny."""

import json
import pathlib
import tempfile
import typing
import unittest
import urllib.parse
import uuid

from support.api import Json, basic, eventually
from support.minio import MC, Mc
from support.oidc import Provider
from support.program import run_drumlin
from support.sessions import WithSessions, allow, send
from support.sso import WithProvider, bearer, query_of
from support.world import REGION, new_client

NO_WRITES = {"Version": "2012-10-17", "Statement": {"Effect": "Deny", "Action": "s3:PutObject", "Resource": "*"}}
NAMES = ("eng/storage", "org:team", "Domain Users", "Zürich 東京", "100% <a&b>?#", "CN=ops,DC=example")


def segment(name: str) -> str:
    return urllib.parse.quote(name, safe="")


class Claims(WithProvider):
    @classmethod
    def setUpClass(cls) -> None:
        cls.provider = cls.enterClassContext(Provider({
            "verified": {"email": "verified@example.com", "email_verified": True},
            "unverified": {"email": "unverified@example.com", "email_verified": False}}))
        issuer = cls.provider.issuer
        cls.SETTINGS = {
            "oidc.providers": ",".join((
                cls.provider.entry(options="authorized_party=cli"), f"api {issuer} audience=api",
                f"strict {issuer} audience=strict required_claims=groups", f"ruled {issuer} audience=ruled",
                f"lenient {issuer} audience=lenient optional_claims=kind")),
            "oidc.rules": ",".join((
                "corp email=*@example.com email_verified=true -> group=developers",
                "api email=*@example.com -> policy=write",
                'ruled kind="external staff" -> group=blocked', "lenient kind=external -> group=blocked"))}
        super().setUpClass()

    def setUp(self) -> None:
        if not self.prepared:
            super().setUp()
            self.as_root(204, "PUT", "/v1/policies/no-writes", NO_WRITES)
            self.as_root(201, "POST", "/v1/groups", {"name": "blocked"})
            self.as_root(204, "PUT", "/v1/groups/blocked/policies/no-writes")

    def token(self, **claims: typing.Any) -> str:
        """Unless the claims say otherwise, it may write."""
        return self.provider.token(**{"sub": self.id(), "policy": "write", **claims})

    def writes(self, status: int, **claims: typing.Any) -> None:
        sent = bearer(self.token(**claims))
        self.ask(200, "GET", "/v1/s3/shared/k", sent)
        self.ask(status, "PUT", "/v1/s3/shared/new", sent, b"")

    def denied(self, why: str, **claims: typing.Any) -> None:
        token = self.token(**claims)
        self.assertIn(why, self.assert_error("AccessDenied", 403, self.assume, token)["Error"]["Message"])
        self.assertIn(why, self.ask(403, "GET", "/v1/s3/shared/k", bearer(token)).json()["message"])

    def test_a_token_whose_groups_are_left_out_is_refused(self) -> None:
        self.writes(403, groups=["blocked"])
        self.denied("_claim_names", _claim_names={"groups": "src1"}, _claim_sources={"src1": {}})
        self.denied("hasgroups", hasgroups=True)
        self.denied('the claim "kind"', aud="lenient", _claim_names={"kind": "src1"})
        self.writes(200, _claim_names={"address": "src1"})

    def test_a_claim_of_another_type_is_refused(self) -> None:
        for groups in ({"blocked": True}, [{"name": "blocked"}], ["developers", ["blocked"]], True):
            self.denied("no list of texts", groups=groups)
        self.denied("no list of texts", policy=["write", {"name": "no-writes"}])
        self.denied("no list of texts", aud="ruled", kind={"name": "external staff"})

    def test_a_name_that_nearly_matches_a_deny_is_refused(self) -> None:
        for group in ("Blocked", "blocked ", "//blocked", "default/blocked", "admins,blocked", '["blocked"]'):
            self.denied('may mean the group "blocked"', groups=group)
        for policy in ("No-Writes", "arn:aws:iam:::policy/no-writes"):
            self.denied('may mean the policy "no-writes"', policy=["write", policy])
        self.as_root(204, "PUT", "/v1/policies/minio-imported", NO_WRITES)
        self.denied('may mean the policy "minio-imported"', policy="write,imported")
        self.writes(403, groups=["Blocked", "blocked"])
        self.writes(200, groups=["Admins", "unblocked", "sales/blocked", "\n"])
        self.ask(403, "GET", "/v1/status", bearer(self.token(groups=["Admins"])))

    def test_a_claim_does_not_name_a_policy_of_amazon_that_was_never_attached(self) -> None:
        self.denied("no group and no policy", policy="AmazonS3FullAccess")

    def test_a_missing_claim_does_not_avoid_a_deny(self) -> None:
        self.writes(403, aud="ruled", kind="external staff")
        self.writes(200, aud="ruled", kind="employee")
        self.denied('no claim "kind"', aud="ruled")
        self.denied("letter case", aud="ruled", kind="External Staff")
        self.writes(200, aud="lenient")
        self.denied('no claim "groups"', aud="strict")
        self.writes(200, aud="strict", groups=[])

    def test_too_many_groups_are_refused_and_not_cut(self) -> None:
        names = [f"{number}{'a' * 250}" for number in range(10)]
        for name in names:
            self.as_root(201, "POST", "/v1/groups", {"name": name})
        self.denied("too many groups", groups=[*names, "blocked"])
        self.writes(403, groups=[*(f"unknown-{number}" for number in range(500)), "blocked"])

    def test_an_id_token_of_another_client_is_refused(self) -> None:
        for audience in ("drumlin", ["other", "drumlin"]):
            self.refused(self.token(aud=audience, azp="other"), 'another client, "other"')
        for party in ("drumlin", "cli"):
            self.writes(200, azp=party)
        self.writes(200, aud="api", azp="other")

    def test_a_rule_on_email_gets_its_claim_and_needs_it_verified(self) -> None:
        self.assertIn("email", query_of(self.begin()[0])["scope"].split())
        self.ask(200, "GET", "/v1/s3/shared/k", self.session_of(self.single_sign_on("verified")))
        self.failed(self.single_sign_on("unverified"), "no group and no policy")
        for verified in (True, "true", None):
            self.writes(200, aud="api", policy=None, email="a@example.com", email_verified=verified)
        for unverified in (False, "false"):
            self.denied("no group and no policy", aud="api", policy=None, email="a@example.com",
                        email_verified=unverified)

    def test_a_trust_policy_does_not_judge_incomplete_claims(self) -> None:
        key = self.root_key()
        iam = new_client("iam", endpoint_url=self.world.nodes[0].s3, region_name=REGION, verify=self.world.cluster.ca,
                         aws_access_key_id=key[0], aws_secret_access_key=key[1])
        arn = iam.create_open_id_connect_provider(Url=self.provider.issuer, ClientIDList=["drumlin"])
        host = self.provider.issuer.partition("//")[2]
        common = {"Principal": {"Federated": arn["OpenIDConnectProviderArn"]},
                  "Action": "sts:AssumeRoleWithWebIdentity"}
        trust = {"Version": "2012-10-17", "Statement": [
            {"Effect": "Allow", **common, "Condition": {"StringEquals": {f"{host}:sub": self.id()}}},
            {"Effect": "Deny", **common, "Condition": {"ForAnyValue:StringEquals": {f"{host}:groups": "blocked"}}}]}
        role = iam.create_role(RoleName="judged", AssumeRolePolicyDocument=json.dumps(trust))
        sts = new_client("sts", endpoint_url=self.world.nodes[0].s3, region_name=REGION, verify=self.world.cluster.ca,
                         aws_access_key_id=key[0], aws_secret_access_key=key[1])

        def assume(**claims: typing.Any) -> None:
            sts.assume_role_with_web_identity(RoleArn=role["Role"]["Arn"], RoleSessionName="test",
                                              WebIdentityToken=self.token(**claims))

        assume(groups=["developers"], azp="drumlin")
        self.assert_error("AccessDenied", 403, assume, groups=["blocked"])
        for claims in ({"_claim_names": {"groups": "src1"}}, {"groups": [{"name": "blocked"}]}, {"azp": "other"}):
            self.assert_error("InvalidIdentityToken", 400, assume, **claims)


class GroupNames(WithProvider):
    TLS = False

    @classmethod
    def setUpClass(cls) -> None:
        cls.provider = cls.enterClassContext(Provider())
        cls.SETTINGS = {"oidc.providers": cls.provider.entry(options="tenant_claim=tenant")}
        super().setUpClass()

    def admin(self, *arguments: str) -> str:
        done = run_drumlin("admin", *arguments, node=self.world.nodes[0])
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def is_member(self, tenant: str, group: str) -> bool:
        """Whether a token gets anything by naming the group."""
        token = self.provider.token(sub=self.id(), jti=str(uuid.uuid4()), tenant=tenant, groups=[group])
        answer = send("GET", self.world.nodes[0].api + "/v1/session", bearer(token))
        self.assertIn(answer.status, (200, 403), answer.body)
        return answer.status == 200

    def groups(self) -> dict[str, Json]:
        return {each["name"]: each for each in self.as_root(200, "GET", "/v1/groups").json()["groups"]}

    def test_the_api_manages_them_in_every_tenant(self) -> None:
        self.as_root(201, "POST", "/v1/tenants", {"name": "acme"})
        for tenant, prefix in (("default", ""), ("acme", "acme/")):
            self.as_root(201, "POST", "/v1/users", {"name": prefix + "member"})
            for name in NAMES:
                shown = self.as_root(201, "POST", "/v1/groups", {"name": f"{tenant}/{name}"}).json()["name"]
                self.assertEqual(shown, f"{tenant}/{name}" if "/" in name else prefix + name)
                path = "/v1/groups/" + segment(shown)
                self.as_root(409, "POST", "/v1/groups", {"name": shown})
                self.as_root(204, "PUT", path + "/members/member")
                self.as_root(204, "PUT", path + "/policies/readonly")
                group = self.as_root(200, "GET", path).json()
                self.assertEqual((group["members"], group["policies"]), ([prefix + "member"], [prefix + "readonly"]))
                self.assertEqual(self.groups()[shown], group)
                self.assertEqual(self.as_root(200, "GET", "/v1/users/" + segment(prefix + "member")).json()["groups"],
                                 [shown])
                policies = {each["name"]: each for each in self.as_root(200, "GET", "/v1/policies").json()["policies"]}
                self.assertIn(shown, policies[prefix + "readonly"]["groups"])
                self.assertTrue(self.is_member(tenant, name) and self.is_member(tenant, "/" + name), name)
                self.assertFalse(self.is_member("acme" if tenant == "default" else "default", name), name)
                self.as_root(204, "DELETE", path + "/members/member")
                self.as_root(204, "DELETE", path)
                self.assertNotIn(shown, self.groups())

    def test_a_slash_never_leads_into_another_tenant(self) -> None:
        self.assertIn('write "default/red/team"',
                      self.as_root(400, "POST", "/v1/groups", {"name": "red/team"}).json()["message"])
        for tenant in ("red", "blue"):
            self.as_root(201, "POST", "/v1/tenants", {"name": tenant})
        self.as_root(201, "POST", "/v1/groups", {"name": "red/team"})
        self.assertTrue(self.is_member("red", "team"))
        for tenant in ("default", "blue"):
            for claimed in ("red/team", "/red/team", "red%2Fteam", "../red/team"):
                self.assertFalse(self.is_member(tenant, claimed))
        self.as_root(201, "POST", "/v1/users", {"name": "blue/boss"})
        self.as_root(204, "PUT", "/v1/users/blue%2Fboss/policies/admin")
        key = self.as_root(201, "POST", "/v1/users/blue%2Fboss/keys").json()
        boss = {"Authorization": basic((key["access_key"], key["secret_key"]))}
        for name in ("red/team", "red/a/b", "default/a/b", "none/a"):
            self.ask(403, "POST", "/v1/groups", boss, {"name": name})
        self.assertEqual(self.ask(201, "POST", "/v1/groups", boss, {"name": "/red/team"}).json()["name"],
                         "blue/red/team")
        self.assertTrue(self.is_member("blue", "red/team"))
        self.ask(204, "DELETE", "/v1/groups/" + segment("/red/team"), boss)
        self.assertIn("red/team", self.groups())

    def test_names_that_hide_text_are_refused(self) -> None:
        for name in ("", "/", "//a", " a", "a\nb", "a\u202eb", "a\u2028", "..", "a" * 256):
            refused = self.as_root(400, "POST", "/v1/groups", {"name": name})
            self.assertIn("a group's name is", refused.json()["message"])

    def test_the_command_line_manages_them(self) -> None:
        self.admin("users", "create", "typist")
        for name in ("/ops/night", "Night Shift"):
            self.admin("groups", "create", name)
            self.admin("groups", "add", name, "typist")
            self.admin("policy", "attach", "read", "--group", name)
            self.assertRegex(self.admin("groups", "list"), name + " +read +typist")
            self.admin("groups", "remove", name, "typist")
            self.admin("groups", "delete", name)

    def test_a_set_up_file_declares_them(self) -> None:
        file = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())) / "setup.toml"
        file.write_text("""
            tenants.zeta = {}
            groups = { "/set/up" = { policies = ["read"] }, "Set Up" = {}, "zeta/set/up" = {} }
            users.declared.groups = ["/set/up", "Set Up"]
            users."zeta/declared".groups = ["/set/up"]
        """)
        self.admin("apply", str(file))
        self.assertNotIn("group", self.admin("apply", str(file)))
        groups = self.groups()
        self.assertEqual([groups[name]["members"] for name in ("default/set/up", "Set Up", "zeta/set/up")],
                         [["declared"], ["declared"], ["zeta/declared"]])
        self.assertEqual(groups["default/set/up"]["policies"], ["read"])

    def test_iam_shows_and_changes_them(self) -> None:
        key = self.root_key()
        iam = new_client("iam", endpoint_url=self.world.nodes[0].s3, region_name=REGION, aws_access_key_id=key[0],
                         aws_secret_access_key=key[1])
        iam.create_user(UserName="of-iam")
        for name in ("iam/team", "IAM <&> Team"):
            self.as_root(201, "POST", "/v1/groups", {"name": "/" + name})
            self.assertIn(name, [each["GroupName"] for each in iam.list_groups()["Groups"]])
            iam.add_user_to_group(GroupName=name, UserName="of-iam")
            self.assertEqual([each["GroupName"] for each in iam.list_groups_for_user(UserName="of-iam")["Groups"]],
                             [name])
            iam.put_group_policy(GroupName=name, PolicyName="inline", PolicyDocument=json.dumps(allow("s3:*")))
            self.ask(200, "GET", "/v1/s3/shared/k",
                     bearer(self.provider.token(sub="of-iam", tenant="default", groups=[name])))
            iam.delete_group_policy(GroupName=name, PolicyName="inline")
            iam.remove_user_from_group(GroupName=name, UserName="of-iam")
            iam.delete_group(GroupName=name)

    @unittest.skipUnless(pathlib.Path(MC).exists(), "there is no mc; tools/venv installs it if micromamba is there")
    def test_mc_shows_and_changes_them(self) -> None:
        mc = Mc(pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())))
        mc.alias("d", self.world.nodes[0].s3, *self.root_key())
        mc.json("admin", "user", "add", "d", "of-mc", "a-secret")
        mc.json("admin", "policy", "attach", "d", "read", "--user", "of-mc")
        for name, shown in (("mc/team", "default/mc/team"), ("MC Team", "MC Team")):
            mc.json("admin", "group", "add", "d", name, "of-mc")
            mc.json("admin", "policy", "attach", "d", "write", "--group", name)
            self.assertEqual(self.groups()[shown]["members"], ["of-mc"])
            self.assertIn(name, mc.json("admin", "group", "list", "d")[0]["groups"])
            self.assertEqual(mc.json("admin", "group", "info", "d", name)[0]["members"], ["of-mc"])
            self.assertEqual([each["name"] for each in mc.json("admin", "user", "info", "d", "of-mc")[0]["memberOf"]],
                             [name])
            mc.json("admin", "group", "remove", "d", name, "of-mc")
            mc.json("admin", "group", "remove", "d", name)


class GroupNamesDuringAnUpgrade(WithSessions):
    SETTINGS = {"cluster.features": "17"}

    def test_they_wait_for_the_feature_level_and_survive_a_restart(self) -> None:
        def create(name: str) -> int:
            return send("POST", self.world.nodes[0].api + "/v1/groups", {"Authorization": basic(self.root_key())},
                        json.dumps({"name": name}).encode(), self.world.cluster.trust()).status

        eventually(lambda: create("plain") == 201)
        refused = self.as_root(400, "POST", "/v1/groups", {"name": "/eng/storage"})
        self.assertIn("until all nodes are upgraded", refused.json()["message"])
        cluster = self.world.cluster
        cluster.stop()
        cluster.settings = {name: value for name, value in cluster.settings.items() if name != "cluster.features"}
        cluster.start()
        eventually(lambda: create("/eng/storage") == 201)
        cluster.stop()
        cluster.start()
        self.assertEqual([each["name"] for each in self.as_root(200, "GET", "/v1/groups").json()["groups"]],
                         ["default/eng/storage", "plain"])


if __name__ == "__main__":
    unittest.main()

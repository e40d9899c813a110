"""Groups that mc has disabled: for keys, sessions, single sign-on, access checks, set-ups, backups and upgrades."""

import json
import pathlib
import tempfile
import unittest
import uuid

from support.api import Json, basic, eventually
from support.minio import MC, Mc, skip_without
from support.program import run_drumlin
from support.sessions import Headers, allow
from support.sso import bearer
from support.sso_keys import WithKeys
from support.world import REGION, World, new_client

READ = allow("s3:GetObject", resource="arn:aws:s3:::shared/*")


def mc_of(world: World, directory: pathlib.Path) -> Mc:
    """Its alias `d` has root's key."""
    mc = Mc(directory / uuid.uuid4().hex)
    mc.alias("d", world.nodes[0].s3, world.cluster.keys["access_key"], world.cluster.keys["secret_key"])
    return mc


def drumlin(world: World, *arguments: str) -> str:
    done = run_drumlin(*arguments, node=world.nodes[0], timeout=120)
    if done.returncode != 0:
        raise AssertionError(done.stderr)
    return done.stdout


def status_of_group(mc: Mc, group: str) -> str:
    return str(mc.json("admin", "group", "info", "d", group)[0]["groupStatus"])


class DisabledGroups(WithKeys):
    NODES = 3
    TLS = False

    def setUp(self) -> None:
        super().setUp()
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.mc = mc_of(self.world, self.directory)
        self.key = self.new_user(self.user)
        self.member: Headers = {"Authorization": basic(self.key)}

    def aws(self, service: str, key: tuple[str, str]) -> Json:
        return {"service": service, "endpoint_url": self.world.nodes[0].s3, "region_name": REGION,
                "aws_access_key_id": key[0], "aws_secret_access_key": key[1]}

    def new_group(self, *policies: str) -> str:
        """With the test's user as its member."""
        name = uuid.uuid4().hex
        self.as_root(201, "POST", "/v1/groups", {"name": name})
        for path in [f"members/{self.user}", *(f"policies/{each}" for each in policies)]:
            self.as_root(204, "PUT", f"/v1/groups/{name}/{path}")
        return name

    def switch(self, verb: str, group: str) -> None:
        self.mc.json("admin", "group", verb, "d", group)
        self.assertEqual(status_of_group(self.mc, group), verb + "d")
        self.catch_up()

    def test_keys_and_sessions_lose_what_it_allows_until_it_is_enabled(self) -> None:
        group = self.new_group("write")
        self.new_group("status")
        keys = new_client(**self.aws("sts", self.key)).get_session_token()["Credentials"]
        session = {"Authorization": basic((keys["AccessKeyId"], keys["SecretAccessKey"])),
                   "x-amz-security-token": keys["SessionToken"]}
        for verb, rights in (("enable", {"read", "write", "status"}), ("disable", {"status"}), ("disable", {"status"}),
                             ("enable", {"read", "write", "status"})):
            self.switch(verb, group)
            self.assertEqual([self.rights_of(self.member), self.rights_of(session)], [rights, rights])

    def test_nobody_gains_a_right(self) -> None:
        self.switch("disable", self.new_group("write", "blocked"))
        self.assert_error("AccessDenied", 403, new_client(**self.aws("s3", self.key)).create_bucket, Bucket=self.user)
        # The policy that the disabled group has too still allows for this one.
        self.new_group("write")
        self.has(self.member, {"read"})

    def test_inline_policies_and_a_new_name(self) -> None:
        group = self.new_group()
        iam = new_client(**self.aws("iam", self.root_key()))
        iam.put_group_policy(GroupName=group, PolicyName="inline", PolicyDocument=json.dumps(READ))
        self.has(self.member, {"read"})
        self.switch("disable", group)
        iam.update_group(GroupName=group, NewGroupName=group + "-new")
        self.catch_up()
        self.assertEqual(self.rights_of(self.member), set())
        self.switch("enable", group + "-new")
        self.assertEqual(self.rights_of(self.member), {"read"})

    def test_single_sign_on(self) -> None:
        group = self.new_group("write")
        token = self.token(group, "admins", "key-makers")
        session = self.temporary(token)
        callers = [bearer(token), session, self.create_key(session)]
        self.switch("disable", group)
        callers.append(self.temporary(self.token(group, "admins", "key-makers")))
        self.assertEqual([self.rights_of(each) for each in callers], [{"status"}] * 4)
        self.switch("enable", group)
        self.assertEqual([self.rights_of(each) for each in callers], [{"read", "write", "status"}] * 4)

    def test_access_checks_agree(self) -> None:
        group = self.new_group("write")
        for verb, allowed in (("enable", True), ("disable", False)):
            self.switch(verb, group)
            question = f"/v1/users/{self.user}/allowed?action=s3:GetObject&bucket=shared&key=k"
            self.assertEqual(self.as_root(200, "GET", question).json()["allowed"], allowed)
            report = self.as_root(200, "GET", "/v1/access?bucket=shared").json()
            listed = {each["name"] for each in report["principals"]}
            self.assertEqual(listed & {group, self.user}, {group, self.user} if allowed else set())
            self.assertEqual("s3:CreateBucket" in self.ask(200, "GET", "/v1/rights", self.member).json()["actions"],
                             allowed)

    def test_new_members_and_a_set_up_do_not_enable_it(self) -> None:
        group = self.new_group()
        self.switch("disable", group)
        self.mc.json("admin", "group", "add", "d", group, self.user)
        (self.directory / "setup.toml").write_text(f'[groups.{group}]\npolicies = ["write"]\n')
        drumlin(self.world, "admin", "apply", str(self.directory / "setup.toml"))
        self.assertEqual(self.as_root(200, "GET", f"/v1/groups/{group}").json()["policies"], ["write"])
        self.catch_up()
        self.assertEqual((status_of_group(self.mc, group), self.rights_of(self.member)), ("disabled", set()))

    def test_a_set_up_and_the_command_line_set_the_state(self) -> None:
        group, file = self.new_group(), self.directory / "setup.toml"
        file.write_text(f'[groups.{group}]\npolicies = ["write"]\nenabled = false\n')
        steps = drumlin(self.world, "admin", "apply", str(file))
        self.assertLess(steps.index("disable group"), steps.index("attach policy"))
        self.assertIn(f"{group} (disabled)", drumlin(self.world, "admin", "groups", "list"))
        drumlin(self.world, "admin", "groups", "enable", group)
        self.has(self.member, {"read", "write"})
        drumlin(self.world, "admin", "groups", "disable", group)
        self.has(self.member, set())
        file.write_text(f"[groups.{group}]\nenabled = true\n")
        drumlin(self.world, "admin", "apply", str(file))
        self.has(self.member, {"read", "write"})

    def test_a_backup_has_the_state(self) -> None:
        disabled, enabled = self.new_group("write"), self.new_group("status")
        self.switch("disable", disabled)
        drumlin(self.world, "backup", str(self.directory / "backup"))
        with World(tls=False) as restored:
            drumlin(restored, "restore", str(self.directory / "backup"))
            mc = mc_of(restored, self.directory)
            self.assertEqual([status_of_group(mc, each) for each in (disabled, enabled)], ["disabled", "enabled"])
            s3 = new_client(**{**self.aws("s3", self.key), "endpoint_url": restored.nodes[0].s3})
            self.assert_error("AccessDenied", 403, s3.get_object, Bucket="shared", Key="k")


class DuringAnUpgrade(unittest.TestCase):
    def test_no_group_is_disabled_while_a_node_would_not_know_it(self) -> None:
        with (World(3, {"cluster.features": "18", "cluster.shards": "4"}, tls=False) as world,
              tempfile.TemporaryDirectory() as directory):
            mc = mc_of(world, pathlib.Path(directory))
            mc.json("admin", "user", "add", "d", "member", "a-secret")
            mc.json("admin", "group", "add", "d", "team", "member")
            for node in world.nodes:
                mc.json("admin", "group", "enable", "d", "team")
                self.assertIn("cluster.features", mc.run("admin", "group", "disable", "d", "team").stderr)
                self.assertEqual(status_of_group(mc, "team"), "enabled")
                node.kill()
                config = pathlib.Path(node.config)
                config.write_text(config.read_text().replace("features = 18\n", ""))
                node.start()
                world.cluster.wait_ready()
            eventually(lambda: mc.run("admin", "group", "disable", "d", "team").returncode == 0)
            self.assertEqual(status_of_group(mc, "team"), "disabled")


if __name__ == "__main__":
    skip_without(MC)
    unittest.main()

"""Keys in a declared set-up, and the order in which it changes rights."""

import json
import pathlib
import tempfile
import unittest

from support.api import Json, call_api
from support.own_keys import WithKeys
from support.tenants import User, allow, policy_of, unique
from support.world import World

SECRET = "a-long-secret-for-all"
READS = json.dumps(policy_of(allow("s3:GetObject")))


class WithSetUp(WithKeys):
    def setUp(self) -> None:
        self.file = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())) / "setup.toml"
        name = unique("app")
        self.user = User(name, (name, SECRET), "")

    def apply(self, text: str, code: int = 0) -> list[str]:
        """The changes, with APP for the name of the user and its key."""
        self.file.write_text(text.replace("APP", self.user.name))
        said = self.drumlin(None, "admin", "apply", str(self.file), code=code)
        self.spread()
        return said.replace(self.user.name, "APP").splitlines()

    def declare(self, fields: str = "", secret: str = SECRET, code: int = 0) -> list[str]:
        return self.apply(f"[users.APP]\npolicies = ['readwrite']\n[[users.APP.keys]]\naccess_key = 'APP'\n"
                          f"secret_key = '{secret}'\n{fields}", code)

    def keys(self) -> list[Json]:
        listed: list[Json] = self.expect(200, None, "GET", "/v1/users/" + self.user.name)["keys"]
        return listed


class Keys(WithSetUp):
    def test_details_are_made_as_declared_and_stay_if_not_mentioned(self) -> None:
        bucket = self.shared_bucket()
        details = f"name = 'ci'\ndescription = 'für Tests'\nexpires = 2200-01-31\npolicy = '{READS}'"
        self.assertEqual(self.declare(details)[-1], "create key APP of user APP")
        self.assertEqual([self.keys()[0][field] for field in ("name", "description", "expires")],
                         ["ci", "für Tests", "2200-01-31T00:00:00.000Z"])
        for same in (details, "", "expires = 2200-01-31T01:00:00+01:00", "expires = '2200-01-31T00:00:00Z'"):
            self.assertEqual(self.declare(same), ["nothing to change"])
        self.assertEqual(self.rights(self.client(self.user), bucket), "r")
        self.assertEqual(self.declare("policy = 'none'\nexpires = 'never'"), ["set expires, policy of key APP"])
        self.assertEqual(self.rights(self.client(self.user), bucket), "rw")

    def test_wrong_details_change_nothing(self) -> None:
        for fields, said in (("expires = '90d'", "expires is a date"), ("expires = 5", "expires is a date"),
                             ("expires = 2200-01-31T12:00:00", "with its zone"), ("policy = ''", "the key's policy"),
                             ("policy = '{}'", "Statement"), ("expiry = 2200-01-31", "unknown field")):
            self.assertIn(said, self.declare(fields, code=2)[0])
        self.expect(404, None, "GET", "/v1/users/" + self.user.name)

    def test_a_new_secret_is_one_change_and_ends_all_that_came_from_the_key(self) -> None:
        self.declare("name = 'stays'")
        working = self.derive_all(self.user, self.shared_bucket())
        self.assertEqual(self.declare(), ["nothing to change"])
        self.assertEqual(len(working()), 3)
        for secret in ("another secret", SECRET):
            self.assertEqual(self.declare(secret=secret), ["set secret_key of key APP"])
            self.assertEqual(working(), set())
        self.assertEqual(self.keys()[0]["name"], "stays")

    def test_a_key_that_is_declared_as_disabled_never_works(self) -> None:
        bucket = self.shared_bucket()
        self.assertEqual(self.declare("enabled = false")[-3:],
                         ["create key APP of user APP", "disable key APP", "set secret_key of key APP"])
        self.assertEqual(self.rights(self.client(self.user), bucket), "")
        self.assertEqual(self.declare("enabled = true"), ["enable key APP"])
        self.assertEqual(self.rights(self.client(self.user), bucket), "rw")

    def test_a_key_whose_expiry_has_passed_is_deleted_and_not_created(self) -> None:
        self.declare()
        self.assertEqual(self.declare("expires = 2020-01-01"), ["delete key APP of user APP"])
        self.assertEqual(self.declare("expires = 2020-01-01"), ["nothing to change"])

    def test_only_a_list_of_keys_deletes_those_that_users_have_made(self) -> None:
        self.declare()
        self.new_key(None, f"/v1/users/{self.user.name}/keys", access_key=self.user.name + "-own")
        self.assertEqual(self.apply("[users.APP]\npolicies = ['readwrite']"), ["nothing to change"])
        self.assertEqual(self.declare(), ["delete key APP-own of user APP"])

    def test_neither_the_old_secret_nor_the_old_policy_meets_new_rights(self) -> None:
        bucket, writes = self.shared_bucket(), json.dumps(policy_of(allow("s3:PutObject")))
        text = "[users.APP]\npolicies = {}\nkeys = [{{ access_key = 'APP', secret_key = '{}', policy = '{}' }}]"
        self.apply(text.format(["readonly"], "the old secret", writes))
        said = self.apply(text.format(["readwrite", "unknown"], SECRET, READS), code=1)
        self.assertLessEqual({"set secret_key of key APP", "attach policy readwrite to user APP"}, set(said))
        self.assertEqual(self.rights(self.client(self.user), bucket), "")
        self.assertEqual(self.apply(text.format(["readwrite"], SECRET, READS)),
                         ["suspend key APP", "detach policy readonly from user APP", "set policy of key APP"])
        self.assertEqual(self.rights(self.client(self.user), bucket), "r")

    def test_denials_come_first_and_go_last(self) -> None:
        denial = json.dumps(policy_of({**allow("s3:DeleteObject"), "Effect": "Deny"}))
        common = (f"[policies.a-APP]\ndocument = '{denial}'\n[policies.z-APP]\ndocument = '{denial}'\n"
                  "[groups.APP]\npolicies = ['z-APP']\n[users.APP]\n")
        key = f"access_key = 'APP', secret_key = '{SECRET}'"
        self.apply(common + "policies = ['a-APP', 'writeonly']\nenabled = false\n"
                            f"keys = [{{ {key} }}, {{ access_key = 'old-APP', secret_key = '{SECRET}' }}]")
        self.assertEqual(self.apply(common + "policies = ['readwrite']\ngroups = ['APP']\nenabled = true\n"
                                             f"keys = [{{ {key}, policy = '{READS}' }}]"), [
            "set policy of key APP", "delete key old-APP of user APP", "add user APP to group APP",
            "attach policy readwrite to user APP", "detach policy writeonly from user APP",
            "detach policy a-APP from user APP", "enable user APP"])


class ChangingGroupsAndPolicies(WithSetUp):
    """The run fails between its additions and its removals. Then it is corrected."""

    def check(self, before: str, after: str, rights: str) -> None:
        bucket = self.shared_bucket()
        key = f"\nkeys = [{{ access_key = 'APP', secret_key = '{SECRET}' }}]\n"
        self.apply(before + key)
        self.apply(after + key + "[users.z-APP]\npolicies = ['unknown']", code=1)
        self.assertNotIn("w", self.rights(self.client(self.user), bucket))
        self.apply(after + key)
        self.assertEqual(self.rights(self.client(self.user), bucket), rights)
        self.assertEqual(self.apply(after + key), ["nothing to change"])

    def test_one_who_leaves_a_group_does_not_get_its_new_rights(self) -> None:
        text = "[groups.APP]\npolicies = ['{}']\n[users.APP]\ngroups = {}"
        self.check(text.format("readonly", ["APP"]), text.format("readwrite", []), "")

    def test_one_who_joins_a_group_does_not_get_its_old_rights(self) -> None:
        text = "[groups.APP]\npolicies = ['{}']\n[users.APP]\ngroups = {}"
        self.check(text.format("readwrite", []), text.format("readonly", ["APP"]), "r")

    def test_a_group_that_gives_up_a_policy_does_not_get_its_new_text(self) -> None:
        text = "[policies.APP]\ndocument = '{}'\n[groups.APP]\npolicies = ['{}']\n[users.APP]\ngroups = ['APP']"
        writes = json.dumps(policy_of(allow("s3:PutObject")))
        self.check(text.format(READS, "APP"), text.format(writes, "readonly"), "r")


class Restart(unittest.TestCase):
    def test_a_disabled_key_stays_disabled_and_an_expired_one_stays_away(self) -> None:
        file = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())) / "setup.toml"
        text = (f"[users.app]\nkeys = [{{ access_key = 'app', secret_key = '{SECRET}', name = 'NAME' }},"
                f"{{ access_key = 'ended', secret_key = '{SECRET}', expires = 2020-01-01 }}]")
        file.write_text(text)
        with World(1, {"setup.file": str(file)}) as world:
            self.assertEqual(call_api(world, "POST", "/v1/keys/app/disable")[0], 204)
            world.cluster.stop()
            file.write_text(text.replace("NAME", "applied again"))
            world.cluster.start()
            keys = json.loads(call_api(world, "GET", "/v1/keys?user=app")[1])["keys"]
            self.assertEqual([(key["name"], key["state"]) for key in keys], [("applied again", "disabled")])


class BeforeLevel18(WithSetUp):
    SETTINGS = {"cluster.features": "17"}

    def test_a_secret_is_replaced_and_a_key_is_not_created_without_its_limits(self) -> None:
        bucket = self.shared_bucket()
        self.declare(secret="the first of the secrets")
        self.declare()
        self.assertEqual(self.rights(self.client(self.user), bucket), "rw")
        self.apply("[users.APP]\nkeys = []")
        self.assertIn("501", self.declare(f"policy = '{READS}'", code=1)[-1])
        self.assertEqual(self.keys(), [])


if __name__ == "__main__":
    unittest.main()

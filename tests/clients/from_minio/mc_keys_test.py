"""`mc admin accesskey` and `mc admin user svcacct`: details of keys, and keys of one's own."""

import json
import pathlib
import tempfile
import unittest

from support.api import Json
from support.minio import MC, Mc, skip_without
from support.own_keys import OWN_KEYS, WithKeys
from support.tenants import User, allow, policy_of, unique

SECRET = "a-secret"
READS = policy_of({**allow("s3:GetObject"), "Resource": ["arn:aws:s3:::*"]})


class McKeys(WithKeys):
    """The alias `d` has root's key."""

    TLS = False

    def setUp(self) -> None:
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.mc = Mc(self.directory / "mc")
        keys = self.world.cluster.keys
        self.root = keys["access_key"]
        self.mc.alias("d", self.world.nodes[0].s3, self.root, keys["secret_key"])

    def admin(self, command: str) -> list[Json]:
        return self.mc.json("admin", *command.split(), cwd=self.directory)

    def refused(self, words: str, command: str) -> None:
        done = self.mc.run("admin", *command.split(), cwd=self.directory)
        self.assertNotEqual(done.returncode, 0, done.stdout)
        self.assertIn(words, done.stderr)

    def file(self, policy: Json) -> str:
        name = unique("policy")
        (self.directory / name).write_text(json.dumps(policy))
        return name

    def create(self, command: str) -> User:
        made = self.admin(command)[0]
        self.spread()
        return User("", (made["accessKey"], made["secretKey"]), "")

    def alias(self, user: User) -> str:
        name = unique("alias")
        self.mc.alias(name, self.world.nodes[0].s3, *user.key)
        return name

    def listed(self, arguments: str) -> dict[str, list[str]]:
        return {each["user"]: [key["accessKey"] for key in each.get("svcaccs") or []]
                for each in self.admin("accesskey list " + arguments)}

    def test_details_are_stored_shown_and_changed(self) -> None:
        bucket, user = self.shared_bucket(), unique("user")
        self.admin(f"user add d {user} {SECRET}")
        self.admin(f"policy attach d readwrite --user {user}")
        for add, family, parent in (("add", "user svcacct", user), ("create", "accesskey", self.root)):
            key = self.create(f"{family} {add} d {parent} --name ci --description nightly "
                              f"--expiry 2200-01-31T12:00:00Z --policy {self.file(READS)}")
            named, s3 = f"d {key.key[0]}", self.client(key)
            shown = self.admin(f"{family} info {named}")[0]
            self.assertEqual([shown[field] for field in ("parentUser", "name", "description", "expiration", "policy")],
                             [parent, "ci", "nightly", "2200-01-31T12:00:00Z", READS])
            self.assertEqual(self.listed("d " + parent), {parent: [key.key[0]]})
            for command, rights in ((f"edit {named} --name other --expiry 2100-01-31T12:00:00Z", "r"),
                                    (f"disable {named}", ""), (f"enable {named}", "r"),
                                    (f"edit {named} --policy {self.file(policy_of(allow('s3:PutObject')))}", "w")):
                self.admin(f"{family} {command}")
                self.spread()
                self.assertEqual(self.rights(s3, bucket), rights, command)
            self.admin(f"user svcacct edit {named} --policy {self.file({})}")
            shown = self.admin(f"{family} info {named}")[0]
            self.assertEqual([shown[field] for field in ("name", "description", "expiration", "impliedPolicy")],
                             ["other", "nightly", "2100-01-31T12:00:00Z", True])
            self.admin(f"{family} remove {named}")

    def test_users_manage_their_own_keys_and_no_others(self) -> None:
        bucket = self.shared_bucket()
        user, other = self.new_user(unique("user"), "readwrite", OWN_KEYS), self.new_user(unique("other"), "readwrite")
        own = self.alias(user)
        self.refused("no policy allows it", "accesskey create " + self.alias(other))
        key = self.create(f"accesskey create {own} --policy {self.file(READS)}")
        self.assertEqual(self.rights(self.client(key), bucket), "r")
        self.assertEqual(self.listed(own), {user.name: [user.key[0], key.key[0]]})
        self.assertLessEqual({user.name, other.name, self.root}, set(self.listed("d")))
        for name in (other.name, self.root, "nobody"):
            for command in ("accesskey create", "accesskey list", "user svcacct list"):
                self.refused("no policy allows it", f"{command} {own} {name}")
        for command in ("info", "disable", "remove"):
            self.refused("does not exist", f"accesskey {command} {own} {other.key[0]}")
        self.refused("no policy allows it", f"user add {own} {other.name} {SECRET}")
        self.admin(f"accesskey remove {own} {key.key[0]}")

    def test_a_key_creates_no_wider_one(self) -> None:
        bucket, boss = self.shared_bucket(), self.new_user(unique("boss"), "admin")
        narrow = self.new_key(boss, policy=json.dumps(policy_of(allow("s3:GetObject", "admin:*"))))
        alias = self.alias(narrow)
        self.assertEqual(self.rights(self.client(self.create("accesskey create " + alias)), bucket), "r")
        self.refused("a policy limits your credentials",
                     f"user svcacct edit {alias} {narrow.key[0]} --policy {self.file({})}")
        self.refused("a policy limits your credentials", f"accesskey edit {alias} {boss.key[0]} --secret-key {SECRET}")
        before = self.expect(200, None, "GET", "/v1/users")
        for command in (f"accesskey create {alias} {self.root}", f"user add {alias} newcomer {SECRET}"):
            self.refused("only for its own user", command)
        self.assertEqual(len(self.expect(200, None, "GET", "/v1/users")["users"]), len(before["users"]))

    def test_a_service_account_of_root_gets_no_sibling_that_outlives_it(self) -> None:
        lasting = self.create("accesskey create d")
        alias = self.alias(self.create("accesskey create d --expiry-duration 1h"))
        sibling = self.create("accesskey create " + alias)
        self.refused("would outlive your own", f"accesskey edit {alias} {sibling.key[0]} --expiry-duration 48h")
        self.refused("would outlive your own", f"accesskey edit {alias} {lasting.key[0]} --secret-key {SECRET}")
        self.admin(f"accesskey edit {alias} {sibling.key[0]} --expiry-duration 30m")

    def test_a_new_secret_ends_all_that_came_from_the_key(self) -> None:
        name = unique("user")
        self.admin(f"user add d {name} {SECRET}")
        self.admin(f"policy attach d readwrite --user {name}")
        self.spread()
        working = self.derive_all(User(name, (name, SECRET), ""), self.shared_bucket())
        for secret, count in ((SECRET, 3), ("another-secret", 0), (SECRET, 0)):
            self.admin(f"user add d {name} {secret}")
            self.spread()
            self.assertEqual(len(working()), count)

    def test_a_policy_is_shown_as_it_was_given_however_large_its_translation(self) -> None:
        bucket, user = self.shared_bucket(), unique("user")
        policy = policy_of(*({"Sid": f"S{number}", "Effect": "Allow", "Action": ["s3:*"],
                              "Resource": [f"arn:aws:s3:::{bucket}/*"],
                              "Condition": {"StringNotEquals": {"aws:Referer": [str(number)]}}}
                             for number in range(40)))
        self.admin(f"policy create d large {self.file(policy)}")
        self.assertEqual(self.admin("policy info d large")[0]["policyInfo"]["Policy"], policy)
        self.admin(f"user add d {user} {SECRET}")
        self.admin(f"policy attach d large --user {user}")
        self.spread()
        self.assertEqual(self.rights(self.client(User(user, (user, SECRET), "")), bucket), "rw")
        # A text of Drumlin's replaces both.
        self.expect(204, None, "PUT", "/v1/policies/minio-large", READS)
        self.assertEqual(self.admin("policy info d large")[0]["policyInfo"]["Policy"], READS)

    def test_the_rules_of_minio_end_at_a_denial_and_at_the_tenant(self) -> None:
        bucket, tenant = self.shared_bucket(), self.new_tenant()
        simple = policy_of(allow("s3:GetObject", "s3:PutObject", "s3:GetBucketLocation"))
        for prefix in ("", tenant + "%2F"):
            self.expect(204, None, "PUT", f"/v1/policies/{prefix}minio-simple", simple)
        tagged = {"Bucket": bucket, "Key": "tagged", "Tagging": "a=b"}
        plain = self.client(self.new_user(unique("plain"), "minio-simple"))
        plain.put_object(**tagged, ACL="private")
        self.assert_error("NoSuchKey", 404, plain.get_object, Bucket=bucket, Key="none")
        for call, more in ((plain.get_object_tagging, {}), (plain.put_object_acl, {"ACL": "private"}),
                           (plain.put_object_tagging, {"Tagging": {"TagSet": []}})):
            self.assert_error("AccessDenied", 403, call, Bucket=bucket, Key="tagged", **more)
        for policies in (("minio-simple", {**allow("s3:PutObjectTagging"), "Effect": "Deny"}), simple["Statement"]):
            s3 = self.client(self.new_user(unique("strict"), *policies))
            self.assert_error("AccessDenied", 403, s3.put_object, **tagged)
        stranger = self.client(self.new_user(tenant + "/stranger", "minio-simple"))
        self.assert_error("AccessDenied", 403, stranger.get_object, Bucket=bucket, Key="none")
        self.assertEqual(stranger.list_buckets()["Buckets"], [])

    def test_an_inline_policy_is_not_minios(self) -> None:
        tenant = self.new_tenant()
        boss, user = self.new_user(tenant + "/boss", "admin"), self.new_user(tenant + "/minio-backup")
        bucket = self.new_bucket(self.client(boss))
        self.client(boss, service="iam").put_user_policy(UserName="minio-backup", PolicyName="minio-p",
                                                         PolicyDocument=json.dumps(policy_of(allow("s3:PutObject"))))
        self.spread()
        self.client(user).put_object(Bucket=bucket, Key="k")
        self.assert_error("AccessDenied", 403, self.client(user).put_object, Bucket=bucket, Key="k", Tagging="a=b")


if __name__ == "__main__":
    skip_without(MC)
    unittest.main()

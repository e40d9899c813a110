"""mc admin against a node that was started in Drumlin's own way. like_minio_test.py compares it with MinIO."""

import concurrent.futures
import json
import os
import pathlib
import subprocess
import tempfile
import unittest

from support.api import Json, eventually
from support.mc import SECRET, WithMc
from support.minio import MC, Mc, skip_without
from support.tenants import User, WithTenants, allow, policy_of, unique
from support.world import ROOT

# What a FIPS build of mc sends: PBKDF2, and AES-GCM in fragments. The arguments: a secret key and a text.
ENCRYPT = """
const crypto = require("crypto");
const [salt, nonce, text] = [crypto.randomBytes(32), crypto.randomBytes(8), Buffer.from(process.argv[2])];
const key = crypto.pbkdf2Sync(process.argv[1], salt, 8192, 32, "sha256");
function seal(position, data, additional) {
  const cipher = crypto.createCipheriv("aes-256-gcm", key, Buffer.concat([nonce, Buffer.of(position, 0, 0, 0)]));
  return Buffer.concat([cipher.setAAD(additional).update(data), cipher.final(), cipher.getAuthTag()]);
}
const tag = seal(0, Buffer.of(), Buffer.of());
const out = [salt, Buffer.of(2), nonce];
for (let at = 0; at < text.length; at += 16384) {
  const flag = Buffer.of(at + 16384 < text.length ? 0 : 0x80);
  out.push(seal(1 + at / 16384, text.subarray(at, at + 16384), Buffer.concat([flag, tag])));
}
process.stdout.write(Buffer.concat(out));
"""


def encrypted(secret_key: str, text: str) -> bytes:
    node = os.path.join(ROOT, "build", "venv", "js", "node")
    return subprocess.run([node, "-e", ENCRYPT, "--", secret_key, text], capture_output=True, timeout=60,
                          check=True).stdout


class McAdmin(WithMc):
    def assert_no_default_rights(self, user: User) -> None:
        self.assert_error("AccessDenied", 403, self.client(user).create_bucket, Bucket=unique("bucket"))
        self.expect(403, user, "PUT", "/v1/kv/" + unique("namespace"))

    def test_a_new_user_has_only_the_rights_of_its_policies(self) -> None:
        name = self.bucket()
        self.s3.put_object(Bucket=name, Key="k", Body=b"v")
        user = self.add_user()
        self.assert_no_default_rights(user)
        self.admin("policy", "attach", "d", "readonly", "--user", user.name)
        s3 = self.client(user)
        self.assertEqual(s3.get_object(Bucket=name, Key="k")["Body"].read(), b"v")
        # Drumlin's own policy of this name would allow it.
        self.assert_error("AccessDenied", 403, s3.list_objects_v2, Bucket=name)
        self.admin("policy", "detach", "d", "readonly", "--user", user.name)
        self.assert_error("AccessDenied", 403, s3.get_object, Bucket=name, Key="k")
        self.assert_no_default_rights(user)

    def test_a_policy_keeps_its_actions_for_replication(self) -> None:
        name, user = self.bucket(), self.add_user()
        self.assert_error("AccessDenied", 403, self.client(user).delete_bucket_replication, Bucket=name)
        self.admin("policy", "attach", "d", "readwrite", "--user", user.name)
        self.client(user).delete_bucket_replication(Bucket=name)

    def test_removing_the_last_policy_gives_no_default_rights(self) -> None:
        alone = self.new_user(unique("alone"), "readonly")
        self.admin("policy", "detach", "d", "readonly", "--user", alone.name)
        self.assert_no_default_rights(alone)

        leaves, stays = self.new_user(unique("leaves")), self.new_user(unique("stays"))
        group = unique("group")
        self.admin("group", "add", "d", group, leaves.name, stays.name)
        self.admin("policy", "attach", "d", "writeonly", "--group", group)
        self.admin("group", "remove", "d", group, leaves.name)
        self.assert_no_default_rights(leaves)
        self.admin("policy", "detach", "d", "writeonly", "--group", group)
        self.assert_no_default_rights(stays)

    def test_a_user_that_was_left_without_its_key_is_completed_without_rights(self) -> None:
        name = unique("half")
        self.expect(201, None, "POST", "/v1/users", {"name": name})
        self.admin("user", "add", "d", name, SECRET)
        self.assert_no_default_rights(User(name, (name, SECRET), ""))

    def test_a_refused_request_changes_nothing(self) -> None:
        self.admin("policy", "attach", "d", "consoleAdmin", "--user", self.add_user().name)  # stores that policy
        user = self.add_user()
        taken = self.new_user(unique("other")).key[0]
        before = [self.expect(200, None, "GET", "/v1/" + kind) for kind in ("users", "groups", "policies")]
        key = ("user", "svcacct", "add", "d", user.name)
        for parent in (user.name, self.root.key[0]):
            self.refused("cannot be translated", *key[:-1], parent, "--policy", self.policy_file(allow("admin:Heal")))
            self.refused("one line", *key[:-1], parent, "--description", "two\nlines")
        self.refused("in use", *key, "--access-key", self.root.key[0], "--secret-key", SECRET)
        self.refused("in use", "user", "add", "d", taken, SECRET)
        self.refused("in use", "user", "add", "d", self.root.key[0], SECRET)
        self.refused("8 to 128 bytes", "user", "add", "d", user.name, "x" * 129)
        self.refused("does not exist", "policy", "attach", "d", "readwrite", "zzz", "--user", user.name)
        self.refused("does not exist", "group", "add", "d", "team", user.name, "zzz")
        for action in ("admin:CreateUser", "kv:Get*", "s3:PutObjectAcl", "s3:GetObjekt"):
            self.refused(action, "policy", "create", "d", "p", self.policy_file(allow("s3:PutObject", action)))
        self.assertEqual([self.expect(200, None, "GET", "/v1/" + kind) for kind in ("users", "groups", "policies")],
                         before)

    def test_a_key_of_root_is_a_user_that_goes_with_it(self) -> None:
        name = self.bucket()
        made = self.admin("accesskey", "create", "d")[0]
        holder = User("minio.root-" + made["accessKey"], (made["accessKey"], made["secretKey"]), "")
        self.client(holder).put_object(Bucket=name, Key="k", Body=b"")
        self.assertEqual(self.admin("accesskey", "info", "d", made["accessKey"])[0]["parentUser"], self.root.key[0])
        self.expect(200, None, "GET", "/v1/users/" + holder.name)
        self.admin("accesskey", "remove", "d", made["accessKey"])
        self.expect(404, None, "GET", "/v1/users/" + holder.name)

    def test_commands_need_the_admin_actions(self) -> None:
        viewer = self.new_user(unique("viewer"), allow("admin:ViewUsers"))
        elsewhere, nearby = (
            self.new_user(unique("admin"), allow("admin:*", Condition={"IpAddress": {"aws:SourceIp": address}}))
            for address in ("192.0.2.1", "127.0.0.1"))
        reads = ["list-users", "user-info", "list-service-accounts", "info-service-account", "info-access-key",
                 "list-canned-policies", "info-canned-policy", "groups", "group"]
        changes = ["PUT add-user", "DELETE remove-user", "PUT set-user-status", "PUT add-service-account",
                   "DELETE delete-service-account", "POST update-service-account", "PUT add-canned-policy",
                   "DELETE remove-canned-policy", "POST idp/builtin/policy/attach", "POST idp/builtin/policy/detach",
                   "PUT set-user-or-group-policy", "PUT update-group-members", "PUT set-group-status", "GET info",
                   "PUT set-bucket-quota", "GET get-bucket-quota", "POST service"]
        for user, requests in ((viewer, changes), (elsewhere, changes + ["GET " + each for each in reads])):
            for each in requests:
                method, command = each.split()
                status, answer = self.request(user, method, command)
                self.assertEqual((status, answer["Code"]), (403, "AccessDenied"), each)
        self.assertIn(viewer.name, [each["accessKey"] for each in self.admin("user", "list", self.alias(viewer))])
        self.add_user(self.alias(nearby))
        status, answer = self.request(User("", (self.root.key[0], "wrong"), ""), "GET", "groups")
        self.assertEqual((status, answer["Code"]), (403, "SignatureDoesNotMatch"))

    def test_an_administrator_stays_in_its_tenant(self) -> None:
        outsider = self.add_user()
        key = self.admin("user", "svcacct", "add", "d", outsider.name)[0]["accessKey"]
        self.admin("policy", "create", "d", "outside", self.policy_file(allow("s3:GetObject")))
        self.admin("group", "add", "d", "outsiders", outsider.name)
        tenant = self.new_tenant()
        alias = self.alias(self.new_user(tenant + "/boss", "admin"))
        insider = self.add_user(alias)
        self.expect(200, None, "GET", f"/v1/users/{tenant}%2F{insider.name}")
        self.assert_no_default_rights(insider)
        self.assertEqual({each["accessKey"] for each in self.admin("user", "list", alias)}, {"boss", insider.name})
        self.assertNotIn("outside", [each["policy"] for each in self.admin("policy", "list", alias)])
        self.assertNotIn("groups", self.admin("group", "list", alias)[0])
        self.refused("in use", "user", "add", alias, outsider.name, "another-secret")
        self.refused("does not exist", "user", "disable", alias, outsider.name)
        self.refused("letters", "user", "remove", alias, "default/" + outsider.name)
        self.refused("letters", "user", "remove", "d", f"{tenant}/{insider.name}")
        self.refused("does not exist", "user", "svcacct", "remove", alias, key)
        self.refused("does not exist", "user", "svcacct", "add", alias, self.root.key[0])
        self.refused("does not exist", "policy", "attach", alias, "outside", "--user", insider.name)
        self.refused("default tenant", "info", alias)

    def test_all_three_encryptions_are_read(self) -> None:
        without_aes = Mc(self.directory / "mc")
        without_aes.environment["GODEBUG"] = "cpu.aes=off"  # mc then uses ChaCha20-Poly1305
        name = unique("user")
        without_aes.json("admin", "user", "add", "d", name, SECRET)
        made = without_aes.json("admin", "user", "svcacct", "add", "d", name)[0]
        self.assert_no_default_rights(User(name, (made["accessKey"], made["secretKey"]), ""))

        for size in (100, 16384, 40000):
            secret = f"secret-of-{size}"
            body = encrypted(self.root.key[1], json.dumps({"secretKey": secret, "status": "enabled"}).rjust(size))
            self.assertEqual(self.request(self.root, "PUT", "add-user?accessKey=" + name, body), (200, None))
            self.assert_no_default_rights(User(name, (name, secret), ""))

    def test_a_response_of_several_fragments_is_read(self) -> None:
        tenant = self.new_tenant()
        alias = self.alias(self.new_user(tenant + "/boss", "admin"))
        groups = [letter * 64 for letter in "abcdefghij"]
        names = [f"user-{number}" for number in range(30)]
        for name in names:
            self.expect(201, None, "POST", "/v1/users", {"name": f"{tenant}/{name}"})
        for group in groups:
            self.admin("group", "add", alias, group, *names)
        listed = self.admin("user", "list", alias)
        self.assertEqual(sum(len(each.get("memberOf", [])) for each in listed), len(groups) * len(names))

    def test_bad_requests_are_refused(self) -> None:
        text = json.dumps({"secretKey": SECRET, "status": "enabled"})
        good = encrypted(self.root.key[1], text)
        add = "add-user?accessKey=never"
        for body, words in ((b"", "decrypted"), (text.encode() * 2, "decrypted"), (good[:-1], "decrypted"),
                            (encrypted("another key", text), "decrypted"), (bytes(70000), "at most"),
                            (encrypted(self.root.key[1], "[]"), "JSON object"),
                            (encrypted(self.root.key[1], '{"secretKey": 1}'), "must be a string")):
            status, answer = self.request(self.root, "PUT", add, body)
            self.assertEqual(status, 400, answer)
            self.assertIn(words, answer["Message"])
        self.assertIn("SHA-256", self.request(self.root, "PUT", add, good, signed_body=b"other")[1]["Message"])
        self.assertEqual(self.request(self.root, "PUT", add + "&more=1", good)[0], 501)
        self.assertEqual(self.request(self.root, "PUT", add + "&accessKey=other", good)[0], 501)
        self.expect(404, None, "GET", "/v1/users/never")

    def test_concurrent_commands_all_succeed(self) -> None:
        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            for user in pool.map(self.add_user, ["d"] * 4):
                self.assert_no_default_rights(user)

    def test_policy_set_of_older_releases_replaces_the_policies(self) -> None:
        user = self.add_user()
        for names in ("readonly%2Cwriteonly", "readwrite%2Cwriteonly", ""):
            command = f"set-user-or-group-policy?isGroup=false&policyName={names}&userOrGroup={user.name}"
            self.assertEqual(self.request(self.root, "PUT", command), (200, None))
            shown = self.request(self.root, "GET", "user-info?accessKey=" + user.name)[1]
            self.assertEqual(shown["policyName"], names.replace("%2C", ","))
        self.assert_no_default_rights(user)

    def test_info_shows_the_node_and_its_usage(self) -> None:
        before = self.admin("info", "d")[0]["info"]
        self.s3.put_object(Bucket=self.bucket(), Key="k", Body=b"12345")
        info = self.admin("info", "d")[0]["info"]
        for name, field, added in (("buckets", "count", 1), ("objects", "count", 1), ("usage", "size", 5)):
            self.assertEqual(info[name][field], before[name][field] + added)
        self.assertEqual([(each["endpoint"], each["state"]) for each in info["servers"]],
                         [(f"127.0.0.1:{self.world.nodes[0].s3_port}", "online")])
        self.assertIn("Uptime", self.mc.run("admin", "info", "d").stdout)
        watcher = self.alias(self.new_user(unique("watcher"), allow("admin:ViewStatus")))
        self.assertIn("admin:ViewUsage", self.admin("info", watcher)[0]["info"]["usage"]["error"])

    def test_policy_entities_stay_in_the_tenant(self) -> None:
        self.admin("policy", "attach", "d", "readonly", "--user", self.add_user().name)
        admin = self.alias(self.new_user(f"{self.new_tenant()}/admin", "admin"))
        name = self.add_user(admin).name
        self.admin("policy", "attach", admin, "readonly", "--user", name)
        found = self.admin("policy", "entities", admin, "--policy", "readonly")[0]["result"]["policyMappings"]
        self.assertEqual(found, [{"policy": "readonly", "users": [name], "groups": None}])

    def test_other_commands_name_their_replacement(self) -> None:
        for command, words in (("admin heal d", "drumlin admin verify"),
                               ("admin config get d region", "drumlin server --explain-settings"),
                               ("admin rebalance start d", "drumlin admin balance"),
                               ("admin decommission status d", "drumlin admin cluster"),
                               ("admin service stop d --json", "service manager"),
                               ("admin logs d", "audit.file"),
                               ("--debug admin trace d", "audit.file"),
                               ("--debug admin cluster iam export d", "drumlin backup"),
                               ("admin kms key status d", "docs/S3.md"),
                               ("batch list d", "drumlin admin --help")):
            with self.subTest(command):
                done = self.mc.run(*command.split())
                self.assertNotEqual(done.returncode, 0)
                self.assertIn(words, done.stdout + done.stderr)

    def test_a_bucket_named_minio_keeps_its_keys(self) -> None:
        self.s3.create_bucket(Bucket="minio")
        for key in ("admin/v3/info", "admin/v3/add-user", "kms/v1/status"):
            self.s3.put_object(Bucket="minio", Key=key, Body=b"by boto3")
            self.assertEqual(self.mc.run("cat", "d/minio/" + key).stdout, "by boto3")
            self.mc.json("cp", __file__, "d/minio/" + key)
            self.assertEqual(self.s3.get_object(Bucket="minio", Key=key)["Body"].read(),
                             pathlib.Path(__file__).read_bytes())
        self.assertEqual(self.admin("info", "d")[0]["info"]["mode"], "online")

    def test_requests_count_against_the_rate(self) -> None:
        user = self.new_user(unique("limited"), "admin")
        self.drumlin(None, "admin", "quota", "set", "--user", user.name, "--requests-per-s", "1")
        eventually(lambda: self.request(user, "GET", "groups")[0] == 503)

    def test_changes_and_refusals_are_audited_without_secrets(self) -> None:
        user = self.add_user()
        self.admin("policy", "attach", "d", "readonly", "--user", user.name)
        self.request(user, "GET", "groups")
        file = self.directory / "audit.log"

        def lines() -> list[Json]:
            return [json.loads(line) for line in file.read_text().split("\n")[:-1] if user.name in line]

        eventually(lambda: len(lines()) == 3)
        self.assertEqual([(each["action"], each["resource"], each["status"]) for each in lines()],
                         [("admin:ManageUsers", "/minio/admin/v3/add-user?accessKey=" + user.name, 200),
                          ("admin:ManageUsers", "/minio/admin/v3/idp/builtin/policy/attach", 200),
                          ("admin:ViewUsers", "/minio/admin/v3/groups", 403)])
        self.assertEqual(lines()[1]["keys"], ["user " + user.name, "attach minio-readonly"])
        policy = self.directory / "audited.json"
        policy.write_text(json.dumps(policy_of(allow("s3:GetObject", Resource="arn:aws:s3:::audited/*"))))
        self.admin("policy", "create", "d", unique("audited"), str(policy))
        self.admin("user", "svcacct", "add", "d", user.name, "--secret-key", SECRET, "--policy", str(policy))
        eventually(lambda: sum('"policies":' in line and ":::audited/*" in line
                               for line in file.read_text().splitlines()) == 2)
        self.assertNotIn(SECRET, file.read_text() + self.world.nodes[0].log_tail(1000))


class BeforeLevel14(WithTenants):
    """Such a cluster refuses short secrets only when the key is created."""

    TLS = False
    SETTINGS = {"cluster.features": "13"}

    def test_a_refused_secret_changes_no_user(self) -> None:
        mc = Mc(pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())))
        keys = self.world.cluster.keys
        mc.alias("d", self.world.nodes[0].s3, keys["access_key"], keys["secret_key"])
        old = User("old", ("old", "sixteen-bytes-or-more"), "")
        mc.json("admin", "user", "add", "d", *old.key)
        for name in ("old", "new"):
            self.assertIn("16 to 128 bytes", mc.run("admin", "user", "add", "d", name, SECRET).stderr)
        self.expect(404, None, "GET", "/v1/users/new")
        self.assertEqual(self.client(old).list_buckets()["Buckets"], [])


if __name__ == "__main__":
    skip_without(MC)
    unittest.main()

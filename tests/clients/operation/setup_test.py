"""A declared set-up: `drumlin admin apply`, and nodes that apply it before they report ready."""

import json
import os
import pathlib
import subprocess
import tempfile
import typing
import unittest

import botocore.config
from support.api import call_api, eventually
from support.program import run_drumlin
from support.world import BINARY, REGION, World, WorldTest, new_client

DECLARATION = """
[tenants.acme]
quota = { bytes = "1GiB", requests_per_s = 100 }

[policies.photos-rw]
document = '''{"Version": "2012-10-17", "Statement": [
  {"Effect": "Allow", "Action": "s3:*", "Resource": ["arn:aws:s3:::photos", "arn:aws:s3:::photos/*"]}]}'''

[groups.editors]
policies = ["photos-rw"]

[users.app]
groups = ["editors"]
keys = [{ access_key = "photo-app", secret_key_file = "secret" }]

[groups."acme/staff"]
policies = ["readonly"]

[users."acme/bob"]
groups = ["staff"]
enabled = false
quota = { objects = 5 }

[buckets.photos]
versioning = true
anonymous = "download"
tags = { team = "a + b", year = 2026 }
quota = { bytes = "10MB" }
lifecycle.Rule = [{ Status = "Enabled", Filter.Prefix = "tmp/", Expiration.Days = 7 }]
cors.CORSRule = [{ AllowedOrigin = ["https://example.com"], AllowedMethod = ["GET", "PUT"] }]
encryption.Rule.ApplyServerSideEncryptionByDefault.SSEAlgorithm = "AES256"

[buckets."www.example.com"]
versioning = false
website.IndexDocument.Suffix = "index.html"
public_access_block = { BlockPublicAcls = true }
ownership.Rule.ObjectOwnership = "BucketOwnerEnforced"
notification = {}

[buckets.records]
retention = { Mode = "GOVERNANCE", Days = 1 }

[namespaces.settings]
quota = { objects = 100 }
"""


def client_of(world: World, secret: str, node: int = 0) -> typing.Any:
    return new_client("s3", endpoint_url=world.nodes[node].s3, region_name=REGION, aws_access_key_id="photo-app",
                      aws_secret_access_key=secret, verify=world.cluster.ca,
                      config=botocore.config.Config(s3={"addressing_style": "path"}))


def write_files(directory: pathlib.Path, text: str, secret: str = "12345678") -> str:
    (directory / "secret").write_text(secret + "\r\n")
    (directory / "setup.toml").write_text(text)
    return str(directory / "setup.toml")


class Apply(WorldTest):
    def setUp(self) -> None:
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def apply(self, text: str, *flags: str, secret: str = "12345678", code: int = 0) -> list[str]:
        done = run_drumlin("admin", "apply", write_files(self.directory, text, secret), *flags,
                           node=self.world.nodes[0])
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        self.assertNotIn(secret, done.stdout + done.stderr)
        return (done.stdout + done.stderr).splitlines()

    def test_it_makes_what_is_declared_and_then_only_what_differs(self) -> None:
        planned = self.apply(DECLARATION, "--dry-run")
        self.assertIn("would create bucket photos", planned)
        self.assertEqual(call_api(self.world, "GET", "/v1/users/app")[0], 404)
        made = self.apply(DECLARATION)
        self.assertLessEqual({"would " + line for line in made}, set(planned))
        self.assertEqual(self.apply(DECLARATION), ["nothing to change"])

        app = client_of(self.world, "12345678")
        stored = app.put_object(Bucket="photos", Key="a", Body=b"x")
        self.assertEqual((stored["ServerSideEncryption"], "VersionId" in stored), ("AES256", True))
        self.assert_error("AccessDenied", 403, app.list_objects_v2, Bucket="records")
        self.assert_error("QuotaExceeded", 403, app.put_object, Bucket="photos", Key="b", Body=bytes(10_000_001))
        self.assertEqual(self.world.open(self.world.nodes[0].s3 + "/photos/a").read(), b"x")
        self.assertIn({"Key": "team", "Value": "a + b"}, self.s3.get_bucket_tagging(Bucket="photos")["TagSet"])
        lock = self.s3.get_object_lock_configuration(Bucket="records")["ObjectLockConfiguration"]
        self.assertEqual(lock["Rule"]["DefaultRetention"], {"Mode": "GOVERNANCE", "Days": 1})
        bob = json.loads(call_api(self.world, "GET", "/v1/users/acme%2Fbob")[1])
        self.assertEqual((bob["state"], bob["groups"]), ("disabled", ["acme/staff"]))

        self.s3.delete_bucket_cors(Bucket="photos")
        self.assertEqual(call_api(self.world, "PUT", "/v1/users/app/policies/admin")[0], 204)
        changed = (DECLARATION.replace('"download"', '"none"').replace('Filter.Prefix = "tmp/"', "Filter = {}")
                   .replace("[users.app]", "[users.app]\npolicies = []").replace(", requests_per_s = 100", ""))
        self.assertEqual(self.apply(changed, secret="another secret"), [
            "set the quota of tenant acme", "set secret_key of key photo-app", "detach policy admin from user app",
            "set cors of bucket photos", "set lifecycle of bucket photos",
            "remove policy of bucket photos"])
        self.assertEqual(self.apply(changed, secret="another secret"), ["nothing to change"])
        self.assert_error("SignatureDoesNotMatch", 403, app.list_objects_v2, Bucket="photos")
        app = client_of(self.world, "another secret")
        self.assertEqual(app.get_object(Bucket="photos", Key="a")["Body"].read(), b"x")
        self.assertEqual(self.apply("[setup.buckets.photos]"), ["nothing to change"])

    def test_a_default_retention_stays_unless_it_is_declared(self) -> None:
        def rule() -> object:
            return self.s3.get_object_lock_configuration(Bucket="vault")["ObjectLockConfiguration"].get("Rule")

        self.s3.create_bucket(Bucket="vault")
        self.assertIn("set object-lock of bucket vault", self.apply("[buckets.vault]\nobject_lock = true"))
        default = {"DefaultRetention": {"Mode": "GOVERNANCE", "Days": 3}}
        self.s3.put_object_lock_configuration(
            Bucket="vault", ObjectLockConfiguration={"ObjectLockEnabled": "Enabled", "Rule": default})
        self.assertEqual(self.apply("[buckets.vault]\nobject_lock = true"), ["nothing to change"])
        self.assertEqual(rule(), default)
        self.assertEqual(self.apply("[buckets.vault]\nretention = {}"), ["set object-lock of bucket vault"])
        self.assertIsNone(rule())

    def test_a_wrong_file_names_its_line_and_changes_nothing(self) -> None:
        for text, said in (("[buckets.b]\nversionning = true", 'did you mean versioning?'),
                           ("[buckets.www.example.com]", "in quotes"),
                           ('[buckets.b]\nversioning = "yes"', ":3: versioning must be true or false"),
                           ('[buckets.b]\nanonymous = "all"', "none, download, upload or public"),
                           ('[buckets.b]\nquota.bytes = "much"', "10GiB"),
                           ("[[buckets.b]]", "[buckets.NAME]"),
                           ("[policies.p]\ndocument = '{}'", "Statement"),
                           ("[users.u]\nkeys = [{ access_key = 'k', secret_key = 'short' }]", "8 to 128"),
                           ("[users.u]\nkeys = [{ access_key = 'k', secret_key_env = 'NOT_SET' }]", "$NOT_SET is"),
                           ("[users", "setup.toml:2")):
            self.assertIn(said, self.apply("[buckets.never]\n" + text, code=2)[0])
        self.assert_error("404", 404, self.s3.head_bucket, Bucket="never")

    def test_a_prefix_named_false_is_no_switch(self) -> None:
        text = "[buckets.answers]\nlifecycle.Rule = [{ Status = 'Enabled', Filter.Prefix = '%s', Expiration.Days = 1 }]"
        self.apply(text % "")
        self.assertEqual(self.apply(text % "false"), ["set lifecycle of bucket answers"])
        self.assertEqual(self.apply(text % "false"), ["nothing to change"])

    def test_a_refused_change_is_named(self) -> None:
        said = self.apply("[users.lonely]\npolicies = ['missing']\n"
                          "keys = [{access_key = 'k', secret_key_file = 'secret'}]", code=1)
        self.assertIn("attach policy missing to user lonely", said[-1])
        self.assertEqual(json.loads(call_api(self.world, "GET", "/v1/users/lonely")[1])["keys"], [])


class AtStart(unittest.TestCase):
    def test_three_nodes_with_tls_are_ready_only_with_their_set_up(self) -> None:
        directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        with World(3, {"setup.file": write_files(directory, DECLARATION)}, tls=True) as world:
            for node in range(3):
                self.assertEqual(world.s3(node).get_bucket_versioning(Bucket="photos")["Status"], "Enabled")
                client_of(world, "12345678", node).put_object(Bucket="photos", Key="a", Body=b"x")

    def test_a_set_up_that_fails_keeps_the_node_unready_until_its_cause_is_gone(self) -> None:
        with World() as world:
            node = world.nodes[0]
            world.cluster.stop()
            with open(node.config, "a", encoding="utf-8") as config:
                config.write("\n[setup.groups.staff]\npolicies = ['later']\n")
            process = subprocess.Popen([BINARY, "server", "--config", node.config], stderr=subprocess.DEVNULL,
                                       env={"PATH": os.environ["PATH"]})
            self.addCleanup(process.wait)
            self.addCleanup(process.kill)

            def readiness() -> tuple[int, bytes]:
                try:
                    return call_api(world, "GET", "/health/ready")
                except OSError:
                    return 0, b""

            eventually(lambda: b"attach policy later to group staff" in readiness()[1])
            probe = [BINARY, "admin", "ready", "--config", node.config]
            asked = subprocess.run(probe, capture_output=True, text=True, timeout=60, check=False)
            self.assertEqual((asked.returncode, "attach policy later" in asked.stderr), (1, True))
            policy = b'{"Statement": {"Effect": "Allow", "Action": "s3:GetObject", "Resource": "*"}}'
            self.assertEqual(call_api(world, "PUT", "/v1/policies/later", policy)[0], 204)
            eventually(lambda: readiness()[0] == 200)
            subprocess.run(probe, timeout=60, check=True)
            process.terminate()
            self.assertEqual(process.wait(30), 0)


if __name__ == "__main__":
    unittest.main()

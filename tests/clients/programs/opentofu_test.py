"""OpenTofu's resources for IAM and replication against one node: apply, a plan without changes, a change, destroy.

The provider is too large for tools/venv. Without it the test is skipped:

    micromamba create --prefix "$PWD/build/venv/opentofu" --channel conda-forge opentofu terraform-provider-aws

DRUMLIN_OPENTOFU names another prefix.
"""

import glob
import json
import os
import shutil
import subprocess
import tempfile
import unittest

from support.api import call_api, eventually
from support.world import REGION, ROOT, WorldTest, new_client

PREFIX = os.environ.pop("DRUMLIN_OPENTOFU", os.path.join(ROOT, "build", "venv", "opentofu"))
TOFU = os.path.join(PREFIX, "bin", "tofu")
PROVIDERS = [path for path in glob.glob(os.path.join(PREFIX, "**", "terraform-provider-aws*"), recursive=True)
             if os.path.isfile(path) and os.access(path, os.X_OK)]


@unittest.skipUnless(os.path.exists(TOFU) and PROVIDERS, f"{PREFIX} has no OpenTofu with the AWS provider")
class OpenTofu(WorldTest):
    def setUp(self) -> None:
        self.directory = self.enterContext(tempfile.TemporaryDirectory(prefix="drumlin-opentofu-"))
        # With this override, OpenTofu needs no `init` and asks no registry.
        with open(os.path.join(self.directory, "tofurc"), "w", encoding="utf-8") as file:
            file.write(f'provider_installation {{\n  dev_overrides {{\n'
                       f'    "hashicorp/aws" = "{os.path.dirname(PROVIDERS[0])}"\n  }}\n}}\n')

    def tofu(self, *words: str, second: bool = True) -> str:
        environment = {**self.world.environment(), "TF_CLI_CONFIG_FILE": os.path.join(self.directory, "tofurc"),
                       "TF_VAR_endpoint": self.world.nodes[0].s3, "TF_VAR_second": json.dumps(second), "TF_INPUT": "0"}
        done = subprocess.run([TOFU, *words, "-no-color"], cwd=self.directory, env=environment, capture_output=True,
                              text=True, timeout=240, check=False)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def use(self, name: str) -> None:
        for file in ("provider.tf", name):
            shutil.copy(os.path.join(ROOT, "tests", "clients", "opentofu", file), self.directory)

    def test_replication(self) -> None:
        self.use("replication.tf")
        keys = self.world.cluster.keys
        remote = {"kind": "bucket", "urls": [self.world.nodes[0].s3], "bucket": "copies", "user": keys["access_key"],
                  "secret": keys["secret_key"]}
        self.assertEqual(call_api(self.world, "PUT", "/v1/remotes/far?no-check", json.dumps(remote).encode())[0], 200)
        self.assertIn("4 added", self.tofu("apply", "-auto-approve", second=False))
        self.tofu("plan", "-detailed-exitcode", second=False)
        self.assertIn("1 changed", self.tofu("apply", "-auto-approve"))
        self.tofu("plan", "-detailed-exitcode")
        self.s3.put_object(Bucket="source", Key="docs/k")
        eventually(lambda: self.s3.list_objects_v2(Bucket="copies")["KeyCount"] == 1)
        self.assertIn("4 destroyed", self.tofu("destroy", "-auto-approve"))

    def test_apply_change_and_destroy(self) -> None:
        self.use("iam.tf")
        self.assertIn("15 added", self.tofu("apply", "-auto-approve", second=False))
        self.tofu("plan", "-detailed-exitcode", second=False)
        self.assertIn("0 added, 10 changed, 0 destroyed", self.tofu("apply", "-auto-approve"))
        self.tofu("plan", "-detailed-exitcode")
        key, secret = json.loads(self.tofu("output", "-json"))["key"]["value"]
        sts = new_client("sts", endpoint_url=self.world.nodes[0].s3, region_name=REGION, verify=self.world.cluster.ca,
                         aws_access_key_id=key, aws_secret_access_key=secret)
        assumed = sts.assume_role(RoleArn="arn:aws:iam:::role/app", RoleSessionName="job", DurationSeconds=7200)
        self.assertTrue(assumed["AssumedRoleUser"]["Arn"].endswith(":assumed-role/app/job"))
        # The user has the same name, but another account.
        self.assertNotEqual(assumed["AssumedRoleUser"]["Arn"].split(":")[4], sts.get_caller_identity()["Account"])
        self.assertIn("15 destroyed", self.tofu("destroy", "-auto-approve"))


if __name__ == "__main__":
    unittest.main()

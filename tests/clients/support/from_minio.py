"""A MinIO with users and policies, and a cluster that imports from it."""

import json
import pathlib
import subprocess
import tempfile
import time
import unittest
import zipfile
from collections.abc import Callable
from typing import Any

import botocore.config
import botocore.exceptions
from support.minio import Json, Minio
from support.world import BINARY, REGION, World, new_client

SECRET = "secret-of-"  # begins every secret key


def statement(effect: str, actions: str, *paths: str, **more: Any) -> Json:
    return {"Effect": effect, "Action": actions.split(), "Resource": ["arn:aws:s3:::" + path for path in paths], **more}


class FromMinio(unittest.TestCase):
    def setUp(self) -> None:
        self.minio = self.enterContext(Minio())
        self.world = self.enterContext(World(settings={"cluster.shards": "4"}, tls=False))
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.source, self.target = self.minio.s3(), self.world.s3()

    def admin(self, *words: str) -> None:
        self.minio.mc.json("admin", *words, cwd=self.directory)

    def policy_file(self, *statements: Json) -> str:
        (self.directory / "policy.json").write_text(json.dumps({"Version": "2012-10-17", "Statement": statements}))
        return "policy.json"

    def add_user(self, name: str, *policies: str) -> None:
        self.admin("user", "add", "s", name, SECRET + name)
        if policies:
            self.admin("policy", "attach", "s", *policies, "--user", name)

    def add_key(self, parent: str, key: str, *flags: str) -> None:
        self.admin("user", "svcacct", "add", "s", parent, "--access-key", key, "--secret-key", SECRET + key, *flags)

    def export(self) -> None:
        self.admin("cluster", "iam", "export", "s", "--output", "iam.zip")

    def edit_export(self, name: str, change: Callable[[Json], Json | None]) -> None:
        """Replaces a file of the archive, or removes it."""
        with zipfile.ZipFile(self.directory / "iam.zip") as archive:
            files = {each: json.loads(archive.read(each)) for each in archive.namelist()}
        files["iam-assets/" + name] = change(files["iam-assets/" + name])
        with zipfile.ZipFile(self.directory / "iam.zip", "w") as archive:
            for each, content in files.items():
                if content is not None:
                    archive.writestr(each, json.dumps(content))

    def start(self, *flags: str) -> subprocess.Popen[str]:
        process = self.enterContext(subprocess.Popen(
            [BINARY, "import", "--from-s3", self.minio.url, *flags, "--config", self.world.nodes[0].config],
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, cwd=self.directory,
            env=self.minio.environment()))
        self.addCleanup(process.kill)
        return process

    def finish(self, process: subprocess.Popen[str], code: int = 0) -> str:
        assert process.stdout
        output = process.stdout.read()
        self.assertEqual(process.wait(), code, output)
        self.assertNotIn(SECRET, output)
        return output

    def as_user(self, url: str, key: str) -> Any:
        return new_client("s3", endpoint_url=url, region_name=REGION, aws_access_key_id=key,
                          aws_secret_access_key=SECRET + key,
                          config=botocore.config.Config(s3={"addressing_style": "path"}))

    def wait_until(self, condition: Callable[[], Any]) -> None:
        for _ in range(1200):
            if condition():
                return
            time.sleep(0.05)
        self.fail("the condition never held")

    def may_read(self, key: str) -> bool:
        return allowed(self.as_user(self.world.nodes[0].s3, key).get_object, Bucket="files", Key="k")


def allowed(call: Callable[..., Any], **parameters: Any) -> bool:
    try:
        call(**parameters)
    except botocore.exceptions.ClientError as error:
        return bool(error.response["ResponseMetadata"]["HTTPStatusCode"] != 403)
    return True

"""MinIO's command mc, which uses extensions of MinIO's server: each is obeyed, or refused with a reason."""

import json
import os
import pathlib
import subprocess
import sys
import tempfile
import unittest

from support.api import eventually
from support.world import ROOT, WorldTest

MC = os.path.join(ROOT, "build", "venv", "mc", "bin", "mc")
KEYS = ["a b.txt", "c+d.txt", "dir one/e +%20ü.txt"]


class Mc(WorldTest):
    def setUp(self) -> None:
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.command = [MC, "--config-dir", str(self.directory / "config"), "--json"]
        keys = self.world.cluster.keys
        self.mc("alias", "set", "--api", "s3v4", "d", self.world.nodes[0].s3, keys["access_key"], keys["secret_key"])
        self.name = self.bucket()

    def mc(self, *arguments: str, fails: bool = False) -> str:
        done = subprocess.run([*self.command, *arguments], capture_output=True, text=True, timeout=60, check=False)
        self.assertEqual(done.returncode != 0, fails, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def start(self, *arguments: str) -> pathlib.Path:
        """Runs until the test ends. Returns the file with its output."""
        path = self.directory / "output"
        with path.open("w") as output:
            process = subprocess.Popen([*self.command, *arguments], stdout=output, stderr=output)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return path

    def put(self, key: str, **more: object) -> None:
        self.s3.put_object(Bucket=self.name, Key=key, Body=key.encode(), **more)

    def keys(self, bucket: str) -> list[str]:
        return [each["Key"] for each in self.s3.list_objects_v2(Bucket=bucket).get("Contents", [])]

    def test_mirror_watch_copies_and_removes_keys_with_spaces_and_plus_signs(self) -> None:
        self.s3.create_bucket(Bucket="mirror")
        self.put("z before")
        self.start("mirror", "--watch", "--remove", "--overwrite", f"d/{self.name}", "d/mirror")
        eventually(lambda: self.keys("mirror") == ["z before"])

        # mc does not say when it has begun to listen.
        def listens() -> bool:
            self.put("z probe")
            return "z probe" in self.keys("mirror")

        eventually(listens)
        for key in KEYS:
            self.put(key)
        eventually(lambda: self.keys("mirror")[:-2] == KEYS)
        for key in KEYS:
            self.assertEqual(self.s3.get_object(Bucket="mirror", Key=key)["Body"].read(), key.encode())
            self.s3.delete_object(Bucket=self.name, Key=key)
        eventually(lambda: self.keys("mirror") == ["z before", "z probe"])

    def test_watch_shows_keys_as_they_are(self) -> None:
        output = self.start("watch", f"d/{self.name}")

        def shown() -> set[str]:
            for key in KEYS:
                self.put(key)
            lines = output.read_text().split("\n")[:-1]
            return {json.loads(line)["events"]["path"].split(f"/{self.name}/")[1] for line in lines}

        eventually(lambda: len(shown()) == len(KEYS))
        self.assertEqual(shown(), set(KEYS))

    def test_find_by_metadata_and_tags(self) -> None:
        self.put("red", Metadata={"colour": "red", "no*xml": "x"}, Tagging="size=large")
        self.put("blue", Metadata={"colour": "blue"}, Tagging="size=small")
        for option, key in (("--metadata=X-Amz-Meta-Colour=red", "red"), ("--tags=size=small", "blue")):
            found = [json.loads(line)["key"] for line in self.mc("find", f"d/{self.name}", option).splitlines()]
            self.assertEqual(found, [f"d/{self.name}/{key}"])

    def test_a_copy_to_another_server_preserves_tags(self) -> None:
        keys = self.world.cluster.keys
        self.mc("alias", "set", "--api", "s3v4", "e", self.world.nodes[0].s3, keys["access_key"], keys["secret_key"])
        self.put("from", Tagging="a=b%20c")
        self.mc("cp", "--preserve", f"d/{self.name}/from", f"e/{self.name}/to")
        self.assertEqual(self.s3.get_object_tagging(Bucket=self.name, Key="to")["TagSet"],
                         [{"Key": "a", "Value": "b c"}])

    def test_what_is_refused_is_named(self) -> None:
        bucket = f"d/{self.name}"
        self.put("a.zip")
        for named, command in {
            "ExpiredObjectAllVersions": f"ilm rule add --expire-days 1 --expire-all-object-versions {bucket}",
            "ExcludedPrefixes": f"version enable --excluded-prefixes tmp/ {bucket}",
            "ExcludeFolders": f"version enable --exclude-folders {bucket}",
            "X-Minio-Force-Delete": f"rm --force --purge {bucket}/a.zip",
            "X-Minio-Extract": f"cat --zip {bucket}/a.zip/file",
        }.items():
            with self.subTest(command):
                self.assertIn(f"{named} is MinIO's extension", self.mc(*command.split(), fails=True))
        self.assertEqual(self.keys(self.name), ["a.zip"])
        self.mc("rb", "--force", bucket)
        self.assert_error("404", 404, self.s3.head_bucket, Bucket=self.name)


if __name__ == "__main__":
    if not os.path.exists(MC):
        print("skipped: there is no mc; tools/venv installs it if micromamba is there")
        sys.exit(77)
    unittest.main()

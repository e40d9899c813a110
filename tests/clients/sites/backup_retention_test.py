"""Prunes and encryption of backups, in directories and buckets."""

import hashlib
import pathlib
import random
import re
import shutil
import subprocess
import tempfile
import threading
import time
import typing
import unittest

from support.api import Json, WithApi
from support.backups import LARGE, content
from support.world import BINARY


class Retention(WithApi):
    def setUp(self) -> None:
        super().setUp()
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.files = self.folder / "my backup"
        self.place = [str(self.files)]
        self.cuts: list[list[Json]] = []
        self.restores = 0

    def start(self, command: str, *flags: str) -> "subprocess.Popen[str]":
        return subprocess.Popen([BINARY, command, *self.place, *flags, "--config", self.world.nodes[0].config],
                                stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                                env=self.world.environment())

    def drumlin(self, command: str, *flags: str, code: int = 0) -> str:
        with self.start(command, *flags) as process:
            output = process.communicate(timeout=180)[0]
        self.assertEqual(process.returncode, code, output)
        return output

    def key_file(self, name: str) -> list[str]:
        (self.folder / name).write_text(hashlib.sha256(name.encode()).hexdigest() + "\n")
        return ["--key-file", str(self.folder / name)]

    def add_cuts(self, count: int) -> None:
        for _ in range(count):
            number = len(self.cuts) + 1
            self.alice.put_object(Bucket=self.name, Key="overwritten", Body=LARGE[number:])
            self.alice.put_object(Bucket=self.name, Key=f"private-key{number}", Body=b"private-body",
                                  Metadata={"note": "private-note"})
            self.assertIn(f"cut {number} ", self.drumlin("backup", "--bucket", self.name))
            self.cuts.append(content(self.world, self.name, False))

    def assert_restores(self, *cuts: int) -> None:
        for cut in cuts:
            self.restores += 1
            name = f"{self.name}-{self.restores}"
            self.drumlin("restore", "--cut", str(cut), "--bucket", f"{self.name}={name}")
            self.assertEqual(content(self.world, name, False), self.cuts[cut - 1])

    def stored(self) -> dict[pathlib.Path, bytes]:
        return {path: path.read_bytes() for path in self.files.rglob("*") if path.is_file()}

    def prune_and_go_on(self, size: typing.Callable[[], int]) -> str:
        self.add_cuts(5)
        before = size()
        self.assertIn("would remove cuts 1 to 3", self.drumlin("backup", "--prune", "--keep-last", "2", "--dry-run"))
        self.assertIn("kept cuts 1 to 5", self.drumlin("backup", "--prune", "--keep-last", "2", "--keep-within", "1d"))
        self.assertIn("removed cuts 1 to 3", self.drumlin("backup", "--prune", "--keep-last", "2"))
        self.assertLess(size(), before * 0.45)
        self.assertRegex(self.drumlin("backup", "--verify"), "^cut 4 .*\ncut 5 .*\nall checksums match")
        self.assertIn("earlier ones were pruned", self.drumlin("restore", "--cut", "3", code=1))
        self.add_cuts(1)
        self.assert_restores(4, 5, 6)
        time.sleep(1.1)  # so that the period begins after cut 6
        self.add_cuts(1)
        output = self.drumlin("backup", "--prune", "--keep-within", "1s")
        self.assertIn("kept cuts 6 to 7", output)
        self.assert_restores(6, 7)
        return output

    def test_a_prune_frees_a_directory(self) -> None:
        self.prune_and_go_on(lambda: sum(map(len, self.stored().values())))

    def test_a_prune_frees_an_encrypted_bucket(self) -> None:
        bucket = self.name + "-backups"
        self.root.create_bucket(Bucket=bucket)
        self.root.put_object(Bucket=bucket, Key="a b+2/cuts/00000001", Body=b"of a neighbour")
        self.place = [f"s3://{bucket}/a b+", "--s3", self.world.nodes[0].s3, *self.key_file("key")]
        output = self.prune_and_go_on(
            lambda: sum(each["Size"] for each in self.root.list_objects_v2(Bucket=bucket)["Contents"]))
        self.root.head_object(Bucket=bucket, Key="a b+2/cuts/00000001")
        self.assertNotIn("keeps versions", output)
        self.root.put_bucket_versioning(Bucket=bucket, VersioningConfiguration={"Status": "Enabled"})
        self.assertIn("keeps versions", self.drumlin("backup", "--prune", "--keep-last", "1"))

    def test_prunes_are_killed_beside_a_backup(self) -> None:
        self.add_cuts(2)
        delays = random.Random(1)
        for _ in range(8):
            prunes = [self.start("backup", "--prune", "--keep-last", kept) for kept in ("1", "2")]
            killer = threading.Timer(delays.uniform(0, 0.1), prunes[0].kill)
            killer.start()
            self.add_cuts(1)
            killer.join()
            for prune in prunes:
                output = prune.communicate(timeout=180)[0]
                self.assertTrue(prune.returncode in (0, -9) or "another prune" in output, output)
            self.assert_restores(*map(int, re.findall(r"cut (\d+) ", self.drumlin("backup", "--verify"))))
        self.drumlin("backup", "--prune", "--keep-last", "1")
        self.assertLess(sum(map(len, self.stored().values())), 1.3 * len(LARGE))

    def test_a_prune_waits_for_a_restore_and_needs_a_rule(self) -> None:
        self.add_cuts(2)
        hold = self.files / f"restore-{int(time.time())}-0123456789abcdef"
        hold.touch()
        before = self.stored()
        self.assertIn(hold.name, self.drumlin("backup", "--prune", "--keep-last", "1", code=1))
        self.assertIn("needs --keep-last", self.drumlin("backup", "--prune", code=1))
        self.assertIn("such as 90s", self.drumlin("backup", "--prune", "--keep-within", "30", code=1))
        for flags in (["--dry-run"], ["--keep-last", "1"], ["--prune", "--keep-last", "0"], ["--key-file", ""],
                      ["--prune", "--keep-last", "1", "--keep-within", ""],
                      ["--prune", "--keep-last", "1", "--bucket", self.name]):
            self.drumlin("backup", *flags, code=2)
        self.assertEqual(self.stored(), before)
        expired = hold.rename(self.files / f"restore-{int(time.time()) - 4000}-0123456789abcdef")
        self.drumlin("backup", "--prune", "--keep-last", "1")
        self.assertFalse(expired.exists())

    def test_an_encrypted_backup_shows_nothing_and_needs_its_key(self) -> None:
        def readable() -> list[str]:
            everything = b"".join(bytes(path) + body for path, body in self.stored().items())
            secrets = [self.name, "private-key", "private-body", "private-note", *self.keys["alice"]]
            return [each for each in secrets if each.encode() in everything]

        key = self.key_file("key")
        self.add_cuts(1)
        self.assertEqual(len(readable()), 6)
        self.assertIn("is not encrypted", self.drumlin("backup", *key, code=1))
        self.drumlin("backup", "--stop")
        shutil.rmtree(self.files)
        (self.folder / "password").write_text("a password")
        self.assertIn("openssl rand", self.drumlin("backup", "--key-file", str(self.folder / "password"), code=1))
        self.assertIn("--key-file", self.drumlin("backup", "--key-file", str(self.folder / "missing"), code=1))
        self.assertFalse(self.files.exists())

        self.place, self.cuts = [str(self.files), *key], []
        self.add_cuts(2)
        self.assertEqual(readable(), [])
        self.assert_restores(1, 2)
        good = self.stored()
        one, two = sorted((self.files / "packs").iterdir(), key=lambda path: len(good[path]))
        for bad in (good[two], good[one][:-1], good[one][:16416], good[one][:99] + b"altered!" + good[one][107:]):
            one.write_bytes(bad)
            self.assertIn(one.name, self.drumlin("backup", "--verify", code=1))
        one.write_bytes(good[one])

        self.place = [str(self.files)]
        for command in (["backup"], ["backup", "--list"], ["backup", "--prune", "--keep-last", "1"], ["restore"]):
            self.assertIn("give its key", self.drumlin(*command, code=1))
            self.assertIn("another key", self.drumlin(*command, *self.key_file("other"), code=1))
        self.assertEqual(self.stored(), good)
        self.assertIn("1 bucket has stopped", self.drumlin("backup", "--stop"))


if __name__ == "__main__":
    unittest.main()

"""Follows "On the same drives" of docs/MOVING.md, on drives that cannot hold all buckets twice."""

import os
import pathlib
import random
import re
import shlex
import subprocess

from support import minio, small_disks
from support.on_drives import OnDrives
from support.world import BINARY, ROOT

from growing import wait_until  # isort: skip

BUCKETS = ("photos", "videos", "scans", "mail")
OBJECTS = 40
OBJECT_BYTES = 4 << 20
# MinIO has half of each object on each drive: 80 MiB for a bucket.
DRIVE_MIB = 560


def commands_of_page() -> list[str]:
    page = pathlib.Path(ROOT, "docs", "MOVING.md").read_text(encoding="utf-8")
    section = page.partition("## On the same drives")[2].partition("\n## ")[0]
    return re.findall(r"^ {4,}((?:drumlin|mc) .*?)(?: +#.*)?$", section, re.MULTILINE)


def content(bucket: str, number: int) -> bytes:
    return random.Random(f"{bucket}/{number}").randbytes(OBJECT_BYTES)


class SameDrives(OnDrives):
    def follow(self, command: str, old: minio.Minio, bucket: str) -> None:
        for example, real in (("http://127.0.0.1:9000", old.url), ("9100", str(self.port)), ("photos", bucket),
                              ("old/", "s/")):
            command = command.replace(example, real)
        program, *words = shlex.split(command)
        start = [BINARY] if program == "drumlin" else old.mc.command
        done = subprocess.run([*start, *words], cwd=self.home, timeout=240,
                              env=old.environment() | self.variables, capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, 0, f"{command}: {done.stdout}{done.stderr}")

    def test_bucket_by_bucket(self) -> None:
        minio.skip_without(minio.MINIO, minio.MC)
        drives = self.mount_drives(4, DRIVE_MIB)
        pattern = str(self.home / "d{1...4}")
        old = minio.Minio()
        old.command[2] = pattern
        self.enterContext(old)
        for bucket in BUCKETS:
            old.s3().create_bucket(Bucket=bucket)
            for number in range(OBJECTS):
                old.s3().put_object(Bucket=bucket, Key=str(number), Body=content(bucket, number))
        self.assertLess(small_disks.free_mib(str(drives[0])), 240)

        server, *for_each_bucket = commands_of_page()
        self.variables = {"MINIO_ROOT_USER": minio.ROOT_USER, "MINIO_ROOT_PASSWORD": minio.ROOT_PASSWORD}
        words = shlex.split(server.replace("/mnt/d{1...4}", pattern).replace("--port 9100", ""))
        self.start(*words[2:], "--listen", "127.0.0.1")
        for bucket in BUCKETS:
            for command in for_each_bucket:
                self.follow(command, old, bucket)
            old.stop()
            old.start()
            wait_until("MinIO frees the space, and the bucket is coded",
                       lambda: min(small_disks.free_mib(str(drive)) for drive in drives) > 200)
        old.stop()

        s3 = self.s3()
        for bucket in BUCKETS:
            for number in range(OBJECTS):
                self.assertTrue(s3.get_object(Bucket=bucket, Key=str(number))["Body"].read() == content(bucket, number))
        self.assertEqual(sorted(os.listdir(drives[0])), [".drumlin", ".minio.sys"])
        self.await_healthy()
        self.stop()


if __name__ == "__main__":
    small_disks.main()

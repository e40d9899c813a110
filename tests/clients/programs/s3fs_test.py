"""A bucket mounted by s3fs. Without /dev/fuse and the right to mount it says so and exits with 77."""

import os
import shutil
import subprocess
import sys
import tempfile
import time
import unittest

from support.world import REGION, WorldTest

SKIPPED = 77  # CMakeLists.txt tells ctest


class S3fs(WorldTest):
    def setUp(self) -> None:
        try:
            os.close(os.open("/dev/fuse", os.O_RDWR))
        except OSError as error:
            self.skipTest(f"no file system can be mounted here: {error}")

    def mount(self, bucket: str) -> str:
        directory = tempfile.mkdtemp(prefix="drumlin-s3fs-")
        self.addCleanup(shutil.rmtree, directory, ignore_errors=True)
        keys = self.world.cluster.keys
        secret = os.path.join(directory, "passwd")
        with open(os.open(secret, os.O_CREAT | os.O_WRONLY, 0o600), "w", encoding="ascii") as file:
            file.write(f"{keys['access_key']}:{keys['secret_key']}")
        place = os.path.join(directory, "mnt")
        os.mkdir(place)
        log = os.path.join(directory, "log")
        with open(log, "w", encoding="utf-8") as output:
            s3fs = subprocess.Popen(["s3fs", bucket, place, "-f", "-o", f"url={self.world.nodes[0].s3}", "-o",
                                     f"passwd_file={secret}", "-o", "use_path_request_style", "-o",
                                     f"endpoint={REGION}"], stdout=output, stderr=output)
        self.addCleanup(s3fs.wait)
        self.addCleanup(s3fs.terminate)
        for _ in range(200):
            if os.path.ismount(place):
                return place
            if s3fs.poll() is not None:
                break
            time.sleep(0.05)
        with open(log, encoding="utf-8") as output:
            said = output.read()
        if "fuse: " in said:
            self.skipTest(f"no file system can be mounted here: {said}")
        self.fail(f"s3fs did not mount the bucket: {said}")

    def test_files_and_folders(self) -> None:
        bucket = self.bucket()
        self.s3.put_object(Bucket=bucket, Key="before/a (1).txt", Body=b"by boto3")
        place = self.mount(bucket)
        with open(f"{place}/before/a (1).txt", "rb") as file:
            self.assertEqual(file.read(), b"by boto3")
        os.mkdir(f"{place}/summer")
        with open(f"{place}/summer/café;+=.txt", "wb") as file:
            file.write(b"moraine")
        self.assertEqual(os.listdir(f"{place}/summer"), ["café;+=.txt"])
        self.assertEqual(sorted(os.listdir(place)), ["before", "summer"])
        os.rename(f"{place}/summer/café;+=.txt", f"{place}/summer/b")
        self.assertEqual(self.s3.get_object(Bucket=bucket, Key="summer/b")["Body"].read(), b"moraine")
        os.remove(f"{place}/summer/b")
        os.rmdir(f"{place}/summer")
        self.assertEqual(os.listdir(place), ["before"])


if __name__ == "__main__":
    outcome = unittest.main(exit=False).result
    for _, why in outcome.skipped:
        print(f"SKIPPED: {why}", file=sys.stderr)
    sys.exit(1 if not outcome.wasSuccessful() else SKIPPED if outcome.skipped else 0)

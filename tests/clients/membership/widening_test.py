"""A bucket that is too narrow for its grown cluster is named in status, and a restore widens it."""

import json
import os
import unittest

from support.remotes import WithRemotes, read, versioned_bucket, wait_for

from growing import await_rest, join  # isort: skip


class Widening(WithRemotes):
    def versions(self, bucket: str) -> list[object]:
        listed = self.s3.list_object_versions(Bucket=bucket)
        return [listed["Versions"], listed["DeleteMarkers"]]

    def test_the_advice_keeps_versions_and_dates(self) -> None:
        first = self.start(settings={"cluster.shards": "32"}).nodes[0]
        versioned_bucket(self.s3, "narrow")
        self.s3.create_bucket(Bucket="empty")
        for number in range(120):
            self.s3.put_object(Bucket="narrow", Key=f"k{number % 60}", Body=b"x" * number)
        self.s3.delete_object(Bucket="narrow", Key="k0")
        for _ in range(8):
            join(self.world.cluster, first)
        await_rest(first, 9)

        backup = os.path.join(self.world.directory, "backup")
        self.drumlin("backup", backup, "--bucket", "narrow")

        def restore(name: str, partitions: int, code: int) -> str:
            return self.drumlin("restore", backup, f"--bucket=narrow={name}", f"--partitions={partitions}", code=code)

        self.assertIn("at most 32", restore("wide", 64, 1))
        self.assertIn("exists with 16 partitions", restore("empty", 32, 1))
        restore("wide", 32, 0)
        buckets = json.loads(self.drumlin("admin", "buckets", "--json"))["buckets"]
        self.assertEqual({each["name"]: each["partitions"] for each in buckets},
                         {"empty": 16, "narrow": 16, "wide": 32})
        self.assertIn("exists with 32 partitions", restore("wide", 16, 1))
        self.assertEqual(self.versions("wide"), self.versions("narrow"))
        self.s3.put_object(Bucket="wide", Key="k1", Body=b"newer")
        self.assertEqual(read(self.s3, "wide", "k1"), b"newer")

        self.kill_and_start(first)  # it then looks sooner
        wait_for("status names it", lambda: "bucket_narrow" in self.conditions())
        status = self.drumlin("admin", "status", "--json")
        self.assertEqual(status.count('"bucket_narrow"'), 1)
        self.assertIn("--bucket narrow=NEW --partitions 32", status)


if __name__ == "__main__":
    unittest.main()

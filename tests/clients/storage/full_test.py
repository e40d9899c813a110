"""Disks that run short of space: writes are refused with 507, reads and deletes go on, and all of it comes back by
itself. The disk is the real one: a reserve that is a little less than what is free, and a file that takes the rest."""

import json
import os
import subprocess
import tempfile
import time
import unittest

import botocore.exceptions

from support.world import BINARY, WorldTest

PATIENCE_S = 60.0


def free_bytes():
    disk = os.statvfs(tempfile.gettempdir())
    return disk.f_bavail * disk.f_frsize


class Full(WorldTest):
    NODES = 3

    @classmethod
    def setUpClass(cls):
        # Others write to this file system, too: by less than the margin, it is to be hoped.
        cls.margin = min(1 << 30, free_bytes() // 8)
        cls.SETTINGS = {"cluster.shards": "8", "storage.reserve_bytes": str(free_bytes() - cls.margin)}
        super().setUpClass()

    def status(self, node):
        run = subprocess.run([BINARY, "admin", "status", "--json", "--config", node.config], check=False,
                             capture_output=True, text=True, timeout=30)
        return json.loads(run.stdout) if run.returncode == 0 else None

    def wait_for(self, what, true):
        end = time.monotonic() + PATIENCE_S
        while not true():
            self.assertLess(time.monotonic(), end, what)
            time.sleep(0.1)

    def wait_for_state(self, state, nodes):
        for node in nodes:
            self.wait_for(f"node {node.id} is not \"{state}\"",
                          lambda n=node: (self.status(n) or {}).get("disk", {}).get("state") == state)

    def restart(self, node, **environment):
        node.kill()
        subprocess.run(node.restart_command(), shell=True, check=True, timeout=10,
                       env={**os.environ, **environment})
        self.world.cluster.wait_ready(nodes=[node])

    def test_all_disks_are_short_of_space_for_a_while(self):
        nodes = self.world.nodes
        bucket = self.bucket()
        for key in ("kept", "deleted"):
            self.s3.put_object(Bucket=bucket, Key=key, Body=key.encode() * 1000)
        pids = [node.pid() for node in nodes]

        ballast = os.path.join(self.world.directory, "ballast")
        with open(ballast, "wb") as file:
            os.posix_fallocate(file.fileno(), 0, 2 * self.margin)
        self.wait_for_state("refusing writes", nodes)
        for i, node in enumerate(nodes):
            s3 = self.world.s3(i, retries=1)
            for n in range(8):  # of several shards, with leaders anywhere
                answer = self.assert_error("InsufficientStorage", 507, s3.put_object, Bucket=bucket, Key=f"{i}-{n}",
                                           Body=b"x")
                self.assertIn("not enough space", answer["Error"]["Message"])
            self.assert_error("InsufficientStorage", 507, s3.create_bucket, Bucket=f"new-{i}")
            self.assert_error("InsufficientStorage", 507, s3.put_object, Bucket=bucket, Key="kept", Body=b"x",
                              WriteOffsetBytes=4000)
            self.assertEqual(s3.get_object(Bucket=bucket, Key="kept")["Body"].read(), b"kept" * 1000)
            run = subprocess.run([BINARY, "admin", "status", "--config", node.config], check=True,
                                 capture_output=True, text=True, timeout=30)
            self.assertIn("disk: refusing writes, ", run.stdout)
        self.s3.delete_object(Bucket=bucket, Key="deleted")

        os.remove(ballast)
        self.wait_for_state("ok", nodes)
        for i in range(len(nodes)):
            self.world.s3(i).put_object(Bucket=bucket, Key=f"after-{i}", Body=b"after")
        self.assertEqual(sorted(item["Key"] for item in self.s3.list_objects_v2(Bucket=bucket)["Contents"]),
                         ["after-0", "after-1", "after-2", "kept"])
        self.assertEqual([node.pid() for node in nodes], pids, "nobody started anew")
        for node in nodes:
            with open(node.log, encoding="utf-8") as log:
                lines = log.read()
            self.assertIn("short of space: refusing what takes more of it", lines)
            self.assertIn("there is space again", lines)

    def test_one_disk_is_full(self):
        bucket = self.bucket()
        self.s3.put_object(Bucket=bucket, Key="before", Body=b"before")
        full = self.world.nodes[2]
        self.restart(full, DRUMLIN_STORAGE_RESERVE_BYTES=str(1 << 60))
        self.wait_for_state("full", [full])
        self.wait_for("the full node leads",
                      lambda: all(shard["role"] != "leader" for shard in self.status(full)["shards"]))
        for i in range(16):
            self.world.s3(i % 3, retries=5).put_object(Bucket=bucket, Key=f"key-{i}", Body=b"x" * i)
        other = self.status(self.world.nodes[0])["shards"]
        self.assertGreater(sum(shard["last"] for shard in other),
                           sum(shard["last"] for shard in self.status(full)["shards"]), "it takes entries")

        self.restart(full)
        self.wait_for("the node does not catch up",
                      lambda: [s["applied"] for s in self.status(full)["shards"]]
                      == [s["applied"] for s in self.status(self.world.nodes[0])["shards"]])
        self.world.nodes[0].kill()  # half of the majority is the one that was full
        s3 = self.world.s3(1, retries=10, timeout=5)
        for i in range(16):
            self.assertEqual(s3.get_object(Bucket=bucket, Key=f"key-{i}")["Body"].read(), b"x" * i)
        self.restart(self.world.nodes[0])

    def test_clients_do_not_notice_one_disk_that_is_short_of_space(self) -> None:
        bucket = self.bucket()
        short = self.world.nodes[2]
        self.restart(short, DRUMLIN_STORAGE_RESERVE_BYTES=str(free_bytes() * 3 // 2))
        self.wait_for_state("refusing writes", [short])
        for i in range(40):  # from the first moment on, through any node, without a second try
            body = b"x" * (3_000_000 if i % 8 == 0 else i)
            self.world.s3(i % 3, retries=1).put_object(Bucket=bucket, Key=f"key-{i}", Body=body)
        self.restart(short)
        self.wait_for_state("ok", [short])

    def test_without_anybody_else_a_full_node_leads_reads_and_deletes(self):
        bucket = self.bucket()
        self.s3.put_object(Bucket=bucket, Key="key", Body=b"there")
        for node in self.world.nodes:
            self.restart(node, DRUMLIN_STORAGE_RESERVE_BYTES=str(1 << 60))
        self.wait_for_state("full", self.world.nodes)
        s3 = self.world.s3(0, retries=10, timeout=5)

        def read():
            try:
                return s3.get_object(Bucket=bucket, Key="key")["Body"].read() == b"there"
            except (botocore.exceptions.ClientError, botocore.exceptions.BotoCoreError):
                return False

        self.wait_for("nobody leads", read)
        self.assert_error("InsufficientStorage", 507, s3.put_object, Bucket=bucket, Key="key", Body=b"x")
        s3.delete_object(Bucket=bucket, Key="key")
        for node in self.world.nodes:
            self.restart(node)
        self.wait_for_state("ok", self.world.nodes)

        def written() -> bool:
            try:
                self.world.s3(1, retries=10).put_object(Bucket=bucket, Key="key", Body=b"again")
            except botocore.exceptions.ClientError as error:
                self.assertEqual(error.response["Error"]["Code"], "InsufficientStorage")
                return False
            return True

        # A leader believes a peer's last report of a full disk for two seconds, also if that peer has restarted.
        self.wait_for("writes are still refused", written)
        self.assertEqual(self.s3.get_object(Bucket=bucket, Key="key")["Body"].read(), b"again")


if __name__ == "__main__":
    unittest.main()

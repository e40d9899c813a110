"""The same objects on every engine, through a stop and a kill; and what an operator sees of where they lie."""

import base64
import concurrent.futures
import glob
import json
import os
import random
import re
import subprocess
import unittest
import urllib.request

import boto3.s3.transfer

from support.world import BINARY, WorldTest

MIB = 1 << 20


def body_of(key, size):
    """A third of it is text."""
    noise = random.Random(key).randbytes(size * 2 // 3)
    return (noise + (key.encode() + b" and so on, ") * (size // 20 + 1))[:size]


class Engine:
    """Of the classes below, each with its SETTINGS."""

    PERSISTENT = True
    # Empty, in the kv, one piece, several, two chunks, and one that is uploaded in parts.
    SIZES = {"empty": 0, "small": 100, "one": 5000, "some": 200_000, "large": 3 * MIB // 2, "parts": 17 * MIB}

    def admin(self, *words):
        return subprocess.run([BINARY, "admin", *words, "--config", self.world.nodes[0].config], check=False,
                              capture_output=True, text=True, timeout=60)

    def expect(self, bucket, keys):
        for key in keys:
            got = self.s3.get_object(Bucket=bucket, Key=key)["Body"].read()
            self.assertTrue(got == body_of(key, self.SIZES[key]), key)

    def metric(self, name):
        keys = self.world.cluster.keys
        user = base64.b64encode(f"{keys['access_key']}:{keys['secret_key']}".encode()).decode()
        request = urllib.request.Request(self.world.nodes[0].api + "/metrics")
        request.add_header("Authorization", "Basic " + user)
        with self.world.open(request) as answer:
            return float(re.search(rf"^{name} (\S+)$", answer.read().decode(), re.MULTILINE).group(1))

    def put_all(self, bucket):
        several = boto3.s3.transfer.TransferConfig(multipart_threshold=8 * MIB, multipart_chunksize=8 * MIB)
        for key, size in self.SIZES.items():
            path = os.path.join(self.world.directory, key)
            with open(path, "wb") as file:
                file.write(body_of(key, size))
            self.s3.upload_file(path, bucket, key, Config=several)

    def test_objects_outlive_a_stop_and_a_kill(self):
        bucket = self.bucket()
        if not self.PERSISTENT:
            self.SIZES = {key: size for key, size in self.SIZES.items() if size <= MIB}
        self.put_all(bucket)
        self.expect(bucket, self.SIZES)
        node = self.world.nodes[0]
        for signal in (15, 9) if self.PERSISTENT else ():
            self.s3.delete_object(Bucket=bucket, Key="one")
            self.s3.put_object(Bucket=bucket, Key="one", Body=body_of("one", self.SIZES["one"]))
            node.signal(signal)
            self.assertTrue(node.wait_dead(30))
            subprocess.run(node.restart_command(), shell=True, check=True, timeout=10)
            self.world.cluster.wait_ready()
            self.expect(bucket, self.SIZES)


class Segment(Engine, WorldTest):
    SETTINGS = {"storage.compression": "zstd", "storage.segment_bytes": str(4 * MIB)}

    def test_segments_are_counted_and_compacted(self):
        bucket = self.bucket()
        for n in range(24):
            self.s3.put_object(Bucket=bucket, Key=str(n), Body=random.Random(n).randbytes(MIB))
        for n in range(0, 24, 4):
            self.s3.delete_object(Bucket=bucket, Key=str(n))

        run = self.admin("segments", "--json")
        self.assertEqual(run.returncode, 0, run.stderr)
        before = json.loads(run.stdout)["segments"]
        waste = sum(segment["bytes"] - segment["live_bytes"] for segment in before)
        self.assertGreaterEqual(waste, 6 * MIB)
        self.assertIn("of objects that are gone", self.admin("segments").stdout)
        dry = self.admin("compact", "--waste", "5", "--dry-run")
        self.assertEqual(dry.returncode, 0, dry.stderr)
        self.assertGreaterEqual(len(dry.stdout.splitlines()), 5)
        same = json.loads(self.admin("segments", "--json").stdout)["segments"]
        self.assertEqual([segment["bytes"] for segment in same], [segment["bytes"] for segment in before])

        run = self.admin("compact", "--waste", "5")
        self.assertEqual(run.returncode, 0, run.stderr)
        after = json.loads(self.admin("segments", "--json").stdout)["segments"]
        needed = sum(segment["live_bytes"] for segment in before)
        self.assertLess(sum(segment["bytes"] for segment in after), needed * 1.1)
        for n in range(24):
            if n % 4:
                got = self.s3.get_object(Bucket=bucket, Key=str(n))["Body"].read()
                self.assertTrue(got == random.Random(n).randbytes(MIB), n)

    def test_text_takes_less(self):
        before = [self.metric("drumlin_segment_value_bytes_total"), self.metric("drumlin_segment_stored_bytes_total")]
        self.s3.put_object(Bucket=self.bucket(), Key="text", Body=b"all work and no play " * 50_000)
        after = [self.metric("drumlin_segment_value_bytes_total"), self.metric("drumlin_segment_stored_bytes_total")]
        self.assertGreater(after[0] - before[0], 1_000_000)
        self.assertLess(after[1] - before[1], 100_000)


class WrittenOnce(Engine, WorldTest):
    """A log of small files, which are soon removed."""

    SETTINGS = {"storage.wal_segment_bytes": str(2 * MIB), "storage.wal_retain_bytes": str(MIB),
                "storage.kv_flush_wal_bytes": str(MIB)}
    BODIES = {f"key-{n}": 65_536 + 40_000 * n for n in range(25)}

    def fill(self) -> str:
        bucket = self.bucket()
        for key, size in self.BODIES.items():
            self.s3.put_object(Bucket=bucket, Key=key, Body=body_of(key, size))
        return bucket

    def test_bodies_stay_in_files_of_the_log(self) -> None:
        before = self.metric("drumlin_segment_in_log_bytes_total")
        bucket = self.fill()
        self.assertGreater(self.metric("drumlin_segment_in_log_bytes_total") - before, 0.9 * sum(self.BODIES.values()))
        for n in range(300):  # small entries, so that the log reuses its files
            self.s3.put_object(Bucket=bucket, Key="small", Body=random.Random(n).randbytes(50_000))
        kept = glob.glob(os.path.join(self.world.nodes[0].data, "segments", "*.wal"))
        self.assertGreaterEqual(sum(os.stat(path).st_nlink == 1 for path in kept), 4, "the log has removed them")
        for key, size in self.BODIES.items():
            self.assertTrue(self.s3.get_object(Bucket=bucket, Key=key)["Body"].read() == body_of(key, size), key)
        inspected = subprocess.run([BINARY, "inspect", *kept], check=False, capture_output=True, text=True, timeout=60)
        self.assertEqual(inspected.returncode, 0, inspected.stderr)

        for key in self.BODIES:
            self.s3.delete_object(Bucket=bucket, Key=key)
        self.assertEqual(self.admin("compact", "--waste", "5").returncode, 0)
        self.assertEqual([path for path in kept if os.path.exists(path)], [])


class WayBack(WorldTest):
    """Earlier releases would overwrite such files."""

    SETTINGS = WrittenOnce.SETTINGS | {"cluster.features": "8"}

    def test_bodies_are_copied(self) -> None:
        bucket = self.bucket()
        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            list(pool.map(lambda n: self.s3.put_object(Bucket=bucket, Key=str(n), Body=bytes(MIB)), range(24)))
        self.assertEqual(os.listdir(os.path.join(self.world.nodes[0].data, "segments")), ["00000001.seg"])


class File(Engine, WorldTest):
    SETTINGS = {"storage.kv": "file"}

    def test_a_file_for_each_object(self):
        bucket = self.bucket()
        self.put_all(bucket)
        bodies = os.path.join(self.world.nodes[0].data, "bodies", bucket)
        for key, size in self.SIZES.items():
            content = b""
            for path in sorted(glob.glob(os.path.join(bodies, key + "[@.]*"))):  # of parts, by their numbers
                with open(path, "rb") as file:
                    content += file.read()
            self.assertTrue(content == body_of(key, size), key)  # an empty one has no file
        run = self.admin("segments")
        self.assertEqual(run.returncode, 1)
        self.assertIn("there are no segments", run.stderr)


class RocksDb(Engine, WorldTest):
    SETTINGS = {"storage.kv": "rocksdb"}


class Memory(Engine, WorldTest):
    SETTINGS = {"storage.kv": "memory"}
    PERSISTENT = False


if __name__ == "__main__":
    unittest.main()

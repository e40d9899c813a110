"""boto3 behind HAProxy, with the configuration of docs/CONFIGURING.md."""

import os
import pathlib
import re
import socket
import subprocess
import unittest

import botocore.config
import botocore.exceptions
from support.files import KIB, QUICK, WithFiles
from support.world import REGION, World, cluster, new_client

from growing import wait_until  # isort: skip

ROOT = pathlib.Path(__file__).resolve().parents[3]
PREFIX = ROOT / "build/venv/haproxy/usr"


def listens(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


@unittest.skipUnless((PREFIX / "sbin/haproxy").exists(), "tools/venv could not fetch HAProxy")
class HaProxy(WithFiles):
    def setUp(self) -> None:
        self.start(World(3, QUICK, tls=False))
        port = cluster.free_port()
        text = re.findall(r"For HAProxy:\n\n((?:    .*\n)+)", (ROOT / "docs/CONFIGURING.md").read_text())[0]
        for node in self.world.nodes:
            text = text.replace(f"10.1.0.1{node.id}:9000", f"127.0.0.1:{node.s3_port}")
        self.assertNotIn("10.1.0.", text)
        config = pathlib.Path(self.world.directory, "haproxy.cfg")
        config.write_text("global\n    maxconn 100\n" + text.replace("bind :80", f"bind 127.0.0.1:{port}"))
        libraries = ":".join(str(each) for each in PREFIX.glob("lib/*-linux-gnu"))
        proxy = self.enterContext(subprocess.Popen([PREFIX / "sbin/haproxy", "-db", "-f", config],
                                                   env={**os.environ, "LD_LIBRARY_PATH": libraries}))
        self.addCleanup(proxy.kill)
        wait_until("HAProxy listens", lambda: listens(port))
        keys = self.world.cluster.keys
        self.s3 = new_client("s3", endpoint_url=f"http://127.0.0.1:{port}", region_name=REGION,
                             aws_access_key_id=keys["access_key"], aws_secret_access_key=keys["secret_key"],
                             config=botocore.config.Config(retries={"total_max_attempts": 1}, read_timeout=20,
                                                           s3={"addressing_style": "path"}))

    def test_a_put_that_is_refused_early_leaves_the_next_request_intact(self) -> None:
        self.put(KIB)
        for size in (1, 4 * KIB, 100 * KIB, 2000 * KIB) * 3:
            with self.assertRaisesRegex(botocore.exceptions.ClientError, "NoSuchBucket"):
                self.s3.put_object(Bucket="absent", Key="key", Body=bytes(size))
            self.expect_body(self.s3, self.objects["object-0"], Key="object-0")
        self.done()

    def test_odd_keys_and_large_bodies_pass(self) -> None:
        body = os.urandom(2000 * KIB)
        for key in ("large", "a//b", "a/../b", "a b+c%2F"):
            self.s3.put_object(Bucket=self.BUCKET, Key=key, Body=body)
            self.expect_body(self.s3, body, Key=key)
        self.done()


if __name__ == "__main__":
    unittest.main()

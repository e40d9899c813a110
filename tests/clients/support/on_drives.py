"""`drumlin server` on several directories, and clients that write to it without a pause."""

import concurrent.futures
import contextlib
import io
import json
import os
import pathlib
import random
import subprocess
import tempfile
import threading
import typing
import unittest
from collections.abc import Iterator

import botocore.config
from support.minio import ROOT_PASSWORD, ROOT_USER, clean_environment
from support.small_disks import mount
from support.world import BINARY, REGION, cluster, new_client

from growing import wait_until  # isort: skip

Json = dict[str, typing.Any]
KEYS = {"DRUMLIN_AUTH_ACCESS_KEY": ROOT_USER, "DRUMLIN_AUTH_SECRET_KEY": ROOT_PASSWORD}
BUCKET = "photos"
SIZES = (4_000, 4_000, 100_000, 1_200_000)


def body_of(key: str) -> bytes:
    chance = random.Random(key)
    return chance.randbytes(chance.choice(SIZES))


class OnDrives(unittest.TestCase):
    """Its drives are file systems of their own, so the test file must run by small_disks.main()."""

    def setUp(self) -> None:
        self.home = pathlib.Path(tempfile.mkdtemp(prefix="drumlin-drives-"))
        self.port: int = cluster.free_port(2)
        self.log = self.home / "log"
        self.faults = self.home / "faults"
        self.variables = dict(KEYS)
        self.server: subprocess.Popen[bytes] | None = None
        self.keys: list[str] = []
        self.addCleanup(self.show_log_if_running)

    def mount_drives(self, count: int = 4, mib: int = 1000) -> list[pathlib.Path]:
        drives = [self.home / f"d{number}" for number in range(1, count + 1)]
        for drive in drives:
            mount(str(drive), mib)
            self.addCleanup(subprocess.call, ["umount", "--lazy", "--quiet", str(drive)])
        return drives

    def use_faults(self) -> None:
        """The servers that start from now on obey the files of faults.c."""
        self.faults.mkdir()
        source = pathlib.Path(__file__).resolve().parent.with_name("faults.c")
        subprocess.run(["cc", "-shared", "-fPIC", "-o", self.faults / "faults.so", source], check=True)
        self.variables |= {"LD_PRELOAD": str(self.faults / "faults.so"), "FAULTS": str(self.faults)}

    def run_drumlin(self, *words: object, timeout: float = 180) -> subprocess.CompletedProcess[str]:
        return subprocess.run([BINARY, *map(str, words), "--port", str(self.port)], cwd=self.home, timeout=timeout,
                              env=clean_environment() | self.variables, capture_output=True, text=True, check=False)

    def admin(self, *words: object) -> str:
        done = self.run_drumlin("admin", *words)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def start(self, *words: object) -> subprocess.Popen[bytes]:
        with self.log.open("wb") as log:
            server = subprocess.Popen(
                [BINARY, "server", "--port", str(self.port), "--set=cluster.shards=16", *map(str, words)],
                cwd=self.home, env=clean_environment() | self.variables, stdin=subprocess.DEVNULL, stdout=log,
                stderr=log, start_new_session=True, preexec_fn=cluster.end_with_parent)  # noqa: PLW1509
        self.server = server
        wait_until("the server is ready", lambda: server.poll() is not None or "Ready." in self.said())
        self.assertIsNone(server.poll(), self.said())
        return server

    def stop(self) -> None:
        server, self.server = self.server, None
        assert server is not None
        server.terminate()
        self.assertEqual(server.wait(40), 0, self.said())

    def show_log_if_running(self) -> None:
        if self.server is not None:
            print("\n".join(line for line in self.said().splitlines() if '"level":"info"' not in line)[-6000:])
            self.server.kill()
            self.server.wait()

    def said(self) -> str:
        return self.log.read_text(errors="replace")

    def children(self) -> list[int]:
        assert self.server is not None
        listed = pathlib.Path(f"/proc/{self.server.pid}/task/{self.server.pid}/children").read_text()
        return [int(pid) for pid in listed.split()]

    def s3(self, access_key: str = ROOT_USER, secret_key: str = ROOT_PASSWORD) -> typing.Any:
        """With the usual retries of the AWS SDKs."""
        return new_client("s3", endpoint_url=f"http://127.0.0.1:{self.port}", region_name=REGION,
                          aws_access_key_id=access_key, aws_secret_access_key=secret_key,
                          config=botocore.config.Config(retries={"mode": "standard"}, s3={"addressing_style": "path"}))

    def conditions(self) -> list[Json]:
        done = self.run_drumlin("admin", "doctor", "--json")
        found: list[Json] = json.loads(done.stdout)["conditions"] if done.stdout else [{"cause": done.stderr}]
        return found

    def await_condition(self, text: str) -> Json:
        found: list[Json] = []

        def is_reported() -> bool:
            found.extend(each for each in self.conditions() if text in each["cause"])
            return bool(found)

        wait_until(f"doctor says: {text}", is_reported)
        return found[0]

    def await_healthy(self) -> None:
        try:
            wait_until("the server is healthy", lambda: self.run_drumlin("admin", "doctor").returncode == 0)
        except AssertionError as error:
            raise AssertionError(f"{error}: {self.conditions()}") from error

    def put(self, s3: typing.Any, key: str) -> None:
        s3.put_object(Bucket=BUCKET, Key=key, Body=body_of(key))
        self.keys.append(key)

    def check(self, s3: typing.Any, key: str) -> None:
        """Unlike get_object(), this also retries if the node halts in the middle of its answer."""
        body = io.BytesIO()
        s3.download_fileobj(BUCKET, key, body)
        self.assertTrue(body.getvalue() == body_of(key), key)

    def check_all(self) -> None:
        s3 = self.s3()
        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            list(pool.map(lambda key: self.check(s3, key), list(self.keys)))

    def await_writes(self, count: int = 20) -> None:
        goal = len(self.keys) + count
        wait_until("writes go on", lambda: len(self.keys) >= goal)

    @contextlib.contextmanager
    def under_load(self) -> Iterator[None]:
        """Any error of a client fails the test."""
        stop = threading.Event()

        def work(client: int) -> None:
            s3 = self.s3()
            for _ in range(100_000):
                if stop.wait(0.6):
                    return
                self.put(s3, f"{client}-{os.urandom(6).hex()}")
                self.check(s3, random.choice(self.keys))

        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            clients = [pool.submit(work, client) for client in range(8)]
            try:
                yield
            finally:
                stop.set()
                for client in clients:
                    client.result()

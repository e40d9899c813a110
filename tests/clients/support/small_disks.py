"""Nodes on small file systems that really fill up. A test file runs in a mount namespace of its own,
so that no mount outlives it. Where that is not allowed it says so, and exits with 77."""

import concurrent.futures
import os
import subprocess
import sys
import tempfile
import time
import typing
import unittest

import botocore.exceptions
from support.files import MIB, WithFiles, ask
from support.world import BINARY, World, cluster

from growing import wait_until  # isort: skip

IN_NAMESPACE = "IN_MOUNT_NAMESPACE"
SETTINGS = {"cluster.shards": "4", "timers.reader_patience_ms": "2000"}


def main() -> None:
    """Instead of unittest.main()."""
    if os.environ.get(IN_NAMESPACE):
        mount(tempfile.gettempdir(), 8192)
        unittest.main("__main__")
    unshare = ["unshare", "--mount", *(["--map-root-user"] if os.geteuid() != 0 else [])]
    with tempfile.TemporaryDirectory(prefix="drumlin-mounts-") as place:
        tried = subprocess.run([*unshare, "mount", "-t", "tmpfs", "tmpfs", place], check=False,
                               capture_output=True, text=True)
        if tried.returncode != 0:
            print(f"no file system can be mounted here: {tried.stderr}")
            sys.exit(77)
        environment = {**os.environ, IN_NAMESPACE: "1", "TMPDIR": place, "DRUMLIN_BINARY": BINARY}
        sys.exit(subprocess.run([*unshare, sys.executable, *sys.argv], env=environment, check=False).returncode)


def mount(directory: str, mib: int) -> None:
    os.makedirs(directory, exist_ok=True)
    subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={mib}m,mode=700", "tmpfs", directory], check=True)


def free_mib(directory: str) -> float:
    disk = os.statvfs(directory)
    return disk.f_bavail * disk.f_frsize / MIB


def leave_free(directory: str, mib: float) -> str:
    """Takes all other space for a file that is not Drumlin's, and returns its path."""
    path = os.path.join(directory, "ballast")
    # Less may be free already: concurrent writes that began above the reserve end inside it.
    size = max(1, int((free_mib(directory) - mib) * MIB))
    with open(path, "ab") as file:
        os.posix_fallocate(file.fileno(), file.tell(), size)
    return path


class WithSmallDisks(WithFiles):
    def start_on(self, *mib: int, settings: dict[str, str] | None = None) -> list[cluster.Node]:
        """A node for each size."""
        world = World(len(mib), SETTINGS | (settings or {}), tls=False)
        for node, size in zip(world.nodes, mib, strict=True):
            mount(node.data, size)
        self.start(world)
        nodes: list[cluster.Node] = world.nodes
        return nodes

    def state(self, node: cluster.Node) -> str:
        return str(ask(self.world, "/v1/status", self.world.nodes.index(node))["disk"]["state"])

    def await_state(self, state: str, *nodes: cluster.Node) -> None:
        wait_until(f'the disks are "{state}"', lambda: all(self.state(node) == state for node in nodes))

    def await_free(self, mib: float, *directories: str) -> None:
        try:
            wait_until(f"{mib} MiB are free", lambda: min(map(free_mib, directories)) >= mib)
        except AssertionError as error:
            raise AssertionError(f"{error}, but {[free_mib(each) for each in directories]}") from error

    def try_put(self, s3: typing.Any, key: str, body: bytes) -> bool:
        """False: the answer is 507."""
        try:
            s3.put_object(Bucket=self.BUCKET, Key=key, Body=body)
        except botocore.exceptions.ClientError as error:
            if error.response["ResponseMetadata"]["HTTPStatusCode"] != 507:
                raise
            return False
        return True

    def await_writes(self, size: int) -> None:
        wait_until("a write is accepted", lambda: self.try_put(self.s3, "again", bytes(size)))

    def fill(self, size: int, prefix: str = "fill") -> list[str]:
        """Writes objects until they are refused for some seconds, and returns their keys."""
        body = self.chance.randbytes(size)
        s3 = self.world.s3(timeout=60)
        keys: list[str] = []

        def write(writer: int) -> None:
            for number in range(10**9):
                key = f"{prefix}-{len(keys)}-{writer}-{number}"
                if not self.try_put(s3, key, body):
                    return
                keys.append(key)

        # A node that has just refused a write shortens its log, which makes room for more.
        refused = 0
        while refused < 6:
            before = len(keys)
            with concurrent.futures.ThreadPoolExecutor(4) as pool:
                list(pool.map(write, range(4)))
            refused = refused + 1 if len(keys) == before else 0
            time.sleep(0.5)
        return keys

    def delete(self, keys: list[str]) -> None:
        self.delete_versions([{"Key": key} for key in keys])

    def delete_versions(self, objects: list[dict[str, str]]) -> None:
        s3 = self.world.s3(retries=10, timeout=60)
        for first in range(0, len(objects), 200):
            answer = s3.delete_objects(Bucket=self.BUCKET, Delete={"Objects": objects[first:first + 200]})
            self.assertEqual(answer.get("Errors", []), [])

    def kill_and_start(self, *nodes: cluster.Node) -> None:
        for node in nodes:
            node.kill()
        self.start_again(*nodes)

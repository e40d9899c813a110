"""Small machines for the tests of packages: root file systems without the packages that Drumlin is built from, and
processes that see nothing else.

They share this machine's network, so that a test can use free ports on loopback. It takes root to make them, or a user
who may have a range of user ids in a namespace of his own (package uidmap, /etc/subuid).
"""

import ctypes
import os
import re
import resource
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
import unittest
import urllib.error
import urllib.request
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from typing import IO, Any

import boto3  # type: ignore[import-untyped]
import botocore.config  # type: ignore[import-untyped]

ROOT = Path(__file__).resolve().parent.parent.parent
sys.path.insert(0, str(ROOT / "tools"))
sys.path.insert(0, str(ROOT / "packaging"))
import cluster
import release

# Where the test `package_build` leaves them.
DIST = ROOT / "build" / "package" / "dist"
NAME = f"drumlin-{release.version()}-linux-{release.architecture()}"
DEB = DIST / f"drumlin_{release.version()}_{release.architecture()}.deb"
TAR = DIST / f"{NAME}.tar.gz"
SIMULATOR = DIST / f"drumlin-sim-{release.version()}-linux-{release.architecture()}.tar.gz"
LIBRARIES = DIST / f"{NAME}.cdx.json"
IMAGE = DIST / "drumlin.oci.tar"

SKIPPED = 77  # tests/packaging/CMakeLists.txt tells ctest
READY_S = 60.0
STOP_S = 30.0
NEW_UTS = 0x04000000  # CLONE_NEWUTS
DEVICES = ("null", "random", "urandom", "zero")
INSIDE = "DRUMLIN_TEST_HAS_NAMESPACE"
LIBC = ctypes.CDLL(None, use_errno=True)


def main() -> None:
    """Runs the tests of a file in a mount namespace of their own, or says loudly why not."""
    if os.environ.pop(INSIDE, "") == "":
        apart = ["unshare", "--mount"]
        if os.geteuid() != 0:
            apart += ["--user", "--map-root-user", "--map-auto"]
        if subprocess.run([*apart, "true"], stderr=subprocess.DEVNULL, check=False).returncode != 0:
            print("SKIPPED: these tests make root file systems and enter them. Install uidmap, or run as root:\n"
                  f"  sudo {sys.executable} {' '.join(sys.argv)}\n"
                  "A container that runs them needs CAP_SYS_ADMIN.", file=sys.stderr)
            sys.exit(SKIPPED)
        os.environ[INSIDE] = "yes"
        os.execvp(apart[0], [*apart, sys.executable, *sys.argv])
    unittest.main(verbosity=2)


def wait_until(what: str, done: Callable[[], bool], timeout: float = READY_S) -> None:
    deadline = time.monotonic() + timeout
    while not done():
        if time.monotonic() > deadline:
            raise AssertionError(f"not within {timeout:.0f} s: {what}")
        time.sleep(0.05)


def answers(url: str) -> bool:
    """Whether a health route says yes."""
    try:
        with urllib.request.urlopen(url, timeout=2) as answer:
            return bool(answer.status == 200)
    except (urllib.error.URLError, OSError):
        return False


def listens(port: int, host: str = "127.0.0.1") -> bool:
    with socket.socket() as probe:
        return probe.connect_ex((host, port)) == 0


class Process:
    """A program on a machine; its output is kept for the failure's message."""

    def __init__(self, child: subprocess.Popen[bytes], output: IO[bytes]) -> None:
        self.child = child
        self.output = output

    def text(self) -> str:
        return os.pread(self.output.fileno(), 1 << 24, 0).decode(errors="replace")

    def stop(self, number: int = signal.SIGTERM, timeout: float = STOP_S) -> int:
        """Its exit code. One that does not stop in time is killed, and an error."""
        self.child.send_signal(number)
        try:
            return self.child.wait(timeout)
        except subprocess.TimeoutExpired:
            self.kill()
            raise AssertionError(f"no end {timeout:.0f} s after signal {number}:\n{self.text()[-3000:]}") from None

    def kill(self) -> None:
        if self.child.poll() is None:
            self.child.kill()
            self.child.wait()

    def wait_ready(self, api: str) -> None:
        """Until the node with this API serves; a dead one is an error at once."""
        def ready() -> bool:
            if self.child.poll() is not None:
                raise AssertionError(f"ended with {self.child.returncode}:\n{self.text()[-3000:]}")
            return answers(f"{api}/health/ready")
        try:
            wait_until(f"{api} is ready", ready)
        except AssertionError as error:
            raise AssertionError(f"{error}\n{self.text()[-3000:]}") from None


class Machine:
    """A directory that is the whole file system of its processes. Gone when the test, or its class, is over."""

    def __init__(self, test: type[unittest.TestCase] | unittest.TestCase) -> None:
        self.path = Path(tempfile.mkdtemp(prefix="drumlin-packaging-"))
        self.path.chmod(0o755)
        self._processes: list[Process] = []
        self._mounts: list[Path] = []
        (test.addClassCleanup if isinstance(test, type) else test.addCleanup)(self._close)

    def _close(self) -> None:
        for process in self._processes:
            process.kill()
            process.output.close()
        for mount in self._mounts:
            subprocess.run(["umount", "--recursive", mount], check=True)
        shutil.rmtree(self.path)

    def at(self, path: str) -> Path:
        """A path of the machine, as this process reaches it."""
        return self.path / path.lstrip("/")

    def write(self, path: str, text: str, owner: tuple[int, int] = (0, 0), mode: int = 0o644) -> None:
        file = self.at(path)
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text, encoding="utf-8")
        file.chmod(mode)
        os.chown(file, *owner)

    def mount_system(self) -> None:
        """What the kernel gives, and every container engine mounts."""
        for path in ("/proc", *(f"/dev/{name}" for name in DEVICES)):
            target = self.at(path)
            if Path(path).is_dir():
                target.mkdir()
            else:
                target.parent.mkdir(exist_ok=True)
                target.touch()
            subprocess.run(["mount", "--rbind", path, target], check=True)
            self._mounts.append(target)

    def account(self, name: str) -> tuple[int, int]:
        """Numbers of user and group, as the machine's own files have them."""
        for line in self.at("/etc/passwd").read_text(encoding="utf-8").splitlines():
            fields = line.split(":")
            if fields[0] == name:
                return int(fields[2]), int(fields[3])
        raise AssertionError(f"{self.path} has no user {name}")

    def start(self, command: Sequence[str], user: tuple[int, int], environment: Mapping[str, str] | None = None,
              directory: str = "/", host_name: str = "", umask: int = 0o022, open_files: int = 0) -> Process:
        """Runs a program as `user`. It ends when the test does, however that ends."""
        def enter() -> None:
            if host_name:
                if LIBC.unshare(NEW_UTS) != 0:
                    raise OSError(ctypes.get_errno(), "unshare")
                socket.sethostname(host_name)
            if open_files:
                resource.setrlimit(resource.RLIMIT_NOFILE, (open_files, open_files))
            os.umask(umask)
            os.chroot(self.path)
            os.chdir(directory)
            os.setgroups([])
            os.setgid(user[1])
            os.setuid(user[0])
            cluster.end_with_parent()

        output = tempfile.TemporaryFile()  # noqa: SIM115 (closed by _close)
        child = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=output, stderr=output,
                                 preexec_fn=enter,  # noqa: PLW1509 (tests have one thread)
                                 env={"PATH": "/usr/sbin:/usr/bin:/sbin:/bin", **(environment or {})})
        process = Process(child, output)
        self._processes.append(process)
        return process

    def run(self, *command: str, user: tuple[int, int] = (0, 0), expect: int = 0, **options: Any) -> str:
        """Output of a program that ends by itself, with the exit code `expect`."""
        process = self.start(command, user, **options)
        code = process.child.wait(120)
        if code != expect:
            raise AssertionError(f"{' '.join(command)} ended with {code}, not {expect}:\n{process.text()}")
        return process.text()


def needed_libraries(binary: Path) -> set[str]:
    """By readelf, without versions: libc.so, libm.so and so on."""
    return {re.sub(r"\.so.*", "", name) for name in release.needed_libraries(binary)}


def s3_client(endpoint: str, access_key: str, secret_key: str, ca: str | None = None) -> Any:
    return boto3.session.Session().client(
        "s3", endpoint_url=endpoint, region_name="us-east-1", aws_access_key_id=access_key,
        aws_secret_access_key=secret_key, verify=ca,
        config=botocore.config.Config(retries={"total_max_attempts": 5, "mode": "standard"},
                                      s3={"addressing_style": "path"}))


BODY = bytes(range(256)) * 8192  # 2 MiB: more than one chunk


def write_objects(s3: Any, bucket: str = "kept") -> None:
    s3.create_bucket(Bucket=bucket)
    s3.put_object(Bucket=bucket, Key="small", Body=b"hello")
    s3.put_object(Bucket=bucket, Key="large", Body=BODY)


def read_objects(test: unittest.TestCase, s3: Any, bucket: str = "kept") -> None:
    test.assertEqual(s3.get_object(Bucket=bucket, Key="small")["Body"].read(), b"hello")
    test.assertEqual(s3.get_object(Bucket=bucket, Key="large")["Body"].read(), BODY)

"""Runs the tests of a file in namespaces of their own. Their network has only loopback, so fixed ports are free and
nothing else can be reached. Their processes and files end with them, however they end."""

import fcntl
import os
import socket
import struct
import subprocess
import sys
import tempfile
import time
import unittest
from collections.abc import Callable
from pathlib import Path
from typing import NoReturn

ROOT = Path(__file__).resolve().parents[3]
VENV = ROOT / "build" / "venv"
BINARY = Path(os.environ.get("DRUMLIN_BINARY", ROOT / "build" / "release" / "bin" / "drumlin")).resolve()
PROGRAMS = {
    "etcd": VENV / "etcd" / "bin" / "etcd",
    "helm": VENV / "helm" / "bin" / "helm",
    "kubectl": VENV / "kubectl" / "bin" / "kubectl",
    **{name: VENV / "kube-apiserver" / "bin" / name
       for name in ("kube-apiserver", "kube-controller-manager", "kube-scheduler")},
}
SKIPPED = 77  # tests/packaging/CMakeLists.txt tells ctest
TIMEOUT_S = 400  # of any one wait
DIRECTORY_VARIABLE = "DRUMLIN_TEST_SANDBOX"


def wait_until(what: str, done: Callable[[], object]) -> None:
    deadline = time.monotonic() + TIMEOUT_S
    while not done():
        if time.monotonic() > deadline:
            raise AssertionError(f"not within {TIMEOUT_S} s: {what}")
        time.sleep(0.2)


def new_directory(name: str) -> Path:
    path = Path(tempfile.mkdtemp(prefix=f"{name}-", dir=os.environ[DIRECTORY_VARIABLE]))
    path.chmod(0o755)
    return path


def _skip(why: str) -> NoReturn:
    print(f"SKIPPED: {why}", file=sys.stderr)
    sys.exit(SKIPPED)


def _start_loopback() -> None:
    set_flags, up = 0x8914, 1  # SIOCSIFFLAGS, IFF_UP; a bare Debian lacks the command `ip`
    with socket.socket() as handle:
        fcntl.ioctl(handle, set_flags, struct.pack("16sH22x", b"lo", up))


def main() -> None:
    if directory := os.environ.get(DIRECTORY_VARIABLE):
        _start_loopback()
        subprocess.run(["mount", "--types", "tmpfs", "--options", "mode=755", "tmpfs", directory], check=True)
        unittest.main(verbosity=2)
    if missing := [name for name, path in PROGRAMS.items() if not path.exists()]:
        _skip(f"{', '.join(missing)} not found; tools/venv --kubernetes installs them if micromamba is there")
    if not BINARY.exists():
        sys.exit(f"there is no {BINARY}: build it, or set DRUMLIN_BINARY")
    apart = ["unshare", "--mount", "--net", "--pid", "--fork", "--kill-child", "--mount-proc"]
    if os.geteuid() != 0:
        apart += ["--user", "--map-root-user", "--map-auto"]
    if subprocess.run([*apart, "true"], stderr=subprocess.DEVNULL, check=False).returncode != 0:
        _skip("these tests need namespaces. Install uidmap, or run them as root; a container needs CAP_SYS_ADMIN")
    with tempfile.TemporaryDirectory(prefix="drumlin-kubernetes-") as directory:
        done = subprocess.run([*apart, sys.executable, *sys.argv], env={**os.environ, DIRECTORY_VARIABLE: directory},
                              check=False)
    sys.exit(done.returncode)

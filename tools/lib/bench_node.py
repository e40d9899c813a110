"""What the operating system says of a node, and its files in the page cache."""

from __future__ import annotations

import contextlib
import ctypes
import os
import pathlib
import time
from collections.abc import Iterator

import cluster
from bench_common import BenchError

_LIBC = ctypes.CDLL(None)


def pid_of(node: cluster.Node) -> int:
    pid: int | None = node.pid()
    if pid is None:
        raise BenchError(f"node {node.id} {node.how_it_ended()}; the end of its log:\n{node.log_tail()}")
    return pid


def cpu_ms(node: cluster.Node) -> float:
    """Of all its threads so far. Not from /proc/PID/stat, which counts in steps of 10 ms."""
    clock = ctypes.c_int()
    if error := _LIBC.clock_getcpuclockid(pid_of(node), ctypes.byref(clock)):
        raise BenchError(f"cannot read the CPU time of node {node.id}: {os.strerror(error)}")
    return time.clock_gettime_ns(clock.value) / 1e6


def memory_mb(node: cluster.Node) -> dict[str, float]:
    """Now, and the most since its start."""
    lines = pathlib.Path(f"/proc/{pid_of(node)}/status").read_text(encoding="utf-8").splitlines()
    fields = dict(line.split(":", 1) for line in lines)
    return {name: int(fields[field].split()[0]) * 1024 / 1e6
            for name, field in (("resident_mb", "VmRSS"), ("peak_mb", "VmHWM"))}


def open_files(node: cluster.Node) -> Iterator[int]:
    """A descriptor of each file in turn. A running node may delete some meanwhile."""
    for directory, _, names in os.walk(node.data):
        for path in (pathlib.Path(directory, name) for name in names):
            with contextlib.suppress(FileNotFoundError):
                if path.is_file():
                    with path.open("rb") as file:
                        yield file.fileno()


def disk_bytes(node: cluster.Node) -> int:
    return sum(os.fstat(file).st_blocks * 512 for file in open_files(node))


def cache_files(node: cluster.Node) -> None:
    for file in open_files(node):
        while os.read(file, 1 << 20):
            pass


def sync_files(node: cluster.Node) -> None:
    for file in open_files(node):
        os.fdatasync(file)


def evict_files(node: cluster.Node) -> None:
    sync_files(node)  # dirty pages would stay
    for file in open_files(node):
        os.posix_fadvise(file, 0, 0, os.POSIX_FADV_DONTNEED)

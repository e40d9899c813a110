"""What a node takes of its machine, and the bounds that the soak sets."""

import contextlib
import dataclasses
import os
import pathlib
import re
import statistics
from collections.abc import Callable, Iterable, Sequence

from deployment import MIB, Node

Sample = dict[str, float]
GROWTH = 1.1  # from the middle third of a run to the last


def metric(node: Node, name: str) -> float:
    """The sum over all labels."""
    return sum(map(float, re.findall(rf"^{name}(?:{{.*}})? (\S+)$", node.api("GET", "/metrics"), re.MULTILINE)))


def memory_mib(node: Node) -> float:
    status = pathlib.Path(f"/proc/{node.pid()}/status").read_text()
    return int(status.partition("RssAnon:")[2].split()[0]) / 1024


def files_mib(directories: Iterable[str | pathlib.Path]) -> float:
    sizes = {}  # by inode, because a log file can also be a segment
    for directory in directories:
        for parent, _, names in os.walk(directory):
            for name in names:
                with contextlib.suppress(FileNotFoundError):
                    found = os.stat(os.path.join(parent, name))
                    sizes[found.st_ino] = found.st_size
    return sum(sizes.values()) / MIB


@dataclasses.dataclass(frozen=True)
class Resource:
    measure: Callable[[Node], float]
    noise: float  # of its median under load
    kept: float  # what an emptied node may have beyond a new one


RESOURCES = {
    # Caches, write buffers, and the pools of buffers and stacks stay.
    "memory MiB": Resource(memory_mib, 4, 96),
    # Log files, tables of RocksDB, and idle connections to remotes.
    "open files": Resource(lambda node: len(os.listdir(f"/proc/{node.pid()}/fd")), 10, 40),
    # Connections for chunks are opened at their first use.
    "fibers": Resource(lambda node: metric(node, "drumlin_fibers"), 10, 30),
    # The log, the newest segments, the answers that are kept for retries, and the tombstones of deleted buckets.
    # Those never level off: the load adds about 4 MiB of them in an hour.
    "system MiB": Resource(lambda node: files_mib([node.data]), 4, 24),
    "drives MiB": Resource(lambda node: files_mib(drive / "large" for drive in node.drives), 8, 0),
}


def sample(node: Node) -> Sample:
    return {name: resource.measure(node) for name, resource in RESOURCES.items()}


def thirds(samples: Sequence[Sample], name: str) -> list[float]:
    count = len(samples)
    return [statistics.median(each[name] for each in samples[n * count // 3:(n + 1) * count // 3]) for n in range(3)]


def growing(samples: Sequence[Sample]) -> list[str]:
    return [name for name, resource in RESOURCES.items()
            if thirds(samples, name)[2] > thirds(samples, name)[1] * GROWTH + resource.noise]


def not_returned(new: Sample, emptied: Sample) -> list[str]:
    return [f"{name} {emptied[name]:.3f}, at first {new[name]:.3f}" for name, resource in RESOURCES.items()
            if emptied[name] > new[name] + resource.kept]

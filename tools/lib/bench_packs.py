"""What packs cost on one node with a data drive: the rate of PUTs, memory, and the bytes that a cold GET reads."""

from __future__ import annotations

import argparse
import contextlib
import json
import os
import pathlib
import random
import re
import statistics
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager

import bench_node
import cluster
import growing
from bench_capacity import get_cell
from bench_common import BenchError, Cell, Harness

COUNTED_BYTES = 16 << 10
COLD_GETS = 20
NEW_KEYS = 1_000_000
PACKING_PATIENCE_S = 900
# Bodies are packed a second after their PUT, and no scrub reads the drive during a measurement.
SETTINGS = ["timers.coding_age_ms=1000", "timers.scrub_ms=0"]

# Runs one node in a directory, with these settings.
StartNode = Callable[[str, list[str]], AbstractContextManager[cluster.Cluster]]


@contextlib.contextmanager
def node_with_drive(harness: Harness, start: StartNode,
                    place: str | None = None) -> Iterator[tuple[cluster.Cluster, pathlib.Path]]:
    """`place`: where the data drive is made; by default beside the system drive."""
    with (harness.directory() as path, tempfile.TemporaryDirectory(prefix="drive-", dir=place or path) as drive,
          start(path, [*SETTINGS, f"storage.drives={os.path.abspath(drive)}"]) as world):
        yield world, pathlib.Path(drive)


def packing(world: cluster.Cluster, *words: str) -> Cell:
    state: Cell = json.loads(growing.admin(world.nodes[0], "packing", *words, "--json").stdout)
    return state


def pack_all(world: cluster.Cluster) -> None:
    node = world.nodes[0]
    subprocess.run([node.binary, "admin", "packing", "on", "--now", "--config", node.config],
                   stdout=subprocess.DEVNULL, timeout=PACKING_PATIENCE_S, check=True)


def curl(world: cluster.Cluster, path: str) -> bytes:
    keys = f"{world.keys['access_key']}:{world.keys['secret_key']}"
    command = ["curl", "-sS", "--fail", "--aws-sigv4", "aws:amz:us-east-1:s3", "--user", keys,
               "-H", "x-amz-content-sha256: UNSIGNED-PAYLOAD", f"{world.nodes[0].s3}/{path}"]
    return subprocess.run(command, capture_output=True, check=True).stdout


def bytes_from_devices(node: cluster.Node) -> int:
    lines = pathlib.Path(f"/proc/{bench_node.pid_of(node)}/io").read_text(encoding="utf-8").splitlines()
    return int(dict(line.split(": ") for line in lines)["read_bytes"])


def evict(drive: pathlib.Path) -> None:
    for path in drive.glob("large/*/*"):
        with contextlib.suppress(FileNotFoundError), path.open("rb") as file:
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


def cold_gets(world: cluster.Cluster, drive: pathlib.Path, bucket: str) -> Cell:
    """The rows stay cached, so that only the data drive is read. The kernel's read-ahead counts."""
    keys = re.findall("<Key>(.*?)</Key>", curl(world, bucket).decode())
    beyond = []
    for key in random.Random(1).sample(keys, min(COLD_GETS, len(keys))):
        evict(drive)
        before = bytes_from_devices(world.nodes[0])
        size = len(curl(world, f"{bucket}/{key}"))
        beyond.append(bytes_from_devices(world.nodes[0]) - before - size)
    return {"median_extra_bytes": statistics.median(beyond), "most_extra_bytes": max(beyond)}


def put_turn(harness: Harness, world: cluster.Cluster, cell: Cell, packs: bool) -> Cell:
    """Each turn begins without a backlog. The warm-up lets the first bodies reach their age."""
    pack_all(world)
    if not packs:
        packing(world, "off")
    result = harness.measure(world, cell)
    result["backlog_bytes"] = packing(world)["backlog_bytes"]
    harness.show(result, f"packing {'on' if packs else 'off'}, backlog {result['backlog_bytes'] >> 20} MiB")
    return result


def measure_size(harness: Harness, options: argparse.Namespace, start: StartNode, size: int) -> Cell:
    with node_with_drive(harness, start, options.drive) as (world, drive):
        turns: dict[bool, list[Cell]] = {True: [], False: []}
        for number in range(options.rounds):
            for packs in (number % 2 == 0, number % 2 == 1):
                cell = {"op": "put", "bytes": size, "connections": options.connections[0], "keys": NEW_KEYS,
                        "bucket": f"bench-{number}-{int(packs)}", "payload": options.payload, "fill": False}
                turns[packs].append(put_turn(harness, world, cell, packs))
        pack_all(world)
        if packing(world)["packs"] == 0:
            raise BenchError(f"objects of {size} bytes are not packed: choose --bytes from 8k to 1m")
        ratio = statistics.median(on["per_second"] / off["per_second"]
                                  for on, off in zip(turns[True], turns[False], strict=True))
        cold = cold_gets(world, drive, "bench-0-1")
    harness.say(f"{size >> 10} KiB: PUTs keep {ratio:.2f} of their rate while packing.")
    if cold["most_extra_bytes"] < 0:
        harness.say("Cold GETs are not measured: the data drive is in memory.")
    else:
        harness.say(f"Beyond its size, a cold GET reads {cold['median_extra_bytes'] / 1024:.0f} KiB, "
                    f"at most {cold['most_extra_bytes'] / 1024:.0f}.")
    return {"bytes": size, "put_ratio": ratio, "on": turns[True], "off": turns[False], **cold}


def measure_memory(harness: Harness, start: StartNode, counts: list[int]) -> Iterator[Cell]:
    """After a restart, which empties the caches, and after the packer has looked at all shards."""
    with node_with_drive(harness, start) as (world, _):
        stored = 0
        for count in sorted(set(counts)):
            fill = get_cell(f"bench-{count}", COUNTED_BYTES, count - stored, 64, fill=True)
            harness.measure(world, {**fill, "warm_up": 0, "seconds": 0.01})
            stored = count
            pack_all(world)
            world.stop()
            world.start()
            time.sleep(3)
            memory = bench_node.memory_mb(world.nodes[0])
            harness.say(f"{count} packed objects: {memory['resident_mb']:.0f} MB of memory after a restart")
            yield {"objects": count, **memory}


def run(harness: Harness, options: argparse.Namespace, start: StartNode) -> Cell:
    return {"sizes": [measure_size(harness, options, start, size) for size in options.bytes],
            "memory": list(measure_memory(harness, start, options.objects))}

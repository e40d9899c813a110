"""What tools/bench measures of erasure coding, and of a node whose data grows."""

from __future__ import annotations

import dataclasses
import os
import pathlib
import re
import statistics
import subprocess
import time
from collections.abc import Callable, Sequence
from typing import Any

import growing

Cell = dict[str, Any]
MIB, GIB = 1 << 20, 1 << 30
CODED_BYTES = 32 * MIB
GROWTH_BYTES = 16 * MIB
STARTS = 5


@dataclasses.dataclass(frozen=True)
class Tools:
    """Those of tools/bench."""

    measure: Callable[[Any, Cell], Cell]
    cpu_seconds: Callable[[int], float]
    resident_mib: Callable[[Any], float]
    say: Callable[[str], None]


def get_cell(bucket: str, size: int, keys: int, connections: int, fill: bool) -> Cell:
    return {"op": "get", "bytes": size, "connections": connections, "keys": keys, "bucket": bucket,
            "payload": "unsigned", "fill": fill}


def file_bytes(world: Any) -> int:
    """Of the body files on all nodes. Files may vanish meanwhile."""
    total = 0
    for node in world.nodes:
        for path in pathlib.Path(node.data).glob("large/*/*"):
            try:
                total += path.stat().st_blocks * 512
            except FileNotFoundError:
                continue
    return total


def coding(tools: Tools, replicated: Any, coded: Any, connections: int, rounds: int) -> Cell:
    """GETs from two clusters in turns, of which one has its bodies coded."""
    keys = 16
    for world in (replicated, coded):
        tools.measure(world, get_cell("bench-coding", CODED_BYTES, keys, connections, fill=True))
    begun = time.monotonic()
    growing.admin(coded.nodes[0], "coding", "4+2", "--now")
    seconds = time.monotonic() - begun
    growing.wait_until("the copies are deleted", lambda: file_bytes(coded) < 1.6 * keys * CODED_BYTES)
    out: Cell = {"cost_per_byte": file_bytes(coded) / (keys * CODED_BYTES), "convert_seconds": seconds}
    tools.say(f"{keys * CODED_BYTES // MIB} MiB coded in {seconds:.1f} s: a byte costs {out['cost_per_byte']:.3f}")
    cell = get_cell("bench-coding", CODED_BYTES, keys, connections, fill=False)
    for name in ("all holders up", "one holder down"):
        turns = [(tools.measure(replicated, cell), tools.measure(coded, cell)) for _ in range(rounds)]
        errors = sum(sum(each["errors"].values()) for turn in turns for each in turn)
        rates = [statistics.median(turn[side]["mb_per_second"] for turn in turns) for side in (0, 1)]
        ratio = statistics.median(ours["mb_per_second"] / theirs["mb_per_second"] for theirs, ours in turns)
        out[name] = {"replicated_mb_per_second": rates[0], "coded_mb_per_second": rates[1], "ratio": ratio}
        tools.say(f"GET 32 MiB, {name}: coded {rates[1]:.0f} MB/s, replicated {rates[0]:.0f}: "
                  f"x{ratio:.2f}, {errors} errors")
        if name == "all holders up":
            coded.nodes.pop().kill()
            coded.wait_ready()
    return out


def delete_objects(world: Any, bucket: str) -> None:
    def curl(*words: str) -> str:
        keys = f"{world.keys['access_key']}:{world.keys['secret_key']}"
        command = ["curl", "-sS", "--fail-with-body", "--aws-sigv4", "aws:amz:us-east-1:s3", "--user", keys,
                   "-H", "x-amz-content-sha256: UNSIGNED-PAYLOAD", *words]
        return subprocess.run(command, capture_output=True, text=True, check=True).stdout

    url = f"{world.nodes[0].s3}/{bucket}"
    curl("-X", "DELETE", *(f"{url}/{key}" for key in re.findall("<Key>(.*?)</Key>", curl(url))))


def free_bytes(world: Any) -> int:
    space = os.statvfs(world.nodes[0].data)
    return space.f_bfree * space.f_frsize


def free_one_gib(tools: Tools, world: Any, bucket: str) -> Cell:
    tools.measure(world, get_cell(bucket, GROWTH_BYTES, GIB // GROWTH_BYTES, 4, fill=True))
    pid, goal = world.nodes[0].pid(), free_bytes(world) + 0.98 * GIB
    begun, cpu = time.monotonic(), tools.cpu_seconds(pid)
    delete_objects(world, bucket)
    while free_bytes(world) < goal and time.monotonic() < begun + growing.PATIENCE_S:
        time.sleep(0.01)
    return {"free_seconds": time.monotonic() - begun, "free_cpu_seconds": tools.cpu_seconds(pid) - cpu}


def restart(tools: Tools, world: Any) -> Cell:
    """The CPU time includes the comparison of files and rows, which goes on after the node is ready."""
    node = world.nodes[0]
    world.stop()
    begun = time.monotonic()
    node.start()
    while not node.ready() and time.monotonic() < begun + growing.PATIENCE_S:
        time.sleep(0.005)
    seconds = time.monotonic() - begun
    time.sleep(2)
    return {"start_seconds": seconds, "start_cpu_seconds": tools.cpu_seconds(node.pid())}


def growth(tools: Tools, world: Any, sizes_gib: Sequence[int]) -> list[Cell]:
    """One node with objects of 16 MiB. REQUIRES: it does not keep deleted bodies for readers."""
    out: list[Cell] = []
    stored = 0
    for gib in sorted(sizes_gib):
        tools.measure(world, get_cell(f"bench-{gib}", GROWTH_BYTES, (gib - stored) * GIB // GROWTH_BYTES, 4, True))
        stored = gib
        row: Cell = {"resident_mib": tools.resident_mib(world.nodes[0])}
        row.update(free_one_gib(tools, world, f"bench-freed-{gib}"))
        starts = [restart(tools, world) for _ in range(STARTS)]
        row.update({name: statistics.median(each[name] for each in starts) for name in starts[0]})
        tools.say(f"{gib} GiB: " + ", ".join(f"{name.replace('_', ' ')} {value:.2f}" for name, value in row.items()))
        out.append({"gib": gib, **row})
    return out

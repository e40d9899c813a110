"""`tools/bench overload`: whether more connections than a cluster can serve lower its rate."""

from __future__ import annotations

import argparse
import resource
import statistics
from collections.abc import Iterator

import cluster
from bench_common import BenchError, Cell, Harness

PATIENCE_S = 300  # also for the last answers, so that a turn leaves no work to the next
SPARE_DESCRIPTORS = 256
NEW_KEYS = 1_000_000


def allow_connections(connections: int, nodes: int) -> None:
    """For the processes that are started afterwards. Each connection of the client has a socket to each node."""
    needed = connections * nodes + SPARE_DESCRIPTORS
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    if hard < needed:
        raise BenchError(f"{connections} connections to {nodes} nodes need {needed} descriptors, "
                         f"and `ulimit -Hn` allows {hard}")
    resource.setrlimit(resource.RLIMIT_NOFILE, (max(soft, needed), hard))


def medians(turns: list[Cell]) -> Cell:
    def per_second(turn: Cell, refusals: bool) -> float:
        count = sum(n for what, n in turn["errors"].items() if what.startswith("503") == refusals)
        return float(count / max(turn["seconds"], 0.1))

    return {"per_second": statistics.median(turn["per_second"] for turn in turns),
            "server_cpu_us_per_op": statistics.median(turn["server_cpu_us_per_op"] for turn in turns),
            "refusals_per_second": statistics.mean(per_second(turn, True) for turn in turns),
            "errors_per_second": statistics.mean(per_second(turn, False) for turn in turns)}


def sweep(harness: Harness, options: argparse.Namespace, world: cluster.Cluster, cell: Cell) -> Cell:
    """One operation and size, with each number of connections in turns."""
    counts = sorted(set(options.connections))
    turns: dict[int, list[Cell]] = {count: [] for count in counts}
    for number in range(options.rounds):
        for count in counts[::1 if number % 2 == 0 else -1]:
            # By Little's law a request takes this long. A turn that is not much longer would see all connections
            # begin, or all end, and not their rate.
            first_rate = turns[counts[0]][0]["per_second"] if turns[counts[0]] else 0
            latency = count / first_rate if first_rate else 0
            bucket = f"{cell['bucket']}-{number}-{count}" if cell.get("new_bucket") else cell["bucket"]
            result = harness.measure(world, {**cell, "bucket": bucket, "connections": count,
                                             "warm_up": max(options.warm_up, latency),
                                             "seconds": max(options.seconds, 2 * latency)})
            harness.show(result, "")
            turns[count].append(result)
    by_count = {count: medians(each) for count, each in turns.items()}
    best = max(each["per_second"] for each in by_count.values())
    if best == 0:
        raise BenchError(f"no {cell['op']} of {cell['bytes']} bytes was answered within --seconds")
    return {"op": cell["op"], "bytes": cell["bytes"], "nodes": len(world.nodes), "connections": by_count,
            "share_of_best": by_count[counts[-1]]["per_second"] / best,
            "turns": [turn for each in turns.values() for turn in each]}


def run(harness: Harness, options: argparse.Namespace, world: cluster.Cluster, size: int, keys: int) -> Iterator[Cell]:
    """Each connection has keys of its own. PUTs replace objects only with --keys. Few connections do that in the order
    of their segments, which then need no compaction, so they would have less work for each PUT than many."""
    cell = {"bytes": size, "keys": max(keys, *options.connections), "bucket": f"bench-{size}",
            "payload": options.payload, "patience": PATIENCE_S}
    harness.measure(world, {**cell, "op": "get", "connections": 1, "warm_up": 0, "seconds": 0.01})
    for op in options.op:
        new_keys = {"keys": NEW_KEYS, "new_bucket": True} if op == "put" and not options.keys else {}
        yield sweep(harness, options, world, {**cell, "op": op, "fill": False, **new_keys})


def summary(result: Cell) -> str:
    def figures(count: int, each: Cell) -> str:
        apart = [f"{each[key]:.1f} {name}" for key, name in (("refusals_per_second", "refused"),
                                                             ("errors_per_second", "failed")) if each[key]]
        return f"x{count} {each['per_second']:.0f}" + (f" (and {', '.join(apart)})" if apart else "")

    rates = ", ".join(figures(count, each) for count, each in result["connections"].items())
    return f"{result['share_of_best']:.2f} of the best rate with {max(result['connections'])} connections; {rates}"

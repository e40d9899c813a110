"""`tools/bench aged`: a large store in which every object has changed, beside a small new one."""

from __future__ import annotations

import argparse
import dataclasses
import json
import os
import pathlib
import shutil
import statistics
import time
from collections.abc import Iterator

import bench_node
import cluster
from bench_common import BenchError, Cell, Harness

# Reads come first, because writes age the new store too.
OPERATIONS = {"get": "random-get", "list": "random-list", "put": "random-put", "mixed": "mixed"}
CACHES = ("warm", "cold")
FILLING_CONNECTIONS = 128
LISTING_CONNECTIONS = 16
PATIENCE_S = 300
DESCRIPTION = "aged.json"  # written last, so a directory that has it is complete


@dataclasses.dataclass
class Store:
    name: str
    world: cluster.Cluster
    directory: str
    objects: int
    size: int
    is_warm: bool = False

    @property
    def node(self) -> cluster.Node:
        return self.world.nodes[0]

    def cell(self, op: str, connections: int) -> Cell:
        return {"op": op, "bytes": self.size, "keys": self.objects, "connections": min(connections, self.objects),
                "bucket": "bench-aged", "payload": "unsigned", "state": f"{self.directory}/state", "fill": op == "fill",
                "patience": PATIENCE_S}

    def restart_cold(self) -> None:
        self.world.stop()
        bench_node.evict_files(self.node)
        self.world.start(PATIENCE_S)
        self.is_warm = False


def write_all(harness: Harness, store: Store, op: str) -> float:
    """Fills or ages. Returns the objects per second."""
    harness.say(f"{store.name} store: {'filling with' if op == 'fill' else 'changing'} {store.objects:,} objects")
    result = harness.measure(store.world, {**store.cell(op, FILLING_CONNECTIONS), "progress": True})
    if result["errors"]:
        raise BenchError(f"the {store.name} store failed after {result['answers']:,} objects: {result['errors']}")
    return float(result["per_second"])


def prepare(harness: Harness, store: Store, settle: float, age: bool) -> Cell:
    figures = {"filled_per_second": write_all(harness, store, "fill")}
    figures["peak_mb_while_filling"] = bench_node.memory_mb(store.node)["peak_mb"]
    if age:
        figures["changed_per_second"] = write_all(harness, store, "age")
    time.sleep(settle)  # compactions go on
    return {**figures, **bench_node.memory_mb(store.node),
            "disk_per_byte": bench_node.disk_bytes(store.node) / (store.objects * store.size)}


def read_description(kept: pathlib.Path, wanted: Cell) -> Cell | None:
    """Of the store that is kept there. Nothing if there is room for one."""
    try:
        kept.mkdir(parents=True, exist_ok=True)
        if not any(kept.iterdir()):
            return None
        description: Cell = json.loads((kept / DESCRIPTION).read_text(encoding="utf-8"))
    except (OSError, ValueError) as error:
        raise BenchError(f"--keep needs an empty directory, or one with a complete aged store: {error}") from error
    if any(description.get(key) != value for key, value in wanted.items()):
        raise BenchError(f"{kept} was made with --objects {description.get('objects')} "
                         f"--bytes {description.get('bytes')}: give these, or another --keep")
    return description


def copy(harness: Harness, source: str | pathlib.Path, target: str | pathlib.Path) -> None:
    harness.say(f"copying {source} to {target}")
    try:
        shutil.copytree(source, target, dirs_exist_ok=True, ignore=shutil.ignore_patterns(DESCRIPTION, "*.pid"))
    except OSError as error:
        raise BenchError(f"cannot copy the aged store: {error}") from error


def turn(harness: Harness, store: Store, cell: Cell, caches: str) -> Cell:
    if caches == "cold":
        store.restart_cold()
        cell = {**cell, "warm_up": 0}
    elif not store.is_warm:
        bench_node.cache_files(store.node)
        harness.measure(store.world, store.cell("random-get", cell["connections"]))
        store.is_warm = True
    result = {**harness.measure(store.world, cell), **bench_node.memory_mb(store.node)}
    harness.show({**result, "op": cell["op"].removeprefix("random-")},
                 f"{store.name}, {caches}" + (", half load" if cell["rate"] else ""))
    return result


def compare(harness: Harness, options: argparse.Namespace, stores: list[Store], op: str, caches: str) -> Cell:
    connections = min(options.connections[0], LISTING_CONNECTIONS) if op == "list" else options.connections[0]

    def in_turns(rate: float) -> dict[str, list[Cell]]:
        results: dict[str, list[Cell]] = {store.name: [] for store in stores}
        for number in range(options.rounds):
            for store in stores[::1 if number % 2 == 0 else -1]:
                cell = {**store.cell(OPERATIONS[op], connections), "rate": rate}
                results[store.name].append(turn(harness, store, cell, caches))
        return results

    full = in_turns(0)
    rates = {name: statistics.median(each["per_second"] for each in turns) for name, turns in full.items()}
    if rates["new"] == 0:
        raise BenchError(f"the new store answered no {op} within --seconds")
    half = in_turns(rates["new"] / 2)
    out: Cell = {"op": op, "caches": caches, "ratio": rates["aged"] / rates["new"]}
    for name, rate in rates.items():
        turns = full[name] + half[name]
        out[name] = {"per_second": rate, "turns": turns,
                     "server_cpu_us_per_op": statistics.median(each["server_cpu_us_per_op"] for each in full[name]),
                     "p99.9_ms": statistics.median(each["latency_us"]["p99.9"] for each in half[name]) / 1000,
                     "resident_mb": max(each["resident_mb"] for each in turns),
                     "errors": sum(sum(each["errors"].values()) for each in turns)}
    return out


def table(report: Cell) -> Iterator[str]:
    yield "\nMedians of the turns. p99.9 is at half of the new store's rate; memory is the most after a turn."
    yield f"{'':12}{'per second':>24}{'server CPU us':>24}{'p99.9 ms':>24}{'resident MB':>24}"
    yield f"{'':12}" + f"{'new':>9}{'aged':>8}{'ratio':>7}" * 4 + f"{'errors':>8}"
    for each in report["cells"]:
        new, aged = each["new"], each["aged"]
        line = f"{each['op']:6}{each['caches']:6}"
        for key, digits in (("per_second", 0), ("server_cpu_us_per_op", 0), ("p99.9_ms", 1), ("resident_mb", 0)):
            ratio = f"{aged[key] / new[key]:.2f}" if new[key] else "-"
            line += f"{new[key]:9.{digits}f}{aged[key]:8.{digits}f}{ratio:>7}"
        yield f"{line}{new['errors'] + aged['errors']:8}"
    for name in ("new", "aged"):
        peak = max(turn["peak_mb"] for each in report["cells"] for turn in each[name]["turns"])
        yield f"{describe(name, report[name])}; peak until the last turn {peak:.0f} MB"


def describe(name: str, figures: Cell) -> str:
    changed = f", changed at {figures['changed_per_second']:.0f}" if "changed_per_second" in figures else ""
    origin = f" (as made earlier, by {figures['made_by']})" if figures.get("reused") else ""
    return (f"{name} store{origin}: filled at {figures['filled_per_second']:.0f} per second{changed}; peak "
            f"{figures['peak_mb_while_filling']:.0f} MB while filling, {figures['peak_mb']:.0f} MB in all, then "
            f"{figures['resident_mb']:.0f} MB resident and {figures['disk_per_byte']:.2f} bytes of disk for each byte")


def run(harness: Harness, options: argparse.Namespace, header: str, report: Cell) -> None:
    """A kept store is only copied, so that each build meets the same one."""
    objects, size = options.objects[0], options.bytes[0]
    shape = {"objects": objects, "bytes": size}
    kept = pathlib.Path(options.keep) if options.keep else None
    description = read_description(kept, shape) if kept else None
    with harness.directory() as old_place, harness.directory() as new_place:
        if kept and description:
            copy(harness, kept, old_place)
        with harness.node_in(old_place, 0) as old_world, harness.node_in(new_place, 100) as new_world:
            aged = Store("aged", old_world, old_place, objects, size)
            new = Store("new", new_world, new_place, options.new_objects, size)
            if description:
                bench_node.sync_files(aged.node)  # or the copy would be written during the turns
                report["aged"] = {**description, "reused": True}
            else:
                report["aged"] = {**shape, "made_by": " ".join([options.binary, *options.set]),
                                  **prepare(harness, aged, options.settle, age=True)}
            harness.say(describe("aged", report["aged"]))
            if kept and not description:
                old_world.stop()
                copy(harness, old_place, kept)
                os.sync()
                (kept / DESCRIPTION).write_text(json.dumps(report["aged"], indent=1) + "\n", encoding="utf-8")
                old_world.start(PATIENCE_S)
            report["new"] = prepare(harness, new, options.settle, age=False)
            harness.say(header)
            report["cells"] = []
            for op in (op for op in OPERATIONS if op in options.op):
                for caches in options.caches:
                    report["cells"].append(compare(harness, options, [new, aged], op, caches))
    for line in table(report):
        harness.say(line)
    if any(each[name]["errors"] for each in report["cells"] for name in ("new", "aged")):
        raise BenchError("some requests failed, or their answers were wrong; see above")

"""The cells of `tools/bench --traffic sdk`, and the table that compares servers over many cells."""

from __future__ import annotations

import fnmatch
import statistics
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

Cell = dict[str, Any]
KIB, MIB = 1 << 10, 1 << 20
PART_BYTES = 8 * MIB
RANGED_KEYS = 12  # of 16 MiB each
OURS, BARE = "drumlin", "bare"


def object_cell(name: str, op: str, size: int, **traffic: Any) -> Cell:
    small = size < MIB
    keys = 4096 if small else 128 if op == "mixed" else 48
    return {"name": name, "op": op, "bytes": size, "connections": 64 if small else 16, "keys": keys,
            "bucket": f"bench-{name}", "payload": "unsigned", "tls": False, "encrypt": False, **traffic}


def sdk_cells() -> Iterator[Cell]:
    """Those without TLS come first, so that servers are started only twice."""
    sizes = {"4k": 4 * KIB, "1m": MIB}
    for payload in ("signed", "chunks"):
        for label, size in sizes.items():
            yield object_cell(f"{payload}-{label}", "put", size, payload=payload)
    for label, size in sizes.items():
        for op in ("put", "get"):
            yield object_cell(f"encrypted-{op}-{label}", op, size, encrypt=True)
    yield object_cell("parts", "parts", PART_BYTES, connections=4)
    yield object_cell("range-4k", "range", 4 * KIB, keys=RANGED_KEYS)
    yield object_cell("range-64k", "range", 64 * KIB, keys=RANGED_KEYS)
    for label, size in sizes.items():
        yield object_cell(f"mixed-{label}", "mixed", size)
    for label, size in sizes.items():
        for op in ("put", "get"):
            yield object_cell(f"tls-{op}-{label}", op, size, tls=True)
    for label, size in sizes.items():
        yield object_cell(f"trailer-{label}", "put", size, payload="trailer", tls=True)
    yield object_cell("trailer-parts", "parts", PART_BYTES, connections=4, payload="trailer", tls=True)


def names() -> list[str]:
    return [cell["name"] for cell in sdk_cells()]


def pick(patterns: Sequence[str]) -> list[Cell]:
    """The cells that match one of the patterns. ValueError: a pattern matches none."""
    for pattern in patterns:
        if not fnmatch.filter(names(), pattern):
            raise ValueError(f"no cell is named {pattern}; there are {', '.join(names())}")
    return [cell for cell in sdk_cells() if any(fnmatch.fnmatch(cell["name"], pattern) for pattern in patterns)]


def bare_cell(cell: Cell) -> Cell | None:
    """What moves the same bytes to or from the bare server, if anything does."""
    if cell["op"] not in ("put", "get", "range", "parts"):
        return None
    return {**cell, "op": "put" if cell["op"] == "parts" else cell["op"], "payload": "unsigned", "encrypt": False}


def failure(turns: Sequence[Cell]) -> str:
    """Why the rate of these turns means nothing, or "". A busy server may refuse some requests."""
    errors = [what for turn in turns for what in turn["errors"]]
    if wrong := [what for what in errors if not what.startswith("503")]:
        return wrong[0]
    if statistics.median(turn["answers"] for turn in turns) == 0:
        return errors[0] if errors else "no answer within --seconds"
    return ""


def summarize(name: str, results: Mapping[str, Sequence[Cell]], unable: Mapping[str, str]) -> Cell:
    """The medians of each server that could do the cell, and our ratios to them."""
    reasons = {server: reason for server, turns in results.items() if turns and (reason := failure(turns))}
    reasons.update(unable)
    medians = {server: {key: statistics.median(turn[key] for turn in turns)
                        for key in ("per_second", "server_cpu_us_per_op")}
               for server, turns in results.items() if server not in reasons}
    rates = {server: each["per_second"] for server, each in medians.items()}
    fastest = max((server for server in rates if server not in (OURS, BARE)), key=rates.__getitem__, default=None)

    def ratio(server: str | None) -> float | None:
        return rates[OURS] / rates[server] if OURS in rates and server in rates and rates[server] > 0 else None

    return {"cell": name, "servers": medians, "unable": reasons, "fastest_peer": fastest,
            "times_fastest_peer": ratio(fastest), "times_bare": ratio(BARE)}


def table(summaries: Sequence[Cell]) -> Iterator[str]:
    others = (server for each in summaries for server in (*each["servers"], *each["unable"]))
    servers = sorted({OURS, *others}, key=lambda server: (server != OURS, server == BARE, server))
    ratios = {"times_fastest_peer": "x fastest peer", **({"times_bare": "x bare"} if BARE in servers else {})}

    def figures(summary: Cell, server: str) -> str:
        if server not in summary["servers"]:
            return "cannot" if server in summary["unable"] else "-"
        return "{per_second:.0f} ({server_cpu_us_per_op:.0f})".format(**summary["servers"][server])

    rows = [["cell", *servers, *ratios.values()]]
    rows += [[each["cell"], *(figures(each, server) for server in servers),
              *("-" if each[key] is None else f"{each[key]:.2f}" for key in ratios)] for each in summaries]
    widths = [max(map(len, column)) for column in zip(*rows, strict=True)]
    yield "Answers per second, and in parentheses microseconds of the server's CPU for each; medians of the turns."
    for first, *rest in rows:
        yield "  ".join([first.ljust(widths[0]), *map(str.rjust, rest, widths[1:])])
    for each in summaries:
        for server, reason in each["unable"].items():
            yield f"{server} cannot do {each['cell']}: {reason}"

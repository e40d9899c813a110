"""What tools/bench measures of a standby that is 50 ms away."""

from __future__ import annotations

import concurrent.futures
import contextlib
import os
import pathlib
import re
import statistics
import time
from collections.abc import Callable, Iterator
from typing import Any

import two_sites

Result = dict[str, Any]
MIB = 1 << 20
PATIENCE_S = 1800


@contextlib.contextmanager
def on_processors(numbers: list[int]) -> Iterator[None]:
    """For this thread, and the threads and processes that it starts."""
    before = os.sched_getaffinity(0)
    os.sched_setaffinity(0, numbers)
    try:
        yield
    finally:
        os.sched_setaffinity(0, before)


def follow(sites: two_sites.Sites, standby: Any, *flags: str) -> None:
    sites.follow(standby, *flags).check_returncode()


def await_lag(standby: Any, below_s: float) -> None:
    deadline = time.monotonic() + PATIENCE_S
    while time.monotonic() < deadline:
        with contextlib.suppress(OSError):
            if two_sites.status(standby).get("lag_s", below_s) < below_s:
                return
        time.sleep(0.1)
    raise TimeoutError("the standby does not catch up")


def with_lags(standby: Any, work: Callable[[], Result], lags: list[float]) -> Result:
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        running = pool.submit(work)
        while not running.done():
            lags.append(two_sites.status(standby)["lag_s"])
            time.sleep(0.1)
        return running.result()


def load(put: Callable[[Any, float], Result], alone: Any, primary: Any, standby: Any, rounds: int) -> dict[str, float]:
    """`put(cluster, rate)` writes for some seconds; rate 0: as fast as it can. `alone` has no standby."""
    full: dict[Any, list[Result]] = {alone: [], primary: []}
    half: dict[Any, list[Result]] = {alone: [], primary: []}
    lags: list[float] = []

    def median(results: list[Result], figure: Callable[[Result], float]) -> float:
        return statistics.median(map(figure, results))

    with two_sites.Sites(primary, standby) as sites:
        follow(sites, standby)
        for _ in range(rounds):
            for cluster, results in full.items():
                await_lag(standby, 1.5)
                results.append(put(cluster, 0))
        rate = median(full[alone], lambda each: each["per_second"]) / 2
        for _ in range(rounds):
            await_lag(standby, 1.5)
            half[alone].append(put(alone, rate))
            half[primary].append(with_lags(standby, lambda: put(primary, rate), lags))
    figures = {}
    for name, cluster in (("alone", alone), ("with a standby", primary)):
        figures[f"PUTs per second, {name}"] = median(full[cluster], lambda each: each["per_second"])
        figures[f"us of CPU time per PUT, {name}"] = median(full[cluster], lambda each: each["server_cpu_us_per_op"])
        figures[f"p99 in us at half load, {name}"] = median(half[cluster], lambda each: each["latency_us"]["p99"])
    return {**figures, "median lag in s at half load": statistics.median(lags),
            "p99 of the lag in s at half load": sorted(lags)[len(lags) * 99 // 100]}


def peak_mib(node: Any) -> float:
    found = re.search(r"VmHWM:\s*(\d+)", pathlib.Path(f"/proc/{node.pid()}/status").read_text(encoding="ascii"))
    assert found
    return int(found[1]) / 1024


def fill(primary: Any, standby: Any, size: int) -> dict[str, float]:
    """The first copy of `size` bytes. After a third of them the standby is killed, and after two the primary."""
    with two_sites.Sites(primary, standby) as sites:
        began = time.monotonic()
        follow(sites, standby, "--no-wait")
        peak = 0.0
        for thirds, cluster in ((1, standby), (2, primary)):
            while sites.link.bytes < size * thirds / 3 and time.monotonic() < began + PATIENCE_S:
                time.sleep(0.02)
            peak = max(peak, *map(peak_mib, standby.nodes))
            for node in cluster.nodes:
                node.kill()
            cluster.start()
        await_lag(standby, PATIENCE_S)
        return {"seconds": time.monotonic() - began, "MiB of objects": size / MIB,
                "bytes on the link for each byte of them": sites.link.bytes / size,
                "peak MiB of memory of a standby's node": max(peak, *map(peak_mib, standby.nodes))}

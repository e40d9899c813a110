"""What tools/bench measures of size: more nodes and cores, many buckets, and the memory of a restore."""

from __future__ import annotations

import collections
import concurrent.futures
import contextlib
import os
import pathlib
import statistics
import subprocess
import time
from collections.abc import Callable, Iterator
from typing import Any

from bench_users import CONNECTIONS, Api, Json, Request

HEADER = (f"{'nodes':>5} {'op':4} {'per s':>8} {'projected':>10} {'CPU us':>7} {'records/sync':>13} "
          f"{'entries/frame':>14}  busiest thread")
WEBHOOK = ("<NotificationConfiguration><QueueConfiguration><Queue>arn:aws:sqs:::hook</Queue>"
           "<Event>s3:ObjectCreated:*</Event></QueueConfiguration></NotificationConfiguration>")


def thread_seconds(world: Any) -> dict[tuple[int, str, str], float]:
    """The CPU time of each thread, by node, id and name."""
    out = {}
    for node in world.nodes:
        for task in pathlib.Path(f"/proc/{node.pid()}/task").iterdir():
            with contextlib.suppress(OSError):  # the thread has ended
                name, _, rest = (task / "stat").read_text().partition("(")[2].rpartition(")")
                out[node.id, task.name, name] = sum(map(int, rest.split()[11:13])) / os.sysconf("SC_CLK_TCK")
    return out


def seconds_since(world: Any, before: dict[tuple[int, str, str], float]) -> dict[tuple[int, str, str], float]:
    return {thread: seconds - before.get(thread, 0) for thread, seconds in thread_seconds(world).items()}


def project(world: Any, load: Callable[[], Json], metrics: Callable[[Any], dict[str, float]]) -> Json:
    """The rate if every thread had a core: requests per CPU second of the busiest one. `load` must not warm up."""
    def totals() -> dict[str, float]:
        sums: dict[str, float] = collections.defaultdict(float)
        for node in world.nodes:
            for name, value in metrics(node).items():
                sums[name] += value
        return sums

    counted, before = totals(), thread_seconds(world)
    result = load()
    used, now = seconds_since(world, before), totals()

    def ratio(part: str, whole: str) -> float | None:
        """None if nothing was written, or the server is of a release that does not count it."""
        parts, wholes = (now[f"drumlin_{name}_total"] - counted[f"drumlin_{name}_total"] for name in (part, whole))
        return parts / wholes if parts and wholes else None

    busiest = max(used, key=used.__getitem__)
    # `used` includes the client's start and end, which its own count of the CPU time leaves out.
    seconds = result["server_cpu_us_per_op"] / 1e6 * used[busiest] / sum(used.values())
    return {**result, "projected": 1 / seconds, "busiest": f"{busiest[2]} of node {busiest[0]}",
            "records_per_sync": ratio("wal_records", "wal_batches"),
            "entries_per_frame": ratio("raft_entries_sent", "raft_frames_sent")}


def row(result: Json) -> str:
    sync, frame = (f"{result[key]:.1f}" if result[key] and result["op"] == "put" else "-"
                   for key in ("records_per_sync", "entries_per_frame"))
    return (f"{result['nodes']:5} {result['op']:4} {result['per_second']:8.0f} {result['projected']:10.0f} "
            f"{result['server_cpu_us_per_op']:7.0f} {sync:>13} {frame:>14}  {result['busiest']}")


def medians(results: list[Json]) -> Iterator[str]:
    turns: dict[tuple[int, str, str], list[Json]] = collections.defaultdict(list)
    for result in results:
        turns[result["nodes"], result["op"], result["server"]].append(result)
    for (nodes, op, server), each in sorted(turns.items()):
        projected, cpu = (statistics.median(turn[key] for turn in each)
                          for key in ("projected", "server_cpu_us_per_op"))
        yield f"median of {len(each)}: {nodes} nodes, {op}, {server}: projected {projected:.0f}, CPU {cpu:.0f} us"


def create_buckets(world: Any, count: int) -> None:
    """Each has a quota, and sends its events to the webhook `hook`."""
    def requests(first: int) -> Iterator[Request]:
        for number in range(first, count, CONNECTIONS):
            yield "PUT", f"/v1/s3/bucket{number}", None
            yield "PUT", f"/v1/quotas?bucket=bucket{number}&bytes={1 << 30}", None
            yield "PUT", f"/v1/s3/bucket{number}?notification", WEBHOOK

    with concurrent.futures.ThreadPoolExecutor(CONNECTIONS) as pool:
        list(pool.map(lambda first: Api(world).run(requests(first)), range(CONNECTIONS)))


def idle_percents(world: Any, seconds: float) -> dict[str, float]:
    before = thread_seconds(world)
    time.sleep(seconds)
    out: dict[str, float] = collections.defaultdict(float)
    for (node, _, _), used in seconds_since(world, before).items():
        out[f"node {node}, idle, % of a core"] += 100 * used / seconds
    return out


def restore_figures(world: Any, binary: str, bucket: str, directory: str) -> dict[str, float]:
    """Backs the bucket up, and restores it under another name."""
    config = ["--config", world.nodes[0].config]
    subprocess.run([binary, "backup", directory, *config], check=True, capture_output=True)
    began, peak_kib = time.monotonic(), 0
    command = [binary, "restore", directory, "--bucket", f"{bucket}=restored", *config]
    with subprocess.Popen(command, stdout=subprocess.DEVNULL) as process:
        # Not getrusage(), which counts the memory of this interpreter before the exec.
        while process.poll() is None:
            status = pathlib.Path(f"/proc/{process.pid}/status").read_text()
            peak_kib = int((status.partition("VmHWM:")[2].split() or [str(peak_kib)])[0])
            time.sleep(0.05)
    if process.returncode != 0:
        raise subprocess.CalledProcessError(process.returncode, command)
    return {"seconds of the restore": time.monotonic() - began, "its peak memory, MiB": peak_kib / 1024}

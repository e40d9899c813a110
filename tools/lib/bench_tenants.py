"""What tools/bench measures of a tenant whose neighbour sends ten times its limit."""

from __future__ import annotations

import argparse
import base64
import concurrent.futures
import json
import os
import statistics
import subprocess
import urllib.request
from collections.abc import Callable
from typing import Any

import cluster

Json = dict[str, Any]

QUIET_CONNECTIONS = 16
# How many times its limit the neighbour sends. In the last phase that limit is removed.
PHASES = {"alone": 0, "at limit": 1, "tenfold": 10, "no limit": 10}


def ask(world: Any, method: str, target: str, body: Json | None = None) -> Json:
    """As root."""
    basic = base64.b64encode("{access_key}:{secret_key}".format(**world.keys).encode()).decode()
    request = urllib.request.Request(world.nodes[0].api + target, json.dumps(body).encode() if body else None,
                                     {"Authorization": "Basic " + basic}, method=method)
    with urllib.request.urlopen(request, timeout=30) as answer:
        return json.loads(answer.read() or "{}")


def new_tenant(world: Any, name: str) -> dict[str, str]:
    """The environment of a client of its only user."""
    ask(world, "POST", "/v1/tenants", {"name": name})
    ask(world, "POST", "/v1/users", {"name": name + "/user"})
    key = ask(world, "POST", f"/v1/users/{name}%2Fuser/keys")
    return dict(os.environ, AWS_ACCESS_KEY_ID=key["access_key"], AWS_SECRET_ACCESS_KEY=key["secret_key"])


def run(options: argparse.Namespace, world: Any, op: str, say: Callable[[str], None]) -> Json:
    limit, nodes = options.rate_limit, len(world.nodes)
    clients = {name: new_tenant(world, name) for name in ("quiet", "noisy")}

    def load(tenant: str, rate: int, connections: int, *flags: str) -> Json:
        addresses = ",".join(f"{cluster.HOST}:{node.s3_port}" for node in world.nodes)
        done = subprocess.run(
            [options.client, "run", "--endpoints", addresses, "--op", op, "--bytes", str(options.bytes[0]),
             "--keys", "256", "--bucket", tenant, "--rate", str(rate), "--connections", str(connections), *flags],
            env=clients[tenant], stdout=subprocess.PIPE, check=True)
        return json.loads(done.stdout)

    def measure(phase: str) -> Json:
        per_node = "none" if phase == "no limit" else max(1, limit // nodes)
        ask(world, "PUT", f"/v1/quotas?tenant=noisy&requests_per_s={per_node}")
        flags = ("--no-fill", "--warm-up", str(options.warm_up), "--seconds", str(options.seconds))
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            # A refusal takes 100 ms, so fewer connections could not keep up the rate.
            noisy = pool.submit(load, "noisy", PHASES[phase] * limit, 2 * limit, *flags) if PHASES[phase] else None
            quiet = load("quiet", limit, QUIET_CONNECTIONS, *flags)
            return {"phase": phase, "quiet": quiet, "noisy": noisy and noisy.result()}

    for tenant in clients:  # creates its bucket and objects
        load(tenant, limit, 1, "--warm-up", "0", "--seconds", "0.2")
    turns = []
    for number in range(options.rounds):
        for phase in list(PHASES)[::1 if number % 2 == 0 else -1]:
            turns.append(measure(phase))
            say(f"{nodes} nodes, {op}, {describe(turns[-1])}")
    p99 = {phase: statistics.median(turn["quiet"]["latency_us"]["p99"] for turn in turns if turn["phase"] == phase)
           for phase in PHASES}
    say("  medians of p99: " + ", ".join(f"{phase} {us / 1000:.2f} ms (x{us / max(p99['alone'], 1):.2f})"
                                         for phase, us in p99.items()))
    return {"nodes": nodes, "op": op, "limit": limit, "turns": turns, "p99_us": p99}


def describe(turn: Json) -> str:
    quiet, noisy = turn["quiet"], turn["noisy"]
    text = f"{turn['phase']:9}: p99 {quiet['latency_us']['p99'] / 1000:7.2f} ms"
    text += "".join(f", {count} x {what}" for what, count in quiet["errors"].items())
    if noisy:
        text += f"; the neighbour per second: {noisy['per_second']:.0f} served"
        text += "".join(f", {count / noisy['seconds']:.0f} x {what}" for what, count in noisy["errors"].items())
    return text

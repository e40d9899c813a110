"""What tools/bench measures of a cluster with many users: the cost of a request, and how soon a key is revoked."""

from __future__ import annotations

import argparse
import base64
import concurrent.futures
import http.client
import json
import os
import statistics
import subprocess
import time
from collections.abc import Callable, Iterable
from typing import Any

import cluster

Json = dict[str, Any]
Key = tuple[str, str]
Request = tuple[str, str, Json | str | None]

CONNECTIONS = 32
USERS_PER_TENANT = 50
GETS_PER_SECOND = 1500
SECRET = "the secret of a test"


class Api:
    """One connection to a node's API port, which has no TLS."""

    def __init__(self, world: Any, node: int = 0, key: Key | None = None) -> None:
        self._connection = http.client.HTTPConnection(world.nodes[node].api.partition("//")[2], timeout=60)
        pair = ":".join(key or (world.keys["access_key"], world.keys["secret_key"]))
        self._headers = {"Authorization": "Basic " + base64.b64encode(pair.encode()).decode()}

    def send(self, method: str, target: str, body: Json | str | None = None) -> tuple[int, bytes]:
        self._connection.request(method, target, json.dumps(body) if isinstance(body, dict) else body, self._headers)
        answer = self._connection.getresponse()
        return answer.status, answer.read()

    def run(self, requests: Iterable[Request]) -> None:
        for request in requests:
            status, body = self.send(*request)
            if status >= 300:
                raise RuntimeError(f"{request[0]} {request[1]}: {status} {body!r}")
        self.close()

    def close(self) -> None:
        self._connection.close()


def key_of(tenant: int, user: int) -> Key:
    return f"KEY{tenant}X{user}", SECRET


def tenant_requests(tenant: int, users: int) -> Iterable[Request]:
    """A tenant with three policies. Its first user is an administrator, and the others have one policy each."""
    name = f"tenant{tenant}"
    yield "POST", "/v1/tenants", {"name": name}
    for policy in range(3):
        yield "PUT", f"/v1/policies/{name}%2Fteam{policy}", {"Version": "2012-10-17", "Statement": [
            {"Effect": "Allow", "Action": "s3:*", "Resource": f"arn:aws:s3:::{name}-team{policy}*"}]}
    for user in range(users):
        path = f"/v1/users/{name}%2Fuser{user}"
        yield "POST", "/v1/users", {"name": f"{name}/user{user}"}
        yield "PUT", f"{path}/policies/{f'team{user % 3}' if user else 'admin'}", None
        yield "POST", path + "/keys", dict(zip(("access_key", "secret_key"), key_of(tenant, user), strict=True))


def populate(world: Any, tenants: int, users_of_each: int) -> None:
    def create(tenant: int) -> None:
        Api(world, tenant % len(world.nodes)).run(tenant_requests(tenant, users_of_each))
    with concurrent.futures.ThreadPoolExecutor(CONNECTIONS) as pool:
        list(pool.map(create, range(tenants)))


def seconds_to_revoke(world: Any, key: Key) -> float:
    """From the answer to the deletion until the last request that any node has accepted was sent."""
    holders = [Api(world, node, key) for node in range(len(world.nodes))]
    for holder in holders:
        if holder.send("GET", "/v1/session")[0] != 200:
            raise RuntimeError(f"{key[0]} is refused before it is revoked")
    Api(world).run([("DELETE", "/v1/keys/" + key[0], None)])
    began = last = time.monotonic()
    while holders and last < began + 60:
        for holder in list(holders):
            sent = time.monotonic()
            if holder.send("GET", "/v1/session")[0] == 401:
                holder.close()
                holders.remove(holder)
            else:
                last = sent
    return last - began


def run(options: argparse.Namespace, few: Any, many: Any, say: Callable[[str], None]) -> Json:
    tenants = max(1, options.users // USERS_PER_TENANT)
    began = time.monotonic()
    populate(few, 1, 1)
    populate(many, tenants, USERS_PER_TENANT)
    say(f"{tenants * USERS_PER_TENANT} users in {tenants} tenants were created in {time.monotonic() - began:.0f} s")

    def cpu_us(world: Any) -> float:
        done = subprocess.run(
            [options.client, "run", "--endpoints", ",".join(f"{cluster.HOST}:{node.s3_port}" for node in world.nodes),
             "--op", "get", "--bytes", "4096", "--keys", "256", "--bucket", "bench", "--connections", "16",
             "--rate", str(GETS_PER_SECOND), "--warm-up", str(options.warm_up), "--seconds", str(options.seconds),
             "--pids", ",".join(str(node.pid()) for node in world.nodes)],
            env=dict(os.environ, AWS_ACCESS_KEY_ID=key_of(0, 0)[0], AWS_SECRET_ACCESS_KEY=SECRET),
            stdout=subprocess.PIPE, check=True)
        result = json.loads(done.stdout)
        if result["errors"]:
            raise RuntimeError(f"errors: {result['errors']}")
        return float(result["server_cpu_us_per_op"])

    ratios = []
    for number in range(options.rounds):
        # At the same time and rate: in turns, the machine's speed varies by more than the difference.
        worlds = (few, many)[::1 if number % 2 == 0 else -1]
        with concurrent.futures.ThreadPoolExecutor(2) as pool:
            cost = dict(zip(worlds, pool.map(cpu_us, worlds), strict=True))
        ratios.append(cost[many] / cost[few])
        say(f"  CPU time of a 4 KiB GET: {cost[few]:.1f} us with one user, {cost[many]:.1f} us with all")
    revoked = [seconds_to_revoke(many, key_of(tenants - 1, user)) for user in range(1, 1 + min(options.kills, 40))]
    say(f"{len(many.nodes)} nodes: median of the ratios x{statistics.median(ratios):.3f}; a deleted key was last "
        f"accepted after {max(revoked):.2f} s, in {len(revoked)} tries")
    return {"nodes": len(many.nodes), "ratios": ratios, "revoked_s": revoked}

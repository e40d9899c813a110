#!/usr/bin/env python3
"""A lock with a fencing token. Start it several times: the copies take turns to write a key.

A holder can be paused for longer than its lock lasts, and then believe that it still has it. So each write is a
transaction on the condition that the lock is still the one that this holder created.
"""

import argparse
import base64
import collections.abc
import contextlib
import http.client
import json
import os
import threading
import time
import urllib.error
import urllib.request
import uuid

VARIABLES = ("DRUMLIN_API", "DRUMLIN_ACCESS_KEY", "DRUMLIN_SECRET_KEY")
API = os.environ.get("DRUMLIN_API", "")
KEYS = os.environ.get("DRUMLIN_ACCESS_KEY", "") + ":" + os.environ.get("DRUMLIN_SECRET_KEY", "")


def call(method: str, path: str, body: str = "", headers: dict[str, str] | None = None,
         timeout: float = 5) -> tuple[int, http.client.HTTPMessage, str]:
    """Status, headers and body. Repeats the request until a node has decided it."""
    request = urllib.request.Request(API + path, body.encode() or None, method=method, headers={
        "Authorization": "Basic " + base64.b64encode(KEYS.encode()).decode(), **(headers or {})})
    for _ in range(300):
        try:
            try:
                response = urllib.request.urlopen(request, timeout=timeout)
            except urllib.error.HTTPError as error:
                response = error
            with response:
                status, text = response.status, response.read().decode()
        except (OSError, http.client.HTTPException) as error:
            status, text = 503, str(error)
        if status < 400 or status in (404, 412):
            return status, response.headers, text
        if status not in (409, 500, 503):
            break
        time.sleep(0.2)
    raise RuntimeError(f"{method} {path}: {text}")


def acquire(path: str, ttl: float) -> int:
    """Waits for the lock, and returns its fencing token."""
    me = str(uuid.uuid4())
    while True:
        call("PUT", f"{path}?ttl={ttl}s", me, {"If-None-Match": "*"})
        # Even after a 412 the lock may be ours, if call() had to repeat the PUT.
        _, headers, holder = call("GET", path)
        if holder == me:
            return int(headers["X-Drumlin-Created"])
        call("GET", f"{path}?wait=10s", headers={"If-None-Match": "*"}, timeout=15)  # until the key is gone


@contextlib.contextmanager
def lock(namespace: str, key: str, ttl: float) -> collections.abc.Iterator[int]:
    """Holds the lock and renews it in the background. Yields the fencing token."""
    path = f"/v1/kv/{namespace}/{key}"
    token = acquire(path, ttl)
    if_ours = {"X-Drumlin-If-Created": str(token)}
    released = threading.Event()

    def renew() -> None:
        while not released.wait(ttl / 3) and call("PATCH", f"{path}?ttl={ttl}s", headers=if_ours)[0] == 204:
            pass

    threading.Thread(target=renew, daemon=True).start()
    try:
        yield token
    finally:
        released.set()
        call("DELETE", path, headers=if_ours)


def write_if_locked(namespace: str, token: int, key: str, value: str) -> bool:
    status, _, _ = call("POST", "/v1/transactions", json.dumps({
        "namespace": namespace,
        "conditions": [{"key": "lock", "created": token}],
        "writes": [{"key": key, "value": value}]}))
    return status == 200


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, epilog=f"It reads {', '.join(VARIABLES)}.")
    parser.add_argument("namespace", help="is created if it does not exist")
    parser.add_argument("--ttl", type=float, default=5, help="seconds for which the lock outlasts its holder")
    parser.add_argument("--turns", type=int, default=3, help="how often to take the lock")
    options = parser.parse_args()
    if missing := [name for name in VARIABLES if not os.environ.get(name)]:
        parser.error(f"set {', '.join(missing)} in the environment")
    call("PUT", f"/v1/kv/{options.namespace}")
    for _ in range(options.turns):
        with lock(options.namespace, "lock", options.ttl) as token:
            for step in range(10):
                if not write_if_locked(options.namespace, token, "report", f"token {token} step {step}"):
                    print(f"token {token}: refused, the lock is lost", flush=True)
                    break
                print(f"token {token}: wrote step {step}", flush=True)
                time.sleep(0.1)
        time.sleep(0.2)  # waiters form no queue, so leave them time to take the lock


if __name__ == "__main__":
    main()

#!/usr/bin/env python3
"""A cache of the keys with a prefix: it lists them, then follows their changes. Prints each new state as JSON.

The list shows one moment, and its cursor continues exactly there. A page of changes has whole transactions.
"""

import argparse
import base64
import http.client
import json
import os
import time
import typing
import urllib.error
import urllib.parse
import urllib.request

VARIABLES = ("DRUMLIN_API", "DRUMLIN_ACCESS_KEY", "DRUMLIN_SECRET_KEY")
API = os.environ.get("DRUMLIN_API", "")
KEYS = os.environ.get("DRUMLIN_ACCESS_KEY", "") + ":" + os.environ.get("DRUMLIN_SECRET_KEY", "")

Json = dict[str, typing.Any]


def get(path: str, **parameters: str) -> list[Json]:
    """The lines of the response. Repeats the request while the node is unavailable."""
    request = urllib.request.Request(f"{API}{path}?{urllib.parse.urlencode(parameters)}", headers={
        "Authorization": "Basic " + base64.b64encode(KEYS.encode()).decode()})
    for _ in range(300):
        try:
            with urllib.request.urlopen(request, timeout=45) as response:
                return [json.loads(line) for line in response.read().splitlines()]
        except urllib.error.HTTPError as error:
            if error.code not in (409, 500, 503):
                raise RuntimeError(error.read().decode()) from error
        except (OSError, http.client.HTTPException):
            pass
        time.sleep(0.2)
    raise RuntimeError(f"{API} is unavailable")


def value_of(entry: Json) -> bytes:
    return entry["value"].encode() if "value" in entry else base64.b64decode(entry["value_base64"])


class Cache:
    def __init__(self, namespace: str, prefix: str) -> None:
        self.namespace = namespace
        self.prefix = prefix
        self.load()

    def load(self) -> None:
        [page] = get(f"/v1/kv/{self.namespace}", prefix=self.prefix, values="true", consistent="true",
                     cursor="true", limit="10000")
        if page["truncated"]:
            raise RuntimeError("the keys do not fit one page: choose a longer prefix")
        self.values = {entry["key"]: value_of(entry) for entry in page["keys"]}
        self.cursor = page["cursor"]

    def update(self) -> None:
        """Waits for changes, and applies them together."""
        pending: dict[str, Json] = {}  # the last change of each key
        # A large value may have been replaced before it was read. Then a later change brings the new one.
        while not pending or any("superseded" in change for change in pending.values()):
            *changes, end = get("/v1/changes", namespace=self.namespace, prefix=self.prefix, values="true",
                                after=self.cursor, wait="30s")
            if "missed" in end:  # the cursor is too old
                return self.load()
            self.cursor = end["next"]
            pending.update((change["key"], change) for change in changes)
        for key, change in pending.items():
            if change["change"] == "deleted":
                self.values.pop(key, None)
            else:
                self.values[key] = value_of(change)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, epilog=f"It reads {', '.join(VARIABLES)}.")
    parser.add_argument("namespace")
    parser.add_argument("prefix", nargs="?", default="")
    options = parser.parse_args()
    if missing := [name for name in VARIABLES if not os.environ.get(name)]:
        parser.error(f"set {', '.join(missing)} in the environment")
    cache = Cache(options.namespace, options.prefix)
    while True:
        print(json.dumps({key: value.decode(errors="replace") for key, value in cache.values.items()}), flush=True)
        cache.update()


if __name__ == "__main__":
    main()

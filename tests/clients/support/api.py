"""Requests to the API port, as users or as root."""

import base64
import json
import time
import typing
import urllib.error
import urllib.parse
import urllib.request

from support.users import WithUsers
from support.world import World

Json = dict[str, typing.Any]


def basic(key: tuple[str, str]) -> str:
    return "Basic " + base64.b64encode(":".join(key).encode()).decode()


def call_api(world: World, method: str, target: str, body: bytes | None = None, key: tuple[str, str] | None = None,
             node: int = 0, **headers: str) -> tuple[int, bytes]:
    """Status and body. Without a key as root."""
    key = key or (world.cluster.keys["access_key"], world.cluster.keys["secret_key"])
    request = urllib.request.Request(world.nodes[node].api + target, method=method, data=body, headers={
        "Authorization": basic(key), **headers})
    try:
        with world.open(request) as answer:
            return answer.status, answer.read()
    except urllib.error.HTTPError as error:
        with error:
            return error.code, error.read()


def at_newest_level(world: World) -> bool:
    """A new cluster reaches it some ticks after it is ready, but not while a node is down."""
    answers = (call_api(world, "GET", "/v1/migrations", node=at) for at in range(len(world.nodes)))
    return all(status == 200 and json.loads(body)["shards_below"] == 0 for status, body in answers)


def eventually(condition: typing.Callable[[], object]) -> None:
    for _ in range(1200):
        if condition():
            return
        time.sleep(0.05)
    raise AssertionError("it did not happen within a minute")


class WithApi(WithUsers):
    sent = 0

    def api(self, status: int, method: str, path: str, body: bytes | None = None, user: str = "alice",
            **parameters: typing.Any) -> list[Json]:
        """The lines of an answer that must have this status. Asks one node after the other."""
        self.sent += 1
        query = "?" + urllib.parse.urlencode(parameters, doseq=True) if parameters else ""
        got, answer = call_api(self.world, method, path + query, body, self.keys[user], self.sent % self.NODES)
        self.assertEqual(got, status, answer)
        return [json.loads(line) for line in answer.splitlines()]

    def metrics(self) -> str:
        return "".join(call_api(self.world, "GET", "/metrics", node=node)[1].decode() for node in range(self.NODES))

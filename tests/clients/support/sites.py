"""Two clusters, 50 ms apart, for the tests of a standby."""

import contextlib
import datetime
import http.client
import json
import os
import random
import subprocess
import sys
import typing
import unittest

import botocore.exceptions
from support.api import Json, call_api, eventually
from support.program import run_drumlin
from support.world import ROOT, World

sys.path.insert(0, os.path.join(ROOT, "tools", "lib"))
import two_sites

NO_ANSWER = (OSError, http.client.HTTPException)


def now() -> datetime.datetime:
    return datetime.datetime.now(datetime.UTC)


class WithSites(unittest.TestCase):
    first: World  # has the data at first
    second: World
    sites: two_sites.Sites

    def start(self, nodes: tuple[int, int] = (1, 1), settings: dict[str, str] | None = None, tls: bool = False,
              of_second: dict[str, str] | None = None) -> None:
        both = {"cluster.shards": "16", "site.cut_ms": "200", **(settings or {})}
        self.first, self.second = World(nodes[0], both, tls), World(nodes[1], {**both, **(of_second or {})}, tls)
        two_sites.share_keys(self.first.cluster, self.second.cluster)
        self.enterContext(self.first)
        self.enterContext(self.second)
        self.sites = self.enterContext(two_sites.Sites(self.first.cluster, self.second.cluster))
        self.enterContext(self.logs_after_failure())

    @contextlib.contextmanager
    def logs_after_failure(self) -> typing.Iterator[None]:
        yield
        self.first.failed = self.second.failed = not self._outcome.success  # type: ignore[attr-defined]

    def succeeded(self, done: subprocess.CompletedProcess[str]) -> str:
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def refused(self, done: subprocess.CompletedProcess[str], why: str) -> None:
        self.assertEqual(done.returncode, 1, done.stdout + done.stderr)
        self.assertIn(why, done.stderr)

    def site(self, world: World, *arguments: str) -> str:
        return self.succeeded(two_sites.command(world.cluster, *arguments))

    def follow(self, world: World, *flags: str) -> str:
        return self.succeeded(self.sites.follow(world.cluster, *flags))

    @staticmethod
    def drumlin(world: World, *arguments: str) -> subprocess.CompletedProcess[str]:
        return run_drumlin(*arguments, node=world.nodes[0], timeout=120)

    @staticmethod
    def status(world: World) -> Json:
        """Empty if the site cannot tell."""
        try:
            return two_sites.status(world.cluster)
        except OSError:
            return {}

    def catch_up(self, standby: World) -> None:
        """Until it shows all that was written so far."""
        wanted = now()
        eventually(lambda: (shown := self.status(standby).get("as_of"))
                   and datetime.datetime.fromisoformat(shown) > wanted)

    def api(self, world: World, status: int, method: str, target: str, body: object = None) -> Json:
        sent = body if body is None or isinstance(body, bytes) else json.dumps(body).encode()
        got, answer = call_api(world, method, target, sent)
        self.assertEqual(got, status, answer)
        return dict(json.loads(answer)) if answer.startswith(b"{") else {"value": answer}

    def conditions(self, world: World) -> set[str]:
        return {each["id"] for each in self.api(world, 200, "GET", "/v1/status")["conditions"]}

    def lost(self, world: World) -> list[Json]:
        return [json.loads(line) for line in self.site(world, "lost", "--json").splitlines()]

    def assert_s3_error(self, code: str, call: typing.Callable[..., object], **parameters: object) -> str:
        with self.assertRaises(botocore.exceptions.ClientError) as caught:
            call(**parameters)
        self.assertEqual(caught.exception.response["Error"]["Code"], code, caught.exception.response["Error"])
        return str(caught.exception.response["Error"]["Message"])

    def assert_no_differences(self, standby: World) -> None:
        self.assertRegex(self.site(standby, "verify"), r"^[1-9]\d* records compared, 0 differed\n$")


def content(seed: object, size: int) -> bytes:
    return random.Random(str(seed)).randbytes(size)

"""examples/lock.py and examples/cache.py on three nodes, while programs and nodes are killed and paused."""

import json
import os
import re
import signal
import subprocess
import sys
import threading
import typing
import unittest

from support.api import Json, call_api, eventually
from support.world import ROOT, World, WorldTest


class Example:
    """A running program of examples/, and the lines that it has printed."""

    def __init__(self, world: World, node: int, name: str, *arguments: str) -> None:
        keys = world.cluster.keys
        self.node = node
        self.lines: list[str] = []
        self.process = subprocess.Popen(
            [sys.executable, os.path.join(ROOT, "examples", name), *arguments], stdout=subprocess.PIPE, text=True,
            env={"DRUMLIN_API": world.nodes[node].api, "DRUMLIN_ACCESS_KEY": keys["access_key"],
                 "DRUMLIN_SECRET_KEY": keys["secret_key"]})
        self.reader = threading.Thread(target=self.read)
        self.reader.start()

    def read(self) -> None:
        with typing.cast(typing.TextIO, self.process.stdout) as output:
            for line in output:
                self.lines.append(line)

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()
        self.reader.join()

    def tokens(self, verb: str) -> list[int]:
        return [int(token) for token in re.findall(rf"token (\d+): {verb}", "".join(self.lines))]


class WithoutEnvironment(unittest.TestCase):
    def test_help_works_and_a_start_names_what_is_missing(self) -> None:
        for name in ("lock.py", "cache.py", "work_queue.py"):
            for argument, code in (("--help", 0), ("work", 2)):
                done = subprocess.run([sys.executable, os.path.join(ROOT, "examples", name), argument], env={},
                                      capture_output=True, text=True, timeout=60, check=False)
                self.assertEqual(done.returncode, code, done.stderr)
                self.assertIn("DRUMLIN_SECRET_KEY", done.stdout + done.stderr)


class Examples(WorldTest):
    NODES = 3
    TLS = False

    def start(self, node: int, name: str, *arguments: str) -> Example:
        example = Example(self.world, node, name, *arguments)
        self.addCleanup(example.kill)
        return example

    def api(self, method: str, target: str, body: Json | None = None) -> list[Json]:
        """For requests that may be repeated."""
        answers: list[tuple[int, bytes]] = []

        def is_decided() -> bool:
            answers.append(call_api(self.world, method, target, json.dumps(body).encode() if body else None))
            return answers[-1][0] not in (409, 500, 503)

        eventually(is_decided)
        self.assertLess(answers[-1][0], 300, answers[-1])
        return [json.loads(line) for line in answers[-1][1].splitlines()]

    def test_no_write_with_an_older_token_gets_through(self) -> None:
        self.api("PUT", "/v1/kv/locks")
        cursor = self.api("GET", "/v1/changes?namespace=locks")[-1]["next"]

        def start_holder(node: int) -> Example:
            return self.start(node, "lock.py", "locks", "--ttl", "1", "--turns", "1000")

        holders = [start_holder(node) for node in range(3)]

        def newest() -> int:
            return max((token for each in holders for token in each.tokens("wrote")), default=0)

        def await_next_holder() -> tuple[Example, int]:
            known = newest()
            eventually(lambda: newest() > known)
            token = newest()
            return next(each for each in holders if token in each.tokens("wrote")), token

        def overtake_holder(and_its_node: bool) -> bool:
            """Whether the paused holder tried a write after its successor's. It may have been about to release."""
            holder, token = await_next_holder()
            node = self.world.nodes[holder.node]
            holder.process.send_signal(signal.SIGSTOP)
            try:
                if and_its_node:
                    node.signal(signal.SIGSTOP)
                eventually(lambda: newest() > token)
                printed = len(holder.lines)
            finally:
                node.signal(signal.SIGCONT)
                holder.process.send_signal(signal.SIGCONT)
            # The first line may be the answer to a write from before the pause.
            eventually(lambda: len(holder.lines) >= printed + 2 or token in holder.tokens("refused"))
            return token in holder.tokens("refused")

        for and_its_node in (False, True):
            self.assertTrue(any(overtake_holder(and_its_node) for _ in range(10)), "no old token was tried")
        for and_its_node in (False, True):
            holder, _ = await_next_holder()
            holder.kill()
            if and_its_node:
                self.world.nodes[holder.node].kill()
            await_next_holder()
            if and_its_node:
                self.world.nodes[holder.node].start()
                self.world.cluster.wait_ready()
            holders.append(start_holder(holder.node))
        self.assertTrue(any(overtake_holder(False) for _ in range(10)), "no old token was tried")
        self.assertEqual([each.process.poll() for each in holders].count(None), 3, "a holder has failed")
        for each in holders:
            each.kill()

        self.api("POST", "/v1/batch", {"namespace": "locks", "operations": [{"key": "report", "delete": True}]})
        written: list[Json] = []

        def read_to_the_deletion() -> bool:
            nonlocal cursor
            *changes, end = self.api("GET", f"/v1/changes?namespace=locks&prefix=report&values=true&after={cursor}")
            cursor = end["next"]
            written.extend(changes)
            return any(each["change"] == "deleted" for each in changes)

        eventually(read_to_the_deletion)
        tokens = [int(each["value"].split()[1]) for each in written if "value" in each]
        self.assertEqual(tokens, sorted(tokens))
        self.assertLessEqual({token for each in holders for token in each.tokens("wrote")}, set(tokens))

    def test_the_cache_shows_only_states_that_existed(self) -> None:
        self.api("PUT", "/v1/kv/settings")
        keys = [f"app/{i}" for i in range(8)]
        state: dict[str, str] = {}

        def write(step: int) -> None:
            """All keys get the step's number, some in a value that changes do not keep. One key is absent."""
            nonlocal state
            state = {key: str(step).ljust(3000 if (step + i) % 5 == 0 else 0) for i, key in enumerate(keys)}
            absent = keys[step % len(keys)]
            del state[absent]
            self.api("POST", "/v1/transactions", {"namespace": "settings", "name": f"step {step}", "writes": [
                {"key": "other", "value": "x"}, {"key": absent, "delete": True},
                *({"key": key, "value": value} for key, value in state.items())]})

        write(0)
        caches = [self.start(node, "cache.py", "settings", "app/") for node in (1, 2)]
        steps = iter(range(1, 100_000))

        def write_until_all_have_printed(count: int) -> None:
            def step() -> bool:
                for _ in range(5):
                    write(next(steps))
                return all(len(each.lines) >= count for each in caches)

            eventually(step)

        write_until_all_have_printed(1)  # so the lists are made among transactions
        self.world.nodes[2].kill()
        for _ in range(10):
            write(next(steps))
        self.world.nodes[2].start()
        self.world.cluster.wait_ready()
        eventually(lambda: all(json.loads(each.lines[-1]) == state for each in caches))
        for _ in range(5):
            for _ in range(5):
                write(next(steps))
            eventually(lambda: all(json.loads(each.lines[-1]) == state for each in caches))
        for cache in caches:
            seen = []
            for shown in map(json.loads, cache.lines):
                [step] = {int(value) for value in shown.values()}
                self.assertEqual(set(keys) - set(shown), {keys[step % len(keys)]})
                seen.append(step)
            self.assertEqual(seen, sorted(set(seen)))


if __name__ == "__main__":
    unittest.main()

"""A standby while nodes of both sites are killed, and their link breaks."""

import collections.abc
import contextlib
import json
import random
import threading
import time
import typing
import unittest
import urllib.request

from support.api import basic, eventually
from support.sites import NO_ANSWER, WithSites, content
from support.world import World


class UnderFaults(WithSites):
    ACCOUNTS = [f"account{number}" for number in range(12)]

    def setUp(self) -> None:
        self.stopped = threading.Event()
        self.problems: list[BaseException] = []
        self.indexes = self.seen_index = self.sums = 0
        self.seen_moment = ""

    def ask(self, world: World, method: str, target: str, body: bytes | None = None) -> tuple[int, bytes]:
        """Of a random node; status 0: no answer. A standby's moments must not go back."""
        keys = world.cluster.keys
        request = urllib.request.Request(random.choice(world.nodes).api + target, body, method=method, headers={
            "Authorization": basic((keys["access_key"], keys["secret_key"]))})
        before = self.seen_moment
        try:
            with world.open(request) as answer:
                if world is self.second:
                    self.assertGreaterEqual(answer.headers["x-drumlin-as-of"], before)
                    self.seen_moment = max(self.seen_moment, answer.headers["x-drumlin-as-of"])
                return answer.status, answer.read()
        except NO_ANSWER as error:
            return getattr(error, "code", 0), b""

    def write_files_and_index(self) -> None:
        number = self.indexes + 1
        writes = [(f"/v1/s3/files/{number}-{part}", content((number, part), 1 << (7 * part))) for part in range(1, 4)]
        # The index only counts, so that a write with an unknown outcome cannot set it back.
        if all(self.ask(self.first, "PUT", *write)[0] == 200 for write in writes) and \
                self.ask(self.first, "PUT", f"/v1/kv/index/{number:06}", b"")[0] == 204:
            self.indexes = number
        time.sleep(0.05)

    def read_index_and_files(self) -> None:
        status, body = self.ask(self.second, "GET", "/v1/kv/index?order=descending&limit=1")
        if status != 200 or not (keys := json.loads(body)["keys"]):
            return
        number = int(keys[0]["key"])
        self.assertGreaterEqual(number, self.seen_index)
        self.seen_index = number
        for part in range(1, 4):
            status, body = self.ask(self.second, "GET", f"/v1/s3/files/{number}-{part}")
            if status not in (0, 503):
                self.assertEqual(status, 200, (number, part))
                self.assertTrue(body == content((number, part), 1 << (7 * part)), (number, part))

    def transfer(self) -> None:
        one, other = random.sample(self.ACCOUNTS, 2)
        self.ask(self.first, "POST", "/v1/transactions", json.dumps(
            {"namespace": "bank", "writes": [{"key": one, "add": 7}, {"key": other, "add": -7}]}).encode())

    def read_sum(self) -> None:
        status, body = self.ask(self.second, "GET", "/v1/kv/bank?values=true")
        if status == 200:
            self.assertEqual(sum(int(each["value"]) for each in json.loads(body)["keys"]), 0)
            self.sums += 1

    @contextlib.contextmanager
    def repeating(self, *steps: collections.abc.Callable[[], None]) -> typing.Iterator[None]:
        def repeat(step: collections.abc.Callable[[], None]) -> None:
            try:
                while not self.stopped.wait(0.01):
                    step()
            except Exception as problem:
                self.problems.append(problem)

        threads = [threading.Thread(target=repeat, args=(step,)) for step in steps]
        for thread in threads:
            thread.start()
        try:
            yield
        finally:
            self.stopped.set()
            for thread in threads:
                thread.join()
            self.assertEqual(self.problems, [])

    def await_progress(self) -> None:
        index, sums = self.indexes + 3, self.sums + 3
        eventually(lambda: self.problems or (self.seen_index > index and self.sums > sums))

    def test_reads_of_the_standby_are_of_one_moment(self) -> None:
        self.start((3, 3))
        self.first.s3().create_bucket(Bucket="files")
        for name in ("index", "bank"):
            self.api(self.first, 201, "PUT", f"/v1/kv/{name}")
        self.follow(self.second)
        with self.repeating(self.write_files_and_index, self.read_index_and_files, self.transfer, self.transfer,
                            self.read_sum):
            for first, second in zip(self.first.nodes, self.second.nodes, strict=True):
                for node in (first, second):
                    self.await_progress()
                    node.kill()
                    self.await_progress()
                    node.start()
                    node.cluster.wait_ready()
                self.sites.link.cut()
                written = self.indexes + 10
                eventually(lambda written=written: self.indexes > written)  # type: ignore[misc]
                self.sites.link.mend()
            self.await_progress()
        print(f"{self.seen_index} indexes and {self.sums} sums were checked")
        self.assert_no_differences(self.second)


if __name__ == "__main__":
    unittest.main()

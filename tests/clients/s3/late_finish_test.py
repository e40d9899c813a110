"""Transactions that are acknowledged long before their shards write: what lists, dates and restores show."""

import concurrent.futures
import datetime
import json
import signal
import time
import typing
import unittest
import urllib.request

from support.api import Json, basic, call_api, eventually
from support.delays import DelayedWorld
from support.program import run_drumlin

DELAY = 0.45  # less than the time after which a node repeats a request


def now() -> datetime.datetime:
    return datetime.datetime.now(datetime.UTC)


class LateFinish(unittest.TestCase):
    def setUp(self) -> None:
        self.world = self.enterContext(DelayedWorld())

    def ask(self, node: int, method: str, target: str, body: Json | None = None) -> Json:
        status, answer = call_api(self.world, method, target, json.dumps(body).encode() if body else None, node=node)
        self.assertLess(status, 300, answer)
        return typing.cast(Json, json.loads(answer or b"{}"))

    def two_namespaces(self) -> tuple[list[str], int]:
        """Each has one partition. These lie in different shards, which the returned node leads."""
        by_shard: dict[int, str] = {}
        for number in range(100):
            name = f"space{number}"
            self.ask(0, "PUT", f"/v1/kv/{name}?partitions=1")
            steps = self.ask(0, "POST", "/v1/transactions", {
                "namespace": name, "explain": True, "writes": [{"key": "first", "value": ""}]})["steps"]
            by_shard[steps[0]["shard"]] = name
            shards = self.ask(0, "GET", "/v1/cluster")["shards"]
            for node in range(3):
                led = [space for shard, space in by_shard.items() if shards[shard]["leader"] == node + 1]
                if len(led) >= 2:
                    return led[:2], node
        raise AssertionError("no node leads two shards")

    def write(self, node: int, spaces: list[str], key: str, **more: object) -> None:
        self.ask(node, "POST", "/v1/transactions", {
            "writes": [{"namespace": space, "key": key, "value": "v", **more} for space in spaces]})

    def keys(self, node: int, space: str, prefix: str = "") -> dict[str, Json]:
        page = self.ask(node, "GET", f"/v1/kv/{space}?consistent=true&prefix={prefix}")
        return {each["key"].removeprefix(prefix): each for each in page["keys"]}

    def test_a_consistent_list_with_a_later_write_has_the_transaction(self) -> None:
        spaces, leader = self.two_namespaces()
        coordinator = (leader + 1) % 3
        for node in (leader, coordinator):
            self.write(node, spaces, "the records are cached")
        self.world.delay(coordinator, leader, DELAY)

        def transaction_and_put(prefix: str) -> None:
            time.sleep(DELAY / 2)
            self.write(coordinator, spaces, prefix + "t1")
            self.write(leader, spaces[:1], prefix + "w")

        # The list arrives between the two Prepares and waits for the first Finish. By then the second transaction
        # and the put are acknowledged. On a busy machine a round may have another order, and then shows no put.
        overlaps = 0
        with concurrent.futures.ThreadPoolExecutor() as pool:
            for number in range(30):
                prefix = f"{number}/"
                second = pool.submit(transaction_and_put, prefix)
                self.write(coordinator, spaces, prefix + "t0")
                keys = sorted(self.keys(leader, spaces[0], prefix))
                second.result()
                self.assertIn(keys, (["t0"], ["t0", "t1"], ["t0", "t1", "w"]))
                overlaps += "w" in keys
                if overlaps == 3:
                    return
        self.fail("the list never overlapped the writes")

    def drumlin(self, *arguments: str) -> None:
        done = run_drumlin(*arguments, node=self.world.nodes[0], timeout=300)
        self.assertEqual(done.returncode, 0, done.stderr)

    def expiry(self, space: str, key: str) -> datetime.datetime:
        keys = self.world.cluster.keys
        request = urllib.request.Request(f"{self.world.nodes[0].api}/v1/kv/{space}/{key}",
                                         headers={"Authorization": basic((keys["access_key"], keys["secret_key"]))})
        with self.world.open(request) as answer:
            return datetime.datetime.fromisoformat(answer.headers["X-Drumlin-Expires"])

    def test_a_transaction_keeps_its_time_although_all_nodes_are_killed(self) -> None:
        spaces, leader = self.two_namespaces()
        coordinator = (leader + 1) % 3
        place = self.world.directory + "/backup"
        self.drumlin("backup", place)
        self.write(coordinator, spaces, "the records are cached")
        self.world.delay(coordinator, leader, DELAY)
        began = now() - datetime.timedelta(milliseconds=1)
        self.write(coordinator, spaces, "acknowledged", ttl="1h")
        for node in self.world.nodes:
            node.signal(signal.SIGKILL)
        acknowledged = now()
        for node in self.world.nodes:
            node.kill()
        time.sleep(DELAY)
        self.world.start()
        eventually(lambda: all(call_api(self.world, "GET", f"/v1/kv/{space}/acknowledged")[0] == 200
                               for space in spaces))
        self.write(0, spaces, "later")
        self.drumlin("backup", place)

        moment = acknowledged + datetime.timedelta(milliseconds=1)
        self.drumlin("restore", place, "--at", moment.isoformat(timespec="milliseconds").replace("+00:00", "Z"),
                     *(word for space in spaces for word in ("--kv", f"{space}={space}-restored")))
        dates = set()
        for space in spaces:
            self.assertEqual(sorted(self.keys(0, space + "-restored")),
                             ["acknowledged", "first", "the records are cached"])
            modified = datetime.datetime.fromisoformat(self.keys(0, space)["acknowledged"]["modified"])
            self.assertTrue(began <= modified <= acknowledged, (began, modified, acknowledged))
            self.assertEqual(self.expiry(space, "acknowledged"), modified + datetime.timedelta(hours=1))
            dates.add(modified)
        self.assertEqual(len(dates), 1, "all shards use one date")


if __name__ == "__main__":
    unittest.main()

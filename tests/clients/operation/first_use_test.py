"""Clients that begin at the same time. The first of them changes the bucket's configuration, and none may notice."""

import concurrent.futures
import threading
import time
import unittest

from support.api import call_api
from support.world import WorldTest

Request = tuple[str, str, tuple[int, ...]]  # method, target, and the right statuses
ROUNDS = 6


class FirstUse(WorldTest):
    NODES = 3
    SETTINGS = {"cluster.shards": "16", "node.reactors": "3"}  # waiters of one reactor would share their first request

    def at_once(self, space: str, requests: list[Request], apart: float = 0) -> None:
        """Sends them to a new namespace, through all nodes, `apart` seconds after each other."""
        self.assertEqual(call_api(self.world, "PUT", f"/v1/kv/{space}")[0], 201)
        start = threading.Barrier(len(requests))

        def wrong_answer(number: int) -> str:
            method, target, right = requests[number]
            start.wait()
            time.sleep(number * apart)
            status, body = call_api(self.world, method, target.format(space), node=number % self.NODES)
            return "" if status in right else f"{method} {target}: {status} {body!r}"

        with concurrent.futures.ThreadPoolExecutor(len(requests)) as pool:
            self.assertEqual(list(filter(None, pool.map(wrong_answer, range(len(requests))))), [])

    def test_all_wait_for_a_key(self) -> None:
        for number in range(ROUNDS):
            self.at_once(f"wait{number}", [("GET", "/v1/kv/{}/k?wait=1", (404,))] * 9, number / 500)

    def test_followers_beside_other_clients(self) -> None:
        for number in range(ROUNDS):
            self.at_once(f"follow{number}", 3 * [
                ("GET", "/v1/changes?namespace={}", (200,)), ("GET", "/v1/kv/{}?cursor=true", (200,)),
                ("PUT", "/v1/kv/{}", (200,)), ("PUT", "/v1/kv/{}/k", (200, 201, 204))], number / 500)

    def test_workers_declare_their_groups(self) -> None:
        self.at_once("groups", [("PUT", f"/v1/consumers/g{number}?namespace={{}}", (204,)) for number in range(12)])

    def test_a_pull_finds_the_new_group_or_none(self) -> None:
        for number in range(ROUNDS):
            space = f"pull{number}"
            call_api(self.world, "PUT", f"/v1/kv/{space}")
            with concurrent.futures.ThreadPoolExecutor() as pool:
                pulls = [pool.submit(self.first_pull, space, node) for node in range(self.NODES)]
                self.assertEqual(call_api(self.world, "PUT", f"/v1/consumers/g?namespace={space}")[0], 204)
                self.assertEqual([each.result() for each in pulls], [200] * self.NODES)

    def first_pull(self, space: str, node: int) -> int:
        for _ in range(10000):
            status, _ = call_api(self.world, "POST", f"/v1/consumers/g/pull?namespace={space}", node=node)
            if status != 404:
                break
        return status


if __name__ == "__main__":
    unittest.main()

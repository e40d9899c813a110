"""Transactions over shards while their coordinator is killed: nothing is lost, half done, or locked for long."""

import base64
import json
import os
import subprocess
import threading
import time
import typing
import unittest
import urllib.error
import urllib.request

from support.world import WorldTest

PATIENCE_S = 30.0
ACCOUNTS = [f"account {i}" for i in range(8)]
Json = dict[str, typing.Any]


class BankTest(WorldTest):
    NODES = 3
    told: dict[int, str | None]  # what the client of each transfer was told, by number

    def ask(self, node: int, method: str, path: str, body: Json | None = None) -> tuple[int, Json]:
        """Status and answer; (0, {}) if there is none."""
        keys = self.world.cluster.keys
        basic = base64.b64encode(f"{keys['access_key']}:{keys['secret_key']}".encode()).decode()
        request = urllib.request.Request(self.world.nodes[node].api + path, method=method,
                                         data=None if body is None else json.dumps(body).encode(),
                                         headers={"Authorization": "Basic " + basic})
        try:
            with self.world.open(request) as answer:
                return answer.status, json.loads(answer.read() or b"{}")
        except urllib.error.HTTPError as error:
            with error:
                return error.code, json.loads(error.read() or b"{}")
        except OSError:
            return 0, {}

    def transact(self, node: int, **fields: typing.Any) -> tuple[int, Json]:
        return self.ask(node, "POST", "/v1/transactions", {"namespace": "bank", **fields})

    def accounts(self, node: int) -> list[int]:
        """The money in each, as of one moment."""
        until = time.monotonic() + PATIENCE_S
        while True:
            status, answer = self.transact(node, reads=[{"key": name} for name in ACCOUNTS])
            if status == 200:
                return [int(each["value"]) for each in answer["reads"]]
            self.assertLess(time.monotonic(), until, answer)

    def move(self, node: int, number: int) -> None:
        """From one account to the next, under a name."""
        one, other = ACCOUNTS[number % 8], ACCOUNTS[(number + 1) % 8]
        status, answer = self.transact(node, reads=[{"key": one}, {"key": other}])
        if status != 200:
            return
        money = [int(each["value"]) for each in answer["reads"]]
        conditions = [{"key": key, "version": each["version"]}
                      for key, each in zip((one, other), answer["reads"], strict=True)]
        writes = [{"key": one, "value": str(money[0] - 1)}, {"key": other, "value": str(money[1] + 1)}]
        status, _ = self.transact(node, name=f"move {number}", conditions=conditions, writes=writes)
        self.told[number] = {200: "committed", 412: "aborted"}.get(status)

    def moves(self, node: int, first: int) -> None:
        for number in range(first, first + 40):
            self.move(node, number)

    def test_objects_are_copied_moved_and_described(self) -> None:
        s3 = self.world.s3()
        s3.create_bucket(Bucket="films")
        body = os.urandom(3 << 20)
        s3.put_object(Bucket="films", Key="draft", Body=body, Metadata={"state": "draft"})
        s3.put_object(Bucket="films", Key="poster", Body=b"picture", ContentType="image/png")
        self.ask(0, "PUT", "/v1/kv/catalogue")

        def publish(node: int, version: int | None = None) -> tuple[int, Json]:
            source = {"key": "draft", "bucket": "films"} | ({} if version is None else {"version": version})
            return self.ask(node, "POST", "/v1/transactions", {"writes": [
                {"bucket": "films", "key": "published", "move_from": source, "metadata": {"State": "out"}},
                {"bucket": "films", "key": "poster", "metadata": {"for": "published"}},
                {"bucket": "films", "key": "poster 2", "copy_from": {"bucket": "films", "key": "poster"}},
                {"namespace": "catalogue", "key": "films", "value": "1"}]})

        self.assertEqual(publish(0, version=0)[0], 400)
        status, answer = publish(0, version=1)
        self.assertEqual((status, answer["writes"][0]["error"]), (412, "PreconditionFailed"), answer)
        status, answer = publish(1)
        self.assertEqual((status, answer["committed"]), (200, True), answer)
        film = self.world.s3(2).get_object(Bucket="films", Key="published")
        self.assertEqual((film["Body"].read() == body, film["Metadata"]), (True, {"state": "out"}))
        poster = s3.get_object(Bucket="films", Key="poster")
        self.assertEqual((poster["Body"].read(), poster["Metadata"], poster["ContentType"]),
                         (b"picture", {"for": "published"}, "image/png"))
        self.assertEqual(s3.head_object(Bucket="films", Key="poster 2")["Metadata"], {})
        status, answer = publish(2)
        self.assertEqual((status, answer["message"]), (412, 'nothing was done: there is no key "draft"'))
        status, answer = self.ask(0, "POST", "/v1/batch", {"operations": [
            {"bucket": "films", "key": "x", "copy_from": {"bucket": "films", "key": "poster"}}]})
        self.assertEqual(status, 400, answer)


class Crowded(BankTest):
    def wait_seen(self, clients: list[threading.Thread]) -> Json:
        """What a node that leads only some shards says of the clients, as soon as one waits for another."""
        while any(client.is_alive() for client in clients):
            status, found = self.ask(2, "GET", "/v1/transactions")
            self.assertEqual((status, found["silent_nodes"]), (200, []))
            for wait in found["waits"]:
                if wait["held_by"]:
                    return typing.cast(Json, wait)
        self.fail("nobody has waited")

    def test_many_clients_and_one_pair_of_keys(self) -> None:
        self.assertIn(self.ask(0, "PUT", "/v1/kv/bank")[0], (200, 201))
        statuses: list[int] = []

        def write_both(node: int) -> None:
            for _ in range(10):
                statuses.append(self.transact(node, writes=[{"key": key, "value": "x"} for key in ("a", "c5")])[0])

        clients = [threading.Thread(target=write_both, args=(number % 3,)) for number in range(24)]
        for client in clients:
            client.start()
        wait = self.wait_seen(clients)
        self.assertEqual((wait["namespace"], wait["key"] in ("a", "c5")), ("bank", True), wait)
        self.assertGreater(wait["requests"], 0)
        for client in clients:
            client.join()
        self.assertEqual(statuses, [200] * 240)

    def test_a_large_copy_survives_a_conflict_on_another_key(self) -> None:
        self.assertIn(self.ask(0, "PUT", "/v1/kv/bank")[0], (200, 201))
        s3 = self.world.s3()
        s3.create_bucket(Bucket="films")
        body = os.urandom(2 << 20)  # above storage.inline_bytes, so each copy is written as a draft
        s3.put_object(Bucket="films", Key="source", Body=body)
        done = threading.Event()

        def hold_keys() -> None:
            while not done.is_set():
                self.transact(1, writes=[{"key": key, "value": "x"} for key in ("a", "c5")])

        holders = [threading.Thread(target=hold_keys) for _ in range(6)]
        for holder in holders:
            holder.start()
        try:
            for number in range(8):
                time.sleep(0.6)  # after a conflict, a node prepares in order for half a second anyway
                status, answer = self.ask(0, "POST", "/v1/transactions", {"writes": [
                    *({"namespace": "bank", "key": key, "value": "y"} for key in ("a", "c5")),
                    {"bucket": "films", "key": f"copy {number}", "copy_from": {"bucket": "films", "key": "source"}}]})
                self.assertEqual(status, 200, answer)
                self.assertTrue(s3.get_object(Bucket="films", Key=f"copy {number}")["Body"].read() == body)
        finally:
            done.set()
            for holder in holders:
                holder.join()


class Killed(BankTest):
    def test_a_killed_coordinator(self) -> None:
        self.told = {}
        self.assertIn(self.ask(0, "PUT", "/v1/kv/bank")[0], (200, 201))
        self.assertEqual(self.transact(0, writes=[{"key": name, "value": "100"} for name in ACCOUNTS])[0], 200)

        for first in (0, 1000, 2000):
            clients = [threading.Thread(target=self.moves, args=(0, first + 100 * c)) for c in range(4)]
            for client in clients:
                client.start()
            time.sleep(0.3)  # in the middle of their work
            self.world.nodes[0].kill()
            killed = time.monotonic()
            for client in clients:
                client.join()
            # Waits until the others have ended what the node has left.
            self.assertEqual(sum(self.accounts(1)), 800)
            print(f"all accounts read {time.monotonic() - killed:.2f} s after the kill", flush=True)
            subprocess.run(self.world.nodes[0].restart_command(), shell=True, check=True, timeout=10)
            self.world.cluster.wait_ready(nodes=self.world.nodes[:1])

        self.assertIn("committed", self.told.values())
        for number, told in self.told.items():
            if told is not None:
                status, answer = self.ask(number % 3, "GET", f"/v1/transactions/move%20{number}")
                self.assertEqual((status, answer.get("state")), (200, told))

if __name__ == "__main__":
    unittest.main()

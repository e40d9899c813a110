"""Lists of one moment, ranges in transactions, counters and deletion by prefix, on three nodes."""

import base64
import json
import random
import threading
import time
import typing
import unittest
import urllib.error
import urllib.parse
import urllib.request
from collections.abc import Callable, Sequence

from support.api import eventually
from support.world import WorldTest

Json = dict[str, typing.Any]


class RangeTest(WorldTest):
    NODES = 3

    def setUp(self) -> None:
        super().setUp()
        self.space = self.id().rsplit(".", 1)[1].replace("_", "-")[:60]
        self.user: tuple[str, str] | None = None
        self.assertEqual(self.ask("PUT", f"/v1/kv/{self.space}")[0], 201)

    def request(self, method: str, path: str, body: Json | None = None, node: int = 0,
                request_id: str = "") -> urllib.request.Request:
        keys = self.world.cluster.keys
        pair = ":".join(self.user or (keys["access_key"], keys["secret_key"]))
        headers = {"Authorization": "Basic " + base64.b64encode(pair.encode()).decode()}
        if request_id:
            headers["x-drumlin-request-id"] = request_id
        return urllib.request.Request(self.world.nodes[node].api + path, method=method, headers=headers,
                                      data=None if body is None else json.dumps(body).encode())

    def ask(self, method: str, path: str, body: Json | None = None, node: int = 0,
            request_id: str = "") -> tuple[int, Json]:
        try:
            with self.world.open(self.request(method, path, body, node, request_id)) as answer:
                return answer.status, json.loads(answer.read() or b"{}")
        except urllib.error.HTTPError as error:
            with error:
                return error.code, json.loads(error.read() or b"{}")

    def transact(self, node: int = 0, request_id: str = "", **fields: object) -> tuple[int, Json]:
        return self.ask("POST", "/v1/transactions", {"namespace": self.space, **fields}, node, request_id)

    def batch(self, operations: list[Json], node: int = 0) -> list[Json]:
        status, answer = self.ask("POST", "/v1/batch", {"namespace": self.space, "operations": operations}, node)
        self.assertEqual(status, 200, answer)
        return typing.cast(list[Json], answer["results"])

    def put(self, values: dict[str, str]) -> None:
        self.batch([{"key": key, "value": value} for key, value in values.items()])

    def page(self, node: int = 0, **parameters: object) -> Json:
        status, answer = self.ask("GET", f"/v1/kv/{self.space}?{urllib.parse.urlencode(parameters)}", node=node)
        self.assertEqual(status, 200, answer)
        return answer

    def state(self, node: int = 0) -> dict[str, str]:
        return {each["key"]: each["value"] for each in self.page(node, values="true", consistent="true")["keys"]}

    def beside(self, writers: Sequence[Callable[[int], None]], read: Callable[[int], None], reads: int) -> None:
        """Calls each writer over and over in a thread, until `read` has been called so often."""
        done = threading.Event()
        failures: list[Exception] = []

        def run(write: Callable[[int], None]) -> None:
            try:
                for turn in range(100_000):
                    write(turn)
                    if done.is_set():
                        return
            except Exception as failure:
                failures.append(failure)

        threads = [threading.Thread(target=run, args=(each,)) for each in writers]
        for thread in threads:
            thread.start()
        try:
            for turn in range(reads):
                read(turn)
        finally:
            done.set()
            for thread in threads:
                thread.join()
        self.assertEqual(failures, [])


class Ranges(RangeTest):
    def test_pages_in_both_orders(self) -> None:
        rng = random.Random(1)
        values = {"/".join(rng.choices(["a", "b", "é", "c1"], k=rng.randint(1, 4))): "v" * rng.choice([0, 9, 3000])
                  for _ in range(150)}
        self.put(values)
        for _ in range(40):
            prefix, delimiter = rng.choice(["", "a", "b/", "é/a"]), rng.choice(["", "/", "/a"])
            descending, limit = rng.random() < 0.5, rng.choice([3, 7, 1000])
            before = rng.choice(["", "", "b/b", "c1"])
            wanted = set()
            for key in values:
                if key.startswith(prefix) and (not before or (key > before if descending else key < before)):
                    head, found, _ = key[len(prefix):].partition(delimiter) if delimiter else ("", "", "")
                    wanted.add(prefix + head + found if found else key)
            listed: list[str] = []
            after = ""
            for _ in range(200):
                page = self.page(prefix=prefix, delimiter=delimiter, before=before, after=after, limit=limit,
                                 order="descending" if descending else "ascending", values="true",
                                 consistent=rng.random() < 0.5)
                self.assertTrue(all(values[each["key"]] == each["value"] for each in page["keys"]))
                listed += sorted([each["key"] for each in page["keys"]] + page.get("prefixes", []), reverse=descending)
                if not page["truncated"]:
                    break
                after = page["next"]
            self.assertEqual(listed, sorted(wanted, reverse=descending), (prefix, delimiter, descending, before))

    def test_large_values_end_a_page(self) -> None:
        self.put({f"k{i}": str(i) * 400_000 for i in range(5)})
        page = self.page(values="true", consistent="true")
        self.assertEqual([(each["key"], each["value"]) for each in page["keys"]],
                         [(f"k{i}", str(i) * 400_000) for i in range(3)])
        self.assertEqual(page["next"], "k2")
        # The transaction's own locks must not delay its read.
        status, answer = self.transact(reads=[{"prefix": ""}], conditions=[{"prefix": "", "digest": page["digest"]}],
                                       writes=[{"key": "k1", "value": "new"}])
        self.assertEqual((status, answer["reads"][0]["keys"]), (200, page["keys"]))

    def test_one_moment_under_transactions(self) -> None:
        self.put({f"account {i}": "100" for i in range(20)} | {"first": "0", "second": "0"})

        def transfer(turn: int) -> None:
            one, other = random.sample(range(20), 2)
            status, answer = self.transact(turn % 3, writes=[{"key": f"account {one}", "add": -7},
                                                             {"key": f"account {other}", "add": 7}])
            self.assertEqual(status, 200, answer)

        def count_twice(turn: int) -> None:
            for key in ("first", "second"):
                self.batch([{"key": key, "add": 1}], turn % 3)

        def check(turn: int) -> None:
            state = {key: int(value) for key, value in self.state(turn % 3).items()}
            self.assertIn(state.pop("first") - state.pop("second"), (0, 1))
            self.assertEqual(sum(state.values()), 2000)

        self.beside([transfer] * 4 + [count_twice], check, 60)
        self.assertNotEqual(self.state()["first"], "0")

    def test_a_cursor_follows_a_page_of_several_queries(self) -> None:
        self.space += "-1"
        self.assertEqual(self.ask("PUT", f"/v1/kv/{self.space}?partitions=1")[0], 201)
        self.put({f"{i:04}": "" for i in range(1100)})  # a shard lists 1001 keys at a time

        def write(_: int) -> None:
            self.put({"1099": ""})
            self.page(limit=1100, consistent="true")  # leaves the reader time to find its page unchanged

        def read(_: int) -> None:
            page = self.page(limit=1100, cursor="true")
            query = urllib.parse.urlencode({"namespace": self.space, "after": page["cursor"]})
            with self.world.open(self.request("GET", f"/v1/changes?{query}")) as answer:
                first = json.loads(answer.readline())
            if "change" in first:
                self.assertGreater(first["version"], page["keys"][-1]["version"])

        self.beside([write], read, 400)

    def test_no_phantoms(self) -> None:
        def take_a_seat(turn: int) -> None:
            seats = self.page(prefix="seat/")
            key = seats["keys"][0]["key"] if len(seats["keys"]) == 3 else f"seat/{random.random()}"
            write = {"key": key, "delete": True} if len(seats["keys"]) == 3 else {"key": key, "value": ""}
            status, answer = self.transact(turn % 3, conditions=[{"prefix": "seat/", "digest": seats["digest"]}],
                                           writes=[write])
            self.assertIn(status, (200, 412), answer)

        self.beside([take_a_seat] * 4, lambda _: self.assertLessEqual(len(self.state()), 3), 40)
        self.assertGreater(len(self.state()), 0)

    def test_ranges_in_a_transaction(self) -> None:
        self.put({"a/1": "x", "a/2": "y", "b": "z"})
        status, answer = self.transact(conditions=[{"key": "b", "present": True}, {"prefix": "a/", "absent": True}],
                                       writes=[{"key": "c", "value": "no"}])
        self.assertEqual((status, answer["conditions"][1], answer["message"]),
                         (412, {"error": "PreconditionFailed"},
                          'nothing was done: the range with the prefix "a/" has keys'))
        for _ in range(2):
            status, answer = self.transact(
                request_id="replace", reads=[{"prefix": "a/", "order": "descending", "limit": 1}, {"key": "b"}],
                conditions=[{"prefix": "a/", "present": True}, {"prefix": "c", "absent": True}],
                writes=[{"prefix": "a/", "delete": True}, {"key": "a/2", "value": "kept"}])
            self.assertEqual(status, 200, answer)
            self.assertEqual((answer["reads"][0]["keys"][0]["value"], answer["reads"][0]["next"]), ("y", "a/2"))
            self.assertEqual((answer["reads"][1]["value"], answer["writes"][0]), ("z", {"deleted": 1}))
        self.assertEqual(self.state(), {"a/2": "kept", "b": "z"})
        for wrong in ({"reads": [{"prefix": "a", "absent": True}]}, {"conditions": [{"prefix": "a"}]},
                      {"conditions": [{"prefix": "a", "digest": "1"}]}, {"writes": [{"prefix": "a", "value": "x"}]},
                      {"writes": [{"prefix": "a", "delete": True, "limit": 1}]}, {"reads": [{"key": "a", "limit": 1}]},
                      {"reads": [{"prefix": "a", "bucket": "b"}]}):
            self.assertEqual(self.ask("POST", "/v1/transactions", {"namespace": self.space, **wrong})[0], 400, wrong)

    def test_counters(self) -> None:
        results = self.batch([{"key": "n", "add": 5}, {"key": "n", "add": "-7.25"}, {"key": "text", "value": "five"},
                              {"key": "text", "add": 1}, {"key": "line", "value": "41\n"}, {"key": "line", "add": 1}])
        self.assertEqual([each.get("value", each.get("error")) for each in results],
                         ["5", "-2.25", None, "NotANumber", None, "42"])
        status, answer = self.transact(writes=[{"key": "n", "add": 1}, {"key": "text", "add": 1}])
        self.assertEqual((status, answer["error"]), (409, "NotANumber"))
        self.assertEqual(self.state(), {"n": "-2.25", "text": "five", "line": "42"})
        for wrong in ({"add": "one"}, {"add": True}, {"add": 1, "value": "1"}, {"add": 1e40}):
            self.assertEqual(self.transact(writes=[{"key": "n", **wrong}])[0], 400, wrong)

    def test_a_counter_keeps_its_expiry(self) -> None:
        def expires() -> str:
            keys = self.world.cluster.keys
            basic = base64.b64encode(f"{keys['access_key']}:{keys['secret_key']}".encode()).decode()
            request = urllib.request.Request(f"{self.world.nodes[0].api}/v1/kv/{self.space}/n",
                                             headers={"Authorization": "Basic " + basic})
            with self.world.open(request) as answer:
                return str(answer.headers["X-Drumlin-Expires"])

        self.batch([{"key": "n", "add": 1, "ttl": "1h"}])
        first = expires()
        for _ in range(10):
            self.batch([{"key": "n", "add": 1}])
            self.assertEqual(self.transact(writes=[{"key": key, "add": 1} for key in "nabcd"])[0], 200)
        self.assertEqual((expires(), self.state()["n"]), (first, "21"))

    def test_a_key_expires_under_overlapping_readers(self) -> None:
        self.batch([{"key": "lease", "value": "me", "ttl": "500ms"}])

        def read_range(turn: int) -> None:
            self.assertEqual(self.transact(turn % 3, reads=[{"prefix": ""}])[0], 200)

        def await_expiry(_: int) -> None:
            self.assertTrue(any(self.batch([{"key": "lease"}])[0].get("absent") for _ in range(5000)))

        self.beside([read_range] * 8, await_expiry, 1)

    def fence(self, token: int, writer: int) -> Callable[[int], None]:
        """A holder's transaction over several shards. Those of different writers share only the lock's key."""
        def write(turn: int) -> None:
            status, _ = self.transact(writer % 3, conditions=[{"key": "lock", "created": token}],
                                      writes=[{"key": f"{writer}/{turn}/{i}", "value": ""} for i in range(3)])
            self.assertIn(status, (200, 412))
        return write

    def test_fenced_transactions_let_their_lock_be_renewed_and_expire(self) -> None:
        token = self.batch([{"key": "lock", "value": "me"}])[0]["version"]

        def renew_and_await_expiry(_: int) -> None:
            for ttl in ["1h"] * 20 + ["300ms"]:
                self.assertEqual(self.ask("PATCH", f"/v1/kv/{self.space}/lock?ttl={ttl}")[0], 204)
            self.assertTrue(any(self.batch([{"key": "lock"}])[0].get("absent") for _ in range(5000)))

        self.beside([self.fence(token, writer) for writer in range(12)], renew_and_await_expiry, 1)

    def test_a_low_limit_leaves_a_consistent_stream_its_room_for_values(self) -> None:
        self.put({str(i): "x" * 400_000 for i in range(6)})
        target = f"/v1/kv/{self.space}?format=jsonl&consistent=true&values=true&limit=5"
        with self.world.open(self.request("GET", target)) as lines:
            self.assertEqual([json.loads(line).get("key") for line in lines], [*"01234", None])

    def test_created_stays(self) -> None:
        token = self.batch([{"key": "lock", "value": "me", "ttl": "1h"}])[0]["version"]
        self.put({"lock": "still me"})
        self.assertEqual(self.batch([{"key": "lock"}])[0]["created"], token)
        fenced = {"conditions": [{"key": "lock", "created": token}], "writes": [{"key": "data", "value": "x"}]}
        self.assertEqual(self.transact(0, "", **fenced)[0], 200)
        self.batch([{"key": "lock", "delete": True}])
        self.assertEqual(self.transact(0, "", **fenced)[0], 412)
        self.put({"lock": "another"})
        self.assertEqual(self.transact(0, "", **fenced)[0], 412)
        self.assertGreater(self.page(prefix="lock")["keys"][0]["created"], token)

    def test_a_moved_value_has_the_date_of_the_move_and_keeps_its_expiry(self) -> None:
        def times(key: str) -> tuple[str, str | None]:
            with self.world.open(self.request("GET", f"/v1/kv/{self.space}/{key}")) as answer:
                return self.page(prefix=key)["keys"][0]["modified"], answer.headers["X-Drumlin-Expires"]

        self.space = "moved"
        self.assertEqual(self.ask("PUT", "/v1/kv/moved?partitions=1")[0], 201)
        # With an id the transaction takes two phases.
        for ttl, request_id in ("", ""), ("", "move"), ("?ttl=1h", ""), ("?ttl=1h", "move-ttl"):
            with self.subTest(ttl=ttl, request_id=request_id):
                self.assertEqual(self.ask("PUT", f"/v1/kv/moved/from{ttl}", {})[0], 204)
                written, expires = times("from")
                time.sleep(0.02)
                self.assertEqual(self.transact(0, request_id, writes=[{"key": "to", "move_from": {"key": "from"}}])[0],
                                 200)
                self.assertGreater(times("to")[0], written)
                self.assertEqual(times("to")[1], expires)

    def test_deletion_by_prefix(self) -> None:
        for first in (0, 6000):
            self.put({f"many/{i}": "" for i in range(first, first + 6000)})
        self.put({"few/1": "", "few/2": "", "fewer": ""})
        path = f"/v1/kv/{self.space}"
        self.assertEqual(self.ask("GET", path + "?count=true&consistent=true")[0], 413)
        self.assertEqual(self.transact(writes=[{"prefix": "many/", "delete": True}])[0], 413)
        for _ in range(2):
            self.assertEqual(self.ask("DELETE", path + "?prefix=few/", request_id="once"),
                             (200, {"deleted": 2, "atomic": True}))
            self.assertEqual(self.ask("DELETE", path + "?prefix=many/", request_id="steps"),
                             (200, {"deleted": 12000, "atomic": False}))
        self.assertEqual(self.state(), {"fewer": ""})
        self.assertEqual([self.ask("DELETE", path + query)[0] for query in ("?", "?after=a")], [400, 400])

    def test_a_narrower_key_gets_no_values_by_repeating_a_request(self) -> None:
        def key(**fields: str) -> tuple[str, str]:
            made = self.ask("POST", "/v1/users/repeater/keys", fields)[1]
            return made["access_key"], made["secret_key"]

        self.assertEqual(self.ask("POST", "/v1/users", {"name": "repeater"})[0] // 100, 2)
        wide, narrow = key(), key(policy=json.dumps({"Version": "2012-10-17", "Statement": [
            {"Effect": "Allow", "Action": ["kv:ListKeys", "kv:PutValue"], "Resource": "*"},
            {"Effect": "Allow", "Action": "kv:GetValue", "Resource": "arn:drumlin:kv:::*/open"}]}))
        self.user, self.space = wide, "repeated"
        self.assertEqual(self.ask("PUT", "/v1/kv/repeated")[0], 201)
        self.put({"open": "1", "secret": "2"})
        requests: dict[str, Json] = {
            "range": {"reads": [{"prefix": "secret"}], "writes": [{"key": "seen", "value": "1"}]},
            "sum": {"reads": [{"key": "open"}], "writes": [{"key": "secret", "add": 1}]}}
        first = {name: self.transact(0, name, **body) for name, body in requests.items()}
        self.put({"open": "x" * 100_000})  # too large to be kept, so only the stored answer will do
        for name, body in requests.items():
            with self.subTest(name):
                self.user = wide
                self.assertEqual(self.transact(0, name, **body), (200, first[name][1]))
                self.user = narrow
                self.assertEqual(self.transact(0, name, **body)[0], 403)

    def test_a_policy_protects_keys_in_a_range(self) -> None:
        self.assertEqual(self.ask("POST", "/v1/users", {"name": "ranger"})[0] // 100, 2)
        status, key = self.ask("POST", "/v1/users/ranger/keys")
        self.assertEqual(status // 100, 2, key)
        policy = {"Version": "2012-10-17", "Statement": [
            {"Effect": "Allow", "Action": "kv:*", "Resource": "*"},
            {"Effect": "Deny", "Action": ["kv:DeleteValue", "kv:GetValue"], "Resource": "arn:drumlin:kv:::*/secret*"}]}
        self.assertEqual(self.ask("PUT", "/v1/policies/ranger", policy)[0] // 100, 2)
        self.assertEqual(self.ask("PUT", "/v1/users/ranger/policies/ranger")[0] // 100, 2)
        self.put({"open": "1", "secret": "2"})
        self.user = (key["access_key"], key["secret_key"])
        path = f"/v1/kv/{self.space}"
        self.assertEqual(self.ask("GET", path + "?values=true")[0], 403)
        self.assertEqual(self.transact(reads=[{"prefix": ""}])[0], 403)
        self.assertEqual(self.transact(writes=[{"key": "secret", "add": 0}])[0], 403)
        self.assertEqual(self.ask("DELETE", path + "?prefix=")[0], 403)
        self.assertEqual(self.ask("DELETE", path + "?prefix=o"), (200, {"deleted": 1, "atomic": True}))
        self.assertEqual([each["key"] for each in self.page(prefix="")["keys"]], ["secret"])


class AfterAnUpgrade(RangeTest):
    """Below level 15 values were stored apart from their records, where a shard cannot add to them."""

    SETTINGS = {"cluster.features": "14"}

    def test_old_values_are_counters(self) -> None:
        keys = [f"old{i}" for i in range(6)]
        self.put(dict.fromkeys([*keys, "twice", "replaced"], "41"))
        self.world.cluster.stop()
        self.world.cluster.settings = {name: value for name, value in self.world.cluster.settings.items()
                                       if name != "cluster.features"}
        self.world.cluster.start()
        eventually(lambda: self.transact(writes=[{"key": key, "add": 1} for key in keys])[0] == 200)
        eventually(lambda: self.transact(conditions=[{"prefix": "none", "absent": True}])[0] == 200)
        results = self.batch([{"key": "twice", "add": 1}, {"key": "twice", "add": 1},
                              {"key": "replaced", "add": 1}, {"key": "replaced", "value": "0"}])
        self.assertEqual([each.get("value") for each in results], ["42", "43", "42", None])
        self.assertEqual(self.state(), {**dict.fromkeys(keys, "42"), "twice": "43", "replaced": "0"})


if __name__ == "__main__":
    unittest.main()

"""Changes of a bucket as clients follow them: pulled, as a stream of events, by `drumlin watch` and by MinIO's SDK."""

import base64
import collections.abc
import concurrent.futures
import contextlib
import datetime
import http.client
import http.server
import json
import signal
import subprocess
import threading
import time
import typing
import unittest
import urllib.error
import urllib.parse
import urllib.request

from support.api import at_newest_level, call_api, eventually
from support.program import run_drumlin
from support.users import WithUsers
from support.webhooks import Receiver
from support.world import BINARY, World, run_javascript

Change = dict[str, typing.Any]


class ChangesOnOneNode(WithUsers):
    NODES = 1

    def open_api(self, path: str, user: str = "alice", node: int = 0, **headers: str) -> typing.Any:
        key = ":".join(self.keys[user]).encode()
        request = urllib.request.Request(self.world.nodes[node].api + path, headers={
            "Authorization": "Basic " + base64.b64encode(key).decode(), **headers})
        return urllib.request.urlopen(request, timeout=30, context=self.world.cluster.trust())

    def pull(self, cursor: str = "", node: int = 0, user: str = "alice", **parameters: str) -> tuple[list[Change], str]:
        """The changes after a cursor, and the next cursor."""
        query = {"bucket": self.name, **({"after": cursor} if cursor else {}), **parameters}
        with self.open_api("/v1/changes?" + urllib.parse.urlencode(query), user, node) as answer:
            self.assertEqual(answer.headers["Content-Type"], "application/jsonl")
            lines = [json.loads(line) for line in answer.read().splitlines()]
        self.assertNotIn("missed", lines[-1])
        return lines[:-1], lines[-1]["next"]

    def refused(self, status: int, path: str, user: str = "alice") -> str:
        with self.assertRaises(urllib.error.HTTPError) as caught:
            self.open_api(path, user)
        self.assertEqual(caught.exception.code, status)
        with caught.exception as answer:
            return json.loads(answer.read())["message"]

    def test_all_changes_are_told_in_their_order(self) -> None:
        nothing, begin = self.pull()
        self.assertEqual(nothing, [])
        self.alice.put_object(Bucket=self.name, Key="a b/ü", Body=b"one")
        self.alice.put_object(Bucket=self.name, Key="a b/ü", Body=b"three")
        self.alice.put_object_tagging(Bucket=self.name, Key="a b/ü", Tagging={"TagSet": [{"Key": "k", "Value": "v"}]})
        self.alice.copy_object(Bucket=self.name, Key="copy", CopySource={"Bucket": self.name, "Key": "a b/ü"})
        self.root.delete_object(Bucket=self.name, Key="a b/ü")
        changes, end = self.pull(begin, node=self.NODES - 1, before="true")
        self.assertEqual([each["change"] for each in changes if each["key"] == "a b/ü"],
                         ["written", "written", "tagged", "deleted"])
        first, second, *_ = (each for each in changes if each["key"] == "a b/ü")
        self.assertEqual((first["by"], first["size"], first["means"]), ("alice", 3, "request"))
        self.assertNotIn("before", first)
        self.assertEqual((second["size"], second["before"]["etag"]), (5, first["etag"]))
        self.assertEqual([each["means"] for each in changes if each["key"] == "copy"], ["copy"])
        self.assertEqual(changes[-1]["by"], "drumlin")
        self.assertEqual(self.pull(end)[0], [])
        self.assertEqual(self.pull(begin, before="true")[0], changes, "the same again from the same cursor")
        self.assertEqual(len(self.pull(begin, prefix="co")[0]), 1)
        self.assertEqual(len(self.pull(begin, kinds="deleted,tagged")[0]), 2)
        pages: list[Change] = []
        cursor = begin
        while len(pages) < len(changes):
            page, cursor = self.pull(cursor, limit="1")
            self.assertEqual(len(page), 1)
            pages += page
        self.assertEqual(sorted(each["version"] for each in pages), sorted(each["version"] for each in changes))

    def test_a_change_comes_while_a_client_waits(self) -> None:
        _, begin = self.pull()
        writer = threading.Timer(1, self.alice.put_object, kwargs={"Bucket": self.name, "Key": "k"})
        writer.start()
        changes, end = self.pull(begin, wait="20")
        written = time.monotonic()
        writer.join()
        self.assertEqual([each["key"] for each in changes], ["k"])
        self.assertLess(time.monotonic() - written, 5)
        self.assertEqual(self.pull(end, wait="1")[0], [])

    def events(self, stream: typing.Any) -> collections.abc.Iterator[dict[str, str]]:
        event: dict[str, str] = {}
        for line in stream:
            name, _, value = line.decode().rstrip("\n").partition(": ")
            if name:
                event[name] = value
                continue
            yield event
            event = {}

    def test_a_stream_of_events_goes_on_where_it_ended(self) -> None:
        path = f"/v1/watch?bucket={self.name}"
        with self.open_api(path) as stream:
            self.assertEqual(stream.headers["Content-Type"], "text/event-stream")
            events = self.events(stream)
            self.assertEqual(list(next(events)), ["id"])
            for key in ("one", "two"):
                self.alice.put_object(Bucket=self.name, Key=key)
                event = next(events)
                self.assertEqual((event["event"], json.loads(event["data"])["key"]), ("written", key))
        self.alice.put_object(Bucket=self.name, Key="three")
        with self.open_api(path, node=self.NODES - 1, **{"Last-Event-ID": event["id"]}) as stream:
            self.assertEqual(json.loads(next(self.events(stream))["data"])["key"], "three")
        with self.open_api(path) as stream:
            events = self.events(stream)
            next(events)
            for key in ("one", "two", "three"):
                self.alice.delete_object(Bucket=self.name, Key=key)
            self.alice.delete_bucket(Bucket=self.name)
            last = [event["event"] for event in events if "event" in event]
        self.assertEqual(last, ["deleted"] * 3 + ["end"])

    def test_the_changes_of_a_transaction_come_together(self) -> None:
        _, cursor = self.pull()
        key = base64.b64encode(":".join(self.keys["alice"]).encode()).decode()

        def commit(number: int) -> None:
            writes = [{"bucket": self.name, "key": f"{number}/{part}", "value": "v"} for part in range(6)]
            request = urllib.request.Request(
                self.world.nodes[number % self.NODES].api + "/v1/transactions", json.dumps({"writes": writes}).encode(),
                {"Authorization": "Basic " + key, "Content-Type": "application/json"})
            urllib.request.urlopen(request, timeout=30, context=self.world.cluster.trust()).close()

        heard = []
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            commits = pool.map(commit, range(80))
            for _ in range(400):
                page, cursor = self.pull(cursor, limit="1", wait="1")
                numbers = {each["key"].partition("/")[0] for each in page}
                self.assertIn((len(page), len(numbers)), [(0, 0), (6, 1)], page)
                heard += [int(each) for each in numbers]
                if len(heard) == 80:
                    break
            list(commits)
        self.assertEqual(sorted(heard), list(range(80)))

    def test_who_may_follow(self) -> None:
        self.assertIn("may not follow", self.refused(403, f"/v1/changes?bucket={self.name}", "bob"))
        self.refused(403, f"/v1/watch?bucket={self.name}", "bob")
        self.assertIn("no bucket", self.refused(404, "/v1/changes?bucket=none-of-these"))
        self.alice.put_bucket_policy(Bucket=self.name, Policy=json.dumps({
            "Version": "2012-10-17", "Statement": [{
                "Effect": "Allow", "Principal": {"AWS": "arn:aws:iam:::user/bob"},
                "Action": "s3:ListenBucketNotification", "Resource": f"arn:aws:s3:::{self.name}"}]}))
        self.assertEqual(self.pull(user="bob")[0], [])

    def test_bad_requests_are_explained(self) -> None:
        bucket = f"/v1/changes?bucket={self.name}"
        self.assertIn("bucket=B", self.refused(400, "/v1/changes"))
        self.assertIn("cursor", self.refused(400, bucket + "&after=xyz"))
        self.assertIn("limit=N", self.refused(400, bucket + "&limit=0"))
        self.assertIn("known", self.refused(400, bucket + "&kinds=created"))
        self.assertIn("known", self.refused(400, f"/v1/watch?bucket={self.name}&wait=3"))

    def test_the_command(self) -> None:
        self.alice.put_object(Bucket=self.name, Key="early")
        with subprocess.Popen([BINARY, "watch", f"{self.name}/p/", "--config", self.world.nodes[0].config],
                              stdout=subprocess.PIPE, text=True) as watch:
            assert watch.stdout is not None
            stop = threading.Event()

            def write() -> None:
                while not stop.is_set():
                    self.alice.put_object(Bucket=self.name, Key="p/k\x1b", Body=b"x" * 2048)
                    self.alice.put_object(Bucket=self.name, Key="other")
                    stop.wait(0.3)

            writer = threading.Thread(target=write)
            writer.start()
            line = watch.stdout.readline()
            stop.set()
            writer.join()
            watch.send_signal(signal.SIGINT)
        self.assertRegex(line, r'^\d{4}-.*Z  written +"p/k\\u001b"  2\.0 KiB  by alice\n$')
        none = run_drumlin("watch", "no-such-bucket", node=self.world.nodes[0])
        self.assertEqual((none.returncode, none.stdout), (1, ""))
        self.assertIn("there is no bucket", none.stderr)


class ChangesOnThreeNodes(ChangesOnOneNode):
    NODES = 3

    def test_nothing_is_missed_when_nodes_restart(self) -> None:
        _, cursor = self.pull()
        heard: list[str] = []
        written = []
        for number in range(60):
            if number % 20 == 10:
                node = self.world.nodes[number // 20]
                node.signal(signal.SIGKILL)
                node.wait_dead(20)
                node.start()
            key = f"k{number}"
            self.client("alice", (number // 20 + 1) % 3, tries=8).put_object(Bucket=self.name, Key=key)
            written.append(key)
        deadline = time.monotonic() + 60
        while len(heard) < len(written) and time.monotonic() < deadline:
            changes, cursor = self.pull(cursor, wait="5")
            heard += [each["key"] for each in changes]
        self.assertEqual(sorted(heard), sorted(written))

    def watch(self, cursor: str, node: int, count: int) -> list[Change]:
        """The first `count` changes. A broken stream is resumed on the next node."""
        changes: list[Change] = []
        deadline = time.monotonic() + 120
        while time.monotonic() < deadline:
            with contextlib.suppress(OSError, http.client.HTTPException), self.open_api(
                    f"/v1/watch?bucket={self.name}", node=node % self.NODES, **{"Last-Event-ID": cursor}) as stream:
                for event in self.events(stream):
                    self.assertNotEqual(event.get("event"), "missed")
                    cursor = event.get("id", cursor)
                    if event.get("event") == "written":
                        changes.append(json.loads(event["data"]))
                    if len(changes) == count:
                        return changes
                    if time.monotonic() > deadline:
                        break
            node += 1
            time.sleep(0.1)
        self.fail(f"only {len(changes)} of {count} changes came")

    def test_64_watchers_see_every_change_once_while_leaders_are_killed(self) -> None:
        _, cursor = self.pull()
        writers = [self.client("alice", node, tries=8) for node in range(self.NODES)]
        with concurrent.futures.ThreadPoolExecutor(64) as pool:
            watchers = [pool.submit(self.watch, cursor, number, 180) for number in range(64)]
            for size in range(180):  # the size of an object tells which write it is
                victim = self.world.nodes[size // 60]
                if size % 60 == 20:
                    victim.signal(signal.SIGKILL)
                    victim.wait_dead(20)
                if size % 60 == 40:
                    victim.start()
                writer = writers[(size // 60 + 1) % self.NODES]
                writer.put_object(Bucket=self.name, Key=f"k{size % 7}", Body=b"x" * size)
            for watcher in watchers:
                changes = watcher.result()
                for key in range(7):
                    sizes = [each["size"] for each in changes if each["key"] == f"k{key}"]
                    self.assertEqual(sizes, list(range(key, 180, 7)))


class DeletedNamespace(unittest.TestCase):
    def test_a_reader_that_has_followed_for_long_gets_the_last_changes(self) -> None:
        world = self.enterContext(World(1, {"changes.keep_ms": "12000"}))
        eventually(lambda: at_newest_level(world))

        def ask(status: int, method: str, target: str) -> typing.Any:
            got, answer = call_api(world, method, target)
            self.assertEqual(got, status, answer)
            return json.loads(answer or "{}")

        ask(201, "PUT", "/v1/kv/old?partitions=1")
        ask(204, "PUT", "/v1/kv/old/key")
        changes = "/v1/changes?namespace=old&format=json"
        cursor = ask(200, "GET", changes)["next"]
        # The recording must be extended after a quarter of changes.keep_ms.
        cursor = ask(200, "GET", f"{changes}&wait=4&after={cursor}")["next"]
        ask(204, "DELETE", "/v1/kv/old/key")
        last = ask(200, "GET", f"{changes}&wait=30&after={cursor}")["changes"]
        self.assertEqual([each["change"] for each in last], ["deleted"])
        ask(204, "DELETE", "/v1/kv/old")
        self.assertEqual(ask(200, "GET", f"{changes}&after={cursor}")["changes"], last)


class ExpiringPermission(WithUsers):
    def test_a_listener_gets_nothing_after_the_end_of_its_permission(self) -> None:
        eventually(lambda: at_newest_level(self.world))

        def allow_until(end: datetime.datetime) -> None:
            self.alice.put_bucket_policy(Bucket=self.name, Policy=json.dumps({
                "Version": "2012-10-17", "Statement": [{
                    "Effect": "Allow", "Principal": {"AWS": "arn:aws:iam:::user/bob"},
                    "Action": "s3:ListenBucketNotification", "Resource": f"arn:aws:s3:::{self.name}",
                    "Condition": {"DateLessThan": {"aws:CurrentTime": end.strftime("%Y-%m-%dT%H:%M:%SZ")}}}]}))

        allow_until(datetime.datetime.now(datetime.UTC) + datetime.timedelta(days=1))
        path = f"/{self.name}?events=s3%3AObjectCreated%3A%2A&ping=1"
        key, secret = self.keys["bob"]
        headers = self.world.signed("GET", path, key=key, secret=secret)
        with self.world.open(urllib.request.Request(self.world.nodes[0].s3 + path, headers=headers)) as stream:
            for _ in range(3):  # a second each, so that the end lies between the request and the write
                stream.readline()
            allow_until(datetime.datetime.now(datetime.UTC) - datetime.timedelta(seconds=1))
            self.alice.put_object(Bucket=self.name, Key="private")
            with contextlib.suppress(http.client.IncompleteRead, ConnectionError):
                for line in stream:
                    self.assertEqual(json.loads(line), {"Records": []})


class EventsOfAnEarlierLevel(unittest.TestCase):
    def test_a_rule_for_events_of_a_higher_level_is_refused(self) -> None:
        receiver = self.enterContext(http.server.HTTPServer(("127.0.0.1", 0), Receiver))
        settings = {"cluster.features": "23", "notifications.webhooks": f"a http://127.0.0.1:{receiver.server_port}"}
        s3 = self.enterContext(World(1, settings)).s3()
        s3.create_bucket(Bucket="data")

        def subscribe(*events: str) -> None:
            s3.put_bucket_notification_configuration(Bucket="data", NotificationConfiguration={
                "QueueConfigurations": [{"QueueArn": "arn:aws:sqs:::a", "Events": list(events)}]})

        subscribe("s3:ObjectTagging:*", "s3:Replication:OperationMissedThreshold")
        for event in ("s3:ObjectRestore:*", "s3:LifecycleTransition", "s3:Replication:*", "s3:ObjectTagging:Delete"):
            with self.assertRaisesRegex(s3.exceptions.ClientError, "NotImplemented"):
                subscribe("s3:ObjectCreated:*", event)


class MinioListens(unittest.TestCase):
    def test_notifications(self) -> None:
        with World() as world:
            run_javascript(self, "listen.mjs", world.environment())

    def test_as_mc_asks(self) -> None:
        with World() as world:
            world.s3().create_bucket(Bucket="photos")
            path = "/photos/?events=s3%3AObjectCreated%3A%2A&events=s3%3AObjectRemoved%3A%2A&ping=1&prefix=&suffix="
            request = urllib.request.Request(world.nodes[0].s3 + path, headers=world.signed("GET", path))
            eventually(lambda: at_newest_level(world))
            with world.open(request) as stream:
                self.assertEqual(json.loads(stream.readline()), {"Records": []})
                world.s3().put_object(Bucket="photos", Key="a b.jpg", Body=b"hello")
                while not (records := json.loads(stream.readline())["Records"]):
                    pass
                self.assertEqual((records[0]["eventName"], records[0]["s3"]["object"]["size"]),
                                 ("s3:ObjectCreated:Put", 5))


if __name__ == "__main__":
    unittest.main()

"""Clocks that jump: nothing ends because of a jump until it has lasted, and ages go on meanwhile."""

import datetime
import email.utils
import json
import os
import pathlib
import struct
import subprocess
import time
import unittest
import unittest.mock
import urllib.request

import botocore.auth
import botocore.exceptions
from support.api import basic, call_api
from support.health import WithHealth, conditions
from support.world import REGION, World, cluster, new_client

from growing import wait_until  # isort: skip

HOUR_S = 3600
YEAR_S = 365 * 24 * HOUR_S
COUNT = 12
# A walk of the lifecycle rules begins every 48th of such a day.
SETTINGS = {"cluster.shards": "4", "lifecycle.day_ms": "20000"}


class ShiftedNode(cluster.Node):
    """A node whose wall clock is wrong by what shift() was given last."""

    def shift(self, seconds: int) -> None:
        file = os.open(self.data + ".shift", os.O_WRONLY | os.O_CREAT)
        os.pwrite(file, struct.pack("q", seconds), 0)
        os.close(file)

    def command(self) -> list[str]:
        library = pathlib.Path(self.data).with_name("shifted_clock.so")
        if not library.exists():
            source = pathlib.Path(__file__).with_name("shifted_clock.c")
            subprocess.run(["cc", "-shared", "-fPIC", "-o", library, source], check=True)
        if not os.path.exists(self.data + ".shift"):
            self.shift(0)
        return ["env", f"LD_PRELOAD={library}", f"CLOCK_SHIFT={self.data}.shift", *super().command()]


class WithClocks(WithHealth):
    def begin(self, nodes: int, settings: dict[str, str] | None = None) -> list[ShiftedNode]:
        world = World(nodes, SETTINGS | (settings or {}), tls=False)  # a certificate has dates too
        self.nodes = [ShiftedNode(world.cluster, node.id) for node in world.nodes]
        world.nodes[:] = self.nodes
        self.start(world)
        self.s3.put_bucket_lifecycle_configuration(Bucket=self.BUCKET, LifecycleConfiguration={"Rules": [
            {"Status": "Enabled", "Filter": {"Prefix": ""}, "Expiration": {"Days": 1000}}]})
        self.put(*[10] * COUNT)
        self.s3.create_bucket(Bucket="locked", ObjectLockEnabledForBucket=True)
        until = datetime.datetime.now(datetime.UTC) + datetime.timedelta(days=30)
        self.versions = [self.s3.put_object(Bucket="locked", Key=str(number), Body=b"x", ObjectLockMode="COMPLIANCE",
                                            ObjectLockRetainUntilDate=until)["VersionId"] for number in range(COUNT)]
        self.call(201, "PUT", "/v1/kv/values")
        for number in range(COUNT):
            self.call(204, "PUT", f"/v1/kv/values/month-{number}?ttl=720h", b"x")
        for node in self.nodes:
            wait_until("the time is recorded", pathlib.Path(node.data, "time").exists)
        return self.nodes

    def call(self, status: int, method: str, target: str, body: bytes | None = None) -> bytes:
        got, answer = call_api(self.world, method, target, body)
        self.assertEqual(got, status, answer)
        return answer

    def restart(self, shift: int, *nodes: ShiftedNode) -> None:
        self.stop(*nodes)
        for node in nodes:
            node.shift(shift)
            node.start()
        self.world.cluster.wait_ready(nodes=list(nodes))

    def found(self, path: str, count: int = COUNT) -> int:
        statuses = [call_api(self.world, "GET", f"{path}{number}")[0] for number in range(count)]
        self.assertLessEqual(set(statuses), {200, 404})
        return statuses.count(200)

    def write_short_lives(self) -> None:
        for number in range(COUNT):
            self.call(204, "PUT", f"/v1/kv/values/short-{number}?ttl=4s", b"x")

    def await_short_lives(self) -> None:
        """Their end shows that the shards have looked for what is due."""
        wait_until("the short lives end", lambda: self.found("/v1/kv/values/short-") == 0)

    def deletable_versions(self) -> int:
        # Through the API port, because S3 would refuse the date of the signature.
        statuses = [call_api(self.world, "DELETE", f"/v1/s3/locked/{number}?versionId={version}")[0]
                    for number, version in enumerate(self.versions)]
        self.assertLessEqual(set(statuses), {204, 403})
        return statuses.count(204)

    def assert_nothing_has_ended(self) -> None:
        self.assertEqual(self.found("/v1/kv/values/month-"), COUNT)
        self.assertEqual(self.found(f"/v1/s3/{self.BUCKET}/object-"), COUNT)
        self.assertEqual(self.deletable_versions(), 0)

    def await_condition(self, node: cluster.Node, name: str, words: str) -> None:
        wait_until(f"node {node.id} reports {name}: {words}",
                   lambda: words in conditions(node).get(name, {}).get("cause", ""))

    def await_date(self, shift: int) -> None:
        """Until a write to each shard has been dated by a clock with this error."""
        def is_dated(number: int) -> bool:
            self.call(200, "PUT", f"/v1/s3/locked/dated-{number}", b"x")
            date = email.utils.parsedate_to_datetime(self.header(f"/v1/s3/locked/dated-{number}", "Last-Modified"))
            return abs(date.timestamp() - time.time() - shift) < 60

        wait_until("the date is corrected", lambda: all(is_dated(number) for number in range(COUNT)))

    def header(self, target: str, name: str) -> str:
        keys = self.world.cluster.keys
        request = urllib.request.Request(self.nodes[0].api + target,
                                         headers={"Authorization": basic((keys["access_key"], keys["secret_key"]))})
        with self.world.open(request) as answer:
            return str(answer.headers[name])


class Back(WithClocks):
    def start_in_the_past(self, count: int) -> None:
        nodes = self.begin(count)
        self.restart(-YEAR_S, *nodes)
        self.await_condition(nodes[0], "clock_jumped", "back by 36")
        self.await_date(-YEAR_S)
        for node in nodes:
            node.shift(0)
        self.await_date(0)
        self.write_short_lives()
        self.await_short_lives()
        self.assert_nothing_has_ended()
        self.await_healthy(nodes[0])
        self.done()

    def test_one_node_starts_a_year_in_the_past(self) -> None:
        self.start_in_the_past(1)

    def test_three_nodes_start_a_year_in_the_past(self) -> None:
        self.start_in_the_past(3)

    def test_leases_and_lives_end_although_the_clocks_have_gone_back(self) -> None:
        nodes = self.begin(3)
        self.call(204, "PUT", "/v1/consumers/workers?namespace=values")
        self.call(204, "PUT", "/v1/kv/values/job", b"x")
        pull = "/v1/consumers/workers/pull?namespace=values&lease=4s"
        self.assertIn(b'"job"', self.call(200, "POST", pull + "&wait=10s"))
        self.write_short_lives()
        for node in nodes[:2]:
            node.shift(-600)
        wait_until("the job is given out again", lambda: b'"job"' in self.call(200, "POST", pull))
        self.await_short_lives()
        self.assert_nothing_has_ended()
        self.done()

    def test_an_expired_key_stays_expired(self) -> None:
        (node,) = self.begin(1)
        self.call(201, "POST", "/v1/users", b'{"name": "ann"}')
        end = datetime.datetime.now(datetime.UTC) + datetime.timedelta(seconds=6)
        wanted = json.dumps({"expires": end.isoformat()}).encode()
        made = json.loads(self.call(201, "POST", "/v1/users/ann/keys", wanted))

        def status() -> int:
            return call_api(self.world, "GET", "/v1/kv", key=(made["access_key"], made["secret_key"]))[0]

        wait_until("the key expires", lambda: status() == 401)
        node.shift(-600)
        self.await_condition(node, "clock_jumped", "back by")
        self.assertEqual(status(), 401)
        self.done()


class Forward(WithClocks):
    def test_one_node_is_down_and_one_starts_a_year_ahead(self) -> None:
        nodes = self.begin(3)
        self.stop(nodes[2])
        self.restart(YEAR_S, nodes[1])
        self.await_condition(nodes[1], "clock_wrong", "no majority")
        self.restart(0, nodes[0])  # now neither has seen a majority agree
        self.assert_nothing_has_ended()
        self.await_condition(nodes[0], "clock_wrong", "no majority")
        self.assert_nothing_has_ended()
        self.done()

    def test_two_of_three_clocks_jump_for_a_while(self) -> None:
        nodes = self.begin(3)
        self.write_short_lives()
        for node in nodes[:2]:
            node.shift(YEAR_S)
        self.await_condition(nodes[2], "clock_jumped", "forward by 36")
        self.await_short_lives()
        self.assert_nothing_has_ended()
        self.restart(YEAR_S, nodes[1])
        self.await_date(YEAR_S)
        self.assert_nothing_has_ended()
        for node in nodes[:2]:
            node.shift(0)
        self.await_healthy(nodes[0])
        # The shards' dates are still ahead.
        before = time.time()
        self.call(204, "PUT", "/v1/kv/values/new?ttl=32s", b"x")
        after = time.time()
        end = datetime.datetime.fromisoformat(self.header("/v1/kv/values/new", "X-Drumlin-Expires")).timestamp()
        self.assertTrue(before - 2 <= end - 32 <= after + 2, end - before)
        self.assert_nothing_has_ended()
        self.done()

    def test_a_session_from_the_future_is_refused_after_the_correction(self) -> None:
        (node,) = self.begin(1)
        keys = self.world.cluster.keys
        node.shift(YEAR_S)
        self.await_condition(node, "clock_jumped", "forward")
        sts = new_client("sts", endpoint_url=node.s3, region_name=REGION, aws_access_key_id=keys["access_key"],
                         aws_secret_access_key=keys["secret_key"])
        then = datetime.datetime.now(datetime.UTC) + datetime.timedelta(seconds=YEAR_S)
        with unittest.mock.patch.object(botocore.auth, "get_current_datetime", lambda: then):
            given = sts.get_session_token(DurationSeconds=HOUR_S)["Credentials"]
            s3 = new_client("s3", endpoint_url=node.s3, region_name=REGION, aws_access_key_id=given["AccessKeyId"],
                            aws_secret_access_key=given["SecretAccessKey"], aws_session_token=given["SessionToken"])
            s3.list_buckets()
        node.shift(0)
        self.await_healthy(node)
        with self.assertRaisesRegex(botocore.exceptions.ClientError, "ExpiredToken"):
            s3.list_buckets()
        self.done()


class Stops(WithClocks):
    def test_after_a_long_stop_deletion_waits(self) -> None:
        (node,) = self.begin(1, {"timers.clock_step_ms": "600000"})
        self.restart(YEAR_S, node)
        self.await_condition(node, "clock_jumped", "stopped for that long")
        self.assertIn("for another 9 minutes", conditions(node)["clock_jumped"]["effect"])
        self.assert_nothing_has_ended()
        self.restart(YEAR_S, node)
        self.assert_nothing_has_ended()
        self.world.cluster.settings["timers.clock_step_ms"] = "1000"
        node.write_config()
        self.restart(YEAR_S, node)
        wait_until("the values end", lambda: self.found("/v1/kv/values/month-") == 0)
        wait_until("the rule acts", lambda: self.found(f"/v1/s3/{self.BUCKET}/object-") == 0)
        self.assertEqual(self.deletable_versions(), COUNT)
        self.assertNotIn("clock_jumped", conditions(node))
        self.done()

    def test_after_an_ordinary_stop_what_is_due_ends(self) -> None:
        (node,) = self.begin(1, {"timers.ordinary_stop_ms": str(3 * HOUR_S * 1000)})
        self.call(204, "PUT", "/v1/kv/values/hour-0?ttl=1h", b"x")
        self.restart(2 * HOUR_S, node)
        wait_until("the value ends", lambda: self.found("/v1/kv/values/hour-", 1) == 0)
        self.assertNotIn("clock_jumped", conditions(node))
        self.assert_nothing_has_ended()
        self.done()


if __name__ == "__main__":
    unittest.main()

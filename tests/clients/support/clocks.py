"""Nodes whose wall clocks can be set, and a cluster of them with things that must not end early."""

import datetime
import email.utils
import os
import pathlib
import struct
import subprocess
import time
import urllib.request

from support.api import basic, call_api
from support.health import WithHealth, conditions
from support.world import World, cluster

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
            source = pathlib.Path(__file__).parents[1] / "shifted_clock.c"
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

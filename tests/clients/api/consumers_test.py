"""Consumer groups, and watching over a WebSocket."""

import concurrent.futures
import json
import typing
import unittest
import urllib.request

import websockets.exceptions
import websockets.sync.client
from support.api import Json, WithApi, basic, call_api, eventually
from support.world import REGION, new_client


class Groups(WithApi):
    NODES = 3
    SETTINGS = {"changes.consumer_bytes": "40000", "changes.partition_bytes": "1", "timers.leftovers_ms": "200"}

    def pull(self, group: str = "g", **parameters: typing.Any) -> tuple[list[Json], str]:
        lines = self.api(200, "POST", f"/v1/consumers/{group}/pull", bucket=self.name, **parameters)
        self.assertNotIn("missed", lines[-1])
        return lines[:-1], lines[-1]["receipt"]

    def ack(self, receipt: str, status: int = 204, group: str = "g") -> None:
        self.api(status, "POST", f"/v1/consumers/{group}/ack", bucket=self.name, receipt=receipt)

    def put(self, key: str, size: int = 1) -> None:
        self.alice.put_object(Bucket=self.name, Key=key, Body=b"x" * size)

    def test_changes_come_again_until_they_are_acknowledged(self) -> None:
        self.put("before the group")
        self.api(204, "PUT", "/v1/consumers/g", bucket=self.name)
        self.put("k")
        first, _ = self.pull(lease=1)
        self.assertEqual([(each["key"], each["by"]) for each in first], [("k", "alice")])
        self.api(204, "PUT", "/v1/consumers/g", bucket=self.name)  # as each worker may at its start
        again, receipt = self.pull(wait=12, lease=600)
        self.assertEqual(again, [{**first[0], "attempt": 2}])
        self.put("k", 2)
        self.assertEqual(self.pull()[0], [], "the partition is leased")
        self.assertRegex(self.admin("consumers"), rf"{self.name} +group +g +2 .* 1/")
        gauge = f'drumlin_consumer_lag_changes{{bucket="{self.name}",consumer="group:g"}} 2'
        eventually(lambda: gauge in self.metrics())
        self.ack(receipt)
        second, last = self.pull()
        self.assertEqual([each["size"] for each in second], [2])
        self.ack(last)
        self.ack(receipt)
        self.assertEqual(self.api(200, "GET", "/v1/consumers", bucket=self.name)[0]["consumers"][0]["lag"], 0)

    def test_workers_share_the_changes_and_keep_the_order_of_each_key(self) -> None:
        self.api(204, "PUT", "/v1/consumers/g", bucket=self.name, prefix="in/")
        seen: list[Json] = []

        def work() -> None:
            for _ in range(300):
                if len(seen) >= 100:
                    return
                changes, receipt = self.pull(limit=5, wait=1)
                seen.extend(changes)
                self.ack(receipt)

        with concurrent.futures.ThreadPoolExecutor() as pool:
            workers = [pool.submit(work) for _ in range(3)]
            self.put("out")
            for number in range(100):
                self.put(f"in/{number % 10}", number + 1)
            for worker in workers:
                worker.result()
        self.assertEqual([each["size"] for each in sorted(seen, key=lambda each: each["key"])],
                         [size for key in range(10) for size in range(key + 1, 101, 10)])

    def test_a_group_that_is_too_far_behind_is_told_how_much_it_missed(self) -> None:
        self.api(201, "PUT", "/v1/kv/" + self.name, partitions=1)
        self.api(204, "PUT", "/v1/consumers/g", namespace=self.name)
        operations = [{"key": str(number), "value": "x"} for number in range(1000)]
        self.api(200, "POST", "/v1/batch", json.dumps({"namespace": self.name, "operations": operations}).encode())

        def told() -> bool:
            *changes, last = self.api(200, "POST", "/v1/consumers/g/pull", namespace=self.name, lease=1, wait=12)
            self.assertEqual([each["key"] for each in changes], [str(n) for n in range(last.get("missed", 0), 1000)])
            return "missed" in last

        eventually(told)

    def test_refusals(self) -> None:
        for group in ("g", "other"):
            self.api(204, "PUT", f"/v1/consumers/{group}", bucket=self.name)
        self.put("k")
        receipt = self.pull()[1]
        self.ack(receipt, 404, "other")
        self.ack(receipt[:-2], 400)
        for method, path in (("GET", ""), ("PUT", "/h"), ("DELETE", "/g"), ("POST", "/g/pull")):
            self.api(403, method, "/v1/consumers" + path, user="bob", bucket=self.name)
            self.api(404, method, "/v1/consumers" + path, bucket="no-such-bucket")
            self.api(400, method, "/v1/consumers" + path)
        self.api(403, "POST", "/v1/consumers/g/ack", user="bob", bucket=self.name, receipt=receipt)
        self.api(403, "POST", "/v1/backup")
        self.api(401, "GET", "/v1/undelivered")
        self.api(400, "PUT", "/v1/consumers/a:b", bucket=self.name)
        self.api(400, "POST", "/v1/consumers/g/pull", bucket=self.name, lease=0)
        self.api(204, "DELETE", "/v1/consumers/g", bucket=self.name)
        self.api(404, "POST", "/v1/consumers/g/pull", bucket=self.name)
        self.api(204, "PUT", "/v1/consumers/g", bucket=self.name)
        self.ack(receipt, 404)


class OneNode(WithApi):
    def connect(self, query: str = "", user: str = "alice", **headers: str) -> typing.Any:
        headers["Authorization"] = basic(self.keys[user])
        url = self.world.nodes[0].api.replace("http", "ws", 1) + f"/v1/watch?bucket={self.name}{query}"
        return websockets.sync.client.connect(url, additional_headers=headers, proxy=None,
                                              ssl=self.world.cluster.trust() if self.world.cluster.ca else None)

    def test_changes_pings_and_resuming(self) -> None:
        with self.connect() as socket:
            begin = json.loads(socket.recv(30))["next"]
            self.alice.put_object(Bucket=self.name, Key="ü" * 400, Body=b"")
            change = socket.recv(30)
            self.assertEqual(json.loads(change)["key"], "ü" * 400)
            self.assertIn("next", json.loads(socket.recv(30)))
            self.assertTrue(socket.ping(b"hello").wait(30))
        self.assertEqual(socket.close_code, 1000)
        with self.connect("&after=" + begin) as socket:
            self.assertEqual(socket.recv(30), change)
            socket.send("clients have nothing to say")
            with self.assertRaisesRegex(websockets.exceptions.ConnectionClosedError, "1003"):
                for _ in range(5):
                    socket.recv(30)

    def test_a_key_cannot_break_the_stream_of_events(self) -> None:
        cursor = self.api(200, "GET", "/v1/changes", bucket=self.name)[0]["next"]
        self.alice.put_object(Bucket=self.name, Key="event: party", Body=b"")
        request = urllib.request.Request(f"{self.world.nodes[0].api}/v1/watch?bucket={self.name}&after={cursor}",
                                         headers={"Authorization": basic(self.keys["alice"])})
        with self.world.open(request) as stream:
            data = next(line for line in stream if line.startswith(b"data: "))
        self.assertEqual(json.loads(data[6:])["key"], "event: party")

    def test_no_policy_opens_the_namespaces_of_the_cluster(self) -> None:
        self.alice.put_object(Bucket=self.name, Key="k", Body=b"x", ServerSideEncryption="AES256")
        self.admin("users", "create", "carol")
        key = json.loads(call_api(self.world, "POST", "/v1/users/carol/keys", b"")[1])
        carol = (key["access_key"], key["secret_key"])
        call_api(self.world, "PUT", "/v1/policies/values", json.dumps({"Version": "2012-10-17", "Statement": [
            {"Effect": "Allow", "Action": "kv:*", "Resource": "*"}]}).encode())
        call_api(self.world, "PUT", "/v1/users/carol/policies/values")
        call_api(self.world, "PUT", "/v1/kv/of-root")
        eventually(lambda: call_api(self.world, "GET", "/v1/kv/of-root", key=carol)[0] == 200)
        for method in ("GET", "DELETE"):
            self.assertEqual(call_api(self.world, method, "/v1/kv/.keys/cluster", key=carol)[0], 403)
        for method, target in (("DELETE", "/cluster"), ("PUT", "/cluster"), ("PATCH", "/cluster?ttl=1"),
                               ("DELETE", "?prefix=")):
            self.assertEqual(call_api(self.world, method, "/v1/kv/.keys" + target)[0], 403, "not even root")

    def test_a_narrowed_session_of_root_reads_no_secrets_of_the_cluster(self) -> None:
        self.alice.put_object(Bucket=self.name, Key="k", Body=b"x", ServerSideEncryption="AES256")
        keys = self.world.cluster.keys
        sts = new_client("sts", endpoint_url=self.world.nodes[0].s3, region_name=REGION, verify=self.world.cluster.ca,
                         aws_access_key_id=keys["access_key"], aws_secret_access_key=keys["secret_key"])
        policy = json.dumps({"Statement": [{"Effect": "Allow", "Action": "kv:GetValue", "Resource": "*"}]})
        job = sts.assume_role(RoleArn="arn:aws:iam::000000000000:role/any", RoleSessionName="job",
                              Policy=policy)["Credentials"]
        call_api(self.world, "PUT", "/v1/kv/for-jobs")
        call_api(self.world, "PUT", "/v1/kv/for-jobs/k", b"v")
        for target, status in (("/v1/kv/for-jobs/k", 200), ("/v1/kv/.keys/cluster", 403)):
            self.assertEqual(call_api(self.world, "GET", target)[0], 200)
            self.assertEqual(call_api(self.world, "GET", target, None, (job["AccessKeyId"], job["SecretAccessKey"]), 0,
                                      **{"x-amz-security-token": job["SessionToken"]})[0], status, target)

    def test_other_users_and_other_origins_are_refused(self) -> None:
        for arguments in ({"user": "bob"}, {"Origin": "https://elsewhere.example"}):
            with self.assertRaisesRegex(websockets.exceptions.InvalidStatus, "403"):
                self.connect(**arguments)


if __name__ == "__main__":
    unittest.main()

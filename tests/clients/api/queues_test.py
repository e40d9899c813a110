"""Consumer groups as work queues: leases, attempts, what is set aside, and examples/work_queue.py."""

import concurrent.futures
import functools
import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import typing
import unittest
import urllib.request

from support.api import Json, WithApi, basic, call_api, eventually

EXAMPLE = pathlib.Path(__file__).resolve().parents[3] / "examples" / "work_queue.py"


class WithGroup(WithApi):
    def create(self, partitions: int = 1, **settings: typing.Any) -> None:
        self.api(201, "PUT", "/v1/kv/" + self.name, partitions=partitions)
        self.api(204, "PUT", "/v1/consumers/g", namespace=self.name, **settings)

    def ask(self, status: int, action: str, method: str = "POST", **parameters: typing.Any) -> Json:
        lines = self.api(status, method, "/v1/consumers/g/" + action, namespace=self.name, **parameters)
        return lines[0] if lines else {}

    def submit(self, *keys: str) -> None:
        batch = {"namespace": self.name, "operations": [{"key": key, "value": key.upper()} for key in keys]}
        self.api(200, "POST", "/v1/batch", json.dumps(batch).encode())

    def pull(self, **parameters: typing.Any) -> tuple[list[tuple[str, int]], str]:
        """Keys with their attempts, and the receipt."""
        page = self.ask(200, "pull", format="json", **parameters)
        return [(each["key"], each["attempt"]) for each in page["changes"]], page["receipt"]

    def set_aside(self, **parameters: typing.Any) -> list[Json]:
        return list(self.ask(200, "undelivered", "GET", **parameters)["changes"])

    def fail_all(self, *keys: str) -> None:
        self.submit(*keys)
        for _ in range(len(keys) + 2):
            self.ask(204, "release", receipt=self.pull()[1], error="no good")


class Queues(WithGroup):
    NODES = 3

    def test_an_extended_lease_outlasts_one_that_was_not(self) -> None:
        self.create()
        self.api(204, "PUT", "/v1/consumers/clock", namespace=self.name)
        self.submit("a")
        receipt = self.pull(lease="1s")[1]
        self.ask(204, "extend", receipt=receipt, lease="10m")
        for attempt in (1, 2):
            change, _ = self.api(200, "POST", "/v1/consumers/clock/pull", namespace=self.name, lease="1500ms", wait=30)
            self.assertEqual(change["attempt"], attempt)
        self.assertEqual(self.pull()[0], [])
        self.ask(204, "ack", receipt=receipt)
        self.assertEqual(self.ask(409, "extend", receipt=receipt)["error"], "LeaseLost")

    def test_a_late_acknowledgement_counts_and_says_so(self) -> None:
        self.create()
        self.submit("a")
        late = self.pull(lease=1)[1]
        self.submit("b")
        changes, receipt = self.pull(wait="30s", lease="1h")
        self.assertEqual(changes, [("a", 2), ("b", 1)])
        self.assertEqual(self.ask(409, "extend", receipt=late)["error"], "LeaseLost")
        self.assertTrue(self.ask(200, "release", receipt=late)["late"])
        self.assertIn("extend", self.ask(200, "ack", receipt=late)["message"])
        self.assertEqual(self.pull()[0], [], "the second lease goes on")
        self.ask(204, "release", receipt=receipt)
        changes, receipt = self.pull()
        self.assertEqual(changes, [("b", 2)])
        for _ in range(2):
            self.ask(204, "ack", receipt=receipt)
        self.assertTrue(self.ask(200, "ack", receipt=late)["late"])

    def test_changes_that_are_given_back_wait_for_their_delay(self) -> None:
        self.create()
        self.submit("a")
        self.ask(204, "release", receipt=self.pull(lease="1h")[1], delay="300ms")
        changes, receipt = self.pull(wait="30s")
        self.assertEqual(changes, [("a", 2)])
        for _ in range(2):
            self.ask(204, "release", receipt=receipt, delay="1h", error="busy")
        self.assertEqual(self.pull()[0], [])
        self.assertEqual(self.api(200, "GET", "/v1/consumers", namespace=self.name)[0]["consumers"][0]["error"], "busy")

    def test_only_the_failing_change_is_set_aside(self) -> None:
        self.create(partitions=4, max_attempts=2, prefix="job")
        keys = [f"job{number:02}" for number in range(20)]
        self.submit("other", *keys, "others")
        done: list[str] = []
        failures = []
        for _ in range(40):
            changes, receipt = self.pull(lease="1h")
            if attempt := dict(changes).get("job07"):
                failures.append((attempt, len(changes)))
                self.ask(204, "release", receipt=receipt, error="no good")
            else:
                done += dict(changes)
                self.ask(204, "ack", receipt=receipt)
        self.assertEqual(failures, [(1, 20), (2, 1)])
        self.assertEqual(sorted(done), [key for key in keys if key != "job07"])
        self.assertEqual([(each["key"], each["value"], each["attempts"], each["error"])
                          for each in self.set_aside(values="true")], [("job07", "JOB07", 2, "no good")])
        group = self.api(200, "GET", "/v1/consumers", namespace=self.name)[0]["consumers"][0]
        self.assertEqual((group["lag"], group["max_attempts"], group["prefix"]), (0, 2, "job"))
        self.assertTrue(re.search(r"(?m)^drumlin_consumer_undelivered_total [1-9]", self.metrics()))

    def test_a_change_whose_workers_crash_is_set_aside_and_resent_to_its_group_alone(self) -> None:
        self.create(max_attempts=1)
        self.submit("crash")
        first = self.ask(200, "pull", lease=1, values="true")
        self.submit("next")
        changes, receipt = self.pull(wait="30s")
        self.assertEqual(changes, [("next", 1)])
        self.ask(204, "ack", receipt=receipt)
        self.assertEqual([(each["key"], each["error"]) for each in self.set_aside()],
                         [("crash", "the lease has expired")])
        self.api(204, "PUT", "/v1/consumers/other", namespace=self.name)
        cursor = self.api(200, "GET", "/v1/changes", namespace=self.name)[0]["next"]
        self.assertEqual(len(self.ask(200, "undelivered")["changes"]), 1)
        self.assertEqual(self.set_aside(), [])
        self.assertEqual(self.ask(200, "pull", values="true"), {**first, "resent": True})
        self.submit("last")
        for *lines, last in (self.api(200, "POST", "/v1/consumers/other/pull", namespace=self.name),
                             self.api(200, "GET", "/v1/changes", namespace=self.name, after=cursor, wait=30)):
            self.assertEqual([each["key"] for each in lines], ["last"])
            self.assertNotIn("missed", last)


class OneNode(WithGroup):
    def test_one_change_is_discarded_and_the_operator_resends_the_other(self) -> None:
        self.create(max_attempts=1)
        self.fail_all("a", "b")
        first, second = self.set_aside()
        self.assertEqual(self.set_aside(after=first["id"]), [second])
        self.ask(404, "undelivered", "DELETE", id=first["id"][:-1])
        self.ask(400, "undelivered", "DELETE", id="")
        self.assertEqual(self.ask(200, "undelivered", "DELETE", id=first["id"])["changes"], [first])
        self.assertEqual(self.ask(404, "undelivered", id=first["id"])["error"], "NoSuchChange")
        self.assertIn(f"group g  ~{self.name}/b  no good", self.admin("undelivered", "~" + self.name))
        self.assertIn("1 messages delivered", self.admin("undelivered", "~" + self.name, "--resend"))
        self.assertEqual((self.pull()[0], self.set_aside()), ([("b", 1)], []))

    def test_the_next_owner_of_a_name_sees_nothing_that_was_set_aside(self) -> None:
        self.create(max_attempts=1)
        self.fail_all("a")
        (secret,) = self.set_aside()
        for method in ("GET", "POST", "DELETE"):
            self.ask(403, "undelivered", method, user="bob")
        self.api(204, "DELETE", f"/v1/kv/{self.name}/a")
        self.api(204, "DELETE", "/v1/kv/" + self.name)
        self.api(201, "PUT", "/v1/kv/" + self.name, user="bob")
        self.api(204, "PUT", "/v1/consumers/g", user="bob", namespace=self.name)
        self.assertEqual(self.set_aside(user="bob"), [])
        self.ask(404, "undelivered", user="bob", id=secret["id"])

    def test_a_pull_that_may_not_read_the_values_is_no_attempt(self) -> None:
        self.create(max_attempts=1)
        self.submit("a")
        self.admin("users", "create", "carol")
        key = json.loads(call_api(self.world, "POST", "/v1/users/carol/keys", b"")[1])
        self.keys["carol"] = (key["access_key"], key["secret_key"])
        call_api(self.world, "PUT", "/v1/policies/consume", json.dumps({"Version": "2012-10-17", "Statement": [
            {"Effect": "Allow", "Action": "kv:ConsumeChanges", "Resource": "*"}]}).encode())
        call_api(self.world, "PUT", "/v1/users/carol/policies/consume")
        eventually(lambda: call_api(self.world, "GET", "/v1/consumers?namespace=" + self.name,
                                    key=self.keys["carol"])[0] == 200)
        self.assertIn("kv:GetValue", self.ask(403, "pull", user="carol", values="true")["message"])
        changes, receipt = self.pull(user="carol")
        self.assertEqual(changes, [("a", 1)])
        self.ask(204, "release", receipt=receipt)
        self.pull()
        self.assertEqual(len(self.set_aside(user="carol")), 1)
        self.ask(403, "undelivered", "GET", user="carol", values="true")

    def test_a_waiting_pull_of_values_ends_when_its_key_is_deleted(self) -> None:
        self.create()
        key = json.loads(call_api(self.world, "POST", "/v1/users/alice/keys", b"")[1])
        pull = functools.partial(call_api, self.world, "POST", key=(key["access_key"], key["secret_key"]))
        target = f"/v1/consumers/g/pull?namespace={self.name}&values=true"
        eventually(lambda: pull(target)[0] == 200)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            waiting = pool.submit(pull, target + "&wait=25s")
            pull(target + "&wait=1s")
            call_api(self.world, "DELETE", "/v1/keys/" + key["access_key"])
            self.assertEqual(waiting.result()[0], 401)

    def test_a_waiting_pull_whose_worker_has_left_takes_nothing(self) -> None:
        self.create(max_attempts=1)
        request = urllib.request.Request(
            f"{self.world.nodes[0].api}/v1/consumers/g/pull?namespace={self.name}&wait=60s&lease=1h", method="POST",
            headers={"Authorization": basic(self.keys["alice"])})
        trust = self.world.cluster.trust() if self.world.cluster.ca else None
        with self.assertRaises(TimeoutError):
            urllib.request.urlopen(request, timeout=0.3, context=trust).close()
        self.submit("a")
        self.assertEqual(self.pull(wait="20s")[0], [("a", 1)])

    def test_refusals(self) -> None:
        self.create()
        self.submit("a")
        receipt = self.pull()[1]
        for action, name, value in (("extend", "lease", "999ms"), ("extend", "lease", "2h"), ("release", "delay", "-1"),
                                    ("release", "delay", "soon"), ("release", "error", "x" * 1025)):
            self.assertIn(name, self.ask(400, action, receipt=receipt, **{name: value})["message"])
        for action in ("extend", "release"):
            self.ask(400, action)
            self.ask(403, action, user="bob", receipt=receipt)
        self.ask(400, "pull", wait="61s")
        self.ask(400, "pull", values="yes")
        self.api(400, "POST", "/v1/consumers/g/pull", bucket=self.name, values="true")
        self.api(400, "PUT", "/v1/consumers/g", namespace=self.name, max_attempts=0)
        self.api(404, "GET", "/v1/consumers/none/undelivered", namespace=self.name)


class EarlierLevel(WithGroup):
    SETTINGS = {"cluster.features": "14"}

    def test_groups_work_as_before_and_refuse_what_needs_the_new_level(self) -> None:
        self.create()
        self.api(501, "PUT", "/v1/consumers/g", namespace=self.name, max_attempts=3)
        self.submit("a")
        page = self.ask(200, "pull", format="json", lease="1h")
        self.assertNotIn("attempt", page["changes"][0])
        self.ask(501, "extend", receipt=page["receipt"])
        self.ask(204, "release", receipt=page["receipt"])
        self.assertEqual(self.ask(200, "pull", format="json")["changes"], page["changes"])
        self.ask(204, "ack", receipt=page["receipt"])


class Example(WithApi):
    NODES = 3

    def start(self, *arguments: str, output: typing.Any = subprocess.PIPE) -> "subprocess.Popen[str]":
        environment = {**os.environ, "DRUMLIN_API": self.world.nodes[0].api,
                       "SSL_CERT_FILE": self.world.cluster.ca or "",
                       "DRUMLIN_ACCESS_KEY": self.keys["alice"][0], "DRUMLIN_SECRET_KEY": self.keys["alice"][1]}
        process = self.enterContext(subprocess.Popen([sys.executable, EXAMPLE, *arguments], env=environment,
                                                     stdout=output, text=True))
        self.addCleanup(process.kill)
        return process

    def run_example(self, *arguments: str) -> str:
        process = self.start(*arguments)
        output = process.communicate(timeout=60)[0]
        self.assertEqual(process.returncode, 0)
        return output

    def test_jobs_survive_a_killed_worker_and_one_that_always_fails_is_set_aside(self) -> None:
        log = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())) / "log"
        output = self.enterContext(log.open("a"))
        self.run_example("submit", "4")
        killed = self.start("work", "--lease", "3", output=output)
        eventually(lambda: "attempt 1: 4\n" in log.read_text())
        killed.kill()
        self.run_example("submit", "0.01", "oops", "0.02")
        for _ in range(2):
            self.start("work", "--lease", "3", output=output)
        eventually(lambda: all(f"done: {job}\n" in log.read_text() for job in ("4", "0.01", "0.02")))
        eventually(lambda: self.run_example("failed"))
        self.assertRegex(self.run_example("failed"), r"\Aoops: 3 attempts, could not convert .*\n\Z")
        self.assertEqual([each["value"] for each in self.api(200, "GET", "/v1/kv/jobs", values="true")[0]["keys"]],
                         ["oops"])


if __name__ == "__main__":
    unittest.main()

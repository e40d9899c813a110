"""Events of buckets at real servers of NATS and Kafka."""

import collections
import json
import os
import shutil
import signal
import subprocess
import sys
import time
import typing
import unittest

from support.api import Json, call_api
from support.remotes import FULL_SIZE, KAFKA, NATS, Broker, Kafka, Nats, WithRemotes, wait_for
from support.world import ROOT

BENCH = os.environ.get("DRUMLIN_BENCH_CLIENT", os.path.join(ROOT, "build", "release", "bin", "drumlin-bench"))


def object_in(message: Json) -> Json:
    return message["Records"][0]["s3"]["object"]


class WithBrokers(WithRemotes):
    def notify(self, bucket: str, name: str) -> None:
        self.s3.create_bucket(Bucket=bucket)
        self.s3.put_bucket_notification_configuration(Bucket=bucket, NotificationConfiguration={
            "QueueConfigurations": [{"QueueArn": f"arn:aws:sqs:::{name}", "Events": ["s3:ObjectCreated:*"]}]})

    def load(self, bucket: str, seconds: int, rate: int = 0) -> Json:
        """PUTs of 200 keys through the first node."""
        command = [BENCH, "run", "--endpoints", f"127.0.0.1:{self.world.nodes[0].s3_port}", "--bucket", bucket,
                   "--keys", "200", "--warm-up", "0", "--seconds", str(seconds), "--rate", str(rate)]
        done = subprocess.run(command, env=self.world.environment(), capture_output=True, text=True, timeout=120,
                              check=False)
        return json.loads(done.stdout)

    def check_under_kills(self, broker: Broker, messages: typing.Callable[[], list[Json]]) -> None:
        """The bucket keeps versions, so it says which changes there were, and in which order."""
        self.notify("busy", "events")
        self.s3.put_bucket_versioning(Bucket="busy", VersioningConfiguration={"Status": "Enabled"})

        def write() -> None:
            for _ in range(40):
                self.load("busy", 5, 4000 if FULL_SIZE else 400)
                if self.versions_in("busy") >= (100_000 if FULL_SIZE else 4000):
                    return
            self.fail("too few writes have succeeded")

        nodes = self.world.nodes
        self.under_faults(write, lambda: self.kill_and_start(nodes[1]), broker.kill_and_start,
                          lambda: self.kill_and_start(nodes[2]))
        self.await_delivery("events")
        written = collections.defaultdict(list)
        for page in self.s3.get_paginator("list_object_versions").paginate(Bucket="busy"):
            for version in page["Versions"]:
                written[version["Key"]].append(version["VersionId"])
        received = messages()
        first_seen: dict[str, dict[str, None]] = collections.defaultdict(dict)
        for message in received:
            first_seen[object_in(message)["key"]][object_in(message)["versionId"]] = None
        for key, newest_first in written.items():
            self.assertEqual(list(first_seen[key]), newest_first[::-1], key)
        print(f"{sum(map(len, written.values()))} changes, {len(received)} messages", file=sys.stderr)

    def versions_in(self, bucket: str) -> int:
        status, body = call_api(self.world, "GET", "/v1/usage")
        buckets = json.loads(body)["buckets"] if status == 200 else []
        return sum(each["objects"] for each in buckets if each["name"] == bucket)

    def measure(self) -> None:
        """Prints how far delivery is behind when a load at the node's full rate ends."""
        self.notify("full", "events")
        wait_for("delivery begins", lambda: self.remote("events")["buckets"])
        rate = self.load("full", 20)
        began, state = time.monotonic(), self.remote("events")
        self.await_delivery("events")
        print(f"{rate}\nthen {state['backlog']} changes wait, for {time.monotonic() - began:.1f} s", file=sys.stderr)


@unittest.skipUnless(os.path.exists(NATS), "tools/venv has not unpacked nats-server")
class ToNats(WithBrokers):
    def test_no_change_is_lost_or_reordered_under_kills(self) -> None:
        self.start(3)
        nats = self.enterContext(Nats())
        nats.create_stream("s3.events")
        self.drumlin("admin", "remote", "add", "events", nats.url, "--subject", "s3.events")
        self.check_under_kills(nats, nats.messages)

    @unittest.skipUnless(FULL_SIZE, "it only measures")
    def test_full_rate(self) -> None:
        self.start()
        nats = self.enterContext(Nats())
        nats.create_stream("s3.events")
        self.drumlin("admin", "remote", "add", "events", nats.url + "/s3.events")
        self.measure()

    def test_messages_wait_for_a_stream_and_a_large_one_is_set_aside(self) -> None:
        self.start(settings={"notifications.attempts": "2"})
        nats = self.enterContext(Nats())
        self.drumlin("admin", "remote", "add", "events", nats.url + "/s3.events")
        self.notify("photos", "events")
        for key in ("first", "k" * 1000, "last"):
            self.s3.put_object(Bucket="photos", Key=key)
        wait_for("status names the cause", lambda: "remote_failing" in self.conditions())
        self.assertIn("no stream of JetStream", self.drumlin("admin", "doctor", code=1))
        self.assertIn(b'drumlin_remote_backlog{remote="events"} 3', call_api(self.world, "GET", "/metrics")[1])
        nats.create_stream("s3.events", max_msg_size=1500)
        self.await_delivery("events")
        self.assertEqual(sorted(object_in(each)["key"] for each in nats.messages()), ["first", "last"])
        self.assertIn("k" * 1000, self.drumlin("admin", "undelivered", "--json"))
        self.assertIn("photos", self.drumlin("admin", "remote", "remove", "events", code=1))

    def test_without_jetstream(self) -> None:
        self.start()
        nats = self.enterContext(Nats())
        self.drumlin("admin", "remote", "add", "events", nats.url + "/news", "--plain")
        self.notify("photos", "events")
        with nats.connection("news") as stream:
            self.s3.put_object(Bucket="photos", Key="cat")
            self.assertEqual(object_in(nats.next_message(stream))["key"], "cat")

    def test_tls_password_and_token(self) -> None:
        secure = self.enterContext(Nats("--user", "u", "--pass", 'p"w', tls=True))
        with_token = self.enterContext(Nats("--auth", "sesame"))
        self.start(settings={"notifications.ca_file": secure.certificate})
        add = ("admin", "remote", "add", "--plain", "--subject", "s")
        self.assertIn("nats+tls://", self.drumlin(*add, "a", secure.url.replace("+tls", ""), code=1))
        self.assertIn("offers no TLS", self.drumlin(*add, "a", with_token.url.replace(":", "+tls:", 1), code=1))
        self.assertIn("Authorization", self.drumlin(*add, "a", secure.url, "--user", "u", "--secret", "no", code=1))
        self.assertIn("private_networks", self.drumlin(*add, "a", f"nats://localhost:{with_token.port}", code=1))
        self.drumlin(*add, "a", secure.url, "--user", "u", "--secret", 'p"w')
        self.drumlin(*add, "b", with_token.url, "--secret", "sesame")
        for name in "ab":
            self.notify(name * 3, name)
            self.s3.put_object(Bucket=name * 3, Key="k")
            self.await_delivery(name)
        self.assertNotIn("sesame", self.drumlin("admin", "remote", "list", "--json"))

    def test_a_broker_that_hangs_stops_no_write(self) -> None:
        self.start()
        nats = self.enterContext(Nats())
        nats.create_stream("s")
        self.drumlin("admin", "remote", "add", "events", nats.url + "/s")
        self.notify("photos", "events")
        assert nats.process is not None
        nats.process.send_signal(signal.SIGSTOP)
        for number in range(300):
            self.s3.put_object(Bucket="photos", Key=f"k{number}")
        wait_for("status has an error", lambda: self.remote("events").get("error"))
        nats.process.send_signal(signal.SIGCONT)
        self.await_delivery("events")
        self.assertEqual(len(nats.messages()), 300)


@unittest.skipUnless(os.path.exists(f"{KAFKA}/pom.xml") and shutil.which("kcat"),
                     "Kafka or kcat is missing; tools/venv and tools/deps install them")
class ToKafka(WithBrokers):
    kafka: Kafka

    @classmethod
    def setUpClass(cls) -> None:
        cls.kafka = cls.enterClassContext(Kafka())

    def add_topic(self, name: str, url: str, topic: str, *flags: str) -> None:
        self.kafka.kcat("-L", "-m", "60")  # its port opens before it serves
        self.drumlin("admin", "remote", "add", name, url, "--topic", topic, *flags, "--no-check")

    def test_no_change_is_lost_or_reordered_under_kills(self) -> None:
        self.start(3)
        self.add_topic("events", "kafka://127.0.0.1:1," + self.kafka.url, "kills")
        self.check_under_kills(self.kafka, lambda: [json.loads(it["payload"]) for it in self.kafka.records("kills")])

    @unittest.skipUnless(FULL_SIZE, "it only measures")
    def test_full_rate(self) -> None:
        self.start()
        self.add_topic("events", self.kafka.url, "rate")
        self.measure()

    def test_keys_choose_the_partitions_of_other_producers(self) -> None:
        self.start()
        self.add_topic("events", self.kafka.url, "keys")
        self.notify("photos", "events")
        keys = [f"photos/{'ü' * (number % 3)}{'x' * number}." for number in range(40)]
        for key in keys:
            self.s3.put_object(Bucket="photos", Key=key.removeprefix("photos/"))
        self.await_delivery("events")
        ours = self.kafka.records("keys")
        self.assertEqual({each["headers"][0] for each in ours}, {"id"})
        self.kafka.kcat("-P", "-t", "others", "-K", "|", "-X", "partitioner=murmur2", text="|v\n".join([*keys, ""]))
        self.assertEqual({each["key"]: each["partition"] for each in ours},
                         {each["key"]: each["partition"] for each in self.kafka.records("others")})

    def test_tls_and_sasl(self) -> None:
        self.start(settings={"notifications.ca_file": self.kafka.certificate})
        for number, mechanism in enumerate(("plain", "SCRAM-SHA-256", "SCRAM-SHA-512")):
            name = f"sasl{number}"
            self.add_topic(name, self.kafka.secure_url, "secure", "--sasl", mechanism, "--user", "drumlin",
                           "--secret", "wrong")
            self.assertIn("secret is wrong", self.drumlin("admin", "remote", "check", name, code=1))
            self.notify(name, name)
            self.s3.put_object(Bucket=name, Key="k")
            self.drumlin("admin", "remote", "set", name, "--secret", "s3cret", "--no-check")
            self.await_delivery(name)
            self.drumlin("admin", "remote", "check", name)
        self.assertEqual({each["key"] for each in self.kafka.records("secure")}, {"sasl0/k", "sasl1/k", "sasl2/k"})
        for url in (self.kafka.secure_url, self.kafka.secure_url.replace("+tls", "")):
            self.assertIn("TLS and SASL", self.drumlin("admin", "remote", "add", "other", url + "/secure", code=1))


if __name__ == "__main__":
    unittest.main()

"""Server access logging: the lines that requests leave in another bucket."""

import signal
import time
import typing
import unittest

from support.users import WithUsers

READS = 20  # through each node


class AccessLogOnOneNode(WithUsers):
    NODES = 1

    def setUp(self) -> None:
        super().setUp()
        self.logs = self.name + "-logs"
        self.alice.create_bucket(Bucket=self.logs)

    def log_to(self, bucket: str, **more: typing.Any) -> None:
        self.alice.put_bucket_logging(Bucket=self.name, BucketLoggingStatus={
            "LoggingEnabled": {"TargetBucket": bucket, "TargetPrefix": "log/", **more}})

    def lines(self) -> list[str]:
        found = self.alice.list_objects_v2(Bucket=self.logs).get("Contents", [])
        return [line for item in found for line in self.alice.get_object(
            Bucket=self.logs, Key=item["Key"])["Body"].read().decode().splitlines()]

    def test_a_key_format_is_shown_only_if_it_was_given(self) -> None:
        formats: list[dict[str, typing.Any]] = [{}, {"TargetObjectKeyFormat": {"SimplePrefix": {}}}]
        for more in formats:
            self.log_to(self.logs, **more)
            self.assertEqual(self.alice.get_bucket_logging(Bucket=self.name)["LoggingEnabled"],
                             {"TargetBucket": self.logs, "TargetPrefix": "log/", **more})

    def test_requests_of_all_are_logged(self) -> None:
        self.assertNotIn("LoggingEnabled", self.alice.get_bucket_logging(Bucket=self.name))
        self.log_to(self.logs)
        enabled = self.alice.get_bucket_logging(Bucket=self.name)["LoggingEnabled"]
        self.assertEqual((enabled["TargetBucket"], enabled["TargetPrefix"]), (self.logs, "log/"))
        time.sleep(6)  # then all nodes know it
        self.alice.put_object(Bucket=self.name, Key="open", Body=b"hello", ACL="public-read")
        nodes = range(self.NODES)
        readers = [self.client(None, node) for node in nodes]
        for number in range(READS * self.NODES):
            readers[number % self.NODES].get_object(Bucket=self.name, Key="open")
        self.denied(self.bob.get_object, Key="none")
        self.world.open(f"{self.world.nodes[0].s3}/%{ord(self.name[0]):X}{self.name[1:]}/open").close()
        expected = 3 + READS * self.NODES
        # A node gathers lines for a minute, or until it stops.
        for node in self.world.nodes:
            node.signal(signal.SIGTERM)
            node.wait_dead(20)
            node.start()
            self.world.cluster.wait_ready()
        lines = self.lines()
        self.assertEqual(len(lines), expected)
        self.assertEqual(sum(" REST.GET.OBJECT open " in line for line in lines), 1 + READS * self.NODES)
        self.assertEqual(sum(" REST.PUT.OBJECT open " in line for line in lines), 1)
        refused = [line for line in lines if " 403 AccessDenied " in line]
        self.assertEqual([" arn:aws:iam:::user/bob " in line for line in refused], [True])

    def test_a_log_stays_with_its_owner(self) -> None:
        self.bob.create_bucket(Bucket=self.name + "-bobs")
        with self.assertRaisesRegex(Exception, "InvalidTargetBucketForLogging"):
            self.log_to(self.name + "-bobs")
        self.denied(self.bob.get_bucket_logging)
        self.denied(self.bob.put_bucket_logging, BucketLoggingStatus={})
        self.log_to(self.logs)
        self.alice.put_bucket_logging(Bucket=self.name, BucketLoggingStatus={})
        self.assertNotIn("LoggingEnabled", self.alice.get_bucket_logging(Bucket=self.name))


class AccessLogOnThreeNodes(AccessLogOnOneNode):
    NODES = 3


if __name__ == "__main__":
    unittest.main()

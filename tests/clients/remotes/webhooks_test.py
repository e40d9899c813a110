"""Bucket notifications, received by HTTP servers of this test.

https://docs.aws.amazon.com/AmazonS3/latest/userguide/notification-content-structure.html
"""

import base64
import hmac
import http.server
import json
import os
import ssl
import subprocess
import tempfile
import threading
import typing
import unittest

from aws_lambda_powertools.utilities.parser.models import S3Model
from support.api import Json, WithApi, eventually
from support.remotes import WithRemotes, wait_for
from support.webhooks import Receiver
from support.world import cluster

KEY = b"a key for signatures of messages"


class Webhooks(WithApi):
    NODES = 3

    @classmethod
    def setUpClass(cls) -> None:
        directory = cls.enterClassContext(tempfile.TemporaryDirectory())
        files = [os.path.join(directory, name) for name in ("certificate", "key")]
        cluster.make_certificate(*files)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(*files)
        plain, secure = (http.server.ThreadingHTTPServer(("127.0.0.1", 0), Receiver) for _ in range(2))
        secure.socket = context.wrap_socket(secure.socket, server_side=True)
        for server in (plain, secure):
            threading.Thread(target=server.serve_forever, daemon=True).start()
            cls.addClassCleanup(server.server_close)
            cls.addClassCleanup(server.shutdown)
        cls.SETTINGS = {
            "notifications.webhooks":
                f"main http://127.0.0.1:{plain.server_port}/in?a=b secret=whsec_{base64.b64encode(KEY).decode()},"
                f"secure https://127.0.0.1:{secure.server_port} token=sesame,"
                f"named http://localhost:{plain.server_port}/",
            "notifications.ca_file": files[0], "notifications.attempts": "2", "notifications.retry_ms": "10"}
        super().setUpClass()

    def notify(self, arn: str = "arn:aws:sqs:::main", **rule: typing.Any) -> Json:
        rule = {"Id": "one", "QueueArn": arn, "Events": ["s3:ObjectCreated:*", "s3:ObjectRemoved:*"], **rule}
        self.alice.put_bucket_notification_configuration(
            Bucket=self.name, NotificationConfiguration={"QueueConfigurations": [rule]})
        return rule

    def put(self, key: str, size: int = 1) -> None:
        self.alice.put_object(Bucket=self.name, Key=key, Body=b"x" * size)

    def posts(self, status: int = 200) -> list[Json]:
        return [each for each in list(Receiver.posts)
                if each["record"]["s3"]["bucket"]["name"] == self.name and each["status"] == status]

    def delivered(self) -> list[tuple[str, int]]:
        """Once no change is left; without repetitions."""
        eventually(lambda: self.api(200, "GET", "/v1/consumers", bucket=self.name)[0]["consumers"][0]["lag"] == 0)
        return list(dict.fromkeys(each["what"] for each in self.posts()))

    def test_more_buckets_than_wait_in_their_partitions(self) -> None:
        names = [f"{self.name}-{number}" for number in range(24)]
        for name in names:
            self.name = name
            self.alice.create_bucket(Bucket=name)
            self.addCleanup(self.alice.put_bucket_notification_configuration, Bucket=name, NotificationConfiguration={})
            self.notify()
        for size in (1, 2):
            for name in names:
                self.alice.put_object(Bucket=name, Key="k", Body=b"x" * size)
            for name in names:
                self.name = name
                self.assertEqual(self.delivered(), [("k", 1), ("k", 2)][:size])

    def test_filters_message_and_signature(self) -> None:
        rule = self.notify(Filter={"Key": {"FilterRules": [{"Name": "prefix", "Value": "a b/"},
                                                           {"Name": "suffix", "Value": ".jpg"}]}})
        stored = self.alice.get_bucket_notification_configuration(Bucket=self.name)
        self.assertEqual(stored["QueueConfigurations"], [rule])
        for key in ("a b/ü+.jpg", "a b/c.png", "c.jpg"):
            self.put(key)
            self.alice.delete_object(Bucket=self.name, Key=key)
        self.assertEqual(self.delivered(), [("a b/ü+.jpg", 1), ("a b/ü+.jpg", 0)])
        post = self.posts()[0]
        self.assertEqual((post["path"], post["record"]["eventName"], post["record"]["s3"]["configurationId"]),
                         ("/in?a=b", "ObjectCreated:Put", "one"))
        signed = f"{post['headers']['webhook-id']}.{post['headers']['webhook-timestamp']}.".encode() + post["body"]
        self.assertEqual(post["headers"]["webhook-signature"],
                         "v1," + base64.b64encode(hmac.digest(KEY, signed, "sha256")).decode())
        self.alice.put_bucket_notification_configuration(Bucket=self.name, NotificationConfiguration={})
        self.assertEqual(self.api(200, "GET", "/v1/consumers", bucket=self.name), [{"consumers": []}])

    def test_records_are_as_amazons(self) -> None:
        self.alice.put_bucket_versioning(Bucket=self.name, VersioningConfiguration={"Status": "Enabled"})
        self.notify(Events=["s3:ObjectCreated:*", "s3:ObjectRemoved:*", "s3:ObjectTagging:*", "s3:ObjectAcl:Put"])
        this = {"Bucket": self.name, "Key": "a b/c+"}
        old = self.alice.put_object(**this, Body=b"x", ContentType="text/plain", Metadata={"my-key": "v"})["VersionId"]
        self.alice.delete_object(**this)
        self.alice.put_object_tagging(**this, VersionId=old, Tagging={"TagSet": []})
        self.alice.put_object_acl(**this, VersionId=old, ACL="private")
        self.alice.delete_object(**this, VersionId=old)
        self.delivered()
        records = [S3Model.model_validate_json(post["body"]).Records[0] for post in self.posts()]
        self.assertEqual(len({record.eventName for record in records}), 5)
        self.assertEqual({(record.s3.object.key, str(record.requestParameters.sourceIPAddress))
                          for record in records if record.s3.object}, {("a+b/c%2B", "127.0.0.1/32")})
        written = self.posts()[0]["record"]["s3"]["object"]
        self.assertEqual((written["contentType"], written["userMetadata"]),
                         ("text/plain", {"content-type": "text/plain", "X-Amz-Meta-My-Key": "v"}))

    def test_a_filter_may_be_url_encoded(self) -> None:
        self.notify(Filter={"Key": {"FilterRules": [{"Name": "prefix", "Value": "year%3D2026/my+"}]}})
        for key in ("year=2026/my dir", "year=2025/my dir"):
            self.put(key)
        self.assertEqual(self.delivered(), [("year=2026/my dir", 1)])

    def test_the_form_of_minio_over_https(self) -> None:
        self.notify("arn:minio:sqs::secure:webhook")
        self.put("k")
        self.assertEqual(self.delivered(), [("k", 1)])
        post = self.posts()[0]
        message = json.loads(post["body"])
        self.assertEqual((message["EventName"], message["Key"], post["headers"]["Authorization"]),
                         ("s3:ObjectCreated:Put", self.name + "/k", "Bearer sesame"))

    def test_an_outage_delays_messages_and_keeps_their_order(self) -> None:
        self.notify()
        Receiver.statuses["outage", 2] = 503
        for size in (1, 2, 3):
            self.put("outage", size)
        eventually(lambda: len(self.posts(503)) > 2)
        self.assertIn("has answered 503", self.admin("consumers"))
        self.assertEqual(len({each["headers"]["webhook-id"] for each in self.posts(503)}), 1)
        del Receiver.statuses["outage", 2]
        self.assertEqual(self.delivered(), [("outage", size) for size in (1, 2, 3)])

    def test_refused_messages_are_set_aside_and_can_be_sent_again(self) -> None:
        self.notify()
        Receiver.statuses.update({("refused", 1): 400, ("refused", 2): 307})
        for size in (1, 2, 3):
            self.put("refused", size)
        self.assertEqual(self.delivered(), [("refused", 3)])
        self.assertRegex(self.admin("undelivered", self.name), "answered 400\n.*redirects are not followed\n2 messages")
        self.assertEqual({each["path"] for each in self.posts(307)}, {"/in?a=b"})
        del Receiver.statuses["refused", 1]
        with self.assertRaises(subprocess.CalledProcessError) as failed:
            self.admin("undelivered", self.name, "--resend")
        self.assertIn("1 of 2 messages have failed again", failed.exception.stderr)
        self.assertEqual(self.posts()[-1]["body"], self.posts(400)[0]["body"])
        self.assertIn("1 messages discarded", self.admin("undelivered", self.name, "--discard"))
        self.assertEqual(self.admin("undelivered", self.name), "0 messages\n")

    def test_the_body_of_an_answer_does_not_matter(self) -> None:
        self.notify()
        for size in (10, 1_100_000):
            self.put("cut off", size)
        self.assertEqual(self.delivered(), [("cut off", 10), ("cut off", 1_100_000)])
        self.assertEqual(self.admin("undelivered", self.name), "0 messages\n")

    def test_only_configured_addresses_are_used(self) -> None:
        for arn in ("arn:aws:sqs:::unknown", "http://receiver.example/", "main"):
            self.assert_error("InvalidArgument", 400, self.notify, arn)
        self.assert_error("InvalidArgument", 400, self.notify, Events=["s3:ObjectCreated:Putt"])
        self.notify("arn:aws:sqs:::named")
        self.put("k")
        eventually(lambda: "notifications.private_networks" in self.admin("consumers"))
        self.assertEqual(self.posts(), [])


class TwoSites(WithRemotes):
    def test_a_new_primary_does_not_repeat_the_ids_of_the_former(self) -> None:
        server = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), Receiver))
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.shutdown)
        standby, follow = self.start_two_sites({"notifications.webhooks": f"a http://127.0.0.1:{server.server_port}"})
        self.s3.create_bucket(Bucket="switched")
        self.s3.put_bucket_notification_configuration(Bucket="switched", NotificationConfiguration={
            "QueueConfigurations": [{"QueueArn": "arn:aws:sqs:::a", "Events": ["s3:ObjectCreated:*"]}]})

        def id_of_write(s3: typing.Any, size: int) -> str:
            def ids() -> list[str]:
                return [each["headers"]["webhook-id"] for each in Receiver.posts if each["what"] == ("sites", size)]

            s3.put_object(Bucket="switched", Key="sites", Body=b"x" * size)
            wait_for("it is sent", ids)
            return ids()[0]

        first = id_of_write(self.s3, 1)
        follow()
        self.drumlin("admin", "site", "switch", world=standby)
        self.assertNotEqual(id_of_write(standby.s3(), 2), first)


if __name__ == "__main__":
    unittest.main()

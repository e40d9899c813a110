"""Settings of buckets, nodes and events in the console. The browser's steps are in js/console/settings.mjs."""

import collections.abc
import datetime
import json
import signal
import socket
import sys
import unittest

from support.api import Json, call_api, eventually
from support.console import CHROMIUM, WithConsole
from support.sessions import send
from support.tenants import WithTenants, allow, policy_of


class Settings(WithConsole, WithTenants):
    @classmethod
    def setUpClass(cls) -> None:
        # No rule of these tests matches an event, so the webhook only needs an address.
        port = cls.enterClassContext(socket.create_server(("127.0.0.1", 0))).getsockname()[1]
        cls.MORE_SETTINGS = {"lifecycle.day_ms": "100", "notifications.webhooks": f"hook http://127.0.0.1:{port}/"}
        super().setUpClass()

    def settings_of(self, bucket: str) -> Json:
        lifecycle = self.s3.get_bucket_lifecycle_configuration(Bucket=bucket)
        events = self.s3.get_bucket_notification_configuration(Bucket=bucket)
        encryption = self.s3.get_bucket_encryption(Bucket=bucket)["ServerSideEncryptionConfiguration"]
        return {"lifecycle": lifecycle["Rules"], "minimum": lifecycle["TransitionDefaultMinimumObjectSize"],
                "cors": self.s3.get_bucket_cors(Bucket=bucket)["CORSRules"], "encryption": encryption["Rules"][0],
                "queues": events.get("QueueConfigurations"), "topics": events.get("TopicConfigurations")}

    def test_the_public_switch_keeps_the_rest_of_the_policy(self) -> None:
        self.s3.create_bucket(Bucket="switched")
        self.s3.put_object(Bucket="switched", Key="k")
        policy = policy_of(
            allow("s3:GetObject", Principal="*", Resource="arn:aws:s3:::switched/open/*"),
            allow("s3:ListBucket", Effect="Deny", Principal="*", Resource="arn:aws:s3:::switched",
                  Condition={"NumericGreaterThan": {"s3:max-keys": 12345678901234567891}}))
        self.s3.put_bucket_policy(Bucket="switched", Policy=json.dumps(policy))
        self.play("publicSwitch", lambda state: self.assertEqual(
            send("GET", self.world.nodes[0].s3 + "/switched/k").status, 200 if state == "public" else 403))
        self.assertEqual(json.loads(self.s3.get_bucket_policy(Bucket="switched")["Policy"]), policy)

    def test_forms_by_keyboard(self) -> None:
        self.s3.create_bucket(Bucket="forms")
        for key in ("logs/1", "logs/2", "other"):
            self.s3.put_object(Bucket="forms", Key=key, Body=b"text")
        eventually(lambda: self.expect(200, None, "GET", "/v1/lifecycle/preview?bucket=forms&days=1")["objects"] == 3)
        self.play("newSettings")
        found = self.settings_of("forms")
        self.assertEqual(found["lifecycle"], [
            {"ID": "logs", "Filter": {"Prefix": "logs/"}, "Status": "Enabled", "Expiration": {"Days": 1}}])
        self.assertEqual(found["cors"], [{"AllowedOrigins": ["https://a.example", "https://b.example"],
                                          "AllowedMethods": ["GET", "HEAD", "PUT"], "AllowedHeaders": ["*"]}])
        self.assertEqual(found["queues"], [{
            "Id": "images", "QueueArn": "arn:aws:sqs:::hook", "Events": ["s3:ObjectCreated:*"],
            "Filter": {"Key": {"FilterRules": [{"Name": "suffix", "Value": ".jpg"}]}}}])
        self.assertEqual(found["encryption"]["ApplyServerSideEncryptionByDefault"],
                         {"SSEAlgorithm": "aws:kms", "KMSMasterKeyID": "archive"})

    def test_forms_change_only_what_was_edited(self) -> None:
        self.s3.create_bucket(Bucket="kept")
        tags = [{"Key": "a", "Value": ""}, {"Key": "b", "Value": " <&> "}]
        self.s3.put_bucket_lifecycle_configuration(
            Bucket="kept", TransitionDefaultMinimumObjectSize="varies_by_storage_class",
            LifecycleConfiguration={"Rules": [
                {"ID": "first", "Status": "Disabled", "Expiration": {"Days": 9},
                 "NoncurrentVersionExpiration": {"NoncurrentDays": 3, "NewerNoncurrentVersions": 2},
                 "Filter": {"And": {"Prefix": "two\nlines", "Tags": tags, "ObjectSizeGreaterThan": 0}}},
                {"ID": "dated", "Status": "Enabled", "Filter": {},
                 "Expiration": {"Date": datetime.datetime(2100, 1, 2, tzinfo=datetime.UTC)},
                 "AbortIncompleteMultipartUpload": {"DaysAfterInitiation": 7}},
                {"ID": "old", "Status": "Enabled", "Prefix": "", "Expiration": {"ExpiredObjectDeleteMarker": True}}]})
        cors = {"ID": "first", "AllowedOrigins": ["https://*.example"], "AllowedMethods": ["PUT", "DELETE"],
                "AllowedHeaders": ["x-a", "x-b"], "ExposeHeaders": ["ETag"], "MaxAgeSeconds": 0}
        self.s3.put_bucket_cors(Bucket="kept", CORSConfiguration={"CORSRules": [cors, {**cors, "ID": "second"}]})
        topics = {"TopicConfigurations": [{
            "Id": "first", "TopicArn": "arn:minio:sqs::hook:webhook",
            "Events": ["s3:ObjectRemoved:*", "s3:ObjectCreated:Copy", "s3:ObjectAccessed:*"],
            "Filter": {"Key": {"FilterRules": [{"Name": "prefix", "Value": "in/"}]}}}]}
        self.s3.put_bucket_notification_configuration(Bucket="kept", NotificationConfiguration=topics)
        self.s3.put_bucket_encryption(Bucket="kept", ServerSideEncryptionConfiguration={"Rules": [{
            "ApplyServerSideEncryptionByDefault": {"SSEAlgorithm": "aws:kms", "KMSMasterKeyID": "first"},
            "BucketKeyEnabled": True}]})
        wanted = repr(self.settings_of("kept")).replace("'first'", "'renamed'").replace("'dated'", "'renamed too'")

        def perform(step: str) -> None:
            if step == "compare":
                self.assertEqual(repr(self.settings_of("kept")), wanted)
            else:
                self.s3.put_bucket_cors(Bucket="kept", CORSConfiguration={"CORSRules": [cors]})

        self.play("editSettings", perform)
        self.assertEqual(self.settings_of("kept")["cors"], [cors])

    def test_a_form_does_not_overwrite_a_newer_setting(self) -> None:
        at = {"Bucket": "stale"}
        self.s3.create_bucket(**at, ObjectLockEnabledForBucket=True)

        def text(action: str, **more: str) -> str:
            return json.dumps(policy_of(allow(action, Resource="arn:aws:s3:::stale/*", **more)))

        def put_user_policy(action: str) -> None:
            self.assertLess(call_api(self.world, "PUT", "/v1/policies/stale", text(action).encode())[0], 300)

        put_user_policy("s3:PutObject")
        lock = {"ObjectLockEnabled": "Enabled", "Rule": {"DefaultRetention": {"Mode": "GOVERNANCE", "Days": 3}}}
        changes: dict[str, collections.abc.Callable[[], object]] = {
            "Add policy": lambda: self.s3.put_bucket_policy(**at, Policy=text("s3:PutObject", Principal="*")),
            "Edit policy": lambda: put_user_policy("s3:GetObject"),
            "Delete policy": lambda: self.s3.put_bucket_policy(**at, Policy=text("s3:GetObject", Principal="*")),
            "Edit encryption": lambda: self.s3.put_bucket_encryption(**at, ServerSideEncryptionConfiguration={
                "Rules": [{"ApplyServerSideEncryptionByDefault": {"SSEAlgorithm": "aws:kms"}}]}),
            "Edit default": lambda: self.s3.put_object_lock_configuration(**at, ObjectLockConfiguration=lock)}
        self.play("staleForms", lambda form: changes[form]())
        self.assertIn("s3:GetObject", self.s3.get_bucket_policy(**at)["Policy"])
        self.assertIn(b"s3:GetObject", call_api(self.world, "GET", "/v1/policies/stale")[1])
        self.assertIn("aws:kms", repr(self.s3.get_bucket_encryption(**at)))
        self.assertEqual(self.s3.get_object_lock_configuration(**at)["ObjectLockConfiguration"], lock)

    def test_policy_errors_show_their_line(self) -> None:
        self.s3.create_bucket(Bucket="lines")
        self.new_user("lines")
        self.play("policyLines")

    def test_create_bucket_leaves_an_existing_one_alone(self) -> None:
        self.s3.create_bucket(Bucket="existing", ACL="public-read")
        grants = self.s3.get_bucket_acl(Bucket="existing")["Grants"]
        self.play("createExistingBucket")
        self.assertEqual(self.s3.get_bucket_acl(Bucket="existing")["Grants"], grants)
        self.assertNotIn("Status", self.s3.get_bucket_versioning(Bucket="existing"))

    def test_users_see_only_what_they_may_do(self) -> None:
        self.s3.create_bucket(Bucket="offered")
        self.expect(201, None, "PUT", "/v1/kv/offered")
        self.assertLess(self.send(None, "PUT", "/v1/kv/offered/key", b"value")[0], 300)
        arn = "arn:aws:s3:::offered"
        user = self.new_user(
            "viewer", allow("s3:ListBucket", Resource=arn, Condition={"StringLike": {"s3:prefix": "own/*"}}),
            allow("s3:GetBucketVersioning", "s3:GetLifecycleConfiguration", "s3:*BucketCORS", Resource=arn),
            allow("kv:ListKeys", "kv:GetValue"))
        self.play("offeredSettings", access_key=user.key[0], secret_key=user.key[1])


class Operation(WithConsole):
    NODES = 3
    MORE_SETTINGS = {"cluster.shards": "8"}

    def act_on(self, index: int, step: str) -> None:
        node = self.world.nodes[index]
        if step == "kill":
            node.kill()
            self.assertTrue(node.wait_dead(30))
        elif step == "start":
            node.start()
        else:
            node.signal(signal.SIGSTOP if step == "freeze" else signal.SIGCONT)

    def setUp(self) -> None:
        for node in self.world.nodes:
            if node.pid() is None:
                node.start()
            node.signal(signal.SIGCONT)
        self.world.cluster.wait_ready()

    def test_a_node_and_its_events(self) -> None:
        self.play("nodeAndEvents", lambda step: self.act_on(2, step))

    def test_a_page_that_has_lost_its_node_says_so(self) -> None:
        self.play("pageLosesItsNode", lambda step: self.act_on(0, step))

    def test_the_servers_explanation_is_shown(self) -> None:
        def kill_majority(step: str) -> None:
            for index in (1, 2):
                self.act_on(index, step)

        self.play("serverExplains", kill_majority)


if __name__ == "__main__":
    if CHROMIUM is None:
        print("skipped: there is no Chromium; tools/deps installs it")
        sys.exit(77)
    unittest.main()

"""What clients are told of tiers and replication: events, and the state of restores in listings.

https://docs.aws.amazon.com/AmazonS3/latest/userguide/notification-how-to-event-types-and-destinations.html
https://docs.aws.amazon.com/AmazonS3/latest/API/API_RestoreStatus.html
"""

import http.server
import io
import json
import os
import subprocess
import threading
import time
import typing
import unittest

import boto3.s3.transfer
from aws_lambda_powertools.utilities.parser.models import S3Model
from support.api import Json, call_api
from support.minio import MC, MINIO, Minio, skip_without
from support.remotes import MIB, WithRemotes, keys_in, read, versioned_bucket, wait_for
from support.world import ROOT

RCLONE = os.path.join(ROOT, "build", "venv", "rclone", "bin", "rclone")
CONTENT = bytes(range(256)) * (3 * MIB // 256)
AS_AMAZON, AS_MINIO = "arn:aws:sqs:::amazon", "arn:minio:sqs::minio:webhook"


class Receiver(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    messages: typing.ClassVar[dict[tuple[str, str], bytes]] = {}  # by path and id

    def do_POST(self) -> None:
        self.messages[self.path, self.headers["webhook-id"]] = self.rfile.read(int(self.headers["Content-Length"]))
        self.send_response(200)
        self.send_header("Content-Length", "0")
        self.end_headers()

    def log_message(self, *unused: typing.Any) -> None:
        pass


class Events(WithRemotes):
    minio: Minio

    @classmethod
    def setUpClass(cls) -> None:
        cls.minio = cls.enterClassContext(Minio())
        cls.minio.s3().create_bucket(Bucket="cold")

    def setUp(self) -> None:
        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Receiver)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        Receiver.messages.clear()
        hooks = ",".join(f"{name} http://127.0.0.1:{server.server_port}/{name}" for name in ("amazon", "minio"))
        self.start(settings={"notifications.webhooks": hooks, "lifecycle.day_ms": "1000",
                             "limits.least_part_bytes": "0"})
        self.s3.create_bucket(Bucket="data")

    def notify(self, events: dict[str, list[str]]) -> Json:
        rules = [{"QueueArn": arn, "Events": names} for arn, names in events.items()]
        return dict(self.s3.put_bucket_notification_configuration(
            Bucket="data", NotificationConfiguration={"QueueConfigurations": rules}))

    def records(self, hook: str, count: int) -> list[Json]:
        """All that there are, which must be `count`."""
        def bodies() -> list[bytes]:
            return [body for (path, _), body in list(Receiver.messages.items()) if path == "/" + hook]

        wait_for(f"{hook} has {count} messages",
                 lambda: len(bodies()) >= count and self.lags()["webhook:" + hook] == 0, 30)
        self.assertEqual(len(bodies()), count, bodies())
        for body in bodies():
            S3Model.model_validate_json(body)
        return [json.loads(body)["Records"][0] for body in bodies()]

    def names(self, hook: str, count: int) -> list[str]:
        return [record["eventName"] for record in self.records(hook, count)]

    def api(self, method: str, target: str) -> Json:
        status, body = call_api(self.world, method, target)
        self.assertLess(status, 300, body)
        return json.loads(body) if body else {}

    def lags(self) -> dict[str, int]:
        consumers = self.api("GET", "/v1/consumers?bucket=data")["consumers"]
        return {f"{each['kind']}:{each['name']}": each["lag"] for each in consumers}

    def move_to_glacier(self, bodies: int) -> None:
        self.add("tier", "GLACIER", self.minio, "cold/" + self.id(), "--restore-required")
        self.s3.put_bucket_lifecycle_configuration(Bucket="data", LifecycleConfiguration={"Rules": [{
            "Status": "Enabled", "Filter": {}, "Transitions": [{"Days": 0, "StorageClass": "GLACIER"}],
            "NoncurrentVersionTransitions": [{"NoncurrentDays": 1, "StorageClass": "GLACIER"}]}]})
        wait_for("all is moved", lambda: self.remote("GLACIER").get("tier", {}).get("bodies") == bodies, 30)

    def restore(self, key: str, days: int, **more: str) -> None:
        self.s3.restore_object(Bucket="data", Key=key, RestoreRequest={"Days": days}, **more)

    def rclone_status(self) -> dict[str, bool]:
        environment = self.world.environment() | {
            "RCLONE_CONFIG": os.devnull, "RCLONE_CONFIG_D_TYPE": "s3", "RCLONE_CONFIG_D_PROVIDER": "Other",
            "RCLONE_CONFIG_D_ENV_AUTH": "true", "RCLONE_CONFIG_D_ENDPOINT": self.world.nodes[0].s3}
        done = subprocess.run([RCLONE, "backend", "restore-status", "d:data"], env=environment, capture_output=True,
                              check=True, timeout=60)
        return {each["Remote"]: each["RestoreStatus"]["IsRestoreInProgress"] for each in json.loads(done.stdout)}

    def test_an_object_that_is_written_as_glacier_moves_and_listings_show_its_restore(self) -> None:
        self.s3.put_bucket_versioning(Bucket="data", VersioningConfiguration={"Status": "Enabled"})
        old, _, _ = (self.s3.put_object(Bucket="data", Key=key, Body=CONTENT, StorageClass="GLACIER")["VersionId"]
                     for key in ("a", "a", "b"))
        self.move_to_glacier(3)
        self.refused("InvalidObjectState", self.s3.get_object, Bucket="data", Key="a")
        asking = {"Bucket": "data", "OptionalObjectAttributes": ["RestoreStatus"]}

        def listed() -> list[Json | None]:
            items = (self.s3.list_objects(**asking)["Contents"] + self.s3.list_objects_v2(**asking)["Contents"] +
                     self.s3.list_object_versions(**asking)["Versions"])
            return [each.get("RestoreStatus") for each in items]

        self.assertEqual(listed(), [None] * 7)
        self.drumlin("admin", "tier", "pause", "GLACIER")
        time.sleep(1)  # for the mover's pass to end
        self.restore("a", 1000)
        self.restore("a", 1000, VersionId=old)
        coming = {"IsRestoreInProgress": True}
        self.assertEqual(listed(), [coming, None, coming, None, coming, coming, None])
        self.assertEqual(self.rclone_status(), {"a": True})
        self.drumlin("admin", "tier", "resume", "GLACIER")
        wait_for("both are restored", lambda: coming not in listed())
        self.assertEqual([each and sorted(each) for each in listed()[4:]],
                         [["IsRestoreInProgress", "RestoreExpiryDate"]] * 2 + [None])
        self.assertEqual(self.rclone_status(), {"a": False})
        self.assertTrue(read(self.s3, "data", "a") == CONTENT)
        self.assertNotIn("RestoreStatus", self.s3.list_objects_v2(Bucket="data")["Contents"][0])
        self.restore("a", 1)
        wait_for("the restore ends", lambda: listed()[0] is None)
        self.refused("InvalidArgument", self.s3.list_objects_v2, Bucket="data", OptionalObjectAttributes=["Colour"])

    def test_a_version_in_parts_has_one_event_of_each_kind_which_only_webhooks_get(self) -> None:
        self.notify({AS_AMAZON: ["s3:LifecycleTransition", "s3:ObjectRestore:*"]})
        keys = self.world.cluster.keys
        self.minio.mc.alias("d", self.world.nodes[0].s3, keys["access_key"], keys["secret_key"])
        self.minio.mc.json("event", "add", "d/data", AS_MINIO, "--event", "ilm")
        self.api("PUT", "/v1/consumers/workers?bucket=data")
        cursor = self.api("GET", "/v1/changes?bucket=data&format=json")["next"]
        self.s3.put_object(Bucket="data", Key="before", Body=b"1")
        backup = os.path.join(self.world.directory, "backup")
        self.drumlin("backup", backup)
        self.s3.upload_fileobj(io.BytesIO(CONTENT * 4), "data", "k", Config=boto3.s3.transfer.TransferConfig(
            multipart_threshold=MIB, multipart_chunksize=5 * MIB))
        self.move_to_glacier(3)
        self.restore("k", 1000)
        moved, _, restored = self.records("amazon", 3)
        self.assertEqual(moved["lifecycleEventData"], {"transitionEventData": {"destinationStorageClass": "GLACIER"}})
        self.assertEqual(restored["glacierEventData"]["restoreEventData"]["lifecycleRestoreStorageClass"], "GLACIER")
        self.assertEqual(restored["s3"]["object"]["size"], 4 * len(CONTENT))
        self.assertTrue(read(self.s3, "data", "k") == CONTENT * 4)
        self.restore("k", 1)
        restore = ["ObjectRestore:Post", "ObjectRestore:Completed"] * 2 + ["ObjectRestore:Delete"]
        self.assertEqual(self.names("amazon", 6), ["LifecycleTransition", *restore])
        self.assertEqual(self.names("minio", 6), ["s3:" + name for name in ("ObjectTransition:Complete", *restore)])

        self.drumlin("backup", backup)
        self.assertEqual({lag for name, lag in self.lags().items() if name.startswith("backup:")}, {0})
        self.restore("k", 1)
        self.s3.delete_object(Bucket="data", Key="k")
        for answer in (self.api("POST", "/v1/consumers/workers/pull?bucket=data&format=json"),
                       self.api("GET", f"/v1/changes?bucket=data&format=json&after={cursor}")):
            self.assertEqual([each["change"] for each in answer["changes"] if each["key"] == "k"],
                             ["written", "deleted"])
        self.drumlin("backup", backup)
        other = self.start()
        self.drumlin("restore", backup, world=other)
        self.assertEqual(keys_in(other.s3(), "data"), ["before"])

    def test_replication_tells_of_failures_and_can_leave_out_kms(self) -> None:
        destination = self.start()
        versioned_bucket(destination.s3(), "copies")
        self.s3.put_bucket_versioning(Bucket="data", VersioningConfiguration={"Status": "Enabled"})
        self.add("remote", "offsite", destination, "copies")
        rules = [{"ID": prefix, "Status": "Enabled", "Priority": number, "Filter": {"Prefix": prefix},
                  "DeleteMarkerReplication": {"Status": "Disabled"},
                  "Destination": {"Bucket": "arn:aws:s3:::offsite"}} for number, prefix in enumerate("ab")]
        rules[0]["SourceSelectionCriteria"] = {"SseKmsEncryptedObjects": {"Status": "Disabled"}}
        self.s3.put_bucket_replication(Bucket="data", ReplicationConfiguration={"Role": "", "Rules": rules})
        self.notify({AS_AMAZON: ["s3:Replication:*"], AS_MINIO: ["s3:Replication:*"]})
        for key, kind in (("a-kms", "aws:kms"), ("a-aes", "AES256"), ("b-kms", "aws:kms")):
            self.s3.put_object(Bucket="data", Key=key, Body=b"1", ServerSideEncryption=kind)
        self.s3.put_object(Bucket="data", Key="b-customer", SSECustomerAlgorithm="AES256", SSECustomerKey="k" * 32)
        self.await_delivery("offsite")
        self.assertEqual(keys_in(destination.s3(), "copies"), ["a-aes", "b-kms"])
        self.assertNotIn("ReplicationStatus", self.s3.head_object(Bucket="data", Key="a-kms"))
        self.drumlin("admin", "remote", "resume", "offsite")  # which tries the failed version again
        self.await_delivery("offsite")
        failed, = self.records("amazon", 1)
        self.assertEqual((failed["eventName"], failed["s3"]["object"]["key"], failed["replicationEventData"]),
                         ("Replication:OperationFailedReplication", "b-customer",
                          {"destinationBucket": "arn:aws:s3:::offsite"}))
        self.assertEqual(sorted(self.names("minio", 3)),
                         [f"s3:Replication:Operation{end}Replication" for end in ("Completed", "Completed", "Failed")])

    def test_removed_tags_have_their_event_and_rules_for_no_event_are_refused(self) -> None:
        for events in (["s3:ObjectAccessed:*"], ["s3:ObjectTransition:Failed"]):
            self.assertIn("never send", self.refused("InvalidArgument", self.notify, events={AS_MINIO: events}))
        self.refused("InvalidArgument", self.notify, events={AS_AMAZON: ["s3:ObjectRestore:Begun"]})
        self.notify({AS_AMAZON: ["s3:Replication:OperationMissedThreshold"]})
        answer = self.notify({AS_AMAZON: ["s3:ObjectTagging:*", "s3:ObjectAccessed:*"]})
        self.assertIn("s3:ObjectAccessed:*", answer["ResponseMetadata"]["HTTPHeaders"]["x-drumlin-warning"])
        self.s3.put_object(Bucket="data", Key="k")
        self.s3.put_object_tagging(Bucket="data", Key="k", Tagging={"TagSet": [{"Key": "a", "Value": "b"}]})
        self.s3.delete_object_tagging(Bucket="data", Key="k")
        self.assertEqual(self.names("amazon", 2), ["ObjectTagging:Put", "ObjectTagging:Delete"])


if __name__ == "__main__":
    skip_without(MC, MINIO, RCLONE)
    unittest.main()

"""Bucket replication to a real MinIO, and to a second Drumlin.

https://docs.aws.amazon.com/AmazonS3/latest/userguide/replication.html
"""

import concurrent.futures
import contextlib
import datetime
import io
import json
import os
import pathlib
import random
import subprocess
import time
import unittest
import urllib.error
import urllib.request

import boto3.s3.transfer
import botocore.exceptions
from support.api import Json, call_api
from support.minio import MC, MINIO, ROOT_PASSWORD, ROOT_USER, Mc, Minio, clean_environment, skip_without
from support.remotes import FULL_SIZE, MIB, Client, WithRemotes, keys_in, read, versioned_bucket, wait_for
from support.world import World


def rule(remote: str, prefix: str = "", **more: object) -> Json:
    return {"Status": "Enabled", "Filter": {"Prefix": prefix}, "DeleteMarkerReplication": {"Status": "Enabled"},
            "Destination": {"Bucket": f"arn:aws:s3:::{remote}"}, **more}


def history(s3: Client, bucket: str, key: str) -> list[bytes]:
    """The oldest first, without delete markers."""
    versions = s3.list_object_versions(Bucket=bucket, Prefix=key).get("Versions", [])
    return [read(s3, bucket, key, VersionId=each["VersionId"]) for each in versions[::-1] if each["Key"] == key]


class WithReplication(WithRemotes):
    def replicate(self, *rules: Json, bucket: str = "source", s3: Client = None) -> None:
        (s3 or self.s3).put_bucket_replication(Bucket=bucket, ReplicationConfiguration={
            "Role": "arn:aws:iam::123456789012:role/unused", "Rules": list(rules)})

    def put(self, key: str, body: bytes = b"", **more: object) -> str:
        return self.s3.put_object(Bucket="source", Key=key, Body=body, **more)["VersionId"]

    def status(self, key: str, **more: object) -> str | None:
        return self.s3.head_object(Bucket="source", Key=key, **more).get("ReplicationStatus")

    def sent_bytes(self) -> float:
        lines = call_api(self.world, "GET", "/metrics")[1].decode().splitlines()
        return sum(float(line.split()[-1]) for line in lines if line.startswith("drumlin_remote_sent_bytes_total"))

    def check_that_appends_travel_alone(self, theirs: Client, size: int) -> None:
        key, body = "log +?\u00e4", os.urandom(size)
        self.put(key, body)

        def append(times: int) -> None:
            nonlocal body
            for _ in range(times):
                added = os.urandom(1000)
                self.put(key, added, WriteOffsetBytes=len(body))
                body += added
            wait_for("it is copied", lambda: self.status(key) == "COMPLETED")
            self.assertTrue(read(theirs, "copies", key) == body)

        append(3)
        self.assertEqual(self.sent_bytes(), len(body))
        theirs.delete_object(Bucket="copies", Key=key,
                             VersionId=theirs.head_object(Bucket="copies", Key=key)["VersionId"])
        append(1)
        self.assertEqual(self.sent_bytes(), 2 * len(body) - 1000)


class ToDrumlin(WithReplication):
    def pair(self, settings: dict[str, str] | None = None, **bucket: object) -> None:
        self.start(settings=settings)
        self.other = self.start()
        self.theirs = self.other.s3()
        versioned_bucket(self.s3, "source", **bucket)
        versioned_bucket(self.theirs, "copies", **bucket)
        self.add("remote", "far", self.other, "copies")

    def pair_in_two_directions(self) -> None:
        self.pair()
        self.replicate(rule("far"))
        keys = self.world.cluster.keys
        self.drumlin("admin", "remote", "add", "back", self.world.nodes[0].s3 + "/source",
                     f"--access-key={keys['access_key']}", f"--secret-key={keys['secret_key']}", world=self.other)
        self.replicate(rule("back"), bucket="copies", s3=self.theirs)

    def resync(self, world: World | None = None) -> None:
        source = world or self.world
        self.assertEqual(call_api(source, "PUT", "/v1/s3/source?replication-reset")[0], 200)

        def has_ended() -> bool:
            status = call_api(source, "GET", "/v1/s3/source?replication-reset-status")[1]
            return 0 < status.count(b"Completed") == status.count(b"arn:")

        wait_for("the resync ends at all destinations", has_ended)

    def test_filters_markers_and_existing_objects(self) -> None:
        self.pair()
        self.put("logs/old")
        self.put("docs/old", b"1")
        tagged = {"And": {"Prefix": "tagged/", "Tags": [{"Key": "copy", "Value": "yes"}]}}
        rules = [rule("far", "docs/", ID="docs", Priority=1, ExistingObjectReplication={"Status": "Enabled"}),
                 rule("copies", "logs/", ID="logs", Priority=2, DeleteMarkerReplication={"Status": "Disabled"}),
                 rule("far", ID="tags", Priority=3, Filter=tagged)]
        self.replicate(*rules)
        self.assertEqual(self.s3.get_bucket_replication(Bucket="source")["ReplicationConfiguration"]["Rules"], rules)
        self.put("docs/old", b"2", Metadata={"note": "n"}, ContentType="text/plain", ServerSideEncryption="AES256")
        for key in ("docs/gone", "logs/stays", "other", "tagged/no", "tagged/later", "docs/a+b ü%20?#"):
            self.put(key)
        self.put("tagged/yes", Tagging="copy=yes&more=a%20b")
        for key in ("docs/gone", "logs/stays"):
            self.s3.delete_object(Bucket="source", Key=key)
        self.s3.put_object_tagging(Bucket="source", Key="tagged/later", Tagging={"TagSet": tagged["And"]["Tags"]})
        self.await_delivery("far")
        self.assertEqual(keys_in(self.theirs, "copies"),
                         ["docs/a+b ü%20?#", "docs/old", "logs/stays", "tagged/later", "tagged/yes"])
        self.assertEqual(history(self.theirs, "copies", "docs/old"), [b"1", b"2"])
        head = self.theirs.head_object(Bucket="copies", Key="docs/old")
        names = ("ReplicationStatus", "Metadata", "ContentType", "ServerSideEncryption")
        self.assertEqual([head[name] for name in names], ["REPLICA", {"note": "n"}, "text/plain", "AES256"])
        self.assertEqual([self.status(key) for key in ("docs/old", "logs/old", "other")], ["COMPLETED", None, None])
        self.assertEqual(len(self.theirs.get_object_tagging(Bucket="copies", Key="tagged/yes")["TagSet"]), 2)
        self.s3.delete_bucket_replication(Bucket="source")
        self.assertIsNone(self.status("docs/old"))
        self.drumlin("admin", "remote", "remove", "far")

    def test_only_the_appended_bytes_are_sent(self) -> None:
        self.pair()
        self.replicate(rule("far"))
        self.check_that_appends_travel_alone(self.theirs, 65 * MIB + 1)

    def test_tags_and_locks_follow_without_a_new_version(self) -> None:
        self.pair(ObjectLockEnabledForBucket=True)
        self.replicate(rule("far"))
        until = datetime.datetime(2099, 1, 1, tzinfo=datetime.UTC)
        first = self.put("k", b"1", ObjectLockMode="GOVERNANCE", ObjectLockRetainUntilDate=until)
        self.put("k", b"2")
        self.await_delivery("far")
        old = {"Bucket": "source", "Key": "k", "VersionId": first}
        self.drumlin("admin", "remote", "pause", "far")
        self.s3.put_object_tagging(**old, Tagging={"TagSet": [{"Key": "a", "Value": "b"}]})
        self.s3.put_object_legal_hold(**old, LegalHold={"Status": "ON"})
        self.s3.put_object_retention(**old, Retention={"Mode": "GOVERNANCE", "RetainUntilDate": until.replace(2098)},
                                     BypassGovernanceRetention=True)
        self.assertEqual((self.status("k", VersionId=first), self.status("k")), ("PENDING", "COMPLETED"))
        self.drumlin("admin", "remote", "resume", "far")
        self.await_delivery("far")
        _, copy = self.theirs.list_object_versions(Bucket="copies")["Versions"]
        head = self.theirs.head_object(Bucket="copies", Key="k", VersionId=copy["VersionId"])
        self.assertEqual((head["ObjectLockLegalHoldStatus"], head["ObjectLockRetainUntilDate"].year, head["TagCount"]),
                         ("ON", 2098, 1))

    def test_a_lock_change_reaches_all_copies_of_a_version(self) -> None:
        self.pair({"lifecycle.day_ms": "3600000"}, ObjectLockEnabledForBucket=True)
        self.theirs.put_bucket_policy(Bucket="copies", Policy=json.dumps({"Version": "2012-10-17", "Statement": [
            {"Effect": "Deny", "Principal": "*", "Action": "s3:PutObject", "Resource": "arn:aws:s3:::copies/*",
             "Condition": {"StringEquals": {"s3:RequestObjectTag/late": "yes"}}}]}))
        self.replicate(rule("far"))
        first = self.put("k", b"1", Tagging="late=yes")
        self.put("k", b"2", ObjectLockLegalHoldStatus="ON")
        self.await_delivery("far")

        def holds() -> list[bool]:
            self.await_delivery("far")
            heads = [self.theirs.head_object(Bucket="copies", Key="k", VersionId=each["VersionId"])
                     for each in self.theirs.list_object_versions(Bucket="copies")["Versions"]]
            return [each.get("ObjectLockLegalHoldStatus") == "ON" for each in heads]

        # The second version is copied again, above the first, while its hold changes.
        self.drumlin("admin", "remote", "pause", "far")
        self.s3.delete_object_tagging(Bucket="source", Key="k", VersionId=first)
        self.s3.put_object_legal_hold(Bucket="source", Key="k", LegalHold={"Status": "OFF"})
        self.drumlin("admin", "remote", "resume", "far")
        wait_for("it is sent again", lambda: history(self.theirs, "copies", "k") == [b"2", b"1", b"2"])
        self.assertEqual(holds(), [False, False, False])
        self.s3.put_object_legal_hold(Bucket="source", Key="k", LegalHold={"Status": "ON"})
        self.assertEqual((holds(), self.status("k")), ([True, False, True], "COMPLETED"))

    def test_governance_becomes_compliance_at_the_destination(self) -> None:
        self.pair(ObjectLockEnabledForBucket=True)
        self.replicate(rule("far"))
        until = datetime.datetime(2099, 1, 1, tzinfo=datetime.UTC)
        self.put("k", ObjectLockMode="GOVERNANCE", ObjectLockRetainUntilDate=until)
        self.await_delivery("far")
        self.s3.put_object_retention(Bucket="source", Key="k", BypassGovernanceRetention=True,
                                     Retention={"Mode": "COMPLIANCE", "RetainUntilDate": until})
        self.await_delivery("far")
        self.assertEqual((self.status("k"), self.theirs.head_object(Bucket="copies", Key="k")["ObjectLockMode"]),
                         ("COMPLETED", "COMPLIANCE"))

    def test_tags_and_a_resync_leave_the_destinations_own_lock(self) -> None:
        self.pair(ObjectLockEnabledForBucket=True)
        self.replicate(rule("far"))
        until = datetime.datetime(2090, 1, 1, tzinfo=datetime.UTC)
        self.put("k", ObjectLockMode="GOVERNANCE", ObjectLockRetainUntilDate=until)
        self.await_delivery("far")
        ours, copy = {"Bucket": "source", "Key": "k"}, {"Bucket": "copies", "Key": "k"}

        def their_lock() -> tuple[str, int]:
            self.await_delivery("far")
            head = self.theirs.head_object(**copy)
            return head["ObjectLockLegalHoldStatus"], head["ObjectLockRetainUntilDate"].year

        longer = {"Mode": "GOVERNANCE", "RetainUntilDate": until.replace(2099)}
        self.theirs.put_object_legal_hold(**copy, LegalHold={"Status": "ON"})
        self.theirs.put_object_retention(**copy, Retention=longer)
        self.s3.put_object_tagging(**ours, Tagging={"TagSet": [{"Key": "a", "Value": "b"}]})
        self.assertEqual(their_lock(), ("ON", 2099))
        self.resync()
        self.assertEqual(their_lock(), ("ON", 2099))
        self.s3.put_object_retention(**ours, Retention=longer)
        self.assertEqual(their_lock(), ("ON", 2099))
        self.s3.put_object_legal_hold(**ours, LegalHold={"Status": "OFF"})
        self.assertEqual(their_lock(), ("OFF", 2099))

    def test_a_hold_is_released_by_keys_that_cannot_read_it(self) -> None:
        self.pair(ObjectLockEnabledForBucket=True)
        self.replicate(rule("far"))
        self.put("k", ObjectLockLegalHoldStatus="ON")
        self.await_delivery("far")
        self.theirs.put_bucket_policy(Bucket="copies", Policy=json.dumps({"Version": "2012-10-17", "Statement": [
            {"Effect": "Deny", "Principal": "*", "Action": "s3:GetObjectLegalHold",
             "Resource": "arn:aws:s3:::copies/*"}]}))
        self.assertNotIn("ObjectLockLegalHoldStatus", self.theirs.head_object(Bucket="copies", Key="k"))
        self.s3.put_object_legal_hold(Bucket="source", Key="k", LegalHold={"Status": "OFF"})
        self.await_delivery("far")
        self.theirs.delete_bucket_policy(Bucket="copies")
        self.assertEqual(self.theirs.head_object(Bucket="copies", Key="k")["ObjectLockLegalHoldStatus"], "OFF")

    def test_a_released_hold_needs_no_locks_at_the_destination(self) -> None:
        self.pair(ObjectLockEnabledForBucket=True)
        versioned_bucket(self.theirs, "plain")
        self.add("remote", "plain", self.other, "plain")
        self.replicate(rule("plain"))
        self.put("k")
        self.await_delivery("plain")
        self.s3.put_object_legal_hold(Bucket="source", Key="k", LegalHold={"Status": "OFF"})
        self.await_delivery("plain")
        self.assertEqual(self.status("k"), "COMPLETED")
        self.s3.put_object_legal_hold(Bucket="source", Key="k", LegalHold={"Status": "ON"})
        wait_for("the hold is refused", lambda: self.status("k") == "FAILED")
        self.s3.put_object_legal_hold(Bucket="source", Key="k", LegalHold={"Status": "OFF"})
        self.drumlin("admin", "remote", "resume", "plain")
        wait_for("the copy is as the version", lambda: self.status("k") == "COMPLETED", 30)

    def test_a_tiers_bucket_is_recognised_under_another_address(self) -> None:
        self.pair({"notifications.private_networks": "127.0.0.0/8,::1/128"})
        self.theirs.create_bucket(Bucket="cold")
        keys = [f"--{name.replace('_', '-')}={self.other.cluster.keys[name]}" for name in ("access_key", "secret_key")]
        alias = self.other.nodes[0].s3.replace("127.0.0.1", "localhost")
        self.add("tier", "COLD", self.other, "cold/bodies")
        self.assertIn("cannot share", self.drumlin("admin", "remote", "add", "same", alias + "/cold", *keys, code=1))
        self.drumlin("admin", "tier", "remove", "COLD")
        self.theirs.create_bucket(Bucket="used")
        self.add("remote", "first", self.other, "used")
        self.assertIn("cannot share", self.drumlin("admin", "tier", "add", "LATE", alias + "/used", *keys, code=1))
        self.assertEqual(keys_in(self.theirs, "cold") + keys_in(self.theirs, "used"), [])
        third = self.start()
        third.s3().create_bucket(Bucket="used")
        self.add("tier", "LATE", third, "used")

    def test_a_write_that_the_other_side_has_yet_to_send_is_not_covered(self) -> None:
        self.pair_in_two_directions()
        self.drumlin("admin", "remote", "pause", "back", world=self.other)
        self.put("k", b"old")
        self.await_delivery("far")
        self.theirs.put_object(Bucket="copies", Key="k", Body=b"new")
        self.resync()
        self.drumlin("admin", "remote", "resume", "back", world=self.other)
        wait_for("it comes", lambda: read(self.s3, "source", "k") == b"new")
        self.assertEqual(history(self.theirs, "copies", "k"), [b"old", b"new"])

    def test_two_directions_make_no_loop(self) -> None:
        self.pair_in_two_directions()
        self.put("here")
        self.theirs.put_object(Bucket="copies", Key="there")
        wait_for("the other's object comes", lambda: keys_in(self.s3, "source") == ["here", "there"])
        self.s3.delete_object(Bucket="source", Key="here")
        # These are new objects, and no replicas.
        self.s3.copy_object(Bucket="source", Key="copy", CopySource="source/there")
        self.s3.put_object(Bucket="source", Key="there", Body=b"more", WriteOffsetBytes=0)
        for _ in range(2):
            self.await_delivery("far")
            wait_for("both rest", lambda: self.remote("back", self.other)["backlog"] == 0)
        self.assertEqual((self.status("copy"), self.status("there")), ("COMPLETED", "COMPLETED"))
        for s3, bucket in ((self.s3, "source"), (self.theirs, "copies")):
            listed = s3.list_object_versions(Bucket=bucket)
            self.assertEqual((len(listed["Versions"]), len(listed["DeleteMarkers"])), (4, 1))

        # A resync must not bring back what the other side has deleted.
        self.theirs.delete_object(Bucket="copies", Key="copy")
        wait_for("its marker comes", lambda: keys_in(self.s3, "source") == ["there"])
        self.resync()
        self.assertEqual(keys_in(self.theirs, "copies"), ["there"])

    def test_the_holder_of_a_presigned_url_cannot_mark_a_replica(self) -> None:
        self.pair()
        self.replicate(rule("far"))
        url = self.s3.generate_presigned_url("put_object", {"Bucket": "source", "Key": "k"})
        with self.assertRaises(urllib.error.HTTPError) as caught:
            urllib.request.urlopen(urllib.request.Request(url, None, {"x-amz-drumlin-replica": "true"}, method="PUT"))
        self.assertEqual(caught.exception.code, 403)
        urllib.request.urlopen(urllib.request.Request(url, None, {"x-drumlin-replica": "true"}, method="PUT")).close()
        self.await_delivery("far")
        self.assertEqual(self.status("k"), "COMPLETED")

    def test_what_failed_at_the_other_site_is_copied_after_a_switch_back(self) -> None:
        standby, follow = self.start_two_sites()
        other = self.start()
        versioned_bucket(self.s3, "source")
        versioned_bucket(other.s3(), "copies")
        self.add("remote", "far", other, "copies")
        self.replicate(rule("far"))
        self.await_delivery("far")
        follow()
        self.drumlin("admin", "site", "switch", world=standby)
        other.s3().put_bucket_policy(Bucket="copies", Policy=json.dumps({"Version": "2012-10-17", "Statement": [
            {"Effect": "Deny", "Principal": "*", "Action": "s3:PutObject", "Resource": "arn:aws:s3:::copies/*"}]}))
        standby.s3().put_object(Bucket="source", Key="k")
        wait_for("it fails", lambda: self.remote("far", standby).get("failed"))
        other.s3().delete_bucket_policy(Bucket="copies")
        self.drumlin("admin", "site", "switch")
        wait_for("it is copied", lambda: self.status("k") == "COMPLETED")

    def test_a_refused_version_fails_alone_and_keeps_its_place(self) -> None:
        self.pair({"lifecycle.day_ms": "3600000"})
        self.theirs.put_bucket_policy(Bucket="copies", Policy=json.dumps({"Version": "2012-10-17", "Statement": [
            {"Effect": "Deny", "Principal": "*", "Action": "s3:PutObject", "Resource": "arn:aws:s3:::copies/*",
             "Condition": {"StringEquals": {"s3:RequestObjectTag/secret": "yes"}}}]}))
        self.replicate(rule("far"))
        first = self.put("k", b"1", Tagging="secret=yes")
        self.put("k", b"2")
        self.await_delivery("far")
        self.assertEqual((self.status("k", VersionId=first), self.status("k")), ("FAILED", "COMPLETED"))
        self.assertRegex(self.drumlin("admin", "remote", "list"), "source/k: .* 403 AccessDenied")
        self.theirs.delete_bucket_policy(Bucket="copies")
        self.drumlin("admin", "remote", "resume", "far")
        wait_for("it is sent again", lambda: history(self.theirs, "copies", "k") == [b"2", b"1", b"2"])
        wait_for("the error is gone", lambda: self.remote("far")["state"] == "ok")

    def test_a_full_destination_fails_nothing_and_lifecycle_waits(self) -> None:
        self.pair({"lifecycle.day_ms": "500"})
        self.drumlin("admin", "quota", "set", "--bucket", "copies", "--bytes", "1", world=self.other)
        self.replicate(rule("far"))
        self.s3.put_bucket_lifecycle_configuration(Bucket="source", LifecycleConfiguration={"Rules": [
            {"Status": "Enabled", "Filter": {}, "Expiration": {"Days": 1},
             "NoncurrentVersionExpiration": {"NoncurrentDays": 1}}]})
        self.put("k", b"first")
        self.put("k", b"second")
        wait_for("status names the cause", lambda: "QuotaExceeded" in self.remote("far").get("error", ""))
        time.sleep(3)  # six days
        self.assertEqual((self.status("k"), history(self.s3, "source", "k")), ("PENDING", [b"first", b"second"]))
        self.drumlin("admin", "quota", "remove", "--bucket", "copies", world=self.other)
        wait_for("both expire", lambda: not self.s3.list_object_versions(Bucket="source").get("Versions"))
        self.await_delivery("far")
        self.assertEqual((keys_in(self.theirs, "copies"), history(self.theirs, "copies", "k")),
                         (["k"], [b"first", b"second"]))

    def test_a_resync_does_not_cover_a_version_that_has_expired_here(self) -> None:
        self.pair({"lifecycle.day_ms": "500"})
        self.theirs.create_bucket(Bucket="plain")
        self.add("remote", "flat", self.other, "plain")
        self.replicate(rule("far", Priority=1), rule("flat", Priority=2))
        self.put("k", b"old")
        self.put("k", b"newer", Tagging="keep=no")
        self.s3.put_bucket_lifecycle_configuration(Bucket="source", LifecycleConfiguration={"Rules": [
            {"Status": "Enabled", "Filter": {"Tag": {"Key": "keep", "Value": "no"}}, "Expiration": {"Days": 1},
             "NoncurrentVersionExpiration": {"NoncurrentDays": 1}}]})
        wait_for("it expires", lambda: len(self.s3.list_object_versions(Bucket="source")["Versions"]) == 1)
        self.resync()
        self.assertEqual([read(self.theirs, bucket, "k") for bucket in ("copies", "plain")], [b"newer", b"newer"])

    def test_after_a_restore_a_marker_of_a_lifecycle_rule_is_still_not_copied(self) -> None:
        self.pair({"lifecycle.day_ms": "500"})
        self.theirs.create_bucket(Bucket="plain")
        self.add("remote", "flat", self.other, "plain")
        self.replicate(rule("flat", ExistingObjectReplication={"Status": "Enabled"}))
        self.put("expired", Tagging="keep=no")
        self.s3.put_bucket_lifecycle_configuration(Bucket="source", LifecycleConfiguration={"Rules": [
            {"Status": "Enabled", "Filter": {"Tag": {"Key": "keep", "Value": "no"}}, "Expiration": {"Days": 1},
             "NoncurrentVersionExpiration": {"NoncurrentDays": 1}}]})
        wait_for("it expires", lambda: "Versions" not in self.s3.list_object_versions(Bucket="source"))
        self.put("last")
        backup = os.path.join(self.world.directory, "backup")
        self.drumlin("backup", backup)
        restored = self.start()
        self.drumlin("restore", backup, world=restored)
        self.assertEqual(len(restored.s3().list_object_versions(Bucket="source")["DeleteMarkers"]), 1)
        self.drumlin("admin", "remote", "resume", "flat", world=restored)
        self.resync(restored)
        self.assertEqual(keys_in(self.theirs, "plain"), ["expired", "last"])

    def test_a_restored_key_with_more_versions_than_a_page(self) -> None:
        self.start()
        other = self.start()
        theirs = other.s3()
        for bucket in ("source", "copies"):
            versioned_bucket(theirs, bucket)
        for _ in range(400):
            theirs.put_object(Bucket="source", Key="k", Body=b"old")
        backup = os.path.join(other.directory, "backup")
        self.drumlin("backup", backup, world=other)
        self.drumlin("restore", backup, "--bucket", "source")
        self.add("remote", "far", other, "copies")
        rules = (b"<ReplicationConfiguration><Rule><Status>Enabled</Status><DeleteReplication><Status>Enabled</Status>"
                 b"</DeleteReplication><Destination><Bucket>arn:aws:s3:::far</Bucket></Destination></Rule>"
                 b"</ReplicationConfiguration>")
        self.assertEqual(call_api(self.world, "PUT", "/v1/s3/source?replication", rules)[0], 200)
        self.await_delivery("far")  # the first scan would hide a fault
        first = self.put("k", b"first")
        wait_for("it is copied", lambda: self.status("k") == "COMPLETED", 20)
        for _ in range(105):
            self.put("k", b"later")
        self.await_delivery("far")
        self.s3.delete_object(Bucket="source", Key="k", VersionId=first)
        self.await_delivery("far")
        self.assertEqual(history(theirs, "copies", "k"), [b"later"] * 105)

    def test_metadata_that_is_replaced_without_rules_is_copied_later(self) -> None:
        self.pair()
        for note, more in (("old", {"value": "1"}), ("new", {})):
            write = {"bucket": "source", "key": "k", "metadata": {"note": note}, **more}
            self.s3.put_bucket_versioning(Bucket="source", VersioningConfiguration={"Status": "Suspended"})
            status, said = call_api(self.world, "POST", "/v1/transactions", json.dumps({"writes": [write]}).encode())
            self.assertEqual(status, 200, said)
            self.s3.put_bucket_versioning(Bucket="source", VersioningConfiguration={"Status": "Enabled"})
            self.replicate(rule("far", ExistingObjectReplication={"Status": "Enabled"}))
            wait_for("it is copied", lambda: self.status("k") == "COMPLETED")
            self.assertEqual(self.theirs.head_object(Bucket="copies", Key="k")["Metadata"], {"note": note})
            self.s3.delete_bucket_replication(Bucket="source")

    def test_refusals_and_rights(self) -> None:
        self.pair()
        self.s3.create_bucket(Bucket="plain")
        self.refused("InvalidRequest", lambda: self.replicate(rule("far"), bucket="plain"))
        self.refused("InvalidArgument", lambda: self.replicate(rule("unknown")))
        self.refused("InvalidRequest", lambda: self.replicate(rule("far", Priority=1), rule("far", "a", Priority=1)))
        timed = {"Bucket": "arn:aws:s3:::far", "ReplicationTime": {"Status": "Enabled", "Time": {"Minutes": 15}}}
        self.refused("NotImplemented", lambda: self.replicate(rule("far", Destination=timed)))
        sent_back = {"ReplicaModifications": {"Status": "Enabled"}}
        self.refused("NotImplemented", lambda: self.replicate(rule("far", SourceSelectionCriteria=sent_back)))
        self.replicate(rule("far"))
        self.refused("InvalidBucketState", self.s3.put_bucket_versioning, Bucket="source",
                     VersioningConfiguration={"Status": "Suspended"})
        self.drumlin("admin", "tenants", "create", "acme")
        alice, bob = self.user("acme/alice"), self.user("bob")
        for s3, bucket in ((alice, "alices"), (bob, "bobs")):
            versioned_bucket(s3, bucket)
        self.refused("InvalidArgument", lambda: self.replicate(rule("far"), bucket="alices", s3=alice))
        self.drumlin("admin", "remote", "set", "far", "--tenant", "acme")
        self.replicate(rule("far"), bucket="alices", s3=alice)
        self.refused("InvalidArgument", lambda: self.replicate(rule("far"), bucket="bobs", s3=bob))
        self.assertIn("secret again", self.drumlin("admin", "remote", "set", "far", "http://127.0.0.1:1", code=1))
        self.assertIn("cannot change", self.drumlin("admin", "remote", "set", "far", "--bucket", "other", code=1))
        self.assertIn("NoSuchBucket", self.add("remote", "typo", self.other, "copys", code=1))
        self.assertIn("cannot share", self.add("tier", "COLD", self.other, "copies/cold", "--no-check", code=1))
        self.assertIn("is no tier", self.drumlin("admin", "tier", "pause", "far", code=1))
        self.assertIn("takes writes", self.drumlin("admin", "remote", "check", "far"))
        self.assertIn("exists", self.add("remote", "far", self.other, "copies", code=1))

    def test_a_rule_needs_the_right_to_read_what_it_copies(self) -> None:
        self.pair()
        self.drumlin("admin", "remote", "set", "far", "--tenant", "default")
        bob = self.user("bob")

        def reads(effect: str, keys: str, **more: object) -> Json:
            return {"Effect": effect, "Principal": {"AWS": "arn:aws:iam:::user/bob"},
                    "Action": ["s3:GetObject", "s3:GetObjectVersion"], "Resource": f"arn:aws:s3:::source/{keys}",
                    **more}

        def replicate_with(statements: list[Json]) -> None:
            sets = reads("Allow", "", Action="s3:PutReplicationConfiguration", Resource="arn:aws:s3:::source")
            self.s3.put_bucket_policy(Bucket="source", Policy=json.dumps({"Statement": [sets, *statements]}))
            self.replicate(rule("far", "docs/"), s3=bob)

        everything = reads("Allow", "*")
        tagged = {"StringEquals": {"s3:ExistingObjectTag/kind": "a"}}
        elsewhere = {"IpAddress": {"aws:SourceIp": "192.0.2.0/24"}}
        replicate_with([reads("Allow", "docs/*")])
        replicate_with([everything, reads("Deny", "logs/*"), reads("Deny", "*", Condition=elsewhere)])
        for statements in ([], [reads("Allow", "docs/a*")], [reads("Allow", "*", Action="s3:GetObject")],
                           [reads("Allow", "*", Condition=tagged)], [reads("Allow", "*", Condition=elsewhere)],
                           [everything, reads("Deny", "*.key")], [everything, reads("Deny", "*", Condition=tagged)]):
            with self.subTest(statements):
                self.refused("AccessDenied", replicate_with, statements=statements)
        bob.delete_bucket_replication(Bucket="source")

    def test_a_new_tenant_inherits_no_remote_by_its_name(self) -> None:
        self.pair()
        self.drumlin("admin", "tenants", "create", "acme")
        self.drumlin("admin", "remote", "set", "far", "--tenant", "acme")
        self.assertIn("remote far", self.drumlin("admin", "tenants", "delete", "acme", code=1))
        self.drumlin("admin", "remote", "set", "far", "--tenant", "default")
        self.drumlin("admin", "tenants", "delete", "acme")
        self.drumlin("admin", "tenants", "create", "acme")
        alice = self.user("acme/alice")
        versioned_bucket(alice, "alices")
        self.refused("InvalidArgument", lambda: self.replicate(rule("far"), bucket="alices", s3=alice))

    def test_the_declared_setup(self) -> None:
        self.pair()
        keys = self.other.cluster.keys
        file = pathlib.Path(self.world.directory, "setup.toml")
        file.write_text(f"""
[remotes.declared]
kind = "bucket"
urls = ["{self.other.nodes[0].s3}"]
bucket = "copies"
user = "{keys['access_key']}"
secret = "{keys['secret_key']}"
bytes_per_s = "10MiB"
[buckets.source]
versioning = true
replication.Rule = [{{ Status = "Enabled", Destination.Bucket = "arn:aws:s3:::declared" }}]
""")
        self.assertIn("create remote declared", self.drumlin("admin", "apply", str(file)))
        self.assertNotRegex(self.drumlin("admin", "apply", str(file)), "remote|replication")
        self.put("k")
        self.await_delivery("declared")
        self.assertEqual(keys_in(self.theirs, "copies"), ["k"])


class ToMinio(WithReplication):
    def setUp(self) -> None:
        self.minio = self.enterContext(Minio())
        self.theirs = self.minio.s3()
        versioned_bucket(self.theirs, "copies")

    def mc(self) -> Mc:
        keys = self.world.cluster.keys
        self.minio.mc.alias("d", self.world.nodes[0].s3, keys["access_key"], keys["secret_key"])
        return self.minio.mc

    def test_mc_replicate(self) -> None:
        self.start()
        versioned_bucket(self.s3, "source")
        self.put("old", b"1")
        mc, far = self.mc(), f"http://{ROOT_USER}:{ROOT_PASSWORD}@127.0.0.1:{self.minio.port}/copies"
        self.assertIn("--sync", mc.run("replicate", "add", "d/source", "--remote-bucket", far, "--sync").stderr)
        mc.json("replicate", "add", "d/source", "--remote-bucket", far, "--id", "all", "--priority", "1")
        [listed] = mc.json("replicate", "ls", "d/source")
        arn = listed["rule"]["Destination"]["Bucket"]
        name = arn.split(":")[4]
        self.assertIn(f"127.0.0.1:{self.minio.port}/copies", mc.run("replicate", "ls", "d/source").stdout)
        second = self.put("old", b"2")
        self.put("lost", b"3")
        self.await_delivery(name)
        self.s3.delete_object(Bucket="source", Key="old", VersionId=second)
        self.await_delivery(name)
        self.assertEqual(history(self.theirs, "copies", "old"), [b"1"])
        [status] = mc.json("replicate", "status", "d/source")
        self.assertEqual(status["replicationstats"]["currStats"]["replicationCount"], 3)
        self.assertIn("3 objects", mc.run("replicate", "status", "d/source").stdout)

        mc.json("rm", "--force", "--versions", "s/copies/lost")
        mc.json("replicate", "resync", "start", "d/source", "--remote-bucket", arn)
        wait_for("the resync ends", lambda: "Completed" in mc.run("replicate", "resync", "status", "d/source").stdout)
        self.assertEqual([history(self.theirs, "copies", key) for key in ("old", "lost")], [[b"1"], [b"3"]])

        mc.json("replicate", "update", "d/source", "--id", "all", "--remote-bucket", far, "--bandwidth", "8M")
        self.assertEqual(self.remote(name)["settings"]["bytes_per_s"], 8_000_000)
        mc.json("replicate", "update", "d/source", "--id", "all", "--state", "disable")
        self.assertIsNone(self.status("old"))
        mc.json("replicate", "rm", "d/source", "--all", "--force")
        self.refused("ReplicationConfigurationNotFoundError", self.s3.get_bucket_replication, Bucket="source")

    def test_only_the_appended_bytes_are_sent(self) -> None:
        self.start()
        versioned_bucket(self.s3, "source")
        far = f"http://{ROOT_USER}:{ROOT_PASSWORD}@127.0.0.1:{self.minio.port}/copies"
        self.mc().json("replicate", "add", "d/source", "--remote-bucket", far)
        self.check_that_appends_travel_alone(self.theirs, 5 * MIB)

    def test_a_destination_without_versions_shows_the_current_one(self) -> None:
        self.start()
        versioned_bucket(self.s3, "source")
        self.theirs.create_bucket(Bucket="plain")
        far = f"http://{ROOT_USER}:{ROOT_PASSWORD}@127.0.0.1:{self.minio.port}/plain"
        self.mc().json("replicate", "add", "d/source", "--remote-bucket", far)
        name = json.loads(call_api(self.world, "GET", "/v1/remotes")[1])["remotes"][0]["name"]
        versions = [self.put("k", b"1"), self.put("k", b"2")]
        versions.append(self.s3.delete_object(Bucket="source", Key="k")["VersionId"])
        for expected in (None, b"2", b"1", None):
            self.await_delivery(name)
            self.assertEqual(read(self.theirs, "plain", "k") if keys_in(self.theirs, "plain") else None, expected)
            if versions:
                self.s3.delete_object(Bucket="source", Key="k", VersionId=versions.pop())

    def change_keys(self, writer: int, count: int) -> None:
        chance, s3 = random.Random(writer), self.world.s3(retries=10)
        for _ in range(count):
            key = f"folder {writer}/{chance.randrange(count // 3)}"
            with contextlib.suppress(botocore.exceptions.ClientError):  # then it may or may not have happened
                if chance.random() < 0.15:
                    s3.delete_object(Bucket="source", Key=key)
                else:
                    s3.put_object(Bucket="source", Key=key, Body=chance.randbytes(chance.choice([0, 100, 100, 20_000])))

    def rclone_check(self, url: str, user: str, secret: str) -> None:
        def place(url: str, user: str, secret: str, bucket: str) -> str:
            return f":s3,provider=Other,endpoint='{url}',access_key_id={user},secret_access_key='{secret}':{bucket}"

        keys = self.world.cluster.keys
        ours = place(self.world.nodes[0].s3, keys["access_key"], keys["secret_key"], "source")
        done = subprocess.run(["rclone", "check", "--download", "--config", "/dev/null", ours,
                               place(url, user, secret, "copies")], env=clean_environment(), capture_output=True,
                              text=True, timeout=300, check=False)
        self.assertEqual(done.returncode, 0, done.stderr[-3000:])
        self.assertIn(" 0 differences found", done.stderr)

    def test_two_destinations_under_kills_and_after_a_long_outage(self) -> None:
        self.start(3, {"changes.consumer_bytes": "4096", "timers.leftovers_ms": "300"})
        other: World = self.start()
        versioned_bucket(self.s3, "source")
        versioned_bucket(other.s3(), "copies")
        self.add("remote", "minio", self.minio, "copies")
        self.add("remote", "drumlin", other, "copies")
        self.replicate(rule("minio"), rule("drumlin"))
        count = 2000 if FULL_SIZE else 200

        def change() -> None:
            with concurrent.futures.ThreadPoolExecutor(4) as pool:
                list(pool.map(lambda writer: self.change_keys(writer + random.randrange(2) * 4, count), range(4)))

        def kill_minio() -> None:
            assert self.minio.process is not None
            self.minio.process.kill()
            self.minio.process.wait()
            self.minio.start()

        nodes = self.world.nodes
        self.s3.upload_fileobj(io.BytesIO(os.urandom(21 * MIB)), "source", "in parts",
                               Config=boto3.s3.transfer.TransferConfig(multipart_chunksize=8 * MIB))
        self.under_faults(change, lambda: self.kill_and_start(nodes[1]), kill_minio,
                          lambda: self.kill_and_start(nodes[2]), lambda: self.kill_and_start(other.nodes[0]))
        self.minio.stop()
        other.nodes[0].kill()
        change()
        self.put("last")
        self.assertEqual(self.status("last"), "PENDING")
        time.sleep(3)  # for the leaders to drop the changes
        self.minio.start()
        other.nodes[0].start()
        for name in ("minio", "drumlin"):
            self.await_delivery(name, 300)
        self.rclone_check(self.minio.url, ROOT_USER, ROOT_PASSWORD)
        self.rclone_check(other.nodes[0].s3, other.cluster.keys["access_key"], other.cluster.keys["secret_key"])
        pages = self.s3.get_paginator("list_object_versions").paginate(Bucket="source")
        self.assertEqual({self.status(each["Key"], VersionId=each["VersionId"])
                          for page in pages for each in page.get("Versions", [])}, {"COMPLETED"})
        self.assertEqual(self.theirs.head_object(Bucket="copies", Key="in parts")["ETag"],
                         self.s3.head_object(Bucket="source", Key="in parts")["ETag"])
        self.assertTrue(any(b"changes were dropped" in pathlib.Path(node.log).read_bytes() for node in nodes))


if __name__ == "__main__":
    skip_without(MC, MINIO)
    unittest.main()

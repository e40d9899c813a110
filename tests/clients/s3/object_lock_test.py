"""Object lock, as boto3 sees it: retentions and legal holds that nothing sets aside but what may."""

import datetime
import socket
import typing
import unittest

import botocore.exceptions
from support.world import WorldTest


def later(**time: int) -> datetime.datetime:
    return datetime.datetime.now(datetime.UTC).replace(microsecond=0) + datetime.timedelta(**time)


class ObjectLockTest(WorldTest):
    NODES = 3

    def setUp(self) -> None:
        super().setUp()
        self.s3, self.name = self.world.s3(), "locked-" + self.id().rsplit("_", 1)[-1].lower()
        self.s3.create_bucket(Bucket=self.name, ObjectLockEnabledForBucket=True)

    def put(self, **more: typing.Any) -> str:
        return self.s3.put_object(Bucket=self.name, Key="k", Body=b"text", **more)["VersionId"]

    def refused(self, status: int, code: str, call: typing.Callable[..., typing.Any], **parameters: typing.Any) -> None:
        with self.assertRaises(botocore.exceptions.ClientError) as caught:
            call(**{"Bucket": self.name, **parameters})
        answer = typing.cast(dict, caught.exception.response)
        self.assertEqual((answer["ResponseMetadata"]["HTTPStatusCode"], answer["Error"]["Code"]), (status, code))

    def test_a_bucket_with_lock_keeps_versions_for_good(self) -> None:
        self.assertEqual(self.s3.get_bucket_versioning(Bucket=self.name)["Status"], "Enabled")
        rule = {"DefaultRetention": {"Mode": "GOVERNANCE", "Days": 2}}
        configuration = {"ObjectLockEnabled": "Enabled", "Rule": rule}
        self.s3.put_object_lock_configuration(Bucket=self.name, ObjectLockConfiguration=configuration)
        got = self.world.s3(1).get_object_lock_configuration(Bucket=self.name)["ObjectLockConfiguration"]
        self.assertEqual(got, configuration)
        self.refused(409, "InvalidBucketState", self.s3.put_bucket_versioning,
                     VersioningConfiguration={"Status": "Suspended"})
        version = self.put()
        head = self.s3.head_object(Bucket=self.name, Key="k")
        self.assertEqual(head["ObjectLockMode"], "GOVERNANCE")
        self.assertLess(abs(head["ObjectLockRetainUntilDate"] - later(days=2)), datetime.timedelta(minutes=1))
        self.refused(403, "AccessDenied", self.s3.delete_object, Key="k", VersionId=version)
        self.assertTrue(self.s3.delete_object(Bucket=self.name, Key="k")["DeleteMarker"])
        self.s3.delete_object(Bucket=self.name, Key="k", VersionId=version, BypassGovernanceRetention=True)

    def test_a_date_that_was_read_can_be_set_again(self) -> None:
        rule = {"DefaultRetention": {"Mode": "GOVERNANCE", "Days": 1}}
        self.s3.put_object_lock_configuration(
            Bucket=self.name, ObjectLockConfiguration={"ObjectLockEnabled": "Enabled", "Rule": rule})
        this = {"Bucket": self.name, "Key": "k", "VersionId": self.put()}
        until = self.s3.get_object_retention(**this)["Retention"]["RetainUntilDate"]
        self.assertEqual(self.s3.head_object(**this)["ObjectLockRetainUntilDate"], until)
        exact = later(days=2, milliseconds=123)
        for date in (until, exact, exact):
            self.s3.put_object_retention(**this, Retention={"Mode": "GOVERNANCE", "RetainUntilDate": date})
            self.assertEqual(self.s3.get_object_retention(**this)["Retention"]["RetainUntilDate"], date)
        with self.assertRaisesRegex(botocore.exceptions.ClientError, "before the year 2255"):
            self.put(ObjectLockMode="GOVERNANCE", ObjectLockRetainUntilDate=exact.replace(year=9996))

    def test_governance_becomes_compliance_only_by_a_bypass(self) -> None:
        self.put(ObjectLockMode="GOVERNANCE", ObjectLockRetainUntilDate=later(days=1))
        change = {"Bucket": self.name, "Key": "k",
                  "Retention": {"Mode": "COMPLIANCE", "RetainUntilDate": later(days=2)}}
        self.refused(403, "AccessDenied", self.s3.put_object_retention, **change)
        self.assertEqual(self.s3.head_object(Bucket=self.name, Key="k")["ObjectLockMode"], "GOVERNANCE")
        self.s3.put_object_retention(**change, BypassGovernanceRetention=True)
        self.assertEqual(self.s3.head_object(Bucket=self.name, Key="k")["ObjectLockMode"], "COMPLIANCE")

    def test_compliance_is_only_extended(self) -> None:
        until = later(days=1)
        version = self.put(ObjectLockMode="COMPLIANCE", ObjectLockRetainUntilDate=until)
        this = {"Bucket": self.name, "Key": "k", "VersionId": version}
        self.assertEqual(self.s3.get_object_retention(**this)["Retention"],
                         {"Mode": "COMPLIANCE", "RetainUntilDate": until})
        for retention in ({}, {"Mode": "COMPLIANCE", "RetainUntilDate": later(hours=1)},
                          {"Mode": "GOVERNANCE", "RetainUntilDate": later(days=9)}):
            self.refused(403, "AccessDenied", self.s3.put_object_retention, **this, Retention=retention,
                         BypassGovernanceRetention=True)
        self.refused(403, "AccessDenied", self.s3.delete_object, **this, BypassGovernanceRetention=True)
        errors = self.s3.delete_objects(Bucket=self.name, BypassGovernanceRetention=True,
                                        Delete={"Objects": [{"Key": "k", "VersionId": version}]})["Errors"]
        self.assertEqual([error["Code"] for error in errors], ["AccessDenied"])
        self.s3.put_object_retention(**this, Retention={"Mode": "COMPLIANCE", "RetainUntilDate": later(days=3)})

    def test_legal_hold(self) -> None:
        version = self.put(ObjectLockLegalHoldStatus="ON")
        this = {"Bucket": self.name, "Key": "k", "VersionId": version}
        self.assertEqual(self.s3.get_object_legal_hold(**this)["LegalHold"], {"Status": "ON"})
        self.refused(404, "NoSuchObjectLockConfiguration", self.s3.get_object_retention, **this)
        self.refused(403, "AccessDenied", self.s3.delete_object, **this, BypassGovernanceRetention=True)
        self.s3.put_object_legal_hold(**this, LegalHold={"Status": "OFF"})
        # https://docs.aws.amazon.com/AmazonS3/latest/API/API_HeadObject.html: absent only if there never was a hold.
        self.assertEqual(self.s3.head_object(**this)["ObjectLockLegalHoldStatus"], "OFF")
        self.s3.delete_object(**this)

    def test_events_hold_nothing(self) -> None:
        """https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutObjectRetention.html"""
        until = later(days=1)
        lock = {"ObjectLockMode": "GOVERNANCE", "ObjectLockRetainUntilDate": until}
        self.refused(501, "NotImplemented", self.s3.put_object, Key="k", **lock, ObjectLockEventHold="ON",
                     ObjectLockEventHoldDurationDays=30)
        self.put(**lock, ObjectLockEventHold="OFF")
        self.refused(501, "NotImplemented", self.s3.put_object_retention, Key="k", Retention={
            "Mode": "GOVERNANCE", "RetainUntilDate": until, "EventHold": "ON", "EventHoldDuration": {"Days": 30}})
        self.refused(501, "NotImplemented", self.s3.put_object_lock_configuration, ObjectLockConfiguration={
            "ObjectLockEnabled": "Enabled",
            "Rule": {"DefaultRetention": {"Mode": "GOVERNANCE", "DefaultEventHold": {"Days": 30}}}})

    def test_no_lock_is_stored_in_a_bucket_that_was_recreated(self) -> None:
        headers = self.world.signed("PUT", f"/{self.name}/k", b"text", {"x-amz-object-lock-legal-hold": "ON"})
        headers.update({"Content-Length": "4", "Expect": "100-continue"})
        head = "".join(f"{name}: {value}\r\n" for name, value in headers.items())
        connection = socket.create_connection(("127.0.0.1", self.world.nodes[0].s3_port), timeout=15)
        if trust := self.world.cluster.trust():
            connection = trust.wrap_socket(connection, server_hostname="127.0.0.1")
        with connection, connection.makefile("rb") as answers:
            connection.sendall(f"PUT /{self.name}/k HTTP/1.1\r\n{head}\r\n".encode())
            self.assertIn(b" 100 ", answers.readline() + answers.readline())  # the node has checked the bucket
            self.s3.delete_bucket(Bucket=self.name)
            self.s3.create_bucket(Bucket=self.name)
            connection.sendall(b"text")
            self.assertIn(b" 404 ", answers.readline())
        self.refused(404, "NoSuchKey", self.s3.get_object, Key="k")

    def test_what_is_refused(self) -> None:
        plain = self.bucket()
        self.refused(400, "InvalidRequest", self.s3.put_object, Bucket=plain, Key="k", ObjectLockLegalHoldStatus="ON")
        self.refused(409, "InvalidBucketState", self.s3.put_object_lock_configuration, Bucket=plain,
                     ObjectLockConfiguration={"ObjectLockEnabled": "Enabled"})
        self.refused(404, "ObjectLockConfigurationNotFoundError", self.s3.get_object_lock_configuration, Bucket=plain)
        self.refused(400, "InvalidArgument", self.s3.put_object, Key="k", ObjectLockMode="GOVERNANCE",
                     ObjectLockRetainUntilDate=later(days=-1))


if __name__ == "__main__":
    unittest.main()

"""Lifecycle rules, with days that last two seconds.

https://docs.aws.amazon.com/AmazonS3/latest/userguide/object-lifecycle-mgmt.html
https://docs.aws.amazon.com/AmazonS3/latest/userguide/intro-lifecycle-rules.html
"""

import datetime
import time
import typing
import unittest

from support.users import WithUsers
from support.world import needs_large_bodies

Rule = dict[str, typing.Any]
DAY = 2  # seconds
PATIENCE = 30  # seconds until what is due must be gone


class LifecycleOnOneNode(WithUsers):
    NODES = 1
    SETTINGS = {"lifecycle.day_ms": str(DAY * 1000)}

    def setUp(self) -> None:
        super().setUp()
        self.s3, self.at = self.alice, {"Bucket": self.name}

    def put(self, *keys: str, **more: typing.Any) -> None:
        for key in keys:
            self.s3.put_object(**self.at, Key=key, Body=b"x" * more.get("size", 1), Tagging=more.get("tags", ""))

    def rules(self, *rules: Rule) -> None:
        full = [{"ID": f"rule {number}", "Status": "Enabled", "Filter": {"Prefix": ""}, **rule}
                for number, rule in enumerate(rules)]
        self.s3.put_bucket_lifecycle_configuration(**self.at, LifecycleConfiguration={"Rules": full})
        self.assertEqual(self.s3.get_bucket_lifecycle_configuration(**self.at)["Rules"], full)

    def left(self) -> list[str]:
        return [item["Key"] for item in self.s3.list_objects_v2(**self.at).get("Contents", [])]

    def versions(self) -> list[tuple[str, str]]:
        listed = self.s3.list_object_versions(**self.at)
        return sorted([("version", item["Key"]) for item in listed.get("Versions", [])] +
                      [("marker", item["Key"]) for item in listed.get("DeleteMarkers", [])])

    def until(self, wanted: typing.Any, seen: typing.Callable[[], typing.Any]) -> None:
        end = time.monotonic() + PATIENCE
        while seen() != wanted and time.monotonic() < end:
            time.sleep(0.2)
        self.assertEqual(seen(), wanted)

    def test_objects_end_by_prefix_tag_and_size(self) -> None:
        self.put("logs/a", "logs/b", "other")
        self.put("tagged", tags="keep=no&a=b")
        self.put("kept", tags="keep=yes")
        self.put("large", size=2000)
        self.put("small", size=10)
        self.rules({"Filter": {"Prefix": "logs/"}, "Expiration": {"Days": 1}},
                   {"Filter": {"Tag": {"Key": "keep", "Value": "no"}}, "Expiration": {"Days": 1}},
                   {"Filter": {"And": {"Prefix": "", "ObjectSizeGreaterThan": 1000}}, "Expiration": {"Days": 1}},
                   {"Filter": {"Prefix": "other"}, "Status": "Disabled", "Expiration": {"Days": 1}})
        self.until(["kept", "other", "small"], self.left)

    def test_periods_of_centuries_delete_nothing(self) -> None:
        self.s3.put_bucket_versioning(**self.at, VersioningConfiguration={"Status": "Enabled"})
        self.put("a", "a", "b", "control")
        days = 250 * 365 * 86400 // DAY
        self.rules({"Filter": {"Prefix": "a"}, "Expiration": {"Days": days},
                    "NoncurrentVersionExpiration": {"NoncurrentDays": days}},
                   {"Filter": {"Prefix": "b"},
                    "Expiration": {"Date": datetime.datetime(2999, 1, 1, tzinfo=datetime.UTC)}},
                   {"Filter": {"Prefix": "control"}, "Expiration": {"Days": 1}})
        self.assertNotIn("Expiration", self.s3.head_object(**self.at, Key="a"))
        self.until([("marker", "control"), ("version", "a"), ("version", "a"), ("version", "b"),
                    ("version", "control")], self.versions)

    def test_the_days_of_a_version_count_from_the_rename_that_replaced_it(self) -> None:
        self.s3.put_bucket_versioning(**self.at, VersioningConfiguration={"Status": "Enabled"})
        self.put("replaced", "old", "witness", "witness")
        time.sleep(5 * DAY)
        self.s3.rename_object(**self.at, Key="replaced", RenameSource="old")
        self.rules({"NoncurrentVersionExpiration": {"NoncurrentDays": 4}})
        self.until(1, lambda: self.versions().count(("version", "witness")))
        time.sleep(DAY / 2)  # the partitions are walked in turn
        self.assertEqual(self.versions().count(("version", "replaced")), 2)
        self.until(1, lambda: self.versions().count(("version", "replaced")))

    def test_a_rename_onto_a_deleted_key_does_not_age_its_versions(self) -> None:
        self.s3.put_bucket_versioning(**self.at, VersioningConfiguration={"Status": "Enabled"})
        self.put("old", "witness", "witness")
        time.sleep(7 * DAY)
        self.put("deleted")
        self.s3.delete_object(**self.at, Key="deleted")
        self.s3.rename_object(**self.at, Key="deleted", RenameSource="old")
        self.rules({"NoncurrentVersionExpiration": {"NoncurrentDays": 6}})
        self.until(1, lambda: self.versions().count(("version", "witness")))
        time.sleep(2 * DAY)  # one walk could remove the marker, and the next the version below it
        self.assertEqual([kind for kind, key in self.versions() if key == "deleted"], ["marker", "version", "version"])

    def test_tags_do_not_age_a_version_that_a_rename_replaced(self) -> None:
        self.s3.put_bucket_versioning(**self.at, VersioningConfiguration={"Status": "Enabled"})
        version = self.s3.put_object(**self.at, Key="tagged")["VersionId"]
        self.put("old", "witness", "witness")
        time.sleep(7 * DAY)
        self.s3.rename_object(**self.at, Key="tagged", RenameSource="old")
        self.s3.put_object_tagging(**self.at, Key="tagged", VersionId=version,
                                   Tagging={"TagSet": [{"Key": "a", "Value": "b"}]})
        self.rules({"NoncurrentVersionExpiration": {"NoncurrentDays": 6}})
        self.until(1, lambda: self.versions().count(("version", "witness")))
        time.sleep(DAY)
        self.assertEqual(self.versions().count(("version", "tagged")), 2)

    def test_a_thousand_rules(self) -> None:
        self.rules(*({"Filter": {"Prefix": f"customers/{number:04}/exports/"}, "Expiration": {"Days": 3000}}
                     for number in range(1000)))
        written = self.s3.put_object(**self.at, Key="customers/0999/exports/a", Body=b"")
        self.assertIn('rule-id="rule%20999"', written["Expiration"])

    @needs_large_bodies
    def test_an_answer_says_when_an_object_ends(self) -> None:
        self.rules({"Filter": {"Prefix": "a"}, "Expiration": {"Days": 1000}})
        self.assertIn('rule-id="rule%200"', self.s3.put_object(**self.at, Key="a", Body=b"")["Expiration"])
        head = self.s3.head_object(**self.at, Key="a")
        end = datetime.datetime.strptime(head["Expiration"].split('"')[1], "%a, %d %b %Y %H:%M:%S %Z")
        written = head["LastModified"].replace(tzinfo=None)
        self.assertTrue(0 <= (end - written).total_seconds() - 1000 * DAY <= DAY + 1)
        self.put("b")
        self.assertNotIn("Expiration", self.s3.get_object(**self.at, Key="b"))
        source = {"Bucket": self.name, "Key": "b"}
        self.assertEqual(self.s3.copy_object(**self.at, Key="a", CopySource=source)["Expiration"][:12], "expiry-date=")
        upload = {**self.at, "Key": "a", "UploadId": self.s3.create_multipart_upload(**self.at, Key="a")["UploadId"]}
        part = {"PartNumber": 1, "ETag": self.s3.upload_part(**upload, PartNumber=1, Body=b"x")["ETag"]}
        for _ in ("first", "retry"):
            done = self.s3.complete_multipart_upload(**upload, MultipartUpload={"Parts": [part]})
            self.assertEqual(done["Expiration"], self.s3.head_object(**self.at, Key="a")["Expiration"])

    def test_old_versions_and_markers_end(self) -> None:
        self.s3.put_bucket_versioning(**self.at, VersioningConfiguration={"Status": "Enabled"})
        for _ in range(4):
            self.put("a", "b")
        self.s3.delete_object(**self.at, Key="b")
        self.rules({"NoncurrentVersionExpiration": {"NoncurrentDays": 1, "NewerNoncurrentVersions": 1}})
        self.until([("marker", "b"), ("version", "a"), ("version", "a"), ("version", "b")], self.versions)
        self.rules({"NoncurrentVersionExpiration": {"NoncurrentDays": 1}},
                   {"Expiration": {"ExpiredObjectDeleteMarker": True}})
        self.until([("version", "a")], self.versions)
        self.rules({"Expiration": {"Days": 1}})  # adds a marker, and the version stays
        self.until([("marker", "a"), ("version", "a")], self.versions)

    def test_locked_versions_stay(self) -> None:
        name = self.name + "-locked"
        self.s3.create_bucket(Bucket=name, ObjectLockEnabledForBucket=True)
        self.at = {"Bucket": name}
        held = self.s3.put_object(**self.at, Key="a", Body=b"1", ObjectLockLegalHoldStatus="ON")["VersionId"]
        self.put("a", "b", "b")
        self.rules({"NoncurrentVersionExpiration": {"NoncurrentDays": 1}})
        self.until([("version", "a"), ("version", "a"), ("version", "b")], self.versions)
        self.s3.put_object_legal_hold(**self.at, Key="a", VersionId=held, LegalHold={"Status": "OFF"})
        self.until([("version", "a"), ("version", "b")], self.versions)

    @needs_large_bodies
    def test_abandoned_uploads_end(self) -> None:
        for key in ("logs/a", "b"):
            self.s3.create_multipart_upload(**self.at, Key=key)
        self.rules({"Filter": {"Prefix": "logs/"}, "AbortIncompleteMultipartUpload": {"DaysAfterInitiation": 1}})
        self.until(["b"], lambda: [upload["Key"] for upload in
                                   self.s3.list_multipart_uploads(**self.at).get("Uploads", [])])

    def test_the_least_size_for_transitions_is_kept(self) -> None:
        rules = {"Rules": [{"ID": "a", "Status": "Enabled", "Filter": {"Prefix": "x"}, "Expiration": {"Days": 9}}]}
        for more, expected in (({}, "all_storage_classes_128K"),
                               ({"TransitionDefaultMinimumObjectSize": "varies_by_storage_class"},
                                "varies_by_storage_class")):
            put = self.s3.put_bucket_lifecycle_configuration(**self.at, LifecycleConfiguration=rules, **more)
            got = self.s3.get_bucket_lifecycle_configuration(**self.at)
            self.assertEqual([answer["TransitionDefaultMinimumObjectSize"] for answer in (put, got)], [expected] * 2)
            self.assertEqual(got["Rules"], rules["Rules"])

    def test_limits_of_filters_and_kept_versions(self) -> None:
        """https://docs.aws.amazon.com/AmazonS3/latest/userguide/intro-lifecycle-rules.html
        https://docs.aws.amazon.com/AmazonS3/latest/API/API_NoncurrentVersionExpiration.html"""
        def keeps(versions: int) -> Rule:
            return {"NoncurrentVersionExpiration": {"NoncurrentDays": 1, "NewerNoncurrentVersions": versions}}

        twice = [{"Key": "a", "Value": "1"}, {"Key": "a", "Value": "2"}]
        for rule, code in (
                ({"Filter": {"And": {"Tags": twice}}, **keeps(1)}, "InvalidRequest"),
                ({"Filter": {"And": {"ObjectSizeGreaterThan": 9, "ObjectSizeLessThan": 9}}, **keeps(1)},
                 "InvalidRequest")):
            self.assert_error(code, 400, self.s3.put_bucket_lifecycle_configuration, **self.at,
                              LifecycleConfiguration={"Rules": [{"Status": "Enabled", **rule}]})
        self.rules({"ID": "\u00e4" * 255, **keeps(101)})  # more than Amazon takes

    def test_limits_of_rules_are_named(self) -> None:
        def rules(count: int, prefix_bytes: int, **more: object) -> list[Rule]:
            return [{"Status": "Enabled", "Prefix": str(n).ljust(prefix_bytes, "x"), **more} for n in range(count)]

        for count, prefix_bytes, code, limit in ((1001, 1, "MalformedXML", "Rule: the limit is 1000."),
                                                 (300, 1000, "EntityTooLarge", "at most 256 KiB")):
            answer = self.assert_error(
                code, 400, self.s3.put_bucket_lifecycle_configuration, **self.at,
                LifecycleConfiguration={"Rules": rules(count, prefix_bytes, Expiration={"Days": 1})})
            self.assertIn(limit, answer["Error"]["Message"])
        for count, prefix_bytes, code, limit in ((1001, 1, "MalformedXML", "Rule: the limit is 1000."),
                                                 (150, 1000, "EntityTooLarge", "at most 128 KiB")):
            answer = self.assert_error(
                code, 400, self.s3.put_bucket_replication, **self.at,
                ReplicationConfiguration={"Role": "", "Rules": rules(count, prefix_bytes, Destination={"Bucket": "b"})})
            self.assertIn(limit, answer["Error"]["Message"])

    def test_wrong_documents(self) -> None:
        self.assert_error("NoSuchLifecycleConfiguration", 404, self.s3.get_bucket_lifecycle_configuration, **self.at)
        good = {"ID": "a", "Status": "Enabled", "Filter": {"Prefix": ""}, "Expiration": {"Days": 1}}
        noon = datetime.datetime(2030, 1, 1, 12, tzinfo=datetime.UTC)
        for rules, code in (([good, good], "InvalidArgument"), ([{**good, "ID": "x" * 256}], "InvalidArgument"),
                            ([{**good, "Status": "enabled"}], "MalformedXML"),
                            ([{**good, "Expiration": {"Days": 0}}], "InvalidArgument"),
                            ([{**good, "Expiration": {"Date": noon}}], "InvalidArgument"),
                            ([{"Status": "Enabled", "Filter": {"Prefix": ""}}], "InvalidRequest")):
            self.assert_error(code, 400, self.s3.put_bucket_lifecycle_configuration, **self.at,
                              LifecycleConfiguration={"Rules": rules})
        del good["ID"]
        self.s3.put_bucket_lifecycle_configuration(**self.at, LifecycleConfiguration={"Rules": [good, good]})
        ids = [rule["ID"] for rule in self.s3.get_bucket_lifecycle_configuration(**self.at)["Rules"]]
        self.assertEqual(len(set(ids)), 2)
        self.s3.delete_bucket_lifecycle(**self.at)
        self.assert_error("NoSuchLifecycleConfiguration", 404, self.s3.get_bucket_lifecycle_configuration, **self.at)


class LifecycleOnThreeNodes(LifecycleOnOneNode):
    NODES = 3


if __name__ == "__main__":
    unittest.main()

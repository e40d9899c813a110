"""GET /v1/lifecycle/preview against what the saved rule then deletes."""

import collections
import unittest
import urllib.parse

from support.api import Json, eventually
from support.tenants import WithTenants, allow


class Preview(WithTenants):
    SETTINGS = {"lifecycle.day_ms": "100", "cluster.shards": "4"}

    def preview(self, bucket: str, **rule: object) -> collections.Counter[str]:
        """The sums of all responses, whose number is "pages"."""
        sums: collections.Counter[str] = collections.Counter()
        position: Json = {}
        while True:
            query = urllib.parse.urlencode({"bucket": bucket, **rule, **position})
            page = self.expect(200, None, "GET", "/v1/lifecycle/preview?" + query)
            position = {"after": page.pop("next", None)}
            sums.update(page, pages=1)
            if position["after"] is None:
                return sums

    def due(self, bucket: str, **rule: object) -> collections.Counter[str]:
        eventually(lambda: self.preview(bucket, **rule)["later"] == 0)
        return self.preview(bucket, **rule)

    def save(self, bucket: str, **rule: object) -> None:
        self.s3.put_bucket_lifecycle_configuration(
            Bucket=bucket, LifecycleConfiguration={"Rules": [{"Status": "Enabled", **rule}]})

    def bodies(self, bucket: str) -> list[tuple[str, int]]:
        listed = self.s3.list_object_versions(Bucket=bucket).get("Versions", [])
        return [(each["Key"], each["Size"]) for each in listed]

    def test_objects_by_prefix_size_and_tags(self) -> None:
        bucket = self.bucket()
        stay = [("log/large", 100), ("log/small", 1), ("log/untagged", 10), ("other", 10)]
        for key, size in [*stay, ("log/a", 10), ("log/b", 20)]:
            self.s3.put_object(Bucket=bucket, Key=key, Body=bytes(size), Tagging="" if "untag" in key else "a+b=c")
        rule = {"prefix": "log/", "tags": "a+b=c", "larger_than": 1, "smaller_than": 100}
        for distant in ({"days": 100000}, {"date": "2200-01-01"}):
            found = self.preview(bucket, **rule, **distant)
            self.assertEqual((found["objects"], found["later"]), (0, 2))
        found = self.due(bucket, **rule, days=1)
        self.assertEqual((found["objects"], found["object_bytes"], found["versioned"]), (2, 30, 0))
        self.assertEqual(len(self.bodies(bucket)), 6)
        self.save(bucket, Expiration={"Days": 1}, Filter={"And": {
            "Prefix": "log/", "Tags": [{"Key": "a b", "Value": "c"}],
            "ObjectSizeGreaterThan": 1, "ObjectSizeLessThan": 100}})
        eventually(lambda: self.bodies(bucket) == stay)

    def test_older_versions_without_the_kept_and_the_locked(self) -> None:
        bucket = "locked"
        self.s3.create_bucket(Bucket=bucket, ObjectLockEnabledForBucket=True)
        for size in (1, 2, 4, 8, 16):
            self.s3.put_object(Bucket=bucket, Key="k", Body=bytes(size),
                               ObjectLockLegalHoldStatus="ON" if size == 2 else "OFF")
        self.s3.put_object(Bucket=bucket, Key="deleted", Body=bytes(32))
        for _ in range(2):
            self.s3.delete_object(Bucket=bucket, Key="deleted")
        found = self.due(bucket, noncurrent_days=1, keep=1)
        self.assertEqual((found["objects"], found["versions"], found["version_bytes"]), (0, 3, 1 + 4 + 32))
        self.save(bucket, Filter={}, NoncurrentVersionExpiration={"NoncurrentDays": 1, "NewerNoncurrentVersions": 1})
        eventually(lambda: self.bodies(bucket) == [("k", 16), ("k", 8), ("k", 2)])

    def test_a_large_count_takes_several_requests(self) -> None:
        bucket = self.bucket()
        self.s3.put_bucket_versioning(Bucket=bucket, VersioningConfiguration={"Status": "Enabled"})
        for key in ["many"] * 1002 + ["next"] * 2:
            self.expect(200, None, "PUT", f"/v1/s3/{bucket}/{key}?x-amz-tagging=a%3Db", b"x")
        found = self.due(bucket, tags="a=b", days=1, noncurrent_days=1)
        self.assertEqual((found["pages"], found["objects"], found["versions"]), (2, 2, 1002))

    def test_it_shows_only_what_the_caller_may_list_and_read(self) -> None:
        bucket = self.bucket()
        self.s3.put_object(Bucket=bucket, Key="own/k", Tagging="a=b")
        user = self.new_user("lister", allow("s3:ListBucket", Condition={"StringLike": {"s3:prefix": "own/*"}}))
        for status, query in [(200, "prefix=own/&days=1"), (403, "days=1"), (403, "prefix=own/&days=1&tags=a%3Db"),
                              (403, "prefix=own/&noncurrent_days=1"), (400, "prefix=own/"), (400, "days=0"),
                              (400, "days=1&date=2030-01-01"), (400, "days=1&keep=1")]:
            self.expect(status, user, "GET", f"/v1/lifecycle/preview?bucket={bucket}&{query}")


if __name__ == "__main__":
    unittest.main()

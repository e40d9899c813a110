"""A request steps over few rows, however many were once there: drumlin_store_rows_skipped_total."""

import concurrent.futures
import json
import re
import typing
import unittest

from support.api import WithApi, eventually

MANY = 3000
FEW = 400  # a scan may step over 48 rows before it jumps, and a request has several scans


def in_parallel(step: typing.Callable[[int], object], count: int = MANY) -> list[typing.Any]:
    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        return list(pool.map(step, range(count)))


class DeadRows(WithApi):
    SETTINGS = {"cluster.shards": "1", "changes.partition_bytes": "4096", "timers.leftovers_ms": "200"}

    def skipped_by(self, request: typing.Callable[[], object]) -> float:
        def total() -> float:
            return float(re.findall(r"^drumlin_store_rows_skipped_total (\S+)$", self.metrics(), re.M)[0])

        before = total()
        request()
        return total() - before

    def assert_cheap(self, request: typing.Callable[[], object]) -> None:
        """The first scans learn where the tombstones are. The metric also counts the node's own work."""
        costs = [self.skipped_by(request) for _ in range(6)]
        self.assertLess(sorted(costs[2:])[1], FEW, costs)

    def fill(self, **parameters: typing.Any) -> list[str]:
        keys = [f"{number:05}" for number in range(MANY)]
        in_parallel(lambda number: self.alice.put_object(Bucket=self.name, Key=keys[number], Body=b"x", **parameters))
        return keys

    def delete(self, objects: list[dict[str, str]]) -> None:
        for first in range(0, len(objects), 1000):
            answer = self.alice.delete_objects(Bucket=self.name, Delete={"Objects": objects[first:first + 1000]})
            self.assertNotIn("Errors", answer)

    def list_nothing(self) -> None:
        self.assertEqual(self.alice.list_objects_v2(Bucket=self.name, MaxKeys=1)["KeyCount"], 0)

    def keep_versions(self) -> None:
        self.alice.put_bucket_versioning(Bucket=self.name, VersioningConfiguration={"Status": "Enabled"})

    def test_delete_markers(self) -> None:
        self.keep_versions()
        self.delete([{"Key": key} for key in self.fill()])
        self.assert_cheap(self.list_nothing)

    def test_deleted_versions_of_one_key(self) -> None:
        self.keep_versions()
        first = self.alice.put_object(Bucket=self.name, Key="k", Body=b"first")["VersionId"]
        later = in_parallel(lambda _: self.alice.put_object(Bucket=self.name, Key="k", Body=b"x")["VersionId"])
        newest_first = [{"Key": "k", "VersionId": each} for each in reversed(later)]
        self.assertLess(self.skipped_by(lambda: self.delete(newest_first)), MANY * FEW / 4)
        self.assert_cheap(lambda: self.assertEqual(
            [each["VersionId"] for each in self.alice.list_object_versions(Bucket=self.name)["Versions"]], [first]))

    def test_one_key_that_is_overwritten(self) -> None:
        in_parallel(lambda _: self.alice.put_object(Bucket=self.name, Key="k", Body=b"x" * 1024))
        self.assert_cheap(lambda: self.assertEqual(self.alice.list_objects_v2(Bucket=self.name)["KeyCount"], 1))

    def test_expired_objects(self) -> None:
        self.alice.meta.events.register("before-call.s3.PutObject",
                                        lambda params, **_: params["headers"].update({"x-drumlin-ttl": "1"}))

        def fill_and_wait() -> None:
            self.fill()
            eventually(lambda: self.alice.list_objects_v2(Bucket=self.name, MaxKeys=1)["KeyCount"] == 0)

        self.assertLess(self.skipped_by(fill_and_wait), MANY * FEW / 4)
        self.assert_cheap(self.list_nothing)

    def test_aborted_uploads(self) -> None:
        def begin_and_abort(number: int) -> None:
            upload = self.alice.create_multipart_upload(Bucket=self.name, Key=str(number))["UploadId"]
            self.alice.abort_multipart_upload(Bucket=self.name, Key=str(number), UploadId=upload)

        in_parallel(begin_and_abort)
        self.assert_cheap(lambda: self.assertNotIn("Uploads", self.alice.list_multipart_uploads(Bucket=self.name)))

    def test_entries_of_an_index(self) -> None:
        self.api(204, "PUT", "/v1/indexes/state", bucket=self.name, field="meta:state")
        eventually(lambda: self.api(200, "GET", "/v1/indexes", bucket=self.name)[0]["indexes"][0]["ready"])
        self.delete([{"Key": key} for key in self.fill(Metadata={"state": "new"})])
        self.assert_cheap(lambda: self.assertEqual(
            self.api(200, "GET", "/v1/search", bucket=self.name, where="state=new")[0]["objects"], []))

    def test_a_trimmed_feed(self) -> None:
        def changes(**after: typing.Any) -> str:
            return json.dumps(self.api(200, "GET", "/v1/changes", bucket=self.name, **after))

        cursor = json.loads(changes())[-1]["next"]
        self.fill()
        eventually(lambda: "missed" in changes(after=cursor))
        # The node trims the feed several times meanwhile.
        self.assert_cheap(lambda: in_parallel(lambda _: changes(after=cursor), 2))


if __name__ == "__main__":
    unittest.main()

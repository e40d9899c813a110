"""Quotas of buckets, users and tenants, limits of their rates, and their usage."""

import concurrent.futures
import json
import random
import time
import unittest

import botocore.exceptions
from support.api import Json, call_api, eventually
from support.quotas import MIB, WithQuotas
from support.tenants import User, allow, unique
from support.users import Client
from support.world import needs_large_bodies


class Storage(WithQuotas):
    def test_a_bucket_is_filled_to_the_byte(self) -> None:
        self.drumlin(None, "admin", "quota", "set", "--bucket", self.name, "--bytes", "1KiB")
        self.put("a", 1000)
        self.assertIn(f'bucket "{self.name}" is 1024 bytes, of which 1000 are used', self.full(self.put, "b", 25))
        self.put("b", 24)
        self.full(self.s3.put_object, Bucket=self.name, Key="of-root", Body=b"x")
        self.assertEqual(self.used(), (1024, 2))
        self.drumlin(None, "admin", "quota", "remove", "--bucket", self.name)
        self.put("c", 1000)

    @needs_large_bodies
    def test_a_retry_needs_no_room(self) -> None:
        self.mine.put_bucket_versioning(Bucket=self.name, VersioningConfiguration={"Status": "Enabled"})
        same = {"x-drumlin-request-id": "same"}
        self.mine.meta.events.register("before-call.s3.PutObject", lambda params, **_: params["headers"].update(same))
        for size in (1, 3 * MIB):
            with self.subTest(size):
                self.limit("bucket", self.name, bytes=self.used()[0] + size)
                self.assertEqual(self.put("k", size)["VersionId"], self.put("k", size)["VersionId"])
                self.full(self.put, "other", size)

        def post(path: str, field: str, request_id: str) -> int:
            body = json.dumps({field: [{"bucket": self.name, "key": key, "value": "x"} for key in "abc"]}).encode()
            return call_api(self.world, "POST", path, body, None, 0, **{"x-drumlin-request-id": request_id})[0]

        for path, field in (("/v1/batch", "operations"), ("/v1/transactions", "writes")):
            with self.subTest(path):
                self.limit("bucket", self.name, bytes=self.used()[0] + 3)
                self.assertEqual([post(path, field, field + each) for each in "112"], [200, 200, 403])
        self.assertEqual(self.used(), (3 * MIB + 7, 8))

    @needs_large_bodies
    def test_a_refused_body_is_not_stored_and_a_retry_gets_its_answer(self) -> None:
        self.mine.put_bucket_versioning(Bucket=self.name, VersioningConfiguration={"Status": "Enabled"})
        same = {"amz-sdk-invocation-id": "same"}
        self.mine.meta.events.register("before-send.s3", lambda request, **_: request.headers.update(same))
        target = {"Bucket": self.name, "IfNoneMatch": "*", "ServerSideEncryption": "AES256"}

        def put(key: str) -> tuple[str, ...]:
            answer = self.mine.put_object(**target, Key=key, Body=bytes(3 * MIB))
            return answer["VersionId"], answer["ETag"], answer["ServerSideEncryption"]

        def copy(key: str) -> str:
            return str(self.mine.copy_object(**target, Key=key, CopySource=f"{self.name}/put")["VersionId"])

        first = put("put"), copy("copy")
        for limits in ({"bytes": 6 * MIB}, {"bytes": "none", "objects": 2}):
            with self.subTest(limits):
                self.limit("bucket", self.name, **limits)
                stored = self.metric("drumlin_chunk_bytes_stored_total")
                self.assertIn(f'bucket "{self.name}"', self.full(put, "other"))
                self.full(copy, "other")
                self.assertEqual((put("put"), copy("copy")), first)
                self.assertEqual(self.metric("drumlin_chunk_bytes_stored_total"), stored)

    def test_a_user_pays_for_its_buckets_and_namespaces_whoever_writes(self) -> None:
        self.limit("user", self.user.name, objects=3)
        space = "/v1/kv/" + unique("space")
        self.expect(201, self.user, "PUT", space)
        self.put("a", 1)
        self.s3.put_object(Bucket=self.new_bucket(self.mine), Key="of-root", Body=b"xx")
        self.expect(204, self.user, "PUT", space + "/k", b"abc")
        self.assertIn(f'user "{self.user.name}" is 3 objects', self.full(self.put, "b", 0))
        self.assertEqual(self.expect(403, self.user, "PUT", space + "/l", b"")["error"], "QuotaExceeded")
        self.assertEqual(self.used("user", self.user.name), (6, 3))
        colleague = self.client(self.new_user(self.tenant + "/colleague"))
        colleague.put_object(Bucket=self.new_bucket(colleague), Key="k")

    def test_the_users_of_a_tenant_share_its_quota(self) -> None:
        self.drumlin(None, "admin", "quota", "set", "--tenant", self.tenant, "--bytes", "100")
        self.limit("user", self.user.name, bytes=10**9)
        colleague = self.client(self.new_user(self.tenant + "/colleague"))
        colleague.put_object(Bucket=self.new_bucket(colleague), Key="k", Body=bytes(60))
        self.assertIn(f'tenant "{self.tenant}"', self.full(self.put, "a", 41))
        self.put("a", 40)
        self.assertEqual(self.used("tenant", self.tenant), (100, 2))
        self.s3.put_object(Bucket=self.bucket(), Key="k", Body=bytes(200))

    def test_a_namespace(self) -> None:
        space = unique("space")
        self.expect(201, self.user, "PUT", "/v1/kv/" + space)
        self.limit("namespace", space, bytes=4)
        writes = [{"key": key, "value": "xx"} for key in "abc"]
        for path, field in (("/v1/batch", "operations"), ("/v1/transactions", "writes")):
            refusal = self.expect(403, self.user, "POST", path, {"namespace": space, field: writes})
            self.assertEqual(refusal["error"], "QuotaExceeded")
        self.assertEqual(self.used("namespace", space), (0, 0))
        self.expect(200, self.user, "POST", "/v1/transactions", {"namespace": space, "writes": writes[:2]})
        # What a transaction deletes makes room for what it writes.
        self.expect(200, self.user, "POST", "/v1/transactions",
                    {"namespace": space, "writes": [{"key": "a", "delete": True}, writes[2]]})
        self.expect(204, self.user, "PATCH", f"/v1/kv/{space}/b?ttl=1000")
        self.assertEqual(self.used("namespace", space), (4, 2))

    def test_a_large_batch_stops_at_the_quota(self) -> None:
        self.limit("bucket", self.name, objects=1000)
        writes = [{"bucket": self.name, "key": str(number), "value": ""} for number in range(5000)]
        refusal = self.expect(500, self.user, "POST", "/v1/batch", {"operations": writes})
        self.assertIn("is 1000 objects", refusal["message"])
        self.assertLessEqual(self.used()[1], 1000)

    def test_versions_count(self) -> None:
        self.mine.put_bucket_versioning(Bucket=self.name, VersioningConfiguration={"Status": "Enabled"})
        self.limit("bucket", self.name, bytes=30)
        first = [self.put("k", 10)["VersionId"] for _ in range(3)][0]
        self.full(self.put, "k", 1)
        self.mine.delete_object(Bucket=self.name, Key="k")
        self.assertEqual(self.used(), (30, 3))
        self.mine.delete_object(Bucket=self.name, Key="k", VersionId=first)
        self.put("k", 10)

    @needs_large_bodies
    def test_unfinished_uploads_count(self) -> None:
        self.limit("bucket", self.name, bytes=3 * MIB, objects=2)
        one, two = ({"Bucket": self.name, "Key": key,
                     "UploadId": self.mine.create_multipart_upload(Bucket=self.name, Key=key)["UploadId"]}
                    for key in "ab")
        self.full(self.mine.create_multipart_upload, Bucket=self.name, Key="c")
        etag = self.mine.upload_part(**one, PartNumber=1, Body=bytes(2 * MIB))["ETag"]
        self.full(self.mine.upload_part, **two, PartNumber=1, Body=bytes(2 * MIB))
        self.mine.upload_part(**two, PartNumber=1, Body=bytes(MIB))
        self.assertEqual(self.used(), (3 * MIB, 2))
        self.mine.complete_multipart_upload(**one, MultipartUpload={"Parts": [{"PartNumber": 1, "ETag": etag}]})
        self.full(self.mine.upload_part_copy, **two, PartNumber=2, CopySource={"Bucket": self.name, "Key": "a"})
        self.assertEqual(self.used(), (3 * MIB, 2))
        self.mine.abort_multipart_upload(**two)
        self.assertEqual(self.used(), (2 * MIB, 1))

    def test_copies_and_moves_count(self) -> None:
        source = self.new_bucket(self.mine)
        self.limit("bucket", self.name, bytes=50)
        for size in (51, MIB):
            self.mine.put_object(Bucket=source, Key="k", Body=bytes(size))
            self.full(self.put, "k", size)
            self.full(self.mine.copy_object, Bucket=self.name, Key="k", CopySource={"Bucket": source, "Key": "k"})
            for way in ("copy_from", "move_from"):
                write = {"bucket": self.name, "key": "k", way: {"bucket": source, "key": "k"}}
                refusal = self.expect(403, self.user, "POST", "/v1/transactions", {"writes": [write]})
                self.assertEqual(refusal["error"], "QuotaExceeded")
        self.assertEqual(self.used(), (0, 0))

    def test_what_does_not_grow_works_above_the_quota(self) -> None:
        for key, size in (("small", 100), ("large", MIB), ("a", 1), ("b", 1), ("c", 1), ("d", 1)):
            self.put(key, size)
        for kind, name in (("bucket", self.name), ("user", self.user.name), ("tenant", self.tenant)):
            self.limit(kind, name, bytes=0, objects=0)
        for key, size in (("small", 100), ("large", MIB)):
            self.full(self.put, key, size + 1)
            self.put(key, size)
            self.put(key, size - 1)
            self.mine.put_object_tagging(Bucket=self.name, Key=key, Tagging={"TagSet": [{"Key": "a", "Value": "b"}]})
            self.mine.copy_object(Bucket=self.name, Key=key, CopySource={"Bucket": self.name, "Key": key},
                                  MetadataDirective="REPLACE", Metadata={"a": "b"})
            self.mine.rename_object(Bucket=self.name, Key=key + "2", RenameSource=key)
        self.mine.delete_object(Bucket=self.name, Key="a")
        for path, field, key in (("/v1/batch", "operations", "b"), ("/v1/transactions", "writes", "c")):
            self.expect(200, self.user, "POST", path, {field: [{"bucket": self.name, "key": key, "delete": True}]})
        self.mine.delete_objects(Bucket=self.name,
                                 Delete={"Objects": [{"Key": key} for key in ("d", "small2", "large2")]})
        self.assertEqual(self.used(), (0, 0))
        self.mine.delete_bucket(Bucket=self.name)

    def test_limits_change_one_by_one(self) -> None:
        self.drumlin(None, "admin", "quota", "set", "--user", self.user.name, "--bytes", "10GiB", "--objects", "7",
                     "--requests-per-s", "500", "--bytes-per-s", "1MB")
        self.limit("user", self.user.name, objects="none", requests_per_s=600)
        self.assertEqual(self.row("user", self.user.name)["quota"],
                         {"bytes": 10 << 30, "requests_per_s": 600, "bytes_per_s": 10**6})
        self.assertRegex(self.drumlin(None, "admin", "quota", "list"), rf"user +{self.user.name} .* 10.* 600 ")

    def test_concurrent_changes_keep_each_others_limits(self) -> None:
        with concurrent.futures.ThreadPoolExecutor(2) as pool:
            for kind, name in (("bucket", self.name), ("user", self.user.name), ("tenant", self.tenant)):
                for limit in range(1000, 1030):
                    targets = [f"/v1/quotas?{kind}={name}&{each}={limit}" for each in ("bytes", "objects")]
                    list(pool.map(lambda target: self.expect(204, None, "PUT", target), targets))
                    self.assertEqual(self.row(kind, name)["quota"], {"bytes": limit, "objects": limit}, kind)

    def test_wrong_quotas_are_refused(self) -> None:
        bucket, user = f"bucket={self.name}", f"user={self.user.name}"
        for query in ("bytes=1", bucket, f"{bucket}&{user}&bytes=1", f"{bucket}&bytes=-1", f"{bucket}&bytes=1GiB",
                      f"{bucket}&bytes=", f"{bucket}&bytes={2**64 - 1}", f"{bucket}&size=1", "tenant=default&bytes=1",
                      f"{bucket}&requests_per_s=1", f"{user}&requests_per_s=0"):
            self.expect(400, None, "PUT", "/v1/quotas?" + query)
        for kind in ("bucket", "namespace", "user", "tenant"):
            self.expect(404, None, "PUT", f"/v1/quotas?{kind}=none&bytes=1")
        for flags in (["--bytes", "1"], ["--bucket", self.name], ["--bucket", self.name, "--bytes", "much"]):
            self.drumlin(None, "admin", "quota", "set", *flags, code=2)
        self.assertEqual(self.row("bucket", self.name)["quota"], {})

    def test_the_clusters_own_namespaces_get_no_quota(self) -> None:
        self.mine.put_object(Bucket=self.name, Key="k", Body=b"x", ServerSideEncryption="AES256")
        manager = self.new_user(unique("manager"), allow("admin:ManageQuotas"))
        for caller in (manager, None):
            self.expect(400, caller, "PUT", "/v1/quotas?namespace=.keys&objects=1000")
        self.expect(403, manager, "DELETE", "/v1/quotas?namespace=.keys")
        self.expect(204, None, "DELETE", "/v1/quotas?namespace=.keys")

    def test_a_user_sees_its_own_usage(self) -> None:
        self.put("k", 5)
        self.new_bucket(self.client(self.new_user(self.tenant + "/colleague")))
        self.limit("user", self.user.name, bytes=9)
        self.assertEqual(self.expect(200, self.user, "GET", "/v1/usage"), {
            "tenants": [], "users": [{"name": self.user.name, "bytes": 5, "objects": 1, "quota": {"bytes": 9}}],
            "buckets": [{"name": self.name, "bytes": 5, "objects": 1, "quota": {}, "owner": self.user.name,
                         "public": False}],
            "namespaces": [], "counted": True})
        self.assertRegex(self.drumlin(self.user, "admin", "usage"), rf"bucket +{self.name} +5 B")

    def test_metrics(self) -> None:
        self.put("k", 5)
        self.limit("bucket", self.name, bytes=7)
        self.limit("tenant", self.tenant, objects=3)
        before = self.metric("drumlin_quota_refusals_total")
        self.full(self.put, "l", 5)
        self.assertGreater(self.metric("drumlin_quota_refusals_total") or 0, before or 0)
        wanted = {("drumlin_usage_bytes", "tenant", self.tenant): 5,
                  ("drumlin_usage_objects", "user", self.user.name): 1,
                  ("drumlin_quota_bytes", "bucket", self.name): 7,
                  ("drumlin_quota_objects", "tenant", self.tenant): 3}
        eventually(lambda: {each: self.metric(*each) for each in wanted} == wanted)
        self.limit("bucket", self.name, bytes="none")
        eventually(lambda: self.name not in self.metrics())


class Overshoot(WithQuotas):
    NODES = 3

    def write(self, node: int, size: int) -> bool:
        """Whether a new object was accepted."""
        status, answer = self.send(self.user, "PUT", f"/v1/s3/{self.name}/{unique('k')}", bytes(size), node)
        self.assertTrue(status == 200 or b"QuotaExceeded" in answer, answer)
        return status == 200

    def test_one_writer_exceeds_a_quota_by_at_most_a_percent(self) -> None:
        """The worst order: two nodes have just measured an empty bucket when the third fills it."""
        quota, size = 60_000, 50
        self.limit("tenant", self.tenant, bytes=quota)
        self.assertTrue(self.write(0, 1) and self.write(1, 1) and self.write(2, quota - 2))
        for node in range(3):
            self.assertFalse(all(self.write(node, size) for _ in range(quota // 100 // size + 1)))
        self.assertLessEqual(self.used()[0], quota + quota // 100)

    def test_concurrent_writers_add_at_most_their_writes_in_progress(self) -> None:
        quota, size, writers = 1_000_000, 2500, 9
        self.limit("user", self.user.name, bytes=quota)

        def fill(writer: int) -> int:
            return next(count for count in range(2 * quota // size) if not self.write(writer % 3, size))

        with concurrent.futures.ThreadPoolExecutor(writers) as pool:
            accepted = sum(pool.map(fill, range(writers)))
        self.assertEqual(self.used(), (accepted * size, accepted))
        self.assertGreaterEqual(accepted * size, quota)
        self.assertLessEqual(accepted * size, quota + quota // 100 + writers * size)

    def test_transactions_count_once_they_are_answered(self) -> None:
        self.limit("bucket", self.name, objects=16)
        keys = [{"bucket": self.name, "key": str(number)} for number in range(16)]
        puts, deletes = [{**key, "value": ""} for key in keys], [{**key, "delete": True} for key in keys]
        for turn in range(30):
            self.expect(200, self.user, "POST", "/v1/transactions", {"writes": puts}, node=turn % 3)
            self.assertFalse(self.write(0, 0))
            self.expect(200, self.user, "POST", "/v1/transactions", {"writes": deletes}, node=turn % 3)
            self.assertEqual(self.used(), (0, 0))

    def test_every_node_obeys_a_buckets_quota_at_once(self) -> None:
        for limit, accepted in (("none", True), (0, False), (100, True)):
            self.expect(204, None, "PUT", f"/v1/quotas?bucket={self.name}&objects={limit}")
            self.assertEqual([self.write(node, 1) for node in range(3)], [accepted] * 3)

    def test_a_delete_makes_room_on_every_node_at_once(self) -> None:
        self.limit("tenant", self.tenant, objects=1)
        for node in range(3):
            self.put("k", 1)
            self.assertFalse(self.write(node, 1))
            self.mine.delete_object(Bucket=self.name, Key="k")
            self.client(self.user, node).put_object(Bucket=self.name, Key="k")
            self.mine.delete_object(Bucket=self.name, Key="k")


class Rates(WithQuotas):
    def until_refused(self, user: User) -> Json:
        """Sends requests to the API port, several at a time, and returns a refusal."""
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            answers = list(pool.map(lambda _: self.send(user, "GET", "/v1/kv"), range(16)))
        self.assertEqual({status for status, _ in answers}, {200, 503})
        return json.loads(max(answers)[1])

    def s3_code(self, s3: Client) -> str:
        try:
            s3.list_buckets()
        except botocore.exceptions.ClientError as error:
            return f"{error.response['ResponseMetadata']['HTTPStatusCode']} {error.response['Error']['Code']}"
        return "200"

    def test_requests_of_a_user_on_both_ports(self) -> None:
        colleague = self.new_user(self.tenant + "/colleague")
        self.limit("user", self.user.name, requests_per_s=1)
        self.assertEqual(self.until_refused(self.user)["error"], "SlowDown")
        self.assertIn("503 SlowDown", (self.s3_code(self.mine) for _ in range(20)))
        self.assertGreater(self.metric("drumlin_rate_refusals_total") or 0, 0)
        for _ in range(20):
            self.expect(200, colleague, "GET", "/v1/kv")
        eventually(lambda: self.s3_code(self.mine) == "200")
        self.limit("user", self.user.name, requests_per_s="none")
        self.assertEqual({self.s3_code(self.mine) for _ in range(20)}, {"200"})

    def test_the_users_of_a_tenant_share_its_rate(self) -> None:
        users = [self.new_user(f"{self.tenant}/{number}") for number in range(10)]
        stranger = self.new_user(self.new_tenant() + "/stranger")
        self.limit("tenant", self.tenant, requests_per_s=1)
        with concurrent.futures.ThreadPoolExecutor(len(users)) as pool:
            self.assertEqual(set(pool.map(lambda user: self.send(user, "GET", "/v1/kv")[0], users)), {200, 503})
        for _ in range(20):
            self.expect(200, stranger, "GET", "/v1/kv")

    def test_temporary_credentials_have_their_users_rate(self) -> None:
        given = self.client(self.user, service="sts").get_session_token()["Credentials"]
        self.limit("user", self.user.name, requests_per_s=1)
        key, token = (given["AccessKeyId"], given["SecretAccessKey"]), {"x-amz-security-token": given["SessionToken"]}
        self.assertIn(503, (call_api(self.world, "GET", "/v1/kv", None, key, 0, **token)[0] for _ in range(20)))

    def test_bytes_in_both_directions_and_a_raised_limit(self) -> None:
        self.put("k", 4000)
        for transfer in (lambda: self.mine.get_object(Bucket=self.name, Key="k")["Body"].read(),
                         lambda: self.send(self.user, "PUT", f"/v1/s3/{self.name}/k", bytes(4000))):
            self.limit("tenant", self.tenant, bytes_per_s=1)
            transfer()
            self.assertEqual(self.s3_code(self.mine), "503 SlowDown")
            self.assertEqual(self.expect(503, self.user, "GET", "/v1/kv")["error"], "SlowDown")
            self.limit("tenant", self.tenant, bytes_per_s=10**9)
            self.assertEqual(self.s3_code(self.mine), "200")

    def test_large_bodies_are_slowed_down_and_arrive(self) -> None:
        body, rate = random.Random(1).randbytes(6 * MIB), 3 * MIB
        self.limit("user", self.user.name, bytes_per_s=rate)
        began = time.monotonic()
        self.mine.put_object(Bucket=self.name, Key="k", Body=body)
        self.assertEqual(self.mine.get_object(Bucket=self.name, Key="k")["Body"].read(), body)
        # Only a lower bound, which no slow machine can break. A second's worth and the last chunk are free.
        self.assertGreater(time.monotonic() - began, (2 * len(body) - rate - MIB) / rate - 0.1)


if __name__ == "__main__":
    unittest.main()

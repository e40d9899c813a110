"""Quotas count keys and metadata, and outlast their bucket."""

import json
import tempfile
import typing
import unittest

import botocore.exceptions
from support.api import Json, call_api, eventually
from support.program import run_drumlin
from support.quotas import MIB, WithQuotas
from support.tenants import User, allow, quoted, unique
from support.world import World

FREE = 128 << 10  # bytes of metadata under each quota
RECORD = 128
TYPE = "t" * (32 << 10)
TAGS = {"TagSet": [{"Key": "a", "Value": "b" * 200}]}


class WithMetadata(WithQuotas):
    def write_typed(self, key: str, **where: str) -> int:
        """An empty value or object with 32 KiB of metadata."""
        write = {**(where or {"bucket": self.name}), "key": key, "value": "", "content_type": TYPE}
        return self.send(self.user, "POST", "/v1/batch", {"operations": [write]})[0]

    def use_free_metadata(self) -> int:
        """Returns the usage."""
        self.assertEqual([self.write_typed(str(number)) for number in range(4)], [200] * 4)
        return 4 * (RECORD + 1 + 8 + len("Content-Type") + len(TYPE)) - FREE

    def fill(self) -> None:
        self.limit("bucket", self.name, bytes=self.used()[0])


class Metadata(WithMetadata):
    def test_content_types_fill_a_quota(self) -> None:
        for kind in ("namespace", "user", "tenant"):
            self.setUp()
            space = unique("space")
            self.expect(201, self.user, "PUT", "/v1/kv/" + space)
            name = {"namespace": space, "user": self.user.name, "tenant": self.tenant}[kind]
            self.limit(kind, name, bytes=MIB)
            accepted = [self.write_typed(str(number), namespace=space) for number in range(40)].count(200)
            self.assertEqual(accepted, (MIB + FREE) // len(TYPE) - 1)
            row = self.row(kind, name)
            self.assertEqual(row["bytes"], row["metadata_bytes"])
            self.assertTrue(MIB - len(TYPE) < row["bytes"] <= MIB, row)
            self.expect(204, self.user, "DELETE", f"/v1/kv/{space}/0")
            self.assertEqual(self.write_typed("again", namespace=space), 200)

    def test_everything_that_grows_is_counted_and_refused(self) -> None:
        self.mine.put_bucket_versioning(Bucket=self.name, VersioningConfiguration={"Status": "Enabled"})
        self.use_free_metadata()
        older = self.put("old", 0)["VersionId"]
        self.put("old", 0)
        upload = self.mine.create_multipart_upload(Bucket=self.name, Key="upload")["UploadId"]
        s3 = self.mine
        writes: list[tuple[typing.Any, Json]] = [
            (s3.put_object, {"Key": "empty"}),
            (s3.put_object_tagging, {"Key": "0", "Tagging": TAGS}),
            (s3.put_object_tagging, {"Key": "old", "VersionId": older, "Tagging": TAGS}),
            (s3.put_object_acl, {"Key": "1", "ACL": "public-read"}),
            (s3.delete_object, {"Key": "never-written"}),
            (s3.create_multipart_upload, {"Key": "another"}),
            (s3.upload_part, {"Key": "upload", "UploadId": upload, "PartNumber": 1, "Body": b""})]
        for call, parameters in writes:
            with self.subTest(call=call.__name__):
                self.fill()
                before = self.used()[0]
                self.assertIn("metadata", self.full(call, Bucket=self.name, **parameters))
                self.limit("bucket", self.name, bytes=MIB)
                call(Bucket=self.name, **parameters)
                self.assertGreater(self.used()[0], before)
        s3.abort_multipart_upload(Bucket=self.name, Key="upload", UploadId=upload)

    def test_a_full_bucket_takes_what_does_not_grow(self) -> None:
        used = self.use_free_metadata()
        self.assertEqual(self.used(), (used, 4))
        self.mine.put_object(Bucket=self.name, Key="k", Body=bytes(500), Metadata={"a": "long"}, Tagging="a=long")
        self.limit("bucket", self.name, bytes=0)
        named = {"Bucket": self.name, "Key": "k"}
        self.mine.put_object_tagging(**named, Tagging={"TagSet": [{"Key": "b", "Value": "same"}]})
        self.full(self.mine.copy_object, **named, CopySource=named, MetadataDirective="REPLACE",
                  Metadata={"a": "x" * 100})
        self.mine.copy_object(**named, CopySource=named, MetadataDirective="REPLACE", Metadata={"a": "b"})
        self.mine.put_object(**named, Metadata={"a": "x" * 400})  # in place of the body
        self.full(self.mine.rename_object, Bucket=self.name, Key="longer", RenameSource="k")
        self.mine.rename_object(Bucket=self.name, Key="l", RenameSource="k")
        self.assertEqual(self.write_typed("0"), 200)
        self.mine.delete_object(Bucket=self.name, Key="absent")

    def test_a_time_to_live_can_be_renewed_in_a_full_namespace(self) -> None:
        space = unique("space")
        self.expect(201, self.user, "PUT", "/v1/kv/" + space)
        for key in "abcde":
            self.write_typed(key, namespace=space)
        self.limit("namespace", space, bytes=0)
        self.expect(204, self.user, "PATCH", f"/v1/kv/{space}/a?ttl=600000")

    def test_an_object_can_always_be_hidden_but_markers_do_not_pile_up(self) -> None:
        self.mine.put_bucket_versioning(Bucket=self.name, VersioningConfiguration={"Status": "Enabled"})
        used = self.use_free_metadata()
        self.limit("bucket", self.name, bytes=0)
        marker = self.mine.delete_object(Bucket=self.name, Key="0")["VersionId"]
        self.assertEqual(self.used(), (used + RECORD + 1, 4))
        answer = self.mine.delete_objects(Bucket=self.name, Delete={"Objects": [{"Key": "0"}, {"Key": "1"}]})
        self.assertEqual([(each["Key"], each["Code"]) for each in answer["Errors"]], [("0", "QuotaExceeded")])
        for status in (200, 403):
            self.expect(status, self.user, "POST", "/v1/batch",
                        {"operations": [{"bucket": self.name, "key": "2", "delete": True}]})
        self.mine.delete_object(Bucket=self.name, Key="0", VersionId=marker)

    def test_the_list_of_buckets_shows_sizes_alone(self) -> None:
        self.use_free_metadata()
        listed = self.expect(200, None, "GET", "/v1/buckets?prefix=" + self.name)["buckets"]
        self.assertEqual([(each["objects"], each["bytes"]) for each in listed], [(4, 0)])


class Upgrade(WithMetadata):
    NODES = 3
    SETTINGS = {"cluster.features": "17"}

    def test_earlier_metadata_is_counted(self) -> None:
        self.mine.put_bucket_versioning(Bucket=self.name, VersioningConfiguration={"Status": "Enabled"})
        used = self.use_free_metadata()
        self.mine.delete_object(Bucket=self.name, Key="0")
        self.mine.create_multipart_upload(Bucket=self.name, Key="u")
        self.limit("bucket", self.name, bytes=100)
        self.assertEqual(self.used(), (0, 5))
        self.world.cluster.stop()
        self.world.cluster.settings = {name: value for name, value in self.world.cluster.settings.items()
                                       if name != "cluster.features"}
        self.world.cluster.start()

        def counted() -> bool:
            status, answer = self.send(self.user, "GET", "/v1/usage")
            usage = json.loads(answer)
            return status == 200 and usage["counted"] and usage["buckets"][0]["bytes"] >= used + 2 * (RECORD + 1)

        eventually(counted)
        self.full(self.put, "k", 0)


class KeptQuotas(WithQuotas):
    def setUp(self) -> None:
        super().setUp()
        self.limit("bucket", self.name, bytes=5)
        self.mine.delete_bucket(Bucket=self.name)

    def kept(self, by: User | None = None) -> list[tuple[str, Json]]:
        return [(each["tenant"], each["quota"]) for each in
                self.expect(200, by, "GET", "/v1/usage").get("kept_quotas", []) if each["name"] == self.name]

    def limited_for(self, user: User) -> bool:
        """Creates the bucket, writes more than the quota, and deletes both."""
        s3 = self.client(user)
        s3.create_bucket(Bucket=self.name)
        try:
            s3.put_object(Bucket=self.name, Key="k", Body=bytes(6))
        except botocore.exceptions.ClientError as error:
            self.assertEqual(error.response["Error"]["Code"], "QuotaExceeded")
            return True
        finally:
            s3.delete_object(Bucket=self.name, Key="k")
            s3.delete_bucket(Bucket=self.name)
        return False

    def test_it_stays_for_the_tenant_and_for_no_other(self) -> None:
        self.assertTrue(self.limited_for(self.user))
        self.assertFalse(self.limited_for(self.new_user(self.new_tenant() + "/stranger")))
        self.assertTrue(self.limited_for(self.user))
        self.expect(204, None, "DELETE", "/v1/users/" + quoted(self.user.name))
        self.assertTrue(self.limited_for(self.new_user(self.tenant + "/colleague")))

    def test_it_ends_with_its_tenant(self) -> None:
        self.expect(204, None, "DELETE", "/v1/users/" + quoted(self.user.name))
        self.expect(204, None, "DELETE", "/v1/tenants/" + self.tenant)
        self.expect(201, None, "POST", "/v1/tenants", {"name": self.tenant})
        self.assertFalse(self.limited_for(self.new_user(self.user.name)))

    def test_a_user_does_not_shed_the_quota_of_a_bucket_of_root(self) -> None:
        self.name = self.new_bucket(self.s3)
        self.limit("bucket", self.name, bytes=5)
        user = self.new_user(unique("app"), allow("s3:*"))
        self.client(user).delete_bucket(Bucket=self.name)
        self.assertTrue(self.limited_for(user))

    def test_a_namespace(self) -> None:
        path = "/v1/kv/" + self.name
        self.expect(201, self.user, "PUT", path)
        self.expect(204, self.user, "PUT", path + "/k", bytes(6))
        self.expect(204, self.user, "DELETE", path + "/k")
        self.limit("namespace", self.name, objects=0)
        self.expect(204, self.user, "DELETE", path)
        self.expect(201, self.user, "PUT", path)
        self.expect(403, self.user, "PUT", path + "/k", b"")

    def test_only_its_administrators_see_and_remove_it(self) -> None:
        admin, other = (self.new_user(tenant + "/admin", "admin") for tenant in (self.tenant, self.new_tenant()))
        target = "/v1/quotas?bucket=" + self.name
        self.assertEqual([self.kept(each) for each in (None, admin)], [[(self.tenant, {"bytes": 5})]] * 2)
        self.assertEqual([self.kept(each) for each in (self.user, other)], [[], []])
        self.assertRegex(self.drumlin(admin, "admin", "quota", "list"), rf"{self.name} \(deleted.* 5 B")
        self.expect(401, self.user, "DELETE", target)
        self.expect(404, other, "DELETE", target)
        self.client(other).create_bucket(Bucket=self.name)
        self.expect(204, other, "PUT", target + "&objects=7")
        self.drumlin(admin, "admin", "quota", "remove", "--bucket", self.name)
        self.expect(403, admin, "DELETE", target)
        self.assertEqual((self.kept(), self.row("bucket", self.name)["quota"]), ([], {"objects": 7}))
        self.client(other).delete_bucket(Bucket=self.name)
        self.assertFalse(self.limited_for(self.user))

    def test_a_restore_brings_it_back_and_is_not_hindered(self) -> None:
        saved = self.new_bucket(self.mine)
        self.mine.put_object(Bucket=saved, Key="k", Body=b"content")
        self.limit("bucket", saved, bytes=1)
        with tempfile.TemporaryDirectory() as place, World() as new:
            self.drumlin(None, "backup", place)
            run_drumlin("restore", place, node=new.nodes[0], check=True)
            self.assertEqual(call_api(new, "PUT", f"/v1/s3/{self.name}", b"", self.user.key)[0], 200)
            self.assertIn(b"QuotaExceeded", call_api(new, "PUT", f"/v1/s3/{self.name}/k", bytes(6), self.user.key)[1])
            self.mine.delete_object(Bucket=saved, Key="k")
            self.mine.delete_bucket(Bucket=saved)
            self.drumlin(None, "restore", place, "--bucket", saved)
            self.assertEqual(self.used("bucket", saved), (7, 1))


if __name__ == "__main__":
    unittest.main()

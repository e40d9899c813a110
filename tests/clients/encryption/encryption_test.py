"""Server-side encryption: by the cluster's key, by named keys, by keys of clients.

https://docs.aws.amazon.com/AmazonS3/latest/userguide/UsingServerSideEncryption.html
https://docs.aws.amazon.com/AmazonS3/latest/userguide/UsingKMSEncryption.html
https://docs.aws.amazon.com/AmazonS3/latest/userguide/ServerSideEncryptionCustomerKeys.html
"""

import base64
import concurrent.futures
import contextlib
import hashlib
import json
import os
import pathlib
import shutil
import tempfile
import typing
import unittest
import urllib.error
import urllib.request

from support.api import call_api
from support.users import WithUsers
from support.world import World, needs_large_bodies

MIB = 1 << 20
SIZES = (0, 1, 70_000, 3 * MIB + 5)


def customer(letter: str, prefix: str = "") -> dict[str, typing.Any]:
    return {prefix + "SSECustomerAlgorithm": "AES256", prefix + "SSECustomerKey": letter * 32}


class EncryptionOnOneNode(WithUsers):
    NODES = 1
    SETTINGS = {"limits.least_part_bytes": "0"}

    def setUp(self) -> None:
        super().setUp()
        self.s3 = self.alice
        self.at = {"Bucket": self.name}

    def body(self, size: int) -> bytes:
        return (b"0123456789abcde" * (size // 15 + 1))[:size]

    def check(self, key: str, body: bytes, asked: dict[str, typing.Any], told: dict[str, typing.Any]) -> None:
        """The object is read whole and in ranges, and each answer says how it is encrypted."""
        for call in (self.s3.get_object, self.s3.head_object):
            answer = call(**self.at, Key=key, **asked)
            self.assertEqual({name: answer.get(name) for name in told}, told)
            self.assertEqual(answer["ContentLength"], len(body))
            if "Body" in answer:
                self.assertEqual(answer["Body"].read(), body)
        for first, last in ((0, 0), (1, 40), (MIB - 17, MIB + 1), (2 * MIB, 3 * MIB)):
            if last >= len(body):
                continue
            part = self.s3.get_object(**self.at, Key=key, Range=f"bytes={first}-{last}", **asked)
            self.assertEqual(part["Body"].read(), body[first:last + 1])
            self.assertEqual(part["ContentRange"], f"bytes {first}-{last}/{len(body)}")
        listed = {item["Key"]: item["Size"] for item in self.s3.list_objects_v2(**self.at)["Contents"]}
        self.assertEqual(listed[key], len(body))

    @needs_large_bodies
    def test_a_clear_body_does_not_reach_the_next_bucket_of_its_name(self) -> None:
        body, path = bytes(32 * MIB), f"/{self.name}/k"

        def pieces() -> typing.Iterator[bytes]:
            yield body[:-1]  # more than sockets hold, so the node has begun to store it
            self.s3.delete_bucket(**self.at)
            self.s3.create_bucket(**self.at)
            self.s3.put_bucket_encryption(**self.at, ServerSideEncryptionConfiguration={
                "Rules": [{"ApplyServerSideEncryptionByDefault": {"SSEAlgorithm": "AES256"}}]})
            yield body[-1:]

        headers = {**self.world.signed("PUT", path, body), "Content-Length": str(len(body))}
        with self.assertRaisesRegex(urllib.error.HTTPError, "404"):
            self.world.open(urllib.request.Request(self.world.nodes[0].s3 + path, pieces(), headers, method="PUT"))

    @needs_large_bodies
    def test_a_clear_copy_does_not_reach_the_next_bucket_of_its_name(self) -> None:
        self.s3.put_object(**self.at, Key="k", Body=bytes(64 * MIB))
        target = self.name + "-target"
        self.s3.create_bucket(Bucket=target)
        copy = json.dumps({"writes": [{"bucket": target, "key": "k", "copy_from": {"bucket": self.name, "key": "k"}}]})
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            copied = pool.submit(call_api, self.world, "POST", "/v1/transactions", copy.encode())
            self.s3.head_object(**self.at, Key="k")  # gives the copy time to begin
            try:
                self.s3.delete_bucket(Bucket=target)
            except self.s3.exceptions.ClientError:
                return  # the copy was first
            self.s3.create_bucket(Bucket=target)
            self.s3.put_bucket_encryption(Bucket=target, ServerSideEncryptionConfiguration={
                "Rules": [{"ApplyServerSideEncryptionByDefault": {"SSEAlgorithm": "AES256"}}]})
        if copied.result()[0] == 200:
            self.assertIn("ServerSideEncryption", self.s3.head_object(Bucket=target, Key="k"))

    def test_each_kind_and_size(self) -> None:
        named = {"ServerSideEncryption": "aws:kms", "SSEKMSKeyId": "payroll"}
        for size in SIZES:
            body = self.body(size)
            for key, wish, asked, told in (
                    ("aes", {"ServerSideEncryption": "AES256"}, {}, {"ServerSideEncryption": "AES256"}),
                    ("kms", named, {}, named),
                    ("customer", customer("k"), customer("k"), {"SSECustomerAlgorithm": "AES256"})):
                with self.subTest(key, size=size):
                    put = self.s3.put_object(**self.at, Key=key, Body=body, **wish)
                    self.assertEqual({name: put.get(name) for name in told}, told)
                    self.assertEqual(put["ETag"], f'"{hashlib.md5(body).hexdigest()}"')
                    self.check(key, body, asked, told)

    def all_files(self) -> bytes:
        for _ in range(20):
            # A compaction may replace files meanwhile; its output must be read, too.
            with contextlib.suppress(FileNotFoundError):
                return b"".join(pathlib.Path(directory, name).read_bytes()
                                for directory, _, names in os.walk(self.world.directory) for name in names)
        raise AssertionError("the files of the nodes keep changing")

    def test_nothing_of_it_is_on_the_disk(self) -> None:
        mark = os.urandom(16).hex().encode()
        self.s3.put_object(**self.at, Key="plain", Body=b"open" + mark)
        for size in (1, 100_000):
            self.s3.put_object(**self.at, Key=f"k{size}", Body=(b"secret" + mark) * size,
                               ServerSideEncryption="AES256")
        stored = self.all_files()
        self.assertTrue(b"open" + mark in stored)  # so it would be found
        self.assertFalse(b"secret" + mark in stored)

    def test_a_copy_onto_itself_with_only_the_sources_key_decrypts(self) -> None:
        itself = {**self.at, "Key": "k", "CopySource": f"{self.name}/k"}
        for size in SIZES:
            self.s3.put_object(**self.at, Key="k", Body=self.body(size), **customer("k"))
            self.denied(self.s3.copy_object, Key="k", CopySource=itself["CopySource"], **customer("x", "CopySource"))
            self.s3.copy_object(**itself, **customer("k", "CopySource"))
            self.check("k", self.body(size), {}, {"SSECustomerAlgorithm": None})
            self.assert_error("InvalidRequest", 400, self.s3.copy_object, **itself, **customer("k", "CopySource"))

    def test_only_the_clients_key_opens(self) -> None:
        self.s3.put_object(**self.at, Key="k", Body=b"secret", **customer("k"))
        self.s3.put_object(**self.at, Key="plain", Body=b"plain")
        self.assert_error("InvalidRequest", 400, self.s3.get_object, **self.at, Key="k")
        self.assert_error("400", 400, self.s3.head_object, **self.at, Key="k")
        self.denied(self.s3.get_object, Key="k", **customer("x"))
        self.denied(self.s3.head_object, Key="k", **customer("x"))
        self.assert_error("InvalidRequest", 400, self.s3.get_object, **self.at, Key="plain", **customer("k"))
        wrong = {**customer("k"), "SSECustomerKeyMD5": "AAAAAAAAAAAAAAAAAAAAAA=="}
        self.assert_error("InvalidArgument", 400, self.s3.put_object, **self.at, Key="x", Body=b"", **wrong)
        self.assert_error("InvalidArgument", 400, self.s3.put_object, **self.at, Key="x", Body=b"",
                          **{**customer("k"), "SSECustomerAlgorithm": "ROT13"})
        self.assert_error("InvalidArgument", 400, self.s3.put_object, **self.at, Key="x", Body=b"",
                          ServerSideEncryption="AES256", SSEKMSKeyId="payroll")

    def test_copies(self) -> None:
        body = self.body(2 * MIB + 9)
        for size in (100, len(body)):
            self.s3.put_object(**self.at, Key="from", Body=body[:size], **customer("k"))
            source = {"CopySource": f"{self.name}/from", **customer("k", "CopySource")}
            self.assert_error("InvalidRequest", 400, self.s3.copy_object, **self.at, Key="to",
                              CopySource=f"{self.name}/from")
            self.s3.copy_object(**self.at, Key="to", **source)
            self.check("to", body[:size], {}, {"ServerSideEncryption": None})
            self.s3.copy_object(**self.at, Key="to", **source, ServerSideEncryption="AES256")
            self.check("to", body[:size], {}, {"ServerSideEncryption": "AES256"})
            self.s3.copy_object(**self.at, Key="to", **source, **customer("n"))
            self.check("to", body[:size], customer("n"), {"SSECustomerAlgorithm": "AES256"})
            # Onto itself, to change the key.
            self.s3.copy_object(**self.at, Key="from", **source, **customer("n"))
            self.check("from", body[:size], customer("n"), {"SSECustomerAlgorithm": "AES256"})

    @needs_large_bodies
    def test_a_write_gets_its_context_back(self) -> None:
        """https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutObject.html, and likewise the other two."""
        context = base64.b64encode(b'{"team": "a"}').decode()
        wish = {**self.at, "ServerSideEncryption": "aws:kms", "SSEKMSEncryptionContext": context}
        for answer in (self.s3.put_object(**wish, Key="a"), self.s3.create_multipart_upload(**wish, Key="b"),
                       self.s3.copy_object(**wish, Key="c", CopySource=f"{self.name}/a")):
            self.assertEqual(answer.get("SSEKMSEncryptionContext"), context)

    @needs_large_bodies
    def test_parts(self) -> None:
        parts = [self.body(5 * MIB), self.body(77)]
        for wish, asked in (({"ServerSideEncryption": "AES256"}, {}), (customer("k"), customer("k"))):
            begun = self.s3.create_multipart_upload(**self.at, Key="k", **wish)
            at = {**self.at, "Key": "k", "UploadId": begun["UploadId"]}
            if asked:
                self.assert_error("InvalidRequest", 400, self.s3.upload_part, **at, PartNumber=1, Body=b"x")
                self.assert_error("InvalidRequest", 400, self.s3.upload_part, **at, PartNumber=1, Body=b"x",
                                  **customer("x"))
            tags = [self.s3.upload_part(**at, PartNumber=number, Body=part, **asked)["ETag"]
                    for number, part in enumerate(parts, 1)]
            self.assertEqual([part["Size"] for part in self.s3.list_parts(**at)["Parts"]], [5 * MIB, 77])
            self.s3.complete_multipart_upload(**at, MultipartUpload={
                "Parts": [{"PartNumber": number, "ETag": tag} for number, tag in enumerate(tags, 1)]})
            self.check("k", b"".join(parts), asked, {"ServerSideEncryption": wish.get("ServerSideEncryption")})
            part = self.s3.get_object(**self.at, Key="k", PartNumber=2, **asked)
            self.assertEqual(part["Body"].read(), parts[1])

    @needs_large_bodies
    def test_a_rename_keeps_the_encryption_behind_an_empty_part(self) -> None:
        upload = {**self.at, "Key": "parts"}
        upload["UploadId"] = self.s3.create_multipart_upload(**upload, ServerSideEncryption="AES256")["UploadId"]
        parts = [{"PartNumber": number, "ETag": self.s3.upload_part(**upload, PartNumber=number, Body=body)["ETag"]}
                 for number, body in ((1, b""), (2, b"secret"))]
        self.s3.complete_multipart_upload(**upload, MultipartUpload={"Parts": parts})
        self.s3.put_object_tagging(**self.at, Key="parts", Tagging={"TagSet": [{"Key": "a", "Value": "b"}]})
        again = self.s3.complete_multipart_upload(**upload, MultipartUpload={"Parts": parts})
        self.assertEqual(again.get("ServerSideEncryption"), "AES256")
        self.s3.rename_object(**self.at, Key="moved", RenameSource="parts")
        self.check("moved", b"secret", {}, {"ServerSideEncryption": "AES256"})

    def test_a_copy_onto_itself_stays_encrypted_with_versions(self) -> None:
        self.s3.put_bucket_versioning(**self.at, VersioningConfiguration={"Status": "Enabled"})
        named = {"ServerSideEncryption": "aws:kms", "SSEKMSKeyId": "mine"}
        self.s3.put_object(**self.at, Key="k", Body=b"x", **named)
        copy = {**self.at, "Key": "k", "CopySource": {**self.at, "Key": "k"}, "MetadataDirective": "REPLACE"}
        self.s3.copy_object(**copy)
        self.check("k", b"x", {}, named)
        self.s3.put_bucket_encryption(**self.at, ServerSideEncryptionConfiguration={
            "Rules": [{"ApplyServerSideEncryptionByDefault": {"SSEAlgorithm": "AES256"}}]})
        self.s3.copy_object(**copy)
        self.check("k", b"x", {}, {"ServerSideEncryption": "AES256"})

    @needs_large_bodies
    def test_a_copy_onto_itself_gets_the_default_of_the_bucket(self) -> None:
        bodies = {"empty": b"", "small": b"x", "large": self.body(2 * MIB + 9)}
        for key, body in bodies.items():
            self.s3.put_object(**self.at, Key=key, Body=body)
        for method in ("AES256", "AES256", "aws:kms"):
            self.s3.put_bucket_encryption(**self.at, ServerSideEncryptionConfiguration={
                "Rules": [{"ApplyServerSideEncryptionByDefault": {"SSEAlgorithm": method}}]})
            for key, body in bodies.items():
                answer = self.s3.copy_object(**self.at, Key=key, CopySource={**self.at, "Key": key},
                                             MetadataDirective="REPLACE", ChecksumAlgorithm="SHA256")
                self.assertEqual(answer["ServerSideEncryption"], method)
                self.check(key, body, {}, {"ServerSideEncryption": method})

    def test_another_key_under_the_same_id_is_another_request(self) -> None:
        self.s3.meta.events.register("before-call.s3.PutObject",
                                     lambda params, **_: params["headers"].update({"x-drumlin-request-id": "one"}))
        for letter in "ab":
            self.s3.put_object(**self.at, Key="k", Body=b"x", **customer(letter))
        self.check("k", b"x", customer("b"), {})

    def test_the_bucket_key_is_the_default_of_the_bucket(self) -> None:
        self.s3.put_bucket_encryption(**self.at, ServerSideEncryptionConfiguration={"Rules": [
            {"ApplyServerSideEncryptionByDefault": {"SSEAlgorithm": "aws:kms"}, "BucketKeyEnabled": True}]})
        for asked, enabled in (({}, True), ({"ServerSideEncryption": "aws:kms"}, True),
                               ({"BucketKeyEnabled": False}, False)):
            written = self.s3.put_object(**self.at, Key="k", Body=b"x", **asked)
            self.assertEqual(written.get("BucketKeyEnabled", False), enabled, asked)

    @needs_large_bodies
    def test_a_bucket_can_block_keys_of_clients(self) -> None:
        self.s3.put_object(**self.at, Key="old", Body=b"x", **customer("a"))
        rule = {"ApplyServerSideEncryptionByDefault": {"SSEAlgorithm": "aws:kms", "KMSMasterKeyID": "payroll"},
                "BucketKeyEnabled": True, "BlockedEncryptionTypes": {"EncryptionType": ["SSE-C"]}}
        self.s3.put_bucket_encryption(**self.at, ServerSideEncryptionConfiguration={"Rules": [rule]})
        self.assertEqual(self.s3.get_bucket_encryption(**self.at)["ServerSideEncryptionConfiguration"]["Rules"], [rule])
        self.s3.put_object(**self.at, Key="plain", Body=b"x")
        self.check("plain", b"x", {}, {"SSEKMSKeyId": "payroll", "BucketKeyEnabled": True})
        new = {**self.at, "Key": "new", **customer("b")}
        for size in (1, 2 * MIB):
            self.assert_error("AccessDenied", 403, self.s3.put_object, **new, Body=self.body(size))
        self.assert_error("AccessDenied", 403, self.s3.copy_object, **new, CopySource=f"{self.name}/plain")
        self.assert_error("AccessDenied", 403, self.s3.create_multipart_upload, **new)
        self.check("old", b"x", customer("a"), {})
        rule["BlockedEncryptionTypes"] = {"EncryptionType": ["NONE"]}
        self.s3.put_bucket_encryption(**self.at, ServerSideEncryptionConfiguration={"Rules": [rule]})
        self.s3.put_object(**new, Body=b"x")

    def test_a_rule_without_a_method_means_aes256(self) -> None:
        self.s3.put_bucket_encryption(**self.at,
                                      ServerSideEncryptionConfiguration={"Rules": [{"BucketKeyEnabled": True}]})
        self.assertEqual(self.s3.put_object(**self.at, Key="k", Body=b"x")["ServerSideEncryption"], "AES256")

    def test_a_bucket_encrypts_by_default(self) -> None:
        self.assert_error("ServerSideEncryptionConfigurationNotFoundError", 404, self.s3.get_bucket_encryption,
                          **self.at)
        for rule, told in (
                ({"SSEAlgorithm": "AES256"}, {"ServerSideEncryption": "AES256"}),
                ({"SSEAlgorithm": "aws:kms", "KMSMasterKeyID": "payroll"},
                 {"ServerSideEncryption": "aws:kms", "SSEKMSKeyId": "payroll"}),
                ({"SSEAlgorithm": "aws:kms", "KMSMasterKeyID": "bucket-key"}, {"SSEKMSKeyId": "bucket-key"})):
            wanted = {"Rules": [{"ApplyServerSideEncryptionByDefault": rule, "BucketKeyEnabled": False}]}
            self.s3.put_bucket_encryption(**self.at, ServerSideEncryptionConfiguration=wanted)
            self.assertEqual(self.s3.get_bucket_encryption(**self.at)["ServerSideEncryptionConfiguration"], wanted)
            for size in (100, 2 * MIB):
                self.s3.put_object(**self.at, Key="k", Body=self.body(size))
                self.check("k", self.body(size), {}, told)
                self.s3.rename_object(**self.at, Key="moved", RenameSource="k")
                self.check("moved", self.body(size), {}, told)
        self.s3.delete_bucket_encryption(**self.at)
        self.check("moved", self.body(2 * MIB), {}, told)
        self.s3.put_object(**self.at, Key="k", Body=b"x")
        self.check("k", b"x", {}, {"ServerSideEncryption": None})


class EncryptionOnThreeNodes(EncryptionOnOneNode):
    NODES = 3

    def set_default_elsewhere(self, key_id: str) -> None:
        rule = {"ApplyServerSideEncryptionByDefault": {"SSEAlgorithm": "aws:kms", "KMSMasterKeyID": key_id}}
        self.client("alice", node=1).put_bucket_encryption(**self.at,
                                                           ServerSideEncryptionConfiguration={"Rules": [rule]})

    def test_a_block_of_client_keys_begins_and_ends_on_all_nodes_at_once(self) -> None:
        other = self.client("alice", node=1)
        for size in (1, 2 * MIB):
            put = {**self.at, "Key": "k", "Body": self.body(size), **customer("a")}
            for blocked in ("NONE", "SSE-C", "NONE"):
                other.put_bucket_encryption(**self.at, ServerSideEncryptionConfiguration={
                    "Rules": [{"BlockedEncryptionTypes": {"EncryptionType": [blocked]}}]})
                if blocked == "NONE":
                    self.s3.put_object(**put)
                else:
                    self.assert_error("AccessDenied", 403, self.s3.put_object, **put)

    def test_a_new_default_holds_for_the_next_put(self) -> None:
        for key_id in ("first", "second"):
            self.set_default_elsewhere(key_id)
            self.s3.put_object(**self.at, Key="a", Body=b"text")
            answer = self.s3.get_object(**self.at, Key="a")
            self.assertEqual((answer["SSEKMSKeyId"], answer["Body"].read()), (key_id, b"text"))

    def test_a_new_default_holds_for_the_next_transaction(self) -> None:
        self.set_default_elsewhere("first")
        basic = base64.b64encode(":".join(self.keys["alice"]).encode()).decode()
        body = json.dumps({"writes": [{"bucket": self.name, "key": "a", "value": "text"}]})
        self.world.open(urllib.request.Request(self.world.nodes[0].api + "/v1/transactions", data=body.encode(),
                                               headers={"Authorization": "Basic " + basic})).close()
        self.assertEqual(self.s3.head_object(**self.at, Key="a").get("SSEKMSKeyId"), "first")


class EncryptionWithAKeyFile(WithUsers):
    """Keys of the operator's own, of which one is replaced."""

    NODES = 1
    file: str

    @classmethod
    def setUpClass(cls) -> None:
        cls.file = os.path.join(tempfile.mkdtemp(prefix="drumlin-keys-"), "keys")
        cls.addClassCleanup(shutil.rmtree, os.path.dirname(cls.file))
        cls.write("old")
        cls.SETTINGS = {"encryption.key_file": cls.file, "encryption.by_default": "true"}
        super().setUpClass()

    @classmethod
    def write(cls, *names: str) -> None:
        with open(cls.file, "w", encoding="utf-8") as file:
            for name in names:
                file.write(f"{name} {base64.b64encode(name.ljust(32).encode()).decode()}\n")

    def restart_with(self, *names: str) -> None:
        self.world.cluster.stop()
        self.write(*names)
        self.world.cluster.start()

    def test_an_old_key_is_needed_for_old_objects(self) -> None:
        self.alice.put_object(Bucket=self.name, Key="a", Body=b"a")
        self.assertEqual(self.alice.head_object(Bucket=self.name, Key="a")["ServerSideEncryption"], "AES256")
        self.restart_with("new", "old")
        self.alice.put_object(Bucket=self.name, Key="b", Body=b"b")
        self.assertEqual((self.read(self.alice, "a"), self.read(self.alice, "b")), (b"a", b"b"))
        self.restart_with("new")
        self.assertEqual(self.read(self.alice, "b"), b"b")
        with self.assertRaisesRegex(Exception, 'KMS.NotFoundException.*the key ring has no key "old"'):
            self.alice.get_object(Bucket=self.name, Key="a")
        self.assertEqual(self.alice.head_object(Bucket=self.name, Key="a")["ContentLength"], 1)
        self.assertEqual(self.alice.head_object(Bucket=self.name, Key="a", PartNumber=1)["ContentLength"], 1)
        self.restart_with("old", "new")
        self.assertEqual(self.read(self.alice, "a"), b"a")

    def test_a_key_may_have_the_name_of_the_clusters_own(self) -> None:
        file = pathlib.Path(self.file + "-cluster")
        file.write_bytes(b"cluster " + base64.b64encode(bytes(32)))
        for earlier in ([], ["by-own-key"]):
            with self.subTest(earlier=earlier), World(1, {"encryption.by_default": "true"}) as world:
                world.s3().create_bucket(Bucket="data")
                for key in earlier:
                    world.s3().put_object(Bucket="data", Key=key, Body=b"x")
                world.cluster.stop()
                world.cluster.settings["encryption.key_file"] = str(file)
                world.cluster.start()
                world.s3().put_object(Bucket="data", Key="by-ring", Body=b"x")
                for key in (*earlier, "by-ring"):
                    self.assertEqual(world.s3().get_object(Bucket="data", Key=key)["Body"].read(), b"x")


if __name__ == "__main__":
    unittest.main()

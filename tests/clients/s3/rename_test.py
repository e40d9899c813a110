"""RenameObject and DeleteObjects in one transaction, as boto3 sends them, over three nodes."""

import concurrent.futures
import hashlib
import os
import threading
import typing
import unittest

import botocore.exceptions
from support.world import WorldTest

MIB = 1 << 20


class RenameTest(WorldTest):
    NODES = 3

    def listed(self, bucket: str, node: int = 1) -> list[str]:
        return [each["Key"] for each in self.world.s3(node).list_objects_v2(Bucket=bucket).get("Contents", [])]

    def refused(self, status: int, call: typing.Callable[..., typing.Any], **parameters: typing.Any) -> dict:
        with self.assertRaises(botocore.exceptions.ClientError) as caught:
            call(**parameters)
        answer = typing.cast(dict, caught.exception.response)
        self.assertEqual(answer["ResponseMetadata"]["HTTPStatusCode"], status, answer)
        return answer

    def test_keeps_all_that_the_object_has(self) -> None:
        s3, bucket = self.world.s3(), self.bucket()
        s3.put_object(Bucket=bucket, Key="old name", Body=b"text", ContentType="text/plain", Tagging="a=b",
                      Metadata={"colour": "green"}, ChecksumAlgorithm="SHA256")
        before = s3.head_object(Bucket=bucket, Key="old name", ChecksumMode="ENABLED")
        s3.rename_object(Bucket=bucket, Key="a/new näme+1", RenameSource="old%20name")
        after = self.world.s3(2).head_object(Bucket=bucket, Key="a/new näme+1", ChecksumMode="ENABLED")
        for field in ("ETag", "ContentType", "Metadata", "LastModified", "ContentLength", "ChecksumSHA256"):
            self.assertEqual(after[field], before[field], field)
        tags = s3.get_object_tagging(Bucket=bucket, Key="a/new näme+1")["TagSet"]
        self.assertEqual(tags, [{"Key": "a", "Value": "b"}])
        self.assertEqual(self.listed(bucket), ["a/new näme+1"])

    def test_large_objects_and_their_parts(self) -> None:
        s3, bucket = self.world.s3(), self.bucket()
        whole = os.urandom(7 * MIB + 5)
        s3.put_object(Bucket=bucket, Key="whole", Body=whole)
        upload = s3.create_multipart_upload(Bucket=bucket, Key="parts")["UploadId"]
        pieces = [os.urandom(5 * MIB), os.urandom(3 * MIB + 1)]
        parts = [{"PartNumber": n, "ETag": s3.upload_part(Bucket=bucket, Key="parts", UploadId=upload, PartNumber=n,
                                                          Body=piece)["ETag"]} for n, piece in enumerate(pieces, 3)]
        s3.complete_multipart_upload(Bucket=bucket, Key="parts", UploadId=upload, MultipartUpload={"Parts": parts})
        tag = s3.head_object(Bucket=bucket, Key="parts")["ETag"]
        for name in ("whole", "parts"):
            for step in range(3):
                s3.rename_object(Bucket=bucket, Key=f"{name}{step + 1}",
                                 RenameSource=f"/{bucket}/{name}{step or ''}")
        self.assertEqual(self.listed(bucket), ["parts3", "whole3"])
        got = self.world.s3(1).get_object(Bucket=bucket, Key="whole3")["Body"].read()
        self.assertEqual(hashlib.sha256(got).digest(), hashlib.sha256(whole).digest())
        second = self.world.s3(2).get_object(Bucket=bucket, Key="parts3", PartNumber=2)
        self.assertEqual(second["Body"].read(), pieces[1])
        self.assertEqual((second["ETag"], second["PartsCount"]), (tag, 2))

    def test_the_source_must_be_a_key(self) -> None:
        s3, bucket = self.world.s3(), self.bucket()
        for source in ("a%00b", "%ff", f"/{bucket}/", f"{bucket}/", f"{bucket}/a%00", "x" * 1025):
            self.refused(400, s3.rename_object, Bucket=bucket, Key="new", RenameSource=source)
        s3.put_object(Bucket=bucket, Key="x" * 1024, Body=b"")
        s3.rename_object(Bucket=bucket, Key="new", RenameSource=f"{bucket}/{'x' * 1024}")

    def test_conditions(self) -> None:
        s3, bucket = self.world.s3(), self.bucket()
        one = s3.put_object(Bucket=bucket, Key="one", Body=b"1")["ETag"]
        two = s3.put_object(Bucket=bucket, Key="two", Body=b"22")["ETag"]
        rename = {"Bucket": bucket, "Key": "two", "RenameSource": "one"}
        self.refused(412, s3.rename_object, **rename, DestinationIfNoneMatch="*")
        self.refused(412, s3.rename_object, **rename, DestinationIfMatch=one)
        self.refused(412, s3.rename_object, **rename, SourceIfMatch=two)
        self.refused(412, s3.rename_object, **rename, SourceIfNoneMatch=one)
        self.refused(400, s3.rename_object, **{**rename, "Key": "one"})
        missing = self.refused(404, s3.rename_object, Bucket=bucket, Key="x", RenameSource="nothing")
        self.assertEqual(missing["Error"]["Code"], "NoSuchKey")
        self.assertEqual(self.listed(bucket), ["one", "two"])
        s3.rename_object(**rename, DestinationIfMatch=two, SourceIfMatch=one)
        self.assertEqual(self.listed(bucket), ["two"])
        self.assertEqual(s3.get_object(Bucket=bucket, Key="two")["Body"].read(), b"1")

    def test_a_key_that_begins_with_the_name_of_its_bucket(self) -> None:
        s3, bucket = self.world.s3(), self.bucket()
        for key in ("a", f"{bucket}/a"):
            s3.put_object(Bucket=bucket, Key=key, Body=b"")
        self.refused(400, s3.rename_object, Bucket=bucket, Key="b", RenameSource=f"{bucket}/a")
        s3.rename_object(Bucket=bucket, Key="b", RenameSource=f"/{bucket}/{bucket}/a")
        self.assertEqual(self.listed(bucket), ["a", "b"])

    def test_a_retry_gets_the_first_answer(self) -> None:
        s3, bucket = self.world.s3(), self.bucket()
        s3.put_object(Bucket=bucket, Key="a", Body=b"1")
        for node in range(3):
            self.world.s3(node).rename_object(Bucket=bucket, Key="b", RenameSource="a", ClientToken="the same",
                                              DestinationIfUnmodifiedSince="2020-01-01")
        self.assertEqual(self.listed(bucket), ["b"])
        self.refused(404, s3.rename_object, Bucket=bucket, Key="b", RenameSource="a", ClientToken="another")

    def test_a_retry_after_the_source_was_written_again(self) -> None:
        s3, bucket = self.world.s3(), self.bucket()
        tag = s3.put_object(Bucket=bucket, Key="log", Body=b"old")["ETag"]
        for _ in range(2):
            s3.rename_object(Bucket=bucket, Key="log.1", RenameSource="log", ClientToken="same", SourceIfMatch=tag)
            s3.put_object(Bucket=bucket, Key="log", Body=b"new")
        self.assertEqual(s3.get_object(Bucket=bucket, Key="log.1")["Body"].read(), b"old")

    def test_conditions_hold_for_a_source_that_appears(self) -> None:
        s3, bucket = self.world.s3(), self.bucket()
        s3.put_object(Bucket=bucket, Key="taken", Body=b"kept")
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            for key in map(str, range(100)):
                put = pool.submit(s3.put_object, Bucket=bucket, Key=key, Body=b"")
                with self.assertRaises(botocore.exceptions.ClientError):
                    s3.rename_object(Bucket=bucket, Key="taken", RenameSource=key, DestinationIfNoneMatch="*")
                put.result()
        self.assertEqual(s3.get_object(Bucket=bucket, Key="taken")["Body"].read(), b"kept")

    def test_a_changed_source_fails_no_condition_of_the_target(self) -> None:
        s3, bucket = self.world.s3(), self.bucket()
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            for key in map(str, range(50)):
                s3.put_object(Bucket=bucket, Key="source", Body=b"old")
                rename = pool.submit(s3.rename_object, Bucket=bucket, Key=key, RenameSource="source",
                                     DestinationIfNoneMatch="*")
                s3.put_object(Bucket=bucket, Key="source", Body=b"new")
                if error := rename.exception():
                    self.assertIn("OperationAborted", str(error))

    def test_listings_see_each_object_once(self) -> None:
        bucket, names = self.bucket(), [f"object {i}" for i in range(4)]
        for name in names:
            self.world.s3().put_object(Bucket=bucket, Key=name + " a", Body=name.encode())
        clients = [self.world.s3(node) for node in range(3)]
        failures: list[Exception] = []

        def rename(name: str, node: int) -> None:
            try:
                for step in range(60):
                    old, new = ("a", "b") if step % 2 == 0 else ("b", "a")
                    clients[node].rename_object(Bucket=bucket, Key=f"{name} {new}", RenameSource=f"{name} {old}")
            except Exception as error:  # noqa: BLE001 - told by the main thread
                failures.append(error)

        threads = [threading.Thread(target=rename, args=(name, i % 3)) for i, name in enumerate(names)]
        for thread in threads:
            thread.start()
        pages = 0
        while any(thread.is_alive() for thread in threads):
            page = clients[pages % 3].list_objects_v2(Bucket=bucket)
            keys = [each["Key"] for each in page["Contents"]]
            self.assertEqual([key.rsplit(" ", 1)[0] for key in keys], names, keys)
            pages += 1
        self.assertEqual(failures, [])
        self.assertGreater(pages, 10)

    def test_deletes_all_or_nothing(self) -> None:
        s3, bucket = self.world.s3(), self.bucket()
        s3.meta.events.register("before-sign.s3.DeleteObjects",
                                lambda request, **_: request.headers.add_header("x-drumlin-atomic", "true"))
        tags = {key: s3.put_object(Bucket=bucket, Key=key, Body=key.encode())["ETag"] for key in "abcdefgh"}
        objects = [{"Key": key, "ETag": tag} for key, tag in tags.items()]
        wrong = [*objects[:-1], {"Key": "h", "ETag": tags["a"]}]
        answer = s3.delete_objects(Bucket=bucket, Delete={"Objects": wrong})
        codes = {each["Key"]: each["Code"] for each in answer["Errors"]}
        self.assertEqual(codes, {**dict.fromkeys("abcdefg", "OperationAborted"), "h": "PreconditionFailed"})
        self.assertNotIn("Deleted", answer)
        self.assertEqual(len(self.listed(bucket)), 8)
        answer = s3.delete_objects(Bucket=bucket, Delete={"Objects": [*objects, {"Key": "a"}, {"Key": "unknown"}]})
        self.assertNotIn("Errors", answer)
        self.assertEqual(self.listed(bucket), [])


if __name__ == "__main__":
    unittest.main()

"""boto3 with objects that do not fit a message: bodies in chunks, uploads in parts, copies."""

import base64
import concurrent.futures
import hashlib
import io
import json
import os
import subprocess
import time
import unittest

import boto3.s3.transfer
import botocore.exceptions
from support.world import BINARY, WorldTest

MIB = 1 << 20


def body_of(name, size):
    return hashlib.shake_128(name.encode()).digest(size)


def etag_of(*parts):
    digests = b"".join(hashlib.md5(part).digest() for part in parts)
    return f'"{hashlib.md5(digests).hexdigest()}-{len(parts)}"'


class Bodies(WorldTest):
    def test_sizes_around_a_chunk(self):
        bucket = self.bucket()
        for size in (MIB, MIB + 1, 2 * MIB - 1, 2 * MIB, 2 * MIB + 1, 9 * MIB + 7):
            with self.subTest(size=size):
                body = body_of(str(size), size)
                put = self.s3.put_object(Bucket=bucket, Key="k", Body=body, Metadata={"a": "b"})
                self.assertEqual(put["ETag"], f'"{hashlib.md5(body).hexdigest()}"')
                got = self.s3.get_object(Bucket=bucket, Key="k")
                self.assertEqual((got["ContentLength"], got["Metadata"]), (size, {"a": "b"}))
                self.assertTrue(got["Body"].read() == body)
                self.assertEqual(self.s3.head_object(Bucket=bucket, Key="k")["ContentLength"], size)
                self.assertEqual(self.s3.list_objects_v2(Bucket=bucket)["Contents"][0]["Size"], size)

    def test_ranges(self):
        bucket = self.bucket()
        size = 3 * MIB + 5
        body = body_of("ranges", size)
        self.s3.put_object(Bucket=bucket, Key="k", Body=body)
        for first, last in ((0, 0), (MIB - 1, MIB), (MIB, 2 * MIB - 1), (5, size - 1), (size - 1, size - 1)):
            got = self.s3.get_object(Bucket=bucket, Key="k", Range=f"bytes={first}-{last}")
            self.assertEqual(got["ContentRange"], f"bytes {first}-{last}/{size}")
            self.assertTrue(got["Body"].read() == body[first : last + 1], (first, last))
        got = self.s3.get_object(Bucket=bucket, Key="k", Range="bytes=-7")
        self.assertEqual(got["Body"].read(), body[-7:])
        self.assert_error("InvalidRange", 416, self.s3.get_object, Bucket=bucket, Key="k", Range=f"bytes={size}-")

    def test_damaged_on_the_way(self):
        bucket = self.bucket()
        wrong = base64.b64encode(hashlib.md5(b"other").digest()).decode()
        self.assert_error("BadDigest", 400, self.s3.put_object, Bucket=bucket, Key="k",
                          Body=bytes(2 * MIB), ContentMD5=wrong)
        self.assert_error("404", 404, self.s3.head_object, Bucket=bucket, Key="k")

    def test_conditions(self):
        bucket = self.bucket()
        self.s3.put_object(Bucket=bucket, Key="k", Body=b"small", IfNoneMatch="*")
        large = body_of("conditions", 2 * MIB)
        self.assert_error("PreconditionFailed", 412, self.s3.put_object, Bucket=bucket, Key="k", Body=large,
                          IfNoneMatch="*")
        self.assertEqual(self.s3.get_object(Bucket=bucket, Key="k")["Body"].read(), b"small")

    def test_replaced_while_it_is_read(self):
        bucket = self.bucket()
        body = body_of("read", 24 * MIB)
        self.s3.put_object(Bucket=bucket, Key="k", Body=body)
        stream = self.s3.get_object(Bucket=bucket, Key="k")["Body"]
        first = stream.read(MIB)
        self.s3.put_object(Bucket=bucket, Key="k", Body=b"new")
        self.s3.delete_object(Bucket=bucket, Key="k")
        self.assertTrue(first + stream.read() == body)


class Parts(WorldTest):
    def begin(self, bucket, key="k", **more):
        return self.s3.create_multipart_upload(Bucket=bucket, Key=key, **more)["UploadId"]

    def part(self, bucket, upload, number, body, key="k", **more):
        sent = self.s3.upload_part(Bucket=bucket, Key=key, UploadId=upload, PartNumber=number, Body=body, **more)
        out = {"PartNumber": number, "ETag": sent["ETag"]}
        out.update({name: value for name, value in sent.items() if name.startswith("ChecksumCRC")})
        return out

    def complete(self, bucket, upload, parts, key="k", **more):
        return self.s3.complete_multipart_upload(Bucket=bucket, Key=key, UploadId=upload,
                                                 MultipartUpload={"Parts": parts}, **more)

    def test_an_upload(self):
        bucket = self.bucket()
        bodies = [body_of("one", 5 * MIB), body_of("two", 6 * MIB + 1), b"three"]
        upload = self.begin(bucket, ContentType="text/x", Metadata={"a": "b"})
        # The second comes first, and the first one comes twice.
        second = self.part(bucket, upload, 2, bodies[1])
        self.part(bucket, upload, 1, body_of("old", 5 * MIB))
        parts = [self.part(bucket, upload, 1, bodies[0]), second, self.part(bucket, upload, 7, bodies[2])]
        self.part(bucket, upload, 9, b"never chosen")
        listed = self.s3.list_parts(Bucket=bucket, Key="k", UploadId=upload)
        self.assertEqual([p["PartNumber"] for p in listed["Parts"]], [1, 2, 7, 9])
        self.assertEqual(listed["Parts"][1]["Size"], len(bodies[1]))
        self.assert_error("404", 404, self.s3.head_object, Bucket=bucket, Key="k")
        done = self.complete(bucket, upload, parts)
        self.assertEqual(done["ETag"], etag_of(*bodies))
        got = self.s3.get_object(Bucket=bucket, Key="k")
        self.assertEqual((got["ETag"], got["ContentType"], got["Metadata"]), (done["ETag"], "text/x", {"a": "b"}))
        self.assertTrue(got["Body"].read() == b"".join(bodies))
        ranged = self.s3.get_object(Bucket=bucket, Key="k", Range=f"bytes={5 * MIB - 2}-{5 * MIB + 1}")
        self.assertEqual(ranged["Body"].read(), bodies[0][-2:] + bodies[1][:2])
        self.assertEqual(done["Location"], f"{self.s3.meta.endpoint_url}/{bucket}/k")
        # Again, as after a lost answer.
        self.assertEqual(self.complete(bucket, upload, parts)["ETag"], done["ETag"])
        self.assert_error("NoSuchUpload", 404, self.complete, bucket, upload, parts[:1])
        self.assert_error("NoSuchUpload", 404, self.part, bucket, upload, 1, b"late")
        self.assert_error("NoSuchUpload", 404, self.s3.abort_multipart_upload, Bucket=bucket, Key="k", UploadId=upload)
        self.assertEqual(self.s3.head_object(Bucket=bucket, Key="k")["ETag"], done["ETag"])

    def test_what_is_refused(self):
        bucket = self.bucket()
        upload = self.begin(bucket)
        small = self.part(bucket, upload, 1, b"small")
        last = self.part(bucket, upload, 2, b"last")
        self.assert_error("EntityTooSmall", 400, self.complete, bucket, upload, [small, last])
        self.assert_error("InvalidPartOrder", 400, self.complete, bucket, upload, [last, small])
        self.assert_error("InvalidPart", 400, self.complete, bucket, upload, [{"PartNumber": 3, "ETag": '"x"'}])
        self.assert_error("InvalidPart", 400, self.complete, bucket, upload, [{"PartNumber": 1, "ETag": last["ETag"]}])
        self.assert_error("MalformedXML", 400, self.complete, bucket, upload, [])
        self.assert_error("InvalidArgument", 400, self.part, bucket, upload, 10001, b"x")
        self.assert_error("NoSuchUpload", 404, self.part, bucket, "nonsense", 1, b"x")
        self.assert_error("NoSuchUpload", 404, self.part, bucket, upload, 1, b"x", key="other")
        self.complete(bucket, upload, [last])
        self.assertEqual(self.s3.get_object(Bucket=bucket, Key="k")["Body"].read(), b"last")

    def test_conditional(self):
        bucket = self.bucket()
        self.s3.put_object(Bucket=bucket, Key="k", Body=b"first")
        upload = self.begin(bucket)
        part = self.part(bucket, upload, 1, b"second")
        self.assert_error("PreconditionFailed", 412, self.complete, bucket, upload, [part], IfNoneMatch="*")
        self.s3.delete_object(Bucket=bucket, Key="k")
        self.complete(bucket, upload, [part], IfNoneMatch="*")
        self.assertEqual(self.s3.get_object(Bucket=bucket, Key="k")["Body"].read(), b"second")

    def test_abort_and_listing(self):
        bucket = self.bucket()
        uploads = [(key, self.begin(bucket, key=key)) for key in ("a", "b", "b", "dir/x", "dir/y")]
        listed = self.s3.list_multipart_uploads(Bucket=bucket)
        self.assertEqual([(u["Key"], u["UploadId"]) for u in listed["Uploads"]], uploads)
        page = self.s3.list_multipart_uploads(Bucket=bucket, MaxUploads=2)
        self.assertEqual((page["IsTruncated"], page["NextKeyMarker"]), (True, "b"))
        rest = self.s3.list_multipart_uploads(Bucket=bucket, KeyMarker=page["NextKeyMarker"],
                                              UploadIdMarker=page["NextUploadIdMarker"], Delimiter="/")
        self.assertEqual([u["UploadId"] for u in rest["Uploads"]], [uploads[2][1]])
        self.assertEqual(rest["CommonPrefixes"], [{"Prefix": "dir/"}])
        for key, upload in uploads:
            self.part(bucket, upload, 1, b"x", key=key)
            self.s3.abort_multipart_upload(Bucket=bucket, Key=key, UploadId=upload)
        self.assertNotIn("Uploads", self.s3.list_multipart_uploads(Bucket=bucket))

    def test_a_bucket_with_an_upload_can_go(self):
        bucket = self.bucket()
        self.part(bucket, self.begin(bucket), 1, b"x")
        self.s3.delete_bucket(Bucket=bucket)
        self.s3.create_bucket(Bucket=bucket)
        self.assertNotIn("Uploads", self.s3.list_multipart_uploads(Bucket=bucket))

    def test_checksums(self):
        bucket = self.bucket()
        bodies = [body_of("a", 5 * MIB), body_of("b", 5 * MIB + 3), b"c"]
        for algorithm, kind in (("CRC32", "COMPOSITE"), ("CRC32", "FULL_OBJECT"), ("SHA256", "COMPOSITE"),
                                ("SHA512", "COMPOSITE")):
            with self.subTest(algorithm=algorithm, kind=kind):
                name = f"Checksum{algorithm}"
                upload = self.begin(bucket, ChecksumAlgorithm=algorithm, ChecksumType=kind)
                parts = []
                for number, body in enumerate(bodies, 1):
                    sent = self.s3.upload_part(Bucket=bucket, Key="k", UploadId=upload, PartNumber=number, Body=body,
                                               ChecksumAlgorithm=algorithm)
                    parts.append({"PartNumber": number, "ETag": sent["ETag"], name: sent[name]})
                done = self.complete(bucket, upload, parts)
                self.assertEqual(done["ChecksumType"], kind)
                head = self.s3.head_object(Bucket=bucket, Key="k", ChecksumMode="ENABLED")
                self.assertEqual((head[name], head["ChecksumType"]), (done[name], kind))
                if kind == "FULL_OBJECT":
                    whole = self.s3.put_object(Bucket=bucket, Key="whole", Body=b"".join(bodies),
                                               ChecksumAlgorithm=algorithm)
                    self.assertEqual(whole[name], done[name])
                else:
                    self.assertTrue(done[name].endswith("-3"))

    def test_checksums_that_boto3_cannot_compute(self) -> None:
        """The values are from AWS's common runtime."""
        bucket = self.bucket()
        for algorithm, value in (("MD5", "JfnnlDI7RTiF9RgfG2JNCw=="), ("XXHASH64", "jLhB20DmroM="),
                                 ("XXHASH3", "ctyxi2ehff8="), ("XXHASH128", "MxGUd+3l3NXpcWQnaB1YYA==")):
            with self.subTest(algorithm):
                name = f"Checksum{algorithm}"
                at = {"Bucket": bucket, "Key": "one"}
                self.assert_error("BadDigest", 400, self.s3.put_object, **at, Body=b"other", **{name: value})
                self.s3.put_object(**at, Body=b"123456789", **{name: value})
                self.assertEqual(self.s3.head_object(**at, ChecksumMode="ENABLED")[name], value)
                listed = self.s3.list_objects_v2(Bucket=bucket, Prefix="one")["Contents"]
                self.assertEqual(listed[0]["ChecksumAlgorithm"], [algorithm])
                upload = self.begin(bucket, ChecksumAlgorithm=algorithm)
                part = {**self.part(bucket, upload, 1, b"123456789", **{name: value}), name: value}
                self.assert_error("BadDigest", 400, self.complete, bucket, upload, [part], ChecksumType="FULL_OBJECT")
                done = self.complete(bucket, upload, [part])
                self.s3.put_object(**at, Body=base64.b64decode(value))
                composite = self.s3.copy_object(Bucket=bucket, Key="two", CopySource=at, ChecksumAlgorithm=algorithm)
                self.assertEqual(done[name], composite["CopyObjectResult"][name] + "-1")
        self.assert_error("InvalidRequest", 400, self.begin, bucket, ChecksumAlgorithm="BLAKE3")

    def test_upload_ids_differ_between_keys(self) -> None:
        bucket = self.bucket()
        ids = [self.begin(bucket, key=f"key {number}") for number in range(40)]
        self.assertEqual(len(set(ids)), len(ids))

    def test_checksums_of_an_upload_that_was_begun_without_an_algorithm(self) -> None:
        bucket = self.bucket()
        upload = self.begin(bucket)
        done = self.complete(bucket, upload, [self.part(bucket, upload, 1, b"x")], ChecksumCRC32="AAAAAA==")
        self.assertNotIn("ChecksumCRC32", done)

        crc64 = {"ChecksumCRC64NVME": "rosUhgp5mIg="}
        upload = self.begin(bucket)
        parts = [self.part(bucket, upload, 1, b"123456789")]
        self.assert_error("InvalidRequest", 400, self.complete, bucket, upload, parts, **crc64)
        parts = [self.part(bucket, upload, 1, b"123456789", **crc64)]
        self.assert_error("BadDigest", 400, self.complete, bucket, upload, parts, ChecksumCRC64NVME="AAAAAAAAAAA=")
        self.assertEqual(self.complete(bucket, upload, parts, **crc64)["ChecksumCRC64NVME"], "rosUhgp5mIg=")

    def test_one_part_of_an_object(self):
        bucket = self.bucket()
        bodies = [body_of("one", 5 * MIB), body_of("two", 5 * MIB + 1), b"three"]
        upload = self.begin(bucket, StorageClass="STANDARD_IA", ChecksumAlgorithm="CRC32")
        self.assertEqual(self.s3.list_parts(Bucket=bucket, Key="k", UploadId=upload)["StorageClass"], "STANDARD_IA")
        self.assertEqual(self.s3.list_multipart_uploads(Bucket=bucket)["Uploads"][0]["StorageClass"], "STANDARD_IA")
        # Numbers may be left out; the parts of the object are 1, 2 and 3.
        parts = [self.part(bucket, upload, number, body, ChecksumAlgorithm="CRC32")
                 for number, body in zip((2, 3, 9), bodies)]
        etag = self.complete(bucket, upload, parts)["ETag"]
        size, first = sum(map(len, bodies)), 0
        for number, body in enumerate(bodies, 1):
            got = self.s3.get_object(Bucket=bucket, Key="k", PartNumber=number)
            self.assertEqual(got["ResponseMetadata"]["HTTPStatusCode"], 206)
            self.assertEqual((got["PartsCount"], got["ETag"]), (3, etag))
            self.assertEqual(got["ContentRange"], f"bytes {first}-{first + len(body) - 1}/{size}")
            self.assertEqual(got["ChecksumCRC32"], parts[number - 1]["ChecksumCRC32"])
            self.assertEqual(got["ChecksumType"], "COMPOSITE")
            self.assertTrue(got["Body"].read() == body)
            head = self.s3.head_object(Bucket=bucket, Key="k", PartNumber=number)
            self.assertEqual((head["ContentLength"], head["PartsCount"]), (len(body), 3))
            first += len(body)
        self.assert_error("InvalidPartNumber", 416, self.s3.get_object, Bucket=bucket, Key="k", PartNumber=4)
        told = self.s3.get_object_attributes(Bucket=bucket, Key="k", MaxParts=2, ObjectAttributes=[
            "ETag", "Checksum", "ObjectParts", "StorageClass", "ObjectSize"])
        self.assertEqual((told["ETag"], told["ObjectSize"]), (etag.strip('"'), size))
        self.assertEqual(told["StorageClass"], "STANDARD_IA")
        self.assertEqual((told["ObjectParts"]["TotalPartsCount"], told["ObjectParts"]["IsTruncated"]), (3, True))
        self.assertEqual([(p["PartNumber"], p["Size"]) for p in told["ObjectParts"]["Parts"]],
                         [(1, 5 * MIB), (2, 5 * MIB + 1)])

    def test_as_the_transfer_manager_does_it(self):
        bucket = self.bucket()
        body = body_of("transfer", 43 * MIB + 11)
        config = boto3.s3.transfer.TransferConfig(multipart_threshold=5 * MIB, multipart_chunksize=5 * MIB)
        self.s3.upload_fileobj(io.BytesIO(body), bucket, "k", Config=config)
        out = io.BytesIO()
        self.s3.download_fileobj(bucket, "k", out, Config=config)
        self.assertTrue(out.getvalue() == body)


class Copies(WorldTest):
    def test_a_copy_onto_itself_undoes_no_write(self) -> None:
        name = {"Bucket": self.bucket(), "Key": "k"}
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            for size in (MIB // 2, 8 * MIB) * 5:
                self.s3.put_object(**name, Body=bytes(size))
                copy = pool.submit(self.s3.copy_object, **name, CopySource=name, ServerSideEncryption="AES256")
                self.s3.head_object(**name)  # gives the copy time to begin
                self.s3.put_object(**name, Body=b"new")
                if error := copy.exception():
                    self.assertIn("OperationAborted", str(error))
                self.assertEqual(self.s3.head_object(**name)["ContentLength"], 3)

    def test_copies(self):
        here = self.bucket()
        there = here + "-source"
        self.s3.create_bucket(Bucket=there)
        for size in (0, 5, 2 * MIB + 1):
            with self.subTest(size=size):
                body = body_of("copy", size)
                self.s3.put_object(Bucket=there, Key="a b+c/ü", Body=body, ContentType="text/x", Metadata={"a": "b"})
                source = {"Bucket": there, "Key": "a b+c/ü"}
                done = self.s3.copy_object(Bucket=here, Key="copy", CopySource=source)
                got = self.s3.get_object(Bucket=here, Key="copy")
                self.assertTrue(got["Body"].read() == body)
                self.assertEqual((got["ETag"], got["ContentType"], got["Metadata"]),
                                 (done["CopyObjectResult"]["ETag"], "text/x", {"a": "b"}))
                self.s3.copy_object(Bucket=here, Key="copy", CopySource=source, MetadataDirective="REPLACE",
                                    Metadata={"c": "d"})
                self.assertEqual(self.s3.head_object(Bucket=here, Key="copy")["Metadata"], {"c": "d"})

    def test_a_checksum_that_the_source_does_not_have(self):
        bucket = self.bucket()
        for size in (5, 3 * MIB):
            body = body_of("sum", size)
            sum_of_it = base64.b64encode(hashlib.sha256(body).digest()).decode()
            self.s3.put_object(Bucket=bucket, Key="k", Body=body, ChecksumAlgorithm="CRC32")
            for to, extra in (("copy", {}), ("k", {"MetadataDirective": "REPLACE"})):
                with self.subTest(size=size, to=to):
                    done = self.s3.copy_object(Bucket=bucket, Key=to, CopySource={"Bucket": bucket, "Key": "k"},
                                               ChecksumAlgorithm="SHA256", **extra)["CopyObjectResult"]
                    self.assertEqual(done["ChecksumSHA256"], sum_of_it)
                    head = self.s3.head_object(Bucket=bucket, Key=to, ChecksumMode="ENABLED")
                    self.assertEqual((head["ChecksumSHA256"], head.get("ChecksumCRC32")), (sum_of_it, None))

    def test_onto_itself(self):
        bucket = self.bucket()
        body = body_of("itself", 3 * MIB)
        self.s3.put_object(Bucket=bucket, Key="k", Body=body)
        source = {"Bucket": bucket, "Key": "k"}
        self.assert_error("InvalidRequest", 400, self.s3.copy_object, Bucket=bucket, Key="k", CopySource=source)
        self.s3.copy_object(Bucket=bucket, Key="k", CopySource=source, MetadataDirective="REPLACE",
                            Metadata={"new": "one"})
        got = self.s3.get_object(Bucket=bucket, Key="k")
        self.assertEqual(got["Metadata"], {"new": "one"})
        self.assertTrue(got["Body"].read() == body)

    def test_of_an_object_in_parts(self):
        """Its ETag is the MD5 of its bytes: it has no parts. Onto itself, too, where no byte moves."""
        bucket = self.bucket()
        body = body_of("in parts", 12 * MIB)
        config = boto3.s3.transfer.TransferConfig(multipart_threshold=5 * MIB, multipart_chunksize=5 * MIB)
        self.s3.upload_fileobj(io.BytesIO(body), bucket, "k", Config=config)
        self.assertTrue(self.s3.head_object(Bucket=bucket, Key="k")["ETag"].endswith('-3"'))
        for to, extra in (("copy", {}), ("k", {"StorageClass": "GLACIER_IR"})):
            with self.subTest(to=to):
                copied = self.s3.copy_object(Bucket=bucket, Key=to, CopySource={"Bucket": bucket, "Key": "k"}, **extra)
                head = self.s3.head_object(Bucket=bucket, Key=to, PartNumber=1)
                self.assertEqual(head["ETag"], f'"{hashlib.md5(body).hexdigest()}"')
                self.assertEqual((head["ContentLength"], head.get("PartsCount")), (len(body), None))
                self.assertEqual(head.get("StorageClass"), extra.get("StorageClass"))
                self.assertEqual(copied["CopyObjectResult"]["ETag"], head["ETag"])
                self.assertEqual(copied["CopyObjectResult"]["LastModified"], head["LastModified"])

    def test_conditions_and_errors(self):
        bucket = self.bucket()
        etag = self.s3.put_object(Bucket=bucket, Key="k", Body=b"x")["ETag"]
        source = {"Bucket": bucket, "Key": "k"}
        self.s3.copy_object(Bucket=bucket, Key="c", CopySource=source, CopySourceIfMatch=etag)
        self.assert_error("PreconditionFailed", 412, self.s3.copy_object, Bucket=bucket, Key="c", CopySource=source,
                          CopySourceIfNoneMatch=etag)
        self.assert_error("NoSuchKey", 404, self.s3.copy_object, Bucket=bucket, Key="c",
                          CopySource={"Bucket": bucket, "Key": "none"})
        self.assert_error("NoSuchBucket", 404, self.s3.copy_object, Bucket=bucket, Key="c",
                          CopySource={"Bucket": "no-such-bucket", "Key": "none"})

    def test_parts_of_another_object(self):
        bucket = self.bucket()
        body = body_of("parts", 11 * MIB + 1)
        self.s3.put_object(Bucket=bucket, Key="source", Body=body)
        upload = self.s3.create_multipart_upload(Bucket=bucket, Key="k")["UploadId"]
        parts = []
        for number, (first, last) in enumerate(((3, 5 * MIB + 2), (5 * MIB + 3, len(body) - 1)), 1):
            copied = self.s3.upload_part_copy(Bucket=bucket, Key="k", UploadId=upload, PartNumber=number,
                                              CopySource={"Bucket": bucket, "Key": "source"},
                                              CopySourceRange=f"bytes={first}-{last}")["CopyPartResult"]
            self.assertEqual(copied["ETag"], f'"{hashlib.md5(body[first : last + 1]).hexdigest()}"')
            listed = self.s3.list_parts(Bucket=bucket, Key="k", UploadId=upload)["Parts"][number - 1]
            self.assertEqual(copied["LastModified"], listed["LastModified"])
            parts.append({"PartNumber": number, "ETag": copied["ETag"]})
        self.s3.complete_multipart_upload(Bucket=bucket, Key="k", UploadId=upload, MultipartUpload={"Parts": parts})
        self.assertTrue(self.s3.get_object(Bucket=bucket, Key="k")["Body"].read() == body[3:])


class Killed(WorldTest):
    """A node dies while objects come in: what was acknowledged has its bytes, and nothing else is left."""

    NODES = 3
    SETTINGS = {"timers.reader_patience_ms": "500", "timers.leftovers_ms": "500"}
    SIZE = int(os.environ.get("DRUMLIN_KILLED_MIB", "24")) * MIB  # 128, too, holds; it takes minutes

    def report(self, node):
        run = subprocess.run([BINARY, "admin", "verify", "--json", "--config", node.config], check=False,
                             capture_output=True, text=True, timeout=60)
        return json.loads(run.stdout)

    def put(self, s3, key):
        """The body that was acknowledged, or none."""
        body = body_of(key, self.SIZE)
        try:
            s3.put_object(Bucket="killed", Key=key, Body=body)
            return body
        except (botocore.exceptions.BotoCoreError, botocore.exceptions.ClientError):
            return None

    def test_sixteen_at_once(self):
        clients = [self.world.s3(i, retries=1, timeout=60) for i in range(3)]
        clients[0].create_bucket(Bucket="killed")
        victim = self.world.nodes[1]
        with concurrent.futures.ThreadPoolExecutor(16) as pool:
            sent = {f"key-{i}": pool.submit(self.put, clients[i % 3], f"key-{i}") for i in range(16)}
            time.sleep(0.3)
            victim.signal(9)
            bodies = {key: future.result() for key, future in sent.items()}
        self.assertTrue(victim.wait_dead(10))
        acknowledged = [key for key, body in bodies.items() if body is not None]
        print(f"{len(acknowledged)} of 16 acknowledged", flush=True)
        self.assertGreaterEqual(len(acknowledged), 5)
        subprocess.run(victim.restart_command(), shell=True, check=True, timeout=10)
        self.world.cluster.wait_ready()
        s3 = self.world.s3(1, retries=10, timeout=60)
        for key in acknowledged:
            self.assertTrue(s3.get_object(Bucket="killed", Key=key)["Body"].read() == bodies[key], key)
        end = time.monotonic() + 60
        for node in self.world.nodes:
            while True:
                report = self.report(node)
                left = {name: report[name] for name in ("incomplete_bodies", "orphaned_bodies", "drafts", "wrong")}
                if not any(left.values()):
                    break
                self.assertLess(time.monotonic(), end, f"node {node.data}: {left}")
                time.sleep(0.3)


if __name__ == "__main__":
    unittest.main()

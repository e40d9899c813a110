"""The requests that Nextcloud makes to primary and external storage, sent by boto3.

Nextcloud and its SDK for PHP do not run here. The calls, their order and their parameters follow a reading of its
object store and of its app for external storage.
"""

import base64
import hashlib
import os
import typing
import unittest
import urllib.request

from support.world import WorldTest, needs_large_bodies

MIB = 1 << 20
SECRET = bytes(range(32))
Parameters = dict[str, typing.Any]


class PrimaryStorage(WorldTest):
    """Files are objects named by their number, and folders exist only in Nextcloud's database."""

    KEY: typing.ClassVar[Parameters] = {}  # the parameters of SSE-C, which go with every request
    SOURCE_KEY: typing.ClassVar[Parameters] = {}

    def setUp(self) -> None:
        self.name = "nextcloud-" + os.urandom(4).hex()
        self.assert_error("404", 404, self.s3.head_bucket, Bucket=self.name)
        self.s3.create_bucket(Bucket=self.name)

    def file(self, number: int) -> Parameters:
        return {"Bucket": self.name, "Key": f"urn:oid:{number}", **self.KEY}

    def write(self, number: int, body: bytes) -> None:
        self.s3.put_object(**self.file(number), Body=body, ACL="private", ContentType="image/jpeg",
                           StorageClass="STANDARD")

    def read(self, number: int, offset: int = 0) -> bytes:
        """Always a range without an end. Nextcloud takes the size and its position from Content-Range."""
        answer = self.s3.get_object(**self.file(number), Range=f"bytes={offset}-")
        body = typing.cast(bytes, answer["Body"].read())
        size = offset + len(body)
        self.assertEqual(answer["ContentRange"], f"bytes {offset}-{size - 1}/{size}")
        return body

    def test_write_seek_and_delete(self) -> None:
        for number, size in enumerate((1, 70_000, 3 * MIB)):
            body = os.urandom(size)
            self.write(number, body)
            self.assertEqual(self.read(number), body)
            self.assertEqual(self.read(number, size // 2), body[size // 2:])
            self.s3.delete_object(Bucket=self.name, Key=self.file(number)["Key"])
            self.assert_error("404", 404, self.s3.head_object, **self.file(number))

    @needs_large_bodies
    def test_chunked_upload_is_completed_from_the_list_of_parts(self) -> None:
        chunks = [os.urandom(5 * MIB), os.urandom(1000)]
        upload = {**self.file(1), "UploadId": self.s3.create_multipart_upload(**self.file(1))["UploadId"]}
        for number in (2, 1):
            self.s3.upload_part(**upload, PartNumber=number, Body=chunks[number - 1])
        listed = self.s3.list_parts(**upload, MaxParts=1000, PartNumberMarker=0)
        self.assertFalse(listed["IsTruncated"])
        # The SDK sends back every field of a listed part that a completed part may have.
        parts = [{name: value for name, value in part.items() if name not in ("Size", "LastModified")}
                 for part in listed["Parts"]]
        self.s3.complete_multipart_upload(**upload, MultipartUpload={"Parts": parts})
        self.assertEqual(self.s3.head_object(**self.file(1))["ContentLength"], 5 * MIB + 1000)
        self.assertEqual(self.read(1), b"".join(chunks))

    @needs_large_bodies
    def test_copies(self) -> None:
        body = os.urandom(5 * MIB + 10)
        self.write(1, body)
        source = {"CopySource": f"/{self.name}/urn:oid:1", **self.SOURCE_KEY}
        self.s3.copy_object(**self.file(2), **source, ACL="private", MetadataDirective="COPY")
        self.assertEqual(self.read(2), body)

        begun = self.s3.create_multipart_upload(**self.file(3), ACL="private", ContentType="image/jpeg")
        upload = {**self.file(3), "UploadId": begun["UploadId"]}
        parts = []
        for number, (first, last) in enumerate(((0, 5 * MIB - 1), (5 * MIB, len(body) - 1)), 1):
            done = self.s3.upload_part_copy(**upload, **source, PartNumber=number,
                                            CopySourceRange=f"bytes={first}-{last}")
            parts.append({"PartNumber": number, "ETag": done["CopyPartResult"]["ETag"]})
        self.s3.complete_multipart_upload(**upload, MultipartUpload={"Parts": parts})
        self.assertEqual(self.read(3), body)


class PrimaryStorageWithOwnKey(PrimaryStorage):
    TLS = True
    # Encoded here, because boto3 does not do it for ListParts and CompleteMultipartUpload.
    KEY = {"SSECustomerAlgorithm": "AES256", "SSECustomerKey": base64.b64encode(SECRET).decode(),
           "SSECustomerKeyMD5": base64.b64encode(hashlib.md5(SECRET).digest()).decode()}
    SOURCE_KEY = {"CopySource" + name: value for name, value in KEY.items()}


class ExternalStorage(WorldTest):
    """Keys are paths, and an empty folder is an object whose key ends in a slash."""

    def test_folders(self) -> None:
        name = self.bucket()
        self.assertNotIn("Status", self.s3.get_bucket_versioning(Bucket=name))
        self.s3.put_object(Bucket=name, Key="Fotos/", Body=b"", ContentType="httpd/unix-directory")
        self.s3.put_object(Bucket=name, Key="Fotos/Köln 2024/a+b.jpg", Body=b"picture", ACL="private")
        touched = {"lastmodified": "Mon, 01 Jan 2024 00:00:00 +0000"}
        self.s3.put_object(Bucket=name, Key="Fotos/empty", Body=b"", Metadata=touched)
        self.assertEqual(self.s3.head_object(Bucket=name, Key="Fotos/empty")["Metadata"], touched)

        # A folder exists if a listing has Contents, and is no file.
        self.assert_error("404", 404, self.s3.head_object, Bucket=name, Key="Fotos")
        self.assertIn("Contents", self.s3.list_objects_v2(Bucket=name, Prefix="Fotos/Köln 2024/", MaxKeys=1))
        self.assertNotIn("Contents", self.s3.list_objects_v2(Bucket=name, Prefix="Fotos/empty/", MaxKeys=1))
        listed = self.s3.list_objects_v2(Bucket=name, Prefix="Fotos/", Delimiter="/")
        self.assertEqual([item["Key"] for item in listed["Contents"]], ["Fotos/", "Fotos/empty"])
        self.assertEqual(listed["CommonPrefixes"], [{"Prefix": "Fotos/Köln 2024/"}])

        # Listed objects are handed to DeleteObjects as they are, so their ETags and sizes become conditions.
        found = self.s3.list_objects(Bucket=name, Prefix="Fotos/")["Contents"]
        objects = [{field: item[field] for field in ("Key", "ETag", "Size")} for item in found]
        deleted = self.s3.delete_objects(Bucket=name, Delete={"Objects": objects})
        self.assertEqual((len(deleted["Deleted"]), deleted.get("Errors")), (3, None))
        self.assertNotIn("Contents", self.s3.list_objects(Bucket=name))

    def test_download_by_a_stream_of_php(self) -> None:
        """The signed request is sent by fopen(), which closes the connection and reads to its end."""
        name = self.bucket()
        self.s3.put_object(Bucket=name, Key="notes.txt", Body=b"some notes")
        headers = self.world.signed("GET", f"/{name}/notes.txt", headers={"Range": "bytes=5-"})
        request = urllib.request.Request(f"{self.world.nodes[0].s3}/{name}/notes.txt", headers=headers)
        with self.world.open(request) as answer:
            self.assertEqual((answer.status, answer.read()), (206, b"notes"))
            self.assertEqual(answer.headers["Connection"], "close")


if __name__ == "__main__":
    unittest.main()

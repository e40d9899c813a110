"""Buckets that are named by the host, as boto3 and its URLs and forms have it."""

import os
import typing
import unittest

import boto3
import botocore.config
import urllib3
from support.world import REGION, WorldTest

DOMAIN = "s3.drumlin.test"


class VirtualHost(WorldTest):
    """No resolver knows the domain: the node itself is the clients' proxy, which leaves Host and path as they are."""

    SETTINGS = {"server.domains": f"other.test,{DOMAIN}"}
    TLS = False

    def client(self, signature: str = "s3v4", style: str = "virtual") -> typing.Any:
        keys = self.world.cluster.keys
        return boto3.session.Session().client(
            "s3", endpoint_url=f"http://{DOMAIN}", region_name=REGION, aws_access_key_id=keys["access_key"],
            aws_secret_access_key=keys["secret_key"], config=botocore.config.Config(
                proxies={"http": self.world.nodes[0].s3}, signature_version=signature, s3={"addressing_style": style},
                retries={"total_max_attempts": 1}))

    def test_all_that_names_a_bucket(self) -> None:
        client, path_style = self.client(), self.client(style="path")
        bucket, body = "virtual.photos", os.urandom(6 << 20)
        client.create_bucket(Bucket=bucket)
        self.addCleanup(client.delete_bucket, Bucket=bucket)
        client.put_object(Bucket=bucket, Key="a b/ü", Body=body)
        self.assertEqual(path_style.get_object(Bucket=bucket, Key="a b/ü")["Body"].read(), body)
        self.assertEqual(self.s3.get_object(Bucket=bucket, Key="a b/ü")["Body"].read(), body)
        client.copy_object(Bucket=bucket, Key="copy", CopySource={"Bucket": bucket, "Key": "a b/ü"})
        upload = client.create_multipart_upload(Bucket=bucket, Key="parts")["UploadId"]
        part = client.upload_part(Bucket=bucket, Key="parts", UploadId=upload, PartNumber=1, Body=b"part")
        done = client.complete_multipart_upload(
            Bucket=bucket, Key="parts", UploadId=upload,
            MultipartUpload={"Parts": [{"PartNumber": 1, "ETag": part["ETag"]}]})
        self.assertEqual(done["Location"], f"http://{bucket}.{DOMAIN}/parts")
        listed = [each["Key"] for each in client.list_objects_v2(Bucket=bucket)["Contents"]]
        self.assertEqual(listed, ["a b/ü", "copy", "parts"])
        self.assertIn(bucket, [each["Name"] for each in client.list_buckets()["Buckets"]])
        deleted = client.delete_objects(Bucket=bucket, Delete={"Objects": [{"Key": key} for key in listed]})
        self.assertNotIn("Errors", deleted)

    def test_urls_and_forms(self) -> None:
        bucket = self.bucket()
        proxy = urllib3.ProxyManager(self.world.nodes[0].s3)
        for signature in ("s3v4", "s3"):
            with self.subTest(signature):
                client = self.client(signature)
                form = client.generate_presigned_post(bucket, "form")
                self.assertEqual(form["url"], f"http://{bucket}.{DOMAIN}/")
                answer = proxy.request("POST", form["url"], fields={**form["fields"], "file": ("a", b"hello")})
                self.assertEqual((answer.status, answer.headers["Location"]), (204, f"http://{bucket}.{DOMAIN}/form"))
                url = client.generate_presigned_url("get_object", {"Bucket": bucket, "Key": "form"})
                self.assertTrue(url.startswith(f"http://{bucket}.{DOMAIN}/form?"))
                self.assertEqual(proxy.request("GET", url).data, b"hello")
                other = url.replace(bucket, "other-bucket", 1)
                self.assertEqual(proxy.request("GET", other).status, 403)


if __name__ == "__main__":
    unittest.main()

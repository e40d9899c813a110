"""Signature Version 2 in URLs, and in the Authorization header, as botocore, s3cmd and git-annex make it."""

import email.utils
import os
import pathlib
import shutil
import subprocess
import tempfile
import time
import unittest
import unittest.mock

import botocore.auth
import botocore.awsrequest
import botocore.credentials
import urllib3
from support.iam import client_of, key_of
from support.minio import clean_environment
from support.world import WorldTest

ODD_KEYS = ["plain", "a b+c", "summer/café @1$&=:.txt", "100%", "why?"]


class WithOldClients(WorldTest):
    TLS = False

    def setUp(self) -> None:
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.name = self.bucket()
        self.old = self.world.s3(retries=1, signature_version="s3")

    def execute(self, *command: str, code: int = 0) -> str:
        if not shutil.which(command[0]):
            self.skipTest(f"{command[0]} is missing")
        keys = self.world.cluster.keys
        environment = {**clean_environment(), "HOME": str(self.directory), "LC_ALL": "C.UTF-8",
                       "AWS_ACCESS_KEY_ID": keys["access_key"], "AWS_SECRET_ACCESS_KEY": keys["secret_key"]}
        done = subprocess.run(command, cwd=self.directory, env=environment, stdin=subprocess.DEVNULL,
                              capture_output=True, text=True, timeout=120, check=False)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def s3cmd(self, *arguments: str) -> str:
        host = f"127.0.0.1:{self.world.nodes[0].s3_port}"
        return self.execute("s3cmd", "--signature-v2", "--no-ssl", f"--host={host}", f"--host-bucket={host}",
                            *arguments)

    def new_annex(self, *options: str, code: int = 0) -> str:
        """A repository with the remote `store`."""
        self.execute("git", "init", "--quiet")
        for name, value in (("user.name", "Test"), ("user.email", "test@example.com"),
                            ("annex.security.allowed-ip-addresses", "127.0.0.1")):
            self.execute("git", "config", name, value)
        self.execute("git-annex", "init")
        return self.execute("git-annex", "initremote", "store", "type=S3", "encryption=none", "host=127.0.0.1",
                            f"port={self.world.nodes[0].s3_port}", "protocol=http", "requeststyle=path",
                            "bucket=annex", *options, code=code)


class TurnedOff(WithOldClients):
    def test_the_refusal_names_the_setting(self) -> None:
        answer = self.assert_error("InvalidRequest", 400, self.old.list_buckets)
        self.assertRegex(answer["Error"]["Message"], "Please use AWS4-HMAC-SHA256. .*auth.header_v2 = true")

    def test_git_annex_shows_it(self) -> None:
        self.assertIn("auth.header_v2", self.new_annex(code=1))

    def test_s3cmd_changes_to_version_4(self) -> None:
        self.assertIn(self.name, self.s3cmd("ls"))


class Urls(WithOldClients):
    def url(self, operation: str, **parameters: str) -> str:
        return self.old.generate_presigned_url(operation, {"Bucket": self.name, "Key": "k", **parameters})

    def send(self, method: str, url: str) -> urllib3.BaseHTTPResponse:
        return urllib3.PoolManager().request(method, url, retries=False)

    def test_no_value_can_swallow_a_parameter(self) -> None:
        self.s3.put_bucket_versioning(Bucket=self.name, VersioningConfiguration={"Status": "Enabled"})
        version = self.s3.put_object(Bucket=self.name, Key="k", Body=b"shared")["VersionId"]
        self.s3.put_object(Bucket=self.name, Key="k", Body=b"private")
        url = self.url("get_object", VersionId=version, ResponseContentDisposition="a&b")
        self.assertEqual(self.send("GET", url).data, b"shared")
        changed = url.replace(f"versionId={version}&", "").replace("=a%26b", f"=a%26b%26versionId%3D{version}")
        self.assertEqual(self.send("GET", changed).status, 403)

    def test_no_name_can_take_over_a_part_of_its_value(self) -> None:
        url = self.url("put_object", ServerSideEncryption="aws:kms")
        self.assertEqual(self.send("PUT", url).status, 200)
        self.assertEqual(self.send("PUT", url.replace("=aws%3Akms", "%3Aaws=kms")).status, 400)

    def test_an_added_blank_names_no_other_source(self) -> None:
        for key in ("source", "source "):
            self.s3.put_object(Bucket=self.name, Key=key, Body=key.encode())
        url = self.url("copy_object", CopySource=f"{self.name}/source")
        self.assertEqual(self.send("PUT", url.replace("%2Fsource", "%2Fsource%20")).status, 200)
        self.assertEqual(self.s3.get_object(Bucket=self.name, Key="k")["Body"].read(), b"source")


class TurnedOn(WithOldClients):
    SETTINGS = {"auth.header_v2": "true"}

    def require_version_2(self) -> None:
        """So that no client passes by changing to Version 4."""
        self.s3.put_bucket_policy(Bucket=self.name, Policy=f"""{{"Statement": {{
            "Effect": "Deny", "Principal": "*", "Action": "s3:*Object", "Resource": "arn:aws:s3:::{self.name}/*",
            "Condition": {{"StringNotEquals": {{"s3:signatureversion": "AWS"}}}}}}}}""")
        self.assert_error("AccessDenied", 403, self.s3.put_object, Bucket=self.name, Key="k")

    def signed(self, method: str, target: str, ago: int = 0, token: tuple[str, ...] = ()) -> dict[str, str]:
        keys = self.world.cluster.keys
        request = botocore.awsrequest.AWSRequest(method, self.world.nodes[0].s3 + target)
        credentials = botocore.credentials.Credentials(*(token or (keys["access_key"], keys["secret_key"])))
        date = email.utils.formatdate(time.time() - ago, usegmt=True)
        with unittest.mock.patch.object(botocore.auth.HmacV1Auth, "_get_date", lambda _: date):
            botocore.auth.HmacV1Auth(credentials).add_auth(request)
        return dict(request.headers.items())

    def send(self, method: str, target: str, headers: dict[str, str]) -> str:
        answer = urllib3.PoolManager().request(method, self.world.nodes[0].s3 + target, headers=headers, retries=False)
        return f"{answer.status} {answer.data.decode()}"

    def test_botocore(self) -> None:
        self.require_version_2()
        self.assertIn(self.name, [each["Name"] for each in self.old.list_buckets()["Buckets"]])
        for key in ODD_KEYS:
            where = {"Bucket": self.name, "Key": key}
            self.old.put_object(**where, Body=key.encode(), ContentType="text/plain", Metadata={"a": "b c"})
            got = self.old.get_object(**where, ResponseContentDisposition='attachment; filename="a&b"')
            self.assertEqual((got["Body"].read(), got["Metadata"]), (key.encode(), {"a": "b c"}))
        self.assertEqual(len(self.old.list_objects(Bucket=self.name)["Contents"]), len(ODD_KEYS))
        where = {"Bucket": self.name, "Key": "in parts"}
        self.old.copy_object(**where, CopySource={"Bucket": self.name, "Key": ODD_KEYS[2]})
        self.old.put_object_tagging(**where, Tagging={"TagSet": [{"Key": "a", "Value": "b"}]})
        upload = {**where, "UploadId": self.old.create_multipart_upload(**where)["UploadId"]}
        etag = self.old.upload_part(**upload, PartNumber=1, Body=b"part")["ETag"]
        self.old.complete_multipart_upload(**upload, MultipartUpload={"Parts": [{"PartNumber": 1, "ETag": etag}]})
        self.assertEqual(self.old.get_object(**where)["Body"].read(), b"part")
        self.old.delete_object(**where)

    def test_s3cmd(self) -> None:
        self.require_version_2()
        content = os.urandom(6 << 20)
        (self.directory / "file").write_bytes(content)
        url = f"s3://{self.name}/{ODD_KEYS[2]}"
        self.s3cmd("put", "--multipart-chunk-size-mb=5", "file", url)
        self.s3cmd("cp", url, f"s3://{self.name}/copy")
        self.s3cmd("get", f"s3://{self.name}/copy", "back")
        self.assertEqual((self.directory / "back").read_bytes(), content)
        self.assertIn(url, self.s3cmd("ls", "--recursive", f"s3://{self.name}"))
        self.s3cmd("del", "--recursive", "--force", f"s3://{self.name}")
        self.assertNotIn("Contents", self.s3.list_objects_v2(Bucket=self.name))

    def test_git_annex(self) -> None:
        self.new_annex("partsize=6MiB")
        contents = {"small": b"moraine", "large": os.urandom(7 << 20)}
        for name, content in contents.items():
            (self.directory / name).write_bytes(content)
        for command in (["add"], ["move", "--to=store"], ["get"], ["fsck", "--from=store"], ["drop", "--from=store"]):
            self.execute("git-annex", *command, *contents)
        self.assertEqual({name: (self.directory / name).read_bytes() for name in contents}, contents)
        self.assertEqual([each["Key"] for each in self.s3.list_objects_v2(Bucket="annex")["Contents"]], ["annex-uuid"])

    def test_what_is_signed_cannot_be_changed(self) -> None:
        target = f"/{self.name}/k"
        headers = self.signed("PUT", target)
        self.assertRegex(self.send("PUT", target, headers), "^200")
        for query, more in (("2", {}), ("?acl", {}), ("?x-amz-acl=public-read", {}), ("", {"x-amz-acl": "public-read"}),
                            ("", {"Content-Type": "text/html"}), ("", {"x-amz-date": headers["Date"]})):
            self.assertRegex(self.send("PUT", target + query, headers | more), "(?s)^403.*SignatureDoesNotMatch")

    def test_the_date_must_be_recent(self) -> None:
        for ago in (1000, -1000):
            self.assertRegex(self.send("GET", "/", self.signed("GET", "/", ago)), "(?s)^403.*RequestTimeTooSkewed")

    def test_temporary_credentials_need_their_token(self) -> None:
        headers = self.signed("GET", "/", token=key_of(client_of(self.world, "sts").get_session_token()))
        self.assertRegex(self.send("GET", "/", headers), "^200")
        del headers["x-amz-security-token"]
        self.assertRegex(self.send("GET", "/", headers), "^403")

    def test_it_signs_nothing_but_s3(self) -> None:
        for query in ("Action=GetSessionToken&Version=2011-06-15", "Action=ListUsers&Version=2010-05-08"):
            answer = self.send("POST", f"/?{query}", self.signed("POST", "/"))
            self.assertRegex(answer, "(?s)^403.*Please use AWS4-HMAC-SHA256")


if __name__ == "__main__":
    unittest.main()

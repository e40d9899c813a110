"""Uploads by POST form: the forms that boto3 signs, sent as browsers and programs send them."""

import hashlib
import http.client
import json
import ssl
import typing
import unittest
import urllib.parse
import xml.etree.ElementTree

import boto3
import botocore.config
import urllib3
from botocore.exceptions import ClientError
from support.world import REGION, WorldTest, needs_large_bodies, run_javascript

MIB = 1 << 20


class PostForm(WorldTest):
    signers: dict[str, typing.Any]  # boto3 clients
    pool: urllib3.PoolManager

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.s3.create_bucket(Bucket="forms")
        cls.signers = {"v2": cls.s3, "v4": cls.world.s3(signature_version="s3v4")}
        cls.pool = urllib3.PoolManager(ca_certs=cls.world.cluster.ca)

    def form(self, key: str, signer: str = "v4", conditions: typing.Sequence[typing.Any] = (), expires: int = 60,
             **fields: str) -> dict[str, typing.Any]:
        """Of boto3: where to post, and with which fields. Each of `fields` gets its condition."""
        named = {name.replace("_", "-") if name.startswith("x_") else name: value for name, value in fields.items()}
        each = [{name: value} for name, value in named.items()]
        return self.signers[signer].generate_presigned_post("forms", key, Fields=dict(named),
                                                            Conditions=[*conditions, *each], ExpiresIn=expires)

    def post(self, form: dict[str, typing.Any], body: bytes, name: str = "a.txt",
             **more: str) -> urllib3.BaseHTTPResponse:
        fields = {**form["fields"], **more, "file": (name, body)}
        return self.pool.request("POST", form["url"], fields=fields, redirect=False, retries=False)

    def refused(self, answer: urllib3.BaseHTTPResponse, status: int, code: str, message: str = "") -> None:
        self.assertEqual(answer.status, status, answer.data)
        error = xml.etree.ElementTree.fromstring(answer.data)
        self.assertEqual(error.findtext("Code"), code)
        self.assertIn(message, error.findtext("Message") or "")

    def assert_nothing_at(self, key: str) -> None:
        with self.assertRaises(ClientError) as caught:
            self.s3.head_object(Bucket="forms", Key=key)
        self.assertEqual(caught.exception.response["Error"]["Code"], "404")

    def test_both_signatures(self) -> None:
        for signer, field in (("v2", "signature"), ("v4", "x-amz-signature")):
            with self.subTest(signer):
                form = self.form("up/${filename}", signer, x_amz_meta_from="a form", acl="private")
                self.assertIn(field, form["fields"])
                answer = self.post(form, signer.encode(), "na\u00efve & \"quoted\".txt")
                self.assertEqual((answer.status, answer.data), (204, b""))
                # urllib3 writes a quote as browsers do.
                got = self.s3.get_object(Bucket="forms", Key="up/na\u00efve & %22quoted%22.txt")
                self.assertEqual(got["Body"].read(), signer.encode())
                self.assertEqual(got["Metadata"], {"from": "a form"})
                self.assertEqual(got["ETag"], answer.headers["ETag"])

    def test_a_policy_knows_the_page_of_a_form(self) -> None:
        bucket = self.bucket()
        self.s3.put_bucket_policy(Bucket=bucket, Policy=json.dumps({"Statement": [
            {"Effect": "Allow", "Principal": "*", "Action": "s3:PutObject", "Resource": f"arn:aws:s3:::{bucket}/*",
             "Condition": {"StringLike": {"aws:Referer": "https://good.test/*"}}}]}))
        for page, status in (("https://good.test/a", 204), ("https://other.test/a", 403)):
            answer = self.pool.request("POST", f"{self.world.nodes[0].s3}/{bucket}", headers={"Referer": page},
                                       fields={"key": "k", "file": ("a", b"x")})
            self.assertEqual(answer.status, status)

    def test_a_condition_is_not_ignored(self) -> None:
        condition: dict[str, typing.Any] = {"If-None-Match": "*"}
        self.refused(self.post(self.form("once", **condition), b"x"), 501, "NotImplemented")

    def test_a_form_that_ends_in_centuries(self) -> None:
        self.assertEqual(self.post(self.form("late", expires=300 * 365 * 86400), b"x").status, 204)

    def test_answers(self) -> None:
        created = self.post(self.form("<a>&b", success_action_status="201"), b"x")
        self.assertEqual(created.status, 201)
        told = xml.etree.ElementTree.fromstring(created.data)
        self.assertEqual((told.tag, told.findtext("Bucket"), told.findtext("Key")), ("PostResponse", "forms", "<a>&b"))
        self.assertEqual(told.findtext("Location"), created.headers["Location"])
        self.assertEqual(told.findtext("ETag"), f'"{hashlib.md5(b"x").hexdigest()}"')
        page = "http://web.test/done?lang=en"
        moved = self.post(self.form("<a>&b", success_action_redirect=page), b"x")
        self.assertEqual(moved.status, 303)
        url, query = moved.headers["Location"].split("?")
        self.assertEqual(url, "http://web.test/done")
        self.assertEqual(dict(urllib.parse.parse_qsl(query)), {
            "lang": "en", "bucket": "forms", "key": "<a>&b", "etag": f'"{hashlib.md5(b"x").hexdigest()}"'})

    def test_a_form_of_a_browser(self) -> None:
        environment = self.world.environment()
        if self.world.cluster.ca:
            environment["NODE_EXTRA_CA_CERTS"] = self.world.cluster.ca
        run_javascript(self, "post_form.mjs", environment)

    def test_a_bucket_that_keeps_versions(self) -> None:
        self.s3.create_bucket(Bucket="kept")
        self.s3.put_bucket_versioning(Bucket="kept", VersioningConfiguration={"Status": "Enabled"})
        form = self.s3.generate_presigned_post("kept", "k")
        ids = [self.post(form, body).headers["x-amz-version-id"] for body in (b"first", b"second")]
        got = [self.s3.get_object(Bucket="kept", Key="k", VersionId=version)["Body"].read() for version in ids]
        self.assertEqual(got, [b"first", b"second"])

    def test_what_the_policy_forbids(self) -> None:
        form = self.form("denied", conditions=[["content-length-range", 2, 10]])
        self.refused(self.post(form, b"x"), 400, "EntityTooSmall")
        self.refused(self.post(form, b"x" * 11), 400, "EntityTooLarge")
        self.refused(self.post(form, b"x" * MIB), 400, "EntityTooLarge")
        self.refused(self.post(form, b"four", key="other"), 403, "AccessDenied",
                     'Policy Condition failed: ["eq", "$key", "denied"]')
        self.refused(self.post(form, b"four", acl="private"), 403, "AccessDenied", "Extra input fields: acl")
        self.refused(self.post(self.form("denied", expires=-1), b"four"), 403, "AccessDenied", "Policy expired.")
        form["fields"]["x-amz-signature"] = "0" * 64
        self.refused(self.post(form, b"four"), 403, "SignatureDoesNotMatch")
        self.refused(self.post({"url": form["url"], "fields": {"key": "denied"}}, b"four"), 403, "AccessDenied")
        self.assert_nothing_at("denied")
        self.assert_nothing_at("other")

    def connection(self) -> http.client.HTTPConnection:
        node = self.world.nodes[0]
        if node.s3.startswith("https"):
            trust: ssl.SSLContext = self.world.cluster.trust()
            return http.client.HTTPSConnection("127.0.0.1", node.s3_port, timeout=60, context=trust)
        return http.client.HTTPConnection("127.0.0.1", node.s3_port, timeout=60)

    @needs_large_bodies
    def test_a_large_file_and_one_that_breaks_off(self) -> None:
        form = self.form("large")
        encoded, kind = urllib3.encode_multipart_formdata({**form["fields"], "file": ("big", b"@")})
        before, after = encoded.split(b"\r\n\r\n@")
        before += b"\r\n\r\n"
        piece = bytes(range(256)) * (MIB // 256)
        count = 100
        length = len(before) + count * MIB + len(after)
        for whole in (False, True):
            connection = self.connection()
            connection.putrequest("POST", "/forms")
            connection.putheader("Content-Type", kind)
            connection.putheader("Content-Length", str(length))
            connection.endheaders(before)
            digest = hashlib.md5()
            for _ in range(count if whole else count // 2):
                connection.send(piece)
                digest.update(piece)
            if not whole:
                connection.close()
                self.assert_nothing_at("large")
                continue
            connection.send(after)
            answer = connection.getresponse()
            self.assertEqual((answer.status, answer.read()), (204, b""))
            connection.close()
            head = self.s3.head_object(Bucket="forms", Key="large")
            self.assertEqual((head["ContentLength"], head["ETag"]), (count * MIB, f'"{digest.hexdigest()}"'))

    def test_a_form_can_be_signed_with_temporary_credentials(self) -> None:
        place = {"endpoint_url": self.world.nodes[0].s3, "region_name": REGION, "verify": self.world.cluster.ca}
        keys = self.world.cluster.keys
        sts = boto3.session.Session(keys["access_key"], keys["secret_key"]).client("sts", **place)
        made = sts.get_session_token(DurationSeconds=900)["Credentials"]
        session = boto3.session.Session(made["AccessKeyId"], made["SecretAccessKey"], made["SessionToken"])
        signer = session.client("s3", config=botocore.config.Config(signature_version="s3v4"), **place)
        form = signer.generate_presigned_post("forms", "temporary")
        self.assertEqual(self.post(form, b"x").status, 204)
        form["fields"]["x-amz-security-token"] = "bm90IG91cnM="
        self.refused(self.post(form, b"x"), 400, "InvalidToken")

    def test_anybody_may_post_into_a_public_bucket(self) -> None:
        self.s3.create_bucket(Bucket="box", ACL="public-read-write")
        form = {"url": self.world.nodes[0].s3 + "/box", "fields": {"key": "in/${filename}", "Content-Type": "text/a"}}
        self.assertEqual(self.post(form, b"hello").status, 204)
        got = self.s3.get_object(Bucket="box", Key="in/a.txt")
        self.assertEqual((got["Body"].read(), got["ContentType"]), (b"hello", "text/a"))
        self.s3.put_bucket_acl(Bucket="box", ACL="public-read")
        self.refused(self.post(form, b"again"), 403, "AccessDenied")

    def test_a_request_without_a_length(self) -> None:
        connection = self.connection()
        encoded, kind = urllib3.encode_multipart_formdata({**self.form("k")["fields"], "file": ("a", b"x")})
        connection.request("POST", "/forms", iter([encoded]), {"Content-Type": kind}, encode_chunked=True)
        self.assertEqual(connection.getresponse().status, 411)
        connection.close()


if __name__ == "__main__":
    unittest.main()

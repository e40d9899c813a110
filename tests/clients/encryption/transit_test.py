"""SSE-KMS with a key server, against a mock of the transit engine on loopback.

https://developer.hashicorp.com/vault/api-docs/secret/transit
"""

import base64
import http.server
import json
import os
import pathlib
import re
import shutil
import ssl
import tempfile
import threading
import time
import typing
import unittest

import botocore.exceptions
from support.api import WithApi, eventually
from support.health import conditions
from support.program import run_drumlin
from support.world import World, cluster


class Transit(http.server.ThreadingHTTPServer):
    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.token = "first"
        self.keys: dict[str, dict[str, str]] = {}  # by name: the plaintext of each ciphertext
        self.paths: list[str] = []
        self.forced: tuple[int, object] | None = None  # the answer to all requests; status 0: none
        self.closes = False  # each connection after its answer, without saying so
        self.life = {"ttl": 10, "creation_ttl": 10}  # of the token, so short that nodes ask each second

    def answer(self, path: str, token: str, body: dict[str, str]) -> tuple[int, object]:
        self.paths.append(path)
        operation, _, name = path.removeprefix("/v1/transit/").rpartition("/")
        if self.forced:
            return self.forced
        if token != self.token:
            return 403, {"errors": ["permission denied"]}
        if name not in self.keys:
            return 400, {"errors": ["encryption key not found"]}
        if operation == "datakey/plaintext":
            wrapped = "vault:v1:" + os.urandom(30).hex()
            self.keys[name][wrapped] = base64.b64encode(os.urandom(32)).decode()
            return 200, {"data": {"plaintext": self.keys[name][wrapped], "ciphertext": wrapped}}
        if operation == "decrypt" and body["ciphertext"] in self.keys[name]:
            return 200, {"data": {"plaintext": self.keys[name][body["ciphertext"]]}}
        return 400, {"errors": ["cipher: message authentication failed"]}


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: Transit

    def do_POST(self) -> None:
        request = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        self.respond(*self.server.answer(self.path, self.headers["X-Vault-Token"], request))

    def do_GET(self) -> None:
        self.respond(200 if self.path == "/v1/auth/token/lookup-self" else 404, {"data": self.server.life})

    def respond(self, status: int, document: object) -> None:
        self.close_connection = status == 0 or self.server.closes
        if status != 0:
            body = json.dumps(document).encode()
            self.send_response_only(status)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)


class KeyServerOverTls(WithApi):
    NODES = 3
    transit: Transit
    folder: pathlib.Path

    @classmethod
    def setUpClass(cls) -> None:
        cls.folder = pathlib.Path(tempfile.mkdtemp(prefix="drumlin-transit-"))
        cls.addClassCleanup(shutil.rmtree, cls.folder)
        certificate, key = cluster.load_or_make_certificate(cls.folder)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(certificate, key)
        cls.transit = Transit()
        cls.transit.socket = context.wrap_socket(cls.transit.socket, server_side=True)
        threading.Thread(target=cls.transit.serve_forever, daemon=True).start()
        cls.addClassCleanup(cls.transit.server_close)
        cls.addClassCleanup(cls.transit.shutdown)
        (cls.folder / "token").write_text("first\n")
        cls.SETTINGS = {"encryption.transit_url": f"https://127.0.0.1:{cls.transit.server_port}/v1/transit",
                        "encryption.transit_token_file": str(cls.folder / "token"),
                        "encryption.transit_ca_file": certificate}
        super().setUpClass()

    def setUp(self) -> None:
        super().setUp()
        self.transit.keys = {"drumlin": {}, "sales": {}}
        self.transit.paths, self.transit.forced, self.transit.closes = [], None, False
        self.once = self.client("alice", tries=1)

    def put(self, key: str, body: bytes = b"text", key_id: str = "sales") -> None:
        self.once.put_object(Bucket=self.name, Key=key, Body=body, ServerSideEncryption="aws:kms", SSEKMSKeyId=key_id)

    def fails(self, pattern: str) -> typing.ContextManager[object]:
        return self.assertRaisesRegex(botocore.exceptions.ClientError, pattern)

    def test_each_object_has_a_data_key_and_any_node_reads_it(self) -> None:
        for size in (0, 100, (3 << 20) + 5):
            body = os.urandom(size)
            self.put("a", body)
            self.assertEqual(self.read(self.client("alice", node=1), "a"), body)
        self.assertEqual(len(self.transit.keys["sales"]), 3)

    def test_an_upload_without_a_key_id_uses_the_default_key(self) -> None:
        at = {"Bucket": self.name, "Key": "a"}
        upload = self.alice.create_multipart_upload(**at, ServerSideEncryption="aws:kms")["UploadId"]
        etag = self.client("alice", node=2).upload_part(**at, UploadId=upload, PartNumber=1, Body=b"part")["ETag"]
        self.alice.complete_multipart_upload(**at, UploadId=upload,
                                             MultipartUpload={"Parts": [{"PartNumber": 1, "ETag": etag}]})
        answer = self.alice.get_object(**at)
        self.assertEqual((answer["Body"].read(), answer["SSEKMSKeyId"]), (b"part", "drumlin"))

    def test_a_wrong_data_key_is_not_used(self) -> None:
        at = {"Bucket": self.name, "Key": "a"}
        self.put("a")
        upload = self.alice.create_multipart_upload(**at, ServerSideEncryption="aws:kms")["UploadId"]
        self.transit.forced = (200, {"data": {"plaintext": base64.b64encode(bytes(32)).decode()}})
        with self.fails("ServiceUnavailable.*another data key"):
            self.once.upload_part(**at, UploadId=upload, PartNumber=1, Body=b"part")
        with self.fails("ServiceUnavailable.*another data key"):
            self.read(self.once, "a")

    def test_a_lost_key_is_named(self) -> None:
        self.put("a")
        lost = self.transit.keys.pop("sales")
        with self.fails('KMS.NotFoundException.*no key "sales"'):
            self.read(self.once, "a")
        for size in (1, 2 << 20):
            with self.fails('KMS.NotFoundException.*no key "sales"'):
                self.put("a", bytes(size))
        self.transit.keys["sales"] = lost
        self.assertEqual(self.read(self.once, "a"), b"text")

    def test_a_failing_server_affects_only_the_bytes_of_its_objects(self) -> None:
        self.put("a")
        for status, document, told in ((0, None, "cannot be reached"), (503, {"errors": ["sealed"]}, "unsealed"),
                                       (200, "a web page", "no data key"),
                                       (200, {"data": {"plaintext": "AAAA", "ciphertext": "x"}}, "no data key")):
            self.transit.forced = (status, document)
            with self.fails(f"ServiceUnavailable.*the key server .*{told}"):
                self.read(self.once, "a")
            with self.fails(f"ServiceUnavailable.*the key server .*{told}"):
                self.put("a", b"other")
        self.assertEqual(self.alice.head_object(Bucket=self.name, Key="a")["ContentLength"], 4)
        self.alice.put_object(Bucket=self.name, Key="b", Body=b"b", ServerSideEncryption="AES256")
        self.assertEqual(self.read(self.alice, "b"), b"b")

    def test_a_closed_connection_is_replaced(self) -> None:
        self.transit.closes = True
        self.put("a")
        self.assertEqual(self.read(self.once, "a"), b"text")

    def test_a_new_token_needs_no_restart(self) -> None:
        self.put("a")
        self.transit.token = "second"
        with self.fails("denies.*encryption.transit_token_file"):
            self.read(self.once, "a")
        (self.folder / "token").write_text("second")
        self.assertEqual(self.read(self.once, "a"), b"text")

    def test_a_token_that_is_about_to_expire_is_reported(self) -> None:
        def gauges(name: str) -> list[float]:
            return [float(each) for each in re.findall(rf"^drumlin_transit_token_{name} (\S+)$", self.metrics(), re.M)]

        warning = "the token for the key server expires soon"
        eventually(lambda: min(gauges("expiry_seconds")) > time.time())
        self.assertEqual(gauges("expiring"), [0, 0, 0])
        self.assertNotIn(warning, self.world.nodes[0].log_tail(1000))
        self.transit.life = {"ttl": 10, "creation_ttl": 3600}
        eventually(lambda: gauges("expiring") == [1, 1, 1])
        self.assertLess(max(gauges("expiry_seconds")), time.time() + 11)
        self.assertEqual(self.world.nodes[0].log_tail(1000).count(warning), 1)
        self.transit.life = {"ttl": 10, "creation_ttl": 10}
        eventually(lambda: gauges("expiring") == [0, 0, 0])

    def test_an_import_replaces_arns_by_keys_of_the_server(self) -> None:
        arns = {"sales": "arn:aws:kms:sales", "drumlin": "arn:aws:kms:us-east-1:123456789012:key/1234-abcd"}
        name = self.name + "-moved"
        with World(1) as source:
            s3 = source.s3()
            s3.create_bucket(Bucket=name)
            for key, arn in arns.items():
                s3.put_object(Bucket=name, Key=key, Body=b"text", ServerSideEncryption="aws:kms", SSEKMSKeyId=arn)
            rule = {"SSEAlgorithm": "aws:kms", "KMSMasterKeyID": "arn:aws:kms:us-east-1:123456789012:alias/other"}
            s3.put_bucket_encryption(Bucket=name, ServerSideEncryptionConfiguration={
                "Rules": [{"ApplyServerSideEncryptionByDefault": rule}]})
            done = run_drumlin("import", "--from-s3", source.nodes[0].s3, "--state", self.folder / "state",
                               node=self.world.nodes[0], env=source.environment())
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn("1234-abcd is replaced by the default key", done.stderr)
        for key in arns:
            got = self.root.get_object(Bucket=name, Key=key)
            self.assertEqual((got["Body"].read(), got["SSEKMSKeyId"]), (b"text", key))
        self.assertEqual(self.root.put_object(Bucket=name, Key="new")["SSEKMSKeyId"], "drumlin")
        self.assertNotIn("Uploads", self.root.list_multipart_uploads(Bucket=name))

    def test_key_ids_that_are_no_names_do_not_reach_the_server(self) -> None:
        for key_id in ("..", "a/b", "a?b", "a%2Fb", "a" * 257):
            with self.fails("InvalidArgument.*key ids"):
                self.put("a", key_id=key_id)
        self.assertEqual(self.transit.paths, [])

    def test_a_default_with_a_wrong_key_can_be_removed_through_another_node(self) -> None:
        rule = {"ApplyServerSideEncryptionByDefault": {"SSEAlgorithm": "aws:kms", "KMSMasterKeyID": "typo"}}
        self.alice.put_bucket_encryption(Bucket=self.name, ServerSideEncryptionConfiguration={"Rules": [rule]})
        with self.fails('no key "typo"'):
            self.once.put_object(Bucket=self.name, Key="a")
        self.client("alice", node=1).delete_bucket_encryption(Bucket=self.name)
        self.assertNotIn("ServerSideEncryption", self.once.put_object(Bucket=self.name, Key="a"))

    def test_objects_from_before_the_server_stay_readable(self) -> None:
        self.put("new")
        whole = self.world.cluster.settings
        try:
            self.restart_with({name: value for name, value in whole.items() if "transit_" not in name})
            self.put("old")
            self.put("by-arn", key_id="arn:aws:kms:us-east-1:1:key/abc")
            with self.fails("KMS.NotFoundException.*set encryption.transit_url"):
                self.read(self.once, "new")
        finally:
            self.restart_with(whole)
        self.assertEqual((self.read(self.alice, "old"), self.read(self.alice, "new")), (b"text", b"text"))
        self.once.rename_object(Bucket=self.name, Key="renamed", RenameSource="by-arn")
        self.once.copy_object(Bucket=self.name, Key="renamed", CopySource=f"{self.name}/renamed",
                              MetadataDirective="REPLACE", ChecksumAlgorithm="SHA256")
        self.assertEqual(self.read(self.alice, "renamed"), b"text")

    def restart_with(self, settings: dict[str, str]) -> None:
        self.world.cluster.stop()
        self.world.cluster.settings = settings
        self.world.cluster.start()

    def test_a_wrong_setting_is_named_at_the_start(self) -> None:
        for name, value in (("url", "127.0.0.1:8200"), ("url", "https://127.0.0.1:8200"), ("url", ""),
                            ("token_file", ""), ("token_file", self.folder / "missing"),
                            ("token_file", self.folder / "tls.pem"), ("ca_file", ""),
                            ("ca_file", self.folder / "token"), ("key", "a/b")):
            done = run_drumlin("server", "--config", self.world.nodes[0].config, "--data", self.folder / "data",
                               "--set", f"encryption.transit_{name}={value}")
            self.assertNotEqual(done.returncode, 0)
            self.assertIn(f"encryption.transit_{name}", done.stderr)


class Health(unittest.TestCase):
    def test_a_server_that_is_down_or_sealed_is_a_condition(self) -> None:
        transit = self.enterContext(Transit())  # it answers nothing yet
        transit.keys["drumlin"] = {}
        token = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()), "token")
        token.write_text(transit.token, encoding="utf-8")
        world = self.enterContext(World(1, {
            "cluster.shards": "2", "encryption.transit_token_file": str(token),
            "encryption.transit_url": f"http://127.0.0.1:{transit.server_port}/v1/transit"}))
        node, s3 = world.nodes[0], world.s3(retries=1)
        eventually(lambda: "key_server_down" in conditions(node))
        self.assertTrue(node.ready())
        threading.Thread(target=transit.serve_forever, daemon=True).start()
        self.addCleanup(transit.shutdown)
        s3.create_bucket(Bucket="sealed")
        for status, is_down in ((400, False), (503, True), (403, False), (0, True)):
            transit.forced = (status, {"errors": []})
            with self.assertRaises(botocore.exceptions.ClientError):
                s3.put_object(Bucket="sealed", Key="a", ServerSideEncryption="aws:kms")
            self.assertEqual("key_server_down" in conditions(node), is_down, status)


if __name__ == "__main__":
    unittest.main()

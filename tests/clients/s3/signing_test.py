"""Clients that sign in ways of their own, and a proxy that writes targets anew: curl, JavaScript, nginx."""

import http.client
import os
import re
import shutil
import subprocess
import tempfile
import unittest
from typing import Any

import boto3
import botocore.auth
import botocore.awsrequest
import botocore.config
import botocore.credentials
import urllib3
from support.world import REGION, ROOT, World, WorldTest, cluster, new_client, run_javascript

NGINX = os.path.join(ROOT, "build", "venv", "nginx", "usr", "sbin", "nginx")
# A target written anew escapes these in another way, or not at all.
ODD_KEYS = ["plain", "a b+c", "a(1)!'*;,.txt", "summer/café @1$&=:.txt", "100%", "a%2Fb", "a%252Fb", "why?", "#1",
            "~{x}[y]|\\"]

# Where a proxy hands on what the client calls the store: nginx as it is told, Apache in the second by itself.
HOST_HEADERS = ("Host", "X-Forwarded-Host")


class Curl(WorldTest):
    def curl(self, *arguments: str) -> str:
        keys = self.world.cluster.keys
        done = subprocess.run(["curl", "--silent", "--show-error", "--fail-with-body", "--globoff", "--max-time", "20",
                               "--aws-sigv4", f"aws:amz:{REGION}:s3", "--user",
                               f"{keys['access_key']}:{keys['secret_key']}", *arguments],
                              capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def test_curl_signs(self) -> None:
        bucket = f"{self.world.nodes[0].s3}/{self.bucket()}"
        # Debian 12's does not say by itself what it signs of a body.
        self.curl("--request", "PUT", "--data-binary", "moraine", "--header", "x-amz-content-sha256: UNSIGNED-PAYLOAD",
                  f"{bucket}/summer/a(1)%20b.txt")
        self.assertEqual(self.curl(f"{bucket}/summer/a(1)%20b.txt"), "moraine")
        for query in ("prefix=summer/", "list-type=2&prefix=summer/&delimiter=/", "prefix=summer%2F&list-type=2",
                      "uploads", "uploads="):
            with self.subTest(query):
                answer = self.curl(f"{bucket}?{query}")
                self.assertIn("<Key>summer/a(1) b.txt</Key>" if "prefix" in query else "</ListMultipartUploads", answer)

    def test_what_newer_ones_sign(self) -> None:
        """Since 8.3 it signs the prescribed form and sends what it was given."""
        bucket = self.bucket()
        self.s3.put_object(Bucket=bucket, Key="summer/a:b", Body=b"moraine")
        for sent, signed in ((f"/{bucket}?prefix=summer/a:&list-type=2", f"/{bucket}?list-type=2&prefix=summer%2Fa%3A"),
                             (f"/{bucket}/summer/a:b", f"/{bucket}/summer/a%3Ab")):
            with self.subTest(sent):
                connection = http.client.HTTPConnection("127.0.0.1", self.world.nodes[0].s3_port, timeout=15)
                self.addCleanup(connection.close)
                connection.request("GET", sent, headers=self.world.signed("GET", signed))
                self.assertEqual(connection.getresponse().status, 200)


class Version2(WorldTest):
    def put(self, url: str, headers: dict[str, str]) -> int:
        pool = urllib3.PoolManager(ca_certs=self.world.cluster.ca)
        return pool.request("PUT", url, body=b"x", headers=headers, retries=False).status

    def test_the_holder_of_a_url_cannot_change_the_type(self) -> None:
        name = {"Bucket": self.bucket(), "Key": "k"}
        url = self.s3.generate_presigned_url("put_object", {**name, "ContentType": "image/png"})
        self.assertIn("AWSAccessKeyId", url)
        self.assertEqual(self.put(url + "&Content-Type=text/html", {}), 403)
        self.assertEqual(self.put(url, {}), 200)
        self.assertEqual(self.s3.head_object(**name)["ContentType"], "image/png")

    def test_a_header_may_repeat_the_query(self) -> None:
        name = {"Bucket": self.bucket(), "Key": "k"}
        url = self.s3.generate_presigned_url("put_object", {**name, "Metadata": {"a": "b"}})
        self.assertEqual(self.put(url, {"x-amz-meta-a": "c"}), 403)
        self.assertEqual(self.put(url, {"x-amz-meta-a": "b"}), 200)
        self.assertEqual(self.s3.head_object(**name)["Metadata"], {"a": "b"})


class ByHand(WorldTest):
    def send(self, method: str, target: str, service: str, body: str = "", **headers: str) -> tuple[int, str]:
        keys = self.world.cluster.keys
        request = botocore.awsrequest.AWSRequest(method, self.world.nodes[0].s3 + target, headers, body)
        credentials = botocore.credentials.Credentials(keys["access_key"], keys["secret_key"])
        botocore.auth.SigV4Auth(credentials, service, REGION).add_auth(request)
        self.sent = dict(request.headers.items())
        answer = urllib3.PoolManager(ca_certs=self.world.cluster.ca).request(
            method, request.url, body=body or None, headers=self.sent, retries=False)
        return answer.status, answer.data.decode()

    def test_a_signature_may_be_dated_by_date(self) -> None:
        self.assertEqual(self.send("GET", "/", "s3", Date="botocore replaces it")[0], 200)
        self.assertRegex(self.sent["Date"], " -0000$")
        self.assertNotIn("X-Amz-Date", self.sent)

    def test_sts_takes_its_parameters_from_the_query(self) -> None:
        """https://docs.aws.amazon.com/STS/latest/APIReference/API_AssumeRole.html#API_AssumeRole_Examples"""
        target = "/?Action=AssumeRole&RoleSessionName=in-query&Version=2011-06-15"
        form = {"Content-Type": "application/x-www-form-urlencoded"}
        for method, body, headers in (("GET", "", {}), ("POST", "", {}), ("POST", "", form),
                                      ("POST", "DurationSeconds=900", form)):
            status, text = self.send(method, target, "sts", body, **headers)
            self.assertEqual(status, 200, text)
            self.assertRegex(text, "/in-query</Arn>.*<SessionToken>")
        for body in ("RoleSessionName=in-form", "policy=%7B%7D"):
            status, text = self.send("POST", target, "sts", body, **form)
            self.assertEqual(status, 400, text)
            self.assertIn("once, spelt like this", text)

    def test_a_request_to_sts_may_be_presigned(self) -> None:
        keys = self.world.cluster.keys
        sts = new_client("sts", endpoint_url=self.world.nodes[0].s3, region_name=REGION,
                         aws_access_key_id=keys["access_key"], aws_secret_access_key=keys["secret_key"])
        url = sts.generate_presigned_url("get_caller_identity", HttpMethod="GET")
        self.assertIn(b"<Arn>arn:aws:iam:::root</Arn>", self.world.open(url).read())
        forged = urllib3.PoolManager(ca_certs=self.world.cluster.ca).request(
            "GET", url.replace("GetCallerIdentity", "GetSessionToken"), retries=False)
        self.assertEqual(forged.status, 403)


def documented_server(listen: int, node: int) -> str:
    """The block of docs/CONFIGURING.md, with these ports."""
    with open(os.path.join(ROOT, "docs", "CONFIGURING.md"), encoding="utf-8") as page:
        block = re.findall(r"For nginx:\n\n((?:    .*\n)+)", page.read())[0]
    return block.replace("listen 80;", f"listen 127.0.0.1:{listen};").replace("10.1.0.11:9000", f"127.0.0.1:{node}")


class Nginx(WorldTest):
    """boto3 behind nginx, whose `proxy_pass http://store/;` decodes the path and escapes it again."""

    port: int
    documented_port: int

    @classmethod
    def setUpClass(cls) -> None:
        if not os.path.exists(NGINX):
            raise unittest.SkipTest("tools/venv could not fetch nginx")
        super().setUpClass()
        cls.port = cluster.free_port()
        cls.documented_port = cluster.free_port()
        directory = tempfile.mkdtemp(prefix="drumlin-nginx-")
        cls.addClassCleanup(shutil.rmtree, directory, ignore_errors=True)
        places = "\n".join(f"{name}_temp_path {directory}/{name};"
                           for name in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
        servers = "\n".join(f"""
                  server {{
                    listen 127.0.0.1:{cls.port + i};
                    location / {{
                      proxy_pass http://store/;
                      proxy_set_header {header} $http_host;
                    }}
                  }}""" for i, header in enumerate(HOST_HEADERS))
        with open(os.path.join(directory, "nginx.conf"), "w", encoding="utf-8") as file:
            file.write(f"""
                daemon off;
                pid {directory}/pid;
                error_log stderr;
                events {{}}
                http {{
                  access_log off;
                  {places}
                  upstream store {{ server 127.0.0.1:{cls.world.nodes[0].s3_port}; }}
                  {servers}
                  {documented_server(cls.documented_port, cls.world.nodes[0].s3_port)}
                }}""")
        nginx = subprocess.Popen([NGINX, "-p", directory, "-e", "stderr", "-c", "nginx.conf"])  # noqa: SIM115
        cls.addClassCleanup(nginx.wait)
        cls.addClassCleanup(nginx.terminate)

    def client(self, port: int, **config: str) -> Any:
        keys = self.world.cluster.keys
        return boto3.session.Session().client(
            "s3", endpoint_url=f"http://127.0.0.1:{port}", region_name=REGION,
            aws_access_key_id=keys["access_key"], aws_secret_access_key=keys["secret_key"],
            config=botocore.config.Config(s3={"addressing_style": "path"}, **config))

    def test_odd_keys(self) -> None:
        bucket = self.bucket()
        for port in range(self.port, self.port + len(HOST_HEADERS)):
            s3 = self.client(port)
            for key in ODD_KEYS:
                with self.subTest(key=key, host=HOST_HEADERS[port - self.port]):
                    s3.put_object(Bucket=bucket, Key=key, Body=key.encode())
                    self.assertEqual(s3.get_object(Bucket=bucket, Key=key)["Body"].read(), key.encode())
            listed = s3.list_objects_v2(Bucket=bucket, Prefix="")["Contents"]
            self.assertEqual([item["Key"] for item in listed], sorted(ODD_KEYS, key=str.encode))

    def test_the_documented_block(self) -> None:
        s3 = self.client(self.documented_port)
        bucket = self.bucket()
        body = os.urandom(2 << 20)
        metadata = {"under_score": "a", "with.dot": "b"}
        for key in ("large", "a//b", "a/../b", "a b+c%2F"):
            s3.put_object(Bucket=bucket, Key=key, Body=body, Metadata=metadata)
            for client in (s3, self.s3):
                got = client.get_object(Bucket=bucket, Key=key)
                self.assertEqual((got["Body"].read() == body, got["Metadata"]), (True, metadata))

    def test_presigned(self) -> None:
        bucket = self.bucket()
        for version in ("s3", "s3v4"):
            s3 = self.client(self.port, signature_version=version)
            for key in ODD_KEYS:
                with self.subTest(key=key, version=version):
                    self.s3.put_object(Bucket=bucket, Key=key, Body=key.encode())
                    url = s3.generate_presigned_url("get_object", Params={"Bucket": bucket, "Key": key})
                    self.assertEqual(self.world.open(url).read(), key.encode())


class JavaScript(unittest.TestCase):
    def test_presigned_urls_and_aws4fetch(self) -> None:
        with World() as world:
            run_javascript(self, "presign.mjs", world.environment())


if __name__ == "__main__":
    unittest.main()

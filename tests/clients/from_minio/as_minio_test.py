"""A node that is started with MinIO's flags and variables, the habits of MinIO's users, and nodes that are not."""

import http.client
import json
import os
import pathlib
import subprocess
import tempfile
import typing
import unittest

import botocore.config
from support.api import call_api, eventually
from support.minio import MC, ROOT_PASSWORD, ROOT_USER, DrumlinAsMinio, Mc, clean_environment, skip_without
from support.world import BINARY, World, WorldTest, cluster, new_client

WEBSITE = {"IndexDocument": {"Suffix": "index.html"}}
ORIGIN = "https://app.example.com"
PREFLIGHT = {"Origin": ORIGIN, "Access-Control-Request-Method": "PUT",
             "Access-Control-Request-Headers": "authorization"}


def ask(port: int, target: str, headers: dict[str, str] | None = None,
        method: str = "GET") -> tuple[int, bytes, http.client.HTTPMessage]:
    """Without credentials."""
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=15)
    try:
        connection.request(method, target, headers=headers or {})
        answer = connection.getresponse()
        return answer.status, answer.read(), answer.headers
    finally:
        connection.close()


def in_region(url: str, access_key: str, secret_key: str, region: str) -> typing.Any:
    return new_client("s3", endpoint_url=url, region_name=region, aws_access_key_id=access_key,
                      aws_secret_access_key=secret_key, config=botocore.config.Config(
                          signature_version="s3v4", s3={"addressing_style": "path"}))


def public_policy(bucket: str, **more: object) -> str:
    return json.dumps({"ID": "", "Version": "2012-10-17", "Statement": [
        {"Sid": "", "Effect": "Allow", "Principal": {"AWS": ["*"]}, "Action": ["s3:GetObject", "s3:ListBucket"],
         "Resource": [f"arn:aws:s3:::{bucket}*"], "Condition": {}, **more}]})


class Started(unittest.TestCase):
    server: DrumlinAsMinio

    @classmethod
    def setUpClass(cls) -> None:
        cls.server = cls.enterClassContext(DrumlinAsMinio({
            "MINIO_DEFAULT_BUCKETS": "private,shared:download", "MINIO_REGION_NAME": "eu-west-3",
            "MINIO_DOMAIN": "s3.example.com", "MINIO_SERVER_URL": "https://unused", "MINIO_HEAL_BITROTSCAN": "on",
            "MINIO_NOTIFY_KAFKA_TOPIC": "events", "MINIO_NOTIFY_NATS_SUBJECT": "events",
            "DRUMLIN_CLUSTER_SHARDS": "32"}))

    def test_the_default_buckets_exist_once_it_is_ready(self) -> None:
        self.assertEqual(self.server.mc.json("ready", "s")[0]["healthy"], True)
        self.assertEqual([ask(self.server.port, "/" + name)[0] for name in ("private", "shared")], [403, 200])
        self.assertEqual(self.server.mc.json("anonymous", "get", "s/shared")[0]["permission"], "download")
        self.assertEqual(ask(self.server.port, "/", {"Host": "shared.s3.example.com"})[0], 200)
        self.assertEqual(self.server.s3().get_bucket_location(Bucket="private")["LocationConstraint"], "eu-west-3")

    def test_other_variables_get_a_warning(self) -> None:
        log = self.server.log()
        self.assertIn("MINIO_SERVER_URL is ignored: Drumlin's setting is server.s3_url", log)
        self.assertIn("MINIO_HEAL_BITROTSCAN is ignored: Drumlin has no such setting", log)
        for name in ("KAFKA_TOPIC", "NATS_SUBJECT"):
            self.assertIn(f"MINIO_NOTIFY_{name} is ignored: use `drumlin admin remote add`", log)
        self.assertNotIn(ROOT_PASSWORD, log)

    def test_probes_need_no_keys_and_leave_a_bucket_named_minio_alone(self) -> None:
        s3 = self.server.s3()
        s3.create_bucket(Bucket="minio")
        s3.put_object(Bucket="minio", Key="health/live", Body=b"an object")
        s3.put_object(Bucket="shared", Key="minio/health/live", Body=b"another")
        for probe in ("live", "ready", "cluster", "cluster/read"):
            for method in ("GET", "HEAD"):
                self.assertEqual(ask(self.server.port, "/minio/health/" + probe, method=method)[:2], (200, b""))
        self.assertEqual(ask(self.server.port, "/minio/health/cluster?maintenance=true")[0], 412)
        self.assertEqual(s3.get_object(Bucket="minio", Key="health/live")["Body"].read(), b"an object")
        link = s3.generate_presigned_url("get_object", {"Bucket": "minio", "Key": "health/live"})
        self.assertEqual(ask(self.server.port, link.removeprefix(self.server.url))[1], b"an object")
        self.assertEqual(ask(self.server.port, "/minio/health/live", {"Host": "shared.s3.example.com"})[1], b"another")

    def test_commands_use_the_same_variables(self) -> None:
        command = [BINARY, "admin", "users", "list", "--listen", "127.0.0.1", "--port", str(self.server.port)]
        done = subprocess.run(command, env={**clean_environment(), **self.server.variables}, cwd=self.server.directory,
                              capture_output=True, text=True, timeout=60, check=False)
        self.assertEqual((done.returncode, done.stderr), (0, ""))

    def test_mc_watches_all_buckets(self) -> None:
        s3 = self.server.s3()
        output = self.server.directory / "watched"
        with output.open("w") as file:
            process = subprocess.Popen([*self.server.mc.command, "--json", "watch", "s"], stdout=file, stderr=file,
                                       env=self.server.mc.environment)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)

        def shows_a_write_to(bucket: str) -> bool:
            s3.put_object(Bucket=bucket, Key="watched", Body=b"")
            return f"/{bucket}/watched" in output.read_text()

        eventually(lambda: shows_a_write_to("private"))
        s3.create_bucket(Bucket="created-later")
        eventually(lambda: shows_a_write_to("created-later"))


class Lenience(unittest.TestCase):
    def is_lenient(self, server: DrumlinAsMinio) -> list[bool]:
        other = in_region(server.url, ROOT_USER, ROOT_PASSWORD, "elsewhere")
        link = other.generate_presigned_url("list_objects_v2", {"Bucket": "photos"}).removeprefix(server.url)
        status, _, headers = ask(server.port, "/photos/key", PREFLIGHT, "OPTIONS")
        return [ask(server.port, link)[0] == 200, status == 200 and headers["Access-Control-Allow-Origin"] == ORIGIN]

    def test_it_lasts_if_the_first_start_had_the_keys_of_minio(self) -> None:
        own = {"DRUMLIN_AUTH_ACCESS_KEY": ROOT_USER, "DRUMLIN_AUTH_SECRET_KEY": ROOT_PASSWORD}
        with DrumlinAsMinio({"DRUMLIN_CLUSTER_SHARDS": "32"}) as server:
            in_region(server.url, ROOT_USER, ROOT_PASSWORD, "far").create_bucket(
                Bucket="photos", CreateBucketConfiguration={"LocationConstraint": "far"})
            self.assertEqual(self.is_lenient(server), [True, True])
            missing = ask(server.port, "/missing/key", {"Origin": ORIGIN})
            self.assertIn("ETag", missing[2]["Access-Control-Expose-Headers"])
            server.stop()
            server.variables = {"DRUMLIN_CLUSTER_SHARDS": "32", "DRUMLIN_AUTH_ANY_REGION": "false", **own}
            server.start()
            self.assertEqual(self.is_lenient(server), [False, True])
            server.s3().put_bucket_cors(Bucket="photos", CORSConfiguration={"CORSRules": [
                {"AllowedOrigins": ["https://other.example.com"], "AllowedMethods": ["PUT"]}]})
            self.assertEqual(self.is_lenient(server), [False, False])

    def test_own_keys_win_and_the_store_stays_strict(self) -> None:
        variables = {"DRUMLIN_AUTH_ACCESS_KEY": ROOT_USER, "DRUMLIN_AUTH_SECRET_KEY": ROOT_PASSWORD,
                     "MINIO_ROOT_PASSWORD": "loses to the other", "DRUMLIN_CLUSTER_SHARDS": "32",
                     "MINIO_REGION": "far", "DRUMLIN_NODE_REGION": "us-east-1"}
        with DrumlinAsMinio(variables) as server:
            self.assertIn("MINIO_ROOT_PASSWORD are ignored, because auth.access_key is set", server.log())
            self.assertIn("MINIO_REGION does not change node.region", server.log())
            server.s3().create_bucket(Bucket="photos")
            self.assertEqual(self.is_lenient(server), [False, False])
            server.stop()
            server.variables = {"MINIO_ROOT_USER": ROOT_USER, "MINIO_ROOT_PASSWORD": ROOT_PASSWORD,
                                "DRUMLIN_CLUSTER_SHARDS": "32"}
            server.start()
            self.assertEqual(self.is_lenient(server), [False, False])

    def test_stored_keys_win(self) -> None:
        server = DrumlinAsMinio({"DRUMLIN_CLUSTER_SHARDS": "32"})
        self.addCleanup(server.__exit__)
        with_keys, server.variables = server.variables, {"DRUMLIN_CLUSTER_SHARDS": "32"}
        server.start()
        server.stop()
        server.variables = with_keys
        server.start()
        self.assertIn("has stored keys", server.log())
        keys = json.loads((server.data / "keys.json").read_text())
        self.assertEqual(server.s3(keys["access_key"], keys["secret_key"]).list_buckets()["Buckets"], [])


class Refusals(unittest.TestCase):
    def refusal(self, directory: pathlib.Path, **variables: str) -> str:
        command = [BINARY, "minio", "server", str(directory), "--address", f"127.0.0.1:{cluster.free_port()}"]
        done = subprocess.run(command, env={**clean_environment(), **variables}, capture_output=True, text=True,
                              timeout=60, check=False)
        self.assertEqual(done.returncode, 2, done.stderr)
        return done.stderr

    def test_nothing_is_written(self) -> None:
        directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.assertIn("at least 8", self.refusal(directory, MINIO_ROOT_USER="root", MINIO_ROOT_PASSWORD="short"))
        self.assertIn("MINIO_ROOT_USER must be set", self.refusal(directory, MINIO_ROOT_PASSWORD=ROOT_PASSWORD))
        self.assertIn("MINIO_ROOT_USER_FILE", self.refusal(directory, MINIO_ROOT_USER_FILE=str(directory / "none")))
        (directory / ".minio.sys").mkdir()
        for variables in ({}, {"MINIO_ROOT_USER": ROOT_USER, "MINIO_ROOT_PASSWORD": ROOT_PASSWORD}):
            self.assertIn("drumlin import --from-s3", self.refusal(directory, **variables))
        self.assertEqual(os.listdir(directory), [".minio.sys"])


class Habits(WorldTest):
    """Of any node."""

    TLS = False

    def publish(self, world: World, bucket: str, key: str, **more: object) -> None:
        s3 = world.s3()
        s3.create_bucket(Bucket=bucket)
        s3.put_object(Bucket=bucket, Key=key, Body=bucket.encode())
        s3.put_bucket_policy(Bucket=bucket, Policy=public_policy(bucket, **more))

    def test_administration_through_the_s3_port_can_be_turned_off(self) -> None:
        with World(1, {"auth.admin_on_s3_port": "false"}, tls=False) as world:
            url, keys = world.nodes[0].s3, world.cluster.keys
            mc = Mc(pathlib.Path(world.directory) / "mc")
            mc.alias("d", url, keys["access_key"], keys["secret_key"])
            self.assertIn("auth.admin_on_s3_port", mc.run("admin", "user", "add", "d", "ann", "12345678").stderr)
            iam = new_client("iam", endpoint_url=url, region_name="us-east-1", aws_access_key_id=keys["access_key"],
                             aws_secret_access_key=keys["secret_key"])
            self.assert_error("AccessDenied", 403, iam.create_user, UserName="ann")
            self.assertEqual(call_api(world, "GET", "/v1/users/ann")[0], 404)

    def test_policies_in_minios_style_cover_only_their_bucket(self) -> None:
        port = self.world.nodes[0].s3_port
        self.publish(self.world, "open", "a/b")
        self.s3.create_bucket(Bucket="open-not")
        self.assertEqual([ask(port, path)[0] for path in ("/open", "/open/a/b", "/open-not")], [200, 200, 403])
        self.assertEqual(call_api(self.world, "PUT", "/v1/policies/styled", public_policy("open").encode())[0], 204)

    def test_forwarded_headers_count_only_from_a_listed_proxy(self) -> None:
        condition = {"IpAddress": {"aws:SourceIp": "192.0.2.0/24"}, "Bool": {"aws:SecureTransport": "true"}}
        claims = [{"X-Forwarded-For": "192.0.2.7", "X-Forwarded-Proto": "https"},
                  {"X-Forwarded-For": "192.0.2.7, 198.51.100.1", "X-Forwarded-Proto": "https"},
                  {"X-Forwarded-For": "192.0.2.7", "X-Forwarded-Proto": "http"}]
        for proxies, expected, logged in (("127.0.0.0/8", [200, 403, 403], "198.51.100.1"),
                                          ("10.0.0.1", [403] * 3, "127.0.0.1")):
            with World(1, {"server.trusted_proxies": proxies, "audit.file": "audit.log"}, tls=False) as world:
                self.publish(world, "inner", "key", Condition=condition)
                self.assertEqual([ask(world.nodes[0].s3_port, "/inner/key", each)[0] for each in claims], expected)
                self.assertEqual(ask(world.nodes[0].s3_port + 1, "/v1/users", claims[1])[0], 401)
                world.cluster.stop()
                log = next(pathlib.Path(world.directory).rglob("audit.log")).read_text()
                lines = [json.loads(line) for line in log.splitlines()]
                self.assertEqual([line["address"] for line in lines if line["resource"] == "/v1/users"], [logged])

    def test_a_host_gets_the_website_of_its_bucket_but_hides_no_other_bucket(self) -> None:
        port, host = self.world.nodes[0].s3_port, {"Host": "WWW.example.com:9000"}
        self.publish(self.world, "www.example.com", "index.html")
        self.publish(self.world, "other", "key")
        self.assertEqual(ask(port, "/", host)[0], 403)
        self.s3.put_bucket_website(Bucket="www.example.com", WebsiteConfiguration=WEBSITE)
        for path in ("/", "/index.html"):
            self.assertEqual(ask(port, path, host)[:2], (200, b"www.example.com"))
        self.assertEqual(ask(port, "/other/key", host)[1], b"other")
        signed = self.world.signed("GET", "/", headers=host)
        self.assertIn(b"ListAllMyBucketsResult", ask(port, "/", {**signed, **host})[1])

    def test_with_a_known_endpoint_the_whole_host_is_the_website(self) -> None:
        with World(1, {"server.s3_url": "https://s3.example.com"}, tls=False) as world:
            self.publish(world, "other", "key")
            for bucket, shown in (("www.example.com", b"www.example.com"), ("s3.example.com", b"other")):
                self.publish(world, bucket, "other/key")
                world.s3().put_bucket_website(Bucket=bucket, WebsiteConfiguration=WEBSITE)
                self.assertEqual(ask(world.nodes[0].s3_port, "/other/key", {"Host": bucket})[1], shown)


if __name__ == "__main__":
    skip_without(MC)
    unittest.main()

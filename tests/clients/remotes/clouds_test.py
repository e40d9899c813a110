"""Tiers, replication and imports with the habits of other S3 servers, and over a real network's links.

Garage and MinIO are the real programs. The clouds are tests/clients/support/stand_in_s3.py.
"""

import gzip
import hashlib
import io
import json
import os
import pathlib
import random
import subprocess
import sys
import time
import typing
import unittest
import unittest.mock

import boto3.s3.transfer
import botocore.config
from support.api import call_api
from support.distant_link import DistantLink
from support.minio import skip_without
from support.remotes import FULL_SIZE, MIB, Broker, Client, WithRemotes, keys_in, read, versioned_bucket, wait_for
from support.stand_in_s3 import ACCESS_KEY, SECRET_KEY, Request, StandIn
from support.world import ROOT, World, new_client

GARAGE = os.path.join(ROOT, "build", "venv", "garage", "bin", "garage")
AWS = os.path.join(ROOT, "build", "venv", "bin", "aws")
SETTINGS = {"lifecycle.day_ms": "1000", "tiers.delete_delay_ms": "1000", "timers.reader_patience_ms": "100",
            "timers.leftovers_ms": "200", "cluster.shards": "1"}
KEYS = (f"--access-key={ACCESS_KEY}", f"--secret-key={SECRET_KEY}")
ROLE = "arn:aws:iam::123456789012:role/tiers"


def content(size: int = 2 * MIB + 17) -> bytes:
    return random.Random(size).randbytes(size)


class WithClouds(WithRemotes):
    def stand_in(self, **habits: typing.Any) -> StandIn:
        return self.enterContext(StandIn(**habits))

    def add_tier(self, url: str, *flags: str, code: int = 0) -> str:
        return self.drumlin("admin", "tier", "add", "COLD", f"{url}/cold", *(flags or KEYS), code=code)

    def upload(self, bucket: str, key: str, body: bytes, part_bytes: int = 8 * MIB, **more: str) -> None:
        config = boto3.s3.transfer.TransferConfig(multipart_chunksize=part_bytes, multipart_threshold=part_bytes + 1)
        self.s3.upload_fileobj(io.BytesIO(body), bucket, key, more, Config=config)

    def move(self, bodies: int, **objects: bytes) -> None:
        self.s3.create_bucket(Bucket="data")
        for key, body in objects.items():
            self.upload("data", key, body)
        self.s3.put_bucket_lifecycle_configuration(Bucket="data", LifecycleConfiguration={"Rules": [
            {"Status": "Enabled", "Filter": {}, "Transitions": [{"Days": 0, "StorageClass": "COLD"}]}]})
        wait_for("all are moved", lambda: self.remote("COLD").get("tier", {}).get("bodies") == bodies)
        local = pathlib.Path(self.world.nodes[0].data, "large")
        wait_for("the local copies go", lambda: not list(local.glob("*/*")))

    def move_and_read(self) -> None:
        self.move(1, k=content())
        self.assertTrue(read(self.s3, "data", "k") == content())

    def replicate(self, url: str, *flags: str) -> str:
        said = self.drumlin("admin", "remote", "add", "far", f"{url}/copies", *(flags or KEYS))
        versioned_bucket(self.s3, "source")
        mc_rule = ("<ReplicationConfiguration><Rule><Status>Enabled</Status><DeleteReplication><Status>Enabled</Status>"
                   "</DeleteReplication><Destination><Bucket>arn:aws:s3:::far</Bucket></Destination></Rule>"
                   "</ReplicationConfiguration>")
        self.assertEqual(call_api(self.world, "PUT", "/v1/s3/source?replication", mc_rule.encode())[0], 200)
        return said

    def await_status(self, key: str, status: str = "COMPLETED") -> None:
        wait_for(f"{key} is {status}",
                 lambda: self.s3.head_object(Bucket="source", Key=key).get("ReplicationStatus") == status)

    def check_that_older_versions_leave_the_copy_alone(self, copy: typing.Callable[[], bytes | None]) -> None:
        older = self.s3.put_object(Bucket="source", Key="k", Body=b"old")["VersionId"]
        self.await_status("k")
        self.s3.put_object(Bucket="source", Key="k", Body=b"new")
        self.await_status("k")
        self.s3.delete_object(Bucket="source", Key="k", VersionId=older)
        self.await_delivery("far")
        self.assertEqual((copy(), self.remote("far")["failed"]), (b"new", 0))

    def import_from(self, url: str, **variables: str) -> str:
        keys = {"AWS_ACCESS_KEY_ID": ACCESS_KEY, "AWS_SECRET_ACCESS_KEY": SECRET_KEY, "NO_PROXY": "", "no_proxy": ""}
        with unittest.mock.patch.dict(os.environ, keys | variables):
            return self.drumlin("import", "--from-s3", url, "--bucket", "theirs", "--state",
                                os.path.join(self.world.directory, "state"))


class Abilities(WithClouds):
    def setUp(self) -> None:
        self.start(settings=SETTINGS)

    def test_a_tier_that_gives_version_ids_but_keeps_no_versions(self) -> None:
        cloud = self.stand_in(versions="ids_only", region="auto")
        self.assertIn("keeps no versions", self.add_tier(cloud.url))
        self.assertEqual(self.remote("COLD")["abilities"], {
            "region": "auto", "virtual_hosts": False, "writes": True, "verifies_md5": True, "versions": "ids_only"})
        self.move_and_read()
        self.s3.delete_object(Bucket="data", Key="k")
        wait_for("the tier is empty", lambda: not cloud.objects)

    def test_a_tier_that_keeps_versions_is_emptied_by_their_ids(self) -> None:
        cloud = self.stand_in(versions="kept")
        self.assertIn("keeps versions", self.add_tier(cloud.url))
        self.assertEqual((cloud.objects, cloud.uploads), ({}, {}))
        self.drumlin("admin", "tier", "remove", "COLD")
        self.add_tier(cloud.url, *KEYS, "--no-check")
        self.assertNotIn("abilities", self.remote("COLD"))
        self.move_and_read()
        self.s3.delete_object(Bucket="data", Key="k")
        wait_for("the tier is empty", lambda: not cloud.objects)
        self.drumlin("admin", "tier", "check", "COLD")
        self.assertEqual(self.remote("COLD")["abilities"]["versions"], "kept")

    def test_a_tier_whose_versions_cannot_be_deleted_is_refused(self) -> None:
        cloud = self.stand_in(versions="kept", locks_versions=True)
        self.assertIn("s3:DeleteObjectVersion", self.add_tier(cloud.url, *KEYS, code=1))

    def test_checksums_prove_an_upload_and_listings_check_it(self) -> None:
        cloud = self.stand_in(hides_md5=True)
        self.add_tier(cloud.url)
        self.move(12, **{f"k{number}": content() for number in range(12)})
        self.assertLess(cloud.sent_bytes, 1000)
        cloud.requests.clear()
        wait_for("three checks", lambda: sum("start-after" in each.query for each in cloud.requests) >= 3)
        self.assertLessEqual(sum(bool(each.key) for each in cloud.requests), 4)
        del cloud.objects[max(cloud.objects)]
        wait_for("the loss is found", lambda: self.remote("COLD").get("failed") == 1)

    def test_an_upload_that_nothing_proves_is_read_back(self) -> None:
        cloud = self.stand_in(hides_md5=True, verifies_md5=False)
        self.assertIn("verifies no checksums", self.add_tier(cloud.url))
        self.move(1, k=content())
        self.assertGreaterEqual(cloud.sent_bytes, len(content()))

    def test_tags_can_be_left_out(self) -> None:
        cloud = self.stand_in(refuses_tags=True, versions="kept")
        self.assertIn("remote set far --no-tags", self.replicate(cloud.url))
        self.assertEqual(cloud.objects, {})
        self.s3.put_object(Bucket="source", Key="k", Body=b"tagged", Tagging="a=b")
        self.await_status("k", "FAILED")
        wait_for("the error says how", lambda: "--no-tags" in self.remote("far").get("error", ""))
        self.drumlin("admin", "remote", "set", "far", "--no-tags")
        self.await_status("k")
        self.s3.put_object_tagging(Bucket="source", Key="k", Tagging={"TagSet": [{"Key": "a", "Value": "c"}]})
        self.await_status("k")
        self.assertEqual(cloud.content("k"), b"tagged")

    def test_a_destination_that_refuses_version_ids(self) -> None:
        cloud = self.stand_in(versions="ids_only")
        self.replicate(cloud.url)
        cloud.habits.slows_down = lambda request: request.method == "PUT"
        self.assertIn("could not be written", self.drumlin("admin", "remote", "check", "far"))
        cloud.habits.slows_down = lambda request: False
        self.check_that_older_versions_leave_the_copy_alone(lambda: cloud.content("k"))

    def test_an_import_gets_the_stored_bytes_of_a_compressed_object(self) -> None:
        cloud, packed = self.stand_in(decompresses=True), gzip.compress(b"text " * 1000)
        cloud.add("page", packed, hashlib.md5(packed).hexdigest(), {"content-encoding": "gzip"})
        self.import_from(cloud.url)
        got = self.s3.get_object(Bucket="theirs", Key="page")
        self.assertEqual((got["ContentEncoding"], got["Body"].read()), ("gzip", packed))


class Addresses(WithClouds):
    def test_a_session_token_and_a_bucket_in_another_region(self) -> None:
        self.start(settings=SETTINGS)
        token = "t" * 2000
        regional = self.stand_in(region="eu-west-1", session_token=token)
        first = self.stand_in(moved_to=regional)
        variables = {"AWS_ACCESS_KEY_ID": ACCESS_KEY, "AWS_SECRET_ACCESS_KEY": SECRET_KEY, "AWS_SESSION_TOKEN": token}
        with unittest.mock.patch.dict(os.environ, variables):
            said = self.drumlin("admin", "tier", "add", "COLD", f"{first.url}/cold")
        self.assertIn("region eu-west-1", said)
        self.assertIn("temporary", said)
        self.drumlin("admin", "tier", "set", "COLD", "--bytes-per-s", "100MiB")
        self.move_and_read()
        self.assertNotIn(token, json.dumps(self.remote("COLD")) + self.world.nodes[0].log_tail(1000))
        self.import_from(first.url, AWS_SESSION_TOKEN=token)

    def test_a_role_is_assumed_again_with_the_current_token(self) -> None:
        cloud = self.stand_in(session_token="none works", key_seconds=2)
        self.start(settings=SETTINGS)
        self.assertIn("remotes.web_identity_token_file", self.add_tier(cloud.url, "--role", ROLE, code=1))
        file = pathlib.Path(self.world.directory, "token")
        file.write_text("first\n")
        variables = {"AWS_WEB_IDENTITY_TOKEN_FILE": str(file), "AWS_ENDPOINT_URL_STS": cloud.url}
        with unittest.mock.patch.dict(os.environ, variables):
            self.kill_and_start(self.world.nodes[0])
        self.assertIn("AccessDenied", self.add_tier(cloud.url, "--role", ROLE + "2", code=1))
        self.add_tier(cloud.url, "--role", ROLE)
        self.move_and_read()
        file.write_text("second")
        wait_for("the new token is used", lambda: "second" in cloud.web_tokens)
        cloud.role_tokens.update(dict.fromkeys(cloud.role_tokens, 0))
        self.assertTrue(read(self.world.s3(retries=1), "data", "k") == content())
        self.assertEqual(set(cloud.web_tokens), {"first", "second"})
        self.import_from(cloud.url, **variables, AWS_ROLE_ARN=ROLE, AWS_ACCESS_KEY_ID="")

    def test_virtual_hosts_through_a_proxy_without_tls(self) -> None:
        cloud = self.stand_in(domain="s3.cloud.test")
        self.start(settings=SETTINGS | {"remotes.proxy": cloud.url})
        self.assertIn("bucket in the host name", self.add_tier("http://s3.cloud.test"))
        cloud.requests.clear()
        self.move_and_read()
        self.assertEqual({each.host for each in cloud.requests}, {"cold.s3.cloud.test"})
        self.drumlin("admin", "tier", "add", "OWN", "http://own.s3.cloud.test", "--bucket", "own", *KEYS)
        self.import_from("http://s3.cloud.test", http_proxy=cloud.url)
        self.assertEqual(len(keys_in(self.s3, "theirs")), 1)

    def test_an_untried_address_of_the_bucket_itself_gets_the_right_keys(self) -> None:
        cloud = self.stand_in(domain="s3.cloud.test")
        self.start(settings=SETTINGS | {"remotes.proxy": cloud.url})
        self.replicate("http://copies.s3.cloud.test", *KEYS, "--no-check")
        self.s3.put_object(Bucket="source", Key="copy", Body=b"bytes")
        self.await_status("copy")
        self.assertEqual(list(cloud.objects), ["copy"])
        self.add_tier("http://cold.s3.cloud.test", *KEYS, "--no-check")
        self.drumlin("admin", "tier", "set", "COLD", "--bytes-per-s", "100MiB/s", "--no-check")
        self.move_and_read()
        self.kill_and_start(self.world.nodes[0])
        self.assertTrue(read(self.s3, "data", "k") == content())
        self.assertFalse([key for key in cloud.objects if key.startswith("cold/")])

    def test_tls_runs_through_a_tunnel(self) -> None:
        other = self.enterContext(World(1, {"cluster.shards": "1"}, tls=True))
        other.s3().create_bucket(Bucket="cold")
        port = int(other.nodes[0].s3.rpartition(":")[2])
        proxy = self.enterContext(DistantLink(port, tunnels=True))
        self.start(settings=SETTINGS | {"remotes.proxy": proxy.url.replace("//", "//user:word@"),
                                        "notifications.ca_file": other.cluster.ca})
        self.add("tier", "COLD", other, "cold")
        self.move_and_read()
        self.assertGreater(proxy.received, len(content()))
        self.assertRegex(proxy.connects[0], f"(?s)^CONNECT 127.0.0.1:{port} .*Basic dXNlcjp3b3Jk")


class Links(WithClouds):
    def start_behind_link(self, **settings: str) -> DistantLink:
        self.start(settings=SETTINGS | {"tiers.check_days": "365"} | settings)
        link = self.enterContext(DistantLink(self.stand_in().server.server_port))
        self.add_tier(link.url)
        return link

    def test_aws_cp_reads_a_tier_behind_a_slow_link(self) -> None:
        """In both sizes, a request for 8 MiB takes several times as long as a client's request may."""
        size, rate, timeout = (200 * MIB, 10_000_000, "10000") if FULL_SIZE else (32 * MIB, 50_000_000, "1500")
        link = self.start_behind_link(**{"limits.request_timeout_ms": timeout})
        body = content(size)
        self.s3.create_bucket(Bucket="data")
        # The chunks of an encrypted object do not end where the client's ranges do.
        self.upload("data", "sealed", body, size, ServerSideEncryption="AES256")
        self.move(1 + size // (8 * MIB), parts=body)
        link.bits_per_second, link.delay = rate, 0.05
        for key in ("parts", "sealed"):
            file, link.received, began = pathlib.Path(self.world.directory, key), 0, time.monotonic()
            subprocess.run([AWS, "s3", "cp", "--quiet", f"s3://data/{key}", file], check=True, timeout=500,
                           env=self.world.environment() | {"AWS_MAX_ATTEMPTS": "1"})
            took = time.monotonic() - began
            print(f"{key}: {link.received / size:.3f} times the bytes in {took:.0f} s", file=sys.stderr)
            self.assertTrue(file.read_bytes() == body)
            self.assertLess(link.received, 1.1 * size)

    def test_a_read_outlasts_dropped_and_broken_connections(self) -> None:
        link, once = self.start_behind_link(), self.world.s3(retries=1)
        self.move_and_read()
        link.forget_connections()
        self.assertTrue(read(once, "data", "k") == content())
        link.cut_after, link.received = 300_000, 0
        self.assertTrue(read(once, "data", "k") == content())
        self.assertLess(link.received, 1.1 * len(content()))

    def test_a_second_of_slow_down_repeats_one_part(self) -> None:
        self.start(settings=SETTINGS)
        began: list[float] = []

        def slows_down(request: Request) -> bool:
            if request.query.get("partNumber") == "3":
                began.append(time.monotonic())
            return bool(began) and time.monotonic() < began[0] + 1

        cloud = self.stand_in(versions="kept", slows_down=slows_down)
        self.replicate(cloud.url)
        self.upload("source", "k", content(30 * MIB), 5 * MIB)
        self.await_status("k")
        parts = [each.query["partNumber"] for each in cloud.requests if "partNumber" in each.query]
        self.assertEqual([each for each in parts if each != "3"], list("12456"))
        self.assertTrue(cloud.content("k") == content(30 * MIB) and not cloud.uploads)

    def test_a_tenth_of_all_requests_gets_slow_down(self) -> None:
        self.start(settings=SETTINGS | {"cluster.shards": "8"})
        draws = random.Random(1)
        cloud = self.stand_in(versions="kept")
        self.replicate(cloud.url)
        cloud.habits.slows_down = lambda request: draws.random() < 0.1
        large = 32 if FULL_SIZE else 6
        sizes = {f"large{n}": 25 * MIB for n in range(large)} | {f"small{n}": MIB for n in range(5 * large)}
        for key, size in sizes.items():
            self.upload("source", key, bytes(size), 5 * MIB)
        self.await_delivery("far")
        sent = sum(len(each.body) for each in cloud.requests) / sum(sizes.values())
        print(f"{sent:.3f} times the bytes", file=sys.stderr)
        self.assertEqual({key: len(cloud.content(key) or b"") for key in cloud.objects}, sizes)
        self.assertEqual(cloud.uploads, {})
        # How often a large part is refused is chance. That nothing else is sent twice is not.
        accepted = {(each.key, each.query.get("uploadId")) for each in cloud.requests if "partNumber" in each.query}
        self.assertEqual(len(accepted), large)
        self.assertTrue(sent <= 1.25 or not FULL_SIZE)
        self.assertEqual({len(each) for each in cloud.objects.values()}, {1})


class Garage(Broker):
    def __init__(self) -> None:
        super().__init__()
        self.url = f"http://127.0.0.1:{self.port}"
        self.keys = ("GK" + "1" * 24, "2" * 64)
        config = self.directory / "garage.toml"
        config.write_text(f"""metadata_dir = "{self.directory}/meta"
data_dir = "{self.directory}/data"
db_engine = "sqlite"
replication_factor = 1
rpc_bind_addr = "127.0.0.1:{self.port + 1}"
rpc_public_addr = "127.0.0.1:{self.port + 1}"
rpc_secret = "{"3" * 64}"
[s3_api]
s3_region = "garage"
api_bind_addr = "127.0.0.1:{self.port}"
""")
        self.command = [GARAGE, "-c", str(config), "server"]

    def run(self, *arguments: str) -> str:
        return subprocess.run([*self.command[:-1], *arguments], capture_output=True, text=True, timeout=60,
                              check=True).stdout

    def set_up(self, bucket: str) -> Client:
        self.run("layout", "assign", "-z", "here", "-c", "1G", self.run("node", "id", "-q").partition("@")[0])
        self.run("layout", "apply", "--version", "1")
        self.run("key", "import", "--yes", *self.keys)
        self.run("bucket", "create", bucket)
        self.run("bucket", "allow", "--read", "--write", bucket, "--key", self.keys[0])
        return new_client("s3", endpoint_url=self.url, aws_access_key_id=self.keys[0], region_name="garage",
                          aws_secret_access_key=self.keys[1], config=botocore.config.Config(proxies={}))


class RealGarage(WithClouds):
    def setUp(self) -> None:
        self.start(settings=SETTINGS)
        self.garage = self.enterContext(Garage())
        self.keys = (f"--access-key={self.garage.keys[0]}", f"--secret-key={self.garage.keys[1]}")

    def test_as_a_tier(self) -> None:
        theirs = self.garage.set_up("cold")
        self.assertIn("region garage", self.add_tier(self.garage.url, *self.keys))
        self.assertEqual(self.remote("COLD")["abilities"]["versions"], "ids_only")
        self.s3.create_bucket(Bucket="data")
        self.upload("data", "k", content(17 * MIB), 17 * MIB)
        self.move(1)
        self.assertTrue(read(self.s3, "data", "k") == content(17 * MIB))
        self.s3.delete_object(Bucket="data", Key="k")
        wait_for("the tier is empty", lambda: not keys_in(theirs, "cold"))

    def test_as_a_destination(self) -> None:
        theirs = self.garage.set_up("copies")
        self.assertIn("--no-tags", self.replicate(self.garage.url, *self.keys))
        self.check_that_older_versions_leave_the_copy_alone(lambda: read(theirs, "copies", "k"))

    def test_as_a_destination_that_was_never_tried(self) -> None:
        theirs = self.garage.set_up("copies")
        self.replicate(self.garage.url, *self.keys, "--no-check")
        self.check_that_older_versions_leave_the_copy_alone(lambda: read(theirs, "copies", "k"))


if __name__ == "__main__":
    if any(each.startswith("RealGarage") for each in sys.argv):
        skip_without(GARAGE)
    unittest.main()

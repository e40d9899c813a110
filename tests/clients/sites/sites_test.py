"""A standby site, as docs/SITES.md describes it: two real clusters, and a link with a round trip of 50 ms."""

import base64
import datetime
import http.client
import http.server
import itertools
import json
import os
import pathlib
import shutil
import tempfile
import threading
import time
import typing
import unittest

import botocore.config
from support.api import Json, call_api, eventually
from support.sites import WithSites, content, now, two_sites
from support.world import REGION, World, new_client

MIB = 1 << 20


def contents_of(world: World) -> Json:
    """All versions of all buckets, with their bytes and headers."""
    s3, out = world.s3(), {}
    for bucket in s3.list_buckets()["Buckets"]:
        listing = s3.list_object_versions(Bucket=bucket["Name"])
        out[bucket["Name"]] = [bucket, listing.get("DeleteMarkers")]
        for version in listing.get("Versions", []):
            got = s3.get_object(Bucket=bucket["Name"], Key=version["Key"], VersionId=version["VersionId"])
            del got["ResponseMetadata"]
            out[bucket["Name"]].append({**version, **got, "Body": hash(got["Body"].read())})
    return out


def write_many_kinds(world: World, bucket: str) -> None:
    s3 = world.s3()
    s3.create_bucket(Bucket=bucket, ObjectLockEnabledForBucket=True)
    for key, size in (("empty", 0), ("small ü", 100), ("small ü", 5000), ("large", 9 * MIB)):
        s3.put_object(Bucket=bucket, Key=key, Body=content(bucket + key, size), Metadata={"a": "b"}, Tagging="t=1")
    s3.put_object(Bucket=bucket, Key="sealed", Body=content(bucket, 3 * MIB), ServerSideEncryption="AES256")
    s3.put_object(Bucket=bucket, Key="held", Body=b"x", ObjectLockLegalHoldStatus="ON")
    s3.copy_object(Bucket=bucket, Key="copy", CopySource=f"{bucket}/large")
    s3.delete_object(Bucket=bucket, Key="large")
    for offset in (0, 7):
        s3.put_object(Bucket=bucket, Key="log", Body=b"a line\n", WriteOffsetBytes=offset)
    upload = {"Bucket": bucket, "Key": "parts"}
    upload["UploadId"] = s3.create_multipart_upload(**upload, ServerSideEncryption="AES256")["UploadId"]
    parts = [{"PartNumber": number,
              "ETag": s3.upload_part(**upload, PartNumber=number, Body=content(number, size))["ETag"]}
             for number, size in ((1, 5 * MIB), (3, 1000))]
    s3.complete_multipart_upload(**upload, MultipartUpload={"Parts": parts})


class Copy(WithSites):
    def test_everything_arrives_over_tls(self) -> None:
        key_file = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()), "keys")
        key_file.write_bytes(b"first " + base64.b64encode(bytes(32)))
        key_file.chmod(0o600)
        self.start((3, 1), {"encryption.key_file": str(key_file)}, tls=True, of_second={"storage.kv": "rocksdb"})
        write_many_kinds(self.first, "before")
        self.api(self.first, 201, "POST", "/v1/users", {"name": "alice"})
        key = self.api(self.first, 201, "POST", "/v1/users/alice/keys", {})
        self.assertIn("standby of https://", self.follow(self.second))
        write_many_kinds(self.first, "after")
        self.api(self.first, 201, "PUT", "/v1/kv/settings")
        self.api(self.first, 204, "PUT", "/v1/kv/settings/color?ttl=1h", b"blue")
        alice = [new_client("s3", endpoint_url=world.nodes[0].s3, region_name=REGION, verify=world.cluster.ca,
                            aws_access_key_id=key["access_key"], aws_secret_access_key=key["secret_key"],
                            config=botocore.config.Config(s3={"addressing_style": "path"}))
                 for world in (self.first, self.second)]
        alice[0].create_bucket(Bucket="hers")
        alice[0].put_object(Bucket="hers", Key="k", Body=b"v")
        written = now()
        self.catch_up(self.second)
        self.assertEqual(contents_of(self.second), contents_of(self.first))
        for target in ("/v1/kv/settings?values=true", "/v1/users", "/v1/buckets"):
            self.assertEqual(self.api(self.second, 200, "GET", target), self.api(self.first, 200, "GET", target))
        answer = alice[1].get_object(Bucket="hers", Key="k")["ResponseMetadata"]["HTTPHeaders"]
        self.assertTrue(written < datetime.datetime.fromisoformat(answer["x-drumlin-as-of"]) < now())
        answer = alice[0].get_object(Bucket="hers", Key="k")["ResponseMetadata"]["HTTPHeaders"]
        self.assertNotIn("x-drumlin-as-of", answer)
        self.assert_no_differences(self.second)
        self.api(self.first, 204, "POST", f"/v1/keys/{key['access_key']}/disable")
        self.catch_up(self.second)
        eventually(lambda: call_api(self.second, "GET", "/v1/kv", key=(key["access_key"], key["secret_key"]))[0] == 401)

    def test_status_doctor_and_metrics(self) -> None:
        self.start()
        self.assertEqual(self.site(self.first, "status"), "this cluster has no second site\n")
        self.follow(self.second)
        for world in (self.first, self.second):
            eventually(lambda world=world: self.status(world).get("waiting_bytes") == 0)  # type: ignore[misc]
            self.assertRegex(self.site(world, "status"), r"lag: \d\.\d s\nwaiting: 0 .*\nroom in the feed: 256")
            self.assertIn("lag: ", self.succeeded(self.drumlin(world, "admin", "doctor")))
        self.sites.link.cut()
        self.first.s3().create_bucket(Bucket="waits")
        self.first.s3().put_object(Bucket="waits", Key="k", Body=bytes(MIB))

        def gauge(name: str) -> float:
            lines = call_api(self.first, "GET", "/metrics")[1].decode().splitlines()
            return next((float(line.split()[-1]) for line in lines if line.startswith(name)), -1)

        eventually(lambda: gauge("drumlin_site_waiting_bytes") >= MIB and gauge("drumlin_site_lag_seconds") > 2)
        self.assertTrue(255 * MIB < gauge("drumlin_site_feed_room_bytes") < 256 * MIB)
        self.assertIn("PROBLEM: http://127.0.0.1", self.site(self.second, "status"))

    def test_appended_versions_share_their_parts(self) -> None:
        self.start()
        s3, size = self.first.s3(), 256 << 10
        s3.create_bucket(Bucket="logs")
        s3.put_bucket_versioning(Bucket="logs", VersioningConfiguration={"Status": "Enabled"})
        for number in range(40):
            s3.put_object(Bucket="logs", Key="log", Body=content(number, size), WriteOffsetBytes=number * size)
        self.follow(self.second)
        self.assertLess(self.sites.link.bytes, 1.2 * 40 * size)
        self.assertEqual(contents_of(self.second), contents_of(self.first))

    def test_an_index_that_was_declared_again_is_built_again(self) -> None:
        self.start()
        index = "/v1/indexes/n?namespace=keys"
        self.api(self.first, 201, "PUT", "/v1/kv/keys")
        call_api(self.first, "PUT", index + "&field=json:/n")
        self.follow(self.second)
        self.second.nodes[0].kill()
        call_api(self.first, "DELETE", index)
        self.api(self.first, 204, "PUT", "/v1/kv/keys/k", {"n": "found"})
        call_api(self.first, "PUT", index + "&field=json:/n")
        self.second.cluster.start()
        self.catch_up(self.second)
        eventually(lambda: b"found" in call_api(self.second, "GET", "/v1/search?namespace=keys&order=n")[1])

    def test_another_key_ring_is_noticed(self) -> None:
        self.start()
        self.follow(self.second)
        key_file = pathlib.Path(self.first.directory, "keys")
        key_file.write_bytes(b"new " + base64.b64encode(bytes(32)))
        key_file.chmod(0o600)
        self.first.cluster.stop()
        self.first.cluster.settings["encryption.key_file"] = str(key_file)
        self.first.cluster.start()
        eventually(lambda: "site_keys_differ" in self.conditions(self.second))
        self.refused(two_sites.command(self.second.cluster, "switch"), "encryption.key_file")

    def test_budget(self) -> None:
        self.start()
        self.first.s3().create_bucket(Bucket="data")
        for number in range(8):
            self.first.s3().put_object(Bucket="data", Key=str(number), Body=content(number, 4 * MIB))
        began = time.monotonic()
        self.follow(self.second, "--bytes-per-s", "1MiB", "--no-wait")
        self.assert_s3_error("ServiceUnavailable", self.second.s3(retries=1).list_objects_v2, Bucket="data")
        self.refused(two_sites.command(self.second.cluster, "promote"), "no complete copy")
        eventually(lambda: "site_filling" in self.conditions(self.second))
        time.sleep(3)
        self.assertLess(self.sites.link.bytes, (time.monotonic() - began + 6) * MIB)
        self.follow(self.second, "--bytes-per-s", "0")
        self.assertEqual(contents_of(self.second), contents_of(self.first))


class Refusals(WithSites):
    def test_a_standby_names_its_primary(self) -> None:
        self.start()
        self.first.s3().create_bucket(Bucket="data")
        self.first.s3().put_object(Bucket="data", Key="k", Body=b"v")
        self.api(self.first, 201, "PUT", "/v1/kv/settings")
        self.follow(self.second)
        s3, primary = self.second.s3(), self.sites.urls(self.first.cluster)[0]
        for call, parameters in (
                (s3.put_object, {"Key": "k"}), (s3.put_object, {"Key": "k", "Body": bytes(9 * MIB)}),
                (s3.delete_object, {"Key": "k"}), (s3.create_multipart_upload, {"Key": "k"}), (s3.delete_bucket, {}),
                (s3.copy_object, {"Key": "c", "CopySource": "data/k"}), (s3.delete_bucket_tagging, {}),
                (s3.put_bucket_versioning, {"VersioningConfiguration": {"Status": "Enabled"}})):
            self.assertIn(primary, self.assert_s3_error("SiteIsReadOnly", call, Bucket="data", **parameters))
        self.assert_s3_error("SiteIsReadOnly", s3.create_bucket, Bucket="other")
        for method, target, body in (
                ("PUT", "/v1/kv/settings/k", b"v"), ("PUT", "/v1/kv/other", None),
                ("POST", "/v1/users", {"name": "bob"}),
                ("POST", "/v1/batch", {"namespace": "settings", "operations": [{"key": "k", "value": "v"}]}),
                ("POST", "/v1/transactions", {"namespace": "settings", "writes": [{"key": "k", "add": 1}]}),
                ("PUT", "/v1/quotas?bucket=data&bytes=1", None), ("PUT", "/v1/indexes/i?bucket=data&field=size", None),
                ("PUT", "/v1/consumers/g?bucket=data", None), ("GET", "/v1/changes?bucket=data", None)):
            self.assertIn(primary, self.api(self.second, 403, method, target, body)["message"], target)
        iam = new_client("iam", endpoint_url=self.second.nodes[0].s3, region_name=REGION,
                         aws_access_key_id=self.second.cluster.keys["access_key"],
                         aws_secret_access_key=self.second.cluster.keys["secret_key"])
        self.assertIn(primary, self.assert_s3_error("SiteIsReadOnly", iam.create_user, UserName="bob"))
        self.refused(self.drumlin(self.second, "backup", os.path.join(self.second.directory, "backup")), primary)
        for task in ("switch", "promote", "verify"):
            self.refused(two_sites.command(self.first.cluster, task), "is for a standby")
        self.refused(two_sites.command(self.second.cluster, "lost"), "former primary")
        self.refused(self.sites.follow(self.first.cluster), "no primary")
        self.assert_no_differences(self.second)

    def test_what_cannot_follow_keeps_its_data(self) -> None:
        self.start(of_second={"cluster.shards": "8"})
        self.refused(self.sites.follow(self.second.cluster), "same cluster.shards")
        own = self.second.nodes[0]
        self.refused(two_sites.command(self.second.cluster, "follow", own.api), "the cluster itself")
        self.refused(two_sites.command(self.second.cluster, "follow", self.first.nodes[0].s3), "API port")
        self.refused(two_sites.command(self.second.cluster, "follow", "http://primary.invalid:9001"), "--plain-http")
        with World(1, {"cluster.shards": "8"}) as stranger:
            self.refused(two_sites.command(self.second.cluster, "follow", stranger.nodes[0].api), "same root secret")
        self.second.s3().create_bucket(Bucket="mine")
        self.refused(self.sites.follow(self.second.cluster), "empty cluster")
        self.second.s3().put_object(Bucket="mine", Key="k", Body=b"v")
        self.assertEqual([self.status(world)["role"] for world in (self.first, self.second)], ["none", "none"])

    def test_a_primary_that_cannot_reach_its_standby_says_so(self) -> None:
        self.start()
        (primary,), itself = self.sites.urls(self.first.cluster), self.first.nodes[0].api
        self.refused(two_sites.command(self.second.cluster, "follow", primary, "--own-url", primary), "--own-url")
        self.site(self.second, "follow", primary, "--own-url", itself)
        eventually(lambda: "site_no_way_back" in self.conditions(self.first))
        self.refused(two_sites.command(self.second.cluster, "switch"), "this is not the standby")
        self.follow(self.second)
        self.site(self.second, "switch")

    def test_only_the_other_site_uses_the_link(self) -> None:
        self.start()
        self.follow(self.second)
        for body in (b"", b"\x00" * 100):
            self.api(self.first, 403, "POST", "/v1/site/link", body)
        self.api(self.first, 201, "POST", "/v1/users", {"name": "alice"})
        key = self.api(self.first, 201, "POST", "/v1/users/alice/keys", {})
        self.catch_up(self.second)
        for method, route in (("GET", ""), ("GET", "/lost"), ("POST", "/promote"), ("POST", "/detach")):
            status, _ = call_api(self.second, method, "/v1/site" + route, key=(key["access_key"], key["secret_key"]))
            self.assertEqual(status, 401)


class Writers:
    """Writes numbered keys to whichever site takes them, and notes each acknowledgement."""

    def __init__(self, worlds: list[World]) -> None:
        self.worlds = worlds
        self.acknowledged: list[tuple[float, str]] = []
        self.stopped = threading.Event()
        self.threads = [threading.Thread(target=self.write, args=(number,)) for number in range(4)]

    def __enter__(self) -> typing.Self:
        for thread in self.threads:
            thread.start()
        return self

    def __exit__(self, *unused: object) -> None:
        self.stopped.set()
        for thread in self.threads:
            thread.join()

    def write(self, writer: int) -> None:
        site = 0
        for number in itertools.takewhile(lambda _: not self.stopped.wait(0.005), itertools.count()):
            key = f"{writer}-{number}"
            if call_api(self.worlds[site], "PUT", f"/v1/kv/keys/{key}", b"v")[0] == 204:
                self.acknowledged.append((time.monotonic(), key))
            else:
                site = (site + 1) % len(self.worlds)

    def await_more(self) -> None:
        wanted = len(self.acknowledged) + 200
        eventually(lambda: len(self.acknowledged) > wanted)

    def keys(self) -> set[str]:
        return {key for _, key in self.acknowledged}


def keys_at(world: World) -> set[str]:
    lines = call_api(world, "GET", "/v1/kv/keys?format=jsonl")[1].splitlines()
    assert json.loads(lines[-1]) == {"complete": True}
    return {json.loads(line)["key"] for line in lines[:-1]}


class Receiver(http.server.BaseHTTPRequestHandler):
    keys: typing.ClassVar[list[str]] = []
    accepts = True

    def do_POST(self) -> None:
        record = json.loads(self.rfile.read(int(self.headers["Content-Length"])))["Records"][0]
        if self.accepts:
            self.keys.append(record["s3"]["object"]["key"])
        self.send_response(200 if self.accepts else 503)
        self.send_header("Content-Length", "0")
        self.end_headers()

    def log_message(self, *unused: typing.Any) -> None:
        pass


class Roles(WithSites):
    def test_a_switch_under_load_loses_nothing(self) -> None:
        self.start((3, 1), {"site.cut_ms": "1000", "cluster.shards": "256"})
        self.api(self.first, 201, "PUT", "/v1/kv/keys")
        self.follow(self.second)
        with Writers([self.first, self.second]) as writers:
            for standby in (self.second, self.first):
                writers.await_more()
                self.assertIn("primary, with the standby", self.site(standby, "switch"))
            writers.await_more()
        self.assertEqual(writers.keys() - keys_at(self.first), set())
        times = sorted(when for when, _ in writers.acknowledged)
        print(f"longest time without a write: {max(b - a for a, b in itertools.pairwise(times)):.2f} s")
        self.assertEqual(self.status(self.first)["epoch"], 3)
        self.assert_no_differences(self.second)

    def test_promotion_lost_writes_and_fail_back(self) -> None:
        self.start()
        old, new = self.first.s3(), self.second.s3()
        self.api(self.first, 201, "PUT", "/v1/kv/keys")
        old.create_bucket(Bucket="data")
        for number in range(40):
            old.put_object(Bucket="data", Key=f"same{number}", Body=content(number, MIB))
        self.follow(self.second)
        with Writers([self.first]) as writers:
            writers.await_more()
            self.catch_up(self.second)
            self.sites.link.cut()
            writers.await_more()
            old.put_object(Bucket="data", Key="only here", Body=b"rescue me")
            old.delete_object(Bucket="data", Key="same0")
            self.assertIn("NOT fenced yet", self.site(self.second, "promote"))
            eventually(lambda: "site_not_fenced" in self.conditions(self.second))
            self.sites.link.mend()
            eventually(lambda: "step" not in self.status(self.second))
        self.assertIn("was promoted", self.assert_s3_error("SiteIsReadOnly", old.put_object, Bucket="data", Key="k"))
        lost, kept = self.lost(self.first), keys_at(self.second)
        self.assertEqual({each["key"] for each in lost if "namespace" in each}, writers.keys() - kept)
        self.assertEqual({(each["change"], each["key"]) for each in lost if "bucket" in each},
                         {("written", "only here"), ("deleted", "same0")})
        self.assertEqual(old.get_object(Bucket="data", Key="only here")["Body"].read(), b"rescue me")
        for number in range(3):
            new.put_object(Bucket="data", Key=f"new{number}", Body=content(f"new{number}", MIB))
        self.refused(self.sites.follow(self.first.cluster), "--discard-lost")
        before = self.sites.link.bytes
        self.follow(self.first, "--discard-lost")
        print(f"fail-back: {(self.sites.link.bytes - before) / (4 * MIB):.2f} times the bytes that differ")
        self.assertLess(self.sites.link.bytes - before, 2 * 4 * MIB)
        self.site(self.first, "switch")
        self.assertEqual((contents_of(self.first), keys_at(self.first)), (contents_of(self.second), kept))
        old.put_object(Bucket="data", Key="again", Body=b"v")
        self.assert_no_differences(self.second)

    def test_max_lag_excludes_two_writers(self) -> None:
        self.start()
        self.api(self.first, 201, "PUT", "/v1/kv/keys")
        self.follow(self.second, "--max-lag", "5s")
        self.sites.link.cut()
        self.site(self.second, "promote")
        self.assertIn("--max-lag", self.api(self.first, 503, "PUT", "/v1/kv/keys/k", b"v")["message"])
        self.assertIn("site_writes_stopped", self.conditions(self.first))
        self.site(self.first, "detach")
        eventually(lambda: call_api(self.first, "PUT", "/v1/kv/keys/k", b"v")[0] == 204)

    def test_a_detached_primary_is_followed_again_without_stopping_its_writes(self) -> None:
        self.start(settings={"audit.file": "audit.log"})
        self.api(self.first, 201, "PUT", "/v1/kv/keys")
        self.follow(self.second, "--max-lag", "5s")
        self.site(self.first, "detach")
        self.api(self.first, 204, "PUT", "/v1/kv/keys/k", b"v")
        eventually(lambda: self.status(self.second)["lag_s"] > 6)
        self.refused(self.sites.follow(self.second.cluster), "--max-lag 0")
        self.follow(self.second, "--max-lag", "0", "--discard-lost", "--no-wait")
        self.assertIn("lag_s", self.status(self.second), "there was nothing to discard")
        self.catch_up(self.second)
        self.assertEqual(keys_at(self.second), {"k"})
        self.sites.link.cut()
        self.refused(two_sites.command(self.second.cluster, "detach"), "was not told")
        (audit,) = pathlib.Path(self.first.directory).rglob("audit.log")
        self.assertEqual(audit.read_text(encoding="utf-8").count("/v1/site/link enrol"), 3)

    def test_a_backup_of_a_primary_again_has_what_the_other_site_wrote(self) -> None:
        self.start()
        old, new, backup = self.first.s3(), self.second.s3(), os.path.join(self.first.directory, "backup")
        old.create_bucket(Bucket="data")
        old.put_bucket_versioning(Bucket="data", VersioningConfiguration={"Status": "Enabled"})
        old.put_object(Bucket="data", Key="deleted", Body=b"v")
        self.follow(self.second)
        self.succeeded(self.drumlin(self.first, "backup", backup))
        self.site(self.second, "promote")
        new.delete_object(Bucket="data", Key="deleted")
        new.put_object(Bucket="data", Key="written", Body=b"v")
        self.follow(self.first, "--discard-lost")
        self.site(self.first, "switch")
        self.succeeded(self.drumlin(self.first, "backup", backup))
        self.succeeded(self.drumlin(self.first, "restore", backup, "--bucket", "data=restored"))
        self.assertEqual([each["Key"] for each in old.list_objects_v2(Bucket="restored")["Contents"]], ["written"])
        self.assert_no_differences(self.second)

    def test_detach_leaves_two_clusters(self) -> None:
        self.start()
        self.api(self.first, 201, "PUT", "/v1/kv/keys")
        self.follow(self.second)
        self.assertEqual(self.site(self.second, "detach"), "this cluster has no second site\n")
        for world, key in ((self.first, "one"), (self.second, "two")):
            self.api(world, 204, "PUT", f"/v1/kv/keys/{key}", b"v")
            self.assertEqual((keys_at(world), self.status(world)["role"]), ({key}, "none"))
        self.refused(self.sites.follow(self.second.cluster), "empty cluster")

    def test_deliveries_expiry_and_backups_go_on_after_a_promotion(self) -> None:
        receiver = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Receiver)
        threading.Thread(target=receiver.serve_forever, daemon=True).start()
        self.addCleanup(receiver.server_close)
        self.addCleanup(receiver.shutdown)
        self.start(settings={"notifications.webhooks": f"main http://127.0.0.1:{receiver.server_port}/",
                             "notifications.attempts": "1000", "notifications.retry_ms": "10"})
        s3, backup = self.first.s3(), os.path.join(self.first.directory, "backup")
        s3.create_bucket(Bucket="data")
        s3.put_bucket_notification_configuration(Bucket="data", NotificationConfiguration={
            "QueueConfigurations": [{"QueueArn": "arn:aws:sqs:::main", "Events": ["s3:ObjectCreated:*"]}]})
        self.api(self.first, 201, "PUT", "/v1/kv/keys")
        self.api(self.first, 204, "PUT", "/v1/consumers/group?bucket=data")
        self.follow(self.second)
        s3.put_object(Bucket="data", Key="delivered", Body=b"1")
        eventually(lambda: sorted(each["lag"] for each in self.api(
            self.first, 200, "GET", "/v1/consumers?bucket=data")["consumers"]) == [0, 1])
        self.succeeded(self.drumlin(self.first, "backup", backup))
        Receiver.accepts = False
        s3.put_object(Bucket="data", Key="pending", Body=b"2")
        self.api(self.first, 204, "PUT", "/v1/kv/keys/lease?ttl=3s", b"v")
        self.catch_up(self.second)
        self.first.nodes[0].kill()
        Receiver.accepts = True
        self.site(self.second, "promote")
        eventually(lambda: Receiver.keys == ["delivered", "pending"] and not keys_at(self.second))
        pulled = self.api(self.second, 200, "POST", "/v1/consumers/group/pull?bucket=data&format=json")
        self.assertEqual({each["key"] for each in pulled["changes"]}, {"delivered", "pending"})
        self.api(self.second, 200, "GET", "/v1/consumers")
        self.succeeded(self.drumlin(self.second, "backup", backup))
        self.succeeded(self.drumlin(self.second, "restore", backup, "--bucket", "data=restored"))
        self.assertEqual(self.second.s3().list_objects_v2(Bucket="restored")["KeyCount"], 2)


class BadDays(WithSites):
    def test_an_overflowed_feed_keeps_the_old_moment(self) -> None:
        self.start(settings={"site.feed_bytes": "8192"})
        self.api(self.first, 201, "PUT", "/v1/kv/keys?partitions=1")
        self.api(self.first, 204, "PUT", "/v1/kv/keys/deleted", b"v")
        self.follow(self.second)
        self.sites.link.cut()
        self.api(self.first, 204, "DELETE", "/v1/kv/keys/deleted")
        with Writers([self.first]) as writers:
            eventually(lambda: self.status(self.first)["feed_overflowed"])
            eventually(lambda: "site_feed_full" in self.conditions(self.first))
        self.assertEqual(keys_at(self.second), {"deleted"})
        self.sites.link.mend()
        self.catch_up(self.second)
        self.assertEqual(keys_at(self.second), writers.keys())
        eventually(lambda: "site_feed_full" not in self.conditions(self.first) | self.conditions(self.second))

    def test_a_comparison_tells_values_of_one_size_and_date_apart(self) -> None:
        def write(*writes: object) -> None:
            self.api(self.first, 200, "POST", "/v1/transactions", {"namespace": "keys", "writes": writes})

        # Up to this level a moved value keeps its date.
        self.start(settings={"site.feed_bytes": "8192", "cluster.features": "31"})
        self.api(self.first, 201, "PUT", "/v1/kv/keys?partitions=1")
        write({"key": "a", "value": "A" * 3000}, {"key": "b", "value": "B" * 3000})
        write({"key": "k", "move_from": {"key": "a"}})
        self.follow(self.second)
        self.sites.link.cut()
        write({"key": "k", "move_from": {"key": "b"}})
        with Writers([self.first]):
            eventually(lambda: self.status(self.first)["feed_overflowed"])
        self.sites.link.mend()
        self.catch_up(self.second)
        self.assertEqual(self.api(self.second, 200, "GET", "/v1/kv/keys/k")["value"], b"B" * 3000)

    def test_a_primary_from_an_old_directory_takes_nothing_from_the_standby(self) -> None:
        self.start()
        self.api(self.first, 201, "PUT", "/v1/kv/keys?partitions=1")
        self.follow(self.second)
        data = self.first.nodes[0].data
        self.first.cluster.stop()
        shutil.copytree(data, data + ".old")
        self.first.cluster.start()
        self.api(self.first, 204, "PUT", "/v1/kv/keys/later", b"v")
        self.catch_up(self.second)
        self.first.cluster.stop()
        shutil.rmtree(data)
        os.rename(data + ".old", data)
        self.first.cluster.start()
        for number in range(50):
            self.api(self.first, 204, "PUT", "/v1/kv/keys/other", str(number).encode())
        eventually(lambda: "gone back to an earlier state" in self.status(self.second).get("problem", ""))
        self.assertEqual(keys_at(self.second), {"later"})
        self.follow(self.second, "--discard-lost")
        self.assertEqual(keys_at(self.second), {"other"})

    def test_a_primary_that_goes_back_right_after_an_enrolment_takes_nothing(self) -> None:
        self.start(settings={"cluster.shards": "2"})
        self.api(self.first, 201, "PUT", "/v1/kv/keys?partitions=1")
        self.follow(self.second)
        data = self.first.nodes[0].data
        for key in ("kept", "discarded"):
            self.first.cluster.stop()
            shutil.copytree(data, f"{data}.{key}")
            self.first.cluster.start()
            self.api(self.first, 204, "PUT", f"/v1/kv/keys/{key}", b"v")
        self.catch_up(self.second)

        def lose(key: str) -> None:
            self.first.cluster.stop()
            shutil.rmtree(data)
            os.rename(f"{data}.{key}", data)
            self.first.cluster.start()

        def advises(command: str) -> bool:
            problem = self.status(self.second).get("problem", "")
            return "gone back to an earlier state" in problem and f"site {command}`" in problem

        lose("discarded")
        eventually(lambda: advises("promote"))
        self.sites.link.one_way_s = 0.5  # so that no page is compared before the cut
        self.follow(self.second, "--discard-lost", "--no-wait")
        self.sites.link.cut()
        lose("kept")
        self.sites.link.one_way_s = 0
        self.sites.link.mend()
        eventually(lambda: advises("detach"))
        self.site(self.second, "detach")
        self.assertIn("kept", keys_at(self.second))

    def test_a_primary_from_an_old_directory_lists_its_later_writes_as_lost(self) -> None:
        self.start()
        self.api(self.first, 201, "PUT", "/v1/kv/keys?partitions=1")
        self.follow(self.second)
        data = self.first.nodes[0].data
        self.first.cluster.stop()
        shutil.copytree(data, data + ".old")
        self.first.cluster.start()
        for _ in range(200):  # so that the standby's moment is beyond the end of the old log
            self.api(self.first, 204, "PUT", "/v1/kv/keys/later", b"v")
        self.catch_up(self.second)
        self.first.cluster.stop()
        shutil.rmtree(data)
        os.rename(data + ".old", data)
        self.first.cluster.start()
        self.api(self.first, 204, "PUT", "/v1/kv/keys/only-here", b"v")
        self.site(self.second, "promote")
        eventually(lambda: self.status(self.first).get("role") == "fenced")
        lost = two_sites.command(self.first.cluster, "lost")
        self.assertIn("only-here", lost.stdout)
        self.refused(lost, "the list is incomplete")
        self.refused(self.sites.follow(self.first.cluster), "--discard-lost")
        self.follow(self.first, "--discard-lost")
        self.assertEqual(keys_at(self.first), {"later"})

    def test_a_discarded_policy_grants_nothing(self) -> None:
        def set_policy(effect: str) -> None:
            self.first.s3().put_bucket_policy(Bucket="data", Policy=json.dumps({"Statement": [
                {"Effect": effect, "Principal": "*", "Action": "s3:GetObject", "Resource": "arn:aws:s3:::data/*"}]}))

        self.start()
        self.first.s3().create_bucket(Bucket="data")
        self.first.s3().put_object(Bucket="data", Key="k")
        self.follow(self.second)
        data = self.first.nodes[0].data
        self.first.cluster.stop()
        shutil.copytree(data, data + ".old")
        self.first.cluster.start()
        set_policy("Allow")
        self.catch_up(self.second)
        standby = self.second.s3()
        standby.head_object(Bucket="data", Key="k")
        self.first.cluster.stop()
        shutil.rmtree(data)
        os.rename(data + ".old", data)
        self.first.cluster.start()
        set_policy("Deny")  # uses the bucket's epoch again
        eventually(lambda: "gone back to an earlier state" in self.status(self.second).get("problem", ""))
        self.follow(self.second, "--discard-lost")
        self.assert_s3_error("AccessDenied", standby.get_object, Bucket="data", Key="k")

    def test_the_nodes_copy_the_own_key_that_a_refill_brings(self) -> None:
        def copied_keys() -> set[bytes]:
            """The key is the last field of the file, after its number and two lengths."""
            files = [pathlib.Path(node.data, "catalogue") for node in self.second.nodes]
            ends = [file.read_bytes()[-41:] if file.exists() else b"" for file in files]
            return {end[9:] if end.startswith(b"\x01\x24\0\0\0\x20\0\0\0") else b"" for end in ends}

        def make_key() -> None:
            self.first.cluster.start()
            self.first.s3().put_object(Bucket="data", Key="k", Body=b"secret", ServerSideEncryption="AES256")

        self.start((1, 2), {"cluster.shards": "2"})
        self.api(self.second, 200, "POST", "/v1/cluster/balance")  # founders that never changed keep no copies
        self.first.s3().create_bucket(Bucket="data")
        self.follow(self.second)
        data = self.first.nodes[0].data
        self.first.cluster.stop()
        shutil.copytree(data, data + ".old")
        make_key()
        eventually(lambda: b"" not in copied_keys())
        (former,) = copied_keys()
        self.first.cluster.stop()
        shutil.rmtree(data)
        os.rename(data + ".old", data)
        make_key()
        eventually(lambda: "gone back to an earlier state" in self.status(self.second).get("problem", ""))
        kept = [pathlib.Path(node.data, "former-key") for node in self.second.nodes]
        older = b"cluster " + base64.b64encode(bytes(range(32))) + b"\n"
        kept[0].write_bytes(older)
        self.follow(self.second, "--discard-lost")
        eventually(lambda: not copied_keys() & {b"", former})
        line = b"cluster " + base64.b64encode(former) + b"\n"
        self.assertEqual([file.read_bytes() for file in kept], [older + line, line])

    def test_a_standby_from_an_old_directory_catches_up(self) -> None:
        self.start()
        self.api(self.first, 201, "PUT", "/v1/kv/keys")
        self.api(self.first, 204, "PUT", "/v1/kv/keys/deleted", b"v")
        self.follow(self.second)
        data = self.second.nodes[0].data
        self.second.cluster.stop()
        shutil.copytree(data, data + ".old")
        self.second.cluster.start()
        self.api(self.first, 204, "DELETE", "/v1/kv/keys/deleted")
        self.api(self.first, 204, "PUT", "/v1/kv/keys/later", b"v")
        self.catch_up(self.second)
        eventually(lambda: self.status(self.first).get("feed_room_bytes") == 256 * MIB)
        self.second.cluster.stop()
        shutil.rmtree(data)
        os.rename(data + ".old", data)
        self.second.cluster.start()
        self.catch_up(self.second)
        self.assertEqual(keys_at(self.second), {"later"})

    def test_a_standby_that_has_accepted_a_loss_claims_no_moment(self) -> None:
        self.start((1, 3))
        self.api(self.first, 201, "PUT", "/v1/kv/keys")
        with Writers([self.first]) as writers:
            writers.await_more()
        self.follow(self.second)
        self.api(self.second, 200, "POST", "/v1/cluster/replicas?count=1")

        def holders() -> list[list[int]]:
            return [each["holders"] for each in self.api(self.second, 200, "GET", "/v1/cluster")["shards"]]

        eventually(lambda: all(len(each) == 1 for each in holders()))
        self.sites.link.cut()
        lost = next(node for node in self.second.nodes[1:] if [node.id] in holders() and [node.id] != holders()[0])
        lost.kill()
        shutil.rmtree(lost.data)
        lost.start()
        eventually(lambda: self.drumlin(self.second, "admin", "replace", str(lost.id),
                                        "--accept-loss").returncode == 0)
        eventually(lambda: (status := self.status(self.second)) and "as_of" not in status)
        self.refused(two_sites.command(self.second.cluster, "promote"), "no complete copy")
        self.sites.link.mend()
        self.catch_up(self.second)
        self.assertEqual(keys_at(self.second), writers.keys())

    def test_a_lost_standby_is_replaced(self) -> None:
        self.start()
        self.api(self.first, 201, "PUT", "/v1/kv/keys")
        self.api(self.first, 204, "PUT", "/v1/kv/keys/k", b"v")
        self.follow(self.second)
        self.second.cluster.stop()
        shutil.rmtree(self.second.nodes[0].data)
        self.second.cluster.start()
        self.refused(self.sites.follow(self.second.cluster), "site detach")
        self.site(self.first, "detach")
        self.follow(self.second)
        self.assertEqual(keys_at(self.second), {"k"})

    def test_an_interrupted_first_copy_resumes(self) -> None:
        self.start()
        self.first.s3().create_bucket(Bucket="data")
        size = 400 * MIB
        for number in range(size // MIB // 2):
            self.first.s3().put_object(Bucket="data", Key=str(number), Body=content(number % 3, 2 * MIB))
        self.follow(self.second, "--no-wait", "--bytes-per-s", "50MiB")
        for thirds, world in ((1, self.second), (2, self.first)):
            eventually(lambda thirds=thirds: self.sites.link.bytes > size * thirds / 3)  # type: ignore[misc]
            world.nodes[0].kill()
            world.cluster.start()
        self.catch_up(self.second)
        # Each interruption may cost the bytes in flight.
        self.assertLess(self.sites.link.bytes, size + 2 * 64 * MIB)
        self.assertEqual(contents_of(self.second), contents_of(self.first))


if __name__ == "__main__":
    unittest.main()

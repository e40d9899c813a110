"""`drumlin backup` and `drumlin restore` between real clusters."""

import concurrent.futures
import datetime
import json
import pathlib
import re
import shutil
import tempfile
import threading
import time
import typing
import unittest

from support.api import Json, WithApi, call_api, eventually
from support.backups import CUSTOMER, LARGE, content
from support.imported_versions import send
from support.program import run_drumlin
from support.sites import two_sites
from support.world import World

OTHER_SHAPE = {"cluster.shards": "5", "storage.chunk_bytes": "65536", "storage.kv": "rocksdb"}


def values(world: World, namespace: str) -> dict[str, str]:
    lines = call_api(world, "GET", f"/v1/kv/{namespace}?values=true&format=jsonl")[1].splitlines()
    return {each["key"]: each["value"] for each in map(json.loads, lines[:-1])}


class Backups(WithApi):
    NODES = 3
    SETTINGS = {"limits.least_part_bytes": "0", "timers.leftovers_ms": "200", "changes.backup_bytes": "12000000"}

    def setUp(self) -> None:
        super().setUp()
        self.place = self.enterContext(tempfile.TemporaryDirectory()) + "/my backup"

    def drumlin(self, command: str, *flags: str, world: World | None = None, code: int = 0) -> str:
        done = run_drumlin(command, self.place, *flags, node=(world or self.world).nodes[0], timeout=180,
                           env=self.world.environment())
        self.assertEqual(done.returncode, code, done.stderr)
        return done.stdout + done.stderr

    def put(self, key: str, body: bytes = b"body", **more: typing.Any) -> str:
        return self.alice.put_object(**{"Bucket": self.name, "Key": key, "Body": body, **more}).get("VersionId", "null")

    def versioning(self, status: str) -> None:
        self.alice.put_bucket_versioning(Bucket=self.name, VersioningConfiguration={"Status": status})

    def write_all_kinds(self, prefix: str) -> None:
        self.put(prefix + "../ü &", Metadata={"a": "b"}, Tagging="t=1", ContentType="text/x", ACL="public-read")
        self.put(prefix + "empty", b"")
        for body in (b"small secret", LARGE):
            self.put(f"{prefix}plain{len(body)}", body)
            self.put(f"{prefix}sealed{len(body)}", body, ServerSideEncryption="AES256")
            self.put(f"{prefix}customer{len(body)}", body, **CUSTOMER)
        upload = {"Bucket": self.name, "Key": prefix + "parts"}
        upload["UploadId"] = self.alice.create_multipart_upload(**upload, ServerSideEncryption="AES256")["UploadId"]
        parts = [{"PartNumber": number, "ETag": self.alice.upload_part(**upload, PartNumber=number, Body=body)["ETag"]}
                 for number, body in ((1, LARGE), (4, b"tail"), (5, b""))]
        self.alice.complete_multipart_upload(**upload, MultipartUpload={"Parts": parts})
        self.api(200, "POST", "/v1/batch", json.dumps({"operations": [
            {"bucket": self.name, "key": prefix + "ttl", "value": "x", "ttl": 3600000}]}).encode())

    def test_the_first_parts_wait_for_a_long_restore(self) -> None:
        with World(1) as source:
            s3 = source.s3()
            s3.create_bucket(Bucket="long")
            for offset in range(400):
                s3.put_object(Bucket="long", Key="parts", Body=b"x", WriteOffsetBytes=offset)
            self.drumlin("backup", world=source)
        with World(1, {"timers.draft_patience_ms": "1000", "timers.leftovers_ms": "100"}) as target:
            self.drumlin("restore", world=target)
            self.assertEqual(target.s3().get_object(Bucket="long", Key="parts")["Body"].read(), b"x" * 400)

    def test_a_cluster_of_another_shape_equals_the_cut(self) -> None:
        locked = self.name + "-locked"
        self.alice.create_bucket(Bucket=locked, ObjectLockEnabledForBucket=True)
        self.put("free", Bucket=locked)
        self.alice.put_object_lock_configuration(Bucket=locked, ObjectLockConfiguration={
            "ObjectLockEnabled": "Enabled", "Rule": {"DefaultRetention": {"Mode": "COMPLIANCE", "Days": 1}}})
        held = self.put("held", Bucket=locked, ObjectLockLegalHoldStatus="ON")
        self.put("k", b"null")
        self.versioning("Enabled")
        ids = [self.put("k", bytes([number])) for number in range(40)]
        self.write_all_kinds("scanned/")
        self.drumlin("backup")
        self.write_all_kinds("logged/")
        self.alice.delete_object(Bucket=self.name, Key="k", VersionId=ids[-1])
        self.alice.delete_object(Bucket=self.name, Key="k")
        for version in (ids[0], "null"):
            self.alice.put_object_tagging(Bucket=self.name, Key="k", VersionId=version,
                                          Tagging={"TagSet": [{"Key": "old", "Value": "yes"}]})
        self.versioning("Suspended")
        self.alice.delete_object(Bucket=self.name, Key="scanned/empty")
        self.versioning("Enabled")
        self.api(204, "PUT", "/v1/indexes/a", bucket=self.name, field="meta:a")
        self.admin("groups", "create", "staff")
        self.assertRegex(self.drumlin("backup"), "cut 2 .* 0 copied in full")
        saved = {bucket: content(self.world, bucket) for bucket in (self.name, locked)}
        self.put("after the cut")
        self.assertIn("all checksums match", self.drumlin("backup", "--verify"))
        with World(1, OTHER_SHAPE) as new:
            self.drumlin("restore", world=new)
            self.assertEqual({bucket: content(new, bucket) for bucket in saved}, saved)
            for path in ("/v1/users", "/v1/groups", "/v1/policies"):
                self.assertEqual(call_api(new, "GET", path), call_api(self.world, "GET", path))
            eventually(lambda: b"logged/" in call_api(new, "GET", f"/v1/search?bucket={self.name}&where=a=b",
                                                      key=self.keys["alice"])[1])
            self.assert_error("AccessDenied", 403, new.s3().delete_object, Bucket=locked, Key="held", VersionId=held)
            later = [new.s3().put_object(Bucket=self.name, Key="k", Body=b"")["VersionId"] for _ in range(2)]
            self.assertIn("was restored before", self.drumlin("restore", world=new))
            listed = new.s3().list_object_versions(Bucket=self.name, Prefix="k")["Versions"]
            self.assertEqual([each["VersionId"] for each in reversed(listed)], ["null", *ids[:-1], *later])
        with World(1) as foreign:
            foreign.s3().create_bucket(Bucket="own")
            foreign.s3().put_object(Bucket="own", Key="k", Body=b"x", ServerSideEncryption="AES256")
            self.assertIn("encryption keys", self.drumlin("restore", "--bucket", self.name, world=foreign, code=1))
        with World(1) as used:
            run_drumlin("admin", "groups", "create", "staff", node=used.nodes[0], check=True)
            self.assertIn("has a group or policy", self.drumlin("restore", world=used, code=1))
        self.drumlin("backup", "--stop")
        self.assertNotIn(self.name, self.admin("consumers"))

    def test_an_empty_object_keeps_its_parts(self) -> None:
        upload = {"Bucket": self.name, "Key": "k"}
        upload["UploadId"] = self.alice.create_multipart_upload(**upload)["UploadId"]
        parts = [{"PartNumber": 1, "ETag": self.alice.upload_part(**upload, PartNumber=1, Body=b"")["ETag"]}]
        self.alice.complete_multipart_upload(**upload, MultipartUpload={"Parts": parts})
        self.drumlin("backup", "--bucket", self.name)
        self.drumlin("restore", "--bucket", f"{self.name}={self.name}-copy")
        self.assertEqual(self.alice.head_object(Bucket=self.name + "-copy", Key="k", PartNumber=1)["PartsCount"], 1)

    def test_a_moment_is_right_to_the_change(self) -> None:
        self.root.create_bucket(Bucket=self.name + "-backups")
        self.place, remote = f"s3://{self.name}-backups/a b", ("--s3", self.world.nodes[1].s3)
        self.drumlin("backup", "--bucket", self.name, *remote)
        moments = []
        for body in (b"one", LARGE, b"three", None):
            self.put("k", body) if body else self.alice.delete_object(Bucket=self.name, Key="k")
            moments.append((datetime.datetime.now().astimezone().isoformat(), content(self.world, self.name, False)))
            time.sleep(0.01)  # a moment is a millisecond long
        self.drumlin("backup", *remote)
        for number, (at, then) in enumerate(moments):
            self.drumlin("restore", "--at", at, "--bucket", f"{self.name}={self.name}-{number}", *remote)
            self.assertEqual(content(self.world, f"{self.name}-{number}", False), then)
        self.assertIn("the backup covers", self.drumlin("restore", "--at", "2001-01-01T00:00Z", *remote, code=1))

    def test_a_backup_leaves_out_its_own_files_but_not_those_of_another(self) -> None:
        def restored(name: str, server: World) -> set[str]:
            for _ in range(2):
                self.drumlin("backup", "--bucket", self.name, "--s3", server.nodes[0].s3)
            self.drumlin("restore", "--bucket", f"{self.name}={self.name}-{name}", "--s3", server.nodes[0].s3)
            return {each["Key"] for each in self.alice.list_objects_v2(Bucket=f"{self.name}-{name}")["Contents"]}

        self.alice.put_bucket_encryption(Bucket=self.name, ServerSideEncryptionConfiguration={
            "Rules": [{"ApplyServerSideEncryptionByDefault": {"SSEAlgorithm": "AES256"}}]})
        others = {"cuts/00000001", "in/notes"}
        for key in others:
            self.put(key)
        self.place = f"s3://{self.name}/in"
        self.assertEqual(restored("own", self.world), others)
        far = World(1)
        two_sites.share_keys(self.world.cluster, far.cluster)
        with far:
            far.s3().create_bucket(Bucket=self.name)
            self.assertIn("in/cuts/00000001", restored("far", far))

    def test_the_time_of_a_cut_has_all_acknowledged_writes(self) -> None:
        acknowledged: dict[str, float] = {}

        def write(prefix: str, backup: concurrent.futures.Future[str]) -> None:
            for number in range(1000):
                if backup.done():
                    return
                self.put(f"{prefix}-{number}")
                acknowledged[f"{prefix}-{number}"] = time.time()

        root = self.world.s3()
        tags = [{"Key": str(number), "Value": "v" * 250} for number in range(40)]
        for number in range(150):  # so that reading the catalogue after the cut takes longer than a write
            root.create_bucket(Bucket=f"filler-{number}")
            self.addCleanup(root.delete_bucket, Bucket=f"filler-{number}")
            root.put_bucket_tagging(Bucket=f"filler-{number}", Tagging={"TagSet": tags})
        self.drumlin("backup", "--bucket", self.name)
        for turn in range(6):
            with concurrent.futures.ThreadPoolExecutor(5) as pool:
                backup = pool.submit(self.drumlin, "backup", "--bucket", self.name)
                list(pool.map(write, [f"{turn}-{each}" for each in range(4)], [backup] * 4))
            at = re.findall(r"\d{4}-\S+Z", backup.result())[-1]
            self.drumlin("restore", "--at", at, "--bucket", f"{self.name}={self.name}-{turn}")
            pages = self.alice.get_paginator("list_objects_v2").paginate(Bucket=f"{self.name}-{turn}")
            end = datetime.datetime.fromisoformat(at).timestamp()
            wanted = {key for key, when in acknowledged.items() if when < end}
            self.assertEqual(wanted - set(pages.search("Contents[].Key")), set())

    def test_a_moment_has_the_lock_that_was_enabled_after_the_cut(self) -> None:
        self.put("k")
        self.drumlin("backup", "--bucket", self.name)
        self.versioning("Enabled")
        self.alice.put_object_lock_configuration(Bucket=self.name,
                                                 ObjectLockConfiguration={"ObjectLockEnabled": "Enabled"})
        self.alice.put_object_legal_hold(Bucket=self.name, Key="k", LegalHold={"Status": "ON"})
        at = datetime.datetime.now().astimezone().isoformat()
        self.drumlin("backup")
        name = {"Bucket": self.name + "-then", "Key": "k"}
        self.drumlin("restore", "--at", at, "--bucket", f"{self.name}={name['Bucket']}")
        self.put("k", b"other", Bucket=name["Bucket"])
        self.assertEqual(self.alice.get_object(**name, VersionId="null")["Body"].read(), b"body")
        self.assertEqual(self.alice.get_object_legal_hold(**name, VersionId="null")["LegalHold"], {"Status": "ON"})

    def test_a_moment_has_the_versioning_of_its_last_write(self) -> None:
        moments = []
        for states in (["Enabled", "Suspended"], ["Enabled"], ["Suspended", "Enabled"]):
            self.drumlin("backup", "--bucket", self.name)
            for state in states:
                self.versioning(state)
                self.put("k")
                if state == "Enabled":
                    send(self.root.put_object, "2020-01-01T00:00:00Z", "null", Bucket=self.name, Key="imported")
                moments.append((datetime.datetime.now().astimezone().isoformat(), state))
                time.sleep(0.01)  # a moment is a millisecond long
        self.drumlin("backup")
        for number, (at, state) in enumerate(moments):
            with self.subTest(number):
                self.drumlin("restore", "--at", at, "--bucket", f"{self.name}={self.name}-{number}")
                self.assertEqual(self.alice.get_bucket_versioning(Bucket=f"{self.name}-{number}")["Status"], state)

    def test_new_users_get_no_id_of_a_user_of_the_moment(self) -> None:
        def new_id(world: World, name: str) -> str:
            status, answer = call_api(world, "POST", "/v1/users", json.dumps({"name": name}).encode())
            self.assertLess(status, 300, answer)
            return str(json.loads(answer)["owner_id"])

        new_id(self.world, "early")  # ids are log indexes, so the next ones follow closely
        self.drumlin("backup", "--bucket", self.name)
        late = [new_id(self.world, f"late{number}") for number in range(30)]
        self.put("k", GrantRead=",".join(f'id="{each}"' for each in late))
        at = datetime.datetime.now().astimezone().isoformat()
        self.drumlin("backup")
        with World(settings=OTHER_SHAPE) as other:
            self.drumlin("restore", "--at", at, world=other)
            new = {new_id(other, f"new{number}") for number in range(10)}
            grants = other.s3().get_object_acl(Bucket=self.name, Key="k")["Grants"]
            self.assertGreaterEqual(len(grants), 30)
            self.assertFalse(new & {grant["Grantee"]["ID"] for grant in grants})

    def test_cuts_under_load_are_states_that_the_cluster_had(self) -> None:
        self.api(201, "PUT", "/v1/kv/" + self.name)
        done = threading.Event()

        def write(writer: int) -> None:
            for step in range(100_000):
                keys = [f"{writer}/step/{step}"] + [f"{writer}/last/{copy}" for copy in range(writer)]
                self.api(200, "POST", "/v1/transactions", json.dumps({
                    "namespace": self.name, "writes": [{"key": key, "value": str(step)} for key in keys]}).encode())
                if done.is_set():
                    return

        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            writers = [pool.submit(write, writer) for writer in range(4)]
            try:
                eventually(lambda: all(f"{writer}/step/5" in values(self.world, self.name) for writer in range(4)))
                for _ in range(4):
                    self.drumlin("backup", "--kv", self.name)
            finally:
                done.set()
            for each in writers:
                each.result()
        for cut in range(1, 5):
            self.drumlin("restore", "--cut", str(cut), "--kv", f"{self.name}={self.name}-{cut}")
            found, expected = values(self.world, f"{self.name}-{cut}"), {}
            for writer in range(4):
                steps = max(6, sum(key.startswith(f"{writer}/step/") for key in found))
                expected.update({f"{writer}/step/{step}": str(step) for step in range(steps)})
                expected.update({f"{writer}/last/{copy}": str(steps - 1) for copy in range(writer)})
            self.assertEqual(found, expected)

    def test_a_backup_that_has_fallen_behind_copies_everything_again(self) -> None:
        self.drumlin("backup", "--bucket", self.name)
        for _ in range(20):
            for number in range(7):
                self.put("k", LARGE[number:])
            between = datetime.datetime.now().astimezone().isoformat()
            time.sleep(0.5)  # for the leader to release the bodies
            if "changes.backup_bytes" in self.drumlin("backup"):
                break
        only = ("--bucket", f"{self.name}={self.name}-copy")
        self.assertIn("lacks the changes", self.drumlin("restore", "--at", between, *only, code=1))
        self.drumlin("restore", *only)
        self.assertEqual(content(self.world, self.name + "-copy"), content(self.world, self.name))

    def test_damage_and_mistakes_are_named(self) -> None:
        self.assertIn("there is no backup", self.drumlin("restore", code=1))
        self.assertIn('no bucket "nothing"', self.drumlin("backup", "--bucket", "nothing", code=1))
        self.put("k", b"the only body")
        self.drumlin("backup", "--bucket", self.name)
        self.put("k", b"newer")
        self.assertIn("exists and is in use", self.drumlin("restore", code=1))
        self.assertEqual(self.read(self.alice, "k"), b"newer")
        self.assertIn("with its zone", self.drumlin("restore", "--at", "yesterday", code=1))
        self.assertIn("no valid name", self.drumlin("restore", "--bucket", self.name + "=A", code=1))
        only = ("--bucket", f"{self.name}={self.name}-copy")
        pack = next(pathlib.Path(self.place, "packs").iterdir())
        good = pack.read_bytes()
        for bad in (good.replace(b"only body", b"ONLY body"), good[:5]):
            pack.write_bytes(bad)
            self.assertIn(pack.name, self.drumlin("backup", "--verify", code=1))
            self.assertIn("is damaged", self.drumlin("restore", *only, code=1))
        pack.write_bytes(good)
        self.drumlin("restore", *only)
        self.assertEqual(self.alice.get_object(Bucket=self.name + "-copy", Key="k")["Body"].read(), b"the only body")

    def test_missing_cuts_do_not_make_an_old_one_the_latest(self) -> None:
        for number in range(1, 6):
            self.put("k", str(number).encode())
            self.drumlin("backup", "--bucket", self.name)
        for cut in sorted(pathlib.Path(self.place, "cuts").iterdir())[1:4]:
            cut.unlink()
        only = ("--bucket", f"{self.name}={self.name}-copy")
        self.assertIn("cuts/00000004 of the backup is missing", self.drumlin("restore", *only, code=1))
        self.drumlin("restore", *only, "--cut", "1")
        self.assertRegex(self.drumlin("backup"), "cut 6 .* 1 copied in full")
        self.assertRegex(self.drumlin("backup"), "cut 7 .* 0 copied in full")
        self.drumlin("restore", "--bucket", f"{self.name}={self.name}-new")
        self.assertEqual(content(self.world, self.name + "-new"), content(self.world, self.name))

    def test_groups_leave_room_for_a_backup(self) -> None:
        for number in range(65):
            self.api(204 if number < 64 else 409, "PUT", f"/v1/consumers/g{number}", bucket=self.name)
        self.drumlin("backup", "--bucket", self.name)


class OnOneNode(WithApi):
    SETTINGS = {"storage.write_once_bytes": "0", "storage.wal_retain_bytes": "100000",
                "storage.wal_segment_bytes": "200000", "storage.kv_flush_wal_bytes": "200000"}

    def setUp(self) -> None:
        super().setUp()
        self.place = self.enterContext(tempfile.TemporaryDirectory())

    def backup(self, *flags: str, code: int = 0) -> str:
        done = run_drumlin("backup", self.place, "--bucket", self.name, *flags, node=self.world.nodes[0], timeout=180)
        self.assertEqual(done.returncode, code, done.stderr)
        return done.stderr

    def test_a_damaged_object_is_named_and_can_be_replaced(self) -> None:
        self.backup()
        self.alice.put_object(Bucket=self.name, Key="hurt", Body=b"MARK" + LARGE[:20_000])
        for number in range(10):  # until the log no longer has its body
            self.alice.put_object(Bucket=self.name, Key=str(number), Body=LARGE[-300_000:])
        self.world.cluster.stop()
        for segment in pathlib.Path(self.world.nodes[0].data, "segments").iterdir():
            segment.write_bytes(segment.read_bytes().replace(b"MARK" + LARGE[:8], b"MARX" + LARGE[:8]))
        self.world.cluster.start()
        self.assertIn("the object hurt of ", self.backup(code=3))
        self.alice.put_object(Bucket=self.name, Key="hurt", Body=b"again")
        self.backup()

    def test_a_deleted_bucket_does_not_stop_the_others(self) -> None:
        other = self.name + "-other"
        self.alice.create_bucket(Bucket=other)
        self.backup("--bucket", other)
        self.alice.delete_bucket(Bucket=other)
        self.backup("--bucket", other)
        self.assertIn("does not exist any more", self.backup("--bucket", other))
        self.assertIn("there is no", self.backup("--bucket", "misspelt", code=1))


class NewHistory(unittest.TestCase):
    """What a client has from a history that is lost is never valid for something else."""

    def setUp(self) -> None:
        self.place = self.enterContext(tempfile.TemporaryDirectory())
        self.node = 0

    def begin(self, nodes: int = 1) -> None:
        self.world = self.enterContext(World(nodes, {"cluster.shards": "4"}))
        self.call("PUT", "/v1/kv/names", status=201)
        self.call("PUT", "/v1/consumers/group?namespace=names", status=204)
        self.write("saved", 1)

    def call(self, method: str, target: str, body: bytes | None = None, status: int = 200,
             **headers: str) -> list[Json]:
        got, answer = call_api(self.world, method, target, body, None, self.node, **headers)
        self.assertEqual(got, status, answer)
        return [json.loads(line) for line in answer.splitlines()]

    def drumlin(self, *arguments: str) -> str:
        done = run_drumlin(*arguments, node=self.world.nodes[0], timeout=180)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stderr

    def write(self, value: str, times: int) -> list[int]:
        """The versions that one key gets."""
        body = json.dumps({"namespace": "names", "operations": [{"key": "k", "value": value}]}).encode()
        return [self.call("POST", "/v1/batch", body)[0]["results"][0]["version"] for _ in range(times)]

    def changes(self, cursor: str = "") -> list[Json]:
        return self.call("GET", "/v1/changes?namespace=names" + (cursor and "&after=" + cursor))

    def work(self) -> tuple[list[int], str, str]:
        """What a client keeps: versions, a cursor and a receipt."""
        self.changes()
        versions = self.write("lost", 5)
        receipt = self.call("POST", "/v1/consumers/group/pull?namespace=names")[-1]["receipt"]
        return versions, self.changes()[-1]["next"], receipt

    def assert_invalid(self, versions: list[int], cursor: str, receipt: str) -> None:
        self.assertIn("missed", self.changes(cursor)[-1])
        self.assertGreater(min(self.write("new", 30)), max(versions))
        self.assertEqual([line.get("missed") for line in self.changes(cursor)], [True])
        self.call("PUT", "/v1/kv/names/k", b"blind", 412, **{"If-Match": f'"{versions[-1]}"'})
        status, _ = call_api(self.world, "POST", f"/v1/consumers/group/ack?namespace=names&receipt={receipt}")
        self.assertIn(status, (400, 404))

    def test_a_backup_that_is_restored_twice(self) -> None:
        self.begin()
        self.drumlin("backup", self.place)
        for _ in range(2):
            kept = self.work()
            self.world = self.enterContext(World(1, {"cluster.shards": "4"}))
            self.drumlin("restore", self.place)
            self.assert_invalid(*kept)

    def test_a_copy_of_the_data_directory(self) -> None:
        self.begin()
        data, copy, backup = self.world.nodes[0].data, self.place + "/copy", self.place + "/backup"
        early = self.changes()[-1]["next"]
        self.drumlin("backup", backup)
        self.world.cluster.stop()
        shutil.copytree(data, copy)
        self.world.cluster.start()
        kept = self.work()
        self.assertEqual(len(self.changes(early)), 5 + 1)
        self.call("PUT", "/v1/kv/names/lost", b"lost", 204)
        self.assertNotIn("completely again", self.drumlin("backup", backup))
        self.world.cluster.stop()
        shutil.rmtree(data)
        shutil.move(copy, data)
        self.world.cluster.start()
        self.assert_invalid(*kept)
        eventually(lambda: len(self.changes(early)) == 30 + 1)
        self.assertIn("may have gone back", self.drumlin("backup", backup))
        self.drumlin("restore", backup, "--kv", "names=again")
        self.assertEqual(values(self.world, "again"), {"k": "new"})

    def test_a_new_cluster_from_a_node_that_was_behind(self) -> None:
        self.begin(3)
        survivor, *others = self.world.nodes

        def applied(node: int) -> list[int]:
            shards = json.loads(call_api(self.world, "GET", "/v1/status", node=node)[1])["shards"]
            return [shard["applied"] for shard in shards]

        eventually(lambda: applied(0) == applied(1) == applied(2))
        survivor.kill()
        self.node = 1
        kept = self.work()
        self.node = 0
        for node in others:
            node.kill()
            shutil.rmtree(node.data)
        self.drumlin("force-new-cluster", "--accept-loss")
        self.world.cluster.start()
        self.assert_invalid(*kept)


if __name__ == "__main__":
    unittest.main()

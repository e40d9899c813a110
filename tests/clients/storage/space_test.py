"""Disks and drives that are really full: others take over, and deleting brings the space back."""

import concurrent.futures
import contextlib
import json
import os
import pathlib
import shutil
import subprocess
import time

import botocore.exceptions
from support.api import call_api
from support.drives import NodeWithDrives
from support.files import KIB, MIB, ask, body_files
from support.grown import InstalledNode, WithGrown, section
from support.program import run_drumlin
from support.small_disks import SETTINGS, WithSmallDisks, free_mib, leave_free, main, mount
from support.world import World, cluster

from growing import admin, await_rest, join, view, wait_until  # isort: skip

SMALL = 200  # MiB, of which 20 are the reserve
OBJECT = 300_000


class OneNode(WithSmallDisks):
    def fill_kill_and_delete(self, mib: int, size: int, settings: dict[str, str] | None = None,
                             returns: float = 0.5) -> None:
        [node] = self.start_on(mib, settings=settings)
        self.put(size)
        keys = self.fill(size)
        self.assertGreater(len(keys) * size, mib * MIB * 0.6)
        self.kill_and_start(node)
        self.delete(keys)
        self.await_free(mib * returns, node.data)
        self.await_writes(size)
        self.read_all()
        self.done()

    def test_the_space_returns_after_a_kill(self) -> None:
        self.fill_kill_and_delete(1024, OBJECT)
        admin(self.world.nodes[0], "compact", "--waste", "1")

    def test_after_a_kill_the_log_is_longer_than_the_free_space(self) -> None:
        [node] = self.start_on(1024)
        self.put(*[OBJECT] * 600)
        node.kill()
        leave_free(node.data, 90)
        self.start_again(node)
        self.delete(list(self.objects))
        self.await_free(200, node.data)
        self.await_writes(OBJECT)
        admin(node, "compact", "--waste", "1")
        self.done()

    def test_with_large_bodies(self) -> None:
        self.fill_kill_and_delete(SMALL, 3 * MIB)

    def test_with_bodies_that_are_copied_out_of_the_log(self) -> None:
        self.fill_kill_and_delete(SMALL, OBJECT, {"storage.write_once_bytes": "0"})

    def test_with_a_file_for_each_body(self) -> None:
        self.fill_kill_and_delete(SMALL, OBJECT, {"storage.kv": "file"})

    def test_with_bodies_in_rocksdb(self) -> None:
        # Compactions are forced only until twice the reserve is free. RocksDB decides about the rest.
        self.fill_kill_and_delete(SMALL, OBJECT, {"storage.kv": "rocksdb"}, returns=0.2)

    def test_with_values_in_their_records(self) -> None:
        [node] = self.start_on(SMALL)
        leave_free(node.data, 60)
        self.assertEqual(call_api(self.world, "PUT", "/v1/kv/values")[0], 201)
        batches = 0

        def write() -> int:
            operations = [{"key": f"{batches}/{each}", "value": "v" * 1500} for each in range(100)]
            batch = json.dumps({"namespace": "values", "operations": operations}).encode()
            return call_api(self.world, "POST", "/v1/batch", batch)[0]

        while write() == 200 or batches < 150:
            batches += 1
        self.kill_and_start(node)
        for batch in range(batches + 1):
            status, answer = call_api(self.world, "DELETE", f"/v1/kv/values?prefix={batch}/")
            self.assertEqual(status, 200, answer)
        self.await_free(35, node.data)
        self.await_writes(100)
        self.done()

    def test_versions_and_repeated_kills(self) -> None:
        [node] = self.start_on(SMALL)
        self.s3.put_bucket_versioning(Bucket=self.BUCKET, VersioningConfiguration={"Status": "Enabled"})
        self.delete(self.fill(OBJECT))
        pages = self.s3.get_paginator("list_object_versions").paginate(Bucket=self.BUCKET)
        versions = [{"Key": each["Key"], "VersionId": each["VersionId"]}
                    for page in pages for each in page.get("Versions", [])]
        for part in range(6):
            self.kill_and_start(node)
            self.delete_versions(versions[part::6])
        self.kill_and_start(node)
        self.await_free(SMALL * 0.5, node.data)
        self.await_writes(OBJECT)
        self.done()

    def test_deleting_some_objects_of_each_segment_makes_room(self) -> None:
        [node] = self.start_on(SMALL)
        keys = self.fill(OBJECT)
        self.delete(keys[::4])
        self.await_free(35, node.data)
        self.await_writes(OBJECT)
        for key in keys[1::40]:
            self.assertEqual(len(self.s3.get_object(Bucket=self.BUCKET, Key=key)["Body"].read()), OBJECT)
        self.done()

    def test_a_node_in_state_full_deletes(self) -> None:
        [node] = self.start_on(SMALL * 3, settings={"storage.reserve_bytes": str(400 * MIB)})
        keys = self.fill(3 * MIB)
        leave_free(node.data, 60)
        self.kill_and_start(node)
        self.await_state("full", node)
        self.delete(keys)
        self.await_free(200, node.data)
        self.done()

    def test_what_makes_room_is_accepted(self) -> None:
        [node] = self.start_on(SMALL, settings={"lifecycle.day_ms": "1000"})
        s3, bucket = self.s3, self.BUCKET
        s3.create_bucket(Bucket="empty")
        s3.put_bucket_versioning(Bucket="empty", VersioningConfiguration={"Status": "Enabled"})
        s3.put_bucket_tagging(Bucket=bucket, Tagging={"TagSet": [{"Key": "a", "Value": "b"}]})
        s3.put_object(Bucket=bucket, Key="tagged", Body=b"", Tagging="a=b")
        upload = s3.create_multipart_upload(Bucket=bucket, Key="upload")["UploadId"]
        admin(node, "users", "create", "alice")
        self.fill(3 * MIB)
        leave_free(node.data, 15)
        self.await_state("refusing writes", node)

        admin(node, "quota", "set", "--bucket", bucket, "--bytes", "1GiB")
        admin(node, "quota", "set", "--user", "alice", "--bytes", "1GiB")
        admin(node, "users", "delete", "alice")
        s3.put_bucket_versioning(Bucket="empty", VersioningConfiguration={"Status": "Suspended"})
        s3.put_bucket_policy(Bucket=bucket, Policy=json.dumps({"Version": "2012-10-17", "Statement": [{
            "Effect": "Deny", "Principal": "*", "Action": "s3:PutObject", "Resource": f"arn:aws:s3:::{bucket}/x"}]}))
        s3.delete_bucket_tagging(Bucket=bucket)
        s3.delete_object_tagging(Bucket=bucket, Key="tagged")
        s3.abort_multipart_upload(Bucket=bucket, Key="upload", UploadId=upload)
        s3.delete_bucket(Bucket="empty")
        self.assertFalse(self.try_put(s3, "more", b"x"))
        s3.put_bucket_lifecycle_configuration(Bucket=bucket, LifecycleConfiguration={"Rules": [
            {"Status": "Enabled", "Filter": {}, "Expiration": {"Days": 1}}]})
        self.await_free(SMALL * 0.5, node.data)
        self.done()

    def test_a_full_node_is_joined_and_drained(self) -> None:
        [node] = self.start_on(SMALL)
        self.put(100, OBJECT, 3 * MIB)
        self.fill(3 * MIB)
        leave_free(node.data, 15)
        self.await_state("refusing writes", node)
        other = join(self.world.cluster, node)
        admin(node, "drain", "1")
        self.s3 = self.world.s3(1)
        self.await_writes(3 * MIB)
        self.read_all(1)
        await_rest(other, 1)
        self.done()


class ThreeNodes(WithSmallDisks):
    def test_all_are_full_and_one_misses_the_deletes(self) -> None:
        nodes = self.start_on(SMALL, SMALL, SMALL)
        self.put(OBJECT)
        keys = self.fill(OBJECT)
        for node in nodes:
            leave_free(node.data, min(17, free_mib(node.data) - 1))
        self.kill_and_start(*nodes)
        nodes[2].kill()
        self.delete(keys)
        self.await_free(SMALL * 0.5, nodes[0].data, nodes[1].data)
        self.start_again(nodes[2])
        self.await_free(SMALL * 0.5, nodes[2].data)
        nodes[1].kill()
        self.s3 = self.world.s3(retries=10)
        self.await_writes(OBJECT)
        self.read_all()
        self.done()

    def test_a_full_follower_learns_that_one_huge_object_is_gone(self) -> None:
        nodes = self.start_on(4 * SMALL, 4 * SMALL, 2 * SMALL, settings={"cluster.shards": "1"})
        self.put(*[3 * MIB // 2] * 80)
        self.s3.put_object(Bucket=self.BUCKET, Key="huge", Body=bytes(120 * MIB))
        wait_until("node 3 has all bodies", lambda: admin(nodes[2], "verify", check=False).returncode == 0)
        leave_free(nodes[2].data, 15)
        self.await_state("full", nodes[2])
        self.await_writes(100)  # it drops this entry, and so all that follow
        self.delete(["huge"])
        self.await_free(100, nodes[2].data)
        self.await_state("ok", nodes[2])
        self.read_all(2)
        self.done()

    def start_with_one_shard(self) -> list[cluster.Node]:
        return self.start_on(SMALL, SMALL, SMALL, settings={
            "cluster.shards": "1", "timers.leftovers_ms": "500", "lifecycle.day_ms": "2000"})

    def put_on_all(self) -> None:
        self.put(*[10 * MIB] * 4)
        wait_until("all have the bodies", lambda: len(body_files(*(each.data for each in self.world.nodes))) == 12)

    def leave_behind(self, node: cluster.Node) -> None:
        leave_free(node.data, 8)
        self.await_state("full", node)
        self.await_writes(100)  # it drops this entry, and so all that follow

    def back_up(self) -> None:
        run_drumlin("backup", os.path.join(self.world.directory, "backup"), node=self.world.nodes[0], check=True,
                    timeout=120)

    def test_a_backup_holds_nothing_while_most_replicas_lack_room(self) -> None:
        nodes = self.start_with_one_shard()
        self.back_up()
        self.put_on_all()
        for node in nodes[1:]:
            leave_free(node.data, 14)
        self.await_state("refusing writes", *nodes[1:])
        wait_until("node 1 leads", lambda: view(nodes[0])["nodes"][0]["leaders"] > 0)
        self.delete(list(self.objects))
        self.await_free(40, nodes[1].data, nodes[2].data)
        self.await_writes(100)
        self.done()

    def test_a_full_follower_learns_that_a_backup_has_released_bodies(self) -> None:
        nodes = self.start_with_one_shard()
        self.back_up()
        self.put_on_all()
        self.delete(list(self.objects))
        self.leave_behind(nodes[2])
        self.back_up()
        wait_until("node 1 has no bodies", lambda: not body_files(nodes[0].data))
        self.await_free(40, nodes[2].data)
        self.done()

    def test_a_full_follower_learns_that_bodies_have_moved_to_a_tier(self) -> None:
        cold = self.enterContext(World(1, SETTINGS, tls=False))
        cold.s3().create_bucket(Bucket="cold")
        nodes = self.start_with_one_shard()
        admin(nodes[0], "tier", "add", "COLD", f"{cold.nodes[0].s3}/cold",
              f"--access-key={cold.cluster.keys['access_key']}", f"--secret-key={cold.cluster.keys['secret_key']}")
        self.put_on_all()
        self.leave_behind(nodes[2])
        self.s3.put_bucket_lifecycle_configuration(Bucket=self.BUCKET, LifecycleConfiguration={"Rules": [
            {"Status": "Enabled", "Filter": {}, "Transitions": [{"Days": 0, "StorageClass": "COLD"}]}]})
        wait_until("node 1 has no bodies", lambda: not body_files(nodes[0].data))
        self.await_free(40, nodes[2].data)
        self.read_all(2)
        self.done()

    def test_disks_of_three_sizes(self) -> None:
        """The smallest fills unnoticed. Writes are refused when the second does, and deletes free all."""
        nodes = self.start_on(SMALL, SMALL + 100, 4 * SMALL)
        keys = self.fill(OBJECT)
        self.assertGreater(len(keys) * OBJECT, SMALL * MIB)
        # A full node reclaims its log, and then takes entries until it is full again.
        self.assertIn(self.state(nodes[0]), ("full", "refusing writes"))
        self.assertEqual([self.state(node) for node in nodes[1:]], ["refusing writes", "ok"])
        self.delete(keys)
        self.await_free(SMALL * 0.5, nodes[0].data, nodes[1].data)
        self.await_state("ok", *nodes)
        self.await_writes(OBJECT)
        self.done()


class DataDrives(WithSmallDisks):
    def test_clients_do_not_notice_one_node_with_full_drives(self) -> None:
        world = World(3, SETTINGS | {"timers.leader_balance_ms": "500"}, tls=False)
        nodes = [NodeWithDrives(world.cluster, node.id, 2) for node in world.nodes]
        world.nodes[:] = nodes
        full = nodes[0]
        mount(full.data, 400)
        for drive in full.drives:
            mount(drive, 20)
        self.start(world)
        leave_free(full.data, 150)  # less than half, so it takes no bodies either
        wait_until("node 1 leads a shard", lambda: view(full)["nodes"][0]["leaders"] > 0)
        wait_until("only its drives count", lambda: view(full)["nodes"][0]["free_bytes"] < 40 * MIB)

        clients = [world.s3(node, retries=1, timeout=60) for node in range(3)]
        body = self.chance.randbytes(3 * MIB)
        keys = [f"large-{number}" for number in range(30)]
        for number, key in enumerate(keys):
            clients[number % 3].put_object(Bucket=self.BUCKET, Key=key, Body=body)
        for key in keys[-4:]:
            self.expect_body(clients[0], body, Key=key)
        self.assertLess(view(nodes[1])["nodes"][0]["free_bytes"], 3 * MIB)
        self.assertLess(ask(world, "/v1/status")["disk"]["body_room_bytes"], 3 * MIB)

        # Entries that were on their way when another node died can be committed only with node 1.
        def upload(number: int) -> None:
            s3 = world.s3(0, retries=1, timeout=60)
            with contextlib.suppress(botocore.exceptions.ClientError):
                while nodes[1].pid() is not None:
                    s3.put_object(Bucket=self.BUCKET, Key=keys[number], Body=body[:MIB + 1])

        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            uploads = pool.map(upload, range(len(keys) - 12, len(keys) - 4))
            time.sleep(1)
            nodes[1].kill()
            list(uploads)
        self.s3 = world.s3(retries=10)
        self.put(*[100] * 16)
        self.start_again(nodes[1])

        # It has no room for the later bodies, and must still hear that the earlier ones are deleted.
        self.kill_and_start(full)
        self.delete(keys[:-4])

        def names(node: NodeWithDrives) -> set[str]:
            return {f"{path.parent.name}/{path.name}" for path in body_files(*node.drives)}

        wait_until("node 1 has the four bodies that are left",
                   lambda: len(names(full)) == 4 and names(full) == names(nodes[1]))
        self.done()

    def test_finished_files_take_only_their_size_on_xfs(self) -> None:
        if os.geteuid() != 0 or not shutil.which("mkfs.xfs"):
            self.skipTest("needs root and xfsprogs")
        world = World(1, SETTINGS, tls=False)
        data = world.nodes[0].data
        os.mkdir(data)
        image = os.path.join(world.directory, "xfs")
        subprocess.run(["mkfs.xfs", "-q", "-d", f"file,name={image},size=8g"], check=True)
        if subprocess.run(["mount", "-o", "loop", image, data], check=False).returncode != 0:
            self.skipTest("XFS cannot be mounted here")
        self.start(world)
        body = self.chance.randbytes(70_000_000)
        for number in range(10):
            self.world.s3(timeout=120).put_object(Bucket=self.BUCKET, Key=str(number), Body=body)
        self.assertLess(sum(path.stat().st_blocks * 512 for path in body_files(data)) / MIB, 670)
        self.done()

    def test_no_finished_file_stays_open_for_writing(self) -> None:
        [node] = self.start_on(SMALL, settings={"storage.write_once_bytes": "0"})
        self.put(3 * MIB, *[OBJECT] * 80)
        self.read_all()

        def writable(directory: str) -> int:
            count = 0
            for link in pathlib.Path(f"/proc/{node.pid()}/fd").iterdir():
                with contextlib.suppress(FileNotFoundError):
                    count += f"/{directory}/" in os.readlink(link) and link.lstat().st_mode & 0o200 != 0
            return count

        self.assertEqual(writable("large"), 0)
        self.assertGreater(len(os.listdir(os.path.join(node.data, "segments"))), 3)
        self.assertIn(writable("segments"), (1, 2))  # the newest, and maybe one that is not synced
        self.done()


class Manual(WithGrown, WithSmallDisks):
    """The section "A full disk" of TROUBLESHOOTING.md."""

    def mount_disks(self, node: InstalledNode) -> None:
        if not os.path.ismount(node.data):
            mount(node.data, SMALL)
            for drive in node.drives:
                mount(drive, 60)

    def start(self, world: World) -> None:
        self.mount_disks(world.nodes[0])
        super().start(world)

    def start_again(self, *nodes: cluster.Node) -> None:
        for node in self.nodes:
            self.mount_disks(node)
        super().start_again(*nodes)

    def test_full_system_drives(self) -> None:
        page = section("A full disk")
        self.grow(3, drives=1)
        for node in self.nodes:
            leave_free(node.data, 28)
        keys = self.fill(15 * KIB)
        ballast = [leave_free(node.data, min(18, free_mib(node.data) - 1)) for node in self.nodes]
        self.await_state(page.quote("refusing"), *self.nodes)
        self.assertIn("short of space", self.follow(self.nodes[0], page.command("admin cluster")))
        self.assertIn("disk: refusing writes", self.follow(self.nodes[0], page.command("admin status")))
        self.read_all()

        self.kill_and_start(*self.nodes)
        before = [free_mib(node.data) for node in self.nodes]
        self.delete(keys)
        for node, free in zip(self.nodes, before, strict=True):
            self.follow(node, page.command("admin compact"))
            self.await_free(free + len(keys) * 10 * KIB / MIB, node.data)
        for path in ballast:
            os.remove(path)
        self.await_state("ok", *self.nodes)
        self.await_writes(15 * KIB)
        self.read_all()
        self.done()

    def test_full_data_drives(self) -> None:
        page = section("A full disk")
        self.grow(3, drives=1)
        # With coding on, nodes that are short of space convert by themselves, so the drives would not stay full.
        admin(self.nodes[0], "coding", "off", "--now")
        for node in self.nodes:
            leave_free(node.data, 90)
        keys = self.fill(MIB // 2)
        self.follow(self.nodes[0], page.command("admin cluster"))
        self.assertLess(sorted(each["free_bytes"] for each in view(self.nodes[0])["nodes"])[1], 3 * MIB)
        self.assertIn("room for large bodies", self.follow(self.nodes[0], page.command("admin status")))
        self.put(100)
        self.read_all()

        # Conversion makes room although the drives are full.
        self.follow(self.nodes[0], page.command("admin coding"))
        self.await_writes(MIB // 2)

        keys += self.fill(MIB // 2, "more")
        self.kill_and_start(*self.nodes)
        self.delete([*keys, "again"])
        self.await_coded()
        self.await_free(55, *(node.drives[0] for node in self.nodes))

        self.fill(MIB // 2)
        for node in self.nodes:
            drive = f"{node.data}-new-drive"
            mount(drive, 100)
            self.follow(node, page.command("admin drive add"), {"PATH": drive})
        self.await_writes(MIB // 2)
        self.read_all()
        self.done()


if __name__ == "__main__":
    main()

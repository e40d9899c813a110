"""Drives and nodes that are away, while an operator moves, removes and replaces things."""

import functools
import os
import pathlib
import shutil
import subprocess
import tempfile
import typing
import unittest

from support.drives import SIZES, NodeWithDrives, WithDrives
from support.files import KIB, QUICK, SMALL_CHUNKS, WithFiles, ask, await_coding, body_files
from support.world import World, cluster

from growing import JoinedNode, admin, await_rest, join, token, view, wait_until  # isort: skip


def unmount(drive: str) -> None:
    os.rename(drive, drive + "-away")
    os.mkdir(drive)


def mount(drive: str) -> None:
    os.rename(drive + "-away", drive)


def hide_label(drive: str) -> None:
    """For a running node, which would follow a renamed directory."""
    os.rename(f"{drive}/drumlin-drive", f"{drive}/.label")


def restore_label(drive: str) -> None:
    os.rename(f"{drive}/.label", f"{drive}/drumlin-drive")


def record_of(member: cluster.Node, node: int) -> dict[str, typing.Any]:
    """Empty if the node was removed."""
    return next((each for each in view(member)["nodes"] if each["id"] == node), {})


def has_files(node: cluster.Node, count: int) -> bool:
    return len(body_files(node.data)) == count


def await_warning(member: cluster.Node, text: str) -> None:
    wait_until(f"a warning says: {text}", lambda: text in " ".join(view(member)["warnings"]))


class OneCopy(WithDrives):
    def drain_without_the_drive(self) -> tuple[NodeWithDrives, cluster.Node]:
        first = self.start_nodes(1, 1)
        admin(first, "replicas", 1)
        self.stop(first)
        unmount(first.drives[0])
        self.start_again(first)
        second = join(self.world.cluster, first)
        wait_until("node 2 is active", lambda: record_of(first, 2)["state"] == "active")
        admin(first, "drain", 1, "--no-wait")
        await_warning(first, "large bodies wait for a drive of node 1")
        self.assertGreater(record_of(first, 1)["replicas"], 0)
        self.assertIn("drain 1", admin(first, "remove", 1, check=False).stderr)
        return first, second

    def expect_all_on(self, node: cluster.Node, former: NodeWithDrives) -> None:
        self.assertIn("Node 1 is empty", admin(node, "drain", 1).stdout)
        self.assertEqual(body_files(*former.drives), [])
        admin(node, "remove", 1)
        self.assertTrue(former.wait_dead(60))
        self.read_all(1)
        self.done()

    def test_going_down_to_one_copy_keeps_the_good_one(self) -> None:
        first = self.start_nodes(3, 1)
        for path in map(pathlib.Path, body_files(*self.nodes[1].drives)):
            content = path.read_bytes()
            path.write_bytes(bytes([content[0] ^ 1]) + content[1:])
        for name in body_files(*self.nodes[2].drives):
            os.remove(name)
        admin(first, "replicas", 1)
        wait_until("each body has one copy",
                   lambda: len(body_files(*(node.drives[0] for node in self.nodes))) <= len(SIZES))
        self.read_all()
        self.done()

    def test_a_drain_waits_for_an_unmounted_drive(self) -> None:
        first, second = self.drain_without_the_drive()
        mount(first.drives[0])
        self.expect_all_on(second, first)

    def test_a_drive_that_was_given_up_hands_its_copies_over(self) -> None:
        first, second = self.drain_without_the_drive()
        drive = first.drives[0]
        cost = f"No other drive or node confirms a copy of {len(SIZES)} objects in 1 bucket: files/object-0;"
        self.assertIn(cost, admin(first, "drive", "remove", drive, "--dry-run").stdout)
        self.assertIn(cost, admin(first, "drive", "remove", drive, check=False).stderr)
        self.await_states("missing")
        self.assertIn(cost, admin(first, "drive", "remove", drive, "--force").stdout)
        wait_until("the replicas have left node 1", lambda: record_of(first, 1)["replicas"] == 0)
        mount(drive)
        admin(first, "drive", "add", drive)
        self.expect_all_on(second, first)

    def test_the_files_of_a_forced_removal_are_adopted_again(self) -> None:
        node = self.start_nodes(1, 1)
        drive = node.drives[0]
        self.assertIn(f"{len(SIZES)} objects", admin(node, "drive", "remove", drive, "--force").stdout)
        self.assertIn("drive add --adopt", admin(node, "drive", "add", drive, check=False).stderr)
        admin(node, "drive", "add", "--adopt", drive)
        self.read_all()
        admin(node, "verify", "--deep")
        self.done()

    def test_the_drive_of_another_cluster_is_refused_and_stays_as_it_is(self) -> None:
        node = self.start_nodes(1, 1)
        foreign = tempfile.mkdtemp(dir=self.world.directory)
        with World(1, QUICK | SMALL_CHUNKS | {"storage.drives": foreign}) as stranger:
            s3 = stranger.s3()
            s3.create_bucket(Bucket=self.BUCKET)
            for key, body in self.objects.items():
                s3.put_object(Bucket=self.BUCKET, Key=key, Body=body[::-1])
            # A file gets its final name after the answer.
            wait_until("the files are complete", lambda: len(body_files(foreign)) == len(SIZES))

        def contents() -> dict[pathlib.Path, bytes]:
            return {path: path.read_bytes() for path in pathlib.Path(foreign).rglob("*") if path.is_file()}

        before = contents()
        self.assertEqual(len(body_files(foreign)), len(SIZES))
        refused = admin(node, "drive", "add", "--adopt", foreign, check=False)
        self.assertIn("another cluster may need them", refused.stderr)
        self.assertTrue(contents() == before)
        self.await_states("active")
        self.read_all()
        self.done()


class UnnoticedDamage(WithDrives):
    def test_an_adopted_copy_repairs_replicas_that_are_all_damaged(self) -> None:
        first = self.start_nodes(4, 1)
        elsewhere = {str(shard["shard"]) for shard in view(first)["shards"] if first.id not in shard["voters"]}
        former = pathlib.Path(tempfile.mkdtemp(dir=self.world.directory))
        for path in body_files(*(node.drives[0] for node in self.nodes)):
            if path.parent.name in elsewhere:
                content = path.read_bytes()
                (former / "large" / path.parent.name).mkdir(parents=True, exist_ok=True)
                (former / "large" / path.parent.name / path.name).write_bytes(content)
                with path.open("r+b") as file:
                    file.write(bytes([content[0] ^ 1]))
        self.assertNotEqual(body_files(str(former)), [])

        admin(first, "drive", "add", "--adopt", former)
        wait_until("the adopted copies are deleted", lambda: not body_files(str(former)))
        self.read_all()
        self.done()

    def test_an_absent_node_stays_if_the_only_other_copy_is_damaged(self) -> None:
        self.start(World(1, QUICK | SMALL_CHUNKS | {"cluster.shards": "1"}, tls=False))
        (first,) = self.world.nodes
        self.put(*SIZES)
        second = join(self.world.cluster, first)
        await_rest(first, 2)
        wait_until("the second node has the bodies", lambda: len(body_files(f"{second.data}/node-1")) == len(SIZES))
        self.stop(second)
        with body_files(first.data)[0].open("r+b") as file:
            byte = file.read(1)[0]
            file.seek(0)
            file.write(bytes([byte ^ 1]))
        admin(first, "replicas", 1, "--no-wait")
        admin(first, "drain", 2, "--no-wait")

        # If the damage is found early, the node even keeps its replica, so the reasons differ.
        def stays_while_damage_is_known() -> bool:
            is_known = "large bodies wait for node 2" in " ".join(view(first)["warnings"])
            refused = admin(first, "remove", 2, check=False)
            self.assertNotEqual(refused.returncode, 0, refused.stdout)
            return is_known

        wait_until("the damage is found", stays_while_damage_is_known)
        self.start_again(second)
        admin(first, "drain", 2)
        self.read_all()
        self.done()


class DeletedFromOutside(WithDrives):
    def test_the_cost_of_a_drive_counts_fragments_that_have_just_gone_elsewhere(self) -> None:
        first = self.start_nodes(3, 1)
        admin(first, "coding", "4+2", "--now")
        await_coding(self.world, coded_bodies=len(SIZES), degraded_bodies=0)
        for node in self.nodes:
            self.await_files(node, 2 * len(SIZES))
        dry_run = functools.partial(admin, first, "drive", "remove", first.drives[0], "--force", "--dry-run")
        wait_until("the cost says what it has not checked", lambda: "which were not read" in dry_run().stdout)
        for path in body_files(*self.nodes[1].drives, *self.nodes[2].drives):
            path.unlink()
        self.assertIn(f"{len(SIZES)} coded bodies lack fragments already", dry_run().stdout)


class Coded(WithDrives):
    """Three nodes with 4+2. Node 3 is down, and node 2 has lost a drive: three of six fragments are at hand."""

    def setUp(self) -> None:
        self.start_nodes(3, 2)
        self.first, self.second, self.third = self.nodes
        admin(self.first, "coding", "4+2", "--now")
        await_coding(self.world, coded_bodies=len(SIZES))
        for node in self.nodes:
            self.await_files(node, 2 * len(SIZES))
        self.stop(self.third)
        self.stop(self.second)
        shutil.rmtree(self.second.drives[0])
        self.second.start()
        await_coding(self.world, unreadable_bodies=len(SIZES))

    def replace_disk_of(self, node: NodeWithDrives) -> None:
        command = [node.binary, "admin", "replace", str(node.id), "--accept-loss", "--config", self.first.config]

        def is_replaced() -> bool:
            with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as replacing:
                assert replacing.stdout is not None
                retired = bool(replacing.stdout.readline())  # a refusal prints nothing here
                replacing.kill()
            return retired

        wait_until("the others retire the disk", is_replaced)
        self.start_again(node)

    def expect_all_rebuilt(self) -> None:
        await_coding(self.world, degraded_bodies=0)
        self.read_all()
        self.done()

    def test_a_spare_at_its_address_does_not_remove_a_node_whose_fragments_are_needed(self) -> None:
        spare = JoinedNode(self.world.cluster, self.first, token(self.first), {})
        spare.s3_port, spare.api_port, spare.peer_port = self.third.s3_port, self.third.api_port, self.third.peer_port
        self.world.nodes.append(spare)
        spare.start()
        await_warning(self.first, "node 4 has joined at the address of node 3")
        wait_until("the replicas have left node 3", lambda: record_of(self.first, 3).get("replicas", 0) == 0)
        self.assertIn("still has fragments", admin(self.first, "remove", 3, check=False).stderr)

        self.third.s3_port = cluster.free_port()
        self.third.api_port, self.third.peer_port = self.third.s3_port + 1, self.third.s3_port + 2
        self.world.nodes.remove(spare)  # it is no founder
        self.third.write_config()
        self.world.nodes.append(spare)
        self.third.start()
        self.expect_all_rebuilt()
        self.assertIn("Node 3 is empty", admin(self.first, "drain", 3).stdout)

    def test_replace_counts_the_bodies_of_shards_without_a_leader(self) -> None:
        self.stop(self.second)
        dry_run = functools.partial(admin, self.first, "replace", 2, 3, "--dry-run", check=False)
        wait_until("the disks are silent", lambda: dry_run().returncode == 0)
        self.assertIn(f"{len(SIZES)} coded bodies have too few fragments", dry_run().stdout)

    def test_the_drives_of_a_lost_node_are_adopted(self) -> None:
        shutil.rmtree(self.third.data)
        cost = f"{len(SIZES)} coded bodies have too few fragments"
        wait_until("a dry run names the cost",
                   lambda: cost in admin(self.first, "replace", 3, "--dry-run", check=False).stdout)
        self.assertNotIn("replaced a peer's disk", self.first.log_tail(1000))
        self.replace_disk_of(self.third)
        advice = " ".join(ask(self.world, "/v1/drives", 2)["warnings"])
        self.assertNotIn("empty", advice)
        for drive in self.third.drives:
            self.assertIn(f"drumlin admin drive add --adopt {drive}", advice)
            admin(self.third, "drive", "add", "--adopt", drive)
        self.expect_all_rebuilt()


class NewCluster(WithDrives):
    def test_the_survivor_adopts_the_drives_of_the_others(self) -> None:
        survivor = self.start_nodes(3, 1)
        admin(survivor, "coding", "4+2", "--now")
        await_coding(self.world, coded_bodies=len(SIZES))
        for node in self.nodes:
            self.await_files(node, 2 * len(SIZES))
        self.stop(*self.nodes)
        del self.world.nodes[1:]
        survivor.write_config()
        subprocess.run([survivor.binary, "force-new-cluster", "--accept-loss", "--config", survivor.config],
                       check=True, capture_output=True, timeout=120)
        self.start_again(survivor)
        admin(survivor, "drive", "add", "--adopt", self.nodes[1].drives[0])
        self.read_all()
        await_coding(self.world, fragment_bytes=sum(SIZES))  # coding is off, so each body becomes whole
        unneeded = self.nodes[2].drives[0]
        self.assertIn("outdate files", admin(survivor, "drive", "add", "--adopt", unneeded, check=False).stderr)
        self.assertEqual(len(body_files(unneeded)), 2 * len(SIZES))
        self.read_all()
        self.done()


class CopiesOfCodedBodies(WithDrives):
    def test_a_returning_copy_stays_while_its_body_lacks_fragments(self) -> None:
        first = self.start_nodes(3, 2)
        returning = first.drives[0]
        copies = body_files(returning)
        hide_label(returning)
        self.await_states("active", "missing")
        admin(first, "coding", "4+2", "--now")
        for node in self.nodes[1:]:
            self.await_files(node, 2 * len(SIZES))
            for drive in node.drives:
                hide_label(drive)
        await_coding(self.world, unreadable_bodies=len(SIZES))

        restore_label(returning)
        self.await_states("active", "active")
        # The copies of deleted objects go by the same census, so the others were judged by then.
        keys = {body[:64]: key for key, body in self.objects.items()}
        deleted, *kept = copies
        key = keys[deleted.read_bytes()[:64]]
        self.s3.delete_object(Bucket=self.BUCKET, Key=key)
        del self.objects[key]
        wait_until("the copy of the deleted object goes", lambda: not deleted.exists())
        self.assertEqual(body_files(returning), kept)

        for node in self.nodes[1:]:
            for drive in node.drives:
                restore_label(drive)
        wait_until("the copies go", lambda: not any(path.exists() for path in kept))
        self.read_all()
        self.done()

    def test_a_returning_copy_serves_reads_through_every_node_when_the_fragments_are_lost(self) -> None:
        first = self.start_nodes(3, 1)
        hide_label(first.drives[0])
        self.await_states("missing")
        spare = os.path.join(self.world.directory, "spare")
        os.mkdir(spare)
        admin(first, "drive", "add", spare)
        admin(first, "coding", "4+2", "--now")
        for node in self.nodes[1:]:
            self.await_files(node, 2 * len(SIZES))
        self.stop(*self.nodes)
        for path in body_files(*(node.drives[0] for node in self.nodes[1:])):
            path.unlink()
        restore_label(first.drives[0])
        self.start_again(*self.nodes)
        await_coding(self.world, unreadable_bodies=len(SIZES))
        for number in range(3):
            self.read_all(number)


class Costs(WithDrives):
    def test_commands_say_what_the_cluster_no_longer_survives(self) -> None:
        node = self.start_nodes(3, 1)
        objects = f"{len(SIZES)} objects in 1 bucket"
        one_copy = f"Cost: The cluster, with {objects}, will survive the loss of no node, instead of 1.\n"
        self.assertEqual(admin(node, "replicas", 1, "--dry-run").stdout, one_copy + "Nothing was changed.\n")
        coded = f"Cost: Of {objects}, the bytes of the large ones will survive the loss of 1 node, instead of 2.\n"
        self.assertEqual(admin(node, "coding", "4+2", "--dry-run").stdout, coded + "Nothing was changed.\n")
        self.assertIn("loses no data", admin(node, "drive", "remove", node.drives[0], "--dry-run").stdout)
        self.assertIn("3 copies need 3 nodes", admin(node, "drain", 2, "--dry-run", check=False).stderr)
        self.assertEqual((view(node)["replicas"], ask(self.world, "/v1/coding")["scheme"]), (3, "off"))
        self.await_states("active")
        self.assertTrue(admin(node, "replicas", 1).stdout.startswith(one_copy))
        await_rest(node, 3)
        self.read_all()
        self.done()

    def test_giving_up_a_drive_is_not_approved_before_the_other_copies_are_read(self) -> None:
        node = self.start_nodes(3, 1)
        remove = functools.partial(admin, node, "drive", "remove", node.drives[0])
        wait_until("no cost is known", lambda: "Cost:" not in remove("--force", "--dry-run").stdout)
        self.assertIn("were not read", remove("--force", "--dry-run").stdout)
        hide_label(node.drives[0])
        self.await_states("missing")
        self.assertIn("were not read", remove("--dry-run").stdout)
        self.assertIn("drumlin admin repair", remove().stdout)
        self.done()


class OnlyOnASilentNode(WithFiles):
    """Node 3 has missed some large bodies, node 1 has lost two of them, and node 2 is down."""

    def catch_up(self, settings: dict[str, str], small_writes: int) -> None:
        one_chunk = {"storage.chunk_bytes": str(128 * KIB)}
        self.start(World(3, QUICK | SMALL_CHUNKS | one_chunk | {"cluster.shards": "1"} | settings))
        first, second, third = self.world.nodes
        self.stop(third)
        self.put(*SIZES[:6], *(8 * KIB,) * small_writes)
        wait_until("both nodes have the bodies", lambda: len(body_files(first.data, second.data)) == 12)
        self.stop(first, second)
        missing, damaged = body_files(first.data)[1:5:3]
        missing.unlink()
        content = bytearray(damaged.read_bytes())
        content[80 * KIB] ^= 1  # not in the first piece of its chunk
        damaged.write_bytes(content)
        self.start_again(first, third)
        self.s3 = self.world.s3(retries=10)
        self.put(KIB)
        self.start_again(second)
        for node in (first, third):
            wait_until(f"node {node.id} has the bodies", functools.partial(has_files, node, 6))
        self.read_all(2)

    def got_a_snapshot(self) -> bool:
        return "installed a snapshot" in pathlib.Path(self.world.nodes[2].log).read_text(encoding="utf-8")

    def test_entries_do_not_wait_for_them(self) -> None:
        self.catch_up({}, 0)
        self.assertFalse(self.got_a_snapshot())
        self.done()

    def test_a_snapshot_does_not_wait_for_them(self) -> None:
        sizes = ("kv_flush_wal", "wal_segment", "wal_retain", "wal_max")
        self.catch_up({f"storage.{name}_bytes": "100000" for name in sizes}, 100)
        self.assertTrue(self.got_a_snapshot())
        self.done()


if __name__ == "__main__":
    unittest.main()

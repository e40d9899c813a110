"""The procedures of docs/TROUBLESHOOTING.md for nodes that are slow, stop or do not start, and for
salvage, on a cluster that has grown and has coded bodies. Commands and messages come from the page."""

import contextlib
import functools
import hashlib
import json
import os
import pathlib
import re
import resource
import shutil
import socket
import subprocess
import time
import unittest
import unittest.mock
from collections.abc import Callable

import botocore.exceptions
from support.damage import flip, flip_largest_table
from support.faults import WithPreloadedFaults
from support.files import KIB, body_files, is_fragment
from support.grown import InstalledNode, WithGrown, section
from support.world import cluster

from growing import PATIENCE_S, admin, await_rest, view, wait_until  # isort: skip

# The log is soon truncated, so that it cannot rebuild a store by itself.
SHORT_LOG = {f"storage.{name}_bytes": "20000" for name in ("kv_flush_wal", "wal_segment", "wal_retain")}
NOT_READY = section("A node runs but is not ready")


def pattern_of(quoted: str) -> str:
    """On the page, N and 9000 stand for any number, and "..." for any text."""
    return re.sub(r"\b(N|9000)\b", r"\\d+", ".*".join(re.escape(part.strip()) for part in quoted.split("...")))


def is_intact(node: InstalledNode) -> bool:
    return admin(node, "verify", "--deep", check=False).returncode == 0


class WithFaults(WithGrown, WithPreloadedFaults):
    def exit_code(self, node: InstalledNode) -> int:
        self.assertTrue(node.wait_dead(PATIENCE_S), "it goes on running")
        assert node.child is not None
        return int(node.child.returncode)

    def expect_whole(self) -> None:
        """All objects have all their fragments, and every node takes writes."""
        self.await_coded()
        for node in self.nodes:
            if node.pid() is not None:
                self.read_all(node.id - 1)
                self.world.s3(node.id - 1).put_object(Bucket=self.BUCKET, Key="later", Body=b"text")
                wait_until(f"node {node.id} is intact", functools.partial(is_intact, node))
        self.done()

    def write_until(self, what: str, holds: Callable[[], bool]) -> None:
        def after_a_write() -> bool:
            self.put(10 * KIB)
            return holds()

        wait_until(what, after_a_write)


class NoStart(WithFaults):
    PAGE = section("A node does not start")

    def expect_message(self, said: str, message: str) -> None:
        self.assertIn(message, self.PAGE.quoted())
        self.assertRegex(said.splitlines()[-1], pattern_of(message))

    def refuses(self, node: InstalledNode, message: str, settings: dict[str, str] | None = None) -> None:
        """With these settings, which are then restored."""
        with unittest.mock.patch.dict(node.settings, settings or {}):
            node.start()
            self.assertEqual(self.exit_code(node), 1, node.log_tail())
        self.expect_message(node.log_tail(), message)

    def test_wrong_settings(self) -> None:
        self.grow()
        founder, joined = self.nodes[0], self.nodes[2]
        self.use_faults(joined)
        self.stop(founder)
        self.refuses(founder, "belongs to node N", {"node.id": "2"})
        self.refuses(founder, "was made with ... cluster.shards", {"cluster.shards": "8"})
        self.refuses(founder, "was made with storage.kv", {"storage.kv": "file"})
        self.start_again(founder)
        self.stop(joined)
        self.refuses(joined, "belongs to node N", {"node.id": "2"})
        self.refuses(joined, "was made with storage.kv", {"storage.kv": "file"})
        self.refuses(joined, "the name ... does not resolve", {"node.listen": "nowhere.invalid"})
        self.refuses(joined, "is in use by another process", {"node.data": founder.data})
        with socket.create_server((cluster.HOST, joined.s3_port)):
            self.refuses(joined, "ports.s3 = 9000 on ...")
        joined.write_config()
        few = subprocess.run(joined.command(), capture_output=True, text=True, timeout=PATIENCE_S, check=False,
                             preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_NOFILE, (300, 300)))
        self.expect_message(few.stderr, "this process may open N files")
        self.start_again(joined)
        self.expect_whole()

    def test_a_disk_that_is_not_mounted_or_is_an_old_copy(self) -> None:
        self.grow()
        node = self.nodes[2]
        faults = self.use_faults(node)
        self.stop(node)
        own, copy = node.data + "-own", node.data + "-copy"
        shutil.copytree(node.data, copy)
        self.start_again(node)
        self.put(2 * KIB)
        self.stop(node)
        os.rename(node.data, own)

        os.mkdir(node.data)
        (faults / "fstab").write_text(f"/dev/none {os.path.realpath(node.data)} ext4 defaults 0 0\n")
        self.refuses(node, "names a file system ... that is not mounted")
        (faults / "fstab").unlink()
        os.rename(copy, node.data)
        node.start()
        self.assertEqual(self.exit_code(node), 1)
        copies = next(row[0] for row in self.PAGE.rows() if "is an old copy" in row[0])
        self.assertRegex(node.log_tail(1), "|".join(re.findall("`(.+?)`", copies)))

        shutil.rmtree(node.data)
        os.rename(own, node.data)
        self.start_again(node)
        self.expect_whole()

    def test_a_removed_node_joins_with_an_empty_data_directory(self) -> None:
        self.grow(4)
        first, node = self.nodes[0], self.nodes[3]
        admin(first, "drain", node.id)
        admin(first, "remove", node.id)
        self.assertTrue(node.wait_dead(PATIENCE_S))
        self.refuses(node, "was removed from")

        node.empty(node.data, *node.drives)
        with unittest.mock.patch.object(node, "flags", []):  # it becomes a cluster of its own
            self.start_again(node)
            self.stop(node)
            self.refuses(node, "belongs to another cluster", {"cluster.secret": "a" * 64})
        node.join_through(first)
        self.refuses(node, "only an empty one can join")
        node.empty(node.data, *node.drives)
        self.start_again(node)
        await_rest(first, 4)
        self.expect_whole()

    def test_a_wiped_or_damaged_data_directory_is_replaced(self) -> None:
        self.grow()
        first, node = self.nodes[0], self.nodes[2]
        self.stop(node)
        for name in ("hardstate.a", "hardstate.b"):
            os.remove(os.path.join(node.data, name))
        node.start()
        self.assertEqual(self.exit_code(node), 1)
        self.assertIn("hardstate", node.log_tail(1))

        node.empty(node.data, *node.drives)
        self.join_with_own_id(node, first)
        self.refuses(node, "node.id = N is not free")
        self.replace_disk(node, first)

    def test_a_wiped_founder_is_not_ready_and_is_replaced(self) -> None:
        self.grow()
        founder = self.nodes[0]
        reason = NOT_READY.quote("this node is a cluster").partition("2")[0]
        self.stop(founder)
        founder.empty(founder.data, *founder.drives)
        founder.start()
        self.await_probe(founder, "/health/ready", 503, reason)
        self.assertIn("`drumlin admin replace 1`", admin(founder, "doctor", check=False).stdout)
        self.stop(founder)
        del founder.settings["cluster.shards"]
        self.replace_disk(founder, self.nodes[1])

    def join_with_own_id(self, node: InstalledNode, member: InstalledNode) -> None:
        node.join_through(member)
        own_id = section("A lost disk").command("--join").replace("node.id=3", f"node.id={node.id}")
        node.flags += own_id.split()[-2:]

    def replace_disk(self, node: InstalledNode, member: InstalledNode) -> None:
        node.empty(node.data, *node.drives)
        time.sleep(10)  # step 2
        words = self.words_of(member, section("A lost disk").command("admin replace"), {"3": str(node.id)})
        replace = self.enterContext(subprocess.Popen(words, stdout=subprocess.PIPE, text=True))
        self.addCleanup(replace.kill)
        assert replace.stdout is not None
        self.assertIn("is refused from now on", replace.stdout.readline())
        self.join_with_own_id(node, member)
        self.start_again(node)
        self.assertEqual(replace.wait(PATIENCE_S), 0)
        await_rest(member, 3)
        self.expect_whole()


class NotReady(WithFaults):
    def await_reason(self, node: InstalledNode, start: str, *changes: tuple[str, str]) -> None:
        """`changes` turn the page's example into what this cluster says."""
        reason = NOT_READY.quote(start)
        for old, new in changes:
            reason = reason.replace(old, new)
        self.await_probe(node, "/health/ready", 503, reason)

    def test_nodes_are_down_or_out_of_reach(self) -> None:
        self.grow()
        first, second, third = self.nodes
        self.stop(second, third)
        self.await_reason(first, "N of 256", ("N of 256", f"of {len(view(first)['shards'])}"))
        self.start_again(second)
        self.read_all()

        self.start_again(third)
        faults = self.use_faults(third)
        self.stop(third)
        (faults / "no-connect").touch()
        third.start()
        self.await_reason(third, "this node hears", ("this node hears nodes 1, 2", ""), (" them", ""))
        (faults / "no-connect").unlink()
        self.await_probe(third, "/health/ready", 200)
        self.expect_whole()

    def test_a_wrong_region_and_an_audit_file_that_cannot_be_written(self) -> None:
        self.grow()
        node = self.nodes[2]
        self.stop(node)
        with unittest.mock.patch.dict(node.settings, {"node.region": "eu-north-1"}):
            node.start()
            self.await_reason(node, "is another here")
            self.stop(node)
        logs = pathlib.Path(self.world.directory, "logs")
        logs.mkdir()
        node.settings["audit.file"] = str(logs / "audit.log")
        self.start_again(node)
        away = logs.rename(logs.with_name("away"))
        with contextlib.suppress(botocore.exceptions.ClientError):
            self.world.s3(2, retries=1).delete_object(Bucket=self.BUCKET, Key="absent")
        self.await_reason(node, "the audit file")
        away.rename(logs)
        self.await_probe(node, "/health/ready", 200)
        self.expect_whole()

    def test_a_node_joins_with_a_wrong_address(self) -> None:
        self.grow()
        node = InstalledNode(self.world.cluster, 4, drives=2)
        self.nodes.append(node)
        node.join_through(self.nodes[0])
        with unittest.mock.patch.dict(node.settings, {"node.advertise": "127.0.0.2"}):  # it listens on 127.0.0.1
            node.start()
            self.await_reason(node, "joining")
            self.stop(node)
        self.start_again(node)
        await_rest(self.nodes[0], 4)
        self.expect_whole()


class ExitCode70(WithFaults):
    def test_after_a_failed_sync_and_after_damage_the_next_start_recovers(self) -> None:
        page = section("A node stops with exit code 70")
        code = int(page.title.split()[-1])
        self.grow(settings=SHORT_LOG)
        node = self.nodes[2]
        faults = self.use_faults(node)
        self.s3 = self.world.s3(retries=10)
        for files in ("/wal/", "/kv/"):
            (faults / "failing-sync").write_text(files)
            self.write_until(f"a sync in {files} fails", lambda: node.pid() is None)
            self.assertEqual(self.exit_code(node), code, node.log_tail())
            self.read_all()
            (faults / "failing-sync").unlink()
            self.start_again(node)

        self.stop(node)
        flip_largest_table(node)
        fragments = {path: path.stat().st_ino for path in self.files(node)}
        node.start()
        while "setting it aside" not in node.log_tail(10_000):
            wait_until("the node runs or stops", lambda: bool(node.pid() is None or node.ready()))
            admin(node, "verify", "--deep", check=False)
            if "setting it aside" not in node.log_tail(10_000):
                self.assertEqual(self.exit_code(node), code, node.log_tail())
                node.start()
        self.world.cluster.wait_ready()
        wait_until("the store is rebuilt", lambda: "this node is complete again" in node.log_tail(10_000))
        self.assertEqual({path: path.stat().st_ino for path in self.files(node)}, fragments)
        self.expect_whole()


class Slow(WithFaults):
    PAGE = section("Slow or refused requests")

    def test_a_slow_disk_shows_in_the_times_of_syncs_and_loses_its_shards(self) -> None:
        self.grow()
        node = self.nodes[2]
        faults = self.use_faults(node)

        def leads() -> bool:
            return any(shard["leader"] == node.id for shard in view(self.nodes[0])["shards"])

        wait_until("the node leads a shard", leads)
        (faults / "slow-sync").write_text("/wal/")
        self.write_until("others lead its shards", lambda: not leads())
        command = self.PAGE.command("wal status")
        wait_until("the slow syncs show", lambda: any(
            float(ms) >= 1000 for ms in re.findall(r"up to +(\S+) ms", self.follow(node, command))))
        (faults / "slow-sync").unlink()
        self.expect_whole()

    def test_without_a_leader_the_check_of_the_cluster_names_the_nodes(self) -> None:
        self.grow(settings={"limits.request_timeout_ms": "3000"})
        row = next(row for row in self.PAGE.rows() if row[1].startswith("a shard has no leader"))
        self.stop(*self.nodes[1:])
        with self.assertRaises(botocore.exceptions.ClientError) as caught:
            self.world.s3(retries=1).get_object(Bucket=self.BUCKET, Key="object-1")
        answer = caught.exception.response
        self.assertEqual(f"{answer['ResponseMetadata']['HTTPStatusCode']} {answer['Error']['Code']}", row[0])
        check = section("Check a cluster", "OPERATING.md").command("admin status")
        wait_until("the missing nodes are named", lambda: "nodes 2, 3" in self.follow(self.nodes[0], check, code=None))
        self.start_again(*self.nodes[1:])
        self.expect_whole()


class Salvage(WithFaults):
    PAGE = section("Metadata are damaged on all nodes")
    CODED = "object-5"
    APART = ("object-110", "object-200", CODED)  # too far for their rows to share a block

    def prepare(self, nodes: int = 3) -> None:
        """Ends with all nodes stopped, and with the first objects no longer in any log."""
        self.grow(nodes, settings=SHORT_LOG)
        self.put(*(2 * KIB,) * 290)

        def is_truncated() -> bool:
            logs = (path for node in self.nodes for path in pathlib.Path(node.data).glob("wal/*.log"))
            with contextlib.suppress(FileNotFoundError):
                return not any(self.etag_of(self.APART[1]) in path.read_bytes() for path in logs)
            return False

        self.write_until("the logs are truncated", is_truncated)

        def all_equal() -> bool:
            states = [json.loads(admin(node, "status", "--json").stdout)["shards"] for node in self.nodes]
            applied = {(shard["shard"], shard["applied"]) for each in states for shard in each if shard.get("applied")}
            return len(applied) == len(dict(applied))

        wait_until("all replicas are equal", all_equal)
        self.stop(*self.nodes)

    def damage(self, node: InstalledNode, key: str | None = None) -> None:
        """The store cannot be opened, and the rows near that of the key cannot be read."""
        os.remove(os.path.join(node.data, "kv", "CURRENT"))
        if key is None:
            return
        etag = self.etag_of(key)
        tables = [path for path in pathlib.Path(node.data).glob("kv/*.sst") if etag in path.read_bytes()]
        self.assertTrue(tables, f"no table of node {node.id} has {key}")
        for path in tables:
            for found in re.finditer(etag, path.read_bytes()):
                flip(str(path), found.start())

    def etag_of(self, key: str) -> bytes:
        return hashlib.md5(self.objects[key]).hexdigest().encode()

    def await_the_symptom(self) -> None:
        symptom = self.PAGE.quote("no node has a sound")
        for node in self.nodes:
            node.start()
        for node in self.nodes:
            wait_until(f"node {node.id} says: {symptom}", functools.partial(self.says, node, symptom))
        self.stop(*self.nodes)

    def says(self, node: InstalledNode, text: str) -> bool:
        return text in admin(node, "status", check=False).stdout

    def salvage_with_copies(self, node: InstalledNode, code: int) -> str:
        """Step 3, with only those files of the others that the page calls sufficient."""
        names = re.search(r"Copies of (.*?) suffice", " ".join(self.PAGE.text.split()))
        assert names is not None
        mounts = {}
        for number, other in enumerate((each for each in self.nodes if each is not node), 2):
            copy = mounts[f"/mnt/node-{number}"] = f"{other.data}-for-{node.id}"
            os.mkdir(copy)
            for name in re.findall("`(.+?)`", names.group(1)):
                subprocess.run(["cp", "-r", os.path.join(other.data, name), copy], check=True)
        return self.follow(node, f"{self.PAGE.command('admin salvage')} {self.PAGE.quote('--from')}", mounts, code)

    def test_each_of_four_nodes_restores_its_own_shards(self) -> None:
        self.prepare(4)
        for node in self.nodes:
            self.damage(node)
        self.await_the_symptom()
        for node in self.nodes:
            self.assertIn(self.PAGE.quote("exactly"), self.follow(node, self.PAGE.command("admin salvage")))
        self.start_again(*self.nodes)
        self.expect_whole()

    def test_nodes_fill_each_others_gaps(self) -> None:
        self.prepare()
        for node, key in zip(self.nodes, self.APART, strict=True):
            self.damage(node, key)
        self.await_the_symptom()
        for node in self.nodes:
            said = self.follow(node, self.PAGE.command("admin salvage"), code=1)
            self.assertIn(self.PAGE.quote("NOT restored"), said)
        self.salvage_with_copies(self.nodes[0], 0)
        self.start_again(*self.nodes)
        self.expect_whole()

    def test_the_fragments_of_lost_rows_stay_until_they_are_discarded(self) -> None:
        self.prepare()
        fragments = self.files()
        for node in self.nodes:
            self.damage(node, self.CODED)
        self.await_the_symptom()
        for node in self.nodes:
            self.follow(node, self.PAGE.command("admin salvage"), code=1)
        reports = [self.salvage_with_copies(node, 1) for node in self.nodes]
        self.assertIn("run this on the other nodes too", reports[0])
        self.start_again(*self.nodes)
        listed = {each["Key"] for each in self.s3.list_objects_v2(Bucket=self.BUCKET)["Contents"]}
        self.assertNotIn(self.CODED, listed)
        ranges = re.findall(r'keys between (?:"(.*?)"|the start) and (?:"(.*?)"|the end)', reports[0])
        for key in set(self.objects) - listed:
            self.assertTrue(any(after < key < (before or "~") for after, before in ranges), (key, reports[0]))
            del self.objects[key]
        self.read_all()
        for node in self.nodes:
            wait_until(f"node {node.id} keeps its files", functools.partial(self.says, node, "losses.txt"))
        time.sleep(10)  # after a start, unused fragments go within seconds
        self.assertEqual(self.files(), fragments)
        for node in self.nodes:
            self.stop(node)
            self.follow(node, self.PAGE.command("--discard"))
            self.start_again(node)
        self.expect_whole()

    def test_a_drive_that_is_not_mounted_is_named(self) -> None:
        self.prepare()
        self.start_again(*self.nodes)
        self.put(100 * KIB)  # too young to be coded
        wait_until("each node has the body", lambda: sum(not is_fragment(path) for path in self.files()) == 3)
        self.stop(*self.nodes)
        node = self.nodes[0]
        drive = next(each for each in node.drives if not all(map(is_fragment, body_files(each))))
        for each in self.nodes:
            self.damage(each)
        os.rename(drive, drive + "-away")
        os.mkdir(drive)
        said = self.follow(node, self.PAGE.command("admin salvage"), code=1)
        self.assertIn(f"{self.PAGE.quote('data drives')}: {drive}\n", said)
        os.rename(drive + "-away", drive)
        for each in self.nodes:
            self.assertNotIn("missing", self.follow(each, self.PAGE.command("admin salvage")))
        self.start_again(*self.nodes)
        self.follow(node, self.PAGE.command("admin repair"))
        admin(node, "coding", "--now")
        self.expect_whole()


if __name__ == "__main__":
    unittest.main()

"""Files of bodies that are taken away, cut short or given to another user, as copies and commands do by mistake."""

import os
import pathlib
import re
import shutil
import signal
import subprocess
import unittest

import botocore.exceptions
from support.files import KIB, QUICK, WithFiles
from support.health import conditions
from support.world import ROOT, World, cluster

from growing import admin, wait_until  # isort: skip

SIZES = (4 * KIB, 100 * KIB) * 15  # copied to segments, and left in files of the log
# Root reads every file, unless it lacks these capabilities.
WITHOUT_PRIVILEGES = ["setpriv", "--bounding-set=-dac_override,-dac_read_search"] if os.geteuid() == 0 else []


class UnprivilegedNode(cluster.Node):
    def command(self) -> list[str]:
        return [*WITHOUT_PRIVILEGES, *super().command()]


class WithMissingFiles(WithFiles):
    def begin(self, nodes: int, engine: str = "segment") -> list[cluster.Node]:
        world = World(nodes, QUICK | {"storage.kv": engine})
        world.nodes[:] = [UnprivilegedNode(world.cluster, node.id) for node in world.nodes]
        self.start(world)
        self.folder = "segments" if engine == "segment" else "bodies"
        self.put(*SIZES)
        for node in world.nodes:
            self.await_health(node)
        return list(world.nodes)

    def await_health(self, node: cluster.Node) -> None:
        wait_until(f"node {node.id} is healthy", lambda: admin(node, "doctor", check=False).returncode == 0)

    def await_condition(self, node: cluster.Node, name: str) -> str:
        wait_until(f"node {node.id} reports {name}", lambda: name in conditions(node, "doctor"))
        return str(conditions(node, "doctor")[name]["cause"])

    def move_away(self, node: cluster.Node) -> str:
        away = f"{node.data}-away"
        shutil.rmtree(away, ignore_errors=True)
        os.rename(os.path.join(node.data, self.folder), away)
        return away

    def files(self, node: cluster.Node, folder: str) -> list[pathlib.Path]:
        return sorted(path for path in pathlib.Path(node.data, folder).rglob("*") if path.is_file())

    def assert_not_approved(self, node: cluster.Node, words: str) -> None:
        self.assertEqual(admin(node, "doctor", check=False).returncode, 1)
        verified = admin(node, "verify", check=False)
        self.assertEqual(verified.returncode, 1, verified.stdout)
        self.assertIn(words, verified.stdout)


class OneNode(WithMissingFiles):
    def lose_and_return(self, engine: str, restarts: bool) -> None:
        (node,) = self.begin(1, engine)
        self.stop(node)
        away = self.move_away(node)
        self.start_again(node)
        self.assert_not_approved(node, f"missing or too short: {node.data}/{self.folder}/")
        self.assertIn(f"{node.data}/{self.folder}/", self.await_condition(node, "files_missing"))
        self.assertIn("files/object-0 is damaged", admin(node, "repair", check=False).stdout)
        with self.assertRaises(botocore.exceptions.ClientError):
            self.world.s3(retries=1).get_object(Bucket=self.BUCKET, Key="object-0")
        self.put(*SIZES)
        if restarts:
            self.stop(node)
        shutil.copytree(away, os.path.join(node.data, self.folder), dirs_exist_ok=True)
        if restarts:
            self.start_again(node)
        self.assertIn("This node lacks nothing", admin(node, "verify").stdout)
        self.await_health(node)
        self.read_all()
        admin(node, "verify", "--deep")
        self.done()

    def test_segments_are_named_and_their_return_loses_nothing(self) -> None:
        self.lose_and_return("segment", restarts=True)

    def test_segments_may_return_while_the_node_runs(self) -> None:
        self.lose_and_return("segment", restarts=False)

    def test_the_same_with_a_file_for_each_body(self) -> None:
        self.lose_and_return("file", restarts=False)

    def test_segments_that_are_copied_back_in_place_do_not_shorten_the_log(self) -> None:
        (node,) = self.begin(1)
        while not any(path.stat().st_nlink > 1 for path in self.files(node, "segments")):
            self.assertLess(len(self.objects), 300, "the log lends no file")
            self.put(1024 * KIB)
        self.stop(node)
        saved = shutil.copytree(f"{node.data}/segments", f"{node.data}-saved")
        self.start_again(node)
        self.put(*(KIB,) * 5)
        node.kill()
        log = {path: path.read_bytes() for path in self.files(node, "wal")}
        shutil.copytree(saved, f"{node.data}/segments", dirs_exist_ok=True)
        self.assertTrue(all(path.read_bytes().startswith(was) for path, was in log.items()), "the log has changed")
        self.start_again(node)
        self.read_all()
        self.done()

    def test_the_command_of_the_manual_keeps_what_is_newer_than_a_copy_of_the_running_node(self) -> None:
        (node,) = self.begin(1)
        self.put(2048 * KIB)
        self.stop(node)
        lost = self.files(node, "segments")
        self.start_again(node)
        self.put(4 * KIB)
        wait_until("a new segment has begun", lambda: self.files(node, "segments") != lost)
        node.signal(signal.SIGSTOP)
        saved = shutil.copytree(node.data, f"{node.data}-saved")
        node.signal(signal.SIGCONT)
        self.put(*(4 * KIB,) * 5)
        self.stop(node)
        os.truncate(lost[0], lost[0].stat().st_size // 2)
        shutil.rmtree(f"{node.data}/large")
        self.start_again(node)
        self.assert_not_approved(node, f"missing or too short: {lost[0]}")
        page = pathlib.Path(ROOT, "docs", "TROUBLESHOOTING.md").read_text(encoding="utf-8")
        (command,) = re.findall(r"^    sudo (env -C SAVED .*?)\n\n", page, re.MULTILINE | re.DOTALL)
        subprocess.run(["sh", "-c", command.replace("SAVED", saved).replace("DATA", node.data)], check=True)
        admin(node, "verify", "--deep")
        self.read_all()
        self.done()

    def test_the_fault_ends_when_the_lost_objects_are_deleted(self) -> None:
        (node,) = self.begin(1)
        self.stop(node)
        self.move_away(node)
        self.start_again(node)
        self.await_condition(node, "objects_damaged")
        for key in self.objects:
            self.s3.delete_object(Bucket=self.BUCKET, Key=key)
        self.await_health(node)
        self.done()

    def test_a_segment_that_is_deleted_while_it_is_open_is_written_again(self) -> None:
        self.start(World(1, QUICK | {"storage.write_once_bytes": "0"}))
        self.folder = "segments"
        (node,) = self.world.nodes
        self.put(*SIZES)
        shutil.rmtree(self.move_away(node))
        admin(node, "repair")
        node.kill()
        self.start_again(node)
        self.read_all()
        self.done()

    def test_files_that_the_node_may_not_read_are_named(self) -> None:
        (node,) = self.begin(1)
        self.put(2048 * KIB)
        for folder in ("segments", "large"):
            self.stop(node)
            # The log would not open with its own files forbidden.
            files = [path for path in self.files(node, folder) if path.stat().st_nlink == 1]
            for path in files:
                path.chmod(0)
            self.start_again(node)
            self.assert_not_approved(node, f"wrong owner or mode: {files[0]}")
            self.assertIn(str(files[0]), self.await_condition(node, "files_unreadable"))
            if folder == "segments":
                with self.assertRaises(botocore.exceptions.ClientError) as failed:
                    self.world.s3(retries=1).get_object(Bucket=self.BUCKET, Key="object-0")
                self.assertEqual(failed.exception.response["ResponseMetadata"]["HTTPStatusCode"], 500)
            for path in files:
                path.chmod(0o600)
            admin(node, "verify")
            self.await_health(node)
            self.read_all()
        self.done()

    def test_a_directory_that_the_node_may_not_list_is_no_fault_of_the_metadata(self) -> None:
        (node,) = self.begin(1)
        self.put(2048 * KIB)
        self.stop(node)
        directory = self.files(node, "large")[0].parent
        directory.chmod(0)
        self.start_again(node)
        self.assert_not_approved(node, "NOT checked: the large bodies of shard")
        self.assertNotIn("metadata_inconsistent", admin(node, "verify", check=False).stdout)
        directory.chmod(0o700)
        admin(node, "verify")
        self.read_all()
        self.done()

    def test_a_directory_that_the_node_may_not_change_is_named_and_does_not_halt_it(self) -> None:
        world = World(1, QUICK | {"cluster.shards": "1"})
        node = UnprivilegedNode(world.cluster, 1)
        world.nodes[:] = [node]
        self.start(world)
        self.put(2048 * KIB, 4 * KIB)
        admin(node, "verify")  # writes the segment
        for name, mode in (("large/0", 0o555), ("large/0", 0), ("large", 0), ("segments", 0o555)):
            directory = pathlib.Path(node.data, name)
            directory.chmod(mode)
            if name != "segments":
                with self.assertRaises((botocore.exceptions.ClientError, botocore.exceptions.BotoCoreError)):
                    world.s3(retries=1, timeout=2).put_object(Bucket=self.BUCKET, Key="no", Body=bytes(2048 * KIB))
            verified = admin(node, "verify", check=False)
            self.assertIn(f"wrong owner or mode: {directory}\n", verified.stdout, verified.stderr)
            self.await_condition(node, "files_unreadable")
            directory.chmod(0o700)
            admin(node, "verify")
            self.put(2048 * KIB)
        self.read_all()
        self.done()


class ThreeNodes(WithMissingFiles):
    def lose_in_turn(self, engine: str) -> None:
        nodes = self.begin(3, engine)
        for node in nodes:
            wait_until(f"node {node.id} can stop",
                       lambda: admin(nodes[0], "can-stop", node.id, check=False).returncode == 0)  # noqa: B023
            self.stop(node)
            if node.id == 2:
                for path in self.files(node, self.folder):
                    if path.stat().st_nlink == 1:
                        os.truncate(path, path.stat().st_size // 2)
            else:
                self.move_away(node)
            self.start_again(node)
        for at, node in enumerate(nodes):
            self.await_health(node)
            self.assertIn("damaged: 0,", admin(node, "verify", "--deep").stdout)
            self.read_all(at)
        self.done()

    def test_a_stop_is_approved_only_when_the_segments_are_restored(self) -> None:
        self.lose_in_turn("segment")

    def test_the_same_with_a_file_for_each_body(self) -> None:
        self.lose_in_turn("file")

    def test_a_node_that_may_not_read_its_segments_gets_the_bodies_from_the_others(self) -> None:
        nodes = self.begin(3)
        self.stop(*nodes)
        for node in nodes[:2]:
            for path in self.files(node, self.folder):
                if path.stat().st_nlink == 1:
                    path.chmod(0)
        self.start_again(*nodes)
        for at in range(len(nodes)):
            self.read_all(at)
        self.done()

    def test_repair_restores_what_has_vanished_under_the_running_node(self) -> None:
        node = self.begin(3)[1]
        shutil.rmtree(self.move_away(node))
        admin(node, "repair")
        node.kill()
        self.start_again(node)
        self.assertIn("damaged: 0,", admin(node, "verify", "--deep").stdout)
        self.done()


if __name__ == "__main__":
    unittest.main()

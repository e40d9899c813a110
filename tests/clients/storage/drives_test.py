"""Nodes with several data drives, which are lost, missing, swapped, added and removed."""

import concurrent.futures
import json
import os
import pathlib
import shutil
import subprocess
import tempfile
import threading
import unittest

from support.files import QUICK, ask, await_coding, body_files, metric
from support.program import run_drumlin
from support.world import World

from growing import admin, view, wait_until  # isort: skip
from support.drives import SIZES, WithDrives


def names_in(*directories: str) -> list[str]:
    return sorted(f"{path.parent.name}/{path.name}" for path in body_files(*directories))


class Failures(WithDrives):
    def load(self, ended: threading.Event) -> None:
        s3 = self.world.s3(retries=1, timeout=120)
        for _ in range(2000):
            key = f"object-{self.chance.randrange(len(SIZES))}"
            self.expect_body(s3, self.objects[key], Key=key)
            self.objects[key] = self.chance.randbytes(SIZES[0])
            s3.put_object(Bucket=self.BUCKET, Key=key, Body=self.objects[key])
            if ended.wait(0.02):
                return

    def test_the_fragments_of_a_replaced_drive_are_not_counted_until_they_are_back(self) -> None:
        node = self.start_nodes(3, 1)
        admin(node, "coding", "4+2", "--now")
        self.await_files(node, 2 * len(SIZES))
        for _ in range(3):
            await_coding(self.world, degraded_bodies=0)
            self.assertFalse(ask(self.world, "/v1/drives")["refilling"])
            admin(node, "drive", "remove", "--force", node.drives[0])
            shutil.rmtree(node.drives[0])
            os.mkdir(node.drives[0])
            admin(node, "drive", "add", node.drives[0])

            def is_called_complete() -> bool:
                coding = ask(self.world, "/v1/coding", 1)
                counted = coding["uncounted_shards"] == 0 and coding["degraded_bodies"] == 0
                return counted or not ask(self.world, "/v1/drives")["refilling"]

            wait_until("a status says that the fragments are back", is_called_complete)
            self.assertEqual(len(body_files(node.data, *node.drives)), 2 * len(SIZES))
            wait_until("the node has refilled", lambda: not ask(self.world, "/v1/drives")["refilling"])
        self.done()

    def test_a_drive_is_wiped_under_load_and_replaced(self) -> None:
        node = self.start_nodes(3, 2)
        self.assertEqual(body_files(node.data), [])
        lost = node.drives[0]
        self.assertTrue(body_files(lost))
        ended = threading.Event()
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            clients = pool.submit(self.load, ended)
            try:
                wait_until("the load has begun", lambda: len(body_files(*node.drives)) > len(SIZES))
                for _ in range(100):  # the node may create files meanwhile
                    shutil.rmtree(lost, ignore_errors=True)
                wait_until("the drive is left out",
                           lambda: any(drive["state"] != "active" for drive in self.drives()))
                self.assertIn(f"Warning: drive {lost} ", admin(node, "status").stdout)
                self.assertIn("node 1 does not use 1 of its drives", str(view(self.nodes[1])))
                self.assertEqual(metric(self.world, 'drumlin_drives{state="active"}'), 5)
            finally:
                ended.set()
            clients.result()
        self.await_files(self.nodes[1], len(SIZES))
        wait_until("the other drive has all bodies",
                   lambda: names_in(node.drives[1]) == names_in(*self.nodes[1].drives))
        admin(node, "verify", "--deep")

        self.assertIn("The drive is removed", admin(node, "drive", "remove", lost).stdout)
        os.mkdir(lost)
        admin(node, "drive", "add", lost)
        self.await_states("active", "active")
        self.put(*SIZES)
        self.assertTrue(body_files(lost))
        self.read_all()
        self.done()

    def test_a_drive_is_missing_at_the_start_and_returns(self) -> None:
        node = self.start_nodes(3, 2)
        missing, other = node.drives
        self.stop(node)
        os.rename(missing, missing + "-away")
        os.mkdir(missing)  # its mount point
        self.start_again(node)
        self.await_states("active", "missing")
        self.assertIn("is missing: mount it", admin(node, "drive", "list").stdout)
        self.read_all()
        wait_until("the other drive has all bodies", lambda: len(body_files(other)) == len(SIZES))
        self.assertEqual(os.listdir(missing), [])
        os.rename(missing + "-away", missing)
        self.await_states("active", "active")
        self.await_files(node, len(SIZES))  # without duplicates
        admin(node, "verify", "--deep")
        self.done()

    def test_the_fragments_of_a_drive_that_is_given_up_are_rebuilt(self) -> None:
        node = self.start_nodes(3, 2)
        admin(node, "coding", "4+2", "--now")
        for each in self.nodes:
            self.await_files(each, 2 * len(SIZES))
        lost = node.drives.pop()
        self.assertTrue(body_files(lost))
        admin(node, "drive", "remove", lost, "--force")
        self.read_all()
        self.await_files(node, 2 * len(SIZES))
        await_coding(self.world, degraded_bodies=0)
        self.done()


class Commands(WithDrives):
    """With one node, which could not fetch a file that it has lost."""

    def expect_refusal(self, reason: str, *words: str) -> None:
        done = admin(self.nodes[0], "drive", *words, check=False)
        self.assertEqual(done.returncode, 1, done.stdout)
        self.assertIn(reason, done.stderr)

    def test_drives_are_added_and_removed(self) -> None:
        node = self.start_nodes(1, 0)
        first, second = (tempfile.mkdtemp(" a+b%", dir=self.world.directory) for _ in range(2))
        admin(node, "drive", "add", first)
        wait_until("the files leave the data directory", lambda: not body_files(node.data))
        self.assertIn("are on one file system", admin(node, "drive", "add", second + "/").stdout)
        listed = json.loads(admin(node, "drive", "list", "--json").stdout)["drives"]
        self.assertEqual([drive["files"] for drive in listed], [0, len(SIZES), 0])

        # The node remembers drives that storage.drives does not list.
        node.kill()
        self.start_again(node)
        self.assertIn("The drive is empty", admin(node, "drive", "remove", first).stdout)
        self.assertEqual(len(body_files(second)), len(SIZES))
        # The node stops listing the drive just before it deletes its label and directories.
        wait_until("the directory is empty", lambda: not os.listdir(first))
        self.read_all()
        admin(node, "drive", "remove", listed[2]["id"])
        audit = pathlib.Path(node.data, "audit.log")
        wait_until("the audit log has it", lambda: f"?drive={listed[2]['id']}" in audit.read_text())
        self.assertEqual((self.drives(), len(body_files(node.data))), ([], len(SIZES)))
        node.kill()
        self.start_again(node)
        self.read_all()
        self.done()

    def test_a_folder_that_the_data_directory_links_to_is_not_adopted(self) -> None:
        node = self.start_nodes(1, 0)
        self.stop(node)
        drive, folder = tempfile.mkdtemp(dir=self.world.directory), pathlib.Path(node.data, "large")
        folder.symlink_to(shutil.move(folder, drive))
        self.start_again(node)
        self.expect_refusal("share a directory", "add", "--adopt", drive)
        self.read_all()
        self.stop(node)
        folder.unlink()
        self.start_again(node)
        admin(node, "drive", "add", "--adopt", drive)
        self.read_all()
        self.done()

    def test_a_file_that_two_drives_reach_is_not_its_own_duplicate(self) -> None:
        node = self.start_nodes(1, 1)
        folder = pathlib.Path(node.data, "large")
        shutil.rmtree(folder, ignore_errors=True)
        folder.symlink_to(pathlib.Path(node.drives[0], "large"))
        admin(node, "drive", "add", node.drives[0])  # makes the node look for misplaced files
        wait_until("the node has judged the files", lambda: "reach the same body file" in node.log_tail(100)
                   or len(body_files(*node.drives)) < len(SIZES))
        self.assertEqual(len(body_files(*node.drives)), len(SIZES))
        self.read_all()
        self.done()

    def test_hard_links_are_adopted_like_copies(self) -> None:
        node = self.start_nodes(1, 0)
        drive = tempfile.mkdtemp(dir=self.world.directory)
        shutil.copytree(f"{node.data}/large", f"{drive}/large", copy_function=os.link)
        admin(node, "drive", "add", "--adopt", drive)
        wait_until("the files leave the data directory", lambda: not body_files(node.data))
        self.read_all()
        self.done()

    def test_drives_may_swap_their_paths(self) -> None:
        node = self.start_nodes(1, 2)
        one, two = node.drives
        before = {drive["path"]: drive["id"] for drive in self.drives()}
        self.stop(node)
        for source, target in ((one, one + "-away"), (two, one), (one + "-away", two)):
            os.rename(source, target)
        self.start_again(node)
        self.assertEqual({drive["path"]: (drive["id"], drive["state"]) for drive in self.drives()},
                         {one: (before[two], "active"), two: (before[one], "active")})
        self.read_all()
        self.done()

    def test_refusals_name_their_cause(self) -> None:
        node = self.start_nodes(1, 1)
        place = pathlib.Path(self.world.directory)
        (place / "used").mkdir()
        (place / "used" / "notes.txt").write_text("of somebody")
        shutil.copytree(node.drives[0], place / "copy")
        (place / "link").symlink_to(node.drives[0])
        self.expect_refusal("needs an absolute path", "add", "drive")
        self.expect_refusal("create or mount it", "add", str(place / "nowhere"))
        self.expect_refusal('is not empty: it has "notes.txt"', "add", str(place / "used"))
        self.expect_refusal("has the same label", "add", str(place / "copy"))
        self.expect_refusal("is in use", "add", str(place / "link"))
        self.expect_refusal("is the data directory", "add", node.data)
        self.expect_refusal("has no drive", "remove", str(place / "used"))
        with World(1, QUICK | {"storage.drives": tempfile.mkdtemp(dir=place)}) as stranger:
            foreign = stranger.cluster.settings["storage.drives"]
        self.expect_refusal("belongs to another data directory", "add", foreign)
        self.await_states("active")

        # After the first start, an empty directory may be the mount point of a missing drive.
        self.stop(node)
        node.drives.append(tempfile.mkdtemp(dir=place))
        self.start_again(node)
        self.await_states("active", "unlabelled")
        self.assertIn(f"drumlin admin drive add {node.drives[1]}", admin(node, "status").stdout)
        admin(node, "drive", "add", node.drives[1])
        self.await_states("active", "active")
        self.done()


class Setting(unittest.TestCase):
    def setUp(self) -> None:
        self.world = World(1, QUICK)
        self.addCleanup(self.world.close)
        self.node = self.world.nodes[0]
        self.node.write_config()

    def test_file_environment_and_flag_give_it(self) -> None:
        drives = [tempfile.mkdtemp(dir=self.world.directory) for _ in range(2)]

        def expect_drives(*flags: str, **environment: str) -> None:
            with subprocess.Popen([*self.node.command(), *flags], env=os.environ | environment,
                                  stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as process:
                try:
                    wait_until("the node starts", lambda: self.node.ready() or bool(process.poll()))
                    listed = ask(self.world, "/v1/status")["drives"]
                finally:
                    process.terminate()
            self.assertEqual(sorted(drive["path"] for drive in listed), sorted(drives))
            for directory in (self.node.data, *drives):
                shutil.rmtree(directory)
                os.mkdir(directory)

        expect_drives(DRUMLIN_STORAGE_DRIVES=",".join(drives))
        expect_drives("--set", f"storage.drives={drives[0]}/, {drives[1]}")
        with open(self.node.config, "a", encoding="utf-8") as file:
            file.write(f"[storage]\ndrives = {json.dumps(drives)}\n")
        expect_drives()

    def test_wrong_lists_prevent_the_start(self) -> None:
        one = os.path.join(self.world.directory, "one")
        for drives, reason in (("one", "must be a plain absolute path"),
                               (f"{one}/../two", "must be a plain absolute path"),
                               (f"{one},{one}/", "appears twice"),
                               (f"{one},{one}/two", "is inside the other"),
                               (self.node.data, "overlaps with the data directory"),
                               (self.node.data + "/large", "overlaps with the data directory")):
            done = run_drumlin("server", "--config", self.node.config, "--set", f"storage.drives={drives}")
            self.assertEqual(done.returncode, 2, done.stderr)
            self.assertIn(reason, done.stderr)


if __name__ == "__main__":
    unittest.main()

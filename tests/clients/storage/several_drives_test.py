"""`drumlin server DIR DIR DIR...`: a node on each drive, and what happens when one is lost."""

import json
import os
import pathlib
import re
import shutil
import signal
import socket
import subprocess

from support import small_disks
from support.minio import clean_environment
from support.on_drives import BUCKET, KEYS, OnDrives
from support.world import BINARY

from growing import wait_until  # isort: skip

CODE_SOON = "--set=timers.coding_age_ms=1000"


class Losses(OnDrives):
    def exchange(self, drive: pathlib.Path) -> None:
        subprocess.run(["umount", "--lazy", "--quiet", drive], check=False)
        small_disks.mount(str(drive), 1000)

    def replace(self, drive: pathlib.Path) -> None:
        self.assertIn(f"drumlin admin replace {drive}", self.await_condition(f"{drive} is empty")["next"])
        self.await_writes()
        self.assertEqual(os.listdir(drive), [], "nothing is written before the operator says so")
        self.admin("replace", drive)
        self.await_healthy()

    def test_each_drive_in_turn_is_lost_and_replaced_under_load(self) -> None:
        first, second, third, fourth = drives = self.mount_drives()
        self.use_faults()
        self.start(self.home / "d{1...4}", CODE_SOON)
        self.s3().create_bucket(Bucket=BUCKET)
        with self.under_load():
            self.await_writes()
            shutil.rmtree(first / ".drumlin", ignore_errors=True)
            self.await_condition(str(first))
            shutil.rmtree(first / ".drumlin", ignore_errors=True)  # what its node has written meanwhile
            self.replace(first)

            (self.faults / "frozen").write_text(str(second / ".drumlin"))
            self.await_condition(f"({second}) does not respond")
            self.await_writes()
            self.exchange(second)
            self.replace_after_thaw(second)

            subprocess.run(["umount", "--lazy", third], check=True)
            self.await_condition(f"{third} is not mounted")
            self.assertIn("is not mounted", self.run_drumlin("admin", "replace", third).stderr)
            self.assertEqual(os.listdir(third), [])
            self.exchange(third)
            self.replace(third)

            (self.faults / "failing-sync").write_text(str(fourth / ".drumlin"))
            self.await_condition(f"{fourth} has failed")
            self.exchange(fourth)
            (self.faults / "failing-sync").unlink()
            self.replace(fourth)
        self.check_all()
        self.assertEqual(json.loads(self.admin("coding", "--json"))["scheme"], "2+2")
        self.stop()

        # The drives get other paths, and one of them stays away.
        moved = [self.home / name for name in "cadb"]
        for drive, path in zip(drives, moved, strict=True):
            path.mkdir()
            if drive != first:
                subprocess.run(["mount", "--bind", drive, path], check=True)
        self.start(*sorted(moved))
        self.check_all()
        self.await_condition(f"{moved[0]} is not mounted")
        self.stop()

    def replace_after_thaw(self, drive: pathlib.Path) -> None:
        self.await_condition(f"{drive} is empty")
        (self.faults / "frozen").unlink()
        self.replace(drive)

    def test_a_node_that_cannot_die_gives_up_its_ports(self) -> None:
        first, *_ = drives = self.mount_drives()
        image = self.home / "image"
        with image.open("wb") as file:
            file.truncate(500 << 20)
        second_path = self.home / "frozen"
        second_path.mkdir()
        commands: list[list[str | pathlib.Path]] = [
            ["mkfs.ext4", "-q", image], ["mount", "-o", "loop", image, second_path],
            ["mount", "--bind", second_path, first]]
        if not shutil.which("mkfs.ext4") or any(subprocess.run(each, check=False).returncode for each in commands):
            self.skipTest("no ext4 on a loop device")
        self.start(*drives)
        self.s3().create_bucket(Bucket=BUCKET)
        (node,) = [pid for pid in self.children() if any(
            each.readlink().is_relative_to(first / ".drumlin/data")
            for each in pathlib.Path(f"/proc/{pid}/fd").iterdir())]
        subprocess.run(["fsfreeze", "--freeze", second_path], check=True)
        self.addCleanup(subprocess.call, ["fsfreeze", "--unfreeze", str(second_path)])
        for number in range(4):
            self.put(self.s3(), f"frozen-{number}")
        os.kill(node, signal.SIGKILL)
        wait_until("the launcher gives it up", lambda: "it hangs on its drive" in self.said())
        self.exchange(first)
        self.await_condition(f"{first} is empty")
        self.admin("replace", first)
        for number in range(20):
            self.put(self.s3(), f"new-connection-{number}")
        self.check_all()
        self.stop()

    def test_two_lost_drives_need_consent_and_the_console_stays(self) -> None:
        drives = self.mount_drives()
        self.start(*drives)
        self.s3().create_bucket(Bucket=BUCKET)
        self.await_healthy()
        for drive in drives[:2]:
            self.exchange(drive)
        self.assertIn(f"replace {drives[0]} {drives[1]}", self.await_condition("shards are down")["next"])
        self.assertIn("--accept-loss", self.run_drumlin("admin", "replace", *drives[:2]).stderr)
        self.assertEqual(os.listdir(drives[0]), [])
        self.admin("replace", *drives[:2], "--accept-loss")
        self.await_healthy()
        self.put(self.s3(), "afterwards")
        self.stop()

    def test_disks_whose_syncs_take_a_quarter_of_a_second(self) -> None:
        drives = self.mount_drives()
        self.use_faults()
        (self.faults / "disk-sync").write_text(".drumlin")
        self.start(*drives)
        self.s3().create_bucket(Bucket=BUCKET)
        with self.under_load():
            self.await_writes()
            self.exchange(drives[0])
            self.replace(drives[0])
        self.check_all()
        self.stop()


class Processes(OnDrives):
    def test_keys_are_generated_kept_and_retired(self) -> None:
        drives = self.mount_drives(3)
        self.variables = {}
        self.start(*drives)
        keys = re.findall(r"(?:access|secret) key (\S+)", self.said())
        self.s3(*keys).create_bucket(Bucket=BUCKET)
        without_port = subprocess.run([BINARY, "admin", "buckets", "--data", self.home / "d{1...3}"], timeout=60,
                                      env=clean_environment(), capture_output=True, text=True, check=False)
        self.assertIn(BUCKET, without_port.stdout, without_port.stderr)
        self.stop()
        self.variables = dict(KEYS)
        self.start(*drives)
        self.s3().head_bucket(Bucket=BUCKET)
        wait_until("the labels lose the keys", lambda: all(
            keys[1] not in (drive / ".drumlin/drive.json").read_text() for drive in drives))
        self.stop()
        for drive in drives:
            shutil.rmtree(drive / ".drumlin/data")
        self.assertIn("has lost its data", self.run_drumlin("server", *drives, timeout=30).stderr)
        self.variables = {}
        self.assertIn("give them again", self.run_drumlin("server", *drives).stderr)

    def test_nodes_are_started_again_stop_in_order_and_die_with_the_launcher(self) -> None:
        drives = self.mount_drives()
        server = self.start(*drives)
        self.s3().create_bucket(Bucket=BUCKET)
        for pid in self.children():
            os.kill(pid, signal.SIGKILL)
        wait_until("the launcher notices", lambda: "signal 9" in self.said())
        self.await_healthy()
        self.put(self.s3(), "kept")
        os.kill(server.pid, signal.SIGHUP)
        wait_until("all nodes reload", lambda: self.said().count("asked to reload") == 4)
        os.killpg(server.pid, signal.SIGTERM)  # as systemd does
        self.assertEqual(server.wait(40), 0)
        self.assertEqual(self.said().count('"msg":"stopped"'), 4)

        server = self.start(*drives)
        self.check_all()
        children = self.children()
        server.kill()
        server.wait()
        self.server = None
        wait_until("no process is left", lambda: not any(map(is_alive, children)))

    def test_mistakes_are_refused_and_change_nothing(self) -> None:
        drives = self.mount_drives()

        def refuses(code: int, text: str, *words: object) -> None:
            done = self.run_drumlin(*words, timeout=30)
            self.assertEqual(done.returncode, code, done.stderr)
            self.assertIn(text, done.stderr)

        refuses(2, "at least three", "server", *drives[:2])
        refuses(2, "three dots", "server", self.home / "d{1..4}")
        refuses(2, "named twice", "server", *drives, f"{drives[0]}/")
        refuses(2, "cluster.join", "server", *drives, "--join", "127.0.0.1:1")
        with socket.create_server(("127.0.0.1", self.port + 5)):
            refuses(1, f"port {self.port + 5}", "server", *drives)
        (drives[1] / ".minio.sys").mkdir()
        refuses(1, "--beside-minio", "server", *drives)
        (drives[1] / ".minio.sys").rmdir()
        self.assertEqual([os.listdir(drive) for drive in drives], [[]] * 4)

        self.start(*drives)
        refuses(1, "is in use", "server", *drives)
        refuses(2, "name them all", "server", drives[0])
        refuses(1, "no other node can join", "admin", "token")
        refuses(2, "stands for none", "admin", "replace", self.home / "d5")
        refuses(1, "is in use", "admin", "replace", drives[2])
        self.assertEqual(json.loads(self.admin("status", "--json", "--data", drives[2]))["node"], 3)
        self.await_healthy()
        self.stop()


def is_alive(pid: int) -> bool:
    try:
        return pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[0] != "Z"
    except OSError:
        return False


if __name__ == "__main__":
    small_disks.main()

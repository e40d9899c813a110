#!/usr/bin/env python3
"""The Debian package on a small Debian: installed, run as its unit says, upgraded, removed, purged."""

import gzip
import io
import os
import re
import shutil
import ssl
import subprocess
import tarfile
import tomllib
import unittest
from typing import Any

import machine
import roots
import unit

CONFIG = "/etc/drumlin/drumlin.toml"
DATA = "/var/lib/drumlin"
UNIT = "/usr/lib/systemd/system/drumlin.service"
# Stands for systemd in the maintainer scripts: notes what they ask for, and calls the service active and enabled.
SYSTEMCTL = """#!/bin/sh
program=no
if [ -e /usr/bin/drumlin ]; then program=yes; fi
echo "$* program=$program" >> /systemctl.log
case "$*" in *is-enabled*) echo enabled ;; list-units*) echo "drumlin@a.service loaded active" ;; esac
"""


class Debian(unittest.TestCase):
    """Each test has a machine of its own."""

    def setUp(self) -> None:
        self.debian = machine.Machine(self)
        self.packages = roots.make_debian(self.debian)
        self.port = machine.cluster.free_port()
        shutil.copy(machine.DEB, self.debian.at("/drumlin.deb"))

    def dpkg(self, *arguments: str) -> str:
        return self.debian.run("dpkg", *arguments, environment={"DEBIAN_FRONTEND": "noninteractive"})

    def config(self) -> dict[str, Any]:
        return tomllib.loads(self.debian.at(CONFIG).read_text(encoding="utf-8"))

    def use_free_ports(self) -> None:
        """What an administrator does with an editor."""
        text = self.debian.at(CONFIG).read_text(encoding="utf-8")
        self.debian.at(CONFIG).write_text(
            f"{text}\n[ports]\ns3 = {self.port}\napi = {self.port + 1}\npeer = {self.port + 2}\n", encoding="utf-8")

    def url(self, number: int = 0, scheme: str = "http") -> str:
        return f"{scheme}://127.0.0.1:{self.port + number}"

    def s3(self, ca: str | None = None) -> Any:
        auth = self.config()["auth"]
        return machine.s3_client(self.url(0, "https" if ca else "http"), auth["access_key"], auth["secret_key"], ca)

    def start(self) -> unit.Service:
        service = unit.Service(self.debian, UNIT)
        service.start().wait_ready(self.url(1))
        return service

    def test_life_of_a_package(self) -> None:
        said = self.dpkg("--install", "/drumlin.deb")
        self.assertIn(CONFIG, said)
        self.assertIn("systemctl enable --now drumlin", said)
        auth = self.config()["auth"]
        self.assertNotIn(auth["secret_key"], said)
        user = self.debian.account("drumlin")
        self.assertEqual(unit.state_of(self.debian.at(DATA)), (*user, 0o700))
        self.assertEqual(unit.state_of(self.debian.at(CONFIG)), (0, user[1], 0o640))
        self.use_free_ports()

        service = self.start()
        machine.write_objects(self.s3())
        self.assertIn("member", self.debian.run("drumlin", "admin", "status", "--config", CONFIG))
        self.assertEqual(service.stop(), 0)

        edited = self.debian.at(CONFIG).read_bytes()
        self.dpkg("--install", "/drumlin.deb")  # an upgrade, to the same version
        self.assertEqual(self.debian.at(CONFIG).read_bytes(), edited)
        service = self.start()
        machine.read_objects(self, self.s3())
        self.assertEqual(service.stop(), 0)

        self.dpkg("--remove", "drumlin")
        self.assertFalse(self.debian.at("/usr/bin/drumlin").exists())
        self.assertEqual(self.debian.at(CONFIG).read_bytes(), edited)
        said = self.dpkg("--purge", "drumlin")
        self.assertIn(f"stay in {DATA}", said)
        self.assertFalse(self.debian.at("/etc/drumlin").exists())

        # Installed anew there are new keys, and the data are still good.
        self.dpkg("--install", "/drumlin.deb")
        self.assertNotEqual(self.config()["auth"], auth)
        self.use_free_ports()
        service = self.start()
        machine.read_objects(self, self.s3())
        self.assertEqual(service.stop(), 0)

    def test_service_on_four_drives(self) -> None:
        """As DRIVES says. The second start has lost a drive."""
        self.dpkg("--install", "/drumlin.deb")
        self.use_free_ports()
        config = self.debian.at(CONFIG)
        config.write_text(config.read_text(encoding="utf-8").replace(
            f'data = "{DATA}"', 'directories = ["/mnt/drumlin/{1...4}"]'), encoding="utf-8")
        drives = [self.debian.at(f"/mnt/drumlin/{number}") for number in range(1, 5)]
        for drive in drives:
            drive.mkdir(parents=True)
            os.chown(drive, *self.debian.account("drumlin"))
        service = self.start()
        machine.write_objects(self.s3())
        self.assertEqual(service.stop(), 0)
        self.assertEqual(list(self.debian.at(DATA).iterdir()), [])

        config.write_text(config.read_text(encoding="utf-8") + "[cluster]\nmay_found = false\n", encoding="utf-8")
        shutil.rmtree(drives[0] / ".drumlin")
        service = self.start()
        machine.read_objects(self, self.s3())
        self.assertEqual(service.stop(), 0)
        self.assertEqual(list(drives[0].iterdir()), [])

    def test_purge_without_data_leaves_nothing(self) -> None:
        self.dpkg("--install", "/drumlin.deb")
        said = self.dpkg("--purge", "drumlin")
        self.assertNotIn("stay in", said)
        self.assertFalse(self.debian.at(DATA).exists())
        self.assertEqual(list(self.debian.at("/usr").rglob("*drumlin*")), [])

    def test_keys_are_new_on_every_machine(self) -> None:
        keys = set()
        for _ in range(2):
            self.dpkg("--install", "/drumlin.deb")
            keys |= set(self.config()["auth"].values())
            self.dpkg("--purge", "drumlin")
        self.assertEqual(len(keys), 4)
        for key in keys:
            self.assertRegex(key, r"^([0-9A-F]{20}|[0-9a-f]{40})$")

    def test_upgrade_and_removal_ask_systemd_in_order(self) -> None:
        self.debian.write("/usr/bin/systemctl", SYSTEMCTL, mode=0o755)
        self.debian.at("/run/systemd/system").mkdir(parents=True)
        self.debian.write("/systemctl.log", "")

        def asked() -> list[str]:
            lines = self.debian.at("/systemctl.log").read_text(encoding="utf-8").splitlines()
            self.debian.at("/systemctl.log").write_text("", encoding="utf-8")
            return [f"{action.group()} {line.split('program=')[1]}" for line in lines
                    if (action := re.search(r"\b(daemon-reload|start|stop|restart|enable)\b", line))]

        self.dpkg("--install", "/drumlin.deb")
        self.assertEqual(asked(), ["daemon-reload yes"])  # neither enabled nor started
        self.dpkg("--install", "/drumlin.deb")
        self.assertEqual(asked(), ["daemon-reload yes", "restart yes", "restart yes"])  # also drumlin@a
        self.dpkg("--remove", "drumlin")
        self.assertEqual(asked(), ["stop yes", "stop yes", "daemon-reload no"])

    def test_reload_takes_a_new_certificate(self) -> None:
        self.dpkg("--install", "/drumlin.deb")
        self.use_free_ports()
        user = self.debian.account("drumlin")
        files = [self.debian.at(f"/etc/drumlin/tls.{end}") for end in ("pem", "key")]
        with self.debian.at(CONFIG).open("a", encoding="utf-8") as config:
            config.write('[tls]\ncertificate = "/etc/drumlin/tls.pem"\nkey = "/etc/drumlin/tls.key"\n')

        def new_certificate() -> str:
            machine.cluster.make_certificate(*map(str, files))
            for file in files:
                shutil.chown(file, *user)
            return files[0].read_text(encoding="utf-8").strip()

        def served() -> str:
            return ssl.get_server_certificate(("127.0.0.1", self.port)).strip()

        first = new_certificate()
        service = unit.Service(self.debian, UNIT)
        process = service.start()
        machine.wait_until("S3 listens", lambda: process.child.poll() is None and machine.listens(self.port))
        self.assertEqual(served(), first)
        second = new_certificate()
        self.assertEqual(served(), first)
        service.reload()
        machine.wait_until("the new certificate is served", lambda: served() == second)
        self.assertEqual(service.stop(), 0)

    def test_files_that_root_has_left_are_given_back(self) -> None:
        self.dpkg("--install", "/drumlin.deb")
        self.use_free_ports()
        self.debian.write(f"{DATA}/LOCK", "", mode=0o600)
        process = unit.Service(self.debian, UNIT).start()
        self.assertEqual(process.child.wait(30), 1)
        self.assertIn("LOCK: Permission denied (check the owner", process.text())
        self.debian.run("chown", "-R", "drumlin:", DATA)
        self.assertEqual(self.start().stop(), 0)

    def test_the_service_cannot_write_where_systemd_deletes(self) -> None:
        self.dpkg("--install", "/drumlin.deb")
        for path in (UNIT, UNIT.replace(".service", "@.service")):
            read_only = unit.Service(self.debian, path).unit["Service.ReadOnlyPaths"].split()
            self.assertLessEqual({"/tmp", "/var/tmp"}, set(read_only))

    def test_a_wrong_configuration_is_not_tried_again(self) -> None:
        self.dpkg("--install", "/drumlin.deb")
        with self.debian.at(CONFIG).open("a", encoding="utf-8") as config:
            config.write("[node2]\n")
        service = unit.Service(self.debian, UNIT)
        process = service.start()
        self.assertEqual(str(process.child.wait(30)), service.unit["Service.RestartPreventExitStatus"])
        self.assertIn(CONFIG, process.text())


class Contents(unittest.TestCase):
    """What can be said of the package without installing it."""

    def test_control(self) -> None:
        depends = machine.release.output("dpkg-deb", "--field", machine.DEB, "Depends")
        self.assertEqual({name.split()[0] for name in depends.split(", ")}, {"adduser", "libc6"})

    def test_nothing_depends_on_the_build(self) -> None:
        """All files have the time of the commit and belong to root, in package and archive."""
        data = subprocess.run(["dpkg-deb", "--fsys-tarfile", machine.DEB], stdout=subprocess.PIPE, check=True).stdout
        for content in (data, gzip.decompress(machine.TAR.read_bytes())):
            with tarfile.open(fileobj=io.BytesIO(content)) as archive:
                found = {(member.mtime, member.uid, member.gid) for member in archive}
            self.assertEqual(found, {(machine.release.epoch(), 0, 0)})

    def test_the_manual_is_included(self) -> None:
        pages = {path.relative_to(machine.ROOT) for path in (machine.ROOT / "docs").rglob("*") if path.is_file()}
        data = subprocess.run(["dpkg-deb", "--fsys-tarfile", machine.DEB], stdout=subprocess.PIPE, check=True).stdout
        for content, folder in ((data, "./usr/share/doc/drumlin"), (machine.TAR.read_bytes(), machine.NAME)):
            with tarfile.open(fileobj=io.BytesIO(content)) as archive:
                self.assertEqual({f"{folder}/{page}" for page in pages} - set(archive.getnames()), set())

    def test_unit(self) -> None:
        if shutil.which("systemd-analyze") is None:
            self.skipTest("systemd-analyze is not installed")
        debian = machine.Machine(self)
        subprocess.run(["dpkg-deb", "--extract", machine.DEB, debian.path], check=True)
        text = debian.at(UNIT).read_text(encoding="utf-8")
        # The program is not installed on this machine: verify looks for it.
        debian.write("/drumlin.service", text.replace("/usr/bin/drumlin", str(debian.at("/usr/bin/drumlin"))))
        done = subprocess.run(["systemd-analyze", "verify", "--man=no", debian.at("/drumlin.service")],
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
        about_it = [line for line in done.stdout.splitlines() if "drumlin" in line]
        self.assertEqual((done.returncode, about_it), (0, []))


if __name__ == "__main__":
    machine.main()

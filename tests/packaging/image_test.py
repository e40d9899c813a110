#!/usr/bin/env python3
"""The container image and the tar archive: each holds all that Drumlin needs to do its main job."""

import gzip
import os
import re
import tarfile
import unittest
from typing import Any

import machine
import roots


class Container:
    """Runs what the image's configuration says, as a container engine does: its user, command and directory."""

    def __init__(self, test: unittest.TestCase) -> None:
        self.machine = machine.Machine(test)
        self.config = roots.unpack_image(self.machine)
        uid, _, gid = self.config["User"].partition(":")
        self.user = int(uid), int(gid)
        self.environment = dict(variable.split("=", 1) for variable in self.config["Env"])

    def start(self, *command: str, **options: Any) -> machine.Process:
        return self.machine.start([*self.config["Entrypoint"], *(command or self.config["Cmd"])], self.user,
                                  directory=self.config["WorkingDir"],
                                  environment={**self.environment, **options.pop("environment", {})}, **options)


def ports(base: int) -> dict[str, str]:
    return {"DRUMLIN_PORTS_S3": str(base), "DRUMLIN_PORTS_API": str(base + 1), "DRUMLIN_PORTS_PEER": str(base + 2)}


class Image(unittest.TestCase):
    def test_is_small_and_whole(self) -> None:
        self.assertLessEqual(machine.IMAGE.stat().st_size, 16_000_000)
        with tarfile.open(machine.IMAGE) as archive:
            self.assertEqual(roots.json_of(archive, "oci-layout"), {"imageLayoutVersion": "1.0.0"})
            for_docker = roots.json_of(archive, "manifest.json")[0]
            for name in (for_docker["Config"], *for_docker["Layers"]):
                self.assertTrue(archive.getmember(name).isfile())

    def test_needs_only_the_c_library(self) -> None:
        container = Container(self)
        needed = machine.needed_libraries(container.machine.at("/usr/bin/drumlin"))
        self.assertLessEqual(needed, {"libc", "libm", "ld-linux-x86-64", "ld-linux-aarch64"})

    def test_main_job_without_configuration(self) -> None:
        container = Container(self)
        # As with a root that is read-only: nothing but the volume may be written.
        container.machine.at("/tmp").chmod(0o555)
        base = machine.cluster.free_port()
        url, api = f"http://127.0.0.1:{base}", f"http://127.0.0.1:{base + 1}"
        node = container.start(environment=ports(base))
        node.wait_ready(api)
        # Ready is what others see; what the person at the terminal sees comes a moment later.
        machine.wait_until("the node shows its keys", lambda: "secret key" in node.text())
        keys = dict(re.findall(r"^\s*(?:Keys +)?(access key|secret key) +(\S+)$", node.text(), re.MULTILINE))
        s3 = machine.s3_client(url, keys["access key"], keys["secret key"])
        machine.write_objects(s3)
        health = container.start("admin", "status", "--data", "/data")
        self.assertEqual(health.child.wait(30), 0, health.text())
        self.assertEqual(node.stop(), 0)
        health = container.start("admin", "status", "--data", "/data")
        self.assertEqual(health.child.wait(30), 1, health.text())

        node = container.start(environment=ports(base))
        node.wait_ready(api)
        machine.read_objects(self, s3)
        self.assertEqual(node.stop(), 0)

    def test_four_drives_as_in_compose(self) -> None:
        container = Container(self)
        container.machine.at("/tmp").chmod(0o555)
        base = machine.cluster.free_port()
        server = container.start("server", "/data{1...4}", "--listen", "0.0.0.0", environment=ports(base))
        server.wait_ready(f"http://127.0.0.1:{base + 1}")
        machine.wait_until("the server shows its keys", lambda: "secret key" in server.text())
        keys = dict(re.findall(r"^\s*(?:Keys +)?(access key|secret key) +(\S+)$", server.text(), re.MULTILINE))
        s3 = machine.s3_client(f"http://127.0.0.1:{base}", keys["access key"], keys["secret key"])
        machine.write_objects(s3)
        machine.read_objects(self, s3)
        health = container.start("admin", "ready", "--data", "/data{1...4}", environment=ports(base))
        self.assertEqual(health.child.wait(30), 0, health.text())
        self.assertEqual(server.stop(), 0)

    def test_volume_of_kubernetes(self) -> None:
        """A volume that belongs to root, with the pod's group, and has a lost+found."""
        container = Container(self)
        data = container.machine.at("/data")
        data.rmdir()
        data.mkdir()
        os.chown(data, 0, container.user[1])
        data.chmod(0o2775)
        (data / "lost+found").mkdir(0o700)
        base = machine.cluster.free_port()
        keys = {"DRUMLIN_AUTH_ACCESS_KEY": "KEY", "DRUMLIN_AUTH_SECRET_KEY": "long enough"}
        node = container.start(environment={**ports(base), **keys})
        node.wait_ready(f"http://127.0.0.1:{base + 1}")
        machine.write_objects(machine.s3_client(f"http://127.0.0.1:{base}", *keys.values()))
        self.assertEqual(node.stop(), 0)


class Tar(unittest.TestCase):
    def test_main_job(self) -> None:
        """Its program on a machine that has the C library and nothing else, with its example configuration."""
        target = machine.Machine(self)
        config = roots.unpack_image(target)
        uid, _, gid = config["User"].partition(":")
        user = int(uid), int(gid)
        target.at("/usr/bin/drumlin").unlink()
        with tarfile.open(machine.TAR) as archive:
            for member in archive:
                self.assertTrue(member.name == machine.NAME or member.name.startswith(f"{machine.NAME}/"), member.name)
        machine.release.extract(gzip.decompress(machine.TAR.read_bytes()), target.path)

        base = machine.cluster.free_port()
        example = target.at(f"/{machine.NAME}/drumlin.toml").read_text(encoding="utf-8")
        keys = {"access_key": "KEY", "secret_key": "long enough"}
        for name, value in keys.items():
            example = example.replace(f'{name} = ""', f'{name} = "{value}"')
        example = example.replace("/var/lib/drumlin", "/data")
        example += f"\n[ports]\ns3 = {base}\napi = {base + 1}\npeer = {base + 2}\n"
        target.write("/drumlin.toml", example, user, 0o400)
        s3 = machine.s3_client(f"http://127.0.0.1:{base}", *keys.values())
        for first in (True, False):
            node = target.start([f"/{machine.NAME}/drumlin", "server", "--config", "/drumlin.toml"], user)
            node.wait_ready(f"http://127.0.0.1:{base + 1}")
            if first:
                machine.write_objects(s3)
            machine.read_objects(self, s3)
            self.assertEqual(node.stop(), 0)


if __name__ == "__main__":
    machine.main()

"""How commands find their node, what they do with wrong files, and what a start would be like."""

import ctypes
import errno
import json
import os
import pathlib
import platform
import resource
import socket
import struct
import subprocess
import tempfile
import unittest
import unittest.mock
import zipfile
from collections.abc import Callable

from support.world import BINARY, cluster

from growing import PATIENCE_S, wait_until  # isort: skip

KEYS = {"DRUMLIN_AUTH_ACCESS_KEY": "ROOT", "DRUMLIN_AUTH_SECRET_KEY": "hidden secret"}
GIB = 1 << 30


def cap_memory() -> None:
    resource.setrlimit(resource.RLIMIT_DATA, (GIB, GIB))


def without_ipv6() -> None:
    """Gives this process the answer of a kernel without IPv6, by a seccomp filter for x86-64."""
    load, equals, answer = 0x20, 0x15, 0x06
    sys_socket, fails, allowed = 41, 0x50000, 0x7FFF0000
    steps = [(load, 0, 0, 0), (equals, 0, 3, sys_socket), (load, 0, 0, 16), (equals, 0, 1, socket.AF_INET6),
             (answer, 0, 0, fails | errno.EAFNOSUPPORT), (answer, 0, 0, allowed)]
    program = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *step) for step in steps))
    prctl, zero = ctypes.CDLL(None).prctl, ctypes.c_ulong(0)
    no_new_privileges, set_seccomp, as_filter = 38, 22, 2
    assert prctl(no_new_privileges, ctypes.c_ulong(1), zero, zero, zero) == 0
    assert prctl(set_seccomp, ctypes.c_ulong(as_filter), struct.pack("HP", len(steps), ctypes.addressof(program))) == 0


def accepts(host: str, port: int) -> bool:
    try:
        socket.create_connection((host, port), PATIENCE_S).close()
    except OSError:
        return False
    return True


def has_ipv6() -> bool:
    try:
        socket.create_server(("::1", 0), family=socket.AF_INET6).close()
    except OSError:
        return False
    return True


class InDirectory(unittest.TestCase):
    def setUp(self) -> None:
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="drumlin-commands-")))
        self.data = str(self.directory / "data")
        self.port = cluster.free_port()
        self.environment = {**os.environ, **KEYS}

    def write(self, name: str, text: str) -> str:
        (self.directory / name).write_text(text, encoding="utf-8")
        return str(self.directory / name)

    def drumlin(self, code: int, *words: str, stdin: str = os.devnull) -> str:
        with open(stdin, "rb") as source:
            done = subprocess.run([BINARY, *words], cwd="/", env=self.environment, stdin=source, text=True,
                                  stdout=subprocess.PIPE, stderr=subprocess.STDOUT, preexec_fn=cap_memory,
                                  timeout=PATIENCE_S, check=False)
        self.assertEqual(done.returncode, code, f"{words}: {done.stdout}")
        return done.stdout

    def start(self, *words: str, before: Callable[[], None] = lambda: None) -> subprocess.Popen[bytes]:
        def prepare() -> None:
            cluster.end_with_parent()
            before()

        log = self.directory / "log"
        with log.open("wb") as out:
            node = subprocess.Popen([BINARY, "server", "--data", self.data, "--set", "cluster.shards=2", *words],
                                    cwd=self.directory, env=self.environment, stdout=out, stderr=out,
                                    preexec_fn=prepare)
        self.addCleanup(node.wait)
        self.addCleanup(node.kill)
        wait_until("the node serves", lambda: node.poll() is not None or '"serving"' in log.read_text())
        self.assertIsNone(node.poll(), log.read_text())
        return node

    def asked_port(self) -> int:
        """Where the token of the node on the directory says that others can join."""
        # Without keys it connects to nobody. So if it does not find the node, no stranger is asked.
        with unittest.mock.patch.object(self, "environment", dict(os.environ)):
            self.assertIn("does not keep its keys there", self.drumlin(2, "admin", "token", "--data", self.data))
        return int(self.drumlin(0, "admin", "token", "--data", self.data).split("--join ")[1].split()[0].split(":")[-1])


class FindsItsNode(InDirectory):
    def test_with_keys_from_the_environment(self) -> None:
        node = self.start("--port", str(self.port))
        self.assertEqual(self.asked_port(), self.port + 2)
        self.assertNotIn("hidden", pathlib.Path(self.data, "LOCK").read_text())
        lines = [line for line in (self.directory / "log").read_text().splitlines() if line.startswith("{")]
        names = [name for line in lines for name, _ in json.loads(line, object_pairs_hook=list)]
        self.assertEqual(names.count("node"), len(lines))
        self.assertNotIn("node_2", names)

        node.kill()
        node.wait()
        cluster.make_certificate(str(self.directory / "a.pem"), str(self.directory / "a.key"))
        self.start("--port", str(self.port + 5), "--set", "tls.certificate=a.pem", "--set", "tls.key=a.key")
        self.assertEqual(self.asked_port(), self.port + 7)


class BothFamilies(InDirectory):
    @unittest.skipUnless(has_ipv6(), "this machine has no IPv6")
    def test_an_address_without_a_host(self) -> None:
        self.start("--address", f":{self.port}")
        for port in range(self.port, self.port + 3):
            self.assertTrue(accepts("127.0.0.1", port) and accepts("::1", port), port)
        self.assertEqual(self.asked_port(), self.port + 2)

    @unittest.skipUnless(platform.machine() == "x86_64", "the filter is for x86-64")
    def test_it_starts_where_ipv6_is_absent(self) -> None:
        self.start("--address", f":{self.port}", before=without_ipv6)
        self.assertEqual((accepts("127.0.0.1", self.port), accepts("::1", self.port)), (True, False))
        self.assertEqual(self.asked_port(), self.port + 2)


class BeforeAStart(InDirectory):
    def test_settings_come_from_all_sources_without_secrets(self) -> None:
        nodes = '[{id = 1, peer = "127.0.0.1:7002"}, {id = 2, peer = "127.0.0.1:7012", s3 = "a:1"}]'
        config = self.write("a.toml", f'cluster.shards = 8\ncluster.secret = "hidden"\ncluster.nodes = {nodes}\n'
                                      'notifications.webhooks = ["a http://a token=hidden"]\nlog.level = "warn"\n')
        self.environment["DRUMLIN_NODE_ZONE"] = "north"
        shown = self.drumlin(0, "server", "--settings", "--config", config, "--set", "log.level=debug",
                             "--port", "7000")
        for line in ("cluster.shards = 8", 'log.level = "debug"', 'node.zone = "north"', "ports.api = 7001",
                     f"cluster.nodes = {nodes}", 'cluster.secret = "..."', 'auth.metrics_token = ""'):
            self.assertIn(line + "\n", shown)
        self.assertNotIn("hidden", shown)
        self.assertIn("did you mean", self.drumlin(2, "server", "--settings", "--set", "log.levle=debug"))

    def test_a_check_finds_mistakes_and_changes_nothing(self) -> None:
        def check(code: int, *settings: str) -> str:
            flags = [word for each in settings for word in ("--set", each)]
            return self.drumlin(code, "server", "--check", "--data", self.data, "--port", str(self.port), *flags)

        wrong = self.write("wrong", "what = 1\n")
        self.assertIn("is valid", check(0))
        self.assertIn("storage.kv", check(2, "storage.kv=paper"))
        self.assertIn('unknown field "what"', check(2, f"setup.file={wrong}"))
        self.assertIn("tls.", check(1, f"tls.certificate={wrong}", f"tls.key={wrong}"))
        self.assertIn("encryption.key_file", check(1, f"encryption.key_file={wrong}"))
        self.assertFalse(os.path.exists(self.data))
        self.start("--port", str(self.port))
        self.assertIn("is valid", check(0))
        self.assertEqual(self.asked_port(), self.port + 2)


class WrongFiles(InDirectory):
    """Each command has 1 GiB of memory."""

    def setUp(self) -> None:
        super().setUp()
        self.huge = self.write("huge", "wrong")
        os.truncate(self.huge, 3 * GIB)
        self.own = ("--data", self.data, "--port", str(self.port))
        self.environment |= {"AWS_ACCESS_KEY_ID": "ROOT", "AWS_SECRET_ACCESS_KEY": "hidden secret"}

    def import_iam(self, file: str) -> str:
        return self.drumlin(1, "import", "--from-s3", f"http://127.0.0.1:{self.port}", "--iam", file,
                            "--state", str(self.directory / "state"), *self.own)

    def test_huge_files_of_commands(self) -> None:
        self.start("--port", str(self.port))
        setup = self.write("setup.toml", '[policies.a]\ndocument_file = "huge"\n')
        for code, *command in (("2", "admin", "apply", self.huge), ("2", "admin", "apply", setup),
                             ("2", "admin", "apply", "/dev/zero"), ("2", "admin", "status", "--config", self.huge),
                             ("1", "admin", "status", "--ca", self.huge),
                             ("2", "admin", "policy", "put", "a", self.huge)):
            self.assertIn("exceeds the limit of 4 MiB", self.drumlin(int(code), *command, *self.own))
        self.assertIn("exceeds the limit of 4 MiB", self.import_iam(self.huge))
        for words in (("put", "a", "b"), ("put", "a", "b", "--file", self.huge), ("batch", "a")):
            self.assertIn("limit of 32 MiB", self.drumlin(1, "kv", *words, *self.own, stdin="/dev/zero"))
        self.assertIn("neither a file of the log", self.drumlin(1, "inspect", self.huge))
        self.drumlin(1, "import", self.huge, *self.own)

    def test_huge_files_of_settings(self) -> None:
        for settings in (("tls.certificate", "tls.key"), ("encryption.key_file",), ("setup.file",)):
            flags = [word for each in settings for word in ("--set", f"{each}={self.huge}")]
            said = self.drumlin(2 if "setup.file" in settings else 1, "server", *self.own, *flags)
            self.assertRegex(said, f"{settings[0]}.* exceeds the limit of 4 MiB")
        self.environment["MINIO_ROOT_PASSWORD_FILE"] = self.huge
        self.assertIn("exceeds the limit of 4 MiB", self.drumlin(2, "server", *self.own))

    def test_a_zip_that_unpacks_to_much(self) -> None:
        self.start("--port", str(self.port))
        path = str(self.directory / "iam.zip")
        for mib, message in ((100, "exceeds the limit of 8 MiB"), (8, "it lacks iam-assets/users.json")):
            with zipfile.ZipFile(path, "w", zipfile.ZIP_DEFLATED) as archive:
                archive.writestr("iam-assets/policies.json", '{"a":[' + "0," * (mib * 500_000) + "0]}")
            self.assertIn(message, self.import_iam(path))

    def test_toml_that_is_too_deep_or_too_wide(self) -> None:
        key = "a" + ".a" * 50_000
        wide = "".join(f"k{number}{'.a' * 30} = 1\n" for number in range(50_000))
        for text, limit in ((f"{key} = 1", "32 parts"), (f"[{key}]", "32 parts"), ("a = " + "{a = " * 200, "32 nested"),
                            (wide, "500000 tables")):
            path = self.write("a.toml", text)
            for words in (("server", "--config", path), ("admin", "apply", path)):
                self.assertIn("exceeds the limit of " + limit, self.drumlin(2, *words, *self.own))


if __name__ == "__main__":
    unittest.main()

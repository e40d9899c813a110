"""Nodes that must not start: each ends by itself, quickly, with a reason that names the cause.

Exit code 2: the configuration is wrong; 1: it cannot be served here. What was stored is still there.

And nodes that start with no configuration at all.
"""

import json
import os
import pty
import re
import resource
import shutil
import signal
import socket
import stat
import subprocess
import sys
import tempfile
import threading
import unittest
from collections.abc import Sequence
from typing import Any

from support.world import BINARY, ROOT

import cluster
from support.program import run_drumlin
from support.startup import Refusals

NOBODY = 65534


class Startup(Refusals):
    def test_each_port_in_use(self):
        for name in ("s3_port", "api_port", "peer_port"):
            with self.subTest(name), socket.socket() as taken:
                taken.bind(("127.0.0.1", getattr(self.node, name)))
                taken.listen()
                reason = self.refuses(self.node, 1, "ports." + name[:-5], str(getattr(self.node, name)), "in use")
                self.assertNotIn("--port N", reason, "the other nodes look for it where the configuration says")

    def test_data_where_no_directory_can_be(self):
        with open(self.node.data, "w", encoding="utf-8") as f:
            f.write("a file\n")
        self.refuses(self.node, 1, self.node.data, "directory")
        with open(self.node.data, encoding="utf-8") as f:
            self.assertEqual(f.read(), "a file\n")

    def test_data_that_may_not_be_read(self):
        os.mkdir(self.node.data, 0o000)
        options = {}
        if os.geteuid() == 0:  # whom nothing is forbidden
            options = {"user": NOBODY, "group": NOBODY, "extra_groups": []}
            os.chmod(self.world.directory, 0o755)
            os.chmod(os.path.dirname(self.node.config), 0o755)
            try:
                subprocess.run([BINARY, "--version"], capture_output=True, check=True, **options)
            except PermissionError:
                self.skipTest(f"only root may run {BINARY}")
            self.refuses(self.node, 1, self.node.config, "ermission denied", **options)
            os.chmod(self.node.config, 0o644)
        self.refuses(self.node, 1, self.node.data, "ermission denied", **options)
        os.chmod(self.node.data, 0o700)

    def test_a_configuration_that_is_wrong(self):
        name = os.path.basename(self.node.config)
        for old, new, *parts in (
                ("[log]", "[lgo]", name + ":", "lgo"), ("level =", "levle =", name + ":", "log.levle"),
                ("{id = 1, peer", "{id = 1, pear", name + ":", "pear"), ("[node]", "[node", name + ":2"),
                ("id = 1\n", "id = 0\n", "node.id"), ("id = 1\n", 'id = "one"\n', name + ":", "node.id"),
                ("id = 1\n", "id = 2\n", "cluster.nodes", "2"), ("shards = 32", "shards = 0", "cluster.shards"),
                ("shards = 32", "shards = 3.5", name + ":", "cluster.shards"),
                ('level = "info"', 'level = "loud"', "log.level", "loud"),
                (f"s3 = {self.node.s3_port}\n", "s3 = 70000\n", name + ":", "ports.s3"),
                (f"s3 = {self.node.s3_port}\n", f"s3 = {self.node.api_port}\n", "ports.s3", "differ"),
                ("secret_key = ", "# ", "auth.secret_key"),
                ('secret_key = "', 'secret_key = "short" # ', "8 characters"),
                ('listen = "127.0.0.1"', 'listen = "0.0.0.0"\n[storage]\nkv = "paper"', "storage.kv", "paper")):
            self.refuses_edited(old, new, 2, *parts)
        os.remove(self.node.config)
        self.refuses(self.node, 1, self.node.config)
        self.assertFalse(os.path.exists(self.node.data), "made although nothing was right")

    def test_few_open_files(self):
        def at_most(files):
            return lambda: resource.setrlimit(resource.RLIMIT_NOFILE, (files, files))

        self.refuses(self.node, 1, "ulimit -n", "400 files", preexec_fn=at_most(400))
        daemon = subprocess.Popen(self.node.command(), stderr=subprocess.PIPE, text=True, preexec_fn=at_most(2000))
        self.addCleanup(daemon.stderr.close)
        self.addCleanup(daemon.wait)
        self.addCleanup(daemon.kill)
        self.assertRegex(daemon.stderr.readline(), "2000 files.*: 272 S3 connections at most")
        self.assertIn("watchers at most", daemon.stderr.readline())
        self.assertIn("768 open tables at most", daemon.stderr.readline())
        while '"msg":"serving"' not in (line := daemon.stderr.readline()):
            self.assertNotEqual(line, "", "it ended")
        daemon.terminate()
        daemon.stderr.read()
        self.assertEqual(daemon.wait(30), 0)

    def test_addresses_that_are_not_here(self):
        for address, code, setting in (("192.0.2.1", 1, "ports."), ("10.0.0.300", 2, "node.listen")):
            self.refuses_edited('listen = "127.0.0.1"', f'listen = "{address}"', code, setting, address)

    def test_an_id_by_host_name(self) -> None:
        name = socket.gethostname()
        peer = '{id = 1, peer = "127.0.0.1:'
        self.edit(self.node, "id = 1\n", 'id = "hostname"\n')
        self.edit(self.node, peer, '{id = 5, peer = "elsewhere.invalid:')
        self.refuses(self.node, 2, "elsewhere.invalid", name, "DRUMLIN_NODE_ID")
        self.edit(self.node, '"elsewhere.invalid:', f'"{name.upper()}.some.domain.:')
        self.node.start()
        self.world.cluster.wait_ready()
        status = run_drumlin("admin", "status", "--json", "--config", self.node.config)
        self.assertEqual(json.loads(status.stdout)["node"], 5, status.stderr)

    def test_the_environment(self):
        env = {**os.environ, "DRUMLIN_CLUSTER_SHARDS": "many"}
        self.refuses(self.node, 2, "DRUMLIN_CLUSTER_SHARDS", "many", env=env)
        env = {**os.environ, "DRUMLIN_PORT": "tcp://10.0.0.1:9000", "DRUMLIN_LOG_LEVEL": "loud"}
        done = subprocess.run(self.node.command(), capture_output=True, text=True, timeout=30, check=False, env=env)
        self.assertEqual(done.returncode, 2)
        self.assertRegex(done.stderr, "^drumlin: warning: .*DRUMLIN_PORT .*\ndrumlin: log.level.*loud")

    def test_a_second_process_on_the_same_data(self):
        self.world.cluster.start()
        other = cluster.Node(self.world.cluster, 1)
        other.config += ".second"
        shutil.copy(self.node.config, other.config)
        for name in ("s3", "api", "peer"):
            self.edit(other, f"{name} = {getattr(self.node, name + '_port')}\n",
                      f"{name} = {getattr(self.node, name + '_port') + 5}\n")
        self.refuses(other, 1, self.node.data, "in use")
        self.assertTrue(self.node.ready())

    def test_data_of_another_node_or_cluster(self):
        self.world.cluster.start()
        self.world.s3().create_bucket(Bucket="kept")
        self.put("k")
        self.world.cluster.stop()
        secret = self.world.cluster.keys["cluster_secret"]
        for old, new, *parts in (
                ("id = 1", "id = 2", "belongs to node 1", "this is node 2"),
                (f'secret = "{secret}"', f'secret = "{"5" * 64}"', "another cluster", "cluster.secret"),
                ("[cluster]\n", '[cluster]\nname = "other"\n', "another cluster", "cluster.name"),
                ("shards = 32", "shards = 16", "cluster.shards"),
                ("nodes = [\n", 'nodes = [\n{id = 2, peer = "127.0.0.1:9"},\n', "cluster.nodes"),
                ("[log]", '[storage]\nkv = "memory"\n[log]', "storage.kv", "segment")):
            self.refuses_edited(old, new, 1, self.node.data, *parts)
        self.world.cluster.start()
        self.kept("k")

    def test_a_dead_node_is_reported(self):
        self.world.cluster.start()
        self.node.kill()
        with self.assertRaisesRegex(cluster.ClusterError, "node 1 was killed by signal 9"):
            self.world.cluster.wait_ready(timeout=30)

    def test_help_and_version(self):
        for word in ("--help", "--version"):
            done = subprocess.run([BINARY, word], capture_output=True, text=True, timeout=10, check=False)
            self.assertEqual(done.returncode, 0)
            self.assertIn("rumlin", done.stdout)
        done = subprocess.run([BINARY, "no-such-command"], capture_output=True, text=True, timeout=10, check=False)
        self.assertGreater(done.returncode, 0)
        self.assertNotEqual(done.stderr + done.stdout, "")


class LocalNode:
    """`drumlin server` without a configuration, in a directory, read up to "Ready."."""

    def __init__(self, directory: str, *arguments: str, environment: dict[str, str] | None = None,
                 stderr: int = subprocess.PIPE) -> None:
        self.process = subprocess.Popen(
            [BINARY, "server", *arguments], cwd=directory, env={**os.environ, **(environment or {})},
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=stderr, text=True)
        watchdog = threading.Timer(60, self.process.kill)
        watchdog.start()
        self.said = ""
        assert self.process.stdout is not None
        for line in self.process.stdout:
            self.said += line
            if line.startswith("Ready."):
                break
        watchdog.cancel()
        if not self.said.endswith("ends the node.\n"):
            raise AssertionError(f"not ready: {self.said}{self.process.communicate()}")
        self.commands = re.findall("^  (.* aws .*)$", self.said, re.MULTILINE)

    def end(self) -> tuple[int, str]:
        """Its exit code and standard error."""
        self.process.terminate()
        errors = self.process.communicate(timeout=60)[1]
        return self.process.returncode, errors


class WithoutConfiguration(unittest.TestCase):
    def setUp(self) -> None:
        # A name that a shell must quote.
        directory = tempfile.TemporaryDirectory(prefix="drumlin it's \u00e4 ")
        self.addCleanup(directory.cleanup)
        self.directory = os.path.realpath(directory.name)
        self.data = os.path.join(self.directory, "drumlin-data")
        self.port = cluster.free_port()
        self.tools = os.path.dirname(sys.executable)  # has the aws command

    def start(self, *arguments: str, **options: Any) -> LocalNode:
        node = LocalNode(self.directory, "--port", str(self.port), "--set", "cluster.shards=32", *arguments, **options)
        self.addCleanup(node.process.communicate)
        self.addCleanup(node.process.kill)
        return node

    def keys(self) -> dict[str, Any]:
        with open(os.path.join(self.data, "keys.json"), encoding="utf-8") as f:
            return json.load(f)

    def paste(self, command: str, **environment: str) -> str:
        """As a person does, into a shell that has these settings and no others."""
        path = f"{self.tools}:{os.environ['PATH']}"
        done = subprocess.run(["bash", "-c", command], capture_output=True, text=True, timeout=60, check=False,
                              cwd="/", env={"PATH": path, "HOME": self.directory, **environment})
        self.assertEqual(done.returncode, 0, f"{command}\n{done.stderr}")
        return done.stdout

    def refuses(self, code: int, *parts: str, arguments: Sequence[str] = (), **environment: str) -> None:
        done = run_drumlin("server", *arguments, cwd=self.directory, env={**os.environ, **environment})
        self.assertEqual((done.returncode, done.stdout), (code, ""), done.stderr)
        for part in parts:
            self.assertIn(part, done.stderr)

    def test_from_the_first_start_to_the_second(self) -> None:
        node = self.start()
        keys = self.keys()
        self.assertIn(keys["access_key"], node.said)
        self.assertIn(keys["secret_key"], node.said)
        self.assertIn(f"http://127.0.0.1:{self.port}\n", node.said)
        for name in ("keys.json", "node-1.toml", "aws-credentials"):
            self.assertEqual(stat.S_IMODE(os.stat(os.path.join(self.data, name)).st_mode), 0o600, name)
        self.assertEqual(len(node.commands), 3)
        self.paste(node.commands[0])
        # Whoever works with AWS has settings of his own in the shell.
        others = {"AWS_ACCESS_KEY_ID": "AKIAOTHER", "AWS_SECRET_ACCESS_KEY": "x" * 40, "AWS_SESSION_TOKEN": "y",
                  "AWS_PROFILE": "drumlin", "AWS_DEFAULT_REGION": "eu-north-1"}
        self.paste(node.commands[1], **others)
        self.assertIn(" os-release\n", self.paste(node.commands[2], **others))
        status = run_drumlin("admin", "status", "--json", cwd=self.directory)
        self.assertEqual(status.returncode, 0, status.stderr)
        self.assertIn(json.loads(status.stdout)["version"], run_drumlin("--version").stdout)
        code, errors = node.end()
        self.assertEqual(code, 0, errors)
        for line in errors.splitlines():  # a parser of the log meets nothing else
            json.loads(line)

        again = LocalNode(self.directory, "--port", str(self.port))  # the shards are known
        self.addCleanup(again.process.communicate)
        self.addCleanup(again.process.kill)
        self.assertEqual(self.keys(), keys)
        self.assertNotIn(keys["secret_key"], again.said)
        self.assertIn(os.path.join(self.data, "keys.json"), again.said)
        self.assertIn(" os-release\n", self.paste(node.commands[2]), "the data of the first start")
        for command in again.commands:
            self.paste(command)
        self.assertEqual(again.end()[0], 0)

    def test_a_later_configuration_file_starts_no_second_cluster(self) -> None:
        self.assertEqual(self.start().end()[0], 0)
        path = os.path.join(self.directory, "later.toml")
        with open(path, "w", encoding="utf-8") as f:
            f.write(f'[node]\ndata = "{self.data}"\n[auth]\naccess_key = "root"\nsecret_key = "0123456789abcdef"\n')
        self.refuses(2, f"{self.data}/node-1: set node.data", arguments=["--config", path])
        self.assertNotIn("superblock", os.listdir(self.data))

    def test_tools_run_finds_the_same_node_and_the_other_way_round(self) -> None:
        node = self.start()
        self.paste(node.commands[0])
        keys = self.keys()
        self.assertEqual(node.end()[0], 0)
        nodes = cluster.Cluster(BINARY, self.data, port=self.port, settings={"cluster.shards": "32"})
        self.assertEqual(nodes.keys, keys)
        self.addCleanup(nodes.stop)
        nodes.start()
        self.paste(node.commands[1])
        self.refuses(1, "in use by another process")
        nodes.stop()
        again = LocalNode(self.directory, "--port", str(self.port))
        self.addCleanup(again.process.communicate)
        self.addCleanup(again.process.kill)
        self.assertIn(" os-release\n", self.paste(node.commands[2]))
        self.assertEqual(again.end()[0], 0)

        other = os.path.join(self.directory, "made by tools run")
        nodes = cluster.Cluster(BINARY, other, port=self.port, settings={"cluster.shards": "32"})
        self.addCleanup(nodes.stop)
        nodes.start()
        nodes.stop()
        last = self.start("--data", other)
        self.assertNotIn(nodes.keys["secret_key"], last.said)
        self.assertIn(nodes.keys["access_key"], self.read(other, "aws-credentials"))
        self.assertEqual(last.end()[0], 0)

    def read(self, *path: str) -> str:
        with open(os.path.join(self.directory, *path), encoding="utf-8") as f:
            return f.read()

    def test_a_directory_by_its_name_alone(self) -> None:
        os.mkdir(os.path.join(self.directory, "disk"))
        os.mkdir(os.path.join(self.directory, "disk", "lost+found"))  # of a new file system
        self.assertEqual(self.start("disk").end()[0], 0)
        self.assertEqual(self.start("./new").end()[0], 0)
        for directory in ("disk", "new"):
            self.assertTrue(os.path.exists(os.path.join(self.directory, directory, "keys.json")))
        self.refuses(2, "--data stats", arguments=["stats"])
        self.refuses(2, "cluster.nodes", arguments=["http://host{1...4}/data"])
        self.refuses(2, "once", arguments=["disk", "--data", "new"])
        self.assertEqual(sorted(os.listdir(self.directory)), ["disk", "new"])

    def test_commands_for_another_machine(self) -> None:
        """In a container the terminal does not see the files of the node."""
        node = self.start("--listen", "0.0.0.0")
        os.remove(os.path.join(self.data, "aws-credentials"))
        self.assertIn(f"http://127.0.0.1:{self.port}\n", node.said)
        self.assertEqual(len(node.commands), 3)
        others = {"AWS_ACCESS_KEY_ID": "AKIAOTHER", "AWS_SESSION_TOKEN": "y", "AWS_PROFILE": "work"}
        for command, environment in zip(node.commands, ({}, others, {})):
            self.paste(command, **environment)
        self.assertEqual(node.end()[0], 0)

    def test_tls(self) -> None:
        cluster.make_certificate(os.path.join(self.directory, "a.pem"), os.path.join(self.directory, "a.key"))
        node = self.start("--set", "tls.certificate=a.pem", "--set", "tls.key=a.key")
        self.assertIn(f"https://127.0.0.1:{self.port}\n", node.said)
        for command in node.commands:
            self.paste(command)
        status = run_drumlin("admin", "status", "--data", self.data, cwd="/")
        self.assertEqual(status.returncode, 0, status.stderr)
        self.assertEqual(node.end()[0], 0)

    def test_keys_of_ones_own(self) -> None:
        mine = {"DRUMLIN_AUTH_ACCESS_KEY": "mine", "DRUMLIN_AUTH_SECRET_KEY": "long enough"}
        self.assertEqual(self.start().end()[0], 0)
        made = self.keys()
        # The same data with other keys, which are not kept.
        node = self.start(environment=mine)
        self.assertIn("aws_access_key_id = mine\n", self.read("drumlin-data", "aws-credentials"))
        self.assertIn("given for this start", node.said)
        self.paste(node.commands[0])
        self.assertEqual(node.end()[0], 0)
        self.assertEqual(self.keys(), made)
        self.refuses(2, "auth.secret_key", DRUMLIN_AUTH_ACCESS_KEY="mine")

    def test_data_of_a_configured_node(self) -> None:
        """The directory itself has the data, as ever, and without its keys nothing happens to them."""
        mine = {"DRUMLIN_AUTH_ACCESS_KEY": "mine", "DRUMLIN_AUTH_SECRET_KEY": "long enough"}
        process = subprocess.Popen(
            [BINARY, "server", "--port", str(self.port), "--data", "configured", "--set", "cluster.shards=8"],
            cwd=self.directory, env={**os.environ, **mine}, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        self.addCleanup(process.kill)
        assert process.stderr is not None
        while '"msg":"serving"' not in (line := process.stderr.readline()):
            self.assertNotEqual(line, "", "it ended")
        process.terminate()
        self.assertEqual((process.communicate(timeout=60)[0], process.returncode), ("", 0))
        names = os.listdir(os.path.join(self.directory, "configured"))
        self.assertIn("superblock", names)
        self.refuses(2, "keys of its own", "DRUMLIN_AUTH_ACCESS_KEY", arguments=["--data", "configured"])
        self.assertEqual(os.listdir(os.path.join(self.directory, "configured")), names)

    def test_somebody_elses_directory(self) -> None:
        os.mkdir(self.data)
        with open(os.path.join(self.data, "thesis.txt"), "w", encoding="utf-8") as f:
            f.write("do not touch\n")
        self.refuses(2, "drumlin-data is not empty", "--data")
        self.assertEqual(os.listdir(self.data), ["thesis.txt"])

    def test_what_is_wrong_makes_nothing(self) -> None:
        self.refuses(2, "log.level", arguments=["--set", "log.level=loud"])
        self.refuses(2, "did you mean log.level?", arguments=["--set", "log.levle=info"])
        self.refuses(2, "HOST:PORT", arguments=["--address", "9000"])
        self.assertEqual(os.listdir(self.directory), [])

    def test_damaged_keys_and_a_cluster(self) -> None:
        os.mkdir(self.data)
        keys = os.path.join(self.data, "keys.json")
        for text, *parts in (("{", "keys.json", "JSON"), ('{"access_key": "A"}', "secret_key"),
                             ('{"access_key": "A", "secret_key": "BBBBBBBB", "cluster_secret": "C", "nodes": 3}',
                              "3 nodes", "tools/run --nodes 3")):
            with open(keys, "w", encoding="utf-8") as f:
                f.write(text)
            self.refuses(2, *parts)
            with open(keys, encoding="utf-8") as f:
                self.assertEqual(f.read(), text)

    def test_a_port_in_use_names_the_flag(self) -> None:
        with socket.socket() as taken:
            taken.bind(("127.0.0.1", self.port + 1))
            taken.listen()
            done = run_drumlin("server", "--port", str(self.port), cwd=self.directory)
            self.assertEqual(done.returncode, 1)
            self.assertIn("ports.api", done.stderr)
            self.assertIn("--port N", done.stderr)
        # Keys that nobody has seen yet are shown by the first start that goes well.
        node = self.start()
        self.assertIn(self.keys()["secret_key"], node.said)
        self.assertEqual(node.end()[0], 0)

    def test_a_terminal_gets_no_log(self) -> None:
        ours, theirs = pty.openpty()
        self.addCleanup(os.close, ours)
        node = self.start(stderr=theirs)
        os.close(theirs)
        self.assertEqual(node.end()[0], 0)
        os.set_blocking(ours, False)
        try:
            shown = os.read(ours, 65536)
        except OSError:  # nothing, and its other end is closed
            shown = b""
        self.assertEqual(shown, b"")
        self.assertIn('"msg":"stopped"', self.read("drumlin-data", "node-1.log"))

    def test_admin_without_a_node(self) -> None:
        done = run_drumlin("admin", "status", cwd=self.directory)
        self.assertEqual((done.returncode, os.listdir(self.directory)), (2, []))
        self.assertIn("--config", done.stderr)


class Version(unittest.TestCase):
    """What the build writes into the program, from trees of all kinds."""

    def setUp(self) -> None:
        directory = tempfile.TemporaryDirectory(prefix="drumlin-version-")
        self.addCleanup(directory.cleanup)
        self.tree = directory.name
        self.out = os.path.join(self.tree, "version.cpp")

    def version(self, commit: str = "", tree: str | None = None, **environment: str) -> str:
        subprocess.run(["cmake", "-D", "VERSION=1.2.3", "-D", f"TREE={tree or self.tree}", "-D", f"COMMIT={commit}",
                        "-D", f"OUT={self.out}", "-P", os.path.join(ROOT, "src", "server", "version.cmake")],
                       check=True, capture_output=True, timeout=60, env={**os.environ, **environment})
        with open(self.out, encoding="utf-8") as f:
            return f.read().split('"')[-2]

    def git(self, *arguments: str) -> str:
        return subprocess.run(["git", "-c", "user.name=t", "-c", "user.email=t@example.org", *arguments], cwd=self.tree,
                              check=True, capture_output=True, text=True, timeout=60).stdout.strip()

    def test_a_checkout(self) -> None:
        self.git("init", "-q")
        os.mkdir(os.path.join(self.tree, "archive"))
        with open(os.path.join(self.tree, "file"), "w", encoding="utf-8") as f:
            f.write("1")
        self.git("add", "file")
        self.git("commit", "-q", "-m", "first")
        commit = self.git("rev-parse", "--short=7", "HEAD")
        self.assertEqual(self.version(), f"1.2.3 (commit {commit})")
        before = os.stat(self.out).st_mtime_ns
        self.version()
        self.assertEqual(os.stat(self.out).st_mtime_ns, before, "written anew, so compiled anew")
        with open(os.path.join(self.tree, "file"), "w", encoding="utf-8") as f:
            f.write("2")
        self.assertEqual(self.version(), f"1.2.3 (commit {commit}-dirty)")
        # An archive that lies in somebody's checkout.
        self.assertEqual(self.version(tree=os.path.join(self.tree, "archive")), "1.2.3")

    def test_no_checkout(self) -> None:
        self.assertEqual(self.version(), "1.2.3")
        self.assertEqual(self.version(commit="0123456789abcdef0123456789abcdef01234567"), "1.2.3 (commit 0123456)")
        self.assertEqual(self.version(commit="a", DRUMLIN_COMMIT="deb-1"), "1.2.3 (commit deb-1)")
        with self.assertRaises(subprocess.CalledProcessError):
            self.version(commit='"; evil')


class ThreeNodes(Refusals):
    """The other two go on, and refuse what is not the third."""

    NODES = 3

    def setUp(self):
        super().setUp()
        self.world.cluster.start()
        self.world.s3().create_bucket(Bucket="kept")
        self.put("before")

    def others_go_on(self):
        for node in (0, 1):
            self.put(f"beside-{node}", node)
            self.kept("before", f"beside-{node}", node=node)

    def comes_back(self):
        subprocess.run(self.node.restart_command(), shell=True, check=True, timeout=10)
        self.world.cluster.wait_ready()
        self.kept("before", "beside-0", "beside-1", node=2)

    def test_a_wiped_disk(self):
        self.node.kill()
        os.rename(self.node.data, self.node.data + ".lost")
        for _ in range(2):  # also when it has a superblock of its own by now
            self.refuses(self.node, 1, "refuse", "node 3", "wiped")
            self.others_go_on()
        # The first to refuse it ended it, each time: the other may not have come to it.
        self.assertTrue(any("wiped" in node.log_tail(1000) for node in self.world.nodes[:2]))
        shutil.rmtree(self.node.data)
        os.rename(self.node.data + ".lost", self.node.data)
        self.comes_back()

    def test_another_secret_on_a_fresh_disk(self):
        self.node.kill()
        os.rename(self.node.data, self.node.data + ".kept")
        self.refuses_edited(self.world.cluster.keys["cluster_secret"], "5" * 64, 1, "refuse", "secret")
        self.others_go_on()
        shutil.rmtree(self.node.data)
        os.rename(self.node.data + ".kept", self.node.data)
        self.comes_back()

    def test_two_nodes_with_one_id(self):
        second = cluster.Node(self.world.cluster, 3)
        second.config += ".second"
        shutil.copy(self.node.config, second.config)
        second.data = os.path.join(self.world.directory, "second")
        self.edit(second, f'data = "{self.node.data}"', f'data = "{second.data}"')
        for name in ("s3", "api", "peer"):
            self.edit(second, f"{name} = {getattr(self.node, name + '_port')}\n",
                      f"{name} = {getattr(self.node, name + '_port') + 5}\n")
        self.refuses(second, 1, "refuse", "two nodes have the id 3")
        self.others_go_on()
        self.assertIsNotNone(self.node.pid())
        self.put("with-the-true-one", 2)
        self.kept("with-the-true-one")

    def test_the_same_id_twice_in_the_file(self):
        self.refuses_edited("{id = 2,", "{id = 3,", 2, "id 3 appears twice")

    def test_data_of_its_neighbour(self):
        old, new = (f'data = "{node.data}"' for node in (self.node, self.world.nodes[1]))
        self.node.kill()
        self.refuses_edited(old, new, 1, self.world.nodes[1].data, "in use")
        self.others_go_on()
        self.world.nodes[1].signal(signal.SIGTERM)
        self.assertTrue(self.world.nodes[1].wait_dead(10))
        self.refuses_edited(old, new, 1, "belongs to node 2", "this is node 3")
        subprocess.run(self.world.nodes[1].restart_command(), shell=True, check=True, timeout=10)
        self.comes_back()


if __name__ == "__main__":
    unittest.main()

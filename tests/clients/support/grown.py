"""For tests of the manual's procedures: a cluster that has grown from one node and has coded bodies
on data drives, and the commands of a page as they are written.

    class LostDisk(WithGrown):
        def test_replace(self) -> None:
            self.grow(3)
            ...
            self.follow(self.nodes[0], section("A lost disk").command("admin replace"))
            self.read_all()
            self.done()
"""

import dataclasses
import json
import os
import pathlib
import re
import shlex
import shutil
import subprocess

from support.files import KIB, QUICK, SMALL_CHUNKS, WithFiles, body_files, is_fragment
from support.world import ROOT, World, cluster

from growing import PATIENCE_S, admin, await_rest, token, wait_until  # isort: skip

PAGE_CONFIG = "/etc/drumlin/drumlin.toml"
SMALL_SIZES = (0, 100, 2 * KIB, 10 * KIB)
LARGE_SIZES = (40 * KIB, 128 * KIB, 300 * KIB)
FRAGMENTS = 6  # of a body, with 4+2


@dataclasses.dataclass
class Section:
    """The text below a heading, up to the next heading of any depth."""

    title: str
    text: str

    def quoted(self) -> list[str]:
        """Everything between backticks."""
        spans = re.findall(r"``(.+?)``|`([^`]+)`", self.text)
        return [" ".join((double or single).split()) for double, single in spans]

    def rows(self) -> list[list[str]]:
        """The cells of all tables, without their headers."""
        tables = re.findall(r"^\|[-|]+\|\n((?:\|.*\n)+)", self.text, re.MULTILINE)
        return [[cell.strip() for cell in line.strip("|").split(" | ")]
                for table in tables for line in table.splitlines()]

    def commands(self) -> list[str]:
        """Those of indented blocks, then those of tables with the header `drumlin admin ...`, then
        those within sentences."""
        start = r"(?:sudo (?:-u \w+ )?)?drumlin "
        found = re.findall(rf"^ {{4,}}(?:\$ )?({start}.*?)(?: +#.*)?$", self.text, re.MULTILINE)
        tables = r"^\| `(drumlin .*?) \.\.\.` \|.*\n\|[-|]+\|\n((?:\|.*\n)+)"
        for prefix, rows in re.findall(tables, self.text, re.MULTILINE):
            found += [f"{prefix} {rest}" for rest in re.findall(r"^\| `(.+?)`", rows, re.MULTILINE)]
        return found + [each for each in self.quoted() if re.match(start, each) and "..." not in each]

    def command(self, words: str) -> str:
        """The first command that has these words."""
        for each in self.commands():
            if f" {words} " in f" {each} ":
                return each
        raise AssertionError(f'"{self.title}" has no command with "{words}": {self.commands()}')

    def quote(self, start: str) -> str:
        """The first text between backticks that starts so, such as further flags or a message."""
        for each in self.quoted():
            if each.startswith(start):
                return each
        raise AssertionError(f'"{self.title}" quotes nothing that starts with "{start}"')


def section(title: str, page: str = "TROUBLESHOOTING.md") -> Section:
    text = pathlib.Path(ROOT, "docs", page).read_text(encoding="utf-8")
    found = re.search(rf"^#+ {re.escape(title)}\n(.*?)(?=^#+ |\Z)", text, re.MULTILINE | re.DOTALL)
    if found is None:
        raise AssertionError(f'{page} has no section "{title}"')
    return Section(title, found.group(1))


class InstalledNode(cluster.Node):
    """A node as a package runs it: with a configuration file of its own, and with data drives.
    Changes of `settings` and `flags` apply from the next start."""

    def __init__(self, of: cluster.Cluster, number: int, drives: int, port: int = 0) -> None:
        super().__init__(of, number)
        self.s3_port = port or cluster.free_port()
        self.api_port, self.peer_port = self.s3_port + 1, self.s3_port + 2
        self.drives = [f"{self.data}-drive-{each}" for each in range(drives)]
        for drive in self.drives:
            os.makedirs(drive, exist_ok=True)
        self.flags: list[str] = []
        self.settings: dict[str, str] = {
            "node.data": self.data, "node.listen": cluster.HOST, "ports.s3": str(self.s3_port),
            "ports.api": str(self.api_port), "ports.peer": str(self.peer_port),
            "auth.access_key": of.keys["access_key"], "auth.secret_key": of.keys["secret_key"],
            **of.settings}
        if number == 1:
            self.settings["cluster.secret"] = of.keys["cluster_secret"]
        else:
            del self.settings["cluster.shards"]

    def write_config(self) -> None:
        lines = [f"{name} = {cluster.toml_value(value)}\n" for name, value in self.settings.items()]
        cluster.write_private(self.config, "".join(lines) + f"storage.drives = {json.dumps(self.drives)}\n")

    def command(self) -> list[str]:
        return [*super().command(), *self.flags]

    def start(self, detached: bool = False) -> None:
        self.write_config()
        super().start(detached)

    def join_through(self, member: cluster.Node) -> None:
        """Sets the flags for a start with an empty data directory."""
        self.flags = ["--join", f"{cluster.HOST}:{member.peer_port}", "--token", token(member)]

    def empty(self, *directories: str) -> None:
        """As if new disks were mounted there."""
        for directory in directories:
            shutil.rmtree(directory)
            os.mkdir(directory)


class WithGrown(WithFiles):
    """`self.objects` has what was written, and `read_all()` compares it. End a test with `done()`."""

    nodes: list[InstalledNode]

    def grow(self, nodes: int = 3, drives: int = 2, settings: dict[str, str] | None = None) -> None:
        """Starts one node, lets the others join, and codes all large bodies with 4+2. Half of the
        objects are older than the growth."""
        world = World(1, QUICK | SMALL_CHUNKS | (settings or {}), tls=False)
        founder = InstalledNode(world.cluster, 1, drives)
        world.nodes[:] = [founder]
        self.nodes = world.nodes
        self.start(world)
        self.put(*SMALL_SIZES, *LARGE_SIZES)
        while len(self.nodes) < nodes:
            self.add_node(drives)
        await_rest(founder, nodes)
        self.put(*SMALL_SIZES, *LARGE_SIZES)
        admin(founder, "coding", "4+2", "--now")
        self.await_coded()

    def add_node(self, drives: int = 2) -> InstalledNode:
        """Joins through the first node that runs."""
        node = InstalledNode(self.world.cluster, len(self.nodes) + 1, drives)
        node.join_through(next(each for each in self.nodes if each.pid() is not None))
        self.nodes.append(node)
        self.start_again(node)
        return node

    def files(self, *nodes: InstalledNode) -> list[pathlib.Path]:
        """The copies and fragments on these nodes, or on all."""
        return body_files(*(each for node in nodes or self.nodes for each in (node.data, *node.drives)))

    def await_coded(self) -> None:
        """Waits until each large object has all its fragments, and no whole copy is left."""
        inline = int(self.world.cluster.settings["storage.inline_bytes"])
        wanted = FRAGMENTS * sum(len(body) > inline for body in self.objects.values())

        def holds() -> bool:
            files = self.files()
            return len(files) == wanted and all(map(is_fragment, files))

        wait_until(f"the nodes have {wanted} fragments and no copies", holds)

    def words_of(self, node: InstalledNode, command: str, replace: dict[str, str] | None = None) -> list[str]:
        """A page's command for this node. `replace` has the words that a reader would replace, such
        as N. A command without --config gets it, so that none goes to the default port."""
        words = shlex.split(command)
        words = words[words.index("drumlin", 3 if words[:2] == ["sudo", "-u"] else 0) + 1:]
        if "--config" not in words:
            words += ["--config", PAGE_CONFIG]
        unused = set(replace or {}) - set(words)
        self.assertFalse(unused, f"not in the command: {command}")
        replaced = {PAGE_CONFIG: node.config, **(replace or {})}
        return [node.binary, *(replaced.get(word, word) for word in words)]

    def follow(self, node: InstalledNode, command: str, replace: dict[str, str] | None = None,
               code: int | None = 0) -> str:
        """Runs a page's command on the node, and returns all its output. Expects the exit code
        `code`, or any if that is None."""
        done = subprocess.run(self.words_of(node, command, replace), stdin=subprocess.DEVNULL, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=PATIENCE_S, check=False)
        if code is not None:
            self.assertEqual(done.returncode, code, f"{command}:\n{done.stdout}")
        return done.stdout

"""Runs the terminal transcripts of README.md, docs/TUTORIAL.md and docs/SITES.md, and compares their output.

A transcript is an indented block of "$ command" lines, each followed by its output. "..." stands for any text within a
line, or alone for any lines. A command whose output ends with a line that says "ready" runs in the first terminal,
until the next such command. The page's ports, from 9000 on, are replaced by free ones. The simulator is expected
beside the daemon.
"""

import dataclasses
import os
import pathlib
import re
import select
import shlex
import shutil
import signal
import subprocess
import sys
import tempfile
import time
import unittest

from support.world import BINARY, ROOT, cluster

WAIT_S = 90
PAGE_PORT = 9000
NODES = 3
SIMULATOR = os.path.join(os.path.dirname(os.path.abspath(BINARY)), "drumlin-sim")
SAFETY_VIOLATED = 10
INCONCLUSIVE = 14  # what a seed does changes with the code


@dataclasses.dataclass
class Step:
    command: str
    output: list[str]

    @property
    def starts_nodes(self) -> bool:
        return bool(self.output) and self.output[-1].lower().startswith("ready")

    @property
    def only_looks(self) -> bool:
        return self.command.startswith(("drumlin admin cluster", "drumlin admin doctor", "east admin site status"))

    @property
    def exit_codes(self) -> tuple[int, ...]:
        if self.command.split()[0].endswith("drumlin-sim"):
            fails = any(re.search("FAILED|failed with|still fails", line) for line in self.output)
            return (SAFETY_VIOLATED,) if fails else (0, INCONCLUSIVE)
        return (1,) if "The cluster is NOT healthy." in self.output else (0,)

    def shows(self, output: str) -> bool:
        """Runs of spaces count as one, because the width of a column depends on the ports."""
        pattern = ""
        for line in map(squeezed, self.output):
            pattern += r"(?:.*\n)*" if line == "..." else ".*".join(map(re.escape, line.split("..."))) + r"\n"
        return re.fullmatch(pattern, "".join(squeezed(line) + "\n" for line in output.splitlines())) is not None


def squeezed(line: str) -> str:
    return " ".join(line.split())


def steps_of(page: str) -> list[Step]:
    steps: list[Step] = []
    for block in re.findall(r"^    \$ .*\n(?:    .*\n)*", page, re.MULTILINE):
        for line in block.replace("\\\n", "").splitlines():
            if line.startswith("    $ "):
                steps.append(Step(line.removeprefix("    $ "), []))
            else:
                steps[-1].output.append(line.strip())
    return steps


class Terminals:
    """The reader's two terminals, in a directory that looks like a clone after a build."""

    def __init__(self, directory: pathlib.Path, port: int) -> None:
        self.directory = directory
        self.port = port
        (directory / "build/release/bin").mkdir(parents=True)
        (directory / "build/release/bin/drumlin").symlink_to(os.path.abspath(BINARY))
        # The simulator prints its summary only to a terminal.
        simulator = directory / "build/release/bin/drumlin-sim"
        simulator.write_text(f"#!{sys.executable}\nimport os, pty, sys\n"
                             f"sys.exit(os.waitstatus_to_exitcode(pty.spawn([{SIMULATOR!r}, *sys.argv[1:]])))\n")
        simulator.chmod(0o755)
        shutil.copy(os.path.join(ROOT, "LICENSE"), directory)
        # Without the caller's AWS configuration and proxies, so that aws reaches only our nodes.
        self.environment = {"PATH": os.path.dirname(sys.executable) + os.pathsep + os.environ["PATH"],
                            "HOME": str(directory), "AWS_EC2_METADATA_DISABLED": "true"}
        self.nodes: subprocess.Popen[bytes] | None = None
        self.shell = subprocess.Popen(["bash", "-o", "pipefail"], cwd=directory, env=self.environment, text=True,
                                      stdin=subprocess.PIPE, stdout=subprocess.PIPE, start_new_session=True)
        self.run("trap 'kill -KILL 0' EXIT")  # nodes in the background end even if this test is killed

    def read(self, name: str) -> str:
        return (self.directory / name).read_text(encoding="utf-8")

    def start_nodes(self, command: str) -> str:
        """In the first terminal. Returns the standard output up to the line that says "ready"."""
        self.stop_nodes()
        with open(self.directory / "nodes.out", "wb") as out, open(self.directory / "nodes.err", "wb") as err:
            self.nodes = subprocess.Popen([*shlex.split(command), "--port", str(self.port)], cwd=self.directory,
                                          env=self.environment, stdin=subprocess.DEVNULL, stdout=out, stderr=err,
                                          preexec_fn=cluster.end_with_parent)
        deadline = time.monotonic() + WAIT_S
        while not re.search(r"^ready.*\n", self.read("nodes.out"), re.IGNORECASE | re.MULTILINE):
            if self.nodes.poll() is not None or time.monotonic() > deadline:
                raise AssertionError(f"{command}: not ready:\n{self.read('nodes.err')}")
            time.sleep(0.05)
        return self.read("nodes.out")

    def stop_nodes(self) -> None:
        """Ctrl-C in the first terminal."""
        if self.nodes is None:
            return
        nodes, self.nodes = self.nodes, None
        nodes.send_signal(signal.SIGINT)
        try:
            code = nodes.wait(WAIT_S)
        finally:
            nodes.kill()
        if code != 0:
            raise AssertionError(f"exit code {code} after Ctrl-C:\n{self.read('nodes.err')}")

    def run(self, command: str) -> tuple[int, str]:
        """In the second terminal. Returns the exit code and all output."""
        assert self.shell.stdin is not None and self.shell.stdout is not None
        self.shell.stdin.write(f"{{ {command}\n}} </dev/null >command.out 2>&1; echo $?\n")
        self.shell.stdin.flush()
        if not select.select([self.shell.stdout], [], [], WAIT_S)[0]:
            raise AssertionError(f"{command}: still running after {WAIT_S} s")
        code = int(self.shell.stdout.readline())
        # The shell reports a killed node during whichever command comes next.
        return code, re.sub(r"^bash: line \d+: +\d+ Killed .*\n", "", self.read("command.out"), flags=re.MULTILINE)

    def close(self) -> None:
        os.killpg(self.shell.pid, signal.SIGKILL)
        self.shell.communicate()
        self.stop_nodes()


class Transcripts(unittest.TestCase):
    def follow(self, path: str, installed: bool = False) -> str:
        """Returns all that the commands have printed."""
        port = cluster.free_port(NODES)
        page = re.sub(r"(127\.0\.0\.1:|--port )(90[0-2]\d)\b",
                      lambda found: f"{found[1]}{int(found[2]) - PAGE_PORT + port}",
                      pathlib.Path(ROOT, path).read_text(encoding="utf-8"))
        steps = steps_of(page)
        self.assertGreater(len(steps), 1)
        directory = tempfile.TemporaryDirectory(prefix="drumlin-tutorial-")
        self.addCleanup(directory.cleanup)
        terminals = Terminals(pathlib.Path(directory.name), port)
        self.addCleanup(terminals.close)
        if installed:
            terminals.run("export PATH=$PWD/build/release/bin:$PATH")
        printed = ""
        for step in steps:
            if step.starts_nodes:
                code, output = 0, terminals.start_nodes(step.command)
            else:
                code, output = terminals.run(step.command)
            # A reader is slower than elections, moves and restarts.
            deadline = time.monotonic() + WAIT_S
            while step.only_looks and not step.shows(output) and time.monotonic() < deadline:
                time.sleep(0.2)
                code, output = terminals.run(step.command)
            self.assertTrue(code in step.exit_codes and step.shows(output),
                            f"{path}: {step.command}\nexit code {code}, output:\n{output}\nthe page shows:\n"
                            + "\n".join(step.output))
            printed += output
        return printed

    def test_readme(self) -> None:
        self.assertIn("seed 1", self.follow("README.md"))

    def test_tutorial(self) -> None:
        self.assertIn("found/run.html", self.follow("docs/TUTORIAL.md"))

    def test_drill_with_two_sites(self) -> None:
        self.follow("docs/SITES.md", installed=True)

    def test_other_output_is_noticed(self) -> None:
        (step,) = steps_of("Text\n\n    $ a \\\n      b\n    cut 1  ...\n    ...\n    end\n\n    no transcript\n")
        self.assertEqual(step.command.split(), ["a", "b"])
        self.assertTrue(step.shows("cut 1 today\nend"))
        self.assertTrue(step.shows("cut 1  today\nmore\nlines\nend\n"))
        for other in ("", "cut 2 today\nend\n", "cut 1 today\n", "cut 1 today\nend\nerror\n"):
            self.assertFalse(step.shows(other), other)
        self.assertFalse(Step("silent", []).shows("warning\n"))


if __name__ == "__main__":
    unittest.main()

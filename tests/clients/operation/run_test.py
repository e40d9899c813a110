"""tools/run: what its nodes print, Ctrl-C, nodes that die and are started again, a second run; and, with stand-ins for
packages and compiler, what it shows of them."""

import json
import os
import pty
import shlex
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import unittest
from collections.abc import Sequence

import boto3
from support.world import BINARY, ROOT, cluster

WAIT_S = 60


class Run:
    """One tools/run in a session of its own, read up to READY."""

    def __init__(self, data, port, *arguments):
        self.process = subprocess.Popen(
            [sys.executable, os.path.join(ROOT, "tools", "cluster.py"), "--binary", BINARY, "--data", data,
             "--port", str(port), *arguments],
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, start_new_session=True)
        watchdog = threading.Timer(WAIT_S, self.process.kill)
        watchdog.start()
        lines = []
        for line in self.process.stdout:
            lines.append(line.rstrip("\n"))
            if lines[-1] == "READY":
                break
        watchdog.cancel()
        if not lines or lines[-1] != "READY":
            raise AssertionError(f"no READY: {lines} {self.process.communicate()[1]}")
        self.nodes = [json.loads(line) for line in lines[:-3]]
        self.keys = json.loads(lines[-3])
        self.example = lines[-2]

    def s3(self, node=0):
        return boto3.session.Session().client(
            "s3", verify=self.nodes[node].get("ca"), endpoint_url=self.nodes[node]["s3"], region_name="us-east-1",
            aws_access_key_id=self.keys["access_key"], aws_secret_access_key=self.keys["secret_key"])

    def end(self, number=signal.SIGINT):
        """Exit code and standard error."""
        self.process.send_signal(number)
        errors = self.process.communicate(timeout=WAIT_S)[1]
        return self.process.returncode, errors


def processes_of(data):
    """Pids of everything that runs with a configuration under `data`."""
    found = []
    for pid in filter(str.isdigit, os.listdir("/proc")):
        try:
            with open(f"/proc/{pid}/cmdline", "rb") as f:
                words = f.read().split(b"\0")
        except OSError:
            continue
        if any(word.startswith(data.encode() + b"/node-") for word in words):
            found.append(int(pid))
    return found


class RunTest(unittest.TestCase):
    def setUp(self):
        directory = tempfile.TemporaryDirectory(prefix="drumlin-run-")
        self.addCleanup(directory.cleanup)
        self.data = os.path.join(directory.name, "data")
        self.addCleanup(lambda: [os.kill(pid, signal.SIGKILL) for pid in processes_of(self.data)])

    def run_it(self, nodes, *arguments):
        run = Run(self.data, cluster.free_port(nodes), "--nodes", str(nodes), "--set", "cluster.shards=32", *arguments)
        self.addCleanup(run.process.stdout.close)
        self.addCleanup(run.process.stderr.close)
        self.addCleanup(run.process.wait)
        self.addCleanup(run.process.kill)
        fields = ["api"] + (["ca"] if "--tls" in arguments else []) + ["data", "id", "pid", "restart", "s3"]
        self.assertEqual([sorted(node) for node in run.nodes], [fields] * nodes)
        self.assertEqual(sorted(node["pid"] for node in run.nodes), sorted(processes_of(self.data)))
        self.assertTrue(run.example.startswith("example: "))
        return run

    def aws_example(self, run):
        words = shlex.split(run.example.removeprefix("example: "))
        at = words.index("aws")
        words[at:at + 1] = [sys.executable, os.path.join(os.path.dirname(sys.executable), "aws")]
        done = subprocess.run(["env", *words], capture_output=True, text=True, timeout=WAIT_S, check=False)
        self.assertEqual((done.returncode, done.stdout), (0, "make_bucket: example\n"), done.stderr)

    def test_the_profile_of_the_readme_works_on_three_nodes(self) -> None:
        run = self.run_it(3)
        profile = {"AWS_SHARED_CREDENTIALS_FILE": os.path.join(self.data, "aws-credentials"), "AWS_PROFILE": "drumlin"}
        aws = [sys.executable, os.path.join(os.path.dirname(sys.executable), "aws")]
        done = subprocess.run([*aws, "--endpoint-url", run.nodes[0]["s3"], "s3", "mb", "s3://photos"], env=profile,
                              capture_output=True, text=True, timeout=WAIT_S, check=False)
        self.assertEqual((done.returncode, done.stdout), (0, "make_bucket: photos\n"), done.stderr)

    def test_the_example_and_a_second_run(self):
        run = self.run_it(1)
        self.aws_example(run)
        run.s3().put_object(Bucket="example", Key="k", Body=b"kept")
        code, errors = run.end()
        self.assertEqual((code, processes_of(self.data)), (0, []), errors)

        again = self.run_it(1)
        self.assertEqual(again.keys, run.keys)
        self.assertEqual(again.s3().get_object(Bucket="example", Key="k")["Body"].read(), b"kept")
        self.assertEqual(again.end(signal.SIGTERM)[0], 0)
        with self.assertRaisesRegex(cluster.ClusterError, "made for 1 node"):
            cluster.Cluster(BINARY, self.data, nodes=3)

    def test_tls(self):
        run = self.run_it(1, "--tls")
        self.assertTrue(run.nodes[0]["s3"].startswith("https://") and run.nodes[0]["api"].startswith("https://"))
        self.aws_example(run)
        self.assertEqual(run.end()[0], 0)
        again = self.run_it(1, "--tls")
        with open(run.nodes[0]["ca"], encoding="utf-8") as f:
            kept = f.read()
        again.s3().put_object(Bucket="example", Key="k", Body=b"kept")
        node = again.nodes[0]
        os.kill(node["pid"], signal.SIGKILL)
        again.process.stderr.readline()
        subprocess.run(node["restart"], shell=True, check=True, timeout=WAIT_S)
        self.assertIn("runs again", again.process.stderr.readline())
        self.assertEqual(again.s3().get_object(Bucket="example", Key="k")["Body"].read(), b"kept")
        with open(node["ca"], encoding="utf-8") as f:
            self.assertEqual(f.read(), kept)
        self.assertEqual(again.end()[0], 0)

    def test_a_killed_node_stays_dead_until_it_is_started_again(self):
        run = self.run_it(3)
        run.s3().create_bucket(Bucket="shared")
        for node in run.nodes[1:]:
            restart = shlex.split(node["restart"])
            refused = subprocess.run(restart, capture_output=True, text=True, timeout=WAIT_S, check=False)
            self.assertEqual(refused.returncode, 1)
            self.assertIn(f"node-{node['id']} is running (pid {node['pid']})", refused.stderr)
            os.kill(node["pid"], signal.SIGKILL)
            said = run.process.stderr.readline()
            self.assertIn(f"node {node['id']} ended and stays dead; again with: {node['restart']}", said)
            self.assertNotIn(node["pid"], processes_of(self.data))
            self.assertEqual(len(processes_of(self.data)), 2)
            run.s3().put_object(Bucket="shared", Key=f"without-{node['id']}", Body=b"x")
            subprocess.run(node["restart"], shell=True, check=True, timeout=WAIT_S)
            self.assertIn(f"node {node['id']} runs again", run.process.stderr.readline())
            self.assertEqual(len(processes_of(self.data)), 3)
            run.s3(node["id"] - 1).get_object(Bucket="shared", Key=f"without-{node['id']}")
        code, errors = run.end()
        self.assertEqual((code, processes_of(self.data)), (0, []), errors)

    def test_what_it_refuses(self):
        def refused(*arguments):
            done = subprocess.run([sys.executable, os.path.join(ROOT, "tools", "cluster.py"), "--binary", BINARY,
                                   "--data", self.data, *arguments],
                                  capture_output=True, text=True, timeout=WAIT_S, check=False)
            self.assertIn(done.returncode, (1, 2))
            self.assertEqual(done.stdout, "")
            return done.stderr

        self.assertIn("--nodes must be 1 or more", refused("--nodes", "0"))
        self.assertIn("--port 65535 leaves no room", refused("--port", "65535"))
        self.assertIn("SECTION.KEY=VALUE", refused("--set", "shards"))
        self.assertIn("log.levle", refused("--port", str(cluster.free_port()), "--set", "log.levle=info"))
        self.assertEqual(processes_of(self.data), [])
        run = self.run_it(1)
        self.assertIn("is already running", refused())
        port = run.nodes[0]["s3"].rsplit(":", 1)[1]
        other = os.path.join(os.path.dirname(self.data), "other")
        self.assertIn(f"port {port} (s3 of node 1) cannot be used", refused("--data", other, "--port", port))
        self.assertEqual(run.end()[0], 0)


class Progress(unittest.TestCase):
    """A tree with the true tools/run, and scripts in place of what it calls."""

    def setUp(self) -> None:
        directory = tempfile.TemporaryDirectory(prefix="drumlin run ")
        self.addCleanup(directory.cleanup)
        self.root = os.path.realpath(directory.name)
        os.mkdir(os.path.join(self.root, "tools"))
        shutil.copy(os.path.join(ROOT, "tools", "run"), os.path.join(self.root, "tools", "run"))
        self.script("tools/deps", "exit 0")
        self.script("tools/toolchain", "exit 0")
        self.script("tools/cluster.py", "import sys; '--check' in sys.argv or print('the nodes of', sys.argv[3:])", "")
        self.script("bin/cmake", '[[ $1 == --build ]] || { echo "-- Configuring done"; exit 0; }\n'
                                 'for i in 1 2 3; do echo "[$i/3] Building CXX object src/a.dir/file$i.cpp.o"; done')

    def script(self, name: str, text: str, first: str = "#!/usr/bin/env bash\n") -> None:
        path = os.path.join(self.root, name)
        os.makedirs(os.path.dirname(path), exist_ok=True)
        with open(path, "w", encoding="utf-8") as f:
            f.write(first + text + "\n")
        os.chmod(path, 0o755)

    def run_it(self, stderr: int = subprocess.PIPE,
               arguments: Sequence[str] = ("--nodes", "2")) -> "subprocess.CompletedProcess[str]":
        path = os.path.join(self.root, "bin") + ":" + os.environ["PATH"]
        return subprocess.run([os.path.join(self.root, "tools", "run"), *arguments], stdout=subprocess.PIPE,
                              stderr=stderr, text=True, timeout=WAIT_S, check=False, env={**os.environ, "PATH": path})

    def log(self) -> str:
        with open(os.path.join(self.root, "build", "run.log"), encoding="utf-8") as f:
            return f.read()

    def test_standard_output_is_that_of_the_nodes(self) -> None:
        done = self.run_it()
        self.assertEqual((done.returncode, done.stdout), (0, "the nodes of ['--nodes', '2']\n"), done.stderr)
        self.assertLess(len(done.stderr.splitlines()), 3)
        self.assertIn("[3/3] Building", self.log())

    def test_arguments_are_looked_at_before_the_build(self) -> None:
        shutil.copy(os.path.join(ROOT, "tools", "cluster.py"), os.path.join(self.root, "tools", "cluster.py"))
        for arguments, part in ((["--nodes", "0"], "--nodes must be 1 or more"), (["--nodse", "3"], "--nodse")):
            done = self.run_it(arguments=arguments)
            self.assertGreater(done.returncode, 0)
            self.assertIn(part, done.stderr)
            self.assertNotIn("Building", self.log())

    def test_a_terminal_sees_how_far_it_is(self) -> None:
        ours, theirs = pty.openpty()
        self.addCleanup(os.close, ours)
        done = self.run_it(stderr=theirs)
        os.close(theirs)
        self.assertEqual(done.returncode, 0)
        shown = os.read(ours, 65536).decode()
        self.assertRegex(shown, r"building Drumlin, \d+ s: \[2/3\] file2.cpp")
        self.assertTrue(shown.endswith("\r\x1b[K"), "the line is left behind")

    def test_the_time_left_goes_by_the_sizes_of_the_files(self) -> None:
        self.script("tools/lib/build_weights.py", "print('weight 1 a/small.o\\nweight 6 a/large.o')", "")
        self.script("bin/cmake", '[[ $1 == --build ]] || exit 0; sleep 10; echo "[1/2] Building CXX object a/small.o"')
        ours, theirs = pty.openpty()
        self.addCleanup(os.close, ours)
        self.assertEqual(self.run_it(stderr=theirs).returncode, 0)
        os.close(theirs)
        self.assertRegex(os.read(ours, 65536).decode(), r"\[1/2\] small, about \d+ min")

    def test_a_failed_build_shows_its_first_error(self) -> None:
        self.script("bin/cmake", """[[ $1 == --build ]] || exit 0
for i in {1..99}; do echo "[$i/200] Building CXX object a$i.cpp.o"; done
echo "FAILED: b.cpp.o"; echo "/usr/bin/c++ with a hundred flags"; echo "b.cpp:7:1: error: no such thing"
echo "[100/200] Building CXX object c.cpp.o"; echo "ninja: build stopped: subcommand failed."; exit 1""")
        done = self.run_it()
        self.assertEqual((done.returncode, done.stdout), (1, ""))
        said = done.stderr.splitlines()
        self.assertEqual(said[-3:-1], ["FAILED: b.cpp.o", "b.cpp:7:1: error: no such thing"])
        self.assertIn(os.path.join(self.root, "build", "run.log"), said[-1])
        self.assertLess(len(said), 6)
        self.assertIn("a hundred flags", self.log())

    def test_packages_that_cannot_be_installed_are_named(self) -> None:
        self.script("tools/deps", '[[ $2 != --check ]] && echo "tools/deps: only root can install packages: a b" >&2')
        self.script("bin/sudo", "exit 1")
        self.assertIn("only root can install packages: a b", self.run_it().stderr)

    def test_packages(self) -> None:
        self.script("tools/deps", """[[ $1 == --check ]] && { echo "missing: a b"; exit 1; }
echo "0 upgraded, 2 newly installed, 0 to remove and 0 not upgraded."
echo "Get:1 http://deb.debian.org/debian bookworm/main amd64 a amd64 1 [1 kB]"; echo "Setting up a (1) ..."
echo "tools/deps: apt-get install failed" ; exit 1""")
        self.script("bin/sudo", "exit 0")
        ours, theirs = pty.openpty()
        self.addCleanup(os.close, ours)
        done = self.run_it(stderr=theirs)
        os.close(theirs)
        self.assertEqual((done.returncode, done.stdout), (1, ""))
        shown = os.read(ours, 65536).decode()
        for part in ("downloading 1 of 2 packages", "installing 1 of 2 packages", "apt-get install failed"):
            self.assertIn(part, shown)


if __name__ == "__main__":
    unittest.main()

"""A node with an audit log, and the lines that it writes."""

import json
import pathlib
import re
import signal
import tempfile
import typing

from support.api import Json, eventually
from support.program import run_drumlin
from support.sessions import WithSessions
from support.world import World


class WithAudit(WithSessions):
    """Each test has a node of its own."""

    @classmethod
    def setUpClass(cls) -> None:
        pass

    def start(self, settings: dict[str, str] | None = None) -> None:
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.file = self.directory / "logs" / "audit.log"
        self.file.parent.mkdir()
        world = World(settings={"audit.file": str(self.file), "cluster.shards": "16", **(settings or {})}, tls=False)
        type(self).world = self.enterContext(world)
        self.node = world.nodes[0]
        self.s3 = world.s3(retries=1)
        self.s3.create_bucket(Bucket="bucket")
        self.marks = 0

    def restart(self, how: signal.Signals, meanwhile: typing.Callable[[], object] = lambda: None) -> None:
        self.node.signal(how)
        self.assertTrue(self.node.wait_dead(30))
        meanwhile()
        self.node.start()
        self.world.cluster.wait_ready()

    def put(self, key: str) -> None:
        self.s3.put_object(Bucket="bucket", Key=key, Body=b"content")

    def settle(self) -> None:
        """Until the file has the requests so far: the node answers first."""
        self.marks += 1
        self.put(mark := f"mark-{self.marks}")
        eventually(lambda: self.file.exists() and f'/{mark}"' in self.file.read_text() and
                   self.file.read_text().endswith("\n"))

    def lines(self) -> list[Json]:
        self.settle()
        return [json.loads(each) for each in self.file.read_bytes().splitlines() if b"/mark-" not in each]

    def verify(self, *files: pathlib.Path) -> tuple[int, str]:
        where = [str(each) for each in files] or ["--config", self.node.config]
        done = run_drumlin("admin", "audit", "verify", *where)
        return done.returncode, done.stdout + done.stderr

    def assert_intact(self, *files: pathlib.Path) -> None:
        code, said = self.verify(*files)
        self.assertEqual((code, said[:7]), (0, "intact:"), said)

    def assert_broken(self, why: str, *files: pathlib.Path) -> None:
        code, said = self.verify(*files)
        self.assertEqual(code, 1, said)
        self.assertIn(why, said)

    def metric(self, name: str) -> float:
        found = re.search(rf"^drumlin_audit_log_{name} (\S+)", self.as_root(200, "GET", "/metrics").body.decode(), re.M)
        assert found, name
        return float(found[1])

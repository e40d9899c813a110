"""The server of `drumlin-sim play`, and the switches for rules: play_test.py DAEMON"""

import http.client
import json
import os
import re
import socket
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
BINARY = os.environ["DRUMLIN_SIM_BINARY"]
DAEMON = Path(sys.argv.pop(1))
PLAN = "drumlin-plan 1\nshards 1\nduration_ms 0\nat 0 put 1 anna 5\n"


def sim(*arguments: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run([BINARY, *arguments], capture_output=True, text=True, check=False, timeout=120)


class Server(unittest.TestCase):
    port: int

    @classmethod
    def setUpClass(cls) -> None:
        server = cls.enterClassContext(
            subprocess.Popen([BINARY, "play", "--port", "0", "--cpu-limit", "2"], stdout=subprocess.PIPE, text=True))
        cls.addClassCleanup(server.terminate)
        assert server.stdout is not None
        cls.port = int(re.findall(r"http://127\.0\.0\.1:(\d+)/", server.stdout.readline())[0])

    def ask(self, body: str | None, headers: dict[str, str] | None = None) -> tuple[int, str]:
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=120)
        self.addCleanup(connection.close)
        connection.request(*(("GET", "/") if body is None else ("POST", "/run")), body, headers or {})
        response = connection.getresponse()
        self.assertIn("frame-ancestors 'none'", response.headers["Content-Security-Policy"])
        self.assertNotIn("Access-Control-Allow-Origin", response.headers)
        return response.status, response.read().decode()

    def test_its_own_page_is_served(self) -> None:
        for host in (f"127.0.0.1:{self.port}", f"localhost:{self.port}"):
            self.assertEqual(self.ask(None, {"Host": host})[0], 200)
            status, recording = self.ask(PLAN.replace("\n", "\r\n"), {"Host": host, "Origin": f"http://{host}"})
            self.assertEqual((status, json.loads(recording)["report"]["outcome"]), (200, "pass"))

    def test_a_run_that_goes_on_from_the_last_one_is_the_same_as_a_replay(self) -> None:
        head = "drumlin-plan 1\nshards 2\nduration_ms 0\n"
        lines = ["at 100 put 1 anna 5", "at 100 kill 2", "at 100 when 1 appends power 3",
                 "at 2000 transfer 1 anna bill 1", "at 1999.999 start 2", "at 0 get 3 anna", "at 2500 add",
                 "at 2500 get 1 anna bill", "without sync-before-ack", "at 2600 put 1 anna 6", "at 9000 heal",
                 "at 30000 get 2 anna"]
        counts = [*range(1, len(lines) + 1), len(lines) - 1, 4, 3]  # at the end, clicks are undone
        with tempfile.TemporaryDirectory() as scratch:
            for count in counts:
                plan = head + "\n".join(lines[:count]) + "\n"
                status, recording = self.ask(plan)
                self.assertEqual(status, 200, recording)
                Path(scratch, "plan").write_text(plan, encoding="utf-8")
                shown, again = json.loads(recording)["report"], json.loads(sim("replay", f"{scratch}/plan").stdout)
                self.assertEqual((shown["class"], shown["trace_hash"]), (again["class"], again["trace_hash"]), plan)

    def test_other_origins_are_refused(self) -> None:
        rebound = f"other.example:{self.port}"
        for headers in ({"Origin": "http://other.example"}, {"Origin": "null"}, {"Origin": "http://127.0.0.1:1"},
                        {"Host": rebound}, {"Host": rebound, "Origin": f"http://{rebound}"},
                        {"Sec-Fetch-Site": "cross-site"}, {"Sec-Fetch-Site": "same-site"}):
            self.assertEqual([self.ask(body, headers)[0] for body in (None, PLAN)], [403, 403], headers)

    def test_size_and_time_are_bounded(self) -> None:
        heavy = "drumlin-plan 1\nnodes 16\nshards 512\nop 0 59000 1 put 0 0 1 signed\n"
        for plan, status, why in ((PLAN + "#" * 300_000, 413, "256 KiB"),
                                  (PLAN + "at 1 heal\n" * 500, 400, "at most 500 lines"),
                                  (PLAN + "at 600000 heal\n", 400, "ten simulated minutes"),
                                  (heavy, 422, "more than 2 s of CPU time"),
                                  ("<script>", 400, "not a plan")):
            answer = self.ask(plan)
            self.assertEqual(answer[0], status, answer[1])
            self.assertIn(why, answer[1])
        self.assertEqual(self.ask(PLAN)[0], 200)

    def test_idle_and_broken_connections_keep_nobody_out(self) -> None:
        starts = (b"", b"GET / HT", b"\0\xff\r\n\r\n",
                  b"POST /run HTTP/1.1\r\nHost: localhost:%d\r\nContent-Length: 9\r\n\r\nx" % self.port)
        for start in starts * 10:
            self.enterContext(socket.create_connection(("127.0.0.1", self.port))).sendall(start)
        self.assertEqual(self.ask(PLAN)[0], 200)

    def test_wrong_use(self) -> None:
        for arguments, said in ((("--port", str(self.port)), "choose another --port"), (("nowhere",), "figure-8"),
                                (("--record", "/nowhere/lessons.html"), "cannot write")):
            done = sim("play", *arguments)
            self.assertEqual(done.returncode, 2)
            self.assertIn(said, done.stderr)


class Rules(unittest.TestCase):
    def test_each_rule_has_a_switch_and_a_lesson_but_the_daemon_has_none(self) -> None:
        listed = set(sim("replay", "election", "--without", "?").stderr.strip().rpartition("one of ")[2].split(", "))
        marked = {name for source in (ROOT / "src").rglob("*.cpp")
                  for name in re.findall(r'DRUMLIN_RULE\("(.*?)"\)', source.read_text(encoding="utf-8"))}
        taught = {name for lesson in (ROOT / "scenarios/lessons").glob("*.plan")
                  for name in re.findall(r"^# rule: (.*)", lesson.read_text(encoding="utf-8"), re.MULTILINE)}
        self.assertEqual((len(listed), marked, taught), (8, listed, listed))
        daemon, simulator = DAEMON.read_bytes(), Path(BINARY).read_bytes()
        for name in [*listed, "switched_off_rule"]:
            self.assertEqual((name.encode() in simulator, name.encode() in daemon), (True, False), name)


if __name__ == "__main__":
    unittest.main(verbosity=2)

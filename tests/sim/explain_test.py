"""drumlin-sim explain: the page of a run, with its data, which must not change the run."""

import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

BINARY = os.environ["DRUMLIN_SIM_BINARY"]
PARTS = pathlib.Path(__file__).resolve().parents[2] / "sim" / "explain" / "page"
NODE = shutil.which("node", path=pathlib.Path(sys.prefix, "js")) or shutil.which("node")
needs_node = unittest.skipUnless(NODE, "needs Node.js, which tools/venv installs")
WIDTHS = {"steps": 7, "messages": 9, "processes": 5, "faults": 6, "cuts": 4, "requests": 9, "notes": 3}
# Every key of a bucket once, markup and control characters among them.
ODD_KEYS = """drumlin-plan 1
seed 4
shards 2
odd_keys 1
clients 1
duration_ms 5000
""" + "".join(f"op 0 20 1 put 0 {key} 100 signed\n" for key in range(12)) + "fault 100 crash 2 3 0\n"


def sim(*arguments: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run([BINARY, *arguments], capture_output=True, text=True, check=False)


def rows(data: dict, table: str) -> list[list[int]]:
    width = WIDTHS[table]
    cells = data[table]
    return [cells[i:i + width] for i in range(0, len(cells), width)]


class Explain(unittest.TestCase):
    def setUp(self) -> None:
        directory = tempfile.TemporaryDirectory()
        self.addCleanup(directory.cleanup)
        self.directory = pathlib.Path(directory.name)
        self.page = self.directory / "page.html"

    def explain(self, plan: str) -> tuple[int, dict, str]:
        """The exit code, the report, and the data of the page as it stands there."""
        (self.directory / "plan").write_text(plan)
        process = sim("explain", str(self.directory / "plan"), "-o", str(self.page))
        text = self.page.read_text(encoding="utf-8")
        self.assertNotIn("/* data */", text)
        raw = text.partition('id="run">')[2].partition("</script>")[0]
        return process.returncode, json.loads(process.stdout.splitlines()[-1]), raw

    def test_recording_does_not_change_the_run(self) -> None:
        flags = ["--seed", "3", "--duration", "4", "--set", "ops=60"]
        recorded = sim("explain", *flags, "-o", str(self.page))
        plain = sim("run", *flags)
        one, other = (json.loads(p.stdout.splitlines()[-1]) for p in (recorded, plain))
        self.assertEqual(recorded.returncode, plain.returncode)
        self.assertEqual(one["trace_hash"], other["trace_hash"])
        self.assertEqual(one["events"], other["events"])
        self.assertGreater(self.page.stat().st_size, 50_000)

    def test_the_page_has_the_run(self) -> None:
        code, report, raw = self.explain(ODD_KEYS)
        data = json.loads(raw)
        self.assertEqual(code, 0, report)
        self.assertEqual(data["report"]["trace_hash"], report["trace_hash"])
        self.assertNotIn("violation", data)
        self.assertIn("fault 100 crash 2 3 0", data["plan"])
        puts = [row for row in rows(data, "requests") if data["texts"][row[4]].startswith("put ")]
        self.assertGreaterEqual(len(puts), 12)
        self.assertEqual({row[6] for row in puts}, {200})
        applied = 6
        self.assertLessEqual({row[7] for row in puts}, {row[6] for row in rows(data, "steps") if row[3] == applied})
        arrived = [row for row in rows(data, "messages") if row[1] > 0]
        self.assertGreater(len(arrived), 50)
        elected, appended, ended = 1, 2, 0
        what = {row[3] for row in rows(data, "steps")}
        self.assertTrue({elected, appended} <= what, what)
        self.assertIn((2, ended), {(row[1], row[2]) for row in rows(data, "processes")})
        self.assertEqual([data["texts"][row[1]] for row in rows(data, "faults")], ["crash"])

    def test_text_of_the_run_is_never_markup(self) -> None:
        _, _, raw = self.explain(ODD_KEYS)
        for character in "<>&":
            self.assertNotIn(character, raw)
        texts = " ".join(json.loads(raw)["texts"])
        self.assertIn("<", texts)
        self.assertIn("&", texts)

    def test_a_violation_is_marked(self) -> None:
        code, report, raw = self.explain(ODD_KEYS + "without sync-before-ack\n")
        data = json.loads(raw)
        self.assertEqual((code, report["class"]), (10, "safety/gate"))
        self.assertEqual(data["violation"]["steps"], len(rows(data, "steps")))
        self.assertGreater(data["violation"]["at"], 0)

    def test_wrong_use(self) -> None:
        for arguments, said in [
            ((), "--out"),
            (("-o", str(self.page)), "--seed"),
            (("/nowhere", "-o", str(self.page)), "/nowhere"),
            (("--seed", "1", "-o", "/nowhere/page.html"), "/nowhere/page.html"),
        ]:
            process = sim("explain", *arguments)
            self.assertEqual(process.returncode, 2, process)
            self.assertIn(said, process.stderr + process.stdout)
            self.assertFalse(self.page.exists())

    def ask(self, raw: str, question: str) -> dict:
        """What the page's script makes of this data: the value of a JavaScript expression."""
        data = self.directory / "data.json"
        data.write_text(raw)
        parts = "".join((PARTS / f"{part}.js").read_text() for part in ("words", "data", "logs", "causes"))
        script = self.directory / "ask.js"
        script.write_text(f"{parts}\nload(require({json.dumps(str(data))}));\nconsole.log(JSON.stringify({question}));")
        process = subprocess.run([str(NODE), script], capture_output=True, text=True, check=False)
        self.assertEqual(process.returncode, 0, process.stderr)
        return json.loads(process.stdout)

    @needs_node
    def test_the_script_rebuilds_the_logs(self) -> None:
        _, _, raw = self.explain(ODD_KEYS)
        told = self.ask(raw, """{nodes: replicasOf(0), held: subjectOf(""),
          logs: [...logsAt(0, STEPS.length).values()].map((log) => [log.last, log.applied, log.texts.at(-1)])}""")
        self.assertEqual(told["nodes"], [1, 2, 3])
        self.assertEqual(told["held"]["nodes"], [])
        last, applied, text = told["logs"][0]
        self.assertEqual(applied, last)
        self.assertGreater(text, 0)
        self.assertEqual(told["logs"], [[last, applied, text]] * 3)

    @needs_node
    def test_the_script_finds_what_led_to_a_violation(self) -> None:
        _, _, raw = self.explain(ODD_KEYS)
        told = self.ask(raw, """(() => {
          RUN.violation = {steps: STEPS.length, messages: SENT.length, at: END};
          const subject = subjectOf("node 2, shard 1, index 3: gone");
          return {subject, causes: causesOf(subject, momentOfViolation(subject)).map((c) => [c.at, c.words])};
        })()""")
        subject = told["subject"]
        self.assertEqual((subject["shard"], subject["index"], subject["nodes"]), (1, 3, [2]))
        words = [cause[1] for cause in told["causes"]]
        self.assertIn("node 2 was killed", words)
        self.assertIn("node 2 is to die at its 3rd disk call from now", words)
        self.assertTrue(any(word.startswith("node 2 appends entry 3 ") for word in words), words)
        times = [cause[0] for cause in told["causes"]]
        self.assertEqual(times, sorted(times, reverse=True))

    @needs_node
    def test_the_script_finds_the_request_that_a_violation_names(self) -> None:
        _, _, raw = self.explain(ODD_KEYS)
        requests = rows(json.loads(raw), "requests")
        raw = json.dumps({**json.loads(raw), "violation": {"at": 10**9}})
        for row in (0, 4, len(requests) - 1):
            begun = sum(request[0] for request in requests[:row + 1]) / 1e6 + 1  # each has the difference
            named = f"b/k: wrong: client {requests[row][2]} at {begun:.6f} s: read -> 404"
            self.assertEqual(self.ask(raw, f"subjectOf({json.dumps(named)}).request"), row)


if __name__ == "__main__":
    unittest.main(verbosity=2)

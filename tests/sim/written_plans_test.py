"""Plans that people write raise no false alarm: written_plans_test.py NUMBER_OF_RANDOM_PLANS"""

import json
import os
import pty
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from typing import Any

import random_plans

BINARY = os.environ["DRUMLIN_SIM_BINARY"]
RANDOM_PLANS = int(sys.argv.pop(1))
ONE_PUT = "drumlin-plan 1\nseed 629\nshards 1\nbuckets 1\nclients 1\nop 0 375 1 put 0 0 1 signed\n"
LOST_DISK = ONE_PUT + "fault 262 replace 3 100 0\n"


def on_terminal(*arguments: str | Path) -> tuple[int, str]:
    """The exit code and the output, with single spaces between all words."""
    ours, theirs = pty.openpty()
    output = b""
    with subprocess.Popen([BINARY, *arguments], stdout=theirs, stderr=subprocess.DEVNULL) as process:
        os.close(theirs)
        try:
            while data := os.read(ours, 65536):
                output += data
        except OSError:  # Linux ends a terminal with EIO
            pass
    os.close(ours)
    return process.returncode, " ".join(output.decode().split())


class WrittenPlans(unittest.TestCase):
    def setUp(self) -> None:
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def file(self, plan: str) -> Path:
        (self.directory / "a.plan").write_text(plan, encoding="utf-8")
        return self.directory / "a.plan"

    def report(self, plan: str) -> dict[str, Any]:
        done = subprocess.run([BINARY, "replay", self.file(plan)], capture_output=True, text=True, check=False)
        self.assertTrue(done.stdout, done.stderr + plan)
        report: dict[str, Any] = json.loads(done.stdout)
        return report

    def test_the_node_that_stays_away_is_the_one_without_its_disk(self) -> None:
        for core in ("", "core 7\n"):
            code, said = on_terminal("replay", self.file(LOST_DISK + core))
            self.assertEqual(code, 0, said)
            self.assertRegex(said, r"the simulator ended all faults; (switched|cut) off node 3.*PASSED")

    def test_faults_that_are_left_out_are_named(self) -> None:
        _, said = on_terminal("replay", self.file(LOST_DISK + "fault 370 replace 2 1 0\nfault 50000 crash 1 1 0\n"))
        self.assertIn("left out `replace` of node 2: node 3 has lost its disk", said)
        self.assertIn("left out 1 fault due after the last operation", said)

    def test_a_plan_that_destroys_too_much_is_inconclusive(self) -> None:
        for plan, why in ((ONE_PUT + "core 1\n", "no majority"),
                          (ONE_PUT + "nodes 2\nfault 100 replace 2 50 0\n", "no majority"),
                          ("drumlin-plan 1\nshards 1\nduration_ms 0\nat 0 wipe 1\nat 0 wipe 2\n", "2 of the 3 copies"),
                          ("drumlin-plan 1\nnodes 1\nduration_ms 0\nat 0 wipe 1\n", "1 of the 1 copies")):
            report = self.report(plan)
            self.assertEqual((report["outcome"], report["class"]), ("inconclusive", "more than can be survived"), plan)
            self.assertIn(why, report["detail"])

    def test_damage_excuses_no_wrong_answer(self) -> None:
        damage = "".join(f"at 0 damage {node}\n" for node in (1, 2, 3))
        plan = f"drumlin-plan 1\nshards 1\n{damage}at 10 put 1 anna 1\nwithout sync-before-ack\n"
        self.assertEqual(self.report(plan)["class"], "safety/gate")
        self.assertIn("linearizable", self.report(ONE_PUT + "core 1\n")["checks"])

    def test_long_delays_and_odd_endings_are_no_failures(self) -> None:
        for lines in ("fault 200 pause 1 70000 0", "fault 200 stall 1 200000 0", "op 0 120000 1 get 0 0 1 signed",
                      "fault 200 new_disk 3 100 0\ncore 5", "fault 200 replace 3 100 0\nsurvivor 1"):
            report = self.report(f"{ONE_PUT}op 0 3000 2 put 0 1 1 signed\n{lines}\n")
            self.assertEqual(report["outcome"], "pass", (lines, report.get("detail")))

    def test_random_plans_never_fail(self) -> None:
        for make in (random_plans.script, random_plans.with_faults):
            reports = {seed: self.report(make(seed)) for seed in range(1, RANDOM_PLANS + 1)}
            self.assertEqual({seed: each["detail"] for seed, each in reports.items() if each["outcome"] == "fail"}, {})
            self.assertGreater(sum(each["outcome"] == "pass" for each in reports.values()), RANDOM_PLANS // 2)

    def test_a_terminal_gets_a_summary_and_a_pipe_gets_json(self) -> None:
        code, said = on_terminal("replay", "stale-read", "--without", "confirmed-read")
        self.assertEqual(code, 10)
        self.assertRegex(said, r"^Ran seed 0: 3 nodes, 1 shard;.* FAILED safety/read node 1, shard 0: .* "
                               r"Next drumlin-sim explain stale-read --without confirmed-read -o run.html")
        code, line = on_terminal("replay", self.file(ONE_PUT), "--json")
        self.assertEqual((code, json.loads(line).keys()), (0, self.report(ONE_PUT).keys()))

    def test_each_summary_names_the_next_command(self) -> None:
        _, said = on_terminal("swarm", "--seeds", "1..2", "--without", "sync-before-ack", "--out", self.directory,
                              "--set", "schedules=0", "--set", "nodes=3", "--set", "ops=5")
        self.assertNotIn("{", said)
        command = said.rpartition("Next: drumlin-sim ")[2].split()
        self.assertEqual(command[0], "shrink", said)
        _, said = on_terminal(*command, "--for", "2")
        command = said.rpartition("Next: drumlin-sim ")[2].split()
        self.assertEqual(command[0], "explain", said)
        code, said = on_terminal(*command[:2], "-o", self.directory / "run.html")
        self.assertEqual(code, 10)
        self.assertRegex(said, r"Without the rule sync-before-ack: .* FAILED safety/gate .* Next xdg-open")


if __name__ == "__main__":
    unittest.main(verbosity=2)

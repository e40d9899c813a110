"""drumlin-sim from outside: flags, exit codes, the report's fields, plans that run again."""

import contextlib
import json
import os
import pathlib
import platform
import pty
import re
import shlex
import signal
import subprocess
import sys
import tempfile
import unittest

BINARY = os.environ["DRUMLIN_SIM_BINARY"]
SHORT = ["--duration", "3", "--set", "nodes=1", "--set", "shards=2", "--set", "ops=30"]
# Runs that end at once, and are inconclusive.
EMPTY = ["--duration", "0.1", "--set", "ops=0", "--set", "schedules=0", "--set", "fault_every_ms=0"]
ROOT = pathlib.Path(__file__).resolve().parents[2]
MANIFESTS = ROOT / "packaging" / "campaigns"


def sim(*arguments):
    return subprocess.run([BINARY, *arguments], capture_output=True, text=True, check=False)


def report(process):
    return json.loads(process.stdout.splitlines()[-1])


class Usage(unittest.TestCase):
    def test_wrong_use_is_2_and_says_why(self):
        for arguments, said in [
            ((), "subcommand"),
            (("fly",), "fly"),
            (("run",), "--seed or --plan"),
            (("run", "--seed", "x"), "--seed"),
            (("run", "--seed", "1", "--set", "wings=2"), "wings"),
            (("run", "--seed", "1", "--set", "nodes"), "KEY=VALUE"),
            (("run", "--seed", "1", "--scenario", "/nowhere"), "/nowhere"),
            (("run", "--plan", "/nowhere"), "/nowhere"),
            (("run", "--plan", "x", "--set", "nodes=1"), "--plan"),
            (("swarm",), "--seeds or --for"),
            (("swarm", "--seeds", "5..1"), "A..B"),
            (("swarm", "--seeds", "1..2", "--shard", "3/2"), "I/N"),
            (("swarm", "--for", "soon"), "60s"),
            (("swarm", "--for", "8h30m"), "8h30m"),
            (("swarm", "--for", "1m", "--shrink", "1m"), "--shrink"),
            (("swarm", "--seeds", "1", "--vary", "100"), "--vary"),
            (("swarm", "--seeds", "1", "--page", "/nowhere/page.html"), "/nowhere/page.html"),
            (("run", "--seed", "1", "--duration", "3 days"), "--duration"),
            (("swarm", "--seeds", "1", "--keep", "plans"), "--keep"),
            (("run", "--seed", "1", "--vary", "7;3"), "7;3"),
            (("report",), "files"),
            (("report", "/nowhere"), "/nowhere"),
            (("report", "/dev/null"), "no reports"),
            (("replay",), "plan"),
            (("shrink",), "plan"),
            (("shrink", "/nowhere"), "/nowhere"),
            (("shrink", "x", "--for", "soon"), "60s"),
            (("corpus",), "subcommand"),
            (("corpus", "verify", "/nowhere"), "/nowhere"),
            (("corpus", "verify", "scenarios"), "no plans"),
            (("corpus", "verify", "--jobs", "0"), "--jobs"),
            (("bench-bugs", "--source", "/tmp"), "--source"),
        ]:
            with self.subTest(arguments=arguments):
                process = sim(*arguments)
                self.assertEqual(process.returncode, 2, process)
                self.assertIn(said, process.stderr + process.stdout)

    def test_a_wrong_step_of_a_history_is_wrong_use(self) -> None:
        with tempfile.TemporaryDirectory() as folder:
            plan = os.path.join(folder, "typo.plan")
            with open(plan, "w", encoding="utf-8") as file:
                file.write("drumlin-plan 1\nnodes 3\nop 0 0 1 put 0 0 100 signed\nhistory lose 9 x\n")
            done = sim("replay", plan)
        self.assertEqual(done.returncode, 2)
        self.assertIn("history lose 9 x", done.stderr)

    def test_help_is_0(self):
        for arguments in (("--help",), ("run", "--help"), ("swarm", "--help")):
            process = sim(*arguments)
            self.assertEqual(process.returncode, 0)
            self.assertIn("--", process.stdout)


class Runs(unittest.TestCase):
    def test_the_report_has_its_fields(self):
        process = sim("run", "--seed", "1", *SHORT)
        self.assertEqual(process.returncode, 0, process)
        line = report(process)
        for field in ("seed", "outcome", "class", "trace_hash", "events", "ops", "faults", "simulated_s",
                      "wall_s", "replay", "version", "rocksdb", "openssl", "compiler"):
            self.assertIn(field, line)
        self.assertEqual((line["seed"], line["outcome"], line["class"]), (1, "pass", ""))
        self.assertTrue(0 < line["ops_succeeded"] <= line["ops_answered"] <= line["ops"] <= 30, line)

    def test_a_seed_its_plan_and_its_replay_command_are_the_same_run(self):
        with tempfile.TemporaryDirectory() as scratch:
            plan = os.path.join(scratch, "a plan")
            first = report(sim("run", "--seed", "5", *SHORT, "--emit-plan", plan))
            second = report(sim("replay", plan))
            third = report(sim("run", "--plan", plan))
            again = subprocess.run(first["replay"].replace("drumlin-sim", BINARY, 1), shell=True,
                                   capture_output=True, text=True, check=False)
            hashes = {r["trace_hash"] for r in (first, second, third, report(again))}
            self.assertEqual(len(hashes), 1, (first, second, third, again))

    def test_traces_and_logs_are_written(self):
        with tempfile.TemporaryDirectory() as scratch:
            trace, log = os.path.join(scratch, "trace"), os.path.join(scratch, "log")
            sim("run", "--seed", "2", *SHORT, "--trace", trace)
            sim("run", "--seed", "2", *SHORT, "--log", log)
            with open(trace, encoding="utf-8", errors="replace") as file:
                self.assertIn("disk.sync", file.read())
            with open(log, encoding="utf-8") as file:
                messages = [json.loads(line)["msg"] for line in file]
            self.assertIn("serving", messages)

    def test_a_log_does_not_change_the_run(self):
        with tempfile.TemporaryDirectory() as scratch:
            plan = pathlib.Path(scratch, "plan")
            # The operator fetches a support bundle, which has a node's recent log.
            plan.write_text("drumlin-plan 1\nnodes 1\nshards 1\nduration_ms 500\noperator_steps 15\n"
                            "op 0 0 1 put 0 0 100 signed\n")
            quiet = report(sim("run", "--plan", plan))
            logged = report(sim("run", "--plan", plan, "--log", os.devnull))
        self.assertIn("views", quiet["checks"])
        self.assertEqual(quiet["trace_hash"], logged["trace_hash"])

    def test_a_run_without_time_is_told_apart(self):
        process = sim("run", "--seed", "1", "--duration", "3600", "--set", "ops=1000000", "--cpu-limit", "1")
        self.assertEqual(process.returncode, 15, process)
        self.assertTrue(report(process)["class"].startswith("resources/"))

    def test_a_swarm_ends_in_a_summary_and_shards_share_the_seeds(self):
        seen = []
        for part in ("1/2", "2/2"):
            process = sim("swarm", "--seeds", "1..4", "--shard", part, "--set", "fault_every_ms=0", *SHORT)
            lines = [json.loads(line) for line in process.stdout.splitlines()]
            self.assertEqual(process.returncode, 0, process)
            self.assertTrue(lines[-1]["summary"])
            seen += [line["seed"] for line in lines[:-1]]
        self.assertEqual(sorted(seen), [1, 2, 3, 4])

    def test_a_plan_that_fails_shrinks_and_fails_again(self):
        with tempfile.TemporaryDirectory() as scratch:
            plan, small = os.path.join(scratch, "a plan"), os.path.join(scratch, "small")
            sim("run", "--seed", "1", "--duration", "3", "--set", "nodes=3", "--set", "ops=30", "--set", "schedules=0",
                "--emit-plan", plan)
            process = sim("shrink", plan)
            self.assertEqual(process.returncode, 2, process)
            self.assertIn("does not fail", process.stderr)
            with open(plan, "a", encoding="utf-8") as file:
                file.write("without sync-before-ack\n")
            process = sim("shrink", plan, "--for", "15s", "-o", small)
            self.assertEqual(process.returncode, 10, process)
            line = report(process)
            self.assertEqual((line["plan"], line["class"]), (small, "safety/gate"))
            self.assertLess(line["events"]["after"], line["events"]["before"])
            before, after = (pathlib.Path(each).read_text(encoding="utf-8") for each in (plan, small))
            self.assertTrue(after.startswith("# class: safety/gate\n# again: drumlin-sim replay "))
            # The first entry of a log is enough to break this rule.
            self.assertEqual(("\nop " in before, "\nop " in after), (True, False))
            self.assertEqual(report(sim("replay", small))["events"], line["events"]["after"])

    def test_determinism_is_checked(self):
        process = sim("check-determinism", "--seed", "3", *SHORT)
        self.assertEqual(process.returncode, 0, process)
        self.assertTrue(report(process)["deterministic"])

    def test_the_first_event_that_differs_is_named(self):
        with tempfile.TemporaryDirectory() as scratch:
            # Another "build": one whose random streams are those of another seed.
            other = os.path.join(scratch, "other")
            with open(other, "w", encoding="utf-8") as file:
                file.write(f"""#!/bin/sh
sed 's/^seed .*/seed 4/' "$3" > {scratch}/plan
shift 3
exec {BINARY} run --plan {scratch}/plan "$@"
""")
            os.chmod(other, 0o755)
            process = sim("check-determinism", "--seed", "3", "--other", other, *SHORT)
            self.assertEqual(process.returncode, 13, process)
            self.assertFalse(report(process)["deterministic"])
            named = re.search(r"event \d+ differs:\n  one:   (.*)\n  other: (.*)\n", process.stderr)
            self.assertIsNotNone(named, process)
            self.assertNotEqual(named[1], named[2])


class Campaigns(unittest.TestCase):
    def setUp(self) -> None:
        directory = tempfile.TemporaryDirectory()
        self.addCleanup(directory.cleanup)
        self.directory = pathlib.Path(directory.name)
        self.page = self.directory / "page.html"

    def swarm(self, *arguments: str) -> tuple[list[dict], dict]:
        """The runs, and the summary."""
        process = sim("swarm", "--out", str(self.directory / "plans"), *arguments)
        lines = [json.loads(line) for line in process.stdout.splitlines()]
        self.assertTrue(lines[-1]["summary"], process)
        return lines[:-1], lines[-1]

    def test_a_signal_ends_it_in_order(self) -> None:
        command = [BINARY, "swarm", "--for", "1H", "--jobs", "1", "--page", str(self.page), *SHORT]
        with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as process:
            assert process.stdout
            first = process.stdout.readline()
            process.send_signal(signal.SIGTERM)
            rest, errors = process.communicate(timeout=60)
        self.assertIn(process.returncode, (0, 14), errors)
        self.assertEqual(json.loads(first)["seed"], 1)
        summary = json.loads(rest.splitlines()[-1])
        self.assertGreaterEqual(summary["runs"], 1)
        self.assertIn("interrupted", errors)
        self.assertIn("Nothing failed in", self.page.read_text(encoding="utf-8"))

    def test_lost_results_are_told(self) -> None:
        with open("/dev/full", "w", encoding="utf-8") as full:
            process = subprocess.run([BINARY, "swarm", "--seeds", "1..2", "--out", str(self.directory), *SHORT],
                                     stdout=full, stderr=subprocess.PIPE, text=True, check=False)
        self.assertNotEqual(process.returncode, 0)
        self.assertIn("could not be written", process.stderr)

    def test_a_terminal_gets_one_screen(self) -> None:
        ours, theirs = pty.openpty()
        process = subprocess.run([BINARY, "swarm", "--seeds", "1..4", "--jobs", "1", *SHORT], stdout=subprocess.PIPE,
                                 stderr=theirs, check=False, env={**os.environ, "TERM": "xterm"})
        os.close(theirs)
        shown = ""
        with os.fdopen(ours, "rb", buffering=0) as screen, contextlib.suppress(OSError):  # at its end
            while part := screen.read(4096):
                shown += part.decode()
        self.assertIn(process.returncode, (0, 14))
        self.assertRegex(shown, r"\x1b\[\d+A\x1b\[J")  # up, and over it
        self.assertIn("4 runs in", shown.split("\x1b[J")[-1])

    def test_only_some_plans_of_a_group_are_kept_and_every_run_repeats(self) -> None:
        runs, summary = self.swarm("--seeds", "1..20", "--jobs", "1", *EMPTY)
        self.assertEqual([group["runs"] for group in summary["groups"]], [20])
        kept = [run for run in runs if " replay " in run["replay"]]
        self.assertEqual(len(list((self.directory / "plans").glob("*.plan"))), len(kept))
        self.assertTrue(3 <= len(kept) <= 15, kept)
        self.assertEqual(summary["groups"][0]["replay"], min(runs, key=lambda run: run["events"])["replay"])
        for run in (kept[0], next(run for run in runs if run not in kept)):
            again = subprocess.run(run["replay"].replace("drumlin-sim", BINARY, 1), shell=True, capture_output=True,
                                   text=True, check=False)
            self.assertEqual(report(again)["trace_hash"], run["trace_hash"])

    def test_varied_runs_say_where_they_come_from(self) -> None:
        tiny = ["--duration", "0.5", "--set", "nodes=1", "--set", "shards=1", "--set", "ops=5", "--set", "schedules=0"]
        runs, summary = self.swarm("--seeds", "1..110", "--vary", "50", "--jobs", "1", *tiny)
        varied = [run for run in runs if "varied" in run]
        self.assertEqual([run["seed"] for run in runs if "varied" not in run], list(range(1, 111)))
        self.assertGreater(len(varied), 0)
        self.assertEqual(summary["varied"], len(varied))
        numbers = ",".join(str(number) for number in varied[-1]["varied"])
        again = report(sim("run", "--seed", str(varied[-1]["seed"]), "--vary", numbers, *tiny))
        self.assertEqual(again["trace_hash"], varied[-1]["trace_hash"])

    def test_results_of_machines_are_merged(self) -> None:
        paths = []
        for part in ("1/2", "2/2"):
            paths.append(self.directory / f"{part[0]}.jsonl")
            process = sim("swarm", "--seeds", "1..6", "--shard", part, "--out", str(self.directory), *EMPTY)
            # The second machine fails while it writes.
            text = process.stdout if part == "1/2" else process.stdout[:process.stdout.rindex('{"summary"') - 9]
            paths[-1].write_text(text, encoding="utf-8")
        process = sim("report", *map(str, paths), "--page", str(self.page))
        self.assertEqual(process.returncode, 14, process)
        self.assertIn("2.jsonl: 1 line", process.stderr)
        summary = report(process)
        self.assertEqual((summary["runs"], summary["inconclusive"]), (5, 5))
        self.assertIn("no operations", self.page.read_text(encoding="utf-8"))


@unittest.skipUnless(platform.machine() == "x86_64", "--mutant writes jumps of x86")
class BrokenBuild(unittest.TestCase):
    """Campaigns of a simulator with a planted bug: terms and votes are written, and not synced."""

    def planted(self, scratch: pathlib.Path) -> str:
        """The bug as a library for --mutant. Unlike tools/mutants this compiles only one file, in seconds."""
        text = (ROOT / "src" / "wal" / "hardstate.cpp").read_text(encoding="utf-8")
        right, wrong = "write_and_sync(offset_of(first), bytes)", "write_at(offset_of(first), bytes)"
        self.assertIn(right, text)
        source, library = scratch / "hardstate.cpp", scratch / "bug.so"
        source.write_text(text.replace(right, wrong), encoding="utf-8")
        commands = json.loads((pathlib.Path(BINARY).resolve().parents[1] / "compile_commands.json").read_text())
        unit = next(unit for unit in commands if "drumlin_wal.dir" in unit["command"])
        words = shlex.split(unit["command"])
        subprocess.run([*words[:words.index("-o")], "-fPIC", "-g0", "-O0", "-w", "-shared", "-Wl,--hash-style=both",
                        "-o", library, source],
                       cwd=unit["directory"], check=True)
        return str(library)

    def test_a_drawn_schedule_that_fails_is_shrunk_and_explained(self) -> None:
        with tempfile.TemporaryDirectory() as scratch:
            bug = ["--mutant", self.planted(pathlib.Path(scratch))]
            plan, page = pathlib.Path(scratch) / "drawn.plan", pathlib.Path(scratch) / "page.html"
            failed = report(sim(*bug, "run", "--seed", "1", "--set", "ops=0", "--emit-plan", str(plan)))
            self.assertEqual(failed["class"], "safety/log")
            self.assertEqual(sim(*bug, "explain", str(plan), "-o", str(page)).returncode, 10)
            self.assertGreater(page.read_text(encoding="utf-8").count(failed["schedule"][-1]), 1)
            sim(*bug, "shrink", str(plan), "--for", "2s")
            self.assertIn(f"log {failed['schedule'][0]}", plan.with_suffix(".plan.small").read_text(encoding="utf-8"))

    def test_one_bug_is_one_group_with_a_small_plan(self) -> None:
        with tempfile.TemporaryDirectory() as scratch:
            bug = ["--mutant", self.planted(pathlib.Path(scratch))]
            plans = pathlib.Path(scratch) / "plans"
            process = sim(*bug, "swarm", "--seeds", "1..12", "--shrink", "3s", "--out", str(plans), "--duration", "3",
                          "--set", "nodes=3", "--set", "shards=1", "--set", "ops=30", "--set", "schedules=0",
                          "--set", "faults=power", "--set", "fault_every_ms=300")
            self.assertEqual(process.returncode, 10, process)
            runs = [json.loads(line) for line in process.stdout.splitlines()]
            failed = [run for run in runs[:-1] if run["outcome"] == "fail"]
            groups = [group for group in runs[-1]["groups"] if group["outcome"] == "fail"]
            self.assertGreater(len(failed), 4)
            self.assertEqual([(group["class"], group["runs"]) for group in groups], [("safety/recovery", len(failed))])
            self.assertLess(groups[0]["events"], min(run["events"] for run in failed))
            (pathlib.Path(scratch) / "results").write_text(process.stdout, encoding="utf-8")
            self.assertEqual(report(sim("report", f"{scratch}/results"))["groups"], runs[-1]["groups"])
            small = groups[0]["replay"].removeprefix("drumlin-sim replay ")
            self.assertEqual(pathlib.Path(small).suffix, ".small")
            self.assertEqual(report(sim(*bug, "replay", small))["class"], "safety/recovery")
            self.assertNotEqual(report(sim("replay", small))["outcome"], "fail")  # without the bug


class Manifests(unittest.TestCase):
    """The commands in packaging/campaigns, as the shells there would run them, but for a second."""

    def commands(self, node: object) -> list[str]:
        if isinstance(node, str):
            return [node] if re.search(r"drumlin-sim (swarm|report)", node) else []
        items = node.values() if isinstance(node, dict) else node if isinstance(node, list) else []
        return [command for item in items for command in self.commands(item)]

    def test_their_commands_are_accepted(self) -> None:
        try:
            import yaml  # type: ignore[import-untyped]
        except ImportError:
            self.skipTest("needs PyYAML, which tools/venv installs")
        manifests = sorted(MANIFESTS.glob("*.y*ml"))
        self.assertGreaterEqual(len(manifests), 3)
        for manifest in manifests:
            with self.subTest(manifest=manifest.name), tempfile.TemporaryDirectory() as scratch:
                commands = self.commands(list(yaml.safe_load_all(manifest.read_text(encoding="utf-8"))))
                self.assertEqual(len(commands), 2, commands)
                for name in ("drumlin-sim", "build/release/bin/drumlin-sim"):
                    (pathlib.Path(scratch) / name).parent.mkdir(parents=True, exist_ok=True)
                    (pathlib.Path(scratch) / name).symlink_to(os.path.abspath(BINARY))
                environment = {"PATH": f"{scratch}:{os.environ['PATH']}", "MACHINE": "1", "CI_NODE_INDEX": "1",
                               "CI_NODE_TOTAL": "4", "JOB_COMPLETION_INDEX": "0", "HOSTNAME": "pod"}
                for command in commands:
                    command = re.sub(r"--for \w+", "--for 1s", command)
                    command = command.replace("drumlin-sim swarm", "drumlin-sim swarm " + " ".join(EMPTY))
                    process = subprocess.run(["bash", "-c", command], cwd=scratch, env=environment, capture_output=True,
                                             text=True, check=False)
                    self.assertEqual(process.returncode, 0, process)
                page = pathlib.Path(scratch) / "campaign.html"
                self.assertIn("Inconclusive runs", page.read_text(encoding="utf-8"))


if __name__ == "__main__":
    sys.exit(unittest.main(verbosity=2))

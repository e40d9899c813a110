"""tools/suites.py: which parts a turn takes, which rooms a change is in, what the end says."""

from __future__ import annotations

import contextlib
import io
import pathlib
import subprocess
import tempfile
import unittest
import unittest.mock

import tree  # noqa: F401 - puts tools/ on the path

import build_times
import suites


class BuildTimes(unittest.TestCase):
    def test_sums_the_last_step_of_each_object_by_room(self) -> None:
        steps = [(9000, "src/s3/CMakeFiles/a.o"), (2000, "src/s3/CMakeFiles/a.o"), (3000, "src/s3/CMakeFiles/b.o"),
                 (7000, "tests/s3/CMakeFiles/c.o"), (8000, "bin/drumlin"), (100, "src/txn/CMakeFiles/d.o")]
        with tempfile.NamedTemporaryFile("w") as log:
            log.write("# ninja log v5\n" + "".join(f"5\t{5 + ms}\t0\t{output}\t0\n" for ms, output in steps))
            log.flush()
            self.assertEqual(build_times.report(pathlib.Path(log.name)),
                             "seconds of compiling, 12 in all: tests 7, src/s3 5")


class Turn(unittest.TestCase):
    """With the real parts, and the limit of .ci/run."""

    def turn(self, commits: int, slowness: float, overrun: float = 1.0,
             usual: int = suites.USUAL_SECONDS) -> tuple[list[str], float]:
        """The parts that run, and the seconds of the whole run."""
        ran: list[str] = []
        clock = [usual * slowness]

        def run_part(_: suites.Run, name: str) -> None:
            ran.append(name)
            clock[0] += suites.PARTS[name].seconds * slowness * overrun

        limit = int((suites.ROOT / ".ci" / "run").read_text().rpartition("--turn")[2])
        with unittest.mock.patch.multiple(suites, run_part=run_part, commits=lambda: commits, elapsed=lambda: clock[0]):
            suites.take_turn(suites.Run(2, test_seconds=suites.USUAL_TEST_SECONDS * slowness), limit)
        return ran, clock[0]

    def test_each_part_comes_first_once_also_on_a_slower_machine(self) -> None:
        for slowness in (0.5, 1.0, 1.15):
            firsts = [self.turn(1000 + commits, slowness)[0][0] for commits in range(len(suites.parts_in_turn()))]
            self.assertCountEqual(firsts, suites.parts_in_turn(), slowness)

    def test_every_part_has_its_turn_if_commits_come_in_groups(self) -> None:
        count = len(suites.parts_in_turn())
        for group in range(1, count):
            ran = {name for push in range(count) for name in self.turn(push * group, 1.15)[0]}
            self.assertEqual(ran, set(suites.parts_in_turn()), group)

    def test_a_full_compiler_cache_does_not_hide_a_slow_machine(self) -> None:
        for commits in range(len(suites.PARTS)):
            ran, seconds = self.turn(commits, 3.0, usual=suites.USUAL_TEST_SECONDS)
            self.assertLess(seconds, 55 * 60, ran)

    def test_a_run_ends_within_55_minutes_although_parts_take_longer(self) -> None:
        for commits in range(len(suites.PARTS)):
            for slowness in (0.5, 1.0, 1.3, 2.0, 2.5):
                ran, seconds = self.turn(commits, slowness, overrun=1.2)
                self.assertLess(seconds, 55 * 60, ran)
                self.assertEqual(len(ran), len(set(ran)))

    def test_only_the_first_part_may_use_all_the_time(self) -> None:
        parts = {name: suites.Part(seconds, name, print) for name, seconds in (("a", 100), ("b", 100), ("c", 10))}
        with unittest.mock.patch.object(suites, "PARTS", parts):
            for done, commits, slowness, left, wanted in (
                    ("", 3, 1, 100, "a"), ("", 4, 1, 100, "b"), ("", 3, 2, 199, "c"), ("a", 3, 1, 124, "c"),
                    ("a", 3, 1, 125, "b"), ("c", 5, 1, 999, "a"), ("abc", 3, 1, 999, None), ("", 3, 1, 12, None)):
                self.assertEqual(suites.next_part(list(done), commits, slowness, left), wanted)


class Changes(unittest.TestCase):
    def test_rooms_of_changed_files(self) -> None:
        files = ["src/wal/wal.cpp", "tests/kv/kv_test.cpp", "sim/run/run.cpp", "docs/S3.md", "tools/run"]
        with unittest.mock.patch.object(suites, "changed_files", lambda: files):
            self.assertEqual(suites.changed_rooms(), {"wal", "kv", "sim", "tools"})

    def test_a_run_without_options_has_the_core_suites_of_first_and_changed_rooms(self) -> None:
        chosen = suites.quick({"s3"})
        for labels, wanted in (("core raft", True), ("core s3", True), ("core api", False), ("check", True),
                               ("sim", True), ("sim slow", False), ("core sim", False), ("clients round", True),
                               ("clients", False)):
            test = suites.Test("a", frozenset(labels.split()))
            self.assertEqual(chosen(test), wanted, labels)
            self.assertTrue(suites.usual(test) or labels == "clients", "continuous integration has it")

    def test_changed_files_are_found_by_git(self) -> None:
        with tempfile.TemporaryDirectory() as directory, unittest.mock.patch.object(
                suites, "ROOT", pathlib.Path(directory)):
            for name in ("kept.cpp", "changed.cpp", "gone.cpp"):
                (suites.ROOT / name).write_text("old")
            for words in (["init", "-q"], ["add", "."],
                          ["-c", "user.name=t", "-c", "user.email=t@localhost", "commit", "-qm", "first"]):
                subprocess.run(["git", *words], cwd=directory, check=True)
            (suites.ROOT / "changed.cpp").write_text("new")
            (suites.ROOT / "gone.cpp").unlink()
            (suites.ROOT / "an ümlaut.cpp").write_text("new")
            self.assertEqual(sorted(suites.changed_files()), ["an ümlaut.cpp", "changed.cpp"])

    def test_what_is_worked_on_leaves_its_batch_for_good(self) -> None:
        with tempfile.TemporaryDirectory() as directory, unittest.mock.patch.object(
                suites, "BUILD", pathlib.Path(directory)):
            build = suites.BUILD / "release"
            build.mkdir()
            with unittest.mock.patch.object(suites, "changed_files", lambda: ["src/a.cpp", "README.md"]):
                suites.compile_alone("release")  # no build yet: nothing to spare
                self.assertFalse((build / "alone.txt").exists())
                (build / "alone.txt").touch()
                (build / ".ninja_log").touch()
                suites.compile_alone("release")
            with unittest.mock.patch.object(suites, "changed_files", lambda: ["src/b.cpp"]):
                suites.compile_alone("release")
            self.assertEqual((build / "alone.txt").read_text(), "src/a.cpp\nsrc/b.cpp\n")


class Skips(unittest.TestCase):
    def test_reasons_are_read_from_the_output_of_unittest(self) -> None:
        output = "a (A.a) ... skipped 'no IPv6'\nb (A.b) ... ok\nc ... skipped \"it's late\"\nd ... skipped 'no IPv6'\n"
        self.assertEqual(suites.skipped_cases(output), ["it's late", "no IPv6"])

    def test_a_part_is_skipped_where_clang_cannot_compile(self) -> None:
        run = suites.Run(2)
        unusable = unittest.mock.patch("clang_check.why_unusable", return_value="old")
        with contextlib.redirect_stdout(io.StringIO()), unusable:
            suites.run_part(run, "fuzz")
        self.assertEqual((run.notes, run.outcomes), (["SKIPPED: fuzz: old"], []))

    def test_continuous_integration_fails_for_a_tool_that_should_be_installed(self) -> None:
        for in_ci, reason, has_micromamba, fails in (
                (False, "tools/deps installs it", True, False), (True, "tools/deps installs it", True, True),
                (True, "this machine has no IPv6", True, False),
                (True, "tools/venv installs it if micromamba is there", True, True),
                (True, "tools/venv installs it if micromamba is there", False, False)):
            run = suites.Run(2, needs_all_tools=in_ci)
            with unittest.mock.patch("shutil.which", return_value="/bin/micromamba" if has_micromamba else None):
                suites.note_skip(run, "a", reason)
            self.assertEqual(run.notes, [f"SKIPPED: a: {reason}"])
            self.assertEqual([outcome.passed for outcome in run.outcomes], [False] * fails, reason)


class Summary(unittest.TestCase):
    def test_the_slowest_ten_then_the_count(self) -> None:
        run = suites.Run(2, [suites.Outcome(f"t{i}", float(i), i != 3) for i in range(12)])
        with contextlib.redirect_stdout(io.StringIO()) as said:
            self.assertEqual(suites.summary(run), 1)
        lines = said.getvalue().splitlines()
        self.assertIn("FAILED: t3", lines)
        self.assertEqual(lines[-1], "11 passed, 1 failed")
        slowest = [line.split()[-1] for line in lines if line.endswith(tuple(f" s  t{i}" for i in range(12)))]
        self.assertEqual(slowest, [f"t{i}" for i in range(11, 1, -1)])

    def test_a_part_that_cannot_be_built_has_failed(self) -> None:
        def broken(_: suites.Run) -> None:
            raise suites.Failure("the build failed")

        run = suites.Run(2)
        with contextlib.redirect_stdout(io.StringIO()), unittest.mock.patch.object(
                suites, "PARTS", {"a": suites.Part(1, "a", broken)}):
            suites.run_part(run, "a")
            self.assertEqual(suites.summary(run), 1)


if __name__ == "__main__":
    unittest.main()

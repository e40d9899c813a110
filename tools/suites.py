"""The second half of tools/test, which has the usage: builds what the chosen tests need, runs them, counts.

One build, preset release, serves the tests and the binaries that people run. What needs another build, or minutes
that a change should not wait for, is a part of its own (PARTS): --all runs every part, continuous integration some of
them in turn.
"""

from __future__ import annotations

import argparse
import dataclasses
import importlib.util
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import time
import xml.etree.ElementTree
from collections.abc import Callable, Sequence

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "lib"))
import build_times
import clang_check

ROOT = pathlib.Path(__file__).resolve().parent.parent
BUILD = ROOT / "build"
BEGAN = time.monotonic() - int(os.environ.pop("SECONDS_FOR_PACKAGES", "0"))  # see tools/test
SLOWEST = 10
LINES_OF_A_FAILURE = 70

# A failed sanitizer check ends the process at once, so that ctest sees it.
SANITIZERS = {
    "ASAN_OPTIONS": "detect_stack_use_after_return=0:abort_on_error=1",
    "UBSAN_OPTIONS": "print_stacktrace=1:abort_on_error=1",
    "TSAN_OPTIONS": f"halt_on_error=1:second_deadlock_stack=1:suppressions={ROOT}/tests/tsan.supp",
}
# What tests without a program of their own name run. The benchmarks are compiled with the slow tests, so that a change
# that breaks them is noticed.
BINARIES = {
    "clients": ["drumlin"], "drumlin-bench": ["drumlin-bench"], "slow": ["benchmarks", "drumlin-bench"],
    "sim": ["drumlin-sim"], "drumlin-sim": ["drumlin-sim"], "package": ["drumlin", "drumlin-sim"],
    "upgrade": ["drumlin"], "upgrade-latest": ["drumlin"], "soak": ["drumlin"],
    "kubernetes": ["drumlin"], "kubernetes-upgrade": ["drumlin"],
}


class Failure(Exception):
    """Something other than a failed test: a sentence for the person at the terminal."""


@dataclasses.dataclass(frozen=True)
class Test:
    """A test as ctest has it."""

    name: str
    labels: frozenset[str]


@dataclasses.dataclass(frozen=True)
class Outcome:
    """How one test, or one step that is not ctest's, ended."""

    name: str
    seconds: float
    passed: bool
    output: str = ""


@dataclasses.dataclass
class Run:
    """What has been run so far, and how."""

    jobs: int
    outcomes: list[Outcome] = dataclasses.field(default_factory=list)
    notes: list[str] = dataclasses.field(default_factory=list)
    test_seconds: float = 0.0  # in ctest
    needs_all_tools: bool = False  # in continuous integration, where nobody would read of a skipped test


def say(text: str) -> None:
    print(f"== {text}", flush=True)


def changed_files() -> list[str]:
    """Files that differ from the last commit, new ones too; none outside a git checkout."""
    command = ["git", "status", "--porcelain", "--untracked-files=all", "--no-renames", "-z"]
    done = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)
    return [entry[3:] for entry in done.stdout.split("\0") if entry and (ROOT / entry[3:]).is_file()]


def compile_alone(preset: str) -> None:
    """Takes files that are being worked on out of their batches (cmake/Batches.cmake), once there is a build."""
    listing = BUILD / preset / "alone.txt"
    if not (BUILD / preset / ".ninja_log").exists() or not listing.exists():
        return
    before = set(listing.read_text(encoding="utf-8").split("\n")) - {""}
    now = before | {path for path in changed_files() if path.endswith(".cpp")}
    if now != before:
        listing.write_text("".join(f"{path}\n" for path in sorted(now)), encoding="utf-8")


def configure(preset: str) -> None:
    """By CMake the first time; from then on ninja asks CMake again when its files have changed."""
    cache = BUILD / preset / "CMakeCache.txt"
    if (BUILD / preset / "build.ninja").exists() and "DRUMLIN_TESTS:BOOL=ON" in cache.read_text(encoding="utf-8"):
        compile_alone(preset)
        command(["ninja", "-C", f"build/{preset}", "build.ninja"], "cmake", quiet=True)
        return
    say(f"configure: {preset}")
    command(["cmake", "--preset", preset], "cmake", quiet=True)


def command(words: Sequence[str], what: str, quiet: bool = False) -> None:
    done = subprocess.run(words, cwd=ROOT, check=False, stdout=subprocess.DEVNULL if quiet else None)
    if done.returncode != 0:
        raise Failure(f"{what} failed, see above")


def build(preset: str, targets: Sequence[str], jobs: int) -> None:
    say(f"build: {preset}{'' if len(targets) > 8 else ': ' + ' '.join(targets)} (after {elapsed()} s)")
    if targets:
        command(["cmake", "--build", f"build/{preset}", "-j", str(jobs), "--target", *targets], "the build")


def elapsed() -> int:
    return int(time.monotonic() - BEGAN)


def known_tests(preset: str) -> list[Test]:
    done = subprocess.run(["ctest", "--test-dir", f"build/{preset}", "--show-only=json-v1"],
                          cwd=ROOT, capture_output=True, text=True, check=True)
    tests = []
    for test in json.loads(done.stdout)["tests"]:
        properties = {item["name"]: item["value"] for item in test.get("properties", [])}
        tests.append(Test(test["name"], frozenset(properties.get("LABELS", []))))
    return tests


def known_targets(preset: str) -> set[str]:
    done = subprocess.run(["ninja", "-C", f"build/{preset}", "-t", "targets", "all"],
                          cwd=ROOT, capture_output=True, text=True, check=True)
    return {line.partition(":")[0] for line in done.stdout.splitlines() if line.endswith(": phony")}


def start_venv(tests: Sequence[Test]) -> subprocess.Popen[bytes] | None:
    """Installs Java's libraries, brokers and MinIO's programs only for tests that a first run does not have."""
    users = [test for test in tests if "venv" in test.labels]
    if not users:
        return None
    return subprocess.Popen(["tools/venv", *(["--first"] if all(map(quick(set()), users)) else [])], cwd=ROOT)


def run_tests(run: Run, preset: str, wanted: Callable[[Test], bool], what: str) -> None:
    """Builds what the wanted tests need, then runs them."""
    configure(preset)
    tests = [test for test in known_tests(preset) if wanted(test)]
    if not tests:
        raise Failure(f"no test is {what}; tools/test --list names all")
    if importlib.util.find_spec("ensurepip") is None and not (BUILD / "venv").exists():
        for test in (test for test in tests if "venv" in test.labels):
            note_skip(run, test.name, "Python lacks its module ensurepip; tools/deps installs python3-venv")
        tests = [test for test in tests if "venv" not in test.labels]
    targets = known_targets(preset)
    needed = {test.name for test in tests} & targets
    for label, binaries in BINARIES.items():
        if any(label in test.labels for test in tests):
            needed |= set(binaries) & targets
    # The registries are slow to answer, not to compute: meanwhile the compiler works.
    venv = start_venv(tests)
    try:
        build(preset, sorted(needed), run.jobs)
    finally:
        installed = venv is None or venv.wait() == 0
    if not installed:
        run.notes.append("tools/venv failed, see above: tests that need it count as failed")
        run.outcomes += [Outcome(test.name, 0.0, False) for test in tests if "venv" in test.labels]
        tests = [test for test in tests if "venv" not in test.labels]
    if tests:
        ctest(run, preset, tests)


def ctest(run: Run, preset: str, tests: Sequence[Test]) -> None:
    say(f"test: {preset}: {len(tests)} (after {elapsed()} s)")
    report = BUILD / preset / "tests.xml"
    report.unlink(missing_ok=True)
    names = "|".join(re.escape(test.name) for test in tests)
    began = time.monotonic()
    # Two slots a processor: tests that compute take two of them, those that mostly wait take one.
    subprocess.run(["ctest", "--test-dir", f"build/{preset}", "-j", str(2 * run.jobs), "--output-on-failure",
                    "--no-tests=error", "--output-junit", str(report), "--test-output-size-failed", "1000000",
                    "--test-output-size-passed", "100000",
                    "--test-output-truncation", "head", "-R", f"^({names})$"],
                   cwd=ROOT, check=False, env={**SANITIZERS, **os.environ})
    run.test_seconds += time.monotonic() - began
    if not report.exists():
        raise Failure("ctest did not run, see above")
    suffix = "" if preset == "release" else f" ({preset})"
    found = {case.get("name"): case for case in xml.etree.ElementTree.parse(report).iter("testcase")}
    for test in tests:
        case = found.get(test.name)
        if case is None:
            run.outcomes.append(Outcome(test.name + suffix, 0.0, False))
            continue
        output = case.findtext("system-out") or ""
        why = case.find("skipped")
        if why is not None and why.get("message", "").startswith("SKIP_RETURN_CODE"):
            note_skip(run, test.name + suffix, output.strip().rpartition("\n")[2])
            continue
        for reason in skipped_cases(output):
            note_skip(run, f"a part of {test.name}{suffix}", reason)
        seconds = float(case.get("time") or 0)
        run.outcomes.append(Outcome(test.name + suffix, seconds, case.get("status") == "run", output))


def skipped_cases(output: str) -> list[str]:
    """The reasons that a verbose run of Python's unittest has given, each once."""
    return sorted({found[1] for found in re.findall(r"skipped (['\"])(.*)\1$", output, re.MULTILINE)})


def note_skip(run: Run, name: str, reason: str) -> None:
    """A reason names tools/deps or tools/venv if that should have installed what is missing."""
    run.notes.append(f"SKIPPED: {name}: {reason[:200]}")
    can_install = "micromamba" not in reason or shutil.which("micromamba") is not None
    if run.needs_all_tools and can_install and re.search(r"tools/(deps|venv)", reason):
        run.outcomes.append(Outcome(name, 0.0, False, reason))


def step(run: Run, name: str, words: Sequence[str]) -> None:
    """A command that is one test."""
    say(f"{name}: {' '.join(words)} (after {elapsed()} s)")
    began = time.monotonic()
    done = subprocess.run(words, cwd=ROOT, check=False, env={**SANITIZERS, **os.environ})
    run.outcomes.append(Outcome(name, time.monotonic() - began, done.returncode == 0))


# -- what is chosen


def labelled(*labels: str) -> Callable[[Test], bool]:
    return lambda test: bool(test.labels & set(labels))


def everything(_: Test) -> bool:
    return True


def usual(test: Test) -> bool:
    return bool(test.labels & {"core", "check", "sim", "round"})


# Compiling all core suites takes as long as compiling the server. So a run without options has those of the protocols
# and the storage, and leaves the other rooms to the simulator and the real clients unless they are being changed.
FIRST_ROOMS = {"runtime", "raft", "wal", "bodies", "txn", "tools"}


def quick(changed: set[str]) -> Callable[[Test], bool]:
    rooms = FIRST_ROOMS | changed
    return lambda test: (usual(test) and "slow" not in test.labels
                         and ("core" not in test.labels or bool(test.labels & rooms)))


def other_clients(test: Test) -> bool:
    return "clients" in test.labels and "round" not in test.labels


def suites(preset: str, wanted: Callable[[Test], bool], what: str) -> Callable[[Run], None]:
    return lambda run: run_tests(run, preset, wanted, what)


# The rooms of the parts with AddressSanitizer. All others, and so each new one, belong to asan-front.
ASAN_ROOMS = {
    "asan-disk": {"base", "kv", "runtime", "bodies", "wal", "coding", "drives"},
    "asan-raft": {"raft", "replica", "router", "rpc", "shard", "placement", "txn"},
    "asan-sim": {"sim", "host"},
}


def asan_part_of(test: Test) -> str | None:
    if "core" not in test.labels:
        return None
    return next((part for part, rooms in ASAN_ROOMS.items() if test.labels & rooms), "asan-front")


def with_asan(part: str) -> Callable[[Run], None]:
    return suites("asan", lambda test: asan_part_of(test) == part, "in those rooms")


def steps(name: str, *words: str) -> Callable[[Run], None]:
    return lambda run: step(run, name, words)


def platform(name: str) -> Callable[[Run], None]:
    def run_there(run: Run) -> None:
        if os.geteuid() != 0:
            run.notes.append(f"SKIPPED: {name}: only root can make its root file system")
            return
        configure("release")
        build("release", ["drumlin"], run.jobs)
        step(run, name, ["tools/platform", name])

    return run_there


def in_work(rooms: set[str]) -> Callable[[Test], bool]:
    return lambda test: "check" in test.labels or ("core" in test.labels and bool(test.labels & rooms))


@dataclasses.dataclass(frozen=True)
class Part:
    """What --all adds to the usual tests."""

    seconds: int  # after the usual tests, on two cores of an EPYC without a compiler cache
    what: str
    run: Callable[[Run], None]
    in_turn: bool = True  # False: too long for continuous integration
    needs_clang: bool = False


# In the order in which continuous integration takes them in turn: long and short ones mixed. With a prime number of
# them, each comes first even if commits arrive in groups.
PARTS = {
    "asan-disk": Part(200, "what writes to disk, with AddressSanitizer and UBSan",
                      with_asan("asan-disk"), needs_clang=True),
    "clients": Part(600, "the other suites with real clients", suites("release", other_clients, "of clients")),
    "campaigns": Part(80, "property campaigns", suites("release", labelled("fuzz"), "a campaign")),
    "swarm": Part(400, "400 simulated seeds, which must reach every rare branch; all plans that once failed",
                  suites("release", labelled("swarm"), "a swarm")),
    "asan-raft": Part(620, "consensus and shards, with AddressSanitizer and UBSan",
                      with_asan("asan-raft"), needs_clang=True),
    "tsan": Part(80, "the suites with real threads under ThreadSanitizer",
                 suites("tsan", labelled("host"), "of threads")),
    "builds": Part(800, "the same seeds as clang and a debug build make them, and under valgrind",
                   steps("reproduce", "tools/reproduce", "--builds", "release,clang", "--seeds", "1..3"),
                   needs_clang=True),
    "scenarios": Part(750, "60 seeds of each scenario; 100 nodes",
                      suites("release", labelled("scenarios"), "of scenarios")),
    "asan-front": Part(1100, "what clients talk to, and all other rooms, with AddressSanitizer and UBSan",
                       with_asan("asan-front"), needs_clang=True),
    "fuzz": Part(780, "each decoder of foreign bytes under libFuzzer, 5 s",
                 steps("fuzz", "tools/fuzz", "--seconds", "5"), needs_clang=True),
    "asan-sim": Part(1150, "the simulator, with AddressSanitizer and UBSan",
                      with_asan("asan-sim"), needs_clang=True),
    "packages": Part(1400, "the Debian package, the archive and the image, each on a root file system of its own",
                     suites("release", labelled("package"), "of packages")),
    "kubernetes-upgrade": Part(240, "the latest release's chart upgraded; a rollout with a pod down; new drives",
                               suites("release", labelled("kubernetes-upgrade"), "of the chart's upgrade")),
    "mutants": Part(120, "some planted bugs, others for each commit",
                    suites("release", labelled("mutants"), "of mutants")),
    "upgrade": Part(1400, "clusters of the earlier releases, upgraded node by node under load",
                    suites("release", labelled("upgrade"), "of upgrades")),
    "upgrade-latest": Part(850, "the same from the latest release, also with lost disks and torn logs",
                           suites("release", labelled("upgrade-latest"), "of upgrades")),
    "kubernetes": Part(300, "the Helm chart under Kubernetes' own API server and controllers",
                       suites("release", labelled("kubernetes"), "of Kubernetes")),
    "tsan-node": Part(480, "a node with four reactors under ThreadSanitizer",
                      suites("tsan", labelled("reactors"), "of reactors")),
    "lint": Part(450, "clang-tidy over all that is newer than its first commit", steps("lint", "tools/lint"),
                 needs_clang=True),
    "soak": Part(3800, "an hour of checked load on real nodes, under partitions and kills",
                 suites("release", labelled("soak"), "a soak"), in_turn=False),
    "debian13": Part(800, "the usual tests on a bare Debian 13, and its server on this one's data",
                     platform("debian13"), in_turn=False),
    "arm64": Part(900, "the packages for arm64, under qemu: real clients, and a cluster with two nodes of this build",
                  platform("arm64"), in_turn=False),
}


def parts_in_turn() -> list[str]:
    return [name for name, part in PARTS.items() if part.in_turn]


def run_part(run: Run, name: str) -> None:
    """A part that cannot even be built has failed; the others are run all the same."""
    say(f"part {name}: {PARTS[name].what}")
    if why := PARTS[name].needs_clang and clang_check.why_unusable():
        note_skip(run, name, why)
        return
    began = time.monotonic()
    try:
        PARTS[name].run(run)
    except Failure as failure:
        run.notes.append(f"{name}: {failure}")
        run.outcomes.append(Outcome(name, time.monotonic() - began, False))


def commits() -> int:
    """How many commits this one stands on: what continuous integration's turn is counted by."""
    done = subprocess.run(["git", "rev-list", "--count", "HEAD"], cwd=ROOT, capture_output=True, text=True, check=False)
    return int(done.stdout) if done.returncode == 0 else 0


# Packages, build and usual tests, on the machine of Part.seconds: half of what a 2.0 GHz Xeon takes. On that, only
# short parts fit, so the nightly workflow runs them all.
USUAL_SECONDS = 1150
USUAL_TEST_SECONDS = 400  # of those, the tests
OVERRUN = 1.25  # of a part's seconds, which grow with each new test


def next_part(done: Sequence[str], commit_count: int, slowness: float, seconds_left: float) -> str | None:
    """Each commit count has its own first part, which gets all the time that is left. The others follow in order,
    if they would fit even with an overrun."""
    names = parts_in_turn()
    first = commit_count % len(names)
    for name in names[first:] + names[:first]:
        overrun = 1.0 if name == names[first] else OVERRUN
        if name not in done and PARTS[name].seconds * slowness * overrun <= seconds_left:
            return name
    return None


def take_turn(run: Run, limit: int) -> None:
    """Runs parts while `limit` seconds since the start allow."""
    # A machine that was slow up to now goes on being slow. With a full compiler cache, only the tests show that.
    slowness = max(1.0, elapsed() / USUAL_SECONDS, run.test_seconds / USUAL_TEST_SECONDS)
    done: list[str] = []
    while name := next_part(done, commits(), slowness, limit - elapsed()):
        run_part(run, name)
        done.append(name)
    left = [name for name in parts_in_turn() if name not in done]
    run.notes.append(f"parts in this turn: {', '.join(done) or 'none, for lack of time'}")
    run.notes.append(f"parts for other turns: {', '.join(left)} (tools/test --part NAME)")


def changed_rooms() -> set[str]:
    """Names of tests/<room> for what differs from the last commit."""
    rooms = set()
    for path in changed_files():
        top, _, rest = path.partition("/")
        if top in ("src", "tests"):
            rooms.add(rest.partition("/")[0])
        elif top in ("sim", "scenarios"):
            rooms.add("sim")
        elif top == "tools":
            rooms.add("tools")
        elif top == "bench":
            rooms.add("bench")
    return rooms


# -- the command line


def parse(arguments: Sequence[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="tools/test", add_help=False, allow_abbrev=False)
    what = parser.add_mutually_exclusive_group()
    for flag in ("all", "fast", "changed", "asan", "tsan", "clang", "list"):
        what.add_argument(f"--{flag}", action="store_true")
    what.add_argument("--part", action="append", default=[], choices=list(PARTS))
    what.add_argument("--turn", type=int, metavar="SECONDS")
    parser.add_argument("--jobs", type=int, default=len(os.sched_getaffinity(0)))
    parser.add_argument("regex", nargs="?")
    options = parser.parse_args(arguments)
    if options.jobs < 1:
        parser.error("--jobs wants a number from 1 on")
    try:
        re.compile(options.regex or "")
    except re.error as error:
        parser.error(f"REGEX {options.regex!r} is no regular expression: {error}")
    return options


def choose(run: Run, options: argparse.Namespace) -> None:
    preset, what = "release", "usual"
    first = quick(changed_rooms())
    wanted: Callable[[Test], bool] = usual if options.all or options.turn is not None else first
    if options.regex is not None:
        wanted, what = everything, "named so"
    for flag, of_preset, label in (("asan", "asan", "core"), ("clang", "clang", "core"), ("tsan", "tsan", "host")):
        if getattr(options, flag):
            preset, wanted, what = of_preset, labelled(label), f"labelled {label}"
    if why := preset in ("asan", "clang") and clang_check.why_unusable():
        raise Failure(why)
    if options.fast:
        wanted, what = labelled("core", "check"), "of those"
    if options.changed:
        rooms = changed_rooms()
        say(f"changed: {', '.join(sorted(rooms)) or 'nothing that has tests of its own'}")
        wanted = in_work(rooms)
    if options.part:
        for name in options.part:
            run_part(run, name)
        return
    pattern = re.compile(options.regex or "")
    run_tests(run, preset, lambda test: wanted(test) and pattern.search(test.name) is not None, what)
    if wanted is first:
        left = sum(usual(test) and not first(test) for test in known_tests(preset))
        run.notes.append(f"not run: {left} further suites of continuous integration; tools/test --turn 0 has them too")
    if options.all or options.turn is not None:
        run.notes.append(build_times.report(BUILD / preset / ".ninja_log"))
    if options.all:
        for name in PARTS:
            run_part(run, name)
    if options.turn is not None:
        take_turn(run, options.turn)


def show_list() -> int:
    configure("release")
    for test in known_tests("release"):
        print(f"{test.name:<28} {' '.join(sorted(test.labels))}")
    print("\nparts of --all, with the seconds that they take on two cores without a compiler cache:")
    for name, part in PARTS.items():
        print(f"{name:<28} {part.seconds:>4}  {part.what}")
    return 0


def summary(run: Run) -> int:
    failed = [outcome for outcome in run.outcomes if not outcome.passed]
    # A service that keeps only the end of a long log must still show why.
    for outcome in failed:
        if outcome.output:
            print(f"\nThe end of {outcome.name}:")
            print("\n".join(line[:300] for line in outcome.output.splitlines()[-LINES_OF_A_FAILURE:]))
    print(f"\nSlowest of {len(run.outcomes)} tests:")
    for outcome in sorted(run.outcomes, key=lambda outcome: -outcome.seconds)[:SLOWEST]:
        print(f"{outcome.seconds:8.1f} s  {outcome.name}")
    for note in run.notes:
        print(note)
    for outcome in failed:
        print(f"FAILED: {outcome.name}")
    print(f"in {elapsed()} s:")
    print(f"{len(run.outcomes) - len(failed)} passed, {len(failed)} failed", flush=True)
    return 1 if failed else 0


def main(arguments: Sequence[str]) -> int:
    options = parse(arguments)
    if options.list:
        return show_list()
    run = Run(options.jobs, needs_all_tools=options.turn is not None)
    try:
        choose(run, options)
    except Failure as failure:
        summary(run)
        print(f"tools/test: {failure}", file=sys.stderr)
        return 1
    except KeyboardInterrupt:
        return 130
    return summary(run)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))

"""Looks for planted patches, each where its header says, and keeps the table of the runs that found them."""

from __future__ import annotations

import dataclasses
import functools
import json
import math
import pathlib
import re
import tempfile
import time
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from mutant_build import Failure
from mutant_patches import Planter, Program, header
from mutant_runs import measured

_RUNS_OF_A_PLAN = 40  # unless the patch has a budget
_CPU_LIMIT_S = 60  # of one run; no sound one needs as much
# How many runs a mutant has had at the end of each round. The first is never cut short.
ROUNDS = (2, 8, 32, 128, math.inf)
_ROW = re.compile(r"^\| `(?P<name>[^`]+)` \|.*\| (?P<run>\d+) \|$", re.MULTILINE)


@dataclasses.dataclass
class Trial:
    """What became of one mutant."""

    name: str
    fields: dict[str, str]
    verdict: str = ""
    why: str = ""
    seeds: int = 0
    cpu_s: float = 0.0
    killing_run: int = 0  # the seed, or the plan's variation plus one
    tried: set[int] = dataclasses.field(default_factory=set)  # the same numbers
    unfinished: bool = False  # it has runs left

    def line(self) -> str:
        return f"{self.name:<38} {self.verdict:<14} {self.seeds:>5} seeds {self.cpu_s:>7.1f} CPU-s  {self.why}"

    def row(self) -> str:
        return (f"| {self.name} | {self.fields.get('what', '')} | {self.verdict} | {self.why} | {self.seeds} "
                f"| {self.cpu_s:.1f} |")


def write_table(path: str, trials: Sequence[Trial]) -> None:
    lines = ["| mutant | what is wrong | verdict | caught by | seeds | CPU-seconds |", "|---|---|---|---|---:|---:|"]
    lines += [trial.row() for trial in sorted(trials, key=lambda trial: trial.name)]
    pathlib.Path(path).write_text("\n".join(lines) + "\n", encoding="utf-8")


def killing_runs(page: pathlib.Path) -> dict[str, int]:
    """By mutant, from the table in scenarios/mutants/README.md."""
    return {row["name"]: int(row["run"]) for row in _ROW.finditer(page.read_text(encoding="utf-8"))}


def record(page: pathlib.Path, trials: Sequence[Trial]) -> None:
    """Adds or rewrites the rows of the mutants that have died."""
    text = page.read_text(encoding="utf-8")
    found = list(_ROW.finditer(text))
    rows = {row["name"]: row[0] for row in found}
    for trial in trials:
        if trial.verdict != "dies":
            continue
        place = trial.fields.get("plan") or trial.fields.get("scenario") or "default mix"
        where = f"`{trial.fields['test']}`" if "test" in trial.fields else place.removeprefix("scenarios/")
        checker = trial.why if trial.why.startswith("crash/") else trial.why.rpartition("/")[2]
        rows[trial.name] = f"| `{trial.name}` | {trial.fields['what']} | {checker} | {where} | {trial.killing_run} |"
    table = "\n".join(rows[name] for name in sorted(rows))
    page.write_text(text[:found[0].start()] + table + text[found[-1].end():], encoding="utf-8")


def _is_expected(trial: Trial, failure: str) -> bool:
    return bool({"any", failure.rpartition("/")[2], failure} & set(trial.fields["checker"].split()))


@dataclasses.dataclass(frozen=True)
class Rules:
    """How long a mutant may live, and where."""

    seeds: int
    default_mix: bool = False
    first_runs: Mapping[str, int] = dataclasses.field(default_factory=dict)  # by mutant: the run to try first
    deadline: float = math.inf  # of time.monotonic(), for all rounds but the first


class Bench:
    def __init__(self, planter: Planter, rules: Rules) -> None:
        self._planter, self._rules = planter, rules
        self._entered: dict[tuple[str, ...], frozenset[int]] = {}  # by a run's arguments: the slots that it entered
        self._clean_run = functools.cache(functools.partial(self._run, Program(planter.build.program)))
        self._clean_test = functools.cache(lambda name: measured([planter.build.program, f"--gtest_filter={name}"])[0])

    def try_mutant(self, patch: pathlib.Path, runs: float = math.inf, before: Trial | None = None) -> Trial:
        """Until it has had so many runs. `before`: the unfinished trial of the last round."""
        trial = before or Trial(patch.stem, header(patch))
        deadline = self._rules.deadline if before else math.inf
        if time.monotonic() >= deadline:
            return trial
        trial.unfinished = False
        missing = {"what", "checker"} - trial.fields.keys()
        if self._rules.default_mix and not missing:
            trial.fields = {"what": trial.fields["what"], "checker": "any"}
        with tempfile.TemporaryDirectory(dir=self._planter.build.scratch) as folder:
            try:
                if missing:
                    raise Failure("NO HEADER", f"wants # {', # '.join(sorted(missing))}")
                program = self._planter.plant(patch, pathlib.Path(folder))
                if "test" in trial.fields:
                    self._test(trial, program)
                else:
                    self._hunt(trial, program, runs, deadline)
            except Failure as failure:
                trial.verdict, trial.why = failure.verdict, failure.why
        return trial

    def _test(self, trial: Trial, program: Program) -> None:
        suite = trial.fields["checker"]
        code, out, trial.cpu_s = measured([program.path, f"--gtest_filter={suite}.*", "--gtest_fail_fast"],
                                          program.environment())
        # A planted bug may also end the test by a failed check.
        begun = re.findall(r"^\[ RUN +\] (\S+)", out, re.MULTILINE)
        if code == 0 or not begun:
            trial.verdict = "SURVIVES"
        elif self._clean_test(begun[-1]) != 0:
            raise Failure("CLEAN RUN FAILS", begun[-1])
        else:
            trial.verdict, trial.why, trial.killing_run = "dies", suite, 1

    def _hunt(self, trial: Trial, program: Program, runs: float, deadline: float) -> None:
        """Any change of the product shifts the timing of a run, so the others get their turn too."""
        usual = min(_RUNS_OF_A_PLAN, self._rules.seeds) if "plan" in trial.fields else self._rules.seeds
        first = self._rules.first_runs.get(trial.name, 1)
        trial.verdict = trial.verdict or "SURVIVES"
        numbers = sorted(range(1, int(trial.fields.get("budget", usual)) + 1), key=lambda each: each != first)
        for number in self._promising_first(trial, program, [each for each in numbers if each not in trial.tried]):
            if trial.seeds >= runs or time.monotonic() >= deadline:
                trial.unfinished = True
                return
            trial.tried.add(number)
            arguments = self._arguments(trial, number)
            report, cpu_s = self._run(program, arguments)
            trial.seeds += 1
            trial.cpu_s += cpu_s
            if report["outcome"] != "fail":
                continue
            if self._clean_run(arguments)[0]["outcome"] == "fail":
                raise Failure("CLEAN RUN FAILS", " ".join(["drumlin-sim", "run", *arguments]))
            if _is_expected(trial, report["class"]):
                trial.verdict, trial.why, trial.killing_run = "dies", report["class"], number
                return
            trial.verdict = "DIES OTHERWISE"
            trial.why = f"{report['class']}, not {trial.fields['checker']}: {report.get('detail', '')}"
            if number != first or first == 1:
                return

    def _promising_first(self, trial: Trial, program: Program, numbers: Sequence[int]) -> Iterator[int]:
        """Puts off the runs that did not enter this mutant's code when another mutant survived them."""
        later = []
        for number in numbers:
            entered = self._entered.get(self._arguments(trial, number))
            if program.slot != 0 and entered is not None and program.slot not in entered:
                later.append(number)
            else:
                yield number
        yield from later

    def _arguments(self, trial: Trial, number: int) -> tuple[str, ...]:
        root = self._planter.build.root
        if "plan" in trial.fields:
            return ("--plan", str(root / trial.fields["plan"]), *(("--vary", str(number - 1)) if number > 1 else ()))
        scenario = ("--scenario", str(root / trial.fields["scenario"])) if "scenario" in trial.fields else ()
        return ("--seed", str(number), *scenario)

    def _run(self, program: Program, arguments: tuple[str, ...]) -> tuple[dict[str, Any], float]:
        """The report and the CPU seconds."""
        with tempfile.NamedTemporaryFile(dir=self._planter.build.scratch) as file:
            _, out, cpu_s = measured([program.path, "run", *arguments, "--cpu-limit", str(_CPU_LIMIT_S)],
                                     {**program.environment(), "DRUMLIN_MUTANT_MARKS": file.name})
            marks = file.read()
        if not out.strip():
            raise Failure("DOES NOT RUN", f"no report; for the cause, run: drumlin-sim run {' '.join(arguments)}")
        report = json.loads(out.splitlines()[-1])
        if marks and report["outcome"] != "fail":
            self._entered[arguments] = frozenset(slot for slot in self._planter.shared.slots.values()
                                                 if marks[2 * slot])
        return report, cpu_s

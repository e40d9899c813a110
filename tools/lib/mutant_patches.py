"""Tries the mutants that are written by hand: the patches in scenarios/mutants."""

from __future__ import annotations

import collections
import dataclasses
import json
import os
import pathlib
import shutil
import subprocess
import tempfile
from collections.abc import Mapping, Sequence
from typing import Any

import mutant_sites
from mutant_build import Build, Failure, Unit
from mutant_runs import measured, run_seed

# Compiling a batch's patched files apart from the rest pays from this many patches on.
_PATCHES_TO_SPLIT = 3
_RUNS_OF_A_PLAN = 40  # unless the patch has a budget
_CPU_LIMIT_S = 30  # of one seed; no sound run of the default mix needs as much


def header(patch: pathlib.Path) -> dict[str, str]:
    fields = {}
    for line in patch.read_text(encoding="utf-8").splitlines():
        if not line.startswith("# "):
            break
        key, _, value = line[2:].partition(": ")
        fields[key] = value
    return fields


def paths_of(patch: pathlib.Path) -> list[str]:
    return [line[6:] for line in patch.read_text(encoding="utf-8").splitlines() if line.startswith("+++ b/")]


def patched(root: pathlib.Path, patch: pathlib.Path) -> dict[str, str]:
    """Path -> text of the files that the patch changes."""
    with tempfile.TemporaryDirectory(prefix="mutant-") as name:
        folder = pathlib.Path(name)
        for path in paths_of(patch):
            (folder / path).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(root / path, folder / path)
        # The folder is none of the repository's.
        applied = subprocess.run(["git", "apply", patch], cwd=folder, capture_output=True, text=True, check=False,
                                 env={**os.environ, "GIT_CEILING_DIRECTORIES": str(folder.parent)})
        if applied.returncode != 0:
            raise Failure("DOES NOT APPLY", " ".join(applied.stderr.strip().splitlines()[-1:]))
        return {path: mutant_sites.read(folder / path) for path in paths_of(patch)}


def pieces(unit: Unit, patches_of: Mapping[str, int]) -> list[Unit]:
    """The compilations that replace a batch. All its files are in one, since they may have inlined what has changed.

    If many patches change the batch, each patched file is a piece of its own: a patch then costs the compilation of one
    file, and the unchanged pieces serve all patches.
    """
    if sum(patches_of.get(path, 0) for path in unit.sources) < _PATCHES_TO_SPLIT:
        return [unit]
    groups: list[tuple[str, ...]] = [(path,) for path in unit.sources if path in patches_of]
    groups.append(tuple(path for path in unit.sources if path not in patches_of))
    return [dataclasses.replace(unit, sources=group) for group in groups if group]


@dataclasses.dataclass
class Trial:
    """What became of one mutant."""

    name: str
    fields: dict[str, str]
    verdict: str = ""
    why: str = ""
    seeds: int = 0
    cpu_s: float = 0.0

    def line(self) -> str:
        return f"{self.name:<38} {self.verdict:<14} {self.seeds:>5} seeds {self.cpu_s:>7.1f} CPU-s  {self.why}"

    def row(self) -> str:
        return (f"| {self.name} | {self.fields.get('what', '')} | {self.verdict} | {self.why} | {self.seeds} "
                f"| {self.cpu_s:.1f} |")


def write_table(path: str, trials: Sequence[Trial]) -> None:
    lines = ["| mutant | what is wrong | verdict | caught by | seeds | CPU-seconds |", "|---|---|---|---|---:|---:|"]
    lines += [trial.row() for trial in sorted(trials, key=lambda trial: trial.name)]
    pathlib.Path(path).write_text("\n".join(lines) + "\n", encoding="utf-8")


@dataclasses.dataclass(frozen=True)
class Rules:
    """How long a mutant may live, and where."""

    seeds: int
    default_mix: bool = False
    cpu_s: float | None = None  # only in the default mix


class Bench:
    def __init__(self, build: Build, patches: Sequence[pathlib.Path], rules: Rules) -> None:
        self._build, self._rules = build, rules
        self._patches_of = collections.Counter(path for patch in patches for path in paths_of(patch))

    def fails_clean(self, plan: str) -> bool:
        return self._run_plan(self._build.program, plan, 0)[0]["outcome"] == "fail"

    def try_mutant(self, patch: pathlib.Path) -> Trial:
        trial = Trial(patch.stem, header(patch))
        missing = {"what", "checker"} - trial.fields.keys()
        if self._rules.default_mix and not missing:
            trial.fields = {"what": trial.fields["what"], "checker": "any"}
        with tempfile.TemporaryDirectory(dir=self._build.scratch) as folder:
            try:
                if missing:
                    raise Failure("NO HEADER", f"wants # {', # '.join(sorted(missing))}")
                report = self._hunt(trial, self._plant(patch, pathlib.Path(folder) / "drumlin-sim"))
            except Failure as failure:
                trial.verdict, trial.why = failure.verdict, failure.why
                return trial
        if report is None:
            trial.verdict = "SURVIVES"
        elif {"any", report["class"].split("/")[-1], report["class"]} & set(trial.fields["checker"].split()):
            trial.verdict, trial.why = "dies", report["class"]
        else:
            trial.verdict = "DIES OTHERWISE"
            trial.why = f"{report['class']}, not {trial.fields['checker']}: {report.get('detail', '')}"
        return trial

    def _plant(self, patch: pathlib.Path, program: pathlib.Path) -> pathlib.Path:
        changed = patched(self._build.root, patch)
        units = list(dict.fromkeys(unit for path in changed for unit in self._build.units_of(path)))
        if not any(path.endswith(".h") for path in changed):
            units = [piece for unit in units for piece in pieces(unit, self._patches_of)]
        return self._build.link([self._build.compile(unit, changed) for unit in units], program)

    def _hunt(self, trial: Trial, program: pathlib.Path) -> dict[str, Any] | None:
        """The report of the run that failed first, if one did."""
        root = self._build.root
        if "test" in trial.fields:
            code, out, trial.cpu_s = measured([program, f"--gtest_filter={trial.fields['checker']}.*"])
            # A planted bug may also end the test by a failed check.
            return {"class": trial.fields["checker"]} if code != 0 and "[ RUN " in out else None
        if "plan" in trial.fields:
            return self._hunt_by_plan(trial, program)
        if self._rules.cpu_s is not None:
            return self._hunt_for(trial, program, self._rules.cpu_s)
        budget = int(trial.fields.get("budget", self._rules.seeds))
        command: list[str | pathlib.Path] = [program, "swarm", "--seeds", f"1..{budget}", "--jobs", "1",
                                             "--stop-at-failure", "--out", program.parent]
        if "scenario" in trial.fields:
            command += ["--scenario", root / trial.fields["scenario"]]
        _, out, trial.cpu_s = measured(command)
        lines = [json.loads(line) for line in out.splitlines()]
        trial.seeds = lines[-1]["runs"]
        return next((line for line in lines[:-1] if line["outcome"] == "fail"), None)

    def _run_plan(self, program: pathlib.Path, plan: str, variation: int) -> tuple[dict[str, Any], float]:
        """The report and the CPU seconds. Variation 0 is the plan itself."""
        _, out, cpu_s = measured([program, "run", "--plan", self._build.root / plan,
                                  *(["--vary", str(variation)] if variation else [])])
        if not out.strip():
            raise Failure("PLAN DOES NOT RUN", f"no report; for the cause, run: drumlin-sim run --plan {plan}")
        return json.loads(out.splitlines()[-1]), cpu_s

    def _hunt_by_plan(self, trial: Trial, program: pathlib.Path) -> dict[str, Any] | None:
        """Any change of the product shifts a plan's timing, so the plan's variations get their turn too."""
        plan = trial.fields["plan"]
        for variation in range(int(trial.fields.get("budget", min(_RUNS_OF_A_PLAN, self._rules.seeds)))):
            report, cpu_s = self._run_plan(program, plan, variation)
            trial.seeds += 1
            trial.cpu_s += cpu_s
            if report["outcome"] != "fail":
                continue
            if variation > 0 and self._run_plan(self._build.program, plan, variation)[0]["outcome"] == "fail":
                raise Failure("CLEAN RUN FAILS", report["replay"])
            return report
        return None

    def _hunt_for(self, trial: Trial, program: pathlib.Path, budget_s: float) -> dict[str, Any] | None:
        while trial.cpu_s < budget_s and trial.seeds < self._rules.seeds:
            trial.seeds += 1
            run = run_seed(program, trial.seeds, _CPU_LIMIT_S)
            trial.cpu_s += run.cpu_s
            if run.outcome == "fail" and trial.cpu_s <= budget_s:
                return {"class": run.failure, "detail": run.detail}
        return None

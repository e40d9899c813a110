"""Measures after how many CPU seconds the default mix finds patches.

As with generated mutants (mutant_score.py), a patch runs only the seeds that enter one of its blocks.
"""

from __future__ import annotations

import hashlib
import pathlib
import tempfile
from collections.abc import Iterator, Sequence

import mutant_runs
import mutant_score
from mutant_build import Failure
from mutant_patches import Planter, Program, header, paths_of
from mutant_runs import Run
from mutant_sites import Site
from mutant_trials import Trial

_CLEAN_CPU_LIMIT_S = 300
_ROUNDS = 6  # the clean pass grows in steps, and ends when all patches have died


class PatchedSimulator:
    """A mutant_score.Simulator whose sites are patches."""

    def __init__(self, planter: Planter, patches: Sequence[pathlib.Path]) -> None:
        self._planter = planter
        self._programs: dict[Site, Program] = {}
        self.sites = [Site(patch.stem, paths_of(patch)[0], "patch", 0, 0, "") for patch in patches]
        self.unbuildable: set[Site] = set()
        digest = hashlib.sha256(planter.shared.program.read_bytes())
        for site, patch in zip(self.sites, patches, strict=True):
            digest.update(patch.read_bytes())
            try:
                self._programs[site] = planter.plant(patch, pathlib.Path(tempfile.mkdtemp(dir=planter.build.scratch)))
            except Failure:
                self.unbuildable.add(site)
        self.identity = digest.hexdigest()[:16]

    def run_clean(self, seed: int) -> tuple[Run, list[str], list[str]]:
        run, marks = mutant_runs.run_marked(self._planter.shared.program, seed, _CLEAN_CPU_LIMIT_S)
        # A patch with a program of its own leaves no marks, so any seed may differ.
        reached = [site.name for site, program in self._programs.items()
                   if program.slot == 0 or marks[2 * program.slot]]
        return run, reached, reached

    def run_original(self, seed: int) -> Run:
        return mutant_runs.run_seed(self._planter.build.program, seed, _CLEAN_CPU_LIMIT_S)

    def run_mutant(self, site: Site, seed: int, cpu_limit_s: int) -> Run:
        program = self._programs[site]
        return mutant_runs.run_seed(program.path, seed, cpu_limit_s, program.environment())


def measure(planter: Planter, patches: Sequence[pathlib.Path], budget_s: float, jobs: int) -> Iterator[Trial]:
    """Survivors come last."""
    simulator = PatchedSimulator(planter, patches)
    journal = mutant_score.Journal(planter.build.scratch / "results.jsonl", simulator.identity)
    alive = dict(zip(simulator.sites, patches, strict=True))
    for step in range(1, _ROUNDS + 1):
        so_far_s = budget_s * step / _ROUNDS
        seeds = mutant_score.clean_pass(simulator, journal, so_far_s, jobs) if alive else []
        for site, found in mutant_score.try_all(simulator, journal, list(alive), seeds, so_far_s, jobs):
            if found.verdict != mutant_score.SURVIVES or step == _ROUNDS:
                result = mutant_score.judged(found, budget_s, {})
                yield Trial(site.name, header(alive.pop(site)), result.verdict, result.why, result.seeds, result.cpu_s)

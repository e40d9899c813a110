"""Tries generated mutants in the default mix, and computes the score.

A clean pass runs seeds 1, 2, ... without a mutant, for the CPU time that a mutant may live. A mutant then runs only
those seeds in which it would have acted differently: the others would be the same runs, and count with their clean CPU
time.
"""

from __future__ import annotations

import collections
import concurrent.futures
import dataclasses
import json
import math
import pathlib
import threading
from collections.abc import Iterator, Mapping, Sequence
from typing import Any, Protocol

from mutant_build import Failure
from mutant_runs import Run
from mutant_sites import Site

DIES, SURVIVES, EQUIVALENT, UNBUILDABLE = "dies", "SURVIVES", "equivalent", "DOES NOT BUILD"
_LABELLERS = ("model", "person")
_SEEDS_AHEAD = 4


class Simulator(Protocol):
    """See mutant_schemata.Schemata."""

    identity: str
    unbuildable: set[Site]

    def run_clean(self, seed: int) -> tuple[Run, list[str], list[str]]: ...
    def run_original(self, seed: int) -> Run: ...
    def run_mutant(self, site: Site, seed: int, cpu_limit_s: int) -> Run: ...


@dataclasses.dataclass(frozen=True)
class CleanSeed:
    seed: int
    cpu_s: float
    trace_hash: str
    reached: frozenset[str]
    differed: frozenset[str]


@dataclasses.dataclass(frozen=True)
class Result:
    """What seeds 1 to `seeds` did to a mutant."""

    mutant: str
    verdict: str = SURVIVES
    why: str = "never reached"
    detail: str = ""
    seeds: int = 0
    cpu_s: float = 0.0
    reached: int = 0  # seeds that reached the site
    runs: int = 0  # seeds in which the mutant acted differently
    other_traces: int = 0  # seeds with other events than without the mutant


class Journal:
    """Results as JSON lines, written as they come. Those of the same simulator are used again."""

    def __init__(self, path: pathlib.Path, identity: str) -> None:
        self._path, self._identity = path, identity
        self._lock = threading.Lock()
        self.clean: dict[int, CleanSeed] = {}
        self.results: dict[str, Result] = {}
        path.parent.mkdir(parents=True, exist_ok=True)
        path.touch()
        with path.open("r+b") as file:
            whole = 0
            for line in file:
                if line.startswith(b'{"simulator"') and not line.endswith(b"\n"):  # its writer was interrupted
                    file.truncate(whole)
                    break
                whole += len(line)
                self._load(line)

    def _load(self, line: bytes) -> None:
        try:
            fields: dict[str, Any] = json.loads(line)
            if fields.pop("simulator") != self._identity:
                return
        except (ValueError, KeyError, TypeError, AttributeError) as error:
            raise Failure("BAD RESULTS", f"{self._path} has a line that is no result") from error
        if "mutant" in fields:
            self.results[fields["mutant"]] = Result(**fields)
        else:
            fields.update(reached=frozenset(fields["reached"]), differed=frozenset(fields["differed"]))
            self.clean[fields["seed"]] = CleanSeed(**fields)

    def add(self, record: CleanSeed | Result) -> None:
        line = json.dumps({"simulator": self._identity, **vars(record)}, default=sorted) + "\n"
        with self._lock, self._path.open("a", encoding="utf-8") as file:
            file.write(line)
            self._load(line.encode())


def _clean_seed(simulator: Simulator, seed: int) -> CleanSeed:
    run, reached, differed = simulator.run_clean(seed)
    if run.outcome == "fail":
        raise Failure("CLEAN RUN FAILS", f"seed {seed} without a mutant: {run.failure}: {run.detail}")
    if seed == 1 and run.trace_hash != simulator.run_original(seed).trace_hash:
        raise Failure("CLEAN RUN DIFFERS", "seed 1 has another trace_hash with the switches than without")
    return CleanSeed(seed, round(run.cpu_s, 3), run.trace_hash, frozenset(reached), frozenset(differed))


def clean_pass(simulator: Simulator, journal: Journal, budget_s: float, jobs: int = 1) -> list[CleanSeed]:
    """Each further job runs a few seeds ahead."""
    seeds: list[CleanSeed] = []
    running: dict[int, concurrent.futures.Future[CleanSeed]] = {}
    with concurrent.futures.ThreadPoolExecutor(jobs) as pool:
        try:
            while sum(clean.cpu_s for clean in seeds) < budget_s:
                seed = len(seeds) + 1
                if seed not in journal.clean:
                    for later in range(seed, seed + 1 + _SEEDS_AHEAD * (jobs - 1)):
                        if later not in running:
                            running[later] = pool.submit(_clean_seed, simulator, later)
                    journal.add(running[seed].result())
                seeds.append(journal.clean[seed])
        finally:
            pool.shutdown(cancel_futures=True)
    return seeds


def _why_it_survives(result: Result) -> str:
    if result.other_traces > 0:
        return f"changed the events of {result.other_traces} seeds"
    if result.runs > 0:
        return "changed no event"
    return "never changed a decision" if result.reached > 0 else "never reached"


def hunt(simulator: Simulator, site: Site, seeds: Sequence[CleanSeed], budget_s: float, result: Result) -> Result:
    """Continues after the seeds that `result` already covers."""
    for clean in seeds[result.seeds:]:
        if result.verdict != SURVIVES or result.cpu_s >= budget_s:
            break
        result = dataclasses.replace(result, seeds=clean.seed, reached=result.reached + (site.name in clean.reached))
        cpu_s = clean.cpu_s
        if site.name in clean.differed:
            # An endless loop must cost little, but a slower run is no failure.
            run = simulator.run_mutant(site, clean.seed, math.ceil(4 * clean.cpu_s) + 2)
            cpu_s = run.cpu_s
            result = dataclasses.replace(result, runs=result.runs + 1,
                                         other_traces=result.other_traces + (run.trace_hash != clean.trace_hash))
            if run.outcome == "fail":
                result = dataclasses.replace(result, verdict=DIES, why=run.failure, detail=run.detail)
        result = dataclasses.replace(result, cpu_s=round(result.cpu_s + cpu_s, 3))
    return result if result.verdict == DIES else dataclasses.replace(result, why=_why_it_survives(result))


def read_judgements(path: pathlib.Path) -> dict[str, str]:
    """Name of an equivalent mutant -> the reason."""
    reasons = {}
    for number, line in enumerate(path.read_text(encoding="utf-8").splitlines(), 1):
        if not line.strip() or line.startswith("#"):
            continue
        words = line.split(maxsplit=2)
        if len(words) < 3 or words[1] not in _LABELLERS or words[0] in reasons:
            raise Failure("BAD JUDGEMENT", f"{path}:{number}: wants a new name, `model` or `person`, and a reason")
        reasons[words[0]] = f"{words[2]} ({words[1]}-labelled)"
    return reasons


def judged(result: Result, budget_s: float, judgements: Mapping[str, str]) -> Result:
    """A death overrules a judgement, but does not count if it comes after the budget."""
    if result.verdict == DIES and result.cpu_s > budget_s:
        return dataclasses.replace(result, verdict=SURVIVES, why=f"dies only later: {result.why}")
    if result.mutant in judgements and result.verdict == DIES:
        return dataclasses.replace(result, why=f"{result.why}, although it is judged equivalent")
    if result.mutant in judgements and result.verdict == SURVIVES:
        return dataclasses.replace(result, verdict=EQUIVALENT, why=judgements[result.mutant])
    return result


def try_all(simulator: Simulator, journal: Journal, sites: Sequence[Site], seeds: Sequence[CleanSeed],
            budget_s: float, jobs: int) -> Iterator[tuple[Site, Result]]:
    def one(site: Site) -> Result:
        if site in simulator.unbuildable:
            return Result(site.name, UNBUILDABLE, "its line does not compile with the switch")
        known = journal.results.get(site.name, Result(site.name))
        result = hunt(simulator, site, seeds, budget_s, known)
        if result != known:
            journal.add(result)
        return result

    with concurrent.futures.ThreadPoolExecutor(jobs) as pool:
        try:
            yield from zip(sites, pool.map(one, sites), strict=True)
        finally:
            pool.shutdown(cancel_futures=True)


def score(results: Sequence[Result]) -> str:
    counts = collections.Counter(result.verdict for result in results)
    relevant = len(results) - counts[EQUIVALENT]
    share = f" = {100 * counts[DIES] / relevant:.1f} %" if relevant else ""
    return f"{counts[DIES]} killed / ({len(results)} drawn - {counts[EQUIVALENT]} equivalent){share}"

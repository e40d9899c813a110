"""One simulator that contains the mutants of all sites, each behind a switch. It serves every draw."""

from __future__ import annotations

import concurrent.futures
import dataclasses
import hashlib
import json
import pathlib
import re
from collections.abc import Callable, Mapping, Sequence

import mutant_runs
import mutant_sites
from mutant_build import Build, Failure, Unit, write_atomically
from mutant_runs import Run
from mutant_sites import Site

ROOMS = ("shard", "txn", "router", "replica", "wal", "node", "membership", "drives", "placement")
_LIB = pathlib.Path(__file__).resolve().parent
_SLOTS_PER_FILE = 1024  # fixed, so that a change of one file leaves the schemata of the others in the compiler cache
_CLEAN_CPU_LIMIT_S = 300


def all_sites(build: Build, rooms: Sequence[str] = ROOMS) -> list[Site]:
    """Parses only the files that have changed since the last call."""
    rules = (_LIB / "mutant_finder.py").read_bytes() + (_LIB / "mutant_sites.py").read_bytes()

    def cache(path: str) -> pathlib.Path:
        key = hashlib.sha256(rules + path.encode() + (build.root / path).read_bytes()).hexdigest()[:16]
        return build.kept / "sites" / f"{key}.json"

    sites = []
    for room in rooms:
        for unit in build.units:
            paths = [path for path in unit.sources if path.startswith(f"src/{room}/")]
            if stale := [path for path in paths if not cache(path).exists()]:
                for path, found in _find(build, stale).items():
                    write_atomically(cache(path), json.dumps([dataclasses.asdict(site) for site in found]))
            sites += [Site(**fields) for path in paths for fields in json.loads(cache(path).read_bytes())]
    return sites


def _find(build: Build, paths: Sequence[str]) -> dict[str, list[Site]]:
    try:
        import mutant_finder  # patches need no libclang
    except ImportError as error:
        raise Failure("NO PARSER", f"{error}; tools/deps installs python3-clang-22") from error
    try:
        return mutant_finder.find(build.root, paths, build.units_of(paths[0])[0].parser_flags())
    except mutant_finder.ParseError as error:
        raise Failure("DOES NOT PARSE", str(error)) from error


def assign_slots(sites: Sequence[Site]) -> dict[Site, int]:
    paths = sorted({site.path for site in sites})
    slots = {}
    for number, path in enumerate(paths):
        own = [site for site in sites if site.path == path]
        if len(own) >= _SLOTS_PER_FILE or len(paths) * _SLOTS_PER_FILE > mutant_runs.SLOTS:
            raise Failure("DOES NOT BUILD", f"{path}: the switch has too few slots")
        slots.update({site: slot for slot, site in enumerate(own, number * _SLOTS_PER_FILE + 1)})
    return slots


def blamed(output: str, sites: Sequence[Site], texts: Mapping[str, str]) -> set[Site]:
    """The sites on the lines that the compiler's errors name."""
    places = {(path, int(line)) for path, line
              in re.findall(r"^(\S+?):(\d+):\d+: +(?:error|required from here)", output, re.MULTILINE)}

    def lines(site: Site) -> range:
        return range(texts[site.path].count("\n", 0, site.start) + 1, texts[site.path].count("\n", 0, site.end) + 2)

    return {site for site in sites if any((site.path, line) in places for line in lines(site))}


class Schemata:
    def __init__(self, build: Build, sites: Sequence[Site], jobs: int,
                 rewrite: Callable[[str, Mapping[Site, int]], str] = mutant_sites.schema) -> None:
        self._build, self._rewrite = build, rewrite
        self.slots = assign_slots(sites)
        self.unbuildable: set[Site] = set()
        paths = {site.path for site in sites}
        units = [unit for unit in build.units if paths.intersection(unit.sources)]
        with concurrent.futures.ThreadPoolExecutor(jobs) as pool:
            objects = list(pool.map(self._compile, units))
        self.program = build.link(objects, build.scratch / "drumlin-sim")
        # Results are valid for as long as this stays the same.
        self.identity = hashlib.sha256(self.program.read_bytes()).hexdigest()[:16]

    def _compile(self, unit: Unit) -> pathlib.Path:
        """A site whose schema does not compile is set aside, so that it does not stop all others."""
        texts = {path: mutant_sites.read(self._build.root / path) for path in unit.sources}
        while True:
            sites = [site for site in self.slots if site.path in texts and site not in self.unbuildable]
            changed = {path: self._rewrite(text, {site: self.slots[site] for site in sites if site.path == path})
                       for path, text in texts.items()}
            try:
                return self._build.compile(unit, changed, mutant_sites.switch())
            except Failure as failure:
                culprits = blamed(failure.output, sites, texts)
                if not culprits:
                    raise
                self.unbuildable.update(culprits)

    def run_clean(self, seed: int) -> tuple[Run, list[str], list[str]]:
        """A run without a mutant, the sites that it reached, and those whose mutant would have acted differently."""
        run, marks = mutant_runs.run_marked(self.program, seed, _CLEAN_CPU_LIMIT_S)
        return (run, [site.name for site, slot in self.slots.items() if marks[2 * slot]],
                [site.name for site, slot in self.slots.items() if marks[2 * slot + 1]])

    def run_original(self, seed: int) -> Run:
        return mutant_runs.run_seed(self._build.program, seed, _CLEAN_CPU_LIMIT_S)

    def run_mutant(self, site: Site, seed: int, cpu_limit_s: int) -> Run:
        return mutant_runs.run_seed(self.program, seed, cpu_limit_s, {"DRUMLIN_MUTANT": str(self.slots[site])})

"""Plants the mutants that are written by hand: the patches in scenarios/mutants."""

from __future__ import annotations

import collections
import concurrent.futures
import dataclasses
import os
import pathlib
import shutil
import subprocess
import tempfile
import zlib
from collections.abc import Mapping, Sequence

import mutant_blocks
import mutant_sites
from mutant_build import Build, Failure, Unit

# Compiling a batch's patched files apart from the rest pays from this many patches on.
_PATCHES_TO_SPLIT = 3
_MANY_PATCHES = 100  # their runs take longer than the compilation
_SLOTS = 20_000  # the line numbers of their blocks must fit into 31 bits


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


@dataclasses.dataclass(frozen=True)
class Program:
    path: pathlib.Path
    slot: int = 0  # of the mutant that is switched on; 0: none

    def environment(self) -> dict[str, str]:
        return {"DRUMLIN_MUTANT": str(self.slot)}


class Switchboard:
    """One program with all the patches that a switch can make (mutant_blocks.py)."""

    def __init__(self, build: Build, patches: Sequence[pathlib.Path], jobs: int) -> None:
        self._build = build
        self._changes: dict[int, dict[str, mutant_blocks.FileChange]] = {}
        # A slot depends only on the name, so that a new patch leaves most schemata in the compiler cache.
        self.slots: dict[pathlib.Path, int] = {}
        for patch in patches:
            if changes := self._switchable(patch):
                slot = zlib.crc32(patch.stem.encode()) % _SLOTS + 1
                while slot in self._changes:
                    slot += 1
                self.slots[patch], self._changes[slot] = slot, changes
        self._refused: set[int] = set()
        paths = {path for changes in self._changes.values() for path in changes}
        with concurrent.futures.ThreadPoolExecutor(jobs) as pool:
            objects = list(pool.map(self._compile, [unit for unit in build.units if paths & set(unit.sources)]))
        self.slots = {patch: slot for patch, slot in self.slots.items() if slot not in self._refused}
        self.program = build.link(objects, build.scratch / f"switched-{build.program.name}")

    def _switchable(self, patch: pathlib.Path) -> dict[str, mutant_blocks.FileChange]:
        try:
            texts = patched(self._build.root, patch)
        except Failure:
            return {}  # it is reported when it is planted alone
        changes = {}
        for path, text in texts.items():
            change = mutant_blocks.change_of(mutant_sites.read(self._build.root / path), text)
            if change is None or path.endswith(".h"):
                return {}
            changes[path] = change
        return changes

    def _compile(self, unit: Unit) -> pathlib.Path:
        """A patch that does not compile behind the switch is left out, so that it does not stop all others."""
        while True:
            by_path: dict[str, dict[int, mutant_blocks.FileChange]] = collections.defaultdict(dict)
            for slot in self._changes.keys() - self._refused:
                for path in self._changes[slot].keys() & set(unit.sources):
                    by_path[path][slot] = self._changes[slot][path]
            schemata = {path: mutant_blocks.schema(mutant_sites.read(self._build.root / path), changes)
                        for path, changes in by_path.items()}
            try:
                return self._build.compile(unit, schemata, mutant_sites.switch(), len(self._changes) > _MANY_PATCHES)
            except Failure as failure:
                present = {slot for changes in by_path.values() for slot in changes}
                if not present:
                    raise
                self._refused |= mutant_blocks.blamed(failure.output) & present or present


class Planter:
    """Gives each patch a program: the shared one, or else one of its own."""

    def __init__(self, build: Build, patches: Sequence[pathlib.Path], jobs: int) -> None:
        self.build = build
        self.shared = Switchboard(build, patches, jobs)
        self._patches_of = collections.Counter(path for patch in patches if patch not in self.shared.slots
                                               for path in paths_of(patch))

    def plant(self, patch: pathlib.Path, folder: pathlib.Path) -> Program:
        if patch in self.shared.slots:
            return Program(self.shared.program, self.shared.slots[patch])
        changed = patched(self.build.root, patch)
        units = list(dict.fromkeys(unit for path in changed for unit in self.build.units_of(path)))
        if not any(path.endswith(".h") for path in changed):
            units = [piece for unit in units for piece in pieces(unit, self._patches_of)]
        return Program(self.build.link([self.build.compile(unit, changed) for unit in units], folder / "mutant"))

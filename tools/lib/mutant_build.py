"""Links copies of drumlin-sim, or of a test program, in which some sources differ.

Changed sources are compiled by the build's own commands, with its precompiled header and its compiler cache. Their
objects precede the libraries, so the linker takes no object that they replace.
"""

from __future__ import annotations

import collections
import dataclasses
import hashlib
import json
import os
import pathlib
import shlex
import subprocess
import threading
from collections.abc import Mapping, Sequence

SIMULATOR = "drumlin-sim"


class Failure(Exception):
    """Why a mutant could not be tried: a verdict, and a line that explains it."""

    def __init__(self, verdict: str, why: str, output: str = "") -> None:
        super().__init__(f"{verdict}: {why}")
        self.verdict, self.why, self.output = verdict, why, output


@dataclasses.dataclass(frozen=True)
class Unit:
    """One compilation: a file, or a batch of files (cmake/Batches.cmake)."""

    command: tuple[str, ...]
    sources: tuple[str, ...]  # from the top of the tree

    def parser_flags(self) -> list[str]:
        pairs = zip(("", *self.command), self.command, strict=False)
        return [word for before, word in pairs
                if word.startswith(("-D", "-I", "-isystem", "-std=", "-march=")) or before == "-isystem"]


def _with_value(command: Sequence[str], values: Mapping[str, pathlib.Path]) -> list[str]:
    """The command with other values for these flags."""
    return [str(values.get(before, word)) for before, word in zip(("", *command), command, strict=False)]


def write_atomically(path: pathlib.Path, text: str) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    draft = path.with_name(f"{path.name}.{os.getpid()}.{threading.get_ident()}")
    draft.write_text(text, encoding="latin-1")
    draft.replace(path)


class Build:
    """A finished build of `target` in `folder`. Objects and programs go to `scratch`.

    Unless `timed`, changed code is optimized less: it compiles sooner, but its CPU time is not that of the build.
    """

    def __init__(self, root: pathlib.Path, folder: pathlib.Path, scratch: pathlib.Path, timed: bool,
                 target: str = SIMULATOR) -> None:
        self.root, self.folder, self.scratch = root, folder, scratch
        self._timed = timed
        program = f"bin/{target}"
        self.program = folder / program
        self.kept = folder / "mutants"  # what later runs use again
        listed = subprocess.run(["ninja", "-t", "commands", target], cwd=folder, capture_output=True, text=True,
                                check=True)
        commands = [shlex.split(line) for line in listed.stdout.splitlines()]
        self.units = [Unit(tuple(words), self._sources(folder / words[-1])) for words in commands
                      if words[-2:-1] == ["-c"] and words[-1].endswith(".cpp")]
        # The simulator links its own copies of the files that have switches for rules (cmake/Rooms.cmake).
        copies = [unit for unit in self.units if "-DDRUMLIN_RULE_SWITCHES" in unit.command]
        copied = {unit.sources for unit in copies}
        self.units = [unit for unit in self.units if unit in copies or unit.sources not in copied]
        self._link = [word for word in next(words for words in reversed(commands) if program in words)
                      if word not in (":", "&&")]
        self._locks: dict[str, threading.Lock] = collections.defaultdict(threading.Lock)

    def _sources(self, file: pathlib.Path) -> tuple[str, ...]:
        if file.parent.name != "batches":
            return (os.path.relpath(file, self.root),)
        lines = file.read_text(encoding="utf-8").splitlines()
        return tuple(line.split('"')[1] for line in lines if line.startswith("#include"))

    def units_of(self, path: str) -> list[Unit]:
        """What must be compiled again if the file changes. Of a header: its room, as others only call."""
        if not path.endswith(".h"):
            return [unit for unit in self.units if path in unit.sources]
        room = "/".join(path.split("/")[:3 if path.startswith(("src/bodies/", "src/kv/")) else 2]) + "/"
        return [unit for unit in self.units if any(source.startswith(room) for source in unit.sources)]

    def compile(self, unit: Unit, changed: Mapping[str, str], prelude: str = "", busy: bool = False) -> pathlib.Path:
        """`changed`: path -> the text that replaces the file. Equal requests are compiled once.

        `busy`: the code will run for longer than it compiles, so it is fully optimized.
        """
        changed = {path: text for path, text in changed.items() if path in unit.sources or path.endswith(".h")}
        key = hashlib.sha256(json.dumps([unit.sources, changed, prelude], sort_keys=True).encode()).hexdigest()[:16]
        # The compiler cache recognises a source only at the same path.
        folder, target = self.kept / "sources" / key, self.scratch / f"{key}.o"
        with self._locks[key]:
            if target.exists():
                return target
            for path, text in changed.items():
                write_atomically(folder / path, f'#line 1 "{path}"\n{text}')
            includes = "".join(f'#include "{path}"\n' for path in unit.sources)
            write_atomically(folder / "unit.cpp", prelude + includes)
            words = _with_value(unit.command, {"-o": target, "-MF": target.with_suffix(".d"),
                                               "-c": folder / "unit.cpp"})
            words.insert(next(i for i, word in enumerate(words) if word.startswith("-I")), f"-I{folder / 'src'}")
            self._run([*words, "-w", *([] if self._timed or busy else ["-O1", "-g0"])])
        return target

    def link(self, objects: Sequence[pathlib.Path], target: pathlib.Path) -> pathlib.Path:
        words = _with_value(self._link, {"-o": target})
        first = next(i for i, word in enumerate(words) if word.endswith(".o"))
        # The linker may also take the replaced object from its archive. The first definition wins.
        self._run([*words[:first], *map(str, objects), *words[first:], "-Wl,--strip-debug,--allow-multiple-definition"])
        return target

    def _run(self, command: Sequence[str]) -> None:
        done = subprocess.run(command, cwd=self.folder, capture_output=True, text=True, check=False)
        if done.returncode != 0:
            errors = [line for line in done.stderr.splitlines() if "error" in line]
            raise Failure("DOES NOT BUILD", " ".join(errors[:1]), done.stderr)

"""Mutation sites: their names, the draw, one mutant as a patch, and all mutants of a file as one schema.

A schema is the source with every mutant behind a run-time switch (mutant_switch.h). Texts are decoded as Latin-1, so
that the parser's byte offsets index them.
"""

from __future__ import annotations

import dataclasses
import difflib
import hashlib
import pathlib
from collections.abc import Iterable, Mapping

# Kind of site -> operator. Of two sites with the same extent, the earlier kind encloses the later one in a schema.
OPERATORS = {"statement": "drop", "condition": "negate", "comparison": "bound", "one": "bound", "sync": "sync"}
# Comparison -> its mutant, and the function of mutant_switch.h that chooses between both.
COMPARISONS = {"<": ("<=", "less"), "<=": ("<", "less_equal"), ">": (">=", "greater"), ">=": (">", "greater_equal")}


@dataclasses.dataclass(frozen=True)
class Site:
    """The mutant has `replacement` in place of text[start:end]."""

    name: str
    path: str
    kind: str
    start: int
    end: int
    replacement: str
    sign: int = 0  # of a comparison: the offset of its operator

    @property
    def operator(self) -> str:
        return OPERATORS[self.kind]


def read(path: pathlib.Path) -> str:
    return path.read_text(encoding="latin-1")


def switch() -> str:
    """What precedes a schema."""
    return read(pathlib.Path(__file__).with_name("mutant_switch.h")).replace("#pragma once\n", "")


def one_line(text: str) -> str:
    return " ".join(text.split())


def name_of(path: str, function: str, kind: str, identity: Iterable[str]) -> str:
    """`identity`: texts that tell this site from the others of the function. White space does not count."""
    digest = hashlib.sha256("\0".join("".join(part.split()) for part in [kind, *identity]).encode()).hexdigest()
    return f"{path.removeprefix('src/')}:{function.replace(' ', '_')}:{OPERATORS[kind]}:{digest[:8]}"


def draw(sites: Iterable[Site], count: int, seed: int) -> list[Site]:
    """A uniform sample. A site's rank depends only on its name, so a draw changes little when the code does."""
    return sorted(sites, key=lambda site: hashlib.sha256(f"{seed} {site.name}".encode()).digest())[:count]


def describe(site: Site, text: str) -> str:
    line = text.count("\n", 0, site.start) + 1
    return f"line {line}: `{one_line(text[site.start:site.end])}` becomes `{one_line(site.replacement)}`"


def patch(site: Site, text: str) -> str:
    """In the format of scenarios/mutants."""
    changed = text[:site.start] + site.replacement + text[site.end:]
    lines = difflib.unified_diff(text.splitlines(keepends=True), changed.splitlines(keepends=True),
                                 f"a/{site.path}", f"b/{site.path}")
    return f"# what: {site.name}\n# checker: any\n{''.join(lines)}"


def sign_of(site: Site, text: str) -> str:
    return text[site.sign:site.sign + (2 if text[site.sign + 1] == "=" else 1)]


def _wrapping(site: Site, slot: int, text: str) -> tuple[str, str]:
    """What a schema has before and after the site's text."""
    active = f"::mutant::active({slot})"
    if site.kind == "statement":
        return f"{{ if (!{active}) {{ ", " } }"
    if site.kind == "condition":
        return f"({active} != static_cast<bool>(", "))"
    if site.kind == "comparison":
        return f" ::mutant::{COMPARISONS[sign_of(site, text)][1]}({slot}, ", ")"
    return f"({active} ? {one_line(site.replacement)} : ", ")"


def wrapped(text: str, wrappings: Mapping[Site, tuple[str, str]]) -> str:
    """The text with something before and after each site. The operator of a comparison becomes a comma."""
    kinds = list(OPERATORS)
    outer_first = sorted(wrappings, key=lambda site: (site.start, -site.end, kinds.index(site.kind)))
    edits: list[tuple[int, int, int, str]] = []  # offset, order at that offset, characters removed, text inserted
    for depth, site in enumerate(outer_first, 1):
        before, after = wrappings[site]
        edits += [(site.start, depth, 0, before), (site.end, -depth, 0, after)]
        if site.kind == "comparison":
            edits.append((site.sign, 0, len(sign_of(site, text)), ","))
    parts, done = [], 0
    for offset, _, removed, inserted in sorted(edits):
        parts += [text[done:offset], inserted]
        done = offset + removed
    return "".join(parts) + text[done:]


def schema(text: str, slots: Mapping[Site, int]) -> str:
    """Every line keeps its number, and every operand is still evaluated once."""
    return wrapped(text, {site: _wrapping(site, slot, text) for site, slot in slots.items()})

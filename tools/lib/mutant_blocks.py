"""Turns patches into a schema: the source with each patch's version of a block behind a run-time switch.

    { original }   becomes   { if (::mutant::active(SLOT)) { patched } else { original } }

The block is the innermost one that has the change. A patch that also changes a declaration, a constant or a header has
no such block. Blocks are recognised by the project's formatting, and the compiler has the last word (see `blamed`).
"""

from __future__ import annotations

import dataclasses
import re
from collections.abc import Mapping, Sequence

import cxx

# In a schema, the lines of a patched block count from its slot times this, so that errors name the patch.
_LINES_PER_SLOT = 100_000
_INCLUDE = re.compile(r"^#include .*$", re.MULTILINE)
_BEFORE_STATEMENTS = re.compile(r"(?:[)\]}:]|\b(?:else|do|try|const|noexcept|override|mutable)|\) -> [^;{}()=]+) $")
_END_OF_STATEMENT = re.compile(r"[;}] *\n")
_SWITCH = re.compile(r"\bswitch \(")
_CONSTANT = re.compile(r"(?<!if )\bconst(?:expr|eval)\b")


@dataclasses.dataclass(frozen=True)
class Replacement:
    """The patch has `text` between the braces at the offsets `opening` and `closing` of the original."""

    opening: int
    closing: int
    text: str


@dataclasses.dataclass(frozen=True)
class FileChange:
    replacements: tuple[Replacement, ...]
    includes: tuple[str, ...]  # lines that only the patched file has


@dataclasses.dataclass(frozen=True)
class _Block:
    """The text between two braces, or a whole file."""

    text: str
    code: str  # the same without comments and strings
    start: int
    end: int
    head: str = ""  # the code since the previous statement

    def content(self) -> str:
        return self.text[self.start:self.end]

    def children(self) -> list[_Block]:
        found, depth, opening = [], 0, 0
        for brace in re.compile("[{}]").finditer(self.code, self.start, self.end):
            depth += 1 if brace[0] == "{" else -1
            if brace[0] == "{" and depth == 1:
                opening = brace.start()
            elif depth == 0:
                head = _END_OF_STATEMENT.split(self.code[self.start:opening])[-1]
                found.append(_Block(self.text, self.code, opening + 1, brace.start(), head))
        return found

    def between(self, children: Sequence[_Block]) -> list[str]:
        starts, ends = [self.start, *(child.end for child in children)], [*(c.start for c in children), self.end]
        return [_INCLUDE.sub("", self.text[start:end]).strip() for start, end in zip(starts, ends, strict=True)]


def _whole(text: str) -> _Block:
    return _Block(text, cxx.mask(text), 0, len(text))


def _replacements(original: _Block, patched: _Block) -> list[Replacement] | None:
    if original.content() == patched.content():
        return []
    if _CONSTANT.search(original.head):
        return None
    ours, theirs = original.children(), patched.children()
    if original.between(ours) == patched.between(theirs):
        inner = [_replacements(one, other) for one, other in zip(ours, theirs, strict=True)]
        if None not in inner:
            return [replacement for some in inner for replacement in some or ()]
    if _BEFORE_STATEMENTS.search(original.head) and not _SWITCH.search(original.head):
        return [Replacement(original.start - 1, original.end, patched.content())]
    return None


def change_of(original: str, patched: str) -> FileChange | None:
    """None if a switch cannot make the change."""
    found = _replacements(_whole(original), _whole(patched))
    if not found:
        return None
    return FileChange(tuple(found), tuple(line for line in _INCLUDE.findall(patched) if line not in original))


def schema(text: str, changes: Mapping[int, FileChange]) -> str:
    """`changes`: by slot. The original's lines keep their numbers."""
    insertions = []
    for slot, change in changes.items():
        for one in change.replacements:
            line = cxx.line_of(text, one.opening)
            insertions += [(one.opening + 1, f" if (::mutant::active({slot})) {{\n#line {slot * _LINES_PER_SLOT}\n"
                                             f"{one.text}\n#line {line}\n}} else {{"), (one.closing, "}")]
    parts, done = [], 0
    # In an empty block both insertions have one offset, and the openings must come first.
    for offset, inserted in sorted(insertions):
        parts += [text[done:offset], inserted]
        done = offset
    includes = sorted({line for change in changes.values() for line in change.includes})
    return "".join(f"{line}\n" for line in includes) + "#line 1\n" + "".join(parts) + text[done:]


def blamed(output: str) -> set[int]:
    """The slots whose blocks the compiler's errors name."""
    lines = re.findall(r"^\S+?:(\d+):(?:\d+:)? +(?:error|required from here)", output, re.MULTILINE)
    return {int(line) // _LINES_PER_SLOT for line in lines} - {0}

#!/usr/bin/env python3
"""Small things that no compiler refuses and every reader meets.

    tools/tidy.py [ROOT]     exit 0: clean; 1: findings, one a line

Files over 700 lines, functions over 100, Python lines over 120 columns (clang-format counts those of
C++), markers of unfinished work, tabs, trailing blanks, a missing newline at the end, a header without
#pragma once, a script that cannot be executed, a file over 1 MiB, two classes of one name in a namespace (the
linker keeps one function of both, and no compiler says so). Also: more than 30 source files in a folder of src, code
that compares the message of a Status, a constant that hides one of its room's headers, and in C++ files newer than
the preview release, comments over 100 columns and names such as kMost or kPatience.
"""

import collections
import os
import re
import sys
from collections.abc import Iterator

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "lib"))
import cxx  # noqa: E402
import history  # noqa: E402

FILE_LINES = 700
FUNCTION_LINES = 100
COLUMNS = 120
BYTES = 1 << 20
COMMENT_COLUMNS = 100
FOLDER_FILES = 30

# Spelt apart, so that this file passes itself.
UNFINISHED = re.compile(r"\b(?:TO" r"DO|FIX" r"ME|XX" r"X|HA" r"CK)\b|not implemented" r" yet", re.IGNORECASE)
TEXT = (".h", ".inc", ".cpp", ".py", ".sh", ".txt", ".cmake", ".capnp", ".md", ".toml", ".json", ".scenario")


def lines_findings(path, text):
    lines = text.split("\n")
    source = path.endswith(cxx.SUFFIXES + (".py",))
    if text and not text.endswith("\n"):
        yield len(lines), "no newline at the end of the file"
    if source and len(lines) > FILE_LINES:
        yield 1, f"{len(lines)} lines; a file is one idea, at most {FILE_LINES}"
    for number, line in enumerate(lines, 1):
        if line != line.rstrip() and not (path.endswith(".md") and line.endswith("  ")):
            yield number, "blanks at the end of the line"
        if "\t" in line and not path.startswith("tests/"):
            yield number, "a tab"
        if UNFINISHED.search(line):
            yield number, "marks unfinished work: finish it, or file an issue"
        if path.endswith(".py") and len(line) > COLUMNS:
            yield number, f"{len(line)} columns"


_INSIDE = re.compile(r"\s*(?:\}|if\b|for\b|while\b|switch\b|else\b|do\b|catch\b|namespace\b|class\b|struct\b|enum\b)")


def function_findings(text):
    """Relies on clang-format: a function ends with the `}` in the column where it begins."""
    lines = cxx.mask(text).split("\n")

    def indent(line):
        return len(line) - len(line.lstrip())

    end = 0
    for number, line in enumerate(lines):
        if number < end or not line.endswith("{") or ")" not in line:
            continue
        start = number
        while start > 0 and indent(lines[start]) > 0 and (
                lines[start - 1].rstrip().endswith((",", "(")) or lines[start].lstrip().startswith(":")):
            start -= 1
        if _INSIDE.match(lines[start]):
            continue
        close = " " * indent(lines[start]) + "}"
        end = next((n for n in range(number + 1, len(lines)) if lines[n].startswith(close)), number)
        if end - start + 1 > FUNCTION_LINES:
            yield start + 1, f"a function of {end - start + 1} lines, at most {FUNCTION_LINES}"


_NAMESPACE = re.compile(r"(?:namespace (?P<name>[\w:]+)? ?\{|(?P<end>\}  // namespace)$)")
_CLASS = re.compile(r"(?:class|struct) (\w+)(?: final)?(?: :.*)?(?: \{|$)")


def classes_in(text: str) -> set[str]:
    """With their namespaces, but for those that no other file sees."""
    found, namespace, hidden = set(), "", False
    for line in text.split("\n"):
        if scope := _NAMESPACE.match(line):
            namespace = scope["name"] or namespace
            hidden = not scope["end"] and not scope["name"]
        elif (name := _CLASS.match(line)) and namespace and not hidden:
            found.add(f"{namespace}::{name[1]}")
    return found


_COMPARED_MESSAGE = re.compile(
    r"\bmessage\(\)\s*(?:[=!]=|\.\s*(?:r?find\w*|starts_with|ends_with|compare|substr)\b)"
    r"|[=!]=\s*[\w.>()-]*\bmessage\(\)")


def message_findings(text: str) -> Iterator[tuple[int, str]]:
    if "message()" in text:
        masked = cxx.mask(text)
        for match in _COMPARED_MESSAGE.finditer(masked):
            yield cxx.line_of(masked, match.start()), "compares the text of a message: use a Reason (base/status.h)"


def comment_findings(text: str) -> Iterator[tuple[int, str]]:
    """clang-format does not break comments."""
    for number, line in enumerate(text.split("\n"), 1):
        only_url = line.lstrip().startswith("// https://") and len(line.split()) == 2
        if len(line) > COMMENT_COLUMNS and re.search(r'^[^"]*//', line) and not only_url:
            yield number, f"a comment of {len(line)} columns, at most {COMMENT_COLUMNS}"


_NAME = re.compile(r"(?<![.>:\w])(?:k(?:Most|Least)\w*|k\w*Patience|most|least|(?:seal|unseal)_(?!of\b)\w+(?=\())\b")


def name_findings(text: str) -> Iterator[tuple[int, str]]:
    """A name after `.`, `->` or `::` may be declared in an older file, so it is not judged."""
    masked = cxx.mask(text)
    for match in _NAME.finditer(masked):
        yield cxx.line_of(masked, match.start()), f"{match[0]}: use the usual word (max, min, timeout, encrypt)"


def folder_findings(paths: list[str]) -> list[str]:
    sources = collections.Counter(os.path.dirname(path) for path in paths if path.endswith(cxx.SUFFIXES))
    return [f"{folder}:1: {count} source files, at most {FOLDER_FILES}: make sub-folders"
            for folder, count in sorted(sources.items()) if folder.startswith("src/") and count > FOLDER_FILES]


def hidden_constants(root: str, paths: list[str]) -> list[str]:
    """In a batch of files, a file's own constant silently replaces a header's for the files after it."""
    of_headers: dict[tuple[str, str], str] = {}
    of_sources = []
    for path in paths:
        if not (path.startswith("src/") and path.endswith(cxx.SUFFIXES)):
            continue
        with open(os.path.join(root, path), encoding="utf-8", errors="replace") as file:
            text = file.read()
        room = path.split("/")[1]
        for match in re.finditer(r"(?m)^(?:inline )?(?:constexpr|const) [^=({;]*\b(k[A-Z]\w*) *[=\[{]", text):
            if path.endswith(".h"):
                of_headers[room, match[1]] = path
            else:
                of_sources.append((path, cxx.line_of(text, match.start()), room, match[1]))
    return [f"{path}:{line}: {name} hides the constant of {of_headers[room, name]}"
            for path, line, room, name in of_sources if (room, name) in of_headers]


def check(root, new=frozenset()):
    """`new`: the files that are newer than the preview release."""
    errors = folder_findings(cxx.files(root)) + hidden_constants(root, cxx.files(root))
    classes: dict[str, str] = {}
    for path in cxx.files(root):
        full = os.path.join(root, path)
        if os.path.getsize(full) > BYTES:
            errors.append(f"{path}:1: {os.path.getsize(full)} bytes; large files do not belong in git")
            continue
        with open(full, "rb") as f:
            raw = f.read()
        if raw.startswith(b"#!") and not os.access(full, os.X_OK):
            errors.append(f"{path}:1: starts with #! but cannot be executed")
        if not (path.endswith(TEXT) or raw.startswith(b"#!") or path.startswith(".ci/")):
            continue
        text = raw.decode("utf-8", errors="replace")
        found = list(lines_findings(path, text))
        if path.endswith(cxx.SUFFIXES):
            found += function_findings(text)
            found += message_findings(text) if path.startswith(("src/", "sim/")) else []
            found += [*comment_findings(text), *name_findings(text)] if path in new else []
            found += [(1, f"{name} is also defined in {classes[name]}") for name in classes_in(text) & classes.keys()]
            classes |= dict.fromkeys(classes_in(text), path)
        if path.endswith(".h") and not re.search(r"^#pragma once$", text, re.MULTILINE):
            found.append((1, "a header without #pragma once"))
        errors += [f"{path}:{line}: {what}" for line, what in found]
    return errors


def main(arguments):
    root = arguments[0] if arguments else cxx.repository()
    try:
        new = history.new_files(root)
    except history.NoHistory as why:
        print(f"tidy: the length of comments is not checked: {why}")
        new = set()
    errors = check(root, new)
    for error in errors:
        print(error)
    if errors:
        print(f"tidy: {len(errors)} findings")
    return 1 if errors else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))

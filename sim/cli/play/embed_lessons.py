"""Compiles the lessons into drumlin-sim: embed_lessons.py OUT.cpp OUT.d LESSON.plan ...

A lesson is a plan with a script, named NUMBER-NAME.plan. Its comments have these fields, each of which may go on in
lines that begin with "#  ":

    # title: ...
    # question: ...
    # rule: NAME            of sim/plan/rules.h
    # shards: 0 1           those that the page shows, or "none"; default: all
    # step MS: ...          what the reader sees when the script has reached this time
    # without: ...          the text of that step when the rule is switched off
    # shows: TEXT           words of an event since the step before, on which the text relies; tests look for them
    # shows without: TEXT   the same when the rule is switched off
    # code: FILE FUNCTION   a function that the step is about. It is copied, since a package has no sources
"""

import json
import re
import sys
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[3]
FIELD = re.compile(r"^# (title|question|rule|shards|step [\d.]+|without|shows|shows without|code): (.*(?:\n#  .*)*)",
                   re.MULTILINE)


def excerpt(file: str, function: str) -> dict[str, Any]:
    """The first definition of a function at the left margin, with the comment above it."""
    lines = (ROOT / file).read_text(encoding="utf-8").splitlines()
    begins = re.compile(rf"^\w.*\b{re.escape(function)}\(")
    first = next((number for number, line in enumerate(lines) if begins.match(line)), None)
    if first is None:
        raise ValueError(f"{file} does not define {function}")
    last = lines.index("}", first)
    while lines[first - 1].startswith("//"):
        first -= 1
    return {"file": file, "name": function, "line": first + 1, "text": "\n".join(lines[first:last + 1])}


def lesson_of(path: Path) -> dict[str, Any]:
    plan = path.read_text(encoding="utf-8")
    steps: list[dict[str, Any]] = []
    lesson: dict[str, Any] = {"name": path.stem.partition("-")[2], "plan": plan, "steps": steps, "shards": None}
    for name, lines in FIELD.findall(plan):
        text = re.sub(r"\n# +", " ", lines)
        if name.startswith("step "):
            steps.append({"at": float(name.split()[1]) * 1000, "text": text, "without": text, "code": [],
                          "shows": [], "shows without": []})
        elif name == "without":
            steps[-1][name] = text
        elif name.startswith("shows"):
            steps[-1][name].append(text)
        elif name == "code":
            steps[-1][name].append(excerpt(*text.split()))
        elif name == "shards":
            lesson[name] = [int(word) for word in text.split() if word != "none"]
        else:
            lesson[name] = text
    if missing := {"title", "question", "rule"} - lesson.keys():
        raise ValueError(f"it has no {' and no '.join(sorted(missing))}")
    return lesson


def main(out: str, dependencies: str, *files: str) -> None:
    rows, quoted = [], set()
    for file in sorted(files):
        try:
            lesson = lesson_of(Path(file))
        except ValueError as error:
            sys.exit(f"{file}: {error}")
        quoted |= {str(ROOT / code["file"]).replace(" ", "\\ ") for step in lesson["steps"] for code in step["code"]}
        texts = (lesson["name"], lesson["rule"], lesson["plan"], json.dumps(lesson))
        rows.append("      Lesson{" + ", ".join(f'R"~~~~({text})~~~~"' for text in texts) + "},\n")
    Path(out).write_text(
        '#include "sim/cli/play/lessons.h"\n\n#include <array>\n\nnamespace drumlin::sim {\n\n'
        "std::span<const Lesson> lessons() {\n  static constexpr std::array kLessons = {\n"
        + "".join(rows) + "  };\n  return kLessons;\n}\n\n}  // namespace drumlin::sim\n", encoding="utf-8")
    target = out.replace(" ", "\\ ")
    Path(dependencies).write_text(f"{target}: {' '.join(sorted(quoted))}\n", encoding="utf-8")


if __name__ == "__main__":
    main(*sys.argv[1:])

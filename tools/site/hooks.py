"""Hooks of mkdocs.yml, which turn pages that are written for GitHub into a site that needs nothing else.

Files outside docs/ that a page links to are copied to source/: Markdown as pages, others as plain text. A link to a
directory leads to its README.md, or becomes text. The indentation of lists is adapted to Python-Markdown.

If the simulator is built, it records its lessons into lessons.html, and a link to a lesson's plan leads there.
"""

import logging
import os
import posixpath
import re
import subprocess
import tempfile
from collections.abc import Callable
from pathlib import Path
from typing import Any

LOG = logging.getLogger("mkdocs.hooks")  # a warning fails a strict build
# Code comes first, so that what looks like a link in it is skipped.
CODE_OR_LINK = re.compile(r"`[^`\n]+`|(?P<image>!?)\[(?P<text>[^\]]*)\]\((?P<target>[^)\s]+)\)")
ITEM = re.compile(r" *(?:-|\d+\.) +(?=\S)")
LESSON = re.compile(r"scenarios/lessons/\d+-([\w-]+)\.plan")
LESSONS_PAGE = "lessons.html"
SCRATCH = tempfile.TemporaryDirectory()  # has that page until mkdocs copies it


def simulator(root: Path) -> Path | None:
    path = Path(os.environ.get("DRUMLIN_SIM_BINARY", root / "build/release/bin/drumlin-sim"))
    return path if path.is_file() else None


def site_path(path: str) -> str:
    """Where the site has a file of the repository."""
    if path.startswith("docs/"):
        return path.removeprefix("docs/")
    # A browser would download the other types, not show them.
    return f"source/{path}" if path.endswith((".md", ".png", ".svg")) else f"source/{path}.txt"


def with_links(root: Path, page: str, markdown: str, linked: Callable[[str], object]) -> str:
    """The page with its links as the site needs them. Calls `linked` with each file that the page links to."""

    def replace(found: re.Match[str]) -> str:
        if not found["target"] or re.match(r"[a-z]+:|#", found["target"]):
            return found[0]
        relative, mark, anchor = found["target"].partition("#")
        path = posixpath.normpath(posixpath.join(posixpath.dirname(page), relative))
        if (root / path / "README.md").is_file():
            path += "/README.md"
        if (root / path).is_dir():
            return found["text"] if path in found["text"] else f"{found['text']} (`{path}`)"
        if path.startswith("../") or not (root / path).is_file():
            LOG.warning("%s: the link to %s leads nowhere", page, found["target"])
            return found["text"]
        place = site_path(path)
        if (lesson := LESSON.fullmatch(path)) and simulator(root):
            place, mark, anchor = LESSONS_PAGE, "#", lesson[1]
        else:
            linked(path)
        target = posixpath.relpath(place, posixpath.dirname(site_path(page)) or ".")
        return f"{found['image']}[{found['text']}]({target}{mark}{anchor})"

    return CODE_OR_LINK.sub(replace, markdown)


def with_lists(markdown: str) -> str:
    """GitHub aligns the content of a list item with its text; Python-Markdown wants four spaces for each level."""
    lines: list[str] = []
    columns: list[int] = []  # where the text of each open item begins
    loose = False  # the last item has had a blank line
    for line in markdown.split("\n"):
        text = line.lstrip(" ")
        indent = len(line) - len(text)
        if not text:
            lines.append("")
            continue
        if ITEM.match(line) and loose and lines[-1]:
            lines.append("")  # or the item would continue the paragraph before it
        while columns and indent < columns[-1]:
            columns.pop()
        loose = not ITEM.match(line) and (loose or not lines or not lines[-1]) and bool(columns)
        extra = indent - (columns[-1] if columns else 0)
        lines.append(" " * (4 * len(columns) + extra) + text)
        if extra < 4 and (item := ITEM.match(line)):
            columns.append(item.end())
    return "\n".join(lines)


def root_of(config: Any) -> Path:
    return Path(config["docs_dir"]).parent


def record_lessons(root: Path) -> Path | None:
    """The page with the recorded lessons."""
    program = simulator(root)
    if program is None:
        LOG.info("the site has no recorded lessons, because drumlin-sim is not built")
        return None
    page = Path(SCRATCH.name, LESSONS_PAGE)
    if subprocess.run([program, "play", "--record", page], check=False).returncode:
        LOG.warning("%s could not record the lessons: build it again", program)
        return None
    return page


def on_files(files: Any, config: Any) -> Any:
    from mkdocs.structure.files import File  # here, because the tests import this module without mkdocs

    root = root_of(config)
    pages = [f"docs/{file.src_uri}" for file in files.documentation_pages()]

    def add(path: str) -> None:
        if site_path(path) in files:
            return
        file = File(site_path(path), str(root), config["site_dir"], config["use_directory_urls"])
        file.abs_src_path = str(root / path)
        files.append(file)
        if path.endswith(".md"):
            pages.append(path)

    while pages:
        page = pages.pop()
        with_links(root, page, (root / page).read_text(encoding="utf-8"), add)
    if recorded := record_lessons(root):
        lessons = File(LESSONS_PAGE, str(root), config["site_dir"], config["use_directory_urls"])
        lessons.abs_src_path = str(recorded)
        files.append(lessons)
    return files


def on_env(env: Any, files: Any, **_: Any) -> Any:
    """The theme's jQuery has another name in each release of Debian."""
    env.globals["jquery"] = next(file.src_uri for file in files if file.src_uri.startswith("js/jquery-"))
    return env


def on_page_markdown(markdown: str, page: Any, config: Any, files: Any) -> str:
    root = root_of(config)
    path = Path(page.file.abs_src_path).relative_to(root).as_posix()
    return with_lists(with_links(root, path, markdown, lambda _: None))

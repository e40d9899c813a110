#!/usr/bin/env python3
"""The pages against the tree: what they name is there, and what is there is named.

One title a page; links and paths lead somewhere; every setting, metric, flag, scenario key, fault,
checker, exit code and error is on its page, and nothing that is gone still is; the rooms of
src/README.md are those of tools/layers.toml; every page is in its index, and every mutant in its table.
"""

import glob
import os
import re
import sys
import tempfile
import tomllib
import unittest

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

# Made by a build or a run: may be named, need not be there.
MADE = ("build/", "drumlin-data")
TOP = ("src", "sim", "tests", "tools", "docs", "scenarios", "cmake", "fuzz", "bench", ".ci")
ROOT_FILES = ("README.md", "CONTRIBUTING.md", "CHANGELOG.md", "LICENSE", "CMakeLists.txt", "CMakePresets.json")
# What operators read.
GUIDES = tuple(f"docs/{name}.md" for name in (
    "OPERATING", "CONFIGURING", "SETTINGS", "API", "METRICS", "DATA", "INSTALLING", "S3", "KEY_VALUE", "USERS",
    "TENANTS", "LIMITS", "COMPATIBILITY", "MOVING", "TROUBLESHOOTING", "SCALING", "CHANGES", "BACKUP",
    "SSO", "AUDIT", "CAPACITY", "HEALTH", "KEYS", "PRODUCTION", "SITES", "REMOTES", "REPLICATION", "TIERS",
    "SETUP"))
MUTANTS = "scenarios/mutants/README.md"
SOURCE_MAP = "src/README.md"
FENCE = re.compile(r"^(?:    |```)")
LINK = re.compile(r"\[[^\]]*\]\(([^)\s]+)\)")
CODE = re.compile(r"`([^`\n]+)`")


class Tree:
    """A source tree with its pages. Every check yields findings, one a string."""

    def __init__(self, root):
        self.root = root
        rooms = os.path.join(root, "src")
        self.room_dirs = sorted(os.listdir(rooms)) if os.path.isdir(rooms) else []

    def read(self, path):
        with open(os.path.join(self.root, path), encoding="utf-8") as f:
            return f.read()

    def exists(self, path):
        full = os.path.join(self.root, path)
        return bool(glob.glob(full)) if "*" in path else os.path.exists(full)

    def pages(self):
        outside = ("README.md", "CONTRIBUTING.md", "CHANGELOG.md", "SECURITY.md", MUTANTS, SOURCE_MAP)
        found = [name for name in outside if self.exists(name)]
        for directory, _, names in sorted(os.walk(os.path.join(self.root, "docs"))):
            found += [os.path.relpath(os.path.join(directory, name), self.root)
                      for name in sorted(names) if name.endswith(".md")]
        return found

    def sources(self, *tops):
        for top in tops:
            for directory, _, names in sorted(os.walk(os.path.join(self.root, top))):
                for name in sorted(names):
                    if name.endswith((".h", ".cpp")):
                        yield os.path.relpath(os.path.join(directory, name), self.root)

    # -- pages alone

    def titles(self):
        for page in self.pages():
            lines = self.read(page).split("\n")
            titles = [line for line in lines if line.startswith("# ")]
            if len(titles) != 1 or lines[0] != titles[0]:
                yield f"{page}: {len(titles)} titles; a page has one, in its first line"

    def links(self):
        for page in self.pages():
            for target in LINK.findall(self.read(page)):
                if re.match(r"[a-z]+:", target):
                    continue
                path, _, anchor = target.partition("#")
                full = os.path.normpath(os.path.join(os.path.dirname(page), path)) if path else page
                if not self.exists(full):
                    yield f"{page}: the link to {target} leads nowhere"
                elif anchor and anchor not in self.anchors(full):
                    yield f"{page}: {target}: no such heading"

    def anchors(self, page):
        headings = re.findall(r"^#+ (.*)$", self.read(page), re.MULTILINE)
        return {re.sub(r"[^\w\- ]", "", heading.lower()).replace(" ", "-") for heading in headings}

    def indexes(self):
        for folder in ("docs", "docs/decisions", "docs/formats"):
            listed = {*LINK.findall(self.read(f"{folder}/README.md")), "README.md"}
            for page in self.pages():
                if os.path.dirname(page) == folder and os.path.basename(page) not in listed:
                    yield f"{folder}/README.md: {page} is not listed"

    def paths(self):
        for page in self.pages():
            for word in self.path_words(self.read(page)):
                if not self.exists(word):
                    yield f"{page}: {word} is not there"

    def path_words(self, text):
        words = {word for code in CODE.findall(text) for word in code.split()[:1]}
        for line in text.split("\n"):
            if FENCE.match(line):
                words |= {word for word in line.split() if word.startswith(("tools/", "tests/"))}
        for word in sorted(words):
            word = word.rstrip("/.,;:")
            if word.startswith(MADE) or "<" in word or "{" in word:
                continue
            if word in ROOT_FILES or (word.split("/")[0] in TOP and "/" in word):
                yield word
            elif "/" in word and word.split("/")[0] in self.room_dirs and word.endswith((".h", ".cpp", ".capnp")):
                yield "src/" + word

    # -- pages and what they describe

    @staticmethod
    def both_ways(page, what, there, named):
        for name in sorted(there - named):
            yield f"{page}: {what} {name} is not described"
        for name in sorted(named - there):
            yield f"{page}: there is no {what} {name}"

    @staticmethod
    def missing(page, text, what, names):
        words = {word for code in CODE.findall(text) for word in re.split(r"[\s,=]+", code)}
        for name in sorted(set(names) - words):
            yield f"{page}: {what} {name} is not described"

    def table_rows(self, page, width):
        """Cells of the page's table rows with so many columns."""
        for line in self.read(page).split("\n"):
            cells = [cell.strip() for cell in line.strip("|").split("|")]
            if line.startswith("| ") and len(cells) == width:
                yield cells

    def described(self, what, reference, there, pattern):
        """All of `there` on the page of reference, and on the other pages for operators nothing that is gone."""
        for page in GUIDES:
            if not self.exists(page):
                continue
            words = re.split(r"[\s,={]+", " ".join(CODE.findall(self.read(page))))
            named = {word for word in words if re.fullmatch(pattern, word)}
            yield from self.both_ways(page, what, there if page == reference else there & named, named)

    def settings(self):
        """Their names; tests/server compares the whole page with what the program says."""
        tables = self.read("src/node/config/settings.inc") + self.read("src/server/config/config_file.cpp")
        there = set(re.findall(r'(?:\{|SETTING\(|LIMIT\(|TIMER\()"([a-z]+\.[a-z0-9_]+)",', tables))
        sections = "|".join(sorted({name.split(".")[0] for name in there}))
        yield from self.described("setting", "docs/SETTINGS.md", there, rf"(?:{sections})\.[a-z0-9_]+")

    def daemon_flags(self):
        """Each is on one of their pages, be it in an example."""
        named = {flag for page in GUIDES for flag in re.findall(r"--[a-z-]+", self.read(page))}
        declared = "".join(self.read(path) for path in self.sources("src")
                           if path.startswith(("src/server/main.cpp", "src/server/offline/commands.cpp",
                                               "src/cli/commands/")))
        for flag in sorted(set(re.findall(r'"(--[a-z-]+)"', declared)) - named):
            yield f"{' '.join(GUIDES)}: flag {flag} is not described"

    def metrics(self):
        there = {name for path in self.sources("src")
                 for name in re.findall(r'"(drumlin_[a-z0-9_]+)"', self.read(path))}
        yield from self.described("metric", "docs/METRICS.md", there, r"drumlin_[a-z][a-z0-9_]+")

    def alerts(self):
        """The sections that alerts send their reader to."""
        rules = "packaging/monitoring/alerts.yml"
        for page, anchor in sorted(set(re.findall(r"\b(docs/[\w./-]+\.md)#([\w-]+)", self.read(rules)))):
            if not self.exists(page) or anchor not in self.anchors(page):
                yield f"{rules}: {page}#{anchor}: no such heading"

    def simulator(self):
        page = "docs/SIMULATOR.md"
        text = self.read(page) + self.read("docs/SIMULATOR-REFERENCE.md")
        plan = self.read("sim/plan/plan_text.cpp")
        for kind in ("op_names", "encoding_names", "fault_names"):
            body = re.search(rf"& {kind}\(\) \{{(.*?)return", plan, re.DOTALL).group(1)
            yield from self.missing(page, text, kind[:-6], re.findall(r'"([a-z_-]+)"', body))
        yield from self.missing(page, text, "scenario key",
                                re.findall(r'\{"([a-z_]+)", &[a-z_]+\}', plan)
                                + re.findall(r'key == "([a-z]+)"', plan))
        for path in self.sources("sim"):
            source = self.read(path)
            yield from self.missing(page, text, "checker", re.findall(r'\.evaluated\("([a-z ]+)"', source))
            yield from self.missing(page, text, "class", re.findall(r'\.(?:safety|liveness)\("([a-z]+)"', source))
            yield from self.missing(page, text, "fault family",
                                    re.findall(r'\.(?:injected|effective|both)\("([a-z_]+)"', source))
        families = re.search(r"Families counted by the runtime: ([^.]+)\.", self.read("sim/runtime/faults.h"))
        yield from self.missing(page, text, "fault family", re.findall(r"\w+", families.group(1).replace("//", "")))
        yield from self.missing(page, text, "flag", [flag for flags in re.findall(
            r'"(--[a-z,-]+)"', self.read("sim/cli/main.cpp")) for flag in flags.split(",")])
        codes = set(re.findall(r"kExit\w+ = (\d+);", self.read("sim/run/run.h")))
        named = set(re.findall(r"^\| (\d+) \|", text, re.MULTILINE))
        yield from self.both_ways(page, "exit code", codes, named)
        yield from self.missing(page, text, "field", re.findall(r'\bout\["(\w+)"\]', self.read("sim/run/run.cpp")))

    def mutants(self):
        patches = glob.glob("*.patch", root_dir=os.path.join(self.root, os.path.dirname(MUTANTS)))
        named = {row[0].strip("`") for row in self.table_rows(MUTANTS, 5) if row[0].startswith("`")}
        yield from self.both_ways(MUTANTS, "mutant", {name.removesuffix(".patch") for name in patches}, named)

    def s3(self):
        page = "docs/S3.md"
        text, dispatch = self.read(page), self.read("src/s3/routing.cpp")  # tests/s3 compares the operations
        errors = re.findall(r"ErrorInfo\{\s*k\w+,\s*\"(\w+)\", (\d+)", self.read("src/s3/protocol/errors.cpp"))
        there = {f"{name} {status}" for name, status in errors}
        named = {f"{row[0]} {row[1]}" for row in self.table_rows(page, 3)
                 if re.fullmatch(r"\d{3}", row[1]) and row[0].isalnum()}
        yield from self.both_ways(page, "error", there, named)
        refused = re.search(r"kSubresources = \{(.*?)\}", dispatch, re.DOTALL).group(1)
        yield from self.missing(page, text.replace("`?", "`"), "subresource", re.findall(r'"([\w-]+)"', refused))

    def rooms(self):
        page = SOURCE_MAP
        rows = tomllib.loads(self.read("tools/layers.toml"))["rooms"]
        there = {room for room, row in rows.items() if "part_of" not in row}
        table = dict(re.findall(r"^\| `([a-z0-9/]+)` \| (.*) \|$", self.read(page), re.MULTILINE))
        yield from self.both_ways(page, "room", there, set(table))
        for room, what in sorted(table.items()):
            empty = room not in TOP and not any(True for _ in self.sources(os.path.join("src", room)))
            if room not in TOP and empty != what.startswith("reserved"):
                yield f"{page}: room {room} has {'no code' if empty else 'code'}, the table says otherwise"

    def checks(self):
        return [self.titles, self.links, self.indexes, self.paths, self.settings, self.daemon_flags, self.metrics,
                self.alerts, self.simulator, self.mutants, self.s3, self.rooms]


class Pages(unittest.TestCase):
    """The tree as it is."""

    def test_pages(self):
        tree = Tree(ROOT)
        self.assertGreater(len(tree.pages()), 15)
        for check in tree.checks():
            with self.subTest(check.__name__):
                found = list(check())
                self.assertEqual(found, [], "\n" + "\n".join(found))


class Planted(unittest.TestCase):
    """Each check finds what is planted for it."""

    def findings(self, check, files):
        with tempfile.TemporaryDirectory(prefix="drumlin-docs-test-") as root:
            for path, text in files.items():
                full = os.path.join(root, path)
                os.makedirs(os.path.dirname(full), exist_ok=True)
                with open(full, "w", encoding="utf-8") as f:
                    f.write(text)
            return list(getattr(Tree(root), check)())

    def assert_finds(self, check, files, *parts):
        found = self.findings(check, files)
        self.assertEqual(len(found), len(parts), found)
        for part, finding in zip(parts, found):
            self.assertIn(part, finding)

    def test_titles(self):
        self.assert_finds("titles", {"README.md": "# One\n\n## Two\n"})
        self.assert_finds("titles", {"README.md": "# One\n\n# Two\n", "docs/A.md": "none\n"}, "README", "docs/A.md")

    def test_links(self):
        good = {"README.md": "# R\n[a](docs/A.md#the-end) [web](https://example.org)\n",
                "docs/A.md": "# A\n\n## The end\n[back](../README.md)\n"}
        self.assert_finds("links", good)
        self.assert_finds("links", {**good, "docs/B.md": "# B\n[gone](C.md) [no](A.md#nowhere)\n"},
                          "C.md leads nowhere", "no such heading")
        self.assert_finds("links", {**good, SOURCE_MAP: "[a](../docs/A.md) [gone](A.md)"}, "to A.md leads nowhere")

    def test_indexes(self):
        files = {"docs/README.md": "[a](A.md)", "docs/A.md": "", "docs/decisions/README.md": "",
                 "docs/formats/README.md": ""}
        self.assert_finds("indexes", files)
        self.assert_finds("indexes", {**files, "docs/B.md": "", "docs/decisions/0001-c.md": ""}, "B.md", "0001-c.md")

    def test_mutants(self):
        files = {"scenarios/mutants/a.patch": "", MUTANTS: "| `a` | wrong | vote | 1 | |\n"}
        self.assert_finds("mutants", files)
        files[MUTANTS] = "| `b` | wrong | vote | 1 | |\n"
        self.assert_finds("mutants", files, "mutant a is not described", "no mutant b")

    def test_paths(self):
        files = {"src/raft/raft.h": "", "tools/run": "",
                 "README.md": "# R\n`src/raft/raft.h` `raft/raft.h` `src/raft/*.h` `build/x` `tools/run --nodes 3`\n"
                              "`https/x` `a/b`\n"}
        self.assert_finds("paths", files)
        files["README.md"] += "`src/raft/gone.h` `raft/no.h` `src/*.h`\n\n    tools/gone 1\n"
        self.assert_finds("paths", files, "src/raft/no.h", "src/*.h", "src/raft/gone.h", "tools/gone")

    def test_settings(self):
        files = {"src/node/config/settings.inc": 'SETTING("ports.s3", uint16_t, s3_port)\n',
                 "src/server/config/config_file.cpp": '{"ports.api", &c.api_port}\n',
                 "docs/SETTINGS.md": "| `ports.s3` | `9000` | S3 |\n| `ports.api` | `9001` | API |\n",
                 "docs/OPERATING.md": "`ports.s3 = 9100`"}
        self.assert_finds("settings", files)
        files["docs/SETTINGS.md"] = "| `ports.s3` | `9100` | S3 |\n| `ports.old` | `1` | gone |\n"
        files["docs/OPERATING.md"] = "`ports.older = 1`"
        self.assert_finds("settings", files, "no setting ports.older", "ports.api", "no setting ports.old")

    def test_metrics(self):
        files = {"src/a/a.cpp": 'counter("drumlin_a_total")', "docs/METRICS.md": "`drumlin_a_total`"}
        self.assert_finds("metrics", files)
        files["docs/METRICS.md"] = "`drumlin_b_total`"
        self.assert_finds("metrics", files, "drumlin_a_total is not described", "no metric drumlin_b_total")

    def test_alerts(self):
        files = {"docs/A.md": "# A\n\n## The end\n",
                 "packaging/monitoring/alerts.yml": "see docs/A.md#the-end, docs/A.md#gone. docs/B.md#the-end"}
        self.assert_finds("alerts", files, "A.md#gone", "B.md#the-end")

    def test_rooms(self):
        files = {"tools/layers.toml": "[rooms.a]\nmay = []\n[rooms.b]\nmay = []\n[rooms.c]\npart_of = 'a'\nmay = []\n",
                 "src/a/a.h": "", SOURCE_MAP: "## Upper\n| `a` | x |\n\n## Lower\n| `b` | reserved: y |\n"}
        self.assert_finds("rooms", files)
        files[SOURCE_MAP] = "| `a` | reserved: x |\n| `d` | reserved: y |\n"
        self.assert_finds("rooms", files, "room b is not described", "no room d", "room a has code")


if __name__ == "__main__":
    sys.dont_write_bytecode = True
    unittest.main()

#!/usr/bin/env python3
"""Builds the site of mkdocs.yml strictly, and reads it as a browser would. Needs Debian's mkdocs: tools/deps."""

import html.parser
import json
import re
import subprocess
import sys
import tempfile
import unittest
import urllib.parse
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent.parent
sys.dont_write_bytecode = True
sys.path.insert(0, str(ROOT / "tools" / "site"))
import hooks

MKDOCS = "/usr/bin/mkdocs"
# All that Markdown makes. Any other tag was meant as text, such as <number>, and a browser would hide it.
TAGS = {"a", "blockquote", "br", "code", "div", "em", "h1", "h2", "h3", "h4", "img", "li", "ol", "p", "pre", "strong",
        "table", "tbody", "td", "th", "thead", "tr", "ul"}


class Page(html.parser.HTMLParser):
    def __init__(self, path: Path) -> None:
        super().__init__()
        self.ids: set[str] = set()
        self.links: list[str] = []
        self.loaded: list[str] = []  # scripts, styles and images
        text = path.read_text(encoding="utf-8")
        self.feed(text)
        found = re.search(r'itemprop="articleBody">(.*?)<footer>', text, re.DOTALL)
        self.body = found[1] if found else ""

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        for name, value in attrs:
            if name == "id" and value:
                self.ids.add(value)
            elif name in ("href", "src") and value:
                (self.links if tag == "a" else self.loaded).append(value)


def build(config: Path, site: Path) -> subprocess.CompletedProcess[str]:
    return subprocess.run([MKDOCS, "build", "--config-file", config, "--site-dir", site], text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)


class Site(unittest.TestCase):
    site: Path
    pages: dict[Path, Page]

    @classmethod
    def setUpClass(cls) -> None:
        directory = tempfile.TemporaryDirectory(prefix="drumlin-site-")
        cls.addClassCleanup(directory.cleanup)
        cls.site = Path(directory.name).resolve()
        done = build(ROOT / "mkdocs.yml", cls.site)
        if done.returncode != 0:
            raise AssertionError(done.stdout)
        # 404.html has absolute links, because it is shown at any address.
        cls.pages = {path: Page(path) for path in sorted(cls.site.rglob("*.html")) if path.name != "404.html"}
        # The script of this page takes a lesson's name for an anchor.
        if lessons := cls.pages.get(cls.site / hooks.LESSONS_PAGE):
            lessons.ids |= {path.stem.partition("-")[2] for path in (ROOT / "scenarios/lessons").glob("*.plan")}

    def assert_none(self, findings: list[str]) -> None:
        self.assertFalse(findings, "\n" + "\n".join(findings))

    def test_links_lead_somewhere(self) -> None:
        self.assertGreater(len(self.pages), 100)
        findings = []
        for path, page in self.pages.items():
            for link in page.links + page.loaded:
                url = urllib.parse.urlsplit(link)
                if url.scheme:
                    continue
                target = (path.parent / urllib.parse.unquote(url.path)).resolve() if url.path else path
                if not target.exists() or (url.fragment and url.fragment not in self.pages[target].ids):
                    findings.append(f"{path.relative_to(self.site)}: {link}")
        self.assert_none(findings)

    @unittest.skipUnless(hooks.simulator(ROOT), "needs drumlin-sim")
    def test_the_lessons_are_recorded(self) -> None:
        links = {link for link in self.pages[self.site / "LEARNING.html"].links if link.startswith(hooks.LESSONS_PAGE)}
        self.assertEqual(len(links), 8)
        self.assertIn('"recordings":{"election":', (self.site / hooks.LESSONS_PAGE).read_text(encoding="utf-8"))

    def test_nothing_is_loaded_from_elsewhere(self) -> None:
        loaded = [link for page in self.pages.values() for link in page.loaded]
        for style in self.site.rglob("*.css"):
            loaded += re.findall(r"url\(['\"]?([^)'\"]+)", style.read_text(encoding="utf-8"))
        self.assert_none(sorted({link for link in loaded if urllib.parse.urlsplit(link).netloc}))

    def test_markdown_is_understood(self) -> None:
        findings = []
        for path, page in self.pages.items():
            if path.name == "search.html":
                continue
            prose = re.sub(r"<code>.*?</code>", "CODE", page.body, flags=re.DOTALL)
            unknown = [f"<{tag}>" for tag in set(re.findall(r"<([\w-]+)", prose)) - TAGS]
            # The marks of a list, table or link that became part of a paragraph.
            left = re.findall(r"^ *(?:- |\d\. |\|-).*|\]\(.*", prose, re.MULTILINE)
            findings += [f"{path.relative_to(self.site)}: {text}" for text in unknown + left]
        self.assert_none(findings)

    def test_search_knows_the_sections(self) -> None:
        index = json.loads((self.site / "search/search_index.json").read_text(encoding="utf-8"))
        self.assertIn("TROUBLESHOOTING.html#a-lost-disk", {entry["location"] for entry in index["docs"]})

    def test_navigation_is_the_index(self) -> None:
        index = (ROOT / "docs/README.md").read_text(encoding="utf-8")
        listed = [group or re.sub(r"^\.\./", "source/", page)
                  for group, page in re.findall(r"^## (.*)|\]\((.*?)\)", index[index.index("\n## "):], re.MULTILINE)]
        nav = (ROOT / "mkdocs.yml").read_text(encoding="utf-8").partition("\nnav:\n")[2]
        self.assertEqual(re.findall(r"^ +- (\S+?):?$", nav, re.MULTILINE), listed)


class Hooks(unittest.TestCase):
    def test_links(self) -> None:
        for link, shown in (("[a](S3.md#retries)", "[a](S3.md#retries)"),
                            ("[a](formats)", "[a](formats/README.md)"),
                            ("[a](../CHANGELOG.md)", "[a](source/CHANGELOG.md)"),
                            ("[`a`](../tools/deps)", "[`a`](source/tools/deps.txt)"),
                            ("[a](../tools/site)", "a (`tools/site`)"),
                            ("`[a](b)` [a](https://example.org)", "`[a](b)` [a](https://example.org)")):
            self.assertEqual(hooks.with_links(ROOT, "docs/A.md", link, lambda _: None), shown)
        self.assertEqual(hooks.with_links(ROOT, "CHANGELOG.md", "[a](docs/S3.md)", lambda _: None), "[a](../S3.md)")

    def test_lists(self) -> None:
        self.assertEqual(hooks.with_lists("1. a\n   b\n\n       - code\n\n   - c\n     d\n2. e\n\nf\n\n    code"),
                         "1. a\n    b\n\n        - code\n\n    - c\n        d\n2. e\n\nf\n\n    code")
        self.assertEqual(hooks.with_lists("- a\n\n  b\n- c"), "- a\n\n    b\n\n- c")

    def test_a_dead_link_fails_the_build(self) -> None:
        with tempfile.TemporaryDirectory(prefix="drumlin-site-") as directory:
            root = Path(directory)
            (root / "docs").mkdir()
            (root / "docs/README.md").write_text("# A\n\n[b](../gone.h)\n", encoding="utf-8")
            (root / "mkdocs.yml").write_text(f"site_name: A\nstrict: true\nhooks: ['{hooks.__file__}']\n",
                                             encoding="utf-8")
            done = build(root / "mkdocs.yml", root / "site")
        self.assertNotEqual(done.returncode, 0)
        self.assertIn("../gone.h leads nowhere", done.stdout)


if __name__ == "__main__":
    unittest.main()

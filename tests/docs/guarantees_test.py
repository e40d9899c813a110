"""Each promise of docs/GUARANTEES.md, and each setting that promises a delay, rate or limit, names what checks it."""

import pathlib
import re
import tomllib
import unittest
from collections.abc import Iterator

ROOT = pathlib.Path(__file__).resolve().parents[2]
SETTINGS = "tests/docs/checked_settings.toml"
PROMISING_SETTING = r"(?:limits|timers)\.\w+|(?:changes|site)\.\w+_bytes|\w+\.\w+_(?:us|ms|s)"


def read(path: str) -> str:
    return (ROOT / path).read_text(encoding="utf-8")


def checkers() -> set[str]:
    """Those that the reference describes, and that the simulator's sources name."""
    table = read("docs/SIMULATOR-REFERENCE.md").partition("\n## Checkers\n")[2].partition("\n#")[0]
    first_cells = re.findall(r"^\| (.*?) \|", table, re.MULTILINE)
    sources = "".join(path.read_text(encoding="utf-8") for path in (ROOT / "sim").rglob("*.cpp"))
    return set(re.findall(r"`(\w+)`", " ".join(first_cells))) & set(re.findall(r'"(\w+)[":]', sources))


def tables_of(page: str) -> Iterator[list[list[str]]]:
    """Each as rows of cells, the heading first."""
    for table in re.findall(r"(?:^\|.*\|\n)+", page, re.MULTILINE):
        heading, _, *rows = ([cell.strip() for cell in line[1:-1].split("|")] for line in table.splitlines())
        yield [heading, *rows]


def unchecked_promises(page: str, known: set[str]) -> Iterator[str]:
    for heading, *rows in tables_of(page):
        if heading[-1] != "checked by":
            yield f"the table that begins with '{heading[0]}' has no column 'checked by'"
            continue
        for row in rows:
            names = re.findall(r"`([^`]+)`", row[-1])
            if not names:
                yield f"'{row[0]}' names no checker or test"
            for name in names:
                is_file = name.startswith(("tests/", "scenarios/")) and (ROOT / name).is_file()
                if name not in known and not is_file:
                    yield f"'{row[0]}' names {name}, which is no checker or test"


def unchecked_settings(page: str, checks: dict[str, str], known: set[str]) -> Iterator[str]:
    promising = set(re.findall(rf"^\| `({PROMISING_SETTING})`", page, re.MULTILINE))
    named = set(checks)
    for setting in sorted(promising - named):
        yield f"{setting} needs a check, and a line in {SETTINGS}"
    for setting in sorted(named - promising):
        yield f"{setting} is no setting that promises something"
    for setting, check in checks.items():
        path, _, name = check.partition(": ")
        is_test = name and (ROOT / path).is_file() and re.search(rf"\b{name}\b", read(path))
        if check not in known and not is_test:
            yield f"{setting} names {check}, which is no checker or test"


class Guarantees(unittest.TestCase):
    def test_each_promise_names_its_check(self) -> None:
        self.assertEqual(list(unchecked_promises(read("docs/GUARANTEES.md"), checkers())), [])

    def test_each_promising_setting_names_its_check(self) -> None:
        checks = tomllib.loads(read(SETTINGS))["checked"]
        self.assertEqual(list(unchecked_settings(read("docs/SETTINGS.md"), checks, checkers())), [])

    def test_a_promise_without_a_check_is_found(self) -> None:
        page = ("| a | checked by |\n|---|---|\n| good | `vote`, `tests/docs/docs_test.py` |\n| bare | trust |\n"
                "| gone | `vote`, `old` |\n| page | `README.md` |\n\n| b | reason |\n|---|---|\n| c | `vote` |\n")
        found = list(unchecked_promises(page, {"vote"}))
        self.assertEqual([finding.split("'")[1] for finding in found], ["bare", "gone", "page", "b"])

    def test_a_setting_without_a_check_is_found(self) -> None:
        page = "| `a.new_ms` |\n| `a.name` |\n| `limits.good` |\n| `limits.renamed` |\n"
        checks = {"limits.gone": "vote", "limits.good": "vote",
                  "limits.renamed": "tests/docs/docs_test.py: test_absent"}
        found = list(unchecked_settings(page, checks, {"vote"}))
        self.assertEqual([finding.split()[0] for finding in found], ["a.new_ms", "limits.gone", "limits.renamed"])


if __name__ == "__main__":
    unittest.main()

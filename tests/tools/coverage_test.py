"""tools/coverage: lines from real gcov data of a file of a few lines, pairs, and the lists."""

import pathlib
import subprocess
import unittest
from typing import Any

from tree import ROOT, Tree

import coverage_lines
import coverage_lists
import coverage_pairs
from coverage_lists import Entry

CODE = """\
namespace drumlin::wal {
struct Log {
  template <typename T>
  int twice(T value) {
    if (value > 1)
      return 2;
    return 0;
  }
};
int unused(int n) {
  const auto lambda = [n] {
    return n + 1;
  };
  return lambda();
}
}
int main(int count, char**) {
  drumlin::wal::Log log;
  if (count > 5)
    return drumlin::wal::unused(count);
  return log.twice(count) + log.twice(2.0) - 2;
}
"""


class Lines(unittest.TestCase):
    found: list[coverage_lines.Function]

    @classmethod
    def setUpClass(cls) -> None:
        with Tree({"src/wal/a.cpp": CODE}) as name:
            root = pathlib.Path(name)
            for command in ("g++ -std=c++23 --coverage -c src/wal/a.cpp", "g++ --coverage a.o", "./a.out"):
                subprocess.run(command.split(), cwd=root, check=True)
            (root / "counters").mkdir()
            (root / "a.gcda").rename(root / "counters" / str(root / "a.gcda").replace("/", "#"))
            cls.found = coverage_lines.functions(root, coverage_lines.gcov_files(root / "counters"))

    def test_a_lambda_belongs_to_its_function_and_any_instance_runs_a_template(self) -> None:
        self.assertEqual([line.strip() for line in coverage_lines.never_run(self.found)],
                         ["5 src/wal/a.cpp", "4 unused (all): 10-14", "1 main: 20"])

    def test_shares_are_given_with_and_without_listed_code(self) -> None:
        total = list(coverage_lines.shares(self.found, [Entry("src/wal/*", "other,unused", "why")]))[-1]
        self.assertEqual(" ".join(total.split()), "all 7 of 12 58.3 % 7 of 8 87.5 %")

    def test_short_names(self) -> None:
        for whole, short in (("bool drumlin::(anonymous namespace)::A::b<std::pair<int, int> >(int) const", "A::b"),
                             ("drumlin::A::operator<(drumlin::A const&)", "A::operator"),
                             ("drumlin::name[abi:cxx11](int)", "name"),
                             ("_ZN7drumlin5Group7proposeENS_3PutE", "Group::propose")):
            self.assertEqual(coverage_lines.short_name(whole), short)


def report(checks: dict[str, int], **effective: int) -> dict[str, Any]:
    return {"checks": checks, "settings": {}, "faults": {name: {"effective": n} for name, n in effective.items()}}


class Pairs(unittest.TestCase):
    def lines(self, impossible: list[Entry]) -> list[str]:
        reports = [report({"bank": 3}, crash=1, rot=0), report({"bank": 0}, power=1)]
        return [line for line in coverage_pairs.describe(reports, {"clog"}, impossible) if " transactions " in line]

    def test_a_pair_needs_an_effective_fault_and_a_used_feature_in_one_run(self) -> None:
        self.assertEqual(self.lines([]), ["  transactions never met: clog power rot"])

    def test_an_impossible_pair_is_reported_only_if_it_meets(self) -> None:
        self.assertEqual(self.lines([Entry("trans*", "c*,rot", "why")]),
                         ["  transactions never met: power",
                          "  transactions met crash, although the pair is listed as impossible"])


class Lists(unittest.TestCase):
    def test_an_entry_needs_a_reason(self) -> None:
        with Tree({"list.txt": "# comment\na b: why\na b\n"}) as root:
            with self.assertRaisesRegex(coverage_lists.BadList, "list.txt:3"):
                coverage_lists.read(pathlib.Path(root, "list.txt"))

    def test_the_lists_name_files_and_features_that_exist(self) -> None:
        root = pathlib.Path(ROOT)
        for entry in coverage_lists.read(root / "scenarios/coverage/unreachable.txt"):
            for pattern in entry.first.split(","):
                self.assertTrue(list(root.glob(pattern)), pattern)
        for entry in coverage_lists.read(root / "scenarios/coverage/impossible.txt"):
            self.assertLessEqual(set(entry.first.split(",")), set(coverage_pairs.FEATURES))

"""tools/mutants: sites, schemata, the hunt and the score. Only a file of a few lines is compiled."""

import dataclasses
import importlib
import os
import pathlib
import subprocess
import tempfile
import types
import unittest
from collections.abc import Mapping

from tree import ROOT, Tree

import guard_outcomes
import mutant_blocks
import mutant_patches
import mutant_runs
import mutant_schemata
import mutant_score
import mutant_sites
import mutant_trials
from mutant_build import Failure, Unit
from mutant_runs import Run
from mutant_score import DIES, EQUIVALENT, SURVIVES, Journal, Result
from mutant_sites import Site

PATH = "src/wal/a.cpp"
HEADERS = {
    "src/observe/log.h": "struct Log { void warn(int) const {} };\n",
    "src/runtime/runtime.h": """
namespace drumlin { struct Status { int code = 0; }; }
inline int syncs = 0;
struct File {
  drumlin::Status sync() { ++syncs; return {}; }
  drumlin::Status write_at(int) { return {}; }
  drumlin::Status write_and_sync(int) { return sync(); }
};
struct ReplicaObserver { void applied(int); };
bool buggify(const char*);
int buggify(const char*, int normal, int low, int high);
void probe(const char*);
bool send(int);
#define DRUMLIN_CHECK(c) do { if (!(c)) __builtin_trap(); } while (false)
#define DRUMLIN_TRY(e) do { const drumlin::Status s_ = (e); if (s_.code != 0) return s_; } while (false)
#define DRUMLIN_ASSIGN(d, e) auto t_ = (e); if (t_ < 0) return {}; d = t_
""",
}
INCLUDES = "".join(f'#include "{path}"\n' for path in HEADERS)


def finder() -> types.ModuleType:
    try:
        return importlib.import_module("mutant_finder")
    except ImportError as error:
        raise unittest.SkipTest(f"{error}; tools/deps installs python3-clang-22 where apt has it") from error


def sites_of(code: str) -> list[Site]:
    with Tree({**HEADERS, PATH: INCLUDES + code}) as root:
        return finder().find(pathlib.Path(root), [PATH], ["-std=c++23", f"-I{root}"])[PATH]


def changes(code: str) -> list[tuple[str, str]]:
    return sorted(((INCLUDES + code)[site.start:site.end], site.replacement) for site in sites_of(code))


class Finder(unittest.TestCase):
    def test_each_operand_is_a_condition_and_a_comparison_is_a_bound(self) -> None:
        self.assertEqual(changes("int f(int a, bool b) { return !(a < 3 && b) ? a + 1 : 7; }"),
                         [("1", "0"), ("a < 3", "!(a < 3)"), ("a < 3", "a <= 3"), ("b", "!(b)")])

    def test_overloaded_comparisons_and_lambdas(self) -> None:
        code = "struct I { bool operator>=(I) const; }; auto f() { return [](I a, I b) { return a >= b; }; }"
        self.assertEqual(changes(code), [("a >= b", "a > b")])

    def test_a_return_is_dropped_only_if_another_follows(self) -> None:
        code = "int f(bool a, bool b) { if (a) return 1; if (b) return 2; else return 3; }"
        self.assertEqual([old for old, new in changes(code) if new == "{}"], ["return 1;"])

    def test_arguments_of_macros_have_sites_and_their_bodies_have_none(self) -> None:
        code = """drumlin::Status f(File& file, int a) {
          DRUMLIN_ASSIGN(a, a - 1);
          DRUMLIN_TRY(file.write_at(a));
          DRUMLIN_TRY(file.sync());
          return file.write_and_sync(a);
        }"""
        self.assertEqual(changes(code), [("1", "0"), ("DRUMLIN_TRY(file.write_at(a));", "{}"),
                                         ("file.sync()", "::drumlin::Status()"),
                                         ("file.write_and_sync(a)", "file.write_at(a)")])

    def test_instruments_checks_and_constants_have_no_sites(self) -> None:
        self.assertEqual(changes("""void f(const Log& log, ReplicaObserver* watch, int a) {
          constexpr int k = 2 + 1;
          DRUMLIN_CHECK(a < k && a > 0);
          log.warn(a + 1);
          if (a > 2) { probe("x"); log.warn(a); }
          if (watch != nullptr) watch->applied(a);
          if (a > 2 && buggify("y")) a = 0;
        }"""), [])

    def test_what_production_needs_beside_an_instrument_has_sites(self) -> None:
        code = 'int f(int a) { if (a == 2 && send(a)) probe("x"); return buggify("y", a - 1, 0, a + 1); }'
        self.assertEqual(changes(code), [("1", "0"), ("a == 2", "!(a == 2)"), ("send(a)", "!(send(a))")])

    def test_names_differ_and_outlast_other_changes(self) -> None:
        before = {site.name for site in sites_of("void f(int a) { if (a == 1) return; send(a); send(a); }")}
        after = {site.name for site in sites_of("\nvoid f(int a) {\nif (a == 5) return;\nif (a==1) return; send( a ); "
                                                "send(a); }")}
        self.assertEqual(len(before), 4)
        self.assertLess(before, after)
        self.assertEqual({name.rsplit(":", 1)[0] for name in before}, {"wal/a.cpp:f:drop", "wal/a.cpp:f:negate"})

    def test_code_that_does_not_parse_is_refused(self) -> None:
        with self.assertRaises(finder().ParseError):
            sites_of("void f() { unknown(); }")


class Schema(unittest.TestCase):
    BODY = """{
      File file;
      int sum = 0;
      for (int i = 0; i < 3; ++i) {
        if (i + 1 > limit || sum++ == 7) continue; else sum += 10;
        file.write_and_sync(i);
      }
      return sum + 1000 * syncs;
    }
    """

    def test_each_switch_acts_like_its_patch(self) -> None:
        code = f"int f(int limit) {self.BODY}"
        text, sites = INCLUDES + code, sites_of(code)
        self.assertEqual({site.operator for site in sites}, {"drop", "negate", "bound", "sync"})
        slots = mutant_schemata.assign_slots(sites)
        schema = mutant_sites.schema(text, slots)
        self.assertEqual(schema.count("\n"), text.count("\n"))
        # Slot 0 is the original.
        plain = [text] + [text[:site.start] + site.replacement + text[site.end:] for site in sites]
        program = f'#include "{ROOT}/tools/lib/mutant_switch.h"\n{schema}\n'
        for slot, version in enumerate(plain):
            program += version.removeprefix(INCLUDES).replace("int f(", f"int f{slot}(")
        program += (f"int (*const plain[])(int) = {{{', '.join(f'f{slot}' for slot in range(len(plain)))}}};\n"
                    'int main() { printf("%d ", f(2)); syncs = 0; printf("%d", plain[mutant::active_slot](2)); }')
        with Tree({**HEADERS, "main.cpp": program, "marks": ""}) as root:
            subprocess.run(["c++", "-std=c++23", "-o", "main", "main.cpp"], cwd=root, check=True)

            def results(environment: Mapping[str, str]) -> list[str]:
                return mutant_runs.measured([f"{root}/main"], environment)[1].split()

            self.assertEqual(results({"DRUMLIN_MUTANT_MARKS": f"{root}/marks"}), ["2022", "2022"])
            for site, slot in slots.items():
                switched, patched = results({"DRUMLIN_MUTANT": str(slot)})
                self.assertEqual(switched, patched, site)
            marks = pathlib.Path(root, "marks").read_bytes()
        self.assertTrue(all(marks[2 * slot] and marks[2 * slot + 1] for slot in slots.values()))

    def test_a_bound_that_is_never_met_is_only_reached(self) -> None:
        program = (f'#include "{ROOT}/tools/lib/mutant_switch.h"\n'
                   "int main() { return mutant::less(1, 2, 3) && mutant::greater_equal(2, 3, 3) ? 0 : 1; }")
        with Tree({"main.cpp": program, "marks": ""}) as root:
            subprocess.run(["c++", "-std=c++23", "-o", "main", "main.cpp"], cwd=root, check=True)
            subprocess.run(["./main"], cwd=root, check=True, env={"DRUMLIN_MUTANT_MARKS": "marks"})
            self.assertEqual(pathlib.Path(root, "marks").read_bytes()[2:8], bytes([1, 0, 1, 1, 0, 0]))

    def test_a_mutant_is_also_a_patch(self) -> None:
        code = "void f(int a) {\n  send(a);\n}\n"
        with Tree({PATH: INCLUDES + code, "a.patch": mutant_sites.patch(sites_of(code)[0], INCLUDES + code)}) as root:
            patch = pathlib.Path(root, "a.patch")
            self.assertEqual(mutant_patches.header(patch)["checker"], "any")
            self.assertEqual(mutant_patches.patched(pathlib.Path(root), patch),
                             {PATH: INCLUDES + code.replace("send(a);", "{}")})

    def test_an_error_blames_the_sites_of_its_line(self) -> None:
        first, second = (Site(str(start), PATH, "statement", start, start + 2, "{}") for start in (0, 3))
        output = f"{PATH}:1:1: note: declared here\n{PATH}:2:9: error: no match\n"
        self.assertEqual(mutant_schemata.blamed(output, [first, second], {PATH: "a;\nb;\n"}), {second})


def site(name: str) -> Site:
    return Site(name, PATH, "statement", 0, 0, "{}")


class Draw(unittest.TestCase):
    SITES = [site(f"{number}") for number in range(1000)]

    def test_a_draw_is_spread_and_depends_on_its_seed(self) -> None:
        first, second = (set(mutant_sites.draw(self.SITES, 200, seed)) for seed in (1, 2))
        self.assertEqual(len(first), 200)
        self.assertIn(len(first & set(self.SITES[:500])), range(80, 121))
        self.assertIn(len(first & second), range(20, 61))

    def test_a_draw_keeps_its_mutants_when_other_sites_go(self) -> None:
        kept = set(mutant_sites.draw(self.SITES, 50, 1)) & set(self.SITES[100:])
        self.assertLess(kept, set(mutant_sites.draw(self.SITES[100:], 50, 1)))


@dataclasses.dataclass
class FakeSimulator:
    """Every run takes a second. Even seeds reach the sites; seed 4 finds `late`."""

    identity: str = "first"
    unbuildable: set[Site] = dataclasses.field(default_factory=set)
    failing_seed: int = 0
    original_hash: str = "clean"
    runs: list[tuple[str, int]] = dataclasses.field(default_factory=list)

    def run_clean(self, seed: int) -> tuple[Run, list[str], list[str]]:
        self.runs.append(("", seed))
        differed = ["late", "silent"] if seed % 2 == 0 else []
        run = Run("fail" if seed == self.failing_seed else "pass", "", "", "clean", 1.0)
        return run, [*differed, "bound"], differed

    def run_original(self, seed: int) -> Run:
        return Run("pass", "", "", self.original_hash, 1.0)

    def run_mutant(self, site: Site, seed: int, cpu_limit_s: int) -> Run:
        self.runs.append((site.name, seed))
        if site.name != "late":
            return Run("pass", "", "", "clean", 1.0)
        return Run("fail" if seed == 4 else "inconclusive", "safety/bank", "", "other", 1.0)


class Hunt(unittest.TestCase):
    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.file = pathlib.Path(folder.name, "file")

    def hunt(self, simulator: FakeSimulator, budget_s: float, *names: str) -> list[tuple[str, str, float]]:
        journal = Journal(self.file, simulator.identity)
        seeds = mutant_score.clean_pass(simulator, journal, budget_s)
        found = mutant_score.try_all(simulator, journal, [site(name) for name in names], seeds, budget_s, 1)
        results = [mutant_score.judged(result, budget_s, {}) for _, result in found]
        return [(result.verdict, result.why, result.cpu_s) for result in results]

    def test_only_seeds_that_can_differ_run_but_all_count(self) -> None:
        simulator = FakeSimulator()
        self.assertEqual(self.hunt(simulator, 6, "late", "silent", "bound", "far"),
                         [(DIES, "safety/bank", 4), (SURVIVES, "changed no event", 6),
                          (SURVIVES, "never changed a decision", 6), (SURVIVES, "never reached", 6)])
        self.assertEqual(simulator.runs[6:], [("late", 2), ("late", 4), ("silent", 2), ("silent", 4), ("silent", 6)])

    def test_a_run_continues_after_an_interruption_and_with_more_time(self) -> None:
        self.assertEqual(self.hunt(FakeSimulator(), 3, "late"), [(SURVIVES, "changed the events of 1 seeds", 3)])
        with self.file.open("a") as file:
            file.write('{"simulator": "fir')
        simulator = FakeSimulator()
        self.assertEqual(self.hunt(simulator, 5, "late"), [(DIES, "safety/bank", 4)])
        self.assertEqual(self.hunt(simulator, 3, "late"), [(SURVIVES, "dies only later: safety/bank", 4)])
        self.assertEqual(simulator.runs, [("", 4), ("", 5), ("late", 4)])

    def test_results_of_another_simulator_are_not_used(self) -> None:
        self.hunt(FakeSimulator(), 2, "late")
        simulator = FakeSimulator("second")
        self.hunt(simulator, 2, "late")
        self.assertEqual(simulator.runs, [("", 1), ("", 2), ("late", 2)])

    def test_a_file_that_has_no_results_is_left_alone(self) -> None:
        for text in ("notes\n", "notes"):
            self.file.write_text(text)
            with self.assertRaisesRegex(Failure, "no result"):
                Journal(self.file, "first")
            self.assertEqual(self.file.read_text(), text)

    def test_the_clean_pass_must_pass_and_match_the_build(self) -> None:
        with self.assertRaisesRegex(Failure, "trace_hash"):
            self.hunt(FakeSimulator(original_hash="other"), 3)
        with self.assertRaisesRegex(Failure, "seed 2 without a mutant"):
            self.hunt(FakeSimulator(failing_seed=2), 3)

    def test_only_equivalent_survivors_leave_the_score(self) -> None:
        self.file.write_text("# comment\na model only a hint\nb person never differs\n")
        judgements = mutant_score.read_judgements(self.file)
        results = [mutant_score.judged(result, 60, judgements)
                   for result in (Result("a"), Result("b", DIES, "safety/bank"), Result("c"), Result("d"))]
        self.assertEqual([(result.verdict, result.why) for result in results[:2]],
                         [(EQUIVALENT, "only a hint (model-labelled)"),
                          (DIES, "safety/bank, although it is judged equivalent")])
        self.assertEqual(mutant_score.score(results), "1 killed / (4 drawn - 1 equivalent) = 33.3 %")

    def test_a_judgement_needs_a_labeller_and_a_reason(self) -> None:
        mutant_score.read_judgements(pathlib.Path(ROOT, "scenarios/mutants/equivalent.txt"))
        for text in ("a model\n", "a only a hint\n", "a model one\na model two\n"):
            self.file.write_text(text)
            with self.assertRaises(Failure):
                mutant_score.read_judgements(self.file)


class Runs(unittest.TestCase):
    def run_script(self, script: str) -> Run:
        with Tree({"sim": f"#!/bin/sh\n{script}\n"}) as root:
            os.chmod(f"{root}/sim", 0o755)
            return mutant_runs.run_seed(pathlib.Path(root, "sim"), 1, 0)

    def test_an_endless_loop_outside_the_run_is_ended(self) -> None:
        self.assertEqual(self.run_script("while :; do :; done").outcome, "fail")

    def test_an_interrupted_run_is_no_death(self) -> None:
        for script in ("kill -TERM $$", """echo '{"outcome": "fail", "class": "crash/Interrupt"}'"""):
            with self.assertRaises(KeyboardInterrupt):
                self.run_script(script)


def output_of(source: str, slots: list[int]) -> list[str]:
    """What the program prints with each of these mutants switched on."""
    with Tree({"a.cpp": mutant_sites.switch() + source}) as root:
        subprocess.run(["c++", "-std=c++23", "-w", "a.cpp"], cwd=root, check=True)
        return [subprocess.run([f"{root}/a.out"], env={"DRUMLIN_MUTANT": str(slot)}, capture_output=True, text=True,
                               check=True).stdout for slot in slots]


class Blocks(unittest.TestCase):
    ORIGINAL = """#include <cstdio>
constexpr int kStep = 1;  // {
constexpr int twice(int a) { return 2 * a; }
void hook() {}
int main() {
  int sum = 0;
  for (int i = 0; i < 4; i += kStep) {
    if (i == 2) continue;
    switch (i) {
      case 1:
        sum += 100;
    }
    sum += twice(i);
  }
  hook();
  const int parts[] = {sum, 7};
  std::printf("{%d", parts[0] + parts[1]);
}
"""

    def change(self, old: str, new: str) -> mutant_blocks.FileChange | None:
        self.assertEqual(self.ORIGINAL.count(old), 1)
        return mutant_blocks.change_of(self.ORIGINAL, self.ORIGINAL.replace(old, new))

    def test_each_switch_acts_like_its_patch(self) -> None:
        edits = [("continue", "break"), ("100", "200"), ("i < 4", "i < 2"), ("sum, 7", "sum, 8"),
                 ("hook() {}", 'hook() { std::printf("a"); }'), ("hook() {}", 'hook() { std::printf("b"); }')]
        changes = {slot: change for slot, edit in enumerate(edits, 1) if (change := self.change(*edit))}
        self.assertEqual(output_of(mutant_blocks.schema(self.ORIGINAL, changes), list(range(7))),
                         ["{115", "{109", "{215", "{109", "{116", "a{115", "b{115"])

    def test_the_innermost_block_of_statements_is_switched(self) -> None:
        change = self.change("100", "200")
        assert change is not None
        self.assertEqual([one.text.split()[0] for one in change.replacements], ["if"])

    def test_declarations_and_constants_cannot_be_switched(self) -> None:
        for edit in (("kStep = 1", "kStep = 2"), ("2 * a", "3 * a"), ("void hook", "static void hook")):
            self.assertIsNone(self.change(*edit), edit)

    def test_an_error_blames_its_patch(self) -> None:
        edits = {3: "unknown", 4: "break"}
        changes = {slot: change for slot, new in edits.items() if (change := self.change("continue", new))}
        with Tree({"a.cpp": mutant_sites.switch() + mutant_blocks.schema(self.ORIGINAL, changes)}) as root:
            done = subprocess.run(["c++", "-std=c++23", "-fsyntax-only", "a.cpp"], cwd=root, capture_output=True,
                                  text=True, check=False)
        self.assertEqual(mutant_blocks.blamed(done.stderr), {3})


class KillingRuns(unittest.TestCase):
    def test_only_the_rows_of_dead_mutants_change(self) -> None:
        text = "before\n| `b` | x | vote | default mix | 7 |\n| `c` | y | log | default mix | 2 |\nafter\n"
        with Tree({"README.md": text}) as root:
            page = pathlib.Path(root, "README.md")
            fields = {"what": "z", "scenario": "scenarios/a.scenario"}
            mutant_trials.record(page, [mutant_trials.Trial("a", fields, "dies", "safety/cut", killing_run=31),
                                        mutant_trials.Trial("b", fields, "SURVIVES")])
            self.assertEqual(mutant_trials.killing_runs(page), {"a": 31, "b": 7, "c": 2})
            self.assertTrue(page.read_text().startswith("before\n| `a` | z | cut | a.scenario | 31 |\n| `b` | x |"))
            self.assertTrue(page.read_text().endswith("| 2 |\nafter\n"))


class Guards(unittest.TestCase):
    def test_conditions_with_one_outcome_are_listed(self) -> None:
        code = "int main() { for (int i = 0; i < 3; ++i) { if (i > 5 && i != 7) return 1; } }"
        slots = {site: slot for slot, site in enumerate((s for s in sites_of(code) if s.kind == "condition"), 1)}
        recording = guard_outcomes.recording(INCLUDES + code, slots)
        with Tree({**HEADERS, "a.cpp": mutant_sites.switch() + recording, "marks": ""}) as root:
            subprocess.run(["c++", "-std=c++23", "-w", "a.cpp"], cwd=root, check=True)
            subprocess.run([f"{root}/a.out"], env={"DRUMLIN_MUTANT_MARKS": f"{root}/marks"}, check=True)
            tally = guard_outcomes.Tally(slots)
            tally.add(pathlib.Path(root, "marks").read_bytes())
        self.assertEqual(tally.undecided({PATH: INCLUDES + code}),
                         [f"{PATH}:3: never true (1 runs): i > 5", f"{PATH}:3: never reached (0 runs): i != 7"])


class Pieces(unittest.TestCase):
    def test_a_batch_is_split_only_for_many_patches(self) -> None:
        batch = Unit((), ("a", "b", "c", "d"))
        self.assertEqual(mutant_patches.pieces(batch, {"b": 1, "other": 9}), [batch])
        self.assertEqual([piece.sources for piece in mutant_patches.pieces(batch, {"b": 2, "d": 1})],
                         [("b",), ("d",), ("a", "c")])

"""tools/tidy.py and the masking that all source checks rest on."""

import os
import unittest

from tree import Tree

import cxx
import tidy

MARKER = "TO" "DO"


class Tidy(unittest.TestCase):
    def findings(self, path, text):
        with Tree({path: text}) as root:
            return tidy.check(root)

    def test_a_clean_file(self):
        self.assertEqual(self.findings("src/a.h", "#pragma once\nint f();\n"), [])

    def test_each_finding(self):
        cases = {
            "blanks at the end": "#pragma once\nint f(); \n",
            "a tab": "#pragma once\n\tint f();\n",
            "unfinished": f"#pragma once\n// {MARKER}: more\n",
            "no newline": "#pragma once\nint f();",
            "#pragma once": "int f();\n",
            "701 lines": "#pragma once\n" + "int f();\n" * 699,
            "a function of 102 lines": "#pragma once\nint f() {\n" + "  g();\n" * 100 + "}\n",
        }
        for part, text in cases.items():
            with self.subTest(part):
                found = self.findings("src/a.h", text)
                self.assertEqual(len(found), 1, found)
                self.assertIn(part, found[0])

    def test_a_constant_that_hides_a_headers(self) -> None:
        files = {"src/a/a.h": "#pragma once\ninline constexpr int kSize = 1;\n",
                 "src/a/b.cpp": "constexpr int kSize = 2;\n", "src/c/c.cpp": "constexpr int kSize = 3;\n"}
        with Tree(files) as root:
            self.assertEqual(tidy.check(root), ["src/a/b.cpp:1: kSize hides the constant of src/a/a.h"])

    def test_two_classes_of_one_name(self) -> None:
        def header(scope: str) -> str:
            return f"#pragma once\nnamespace {scope}{{\nclass A {{\n}};\n}}  // namespace\n"

        files = {"src/a.h": header("x "), "src/b.h": header("x "), "src/c.h": header("y "), "src/d.h": header("")}
        with Tree(files) as root:
            found = tidy.check(root)
        self.assertEqual(found, ["src/b.h:1: x::A is also defined in src/a.h"])

    def test_a_signature_over_two_lines_and_its_neighbours(self):
        body = "    g();\n" * 60
        text = ("#pragma once\nclass A {\n  int f(int a,\n        int b) {\n" + body + "  }\n"
                "  A()\n      : a_(1),\n        b_(2) {\n    g();\n  }\n"
                "  int h() {\n    if (a) {\n" + body + "    }\n  }\n};\n")
        self.assertEqual(self.findings("src/a.h", text), [])
        found = self.findings("src/a.h", text.replace(body, body * 2, 1))
        self.assertEqual(len(found), 1, found)
        self.assertIn("src/a.h:3: a function of 123 lines", found[0])

    def test_a_script_must_be_executable(self):
        with Tree({"tools/x": "#!/bin/sh\n"}) as root:
            self.assertIn("cannot be executed", tidy.check(root)[0])
            os.chmod(os.path.join(root, "tools/x"), 0o755)
            self.assertEqual(tidy.check(root), [])

    def test_messages_are_not_compared(self) -> None:
        for code in ('s.message() == "x"', "kText != r.status().message()", 's.message().starts_with("x")',
                     's.message()\n.find("x")'):
            with self.subTest(code):
                self.assertIn("use a Reason", self.findings("src/a.cpp", f"bool b = {code};\n")[0])
                self.assertEqual(self.findings("tests/a.cpp", f"bool b = {code};\n"), [])
        self.assertEqual(self.findings("src/a.cpp", 'auto t = s.message() + "x";  // message() == y\n'), [])

    def test_long_comments_only_in_new_files(self) -> None:
        with Tree({"src/a.cpp": "// " + "x" * 98 + "\n// " + "x" * 97 + "\n"}) as root:
            self.assertEqual(tidy.check(root), [])
            self.assertEqual(tidy.check(root, {"src/a.cpp"}), ["src/a.cpp:1: a comment of 101 columns, at most 100"])

    def test_unusual_names_only_in_new_files(self) -> None:
        text = "int kMostRows = old.most;  // at most\nint least = kReadPatience;\nint almost = seal_all(1);\n"
        with Tree({"src/a.cpp": text}) as root:
            self.assertEqual(tidy.check(root), [])
            self.assertEqual([finding.split(": ")[1] for finding in tidy.check(root, {"src/a.cpp"})],
                             ["kMostRows", "least", "kReadPatience", "seal_all"])

    def test_a_crowded_folder(self) -> None:
        files = {f"src/a/{i}.cpp": "" for i in range(30)} | {"src/a/b/c.cpp": ""}
        with Tree(files) as root:
            self.assertEqual(tidy.check(root), [])
        with Tree(files | {"src/a/more.cpp": ""}) as root:
            self.assertIn("src/a:1: 31 source files", tidy.check(root)[0])

    def test_a_large_file(self):
        found = self.findings("docs/x.bin", "a" * (tidy.BYTES + 1))
        self.assertIn("do not belong in git", found[0])


class Mask(unittest.TestCase):
    def test_keeps_lines_and_columns(self):
        text = 'int a; // b\nconst char* c = "d\\"e"; /* f\ng */ int h = 1\'000; char i = \'"\';\n'
        masked = cxx.mask(text)
        self.assertEqual(len(masked), len(text))
        self.assertEqual(masked.count("\n"), text.count("\n"))
        for gone in "bdefg":
            self.assertNotIn(gone, masked.replace("const char", "").replace("char", ""))
        self.assertIn("int h = 1'000; char i =", masked)

    def test_raw_strings(self):
        masked = cxx.mask('auto a = R"x(std::thread " )x"; int b;')
        self.assertEqual(masked.split(), ["auto", "a", "=", ";", "int", "b;"])

    def test_includes_survive(self):
        self.assertEqual(cxx.includes(cxx.mask('#include "a/b.h"  // why\n# include <c>\n//#include <d>\n')),
                         [(1, '"', "a/b.h"), (2, "<", "c")])


if __name__ == "__main__":
    unittest.main()

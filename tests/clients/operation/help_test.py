"""The command line without a node: mistyped commands, help and its examples, and completion."""

import os
import re
import shlex
import shutil
import subprocess
import tempfile
import unittest
from collections.abc import Sequence

from support.program import run_drumlin
from support.world import BINARY


class TypedWrongly(unittest.TestCase):
    def says(self, arguments: Sequence[str], *parts: str) -> str:
        done = run_drumlin(*arguments)
        self.assertEqual((done.returncode, done.stdout), (2, ""), done.stderr)
        for part in parts:
            self.assertIn(part, done.stderr)
        return done.stderr

    def test_alone_it_says_what_is_next(self) -> None:
        said = self.says([], "drumlin server", "--help")
        self.assertLess(len(said.splitlines()), 10)
        self.says(["admin"], "drumlin admin status", "drumlin admin users")
        self.says(["admin", "wal"], "drumlin admin wal status")

    def test_commands(self) -> None:
        self.says(["sevrer"], 'unknown command "sevrer"; did you mean "drumlin server"?')
        self.says(["admin", "stats"], 'did you mean "drumlin admin status"?')
        self.says(["admin", "users", "crate", "me"], 'did you mean "drumlin admin users create"?')
        self.says(["version"], 'did you mean "drumlin --version"?')
        self.says(["help"], 'did you mean "drumlin --help"?')
        self.assertNotIn("did you mean", self.says(["weather"], 'unknown command "weather"', "server"))

    def test_flags(self) -> None:
        self.says(["server", "--lisen", "0.0.0.0"], "unknown flag --lisen; did you mean --listen?")
        self.says(["admin", "status", "--jsno"], "did you mean --json?")
        self.says(["--verson"], "did you mean --version?")
        self.says(["-v"], "did you mean --version?")
        self.says(["server", "-p", "9100"], "did you mean --port?")
        self.says(["server", "--port", "70000"], "--port", "70000", "65533")
        for address in (":9000", "0.0.0.0:9000", "[::]:9000"):
            self.says(["server", "--listen", address], "--port N")
        self.says(["inspect", "--no-record"], "did you mean --no-records?")
        self.assertNotIn("did you mean", self.says(["server", "--weather=fine"], "unknown flag --weather"))

    def test_times_take_a_unit(self) -> None:
        for command in (["backup", "place", "--every"], ["admin", "token", "--lifetime"],
                        ["admin", "can-stop", "--delay"],
                        ["import", "--from-s3", "URL", "--follow", "--interval"]):
            for time in ("90", "1m30s"):  # the configuration is read after the flags
                self.assertIn("missing.toml", run_drumlin(*command, time, "--config", "missing.toml").stderr)
            self.says([*command, "1.5s"], "a duration in whole seconds")

    def test_variables(self) -> None:
        done = run_drumlin("admin", "status", "--data", "/nowhere", env={**os.environ, "DRUMLIN_ACCESS_KEY": "x"})
        self.assertIn("did you mean DRUMLIN_AUTH_ACCESS_KEY?", done.stderr)


class AdminHelp(unittest.TestCase):
    def commands(self) -> list[str]:
        """All commands below `drumlin admin`, such as "drumlin admin keys list", even if no help lists them."""
        script = run_drumlin("completion", "bash").stdout
        found = re.findall(r"^    '(drumlin admin [a-z -]+)'\)$", script, re.MULTILINE)
        self.assertIn("drumlin admin keys list", found)
        return found

    def test_every_command_is_listed_under_a_task_with_an_example(self) -> None:
        shown = run_drumlin("admin", "--help").stdout
        self.assertNotIn("Subcommands:", shown, "add an example to src/cli/commands/admin_help.cpp")
        listed = re.findall(r"^  ([a-z-]+) +\S.*\n +drumlin admin \1\b", shown, re.MULTILINE)
        self.assertEqual(sorted(listed), sorted({command.split()[2] for command in self.commands()}))
        self.assertLessEqual(max(map(len, shown.splitlines())), 100)

    def test_every_command_has_examples_that_parse(self) -> None:
        examples: set[str] = set()
        for command in self.commands():
            shown = run_drumlin(*command.split()[1:], "--help").stdout.partition("Examples:\n")[2]
            own = [line.strip() for line in shown.splitlines() if line]
            self.assertTrue(own, f"{command} has no example")
            for example in own:
                self.assertTrue(f"{example} ".startswith(f"{command} "), example)
            examples.update(own)
        with tempfile.TemporaryDirectory() as empty:
            for example in sorted(examples):
                with self.subTest(example):
                    # A command reads its first file after parsing, and before it contacts a node.
                    words = shlex.split(re.sub(r" --config \S+", "", example))[1:]
                    config = [] if "simulate" in words else ["--config", "missing.toml"]
                    done = run_drumlin(*words, *config, cwd=empty)
                    self.assertRegex(done.stderr, r"^drumlin: .*(missing\.toml|policy\.json|audit\.log\.1)")


class Completion(unittest.TestCase):
    def complete(self, line: str, directory: str = "/") -> list[str]:
        """What bash offers at the end of the line; its words are cut as bash cuts them."""
        words = [word for word in re.split(r"\s+|(=)", line) if word]
        if line.endswith(" "):
            words.append("")
        script = ('source <("$0" completion bash); COMP_WORDS=("$@"); COMP_CWORD=$(($# - 1)); _drumlin 2>&1; '
                  'printf "%s\\n" "${COMPREPLY[@]}"')
        done = subprocess.run(["bash", "-c", script, BINARY, *words], capture_output=True, text=True, timeout=60,
                              check=True, cwd=directory)
        return done.stdout.splitlines()

    def test_commands_at_every_depth(self) -> None:
        self.assertEqual(self.complete("drumlin ser"), ["server"])
        self.assertIn("admin", self.complete("drumlin "))
        self.assertEqual(self.complete("drumlin admin st"), ["status"])
        verbs = ["create", "delete", "disable", "enable", "list"]
        self.assertEqual(sorted(self.complete("drumlin admin users ")), verbs)
        self.assertEqual(self.complete("drumlin completion z"), ["zsh"])

    def test_flags_and_settings(self) -> None:
        self.assertEqual(self.complete("drumlin server --conf"), ["--config"])
        self.assertEqual(self.complete("drumlin admin verify --de"), ["--deep"])
        self.assertEqual(self.complete("drumlin server --set log.le"), ["log.level="])
        self.assertEqual(self.complete("drumlin server --set log.level=in"), [""])

    def test_choices(self) -> None:
        self.assertEqual(self.complete("drumlin admin coding "), ["2+2", "4+2", "8+3", "off"])
        self.assertEqual(self.complete("drumlin export --format j"), ["jsonl"])

    def test_files(self) -> None:
        with tempfile.TemporaryDirectory() as directory:
            os.mkdir(os.path.join(directory, "my data"))
            open(os.path.join(directory, "my file"), "w", encoding="utf-8").close()
            self.assertEqual(self.complete("drumlin server --data m", directory), ["my data"])
            self.assertEqual(sorted(self.complete("drumlin inspect m", directory)), ["my data", "my file"])
            self.assertEqual(sorted(self.complete("drumlin server --config=m", directory)), ["my data", "my file"])

    def test_every_command_of_the_help_is_offered(self) -> None:
        for path in ([], ["admin"], ["admin", "keys"]):
            shown = run_drumlin(*path, "--help").stdout.partition("Examples:\n")[0]
            names = re.findall(r"^  ([a-z][a-z-]*) ", shown, re.MULTILINE)
            self.assertGreater(len(names), 2)
            self.assertEqual(sorted(self.complete(" ".join(["drumlin", *path]) + " ")), sorted(names))

    def test_other_shells(self) -> None:
        for shell in ("zsh", "fish"):
            script = run_drumlin("completion", shell)
            self.assertEqual((script.returncode, script.stderr), (0, ""))
            self.assertIn("drumlin admin status", script.stdout)
            if shutil.which(shell):
                subprocess.run([shell, "-n"], input=script.stdout, text=True, check=True, timeout=60)
        done = run_drumlin("completion", "tcsh")
        self.assertEqual((done.returncode, done.stdout), (2, ""))
        self.assertIn("bash", done.stderr)


if __name__ == "__main__":
    unittest.main()

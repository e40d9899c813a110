"""tools/deps on systems that scripts stand in for. Its PATH has no real apt."""

import pathlib
import shutil
import subprocess
import tempfile
import unittest

DEPS = pathlib.Path(__file__).resolve().parents[2] / "tools" / "deps"
BASH = str(shutil.which("bash"))


class Deps(unittest.TestCase):
    def setUp(self) -> None:
        self.bin = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name in ("awk", "uname"):
            self.script(name, f'exec {shutil.which(name)} "$@"')

    def script(self, name: str, text: str = "") -> None:
        (self.bin / name).write_text(f"#!{BASH}\n{text}\n")
        (self.bin / name).chmod(0o755)

    def deps(self, *flags: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run([BASH, DEPS, *flags], env={"PATH": str(self.bin)}, capture_output=True, text=True,
                              timeout=60, check=False)

    def missing(self, unknown: str, installed: str) -> list[str]:
        self.script("dpkg-query", f"echo {installed} installed")
        self.script("apt-cache", f"""shift; for name; do
            case $name in {unknown}) version='(none)' ;; *) version=1 ;; esac
            printf '%s:\\n  Candidate: %s\\n' $name $version; done""")
        return self.deps("--check").stdout.split()

    def test_an_older_default_boost_does_not_count(self) -> None:
        self.assertIn("libboost1.81-dev", self.missing(unknown="nothing", installed="libboost-dev"))

    def test_it_takes_the_names_that_apt_has(self) -> None:
        missing = self.missing(unknown="*1.81*|*-22*|librocksdb-dev", installed="ccache")
        self.assertLessEqual({"libboost-json-dev", "librocksdb-dev"}, set(missing))
        self.assertFalse({"libboost1.81-dev", "clang-22", "ccache"} & set(missing))

    def test_without_apt_it_needs_only_the_programs(self) -> None:
        for name in ("cmake", "c++", "python3"):
            self.script(name)
        done = self.deps("--run")
        self.assertEqual(done.returncode, 1)
        self.assertIn("needs these programs: ninja\n", done.stderr)
        self.script("ninja")
        self.assertEqual(self.deps("--run").returncode, 0)
        self.assertIn("needs these programs: git\n", self.deps().stderr)

    def test_other_systems_get_the_command_for_a_container(self) -> None:
        self.script("uname", "echo Darwin")
        done = self.deps()
        self.assertEqual(done.returncode, 1)
        self.assertIn("docker run", done.stderr)

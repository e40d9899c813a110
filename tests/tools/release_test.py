"""tools/release, in a temporary repository with stand-ins for tools/package and tools/image."""

import os
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent.parent
sys.path.insert(0, str(ROOT / "packaging"))
import release

NOTES = "### Fixed\n\n- A bug.\n"
CHANGELOG = (f"# Changelog\n\n## 1.2.30\n\nLater.\n\n## 1.2.3 (unreleased)\n\n{NOTES}\n"
             "## 1.2.3 preview\n\nEarlier.\n")
FILES = {
    ".gitignore": "/build/\n",
    "CHANGELOG.md": CHANGELOG,
    "CMakeLists.txt": "project(drumlin VERSION 1.2.3 LANGUAGES C CXX)\n",
    "tools/image": '#!/bin/sh\necho image >"$2"\necho "$2"\n',
    "tools/package": '#!/bin/sh\nmkdir -p build\ntouch build/started\necho deb >"$2/a.deb"\necho tar >"$2/a.tar.gz"\n',
}
# Neither the user's git configuration nor the repository of a calling hook may reach the test's repository.
ENVIRONMENT = {"PATH": os.environ["PATH"], "GIT_CONFIG_GLOBAL": os.devnull, "GIT_CONFIG_NOSYSTEM": "1"}


class Release(unittest.TestCase):
    def setUp(self) -> None:
        self.scratch = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="drumlin-release-test-")))
        self.repository = self.scratch / "a clone"
        self.dist = self.repository / "build" / "dist"
        (self.repository / "tools").mkdir(parents=True)
        shutil.copy(ROOT / "tools" / "release", self.repository / "tools")
        self.git("init")
        self.commit(FILES)

    def git(self, *words: str) -> None:
        subprocess.run(["git", "-c", "user.name=test", "-c", "user.email=test@localhost", *words],
                       cwd=self.repository, env=ENVIRONMENT, capture_output=True, check=True)

    def commit(self, files: dict[str, str]) -> None:
        for name, text in files.items():
            (self.repository / name).write_text(text, encoding="utf-8")
            (self.repository / name).chmod(0o755 if text.startswith("#!") else 0o644)
        self.git("add", ".")
        self.git("commit", "-m", "files")

    def run_tool(self, *words: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run([self.repository / "tools" / "release", *words], cwd=self.scratch, env=ENVIRONMENT,
                              capture_output=True, text=True, check=False)

    def assert_refused(self, words: list[str], *parts: str, code: int = 1) -> None:
        done = self.run_tool(*words)
        self.assertEqual((done.returncode, done.stdout), (code, ""), done.stderr)
        for part in parts:
            self.assertIn(part, done.stderr)
        self.assertFalse((self.repository / "build").exists(), "the build has started")

    def test_writes_packages_checksums_and_notes(self) -> None:
        done = self.run_tool("1.2.3")
        self.assertEqual(done.returncode, 0, done.stderr)
        packages = ["a.deb", "a.tar.gz", f"drumlin-1.2.3-linux-{release.architecture()}.oci.tar"]
        paths = [self.dist / name for name in [*packages, "SHA256SUMS", "NOTES.md"]]
        self.assertEqual(done.stdout.splitlines(), [str(path) for path in paths])
        self.assertCountEqual(self.dist.iterdir(), paths)
        self.assertEqual((self.dist / "NOTES.md").read_text(encoding="utf-8"), NOTES)
        checked = subprocess.run(["sha256sum", "--check", "SHA256SUMS"], cwd=self.dist, env=ENVIRONMENT,
                                 capture_output=True, text=True, check=True)
        self.assertEqual(checked.stdout.splitlines(), [f"{name}: OK" for name in packages])

    def test_other_files_in_a_relative_out_are_kept_and_not_listed(self) -> None:
        out = self.scratch / "my files"
        out.mkdir()
        (out / "old.deb").touch()
        self.assertEqual(self.run_tool("--out", "my files", "1.2.3").returncode, 0)
        self.assertTrue((out / "old.deb").exists())
        self.assertNotIn("old.deb", (out / "SHA256SUMS").read_text(encoding="utf-8"))

    def test_a_failed_build_leaves_no_files(self) -> None:
        self.commit({"tools/image": "#!/bin/sh\necho no space >&2\nexit 1\n"})
        done = self.run_tool("1.2.3")
        self.assertEqual(done.returncode, 1)
        self.assertIn("no space\ntools/release: tools/image failed", done.stderr)
        self.assertEqual(list(self.dist.iterdir()), [])

    def test_refuses_another_version(self) -> None:
        for version in ("1.2.30", "1.2", "v1.2.3", "1.2.*"):
            self.assert_refused([version], f"is 1.2.3, not {version}", "CMakeLists.txt")

    def test_refuses_a_missing_or_empty_section(self) -> None:
        for changelog in (CHANGELOG.replace("1.2.3 (unreleased)", "1.2.4"), CHANGELOG.replace(NOTES, "")):
            self.commit({"CHANGELOG.md": changelog})
            self.assert_refused(["1.2.3"], "no notes for 1.2.3", '"## 1.2.3"')

    def test_refuses_an_old_version_for_new_changes(self) -> None:
        self.commit({"CHANGELOG.md": CHANGELOG.replace("1.2.30", "Unreleased")})
        self.assert_refused(["1.2.3"], "changes after 1.2.3", "raise the version")

    def test_refuses_a_changed_file(self) -> None:
        (self.repository / "CHANGELOG.md").write_text(CHANGELOG + "More.\n", encoding="utf-8")
        self.assert_refused(["1.2.3"], "commit, stash or remove", "M CHANGELOG.md")

    def test_refuses_an_untracked_file(self) -> None:
        self.git("config", "status.showUntrackedFiles", "no")
        (self.repository / "new.cpp").touch()
        self.assert_refused(["1.2.3"], "commit, stash or remove", "?? new.cpp")

    def test_refuses_a_tree_without_git(self) -> None:
        shutil.rmtree(self.repository / ".git")
        self.assert_refused(["1.2.3"], "not a git repository", "build from a clone")

    def test_refuses_an_out_that_is_a_file(self) -> None:
        (self.scratch / "file").touch()
        self.assert_refused(["1.2.3", "--out", "file"], "choose another --out")

    def test_refuses_wrong_arguments(self) -> None:
        for words in ([], ["1.2.3", "--out"], ["1.2.3", "--publish"], ["1.2.3", "dist"]):
            self.assert_refused(words, "usage: tools/release VERSION", code=2)

    def test_accepts_the_version_and_changelog_of_this_project(self) -> None:
        self.commit({name: (ROOT / name).read_text(encoding="utf-8").replace("## Unreleased", "## Later")
                     for name in ("CMakeLists.txt", "CHANGELOG.md")})
        done = self.run_tool(release.version())
        self.assertEqual(done.returncode, 0, done.stderr)


class Version(unittest.TestCase):
    def test_image_names_in_packaging_have_the_version_of_the_project(self) -> None:
        found = [(path, version) for path in (ROOT / "packaging").rglob("*") if path.is_file()
                 for version in re.findall(rb"\bdrumlin(?:-sim)?:(\d+\.\d+\.\d+)", path.read_bytes())]
        self.assertTrue(found)
        self.assertEqual([(path, version) for path, version in found if version.decode() != release.version()], [])


if __name__ == "__main__":
    unittest.main()

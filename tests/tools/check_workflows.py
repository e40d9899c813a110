"""Runs actionlint over the GitHub workflows. Exit code 77 if actionlint is neither in build/venv nor on the PATH."""

import shutil
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent.parent
PREFIX = ROOT / "build" / "venv" / "actionlint"
SKIPPED = 77  # tests/tools/CMakeLists.txt tells ctest


def main() -> int:
    actionlint = shutil.which("actionlint", path=PREFIX / "bin") or shutil.which("actionlint")
    if actionlint is None:
        print("actionlint is not on the PATH; tools/venv installs it if micromamba is there", file=sys.stderr)
        return SKIPPED
    workflows = [*sorted(ROOT.glob(".github/workflows/*.yml")), ROOT / "packaging" / "campaigns" / "github.yml"]
    return subprocess.run([actionlint, *workflows], cwd=ROOT, check=False).returncode


if __name__ == "__main__":
    sys.exit(main())

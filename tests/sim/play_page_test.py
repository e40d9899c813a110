"""The page of `drumlin-sim play` in headless Chromium: tests/clients/js/play/check.mjs has the scenarios."""

import os
import shutil
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
SKIPPED = 77


def check(simulator: Path) -> int:
    """The exit code. The simulator runs outside the source tree, which it must not need."""
    chromium, node = shutil.which("chromium"), ROOT / "build/venv/js/node"
    if chromium is None or not node.exists():
        print("SKIPPED: needs Chromium (sudo apt install chromium), and Node.js from tools/venv", file=sys.stderr)
        return SKIPPED
    script = ROOT / "tests/clients/js/play/check.mjs"
    return subprocess.run([node, script, chromium, simulator.resolve(), *sys.argv[1:]], cwd="/", check=False).returncode


if __name__ == "__main__":
    sys.exit(check(Path(os.environ["DRUMLIN_SIM_BINARY"])))

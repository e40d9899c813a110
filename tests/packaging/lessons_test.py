"""The lessons and the page of `play`, from the archive of the simulator, in headless Chromium."""

import subprocess
import sys
import tempfile
from pathlib import Path

import machine

sys.path.insert(0, str(machine.ROOT / "tests" / "sim"))
import play_page_test

if __name__ == "__main__":
    with tempfile.TemporaryDirectory(prefix="drumlin-lessons-") as directory:
        subprocess.run(["tar", "-xf", machine.SIMULATOR, "--strip-components=1", "-C", directory], check=True)
        sys.exit(play_page_test.check(Path(directory, "drumlin-sim")))

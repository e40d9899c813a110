"""How long each pending step of a build will take, relative to the others. tools/run estimates the time left from that.

    python3 tools/lib/build_weights.py BUILD_DIRECTORY TARGET

Prints "weight NUMBER OBJECT" for each object that has not been compiled yet.
"""

from __future__ import annotations

import json
import pathlib
import re
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
# Fitted to the batches of the server: the headers of one cost as much as this many bytes of its own sources.
BYTES_FOR_HEADERS = 30_000


def weight_of(source: pathlib.Path) -> int:
    """A batch (cmake/Batches.cmake) weighs as much as the files that it includes."""
    files = [source]
    if source.parent.name == "batches":
        files = [ROOT / name for name in re.findall(r'#include "(.*)"', source.read_text(encoding="utf-8"))]
    return BYTES_FOR_HEADERS + sum(file.stat().st_size for file in files if file.exists())


def pending_objects(build: pathlib.Path, target: str) -> dict[str, pathlib.Path]:
    """With their sources. A dry run of ninja cannot tell, because it stops at CMake's check for new files."""
    needed = subprocess.run(["ninja", "-C", build, "-t", "inputs", target], capture_output=True, text=True, check=True)
    missing = {name for name in needed.stdout.splitlines() if name.endswith(".o") and not (build / name).exists()}
    commands = json.loads((build / "compile_commands.json").read_text(encoding="utf-8"))
    sources = {each["command"].partition(" -o ")[2].split()[0]: pathlib.Path(each["file"]) for each in commands}
    return {name: sources[name] for name in sorted(missing & sources.keys())}


if __name__ == "__main__":
    for output, file in pending_objects(pathlib.Path(sys.argv[1]), sys.argv[2]).items():
        print("weight", weight_of(file), output)

"""AWS's SDK for Go 2 and MinIO's client for Go, from go/main.go."""

import os
import shutil
import subprocess
import sys
import unittest

from support.world import ROOT, World

SOURCES = os.path.join(ROOT, "tests", "clients", "go")
PROGRAM = os.path.join(ROOT, "build", "venv", "go-clients")


def build() -> str:
    """Why the program cannot be built; empty: it is there."""
    if shutil.which("go") is None:
        return "there is no Go"
    # Whatever the toolchain is, it may not look for a newer one.
    environment = {**os.environ, "GOTOOLCHAIN": "local", "GOFLAGS": "-mod=readonly"}
    fetched = subprocess.run(["go", "mod", "download"], cwd=SOURCES, env=environment, capture_output=True, text=True,
                             timeout=120, check=False)
    if fetched.returncode != 0:
        return "go could not fetch the modules: " + fetched.stderr.strip()[-300:]
    subprocess.run(["go", "build", "-o", PROGRAM, "."], cwd=SOURCES, env=environment, timeout=500, check=True)
    return ""


class Go(unittest.TestCase):
    def test_clients(self) -> None:
        with World() as world:
            environment = {**world.environment(), "ENDPOINT": world.nodes[0].s3}
            done = subprocess.run([PROGRAM], env=environment, capture_output=True, text=True, timeout=180, check=False)
            self.assertEqual((done.returncode, done.stdout), (0, "done\n"), done.stderr[-4000:])


if __name__ == "__main__":
    missing = build()
    if missing:
        print("skipped:", missing)
        sys.exit(77)
    unittest.main()

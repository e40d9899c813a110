"""A quarter of the plans that once failed must hold. Each commit draws another quarter.

    tests/sim/corpus_test.py DRUMLIN-SIM

All of them take a sixth of the time that continuous integration has; `tools/test --part swarm` runs them.
"""

import pathlib
import random
import subprocess
import sys
import tempfile

CORPUS = pathlib.Path(__file__).resolve().parents[2] / "scenarios" / "corpus"


def main(binary: str) -> int:
    commit = subprocess.run(["git", "rev-parse", "HEAD"], cwd=CORPUS, capture_output=True, text=True, check=False)
    plans = sorted(CORPUS.glob("*.plan"))
    with tempfile.TemporaryDirectory() as folder:
        for plan in random.Random(commit.stdout).sample(plans, len(plans) // 4):
            pathlib.Path(folder, plan.name).symlink_to(plan)
        done = subprocess.run([binary, "corpus", "verify", folder], stdout=subprocess.PIPE, text=True, check=False)
    print(done.stdout.replace(folder, "scenarios/corpus"), end="")
    return done.returncode


if __name__ == "__main__":
    sys.exit(main(sys.argv[1]))

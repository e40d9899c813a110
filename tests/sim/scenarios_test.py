"""Some seeds of the scenarios that reach what the default mix seldom does: none may fail.

    tests/sim/scenarios_test.py DRUMLIN-SIM [SEEDS]
"""

import json
import subprocess
import sys

# Bodies of several pieces, damaged bytes, disks of another node, followers that need snapshots, dates in the future.
SCENARIOS = ("kv", "files", "rot", "disks", "snapshots", "clocks", "ledger", "salvage", "model", "holds", "serial",
             "capacity", "slots", "oracle", "uneven", "addresses", "displaced", "fill", "reactions", "keys", "drills")


def main(binary, seeds):
    failed = 0
    for name in SCENARIOS:
        done = subprocess.run([binary, "swarm", "--scenario", f"scenarios/{name}.scenario", "--seeds", f"1..{seeds}"],
                              stdout=subprocess.PIPE, text=True, check=False)
        lines = done.stdout.splitlines()
        summary = json.loads(lines[-1])
        assert summary["summary"] and summary["runs"] == seeds, "the last line is not the summary"
        print(f"{name}: {summary['pass']} pass, {summary['inconclusive']} inconclusive, {summary['fail']} fail")
        for line in lines[:-1]:
            if json.loads(line)["outcome"] == "fail":
                failed += 1
                print(line)
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1], int(sys.argv[2]) if len(sys.argv) > 2 else 60))

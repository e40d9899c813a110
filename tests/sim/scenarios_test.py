"""Seeds of the scenarios that reach rare cases, and the written plans: none may fail.

    tests/sim/scenarios_test.py DRUMLIN-SIM [SEEDS]
"""

import concurrent.futures
import json
import os
import pathlib
import subprocess
import sys

# Bodies of several pieces, damaged bytes, disks of another node, followers that need snapshots, dates in the future.
SCENARIOS = ("kv", "files", "rot", "disks", "snapshots", "clocks", "ledger", "appends", "salvage", "model", "holds",
             "serial", "capacity", "slots", "oracle", "uneven", "addresses", "displaced", "fill", "reactions", "keys",
             "drills", "sites", "standby", "remotes", "hosts", "races", "histories", "older-histories", "packs")


def run_all(commands: list[list[str | pathlib.Path]]) -> list[subprocess.CompletedProcess[str]]:
    """As many at a time as there are processors."""
    with concurrent.futures.ThreadPoolExecutor(os.process_cpu_count()) as pool:
        return list(pool.map(lambda words: subprocess.run(words, capture_output=True, text=True, check=False),
                             commands))


def main(binary, seeds):
    failed = 0
    folders = (pathlib.Path("scenarios", name) for name in ("pairs", "plans"))
    plans = sorted(plan for folder in folders for plan in folder.glob("*.plan"))
    replays = run_all([[binary, "replay", plan] for plan in plans])
    for plan, done in zip(plans, replays, strict=True):
        if done.returncode != 0:
            failed += 1
            print(f"{plan}: {done.stdout}{done.stderr}")
    swarms = run_all([[binary, "swarm", "--scenario", f"scenarios/{name}.scenario", "--seeds", f"1..{seeds}",
                       "--jobs", "1"] for name in SCENARIOS])
    for name, done in zip(SCENARIOS, swarms, strict=True):
        # The progress lines on stderr would push the failures out of a shortened log.
        lines = done.stdout.splitlines()
        assert lines, done.stderr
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

"""A swarm of seeds holds, and was worth running: operations succeed, faults are felt, checkers check.

    tests/sim/swarm_test.py DRUMLIN_SIM [SEEDS]
"""

import json
import os
import subprocess
import sys

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
sys.path.insert(0, os.path.join(ROOT, "tools"))
import probes  # noqa: E402

# Not full_disk: nodes refuse writes before one finds no room. That they had to, the probe disk.short says.
FAMILIES = ("buggify", "client_cut", "clock", "clog", "connection_loss", "corrupt_packet", "crash", "half_open",
            "halt", "latency", "lost_write", "one_way", "partial_io", "partition", "pause", "power",
            "power_all", "read_error", "refused_connect", "short_write", "slow_cpu", "slow_disk", "stalled_disk",
            "sync_error", "torn_write", "write_error")
CHECKERS = ("election", "vote", "completeness", "commit", "apply", "gate", "durability", "recovery", "floor",
            "linearizable", "listing", "bucket", "body", "answer", "acknowledge", "read", "digest", "progress",
            "log_time", "skew", "search", "uploads", "serializable", "list_cursor")

EXIT_INCONCLUSIVE = 14
SEEDS_FOR_PROBES = 400  # tools/probes.py lists as rare what so many seeds do not reach


def complaints(summary):
    """What is wrong with a summary of many seeds."""
    runs = summary["runs"]
    if summary["fail"]:
        yield f"{summary['fail']} of {runs} runs failed: {summary['failures']}"
    if summary["inconclusive"] > max(0, runs // 100):
        yield f"{summary['inconclusive']} of {runs} runs are inconclusive: {summary['failures']}"
    # The faults must leave the cluster at work: 93 % were answered when this was written.
    if summary["ops_answered"] < 0.85 * summary["ops"]:
        yield f"only {summary['ops_answered']} of {summary['ops']} operations were answered"
    # And what is asked must not be mostly what is refused by right: 404, 412, 403 and the like were a third of it.
    if summary["ops_succeeded"] < 0.5 * summary["ops"]:
        yield f"only {summary['ops_succeeded']} of {summary['ops']} operations succeeded"
    # An eighth of all seeds, less two standard deviations of so small a sample.
    least = runs / 8 - 2 * (runs / 8 * 7 / 8) ** 0.5
    for family in FAMILIES:
        felt = summary["faults"].get(family, {}).get("seeds_effective", 0)
        if felt < least:
            yield f"fault family {family} was felt in {felt} of {runs} seeds"
    for checker in CHECKERS:
        if not summary["checks"].get(checker):
            yield f"checker {checker} never ran"
    names = probes.in_source(ROOT)
    yield from probes.complaints(summary, names if runs >= SEEDS_FOR_PROBES else names & set(summary["probes"]))
    # The simulator knows which it did not reach, as otherwise a campaign could not name them.
    if set(summary["unreached"]) != names - set(summary["probes"]):
        yield f"unreached are {sorted(names - set(summary['probes']))}, not {summary['unreached']}"


def main(binary, seeds):
    command = [binary, "swarm", "--seeds", f"1..{seeds}"]
    process = subprocess.run(command, stdout=subprocess.PIPE, text=True, check=False)
    lines = process.stdout.splitlines()
    for line in lines[:-1]:
        if json.loads(line)["outcome"] != "pass":
            print(line)
    summary = json.loads(lines[-1])
    print(json.dumps(summary, indent=1))
    assert summary["summary"] and summary["runs"] == seeds, "the last line is not the summary"
    problems = list(complaints(summary))
    for problem in problems:
        print("PROBLEM:", problem)
    # One inconclusive run makes an exit code of its own; how many there may be is said above.
    bad_exit = process.returncode not in (0, EXIT_INCONCLUSIVE)
    return 1 if problems or bad_exit else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1], int(sys.argv[2]) if len(sys.argv) > 2 else 400))

"""Runs of a simulator, with their CPU time."""

from __future__ import annotations

import dataclasses
import json
import os
import pathlib
import resource
import signal
import subprocess
import tempfile
from collections.abc import Mapping, Sequence
from typing import Any

SLOTS = 1 << 20  # as in mutant_switch.h
_INTERRUPTS = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)


@dataclasses.dataclass(frozen=True)
class Run:
    outcome: str
    failure: str  # the report's class
    detail: str
    trace_hash: str
    cpu_s: float


def measured(command: Sequence[str | pathlib.Path], environment: Mapping[str, str] | None = None,
             cpu_limit_s: int | None = None) -> tuple[int, str, float]:
    """Exit code, standard output and CPU seconds, with those of the processes that it started."""
    with tempfile.TemporaryFile("w+", errors="replace") as out:
        with subprocess.Popen(command, stdout=out, stderr=subprocess.DEVNULL,
                              env={**os.environ, **(environment or {})}) as process:
            if cpu_limit_s is not None:
                resource.prlimit(process.pid, resource.RLIMIT_CPU, (cpu_limit_s, cpu_limit_s))
            _, status, usage = os.wait4(process.pid, 0)
            process.returncode = os.waitstatus_to_exitcode(status)
        out.seek(0)
        return process.returncode, out.read(), usage.ru_utime + usage.ru_stime


def run_seed(program: pathlib.Path, seed: int, cpu_limit_s: int, environment: Mapping[str, str] | None = None) -> Run:
    """One seed of the default mix: the run that `swarm` makes of it."""
    # --cpu-limit only binds the run's child process, and its parent executes some of the product too.
    code, out, cpu_s = measured([program, "run", "--seed", str(seed), "--cpu-limit", str(cpu_limit_s)], environment,
                                cpu_limit_s + 1)
    report: dict[str, Any] = {"outcome": "fail", "class": "crash/no report", "detail": f"exit code {code}"}
    if out.endswith("}\n"):
        report = json.loads(out.rsplit("\n", 2)[-2])
    # An interrupted run must not be taken for a mutant's death.
    if any(code == -number or report.get("class") == f"crash/{signal.strsignal(number)}" for number in _INTERRUPTS):
        raise KeyboardInterrupt
    return Run(report["outcome"], report.get("class", ""), report.get("detail", ""), report.get("trace_hash", ""),
               cpu_s)


def run_marked(program: pathlib.Path, seed: int, cpu_limit_s: int) -> tuple[Run, bytes]:
    """A run of a schema without a mutant, and the two marks of each slot (mutant_switch.h)."""
    with tempfile.NamedTemporaryFile(dir=program.parent) as file:
        run = run_seed(program, seed, cpu_limit_s, {"DRUMLIN_MUTANT_MARKS": file.name})
        return run, file.read().ljust(2 * SLOTS, b"\0")

"""Runs the commands of the `drumlin` program."""

import os
import subprocess
import typing

from support.world import BINARY, cluster


def run_drumlin(*words: str | os.PathLike[str], node: cluster.Node | None = None, check: bool = False,
                timeout: float = 60, **options: typing.Any) -> subprocess.CompletedProcess[str]:
    """Waits for a command, and returns what it printed. With `node`, it gets that node's settings file."""
    config = ["--config", node.config] if node else []
    return subprocess.run([BINARY, *words, *config], capture_output=True, text=True, check=check, timeout=timeout,
                          **options)

"""What tools/bench hands to the modes that have a module of their own."""

from __future__ import annotations

import dataclasses
from collections.abc import Callable
from contextlib import AbstractContextManager
from typing import Any

import cluster

Cell = dict[str, Any]


class BenchError(Exception):
    """In one sentence, for the person at the terminal."""


@dataclasses.dataclass(frozen=True)
class Harness:
    measure: Callable[[cluster.Cluster, Cell], Cell]
    metrics: Callable[[cluster.Cluster, cluster.Node], dict[str, float]]
    directory: Callable[[], AbstractContextManager[str]]  # a new one, removed afterwards
    # One node on the data in a directory, at --port plus an offset.
    node_in: Callable[[str, int], AbstractContextManager[cluster.Cluster]]
    show: Callable[[Cell, str], None]  # a result, with its errors and a remark
    say: Callable[[str], None]

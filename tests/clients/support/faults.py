"""Nodes that obey the files which faults.c describes."""

import os
import pathlib
import subprocess
import unittest.mock

from support.health import WithHealth
from support.world import cluster


class WithPreloadedFaults(WithHealth):
    def use_faults(self, node: cluster.Node) -> pathlib.Path:
        """Restarts the node, and returns the directory for its faults."""
        faults = pathlib.Path(node.data + "-faults")
        faults.mkdir()
        source = pathlib.Path(__file__).resolve().parent.with_name("faults.c")
        subprocess.run(["cc", "-shared", "-fPIC", "-o", faults / "faults.so", source], check=True)
        start = node.start

        def start_with_faults(detached: bool = False) -> None:
            with unittest.mock.patch.dict(os.environ, LD_PRELOAD=str(faults / "faults.so"), FAULTS=str(faults)):
                start(detached)

        self.enterContext(unittest.mock.patch.object(node, "start", start_with_faults))
        self.stop(node)
        self.start_again(node)
        return faults

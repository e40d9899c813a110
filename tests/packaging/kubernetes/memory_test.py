#!/usr/bin/env python3
"""The chart's memory settings against the server's own estimate, which it reports if its cgroup allows less."""

import json
import re
import subprocess
import unittest
from pathlib import Path
from typing import Any

import sandbox
import yaml  # type: ignore[import-untyped]
from chart_case import CHART

MIB = 1 << 20
CGROUPS = Path("/sys/fs/cgroup")
VARIABLES = {"DRUMLIN_NODE_ID": "1", "DRUMLIN_NODE_LISTEN": "127.0.0.1", "DRUMLIN_AUTH_ACCESS_KEY": "KEY",
             "DRUMLIN_AUTH_SECRET_KEY": "long enough", "DRUMLIN_CLUSTER_SECRET": "a secret of this test"}


class Memory(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        # Only the sandbox sees this mount, and no limit is enforced.
        subprocess.run(["mount", "--types", "tmpfs", "tmpfs", CGROUPS], check=True)
        cls.addClassCleanup(lambda: subprocess.run(["umount", CGROUPS], check=True))
        (CGROUPS / "memory").mkdir()

    def install(self, request: str | int, settings: dict[str, Any]) -> tuple[str, str]:
        """The nodes' configuration, and the chart's notes."""
        values = {"resources": {"requests": {"memory": request}}, "settings": settings}
        release = json.loads(subprocess.run(
            [sandbox.PROGRAMS["helm"], "install", "drumlin", CHART, "--dry-run=client", "--output=json", "--values=-"],
            input=json.dumps(values), stdout=subprocess.PIPE, text=True, check=True,
            env={"KUBECONFIG": "/dev/null", "HOME": str(sandbox.new_directory("home"))}).stdout)
        (config,) = (each for each in yaml.safe_load_all(release["manifest"]) if each and each["kind"] == "ConfigMap")
        return config["data"]["drumlin.toml"], release["info"]["notes"]

    def complaint(self, config: str, limit: int) -> str:
        for name in ("memory.max", "memory/memory.limit_in_bytes"):
            (CGROUPS / name).write_text(str(limit), encoding="ascii")
        file = sandbox.new_directory("config") / "drumlin.toml"
        file.write_text(config, encoding="utf-8")
        done = subprocess.run([sandbox.BINARY, "server", "--check", "--config", file], env=VARIABLES,
                              capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, 0, done.stderr)
        return "".join(line for line in done.stderr.splitlines() if "MiB of memory" in line)

    def test_the_settings_fit_the_request_and_use_it(self) -> None:
        cases: list[tuple[str | int, int, dict[str, Any]]] = [
            ("1Gi", 1024 * MIB, {}), ("512Mi", 512 * MIB, {}), ("0.75Gi", 768 * MIB, {}), ("1G", 10**9, {}),
            ("6e8", 6 * 10**8, {}), (700 * MIB, 700 * MIB, {}),
            ("1Gi", 1024 * MIB, {"cluster.shards": 512, "limits.wal_queue_bytes": 128 * MIB}),
            ("1Gi", 1024 * MIB, {"limits.body_bytes_in_flight": 400 * MIB}),
            ("1Gi", 1024 * MIB, {"storage.kv_cache_bytes": 300 * MIB, "limits.log_cache_bytes": MIB // 2})]
        for request, size, settings in cases:
            with self.subTest(request=request, settings=settings):
                config, notes = self.install(request, settings)
                self.assertNotIn("WARNING", notes)
                self.assertEqual(self.complaint(config, size * 15 // 16), "")
                self.assertNotEqual(self.complaint(config, size * 14 // 16), "")

    def test_a_large_request_goes_to_the_cache(self) -> None:
        config, _ = self.install("64Gi", {})
        self.assertIn(f"storage.kv_cache_bytes = {4096 * MIB}\n", config)
        self.assertIn(f"limits.body_bytes_in_flight = {384 * MIB}\n", config)

    def test_the_notes_say_how_much_a_small_request_lacks(self) -> None:
        config, notes = self.install("256Mi", {})
        (lacking,) = map(int, re.findall(r"WARNING: under load a node can need (\d+) MiB more", notes))
        self.assertEqual(self.complaint(config, (256 + lacking) * MIB), "")
        self.assertNotEqual(self.complaint(config, (256 + lacking - 1) * MIB), "")


if __name__ == "__main__":
    sandbox.main()

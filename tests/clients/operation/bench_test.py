"""tools/bench end to end, a second or less of each thing: it runs, says what it must, hides no error.

How fast anything was is printed and not judged.
"""

import json
import os
import subprocess
import sys
import tempfile
import unittest
import unittest.mock

from support.world import BENCH_CLIENT, BINARY, ROOT, World, cluster

PERCENTILES = ("p50", "p90", "p99", "p99.9", "max")


class Bench(unittest.TestCase):
    def bench(self, *arguments, nodes=1, code=0):
        """Runs it; its report."""
        with tempfile.TemporaryDirectory() as scratch:
            report = os.path.join(scratch, "report.json")
            done = subprocess.run(
                [sys.executable, os.path.join(ROOT, "tools", "bench"), *arguments, "--data", scratch,
                 "--no-build", "--allow-memory", "--binary", BINARY, "--client", BENCH_CLIENT,
                 "--port", str(cluster.free_port(nodes)),
                 "--set", "cluster.shards=16", "--json", report],
                capture_output=True, text=True, timeout=200)
            print(done.stdout, done.stderr, flush=True)
            self.assertEqual(done.returncode, code, done.stderr)
            self.output = done.stdout + done.stderr
            self.assertEqual([name for name in os.listdir(scratch) if name != "report.json"], [])
            with open(report, encoding="utf-8") as f:
                return json.load(f)

    def check_cells(self, cells, nodes):
        self.assertEqual([c["op"] for c in cells], ["put", "get", "list"])
        for cell in cells:
            self.assertEqual(cell["errors"], {})
            self.assertEqual(cell["nodes"], nodes)
            self.assertGreater(cell["answers"], 0)
            times = [cell["latency_us"][p] for p in PERCENTILES]
            self.assertEqual(times, sorted(times))
            self.assertGreater(times[0], 0)
            self.assertGreater(cell["client_cpu_us_per_op"], 0)

    def test_load_on_one_node_and_on_three(self):
        for nodes in (1, 3):
            report = self.bench("load", "--nodes", str(nodes), "--bytes", "4k", "--connections", "4", "--seconds",
                                "1", "--warm-up", "0.2", "--payload", "signed", nodes=nodes)
            self.check_cells(report["load"], nodes)
        self.assertGreater(report["machine"]["cpus"], 0)

    def test_idle(self):
        report = self.bench("idle", "--settle", "0.5", "--idle-seconds", "2", nodes=3)
        self.assertEqual([node["node"] for node in report["idle"]], [1, 2, 3])
        self.assertGreater(sum(node["frames_per_second"] for node in report["idle"]), 0)

    def test_failover(self):
        report = self.bench("failover", "--kills", "2", "--between", "0.3", nodes=3)["failover"]
        self.assertEqual(report["kills"], 2)
        self.assertEqual(report["ledger"]["lost"], 0)
        self.assertGreater(report["ledger"]["acknowledged"], 0)

    def test_rolling(self):
        report = self.bench("rolling", "--between", "0.3", "--set", "timers.leader_balance_ms=300", nodes=3)["rolling"]
        self.assertEqual(sorted(report["leaders"]), [5, 5, 6])
        self.assertGreater(report["ledger"]["acknowledged"], 0)

    def test_fill(self):
        small = {"storage.wal_segment_bytes": 4 << 20, "storage.wal_retain_bytes": 4 << 20,
                 "storage.wal_max_bytes": 48 << 20, "storage.kv_flush_wal_bytes": 4 << 20,
                 "limits.snapshot_bytes_per_s": 48 << 20}
        settings = [word for name, value in small.items() for word in ("--set", f"{name}={value}")]
        report = self.bench("fill", "--fill-mib", "128", *settings, nodes=3)["fill"]
        self.assertGreaterEqual(report["sent_per_byte"], 0.5)  # the leader's log may have the rest

    def test_two_servers_in_turns(self):
        report = self.bench("against", BINARY, "--versions", "--op", "put", "--bytes", "1k", "--connections", "2",
                            "--rounds", "2", "--nodes", "1", "--seconds", "0.5", "--warm-up", "0.1")
        self.assertEqual([cell["server"] for cell in report["against"]], ["old", "new", "new", "old"])
        self.assertIn("medians", self.output)

    def test_lists_of_keys_with_versions_and_without(self) -> None:
        report = self.bench("versions", "--objects", "100", "--connections", "2", "--rounds", "1", "--seconds", "0.5",
                            "--warm-up", "0.1")["versions"]
        self.assertEqual([(cell["server"], cell["errors"]) for cell in report], [("plain", {}), ("versions", {})])
        self.assertIn("turn by turn", self.output)

    def test_a_peer_in_turns(self) -> None:
        cell = ("--op", "get", "--bytes", "1k", "--connections", "2", "--rounds", "2", "--seconds", "0.5",
                "--warm-up", "0.1")
        with World(1) as peer:
            keys = peer.cluster.keys
            with unittest.mock.patch.dict(os.environ, AWS_ACCESS_KEY_ID=keys["access_key"],
                                          AWS_SECRET_ACCESS_KEY=keys["secret_key"]):
                report = self.bench("peers", peer.nodes[0].s3, *cell)["peers"]
                self.bench("peers", "https://127.0.0.1:1", *cell, code=1)
        self.assertIn("without TLS", self.output)
        self.assertEqual([each["server"] for each in report], ["peer", "drumlin", "drumlin", "peer"])
        for each in report:
            self.assertEqual(each["errors"], {})
            self.assertGreater(each["server_cpu_us_per_op"], 0)

    def test_two_peers_and_the_bare_server(self) -> None:
        cell = ("--op", "put,get", "--bytes", "5k", "--connections", "2", "--rounds", "1", "--seconds", "0.2",
                "--warm-up", "0.1", "--bare")
        with World(2) as peers:
            keys = peers.cluster.keys
            with unittest.mock.patch.dict(os.environ, AWS_ACCESS_KEY_ID=keys["access_key"],
                                          AWS_SECRET_ACCESS_KEY=keys["secret_key"]):
                report = self.bench("peers", ",".join(node.s3 for node in peers.nodes), *cell)["peers"]
        self.assertEqual([each["server"] for each in report[2:4] + report[6:]], ["drumlin", "bare"] * 2)
        for each in report:
            self.assertEqual(each["errors"], {})
            self.assertGreater(each["answers"], 0)
        self.assertIn("multiple of the fastest peer", self.output)

    def test_many_users_beside_one(self) -> None:
        report, = self.bench("users", "--nodes", "1", "--users", "100", "--rounds", "1", "--kills", "2",
                             "--seconds", "0.3", "--warm-up", "0.1")["users"]
        self.assertGreater(report["ratios"][0], 0)
        self.assertEqual(len(report["revoked_s"]), 2)

    def test_a_tenant_beside_one_above_its_limit(self) -> None:
        report, = self.bench("tenants", "--nodes", "1", "--op", "get", "--rate-limit", "20", "--rounds", "1",
                             "--seconds", "1", "--warm-up", "0.2")["tenants"]
        self.assertEqual([turn["quiet"]["errors"] for turn in report["turns"]], [{}] * 4)
        noisy = {turn["phase"]: turn["noisy"] for turn in report["turns"]}
        self.assertEqual((noisy["alone"], list(noisy["tenfold"]["errors"]), noisy["no limit"]["errors"]),
                         (None, ["503 SlowDown"], {}))
        self.assertIn("medians of p99", self.output)

    def test_errors_are_told(self):
        report = self.bench("load", "--nodes", "1", "--op", "put", "--bytes", "9m", "--connections", "1",
                            "--seconds", "0.5", "--warm-up", "0", "--set", "storage.kv=memory")  # takes less than 8 MiB
        self.assertEqual(list(report["load"][0]["errors"]), ["400 EntityTooLarge"])
        self.assertEqual(report["load"][0]["answers"], 0)
        self.assertIn("400 EntityTooLarge", self.output)
        self.bench("load", "--nodes", "1", "--op", "get", "--bytes", "9m", "--connections", "1", "--set",
                   "storage.kv=memory", code=1)
        self.assertIn("requests of the preparation failed: 400 EntityTooLarge", self.output)


if __name__ == "__main__":
    unittest.main()

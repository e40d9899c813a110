"""tools/bench end to end, a second or less of each thing: it runs, says what it must, hides no error.

How fast anything was is printed and not judged.
"""

import json
import os
import pathlib
import subprocess
import sys
import tempfile
import unittest
import unittest.mock

from support.world import BENCH_CLIENT, BINARY, ROOT, World, cluster

BRIEFLY = ("--rounds", "1", "--seconds", "0.5", "--warm-up", "0")
PERCENTILES = ("p50", "p90", "p99", "p99.9", "max")


def keys_of(world: World) -> dict[str, str]:
    keys = world.cluster.keys
    return {"AWS_ACCESS_KEY_ID": keys["access_key"], "AWS_SECRET_ACCESS_KEY": keys["secret_key"]}


class Client(unittest.TestCase):
    """drumlin-bench notices objects that are not as it has left them."""

    def setUp(self) -> None:
        self.world = self.enterContext(World(1, tls=False))
        self.s3 = self.world.s3()
        self.state = os.path.join(self.world.directory, "state")

    def errors(self, op: str, *arguments: str, size: int = 100) -> list[str]:
        command = [BENCH_CLIENT, "run", "--endpoints", f"{cluster.HOST}:{self.world.nodes[0].s3_port}", "--op", op,
                   "--bytes", str(size), "--keys", "8", "--connections", "2", "--warm-up", "0", "--seconds", "0.5"]
        done = subprocess.run([*command, *arguments], env={**os.environ, **keys_of(self.world)}, stdout=subprocess.PIPE,
                              check=True)
        return list(json.loads(done.stdout)["errors"])

    def names(self) -> list[str]:
        return [each["Key"] for each in self.s3.list_objects_v2(Bucket="bench").get("Contents", [])]

    def overwrite_all(self, size: int) -> None:
        for name in self.names():
            self.s3.put_object(Bucket="bench", Key=name, Body=bytes(size))

    def test_ranges_and_encryption(self) -> None:
        ranged = ("--ranged-bytes", "5000")
        self.assertEqual(self.errors("range", *ranged, "--encrypt"), [])
        self.overwrite_all(5000)
        self.assertEqual(self.errors("range", *ranged, "--no-fill"), ["answer: wrong bytes"])
        self.assertEqual(self.errors("range", *ranged, "--no-fill", "--encrypt"), ["answer: not encrypted"])

    def test_chunks_are_stored_without_their_framing(self) -> None:
        for payload in ("trailer", "chunks"):
            self.assertEqual(self.errors("put", "--bucket", payload, "--payload", payload, size=1_100_000), [])
            stored = self.s3.get_object(Bucket=payload, Key="key-00000000")["Body"].read()
            self.assertEqual(len(stored), 1_100_000)

    def test_uploads_are_completed_or_aborted(self) -> None:
        self.assertEqual(self.errors("parts", "--parts", "2", "--patience", "60"), ["400 EntityTooSmall"])
        self.assertEqual(self.errors("parts", "--parts", "1", "--patience", "60", "--payload", "trailer"), [])
        self.assertEqual(self.s3.head_object(Bucket="bench", Key=self.names()[0])["ContentLength"], 100)
        self.assertNotIn("Uploads", self.s3.list_multipart_uploads(Bucket="bench"))

    def test_a_changing_bucket(self) -> None:
        known = ("--state", self.state, "--no-fill")
        self.assertEqual(self.errors("mixed", "--state", self.state), [])
        self.assertEqual(self.errors("random-put", *known), [])
        self.assertEqual(self.errors("random-get", *known) + self.errors("random-list", *known), [])
        self.overwrite_all(100)
        self.assertEqual(self.errors("random-get", *known), ["answer: wrong bytes"])
        self.s3.delete_object(Bucket="bench", Key=self.names()[0])
        self.assertEqual(self.errors("random-list", *known), ["answer: a key is not listed"])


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
                self.bench("peers", peer.nodes[0].s3.replace("http:", "https:"), *cell, code=1)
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

    def test_all_cells_of_sdk_traffic(self) -> None:
        report = self.bench("peers", "--bare", "--traffic", "sdk", "--connections", "2", "--keys", "2", *BRIEFLY)
        self.assertEqual([each["errors"] for each in report["peers"] if each["errors"]], [])
        ours = {each["name"]: each for each in report["peers"] if each["server"] == "drumlin"}
        self.assertEqual(len(ours), len(report["summary"]))
        self.assertEqual({each["op"] for each in ours.values()}, {"put", "get", "parts", "range", "mixed"})
        self.assertEqual((ours["trailer-4k"]["payload"], ours["trailer-4k"]["tls"]), ("trailer", True))
        self.assertTrue(ours["encrypted-get-4k"]["encrypt"])
        for each in report["summary"]:
            self.assertEqual("bare" in (*each["servers"], *each["unable"]), not each["cell"].startswith("mixed"))

    def test_a_peer_that_cannot_do_a_cell_has_no_ratio(self) -> None:
        with World(1, {"storage.kv": "memory"}, tls=True) as peer, unittest.mock.patch.dict(os.environ, keys_of(peer)):
            report = self.bench("peers", peer.nodes[0].s3, "--cells", "signed-4k,trailer-4k,trailer-parts",
                                "--connections", "1", *BRIEFLY, "--seconds", "1")
        plain, small, parts = report["summary"]
        self.assertGreater(small["times_fastest_peer"], 0)
        self.assertEqual((plain["times_fastest_peer"], parts["times_fastest_peer"]), (None, None))
        self.assertIn("peer cannot do signed-4k x1: its URL is not http", self.output)
        self.assertRegex(self.output, "peer cannot do trailer-parts x1: (400|501) ")

    def test_a_peer_program_that_does_not_start(self) -> None:
        for option in ("--minio", "--seaweedfs"):
            self.bench("peers", option, "false", code=1)
            self.assertIn("did not become ready", self.output)

    def test_an_aged_store_is_kept_and_checked_again(self) -> None:
        with tempfile.TemporaryDirectory() as kept:
            small = ("aged", "--objects", "300", "--new-objects", "100", "--connections", "2", "--settle", "0",
                     "--keep", kept, *BRIEFLY)
            report = self.bench(*small, "--caches", "warm")["aged"]
            self.assertEqual([cell["op"] for cell in report["cells"]], ["get", "list", "put", "mixed"])
            self.assertGreater(min(cell["ratio"] for cell in report["cells"]), 0)
            self.assertGreater(report["aged"]["disk_per_byte"], 1)
            self.assertGreater(report["aged"]["peak_mb_while_filling"], 0)
            again = self.bench(*small, "--op", "get", "--caches", "cold")["aged"]
            self.assertEqual((again["aged"]["reused"], again["cells"][0]["aged"]["errors"]), (True, 0))
            self.bench(*small, "--objects", "301", code=1)
            self.assertIn("was made with --objects 300", self.output)
            state = pathlib.Path(kept, "state")
            heading, _, generations = state.read_bytes().partition(b"\n")
            state.write_bytes(heading + b"\n" + bytes(each and each % 254 + 1 for each in generations))
            self.bench(*small, "--op", "get", "--caches", "warm", code=1)
            self.assertIn("answer: wrong bytes", self.output)

    def test_emptied(self) -> None:
        report = self.bench("emptied", "--objects", "10,1200", "--settle", "0", "--idle-seconds", "0")["emptied"]
        self.assertEqual([each["rounds"] for each in report], [1, 2])
        for figure in ("cpu_ms", "first_listing_ms", "steady_listing_ms", "new_listing_ms"):
            self.assertGreater(report[1][figure], 0)
        self.assertIn("rows skipped", self.output)

    def test_overload_counts_refusals_apart(self) -> None:
        put, get = self.bench("overload", "--bytes", "1k", "--keys", "8", "--connections", "2,40", *BRIEFLY,
                              "--set", "limits.max_connections=24", nodes=3)["overload"]
        self.assertEqual((put["op"], get["op"], get["nodes"]), ("put", "get", 3))
        few, many = get["connections"]["2"], get["connections"]["40"]
        self.assertEqual(few["errors_per_second"], 0)
        self.assertGreater(many["refusals_per_second"], 0)
        self.assertEqual(get["share_of_best"], many["per_second"] / max(few["per_second"], many["per_second"]))

    def test_packs_are_measured_on_and_off(self) -> None:
        report = self.bench("packs", "--bytes", "16k", "--objects", "100", *BRIEFLY)["packs"]
        size, = report["sizes"]
        self.assertGreater(size["off"][0]["backlog_bytes"], 0)
        self.assertGreater(size["put_ratio"], 0)
        self.assertLessEqual(size["median_extra_bytes"], 128 << 10)
        self.assertEqual([each["objects"] for each in report["memory"]], [100])

    def test_bad_options(self) -> None:
        for words, complaint in (("load --cells tls-2k", "no cell is named tls-2k"),
                                 ("load --op got", "--op has no got"), ("load --traffic sdk --bytes 1k", "no --op"),
                                 ("idle --tls", "are for load"), ("peers", "peers wants a URL"),
                                 ("aged --objects 0", "must be 1 or more"),
                                 ("overload --op list", "has only put, get"), ("emptied --nodes 3", "one node")):
            done = subprocess.run([sys.executable, os.path.join(ROOT, "tools", "bench"), "--no-build", *words.split()],
                                  capture_output=True, text=True, check=False)
            self.assertEqual(done.returncode, 2)
            self.assertIn(complaint, done.stderr)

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

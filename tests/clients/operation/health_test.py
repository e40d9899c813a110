"""Status, readiness, metrics and `drumlin admin doctor` name the same conditions, on bad days too."""

import contextlib
import json
import pathlib
import re
import shlex
import shutil
import signal
import socket
import subprocess
import tempfile
import threading
import unittest

from support.files import ask, metric
from support.health import WithHealth, conditions, probe
from support.world import World, cluster

from growing import admin, wait_until  # isort: skip

FEW_SHARDS = {"cluster.shards": "4"}


class Firewall:
    """Forwards a port of its own to `port`. While it drops, connections stay open and nothing passes."""

    def __init__(self, port: int) -> None:
        self.target = port
        self.listener = socket.create_server((cluster.HOST, 0))
        self.port = self.listener.getsockname()[1]
        self.drops = False
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self) -> None:
        while True:
            try:
                client, _ = self.listener.accept()
            except OSError:
                return
            try:
                server = socket.create_connection((cluster.HOST, self.target))
            except OSError:
                client.close()
                continue
            for ends in ((client, server), (server, client)):
                threading.Thread(target=self.forward, args=ends, daemon=True).start()

    def forward(self, source: socket.socket, sink: socket.socket) -> None:
        with source, contextlib.suppress(OSError):
            try:
                while data := source.recv(1 << 16):
                    if not self.drops:
                        sink.sendall(data)
            finally:
                sink.shutdown(socket.SHUT_RDWR)

    def close(self) -> None:
        self.listener.shutdown(socket.SHUT_RDWR)
        self.listener.close()


class Doctor(WithHealth):
    def test_it_names_a_node_that_is_down_or_hangs(self) -> None:
        self.start(World(3, FEW_SHARDS))
        one, _, three = self.world.nodes
        self.await_healthy(one)
        if "disk_nearly_full" not in conditions(one):
            wait_until("exit code 0", lambda: admin(one, "doctor", check=False).returncode == 0)
        three.signal(signal.SIGSTOP)
        try:
            self.assertEqual(conditions(one, "doctor")["node_not_checked"]["nodes"], [3])
        finally:
            three.kill()
        wait_until("both miss it", lambda: conditions(one, "doctor").get("node_unreachable", {}).get("nodes") == [1, 2])
        done = admin(one, "doctor", check=False)
        self.assertEqual(done.returncode, 1)
        self.assertIn("Warning: node 3 cannot be reached [node_unreachable, nodes 1, 2]\n", done.stdout)
        self.assertRegex(done.stdout, r"\n  meanwhile: .* \[node_not_checked, node 3\]\n")
        self.assertNotRegex(done.stdout, "Warning: .*(copies_missing|node_not_checked)")
        self.assertIn("The cluster is NOT healthy.", done.stdout)
        self.assertEqual(metric(self.world, 'drumlin_condition{id="node_unreachable",severity="warning"}'), 2)
        self.start_again(three)
        self.await_healthy(one)
        self.assertEqual(metric(self.world, 'drumlin_condition{id="node_unreachable",severity="warning"}'), 0)
        self.done()

    def test_a_drain_that_cannot_end_names_the_remedy(self) -> None:
        self.start(World(3, FEW_SHARDS))
        one = self.world.nodes[0]
        admin(one, "replicas", 1)
        holders = [each["holders"][0] for each in json.loads(admin(one, "cluster", "--json").stdout)["shards"]]
        with_catalogue = self.world.nodes[holders[0] - 1]
        lost, last = (node for node in self.world.nodes if node is not with_catalogue)
        lost.kill()
        admin(last, "drain", lost.id, "--no-wait")
        remedy = re.compile(rf"cannot move: .*`drumlin admin replace {lost.id}`")
        wait_until("the remedy is named", lambda: bool(remedy.search(admin(last, "cluster").stdout)))
        with_catalogue.kill()
        refused = admin(last, "drain", with_catalogue.id, "--no-wait", check=False)
        both = sorted((lost.id, with_catalogue.id))
        self.assertIn(f"`drumlin admin replace {both[0]} {both[1]}`", refused.stderr)
        self.done()

    def test_a_bundle_has_all_nodes_and_no_secret(self) -> None:
        secrets = ["hush-metrics-token-1", "hush-in-the-url", "hush-webhook-secret", "hush-audit-token"]
        # Nothing listens on this port, so the nodes log that they cannot post.
        closed = self.enterContext(socket.socket())
        closed.bind((cluster.HOST, 0))
        url = f"http://{cluster.HOST}:{closed.getsockname()[1]}/{secrets[1]}"
        self.start(World(3, {**FEW_SHARDS, "log.level": "debug", "auth.metrics_token": secrets[0],
                             "notifications.private_networks": "127.0.0.0/8",
                             "notifications.webhooks": f"hook {url} secret={secrets[2]}",
                             "audit.webhook": f"{url} token={secrets[3]}"}))
        one = self.world.nodes[0]
        secrets += [self.world.cluster.keys[name] for name in ("access_key", "secret_key", "cluster_secret")]
        admin(one, "users", "create", "alice")
        secrets.append(admin(one, "keys", "create", "alice").stdout.split("secret_key")[1].split()[0])
        secrets.append(admin(one, "token").stdout.split()[-1])
        self.put(100)
        file = pathlib.Path(self.world.directory, "bundle.json")
        admin(one, "doctor", "--bundle", file, check=False)
        text = file.read_text(encoding="utf-8")
        self.assertEqual([each for each in secrets if each in text], [])
        self.assertEqual(file.stat().st_mode & 0o077, 0)
        nodes = json.loads(text)["nodes"]
        self.assertEqual([each["details"]["status"]["node"] for each in nodes], [1, 2, 3])
        for each in nodes:
            settings = each["details"]["settings"]
            self.assertEqual((settings["cluster.shards"], settings["cluster.secret"]), (4, "(secret)"))
            self.assertIn("serving", [line["msg"] for line in each["details"]["log"]])
            self.assertTrue(each["version"])
        refused = admin(one, "doctor", "--bundle", file / "below-a-file", check=False)
        self.assertEqual(refused.returncode, 1)
        self.assertIn("--bundle", refused.stderr)
        self.done()


class BadDays(WithHealth):
    def test_a_node_that_has_not_applied_its_log_asks_for_no_upgrade(self) -> None:
        self.start(World(3, FEW_SHARDS))
        one = self.world.nodes[0]
        for node in self.world.nodes:
            node.kill()
        one.start()
        wait_until("shards are down", lambda: "shards_down" in conditions(one))
        self.assertNotIn("upgrade_pending", conditions(one))
        self.done()

    def test_two_nodes_with_different_regions(self) -> None:
        self.start(World(2, FEW_SHARDS))
        one, two = self.world.nodes
        self.stop(two)
        config = pathlib.Path(two.config)
        config.write_text(config.read_text().replace("[node]\n", '[node]\nregion = "eu-north-1"\n'))
        self.start_again(two)
        wait_until("both report it", lambda: all("settings_differ" in conditions(node) for node in (one, two)))
        self.assertTrue(one.ready() and two.ready())
        self.done()

    def test_an_audit_file_that_cannot_be_written(self) -> None:
        directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        logs = directory / "logs"
        logs.mkdir()
        self.start(World(1, {**FEW_SHARDS, "audit.file": str(logs / "audit.log")}))
        node = self.world.nodes[0]
        logs.rename(directory / "away")
        with contextlib.suppress(self.s3.exceptions.ClientError):
            self.put(1)
        self.await_probe(node, "/health/ready", 503, "the audit file cannot be written")
        self.assertEqual(probe(node, "/minio/health/ready")[0], 503)
        self.assertIn("NOT READY: the audit file cannot be written", admin(node, "status").stdout)
        self.assertIn(str(logs), ask(self.world, "/v1/health")["conditions"][0]["cause"])
        (directory / "away").rename(logs)
        self.await_healthy(node)
        self.done()

    def test_a_firewall_that_drops_outgoing_connections(self) -> None:
        self.start(World(3, FEW_SHARDS))
        one, two, three = self.world.nodes
        self.stop(three)
        config = pathlib.Path(three.config)
        firewalls = [Firewall(node.peer_port) for node in (one, two)]
        for each in firewalls:
            self.addCleanup(each.close)
            config.write_text(config.read_text().replace(f":{each.target}\"", f":{each.port}\""))
        self.start_again(three)
        self.await_healthy(one)
        for each in firewalls:
            each.drops = True
        self.await_probe(three, "/health/ready", 503, "but cannot connect to")
        self.assertIn("outgoing connections", conditions(three)["leaders_unreachable"]["next"])
        self.world.cluster.wait_ready(nodes=[one, two])
        self.put(100)
        self.await_probe(two, "/health/can-stop", 503, "node 3")
        for each in firewalls:
            each.drops = False
        self.await_healthy(three)
        self.read_all(node=2)
        self.done()

    def voters(self) -> list[set[int]]:
        return [set(shard["voters"]) for shard in ask(self.world, "/v1/cluster")["shards"]]

    def test_all_nodes_say_that_shard_0_is_down(self) -> None:
        self.start(World(6, FEW_SHARDS))
        self.await_healthy(self.world.nodes[0])
        wait_until("shard 0 has grown to five voters", lambda: len(self.voters()[0]) == 5)
        voters = sorted(self.voters()[0])
        lost = [self.world.nodes[each - 1] for each in voters[:len(voters) // 2 + 1]]
        left = [node for node in self.world.nodes if node not in lost]
        self.assertTrue(any(node.id not in voters for node in left))
        for node in lost:
            node.kill()
        for node in left:
            self.await_probe(node, "/health/ready", 503, " down")
            wait_until("status names shard 0", lambda: "catalogue_down" in conditions(node))  # noqa: B023
        self.assertIn("Critical: shard 0, which has the users and buckets, is down", admin(left[-1], "status").stdout)
        self.start_again(*lost)
        self.await_healthy(left[-1])
        self.done()

    def test_status_names_the_command_that_works_after_two_of_six_are_lost(self) -> None:
        self.start(World(6, {"cluster.shards": "12"}))
        self.put(*[100] * 30)
        self.await_healthy(self.world.nodes[0])
        voters = self.voters()
        # Two nodes of one shard, without which shard 0 goes on.
        pair = next({a, b} for shard in voters[1:] for a in shard for b in shard
                    if a < b and 2 * len({a, b} & voters[0]) < len(voters[0]))
        lost = [node for node in self.world.nodes if node.id in pair]
        asked = next(node for node in self.world.nodes if node.id not in pair)
        for node in lost:
            node.kill()
            shutil.rmtree(node.data)
        wait_until("shards are down", lambda: "shards_down" in conditions(asked))
        self.assertNotIn("admin drain", admin(asked, "status").stdout)
        advice = conditions(asked)["shards_down"]["next"]
        command = shlex.split(re.findall(r"`drumlin (admin [^`]*--accept-loss)`", advice)[0])

        def accepted() -> bool:
            """It is refused for the first seconds of the nodes' silence."""
            running = self.enterContext(subprocess.Popen([asked.binary, *command, "--config", asked.config],
                                                         stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True))
            self.addCleanup(running.kill)
            assert running.stdout is not None
            return any("empty data directory" in line for line in running.stdout)

        wait_until("the command is accepted", accepted)
        for node in lost:
            node.start()
        self.await_healthy(asked)
        self.read_all(asked.id - 1)
        self.done()


if __name__ == "__main__":
    unittest.main()

"""A cluster that is watched from outside: the token for its metrics, what these say while a node is missing, and that
the alert rules and the board in packaging/monitoring ask for metrics that there are."""

import json
import re
import shutil
import socket
import subprocess
import sys
import tempfile
import time
import typing
import unittest
import urllib.error
import urllib.request
from pathlib import Path

import yaml
from support.metrics import parse_metrics
from support.world import ROOT, WorldTest, cluster

MONITORING = Path(ROOT, "packaging", "monitoring")
TOKEN = "only-to-look-at-metrics"
OF_PROMETHEUS = {"job", "instance"}  # labels that a scrape adds
PATIENCE_S = 60.0

SELECTOR = re.compile(r"\b(drumlin_\w+)(?:\{([^}]*)\})?")
MATCHER = re.compile(r'(\w+)(=~|!~|!=|=)"([^"]*)"')
GROUPING = re.compile(r"\b(?:by|without|on|ignoring|group_left|group_right) ?\(([^)]*)\)")
IN_TEXT = re.compile(r"(?:\$labels\.|\{\{)(\w+)")  # of a rule, of the board

Samples = dict[str, list[dict[str, str]]]  # the labels of all series of a name


class Question(typing.NamedTuple):
    """An expression, and the texts that name labels of its result."""
    place: str
    expression: str
    texts: str


def rules() -> list[Question]:
    groups = yaml.safe_load((MONITORING / "alerts.yml").read_text(encoding="utf-8"))["groups"]
    return [Question(rule["alert"], rule["expr"], " ".join(rule["annotations"].values()))
            for group in groups for rule in group["rules"]]


def board() -> list[Question]:
    content = json.loads((MONITORING / "grafana.json").read_text(encoding="utf-8"))
    questions = [Question(panel["title"], target["expr"], target["legendFormat"])
                 for panel in content["panels"] for target in panel["targets"]]
    lists = [Question(variable["name"], variable["query"]["query"], "")
             for variable in content["templating"]["list"] if variable["type"] == "query"]
    return questions + lists


def findings(questions: list[Question], samples: Samples) -> list[str]:
    """Metrics and labels that no series has."""
    found = []
    for place, expression, texts in questions:
        known = set(OF_PROMETHEUS)
        for name, matchers in SELECTOR.findall(expression):
            series = samples.get(name, [])
            if not series:
                found.append(f"{place}: there is no {name}")
            known |= {label for labels in series for label in labels}
            for label, operator, value in MATCHER.findall(matchers):
                values = {labels[label] for labels in series if label in labels}
                constant = operator == "=" and not value.startswith("$")
                if label not in OF_PROMETHEUS and (not values or (constant and value not in values)):
                    found.append(f'{place}: no {name} has {label}{operator}"{value}"')
        used = {label.strip() for labels in GROUPING.findall(expression) for label in labels.split(",")}
        used |= set(IN_TEXT.findall(texts))
        found += [f"{place}: nothing has the label {label}" for label in sorted(used - known)]
    return found


class Monitoring(WorldTest):
    NODES = 3
    TLS = True  # for the metrics of certificates
    SETTINGS = {"auth.metrics_token": TOKEN}

    @classmethod
    def setUpClass(cls) -> None:
        """With a key server that is down, for the metrics of its token."""
        server = cls.enterClassContext(socket.socket())
        server.bind(("127.0.0.1", 0))
        token = Path(cls.enterClassContext(tempfile.TemporaryDirectory()), "token")
        token.write_text("of-the-key-server", encoding="utf-8")
        cls.SETTINGS = {**cls.SETTINGS, "encryption.transit_token_file": str(token),
                        "encryption.transit_url": f"http://127.0.0.1:{server.getsockname()[1]}/v1/transit"}
        super().setUpClass()

    def ask(self, node: cluster.Node, path: str, method: str = "GET", token: str = TOKEN) -> tuple[int, str]:
        request = urllib.request.Request(node.api + path, method=method, headers={"Authorization": f"Bearer {token}"})
        try:
            with self.world.open(request) as answer:
                return answer.status, answer.read().decode()
        except urllib.error.HTTPError as error:
            return error.code, error.read().decode()

    def samples(self, node: cluster.Node) -> dict[tuple[str, tuple[tuple[str, str], ...]], float]:
        status, text = self.ask(node, "/metrics")
        self.assertEqual(status, 200)
        return {series: value for _, family in parse_metrics(text).values() for series, value in family.items()}

    def test_the_token_reads_metrics_and_nothing_else(self) -> None:
        for node in self.world.nodes:
            self.assertEqual(self.ask(node, "/metrics", "HEAD"), (200, ""))
            self.assertEqual(self.ask(node, "/metrics", token=TOKEN[:-1])[0], 401)
            for method, path in (("GET", "/v1/status"), ("GET", "/v1/users"), ("POST", "/v1/users"),
                                 ("POST", "/v1/shards/0/accept-loss"), ("POST", "/v1/replace?nodes=2")):
                status, body = self.ask(node, path, method)
                self.assertEqual((status, json.loads(body)["error"]), (403, "Forbidden"))
                self.assertIn("auth.metrics_token", body)
            self.assertNotIn(TOKEN, node.log_tail(100000))

    def test_rules_and_board_ask_for_what_there_is(self) -> None:
        samples: Samples = {}
        for name, labels in self.samples(self.world.nodes[0]):
            samples.setdefault(name, []).append(dict(labels))
        # Only a cluster with a standby has these, and sites_test.py reads them there.
        samples.update({f"drumlin_site_{name}": [{}] for name in ("lag_seconds", "waiting_bytes", "feed_room_bytes")})
        # The same for a cluster with remotes.
        samples.update({f"drumlin_{name}": [{"remote": "some"}]
                        for name in ("remote_error", "remote_failed", "remote_backlog_seconds", "tier_bytes")})
        questions = rules() + board()
        self.assertGreater(len(questions), 20)
        self.assertEqual(findings(questions, samples), [])

        renamed = {name.replace("condition", "state"): series for name, series in samples.items()}
        self.assertIn("DrumlinCritical: there is no drumlin_condition", findings(questions, renamed))
        wrong = [Question("here", 'sum by (node) (drumlin_s3_requests_total{class="6xx",verb=~".*"})', "{{to}}")]
        self.assertEqual([finding.split(": ")[1] for finding in findings(wrong, samples)],
                         ['no drumlin_s3_requests_total has class="6xx"', 'no drumlin_s3_requests_total has verb=~".*"',
                          "nothing has the label node", "nothing has the label to"])

    def promtool(self) -> str:
        found = shutil.which("promtool") or shutil.which("promtool", path=Path(sys.prefix, "promtool/usr/bin"))
        if found is None:
            self.skipTest("tools/venv could not fetch promtool")
        return found

    def test_promtool_reads_them(self) -> None:
        promtool = self.promtool()
        asked = [{"record": "board", "expr": question.expression.replace("$__rate_interval", "5m")}
                 for question in board() if not question.expression.startswith("label_values")]
        with tempfile.NamedTemporaryFile("w", suffix=".yml", encoding="utf-8") as file:
            yaml.safe_dump({"groups": [{"name": "board", "rules": asked}]}, file)
            file.flush()
            done = subprocess.run([promtool, "check", "rules", "--lint=none", file.name, MONITORING / "alerts.yml"],
                                  capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_alerts_of_a_changing_cluster(self) -> None:
        promtool = self.promtool()

        def case(values: dict[str, str], *firing: str) -> dict[str, object]:
            """With these series, one value a minute, exactly these alerts fire after four hours."""
            scraped = '{job="drumlin",instance="a"}'
            samples = [{"labels": f'{{alertname="{name}"}}', "value": 1} for name in firing]
            return {"interval": "1m",
                    "input_series": [{"series": f"drumlin_{name}" + ("" if "{" in name else scraped),
                                      "values": series}
                                     for name, series in values.items()],
                    "promql_expr_test": [{"expr": 'count by (alertname) (ALERTS{alertstate="firing"})',
                                          "eval_time": "4h", "exp_samples": samples}]}

        stalled = {"ready": "1+0x240", "moves_left": "9+0x240", "move_bytes_left": "1000+0x240"}
        condition = 'condition{{job="drumlin",instance="a",id="some",severity="{}"}}'.format
        cases = [case({condition("critical"): "0+0x230 1+0x10"}, "DrumlinCritical"),
                 case({condition("warning"): "0+0x200 1+0x40"}, "DrumlinWarning"),
                 case({condition("warning"): "0+0x235 1+0x5"}),
                 case({condition("notice"): "1+0x240"}),
                 case({"site_lag_seconds": "1+0x220 60+60x20"}, "DrumlinStandbyLags"),
                 case({"site_waiting_bytes": "0+0x180 2000000000+200000000x60"}, "DrumlinStandbyFallsBehind"),
                 case({"site_feed_room_bytes": "1000+0x180 1000-10x60"}, "DrumlinSiteFeedFills"),
                 case({"site_lag_seconds": "2+0x240", "site_waiting_bytes": "2000000000+0x240",
                       "site_feed_room_bytes": "1000+0x240"}),
                 case({"remote_error": "0+0x200 1+0x40", "remote_failed": "0+0x240"}, "DrumlinRemoteFails"),
                 case({"remote_error": "1+0x240", "remote_failed": "2+0x240"}, "DrumlinRemoteLacksObjects"),
                 case({"remote_backlog_seconds": "0+0x160 0+60x80"}, "DrumlinRemoteLags"),
                 case({"remote_error": "0+0x235 1+0x5", "remote_backlog_seconds": "20+0x240"}),
                 case(stalled, "DrumlinMovesStalled"),
                 case({**stalled, "moves_left": "9+0x120 8+0x120"}),
                 case({**stalled, "moves_left": "0+0x240"}),
                 case({**stalled, "ready": "0+0x240"})]
        with tempfile.NamedTemporaryFile("w", suffix=".yml", encoding="utf-8") as file:
            yaml.safe_dump({"rule_files": [str(MONITORING / "alerts.yml")], "tests": cases}, file)
            file.flush()
            done = subprocess.run([promtool, "test", "rules", file.name], capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_a_missing_node_is_seen(self) -> None:
        one, two, three = self.world.nodes
        to_three = ("drumlin_peer_connected", (("peer", "3"),))

        def now() -> dict[str, float]:
            """What both that stay say: the worse of it, and shards short of copies together."""
            both = [self.samples(node) for node in (one, two)]
            return {"connected": max(samples[to_three] for samples in both),
                    "ready": min(samples["drumlin_ready", ()] for samples in both),
                    "leaderless": max(samples["drumlin_shards_leaderless", ()] for samples in both),
                    "short": sum(samples["drumlin_shards_short_of_copies", ()] for samples in both)}

        def expect(wanted: dict[str, float]) -> None:
            end = time.monotonic() + PATIENCE_S
            while (seen := now()) != wanted:
                self.assertLess(time.monotonic(), end, f"{seen}, not {wanted}")
                time.sleep(0.1)

        whole: dict[str, float] = {"connected": 1, "ready": 1, "leaderless": 0, "short": 0}
        expect(whole)
        started = self.samples(three)["drumlin_start_time_seconds", ()]
        three.kill()
        expect({"connected": 0, "ready": 1, "leaderless": 0, "short": 32})
        three.start()
        self.world.cluster.wait_ready()
        expect(whole)
        self.assertGreater(self.samples(three)["drumlin_start_time_seconds", ()], started)


if __name__ == "__main__":
    unittest.main()

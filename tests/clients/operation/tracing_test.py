"""Traces: what a collector receives by OTLP, and the slow requests of the API."""

import base64
import http.server
import json
import os
import threading
import typing
import unittest

from google.protobuf import json_format
from opentelemetry.proto.collector.trace.v1 import trace_service_pb2
from support.api import Json, call_api, eventually
from support.world import WorldTest


def check_against_schema(document: Json) -> None:
    """OTLP's JSON differs from Protobuf's only in its ids, which are hexadecimal."""
    copy = json.loads(json.dumps(document))
    for span in copy["resourceSpans"][0]["scopeSpans"][0]["spans"]:
        for name, size in (("traceId", 16), ("spanId", 8), ("parentSpanId", 8)):
            if name in span:
                assert len(span[name]) == 2 * size, span
                span[name] = base64.b64encode(bytes.fromhex(span[name])).decode()
    json_format.ParseDict(copy, trace_service_pb2.ExportTraceServiceRequest())


class Collector(http.server.ThreadingHTTPServer):
    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Receiver)
        self.status = 200
        self.refused = 0
        self.spans: list[Json] = []


class Receiver(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_POST(self) -> None:
        collector = typing.cast(Collector, self.server)
        document = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        assert (self.path, self.headers["Content-Type"]) == ("/v1/traces", "application/json")
        check_against_schema(document)
        status = collector.status
        if status == 200:
            collector.spans += document["resourceSpans"][0]["scopeSpans"][0]["spans"]
        else:
            collector.refused += 1
        self.send_response(status)
        self.send_header("Content-Length", "0")
        self.end_headers()

    def log_message(self, *_: object) -> None:
        pass


def attributes(span: Json) -> dict[str, str]:
    return {each["key"]: next(iter(each["value"].values())) for each in span["attributes"]}


class Traces(WorldTest):
    NODES = 3
    collector: Collector

    @classmethod
    def setUpClass(cls) -> None:
        cls.collector = cls.enterClassContext(Collector())
        threading.Thread(target=cls.collector.serve_forever, daemon=True).start()
        cls.addClassCleanup(cls.collector.shutdown)
        cls.SETTINGS = {"tracing.url": f"http://127.0.0.1:{cls.collector.server_port}", "tracing.sample_one_in": "0",
                        "tracing.slow_ms": "0", "node.reactors": "2"}
        super().setUpClass()

    def send(self, method: str, target: str, body: bytes = b"", flags: str = "01", node: int = 0) -> str:
        """Returns the id of the request's trace."""
        trace = os.urandom(16).hex()
        status, answer = call_api(self.world, method, target, body, node=node,
                                  traceparent=f"00-{trace}-00000000000000a1-{flags}")
        self.assertLess(status, 300, answer)
        return trace

    def spans_of(self, trace: str) -> list[Json]:
        def found() -> list[Json]:
            return [span for span in self.collector.spans if span["traceId"] == trace]

        eventually(found)
        return found()

    def test_a_write_has_the_steps_of_its_leader_through_any_node(self) -> None:
        target = f"/v1/s3/{self.bucket()}/key"
        leaders = set()
        for node in range(3):
            spans = self.spans_of(self.send("PUT", target + "?x-id=PutObject", b"body", node=node))
            by_id = {span["spanId"]: span for span in spans}
            root, by_name = spans[0], {span["name"]: span for span in spans}
            self.assertEqual((root["name"], root["parentSpanId"], root["kind"]),
                             ("S3 PutObject", "00000000000000a1", 2))
            self.assertEqual((attributes(root)["url.path"], attributes(root)["http.response.status_code"]),
                             (target.removeprefix("/v1/s3"), "200"))
            for span in spans[1:]:
                parent = by_id[span["parentSpanId"]]
                self.assertLessEqual(int(parent["startTimeUnixNano"]), int(span["startTimeUnixNano"]))
                self.assertLessEqual(int(span["startTimeUnixNano"]), int(span["endTimeUnixNano"]))
            for step in ("log sync", "replication", "apply"):
                self.assertEqual(by_name[step]["parentSpanId"], by_name["Put"]["spanId"])
            self.assertEqual(by_id[by_name["Put"]["parentSpanId"]]["name"], "route")
            leaders.add(attributes(by_name["Put"])["drumlin.node"])
        self.assertLess(len(leaders), 3, "some request was passed on to another node")

    def test_a_transaction_has_the_spans_of_all_its_shards(self) -> None:
        self.send("PUT", "/v1/kv/accounts")
        writes = [{"namespace": "accounts", "key": f"key-{number}", "value": "1"} for number in range(12)]
        spans = self.spans_of(self.send("POST", "/v1/transactions", json.dumps({"writes": writes}).encode()))
        self.assertEqual(spans[0]["name"], "POST /v1/transactions")
        self.assertGreater(sum(span["name"] == "Prepare" for span in spans), 1)

    def test_only_sampled_requests_are_sent(self) -> None:
        target = f"/v1/s3/{self.bucket()}/key"
        unsampled = self.send("PUT", target, flags="00")
        self.assertEqual(call_api(self.world, "PUT", target, b"", traceparent="nonsense")[0], 200)
        self.spans_of(self.send("PUT", target))
        roots = [span for span in self.collector.spans if attributes(span).get("url.path") == target[len("/v1/s3"):]]
        self.assertEqual(len(roots), 1)
        self.assertNotEqual(roots[0]["traceId"], unsampled)

    def test_traces_wait_for_a_collector_that_is_down(self) -> None:
        target, before = f"/v1/s3/{self.bucket()}/key", self.collector.refused
        self.collector.status = 503
        trace = self.send("PUT", target)
        eventually(lambda: self.collector.refused > before)
        self.collector.status = 200
        self.assertEqual(sum(span["kind"] == 2 for span in self.spans_of(trace)), 1)

    def test_slow_requests_of_all_nodes_are_listed_with_their_steps(self) -> None:
        trace = self.send("PUT", f"/v1/s3/{self.bucket()}/key", bytes(3 << 20), flags="00", node=2)
        answer: Json = {}

        def listed() -> bool:
            answer.update(json.loads(call_api(self.world, "GET", "/v1/slow-requests")[1]))
            return any(each["trace_id"] == trace for each in answer["requests"])

        eventually(listed)
        request = next(each for each in answer["requests"] if each["trace_id"] == trace)
        self.assertEqual((answer["nodes"], request["node"], request["status"]), ([1, 2, 3], 3, 200))
        self.assertLessEqual({"receive body", "store chunk", "sync chunks", "route", "PutLarge", "log sync"},
                             {step["name"] for step in request["steps"]})


if __name__ == "__main__":
    unittest.main()

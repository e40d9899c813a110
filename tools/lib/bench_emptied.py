"""`tools/bench emptied`: the server's CPU time for emptying a bucket, and for listing it afterwards."""

from __future__ import annotations

import argparse
import base64
import contextlib
import hashlib
import hmac
import http.client
import re
import statistics
import time

import bench_node
import cluster
from bench_common import BenchError, Cell, Harness

BUCKET = "bench-emptied"
PAGE = 1000
LISTINGS = 50  # of one sample
SAMPLES = 12
SKIPPED = "drumlin_store_rows_skipped_total"


class Bucket:
    """Over one kept connection, so that the server's time is that of the requests alone."""

    def __init__(self, world: cluster.Cluster) -> None:
        self.node = world.nodes[0]
        self._keys = world.keys
        self._region = world.settings.get("node.region", "us-east-1")
        self._connection = http.client.HTTPConnection(cluster.HOST, self.node.s3_port, timeout=300)

    def close(self) -> None:
        self._connection.close()

    def _signed_headers(self, method: str, query: str, body: bytes) -> dict[str, str]:
        now = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime())
        digest = hashlib.sha256(body).hexdigest()
        headers = {"host": f"{cluster.HOST}:{self.node.s3_port}", "x-amz-content-sha256": digest, "x-amz-date": now}
        names, scope = ";".join(headers), f"{now[:8]}/{self._region}/s3/aws4_request"
        canonical = "\n".join([method, f"/{BUCKET}", query, *map(":".join, headers.items()), "", names, digest])
        signed = "\n".join(["AWS4-HMAC-SHA256", now, scope, hashlib.sha256(canonical.encode()).hexdigest()])
        key = f"AWS4{self._keys['secret_key']}".encode()
        for text in (*scope.split("/"), signed):
            key = hmac.digest(key, text.encode(), "sha256")
        return {**headers, "authorization": f"AWS4-HMAC-SHA256 Credential={self._keys['access_key']}/{scope}, "
                                            f"SignedHeaders={names}, Signature={key.hex()}"}

    def call(self, method: str, query: str = "", body: bytes = b"") -> str:
        headers = self._signed_headers(method, query, body)
        if body:
            headers["content-md5"] = base64.b64encode(hashlib.md5(body).digest()).decode()
        try:
            self._connection.request(method, f"/{BUCKET}?{query}".rstrip("?"), body or None, headers)
            answer = self._connection.getresponse()
            text = answer.read().decode()
        except (OSError, http.client.HTTPException) as error:
            raise BenchError(f"{method} /{BUCKET}?{query} failed: {error}") from error
        if answer.status != 200:
            raise BenchError(f"{method} /{BUCKET}?{query} was answered with {answer.status}: {text}")
        return text

    def list_expecting(self, names: list[str]) -> None:
        listed = re.findall("<Key>(.*?)</Key>", self.call("GET", f"list-type=2&max-keys={PAGE}"))
        if listed != names:
            raise BenchError(f"the listing has {len(listed)} keys from {listed[:1]} on, which are not the "
                             f"{len(names)} from {names[:1]} on")

    def delete(self, names: list[str]) -> None:
        objects = "".join(f"<Object><Key>{name}</Key></Object>" for name in names)
        answer = self.call("POST", "delete=", f"<Delete>{objects}</Delete>".encode())
        if answer.count("<Deleted>") != len(names):
            raise BenchError(f"{answer.count('<Deleted>')} of {len(names)} objects were deleted: {answer[:500]}")

    def empty_listing_ms(self, times: int) -> float:
        before = bench_node.cpu_ms(self.node)
        for _ in range(times):
            self.list_expecting([])
        return (bench_node.cpu_ms(self.node) - before) / times


def empty(bucket: Bucket, objects: int) -> Cell:
    """REQUIRES: it has the objects that drumlin-bench writes."""
    rounds = []
    before = bench_node.cpu_ms(bucket.node)
    for first in range(0, objects, PAGE):
        names = [f"key-{number:08}" for number in range(first, min(first + PAGE, objects))]
        bucket.list_expecting(names)
        bucket.delete(names)
        now = bench_node.cpu_ms(bucket.node)
        rounds.append(now - before)
        before = now
    tenth = max(1, len(rounds) // 10)
    return {"cpu_ms": sum(rounds), "rounds": len(rounds), "round_ms": statistics.mean(rounds),
            "round_ms_first_tenth": statistics.mean(rounds[:tenth]),
            "round_ms_last_tenth": statistics.mean(rounds[-tenth:])}


def list_in_turns(emptied: Bucket, new: Bucket, seconds: float) -> Cell:
    """The steady cost is the median of the last third of the samples."""
    samples = []
    for _ in range(SAMPLES):
        time.sleep(seconds / SAMPLES)
        samples.append((emptied.empty_listing_ms(LISTINGS), new.empty_listing_ms(LISTINGS)))
    steady, fresh = (statistics.median(side) for side in zip(*samples[-SAMPLES // 3:], strict=True))
    return {"steady_listing_ms": steady, "new_listing_ms": fresh, "listing_ratio": steady / fresh, "samples": samples}


def measure(harness: Harness, options: argparse.Namespace, objects: int) -> Cell:
    """The new bucket has a node of its own: on the same one it would be charged for the other's compactions."""
    with harness.directory() as place, harness.node_in(place, 0) as world, \
         harness.directory() as new_place, harness.node_in(new_place, 100) as new_world, \
         contextlib.closing(Bucket(world)) as bucket, contextlib.closing(Bucket(new_world)) as new:
        def skipped() -> float | None:
            return harness.metrics(world, bucket.node).get(SKIPPED)

        harness.say(f"filling with {objects:,} objects")
        harness.measure(world, {"op": "get", "bytes": options.bytes[0], "connections": 1, "keys": objects,
                                "bucket": BUCKET, "payload": "unsigned", "warm_up": 0, "seconds": 0.01,
                                "progress": True})
        time.sleep(options.settle)  # compactions of the filling would be charged to the emptying
        at_start = skipped()
        out = {"objects": objects, **empty(bucket, objects)}
        when_empty = skipped()
        emptied_at_ms = bench_node.cpu_ms(bucket.node)
        out["first_listing_ms"] = bucket.empty_listing_ms(1)
        new.call("PUT")
        created_at_ms = bench_node.cpu_ms(new.node)
        out["new_first_listing_ms"] = new.empty_listing_ms(1)
        out.update(list_in_turns(bucket, new, options.idle_seconds))
        # Work that the deletes have put off shows here.
        out["afterwards_cpu_ms"] = bench_node.cpu_ms(bucket.node) - emptied_at_ms
        out["new_afterwards_cpu_ms"] = bench_node.cpu_ms(new.node) - created_at_ms
        at_end = skipped()
        if at_start is not None and when_empty is not None and at_end is not None:
            out.update(rows_skipped_emptying=when_empty - at_start, rows_skipped_listing=at_end - when_empty)
        return out


def run(harness: Harness, options: argparse.Namespace, results: list[Cell]) -> None:
    for objects in options.objects:
        result = measure(harness, options, objects)
        results.append(result)
        growth = (f"; x{result['cpu_ms'] / results[0]['cpu_ms']:.1f} the time for x{objects / options.objects[0]:.1f} "
                  "the objects") if len(results) > 1 else ""
        harness.say("{objects:,} objects, CPU time of the server:\n"
                    "  emptying: {cpu_ms:.0f} ms in {rounds} rounds of {round_ms:.1f} ms (first tenth "
                    "{round_ms_first_tenth:.1f}, last tenth {round_ms_last_tenth:.1f}){growth}\n"
                    "  first listing: {first_listing_ms:.2f} ms, of a new bucket {new_first_listing_ms:.2f} ms\n"
                    "  steady listing: {steady_listing_ms:.2f} ms, of a new bucket {new_listing_ms:.2f} ms "
                    "(x{listing_ratio:.2f})\n"
                    "  all work in the {seconds:g} s of these listings: {afterwards_cpu_ms:.0f} ms, of a node "
                    "with a new bucket {new_afterwards_cpu_ms:.0f} ms"
                    .format(growth=growth, seconds=options.idle_seconds, **result))
        harness.say(f"  rows skipped: {result['rows_skipped_emptying']:,.0f} while emptying, "
                    f"{result['rows_skipped_listing']:,.0f} during {SAMPLES * LISTINGS + 1} listings"
                    if "rows_skipped_emptying" in result else f"  rows skipped: this server has no {SKIPPED}")

"""Real nodes carry checked load with many features at once, under partitions, pauses and kills.

Afterwards the primary, the standby, the replicated bucket and a restored backup must have exactly the clients' data.
Memory, open files, fibers and disk use must level off, and return when the data is deleted.
Exit code 77 if this machine allows no network namespaces. A failed run keeps its directory.
"""

import argparse
import collections
import concurrent.futures
import contextlib
import datetime
import functools
import os
import pathlib
import random
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Callable, Iterator, Sequence

import namespaces
import resources
from deployment import BINARY, Deployment, Node, Sink, wait_until_none
from load import Bank, Objects, ShortLivedBuckets, read, retried

# Answers are kept for retries for 15 minutes, so only after that can use be level.
LEVEL_FROM_S = 45 * 60
FAULT_SECONDS = (1, 3, 6, 20)  # the last is beyond cluster.dead_after_ms, so that replicas and slots move


def say(text: str) -> None:
    print(f"{datetime.datetime.now(datetime.UTC):%T} {text}", flush=True)


@contextlib.contextmanager
def killed(nodes: Sequence[Node]) -> Iterator[None]:
    for node in nodes:
        node.check_alive()
        node.kill()
    yield
    for node in nodes:
        node.start()


@contextlib.contextmanager
def paused(node: Node) -> Iterator[None]:
    node.signal(signal.SIGSTOP)
    yield
    node.signal(signal.SIGCONT)


class Soak:
    def __init__(self, directory: pathlib.Path, seed: int) -> None:
        self.rng = random.Random(seed)
        self.sites = Deployment(directory, self.rng)
        self.first = self.sites.primary[0]
        self.nodes = list(self.sites.nodes)
        key = self.sites.enable_features()
        self.new = {node: resources.sample(node) for node in self.nodes}
        self.samples: dict[Node, list[resources.Sample]] = {node: [] for node in self.nodes}
        self.steps = collections.Counter[str]()
        self.stop = threading.Event()
        self.plain, self.copied, self.tiered = (Objects(self.sites.primary, key, name, seed, versioned=name != "plain")
                                                for name in ("plain", "copied", "tiered"))
        self.bank = Bank(self.sites, seed)
        self.writers: list[Objects | Bank] = [self.plain, self.copied, self.tiered, self.bank]
        self.configure_buckets()
        self.await_standby()

    def configure_buckets(self) -> None:
        self.first.api("PUT", "/v1/indexes/largest?bucket=plain&field=size")
        self.plain.call("put_bucket_notification_configuration", NotificationConfiguration={"QueueConfigurations": [
            {"QueueArn": "arn:aws:sqs:::sink", "Events": ["s3:ObjectCreated:*"]}]})
        self.copied.call("put_bucket_replication", ReplicationConfiguration={"Role": "", "Rules": [{
            "Status": "Enabled", "Priority": 1, "Filter": {}, "DeleteMarkerReplication": {"Status": "Enabled"},
            "Destination": {"Bucket": "arn:aws:s3:::offsite"}}]})
        self.tiered.call("put_object_lock_configuration", ObjectLockConfiguration={"ObjectLockEnabled": "Enabled"})
        for bucket in (self.plain, self.tiered):
            bucket.call("put_bucket_lifecycle_configuration", LifecycleConfiguration={"Rules": [{
                "Status": "Enabled", "Filter": {}, "Transitions": [{"Days": 1, "StorageClass": "COLD"}],
                "NoncurrentVersionTransitions": [{"NoncurrentDays": 1, "StorageClass": "COLD"}]}]})

    def await_standby(self) -> None:
        now = datetime.datetime.now(datetime.UTC)

        def behind() -> object:
            site = retried([self.sites.standby], lambda node: node.api("GET", "/v1/site"))
            return None if site.get("as_of") and datetime.datetime.fromisoformat(site["as_of"]) > now else site

        wait_until_none(behind)

    def back_up(self) -> None:
        done = self.first.attempt("backup", self.sites.backup)
        assert done.returncode in (0, 1), done.stdout + done.stderr  # 1: a fault interrupted it; 3: objects are lost
        if done.returncode == 0:
            self.first.run("backup", self.sites.backup, "--prune", "--keep-last", "2")

    def repeat(self, name: str, step: Callable[[], None], pause_s: float) -> None:
        try:
            while not self.stop.wait(pause_s):
                step()
                self.steps[name] += 1
        finally:
            self.stop.set()

    def inject_fault(self, kind: str, early: bool) -> None:
        # Restarts would hide leaks. So one node of each cluster runs through the part of the run that is measured.
        candidates = self.nodes if early or kind != "kill" else self.sites.primary[1:]
        victims = self.rng.sample(candidates, 1 if kind == "pause" else self.rng.choice((1, 1, 2)))
        inside, outside = [n.host for n in victims], [n.host for n in self.nodes if n not in victims]
        seconds = self.rng.choice(FAULT_SECONDS)
        say(f"{kind} {' '.join(node.name for node in victims)} for {seconds} s")
        faults = {"kill": [killed(victims)], "pause": [paused(victims[0])],
                  "isolate": [namespaces.dropping(inside, outside), namespaces.dropping(outside, inside)],
                  "cut a link of": [namespaces.dropping(inside, [self.rng.choice(outside)])]}
        with contextlib.ExitStack() as stack:
            for fault in faults[kind]:
                stack.enter_context(fault)
            self.stop.wait(seconds)
        self.steps["faults"] += 1

    def run_load(self, seconds: int, pause_s: float) -> None:
        clients = [*((each.bucket, each.step, pause_s) for each in (self.plain, self.copied, self.tiered)),
                   ("transfers", self.bank.step, 3 * pause_s), ("standby reads", self.bank.check_standby, 1),
                   ("watches", self.bank.watch, 1), ("buckets", ShortLivedBuckets(self.sites.primary).step, 1),
                   ("backups", self.back_up, 10)]
        kinds = ("kill", "isolate", "pause", "kill", "cut a link of")
        began = time.monotonic()
        with concurrent.futures.ThreadPoolExecutor(len(clients)) as pool:
            running = [pool.submit(self.repeat, *client) for client in clients]
            try:
                while not self.stop.wait(self.rng.uniform(3, 12)):
                    for node in self.nodes:
                        wait_until_none(node.why_not_ready)
                        self.samples[node].append(retried([node], resources.sample))
                    elapsed, faults = time.monotonic() - began, self.steps["faults"]
                    if elapsed > seconds and faults >= len(kinds):
                        break
                    self.inject_fault(kinds[faults % len(kinds)], early=elapsed < seconds / 6)
            finally:
                self.stop.set()
            for client in running:
                client.result()
        say(f"done: {dict(self.steps)}")

    def check_data(self) -> None:
        wait_until_none(lambda: (state := self.first.api("GET", "/v1/remotes/offsite"))["backlog"] and state)
        theirs = [self.sites.remote.client()]
        for key, versions in self.copied.stored.items():
            assert read(theirs, Bucket="copies", Key=key) == versions[-1].body, f"the replica of {key} differs"
        wait_until_none(lambda: [f"no event for {etag}" for etag in self.plain.etags - Sink.etags])
        assert Sink.paths == {"/events", "/audit", "/v1/traces"}, Sink.paths
        assert self.objects_in_tier(), "the tier was not used"
        assert any(resources.metric(node, "drumlin_fragment_bytes_stored_total") for node in self.nodes)
        self.await_standby()
        for node in self.nodes:
            wait_until_none(functools.partial(self.conditions, node))
        self.first.run("admin", "verify", "--deep")
        self.sites.standby.run("admin", "site", "verify")
        self.first.run("backup", self.sites.backup)
        (restored,) = self.sites.start_cluster("restored", 1)
        restored.run("restore", self.sites.backup)
        for node in (self.first, self.sites.standby, restored):
            for writer in self.writers:
                writer.check(node)
        restored.kill()

    @staticmethod
    def conditions(node: Node) -> list[object]:
        return [(node.name, each) for each in node.api("GET", "/v1/status")["conditions"]
                if each["severity"] != "notice" and each["id"] != "host_shared"]  # they do share a machine

    def objects_in_tier(self) -> list[str]:
        return [each["Key"] for each in self.sites.remote.client().list_objects_v2(Bucket="cold").get("Contents", [])]

    def delete_data(self) -> None:
        self.first.run("backup", self.sites.backup, "--stop")
        theirs = self.sites.remote.client()
        for key in self.copied.stored:
            theirs.delete_object(Bucket="copies", Key=key)
        for writer in self.writers:
            writer.delete_all()
        wait_until_none(self.objects_in_tier)
        wait_until_none(lambda: [f"{node.name}: {each}" for node in self.nodes
                                 for each in resources.not_returned(self.new[node], resources.sample(node))])

    def print_resources(self) -> None:
        print(f"{'':24}{'new':>8}{'medians of the thirds':>24}{'emptied':>8}")
        for node in self.nodes:
            for name, now in resources.sample(node).items():
                figures = (self.new[node][name], *resources.thirds(self.samples[node], name), now)
                print(f"{node.name:12}{name:12}{''.join(f'{figure:8.0f}' for figure in figures)}")


def enter_namespace() -> int:
    """Runs this program again, in a network of its own."""
    unshare = ["unshare", "--net", *(["--map-root-user"] if os.geteuid() != 0 else [])]
    environment = {name: value for name, value in os.environ.items() if not name.lower().endswith("_proxy")}
    environment |= {"DRUMLIN_BINARY": BINARY, "PATH": os.environ["PATH"] + ":/usr/sbin"}
    tried = subprocess.run([*unshare, "sh", "-c", "ip link add type veth && ip rule add to 10.77.0.1 blackhole"],
                           env=environment, capture_output=True, text=True, check=False)
    if tried.returncode != 0:
        print(f"this machine has no network namespaces with veth and routing rules: {tried.stderr}")
        return 77
    os.execvpe(unshare[0], [*unshare, sys.executable, *sys.argv, "--inside"], environment)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seconds", type=int, default=3600, help="of load; growth is judged from 45 minutes on")
    parser.add_argument("--seed", type=int, default=1, help="chooses requests and faults, but not their timing")
    parser.add_argument("--pause", type=float, default=0.1, help="seconds between the requests of a client")
    parser.add_argument("--keep", action="store_true", help="keep the directory also if the run passes")
    parser.add_argument("--inside", action="store_true", help=argparse.SUPPRESS)
    options = parser.parse_args()
    if not options.inside:
        return enter_namespace()
    directory = pathlib.Path(tempfile.mkdtemp(prefix="drumlin-soak-"))
    say(f"data and logs are in {directory}")
    soak = Soak(directory, options.seed)
    soak.run_load(options.seconds, options.pause)
    try:
        soak.check_data()
        say("all copies have the clients' data")
        soak.delete_data()
    finally:
        soak.print_resources()
    if options.seconds >= LEVEL_FROM_S:
        growing = [f"{node.name}: {name}" for node in soak.nodes for name in resources.growing(soak.samples[node])]
        assert not growing, f"still growing: {growing}"
    for node in soak.nodes:
        node.kill()
    if not options.keep:
        shutil.rmtree(directory)
    return 0


if __name__ == "__main__":
    sys.exit(main())

#!/usr/bin/env python3
"""Makes the data directories that tests/releases keeps of a release, by its own binary.

    build/venv/bin/python tests/releases/make.py COMMIT [--binary FILE] [NAME...]

For each NAME, data/COMMIT/NAME.tar.xz gets the data directories as the binary left them after a
stop or a kill, and data/COMMIT/NAME.json gets what the same binary reads from them afterwards.
Without --binary, tools/release-binary builds COMMIT. Without a NAME, all kinds are made that the
release supports; this takes two minutes.
"""

from __future__ import annotations

import argparse
import contextlib
import dataclasses
import json
import os
import pathlib
import shutil
import subprocess
import sys
import tarfile
import time
import unittest.mock
import urllib.error
from collections.abc import Callable, Iterator

import botocore.exceptions
import grown
import later_features
from contents import (
    ARCHIVES,
    Json,
    Store,
    everywhere,
    log_of,
    read,
    read_surface,
    wait_until,
)
from fill import body_of, fill

ROOT = pathlib.Path(__file__).resolve().parent.parent.parent
HERE = pathlib.Path(__file__).resolve().parent
# Small limits, so that a small directory has a log that was cut, a kv that was flushed, several
# segments, and bodies in chunks.
SHARDS = 4
SETTINGS = {
    "cluster.shards": str(SHARDS),
    "storage.inline_bytes": "4096",
    "storage.chunk_bytes": "4096",
    "storage.segment_bytes": "100000",
    "storage.wal_segment_bytes": "10000",
    "storage.wal_grow_bytes": "4096",
    "storage.wal_retain_bytes": "10000",
    "storage.wal_max_bytes": "40000",
    "storage.kv_flush_wal_bytes": "10000",
    "limits.least_part_bytes": "1",
}
LONG_LOG = {
    name: "10000000"
    for name in ("storage.wal_retain_bytes", "storage.wal_max_bytes", "storage.kv_flush_wal_bytes")
}
SITES = 21  # the feature level
AHEAD_S = 600  # less than what a client's signature may differ by


class CannotHave(Exception):
    """The release is older than what the directory is about."""


def has_features(binary: str) -> bool:
    return later_features.level_of(binary) >= later_features.LEVEL


def fill_all(store: Store) -> Json:
    """With all that the first node's release has."""
    known = fill(store)
    if has_features(store.nodes[0].binary):
        known |= later_features.fill_features(store)
    return known


def stopped(store: Store) -> Json:
    known = fill_all(store)
    store.stop()
    return known


def killed(store: Store) -> Json:
    known = fill_all(store)
    store.kill()
    return known


def backed_up(store: Store) -> Json:
    """With a backup of two cuts beside the data, and with changes for the next one."""
    if not has_features(store.nodes[0].binary):
        raise CannotHave("it has no backups")
    known = fill(store)
    place = os.path.join(store.cluster.data, "backup")
    store.command("backup", place)
    known |= later_features.fill_features(store)
    if "--key-file" in store.command("backup", "--help"):
        key = pathlib.Path(store.cluster.data, "backup.key")
        key.write_text("0123456789abcdef" * 4)
        store.client().create_bucket(Bucket="sealed")  # a small one: encrypted files do not compress
        store.client().put_object(Bucket="sealed", Key="text", Body=b"in an encrypted backup")
        store.command("backup", place + "-encrypted", "--key-file", str(key), "--bucket", "sealed")
    store.client().put_object(Bucket="root-s", Key="overwritten", Body=b"in the second cut")
    store.command("backup", place)
    store.client().put_object(Bucket="root-s", Key="pending", Body=b"for the third cut")
    store.stop()
    return known


def grown_and_coded(store: Store) -> Json:
    """Some bodies are coded, and one is not yet."""
    assert isinstance(store, grown.GrownStore)
    if later_features.level_of(store.nodes[0].binary) < grown.LEVEL:
        raise CannotHave("it has no erasure coding")
    known = fill_all(store)
    store.grow()
    store.client().put_object(Bucket="root-s", Key="whole", Body=body_of("whole", 20_000))
    store.kill()
    return known


def detached(store: Store) -> Json:
    """It has had a standby, so its shards have the layout with a role."""
    binary = store.nodes[0].binary
    if later_features.level_of(binary) < SITES:
        raise CannotHave("it has no second site")
    known = fill_all(store)
    standby = Store(binary, 1, SETTINGS)
    standby.cluster.keys.update({name: store.cluster.keys[name] for name in ("access_key", "secret_key")})
    with standby:
        standby.command("admin", "site", "follow", store.nodes[0].api, "--own-url", standby.nodes[0].api)
        wait_until(lambda: bool(standby.api("GET", "/v1/site").get("as_of")), "the standby gets no copy")
        store.command("admin", "site", "detach")
    store.stop()
    return known


def lent(store: Store) -> Json:
    """Bodies that stay in files of the log, some of which the log has given up."""
    if not has_features(store.nodes[0].binary):
        raise CannotHave("it copies all bodies out of the log")
    known = fill_all(store)
    for number in range(40):
        body = body_of(str(number), 20_000)
        store.client().put_object(Bucket="root-s", Key=f"lent/{number % 8}", Body=body)
    store.kill()
    assert list(pathlib.Path(store.nodes[0].data, "segments").glob("*.wal")), "no file was lent"
    return known


def preloaded(directory: str, name: str, value: str) -> contextlib.AbstractContextManager[object]:
    """Nodes that start within it get what preload.c does under this name."""
    library = os.path.join(directory, "preload.so")
    subprocess.run(["cc", "-shared", "-fPIC", "-o", library, str(HERE / "preload.c")], check=True)
    return unittest.mock.patch.dict(os.environ, {"LD_PRELOAD": library, name: value})


@contextlib.contextmanager
def altered(store: Store, name: str, value: str) -> Iterator[None]:
    """Restarts the nodes with what preload.c does under this name."""
    store.stop()
    with preloaded(store.directory, name, value):
        store.start()
    yield


def torn(store: Store) -> Json:
    """Killed in the middle of a write: half of the log's last batch is on the disk."""
    trigger = pathlib.Path(store.directory, "now")
    with altered(store, "KILL_IN_WRITE", str(trigger)):
        known = fill_all(store)
        trigger.touch()
        try:
            store.s3(retries=1).put_object(
                Bucket="root-s", Key="half written", Body=body_of("half written", 4000)
            )
        except botocore.exceptions.BotoCoreError:
            pass
        assert store.nodes[0].wait_dead(10)
    return known


def snapshot(store: Store) -> Json:
    """Node 3 was away for longer than the log goes back, and got its shards as snapshots."""
    known = fill_all(store)
    store.nodes[2].kill()
    s3 = store.client()
    for number in range(200):
        s3.put_object(
            Bucket="root-s", Key=f"while 3 was away/{number % 20}", Body=body_of(str(number), 3000)
        )
    store.nodes[2].start()
    wait_until(lambda: everywhere(store), "node 3 does not catch up")
    assert not any("a snapshot did not get there" in log_of(node) for node in store.nodes)
    assert any("sending a snapshot" in log_of(node) for node in store.nodes[:2]), (
        "node 3 got no snapshot"
    )
    store.stop()
    return known


def replaced(store: Store) -> Json:
    """Node 3 got an empty disk: the others remember the old one in their superblocks."""
    known = fill_all(store)
    node = store.nodes[2]
    node.kill()
    shutil.rmtree(node.data)

    def accepted() -> bool:
        try:
            store.api("POST", "/v1/replace?nodes=3")
            return True
        except urllib.error.HTTPError as error:
            if (
                error.code != 409
            ):  # for some seconds the old disk may still run, for all that the others know
                raise CannotHave("it replaces no disks") from error
            return False

    wait_until(accepted, "node 3 is not let in")
    node.start()
    wait_until(
        lambda: set(store.api("GET", "/v1/copies")["shards"]) == {"3"},
        "node 3 does not get everything",
    )
    store.stop()
    return known


def corrected(store: Store) -> Json:
    """Its clock was ten minutes fast, and then corrected: the shards have a date and an instant."""
    known = correcting(store)
    store.start()
    store.stop()  # which writes the state of the shards to the disk
    return known


def correcting(store: Store) -> Json:
    """The same, killed before the kv was flushed: the next start applies the corrections again."""
    with altered(store, "AHEAD_S", str(AHEAD_S)):
        known = fill_all(store)
        store.stop()
    store.start()

    try:
        wait_until(
            lambda: log_of(store.nodes[0]).count("lay in the future: taken back") >= SHARDS, "", 40
        )
    except AssertionError as error:
        raise CannotHave("it does not take a date back") from error
    for number in range(4 * SHARDS):  # each shard has one, and its date is right
        answer = store.put(f"/root-s/after/{number}", b"", {})
        written = store.client().head_object(Bucket="root-s", Key=f"after/{number}")["LastModified"]
        assert answer[0] == 200 and written.timestamp() < time.time() + 1, written
    store.kill()
    return known


@dataclasses.dataclass(frozen=True)
class Kind:
    """One directory, or those of a cluster."""

    settings: dict[str, str]
    make: Callable[[Store], Json]  # leaves all nodes dead
    nodes: int = 1
    says: str = (
        ""  # in the log of a node that starts on it, or the directory is not what it should be
    )


KINDS = {
    "segment": Kind({"storage.kv": "segment"}, killed),
    "rocksdb": Kind({"storage.kv": "rocksdb"}, stopped),
    "file": Kind({"storage.kv": "file"}, killed),
    "memory": Kind({"storage.kv": "memory"}, killed),
    "torn": Kind({"storage.compression": "zstd"}, torn, says="cut a torn tail"),
    "snapshot": Kind({}, snapshot, 3),
    "replaced": Kind({}, replaced, 3),
    "corrected": Kind({"storage.compression": "lz4"}, corrected),
    "correcting": Kind(LONG_LOG, correcting),
    "backup": Kind({}, backed_up),
    "grown": Kind({"timers.reader_patience_ms": "2000"}, grown_and_coded, grown.NODES),
    "detached": Kind({}, detached),
    "lent": Kind({"storage.inline_bytes": "32768", "storage.write_once_bytes": "8192"}, lent),
}


def pack(store: Store, path: pathlib.Path) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    with tarfile.open(path, "w:xz", preset=9) as tar:
        for source in sorted(pathlib.Path(store.cluster.data).iterdir()):
            if source.is_dir() or source.name in ("keys.json", "backup.key"):
                tar.add(source, source.name)


def make(binary: str, commit: str, name: str) -> None:
    kind = KINDS[name]
    settings = {**SETTINGS, **kind.settings}
    path = ARCHIVES / commit / f"{name}.tar.xz"
    store = grown.GrownStore(binary, settings) if name == "grown" else Store(binary, kind.nodes, settings)
    with store:
        try:
            known = kind.make(store)
        except CannotHave as why:
            print(f"{name}: left out, since {why}", flush=True)
            return
        pack(store, path)
        store.start()
        assert kind.says in log_of(store.nodes[0]), f"its start does not say: {kind.says}"
        wait_until(lambda: everywhere(store), "the replicas differ")
        description = {
            "nodes": kind.nodes,
            "settings": settings,
            **known,
            "holds": read(store, known["secrets"]),
        }
        if "cursor" in known:
            description["features"] = later_features.read_features(store)
        if isinstance(store, grown.GrownStore):
            description["layout"] = store.layout()
        if name == "segment":  # the same for all kinds
            description["surface"] = read_surface(store)
    path.with_name(f"{name}.json").write_text(
        json.dumps(description, indent=1, ensure_ascii=False) + "\n"
    )
    print(f"{name}: {path.stat().st_size} bytes", flush=True)


def main() -> int:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("commit")
    parser.add_argument("--binary")
    parser.add_argument("names", nargs="*", metavar="NAME", help=", ".join(KINDS))
    options = parser.parse_intermixed_args()
    binary = (
        options.binary
        or subprocess.run(
            [ROOT / "tools" / "release-binary", options.commit],
            check=True,
            stdout=subprocess.PIPE,
            text=True,
        ).stdout.strip()
    )
    for name in options.names or KINDS:
        make(binary, options.commit, name)
    return 0


if __name__ == "__main__":
    sys.exit(main())

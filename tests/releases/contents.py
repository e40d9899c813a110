"""Reads all that a cluster holds, through S3 and the admin API, as JSON that can be compared."""

from __future__ import annotations

import base64
import contextlib
import datetime
import hashlib
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tarfile
import time
import typing
import urllib.error
import urllib.request
from collections.abc import Callable, Mapping

import boto3
import botocore.config
import botocore.exceptions

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "clients"))
from support.world import REGION, World, cluster

Json = typing.Any
ARCHIVES = pathlib.Path(__file__).resolve().parent / "data"
PATIENCE_S = 60.0
SESSION = boto3.session.Session()  # a new one reads all that it knows of S3 anew
# Headers that differ from one answer to the next.
PASSING = {"connection", "date", "keep-alive", "server", "x-amz-id-2", "x-amz-request-id"}
SURFACE = (
    "/v1/status",
    "/v1/verify",
    "/v1/buckets",
    "/v1/migrations",
    "/v1/segments",
    "/v1/transactions",
    "/v1/kv",
    "/v1/consumers?namespace=values",
)


class Store(World):
    """A World of any build, if need be on the data directories of an archive."""

    def __init__(
        self,
        binary: str,
        nodes: int,
        settings: Mapping[str, str],
        archive: pathlib.Path | None = None,
    ) -> None:
        super().__init__(nodes, settings, tls=False)
        self.clients: dict[tuple[str, str, int], Json] = {}
        self.run_by(binary)
        if archive is not None:
            shutil.rmtree(self.cluster.data)
            with tarfile.open(archive) as tar:
                tar.extractall(self.cluster.data)
            self.cluster.keys = cluster.load_or_make_keys(self.cluster.data, nodes)

    def run_by(self, binary: str) -> None:
        """Of the nodes' next starts."""
        for node in self.nodes:
            node.binary = os.path.abspath(binary)

    def start(self) -> None:
        """After kill() or stop(), or for the first time."""
        self.cluster.start()

    def kill(self) -> None:
        """All nodes at once."""
        for node in self.nodes:
            node.signal(9)
        for node in self.nodes:
            assert node.wait_dead(10)

    def stop(self) -> None:
        assert not self.cluster.stop()

    def fetch(self, method: str, path: str, body: Json = None, node: int = 0) -> str:
        """An answer of the admin API."""
        keys = self.cluster.keys
        user = base64.b64encode(f"{keys['access_key']}:{keys['secret_key']}".encode()).decode()
        request = urllib.request.Request(
            self.nodes[node].api + path,
            method=method,
            headers={"Authorization": "Basic " + user},
            data=None if body is None else json.dumps(body).encode(),
        )
        with self.open(request) as answer:
            return answer.read().decode()

    def api(self, method: str, path: str, body: Json = None, node: int = 0) -> Json:
        """The same of a path that answers JSON or nothing."""
        text = self.fetch(method, path, body, node)
        return json.loads(text) if text else None

    def put(self, path: str, body: bytes, headers: Mapping[str, str]) -> tuple[int, dict[str, str]]:
        """A PUT with headers that boto3 does not offer: status and headers of the answer."""
        signed = self.signed("PUT", path, body, dict(headers))
        request = urllib.request.Request(
            self.nodes[0].s3 + path, method="PUT", data=body, headers=signed
        )
        try:
            with self.open(request) as answer:
                return answer.status, dict(answer.headers)
        except urllib.error.HTTPError as error:
            return error.code, dict(error.headers)

    def client(self, access_key: str = "", secret_key: str = "", node: int = 0) -> Json:
        """Of boto3, for a key; root's without one. To make one takes as long as a hundred requests,
        so they are kept."""
        keys = self.cluster.keys
        which = (access_key or keys["access_key"], secret_key or keys["secret_key"], node)
        if which not in self.clients:
            self.clients[which] = SESSION.client(
                "s3",
                endpoint_url=self.nodes[node].s3,
                region_name=REGION,
                aws_access_key_id=which[0],
                aws_secret_access_key=which[1],
                config=botocore.config.Config(
                    retries={"total_max_attempts": 5, "mode": "standard"},
                    s3={"addressing_style": "path"},
                ),
            )
        return self.clients[which]

    def buckets_of(self, access_key: str, secret_key: str) -> list[str] | str:
        """Names, or the code of the refusal."""
        try:
            return [
                bucket["Name"]
                for bucket in self.client(access_key, secret_key).list_buckets()["Buckets"]
            ]
        except botocore.exceptions.ClientError as error:
            return error.response["Error"]["Code"]

    def command(self, *arguments: str) -> str:
        """The output of a command of the first node's build, which must succeed."""
        node = self.nodes[0]
        done = subprocess.run(
            [node.binary, *arguments, "--config", node.config],
            capture_output=True,
            text=True,
            check=False,
        )
        assert done.returncode == 0, done.stderr
        return done.stdout + done.stderr

    def verify(self) -> list[str]:
        """Has every node read all that it keeps; what is damaged or missing."""
        wrong = []
        for number in range(len(self.nodes)):
            self.api("POST", "/v1/verify?deep", node=number)
            deadline = time.monotonic() + PATIENCE_S
            while (found := self.api("GET", "/v1/verify", node=number))["running"]:
                assert time.monotonic() < deadline, found
                time.sleep(0.02)
            if found["damaged"] or found["incomplete_bodies"] or found["wrong"]:
                wrong.append(f"node {number + 1}: {found}")
        return wrong


def wait_until(true: Callable[[], bool], what: str, patience: float = PATIENCE_S) -> None:
    """`what`: the complaint if it does not come about."""
    deadline = time.monotonic() + patience
    while not true():
        if time.monotonic() > deadline:
            raise AssertionError(what)
        time.sleep(0.02)


def wrong_usage(store: Store) -> list[str]:
    """The buckets whose usage differs from their listed versions and uploads, once all are counted."""
    wait_until(lambda: store.api("GET", "/v1/usage")["counted"], "earlier data is not counted")
    s3 = store.client()

    def listed(operation: str, field: str, **which: str) -> list[Json]:
        pages = s3.get_paginator(operation).paginate(**which)
        return [item for page in pages for item in page.get(field, [])]

    wrong = []
    for row in store.api("GET", "/v1/usage")["buckets"]:
        bucket = row["name"]
        sizes = [each["Size"] for each in listed("list_object_versions", "Versions", Bucket=bucket)]
        for upload in uploads_in(s3, bucket):
            which = {"Bucket": bucket, "Key": upload["Key"], "UploadId": upload["UploadId"]}
            sizes.append(sum(part["Size"] for part in listed("list_parts", "Parts", **which)))
        if (row["objects"], row["bytes"] - row.get("metadata_bytes", 0)) != (len(sizes), sum(sizes)):
            wrong.append(f"{row} instead of {len(sizes)} objects with {sum(sizes)} bytes")
    return wrong


def log_of(node: cluster.Node) -> str:
    with open(node.log, encoding="utf-8") as log:
        return log.read()


def everywhere(store: Store) -> bool:
    """Whether all replicas of all shards have applied the same."""
    try:
        states = [
            {
                shard["shard"]: shard["applied"]
                for shard in store.api("GET", "/v1/status", node=node)["shards"]
            }
            for node in range(len(store.nodes))
        ]
    except OSError:
        return False
    return all(state == states[0] for state in states)


def plain(value: Json) -> Json:
    """An answer of boto3 as JSON has it. Times are in whole seconds: 7975b42 told fractions, and
    in listings alone."""
    if isinstance(value, datetime.datetime):
        return value.replace(microsecond=0).isoformat()
    if isinstance(value, dict):
        return {name: plain(item) for name, item in value.items()}
    return [plain(item) for item in value] if isinstance(value, list) else value


def lasting(answer: Json) -> dict[str, str]:
    return {
        name: value
        for name, value in answer["ResponseMetadata"]["HTTPHeaders"].items()
        if name not in PASSING
    }


def read_object(s3: Json, bucket: str, listed: Json) -> Json:
    answer = s3.get_object(Bucket=bucket, Key=listed["Key"], ChecksumMode="ENABLED")
    body = answer["Body"].read()
    assert len(body) == listed["Size"], listed
    found = {
        **plain(listed),
        "sha256": hashlib.sha256(body).hexdigest(),
        "headers": lasting(answer),
    }
    if "TagCount" in answer:
        found["tags"] = s3.get_object_tagging(Bucket=bucket, Key=listed["Key"])["TagSet"]
    return found


def read_upload(s3: Json, bucket: str, listed: Json) -> Json:
    parts = s3.list_parts(Bucket=bucket, Key=listed["Key"], UploadId=listed["UploadId"]).get(
        "Parts", []
    )
    return {**plain(listed), "parts": plain(parts)}


def uploads_in(s3: Json, bucket: str) -> list[Json]:
    try:
        return s3.list_multipart_uploads(Bucket=bucket).get("Uploads", [])
    except botocore.exceptions.ClientError as error:
        if error.response["ResponseMetadata"]["HTTPStatusCode"] != 501:
            raise
        return []  # the engine "memory" has none


def read_bucket(s3: Json, listed: Json) -> Json:
    name = listed["Name"]
    pages = list(s3.get_paginator("list_objects_v2").paginate(Bucket=name, FetchOwner=True))
    uploads = uploads_in(s3, name)
    return {
        **plain(listed),
        "owner": s3.get_bucket_acl(Bucket=name)["Owner"]["ID"],
        "objects": [
            read_object(s3, name, item)
            for page in pages
            for item in page.get("Contents", [])
            if item["Key"] != "sse-c"  # later_features.py has its key
        ],
        "uploads": [read_upload(s3, name, item) for item in uploads],
    }


def read(store: Store, secrets: Mapping[str, str], node: int = 0) -> Json:
    """Everything, by one node. `secrets`: of access keys, which no API tells."""
    s3 = store.client(node=node)
    return {
        "users": store.api("GET", "/v1/users", node=node)["users"],
        "keys": [
            {
                "access_key": key,
                "secret_key": secrets[key],
                "buckets": store.buckets_of(key, secrets[key]),
            }
            for key in sorted(secrets)
        ],
        "buckets": [read_bucket(s3, bucket) for bucket in s3.list_buckets()["Buckets"]],
    }


def shape(value: Json) -> Json:
    """The fields of an answer, each with the type of its value."""
    if isinstance(value, dict):
        return {name: shape(item) for name, item in value.items()}
    if isinstance(value, list):
        return [shape(item) for item in value[:1]]
    return "number" if type(value) in (int, float) else type(value).__name__


def shapes_of_answers(store: Store) -> Json:
    """Of the paths that the release has."""
    found = {}
    for path in SURFACE:
        with contextlib.suppress(urllib.error.HTTPError):
            found[path] = shape(store.api("GET", path))
    return found


def wait_until_settled(store: Store) -> None:
    """Answers are recorded and compared at rest. After a start, they differ for a moment."""
    wait_until(
        lambda: not store.api("GET", "/v1/transactions")["transactions"],
        "a transaction of the release stays open",
    )
    wait_until(
        lambda: all("copies" in shard for shard in store.api("GET", "/v1/status")["shards"]),
        "a leader does not count its copies",
    )


def read_surface(store: Store) -> Json:
    """What scripts and configurations rely on: settings, JSON fields of the API, metrics."""
    wait_until_settled(store)
    settings = subprocess.run(
        [store.nodes[0].binary, "server", "--settings"], capture_output=True, text=True, check=True
    ).stdout
    metrics = re.findall(r"^# TYPE (\S+) (\S+)$", store.fetch("GET", "/metrics"), re.MULTILINE)
    return {
        "settings": {line.partition(" ")[0]: "" for line in settings.splitlines()},
        "api": shapes_of_answers(store),
        "metrics": dict(metrics),
    }


def differences(kept: Json, found: Json, where: str = "") -> list[str]:
    """Lists what `found` lacks or has otherwise. A later release may add fields to an object, a
    bucket or a user, but lists must have the same items."""
    if isinstance(kept, dict) and isinstance(found, dict):
        where += " " + next(
            (str(kept[name]) for name in ("Name", "Key", "PartNumber", "name") if name in kept), ""
        )
        return [
            line
            for name, value in kept.items()
            for line in (
                differences(value, found[name], f"{where} {name}")
                if name in found
                else [f"{where}: no {name}"]
            )
        ]
    if isinstance(kept, list) and isinstance(found, list) and len(kept) == len(found):
        return [
            line for pair in zip(kept, found, strict=True) for line in differences(*pair, where)
        ]
    return [] if kept == found else [f"{where}: {str(found)[:300]} instead of {str(kept)[:300]}"]

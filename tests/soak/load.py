"""The soak's clients. Each is the only writer of its keys, and repeats a write under one request id until it is
answered. So each knows exactly what is stored, and any other answer is a failure. The stored amount is bounded."""

import contextlib
import dataclasses
import http.client
import random
import time
import typing
import urllib.error
from collections.abc import Callable, Iterator, Sequence

import botocore.exceptions

from deployment import KIB, PATIENCE_S, Deployment, Node

Client = typing.Any
Json = dict[str, typing.Any]
T = typing.TypeVar("T")
KEYS = 40
VERSIONS = 3
ACCOUNTS = 30


def is_transient(error: Exception) -> bool:
    if isinstance(error, botocore.exceptions.ClientError):
        return bool(error.response["ResponseMetadata"]["HTTPStatusCode"] in (500, 503))
    if isinstance(error, urllib.error.HTTPError):
        return error.code in (500, 503)
    return isinstance(error, OSError | http.client.HTTPException | botocore.exceptions.ConnectionError
                      | botocore.exceptions.HTTPClientError | botocore.exceptions.IncompleteReadError)


def retried(targets: Sequence[T], call: Callable[[T], typing.Any]) -> typing.Any:
    deadline = time.monotonic() + PATIENCE_S
    while True:
        try:
            return call(random.choice(targets))
        except Exception as error:
            if not is_transient(error) or time.monotonic() > deadline:
                raise
        time.sleep(0.2)


@contextlib.contextmanager
def tolerating(code: str) -> Iterator[None]:
    """For the error of a request without an id, whose first attempt may have succeeded."""
    try:
        yield
    except botocore.exceptions.ClientError as error:
        if error.response["Error"]["Code"] != code:
            raise


def read(clients: Sequence[Client], **parameters: str) -> bytes:
    return bytes(retried(clients, lambda s3: s3.get_object(**parameters)["Body"].read()))


@dataclasses.dataclass(frozen=True)
class Version:
    id: str
    body: bytes


class Objects:
    """One bucket."""

    def __init__(self, nodes: Sequence[Node], key: tuple[str, str], bucket: str, seed: int, versioned: bool) -> None:
        self.key, self.bucket, self.versioned = key, bucket, versioned
        self.rng = random.Random(f"{seed} {bucket}")
        self.clients = [node.client(key) for node in nodes]
        self.stored: dict[str, list[Version]] = {}  # oldest first
        self.etags: set[str] = set()  # of all PUTs
        self.requests = 0
        for client in self.clients:
            for operation in ("PutObject", "DeleteObject", "RenameObject"):
                client.meta.events.register(f"before-sign.s3.{operation}", self.add_request_id)
        self.call("create_bucket")
        if versioned:
            self.call("put_bucket_versioning", VersioningConfiguration={"Status": "Enabled"})

    def add_request_id(self, request: typing.Any, **unused: object) -> None:
        request.headers["x-drumlin-request-id"] = f"{self.bucket}-{self.requests}"

    def call(self, operation: str, **parameters: object) -> Json:
        self.requests += 1
        return dict(retried(self.clients, lambda s3: getattr(s3, operation)(Bucket=self.bucket, **parameters)))

    def any_key(self) -> str:
        """Some keys change often, and others get old enough for coding and the tier."""
        return f"key-{int(KEYS * self.rng.random() ** 2)}"

    def any_body(self) -> bytes:
        return self.rng.randbytes(self.rng.randint(1, self.rng.choice((400, 8 * KIB, 128 * KIB, 900 * KIB))))

    def step(self) -> None:
        key = self.any_key()
        steps = [self.put] * 4 + [self.upload, lambda _: self.check_listing(self.clients)]
        if key in self.stored:
            steps += [self.read_range] * 6 + [self.append, self.tag] + [self.delete, self.rename] * (not self.versioned)
        self.rng.choice(steps)(key)

    def written(self, key: str, answer: Json, body: bytes) -> None:
        earlier = self.stored.get(key, []) if self.versioned else []
        self.stored[key] = [*earlier, Version(answer.get("VersionId", "null"), body)]
        if len(earlier) == VERSIONS:
            self.delete(key)

    def put(self, key: str) -> None:
        body = self.any_body()
        encryption = self.rng.choice(({}, {"ServerSideEncryption": "AES256"}))
        answer = self.call("put_object", Key=key, Body=body, **encryption)
        self.etags.add(answer["ETag"].strip('"'))
        self.written(key, answer, body)

    def append(self, key: str) -> None:
        before, more = self.stored[key][-1].body, self.any_body()
        self.written(key, self.call("put_object", Key=key, Body=more, WriteOffsetBytes=len(before)), before + more)

    def upload(self, key: str) -> None:
        upload = {"Key": key, "UploadId": self.call("create_multipart_upload", Key=key)["UploadId"]}
        bodies = [bytes(KIB) + self.any_body(), self.any_body()]
        parts = [{"PartNumber": n, "ETag": self.call("upload_part", **upload, PartNumber=n, Body=body)["ETag"]}
                 for n, body in enumerate(bodies, 1)]
        with tolerating("NoSuchUpload"):
            self.call("complete_multipart_upload", **upload, MultipartUpload={"Parts": parts})
        self.written(key, self.call("head_object", Key=key), b"".join(bodies))

    def tag(self, key: str) -> None:
        self.call("put_object_tagging", Key=key, Tagging={"TagSet": [{"Key": "n", "Value": str(self.requests)}]})

    def rename(self, key: str) -> None:
        if (target := self.any_key()) != key:
            self.call("rename_object", Key=target, RenameSource=key, ClientToken=f"rename-{self.requests}")
            self.stored[target] = self.stored.pop(key)

    def delete(self, key: str) -> None:
        """The oldest version."""
        self.call("delete_object", Key=key, VersionId=self.stored[key].pop(0).id)
        if not self.stored[key]:
            del self.stored[key]

    def read_range(self, key: str) -> None:
        body = self.stored[key][-1].body
        first = self.rng.choice((0, self.rng.randrange(len(body))))
        got = read(self.clients, Bucket=self.bucket, Key=key, Range=f"bytes={first}-")
        assert got == body[first:], f"{self.bucket}/{key} has other bytes"

    def check_listing(self, clients: Sequence[Client]) -> None:
        page = retried(clients, lambda s3: s3.list_object_versions(Bucket=self.bucket))
        listed = [(each["Key"], each["VersionId"], each["Size"]) for each in page.get("Versions", [])]
        stored = [(key, each.id, len(each.body)) for key in sorted(self.stored) for each in self.stored[key][::-1]]
        assert listed == stored, f"{self.bucket} lists {set(listed) - set(stored)} for {set(stored) - set(listed)}"

    def check(self, node: Node) -> None:
        clients = [node.client(self.key)]
        self.check_listing(clients)
        for key, versions in self.stored.items():
            for version in versions:
                got = read(clients, Bucket=self.bucket, Key=key, VersionId=version.id)
                assert got == version.body, f"{node.name}: {self.bucket}/{key} {version.id} has other bytes"

    def delete_all(self) -> None:
        while self.stored:
            self.delete(next(iter(self.stored)))
        for upload in self.call("list_multipart_uploads").get("Uploads", []):
            self.call("abort_multipart_upload", Key=upload["Key"], UploadId=upload["UploadId"])
        self.call("delete_bucket")


class Bank:
    """Transfers between accounts on several shards. Each leaves a receipt with a time to live."""

    def __init__(self, deployment: Deployment, seed: int) -> None:
        self.nodes, self.standby = deployment.primary, deployment.standby
        self.rng = random.Random(seed)
        self.balances: dict[str, int] = {}
        self.transfers = 0
        self.nodes[0].api("PUT", "/v1/kv/bank")

    @staticmethod
    def balances_at(node: Node) -> dict[str, int]:
        page = node.api("GET", "/v1/kv/bank?prefix=account&values=true&consistent=true")
        return {each["key"]: int(each["value"]) for each in page["keys"]}

    def step(self) -> None:
        self.transfers += 1
        amount = self.rng.randint(1, 1000)
        writes: list[Json] = [{"key": f"receipt-{self.transfers}", "value": "x" * amount, "ttl": "5s"}]
        for number, change in zip(self.rng.sample(range(ACCOUNTS), 2), (amount, -amount), strict=True):
            key = f"account-{number}"
            writes.append({"key": key, "add": change})
            self.balances[key] = self.balances.get(key, 0) + change
        retried(self.nodes, lambda node: node.api("POST", "/v1/transactions", {"namespace": "bank", "writes": writes},
                                                  f"transfer-{self.transfers}"))
        assert retried(self.nodes, self.balances_at) == self.balances

    def check_standby(self) -> None:
        assert sum(retried([self.standby], self.balances_at).values()) == 0, "the standby shows half a transfer"

    def watch(self) -> None:
        retried(self.nodes, lambda node: node.api("GET", "/v1/changes?namespace=bank&wait=2"))

    def check(self, node: Node) -> None:
        assert retried([node], self.balances_at) == self.balances, node.name

    def delete_all(self) -> None:
        self.nodes[0].api("DELETE", "/v1/kv/bank?prefix=")
        self.nodes[0].api("DELETE", "/v1/kv/bank")


class ShortLivedBuckets:
    """Shows what nodes keep for each bucket that they have ever seen."""

    def __init__(self, nodes: Sequence[Node]) -> None:
        self.clients = [node.client() for node in nodes]
        self.count = 0

    def step(self) -> None:
        self.count += 1
        name = f"brief-{self.count}"
        with tolerating("BucketAlreadyOwnedByYou"):
            retried(self.clients, lambda s3: s3.create_bucket(Bucket=name))
        assert retried(self.clients, lambda s3: s3.list_objects_v2(Bucket=name))["KeyCount"] == 0
        with tolerating("NoSuchBucket"):
            retried(self.clients, lambda s3: s3.delete_bucket(Bucket=name))

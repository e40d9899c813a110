"""Clients of a service. They never retry, so that no error is hidden. Each request has a connection of its own."""

import contextlib
import dataclasses
import http.client
import itertools
import random
import socket
import ssl
import threading
from collections.abc import Callable, Mapping

import botocore.auth
import botocore.awsrequest
import botocore.credentials

REQUEST_TIMEOUT_S = 60
CLIENTS = 2
KEYS = 24  # of each client; they are overwritten, so that the data stay small
LARGE_BYTES = 1_200_000  # above storage.inline_bytes, and so for the data drives

Address = tuple[str, int]


@dataclasses.dataclass
class Target:
    """A service, as its clients know it."""

    name: str
    backends: Callable[[], Mapping[str, Address]]
    tls: ssl.SSLContext | None

    def connect(self, address: Address) -> socket.socket:
        plain = socket.create_connection(address, REQUEST_TIMEOUT_S)
        return plain if self.tls is None else self.tls.wrap_socket(plain, server_hostname=self.name)

    def send(self, method: str, path: str, headers: Mapping[str, str], body: bytes = b"",
             pod: str = "") -> tuple[str, http.client.HTTPMessage, bytes]:
        """Asks `pod`, or any. Returns the pod and its answer. Raises OSError unless that is a success."""
        backends = self.backends()
        if not backends:
            raise OSError("the service has no ready pod")
        pod = pod or random.choice(list(backends))
        with contextlib.closing(http.client.HTTPConnection(self.name)) as connection:
            try:
                connection.sock = self.connect(backends[pod])
                connection.request(method, path, body, dict(headers))
                answer = connection.getresponse()
                content = answer.read()
            except (OSError, http.client.HTTPException) as error:
                raise OSError(f"{pod}: {method} {path}: {error!r}") from error
        if answer.status >= 300:
            raise OSError(f"{pod}: {method} {path}: {answer.status} {content!r}")
        return pod, answer.headers, content


class S3:
    def __init__(self, target: Target, access_key: str, secret_key: str) -> None:
        self.target = target
        self.served_by: set[str] = set()
        self._signer = botocore.auth.S3SigV4Auth(botocore.credentials.Credentials(access_key, secret_key), "s3",
                                                 "us-east-1")

    def call(self, method: str, path: str, body: bytes = b"") -> tuple[http.client.HTTPMessage, bytes]:
        request = botocore.awsrequest.AWSRequest(method, f"http://{self.target.name}{path}", data=body)
        self._signer.add_auth(request)
        pod, headers, content = self.target.send(method, path, dict(request.headers), body)
        self.served_by.add(pod)
        return headers, content


class Traffic:
    """Writes objects, and compares what it reads with the last write, until close()."""

    def __init__(self, s3: S3, bucket: str) -> None:
        self._s3, self._bucket = s3, bucket
        self._written: dict[str, bytes] = {}
        self._closed = threading.Event()
        self.errors: list[str] = []
        self.rounds = 0
        self._threads = [threading.Thread(target=self._run, args=(client,), daemon=True) for client in range(CLIENTS)]
        for thread in self._threads:
            thread.start()

    def _compare(self, path: str) -> None:
        if path in self._written and self._s3.call("GET", path)[1] != self._written[path]:
            raise OSError(f"{path} is not what was written last")

    def _run(self, client: int) -> None:
        for number in itertools.cycle(range(KEYS)):
            if self._closed.wait(0.15):
                return
            path = f"/{self._bucket}/{client}-{number}"
            body = random.randbytes(LARGE_BYTES if number == 0 else 2000)
            try:
                self._compare(path)
                self._s3.call("PUT", path, body)
                self._written[path] = body
                self._compare(path)
                self.rounds += 1
            except Exception as error:
                self.errors.append(repr(error))

    def close(self) -> None:
        self._closed.set()
        for thread in self._threads:
            thread.join()

    def compare_all(self) -> None:
        """Call it after close()."""
        for path in self._written:
            self._compare(path)

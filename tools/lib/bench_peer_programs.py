"""Starts the servers of `tools/bench peers` that are no tools/cluster.py, on loopback, without telemetry."""

from __future__ import annotations

import base64
import contextlib
import http.client
import json
import os
import pathlib
import secrets
import socket
import ssl
import subprocess
import time
from collections.abc import Callable, Iterator

import cluster
from bench_peer import Peer, PeerError, listeners

READY_S = 120
SEAWEEDFS_PORTS = ("s3.port", "s3.port.grpc", "master.port", "master.port.grpc", "volume.port", "volume.port.grpc",
                   "filer.port", "filer.port.grpc")


def new_keys() -> dict[str, str]:
    return {"access_key": secrets.token_hex(10), "secret_key": secrets.token_hex(20)}


def check_free(ports: range) -> None:
    """Otherwise whoever has the port would be measured."""
    for port in ports:
        with socket.socket() as probe:
            probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            try:
                probe.bind((cluster.HOST, port))
            except OSError as error:
                raise PeerError(f"port {port} cannot be used: {error.strerror}; choose another --port") from error


def answers(port: int, path: str, certificate: str | None) -> bool:
    connection = (http.client.HTTPSConnection(cluster.HOST, port, timeout=2,
                                              context=ssl.create_default_context(cafile=certificate))
                  if certificate else http.client.HTTPConnection(cluster.HOST, port, timeout=2))
    try:
        connection.request("GET", path)
        return connection.getresponse().status == 200
    except (OSError, http.client.HTTPException):
        return False
    finally:
        connection.close()


@contextlib.contextmanager
def serving(command: list[str], variables: dict[str, str], data: str, ready: Callable[[], bool]) -> Iterator[int]:
    """Its process, once it is ready. It gets none of the user's settings, from the environment or from files."""
    log = pathlib.Path(data, "peer.log")
    with log.open("wb") as output:
        try:
            process = subprocess.Popen(command, cwd=data, env={"HOME": data, "TMPDIR": data, **variables},
                                       stdin=subprocess.DEVNULL, stdout=output, stderr=output,
                                       preexec_fn=cluster.end_with_parent)
        except OSError as error:
            raise PeerError(f"cannot start {command[0]}: {error.strerror}") from error
    with process:
        try:
            deadline = time.monotonic() + READY_S
            while not ready():
                if process.poll() is not None or time.monotonic() > deadline:
                    tail = "\n".join(log.read_text(errors="replace").splitlines()[-10:])
                    raise PeerError(f"{command[0]} did not become ready; the end of its output:\n{tail}")
                time.sleep(0.1)
            yield process.pid
        finally:
            process.kill()


@contextlib.contextmanager
def minio(program: str, port: int, data: str, tls: bool, directories: int = 1) -> Iterator[Peer]:
    check_free(range(port, port + 1))
    keys = new_keys()
    certificate = os.path.join(data, "public.crt") if tls else None
    if certificate:
        cluster.make_certificate(certificate, os.path.join(data, "private.key"))
    variables = {"MINIO_ROOT_USER": keys["access_key"], "MINIO_ROOT_PASSWORD": keys["secret_key"],
                 "MINIO_KMS_SECRET_KEY": "bench:" + base64.b64encode(secrets.token_bytes(32)).decode(),
                 "MINIO_UPDATE": "off", "MINIO_CALLHOME_ENABLE": "off", "MINIO_BROWSER": "off"}
    endpoint = f"{cluster.HOST}:{port}"
    if directories > 1:
        variables["MINIO_CI_CD"] = "on"  # it would refuse several directories on the root file system
    command = [program, "server", "--quiet", "--address", endpoint, "--certs-dir", data,
               os.path.join(data, "drive" if directories == 1 else f"drive{{1...{directories}}}")]
    with serving(command, variables, data, lambda: answers(port, "/minio/health/cluster", certificate)) as pid:
        yield Peer(endpoint, keys, [pid], tls)


@contextlib.contextmanager
def drumlin_on_drives(command: list[str], port: int, data: str, tls: bool, directories: int) -> Iterator[Peer]:
    """`command` is `drumlin server` with its settings."""
    keys = new_keys()
    certificate = os.path.join(data, "public.crt") if tls else None
    if certificate:
        cluster.make_certificate(certificate, os.path.join(data, "private.key"))
        command = [*command, "--certs-dir", data]
    variables = {"DRUMLIN_AUTH_ACCESS_KEY": keys["access_key"], "DRUMLIN_AUTH_SECRET_KEY": keys["secret_key"]}
    command = [*command, "--quiet", "--port", str(port), os.path.join(data, f"drive{{1...{directories}}}")]
    # The launcher has the port open too.
    with serving(command, variables, data, lambda: len(listeners(port)) == directories + 1
                 and answers(port + 1, "/health/ready", certificate)):
        yield Peer(f"{cluster.HOST}:{port}", keys, listeners(port), tls)


@contextlib.contextmanager
def seaweedfs(program: str, port: int, data: str, tls: bool) -> Iterator[Peer]:
    ports = range(port, port + len(SEAWEEDFS_PORTS))
    check_free(ports)
    keys = new_keys()
    identity = {"name": "bench", "actions": ["Admin", "Read", "Write", "List"],
                "credentials": [{"accessKey": keys["access_key"], "secretKey": keys["secret_key"]}]}
    cluster.write_private(os.path.join(data, "s3.json"), json.dumps({"identities": [identity]}))
    # Each bucket takes several volumes, and by default there are eight in all.
    command = [program, "-logtostderr", "server", f"-dir={data}", f"-ip={cluster.HOST}", f"-ip.bind={cluster.HOST}",
               "-master.telemetry=false", "-volume.max=1000", "-s3", "-s3.config=s3.json", "-s3.port.iceberg=0",
               "-s3.localSocket=s3.sock", "-filer.localSocket=filer.sock",
               *(f"-{name}={number}" for name, number in zip(SEAWEEDFS_PORTS, ports, strict=True))]
    certificate = None
    if tls:
        certificate, key = cluster.load_or_make_certificate(data)
        command += [f"-s3.cert.file={certificate}", f"-s3.key.file={key}"]
    with serving(command, {}, data, lambda: answers(port, "/healthz", certificate)) as pid:
        try:
            yield Peer(f"{cluster.HOST}:{port}", keys, [pid], tls)
        finally:
            for name, number in zip(SEAWEEDFS_PORTS, ports, strict=True):
                if name.endswith(".grpc"):  # no option moves these sockets
                    pathlib.Path(f"/tmp/seaweedfs-{name.partition('.')[0]}-grpc-{number}.sock").unlink(missing_ok=True)

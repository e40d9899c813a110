"""Other servers on this machine, as `tools/bench peers` sees them."""

from __future__ import annotations

import contextlib
import dataclasses
import ipaddress
import os
import pathlib
import subprocess
import urllib.parse
from collections.abc import Iterator

import cluster

LISTENING = "0A"  # the state of a socket in /proc/net/tcp


class PeerError(Exception):
    """In one sentence, for the person at the terminal."""


@dataclasses.dataclass(frozen=True)
class Peer:
    endpoint: str  # A.B.C.D:PORT
    keys: dict[str, str]
    pids: list[int]  # whose CPU time counts
    tls: bool = False


def listeners(port: int) -> list[int]:
    """The processes that listen on the port, as far as this user may see them."""
    sockets = set()
    for table in (pathlib.Path("/proc/net/tcp"), pathlib.Path("/proc/net/tcp6")):
        for line in table.read_text(encoding="ascii").splitlines()[1:] if table.exists() else []:
            fields = line.split()
            if fields[3] == LISTENING and int(fields[1].rpartition(":")[2], 16) == port:
                sockets.add(f"socket:[{fields[9]}]")
    pids = []
    for process in pathlib.Path("/proc").glob("[0-9]*"):
        try:
            if any(os.readlink(descriptor) in sockets for descriptor in (process / "fd").iterdir()):
                pids.append(int(process.name))
        except OSError:
            continue  # it has ended, or belongs to another user
    return pids


def find(url: str, pids: list[int] | None) -> Peer:
    try:
        parts = urllib.parse.urlsplit(url if "//" in url else "http://" + url)
        port = parts.port or (443 if parts.scheme == "https" else 80)
        host = ipaddress.IPv4Address("127.0.0.1" if parts.hostname == "localhost" else parts.hostname)
    except ValueError as error:
        raise PeerError(f"{url} is no address of a server ({error}): write it as http://127.0.0.1:9000") from error
    if parts.scheme not in ("http", "https") or not host.is_loopback:
        raise PeerError(f"{url}: the peer must run on this machine, as in http://127.0.0.1:9000 or with https")
    keys = {"access_key": os.environ.get("AWS_ACCESS_KEY_ID", ""),
            "secret_key": os.environ.get("AWS_SECRET_ACCESS_KEY", "")}
    if not all(keys.values()):
        raise PeerError("set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY to the keys of the peer")
    pids = pids or listeners(port)
    if not pids:
        raise PeerError(f"no process of this user listens on port {port}: start the peer, or name it with --pids")
    return Peer(f"{host}:{port}", keys, pids, parts.scheme == "https")


def find_all(urls: str, pids: list[int] | None) -> dict[str, Peer]:
    """The peers of a comma-separated list, by their names in reports."""
    each = urls.split(",")
    if len(each) == 1:
        return {"peer": find(urls, pids)}
    if pids:
        raise PeerError("--pids names the processes of one peer: leave it out, or give one URL")
    return {peer.endpoint: peer for peer in (find(url, None) for url in each)}


@contextlib.contextmanager
def bare(client: str, port: int, data: str, tls: bool) -> Iterator[Peer]:
    """Runs the server of bench/client/bare_server.h."""
    endpoint = f"127.0.0.1:{port}"
    command = [client, "bare", "--listen", endpoint, "--data", data]
    if tls:
        certificate, key = cluster.load_or_make_certificate(data)
        command += ["--certificate", certificate, "--key", key]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as process:
        try:
            if process.stdout is None or process.stdout.readline() != "READY\n":
                raise PeerError("the bare server did not start, see above")
            yield Peer(endpoint, {"access_key": "none", "secret_key": "none"}, [process.pid], tls)
        finally:
            process.kill()
